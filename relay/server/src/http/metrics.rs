//! Prometheus metrics of the relay and this process's nodes. They contain no names or keys, and the id of a room only while it is in trouble.

use super::Shared;
use super::access::MetricsReader;
use super::health::ANSWER_TIMEOUT;
use super::query::NoParameters;
use super::room_problems::{self, Audience};
use crate::driver::{Measured, NodeHandle};
use crate::quotas;
use crate::service::row_table_bytes;
use api::ErrorResponse;
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use base::histogram::Histogram;
use futures_util::future::join_all;
use relay::broker::{MeshStatus, RelayState, Traffic};
use rooms::{Judgement, Trouble};
use serde_json::json;
use tokio::time::timeout;

const OF_THE_PROGRAM: [Metric<()>; 1] =
    [gauge("build_info", "1, with the version of the program.", |()| true.into())];

const OF_THE_LIMITS: [Metric<()>; 4] = [
    gauge("row_word_tables_bytes", "Memory of the word tables of rows.", |()| row_table_bytes().into()),
    counter("http_connections_evicted_total", "Idle connections that were closed to admit others.", |()| {
        quotas::CONNECTIONS.count().into()
    }),
    counter(
        "http_watches_refused_total",
        "Watches that were refused or ended because of a shared limit.",
        |()| quotas::WATCHES.count().into(),
    ),
    counter(
        "http_uploads_refused_total",
        "Uploads that were refused because too many were unfinished.",
        |()| quotas::UPLOADS.count().into(),
    ),
];

const OF_THE_RELAY: [Metric<Traffic>; 5] = [
    gauge("relay_rooms", "Rooms that have a cluster or a connected member.", |of| of.rooms.into()),
    gauge("relay_connections", "Members that are connected.", |of| of.connections.into()),
    counter("relay_forwarded_bytes_total", "Bytes of the frames passed to members of this relay.", |of| {
        of.forwarded_bytes.into()
    }),
    counter("relay_dropped_frames_total", "Bulk frames dropped because their reader was too slow.", |of| {
        of.dropped_frames.into()
    }),
    counter("relay_slow_readers_total", "Members that were cut off because they read too slowly.", |of| {
        of.slow_readers.into()
    }),
];

const OF_THE_MESH: [Metric<MeshStatus>; 3] = [
    gauge("relays_known", "Relays of this cluster, including this one.", |of| {
        (of.relays.len() as u64).into()
    }),
    gauge("relays_linked", "Relays that carry frames for this one, including itself.", |of| {
        let linked =
            of.relays.iter().filter(|relay| matches!(relay.state, RelayState::Here | RelayState::Linked));
        (linked.count() as u64).into()
    }),
    gauge("relays_with_other_cluster", "Relays that have another cluster in the main room.", |of| {
        (of.relays.iter().filter(|relay| relay.rival.is_some()).count() as u64).into()
    }),
];

const OF_THE_KEPT_ROOMS: [Metric<Judgement>; 2] = [
    gauge("kept_rooms", "Rooms that the relays keep.", |of| (of.rooms as u64).into()),
    gauge("kept_rooms_in_trouble", "Kept rooms that lack a copy or a part of a text.", |of| {
        (of.troubles.len() as u64).into()
    }),
];

const OF_THE_WORST_ROOM: [Metric<Judgement>; 1] = [gauge(
    "kept_room_trouble",
    "1 while a kept room is in trouble, labelled with the worst room and its code.",
    |of| {
        let Some((trouble, room)) = of.troubles.first() else { return Value::None };
        let code = match trouble {
            Trouble::TextsLost => "texts_lost",
            Trouble::Failed { .. } => "node_stopped",
            Trouble::TextsUnavailable => "texts_unavailable",
            Trouble::Stalled => "stalled",
            Trouble::OneVoter => "one_voter",
            Trouble::Copying => "copying",
        };
        Value::Labelled(format!("room=\"{room}\",code=\"{code}\""))
    },
)];

const OF_ALL_NODES: [Metric<Option<Measured>>; 1] =
    [gauge("node_up", "1 while the node runs and answers.", |of| of.is_some().into())];

