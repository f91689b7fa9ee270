//! Followers that have lost entries which they had acknowledged: their disk was replaced by an old copy, or damaged.
//!
//! Raft relies on disks that keep what was written (§3.8). A follower whose disk did not do so is a danger: it may vote for a
//! candidate that lacks committed entries, and its earlier acknowledgements stand for nothing. A leader knows what each
//! follower has acknowledged in its term, so it notices when that is gone. From then on the follower counts neither for commits
//! nor for reads until it has been sent everything again; whoever decides about votes learns of it from
//! [`PeerStatus::loss`](super::PeerStatus::loss).
//!
//! A refusal of an acknowledged entry is no proof: it may be older than the acknowledgement. So the leader asks once more, in a
//! way that tells the answers apart. The question is an append behind an entry that no log has, with an index that is used
//! once. A follower refuses it, names that index, and tells its last entry whose term is not above that of the acknowledged one.
//! Entries of one term come from one leader and follow each other in its log, so the follower has the acknowledged entry exactly
//! if what it tells is not before that.

use super::entries::Entries;
use super::message::Message;
use super::mutation::Mutation;
use super::progress::Flow;
use super::types::{Index, Position};
use super::{Raft, State};
use base::ids::NodeId;

/// Log check ids start here, far beyond any real log index.
const LOG_CHECK_ID_MIN: Index = Index::new(1 << 62);

/// A pending check of whether a follower still has the entries it acknowledged.
///
/// Raft assumes stable storage (§3.8). A follower whose disk was damaged or restored from an old copy breaks that
/// assumption: its acknowledgements are void, and it may vote for a candidate that lacks committed entries. When the
/// leader detects this, it excludes the follower from commit and read quorums until it has caught up, and reports it in
/// [`PeerStatus::loss`](crate::PeerStatus::loss).
///
/// A rejection of an acknowledged entry is no proof, since it may predate the acknowledgement. To get a fresh response,
/// the leader sends an empty append whose `previous` has the acknowledged entry's term and a unique, impossibly high
/// index. The follower's rejection echoes that index, and its hint is the follower's last entry of that term or an
/// earlier one. The entries of a term are consecutive, so the follower has the acknowledged entry if and only if the
/// hint is not before it.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct LogCheck {
    id: Index,
    acknowledged: Position,
}

/// The range of acknowledged entries that a follower has lost, for example to disk damage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Loss {
    /// The highest index the follower had acknowledged.
    pub acknowledged: Index,
    /// The highest index it still had, as far as the leader can tell.
    pub kept: Index,
    /// The leader's last index when it detected the loss. No earlier acknowledgement exceeds it, so they are all valid
    /// again once the follower reaches it.
    pub(super) restored_at: Index,
}

impl Raft {
    /// Starts a [`LogCheck`] for `peer`, unless one is pending.
    pub(super) fn start_log_check(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&peer) else { return };
        let index = progress.matched;
        let Some(term) = self.log.term_at(index) else { return };
        if progress.log_check.is_some() || self.config.broken(Mutation::LossGoesUnnoticed) {
            return;
        }
        leadership.log_checks += 1;
        progress.log_check = Some(LogCheck {
            id: LOG_CHECK_ID_MIN.plus(leadership.log_checks),
            acknowledged: Position { term, index },
        });
        self.send_log_check(peer);
    }

    /// Starts another check once a follower appears to have recovered its lost entries. Its acknowledgement alone is no
    /// proof, since it may predate the loss.
    pub(super) fn maybe_confirm_recovery(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &self.state else { return };
        let progress = leadership.peers.get(&peer);
        if progress
            .is_some_and(|progress| progress.loss.is_some_and(|loss| progress.matched >= loss.restored_at))
        {
            self.start_log_check(peer);
        }
    }

    fn send_log_check(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &self.state else { return };
        let log_check = leadership.peers.get(&peer).and_then(|progress| progress.log_check);
        let Some(LogCheck { id, acknowledged }) = log_check else { return };
        let previous = Position { term: acknowledged.term, index: id };
        let (term, entries, commit) = (self.hard_state.term, Entries::default(), Index::ZERO);
        self.send(peer, Message::Append { term, previous, entries, commit });
    }

    /// Resends pending checks, in case a request or response was lost.
    pub(super) fn resend_log_checks(&mut self) {
        let State::Leader(leadership) = &self.state else { return };
        let pending = leadership.peers.iter().filter(|(_, progress)| progress.log_check.is_some());
        let pending: Vec<NodeId> = pending.map(|(peer, _)| *peer).collect();
        pending.into_iter().for_each(|peer| self.send_log_check(peer));
    }

    /// Handles a rejection that responds to a log check. Returns false for an ordinary rejection.
    pub(super) fn handle_log_check_response(
        &mut self,
        from: NodeId,
        previous: Index,
        hint: Position,
    ) -> bool {
        if previous < LOG_CHECK_ID_MIN {
            return false;
        }
        let State::Leader(leadership) = &mut self.state else { return true };
        let Some(progress) = leadership.peers.get_mut(&from) else { return true };
        let Some(log_check) = progress.log_check.take_if(|log_check| log_check.id == previous) else {
            return true;
        };
        if hint < log_check.acknowledged {
            self.record_loss(from, log_check.acknowledged.index, hint);
            return true;
        }
        let is_restored = |loss: &mut Loss| log_check.acknowledged.index >= loss.restored_at;
        if progress.loss.take_if(is_restored).is_some() {
            self.output.state_changed = true;
            self.advance_commit();
            self.confirm_reads();
        }
        self.confirm_match(from);
        // The follower may have caught up while the response was in flight.
        self.maybe_confirm_recovery(from);
        true
    }

    /// Sends an append at the match index, so that a restarted follower can verify its log against the leader's.
    fn confirm_match(&mut self, peer: NodeId) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&peer) else { return };
        match progress.flow {
            Flow::Probe { .. } => progress.probe(),
            Flow::Replicate(_) => {
                let index = progress.matched;
                let Some(term) = self.log.term_at(index) else { return };
                let (previous, entries) = (Position { term, index }, Entries::default());
                let (term, commit) = (self.hard_state.term, self.log.commit());
                self.send(peer, Message::Append { term, previous, entries, commit });
            }
            Flow::Snapshot(_) => {}
        }
    }

    /// Records the loss and restarts replication from the end of what the follower kept.
    fn record_loss(&mut self, peer: NodeId, acknowledged: Index, hint: Position) {
        let kept = self.possible_match(hint);
        let restored_at = self.log.last().index;
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(progress) = leadership.peers.get_mut(&peer) else { return };
        // A further loss during recovery extends the one already recorded.
        let (acknowledged, kept) = match progress.loss {
            Some(before) => (before.acknowledged.max(acknowledged), before.kept.min(kept)),
            None => (acknowledged, kept),
        };
        progress.loss = Some(Loss { acknowledged, kept, restored_at });
        progress.matched = Index::ZERO;
        progress.sent_commit = Index::ZERO;
        progress.next = kept.next();
        progress.flow = Flow::Probe { waiting: false };
        leadership.transfer.take_if(|transfer| transfer.to == peer);
        self.output.state_changed = true;
    }
}
