//! Errors for clients. Each says what failed, whether the change may still happen, and what to do.

use super::api::{ErrorCode, RequestError, Trouble, TroubleCode};
use super::context::Env;
use crate::state_machine::{Rejection, Version};
use base::ids::NodeId;
use base::limits;
use catalogue::Refusal;

const MAY_HAPPEN: &str = " The change may still happen.";

pub(super) fn failure(code: ErrorCode, message: impl Into<String>, hint: impl Into<String>) -> RequestError {
    RequestError { code, message: message.into(), hint: hint.into() }
}

pub(super) fn writes_held(fate: &str) -> RequestError {
    let message = format!("Too few relays have this room to accept a change.{fate}");
    failure(ErrorCode::NoQuorum, message, "start the other relays; `wordraft status` names them")
}

/// A timeout, explained by the current diagnosis.
fn timed_out(env: &Env, fate: &str) -> RequestError {
    if env.holds_writes && env.leader.is_some() {
        return writes_held(fate);
    }
    let is_in_the_way = |trouble: &&Trouble| !trouble.code().is_about_texts();
    let Some(trouble) = env.trouble.as_ref().filter(is_in_the_way) else {
        let message = format!("The cluster did not answer in time.{fate}");
        return failure(
            ErrorCode::Timeout,
            message,
            "try again; `wordraft status` shows how the members are doing",
        );
    };
    let code = match trouble.code() {
        TroubleCode::NotConnected
        | TroubleCode::Refused
        | TroubleCode::NotLetIn
        | TroubleCode::Installing
        | TroubleCode::CatchingUp => ErrorCode::NotReady,
        TroubleCode::NoMajority | TroubleCode::Mute | TroubleCode::NoTermLeft | TroubleCode::Electing => {
            ErrorCode::NoQuorum
        }
        TroubleCode::TurnedAway => ErrorCode::Busy,
        TroubleCode::StatesDiffer
        | TroubleCode::DiskStalled
        | TroubleCode::HandingOver
        | TroubleCode::NotCommitting
        | TroubleCode::TextsLost
        | TroubleCode::TextsUnavailable => ErrorCode::Timeout,
    };
    failure(code, format!("{trouble}{fate}"), trouble.hint())
}

/// The error for a cluster without a majority. `None` for other troubles, which may pass soon.
pub(super) fn no_majority(trouble: &Trouble) -> Option<RequestError> {
    let code = match trouble.code() {
        TroubleCode::NotConnected => ErrorCode::NotReady,
        TroubleCode::NoMajority | TroubleCode::Mute => ErrorCode::NoQuorum,
        _ => return None,
    };
    Some(failure(code, format!("{trouble} Nothing was changed."), trouble.hint()))
}

/// A write that was sent to a leader may still commit, so it must not be reported as failed.
pub(super) fn write_timed_out(env: &Env, handed_on: bool) -> RequestError {
    if !handed_on {
        return timed_out(env, " Nothing was changed.");
    }
    let error = timed_out(env, MAY_HAPPEN);
    let code = if error.code == ErrorCode::Timeout { error.code } else { ErrorCode::UnknownOutcome };
    RequestError { code, ..error }
}

pub(super) fn read_timed_out(env: &Env) -> RequestError {
    timed_out(env, "")
}

pub(super) fn rejected(rejection: Rejection) -> RequestError {
    let mut message = rejection.to_string();
    let (code, hint) = match rejection {
        Rejection::NoDocument(_) => (ErrorCode::NotFound, "`wordraft documents ls` lists the texts"),
        Rejection::NoJob(_) => (ErrorCode::NotFound, "`wordraft jobs ls` lists the counts"),
        Rejection::OtherRequest => (ErrorCode::Reused, "choose a new key for a new request"),
        Rejection::DocumentInUse { .. } => {
            (ErrorCode::Conflict, "cancel the job, or wait until it has finished")
        }
        Rejection::JobRunning(_) => (ErrorCode::Conflict, "cancel it first, or wait until it has finished"),
        Rejection::TooManyDocuments { .. } => {
            (ErrorCode::Conflict, "delete documents that are not needed any more")
        }
        Rejection::TooManyJobs { .. } => (ErrorCode::Busy, "wait until some have finished, or cancel one"),
        Rejection::StateFull { .. } => {
            (ErrorCode::Conflict, "delete documents and keys that are not needed any more")
        }
        Rejection::NoKey => (ErrorCode::NotFound, "`wordraft kv ls` lists the keys"),
        Rejection::KeyConflict { .. } => {
            (ErrorCode::Conflict, "read the key again, and change what it holds now")
        }
        Rejection::TooManyKeys { .. } => (ErrorCode::Conflict, "delete keys that are not needed any more"),
        Rejection::NotANumber => (ErrorCode::BadRequest, "set the key to a number first"),
        Rejection::ValueTooLarge { .. } => {
            (ErrorCode::TooLarge, "store it as a document, or in several keys")
        }
        Rejection::NoSession | Rejection::OutOfSequence => {
            message += "; the change may have happened";
            (ErrorCode::UnknownOutcome, "read the key")
        }
        Rejection::NotQuarantined(_) => {
            (ErrorCode::NotFound, "`wordraft status` shows the members in quarantine")
        }
        Rejection::NotPermitted => (ErrorCode::NotPermitted, "ask a person who manages the room"),
        Rejection::OwnPardon | Rejection::OwnBlock => (ErrorCode::Conflict, "ask another member"),
        Rejection::Invalid(_) => (ErrorCode::BadRequest, "change the request"),
    };
    failure(code, message, hint)
}