const OF_A_NODE: [Metric<Measured>; 26] = [
    gauge("raft_has_leader", "1 while the node knows who leads.", |of| of.node.has_leader.into()),
    gauge("raft_is_leader", "1 while the node leads.", |of| of.node.is_leader.into()),
    counter("raft_leader_changes_total", "Leader changes that the node has seen.", |of| {
        of.node.leader_changes.into()
    }),
    counter("raft_proposals_committed_total", "Committed log entries.", |of| of.node.committed.into()),
    counter("raft_proposals_applied_total", "Log entries that the node has applied.", |of| {
        of.node.applied.into()
    }),
    counter(
        "raft_proposals_failed_total",
        "Proposals that the node gave up on before they were committed.",
        |of| of.node.failed.into(),
    ),
    gauge("raft_proposals_pending", "Proposals that are not yet committed.", |of| of.node.pending.into()),
    histogram("disk_sync_duration_seconds", "How long writes to the log take, with their sync.", |of| {
        Value::Times(&of.syncs)
    }),
    histogram("peer_round_trip_seconds", "How long voters take to answer this node while it leads.", |of| {
        Value::Times(&of.node.round_trips)
    }),
    gauge("voters", "Members that vote.", |of| of.node.quorum.voters.into()),
    gauge("voters_online", "Voters that are connected.", |of| of.node.quorum.online.into()),
    gauge("failure_tolerance", "Voters that can fail without a loss of quorum or data.", |of| {
        of.node.quorum.can_lose.into()
    }),
    gauge("machine_failure_tolerance", "Machines that can fail without a loss of quorum or data.", |of| {
        of.node.quorum.machines_can_lose.into()
    }),
    gauge("servers_offline", "Offline non-voting servers seen within the last hour.", |of| {
        of.node.servers_offline.into()
    }),
    gauge("members_quarantined", "Members that counted wrong and get no tasks.", |of| {
        of.node.quarantined.into()
    }),
    gauge("members_lost_entries", "Members that lost log entries within the last day.", |of| {
        of.node.lost_entries.into()
    }),
    gauge("trouble", "1 while the node has a problem, labelled with its code.", |of| {
        // A JSON string has the quotes that a label needs.
        of.node.trouble.map_or(Value::None, |trouble| Value::Labelled(format!("code={}", json!(trouble))))
    }),
    gauge("clock_difference_seconds", "How far the clock of some member is from most others.", |of| {
        of.node.clock_difference.into()
    }),
    gauge("store_bytes", "Texts, results and partials that the node stores.", |of| {
        of.node.store_bytes.into()
    }),
    gauge("store_room_bytes", "Remaining capacity, given the store's limit and disk.", |of| {
        of.room.map_or(Value::None, Value::from)
    }),
    gauge("blocks_lacking_copies", "Parts of texts and results that have too few copies.", |of| {
        of.node.safety.blocks_lacking_copies().into()
    }),
    gauge("texts_lost", "Texts with parts that no member has.", |of| of.node.texts_lost.into()),
    gauge("texts_unavailable", "Texts with parts that are only on offline members.", |of| {
        of.node.texts_unavailable.into()
    }),
    counter("blocks_damaged_total", "Stored blocks that were found damaged.", |of| {
        of.node.store.damaged.into()
    }),
    counter("blocks_repaired_total", "Damaged blocks that were repaired.", |of| {
        of.node.store.repaired.into()
    }),
    counter("blocks_scrubbed_total", "Blocks verified by background scrubbing.", |of| {
        of.node.store.scrubbed.into()
    }),
];

