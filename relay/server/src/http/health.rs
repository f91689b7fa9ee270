//! Liveness and readiness probes, for supervisors and load balancers.

use super::access::Operator;
use super::room_problems::{self, Audience};
use super::{Shared, relays};
use crate::driver::NodeHandle;
use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use node::api::TroubleCode;
use rooms::{Rooms, Trouble};
use serde::Serialize;
use std::time::Duration;
use utoipa::ToSchema;

/// A node that takes longer to report its status counts as unhealthy.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

const WHILE_JOINING: &str = "It serves requests meanwhile. Wait before you stop another machine.";

/// Check that the process is alive
///
/// Succeeds even without a quorum, since a restart would not help.
#[utoipa::path(
    get, path = "/livez", tag = "server", operation_id = "live",
    responses((status = 200, body = String)),
)]
pub async fn live() -> &'static str {
    "ok\n"
}

/// The response of a process that can serve requests.
#[derive(Serialize, ToSchema)]
pub struct Ready {
    /// Always `true`.
    ready: bool,
    /// The number of nodes in this process.
    nodes: usize,
}

/// The response of a process that cannot serve requests.
#[derive(Serialize, ToSchema)]
pub struct NotReady {
    /// Always `false`.
    ready: bool,
    /// Why the process is not ready, as a sentence.
    reason: String,
    /// How to fix it.
    remedy: Option<String>,
    /// The reason as a machine-readable code; `null` if it has none.
    code: Option<TroubleCode>,
}

/// Check that the process is ready
///
/// It is ready when each of its nodes has a leader and a quorum, and no other problem prevents it from serving. After its start,
/// a node must also have received its vote and its copies of texts, so that the next machine can be replaced. The same
/// holds for each kept room. A relay without nodes is always ready.
#[utoipa::path(
    get, path = "/readyz", tag = "server", operation_id = "ready",
    responses((status = 200, body = Ready), (status = 503, body = NotReady)),
)]
pub async fn ready(
    State(state): State<Shared>,
    headers: HeaderMap,
) -> Result<Json<Ready>, (StatusCode, Json<NotReady>)> {
    for node in &state.nodes {
        check(node, &state).await.map_err(|why| (StatusCode::SERVICE_UNAVAILABLE, Json(why)))?;
    }
    if let Some(worst) = state.rooms.as_ref().and_then(|rooms| rooms.read(Rooms::unready)) {
        let audience = Audience::of(Operator::check(&state, &headers).is_ok());
        let problem = room_problems::describe(&state, &worst, 1, audience);
        let code = (worst.0 == Trouble::Copying).then_some(TroubleCode::CatchingUp);
        let why = NotReady { ready: false, reason: problem.message, remedy: problem.remedy, code };
        return Err((StatusCode::SERVICE_UNAVAILABLE, Json(why)));
    }
    Ok(Json(Ready { ready: true, nodes: state.nodes.len() }))
}

async fn check(node: &NodeHandle, state: &Shared) -> Result<(), NotReady> {
    let not_ready = |reason, remedy, code| Err(NotReady { ready: false, reason, remedy, code });
    let mut view = match tokio::time::timeout(node.timeout_scale.of(ANSWER_TIMEOUT), node.cluster()).await {
        Ok(Ok(view)) => view,
        // The message says why the node has stopped, and what to do.
        Ok(Err(error)) if node.has_ended() => return not_ready(error.message, None, None),
        _ => return not_ready("a node of this process does not answer".to_owned(), None, None),
    };
    state.hub.iter().for_each(|hub| relays::explain(&mut view, hub, &state.room));
    if !view.quorum.healthy || view.trouble_code.is_some_and(TroubleCode::is_unready) {
        let reason = view.trouble.unwrap_or_else(|| "there is no leader, or no majority".to_owned());
        return not_ready(reason, view.remedy, view.trouble_code);
    }
    let Some(joining) = node.measures().await.and_then(|measures| measures.joining) else { return Ok(()) };
    not_ready(joining.to_string(), Some(WHILE_JOINING.to_owned()), Some(TroubleCode::CatchingUp))
}
