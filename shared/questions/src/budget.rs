//! What a question may use of a process that it shares with others.
//!
//! Every loop whose length or cost a user controls passes a [checkpoint](Budget::checkpoint), and every structure that grows with
//! the texts is [reserved](Budget::reserve). The process decides what follows from that.

use crate::{Count, Error};
use base::ids::{Hash, JobId};
use std::any::Any;
use std::cell::Cell;
use std::ops::ControlFlow;
use std::sync::Arc;
use words::{Entry, Mode, Totals};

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
pub(crate) struct Unlimited;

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
pub(crate) fn cache_key(inputs: &[&[u8]]) -> Hash {
    let hashes: Vec<u8> = inputs.iter().flat_map(|input| *Hash::of(input).as_bytes()).collect();
    Hash::of(&hashes)
}

/// Builds a value of about `bytes`, unless another question has.
pub(crate) fn build_once<T: Any + Send + Sync>(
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
pub(crate) struct Pace<'a> {
    budget: &'a dyn Budget,
    steps: Cell<u32>,
}

impl<'a> Pace<'a> {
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

/// A count that passes checkpoints while its words are visited.
pub struct Paced<'a, C> {
    count: &'a C,
    budget: &'a dyn Budget,
}

impl<'a, C> Paced<'a, C> {
    /// Reads `count` within `budget`.
    pub fn new(count: &'a C, budget: &'a dyn Budget) -> Paced<'a, C> {
        Paced { count, budget }
    }
}

impl<C: Count> Count for Paced<'_, C> {
    type Error = C::Error;

    fn mode(&self) -> Mode {
        self.count.mode()
    }

    fn totals(&self) -> Totals {
        self.count.totals()
    }

    fn job(&self) -> Option<JobId> {
        self.count.job()
    }

    fn for_each_from(
        &self,
        word: &[u8],
        offset: u64,
        mut visit: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> Result<(), C::Error> {
        let pace = Pace::new(self.budget);
        self.count.for_each_from(word, offset, |entry| {
            if pace.step().is_ok() { visit(entry) } else { ControlFlow::Break(()) }
        })?;
        Ok(self.budget.checkpoint()?)
    }

    fn join<S: Send>(
        &self,
        other: &Self,
        begin: impl Fn() -> S + Sync,
        visit: impl Fn(&mut S, &[u8], [u64; 2]) + Sync,
    ) -> Result<Vec<S>, C::Error> {
        let budget = self.budget;
        let ranges = self.count.join(
            other.count,
            || (Pace::new(budget), begin()),
            |(pace, state), word, counts| {
                if pace.step().is_ok() {
                    visit(state, word, counts);
                }
            },
        )?;

        budget.checkpoint()?;
        Ok(ranges.into_iter().map(|(_, state)| state).collect())
    }
}

#[cfg(test)]
mod tests;
