//! The HTTP API, served by the relay and by every `wordraft node --http`.
//!
//! Handlers parse the request, call a node of this process ([`crate::service`]), and respond with the types of
//! [`crate::api`]. Any node answers for the whole cluster.

pub(crate) mod access;
mod answers;
mod ask;
mod asked;
pub(crate) mod body;
pub(crate) mod certificate;
mod client;
mod cluster;
mod compare;
mod count;
pub(crate) mod cross_origin;
mod deletions;
mod description;
mod docs;
mod documents;
mod doubts;
mod error;
mod event_schemas;
pub(crate) mod events;
mod faults;
pub mod files;
mod hand_ins;
mod health;
mod idempotency;
mod inquiry;
mod jobs;
mod joining;
pub(crate) mod keep_alive;
mod kv;
pub(crate) mod lab;
mod manual;
mod metrics;
pub mod origin;
mod packed;
pub(crate) mod page;
mod preview;
mod project;
mod query;
mod redirect;
mod relays;
mod revocation;
mod room_problems;
mod rooms;
mod rounds;
mod safety;
mod schemas;
mod stop_words;
mod stored_count;
mod tables;
#[cfg(test)]
mod tests;
pub(crate) mod tls_onboarding;
mod trash;
mod uploads;
mod versions;
mod word_rules;
mod words;
mod writers;

use crate::driver::NodeHandle;
use crate::mesh::Mesh;
use crate::room_host::RoomHost;
use axum::Router;
use axum::http::{Method, StatusCode};
use base::ids::RoomName;
use description::Described;
use node::wire::identity::RoomToken;
use node::wire::invitation::Permission::{Contribute, Manage, Read, View};
use relay::broker::faults::Chaos;
use relay::broker::hub::Hub;
use relay::entrance::Entrance;
use std::sync::Arc;
use utoipa_axum::routes;

pub use crate::api::{
    DocumentList, DocumentView, JobList, JobView, KeyChanged, KeyEventView, KeyList, KeyRow, LinkList,
    Options, StateView, Submission, Transfer, Ttl, ValueView, WordList, key_path, url_part,
};
pub use access::CLUSTER_HEADER;
pub use client::NAME_HEADER;
pub use cluster::BYTES_HEADER;
pub(crate) use cluster::node_stopped;
pub(crate) use error::ApiResult;
pub use error::{ApiError, Reason};
pub use faults::FaultList;
pub use idempotency::IdempotencyKey;
pub(crate) use kv::watch::Delivered;
pub use kv::{CHANGED_BY_HEADER, TTL_HEADER};
pub(crate) use revocation::LinkEnd;
pub use uploads::OpenUploads;

/// State shared by all routes.
#[derive(Clone, Debug)]
pub struct AppState {
    /// Nodes of this process in the room. Any of them answers.
    pub nodes: Vec<NodeHandle>,
    pub room: RoomName,
    /// Set if this process is the relay.
    pub(crate) rooms: Option<Arc<RoomHost>>,
    /// Verifies every request. `None` on a node that has joined without the secret, and so answers only its own user.
    pub token: Option<RoomToken>,
    /// Set if the relay allows fault injection.
    pub chaos: Option<Arc<Chaos>>,
    /// Set if this process is the relay.
    pub hub: Option<Arc<Hub>>,
    pub(crate) mesh: Option<Arc<Mesh>>,
    pub entrance: Entrance,
    pub uploads: OpenUploads,
    pub(crate) writers: Arc<writers::Writers>,
}

type Shared = Arc<access::Scope>;

/// All routes except the members' WebSocket. The listener applies what is common to all requests, because each
/// middleware layer would cost several allocations per request.
pub fn router(state: AppState) -> Router {
    described(&state)
        .routes
        .route("/lab/room", lab::shown_room(&state))
        .fallback(page::serve)
        .method_not_allowed_fallback(wrong_method)
}

