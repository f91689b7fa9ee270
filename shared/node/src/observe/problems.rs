//! Lists all problems of the cluster by severity: outages first, then risks.

use super::diagnosis;
use super::lag::Lags;
use super::names::name_of;
use crate::api::trouble::{self, Trouble};
use crate::api::{MemberView, Problem, ProblemCode, RoleView};
use crate::compute::server::IS_BUILT_IN;
use crate::context::Env;
use crate::membership::machines::SHARING_MACHINES;
use crate::safety::Safety;
use crate::state_machine::MemberPolicy;
use base::collections::set_of;
use base::ids::{Kind, NodeId};

pub(crate) fn problems(
    env: &Env,
    trouble: Option<&Trouble>,
    members: &[MemberView],
    safety: &Safety,
    lags: &Lags,
) -> Vec<Problem> {
    let trouble = trouble.map(|trouble| Problem {
        code: trouble.code().into(),
        member: None,
        message: describe(env, trouble, lags),
        remedy: Some(trouble.remedy()),
    });
    let code = trouble.as_ref().map(|trouble| trouble.code);
    let is_cut_off = matches!(code, Some(ProblemCode::NotConnected | ProblemCode::Refused));
    // In these cases offline members are already named, or cannot be determined.
    let explains_absences = is_cut_off || code == Some(ProblemCode::NoMajority);
    let warning = diagnosis::warning(env).map(|(code, message)| Problem {
        code,
        member: None,
        message: message.to_owned(),
        remedy: None,
    });
    let offline = members.iter().filter(|_| !explains_absences).filter_map(offline);
    let servers = servers_offline(env).filter(|_| !is_cut_off).map(|node| server_offline(env, node));
    let others = members.iter().flat_map(|member| {
        [
            disk_stalled(env, member),
            behind(env, member, lags),
            entries_lost(member),
            clock(member),
            store_full(member),
            damaged(member),
            quarantined(member),
        ]
        .into_iter()
        .flatten()
    });
    // Only a leader counts copies and moves votes.
    let risks = [copies_missing(safety), voters_excluded(env, members)].into_iter().flatten();
    let risks = risks.filter(|_| env.leader.is_some());
    trouble.into_iter().chain(warning).chain(offline).chain(risks).chain(servers).chain(others).collect()
}

/// This node's trouble in words. If it is behind, they say for how long.
pub(super) fn describe(env: &Env, trouble: &Trouble, lags: &Lags) -> String {
    match (trouble, lags.behind_for(env.me, env.now)) {
        (Trouble::Installing { .. } | Trouble::CatchingUp { .. }, Some(lasting)) => {
            format!("{trouble} It has been behind for {}.", trouble::long(lasting))
        }
        _ => trouble.to_string(),
    }
}

/// A node reports its own stall as its trouble.
fn disk_stalled(env: &Env, member: &MemberView) -> Option<Problem> {
    if member.node == env.me || !env.health.stalled.contains(&member.node) {
        return None;
    }
    let message = format!("The disk of {} does not answer, so its copies do not count.", member.name);
    let remedy = "The other members take over its work if they can. Check whether the disk is full, failing or overloaded.";
    problem(ProblemCode::DiskStalled, member, message, remedy.to_owned())
}

/// Tabs are often behind, because browsers stop them. They also get too few reports to judge others.
fn behind(env: &Env, member: &MemberView, lags: &Lags) -> Option<Problem> {
    let is_other_server = member.node != env.me && member.kind == Kind::Server;
    let is_on_server = IS_BUILT_IN && env.profile.kind == Kind::Server;
    if !is_other_server || !is_on_server || env.health.stalled.contains(&member.node) {
        return None;
    }
    let lasting = trouble::long(lags.behind_for(member.node, env.now)?);
    let entries = if member.lag == 1 { "entry" } else { "entries" };
    let message =
        format!("{} has been behind for {lasting}, and lacks {} {entries}.", member.name, member.lag);
    let remedy = "It catches up as fast as its connection allows. If it makes no progress, check its connection and its disk.";
    problem(ProblemCode::CatchingUp, member, message, remedy.to_owned())
}

fn copies_missing(safety: &Safety) -> Option<Problem> {
    let message = match safety.blocks_lacking_copies() {
        0 => return None,
        1 => "One part of a text or result has too few copies.".to_owned(),
        blocks => format!("{blocks} parts of texts or results have too few copies."),
    };
    let remedy = "The cluster copies them to the members that have space. Wait for that before you replace a disk: `wordraft safe-to wipe --wait`.";
    Some(Problem { code: ProblemCode::CopiesMissing, member: None, message, remedy: Some(remedy.to_owned()) })
}

