//! The relay's view of a running node.

use base::time::Time;
use node::api::TroubleCode;
use node::safety::Safety;
use node::state_machine::JobState;
use node::{Chores, Node};

#[derive(Clone, Debug)]
pub struct Observation {
    /// It has a leader and a quorum, and has caught up.
    pub(crate) is_serving: bool,
    /// It has caught up, or can say why it cannot.
    pub(crate) has_joined: bool,
    pub(crate) is_counting: bool,
    pub(crate) safety: Safety,
    pub(crate) chores: Chores,
    pub(crate) scrubbed: u64,
    pub(crate) contents: Contents,
    has_copied_rows: bool,
}

/// A change of these may take a moment to show in the leader's count of copies.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Contents {
    applied: u64,
    store_bytes: u64,
    blocks_lacking: u64,
    pub texts: u64,
    pub text_bytes: u64,
    pub texts_lost: u64,
    pub texts_unavailable: u64,
    /// When the first temporary text expires.
    pub expires_at: Option<Time>,
}

impl Observation {
    pub fn of(node: &Node) -> Observation {
        use TroubleCode::{CatchingUp, Installing, NotConnected, NotLetIn};

        let measures = node.measures();
        let texts = &node.state().documents;
        // Relays copy a room again when its label changes, so during an upgrade this one must count as those of the earlier release do.
        let machine = node.machine();
        let counted = if machine.serves_texts() { machine.count_texts() } else { texts.len() as u64 };

        let contents = Contents {
            applied: measures.applied,
            store_bytes: measures.store_bytes,
            blocks_lacking: measures.safety.blocks_lacking_copies(),
            texts: counted,
            text_bytes: texts.values().map(|text| text.bytes).sum(),
            texts_lost: measures.texts_lost,
            texts_unavailable: measures.texts_unavailable,
            expires_at: texts.values().filter_map(|text| text.expires_at).min(),
        };
        Observation {
            is_serving: measures.quorum.healthy && !measures.trouble.is_some_and(TroubleCode::is_unready),
            has_joined: !matches!(measures.trouble, Some(NotConnected | NotLetIn | CatchingUp | Installing)),
            is_counting: node.state().jobs.values().any(|job| job.state == JobState::Running),
            safety: measures.safety,
            chores: node.chores(),
            scrubbed: measures.store.scrubbed,
            contents,
            has_copied_rows: machine.serves_texts() && machine.has_copied_rows(),
        }
    }

    /// The applied index, if the number of texts is an estimate. The host can then [correct](Observation::set_texts) it from the tables.
    pub fn estimated_at(&self) -> Option<u64> {
        (self.is_serving && self.has_copied_rows).then_some(self.contents.applied)
    }

    pub fn set_texts(&mut self, texts: u64) {
        self.contents.texts = texts;
    }

    /// Whether the cluster's writes need more than one voter, also during a change of the voters.
    pub(crate) fn has_several_voters(&self) -> bool {
        self.safety.voters().iter().map(|voters| voters.len()).min() > Some(1)
    }
}
