//! The JSON of the HTTP API: the types of the crate `api`, the cluster's status, and the conversions from the node's types.

mod cluster;
pub mod view;

pub use ::api::*;
pub use cluster::{
    ClusterView, LinkList, MemberAnswer, MemberList, MemberView, NoVoteView, OwnView, PolicyChange,
    RelayStateView, RelayView, Transfer,
};
pub use node::api::{Happening as Happened, QuorumView};
pub use questions::collocates::{CollocateList, CollocateSort, CollocateView};
pub use questions::concordance::{LineList, LineView};
pub use questions::dispersion::{GroupView, SpreadList, SpreadView};
pub use questions::variety::{TogetherView, VarietyList, VarietyView, ZipfView};
pub use questions::word_list::{FrequencyList, FrequencyView};
