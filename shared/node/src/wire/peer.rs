//! Frames between members. The relay carries them and never looks inside.

use super::PEER_VERSION;
use super::proof::{Proof, Proofs};
use super::session::Frame;
use crate::block::BlockName;
use crate::compute::{Function, Reduced, TaskOutput};
#[cfg(doc)]
use crate::program::Level;
use crate::state_machine::{Command, Outcome};
use base::codec::{DecodeError, decode_in_place, encode};
use base::ids::{DocumentId, Hash, JobId, NodeId};
use base::limits;
use base::time::Time;
use bytes::Bytes;
use serde::de::{Deserializer, Error as _, SeqAccess, Visitor};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

/// Correlates a response with its request. The requester chooses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ticket(pub u64);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PeerMessage {
    Raft(raft::Message),
    Proposal(Proposal),
    Block(BlockMessage),
    Task(TaskMessage),
    Gossip(Gossip),
}

/// Requests that a follower forwards to the leader, and their responses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Proposal {
    /// A batch of independent requests. The responses may be batched differently.
    Ask(#[serde(deserialize_with = "batch")] Vec<(Ticket, Ask)>),
    Answer(#[serde(deserialize_with = "batch")] Vec<(Ticket, Verdict)>),
    Transfer {
        to: NodeId,
    },
    RemoveMember {
        node: NodeId,
    },
    /// The sender is about to stop, and does so when it hears [`Proposal::MayLeave`].
    Leave,
    /// From the leader: the cluster works without this member's vote.
    MayLeave,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Ask {
    /// Append this command to the log.
    Apply(Command),
    /// From which index on is a read linearizable (dissertation §6.4)?
    ReadIndex,
    /// Like `Apply`, from a contributor, with the proofs of the blocks that the command names. Since level 8.
    ApplyProven(Command, Proofs),
}

impl Ask {
    pub fn command(&self) -> Option<&Command> {
        match self {
            Ask::Apply(command) | Ask::ApplyProven(command, _) => Some(command),
            Ask::ReadIndex => None,
        }
    }
}

/// The leader's response to a request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Verdict {
    /// The requester's own state reflects the outcome once it has applied `index`.
    Applied {
        index: raft::Index,
        outcome: Outcome,
    },
    ReadAt {
        index: raft::Index,
    },
    Failed(ForwardError),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ForwardError {
    /// Not proposed. Retry at this leader, or once one is known.
    NotLeader { leader: Option<NodeId> },
    /// Not proposed. Retry shortly.
    Busy,
    /// Proposed, but leadership was lost before it committed, so the outcome is unknown.
    Unknown,
}

/// Blocks travel as the frame's bulk.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum BlockMessage {
    /// Bulk: the whole block, to which `manifest` refers or will refer. Answered by `Stored` once it is durable, or by
    /// `Refused`.
    Put {
        ticket: Ticket,
        hash: Hash,
        manifest: Manifest,
    },
    /// Asks to fetch this content from one of `sources` and to keep it. Without sources, it succeeds only if the block is
    /// there. Answered as a `Put` is.
    Copy {
        ticket: Ticket,
        hash: Hash,
        manifest: Manifest,
        sources: Vec<NodeId>,
    },
    Stored {
        ticket: Ticket,
    },
    Refused {
        ticket: Ticket,
        refusal: BlockRefusal,
    },
    /// Asks for `bytes_max` bytes from `offset` on.
    Get {
        ticket: Ticket,
        name: BlockName,
        offset: u64,
        bytes_max: u32,
    },
    /// Bulk: the part asked for, of a block of `total` bytes.
    Data {
        ticket: Ticket,
        total: u64,
    },
    Missing {
        ticket: Ticket,
    },
    /// To the leader: for each manifest, a bitmap of the blocks that the sender holds, lowest bit first. It replaces the
    /// previous report for that manifest; no report means no blocks. Answered by `Heard`.
    Holdings {
        ticket: Ticket,
        held: Vec<(Manifest, Bytes)>,
    },
    Heard {
        ticket: Ticket,
    },
    /// To the leader: how much disk space the sender needs freed by deleting results, and which results its clients read.
    Results {
        lacking_bytes: u64,
        reading: Vec<JobId>,
    },
    /// From the leader to all members: all texts with parts that no connected member has. Since the same level.
    Incomplete {
        texts: Vec<IncompleteText>,
    },
    /// From the leader: asks for the `Holdings` of these texts, even if they are empty. Since the same level.
    Confirm {
        texts: Vec<DocumentId>,
    },
    /// Like `Copy`, for a working copy, which the member may decline as `Full`.
    Offer {
        ticket: Ticket,
        hash: Hash,
        manifest: Manifest,
        sources: Vec<NodeId>,
    },
    /// From the leader to a member that needs space: these are working copies. Since the same level.
    Evict {
        blocks: Vec<BlockName>,
    },
    /// Like `Put`, for a block that replaces one with deleted rows. A full store takes it from a manager. Since level 8.
    Replace {
        ticket: Ticket,
        hash: Hash,
        manifest: Manifest,
    },
    /// Like `Copy`, from a contributor, which names the block by its proof. Since level 8.
    CopyProven {
        ticket: Ticket,
        proof: Proof,
        manifest: Manifest,
        sources: Vec<NodeId>,
    },
}

impl BlockMessage {
    /// Asks for a copy of a block, with its proof if `proofs` has it.
    pub fn copy(
        ticket: Ticket,
        hash: Hash,
        manifest: Manifest,
        sources: Vec<NodeId>,
        proofs: &Proofs,
    ) -> Self {
        match proofs.get(hash) {
            Some(proof) => BlockMessage::CopyProven { ticket, proof: proof.clone(), manifest, sources },
            None => BlockMessage::Copy { ticket, hash, manifest, sources },
        }
    }
}

/// A text with parts that no connected member has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IncompleteText {
    pub document: DocumentId,
    /// Blocks that no connected member has.
    pub missing: u32,
    /// The missing blocks that are not expected to return.
    pub lost: u32,
    /// Some offline members that have, or may have, the remaining ones.
    pub members: Vec<NodeId>,
}

