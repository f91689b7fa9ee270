//! Members are told to stop, several at the same moment: each ends when it may, or after a while, and is started again later.

use super::{Due, World};
use crate::workload::Call;
use base::ids::NodeId;
use base::time::Duration;
use node::api::Request;
use node::{Input, RequestId};

/// The time allowed for a graceful shutdown, as on servers.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(3);

/// Request ids from here on belong to shutdown requests.
const FIRST_REQUEST: u64 = 1 << 40;

/// A process that is shutting down.
pub(super) struct Stop {
    node: NodeId,
    boot: u64,
    down: Duration,
}

pub(super) fn is_ours(id: RequestId) -> bool {
    id.0 >= FIRST_REQUEST
}

impl World {
    pub(super) fn stop_together(&mut self, nodes: Vec<NodeId>, returns: bool, down: Duration) {
        for node in nodes {
            let Some(boot) =
                self.members.get(&node).filter(|member| member.is_up()).map(|member| member.boot)
            else {
                continue;
            };
            let id = RequestId(FIRST_REQUEST + self.stops);
            self.stops += 1;
            self.stopping.insert(id, Stop { node, boot, down });
            self.call(Call { node, input: Input::request(id, Request::Leave { returns }) });
            self.agenda.plan(self.now + LEAVE_TIMEOUT, Due::Stop(id));
        }
    }

    pub(super) fn stop(&mut self, id: RequestId) {
        let Some(Stop { node, boot, down }) = self.stopping.remove(&id) else { return };
        if self.boot_of(node) == boot {
            self.crash(node, down);
        }
    }
}
