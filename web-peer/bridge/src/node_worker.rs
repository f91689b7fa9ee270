//! The protocol between the page and its node's worker.

use base::ids::{DocumentId, NodeId, RoomName};
use base::relay_list::RelayList;
use base::time::Duration;
use node::api::{Event, Reply, Request, RequestError};
use node::state_machine::{Origin, Retention};
use node::wire::invitation::Credential;
use serde::{Deserialize, Serialize};
use uploads::Uploaded;

/// The root folder of all data in the origin private file system (OPFS).
pub const FOLDER: &str = "wordraft";

/// Tabs of one browser in one room.
pub const SLOTS_MAX: u32 = 64;

/// The folder of a slot, in that of its room.
pub fn slot_folder(slot: u32) -> String {
    format!("slot-{slot}")
}

pub fn slot_lock(room: &RoomName, slot: u32) -> String {
    format!("{FOLDER}/{room}/{}", slot_folder(slot))
}

/// From the page to the worker. `Start` is sent first, and only once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToWorker {
    Start(Start),
    /// Batched, because a message costs more than most requests. Answered by [`ToPage::Replies`].
    Requests {
        id: CallId,
        requests: Vec<Request>,
    },
    /// The caller no longer waits for the reply.
    Abandon {
        id: CallId,
    },
    /// The text comes with this message, as a blob.
    Upload {
        id: CallId,
        options: UploadOptions,
    },
    /// A blank name restores the generated one.
    Rename {
        name: String,
    },
    /// Whether the tab is in the background or low on battery.
    Hidden(bool),
    /// Answered by [`ToPage::Recording`], if there is one.
    Recording,
    /// Whether the tab is about to be closed or frozen.
    Leaving(bool),
    /// Leaves the room and releases the slot. Answered by [`ToPage::Stopped`].
    Stop,
    /// The page is closing: stop, if the worker outlives it.
    Close,
    /// A port comes with this message, which takes `Requests` too. Its lists are answered from this node's own state.
    Attach,
    /// Whether the page wants [`ToPage::Heartbeat`].
    Heartbeats(bool),
    /// Frequent words of the room, with spaces. A counter that has counted them has compiled its code and loaded the dictionaries that
    /// they need, for which the tab's part of a job leaves no time.
    Practise {
        words: String,
    },
}

/// From the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToPage {
    /// The node has its slot and files. Reading them has no timeout.
    Opened,
    /// Sent at the start, and after a rename.
    Identity(SelfView),
    Connection(Connection),
    Relays(Relays),
    Storage(StorageView),
    /// The results of all requests of a call, in order.
    Replies {
        id: CallId,
        results: Vec<Result<Reply, RequestError>>,
    },
    Event(Event),
    UploadProgress {
        id: CallId,
        progress: UploadProgress,
    },
    Uploaded {
        id: CallId,
        result: Result<Uploaded, RequestError>,
    },
    /// The recording is attached as a blob. Sent on request, and when the node ends.
    Recording,
    /// The node has stopped because of a bug or a storage failure.
    Failed {
        message: String,
    },
    Stopped,
    /// A server whose name is only that of its machine.
    Unnamed(NodeId),
    Heartbeat(Heartbeat),
}

/// A round of heartbeats, as this tab's node has sent or received it. The leader sends each round to all voters at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heartbeat {
    pub leader: NodeId,
    pub round: u64,
}

/// Matches a reply to its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CallId(pub u64);

/// The settings of a tab's node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Start {
    /// The relay's socket, `ws://HOST:PORT/ws/ROOM`.
    pub url: String,
    pub room: RoomName,
    pub token: Option<Credential>,
    /// Overrides the stored or generated name.
    pub name: Option<String>,
    pub hidden: bool,
    pub former_slot: Option<FormerSlot>,
    /// Whether to record the node's inputs.
    pub record: bool,
    /// On the static site: the channel of the relay in a tab, which is used instead of `url`.
    pub channel: Option<String>,
    /// The slot of a closed tab, whose node this is to be. If that is taken, the worker stops.
    pub stands_in: Option<u32>,
}

/// The slot that this tab held before it was reloaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerSlot {
    pub number: u32,
    /// The page that held it has just closed, so its lock will be released. Otherwise that page may still be open,
    /// because duplicating a tab copies its session storage.
    pub is_closed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelfView {
    pub node: NodeId,
    pub name: String,
    /// Which of this browser's identities in the room the tab has taken up, from 0.
    pub slot: u32,
    /// Counting workers.
    pub threads: u16,
    /// The identity was on disk already: this is a known node started again.
    pub returned: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Connection {
    Connecting,
    Connected,
    /// The connection failed or was lost, and will be retried.
    Waiting {
        reconnect_in: Duration,
        reason: String,
    },
    /// The relay has refused this node permanently. The reason says what to do.
    Refused {
        reason: String,
        remedy: Remedy,
    },
}

/// What a refused visitor needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remedy {
    /// A join code, or another link.
    Invitation,
    /// The relay is newer than this page.
    NewPage,
    /// Neither would help.
    Unknown,
}

/// The origins of the cluster's relays.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Relays {
    /// The one that this tab is connected to.
    pub current: String,
    pub others: Vec<String>,
}

impl Relays {
    pub fn of(list: &RelayList) -> Relays {
        Relays { current: list.current().to_owned(), others: list.others() }
    }

    /// The addresses that a page from `origin` can use: browsers do not let one with TLS connect without.
    pub fn usable_from(origin: &str, mut addresses: Vec<String>) -> Vec<String> {
        addresses.retain(|address| {
            address.starts_with("https:") || origin.starts_with("http:") && address.starts_with("http:")
        });
        addresses
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageView {
    pub place: StoragePlace,
    /// Used and granted, for all of this origin.
    pub used_bytes: u64,
    pub quota_bytes: u64,
    /// A warning for the user, such as lost data.
    pub remark: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoragePlace {
    /// On disk in the browser's private file system. `persistent`: the browser has promised not to evict it.
    Disk { persistent: bool },
    /// In memory, because the browser provides no disk. Lost when the tab closes.
    Memory { reason: String },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UploadOptions {
    /// `None`: it gets a random one.
    pub id: Option<DocumentId>,
    pub name: String,
    pub retention: Retention,
    pub origin: Option<Origin>,
    /// `None`: it replaces nothing, and has no fields.
    pub details: Option<Box<catalogue::Upload>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UploadProgress {
    /// The text's length.
    pub bytes: u64,
    /// Stored durably by enough members.
    pub bytes_stored: u64,
}
