//! The leader divides a survey among the servers that hold its texts, and prefers those that have their word tables.

use crate::compute::server::word_tables::shelf_of;
use crate::compute::server::{Survey, TextRun};
use crate::context::Context;
use crate::data::LeaderState;
use crate::data::blocks::placement;
use crate::data::tasks::{DOCUMENT_COST, bytes_of};
use crate::state_machine::BlockRef;
use crate::wire::peer::Manifest;
use base::ids::NodeId;
use base::limits;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SurveyTask {
    pub server: NodeId,
    pub runs: Vec<TextRun>,
}

#[derive(Default)]
struct Share {
    threads: u64,
    cost: u64,
    runs: Vec<Located>,
}

struct Located {
    shelf: u8,
    cost: u64,
    run: TextRun,
}

/// Returns `None` if a chunk is with no server that can be asked.
pub(super) fn locate(
    context: &Context<'_>,
    leading: &mut LeaderState,
    survey: &Survey,
    runs: &[TextRun],
    avoided: &[NodeId],
) -> Option<Vec<SurveyTask>> {
    let mut shares = servers(context, avoided);
    let threads = shares.values().map(|share| share.threads).sum();
    let cost: Option<u64> =
        runs.iter().map(|run| Some(bytes_of(chunks_of(context, run)?) + DOCUMENT_COST)).sum();
    // A search gains little from a table, so it goes to the keeper only while that has no more than its share.
    let keeper_cost_max = if survey.reads_tables { u64::MAX } else { cost?.checked_div(threads)? };

    for whole in runs {
        let mut rest = whole.clone();
        while !rest.chunks.is_empty() {
            let (server, end) = first_piece(leading, &shares, &rest, keeper_cost_max)?;
            let run = TextRun { chunks: rest.chunks.start..end, ..rest };
            rest.chunks.start = end;

            let first = run.chunks.start as usize;
            let tables = &mut leading.scheduler.tables;
            if survey.reads_tables
                && tables.of(run.document).and_then(|known| known.keeper(first)) != Some(server)
            {
                tables.note(run.document, survey.mode, first..end as usize, server);
            }

            let chunks = chunks_of(context, &run)?;
            let cost = bytes_of(chunks) + DOCUMENT_COST;
            let share = shares.get_mut(&server)?;
            share.cost += cost;
            share.runs.push(Located { shelf: shelf_of(chunks[0].hash), cost, run });
        }
    }
    Some(
        shares
            .into_iter()
            .flat_map(|(server, share)| share.into_tasks(server, survey.task_bytes_max))
            .collect(),
    )
}

fn servers(context: &Context<'_>, avoided: &[NodeId]) -> BTreeMap<NodeId, Share> {
    let mut shares = BTreeMap::new();
    for node in placement::places(context).iter().map(|place| place.node) {
        let is_unfit = avoided.contains(&node)
            || context.unresponsive.contains(&node)
            || context.state.quarantined.contains(node);
        if context.is_own_server(node)
            && !is_unfit
            && let Some(profile) = context.profile_of(node)
        {
            shares.insert(node, Share { threads: profile.threads.max(1).into(), ..Share::default() });
        }
    }
    shares
}

fn chunks_of<'a>(context: &Context<'a>, run: &TextRun) -> Option<&'a [BlockRef]> {
    context.machine.stored_text(run.document)?.blocks.get(run.chunks.start as usize..run.chunks.end as usize)
}

/// Chooses a server for the beginning of a run, and returns where its piece ends.
fn first_piece(
    leading: &LeaderState,
    shares: &BTreeMap<NodeId, Share>,
    run: &TextRun,
    keeper_cost_max: u64,
) -> Option<(NodeId, u32)> {
    let manifest = Manifest::Document(run.document);
    let tables = leading.scheduler.tables.of(run.document);
    let keeper = |chunk: u32| tables.and_then(|tables| tables.keeper(chunk as usize));
    let first = run.chunks.start;

    let mut best = None;
    for node in leading.holders.holders(manifest, first) {
        let Some(share) = shares.get(&node) else { continue };
        let is_beyond =
            |chunk: &u32| !leading.holders.holds(node, manifest, *chunk) || keeper(*chunk) != keeper(first);
        let end = run.chunks.clone().find(is_beyond).unwrap_or(run.chunks.end);
        let load = share.cost / share.threads;
        let has_table = keeper(first) == Some(node) && load <= keeper_cost_max;
        best = best.max(Some((
            has_table,
            end.min(first + limits::PLACED_CHUNKS as u32),
            Reverse(load),
            node,
            end,
        )));
    }
    best.map(|(.., node, end)| (node, end))
}

impl Share {
    /// A task for each thread, or more. They end with a shelf if they can.
    fn into_tasks(mut self, server: NodeId, cost_max: u64) -> Vec<SurveyTask> {
        let wanted = (self.cost / self.threads).max(limits::CHUNK_BYTES as u64).min(cost_max / 2);
        self.runs.sort_by_key(|located| located.shelf);

        let mut cost = 0;
        let tasks = self.runs.chunk_by(|one, next| {
            cost += one.cost;
            if cost + next.cost > cost_max || cost >= wanted && one.shelf != next.shelf {
                cost = 0;
            }
            cost > 0
        });
        tasks
            .map(|runs| SurveyTask { server, runs: runs.iter().map(|located| located.run.clone()).collect() })
            .collect()
    }
}
