//! The `simd128` backend for Wasm.

use super::{Register, Registers, register};
use crate::engine::simd::{LANES, Simd};
use std::arch::wasm32::*;

register!(
    v128, 16, v128_load, v128_store, i8x16_splat, u8x16_bitmask,
    equal: u8x16_eq, greater: i8x16_gt, plus: i8x16_add, and: v128_and, or: v128_or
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
}
