//! A node's settings. They may differ between members, and none affects safety.

use super::membership::autopilot::AutopilotConfig;
use crate::program::Level;
use base::limits;
use base::time::{Duration, TimeoutScale};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeConfig {
    pub raft: raft::Config,
    pub autopilot: AutopilotConfig,
    /// The replication factor of blocks, capped by the number of members.
    pub copies: usize,
    /// The maximum input size of a counting task.
    pub task_bytes: u64,
    /// The bytes of partials per reduce task. Larger jobs are split into several ranges of words.
    pub range_bytes: u64,
    /// The time after which an unanswered request fails.
    pub request_timeout: Duration,
    /// The time after which an unanswered request to the leader is sent again.
    pub ask_again_after: Duration,
    /// The minimum interval between status messages, both to and from the leader.
    pub gossip_interval: Duration,
    /// The interval between status messages when nothing changes.
    pub gossip_idle_interval: Duration,
    /// The minimum interval between cluster view events.
    pub view_interval: Duration,
    /// How often the leader checks for expired documents.
    pub expiry_interval: Duration,
    /// The storage quota for texts and results. Partials may exceed it temporarily.
    pub store_bytes_max: u64,
    /// How long an unreferenced block is kept. Its upload may take up to [`limits::UPLOAD_AGE_MAX`].
    pub orphan_age: Duration,
    /// The target duration of one scrub of all blocks. Large stores take longer.
    pub scrub_period: Duration,
    /// How long the name and kind of a removed member are kept.
    pub forget_after: Duration,
    /// The highest protocol level that the driver advertises, which caps the cluster's level.
    pub level_max: Level,
    /// A deliberate bug, for mutation testing.
    #[cfg(feature = "mutations")]
    #[serde(skip)]
    pub mutation: Option<Mutation>,
}

/// Deliberate bugs that the tests and the simulator must detect, named after their effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// Tasks stay with a disconnected or unresponsive worker.
    NoReassignment,
    /// A retried key change is not deduplicated.
    RetryIsAnotherCall,
    /// Keys expire by the local clock of the node that serves the read.
    OwnClockExpiresKeys,
    /// Stored blocks are never scrubbed.
    NoScrub,
    /// Verified counting accepts the first result and quarantines no member.
    FirstOpinionIsBelieved,
    /// The number of voters has no lower bound.
    VotersShrinkToOne,
    /// A briefly disconnected voter is demoted.
    AbsentVotersArePruned,
    /// So many voters are pruned at once that a minority is left.
    MajoritiesArePruned,
    /// A member converts an old snapshot as soon as it has loaded it.
    ConvertsAlone,
    /// Diskless members vote alongside members with a disk.
    MemoryVotes,
    /// Invited members can become voters.
    GuestsVote,
    /// Blocks on diskless members count as replicas.
    MemoryKeeps,
    /// A cluster stores something while its room may still be given to another.
    StoresUnreserved,
    /// One machine can have a majority of the votes, although others could share them.
    VotesInOneProcess,
    /// A machine that is offline does not count, so one of the others can take the majority.
    OfflineMachinesIgnored,
    /// The judgement of safety counts only votes, and not the copies of blocks.
    CopiesIgnored,
    /// Blocks that are found at startup are kept until the node has run for hours.
    LeftoversStay,
    /// A new version is added by one command, and replaces the old one by another.
    CommitsInTwoSteps,
    /// When files swap their names, the typed fields stay with the names.
    FieldsFollowNames,
    /// The text of a missing file is erased.
    ProjectErases,
    /// The garbage collector deletes the blocks of the trash.
    TrashIsGarbage,
    /// A count is reused for later texts that have the ids of its own.
    CountsFollowIds,
    /// An upload that may be a version of a stored text replaces that without a question.
    ReplacesUnasked,
    /// A new table is committed although another one with its name or its file has appeared.
    RivalsUnchecked,
    /// A deletion takes one commit for each of its texts and rows.
    DeletesOneByOne,
    /// Finished jobs stay until there are a thousand, even if they are large.
    OldCountsStay,
    /// Members keep using one whose disk does not answer.
    StalledDisksAreUsed,
}

/// A request outlasts this many election timeouts: the loss of a leader, and a split vote.
const REQUEST_ELECTION_TIMEOUTS: u32 = 8;

impl NodeConfig {
    /// The defaults, with slower failure detection. Heartbeats keep their interval, so members may have different scales.
    pub fn with_timeout_scale(scale: TimeoutScale) -> NodeConfig {
        let mut config = NodeConfig::default();
        config.raft.election_timeout = scale.of(config.raft.election_timeout);
        config.autopilot.dead_voter_after = scale.of(config.autopilot.dead_voter_after);
        config.request_timeout =
            config.request_timeout.max(config.raft.election_timeout * REQUEST_ELECTION_TIMEOUTS);
        config
    }

    /// How far the election timeout exceeds its default. The other timeouts of failure detection follow it.
    pub fn timeout_scale(&self) -> TimeoutScale {
        let factor =
            self.raft.election_timeout.as_millis() / raft::Config::default().election_timeout.as_millis();
        TimeoutScale::new(factor.min(TimeoutScale::MAX.into()) as u32).unwrap_or_default()
    }

    /// Whether this deliberate bug is enabled.
    #[cfg(feature = "mutations")]
    pub(super) fn broken(&self, rule: Mutation) -> bool {
        self.mutation == Some(rule)
    }

    #[cfg(not(feature = "mutations"))]
    pub(super) const fn broken(&self, _rule: Mutation) -> bool {
        false
    }
}

impl Default for NodeConfig {
    fn default() -> NodeConfig {
        NodeConfig {
            raft: raft::Config { commit_delay: Duration::from_millis(1), ..raft::Config::default() },
            autopilot: AutopilotConfig::default(),
            copies: limits::COPIES,
            task_bytes: limits::TASK_BYTES,
            range_bytes: limits::RANGE_BYTES,
            request_timeout: Duration::from_secs(10),
            ask_again_after: Duration::from_secs(1),
            gossip_interval: Duration::from_millis(500),
            gossip_idle_interval: Duration::from_secs(2),
            view_interval: Duration::from_millis(200),
            expiry_interval: Duration::from_secs(10),
            store_bytes_max: limits::UNBOUNDED,
            orphan_age: limits::UNREFERENCED_BLOCK_AGE_MAX,
            scrub_period: Duration::from_secs(24 * 60 * 60),
            forget_after: Duration::from_secs(60 * 60),
            level_max: Level::NEWEST,
            #[cfg(feature = "mutations")]
            mutation: None,
        }
    }
}