/// The servers could survive a failure, if a manager had not excluded one from voting.
fn voters_excluded(env: &Env, members: &[MemberView]) -> Option<Problem> {
    let servers: Vec<&MemberView> = members.iter().filter(|member| member.kind == Kind::Server).collect();
    let excluded = servers.iter().find(|server| server.policy == Some(MemberPolicy::NonVoter))?;
    let voters = &env.membership.voters;
    let of_servers = set_of(servers.iter().map(|server| env.machine_of(server.node)));
    let of_voters = set_of(voters.iter().map(|voter| env.machine_of(*voter)));
    let what = if voters.len() == 1 && servers.len() >= env.config.autopilot.voters_floor {
        "only one member votes"
    } else if of_voters.len() < SHARING_MACHINES && of_servers.len() >= SHARING_MACHINES {
        "one machine has most of the votes"
    } else {
        return None;
    };
    let message =
        format!("{} is excluded from voting, so {what}: its failure would stop the cluster.", excluded.name);
    let remedy = format!("Add a server, or use `wordraft members set {} auto`.", excluded.node);
    problem(ProblemCode::VotersExcluded, excluded, message, remedy)
}

/// Offline servers that no longer vote. Their records are kept for an hour.
pub(crate) fn servers_offline(env: &Env) -> impl Iterator<Item = NodeId> + '_ {
    let members = env.machine.state().members.iter();
    let servers = members.filter(|(_, record)| record.kind == Kind::Server).map(|(node, _)| *node);
    servers.filter(|node| !env.is_online(*node) && !env.membership.is_voter(*node))
}

fn server_offline(env: &Env, node: NodeId) -> Problem {
    let (state, remedy) = match env.machine.state().policies.get(node) {
        Some(MemberPolicy::Blocked) => {
            ("blocked", format!("To admit it, use `wordraft members set {node} auto`, then restart it."))
        }
        _ => ("offline", "Start it again; its log says why it stopped.".to_owned()),
    };
    Problem {
        code: ProblemCode::ServerOffline,
        member: Some(node),
        message: format!("The server {} is {state}.", name_of(env, node)),
        remedy: Some(format!("{remedy} If it will not return: `wordraft members remove {node}`.")),
    }
}

fn problem(code: ProblemCode, member: &MemberView, message: String, remedy: String) -> Option<Problem> {
    Some(Problem { code, member: Some(member.node), message, remedy: Some(remedy) })
}

fn offline(member: &MemberView) -> Option<Problem> {
    let MemberView { name, role, online, .. } = member;
    if *online || !matches!(role, RoleView::Leader | RoleView::Follower) {
        return None;
    }
    let remedy = format!(
        "Start it again; its log says why it stopped. If it is lost for good, start another server, then `wordraft members remove '{name}'`."
    );
    problem(ProblemCode::VoterOffline, member, format!("{name} votes, and is offline."), remedy)
}

fn entries_lost(member: &MemberView) -> Option<Problem> {
    let message = format!(
        "{} lost {} log entries that it had acknowledged.",
        member.name,
        member.lost_entries?.count()
    );
    let remedy = "The cluster sends them again. Replace its disk, unless its data folder was restored from an older copy.";
    problem(ProblemCode::EntriesLost, member, message, remedy.to_owned())
}

fn clock(member: &MemberView) -> Option<Problem> {
    let seconds = member.clock_ahead_seconds;
    let direction = if seconds > 0 { "ahead of" } else { "behind" };
    let message = format!("The clock of {} is {} {direction} most others.", member.name, long(seconds));
    let remedy = "Set it, best by NTP, then restart this member. If it became the leader, keys would expire at the wrong time.";
    (seconds != 0).then(|| problem(ProblemCode::ClockDiffers, member, message, remedy.to_owned()))?
}

fn store_full(member: &MemberView) -> Option<Problem> {
    let message = format!("{} has no space for more texts and results.", member.name);
    let remedy = "Delete texts, free space on its disk, or raise its --store-max.";
    member.is_full().then(|| problem(ProblemCode::StoreFull, member, message, remedy.to_owned()))?
}

fn damaged(member: &MemberView) -> Option<Problem> {
    let (name, damaged, repaired) = (&member.name, member.store.damaged, member.store.repaired);
    let message =
        format!("{name} has found {damaged} damaged blocks since its start, and replaced {repaired}.");
    let remedy = "Its disk may be failing: replace it if the number grows.";
    (damaged > 0).then(|| problem(ProblemCode::BlocksDamaged, member, message, remedy.to_owned()))?
}

fn quarantined(member: &MemberView) -> Option<Problem> {
    let (name, node, job) = (&member.name, member.node, member.quarantine?.job);
    let message = format!("{name} counted wrong in job {job}, and gets no more tasks.");
    let remedy = format!("Use `wordraft members pardon {node}` to give it tasks again.");
    problem(ProblemCode::MemberQuarantined, member, message, remedy)
}

/// "5 s", "3 min", "25 h".
fn long(seconds: i64) -> String {
    match seconds.unsigned_abs() {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ 120..7200 => format!("{} min", seconds / 60),
        seconds => format!("{} h", seconds / 3600),
    }
}
