//! Result eviction: when members run out of space, the leader deletes the oldest results.
//!
//! Each member reports how much space it lacks, and which results its clients are reading. Recently read or finished results are
//! deleted last, and never within seconds: the client that asked for the count has not fetched its result yet.

use super::blocks::holdings::HolderMap;
use super::blocks::placement::{self, Place};
use crate::context::Context;
use crate::sorting;
use crate::state_machine::{Command, JobResult, JobState};
use crate::wire::peer::Manifest;
use base::collections::map_of;
use base::ids::{Hash, JobId, NodeId};
use base::limits;
use base::time::{Duration, Time};
use std::collections::BTreeMap;

/// A client that waited for a result fetches it within this time.
const ASKED_FOR_WITHIN: Duration = Duration::from_secs(2);

/// A client that reads a result asks for the next part within this time.
const READ_ON_WITHIN: Duration = Duration::from_secs(15);

/// For this time after its last use, a result is deleted only if no other can be.
const IN_USE_FOR: Duration = Duration::from_secs(10 * 60);

/// The minimum interval between reports, and the interval at which an unchanged report is repeated.
const REPORT_INTERVAL: Duration = Duration::from_millis(500);
const REPEAT_INTERVAL: Duration = Duration::from_secs(5);

/// The time for members to carry out a deletion and report their remaining shortfall.
const DELETION_TIME: Duration = Duration::from_secs(2);

/// Whether evicting results may soon free space on a full member.
pub(super) fn can_make_way(context: &Context<'_>) -> bool {
    let state = context.state;
    let frees_space = |job: &JobState| match job {
        JobState::Done(result) => !result.table.is_empty(),
        JobState::Deleted(result) => context.cluster_time().since(result.at) < DELETION_TIME * 3,
        _ => false,
    };
    state.jobs.values().any(|job| frees_space(&job.state))
}

/// Sent by a member to its leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Report {
    pub lacking_bytes: u64,
    pub reading: Vec<JobId>,
}

/// Reports this member's shortfall and reads to the leader.
#[derive(Debug, Default)]
pub(super) struct Reporter {
    /// When local clients last read each result.
    read_at: BTreeMap<JobId, Time>,
    sent: Report,
    sent_to: Option<NodeId>,
    sent_at: Time,
}

impl Reporter {
    /// Marks the results that contain this block as being read.
    pub fn read(&mut self, context: &Context<'_>, block: Hash) {
        self.read_at.extend(context.machine.indexes().results_with(block).map(|job| (job, context.now)));
    }

    /// The report that is due now, if there is one.
    pub fn report(&mut self, context: &Context<'_>, lacking_bytes: u64) -> Option<Report> {
        self.read_at.retain(|_, at| context.now.since(*at) < READ_ON_WITHIN);
        let leader = context.leader?;
        let report = Report { lacking_bytes, reading: self.read_at.keys().copied().collect() };
        let is_new = report != self.sent || (self.sent_to != Some(leader) && report != Report::default());
        let pause = if is_new { REPORT_INTERVAL } else { REPEAT_INTERVAL };
        let is_due = is_new || report != Report::default();
        if !is_due || context.now.since(self.sent_at) < pause {
            return None;
        }
        (self.sent, self.sent_to, self.sent_at) = (report.clone(), Some(leader), context.now);
        Some(report)
    }
}

/// The leader's eviction policy.
#[derive(Debug, Default)]
pub(super) struct Retention {
    /// The shortfalls reported since the last eviction.
    lacking: BTreeMap<NodeId, u64>,
    read_at: BTreeMap<JobId, Time>,
    not_before: Time,
}

impl Retention {
    pub fn receive(
        &mut self,
        context: &Context<'_>,
        node: NodeId,
        Report { lacking_bytes, reading }: Report,
    ) {
        if lacking_bytes > 0 && context.membership.contains(node) {
            self.lacking.insert(node, lacking_bytes);
        } else {
            self.lacking.remove(&node);
        }
        let known = reading.into_iter().filter(|job| context.state.jobs.contains_key(job));
        self.read_at.extend(known.map(|job| (job, context.now)));
    }

    pub fn tick(&mut self, context: &mut Context<'_>, holders: &HolderMap) {
        if self.lacking.is_empty() || context.now < self.not_before {
            return;
        }
        let lacking = std::mem::take(&mut self.lacking);
        self.read_at.retain(|_, at| context.now.since(*at) < IN_USE_FOR);
        if !is_space_needed(context, &lacking) {
            return;
        }
        let jobs = self.choose(context, holders, lacking);
        if !jobs.is_empty() {
            self.not_before = context.now + DELETION_TIME;
            context.submit(Command::DeleteResults { jobs }, None);
        }
    }

