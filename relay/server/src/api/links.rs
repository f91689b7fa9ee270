//! Links to a room.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkList {
    /// The best first
    #[schema(example = json!(["http://192.168.1.20:3000/r/lobby"]))]
    pub links: Vec<String>,
    /// Others are to use these alone, as with `--public-url`. Otherwise there may be more of which the relay knows nothing, such
    /// as that of a router which passes a port on
    #[serde(default)]
    pub public: bool,
}
