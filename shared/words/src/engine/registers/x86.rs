//! The SSE2 and AVX2 backends for x86-64.

use super::{Register, Registers, register};
use crate::engine::batch::{BATCH_BYTES, Lower, SET_BITS};
use crate::engine::lists::{Lists, WORDS_MAX};
use crate::engine::simd::{ByteSet, Job, LANES, PLACES, Simd};
use std::arch::x86_64::*;

/// ASCII white space.
pub const SPACES: ByteSet<6> = ByteSet::new(*b" \t\n\x0b\x0c\r");

register!(
    __m256i, 32, _mm256_loadu_si256, _mm256_storeu_si256, _mm256_set1_epi8, _mm256_movemask_epi8,
    equal: _mm256_cmpeq_epi8, greater: _mm256_cmpgt_epi8, plus: _mm256_add_epi8, and: _mm256_and_si256,
    or: _mm256_or_si256;

    #[inline(always)]
    unsafe fn among<const N: usize>(self, set: &ByteSet<N>) -> Self {
        unsafe {
            let table = _mm256_broadcastsi128_si256(_mm_loadu_si128(set.by_low_nibble.as_ptr().cast()));
            _mm256_cmpeq_epi8(_mm256_shuffle_epi8(table, self), self)
        }
    }

    #[inline(always)]
    unsafe fn spaces(self) -> Self {
        unsafe { self.among(&SPACES) }
    }
);
register!(
    __m128i, 16, _mm_loadu_si128, _mm_storeu_si128, _mm_set1_epi8, _mm_movemask_epi8,
    equal: _mm_cmpeq_epi8, greater: _mm_cmpgt_epi8, plus: _mm_add_epi8, and: _mm_and_si128, or: _mm_or_si128
);

/// A token that proves support for AVX2 and the bit manipulation instructions.
#[derive(Clone, Copy, Debug)]
pub struct Avx2(());

impl Avx2 {
    pub fn detect() -> Option<Avx2> {
        let all = is_x86_feature_detected!("avx2")
            && is_x86_feature_detected!("bmi1")
            && is_x86_feature_detected!("bmi2")
            && is_x86_feature_detected!("lzcnt")
            && is_x86_feature_detected!("popcnt");
        all.then_some(Avx2(()))
    }

    pub fn run<J: Job>(self, job: J) -> J::Output {
        #[target_feature(enable = "avx2,bmi1,bmi2,lzcnt,popcnt")]
        fn compiled_for_it<J: Job>(job: J, avx2: Avx2) -> J::Output {
            job.run(avx2)
        }
        // SAFETY: the token proves that these features were detected.
        unsafe { compiled_for_it(job, self) }
    }
}

// SAFETY: in each method, the token proves AVX2 support.
impl Simd for Avx2 {
    type Block = Registers<__m256i, 2>;

    #[inline(always)]
    fn load(self, bytes: &[u8; LANES]) -> Self::Block {
        unsafe { Registers::load(bytes) }
    }

    #[inline(always)]
    fn prefetch<T>(self, list: &[T], at: usize) {
        prefetch(list, at);
    }

    #[inline(always)]
    fn places(self, bits: u64, base: u16, to: &mut [u16; PLACES]) -> usize {
        const { assert!(PLACES >= LANES) };
        for part in 0..8 {
            let set = &SET_BITS[(bits >> (8 * part)) as u8 as usize];
            let before = (bits & ((1 << (8 * part)) - 1)).count_ones() as usize;
            // Always store eight offsets; the excess is overwritten. `before <= 8 * part` keeps the store in bounds.
            unsafe {
                let places = _mm_cvtepu8_epi16(_mm_loadl_epi64(set.as_ptr().cast()));
                let base = _mm_set1_epi16((base + 8 * part).cast_signed());
                _mm_storeu_si128(to.as_mut_ptr().add(before).cast(), _mm_add_epi16(places, base));
            }
        }
        bits.count_ones() as usize
    }

