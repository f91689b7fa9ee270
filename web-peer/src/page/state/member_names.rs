//! Gives unnamed servers names that people can say. The API calls them after their machines, as in `vm-4knu`.

use base::ids::NodeId;
use node::api::{ClusterView, What};
use node::friendly_name;
use node::state_machine::{Job, JobState};

/// The unnamed servers, with the names that commands know them by.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Unnamed(Vec<(NodeId, String)>);

impl Unnamed {
    pub fn add(&mut self, node: NodeId) {
        if self.name_in_api(node).is_none() {
            self.0.push((node, String::new()));
        }
    }

    pub fn name_in_api(&self, node: NodeId) -> Option<&str> {
        self.0.iter().find(|(unnamed, _)| *unnamed == node).map(|(_, name)| name.as_str())
    }

    fn rename(&self, node: NodeId, name: &mut String) {
        if self.name_in_api(node).is_some() {
            *name = friendly_name(node);
        }
    }

    pub fn rename_members(&mut self, view: &mut ClusterView) {
        for member in &mut view.members {
            if let Some((_, name_in_api)) = self.0.iter_mut().find(|(node, _)| *node == member.node) {
                *name_in_api = std::mem::replace(&mut member.name, friendly_name(member.node));
            }
        }
    }

    pub fn rename_workers(&self, job: &mut Job) {
        if let JobState::Done(result) = &mut job.state {
            for worker in &mut result.workers {
                self.rename(worker.node, &mut worker.name);
            }
        }
    }

    /// The page tells of faults of a disk under the name that its operator knows.
    pub fn rename_in_event(&self, what: &mut What) {
        if let What::MemberJoined { node, name, .. }
        | What::MemberLeft { node, name }
        | What::MemberPromoted { node, name }
        | What::MemberDemoted { node, name }
        | What::MemberRemoved { node, name }
        | What::LeaderLost { node, name, .. }
        | What::LeaderElected { node, name, .. }
        | What::LeaderHandsOver { node, name }
        | What::LeadershipTransferred { node, name, .. }
        | What::PolicyChanged { node, name, .. } = what
        {
            self.rename(*node, name);
        }
    }
}
