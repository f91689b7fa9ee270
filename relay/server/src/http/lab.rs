//! Routes for the lab's view of the live room, on a relay started with `--chaos`.
//!
//! Besides the room's links, they accept two tokens that open nothing else: [`LabToken`].

use super::access::{self, Permit};
use super::body::{Buffered, json};
use super::client::Client;
use super::description::Binary;
use super::error::{ApiError, ApiResult};
use super::faults::chaos;
use super::query::{NoParameters, Query};
use super::{AppState, Shared};
use crate::driver::NodeHandle;
use axum::body::Bytes;
use axum::extract::{FromRequestParts, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::{MethodRouter, get};
use base::ids::NodeId;
use base::limits;
use node::api::{Consistency, KeyQuery, KeyView, MemberView, RoleView};
use node::state_machine::{Condition, MemberPolicy};
use node::wire::identity::RoomToken;
use node::wire::invitation::{Credential, Permission};
use node::wire::session::Eligibility;
use relay::broker::capture::Capture;
use relay::broker::timed_faults::SECONDS_MAX;
use serde::Deserialize;
use std::time::Duration;
use trace::room::{Effect, Incident, Report, RoomMember};
use utoipa::{IntoParams, ToSchema};

const REFUSED: &str = "`no_chaos`: only a relay with `--chaos` has a lab for its room; `wrong_secret`, `not_permitted`, `only_watches` or \
                       `expired`; `wrong_origin`";

/// Follows `/r/ROOM` in the address of a lab that runs outside a member's page.
pub(super) const STANDALONE: &str = "/lab/standalone";

/// More rows would not fit a screen. Voters come first.
const MEMBERS_MAX: usize = 12;
const ANSWERS_MAX: u8 = 9;

/// Longer than a class.
const PREDICTION_TTL: Duration = Duration::from_secs(4 * 60 * 60);

/// The permissions in the lab. Their tokens are derived from the room's, and reveal nothing about it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LabToken {
    /// Watches, and predicts.
    Student,
    /// Also injects faults, and lets the class vote.
    Teacher,
}

impl LabToken {
    fn check_teacher(self) -> ApiResult<()> {
        let refusal = || access::not_permitted("this link is for students: it only watches and predicts");
        (self == LabToken::Teacher).then_some(()).ok_or_else(refusal)
    }

    pub fn of(self, room_token: &RoomToken) -> RoomToken {
        let role = if self == LabToken::Student { "student" } else { "teacher" };
        RoomToken::member(&format!("lab/{role}/{}", room_token.to_text()))
    }
}

/// The link that shows the live room, made from the room's own.
pub fn teachers_link(link: &str, room_token: Option<&RoomToken>) -> String {
    let token = room_token.map(|token| format!("{}/", LabToken::Teacher.of(token).to_text()));
    format!("{}{STANDALONE}#{}room", link.split('#').next().unwrap_or_default(), token.unwrap_or_default())
}

/// Answers with the name of the room that the lab can show, or with nothing. Asking the room itself would put a refusal into the
/// browser's console on most relays.
pub(super) fn shown_room(state: &AppState) -> MethodRouter {
    let room = state.chaos.as_ref().map(|_| state.room.to_string()).unwrap_or_default();
    get(move || std::future::ready(room))
}

fn is_contributor(state: &Shared, headers: &HeaderMap) -> bool {
    state.token.is_some() && access::shown(headers).is_ok_and(|it| it.permission() < Permission::Manage)
}

impl FromRequestParts<Shared> for LabToken {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &Shared) -> ApiResult<LabToken> {
        if access::path_parameter::<String>(parts, 0).await? != state.room.as_str() {
            return Err(ApiError::not_found(format!("the lab shows only the room \"{}\"", state.room)));
        }
        if let (Some(token), Ok(Credential::Member(shown))) = (&state.token, access::shown(&parts.headers))
            && let Some(found) =
                [LabToken::Student, LabToken::Teacher].into_iter().find(|it| it.of(token).admits(&shown))
        {
            return Ok(found);
        }
        Permit::from_request_parts(parts, state).await?;
        Ok(if is_contributor(state, &parts.headers) { LabToken::Student } else { LabToken::Teacher })
    }
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ShowParameters {
    /// Include all heartbeats of the last minute, instead of the last second's
    #[param(default = false)]
    #[serde(default)]
    replay: bool,
    /// Count the predictions for this lesson, instead of listing messages
    #[param(maximum = 255)]
    lesson: Option<u8>,
    /// Include who caused each fault, and when members were away or frozen
    #[param(default = false)]
    #[serde(default)]
    incidents: bool,
}