    #[inline(always)]
    fn sort(self, lower: &Lower, words: &[[u16; 2]], lists: &mut Lists) -> usize {
        const { assert!(BATCH_BYTES.is_power_of_two() && size_of::<Lower>() >= BATCH_BYTES + 8) };
        let (eights, _) = words[..words.len().min(WORDS_MAX)].as_chunks::<8>();
        let (short, others) = lists.all();
        let (mut shorts, mut other) = (0, 0);
        for eight in eights {
            // Read offsets are reduced modulo the batch size. Neither list is longer than the number of words
            // processed so far, and each iteration writes at most eight more.
            unsafe {
                let edges = _mm256_loadu_si256(eight.as_ptr().cast());
                let starts = _mm256_and_si256(edges, _mm256_set1_epi32(0xffff));
                let lengths = _mm256_sub_epi32(_mm256_srli_epi32::<16>(edges), starts);
                let is_long = _mm256_cmpgt_epi32(lengths, _mm256_set1_epi32(8));
                let is_long = _mm256_movemask_ps(_mm256_castsi256_ps(is_long)) as u8;
                // Subtract one, since an 8-byte word would otherwise need a shift by 64.
                let bits = _mm256_sub_epi32(_mm256_slli_epi32::<3>(lengths), _mm256_set1_epi32(1));
                let bits = _mm256_and_si256(bits, _mm256_set1_epi32(63));

                let set = _mm_loadl_epi64(SET_BITS[usize::from(is_long)].as_ptr().cast());
                let kept = _mm256_permutevar8x32_epi32(edges, _mm256_cvtepu8_epi32(set));
                _mm256_storeu_si256(others.as_mut_ptr().add(other).cast(), kept);
                other += is_long.count_ones() as usize;

                for (half, bits) in [_mm256_castsi256_si128(bits), _mm256_extracti128_si256::<1>(bits)]
                    .into_iter()
                    .enumerate()
                {
                    let at = |word: usize| {
                        lower.as_ptr().add(usize::from(eight[4 * half + word][0]) % BATCH_BYTES)
                    };
                    let number = |word: usize| at(word).cast::<f64>().read_unaligned();
                    let two = |word: usize| _mm_castpd_si128(_mm_setr_pd(number(word), number(word + 1)));
                    let bytes = _mm256_set_m128i(two(2), two(0));
                    let beyond = _mm256_sllv_epi64(_mm256_set1_epi64x(-2), _mm256_cvtepu32_epi64(bits));
                    let keys = _mm256_andnot_si256(beyond, bytes);
                    let is_short = usize::from(!is_long >> (4 * half)) & 15;
                    let places = _mm256_loadu_si256(PAIRS[is_short].as_ptr().cast());
                    let kept = _mm256_permutevar8x32_epi32(keys, places);
                    _mm256_storeu_si256(short.as_mut_ptr().add(shorts).cast(), kept);
                    shorts += is_short.count_ones() as usize;
                }
            }
        }
        lists.keep(shorts, other);
        eights.len() * 8
    }
}

/// For each 4-bit mask, the 32-bit lane permutation that packs the selected 64-bit lanes.
static PAIRS: [[u32; 8]; 16] = {
    let mut pairs = [[0; 8]; 16];
    let mut bits = 0;
    while bits < 16 {
        let mut place = 0;
        while place < 4 {
            let from = SET_BITS[bits][place] as u32;
            (pairs[bits][2 * place], pairs[bits][2 * place + 1]) = (2 * from, 2 * from + 1);
            place += 1;
        }
        bits += 1;
    }
    pairs
};

#[inline(always)]
pub fn prefetch<T>(list: &[T], at: usize) {
    // SAFETY: any address may be prefetched; it is not read.
    unsafe { _mm_prefetch::<_MM_HINT_T0>(list.as_ptr().wrapping_add(at).cast()) }
}

/// The token for SSE2, which every x86-64 CPU supports.
#[derive(Clone, Copy, Debug)]
pub struct Sse2;

impl Simd for Sse2 {
    type Block = Registers<__m128i, 4>;

    #[inline(always)]
    fn load(self, bytes: &[u8; LANES]) -> Self::Block {
        // SAFETY: SSE2 is part of the architecture.
        unsafe { Registers::load(bytes) }
    }

    #[inline(always)]
    fn prefetch<T>(self, list: &[T], at: usize) {
        prefetch(list, at);
    }
}
