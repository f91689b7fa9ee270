//! Seeded randomness: the same seed gives the same choices, natively and in Wasm.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng as _, SeedableRng as _};
use std::time::Duration;

/// A seed for [`Rng`]. Drivers get it from the operating system or browser; the simulator derives it from its own seed.
pub type Seed = [u8; 32];

/// A deterministic random generator (ChaCha8).
#[derive(Clone, Debug)]
pub struct Rng(ChaCha8Rng);

impl Rng {
    /// Creates a generator from a full seed.
    pub fn new(seed: Seed) -> Rng {
        Rng(ChaCha8Rng::from_seed(seed))
    }

    /// Creates a generator from a short seed, for tests and simulations.
    pub fn from_u64(seed: u64) -> Rng {
        Rng(ChaCha8Rng::seed_from_u64(seed))
    }

    /// Returns a uniformly distributed `u64`.
    pub fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Uniform in `0..bound`; 0 when `bound` is 0. The bias of the multiplication is below 2^-32 for the bounds in use.
    pub fn below(&mut self, bound: u64) -> u64 {
        ((u128::from(self.next_u64()) * u128::from(bound)) >> 64) as u64
    }

    /// Moves this many random values to the front, in random order (Fisher and Yates).
    pub fn draw<T>(&mut self, values: &mut [T], number: usize) {
        for next in 0..number.min(values.len()) {
            values.swap(next, next + self.below((values.len() - next) as u64) as usize);
        }
    }

    /// Uniform in `low..high`; `low` when the range is empty.
    pub fn between(&mut self, low: Duration, high: Duration) -> Duration {
        let span = high.saturating_sub(low).as_micros() as u64;
        low + Duration::from_micros(self.below(span))
    }

    /// Returns `N` random bytes.
    pub fn bytes<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        self.0.fill_bytes(&mut bytes);
        bytes
    }

    /// Returns an independent generator, seeded from this one.
    pub fn fork(&mut self) -> Rng {
        Rng::new(self.bytes())
    }
}
