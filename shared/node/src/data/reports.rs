//! Reports between members and their leader about the state of texts and results.

use super::TextPlane;
use super::results::Report;
use crate::context::Context;
use crate::program::Level;
use crate::wire::peer::{BlockMessage, IncompleteText, PeerMessage};
use base::ids::NodeId;

impl TextPlane {
    pub(super) fn hear_report(&mut self, context: &Context<'_>, from: NodeId, report: Report) {
        if let Some(leading) = &mut self.leading {
            leading.retention.hear(context, from, report);
        }
    }

    /// As the leader: sends the list of incomplete texts to all members, if it changed or a member joined.
    pub(super) fn tell_incomplete(&mut self, context: &mut Context<'_>, texts: Vec<IncompleteText>) {
        let is_new = texts != self.incomplete;
        self.set_incomplete(texts);
        let Some(leading) = &mut self.leading else { return };
        if context.state.programs.level() < Level::RETENTION || (leading.has_told && !is_new) {
            return;
        }
        leading.has_told = true;
        let message = PeerMessage::Block(BlockMessage::Incomplete { texts: self.incomplete.clone() });
        context.peers.keys().for_each(|peer| context.control(*peer, &message));
    }

    /// Reports to the leader how much space this store lacks, and which results are being read here.
    pub(super) fn report(&mut self, context: &mut Context<'_>) {
        let report = self.reporter.report(context, self.blocks.lacking_bytes());
        match (report, context.leader) {
            (Some(report), Some(leader)) if leader == context.me => self.hear_report(context, leader, report),
            (Some(report), Some(leader)) if context.is_online(leader) => {
                context.control(leader, &PeerMessage::Block(report.message()));
            }
            _ => {}
        }
    }

    /// Texts with parts that no connected member has, as far as this node knows.
    pub fn incomplete(&self) -> &[IncompleteText] {
        &self.incomplete
    }

    pub(super) fn set_incomplete(&mut self, texts: Vec<IncompleteText>) {
        self.is_news |= self.incomplete != texts;
        self.incomplete = texts;
    }
}
