//! A late step of a run with several relays: a link is replaced while a long append is on it, and nothing else is lost.
//!
//! No heartbeat then tells the leader of the loss, so only the relays can.

use super::driver::OF_THE_DRIVER;
use super::mesh::RelayEvent;
use super::steady_use::put_request;
use super::{Due, World};
use base::time::Duration;
use broker::Message;
use node::Input;
use simulation::Scenario as _;
use simulation::checker::Violation;

/// The beginning of its violation.
pub const LOSS_IS_UNNOTICED: &str = "a member has waited for a lost frame";

/// A leader that knows of no loss waits 16 s for so much.
const VALUE_BYTES: usize = 120_000;
const REPAIR_MAX: Duration = Duration::from_secs(8);

impl World {
    pub(super) fn lose_a_frame(&mut self) -> Result<(), Violation> {
        let is_calm = self.network.slow_links.is_empty()
            && self.relays.stalled.values().all(|until| *until <= self.engine.now)
            && self.stalls.values().all(|stall| stall.until <= self.engine.now);
        let Some(leader) = self.leader().filter(|_| self.relays.are_several() && is_calm) else {
            return Ok(());
        };

        // The other clients know nothing of this key.
        self.steady_replies.get_or_insert_default();
        let written = self.applied_by(leader).next();
        let end = self.engine.now + REPAIR_MAX;
        let put = Input::request(OF_THE_DRIVER, put_request(0, VALUE_BYTES as u64));
        self.engine.plan_input(self.engine.now, leader, put);

        let mut waiting = None;
        while let Some(due) = self.engine.advance() {
            if let simulation::Due::Scenario(Due::Relay(RelayEvent::Message { from, to, message, .. })) = &due
                && let Message::Carry { to: member, frame, .. } = message
                && waiting.is_none()
                && frame.bytes() > VALUE_BYTES
                && self.replace_link(*from, *to)
            {
                waiting = Some(*member);
            }
            self.happen(due)?;

            let has_it = |member| self.applied_by(member) >= written;
            if waiting.map_or_else(|| has_it(leader), has_it) {
                break;
            }
            if self.engine.now > end {
                let late = waiting.map(|member| format!("{LOSS_IS_UNNOTICED}: {member}, for {REPAIR_MAX:?}"));
                return late.map_or(Ok(()), |late| Err(Violation::TooSlow(late)));
            }
        }
        Ok(())
    }
}
