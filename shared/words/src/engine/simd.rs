//! A SIMD abstraction over 64-byte blocks, with run-time dispatch.
//!
//! Each algorithm is written once, as a `Job` that is generic over `Simd`, and compiled for every instruction set.

use super::batch;
use super::lists::Lists;
#[cfg(target_arch = "aarch64")]
use super::registers::arm::Neon;
#[cfg(target_arch = "x86_64")]
use super::registers::avx512::Avx512;
#[cfg(all(target_arch = "wasm32", target_feature = "simd128"))]
use super::registers::wasm::Simd128;
#[cfg(target_arch = "x86_64")]
use super::registers::x86::{Avx2, Sse2};

use crate::cut::is_ascii_space;

/// The block size in bytes: one per bit of a `u64` mask.
pub const LANES: usize = 64;

/// Capacity for the offsets of a block's set bits, plus padding for excess writes.
pub const PLACES: usize = LANES + 8;

pub trait Simd: Copy {
    type Block: Block;

    fn load(self, bytes: &[u8; LANES]) -> Self::Block;

    /// Prefetches an item into the cache.
    #[inline(always)]
    fn prefetch<T>(self, _list: &[T], _at: usize) {}

    /// Writes `base` plus the index of each set bit, and returns their number. Later entries are unspecified.
    #[inline(always)]
    fn places(self, bits: u64, base: u16, to: &mut [u16; PLACES]) -> usize {
        batch::places(bits, base, to)
    }

    /// Distributes a prefix of the words to the lists by length, and returns how many. The caller handles the rest.
    #[inline(always)]
    fn sort(self, _lower: &batch::Lower, _words: &[[u16; 2]], _lists: &mut Lists) -> usize {
        0
    }
}

pub trait Block: Copy {
    fn store(self, to: &mut [u8; LANES]);

    /// The mask of bytes equal to `byte`.
    fn is(self, byte: u8) -> u64;

    /// The mask of bytes in the set.
    fn among<const N: usize>(self, set: &ByteSet<N>) -> u64;

    /// The mask of non-ASCII bytes.
    fn high(self) -> u64;

    /// The mask of bytes in `first..=last`.
    fn within(self, first: u8, last: u8) -> u64;

    /// The mask of ASCII whitespace.
    fn spaces(self) -> u64;

    /// Lower-cases `A` to `Z`.
    fn lower(self) -> Self;

    /// Sets the case bit (0x20) in every byte, so that one range check finds all ASCII letters.
    #[inline(always)]
    fn folded(self) -> Self {
        self.with(0x20)
    }

    /// Sets these bits in every byte.
    fn with(self, bits: u8) -> Self;
}

/// A set of ASCII bytes with distinct low nibbles, so that one 16-entry shuffle tests membership.
#[derive(Debug)]
pub struct ByteSet<const N: usize> {
    pub bytes: [u8; N],
    /// Indexed by low nibble. Unused entries hold a byte with a different nibble, which never matches.
    pub by_low_nibble: [u8; 16],
}

impl<const N: usize> ByteSet<N> {
    pub const fn new(bytes: [u8; N]) -> ByteSet<N> {
        let mut by_low_nibble = [1; 16];
        by_low_nibble[1] = 0;
        let mut at = 0;
        while at < N {
            let place = (bytes[at] % 16) as usize;
            assert!(bytes[at].is_ascii() && by_low_nibble[place] < 2);
            by_low_nibble[place] = bytes[at];
            at += 1;
        }
        ByteSet { bytes, by_low_nibble }
    }
}

/// An algorithm that is generic over the instruction set. `run` must be inlined to inherit the target features.
pub trait Job {
    type Output;

    fn run<S: Simd>(self, simd: S) -> Self::Output;
}

