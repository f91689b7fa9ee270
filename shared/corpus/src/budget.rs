//! What a question may use of a process that it shares with others.
//!
//! Every loop whose length or cost a user controls passes a [checkpoint](Budget::checkpoint), and every structure that grows with
//! the texts is [reserved](Budget::reserve). The process decides what follows from that.

use crate::Error;
use base::ids::Hash;
use std::any::Any;
use std::cell::Cell;
use std::sync::Arc;

/// A word can take a millisecond if it is tried against thousands of patterns, and a checkpoint takes as long as a few plain words.
const STEPS_PER_CHECKPOINT: u32 = 128;

/// The time and memory of one question. All its threads share it. By default, there is no limit.
pub trait Budget: Sync {
    /// May wait while other questions have their turn. Once the client has left, this call and all later ones fail.
    fn checkpoint(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Waits until the question may hold a structure of this size.
    fn reserve(&self, _bytes: usize) -> Result<(), Error> {
        Ok(())
    }

    /// Returns what an earlier question has built for this key, or builds it.
    ///
    /// `build` must not reserve memory, since the questions that wait for its result may hold all of it.
    fn cached(&self, _key: Hash, build: &dyn Fn() -> Result<Cached, Error>) -> Result<Cached, Error> {
        build()
    }
}

/// For a question that has its process to itself.
pub struct Unlimited;

impl Budget for Unlimited {}

/// A value that questions share, such as a parsed list.
#[derive(Clone)]
pub struct Cached {
    value: Arc<dyn Any + Send + Sync>,
    bytes: usize,
}

impl Cached {
    /// Wraps a value that takes about this much memory.
    pub fn new(value: impl Any + Send + Sync, bytes: usize) -> Cached {
        Cached { value: Arc::new(value), bytes }
    }

    /// The approximate size of the value.
    pub fn bytes(&self) -> usize {
        self.bytes
    }
}

/// Identifies a value by everything that it is built from.
pub fn cache_key(inputs: &[&[u8]]) -> Hash {
    let hashes: Vec<u8> = inputs.iter().flat_map(|input| *Hash::of(input).as_bytes()).collect();
    Hash::of(&hashes)
}

/// Builds a value of about `bytes`, unless another question has.
pub fn build_once<T: Any + Send + Sync>(
    budget: &dyn Budget,
    key: Hash,
    bytes: usize,
    build: impl Fn() -> Result<T, Error>,
) -> Result<Arc<T>, Error> {
    // The question keeps the value alive even if the cache drops it.
    budget.reserve(bytes)?;

    let key = cache_key(&[std::any::type_name::<T>().as_bytes(), key.as_bytes()]);
    let cached = budget.cached(key, &|| Ok(Cached::new(build()?, bytes)))?;
    Ok(cached.value.downcast().expect("the key names the type"))
}

/// Spreads checkpoints over a loop of many short steps.
pub struct Pace<'a> {
    budget: &'a dyn Budget,
    steps: Cell<u32>,
}

impl<'a> Pace<'a> {
    /// Begins a loop within this budget.
    pub fn new(budget: &'a dyn Budget) -> Pace<'a> {
        Pace { budget, steps: Cell::new(0) }
    }

    /// Like a checkpoint, it keeps failing once it has failed.
    #[inline]
    pub fn step(&self) -> Result<(), Error> {
        if self.steps.get() == STEPS_PER_CHECKPOINT {
            self.budget.checkpoint()?;
            self.steps.set(0);
        }
        self.steps.update(|steps| steps + 1);
        Ok(())
    }
}
