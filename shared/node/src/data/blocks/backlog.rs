//! Manifests that wait to be examined. They are taken in pages, so that no input takes longer because more texts are stored.

use super::holdings;
use crate::state_machine::StateMachine;
use crate::wire::peer::Manifest;
use base::ids::DocumentId;
use base::time::Duration;
use std::collections::BTreeSet;

/// Texts per page.
pub(crate) const PAGE: usize = 1024;

/// The pause between pages, which lets other inputs through.
pub(crate) const PAGE_INTERVAL: Duration = Duration::from_millis(2);

/// A position in a walk over all manifests.
#[derive(Debug, Default)]
pub(crate) struct Walk {
    after: Option<DocumentId>,
}

impl Walk {
    /// Returns the next page, and whether it is the last; the walk then starts over. The first page also has the jobs.
    pub fn page(&mut self, machine: &StateMachine) -> (Vec<Manifest>, bool) {
        let mut ids = machine.stored_texts(self.after);
        let texts: Vec<DocumentId> = ids.by_ref().take(PAGE).collect();
        let jobs = self.after.is_none().then(|| holdings::manifests_of_jobs(machine.state()));
        self.after = ids.next().and(texts.last().copied());
        let page = texts.into_iter().map(Manifest::Document).chain(jobs.into_iter().flatten());
        (page.collect(), self.after.is_none())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Backlog {
    named: BTreeSet<Manifest>,
    walk: Walk,
    /// The walks still to finish. One that is under way has missed the latest change, but restarting it could starve its end.
    walks: u8,
}

impl Backlog {
    pub fn add(&mut self, manifest: Manifest) {
        self.named.insert(manifest);
    }

    pub fn add_all(&mut self) {
        self.walks = if self.walk.after.is_some() { 2 } else { 1 };
    }

    pub fn is_empty(&self) -> bool {
        self.walks == 0 && self.named.is_empty()
    }

    /// Takes a page of the manifests that were added one by one, and a page of the others.
    pub fn take_apart(&mut self, machine: &StateMachine) -> (Vec<Manifest>, Vec<Manifest>) {
        // Jobs sort last, and go first: the scheduler is waiting for them.
        let mut named: Vec<Manifest> = std::iter::from_fn(|| self.named.pop_last()).take(2 * PAGE).collect();
        named.reverse();
        if self.walks == 0 {
            return (named, Vec::new());
        }
        let (mut others, is_last) = self.walk.page(machine);
        self.walks -= u8::from(is_last);
        others.retain(|manifest| named.binary_search(manifest).is_err());
        (named, others)
    }

    pub fn take(&mut self, machine: &StateMachine) -> Vec<Manifest> {
        let (named, others) = self.take_apart(machine);
        [named, others].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::desk::add_empty_text;

    fn state_with(texts: usize) -> StateMachine {
        let mut machine = StateMachine::default();
        for number in 0..texts {
            add_empty_text(
                &mut machine,
                DocumentId::from_bytes(std::array::from_fn(|at| (number >> (8 * (at % 4))) as u8)),
            );
        }
        machine
    }

    #[test]
    fn every_text_is_taken_after_the_latest_change_in_bounded_pages() {
        for texts in [0, 1, PAGE, PAGE + 1, 3 * PAGE] {
            for pages_before in 0..3 {
                let (state, mut backlog, mut taken) =
                    (state_with(texts), Backlog::default(), BTreeSet::new());
                backlog.add_all();
                (0..pages_before).for_each(|_| drop(backlog.take(&state)));
                backlog.add_all();
                while !backlog.is_empty() {
                    let page = backlog.take(&state);
                    assert!(page.len() <= PAGE);
                    taken.extend(page);
                }
                assert_eq!(taken, holdings::manifests(&state).collect(), "{texts} texts");
            }
        }
    }
}
