//! The working memory of one batch. It belongs to the thread, because allocating it takes longer than counting a short text.

use super::batch::Batch;
use super::lists::Lists;
use std::cell::RefCell;

pub struct Buffers {
    pub batch: Batch,
    pub lists: Lists,
}

thread_local! {
    /// For each value of `in_runs`. A visitor of words may tokenize another text, so there can be several.
    static IDLE: RefCell<[Vec<Buffers>; 2]> = const { RefCell::new([Vec::new(), Vec::new()]) };
}

/// If `in_runs` is set, ideographs stay in runs until they are segmented at the end.
#[inline(always)]
pub fn with_buffers<T>(in_runs: bool, work: impl FnOnce(&mut Buffers) -> T) -> T {
    let mut buffers = take(in_runs);
    let result = work(&mut buffers);
    give_back(in_runs, buffers);
    result
}

fn take(in_runs: bool) -> Buffers {
    let idle = IDLE.with_borrow_mut(|idle| idle[usize::from(in_runs)].pop());
    idle.unwrap_or_else(|| Buffers { batch: Batch::new(in_runs), lists: Lists::new() })
}

fn give_back(in_runs: bool, mut buffers: Buffers) {
    buffers.batch.is_for_sums = false;
    IDLE.with_borrow_mut(|idle| idle[usize::from(in_runs)].push(buffers));
}
