//! The NEON backend for 64-bit ARM.

use super::{Register, Registers};
use crate::engine::simd::{LANES, Simd};
use std::arch::aarch64::*;

// SAFETY: the caller upholds the contract of `Register` for each method.
impl Register for uint8x16_t {
    const BYTES: usize = 16;

    #[inline(always)]
    unsafe fn load(at: *const u8) -> Self {
        unsafe { vld1q_u8(at) }
    }

    #[inline(always)]
    unsafe fn store(self, at: *mut u8) {
        unsafe { vst1q_u8(at, self) }
    }

    #[inline(always)]
    unsafe fn all(byte: u8) -> Self {
        unsafe { vdupq_n_u8(byte) }
    }

    #[inline(always)]
    unsafe fn equal(self, other: Self) -> Self {
        unsafe { vceqq_u8(self, other) }
    }

    #[inline(always)]
    unsafe fn greater(self, other: Self) -> Self {
        unsafe { vcgtq_s8(vreinterpretq_s8_u8(self), vreinterpretq_s8_u8(other)) }
    }

    #[inline(always)]
    unsafe fn plus(self, other: Self) -> Self {
        unsafe { vaddq_u8(self, other) }
    }

    #[inline(always)]
    unsafe fn and(self, other: Self) -> Self {
        unsafe { vandq_u8(self, other) }
    }

    #[inline(always)]
    unsafe fn or(self, other: Self) -> Self {
        unsafe { vorrq_u8(self, other) }
    }

    /// NEON has no movemask. Each byte keeps one bit according to its index, and three pairwise additions collect them.
    #[inline(always)]
    unsafe fn bits<const N: usize>(mut registers: [Self; N]) -> u64 {
        const { assert!(N == 4) };
        unsafe {
            let places = vreinterpretq_u8_u64(vdupq_n_u64(0x8040_2010_0804_0201));
            for register in &mut registers {
                let all = vreinterpretq_u8_s8(vshrq_n_s8::<7>(vreinterpretq_s8_u8(*register)));
                *register = vandq_u8(all, places);
            }
            let (first, last) =
                (vpaddq_u8(registers[0], registers[1]), vpaddq_u8(registers[2], registers[3]));
            let fours = vpaddq_u8(first, last);
            vgetq_lane_u64::<0>(vreinterpretq_u64_u8(vpaddq_u8(fours, fours)))
        }
    }
}

/// The token for NEON, which every 64-bit ARM CPU supports.
#[derive(Clone, Copy, Debug)]
pub struct Neon;

impl Simd for Neon {
    type Block = Registers<uint8x16_t, 4>;

    #[inline(always)]
    fn load(self, bytes: &[u8; LANES]) -> Self::Block {
        // SAFETY: NEON is part of the architecture.
        unsafe { Registers::load(bytes) }
    }
}
