//! The last step of a run with several relays: the leader's machine dies in a healthy cluster, and another leader must be ready soon.

use super::World;
use base::ids::NodeId;
use base::time::Duration;
use simulation::Scenario;
use simulation::checker::Violation;

const FAILOVER_MAX: Duration = Duration::from_millis(500);

/// With slower disks, the election itself can take that long.
const DISK_LATENCY_MAX: Duration = Duration::from_millis(2);

impl World {
    /// Returns how long the cluster could not write, or `None` if this run's cluster is not meant to survive that.
    pub(super) fn fail_over(&mut self) -> Result<Option<Duration>, Violation> {
        let Some((leader, relay)) =
            self.leader().and_then(|node| Some((node, self.engine.members[&node].host?)))
        else {
            return Ok(None);
        };
        let Some(process) = &self.engine.members[&leader].process else { return Ok(None) };
        let raft = process.node.inspect().raft;
        let survives = |voter: &&NodeId| {
            self.engine.members.get(*voter).is_some_and(|member| member.host != Some(relay))
        };
        let voters = &raft.membership.voters;
        if voters.iter().filter(survives).count() <= voters.len() / 2
            || !self.relays.are_several()
            || self.disk_latency_max > DISK_LATENCY_MAX
            || self.relays.stalled.values().any(|until| *until > self.engine.now)
            // A lease has to run out first.
            || self.engine.config.raft.lease_reads
        {
            return Ok(None);
        }
        let since = self.engine.now;
        self.kill_relay(relay, Duration::from_secs(60), false);
        while let Some(due) = self.engine.advance() {
            self.happen(due)?;
            let mut nodes = self
                .engine
                .members
                .values()
                .filter_map(|member| Some(member.process.as_ref()?.node.inspect()));
            if nodes.any(|node| node.raft.is_leader() && node.raft.ready) {
                return Ok(Some(self.engine.now.since(since)));
            }
            if self.engine.now.since(since) >= FAILOVER_MAX {
                break;
            }
        }
        Err(Violation::NoRecovery(format!("a new leader within {FAILOVER_MAX:?} after its relay was killed")))
    }
}