/// Why a member cannot store or serve a block now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum BlockRefusal {
    #[error("too many blocks are on their way already")]
    Busy,
    #[error("the storage is full")]
    Full,
    #[error("the bytes are not those that the hash names")]
    Damaged,
    #[error("no source could give the block")]
    NoSource,
    #[error("the storage failed: {0}")]
    Failed(String),
}

/// A replicated record that refers to blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Manifest {
    Document(DocumentId),
    Table(JobId),
    /// The receipts of a running job, in the order of its tasks: who has counted what.
    Partials(JobId),
}

impl Manifest {
    /// Whether it refers to blocks of this kind.
    pub fn may_name(self, block: BlockName) -> bool {
        match self {
            Manifest::Document(_) | Manifest::Table(_) => matches!(block, BlockName::Content(_)),
            Manifest::Partials(_) => matches!(block, BlockName::Receipt(_)),
        }
    }
}

/// Task assignments from the leader, and workers' responses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TaskMessage {
    /// `sources[i]` lists members that hold input `i`, the best first; empty when the worker itself does.
    Assign {
        attempt: Attempt,
        function: Function,
        inputs: Vec<BlockName>,
        sources: Vec<Vec<NodeId>>,
    },
    Cancel {
        attempt: Attempt,
    },
    Finished {
        attempt: Attempt,
        output: TaskOutput,
    },
    Failed {
        attempt: Attempt,
        failure: TaskFailure,
    },
    /// Like `Assign`, but a server may use word tables and excerpts.
    AssignWithShortcuts {
        attempt: Attempt,
        function: Function,
        inputs: Vec<BlockName>,
        sources: Vec<Vec<NodeId>>,
    },
    /// From the leader: how it has divided a job into tasks.
    Layout {
        job: JobId,
        layout: Bytes,
    },
    /// From one server to another. Answered by `Returned`.
    Call {
        ticket: Ticket,
        call: Bytes,
    },
    /// The call is still running, or its answer of this size is on its way.
    Working {
        ticket: Ticket,
        answer_bytes: u32,
    },
    Returned {
        ticket: Ticket,
        result: Result<Bytes, TaskFailure>,
    },
    /// Like `Assign`, for rows of a table or a part of a chunk. The worker stores their `list`, and puts it before the `inputs`.
    AssignRows {
        attempt: Attempt,
        function: Function,
        list: Bytes,
        inputs: Vec<BlockName>,
        sources: Vec<Vec<NodeId>>,
    },
    /// Like `Finished`, from a contributor that has reduced a range, with the proofs of its blocks. Since level 8.
    FinishedProven {
        attempt: Attempt,
        reduced: Box<Reduced>,
        proofs: Proofs,
    },
}

