//! Routes that revoke invitations, and the end of the requests that are still open with them.

use super::access::{Access, Id, Permit, validity};
use super::body::{Buffered, json};
use super::error::{ApiError, ApiResult};
use super::query::NoParameters;
use super::{AppState, Shared};
use api::{GuestList, LinkHolder, MemberLink, Revocation};
use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use base::ids::{NodeId, RoomName};
use base::limits;
use node::wire::invitation::{Credential, Denial, Invitation};
use node::wire::lineage::{LinkId, Validity};
use node::wire::minute::Minute;
use relay::broker::RoomLinks;
use relay::broker::hub::{Hub, NotRevoked, RevokedLinks};
use relay::os;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// Timers stand still while the machine is suspended, so the wait for an expiry looks at the calendar this often.
const CALENDAR_INTERVAL: Duration = Duration::from_secs(10);

/// Why a link no longer works.
#[derive(Clone, Copy, Debug)]
pub(crate) enum LinkEnd {
    Expired(Minute),
    Revoked,
}

impl LinkEnd {
    /// Waits until the link ends. The secret, which has no [`Validity`], never does.
    pub async fn wait_for(link: Option<Validity>, revoked: RevokedLinks) -> LinkEnd {
        let Some(link) = link else { return pending().await };
        tokio::select! {
            () = revoked.until_revoked(link.lineage) => LinkEnd::Revoked,
            until = expiry(link.until) => LinkEnd::Expired(until),
        }
    }

    /// The reason in the last event of a watch.
    pub fn reason(self) -> &'static str {
        match self {
            LinkEnd::Expired(_) => "link_expired",
            LinkEnd::Revoked => "link_revoked",
        }
    }
}

async fn expiry(until: Option<Minute>) -> Minute {
    let Some(until) = until else { return pending().await };
    while os::now() < until.time() {
        sleep(until.time().since(os::now()).min(CALENDAR_INTERVAL)).await;
    }
    until
}

impl From<LinkEnd> for ApiError {
    fn from(end: LinkEnd) -> ApiError {
        let (code, message) = match end {
            LinkEnd::Expired(until) => ("expired", format!("this link expired on {}", until.in_words())),
            LinkEnd::Revoked => ("revoked", "a manager of this room has revoked this link".to_owned()),
        };
        ApiError::new(StatusCode::FORBIDDEN, code, message).hint("ask the person who sent it for a new one")
    }
}

impl From<NotRevoked> for ApiError {
    fn from(error: NotRevoked) -> ApiError {
        match error {
            NotRevoked::TooMany => {
                let message = format!("this room has {} revoked links already", limits::REVOKED_LINKS_MAX);
                ApiError::conflict(message).hint("revoke all links by starting the relay with --new-secret")
            }
            NotRevoked::Unsaved => {
                let message =
                    "the relay cannot save the revocation, so the link may work again after a restart";
                ApiError::new(StatusCode::INSUFFICIENT_STORAGE, "storage_full", message)
                    .hint("see the relay's log, and try again")
            }
        }
    }
}

impl AppState {
    /// A relay knows the revoked links itself, and a server hears of them from its relay.
    pub(crate) fn revoked_links(&self) -> RevokedLinks {
        match (&self.hub, self.nodes.first()) {
            (Some(hub), _) => hub.revoked_links(),
            (None, Some(node)) => node.revoked_links(),
            (None, None) => RevokedLinks::default(),
        }
    }
}

fn hub(state: &AppState) -> ApiResult<&Arc<Hub>> {
    let error = || ApiError::not_found("this server is a node, not a relay").hint("use the link of a relay");
    state.hub.as_ref().ok_or_else(error)
}

