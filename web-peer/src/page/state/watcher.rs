//! Feeds a view-only page, which has no node, from the relay's event stream.

use super::model::Action;
use crate::client::Notice;
use crate::page::browser::address::RoomAddress;
use crate::page::browser::http::{Refusal, Stop, next_piece, refusal_of};
use crate::page::browser::relays;
use base::relay_list::{Failure, RelayList};
use base::rng::Rng;
use base::time::Duration;
use bridge::{Connection, Relays, Remedy};
use futures_util::future::{Either, select};
use gloo_timers::future::TimeoutFuture;
use node::api::Event;
use node::api::stream::Reader;
use node::wire::host::RELAYS_HEADER;
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::pin;
use wasm_bindgen::prelude::*;
use web_sys::ReadableStreamDefaultReader;

const PAUSE: Duration = Duration::from_secs(2);

/// The relay sends keep-alives more often than this.
const SILENCE_MAX: Duration = Duration::from_secs(15);

enum StreamError {
    /// Trying again may help.
    Broken(String),
    /// The link is no longer valid.
    Refused(String, Remedy),
    /// The relay has been upgraded.
    Outdated,
}

/// Dispatches events, and reconnects until the link is refused.
pub async fn watch(place: RoomAddress, dispatch: impl Fn(Action)) {
    let mut list =
        RelayList::new(place.origin.clone(), Vec::new(), Rng::from_u64(js_sys::Math::random().to_bits()));
    loop {
        dispatch(Notice::Connection(Connection::Connecting).into());
        relays::set_current(list.current());
        let trouble = match follow(&place, &mut list, &dispatch).await {
            Ok(()) if place.has_ended() => {
                let reason = "Ask the person who shared it for a new one.".to_owned();
                return dispatch(refused(reason, Remedy::Invitation));
            }
            Ok(()) => "the relay ended the connection".to_owned(),
            Err(StreamError::Broken(reason)) => reason,
            Err(StreamError::Refused(reason, remedy)) => return dispatch(refused(reason, remedy)),
            Err(StreamError::Outdated) => {
                let reason = "the page is older than the relay: reload it".to_owned();
                return dispatch(refused(reason, Remedy::NewPage));
            }
        };
        if list.failed(Failure::Unreachable) != Some(Duration::ZERO) {
            dispatch(Notice::Connection(Connection::Waiting { reconnect_in: PAUSE, reason: trouble }).into());
            TimeoutFuture::new(PAUSE.as_millis() as u32).await;
        }
    }
}

fn refused(reason: String, remedy: Remedy) -> Action {
    Notice::Connection(Connection::Refused { reason, remedy }).into()
}

async fn follow(
    place: &RoomAddress,
    list: &mut RelayList,
    dispatch: &impl Fn(Action),
) -> Result<(), StreamError> {
    let unreachable = |_| StreamError::Broken("the relay cannot be reached".to_owned());
    let stop = Stop::new();
    let answer = in_time(place.fetch("cluster/live", Some(&stop.signal()))).await?.map_err(unreachable)?;
    if !answer.ok() {
        let Refusal { code, reason } = refusal_of(&answer).await;
        return Err(match answer.status() {
            401 | 403 => StreamError::Refused(reason, Remedy::Invitation),
            404 if code == api::code::ROOM_DELETED => StreamError::Refused(reason, Remedy::Unknown),
            _ => StreamError::Broken(reason),
        });
    }
    let body = answer.body().ok_or_else(|| StreamError::Broken("the relay's answer is empty".to_owned()))?;
    let body: ReadableStreamDefaultReader = body.get_reader().unchecked_into();
    let addresses = answer.headers().get(RELAYS_HEADER).ok().flatten().unwrap_or_default();
    list.learn(Relays::usable_from(&place.origin, addresses.split(' ').map(str::to_owned).collect()));
    dispatch(Notice::Relays(Relays::of(list)).into());
    dispatch(Notice::Connection(Connection::Connected).into());
    let mut reader = Reader::default();
    // The stream starts with a snapshot. It replaces the lists, to drop what was deleted while disconnected.
    let mut first = Some((Vec::new(), Vec::new()));
    loop {
        let Some(bytes) = in_time(next_piece(&body)).await?.map_err(unreachable)? else { return Ok(()) };
        let events = reader.read(&bytes).map_err(|_| StreamError::Outdated)?;
        for event in events {
            match (&mut first, event) {
                (Some((documents, _)), Event::DocumentAdded(document)) => documents.push(*document),
                (Some((_, jobs)), Event::Job(job)) => jobs.push(*job),
                (_, event) => {
                    // The cluster view ends the snapshot.
                    if let Some((documents, jobs)) = first.take() {
                        dispatch(Action::Loaded {
                            documents,
                            jobs,
                            fields: BTreeMap::new(),
                            identities: Default::default(),
                        });
                    }
                    dispatch(Notice::Event(event).into());
                }
            }
        }
    }
}

async fn in_time<T>(future: impl Future<Output = T>) -> Result<T, StreamError> {
    let late = TimeoutFuture::new(SILENCE_MAX.as_millis() as u32);
    match select(pin!(future), late).await {
        Either::Left((done, _)) => Ok(done),
        Either::Right(_) => Err(StreamError::Broken("the relay is silent".to_owned())),
    }
}