/// One attempt at a task. A new leader starts new attempts; responses to old ones still identify their task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Attempt {
    pub job: JobId,
    pub task: u32,
    pub number: u32,
    pub term: raft::Term,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskFailure {
    /// No source could give this input.
    InputMissing(BlockName),
    /// No worker can run the task, because it exceeds a limit.
    Impossible(String),
    /// This worker cannot do it now (storage failed, pool gone, work queue full).
    Unable(String),
    /// This worker has no disk space for the inputs or the output.
    Full,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Gossip {
    /// To the leader, a few times a second.
    Status(NodeStatus),
    /// From the leader to all members. Statuses that it leaves out are unchanged.
    Statuses(Vec<(NodeId, NodeStatus)>),
    /// From the leader to all members while jobs run.
    Progress(Vec<JobProgress>),
    /// To the leader, with each `Status`.
    Machine(MachineStatus),
    /// From the leader to all members.
    Machines(Vec<(NodeId, MachineView)>),
    /// Requests any member's own view of the cluster.
    Ask(Ticket),
    Answer(Ticket, OwnView),
    /// From the leader to all members: members that have lost entries of their logs.
    LostEntries(Vec<(NodeId, LostEntries)>),
    /// From a new leader to all members, and again when more votes arrive.
    Votes(Votes),
    /// From the leader to all members.
    Redundancy(Redundancy),
    /// The sender's disk does not answer. Every second, to all members.
    DiskStalled,
}

/// What only the leader knows of the [cluster's safety](crate::safety).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redundancy {
    /// Voters that do not answer, or lack entries that were committed seconds ago.
    pub behind: BTreeSet<NodeId>,
    /// The voters that the autopilot is about to choose. Empty if it plans no change.
    pub next_voters: BTreeSet<NodeId>,
    /// Servers that have caught up, are included in `copies`, and have their vote if they are to get one.
    pub joined: BTreeSet<NodeId>,
    /// `None` until a leader has counted them.
    pub copies: Option<CopyCount>,
}

/// The copies of all texts and results.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyCount {
    /// The voters at the time of the count. Any majority of them has every block, apart from those in `thin`.
    pub voters: BTreeSet<NodeId>,
    /// For each of the other blocks, the voters that have it.
    pub thin: Vec<BTreeSet<NodeId>>,
    /// The number of blocks that need more copies.
    pub lacking: u64,
}

/// How a leader was elected. It also voted for itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Votes {
    pub term: u64,
    /// The other voters at that time.
    pub asked: Vec<NodeId>,
    /// The votes that made the majority, in the order of their arrival.
    pub granted: Vec<NodeId>,
    /// Votes that arrived after the election was won.
    pub late: Vec<NodeId>,
}

/// The cluster as one member sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnView {
    pub leader: Option<NodeId>,
    pub status: NodeStatus,
    /// Why there is no leader or no progress, in plain words; empty while all is well.
    pub trouble: String,
    /// The names of the offline voters, if there is no majority without them.
    pub missing: Vec<String>,
}

/// A member's report on its machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineStatus {
    pub time: Time,
    pub disk_free: Option<u64>,
}

/// A machine's status, as broadcast by the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineView {
    /// The clock's offset from most others; negative if it is behind. 0 if under a second or unknown.
    pub clock_ahead_seconds: i64,
    /// Bytes, rounded down; `None`: not known.
    pub disk_free: Option<u64>,
}