    /// How long a result has been unused. `None`: a client is reading it, or about to.
    fn idle_for(&self, context: &Context<'_>, id: JobId, finished_at: Time) -> Option<Duration> {
        let since_end = context.cluster_time().since(finished_at);
        let since_read = self.read_at.get(&id).map(|at| context.now.since(*at));
        let is_idle = since_end >= ASKED_FOR_WITHIN && since_read.is_none_or(|since| since >= READ_ON_WITHIN);
        is_idle.then(|| since_read.map_or(since_end, |since| since.min(since_end)))
    }

    /// Chooses the oldest results that cover the shortfall. A shared block is freed only with its last result.
    fn choose(
        &self,
        context: &Context<'_>,
        holders: &HolderMap,
        mut lacking: BTreeMap<NodeId, u64>,
    ) -> Vec<JobId> {
        let results = context.state.jobs.values().filter_map(|job| match &job.state {
            JobState::Done(result) => Some((job, &**result)),
            _ => None,
        });
        let (mut named, mut idle) = (BTreeMap::<Hash, u32>::new(), Vec::new());
        for (job, result) in results {
            blocks_of(result).into_keys().for_each(|hash| *named.entry(hash).or_default() += 1);
            let finished_at = job.submitted_at + Duration::from_micros(result.micros);
            if let Some(unused_for) = self.idle_for(context, job.id, finished_at) {
                idle.push((unused_for < IN_USE_FOR, finished_at, job.id, result));
            }
        }
        sorting::sort_by_key(&mut idle, |(is_in_use, finished_at, id, _)| (*is_in_use, *finished_at, *id));
        let mut chosen = Vec::new();
        for (_, _, id, result) in idle {
            if lacking.is_empty() {
                break;
            }
            let holds = |node: &NodeId, index| holders.holds(*node, Manifest::Table(id), index);
            let blocks = blocks_of(result);
            if !blocks.values().any(|(index, _)| lacking.keys().any(|node| holds(node, *index))) {
                continue;
            }
            for (hash, (index, bytes)) in blocks {
                let others = named.entry(hash).or_default();
                *others = others.saturating_sub(1);
                if *others == 0 {
                    let short = lacking.iter_mut().filter(|(node, _)| holds(node, index));
                    short.for_each(|(_, lacking)| *lacking = lacking.saturating_sub(bytes));
                }
            }
            lacking.retain(|_, bytes| *bytes > 0);
            chosen.push((id, result));
        }
        let frees = |result: &JobResult| result.table.iter().any(|block| named.get(&block.hash) == Some(&0));
        chosen.retain(|(_, result)| frees(result));
        chosen.into_iter().map(|(id, _)| id).take(limits::JOBS_MAX).collect()
    }
}

/// Maps each block of a result to its index and size.
fn blocks_of(result: &JobResult) -> BTreeMap<Hash, (u32, u64)> {
    map_of((0..).zip(&result.table).map(|(index, block)| (block.hash, (index, u64::from(block.bytes)))))
}

