//! Whether each machine may be stopped or wiped now. This gathers the facts; [`node::safety`] judges them.

use super::Shared;
use super::access::Access;
use super::error::{ApiError, ApiResult};
use super::query::NoParameters;
use super::room_problems::Audience;
use crate::api::{MachineList, MachineSafety};
use api::code;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use base::ids::{Kind, NodeId, RelayId};
use node::api::{ClusterView, MemberAnswer, MemberView};
use node::safety::{Outage, RelayFacts};
use relay::broker::RelayStatus;
use std::collections::{BTreeMap, BTreeSet};

/// Show which machines may be stopped or wiped now
///
/// Each answer holds for one machine, if no other is stopped at the same time. It takes up to two seconds if a member does not answer.
#[utoipa::path(
    get, path = "/cluster/safety", tag = "cluster", operation_id = "show_safety",
    responses((status = 200, body = MachineList)),
)]
pub async fn show(
    access: Access,
    State(state): State<Shared>,
    _: NoParameters,
) -> ApiResult<Json<MachineList>> {
    let answers = access.node.ask_members().await?;
    let view = access.node.cluster().await?;
    let Some(measures) = access.node.measures().await.filter(|_| view.leader.is_some()) else {
        let message = "the cluster has no leader, so no machine may be stopped";
        return Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, code::NO_QUORUM, message)
            .hint("`wordraft status` says why"));
    };
    let relays: Vec<RelayStatus> =
        state.hub.iter().flat_map(|hub| hub.mesh_status(&access.room).relays).collect();
    let details = |relay: &RelayStatus| state.mesh.as_ref()?.details(relay.relay);
    let mut machines = machines(&view, &relays, |relay| Some(details(relay)?.machine));
    let uses_authority = state.mesh.as_ref().is_some_and(|mesh| mesh.uses_authority());
    // A dead link takes seconds to time out, so a relay counts only if a node on its machine has answered.
    let is_silent = |machine: &&MachineSafety| {
        let answered = |node: &NodeId| silent(&view, &answers).all(|silent| silent != *node);
        !machine.members.iter().any(answered)
    };
    let silent_relays: Vec<RelayId> =
        machines.iter().filter(is_silent).flat_map(|machine| machine.relays.clone()).collect();
    for machine in &mut machines {
        let facts = |relay: &RelayStatus| {
            let is_affected = machine.relays.contains(&relay.relay);
            // If a relay does not say, assume the worse.
            let has_authority = details(relay).map_or(uses_authority && is_affected, |it| it.has_authority);
            RelayFacts {
                is_affected,
                votes: relay.votes,
                has_authority,
                has_other_cluster: relay.rival.is_some(),
            }
        };
        let relays: Vec<RelayFacts> = relays.iter().map(facts).collect();
        let lost: BTreeSet<NodeId> = machine.members.iter().copied().chain(silent(&view, &answers)).collect();
        let against =
            |outage| measures.safety.risks(outage, &lost, &relays).iter().map(ToString::to_string).collect();
        (machine.against_stop, machine.against_wipe) = (against(Outage::Stop), against(Outage::Wipe));
        let of_rooms = |outage| of_kept_rooms(&state, &access, outage, &machine.relays, &silent_relays);
        machine.against_stop.extend(of_rooms(Outage::Stop));
        machine.against_wipe.extend(of_rooms(Outage::Wipe));
        (machine.may_stop, machine.may_wipe) =
            (machine.against_stop.is_empty(), machine.against_wipe.is_empty());
    }
    Ok(Json(MachineList { machines }))
}

/// Names the first kept room that speaks against the outage.
fn of_kept_rooms(
    state: &Shared,
    access: &Access,
    outage: Outage,
    affected: &[RelayId],
    silent: &[RelayId],
) -> Option<String> {
    let risks = state.rooms.as_ref()?.read(|rooms| rooms.risks(outage, affected, silent));
    let (risk, room) = risks.first()?;
    Some(format!("In {}: {risk}", Audience::of(access.is_operator).name(room, risks.len())))
}

/// Members that seem to be connected, but have not answered: their machine may have lost its power a moment ago.
fn silent<'a>(view: &'a ClusterView, answers: &'a [MemberAnswer]) -> impl Iterator<Item = NodeId> + 'a {
    view.members
        .iter()
        .map(|member| member.node)
        .filter(|node| answers.iter().all(|answer| answer.node != *node))
}

/// Groups servers and relays by their machines. One that does not say where it runs is a machine by itself.
fn machines(
    view: &ClusterView,
    relays: &[RelayStatus],
    machine_of: impl Fn(&RelayStatus) -> Option<u64>,
) -> Vec<MachineSafety> {
    let mut machines: BTreeMap<String, MachineSafety> = BTreeMap::new();
    let new =
        |machine: &Option<String>| MachineSafety { machine: machine.clone(), ..MachineSafety::default() };
    let servers = || view.members.iter().filter(|member| member.kind == Kind::Server);
    for MemberView { node, machine, .. } in servers() {
        let key = machine.clone().unwrap_or_else(|| node.to_string());
        machines.entry(key).or_insert_with(|| new(machine)).members.push(*node);
    }
    for relay in relays {
        // Relays that are away do not say, but their nodes have their address.
        let of_node = || servers().find(|it| it.http.is_some() && it.http == relay.address)?.machine.clone();
        let machine = machine_of(relay).map(|domain| format!("{domain:016x}")).or_else(of_node);
        let key = machine.clone().unwrap_or_else(|| relay.relay.to_string());
        machines.entry(key).or_insert_with(|| new(&machine)).relays.push(relay.relay);
    }
    machines.into_values().collect()
}
