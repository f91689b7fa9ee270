//! Routes for fault injection, on a relay started with `--chaos`.

use super::Shared;
use super::access::Permit;
use super::body::{Buffered, json};
use super::client::Client;
use super::error::{ApiError, ApiResult};
use super::query::NoParameters;
use crate::driver::NodeHandle;
use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use base::ids::NodeId;
use node::state_machine::{Action, Author};
use relay::broker::faults::{Chaos, Fault};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use utoipa::ToSchema;

pub(super) const LOG: &str = "relay::http::faults";

const NO_CHAOS: &str = "`no_chaos`: only a relay with `--chaos` has faults; `wrong_secret`, `only_watches` or `expired`; `wrong_origin`";

/// A healthy cluster commits within milliseconds.
const REPORTED_WITHIN: Duration = Duration::from_millis(500);

/// The active faults: the response of `GET cluster/faults`, and the body of `POST`, which replaces them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FaultList {
    /// The injected faults. An empty list means that all links work normally.
    pub faults: Vec<Fault>,
}

/// List the active faults
///
/// The lab's faults, which end by themselves, are not included.
#[utoipa::path(
    get, path = "/cluster/faults", tag = "cluster", operation_id = "show_faults",
    responses((status = 200, body = FaultList), (status = 403, description = NO_CHAOS)),
)]
pub async fn show(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
) -> ApiResult<Json<FaultList>> {
    Ok(Json(FaultList { faults: chaos(&state)?.of(&room) }))
}

/// Inject faults into the links between members
///
/// Replaces the active faults. An empty list heals all links.
#[utoipa::path(
    post, path = "/cluster/faults", tag = "cluster", operation_id = "set_faults",
    request_body = FaultList,
    responses(
        (status = 200, body = FaultList),
        (status = 403, description = NO_CHAOS),
        (status = 413, description = "`too_large`"),
    ),
)]
pub async fn set(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<Json<FaultList>> {
    let hint = r#"send {"faults":[{"fault":"cut","from":"NODE","to":"NODE"}]}, or an empty list to heal"#;
    let chaos = chaos(&state)?;
    let list: FaultList = json(body, hint)?;
    Chaos::check(&list.faults).map_err(|error| ApiError::bad_request(error.to_string()).hint(hint))?;
    let node = NodeHandle::best_of(&state.nodes).filter(|_| room == state.room).cloned();
    let client = Client::read(&headers, node.as_ref().map_or(NodeId::from_bytes([0; 10]), NodeHandle::id))?;
    let author = client.map(|client| client.author);
    let number = list.faults.len() as u32;
    tracing::info!(target: LOG, by = author.as_ref().map(|author| &author.name), faults = number, "faults set");
    let report = report(node, author, number);
    let (chaos, faults) = (chaos.clone(), list.faults.clone());
    if faults.is_empty() {
        chaos.set(&room, faults);
        tokio::spawn(report);
        return Ok(Json(list));
    }
    // Reports first, since the faults may break the quorum. A separate task finishes even if the client disconnects.
    let set = tokio::spawn(async move {
        let _late = timeout(REPORTED_WITHIN, tokio::spawn(report)).await;
        chaos.set(&room, faults);
    });
    set.await.map_err(|_| ApiError::defect("the faults could not be set"))?;
    Ok(Json(list))
}

/// Records in the cluster's log who set the faults.
async fn report(node: Option<NodeHandle>, author: Option<Author>, faults: u32) {
    let Some(node) = node else { return };
    if let Err(error) = node.for_client(author).report(Action::SetFaults { faults }).await {
        tracing::debug!(target: LOG, %error, "the cluster's log does not say who set the faults");
    }
}

pub(super) fn chaos(state: &Shared) -> ApiResult<&Arc<Chaos>> {
    state.chaos.as_ref().ok_or_else(|| {
        ApiError::new(StatusCode::FORBIDDEN, "no_chaos", "this relay does not allow faults")
            .hint("start the relay with --chaos, and ask the relay itself")
    })
}
