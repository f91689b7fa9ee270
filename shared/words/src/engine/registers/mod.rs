//! The SIMD backends, which contain all of the crate's `unsafe` code.
//!
//! A `Simd` token exists only if its instruction set was detected or is guaranteed by the target, and only a token
//! can create blocks. Every intrinsic therefore runs on a CPU that supports it. Blocks are loaded and stored through
//! references to arrays of the right size; the `sort` methods explain their own bounds.

#![allow(unsafe_code)]

#[cfg(target_arch = "aarch64")]
pub mod arm;
#[cfg(target_arch = "x86_64")]
pub mod avx512;
#[cfg(all(target_arch = "wasm32", target_feature = "simd128"))]
pub mod wasm;
#[cfg(target_arch = "x86_64")]
pub mod x86;

use super::simd::{Block, ByteSet, LANES};

/// A vector of bytes. Callers must ensure that the CPU supports its instruction set.
pub trait Register: Copy {
    const BYTES: usize;

    /// `at` is the first of [`Register::BYTES`] readable bytes.
    unsafe fn load(at: *const u8) -> Self;

    /// `at` is the first of [`Register::BYTES`] writable bytes.
    unsafe fn store(self, at: *mut u8);

    unsafe fn all(byte: u8) -> Self;

    /// Sets each lane to 0xFF if the bytes are equal.
    unsafe fn equal(self, other: Self) -> Self;
    /// Sets each lane to 0xFF if `self` is greater, comparing signed bytes.
    unsafe fn greater(self, other: Self) -> Self;
    unsafe fn plus(self, other: Self) -> Self;
    unsafe fn and(self, other: Self) -> Self;
    unsafe fn or(self, other: Self) -> Self;

    /// Sets each lane to 0xFF if its byte is in the set.
    #[inline(always)]
    unsafe fn among<const N: usize>(self, set: &ByteSet<N>) -> Self {
        // SAFETY: the caller guarantees CPU support.
        unsafe {
            let mut found = self.equal(Self::all(set.bytes[0]));
            for byte in &set.bytes[1..] {
                found = found.or(self.equal(Self::all(*byte)));
            }
            found
        }
    }

    /// Sets each lane to 0xFF if its byte is ASCII whitespace.
    #[inline(always)]
    unsafe fn spaces(self) -> Self {
        // SAFETY: the caller guarantees CPU support.
        unsafe { self.equal(Self::all(b' ')).or(within(self, b'\t', b'\r')) }
    }

    /// Collects the high bit of each byte (movemask), with the first register in the low bits.
    unsafe fn bits<const N: usize>(registers: [Self; N]) -> u64;
}

/// A block in `N` registers. Only a token creates one, so its existence proves CPU support.
#[derive(Clone, Copy)]
pub struct Registers<R, const N: usize>([R; N]);

impl<R: Register, const N: usize> Registers<R, N> {
    /// The CPU must support `R`.
    #[inline(always)]
    unsafe fn load(bytes: &[u8; LANES]) -> Self {
        const { assert!(N * R::BYTES == LANES) };
        // SAFETY: the caller guarantees CPU support, and each load lies within the array.
        unsafe {
            let mut registers = [R::load(bytes.as_ptr()); N];
            for (part, register) in registers.iter_mut().enumerate() {
                *register = R::load(bytes.as_ptr().add(part * R::BYTES));
            }
            Registers(registers)
        }
    }
}

/// Sets each lane to 0xFF if its byte is in `first..=last`.
#[inline(always)]
unsafe fn within<R: Register>(bytes: R, first: u8, last: u8) -> R {
    // SAFETY: the caller guarantees CPU support.
    unsafe {
        // Shift the range to end at `i8::MAX`, so that one signed comparison is enough.
        let moved = bytes.plus(R::all(0x7f_u8.wrapping_sub(last)));
        moved.greater(R::all(0x7e_u8.wrapping_sub(last - first)))
    }
}

// SAFETY: in each method, the existence of the block proves CPU support, and each store lies within the array. The
// methods use loops because a closure would be compiled without the caller's target features.
impl<R: Register, const N: usize> Block for Registers<R, N> {
    #[inline(always)]
    fn store(self, to: &mut [u8; LANES]) {
        for (part, register) in self.0.into_iter().enumerate() {
            unsafe { register.store(to.as_mut_ptr().add(part * R::BYTES)) };
        }
    }

    #[inline(always)]
    fn is(mut self, byte: u8) -> u64 {
        for register in &mut self.0 {
            *register = unsafe { register.equal(R::all(byte)) };
        }
        self.high()
    }

    #[inline(always)]
    fn among<const M: usize>(mut self, set: &ByteSet<M>) -> u64 {
        for register in &mut self.0 {
            *register = unsafe { register.among(set) };
        }
        self.high()
    }

    #[inline(always)]
    fn high(self) -> u64 {
        unsafe { R::bits(self.0) }
    }

    #[inline(always)]
    fn within(mut self, first: u8, last: u8) -> u64 {
        for register in &mut self.0 {
            *register = unsafe { within(*register, first, last) };
        }
        self.high()
    }

    #[inline(always)]
    fn spaces(mut self) -> u64 {
        for register in &mut self.0 {
            *register = unsafe { register.spaces() };
        }
        self.high()
    }

    #[inline(always)]
    fn lower(mut self) -> Self {
        for register in &mut self.0 {
            *register =
                unsafe { register.or(within(register.or(R::all(0x20)), b'a', b'z').and(R::all(0x20))) };
        }
        self
    }

    #[inline(always)]
    fn with(mut self, bits: u8) -> Self {
        for register in &mut self.0 {
            *register = unsafe { register.or(R::all(bits)) };
        }
        self
    }
}

/// Implements `Register` from a list of intrinsics.
#[cfg(not(target_arch = "aarch64"))]
macro_rules! register {
    ($register:ty, $bytes:literal, $load:path, $store:path, $all:path, $bits:path, $($name:ident: $does:path),* $(; $($own:item)*)?) => {
        // SAFETY: the caller upholds the contract of `Register`. In Wasm, intrinsics that access no memory are safe.
        #[allow(unused_unsafe)]
        impl Register for $register {
            const BYTES: usize = $bytes;

            #[inline(always)]
            unsafe fn load(at: *const u8) -> Self {
                unsafe { $load(at.cast()) }
            }

            #[inline(always)]
            unsafe fn store(self, at: *mut u8) {
                unsafe { $store(at.cast(), self) }
            }

            #[inline(always)]
            unsafe fn all(byte: u8) -> Self {
                unsafe { $all(byte.cast_signed()) }
            }

            #[inline(always)]
            unsafe fn bits<const N: usize>(registers: [Self; N]) -> u64 {
                let mut bits = 0;
                for (part, register) in registers.into_iter().enumerate() {
                    bits |= unsafe { $bits(register) as u32 as u64 } << (part * $bytes);
                }
                bits
            }

            $(
                #[inline(always)]
                unsafe fn $name(self, other: Self) -> Self {
                    unsafe { $does(self, other) }
                }
            )*

            $($($own)*)?
        }
    };
}

#[cfg(not(target_arch = "aarch64"))]
use register;
