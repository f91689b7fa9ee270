//! All that the page shows, for view-only pages.

use super::access::{Access, without_passages};
use super::description::Binary;
use super::error::ApiResult;
use super::events::next_event;
use super::query::NoParameters;
use crate::driver::NodeHandle;
use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use futures_util::StreamExt as _;
use futures_util::stream;
use node::api::{Event, stream as frames};
use node::state_machine::Document;
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::broadcast::Receiver;
use tokio::time::timeout;

/// The page treats a longer silence as a lost connection.
const SIGN_OF_LIFE_INTERVAL: Duration = Duration::from_secs(5);

/// The content type of the endless stream for view-only pages.
pub const CONTENT_TYPE: &str = "application/x-wordraft-events";

/// Stream the data of a view-only page
///
/// The format is internal to the page, and may change. Programs should use `/cluster/events`.
#[utoipa::path(
    get, path = "/cluster/live", tag = "cluster", operation_id = "watch_page",
    responses((status = 200, body = Binary, content_type = "application/x-wordraft-events")),
)]
pub async fn watch(access: Access, _: NoParameters) -> ApiResult<Response> {
    let shows_passages = access.may_count();
    let node = access.node;
    // Subscribes before reading the state, so that no event is missed. Duplicates are harmless.
    let events = node.events();
    let documents = node.documents().await?.into_iter().map(|it| Event::DocumentAdded(Box::new(it)));
    let jobs = node.jobs().await?.into_iter().map(|job| Event::Job(Box::new(job)));
    let fields = Event::Fields(node.fields().await?);
    let cluster = Event::Cluster(Box::new(node.cluster().await?));
    let first: Vec<Event> = documents.chain(jobs).chain([fields, cluster]).collect();
    let first = stream::iter(first).map(move |event| frame(Some(event), shows_passages));
    let pieces = first.chain(stream::unfold((node, events, shows_passages), next)).map(Ok::<_, Infallible>);
    Ok(([(header::CONTENT_TYPE, CONTENT_TYPE)], Body::from_stream(pieces)).into_response())
}

/// A node, its events, and whether the client may see passages.
type Watched = (NodeHandle, Receiver<Event>, bool);

/// Ends when the node stops or the page lags behind. The page then reconnects.
async fn next((node, mut events, shows_passages): Watched) -> Option<(Bytes, Watched)> {
    let event = match timeout(SIGN_OF_LIFE_INTERVAL, next_event(&node, &mut events)).await {
        Ok(Err(_) | Ok(Event::Fatal(_))) => return None,
        Ok(Ok(event)) => Some(event),
        Err(_) => None,
    };
    Some((frame(event, shows_passages), (node, events, shows_passages)))
}

/// Encodes an event, omitting a text's block hashes, of which there may be many thousands.
fn frame(event: Option<Event>, shows_passages: bool) -> Bytes {
    let event = event.map(|event| match event {
        Event::DocumentAdded(document) => {
            Event::DocumentAdded(Box::new(Document { blocks: Vec::new(), ..*document }))
        }
        Event::Job(job) if !shows_passages => Event::Job(Box::new(without_passages(*job))),
        event => event,
    });
    frames::write(event.as_ref()).into()
}
