//! The JSON type for the links to a room.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkList {
    /// The links, the best first
    #[schema(example = json!(["http://192.168.1.20:3000/r/lobby"]))]
    pub links: Vec<String>,
    /// Whether these are the only links to use, as with `--public-url`. If not, the relay may also be reachable at
    /// addresses that it does not know, such as a forwarded port
    #[serde(default)]
    pub public: bool,
}
