//! Observability: member status, clock skew, the cluster view, the timeline and diagnostics.

mod bulletin;
pub(super) mod clocks;
pub(super) mod diagnosis;
pub(super) mod gossip;
pub(super) mod inquiries;
mod key_changes;
mod lag;
pub(super) mod lost_entries;
pub(super) mod names;
pub(super) mod problems;
mod stalls;
pub(super) mod terms;
pub(super) mod timeline;
pub(super) mod view;
mod votes;
pub(super) mod voting_status;