/// Get metrics for Prometheus
///
/// Nodes are numbered from 1, like their folders. If the room has a secret, send the member token or the metrics token.
#[utoipa::path(
    get, path = "/metrics", tag = "server", operation_id = "measure",
    responses(
        (status = 200, body = String, content_type = "text/plain"),
        (status = 400, body = ErrorResponse, description = "`bad_request`: there are no parameters"),
        (status = 401, body = ErrorResponse, description = "`secret_needed`"),
        (status = 403, body = ErrorResponse, description = "`wrong_secret`"),
    ),
)]
pub async fn show(State(state): State<Shared>, reader: MetricsReader, _: NoParameters) -> Response {
    let measure = async |node: &NodeHandle| {
        timeout(node.timeout_scale.of(ANSWER_TIMEOUT), node.measure()).await.ok().flatten()
    };
    let mut measured = join_all(state.nodes.iter().map(measure)).await;
    let rooms: Vec<_> =
        state.rooms.iter().map(|rooms| (String::new(), Judgement::clone(&rooms.judgement()))).collect();
    // The alerts about a node's figures then cover the kept rooms, too.
    for (Measured { node, .. }, (_, kept)) in measured.iter_mut().flatten().zip(rooms.iter().cycle()) {
        room_problems::of_all(&state, &mut node.quorum, Audience::Others);
        node.texts_lost += kept.texts_lost;
        node.texts_unavailable += kept.texts_unavailable;
    }

    let numbers = (1..=measured.len()).map(|number| format!("node=\"{number}\""));
    let nodes: Vec<(String, Option<Measured>)> = numbers.zip(measured).collect();
    let mut text = String::new();
    let version = format!("version=\"{}\"", env!("CARGO_PKG_VERSION"));
    write(&mut text, &OF_THE_PROGRAM, &[(version, ())]);
    write(&mut text, &OF_THE_LIMITS, &[(String::new(), ())]);
    let relay: Vec<_> = state.hub.iter().map(|hub| (String::new(), hub.traffic())).collect();
    write(&mut text, &OF_THE_RELAY, &relay);
    let mesh: Vec<_> = state.hub.iter().map(|hub| (String::new(), hub.mesh_status(&state.room))).collect();
    write(&mut text, &OF_THE_MESH, &mesh);
    write(&mut text, &OF_THE_KEPT_ROOMS, &rooms);
    if reader.is_operator {
        write(&mut text, &OF_THE_WORST_ROOM, &rooms);
    }
    write(&mut text, &OF_ALL_NODES, &nodes);
    let running: Vec<_> = nodes.into_iter().filter_map(|(labels, node)| Some((labels, node?))).collect();
    write(&mut text, &OF_A_NODE, &running);
    ([(CONTENT_TYPE, TEXT_FORMAT)], text).into_response()
}

/// Prometheus' text exposition format.
const TEXT_FORMAT: &str = "text/plain; version=0.0.4; charset=utf-8";

const PREFIX: &str = "wordraft";

/// A metric, and how to read it from a `T`.
struct Metric<T> {
    name: &'static str,
    kind: &'static str,
    help: &'static str,
    value: fn(&T) -> Value<'_>,
}

enum Value<'a> {
    Number(u64),
    /// No sample.
    None,
    /// The value 1 with a label: `name="value"`.
    Labelled(String),
    Times(&'a Histogram),
}

impl<N: Into<u64>> From<N> for Value<'_> {
    fn from(number: N) -> Self {
        Value::Number(number.into())
    }
}

const fn gauge<T>(name: &'static str, help: &'static str, value: fn(&T) -> Value<'_>) -> Metric<T> {
    Metric { name, kind: "gauge", help, value }
}

/// Its name ends in `_total`.
const fn counter<T>(name: &'static str, help: &'static str, value: fn(&T) -> Value<'_>) -> Metric<T> {
    Metric { name, kind: "counter", help, value }
}

const fn histogram<T>(name: &'static str, help: &'static str, value: fn(&T) -> Value<'_>) -> Metric<T> {
    Metric { name, kind: "histogram", help, value }
}

/// Writes each metric with one sample for each item of `all`. An item's label is empty or `name="value"`.
fn write<T>(text: &mut String, metrics: &[Metric<T>], all: &[(String, T)]) {
    for Metric { name, kind, help, value } in metrics.iter().filter(|_| !all.is_empty()) {
        *text += &format!("# HELP {PREFIX}_{name} {help}\n");
        *text += &format!("# TYPE {PREFIX}_{name} {kind}\n");
        for (labels, of) in all {
            sample(text, name, labels, value(of));
        }
    }
}

fn sample(text: &mut String, name: &str, labels: &str, value: Value<'_>) {
    let mut number = |suffix: &str, more: &str, value: &dyn std::fmt::Display| {
        let labels = match (labels, more) {
            ("", "") => String::new(),
            ("", one) | (one, "") => format!("{{{one}}}"),
            (one, other) => format!("{{{one},{other}}}"),
        };
        *text += &format!("{PREFIX}_{name}{suffix}{labels} {value}\n");
    };
    match value {
        Value::Number(value) => number("", "", &value),
        Value::None => {}
        Value::Labelled(label) => number("", &label, &1),
        Value::Times(times) => {
            for (bound, count) in times.up_to() {
                number("_bucket", &format!("le=\"{}\"", bound.as_secs_f64()), &count);
            }
            number("_bucket", "le=\"+Inf\"", &times.count());
            number("_sum", "", &times.sum().as_secs_f64());
            number("_count", "", &times.count());
        }
    }
}
