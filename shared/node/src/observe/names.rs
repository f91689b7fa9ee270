//! Resolves a member's name from its profile, else from the replicated state, else from the unapplied log.

use crate::context::Env;
use crate::naming::{distinct, friendly_name};
use crate::state_machine::{Command, MemberRecord, Stamped};
use base::collections::map_of;
use base::ids::{Kind, NodeId};
use raft::{Index, Payload};
use std::collections::{BTreeMap, BTreeSet};

/// Member records from the log at startup. They may be uncommitted, but until there is a leader they are the only source
/// of information about offline members.
#[derive(Debug, Default)]
pub(crate) struct LoggedMembers {
    /// The replicated state supersedes the records once this entry is applied.
    last: Index,
    records: BTreeMap<NodeId, MemberRecord>,
}

impl LoggedMembers {
    pub fn read(stored: &raft::Stored) -> LoggedMembers {
        let mut records = BTreeMap::new();
        for entry in &stored.entries {
            let Payload::Command(bytes) = &entry.payload else { continue };
            match Stamped::decode(bytes).map(|stamped| stamped.command) {
                Ok(Command::SetMember { node, record }) => _ = records.insert(node, record),
                Ok(Command::ForgetMember { node }) => _ = records.remove(&node),
                _ => {}
            }
        }
        LoggedMembers { last: stored.entries.last().map_or(Index::ZERO, |entry| entry.index), records }
    }
}

pub(crate) fn record_of(env: &Env, node: NodeId) -> Option<&MemberRecord> {
    let logged = || env.logged.records.get(&node).filter(|_| env.applied < env.logged.last);
    env.machine.state().members.get(&node).or_else(logged)
}

/// Observers are the only members without a record, which identifies them once they are offline.
pub(crate) fn is_observer(env: &Env, node: NodeId) -> bool {
    match env.profile_of(node) {
        Some(profile) => profile.observer,
        None => !env.membership.is_voter(node) && record_of(env, node).is_none(),
    }
}

pub(crate) fn kind_of(env: &Env, node: NodeId) -> Kind {
    let said = env.profile_of(node).map(|profile| profile.kind);
    said.or_else(|| record_of(env, node).map(|record| record.kind)).unwrap_or(Kind::Tab)
}

/// A member's unique display name.
pub(crate) fn name_of(env: &Env, node: NodeId) -> String {
    let name = own_name(env, node);
    let membership = [&env.membership.voters, &env.membership.learners].into_iter().flatten();
    let mut others = env.peers.keys().chain(membership).chain([&env.me]).filter(|other| **other != node);
    let is_shared = others.any(|other| chosen_name(env, *other) == Some(&name));
    distinct(node, name, is_shared)
}

/// Like [`name_of`], for many members at once.
pub(crate) fn names_of(env: &Env, nodes: &BTreeSet<NodeId>) -> BTreeMap<NodeId, String> {
    let mut members_called: BTreeMap<String, u32> = BTreeMap::new();
    for node in nodes {
        *members_called.entry(own_name(env, *node)).or_default() += 1;
    }
    let name = |node: &NodeId| {
        let name = own_name(env, *node);
        let is_shared = members_called[&name] > 1;
        (*node, distinct(*node, name, is_shared))
    };
    map_of(nodes.iter().map(name))
}

/// Falls back to the id for an unknown member.
fn own_name(env: &Env, node: NodeId) -> String {
    match chosen_name(env, node) {
        Some("") => friendly_name(node),
        Some(name) => name.to_owned(),
        None => node.to_string(),
    }
}

fn chosen_name(env: &Env, node: NodeId) -> Option<&str> {
    let said = env.profile_of(node).map(|profile| profile.name.as_str()).filter(|name| !name.is_empty());
    said.or_else(|| record_of(env, node).map(|record| record.name.as_str()))
}
