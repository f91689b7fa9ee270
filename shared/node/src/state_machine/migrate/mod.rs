//! Opens the data of earlier releases. No other code of a node knows a level below [`Level::FLOOR`].
//!
//! A stopped member cannot convert its own folder, because it does not know which entries of its log are committed. Members would
//! convert at different indexes, and one index would denote two states. So the log stays as it is: old snapshots are decoded, old
//! entries are applied by the rules of their level, and the conversion is itself a series of entries.
//!
//! Until those are applied, a node votes, replicates and reports its status, but holds back all other commands, reads and snapshots.
//! A new cluster takes the same path, since every log begins at the first level.
//!
//! From the floor until [`Level::TEXTS`], a cluster may have members of two releases. This program then serves everything but texts.

mod digests;
mod documents;
mod identities;
mod jobs;
pub mod levels;
mod rules;
mod snapshots;

pub use identities::FIRST_LABELLING_READER;
pub(crate) use rules::Rules;
pub(crate) use snapshots::EMPTY_SNAPSHOT;
pub(super) use snapshots::{CUT_BYTES, cut_snapshot, decode_snapshot};

use super::{Change, Command, Rejection, Stamped, StateMachine, TextFields};
use crate::program::Level;
use base::ids::{DocumentId, NodeId};
use base::time::Time;
use catalogue::migrate::{Conversion, ROUND_KEY_PREFIX, is_own_field};
use std::collections::BTreeMap;

/// Why a job with the [legacy rules](words::Mode::has_legacy_rules) fails. Its texts could otherwise never be deleted.
pub(crate) const COUNT_AGAIN: &str = "the word rules have changed since this count began: count again";

impl StateMachine {
    /// The state of a new cluster when it begins to serve clients.
    pub fn empty() -> StateMachine {
        let mut machine = StateMachine::default();
        let command = Command::RaiseLevel { level: Level::TEXTS };
        machine.apply(Stamped { at: Time::ZERO, by: NodeId::from_bytes([0; 10]), command }, &mut Vec::new());
        machine
    }

    /// Whether the cluster may serve clients. Once that holds, it holds for all later entries.
    pub fn is_converted(&self) -> bool {
        self.next_conversion().is_none()
    }

    /// Whether this program may read and change texts. Once that holds, it holds for all later entries.
    pub fn serves_texts(&self) -> bool {
        self.state.catalogue.has_identities()
    }

    /// The command that the conversion needs next, or `None` if it is complete.
    pub(crate) fn next_conversion(&self) -> Option<Command> {
        if self.state.programs.level() < Level::FLOOR {
            return Some(Command::RaiseLevel { level: Level::FLOOR });
        }
        match self.state.catalogue.conversion() {
            Conversion::After(after) => Some(Command::Convert { after }),
            Conversion::Complete | Conversion::Identified => None,
        }
    }

    /// Applies the whole conversion without a log. Only the founder of a cluster may do that, because no other member has its state.
    pub fn convert_alone(&mut self, by: NodeId) {
        while let Some(command) = self.next_conversion() {
            self.apply(Stamped { at: self.state.now, by, command }, &mut Vec::new());
        }
    }

    /// Follows a command that may have raised the level.
    pub(super) fn convert_to_level(&mut self, at: Time, changes: &mut Vec<Change>) {
        self.convert(at, changes);
        if self.state.programs.level() < levels::IDENTITIES || self.serves_texts() {
            return;
        }

        // A leader that has not applied its whole log may have taken the room for empty.
        while !self.is_converted() {
            self.convert(at, changes);
        }
        self.convert_to_identities(at, changes);
    }

    /// A member of the earlier release may have sent such a command just before the level was raised.
    pub(super) fn refuse_reserved_fields(
        &self,
        texts: &BTreeMap<DocumentId, TextFields>,
    ) -> Result<(), Rejection> {
        let reserved = texts.values().flat_map(TextFields::keys).find(|name| !is_own_field(name));
        match reserved.filter(|_| self.serves_texts()) {
            Some(name) => Err(Rejection::Invalid(format!("the name \"{name}\" is reserved: choose another"))),
            None => Ok(()),
        }
    }

    /// Enters the next texts in the catalogue. The first step comes with the level, and suffices for most rooms.
    pub(super) fn convert(&mut self, at: Time, changes: &mut Vec<Change>) {
        let Some(Command::Convert { after }) = self.next_conversion() else { return };
        let rounds = if after.is_none() { self.round_keys() } else { Vec::new() };
        self.change_catalogue(at, changes, |catalogue, texts| {
            for value in &rounds {
                catalogue.convert_round(value);
            }
            catalogue.convert_more(texts);
        });
    }

    /// The values of the keys in which release 0.4.0 kept its rounds.
    fn round_keys(&self) -> Vec<bytes::Bytes> {
        let keys = self.state.keys.with_prefix(ROUND_KEY_PREFIX, None, self.state.now);
        keys.map(|(_, entry)| entry.value.clone()).take(catalogue::ROUNDS_MAX as usize).collect()
    }
}

impl Command {
    /// Whether the command may be proposed before the state [is converted](StateMachine::is_converted).
    pub(crate) fn converts(&self) -> bool {
        matches!(self, Command::RaiseLevel { .. } | Command::Convert { .. })
    }
}
