//! State hashing for the model checker: covers everything that can affect a member's future behaviour.
//!
//! The random generator and the election deadline are omitted, because the model lets a timeout fire at any point.
//! Timestamps are reduced to whether their timeout has expired. Structs are destructured without `..`, so a new field
//! fails to compile until it is handled here.

use super::progress::{Leadership, Progress, RemovedPeer, Transfer};
use super::{Raft, State};
use base::time::Time;
use std::hash::{Hash, Hasher};

impl Raft {
    /// Hashes this member's state. Within a cluster, states with equal fingerprints behave identically, provided that
    /// the clock only advances by much less, or by more, than an election timeout.
    pub fn fingerprint(&self, hasher: &mut impl Hasher) {
        let Raft {
            id,
            config: _,
            priority,
            rng: _,
            now: _,
            hard_state,
            log,
            writes,
            state,
            leader,
            // Diagnostics only.
            campaign: _,
            leader_contact,
            suspected,
            promised_until,
            election_deadline: _,
            pre_vote_at: _,
            learner_may_campaign,
            prompt_attempts,
            // The model disables timeout doubling.
            adaptive_timeout: _,
            required_learner,
            learner_heartbeat_interval: _,
            snapshot_not_before,
            erase_to,
            incoming,
            verified,
            output,
        } = self;
        debug_assert!(output.is_empty(), "the output is taken first");
        (id, priority, hard_state, log, leader, prompt_attempts, snapshot_not_before, erase_to, incoming)
            .hash(hasher);
        (learner_may_campaign, required_learner, verified).hash(hasher);
        leader_contact.map(|at| self.is_timeout_ago(at)).hash(hasher);
        let still_suspected = suspected.iter().filter(|(_, until)| self.now < **until).map(|(peer, _)| peer);
        still_suspected.collect::<Vec<_>>().hash(hasher);
        writes.fingerprint(hasher);
        writes.waiting_since().map(|at| self.is_timeout_ago(at)).hash(hasher);
        std::mem::discriminant(state).hash(hasher);
        (self.now < *promised_until).hash(hasher);
        match state {
            State::Follower => {}
            State::PreCandidate(votes) => (votes, self.is_pre_vote_recent()).hash(hasher),
            State::Candidate(votes) => votes.hash(hasher),
            State::Leader(leadership) => self.leadership_fingerprint(leadership, hasher),
        }
    }

    fn leadership_fingerprint(&self, leadership: &Leadership, hasher: &mut impl Hasher) {
        let Leadership {
            peers,
            noop,
            round,
            reads,
            heartbeat_at: _,
            announce_commit_at,
            transfer,
            log_checks,
            needs_send,
            lease,
        } = leadership;
        (noop, round, reads, log_checks, needs_send, announce_commit_at.is_some()).hash(hasher);
        if self.config.lease_reads {
            lease.hash(hasher);
        }
        if let Some(Transfer { to, until }) = transfer {
            (to, self.now >= *until).hash(hasher);
        }
        for (peer, progress) in peers {
            let Progress {
                matched,
                next,
                flow,
                heard_at,
                quiet: _,
                may_retransmit,
                round,
                sent_commit,
                requested_commit,
                removed,
                log_check,
                loss,
            } = progress;
            (
                peer,
                matched,
                next,
                flow,
                self.is_timeout_ago(*heard_at),
                may_retransmit,
                round,
                sent_commit,
                requested_commit,
                log_check,
                loss,
            )
                .hash(hasher);
            progress.is_quiet(self.log.last().index, self.learner_heartbeat_interval, self.now).hash(hasher);
            if let Some(RemovedPeer { index, notified_in, until }) = removed {
                let timeouts_left =
                    until.since(self.now).as_micros() / self.config.election_timeout.as_micros();
                (index, notified_in, timeouts_left).hash(hasher);
            }
        }
    }

    fn is_timeout_ago(&self, at: Time) -> bool {
        self.now.since(at) >= self.config.election_timeout
    }
}
