//! The relays of a cluster: their state, what is wrong with them, and removing one.

use super::Shared;
use super::access::{Id, Permit};
use super::error::{ApiError, ApiResult};
use super::query::NoParameters;
use axum::extract::State;
use axum::http::StatusCode;
use base::ids::RelayId;
use node::api::{Problem, ProblemCode};
use relay::broker::{MeshStatus, RelayState, RelayStatus};

/// Remove a relay that will not return
///
/// Only in the relays' main room. The others do this themselves after seven days, or when a new relay has its address.
#[utoipa::path(
    delete, path = "/cluster/relays/{relay}", tag = "cluster", operation_id = "remove_relay",
    params(("relay" = RelayId, Path, description = "The relay's id")),
    responses(
        (status = 204, description = "The relay was removed"),
        (status = 409, description = "`conflict`: it is running, or most relays are away"),
    ),
)]
pub async fn remove(
    Permit(room): Permit,
    Id(relay): Id<RelayId>,
    _: NoParameters,
    State(state): State<Shared>,
) -> ApiResult<StatusCode> {
    // An invitation is for one room, and relays serve all.
    if room != state.room {
        let message = format!("relays are managed in the main room, {}", state.room);
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not_permitted", message));
    }
    let hub =
        state.hub.as_ref().filter(|hub| hub.mesh_status(&room).relays.iter().any(|it| it.relay == relay));
    let hub = hub.ok_or_else(|| ApiError::not_found(format!("this server knows no relay {relay}")))?;
    let relays = hub.mesh_status(&room).relays;
    if relays.iter().filter(is_away).count() > relays.len() / 2 {
        let message = "most relays are away, and may be deciding without this one";
        return Err(ApiError::new(StatusCode::CONFLICT, "conflict", message)
            .hint("ask another relay, or use `wordraft recover` if they are lost for good"));
    }
    if hub.remove_relay(relay) {
        return Ok(StatusCode::NO_CONTENT);
    }
    Err(ApiError::new(StatusCode::CONFLICT, "conflict", "that relay is running").hint("stop it first"))
}

fn is_away(relay: &&RelayStatus) -> bool {
    matches!(relay.state, RelayState::Away(_))
}

/// `is_founded`: the room has a cluster.
pub fn problems(status: &MeshStatus, is_founded: bool) -> Vec<Problem> {
    let problem = |code, message: String, remedy: &str| Problem {
        code,
        member: None,
        message,
        remedy: Some(remedy.to_owned()),
    };
    let name = |relay: &RelayStatus| relay.address.clone().unwrap_or_else(|| relay.relay.to_string());
    let mut problems = Vec::new();
    for relay in &status.relays {
        if let RelayState::OtherCluster(cluster) = relay.state {
            let message = format!("The relay {} has another cluster in this room, {cluster}.", name(relay));
            let remedy = "Both are intact, and exchange nothing. Back up the one to give up, and start its relays with empty folders.";
            problems.push(problem(ProblemCode::TwoClusters, message, remedy));
        }
    }
    let away: Vec<String> = status.relays.iter().filter(is_away).map(name).collect();
    if !status.can_decide {
        let mut missing: Vec<String> = away.iter().chain(&status.unreached).cloned().collect();
        missing.sort();
        missing.dedup();
        let missing =
            if missing.is_empty() { "the relays in another's --join".to_owned() } else { missing.join(", ") };
        let what = if is_founded { "new room" } else { "cluster" };
        let message = format!("No {what} can be founded yet: this relay waits for {missing}.");
        let remedy = "Start the other relays. If they are running, the log of this one says why it cannot link to them.";
        problems.push(problem(ProblemCode::FoundingWaits, message, remedy));
    }
    let message = match away.as_slice() {
        [] => return problems,
        [one] => format!("The relay {one} is away."),
        all if all.len() + 1 == status.relays.len() => {
            format!("This relay is linked to none of {} others.", all.len())
        }
        several => format!("The relays {} are away.", several.join(", ")),
    };
    let remedy =
        "Start it, or check the network. If a relay will not return, use `wordraft relays remove ADDRESS`.";
    problems.push(problem(ProblemCode::RelayAway, message, remedy));
    problems
}