/// Show the room to the lab's page
///
/// The last minute of Raft's messages, without keys or values. The format is internal to the page, and may change. The lab's
/// tokens are accepted too.
#[utoipa::path(
    get, path = "/lab", tag = "cluster", operation_id = "show_lab",
    params(ShowParameters),
    responses((status = 200, body = Binary, content_type = "application/octet-stream"), (status = 403, description = REFUSED)),
)]
pub async fn show(
    token: LabToken,
    Query(ShowParameters { replay, lesson, incidents: with_incidents }): Query<ShowParameters>,
    headers: HeaderMap,
    State(state): State<Shared>,
) -> ApiResult<impl IntoResponse> {
    let chaos = chaos(&state)?;
    // The students' token would outlast a contributor's link.
    let room_token = state.token.as_ref().filter(|_| !is_contributor(&state, &headers));
    let student_token = room_token.map(|token| LabToken::Student.of(token).to_text());
    let mut report = Report { may_break: token == LabToken::Teacher, student_token, ..Report::default() };
    let mut incidents = Vec::new();
    match (access::node(&state).await, lesson) {
        (None, _) => {}
        (Some(node), Some(lesson)) => {
            let keys = predictions(&node, lesson).await?;
            let count = |answer: u8| {
                keys.iter().filter(|key| key.value.as_deref() == Some(&[b'0' + answer])).count() as u32
            };
            report.predictions = (1..=ANSWERS_MAX).map(count).collect();
        }
        (Some(node), None) => {
            let members = class(&state, &node).await?;
            incidents = add_capture(&mut report, &members, &mut chaos.capture(), replay);
        }
    }
    let bytes = if with_incidents { report.encode_with(&incidents) } else { report.encode() };
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], bytes))
}

/// The members, without the relay's observer.
async fn class(state: &Shared, node: &NodeHandle) -> ApiResult<Vec<MemberView>> {
    let mut view = node.cluster().await?;
    view.members.retain(|member| !state.nodes.is_empty() || member.node != node.id());
    Ok(view.members)
}

fn votes(member: &MemberView) -> bool {
    matches!(member.role, RoleView::Leader | RoleView::Candidate | RoleView::Follower)
}

fn add_capture(
    report: &mut Report,
    members: &[MemberView],
    capture: &mut Capture,
    is_replay: bool,
) -> Vec<Incident> {
    let mut incidents = capture.incidents();
    (report.now, report.faults) =
        (capture.now(), incidents.iter().filter_map(trace::room::TimedFault::of).collect());
    report.members = members
        .iter()
        .map(|it| RoomMember { votes: votes(it), node: it.node, name: it.name.clone() })
        .collect();
    let departed = capture.departed(&report.members);
    // A member that has lost its vote through a fault stays in view.
    report
        .members
        .sort_by_key(|member| !member.votes && report.faults.iter().all(|fault| fault.node != member.node));
    report.members.truncate(MEMBERS_MAX);
    let has_fault = |node| incidents.iter().any(|it| it.node == node && it.is_injected_at(report.now));
    report
        .members
        .extend(departed.into_iter().filter(|it| is_replay || has_fault(it.node)).take(MEMBERS_MAX));
    report.members.sort_by(|one, other| one.name.cmp(&other.name));
    let shown: Vec<_> = report.members.iter().map(|member| member.node).collect();
    report.packets = capture.packets(&shown, is_replay);
    // A member that has left this relay may have moved to another.
    let has_moved = |it: &Incident| {
        (it.effect, it.until) == (Effect::Away, u64::MAX)
            && members.iter().any(|member| member.node == it.node && member.online)
    };
    incidents.retain(|it| shown.contains(&it.node) && !has_moved(it));
    incidents
}

/// Let the class vote
///
/// Chooses up to seven connected members as voters, which ends their trial period. The teacher's token of the lab is accepted too.
#[utoipa::path(
    post, path = "/lab/voters", tag = "cluster", operation_id = "choose_voters",
    responses((status = 204), (status = 403, description = REFUSED)),
)]
pub async fn choose_voters(
    token: LabToken,
    _: NoParameters,
    State(state): State<Shared>,
) -> ApiResult<StatusCode> {
    chaos(&state)?;
    token.check_teacher()?;
    let node = access::node(&state).await.ok_or_else(|| access::no_member(&state.room))?;
    let mut members = class(&state, &node).await?;
    // A manager's decision stands, and invited members never vote.
    members.retain(|it| {
        it.online
            && it.policy.is_none_or(|it| it == MemberPolicy::Voter)
            && it.eligibility != Some(Eligibility::Never)
    });
    members.sort_by_key(|member| !votes(member));
    for member in members.iter().take(limits::VOTERS_MAX).filter(|member| member.policy.is_none()) {
        node.set_policy(member.node, Some(MemberPolicy::Voter)).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// A fault of all of one member's links.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TimedFault {
    /// The member's id.
    node: NodeId,
    /// How long the fault lasts. 0 only ends the member's current fault.
    #[schema(maximum = 60)]
    seconds: u8,
    /// The delay of each message. Without it, they are all lost.
    #[schema(maximum = 65_535)]
    delay_millis: Option<u16>,
    /// Halts the member instead. It cannot be combined with `delay_millis`.
    halt: Option<Halt>,
}

/// `frozen`: the member's messages are lost, and those to it wait. `away`: the relay disconnects it, and refuses it meanwhile. `mute`: its
/// messages are lost, and those to it arrive.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Halt {
    Frozen,
    Away,
    Mute,
}

