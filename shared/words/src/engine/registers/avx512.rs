//! The AVX-512 backend. A block fits in one register, and compress instructions pack the lanes that a mask selects.

use super::x86::SPACES;
use crate::engine::batch::{BATCH_BYTES, Lower};
use crate::engine::lists::{Lists, WORDS_MAX};
use crate::engine::simd::{Block, ByteSet, Job, LANES, PLACES, Simd};
use std::arch::x86_64::*;

/// A token that proves support for AVX-512 with VBMI2, and for the bit manipulation instructions.
#[derive(Clone, Copy, Debug)]
pub struct Avx512(());

impl Avx512 {
    pub fn detect() -> Option<Avx512> {
        let all = is_x86_feature_detected!("avx512f")
            && is_x86_feature_detected!("avx512bw")
            && is_x86_feature_detected!("avx512vl")
            && is_x86_feature_detected!("avx512vbmi")
            && is_x86_feature_detected!("avx512vbmi2")
            && is_x86_feature_detected!("bmi1")
            && is_x86_feature_detected!("bmi2")
            && is_x86_feature_detected!("lzcnt")
            && is_x86_feature_detected!("popcnt");
        all.then_some(Avx512(()))
    }

    pub fn run<J: Job>(self, job: J) -> J::Output {
        #[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512vbmi,avx512vbmi2,bmi1,bmi2,lzcnt,popcnt")]
        fn compiled_for_it<J: Job>(job: J, avx512: Avx512) -> J::Output {
            job.run(avx512)
        }
        // SAFETY: the token proves that these features were detected.
        unsafe { compiled_for_it(job, self) }
    }
}

/// A block. Only the token can create one.
#[derive(Clone, Copy)]
pub struct Register(__m512i);

// SAFETY: in each method, the existence of the block proves AVX-512 support.
impl Block for Register {
    #[inline(always)]
    fn store(self, to: &mut [u8; LANES]) {
        unsafe { _mm512_storeu_si512(to.as_mut_ptr().cast(), self.0) }
    }

    #[inline(always)]
    fn is(self, byte: u8) -> u64 {
        unsafe { _mm512_cmpeq_epi8_mask(self.0, _mm512_set1_epi8(byte.cast_signed())) }
    }

    #[inline(always)]
    fn among<const N: usize>(self, set: &ByteSet<N>) -> u64 {
        unsafe {
            let table = _mm512_broadcast_i32x4(_mm_loadu_si128(set.by_low_nibble.as_ptr().cast()));
            _mm512_cmpeq_epi8_mask(_mm512_shuffle_epi8(table, self.0), self.0)
        }
    }

    #[inline(always)]
    fn high(self) -> u64 {
        unsafe { _mm512_movepi8_mask(self.0) }
    }

    #[inline(always)]
    fn within(self, first: u8, last: u8) -> u64 {
        unsafe {
            let above = _mm512_sub_epi8(self.0, _mm512_set1_epi8(first.cast_signed()));
            _mm512_cmple_epu8_mask(above, _mm512_set1_epi8((last - first).cast_signed()))
        }
    }

    #[inline(always)]
    fn spaces(self) -> u64 {
        self.among(&SPACES)
    }

    #[inline(always)]
    fn lower(self) -> Register {
        let capitals = self.within(b'A', b'Z');
        unsafe { Register(_mm512_mask_add_epi8(self.0, capitals, self.0, _mm512_set1_epi8(0x20))) }
    }

    #[inline(always)]
    fn with(self, bits: u8) -> Register {
        unsafe { Register(_mm512_or_si512(self.0, _mm512_set1_epi8(bits.cast_signed()))) }
    }
}

/// The index of each byte in a block.
static ALL_PLACES: [u8; LANES] = {
    let mut places = [0; LANES];
    let mut place = 0;
    while place < LANES {
        places[place] = place as u8;
        place += 1;
    }
    places
};

// SAFETY: in each method, the token proves AVX-512 support.
impl Simd for Avx512 {
    type Block = Register;