pub(super) fn refused(refusal: Refusal) -> RequestError {
    let (code, hint) = match refusal {
        Refusal::NoText(_) => (ErrorCode::NotFound, "`wordraft documents ls` lists the texts"),
        Refusal::NotInTrash(_) => (ErrorCode::NotFound, "`wordraft trash ls` lists those that it has"),
        Refusal::NotPermitted => return rejected(Rejection::NotPermitted),
        Refusal::InUse(_) => (ErrorCode::Conflict, "cancel the count, or wait until it has finished"),
        Refusal::NoRound => (ErrorCode::NotFound, "check the link"),
        Refusal::RoundClosed => (ErrorCode::Conflict, "ask your teacher to reopen it"),
        Refusal::RoundExists(_) => (ErrorCode::Conflict, "choose another name"),
        Refusal::TooManyRounds | Refusal::OtherFolder => (ErrorCode::Conflict, "create another room"),
        Refusal::FilesChanged => (ErrorCode::Conflict, "compare them with the folder again"),
        Refusal::TableChanged => (ErrorCode::Conflict, "try again"),
        Refusal::InDoubt(_) => (ErrorCode::Conflict, "replace that, or keep both"),
        Refusal::NoDoubt(_) => (ErrorCode::NotFound, "`wordraft documents doubts` lists the open ones"),
        Refusal::NoSuccessor => (ErrorCode::BadRequest, "name one of the files that the question lists"),
        Refusal::PeriodTooLong => (ErrorCode::BadRequest, "choose a shorter time"),
    };
    failure(code, refusal.to_string(), hint)
}

pub(super) fn not_converted() -> RequestError {
    failure(
        ErrorCode::NotReady,
        "the cluster is still starting, or converting the data of an earlier release",
        "try again in a moment; `wordraft status` shows what it is waiting for",
    )
}

pub(super) fn awaiting_upgrade(trouble: &Trouble) -> RequestError {
    failure(ErrorCode::NotReady, trouble.to_string(), trouble.hint())
}

pub(super) fn not_a_member() -> RequestError {
    failure(
        ErrorCode::NotReady,
        "this node is not part of a cluster yet",
        "wait until it has joined, or ask another node",
    )
}

pub(super) fn no_such_version(asked: Version, latest: Version) -> RequestError {
    failure(
        ErrorCode::Conflict,
        format!("there is no version {asked}: the latest is {latest}"),
        "list the keys, and watch from the version of the list",
    )
}

pub(super) fn too_many_waiting() -> RequestError {
    failure(
        ErrorCode::Busy,
        format!("{} requests are already waiting on this node", limits::REQUESTS_WAITING_MAX),
        "try again in a moment, or ask another node",
    )
}

pub(super) fn too_much_waiting() -> RequestError {
    failure(
        ErrorCode::Busy,
        format!("{} bytes of values are already waiting on this node", limits::REQUESTS_BYTES_MAX),
        "try again in a moment, or ask another node",
    )
}

pub(super) fn command_too_large() -> RequestError {
    failure(
        ErrorCode::TooLarge,
        format!("the request is larger than {} bytes in the log", limits::COMMAND_BYTES_MAX),
        "split it into smaller ones",
    )
}

pub(super) fn not_a_voter(node: NodeId) -> RequestError {
    failure(
        ErrorCode::BadRequest,
        format!("{node} is not a voter of this cluster"),
        "choose one of the voters that `wordraft status` shows",
    )
}

pub(super) fn voter_offline(node: NodeId) -> RequestError {
    failure(ErrorCode::Conflict, format!("{node} is not online"), "choose a voter that is online")
}

pub(super) fn no_other_voter() -> RequestError {
    failure(
        ErrorCode::Conflict,
        "there is no other voter online to lead",
        "start more nodes: with three or more, others vote, too",
    )
}

pub(super) fn no_member(node: NodeId) -> RequestError {
    failure(
        ErrorCode::NotFound,
        format!("{node} is not a member of this cluster"),
        "`wordraft members ls` lists the members",
    )
}

pub(super) fn still_online(node: NodeId) -> RequestError {
    failure(
        ErrorCode::Conflict,
        format!("{node} is online and would rejoin immediately"),
        "stop that node first",
    )
}

pub(super) fn too_few_to_verify(wanted: usize, here: usize) -> RequestError {
    failure(
        ErrorCode::Conflict,
        format!("{wanted} members must count each part of the text, but only {here} are available"),
        "start more nodes, or use a smaller number for --verify. Contributors verify only texts that you --keep",
    )
}

pub(super) fn transfer_timed_out(env: &Env) -> RequestError {
    timed_out(env, MAY_HAPPEN)
}

pub(super) fn invited_do_not_vote() -> RequestError {
    failure(
        ErrorCode::Conflict,
        "this member joined by an invitation, and such members never vote",
        "start it with the room's secret",
    )
}

pub(super) fn removal_timed_out(env: &Env, node: NodeId) -> RequestError {
    let majority = env.trouble.as_ref().and_then(no_majority);
    if env.membership.voters.contains(&node) {
        return majority.unwrap_or_else(|| {
            failure(
                ErrorCode::Conflict,
                format!("without {node} too few voters would be left"),
                "start another node, which takes over the vote, then remove this one",
            )
        });
    }
    transfer_timed_out(env)
}
