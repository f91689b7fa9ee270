//! Timeouts and size limits. Except for `lease_reads`, settings may differ between members and do not affect safety.

use super::mutation::Mutation;
use base::limits;
use base::time::Duration;
use serde::{Deserialize, Serialize};

/// Maximum number of members in a configuration, including learners.
pub(super) const MEMBERS_MAX: usize = limits::ROOM_MEMBERS_MAX;

/// The settings of one member. The defaults suit servers and browsers on a local network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Config {
    /// The minimum election timeout. Each actual timeout is drawn from `election_timeout .. 2 * election_timeout`
    /// (§3.4, §9.3).
    pub election_timeout: Duration,
    /// The time between a leader's heartbeats.
    pub heartbeat_interval: Duration,
    /// How soon a follower campaigns after its leader is reported as disconnected. The actual delay is drawn from
    /// `prompt_delay .. 2 * prompt_delay`.
    pub prompt_delay: Duration,
    /// How long the leader waits to piggyback a new commit index on an append before sending it separately.
    pub commit_delay: Duration,
    /// Maximum bytes of entries per append. A larger entry is sent on its own.
    pub max_append_bytes: usize,
    /// Maximum number of unacknowledged appends per follower.
    pub max_inflight_messages: usize,
    /// Maximum bytes of unacknowledged entries per follower. The append that fills the window may exceed it.
    pub max_inflight_bytes: usize,
    /// Maximum bytes of uncommitted entries on the leader. A single larger command is accepted if everything else is
    /// committed.
    pub max_uncommitted_bytes: usize,
    /// Maximum size of a command.
    pub max_command_bytes: usize,
    /// Maximum number of reads awaiting confirmation.
    pub max_pending_reads: usize,
    /// The size of a snapshot chunk.
    pub snapshot_chunk_bytes: usize,
    /// Maximum number of unacknowledged snapshot chunks per follower.
    pub snapshot_window_chunks: usize,
    /// Maximum size of a snapshot, whether taken locally or received.
    pub max_snapshot_bytes: usize,
    /// Request a snapshot once this many entries have been delivered since the last one. After a snapshot of several
    /// megabytes, the entries must also amount to half its size.
    pub compact_after_entries: u64,
    /// Request a snapshot once this many bytes of entries have been delivered since the last one, with the same proviso.
    pub compact_after_bytes: u64,
    /// How many entries covered by a snapshot stay in the log, so that slow followers can catch up without it.
    pub kept_tail_entries: u64,
    /// Maximum total size of those entries. The oldest are dropped first.
    pub kept_tail_bytes: u64,
    /// Whether a leader steps down after an election timeout without contact with a quorum (§6.2), or after ten
    /// election timeouts with one of its own writes still pending.
    pub check_quorum: bool,
    /// Whether the leader serves reads from a lease (§6.4.1). Off by default.
    ///
    /// The lease lasts three quarters of an election timeout from the *sending* of a heartbeat round that a quorum
    /// acknowledged. This is safe only if all members enable it, use the same election timeout, and have clock rates
    /// within 10% of each other. It disables prompt elections.
    pub lease_reads: bool,
    /// How many times the election timeout may double when responses arrive too late, as on slow links.
    #[serde(skip, default = "doublings_max_default")]
    pub timeout_doublings_max: u8,
    /// A bug to inject, to check that the tests catch it.
    #[cfg(feature = "mutations")]
    #[serde(skip)]
    pub mutation: Option<Mutation>,
}

/// Lets the default timeout grow from 0.3 s to 4.8 s, enough for poor mobile networks.
const fn doublings_max_default() -> u8 {
    4
}

impl Default for Config {
    fn default() -> Config {
        Config {
            election_timeout: Duration::from_millis(300),
            heartbeat_interval: Duration::from_millis(60),
            prompt_delay: Duration::from_millis(15),
            commit_delay: Duration::ZERO,
            max_append_bytes: limits::RAFT_APPEND_BYTES,
            max_inflight_messages: 64,
            max_inflight_bytes: 4 << 20,
            max_uncommitted_bytes: limits::RAFT_UNCOMMITTED_BYTES_MAX,
            max_command_bytes: limits::COMMAND_BYTES_MAX,
            max_pending_reads: limits::REQUESTS_WAITING_MAX,
            snapshot_chunk_bytes: limits::RAFT_SNAPSHOT_CHUNK_BYTES,
            snapshot_window_chunks: 4,
            max_snapshot_bytes: limits::RAFT_SNAPSHOT_BYTES_MAX,
            compact_after_entries: 10_000,
            compact_after_bytes: 16 << 20,
            kept_tail_entries: 1_000,
            kept_tail_bytes: limits::RAFT_KEPT_TAIL_BYTES,
            check_quorum: true,
            lease_reads: false,
            timeout_doublings_max: doublings_max_default(),
            #[cfg(feature = "mutations")]
            mutation: None,
        }
    }
}