    #[inline(always)]
    fn load(self, bytes: &[u8; LANES]) -> Register {
        unsafe { Register(_mm512_loadu_si512(bytes.as_ptr().cast())) }
    }

    #[inline(always)]
    fn prefetch<T>(self, list: &[T], at: usize) {
        super::x86::prefetch(list, at);
    }

    #[inline(always)]
    fn places(self, bits: u64, base: u16, to: &mut [u16; PLACES]) -> usize {
        const { assert!(PLACES >= LANES) };
        unsafe {
            let places = _mm512_maskz_compress_epi8(bits, self.load(&ALL_PLACES).0);
            let base = _mm512_set1_epi16(base.cast_signed());
            let first = _mm512_cvtepu8_epi16(_mm512_castsi512_si256(places));
            _mm512_storeu_si512(to.as_mut_ptr().cast(), _mm512_add_epi16(first, base));
            if bits.count_ones() as usize > LANES / 2 {
                let last = _mm512_cvtepu8_epi16(_mm512_extracti64x4_epi64::<1>(places));
                _mm512_storeu_si512(to.as_mut_ptr().add(LANES / 2).cast(), _mm512_add_epi16(last, base));
            }
        }
        bits.count_ones() as usize
    }

    #[inline(always)]
    fn sort(self, lower: &Lower, words: &[[u16; 2]], lists: &mut Lists) -> usize {
        const { assert!(BATCH_BYTES.is_power_of_two() && size_of::<Lower>() >= BATCH_BYTES + 2 * LANES) };
        let (eights, _) = words[..words.len().min(WORDS_MAX)].as_chunks::<8>();
        let (short, others) = lists.all();
        let (mut shorts, mut other) = (0, 0);
        for eight in eights {
            // Read offsets are reduced modulo the batch size, and `lower` is padded. Neither list is longer than the
            // number of words processed so far, and each iteration writes at most eight more.
            unsafe {
                let edges = _mm256_loadu_si256(eight.as_ptr().cast());
                let wide = _mm512_cvtepu32_epi64(edges);
                let starts = _mm512_and_si512(wide, _mm512_set1_epi64(BATCH_BYTES as i64 - 1));
                let lengths = _mm512_sub_epi64(_mm512_srli_epi64::<16>(wide), starts);
                let first = eight[0][0];
                // Eight words usually lie within two registers, and a permutation is much faster than a gather.
                let bytes = if usize::from(eight[7][0] - first) + 8 <= 2 * LANES {
                    let text = lower.as_ptr().add(usize::from(first) % BATCH_BYTES).cast::<__m512i>();
                    let low_bytes = _mm512_and_si512(self.load(&ALL_PLACES).0, _mm512_set1_epi8(8));
                    let places =
                        _mm512_sub_epi8(_mm512_shuffle_epi8(wide, low_bytes), _mm512_set1_epi8(first as i8));
                    let places = _mm512_add_epi8(places, _mm512_set1_epi64(0x0706_0504_0302_0100));
                    _mm512_permutex2var_epi8(
                        _mm512_loadu_si512(text),
                        places,
                        _mm512_loadu_si512(text.add(1)),
                    )
                } else {
                    _mm512_i64gather_epi64::<1>(starts, lower.as_ptr().cast())
                };
                let beyond = _mm512_sllv_epi64(_mm512_set1_epi64(-1), _mm512_slli_epi64::<3>(lengths));
                let is_short = _mm512_cmple_epu64_mask(lengths, _mm512_set1_epi64(8));
                let keys = _mm512_maskz_compress_epi64(is_short, _mm512_andnot_si512(beyond, bytes));
                _mm512_storeu_si512(short.as_mut_ptr().add(shorts).cast(), keys);
                let kept = _mm256_maskz_compress_epi32(!is_short, edges);
                _mm256_storeu_si256(others.as_mut_ptr().add(other).cast(), kept);
                shorts += is_short.count_ones() as usize;
                other += 8 - is_short.count_ones() as usize;
            }
        }
        lists.keep(shorts, other);
        eights.len() * 8
    }
}
