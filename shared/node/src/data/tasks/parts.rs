//! Cuts a small part off a job's tasks for each idle tab. See `docs/decisions/0015-tasks-go-where-they-finish-first.md`.
//!
//! The parts come from the first block of a task, the *donor*, which keeps the rest. A pack gives its last text.

use super::{Cut, Slice};
use crate::state_machine::Job;
use base::ids::NodeId;
use std::cmp::Reverse;
use std::ops::Range;

/// Of all parts of a job. That takes 0.1 s at 20 Mbit/s.
pub(crate) const PARTS_BYTES_MAX: u64 = 256_000;

impl Cut {
    pub(super) fn add_parts(&mut self, job: &Job, tabs: &[NodeId]) {
        let has_task = |tab: &NodeId| self.workers.iter().any(|workers| workers.contains(tab));
        let tabs: Vec<NodeId> = tabs.iter().copied().filter(|tab| !has_task(tab)).collect();
        if tabs.is_empty() {
            return;
        }

        let bytes: u64 = self.slices.iter().map(|slice| slice.bytes).sum();
        let part_bytes = (PARTS_BYTES_MAX.min(bytes / 2) / tabs.len() as u64).max(1);
        let mut tabs = tabs.as_slice();
        while !tabs.is_empty()
            && let Some(mut donor) = self.best_donor(part_bytes * tabs.len() as u64)
        {
            let offer = self.slices[donor].offer();
            if self.slices[donor].is_pack {
                donor = self.unpack_last(job, donor);
            }
            let served;
            (served, tabs) = tabs.split_at(((offer / part_bytes).max(1) as usize).min(tabs.len()));
            self.split(job, donor, served, part_bytes.min(offer));
        }
    }

    /// The rest of a donor makes no word table, so the shortest that offers enough is best.
    fn best_donor(&self, wanted: u64) -> Option<usize> {
        let merit = |at: &usize| {
            let slice = &self.slices[*at];
            (slice.offer().min(wanted), Reverse(if slice.is_pack { slice.offer() } else { slice.bytes }))
        };
        (0..self.slices.len()).filter(|at| self.slices[*at].offer() > 0).max_by_key(merit)
    }

    /// Gives the last text of a pack a task and a group of its own, and returns the task. The order of the texts stays.
    fn unpack_last(&mut self, job: &Job, pack: usize) -> usize {
        let Slice { mut blocks, mut places, .. } = self.slices[pack].clone();
        let last = blocks.len() - 1;
        let text = Slice::of(job, blocks.split_off(last), places.split_off(last), false);
        if last == 0 {
            self.slices[pack] = text;
            return pack;
        }

        self.groups.insert(self.group_of(pack), 1);
        self.replace(pack, vec![Slice::of(job, blocks, places, true), text]);
        pack + 1
    }

    fn split(&mut self, job: &Job, donor: usize, tabs: &[NodeId], part_bytes: u64) {
        let whole = &self.slices[donor];
        let mut pieces = Vec::new();
        let mut end = 0;
        for tab in tabs {
            end += part_bytes;
            pieces
                .push(Slice { tab: Some(*tab), ..whole.first_block().with_part(job, end - part_bytes..end) });
        }
        if end < whole.bytes {
            pieces.push(Slice { bytes: whole.bytes - end, ..whole.clone().with_part(job, end..u64::MAX) });
        }

        let group = self.group_of(donor);
        self.groups[group] += pieces.len() as u32 - 1;
        self.replace(donor, pieces);
    }

    fn group_of(&self, slice: usize) -> usize {
        let mut end = 0;
        let is_before = |slices: &&u32| {
            end += **slices as usize;
            end <= slice
        };
        self.groups.iter().take_while(is_before).count()
    }

    /// The pieces inherit the worker.
    fn replace(&mut self, slice: usize, pieces: Vec<Slice>) {
        if let Some(workers) = self.workers.as_mut().filter(|workers| slice < workers.len()) {
            (1..pieces.len()).for_each(|_| workers.insert(slice, workers[slice]));
        }
        self.slices.splice(slice..=slice, pieces);
    }
}

impl Slice {
    /// The bytes that it can give.
    fn offer(&self) -> u64 {
        let block = match self.rows.first() {
            _ if self.part.is_some() => None,
            Some(group) => self.blocks.first().filter(|_| group.text_blocks == 1 && !self.is_pack),
            None if self.is_pack => self.blocks.last(),
            None => self.blocks.first(),
        };
        block.map_or(0, |block| block.bytes.into())
    }

    /// With the columns, if that block has rows.
    fn first_block(&self) -> Slice {
        let rows: Vec<_> = self.rows.iter().take(1).cloned().collect();
        let blocks = 1 + rows.first().map_or(0, |group| group.column_blocks as usize);
        Slice {
            blocks: self.blocks[..blocks].to_vec(),
            places: self.places[..blocks].to_vec(),
            rows,
            ..Slice::empty()
        }
    }

    fn with_part(mut self, job: &Job, part: Range<u64>) -> Slice {
        self.bytes = part.end - part.start;
        self.part = Some(part);
        self.set_key(job);
        self
    }
}