/// Log entries that a member acknowledged and then lost from its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostEntries {
    /// When the leader noticed, in the cluster's time.
    pub at: Time,
    /// The member had acknowledged the log up to this entry.
    pub acknowledged: u64,
    /// It still had the log up to this entry.
    pub kept: u64,
}

impl LostEntries {
    pub fn count(&self) -> u64 {
        self.acknowledged.saturating_sub(self.kept)
    }
}

/// A member's periodic status report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub term: u64,
    pub last: u64,
    pub commit: u64,
    pub applied: u64,
    /// Digest of the replicated state at `applied`.
    pub digest: u64,
    pub blocks: u64,
    pub bytes: u64,
    /// Counting speed over the last tasks, bytes per second of one thread; 0 before the first.
    pub speed: u64,
    pub threads: u16,
    pub busy: u16,
    pub hidden: bool,
    pub store: StoreStatus,
}

/// Statistics of a member's block store since the member started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = StoreView))]
pub struct StoreStatus {
    /// Blocks verified by background scrubbing.
    pub scrubbed: u64,
    /// When the last full scrub finished.
    pub scrubbed_at: Option<Time>,
    /// Blocks found damaged, by scrubbing or by any other read.
    pub damaged: u64,
    /// Damaged blocks that have been repaired.
    pub repaired: u64,
    /// The remaining capacity in bytes; `null` if no limit is known.
    pub room: Option<u64>,
}

impl StoreStatus {
    /// Whether there is too little space for a chunk.
    pub fn is_full(&self) -> bool {
        self.room.is_some_and(|room| room < limits::CHUNK_BYTES_MAX as u64)
    }
}

/// A running job's progress, as its leader sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobProgress {
    pub job: JobId,
    pub stage: Stage,
    pub tasks: u32,
    pub tasks_done: u32,
    pub bytes: u64,
    pub bytes_done: u64,
    /// The combined throughput since the first worker started; 0 until a task is done.
    pub bytes_per_second: u64,
    /// The estimated time left at this rate.
    pub seconds_left: Option<u32>,
    /// Tasks reassigned from members that disconnected.
    pub reassigned: u32,
    /// How many more members are needed to verify each task.
    pub lacking: u32,
    pub workers: Vec<WorkerProgress>,
}

/// The stage of a running job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum Stage {
    Waiting,
    Counting,
    Reducing,
    Committing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerProgress {
    pub node: NodeId,
    pub running: u32,
    pub tasks_done: u32,
    pub bytes_done: u64,
    pub bytes_per_second: u64,
}

/// Decodes at most [`limits::FORWARD_BATCH_MAX`] items, since they are much larger in memory than on the wire.
fn batch<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Vec<T>, D::Error> {
    struct Batch<T>(PhantomData<T>);

    impl<'de, T: Deserialize<'de>> Visitor<'de> for Batch<T> {
        type Value = Vec<T>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "at most {} items", limits::FORWARD_BATCH_MAX)
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Vec<T>, A::Error> {
            let mut batch = Vec::new();
            while let Some(item) = items.next_element()? {
                if batch.len() == limits::FORWARD_BATCH_MAX {
                    return Err(A::Error::invalid_length(batch.len() + 1, &self));
                }
                batch.push(item);
            }
            Ok(batch)
        }
    }

    deserializer.deserialize_seq(Batch(PhantomData))
}

impl PeerMessage {
    pub fn to_frame(&self, bulk: Bytes) -> Frame {
        Frame { head: encode(PEER_VERSION, self).into(), bulk }
    }

    pub fn from_frame(frame: &Frame) -> Result<PeerMessage, DecodeError> {
        if frame.bulk.len() > limits::FRAME_BULK_BYTES_MAX {
            return Err(DecodeError::TooLarge {
                bytes: frame.bulk.len(),
                bytes_max: limits::FRAME_BULK_BYTES_MAX,
            });
        }
        decode_in_place(PEER_VERSION, frame.head.clone(), limits::FRAME_HEAD_BYTES_MAX)
    }
}