/// Cut off, slow down, freeze or disconnect a member for a while
///
/// Replaces that member's earlier fault from this route, and no other. The lab shows the name in the header `wordraft-client` as its
/// cause. The teacher's token of the lab is accepted too.
#[utoipa::path(
    post, path = "/lab/faults", tag = "cluster", operation_id = "add_timed_fault",
    request_body = TimedFault,
    responses((status = 204), (status = 403, description = REFUSED), (status = 413, description = "`too_large`")),
)]
pub async fn add_fault(
    token: LabToken,
    headers: HeaderMap,
    _: NoParameters,
    State(state): State<Shared>,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<StatusCode> {
    let chaos = chaos(&state)?;
    token.check_teacher()?;
    let TimedFault { node, seconds, delay_millis, halt } =
        json(body, r#"send {"node":"NODE","seconds":10}"#)?;
    if seconds > SECONDS_MAX {
        return Err(ApiError::bad_request(format!("a fault lasts at most {SECONDS_MAX} seconds")));
    }
    let effect = match (halt, delay_millis) {
        (None, None) => Effect::Cut,
        (None, Some(millis)) => Effect::Slow(u64::from(millis) * 1_000),
        (Some(Halt::Frozen), None) => Effect::Frozen,
        (Some(Halt::Away), None) => Effect::Away,
        (Some(Halt::Mute), None) => Effect::Mute,
        (Some(_), Some(_)) => return Err(ApiError::bad_request("a fault has either halt or delay_millis")),
    };
    let by =
        Client::read(&headers, node)?.map_or_else(|| "the teacher".to_owned(), |client| client.author.name);
    tracing::info!(target: super::faults::LOG, %node, seconds, delay_millis, ?halt, by, "timed fault set");
    chaos.capture().set_fault(node, effect, Duration::from_secs(seconds.into()), by);
    Ok(StatusCode::NO_CONTENT)
}

/// A student's answer to the question of a lesson.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Prediction {
    /// The number of the lesson.
    #[schema(minimum = 1, maximum = 9)]
    lesson: u8,
    /// A random number that identifies the student's browser.
    #[schema(maximum = 65_535)]
    student: u16,
    /// The number of the answer.
    #[schema(minimum = 1, maximum = 9)]
    answer: u8,
}

/// Store a student's prediction
///
/// It is kept for four hours as the key `lab/LESSON/STUDENT`. Only a student's first prediction counts. The lab's tokens are
/// accepted too.
#[utoipa::path(
    post, path = "/lab/predictions", tag = "cluster", operation_id = "add_prediction",
    request_body = Prediction,
    responses(
        (status = 204),
        (status = 403, description = REFUSED),
        (status = 409, description = "`conflict`: the lesson has 1,000 predictions"),
        (status = 413, description = "`too_large`"),
    ),
)]
pub async fn add_prediction(
    _: LabToken,
    _: NoParameters,
    State(state): State<Shared>,
    Buffered(body): Buffered<Bytes>,
) -> ApiResult<StatusCode> {
    chaos(&state)?;
    let Prediction { lesson, student, answer } =
        json(body, r#"send {"lesson":1,"student":4711,"answer":2}"#)?;
    if ![lesson, answer].iter().all(|number| (1..=ANSWERS_MAX).contains(number)) {
        let message = format!("lessons and answers have numbers from 1 to {ANSWERS_MAX}");
        return Err(ApiError::bad_request(message));
    }
    let node = access::node(&state).await.ok_or_else(|| access::no_member(&state.room))?;
    if predictions(&node, lesson).await?.len() == limits::KEYS_PAGE_MAX {
        let message = format!("a lesson takes at most {} predictions", limits::KEYS_PAGE_MAX);
        return Err(ApiError::conflict(message).hint("they expire after four hours"));
    }
    let key = format!("{}{student}", prefix(lesson)).parse().expect("it is short, and not empty");
    let _first_counts =
        node.put_key(key, Condition::Absent, answer.to_string().into(), Some(PREDICTION_TTL)).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn predictions(node: &NodeHandle, lesson: u8) -> ApiResult<Vec<KeyView>> {
    let query =
        KeyQuery { prefix: prefix(lesson), after: None, limit: limits::KEYS_PAGE_MAX as u32, values: true };
    Ok(node.keys(query, Consistency::Stale).await?.keys)
}

fn prefix(lesson: u8) -> String {
    format!("lab/{lesson}/")
}
