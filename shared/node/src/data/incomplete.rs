//! Loss detection: the leader finds blocks that no connected member holds, and decides whether they are lost.
//!
//! Such a block is lost only if every connected member has since confirmed that it lacks the block, and no offline
//! member may bring it back: a server that is still on record, or a tab that has just left.

use super::blocks::backlog::{Backlog, PAGE_INTERVAL};
use super::blocks::holdings::HolderMap;
use super::blocks::placement;
use crate::context::Context;
use crate::wire::peer::{BlockMessage, IncompleteText, Manifest, PeerMessage};
use base::collections::map_of;
use base::ids::{DocumentId, Kind, NodeId};
use base::time::{Duration, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Batches changes into one scan.
const SCAN_DELAY: Duration = Duration::from_millis(500);

/// Offline members are eventually forgotten without an event, so suspects are rescanned.
const RESCAN_INTERVAL: Duration = Duration::from_secs(5);

/// A member that leaves within this time after a text was added may hold unannounced parts of it.
const REPORTED_WITHIN: Duration = Duration::from_secs(10);

const TEXTS_MAX: usize = 1_000;

/// Per text.
const MEMBERS_NAMED_MAX: usize = 8;

#[derive(Debug, Default)]
pub(super) struct LossDetector {
    due: Option<Time>,
    backlog: Backlog,
    /// Texts with missing blocks.
    suspects: BTreeMap<DocumentId, Suspect>,
    /// The suspects of this page that each member is yet to confirm.
    questions: BTreeMap<NodeId, Vec<DocumentId>>,
    /// Members that have announced holdings to this leader.
    heard: BTreeSet<NodeId>,
    /// When members disconnected.
    left: BTreeMap<NodeId, Time>,
    found: BTreeMap<DocumentId, MissingBlocks>,
}

#[derive(Debug)]
struct Suspect {
    /// The members that have announced their holdings since it became one.
    answered: BTreeSet<NodeId>,
    /// When to ask the others. Most suspects are cleared before then, by announcements that were on their way.
    ask_at: Time,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct MissingBlocks {
    text: IncompleteText,
    lost: BTreeSet<u32>,
}

impl LossDetector {
    /// Starts from the previous leader's findings, which stand until all members have announced their holdings.
    pub fn begin(known: &[IncompleteText], now: Time) -> LossDetector {
        let found =
            known.iter().cloned().map(|text| (text.document, MissingBlocks { text, lost: BTreeSet::new() }));
        let mut losses = LossDetector { found: map_of(found), ..LossDetector::default() };
        losses.schedule_full_scan(now);
        losses
    }

    pub fn schedule_full_scan(&mut self, now: Time) {
        self.backlog.add_all();
        self.found.keys().for_each(|id| self.backlog.add(Manifest::Document(*id)));
        self.due.get_or_insert(now + SCAN_DELAY);
    }

    pub fn schedule_scan(&mut self, document: DocumentId, now: Time) {
        self.backlog.add(Manifest::Document(document));
        self.due.get_or_insert(now + SCAN_DELAY);
    }

    /// Records a member's announcement. `has_changed`: it differs from the previous one.
    pub fn receive(&mut self, from: NodeId, manifest: Manifest, has_changed: bool, now: Time) {
        self.heard.insert(from);
        let Manifest::Document(document) = manifest else { return };
        let is_suspect = self.suspects.get_mut(&document).map(|it| it.answered.insert(from)).is_some();
        if has_changed || is_suspect {
            self.schedule_scan(document, now);
        }
    }

    /// Discards the member's confirmations: its holdings may differ when it returns.
    pub fn peer_left(&mut self, node: NodeId, now: Time) {
        for suspect in self.suspects.values_mut() {
            suspect.answered.remove(&node);
        }
        self.left.insert(node, now);
        self.schedule_full_scan(now);
    }

    /// Scans a page if due. After the last one, returns the incomplete texts.
    pub fn tick(&mut self, context: &mut Context<'_>, map: &HolderMap) -> Option<Vec<IncompleteText>> {
        self.due.take_if(|due| *due <= context.now)?;
        // A stalled disk has lost nothing.
        let here = placement::online(context).into_iter().map(|place| place.node).collect();
        let away = expected(context);
        self.left.retain(|node, _| away.contains(node));
        for manifest in self.backlog.take(context.machine) {
            if let Manifest::Document(id) = manifest {
                self.scan(context, map, id, (&here, &away));
            }
        }
        for (node, texts) in std::mem::take(&mut self.questions) {
            context.control(node, &PeerMessage::Block(BlockMessage::Confirm { texts }));
        }
        if !self.backlog.is_empty() {
            self.due = Some(context.now + PAGE_INTERVAL);
            return None;
        }
        if !self.suspects.is_empty() {
            self.suspects.keys().for_each(|id| self.backlog.add(Manifest::Document(*id)));
            self.due = Some(context.now + RESCAN_INTERVAL);
        }
        Some(self.found.values().map(|found| found.text.clone()).take(TEXTS_MAX).collect())
    }

    fn scan(
        &mut self,
        context: &Context<'_>,
        map: &HolderMap,
        id: DocumentId,
        (here, away): (&BTreeSet<NodeId>, &BTreeSet<NodeId>),
    ) {
        let manifest = Manifest::Document(id);
        let document = context.machine.stored_text(id);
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
        let ask_at = context.now + RESCAN_INTERVAL;
        let suspect = self.suspects.entry(id).or_insert(Suspect { answered: BTreeSet::new(), ask_at });
        let is_silent = |node: &&NodeId| **node != context.me && !suspect.answered.contains(node);
        if here.iter().any(|node| is_silent(&node)) {
            if suspect.ask_at <= context.now {
                here.iter()
                    .filter(is_silent)
                    .for_each(|node| self.questions.entry(*node).or_default().push(id));
                suspect.ask_at = ask_at;
            }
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
        self.found.insert(id, MissingBlocks { text, lost });
    }

    pub fn is_lost(&self, document: DocumentId, block: u32) -> bool {
        self.found.get(&document).is_some_and(|found| found.lost.contains(&block))
    }

    pub fn any_lost(&self) -> bool {
        self.found.values().any(|found| !found.lost.is_empty())
    }

    pub fn deadline(&self) -> Option<Time> {
        self.due
    }
}

/// The offline members that may return with their blocks.
fn expected(context: &Context<'_>) -> BTreeSet<NodeId> {
    let servers = context.state.members.iter().filter(|(_, member)| member.kind == Kind::Server);
    let known = servers.map(|(node, _)| *node).chain(context.membership.members());
    known.filter(|node| !context.is_online(*node)).collect()
}
