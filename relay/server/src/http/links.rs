//! How others get in.

use super::Shared;
use super::access::Permit;
use super::query::NoParameters;
use crate::api::LinkList;
use axum::Json;
use axum::extract::State;
use relay::entrance::Place;

/// List the links to this room
///
/// One for each address of the relay, the best first. They contain no secret or invitation: add that after the `#`.
#[utoipa::path(
    get, path = "/links", tag = "cluster", operation_id = "list_links",
    responses((status = 200, body = LinkList)),
)]
pub async fn list(_permit: Permit, _: NoParameters, State(state): State<Shared>) -> Json<LinkList> {
    let public = matches!(state.entrance.place, Place::Known(_));
    Json(LinkList { links: state.entrance.links(None), public })
}