/// Revoke an invitation
///
/// All invitations that were derived from it end too, and so do the connections of their holders. This cannot be undone.
#[utoipa::path(
    post, path = "/revocations", tag = "rooms", operation_id = "revoke_invitation", request_body = Revocation,
    responses(
        (status = 204, description = "The invitation no longer works. Relays that are offline learn of this when they return"),
        (status = 409, description = "`conflict`: the room has too many revoked invitations"),
        (status = 413, description = "`too_large`"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn revoke(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<StatusCode> {
    let Revocation { invitation } = json(body, r#"send {"invitation":"read.KEY"}"#)?;
    let hub = hub(&state)?;
    let foreign = || {
        ApiError::not_found("this is no invitation to this room")
            .hint("copy the whole link, and check its room")
    };
    let invitation = Invitation::from_text(&invitation).ok_or_else(foreign)?;
    let token = state.token.as_ref().ok_or_else(foreign)?;

    // Without this check, a manager could revoke the links of another room.
    let link = invitation.validity();
    match token.permission_of(&Credential::Invitation(invitation), &room, os::now()) {
        Ok(_) => hub.revoke(&room, link).await?,
        Err(Denial::Expired(_)) => {}
        Err(Denial::Wrong) => return Err(foreign()),
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Show who else loses access if a member is blocked
///
/// Blocking a member revokes the invitation with which it has joined.
#[utoipa::path(
    get, path = "/cluster/members/{node}/link", tag = "cluster", operation_id = "show_member_link",
    params(("node" = NodeId, Path, description = "The member's id")),
    responses((status = 200, body = MemberLink)),
)]
pub async fn show_link(
    access: Access,
    Id(node): Id<NodeId>,
    _: NoParameters,
    State(state): State<Shared>,
    headers: HeaderMap,
) -> ApiResult<Json<MemberLink>> {
    let own = validity(&headers).map(|own| own.lineage).unwrap_or_default();
    let link = hub(&state)?.with_broker(|broker| {
        let links = broker.links(&access.room)?;
        let ids: Vec<LinkId> = links.links_of(node).iter().map(|link| link.id).collect();
        let holders: Vec<NodeId> = ids.iter().flat_map(|id| links.holders(*id)).collect();

        let mut shared_with = guests_in(links);
        shared_with.retain(|guest| guest.node != node && holders.contains(&guest.node));
        let ends_own_link = ids.iter().any(|id| own.contains(*id));
        Some(MemberLink { invited: !ids.is_empty(), shared_with, ends_own_link })
    });
    Ok(Json(link.unwrap_or_default()))
}

fn guests_in(links: &RoomLinks) -> Vec<LinkHolder> {
    let mut guests =
        Vec::from_iter(links.guests().map(|(node, name)| LinkHolder { node, name: name.to_owned() }));
    guests.sort_by(|a, b| a.name.cmp(&b.name));
    guests
}

/// List those who have joined by invitation
///
/// A tab that is closed soon leaves the cluster, but its link still works. To revoke that, block the guest like a member.
#[utoipa::path(
    get, path = "/cluster/guests", tag = "cluster", operation_id = "list_guests",
    responses((status = 200, body = GuestList)),
)]
pub async fn list_guests(
    Permit(room): Permit,
    _: NoParameters,
    State(state): State<Shared>,
) -> ApiResult<Json<GuestList>> {
    let guests = hub(&state)?.with_broker(|broker| broker.links(&room).map(guests_in));
    Ok(Json(GuestList { guests: guests.unwrap_or_default() }))
}

/// The invitations with which a member has joined, except those that are revoked.
pub(super) fn links_of(hub: &Arc<Hub>, room: &RoomName, node: NodeId) -> Vec<Validity> {
    hub.with_broker(|broker| broker.links(room).map(|links| links.links_of(node))).unwrap_or_default()
}

/// Revokes the invitations with which a member has joined.
pub(super) async fn revoke_links_of(hub: &Arc<Hub>, room: &RoomName, node: NodeId) -> ApiResult<()> {
    for link in links_of(hub, room, node) {
        hub.revoke(room, link).await?;
    }
    Ok(())
}