fn described(state: &AppState) -> Described {
    with_cluster_routes(questions::register_routes(Described::new(state)))
        .of_server(routes!(health::live))
        .of_server(routes!(health::ready))
        .of_server_with_secret(routes!(metrics::show))
        .of_server(routes!(docs::description))
        .of_server(routes!(docs::show))
        .of_operator(routes!(rooms::list, rooms::create))
        .of_visitor(routes!(joining::join))
        .of_room(View, routes!(rooms::show))
        .of_room(Manage, routes!(rooms::remove))
        .of_room_with_lists(Manage, routes!(rooms::download))
        .of_room(View, routes!(joining::invitations))
        .of_room(Manage, routes!(revocation::revoke))
        .of_room(Manage, routes!(revocation::show_link))
        .of_room(Manage, routes!(revocation::list_guests))
        .of_room(Manage, routes!(joining::code, joining::open, joining::close))
        .of_room(Manage, routes!(rounds::list, rounds::open))
        .of_room(Manage, routes!(rounds::change))
        .of_room(Manage, routes!(rounds::writers))
        .of_room(Manage, routes!(hand_ins::list, hand_ins::add))
        .of_room(Manage, routes!(hand_ins::content))
        .of_room(Contribute, routes!(count::count))
        .of_room_with_lists(Contribute, routes!(stored_count::count))
        .of_room(Contribute, routes!(preview::preview))
        .of_room_with_lists(View, routes!(documents::list))
        .of_room_with_lists(View, routes!(tables::summary))
        .of_room_with_lists(View, routes!(tables::rows))
        .of_room(Contribute, routes!(documents::add))
        .of_room_with_lists(Contribute, routes!(documents::describe))
        .of_room_with_lists(Contribute, routes!(deletions::delete))
        .of_room_with_lists(Contribute, routes!(versions::make_current))
        .of_room_with_lists(Manage, routes!(trash::list, trash::change, trash::empty))
        .of_room_with_lists(Manage, routes!(project::show, project::change))
        .of_room_with_lists(Manage, routes!(doubts::list, doubts::answer, doubts::dismiss))
        .of_room(View, routes!(documents::show))
        .of_room(Contribute, routes!(documents::rename, documents::remove))
        .of_room(Read, routes!(documents::content))
        .of_room(Contribute, routes!(uploads::show, uploads::put))
        .of_room_with_lists(View, routes!(jobs::list))
        .of_room_with_lists(Contribute, routes!(jobs::submit))
        .of_room_with_lists(View, routes!(jobs::show))
        .of_room(Contribute, routes!(jobs::cancel))
        .of_room_with_lists(View, routes!(words::words))
        .of_room(View, routes!(events::of_job))
        .of_room_with_lists(View, routes!(compare::compare))
        .of_room(View, routes!(stop_words::stop_words))
        .of_room(View, routes!(word_rules::show))
        .of_room(Manage, routes!(word_rules::set))
        .of_room(View, routes!(answers::show))
        .of_room_with_lists(Manage, routes!(cluster::backup))
        .of_room(Contribute, routes!(kv::list))
        .of_room(Contribute, routes!(kv::watch::events))
        .of_room(Contribute, routes!(kv::watch::changes))
        .of_room(Contribute, routes!(kv::get))
        .of_room(Manage, routes!(kv::put, kv::remove))
}

fn with_cluster_routes(described: Described) -> Described {
    described
        .of_room(View, routes!(cluster::show))
        .of_room(View, routes!(cluster::members))
        .of_room(View, routes!(safety::show))
        .of_room(View, routes!(events::of_cluster))
        .of_room(View, routes!(events::of_page))
        .of_room(Contribute, routes!(cluster::links))
        .of_room(Manage, routes!(faults::show, faults::set))
        .of_room(Contribute, routes!(lab::show))
        .of_room(Manage, routes!(lab::choose_voters))
        .of_room(Manage, routes!(lab::add_fault))
        .of_room(Contribute, routes!(lab::add_prediction))
        .of_room(Manage, routes!(cluster::transfer))
        .of_room(Manage, routes!(cluster::remove))
        .of_room(Manage, routes!(cluster::pardon))
        .of_room(Manage, routes!(cluster::set_policy))
        .of_room(Manage, routes!(relays::remove))
}

async fn wrong_method(method: Method) -> ApiError {
    let message = format!("{method} is not allowed here");
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", message)
        .hint("see the Allow header for the supported methods")
}
