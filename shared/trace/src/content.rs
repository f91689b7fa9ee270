//! Short descriptions of log entries, messages and client requests.

use crate::observer::ENTRIES_MAX;
use node::api::{Consistency, ErrorCode, Reply, Request, RequestError};
use node::state_machine::{CacheOperation, Call, Command, KeyChange, KeyOperation, Stamped};
use node::wire::peer::{PeerMessage, Proposal};
use node::wire::session::Frame;
use raft::{AppendOutcome, Index, Message, Payload, Refusal};
use serde::{Deserialize, Serialize};

/// Longer keys and values are truncated.
const SHOWN_CHARS: usize = 12;

#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    pub index: u64,
    pub term: u64,
    /// `x=7`, `n+1`, or `term 3` for the entry with which a leader starts its term.
    pub label: String,
    /// An earlier entry has the same request, so this one has no effect.
    pub is_duplicate: bool,
    call: Option<Call>,
}

impl Entry {
    pub(crate) fn of(entry: &raft::Entry, earlier: &[Entry]) -> Entry {
        let (label, call) = match &entry.payload {
            Payload::Noop => (format!("term {}", entry.term), None),
            Payload::Membership(_) => ("voters".to_owned(), None),
            Payload::Command(bytes) => {
                Stamped::decode(bytes).map_or(("?".to_owned(), None), |stamped| command(&stamped.command))
            }
        };
        let request = |call: Option<Call>| call.map(|call| (call.session, call.sequence));
        let is_duplicate = call.is_some() && earlier.iter().any(|other| request(other.call) == request(call));
        Entry { index: entry.index.get(), term: entry.term.get(), label, is_duplicate, call }
    }

    pub(crate) fn labelled(index: u64, term: u64, label: &str) -> Entry {
        Entry { index, term, label: label.to_owned(), is_duplicate: false, call: None }
    }

    /// Whether it changes a key.
    pub fn is_write(&self) -> bool {
        self.call.is_some()
    }
}

fn command(command_in_log: &Command) -> (String, Option<Call>) {
    let label = match command_in_log {
        Command::For { command: inner, .. } => return command(inner),
        Command::ChangeKey { call, change: key_change } => return (change(key_change), Some(*call)),
        Command::OpenSession => "session",
        Command::Expire | Command::ExpireKeys => "expiry",
        Command::AddDocument { .. }
        | Command::AddText { .. }
        | Command::DeleteDocument { .. }
        | Command::DeleteDocumentOnly { .. }
        | Command::DeleteTexts { .. }
        | Command::RenameDocument { .. }
        | Command::Commit { .. }
        | Command::Convert { .. }
        | Command::Evict { .. }
        | Command::SetFields { .. } => "text",
        Command::SubmitJob { .. }
        | Command::SubmitJobOf { .. }
        | Command::SubmitJobOnRows { .. }
        | Command::CancelJob { .. }
        | Command::FinishJob { .. }
        | Command::FailJob { .. }
        | Command::DeleteResults { .. }
        | Command::ForgetJob { .. } => "count",
        Command::SetMember { .. }
        | Command::ForgetMember { .. }
        | Command::Quarantine { .. }
        | Command::Pardon { .. }
        | Command::SetProgram { .. }
        | Command::SetPolicy { .. } => "member",
        Command::RaiseLevel { .. } => "upgrade",
        Command::Report { .. } => "notice",
    };
    (label.to_owned(), None)
}

fn change(KeyChange { key, operation, .. }: &KeyChange) -> String {
    let key = short(key.as_str().as_bytes());
    match operation {
        KeyOperation::Put { value, .. } | KeyOperation::Cache(CacheOperation::Set { value, .. }) => {
            format!("{key}={}", short(value))
        }
        KeyOperation::Cache(CacheOperation::Increase(by)) => format!("{key}+{by}"),
        KeyOperation::Cache(_) => format!("change {key}"),
        KeyOperation::Delete => format!("delete {key}"),
    }
}

fn short(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(&bytes[..bytes.len().min(4 * SHOWN_CHARS + 4)]);
    let ellipsis = (text.chars().count() > SHOWN_CHARS).then_some('…');
    text.chars().take(SHOWN_CHARS).map(|it| if it.is_control() { ' ' } else { it }).chain(ellipsis).collect()
}

/// Names up to three entries, and counts more.
pub(crate) fn entries<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> String {
    let name = |entry: &Entry| match entry.label.strip_prefix("term ") {
        Some(term) => format!("the empty entry of term {term}"),
        None if entry.is_write() => entry.label.clone(),
        None => format!("entry {} ({})", entry.index, entry.label),
    };
    let entries: Vec<&Entry> = entries.into_iter().collect();
    match entries.len() {
        0..=3 => crate::list(entries.into_iter().map(name)),
        // There may be more than are kept.
        ENTRIES_MAX.. => "many entries".to_owned(),
        some => format!("{some} entries"),
    }
}

/// A message that concerns Raft or a client.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Content {
    PreVote,
    PreVoteResponse {
        refusal: Option<Refusal>,
    },
    Vote,
    VoteResponse {
        granted: bool,
    },
    /// The label of the first entry, and the number of entries.
    Append(Option<String>, usize),
    Accepted,
    Rejected,
    /// The response to a leader whose term is over.
    StaleTerm,
    Heartbeat,
    HeartbeatResponse,
    Snapshot,
    TimeoutNow,
    /// A follower passes a client's request to the leader.
    Forward(String),
    /// The leader's response to that.
    Outcome,
}