/// An instruction set that this CPU supports. All of them give the same results.
#[derive(Clone, Copy, Debug)]
pub enum InstructionSet {
    /// Plain Rust without intrinsics.
    Portable,
    /// SSE2, the x86-64 baseline.
    #[cfg(target_arch = "x86_64")]
    Sse2,
    /// AVX2, detected at run time.
    #[cfg(target_arch = "x86_64")]
    Avx2(Avx2),
    /// AVX-512 with VBMI2, detected at run time.
    #[cfg(target_arch = "x86_64")]
    Avx512(Avx512),
    /// WebAssembly SIMD.
    #[cfg(all(target_arch = "wasm32", target_feature = "simd128"))]
    Simd128,
    /// NEON, the 64-bit ARM baseline.
    #[cfg(target_arch = "aarch64")]
    Neon,
}

impl InstructionSet {
    /// Returns the supported instruction sets, fastest last.
    pub fn all() -> impl DoubleEndedIterator<Item = InstructionSet> {
        let all = [
            Some(InstructionSet::Portable),
            #[cfg(target_arch = "x86_64")]
            Some(InstructionSet::Sse2),
            #[cfg(target_arch = "x86_64")]
            Avx2::detect().map(InstructionSet::Avx2),
            #[cfg(target_arch = "x86_64")]
            Avx512::detect().map(InstructionSet::Avx512),
            #[cfg(all(target_arch = "wasm32", target_feature = "simd128"))]
            Some(InstructionSet::Simd128),
            #[cfg(target_arch = "aarch64")]
            Some(InstructionSet::Neon),
        ];
        all.into_iter().flatten()
    }

    /// Returns the fastest supported instruction set.
    pub fn best() -> InstructionSet {
        InstructionSet::all().next_back().unwrap_or(InstructionSet::Portable)
    }

    /// Runs the version of `job` that was compiled for this instruction set.
    pub fn run<J: Job>(self, job: J) -> J::Output {
        match self {
            #[cfg(not(all(target_arch = "wasm32", target_feature = "simd128")))]
            InstructionSet::Portable => job.run(Portable),
            #[cfg(target_arch = "x86_64")]
            InstructionSet::Sse2 => job.run(Sse2),
            #[cfg(target_arch = "x86_64")]
            InstructionSet::Avx2(avx2) => avx2.run(job),
            #[cfg(target_arch = "x86_64")]
            InstructionSet::Avx512(avx512) => avx512.run(job),
            // Such a module does not load without SIMD, so a portable copy would only add to the download.
            #[cfg(all(target_arch = "wasm32", target_feature = "simd128"))]
            InstructionSet::Portable | InstructionSet::Simd128 => job.run(Simd128),
            #[cfg(target_arch = "aarch64")]
            InstructionSet::Neon => job.run(Neon),
        }
    }
}

/// Without intrinsics.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(target_arch = "wasm32", allow(dead_code))]
pub struct Portable;

impl Simd for Portable {
    type Block = [u8; LANES];

    #[inline(always)]
    fn load(self, bytes: &[u8; LANES]) -> [u8; LANES] {
        *bytes
    }
}

#[inline(always)]
fn bits(block: [u8; LANES], holds: impl Fn(u8) -> bool) -> u64 {
    block.iter().enumerate().fold(0, |bits, (at, &byte)| bits | u64::from(holds(byte)) << at)
}

impl Block for [u8; LANES] {
    #[inline(always)]
    fn store(self, to: &mut [u8; LANES]) {
        *to = self;
    }

    #[inline(always)]
    fn is(self, byte: u8) -> u64 {
        bits(self, |other| other == byte)
    }

    #[inline(always)]
    fn among<const N: usize>(self, set: &ByteSet<N>) -> u64 {
        bits(self, |byte| set.bytes.contains(&byte))
    }

    #[inline(always)]
    fn high(self) -> u64 {
        bits(self, |byte| !byte.is_ascii())
    }

    #[inline(always)]
    fn within(self, first: u8, last: u8) -> u64 {
        bits(self, |byte| byte >= first && byte <= last)
    }

    #[inline(always)]
    fn spaces(self) -> u64 {
        bits(self, is_ascii_space)
    }

    #[inline(always)]
    fn lower(mut self) -> [u8; LANES] {
        self.make_ascii_lowercase();
        self
    }

    #[inline(always)]
    fn with(self, bits: u8) -> [u8; LANES] {
        self.map(|byte| byte | bits)
    }
}
