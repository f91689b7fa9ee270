//! The `simd128` backend for Wasm.

use super::{Register, Registers, register};
use crate::engine::batch::{BATCH_BYTES, Lower, SET_BITS};
use crate::engine::lists::{FIRST_BYTES, Lists, WORDS_MAX};
use crate::engine::simd::{ByteSet, LANES, PLACES, Simd};
use std::arch::wasm32::*;

register!(
    v128, 16, v128_load, v128_store, i8x16_splat, u8x16_bitmask,
    equal: u8x16_eq, greater: i8x16_gt, plus: i8x16_add, and: v128_and, or: v128_or;

    #[inline(always)]
    unsafe fn among<const N: usize>(self, set: &ByteSet<N>) -> Self {
        let table = unsafe { v128_load(set.by_low_nibble.as_ptr().cast()) };
        u8x16_eq(u8x16_swizzle(table, v128_and(self, u8x16_splat(15))), self)
    }
);

/// The token for `simd128`, which every browser that can run the page supports.
#[derive(Clone, Copy, Debug)]
pub struct Simd128;

impl Simd for Simd128 {
    type Block = Registers<v128, 4>;

    #[inline(always)]
    fn load(self, bytes: &[u8; LANES]) -> Self::Block {
        // SAFETY: the module is compiled with `simd128`, and would not load without it.
        unsafe { Registers::load(bytes) }
    }

    #[inline(always)]
    fn places(self, bits: u64, base: u16, to: &mut [u16; PLACES]) -> usize {
        const { assert!(PLACES >= LANES) };
        let (mut count, mut base) = (0, u16x8_splat(base));
        for byte in bits.to_le_bytes() {
            // SAFETY: each iteration stores eight offsets and advances by at most eight.
            unsafe {
                let places = u16x8_load_extend_u8x8(SET_BITS[usize::from(byte)].as_ptr());
                v128_store(to.as_mut_ptr().add(count).cast(), u16x8_add(places, base));
            }
            count += byte.count_ones() as usize;
            base = u16x8_add(base, u16x8_splat(8));
        }
        count
    }

    /// Browsers check for interrupts in every iteration of a loop, so this one handles eight words.
    #[inline(always)]
    fn sort(self, lower: &Lower, words: &[[u16; 2]], lists: &mut Lists) -> usize {
        const { assert!(BATCH_BYTES.is_power_of_two() && size_of::<Lower>() >= BATCH_BYTES + 8) };
        let (eights, _) = words[..words.len().min(WORDS_MAX)].as_chunks::<8>();
        let (short, others) = lists.all();
        let (mut shorts, mut other) = (0, 0);
        for eight in eights {
            for four in eight.as_chunks::<4>().0 {
                // SAFETY: read offsets are reduced modulo the batch size. Neither list is longer than the number of
                // words processed so far, and each iteration writes at most four more.
                unsafe {
                    let edges = v128_load(four.as_ptr().cast());
                    let lengths = u32x4_shr(u32x4_sub(edges, u32x4_shl(edges, 16)), 16);
                    let is_long = usize::from(u32x4_bitmask(i32x4_gt(lengths, u32x4_splat(8))));
                    let kept = u8x16_swizzle(edges, v128_load(PACKED[is_long % 16].as_ptr().cast()));
                    v128_store(others.as_mut_ptr().add(other).cast(), kept);
                    other += is_long.count_ones() as usize;
                    for &[start, end] in four {
                        let (start, length) = (usize::from(start), usize::from(end) - usize::from(start));
                        let bytes = lower.as_ptr().add(start % BATCH_BYTES).cast::<u64>().read_unaligned();
                        *short.get_unchecked_mut(shorts) = bytes & FIRST_BYTES[length % 16];
                        shorts += usize::from(length <= 8);
                    }
                }
            }
        }
        lists.keep(shorts, other);
        eights.len() * 8
    }
}

/// For each 4-bit mask, the byte permutation that packs the selected 32-bit lanes.
static PACKED: [[u8; 16]; 16] = {
    let mut packed = [[0; 16]; 16];
    let mut at = 0;
    while at < 256 {
        packed[at / 16][at % 16] = 4 * SET_BITS[at / 16][at % 16 / 4] + at as u8 % 4;
        at += 1;
    }
    packed
};
