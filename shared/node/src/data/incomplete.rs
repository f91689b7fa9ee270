//! Texts with parts that no connected member has: the leader finds out which are lost, and which are only away.
//!
//! A block without a known holder is lost only when every connected member has said, since that was noticed, that it does not have
//! it, and no absent member is expected to bring it back: a server that the cluster remembers, or a tab that left a moment ago.

use super::blocks::holdings::HolderMap;
use super::blocks::placement;
use crate::context::Context;
use crate::wire::peer::{IncompleteText, Manifest};
use base::ids::{DocumentId, Kind, NodeId};
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};

/// What changes together is looked at together.
const LOOK_DELAY: Duration = Duration::from_millis(500);

/// Members that are away are forgotten after a while, without a word.
const LOOK_AGAIN: Duration = Duration::from_secs(5);

/// A member that leaves sooner after a text was added may hold parts of it that it has not reported.
const REPORTED_WITHIN: Duration = Duration::from_secs(10);

/// Texts that are listed.
const TEXTS_MAX: usize = 1_000;

/// Members that are named for one text.
const MEMBERS_NAMED_MAX: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Search {
    due: Option<Time>,
    everywhere: bool,
    /// Else only these.
    changed: BTreeSet<DocumentId>,
    /// Texts with blocks that no connected member is known to hold, and who has said since what it holds of them.
    suspects: BTreeMap<DocumentId, BTreeSet<NodeId>>,
    /// Members that this leader has heard of what they hold.
    heard: BTreeSet<NodeId>,
    /// When members left that were heard.
    left: BTreeMap<NodeId, Time>,
    found: BTreeMap<DocumentId, Found>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Found {
    text: IncompleteText,
    lost: BTreeSet<u32>,
}

impl Search {
    /// Goes on from what the leader before has found, until all members have told what they hold.
    pub fn begin(known: &[IncompleteText], now: Time) -> Search {
        let found = known.iter().cloned().map(|text| (text.document, Found { text, lost: BTreeSet::new() }));
        let mut search = Search { found: found.collect(), ..Search::default() };
        search.look_everywhere(now);
        search
    }

    pub fn look_everywhere(&mut self, now: Time) {
        self.everywhere = true;
        self.due.get_or_insert(now + LOOK_DELAY);
    }

    pub fn look_at(&mut self, document: DocumentId, now: Time) {
        self.changed.insert(document);
        self.due.get_or_insert(now + LOOK_DELAY);
    }

    /// A member has said what it holds of a text. `is_news`: it said something else before.
    pub fn hear(&mut self, from: NodeId, manifest: Manifest, is_news: bool, now: Time) {
        self.heard.insert(from);
        let Manifest::Document(document) = manifest else { return };
        let is_suspect = self.suspects.get_mut(&document).map(|answered| answered.insert(from)).is_some();
        if is_news || is_suspect {
            self.look_at(document, now);
        }
    }

    /// What it held it may not have when it comes back.
    pub fn peer_left(&mut self, node: NodeId, now: Time) {
        for answered in self.suspects.values_mut() {
            answered.remove(&node);
        }
        self.left.insert(node, now);
        self.look_everywhere(now);
    }

    /// What is known now, if it was time to look.
    pub fn tick(&mut self, context: &Context<'_>, map: &HolderMap) -> Option<Vec<IncompleteText>> {
        self.due.take_if(|due| *due <= context.now)?;
        let changed = std::mem::take(&mut self.changed);
        let documents: Vec<DocumentId> = match std::mem::take(&mut self.everywhere) {
            true => context.state.documents.keys().chain(self.found.keys()).copied().collect(),
            false => changed.into_iter().chain(self.suspects.keys().copied()).collect(),
        };
        let here = placement::places(context).into_iter().map(|place| place.node).collect();
        let away = expected(context);
        self.left.retain(|node, _| away.contains(node));
        for id in documents {
            self.look(context, map, id, (&here, &away));
        }
        if !self.suspects.is_empty() {
            self.due = Some(context.now + LOOK_AGAIN);
        }
        Some(self.found.values().map(|found| found.text.clone()).take(TEXTS_MAX).collect())
    }

    fn look(
        &mut self,
        context: &Context<'_>,
        map: &HolderMap,
        id: DocumentId,
        (here, away): (&BTreeSet<NodeId>, &BTreeSet<NodeId>),
    ) {
        let manifest = Manifest::Document(id);
        let document = context.state.documents.get(&id);
        let blocks = document.map_or(0, |document| document.blocks.len());
        let age = document.map_or(Duration::ZERO, |document| context.cluster_time().since(document.added_at));
        let has_reported = |node: &NodeId| {
            let left_for = self.left.get(node).map_or(Duration::ZERO, |left| context.now.since(*left));
            self.heard.contains(node) && left_for + REPORTED_WITHIN <= age
        };
        let missing = map.without_holder(manifest, blocks, here);
        if missing.is_empty() {
            self.suspects.remove(&id);
            self.found.remove(&id);
            return;
        }
        let answered = self.suspects.entry(id).or_default();
        if here.iter().any(|node| *node != context.me && !answered.contains(node)) {
            return;
        }
        let (mut lost, mut members) = (BTreeSet::new(), BTreeSet::new());
        for index in &missing {
            let holders: Vec<NodeId> =
                map.holders(manifest, *index).filter(|node| away.contains(node)).collect();
            let unheard = away.iter().filter(|node| !has_reported(node)).copied();
            let candidates = if holders.is_empty() { unheard.collect() } else { holders };
            if candidates.is_empty() {
                lost.insert(*index);
            }
            members.extend(candidates);
        }
        let text = IncompleteText {
            document: id,
            missing: missing.len() as u32,
            lost: lost.len() as u32,
            members: members.into_iter().take(MEMBERS_NAMED_MAX).collect(),
        };
        self.found.insert(id, Found { text, lost });
    }

    /// Whether one of so many blocks, from `first` on, is lost.
    pub fn is_lost(&self, document: DocumentId, first: u32, blocks: usize) -> bool {
        let lost = self.found.get(&document).map(|found| &found.lost);
        lost.is_some_and(|lost| lost.range(first..first + blocks as u32).next().is_some())
    }

    pub fn any_lost(&self) -> bool {
        self.found.values().any(|found| !found.lost.is_empty())
    }

    pub fn deadline(&self) -> Option<Time> {
        self.due
    }
}

/// Who is away and may come back with what it held.
fn expected(context: &Context<'_>) -> BTreeSet<NodeId> {
    let servers = context.state.members.iter().filter(|(_, member)| member.kind == Kind::Server);
    let known = servers.map(|(node, _)| *node).chain(context.membership.members());
    known.filter(|node| !context.is_online(*node)).collect()
}
