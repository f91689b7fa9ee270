//! What there is to see of a cluster: members' status and clocks, the view for people, the time line, and what is wrong.

pub(super) mod clocks;
pub(super) mod diagnosis;
pub(super) mod each;
pub(super) mod gossip;
mod key_changes;
pub(super) mod lost_entries;
pub(super) mod names;
pub(super) mod problems;
pub(super) mod standing;
pub(super) mod timeline;
pub(super) mod view;
