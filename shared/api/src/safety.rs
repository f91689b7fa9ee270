//! JSON types for the question whether a machine may be stopped or wiped.

use base::ids::{NodeId, RelayId};
use serde::{Deserialize, Serialize};

/// The machines of a cluster: `GET cluster/safety`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct MachineList {
    /// Every machine that runs a server or a relay.
    pub machines: Vec<MachineSafety>,
}

/// Whether a machine may be stopped or wiped now: `safe-to --json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct MachineSafety {
    /// The `machine` of its members; `null` if it is not known.
    pub machine: Option<String>,
    /// The servers that run on it.
    pub members: Vec<NodeId>,
    /// The relays that run on it.
    pub relays: Vec<RelayId>,
    /// Whether the cluster continues with all its data while this machine is off.
    pub may_stop: bool,
    /// Whether its data may also be deleted.
    pub may_wipe: bool,
    /// The reasons not to stop it, as sentences.
    pub against_stop: Vec<String>,
    /// The reasons not to wipe it, as sentences.
    pub against_wipe: Vec<String>,
}