/// Whether new blocks would be under-replicated because these members lack space.
fn is_space_needed(context: &Context<'_>, lacking: &BTreeMap<NodeId, u64>) -> bool {
    let (keepers, copies) = placement::keepers(context);
    let has_space = |place: &&Place| !place.is_full && !lacking.contains_key(&place.node);
    keepers.iter().filter(has_space).count() < copies.wanted.min(keepers.len())
        || copies.voters_missing(keepers.iter().filter(has_space)) != copies.voters_missing(keepers.iter())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state_machine::{BlockRef, Deletion};
    use crate::testing::desk::{Desk, node};

    const MEGABYTE: u64 = 1 << 20;

    struct Story {
        desk: Desk,
        holders: HolderMap,
        retention: Retention,
    }

    impl Story {
        /// Three voters, on which every block has its copies.
        fn new() -> Story {
            Story { desk: Desk::leader_of(2), holders: HolderMap::default(), retention: Retention::default() }
        }

        /// Finishes a job whose table has these one-megabyte blocks, held by these members.
        fn finish(&mut self, n: u8, blocks: &[u8], on: &[u8]) -> JobId {
            let (_, id) = self.desk.job(n, 1);
            let table = blocks.iter().map(|n| BlockRef { hash: Hash::of(&[*n]), bytes: MEGABYTE as u32 });
            let result = Box::new(JobResult { table: table.collect(), ..JobResult::default() });
            self.desk.apply(Command::FinishJob { id, result });
            for member in on {
                (0..blocks.len() as u32)
                    .for_each(|index| self.holders.add(node(*member), Manifest::Table(id), index));
            }
            id
        }

        fn report(&mut self, member: u8, lacking_bytes: u64, reading: &[JobId]) {
            let report = Report { lacking_bytes, reading: reading.to_vec() };
            self.retention.receive(&self.desk.context(), node(member), report);
        }

        /// The results that the leader evicts for these shortfalls, once earlier evictions have taken effect.
        fn deleted(&mut self, lacking: &[(u8, u64)]) -> Vec<JobId> {
            self.desk.pass(DELETION_TIME);
            self.deleted_now(lacking)
        }

        fn deleted_now(&mut self, lacking: &[(u8, u64)]) -> Vec<JobId> {
            lacking.iter().for_each(|(member, bytes)| self.report(*member, *bytes, &[]));
            self.retention.tick(&mut self.desk.context(), &self.holders);
            let submissions = std::mem::take(&mut self.desk.env.submissions);
            let jobs = submissions.into_iter().flat_map(|submission| match submission.command {
                Command::DeleteResults { jobs } => jobs,
                other => panic!("{other:?}"),
            });
            let jobs: Vec<JobId> = jobs.collect();
            self.desk.apply(Command::DeleteResults { jobs: jobs.clone() });
            jobs
        }
    }

    #[test]
    fn only_the_oldest_results_that_free_enough_space_are_deleted() {
        let mut story = Story::new();
        let all = [0, 1, 2];
        let elsewhere = story.finish(1, &[1], &[0, 2]);
        story.desk.pass(IN_USE_FOR);
        let old = story.finish(2, &[2, 3], &all);
        // The same count, made three times.
        let same = [3, 4, 5].map(|n| story.finish(n, &[4], &all));
        let new = story.finish(6, &[5], &all);
        story.desk.pass(IN_USE_FOR);
        assert_eq!(story.deleted(&[]), []);
        assert_eq!(story.deleted(&[(1, 1)]), [old]);
        assert_eq!(story.deleted(&[(1, 1)]), same, "one of them alone frees nothing");
        assert_eq!(story.deleted(&[(1, 3 * MEGABYTE), (2, 1)]), [elsewhere, new]);
        assert_eq!(story.deleted(&[(1, 1)]), [], "nothing is left");
        let state = &story.desk.env.machine.state().jobs[&old].state;
        assert!(matches!(state, JobState::Deleted(deleted) if deleted.why == Deletion::ForSpace));
    }

    #[test]
    fn results_in_use_are_deleted_last_and_those_being_fetched_stay() {
        let mut story = Story::new();
        let all = [0, 1, 2];
        let [read, idle] = [1, 2].map(|n| story.finish(n, &[n], &all));
        story.desk.pass(IN_USE_FOR);
        story.report(2, 0, &[read]);
        let finished = story.finish(3, &[3], &all);
        assert_eq!(story.deleted_now(&[(1, 9 * MEGABYTE)]), [idle], "the others are being fetched");
        let later = story.finish(4, &[4], &all);
        assert_eq!(story.deleted(&[(1, 1)]), [finished]);
        assert_eq!(story.deleted(&[(1, 9 * MEGABYTE)]), [later]);
        story.desk.pass(READ_ON_WITHIN);
        assert_eq!(story.deleted(&[(1, 1)]), [read]);
    }

    #[test]
    fn no_result_is_deleted_while_others_have_space_for_all_copies() {
        let mut story = Story::new();
        let id = story.finish(1, &[1], &[0, 1, 2]);
        story.desk.pass(IN_USE_FOR);
        let learners = story.desk.env.membership.voters.clone();
        let mut membership = (*story.desk.env.membership).clone();
        membership.learners.insert(node(9));
        story.desk.env.membership = membership.into();
        let profile = story.desk.env.peers[&node(1)].clone();
        story.desk.env.peers.insert(node(9), profile);
        assert_eq!(story.deleted(&[(9, MEGABYTE)]), [], "three voters take them: {learners:?}");
        assert_eq!(story.deleted(&[(1, MEGABYTE), (2, MEGABYTE)]), [id]);
    }

    #[test]
    fn a_member_reports_changes_at_once_and_otherwise_periodically() {
        let mut story = Story::new();
        let id = story.finish(1, &[1], &[0]);
        let mut reporter = Reporter::default();
        let mut report = |story: &mut Story, lacking| reporter.report(&story.desk.context(), lacking);
        assert_eq!(report(&mut story, 0), None);
        let full = Report { lacking_bytes: 5, reading: Vec::new() };
        assert_eq!(report(&mut story, 5), Some(full.clone()));
        assert_eq!(report(&mut story, 6), None, "too soon");
        story.desk.pass(REPORT_INTERVAL);
        assert_eq!(report(&mut story, 5), None, "no news");
        story.desk.pass(REPEAT_INTERVAL);
        assert_eq!(report(&mut story, 5), Some(full));
        reporter.read(&story.desk.context(), Hash::of(&[7]));
        reporter.read(&story.desk.context(), Hash::of(&[1]));
        story.desk.pass(REPORT_INTERVAL);
        let reading = Report { lacking_bytes: 0, reading: vec![id] };
        assert_eq!(reporter.report(&story.desk.context(), 0), Some(reading));
        story.desk.pass(READ_ON_WITHIN);
        assert_eq!(reporter.report(&story.desk.context(), 0), Some(Report::default()));
        story.desk.pass(REPEAT_INTERVAL);
        assert_eq!(reporter.report(&story.desk.context(), 0), None);
    }
}
