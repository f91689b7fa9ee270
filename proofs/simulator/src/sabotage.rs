//! Mutation tests for the simulator: rules that are broken on purpose, and the violations that each must cause.

use crate::kept::ERASURE;
use crate::stores;
use crate::world::lost_frame::LOSS_IS_UNNOTICED;
use crate::world::mesh::SHARED_VOTES;
use crate::world::steady_use::{MEMBER_LAGS, QUESTIONS_WAIT, STATE_GROWS};
use node::NodeConfig;
use raft::Mutation;
use simulation::checker::{RoomViolation, Violation};
use std::fmt;

/// The beginning of the violation if a question about versions is missing.
pub(crate) const UNASKED: &str = "an upload was stored without a question";

/// The violation if the rows of two racing imports both count.
pub(crate) const COUNTED_TWICE: &str = "two imports of one table at once have made two tables";

/// The beginning of the violation if a deletion by a condition is partial, or takes other rows.
pub(crate) const DELETED_OTHERWISE: &str = "a deletion has not taken exactly its rows, at once";

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sabotage {
    pub name: &'static str,
    rule: Rule,
    /// The number of seeds within which it is detected.
    pub seeds_max: u64,
}

/// Kinds of rules, by the effect of breaking them.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Rule {
    /// Must cause a safety violation; a stalled cluster does not count.
    Safety(Mutation),
    /// Visible only to key-value clients: logs and states still agree.
    Reads(Mutation),
    Keys(node::Mutation),
    /// Counts are accepted without verification, so wrong ones reach results.
    Opinions,
    /// Checksums are skipped, so corrupted texts are returned or counted.
    Verification,
    /// Corruption is never found and repaired.
    Scrub,
    /// Members convert an old state at different indexes.
    Conversion,
    /// Members without a disk vote alongside those with one.
    Votes,
    /// Blocks in memory count as replicas.
    Copies,
    /// Invited members vote, so the quorum is lost when they leave.
    Guests,
    /// An acknowledged change may be in a cluster that loses its room.
    Reservation,
    /// A lost task stalls its job.
    Reassignment,
    /// A failed sync or a power failure loses acknowledged data.
    Storage(stores::Rule),
    /// A rule of the relays.
    Broker(broker::Mutation),
    /// The nodes of one relay have a majority of the votes.
    Machines,
    /// The same, but only while another machine is offline.
    OfflineMachines,
    /// An operator is allowed to wipe the last copy of a text.
    Judgement,
    /// A rule of the kept rooms, and the promise that it keeps.
    Rooms(rooms::Mutation, RoomViolation),
    /// A room that has slept keeps the blocks of deleted texts.
    Leftovers,
    /// A rule of the catalogue, or of the answers that depend on it.
    Catalogue(node::Mutation),
    /// A rule that the clients of tables need, and the beginning of the violation without it.
    Tables(node::Mutation, &'static str),
    /// A rule of Raft without which a slow link is too slow.
    Pacing(Mutation),
    /// A rule of the node that steady use needs, and the beginning of the violation without it.
    Progress(node::Mutation, &'static str),
}

const ALL: &[Sabotage] = &[
    safety("vote-not-persisted", Mutation::VoteNotPersisted, 100),
    safety("append-not-persisted", Mutation::AppendNotPersisted, 100),
    safety("leader-counts-unwritten", Mutation::LeaderCountsUnwritten, 200),
    safety("commit-prior-term", Mutation::CommitPriorTerm, 1000),
    safety("vote-for-any-log", Mutation::VoteForAnyLog, 100),
    safety("half-is-majority", Mutation::HalfIsMajority, 3000),
    safety("keep-conflicting-tail", Mutation::KeepConflictingTail, 100),
    broken("read-without-round", Rule::Reads(Mutation::ReadWithoutRound), 200),
    broken("read-before-own-commit", Rule::Reads(Mutation::ReadBeforeOwnCommit), 200),
    broken("retry-applied-twice", Rule::Keys(node::Mutation::RetryIsAnotherCall), 100),
    broken("own-clock-expires-keys", Rule::Keys(node::Mutation::OwnClockExpiresKeys), 1000),
    broken("no-reassignment", Rule::Reassignment, 200),
    broken("first-opinion-is-believed", Rule::Opinions, 100),
    broken("reads-not-verified", Rule::Verification, 500),
    broken("no-scrub", Rule::Scrub, 200),
    broken("converts-alone", Rule::Conversion, 100),
    broken("memory-votes", Rule::Votes, 100),
    broken("memory-keeps", Rule::Copies, 300),
    broken("guests-vote", Rule::Guests, 200),
    broken("index-not-replaced", Rule::Storage(stores::Rule::IndexReplaced), 200),
    broken("index-name-not-synced", Rule::Storage(stores::Rule::NameSynced), 100),
    broken("rows-before-bytes", Rule::Storage(stores::Rule::BytesFirst), 100),
    broken("not-written-again", Rule::Storage(stores::Rule::WrittenAgain), 500),
    broken("stores-unreserved", Rule::Reservation, 10),
    broken("founds-unasked", Rule::Broker(broker::Mutation::FoundsUnasked), 100),
    broken("confirms-unrecorded", Rule::Broker(broker::Mutation::ConfirmsUnrecorded), 100),
    broken("older-seat-wins", Rule::Broker(broker::Mutation::OlderSeatWins), 100),
    broken("links-speak-for-all", Rule::Broker(broker::Mutation::LinksSpeakForAll), 100),
    broken("votes-in-one-process", Rule::Machines, 200),
    broken("copies-ignored", Rule::Judgement, 200),
    broken("offline-machines-ignored", Rule::OfflineMachines, 200),
    broken("adopts-any-successor", Rule::Broker(broker::Mutation::AdoptsAnySuccessor), 100),
    broken("links-unrecorded", Rule::Broker(broker::Mutation::LinksUnrecorded), 300),
    broken("serves-unsettled", Rule::Broker(broker::Mutation::ServesUnsettled), 100),
    broken("own-link-founds", Rule::Broker(broker::Mutation::OwnLinkFounds), 200),
    broken("leftovers-stay", Rule::Leftovers, 100),
    broken(
        "tolerance-ignores-rooms",
        Rule::Rooms(rooms::Mutation::ToleranceIgnoresRooms, RoomViolation::Wiped),
        200,
    ),
    broken("failed-copies-count", Rule::Rooms(rooms::Mutation::FailedCopiesCount, RoomViolation::Wiped), 200),
    broken("writes-alone", Rule::Rooms(rooms::Mutation::WritesAlone, RoomViolation::WroteAlone), 200),
    broken("denies-unasked", Rule::Rooms(rooms::Mutation::DeniesUnasked, RoomViolation::Denied), 100),
    broken("trusts-other-cluster", Rule::Broker(broker::Mutation::TrustsOtherCluster), 200),
    broken("sleepers-are-lost", Rule::Broker(broker::Mutation::SleepersAreLost), 200),
    broken("deletes-alone", Rule::Broker(broker::Mutation::DeletesAlone), 200),
    broken("commits-in-two-steps", Rule::Catalogue(node::Mutation::CommitsInTwoSteps), 100),
    broken("fields-follow-names", Rule::Catalogue(node::Mutation::FieldsFollowNames), 100),
    broken("project-erases", Rule::Catalogue(node::Mutation::ProjectErases), 100),
    broken("trash-is-garbage", Rule::Catalogue(node::Mutation::TrashIsGarbage), 200),
    broken("counts-follow-ids", Rule::Catalogue(node::Mutation::CountsFollowIds), 20),
    broken("replaces-unasked", Rule::Catalogue(node::Mutation::ReplacesUnasked), 20),
    broken("rivals-unchecked", Rule::Tables(node::Mutation::RivalsUnchecked, COUNTED_TWICE), 20),
    broken("deletes-one-by-one", Rule::Tables(node::Mutation::DeletesOneByOne, DELETED_OTHERWISE), 50),
    broken("erasure-loops-snapshots", Rule::Pacing(Mutation::CompactionIgnoresFollowers), 5),
    broken("slow-member-is-flooded", Rule::Pacing(Mutation::SendsAgainAtOnce), 5),
    broken("losses-are-untold", Rule::Broker(broker::Mutation::LossesAreUntold), 20),
    broken("old-counts-stay", Rule::Progress(node::Mutation::OldCountsStay, STATE_GROWS), 5),
    broken("stalled-disks-are-used", Rule::Progress(node::Mutation::StalledDisksAreUsed, QUESTIONS_WAIT), 10),
];

const fn safety(name: &'static str, mutation: Mutation, seeds_max: u64) -> Sabotage {
    broken(name, Rule::Safety(mutation), seeds_max)
}

const fn broken(name: &'static str, rule: Rule, seeds_max: u64) -> Sabotage {
    Sabotage { name, rule, seeds_max }
}

impl Sabotage {
    pub fn all() -> &'static [Sabotage] {
        ALL
    }

    pub fn named(name: &str) -> Option<Sabotage> {
        ALL.iter().find(|known| known.name == name).copied()
    }

    pub fn apply(self, config: &mut NodeConfig) {
        match self.rule {
            Rule::Safety(mutation) | Rule::Reads(mutation) | Rule::Pacing(mutation) => {
                config.raft.mutation = Some(mutation)
            }
            Rule::Keys(mutation)
            | Rule::Catalogue(mutation)
            | Rule::Tables(mutation, _)
            | Rule::Progress(mutation, _) => config.mutation = Some(mutation),
            Rule::Reassignment => config.mutation = Some(node::Mutation::NoReassignment),
            Rule::Opinions => config.mutation = Some(node::Mutation::FirstOpinionIsBelieved),
            Rule::Scrub => config.mutation = Some(node::Mutation::NoScrub),
            Rule::Conversion => config.mutation = Some(node::Mutation::ConvertsAlone),
            Rule::Votes => config.mutation = Some(node::Mutation::MemoryVotes),
            Rule::Reservation => config.mutation = Some(node::Mutation::StoresUnreserved),
            Rule::Guests => config.mutation = Some(node::Mutation::GuestsVote),
            Rule::Copies => config.mutation = Some(node::Mutation::MemoryKeeps),
            Rule::Machines => config.mutation = Some(node::Mutation::VotesInOneProcess),
            Rule::OfflineMachines => config.mutation = Some(node::Mutation::OfflineMachinesIgnored),
            Rule::Judgement => config.mutation = Some(node::Mutation::CopiesIgnored),
            Rule::Leftovers => config.mutation = Some(node::Mutation::LeftoversStay),
            Rule::Verification | Rule::Storage(_) | Rule::Broker(_) | Rule::Rooms(..) => {}
        }
    }

    pub fn storage_rule(self) -> Option<stores::Rule> {
        match self.rule {
            Rule::Storage(rule) => Some(rule),
            _ => None,
        }
    }

    pub fn of_broker(self) -> Option<broker::Mutation> {
        match self.rule {
            Rule::Broker(mutation) => Some(mutation),
            _ => None,
        }
    }

    pub(crate) fn of_rooms(self) -> Option<rooms::Mutation> {
        match self.rule {
            Rule::Rooms(mutation, _) => Some(mutation),
            _ => None,
        }
    }

    pub(crate) fn needs_rooms(self) -> bool {
        use broker::Mutation::{DeletesAlone, SleepersAreLost, TrustsOtherCluster};
        matches!(
            self.rule,
            Rule::Rooms(..)
                | Rule::Leftovers
                | Rule::Broker(DeletesAlone | SleepersAreLost | TrustsOtherCluster)
        )
    }

    pub(crate) fn needs_old_disks(self) -> bool {
        self.rule == Rule::Conversion
    }

    pub(crate) fn needs_library(self) -> bool {
        matches!(self.rule, Rule::Catalogue(_))
    }

    pub fn needs_tables(self) -> bool {
        matches!(self.rule, Rule::Tables(..))
    }

    pub fn needs_slow_run(self) -> bool {
        matches!(self.rule, Rule::Pacing(..) | Rule::Progress(..))
    }

    /// Whether it only makes the cluster slow.
    pub fn is_about_speed(self) -> bool {
        self.needs_slow_run() || self.rule == Rule::Broker(broker::Mutation::LossesAreUntold)
    }

    pub(crate) fn needs_script(self) -> bool {
        self.rule == Rule::Catalogue(node::Mutation::CountsFollowIds)
    }

    pub fn needs_several_relays(self) -> bool {
        matches!(self.rule, Rule::Broker(_) | Rule::Machines)
    }

    pub fn needs_operator(self) -> bool {
        use broker::Mutation::{AdoptsAnySuccessor, LinksUnrecorded, OwnLinkFounds, ServesUnsettled};
        matches!(
            self.rule,
            Rule::Broker(AdoptsAnySuccessor | LinksUnrecorded | ServesUnsettled | OwnLinkFounds)
                | Rule::OfflineMachines
                | Rule::Judgement
        ) || self.needs_rooms()
    }

    pub fn verifies_reads(self) -> bool {
        self.rule != Rule::Verification
    }

    /// Whether this violation is the expected effect of the broken rule.
    pub fn shows_in(self, violation: &Violation) -> bool {
        let is_of_room = |expected| matches!(violation, Violation::Room(_, found) if *found == expected);
        let is_too_slow =
            |start: &str| matches!(violation, Violation::TooSlow(what) if what.starts_with(start));
        let is_of_workload =
            |start: &str| matches!(violation, Violation::Workload(what) if what.starts_with(start));
        match self.rule {
            Rule::Rooms(_, expected) => is_of_room(expected),
            Rule::Pacing(_) => is_too_slow(MEMBER_LAGS),
            Rule::Progress(_, expected) => is_too_slow(expected),
            Rule::Leftovers => {
                matches!(violation, Violation::NoRecovery(missing) if missing.starts_with(ERASURE))
            }
            Rule::Safety(_) => !matches!(violation, Violation::NoRecovery(_) | Violation::Livelock { .. }),
            Rule::Reads(_) | Rule::Keys(_) => {
                matches!(violation, Violation::Keys(_) | Violation::NotLinearizable(_))
            }
            Rule::Votes => matches!(violation, Violation::MemoryVotes { .. }),
            Rule::Reassignment | Rule::Scrub | Rule::Guests => matches!(violation, Violation::NoRecovery(_)),
            // The leader may notice first that a text is lost, and give up its counts.
            Rule::Copies => matches!(violation, Violation::NoRecovery(_) | Violation::Workload(_)),
            Rule::Reservation => matches!(violation, Violation::Unreserved { .. }),
            Rule::Broker(mutation) => match mutation {
                broker::Mutation::FoundsUnasked => matches!(violation, Violation::TwoClusters { .. }),
                broker::Mutation::ConfirmsUnrecorded => matches!(violation, Violation::Unrecorded { .. }),
                broker::Mutation::OlderSeatWins => matches!(violation, Violation::TwoSeats { .. }),
                broker::Mutation::LinksSpeakForAll => matches!(violation, Violation::Forged { .. }),
                broker::Mutation::AdoptsAnySuccessor => {
                    matches!(violation, Violation::RoomLost { .. })
                }
                broker::Mutation::LossesAreUntold => is_too_slow(LOSS_IS_UNNOTICED),
                broker::Mutation::DeletesAlone => is_of_room(RoomViolation::DeletedAlone),
                broker::Mutation::TrustsOtherCluster => is_of_room(RoomViolation::Destroyed),
                broker::Mutation::SleepersAreLost => is_of_room(RoomViolation::Taken),
                // An empty cluster answers a read before it acknowledges a write.
                broker::Mutation::LinksUnrecorded
                | broker::Mutation::ServesUnsettled
                | broker::Mutation::OwnLinkFounds => {
                    matches!(violation, Violation::Keys(_) | Violation::NotLinearizable(_))
                }
            },
            Rule::OfflineMachines => matches!(violation, Violation::MachineMajority { .. }),
            Rule::Judgement => matches!(violation, Violation::TextLost { .. }),
            Rule::Machines => matches!(violation, Violation::NoRecovery(missing) if missing == SHARED_VOTES),
            Rule::Conversion => matches!(violation, Violation::OtherState { .. }),
            Rule::Storage(_) => matches!(violation, Violation::Lost { .. }),
            Rule::Catalogue(node::Mutation::TrashIsGarbage) => {
                matches!(violation, Violation::NoRecovery(missing) if missing.contains("block"))
            }
            Rule::Catalogue(node::Mutation::FieldsFollowNames) => is_of_workload("a field that was typed"),
            Rule::Catalogue(node::Mutation::ReplacesUnasked) => is_of_workload(UNASKED),
            Rule::Tables(_, expected) => is_of_workload(expected),
            Rule::Verification | Rule::Opinions | Rule::Catalogue(_) => {
                matches!(violation, Violation::Workload(_))
            }
        }
    }
}

impl fmt::Display for Sabotage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
