//! Fits a job's tasks to the members that there are, and to what they hold. See `docs/decisions/0015-tasks-go-where-they-finish-first.md`.
//!
//! Each task sorts, stores and merges nearly the same vocabulary, so there are only enough of them to keep all threads busy.

use super::Scheduler;
use super::loads::Loads;
use super::reuse;
use crate::compute::Plan;
use crate::compute::server::word_tables::shelf_of;
use crate::context::Context;
use crate::data::blocks::holdings::HolderMap;
use crate::data::tasks::{DOCUMENT_COST, Layout, PACK_BYTES_MAX, Shape, UNPACKED_MAX, runs_of};
use crate::state_machine::{Document, Job};
use crate::steps;
use base::ids::DocumentId;
use base::limits;
use std::collections::BTreeMap;

/// A thread's second task overlaps with the write of its first, and another member can take it over.
const TASKS_PER_THREAD: u64 = 2;

/// A layout in progress. It takes two passes over the texts: one for their size, and one to place them.
#[derive(Debug, Default)]
pub(crate) struct Planner {
    avoids_base: bool,
    layout: Layout,
    positions: BTreeMap<DocumentId, u32>,
    /// The bytes to count, and the cost of finding the texts.
    cost: u64,
    placing: Option<Placing>,
}

#[derive(Debug)]
struct Placing {
    next: usize,
    loads: Loads,
    task_bytes: u64,
    task_bytes_max: u64,
    /// The texts of one chunk, by their shelf.
    small: Vec<Vec<Small>>,
}

#[derive(Clone, Copy, Debug)]
struct Small {
    position: usize,
    worker: usize,
    cost: u64,
}

#[derive(Clone, Copy)]
struct OpenPack {
    number: u32,
    cost: u64,
    shelf: usize,
}

impl Planner {
    pub fn without_base() -> Planner {
        Planner { avoids_base: true, ..Planner::default() }
    }

    /// Looks at no more than `texts` texts, and subtracts their number from it. Returns the layout after the last one.
    pub fn advance(
        &mut self,
        context: &Context<'_>,
        job: &Job,
        scheduler: &Scheduler,
        map: &HolderMap,
        texts: &mut usize,
    ) -> Option<Layout> {
        while let Some(id) = job.documents.get(self.layout.shapes.len()) {
            *texts = texts.checked_sub(1)?;
            steps::step();
            self.cost += context.state.documents.get(id).map_or(0, |text| text.bytes) + DOCUMENT_COST;
            self.positions.insert(*id, self.layout.shapes.len() as u32);
            self.layout.shapes.push(Shape::Runs(1));
        }
        if self.placing.is_none() {
            self.choose_base(context, job);
        }

        let placing = self.placing.get_or_insert_with(|| Placing::new(context, job, scheduler, self.cost));
        while let Some(id) = job.documents.get(placing.next) {
            *texts = texts.checked_sub(1)?;
            steps::step();
            if self.layout.shapes[placing.next] != Shape::InBase
                && let Some(text) = context.state.documents.get(id)
            {
                placing.place(text, job, scheduler, map, &mut self.layout);
            }
            placing.next += 1;
        }
        placing.loads.balance(&mut self.layout.workers);

        // In a small job, a task for each text lets every member take part.
        let is_small = job.documents.len() <= UNPACKED_MAX && self.cost <= limits::CHUNK_BYTES as u64;
        placing.pack(if is_small { 0 } else { placing.task_bytes_max.min(PACK_BYTES_MAX) }, &mut self.layout);

        let counted = self.layout.shapes.iter().filter(|shape| **shape != Shape::InBase).count() as u64;
        self.layout.tabs =
            scheduler.idle_tabs(context, job, self.cost.saturating_sub(counted * DOCUMENT_COST));
        Some(std::mem::take(&mut self.layout))
    }

    fn choose_base(&mut self, context: &Context<'_>, job: &Job) {
        if self.avoids_base {
            return;
        }
        let bytes = self.cost - DOCUMENT_COST * job.documents.len() as u64;
        let Some(base) = reuse::base_for(context.state, job, &self.positions, bytes) else { return };
        self.layout.base = Some(base.id);
        for (id, totals) in base.totals() {
            self.layout.shapes[self.positions[&id] as usize] = Shape::InBase;
            self.cost = self.cost.saturating_sub(totals.bytes + DOCUMENT_COST);
        }
    }
}

impl Placing {
    fn new(context: &Context<'_>, job: &Job, scheduler: &Scheduler, cost: u64) -> Placing {
        let loads = Loads::new(context, scheduler, job.kind, cost);
        let task_bytes_max = context.config.task_bytes.min(Plan(job.kind).task_bytes_max());
        let task_bytes =
            (cost / (TASKS_PER_THREAD * loads.threads)).max(loads.task_bytes_min(cost)).min(task_bytes_max);
        Placing { next: 0, loads, task_bytes, task_bytes_max, small: vec![Vec::new(); 1 << u8::BITS] }
    }

    fn place(
        &mut self,
        text: &Document,
        job: &Job,
        scheduler: &Scheduler,
        map: &HolderMap,
        layout: &mut Layout,
    ) {
        let tables = scheduler.tables.for_job(job, text.id);
        let keeper = |chunk: usize| tables.and_then(|tables| tables.keeper(chunk));
        if let [block] = text.blocks.as_slice() {
            let worker = self.loads.assign(map, text, 0..1, keeper(0));
            let small = Small { position: self.next, worker, cost: text.bytes + DOCUMENT_COST };
            return self.small[usize::from(shelf_of(block.hash))].push(small);
        }

        let chunks = self.run_chunks(text, tables.map(|tables| tables.run_chunks), map);
        layout.shapes[self.next] = Shape::Runs(chunks);
        for run in runs_of(text, chunks) {
            let worker = self.loads.assign(map, text, run.clone(), keeper(run.start));
            layout.workers.push(self.loads.node(worker));
        }
    }

    /// A power of two, so that a task is stored in one place and has a word table. `counted` is that of the text's tables.
    fn run_chunks(&self, text: &Document, counted: Option<u32>, map: &HolderMap) -> u32 {
        let chunk_bytes = text.blocks.iter().map(|block| u64::from(block.bytes)).fold(1, u64::max);
        let wanted = counted.map_or(self.task_bytes * 3 / 2 / chunk_bytes, u64::from);
        let longest =
            if self.loads.all_hold(map, text) { limits::RUN_CHUNKS_MAX } else { limits::PLACED_CHUNKS };
        1 << wanted.min(self.task_bytes_max / chunk_bytes).clamp(1, longest as u64).ilog2()
    }

    /// Puts each worker's small texts into packs, which end with a shelf if they can.
    fn pack(&self, cost_max: u64, layout: &mut Layout) {
        let runs = layout.workers.len();
        let mut open: Vec<Option<OpenPack>> = vec![None; self.loads.len()];
        for (shelf, texts) in self.small.iter().enumerate() {
            for text in texts {
                let is_full = |pack: &mut OpenPack| {
                    let is_enough = pack.cost >= self.task_bytes.min(cost_max * 3 / 4);
                    pack.cost + text.cost > cost_max || is_enough && pack.shelf != shelf
                };
                open[text.worker].take_if(is_full);
                let pack = open[text.worker].get_or_insert_with(|| {
                    layout.workers.push(self.loads.node(text.worker));
                    OpenPack { number: (layout.workers.len() - runs - 1) as u32, cost: 0, shelf }
                });
                pack.cost += text.cost;
                pack.shelf = shelf;
                layout.shapes[text.position] = Shape::Pack(pack.number);
            }
        }
    }
}