/// An invalid [`Config`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// The named setting is zero.
    #[error("{0} must not be zero")]
    Zero(&'static str),
    /// `heartbeat_interval` exceeds a third of the election timeout.
    #[error(
        "the heartbeat interval must be at most a third of the election timeout, or one lost message triggers an election"
    )]
    HeartbeatTooSlow,
    /// `prompt_delay` exceeds a twelfth of the election timeout.
    #[error(
        "the prompt delay must be at most a twelfth of the election timeout, or a notice that the leader has disconnected saves no time"
    )]
    PromptTooSlow,
    /// The named setting exceeds [`limits::RAFT_SETTING_MAX`].
    #[error("{0} must be at most {max}", max = limits::RAFT_SETTING_MAX)]
    TooLarge(&'static str),
    /// `election_timeout` exceeds [`limits::RAFT_ELECTION_TIMEOUT_MAX`].
    #[error("the election timeout must be at most {max:?}", max = limits::RAFT_ELECTION_TIMEOUT_MAX)]
    TimeoutTooLong,
}

impl Config {
    /// Validates the settings. [`Raft::new`](crate::Raft::new) also does this.
    pub fn check(&self) -> Result<(), ConfigError> {
        let sizes = [
            ("max_append_bytes", self.max_append_bytes),
            ("max_inflight_messages", self.max_inflight_messages),
            ("max_inflight_bytes", self.max_inflight_bytes),
            ("max_uncommitted_bytes", self.max_uncommitted_bytes),
            ("max_command_bytes", self.max_command_bytes),
            ("max_pending_reads", self.max_pending_reads),
            ("snapshot_chunk_bytes", self.snapshot_chunk_bytes),
            ("snapshot_window_chunks", self.snapshot_window_chunks),
            ("max_snapshot_bytes", self.max_snapshot_bytes),
        ];
        if let Some((name, _)) = sizes.into_iter().find(|(_, size)| *size == 0) {
            return Err(ConfigError::Zero(name));
        }
        if let Some((name, _)) = sizes.into_iter().find(|(_, size)| *size > limits::RAFT_SETTING_MAX) {
            return Err(ConfigError::TooLarge(name));
        }
        let times = [("heartbeat_interval", self.heartbeat_interval), ("prompt_delay", self.prompt_delay)];
        // The clock has microsecond resolution, so anything shorter counts as zero.
        if let Some((name, _)) = times.into_iter().find(|(_, time)| time.as_micros() == 0) {
            return Err(ConfigError::Zero(name));
        }
        if self.election_timeout > limits::RAFT_ELECTION_TIMEOUT_MAX {
            return Err(ConfigError::TimeoutTooLong);
        }
        if self.heartbeat_interval.saturating_mul(3) > self.election_timeout {
            return Err(ConfigError::HeartbeatTooSlow);
        }
        // At the lowest priority, the first attempt of a prompt election lasts up to 12 prompt delays.
        if self.prompt_delay.saturating_mul(12) > self.election_timeout {
            return Err(ConfigError::PromptTooSlow);
        }
        Ok(())
    }

    /// Whether a test has injected this bug.
    #[cfg(feature = "mutations")]
    pub(super) fn broken(&self, rule: Mutation) -> bool {
        self.mutation == Some(rule)
    }

    /// Always false: bugs can only be injected with the `mutations` feature.
    #[cfg(not(feature = "mutations"))]
    pub(super) const fn broken(&self, _rule: Mutation) -> bool {
        false
    }
}

/// A member's election priority. Each step down adds half an election timeout to its timer, so preferred members tend
/// to campaign first. Priority never affects how a member votes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Priority {
    /// No extra delay. Meant for servers.
    #[default]
    Preferred,
    /// Half a timeout later. Meant for visible browser tabs.
    Normal,
    /// A full timeout later. Meant for background tabs, whose timers the browser throttles.
    Reluctant,
}

impl Priority {
    pub(super) const fn level(self) -> u32 {
        match self {
            Priority::Preferred => 0,
            Priority::Normal => 1,
            Priority::Reluctant => 2,
        }
    }
}
