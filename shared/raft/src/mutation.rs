//! Bugs that tests can inject, one at a time, to check that the test suite catches them. Without the `mutations`
//! feature, `Config::broken` is constant and the faulty branches are compiled out.

/// A deliberate violation of one protocol rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    // Elections.
    /// A vote is granted without being persisted.
    VoteNotPersisted,
    /// Votes are granted to candidates whose log is out of date (§3.6.1).
    VoteForAnyLog,
    /// Half of the voters count as a majority.
    HalfIsMajority,
    /// A member votes only if its own configuration lists it as a voter.
    LearnersDoNotVote,
    /// A learner never campaigns, even if its log blocks every other candidate.
    LearnersNeverStand,
    /// A refused pre-candidate does not adopt the voter's higher term.
    RefusalTeachesNothing,
    /// A stale leader's messages are dropped without a response.
    LowTermsGetNoAnswer,
    /// The election timer restarts on every tick.
    PatienceDrawnAtEveryTick,
    /// Election timeouts are not randomized, and pre-candidates do not break ties.
    TiesRepeat,

    // Check-quorum.
    /// A leader that has lost its quorum does not step down (§6.2).
    LeaderNeverDoubts,
    /// A member with a stalled disk still leads and campaigns.
    DiskStallIgnored,
    /// After a process pause, the leader handles an input before checking its quorum.
    PauseGoesUnnoticed,

    // Replication and commit.
    /// A follower acknowledges entries before they are on disk.
    AppendNotPersisted,
    /// A leader counts its own entries before they are on disk.
    LeaderCountsUnwritten,
    /// A completed write also counts for entries that have since replaced the written ones.
    OldWritesCountForNew,
    /// Entries of earlier terms are committed by counting replicas (Figure 3.7; Figure 8 of the Raft paper).
    CommitPriorTerm,
    /// The slowest voter is excluded when computing the commit quorum.
    CommitWithoutSlowest,
    /// A follower does not remove entries that conflict with the leader's.
    KeepConflictingTail,
    /// Responses from earlier terms are accepted.
    OldTermsAnswer,
    /// A delayed acknowledgement lowers the match index.
    MatchedMovesBack,
    /// A delayed rejection restarts probing.
    StaleRejectionCounts,
    /// The leader does not check the log of a follower that rejects entries it has acknowledged.
    LossGoesUnnoticed,
    /// Committed entries still count towards the limit on uncommitted bytes.
    UncommittedNeverFreed,
    /// Probes carry entries, and every rejection sends all entries again that are still on their way.
    SendsAgainAtOnce,

    // Configurations.
    /// Configurations change before the leader committed an entry of its own term.
    ChangeBeforeOwnCommit,
    /// A configuration takes effect when it is committed instead of when it is appended.
    #[cfg(feature = "mutations")]
    ConfigurationAtCommit,
    /// A joint configuration commits with a majority of the new voters alone.
    JointIgnoresOutgoing,
    /// Only the leader that entered a joint configuration leaves it.
    JointLeftByItsLeaderOnly,
    /// A removed leader does not step down.
    RemovedLeaderStays,
    /// A removed member is notified at most once, and never by a later leader.
    FarewellForgotten,
    /// A member with an empty disk acts as a single-voter cluster.
    #[cfg(feature = "mutations")]
    EmptyDiskIsCluster,
    /// A leadership transfer does not time out.
    TransferNeverEnds,

    // Reads.
    /// Reads are answered without a round of heartbeats.
    ReadWithoutRound,
    /// Reads are answered before the leader committed an entry of its own term.
    ReadBeforeOwnCommit,
    /// A response to an earlier heartbeat round confirms the latest one.
    AnyAnswerConfirmsReads,
    /// A lease starts when the responses arrive instead of when the round was sent.
    LeaseFromAnswers,
    /// A lease stays valid during a leadership transfer.
    LeaseOutlivesTransfer,

    // Snapshots.
    /// A snapshot is installed without the configuration that comes with it.
    SnapshotKeepsMembership,
    /// A follower skips a snapshot if its log is long enough, without comparing terms.
    SnapshotKeepsConflictingTail,
    /// A leader whose log is fully compacted does not send its snapshot.
    IdleLogSendsNoSnapshot,
    /// A compaction drops the entries that follow a snapshot in transit.
    CompactionIgnoresFollowers,
}