impl Content {
    /// Returns `None` for gossip, blocks and tasks.
    pub fn of(frame: &Frame) -> Option<Content> {
        Some(match PeerMessage::from_frame(frame).ok()? {
            PeerMessage::Raft(message) => Content::of_raft(&message),
            PeerMessage::Proposal(Proposal::Ask(asks)) => Content::Forward(match asks.first()?.1.command() {
                Some(applied) => command(applied).0,
                None => "a read".to_owned(),
            }),
            PeerMessage::Proposal(Proposal::Answer(_)) => Content::Outcome,
            _ => return None,
        })
    }

    pub(crate) fn of_raft(message: &Message) -> Content {
        match *message {
            Message::PreVote { .. } => Content::PreVote,
            Message::PreVoteResponse { refusal, .. } => Content::PreVoteResponse { refusal },
            Message::Vote { .. } => Content::Vote,
            Message::VoteResponse { granted, .. } => Content::VoteResponse { granted },
            Message::Append { ref entries, .. } => {
                Content::Append(entries.first().map(|entry| Entry::of(entry, &[]).label), entries.len())
            }
            Message::AppendResponse { outcome: AppendOutcome::Accepted { .. }, .. } => Content::Accepted,
            Message::AppendResponse {
                outcome: AppendOutcome::Rejected { previous: Index::ZERO, .. },
                ..
            } => Content::StaleTerm,
            Message::AppendResponse { .. } => Content::Rejected,
            Message::Heartbeat { .. } => Content::Heartbeat,
            Message::HeartbeatResponse { .. } => Content::HeartbeatResponse,
            Message::Snapshot { .. } | Message::SnapshotResponse { .. } => Content::Snapshot,
            Message::TimeoutNow { .. } => Content::TimeoutNow,
        }
    }

    /// The text on its arrow.
    pub(crate) fn label(&self) -> String {
        let label = match self {
            Content::PreVote => "pre-vote?",
            Content::Vote => "vote?",
            Content::PreVoteResponse { refusal: None } | Content::VoteResponse { granted: true } => "yes",
            Content::PreVoteResponse { .. } | Content::VoteResponse { .. } => "no",
            Content::Append(None, _) => "log check",
            Content::Append(Some(first), 1) if first.starts_with("term ") => "empty entry",
            Content::Append(Some(first), 1) | Content::Forward(first) => first,
            Content::Append(_, entries) => return format!("{entries} entries"),
            Content::Accepted => "stored",
            Content::Rejected => "mismatch",
            Content::StaleTerm => "old term",
            Content::Heartbeat => "heartbeat",
            Content::HeartbeatResponse => "alive",
            Content::Snapshot => "snapshot",
            Content::TimeoutNow => "take over",
            Content::Outcome => "answer",
        };
        label.to_owned()
    }

    pub(crate) fn is_routine(&self) -> bool {
        matches!(self, Content::Heartbeat | Content::HeartbeatResponse | Content::Append(None, _))
    }
}

/// A client's request about a key.
#[derive(Clone, Debug)]
pub(crate) enum ClientRequest {
    Write(String),
    Read { key: String, is_stale: bool },
}

impl ClientRequest {
    pub fn of(request: &Request) -> Option<ClientRequest> {
        match request {
            Request::For { request, .. } => ClientRequest::of(request),
            Request::ChangeKey { change: key_change } => Some(ClientRequest::Write(change(key_change))),
            Request::GetKey { key, consistency } => Some(ClientRequest::Read {
                key: short(key.as_str().as_bytes()),
                is_stale: *consistency == Consistency::Stale,
            }),
            _ => None,
        }
    }

    /// Describes the answer.
    pub fn answer(&self, result: &Result<Reply, RequestError>) -> String {
        let code = result.as_ref().err().map(|error| error.code);
        let why = match (code, result) {
            (Some(ErrorCode::NoQuorum | ErrorCode::Timeout), _) => {
                "no leader with a majority answered in time"
            }
            (_, Err(error)) => &error.message,
            (_, Ok(_)) => "its condition does not hold",
        };
        match (self, result, code) {
            (ClientRequest::Read { key, .. }, Ok(Reply::Key(view)), _) => {
                format!("{key} is {}", short(view.value.as_deref().unwrap_or_default()))
            }
            (ClientRequest::Read { key, .. }, _, Some(ErrorCode::NotFound)) => {
                format!("{key} does not exist")
            }
            (ClientRequest::Read { key, .. }, ..) => format!("the read of {key} failed, because {why}"),
            (ClientRequest::Write(write), Ok(Reply::KeyCounted { number }), _) => {
                format!("{write} succeeded, and the result is {number}")
            }
            (ClientRequest::Write(write), _, Some(ErrorCode::Timeout | ErrorCode::UnknownOutcome)) => {
                format!("the outcome of {write} is unknown")
            }
            (ClientRequest::Write(write), Err(_) | Ok(Reply::KeyConflict { .. }), _) => {
                format!("{write} failed, because {why}")
            }
            (ClientRequest::Write(write), ..) => format!("{write} succeeded"),
        }
    }
}
