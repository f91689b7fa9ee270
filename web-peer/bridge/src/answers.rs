//! The protocol between the page and the worker that answers its questions.

use crate::import::{Done, Step};
use node::api::RequestError;
use node::wire::invitation::Permission;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub enum ToAnswers {
    /// The first message, with the permission of the page's link. A port to the node comes with it.
    Attach(Permission),
    /// A path below the room's address.
    Get { id: u32, path: String },
    /// The page no longer waits for the answer.
    Cancel { id: u32 },
    /// Answered by [`FromAnswers::Imported`].
    Import(Step),
}

#[derive(Serialize, Deserialize)]
pub enum FromAnswers {
    /// The body comes with this message.
    Answer {
        id: u32,
        status: u16,
    },
    /// Only a server has this route.
    Unknown {
        id: u32,
    },
    Crashed {
        message: String,
    },
    Imported(Result<Done, RequestError>),
}
