//! The client's rules, against scripted relays in virtual time.

mod clock;

use super::upload::Transfer;
use super::*;
use crate::{AddedFile, code, idempotency};
use base::time::Time;
use clock::{now, run, sleep};
use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::{BTreeSet, VecDeque};
use std::future::pending;

const TEXT: &str = "one two two, and some more words";

/// A request as a relay sees it. `host` is `a`, `b` or `c`, and `path` is below the room, or that of a probe.
#[derive(Clone, Debug)]
struct Seen {
    method: Method,
    host: char,
    path: String,
    headers: HeaderMap,
    body: String,
}

/// Each piece of a body arrives after its delay.
type Script = VecDeque<(Duration, Result<Bytes, Broken>)>;

/// `Broken::Silent` hangs.
type Reply = Result<(u16, Script), Broken>;

struct Relays(Box<Answer>);

type Answer = dyn Fn(&Seen) -> Reply;

impl Transport for Relays {
    type Body = Script;

    async fn send(&self, request: Outgoing) -> Result<(StatusCode, HeaderMap, Script), Broken> {
        let Outgoing { method, url, headers, body } = request;
        let (host, path) = url.strip_prefix("http://").unwrap().split_at(1);
        let path = path.trim_start_matches("/api/v1/rooms/lobby/").to_owned();
        if path.ends_with("name=never-read") {
            return pending().await;
        }
        let body = String::from_utf8(body.into_bytes().await?).unwrap();
        match self.0(&Seen { method, host: host.parse().unwrap(), path, headers, body }) {
            Err(Broken::Silent) => pending().await,
            Err(broken) => Err(broken),
            Ok((status, body)) => {
                Ok((status.try_into().unwrap(), [(RETRY_AFTER, 1.into())].into_iter().collect(), body))
            }
        }
    }

    async fn read(&self, body: &mut Script) -> Result<Option<Bytes>, Broken> {
        let Some((delay, piece)) = body.pop_front() else { return Ok(None) };
        sleep(delay).await;
        piece.map(Some)
    }

    fn now(&self) -> Time {
        Time::ZERO + now()
    }

    async fn sleep(&self, time: Duration) {
        sleep(time).await;
    }

    fn random(&self) -> [u8; 16] {
        now().as_nanos().to_le_bytes()
    }
}

type Log = Arc<Mutex<Vec<Seen>>>;

/// `answer` also gets the earlier requests, without probes.
fn client(hosts: &str, answer: impl Fn(&Seen, &[Seen]) -> Reply + 'static) -> (Client<Relays>, Log) {
    let log = Log::default();
    let requests = log.clone();
    let answer = Box::new(move |seen: &Seen| {
        let reply = answer(seen, &requests.lock());
        requests.lock().extend((!seen.is_probe()).then(|| seen.clone()));
        reply
    });
    (Client::new(Relays(answer), hosts.parse().unwrap(), Timeouts::default()), log)
}

impl Seen {
    fn is_probe(&self) -> bool {
        self.path.starts_with('/')
    }

    fn range(&self) -> &str {
        self.headers.get("content-range").map_or("", |range| range.to_str().unwrap())
    }
}

fn reply(status: u16, body: Value) -> Reply {
    Ok((status, [(Duration::ZERO, Ok(body.to_string().into()))].into()))
}

fn refusal(status: u16, code: &str, hint: &str) -> Reply {
    reply(status, json!({"error": {"code": code, "message": "no", "hint": hint}}))
}

/// The document's name is the text that has arrived.
fn added(text: &str) -> Value {
    json!({"id": "aaaaaaaaaaaaaaaa", "name": text, "bytes": 0, "chunks": 0, "added_at": 1, "expires_at": null})
}

fn lost() -> Broken {
    Broken::Lost("reset".to_owned())
}

fn open() -> Result<Pieces, Error> {
    Ok(stream::iter(TEXT.as_bytes().chunks(8).map(|piece| Ok(Bytes::from_static(piece)))).boxed())
}

fn file<'a>(name: &str) -> Upload<'a> {
    Upload {
        name: "text",
        parameters: vec![("name", name.to_owned())],
        is_rereadable: true,
        open: &open,
        waiting: &|_| {},
    }
}

async fn send_in_parts(client: &Client<Relays>, part_bytes: usize) -> Result<String, Error> {
    let added: AddedFile =
        Transfer { client, file: file("text"), key: "k".into() }.send_in_parts(part_bytes).await?;
    Ok(added.first.document.name)
}

/// Takes the parts that have arrived since the last first one.
fn take_part(seen: &Seen, earlier: &[Seen]) -> Reply {
    let parts: Vec<&Seen> = earlier.iter().chain([seen]).collect();
    let first = parts.iter().rposition(|part| part.range().starts_with("bytes 0-")).unwrap();
    let text: String = parts[first..].iter().map(|part| part.body.as_str()).collect();
    if seen.range().ends_with("/*") {
        reply(202, json!({"received": text.len()}))
    } else {
        reply(201, added(&text))
    }
}

#[test]
fn a_ready_host_is_preferred_to_one_that_is_dead_hangs_or_has_no_quorum() {
    run(async {
        let answer = |seen: &Seen, _: &[Seen]| match seen.host {
            'a' => Err(Broken::Unsent("refused".to_owned())),
            'b' => Err(Broken::Silent),
            'c' => refusal(503, code::NO_QUORUM, ""),
            _ => reply(200, json!(1)),
        };
        assert_eq!(client("a,b,c,d", answer).0.get("kv").await, Ok(1));
        assert_eq!(client("a,b,c", answer).0.get::<u8>("kv").await.unwrap_err().code, code::NO_QUORUM);
        assert_eq!(client("a", answer).0.get::<u8>("kv").await.unwrap_err().cause, Cause::Unreachable);
    });
}

#[test]
fn a_request_moves_unless_that_could_repeat_a_change() {
    run(async {
        let faults = [
            (Err(Broken::Unsent("refused".to_owned())), true),
            (refusal(503, code::NO_QUORUM, ""), true),
            (refusal(504, code::TIMEOUT, ""), false),
            (Err(lost()), false),
            (Err(Broken::Silent), false),
            (Ok((200, [(Duration::ZERO, Err(lost()))].into())), false),
        ];
        for (fault, has_changed_nothing) in faults {
            let put = Request::new(Method::PUT, "kv/k");
            for request in [Request::get("kv/k"), put.clone().header(idempotency::HEADER, "k"), put] {
                let failing = fault.clone();
                // The first relay fails just after it has answered the probe.
                let (client, log) =
                    client("a,b", move |seen, earlier| match (seen.host, seen.is_probe(), &failing) {
                        ('a', true, Ok((200, _))) if !earlier.is_empty() => Err(lost()),
                        ('a', is_probe, _) if !is_probe || !earlier.is_empty() => failing.clone(),
                        _ => reply(200, json!(1)),
                    });
                let answer = client.fetch::<u8>(request.clone()).await.map_err(|error| error.is_timeout());
                let hosts: String = log.lock().iter().map(|seen| seen.host).collect();
                let expected = if has_changed_nothing || request.is_repeatable() {
                    (Ok(1), "ab")
                } else {
                    (Err(true), "a")
                };
                assert_eq!((answer, hosts.as_str()), expected, "{request:?} after {fault:?}");
            }
        }
    });
}

#[test]
fn a_relay_that_still_has_the_old_secret_is_skipped() {
    run(async {
        let answer = |seen: &Seen, _: &[Seen]| match seen.host != 'c' && !seen.is_probe() {
            true => refusal(403, code::WRONG_SECRET, ""),
            false => reply(200, added("")),
        };
        assert!(client("a,b,c", answer).0.delete("kv/k").await.is_ok());
        assert!(client("a,b,c", answer).0.upload(file("text")).await.is_ok());
        assert_eq!(client("a,b", answer).0.delete("kv/k").await.unwrap_err().code, code::WRONG_SECRET);
    });
}

#[test]
fn only_work_that_has_begun_waits_for_its_relay_and_not_for_ever() {
    run(async {
        let attempts = async |has_begun, fault: Reply, failures: usize| {
            let (client, log) =
                client(
                    "a",
                    move |_, earlier| {
                        if earlier.len() < failures { fault.clone() } else { reply(200, json!(1)) }
                    },
                );
            let answer = client.retry(has_begun, &|_| {}, async || client.get::<u8>("kv").await).await;
            (answer.is_ok(), log.lock().len())
        };
        let refused = || Err(Broken::Unsent("refused".to_owned()));
        assert_eq!(attempts(true, refused(), 1).await, (true, 2));
        assert_eq!(attempts(true, refused(), 1000).await, (false, 301));
        assert_eq!(attempts(false, refused(), 1).await, (false, 1));
        assert_eq!(attempts(false, Err(lost()), 1).await, (true, 2));
        assert_eq!(attempts(false, refusal(429, code::BUSY, ""), 1).await, (true, 2));
        assert_eq!(attempts(true, refusal(403, "wrong_secret", ""), 1).await, (false, 1));
    });
}

#[test]
fn a_stream_resumes_after_its_last_complete_event() {
    run(async {
        let (client, log) = client("a", |_, earlier| {
            let number = earlier.len();
            // Keep-alives for longer than a relay may be away, and half an event.
            let quiet = std::iter::repeat_n((Duration::from_secs(15), Ok(Bytes::from(":\n\n"))), 10);
            let event = Bytes::from(format!("id: {number}\ndata: {number}\n\n"));
            Ok((
                200,
                [(Duration::ZERO, Ok(event))]
                    .into_iter()
                    .chain(quiet)
                    .chain([(Duration::ZERO, Ok("id: 9\ndata: 9".into()))])
                    .collect(),
            ))
        });
        let mut events = client.events(Request::get("keys/events"), false);
        for expected in ["0", "1", "2"] {
            assert_eq!(events.next().await.unwrap().data, expected);
        }
        assert_eq!(log.lock()[2].headers["last-event-id"], "1");
    });
}

#[test]
fn a_stream_waits_for_a_leader_but_not_for_ever_for_a_relay() {
    run(async {
        let survives = async |fault: Reply| {
            let event = || Ok((200, [(Duration::ZERO, Ok("data: 1\n\n".into()))].into()));
            let (client, _) =
                client(
                    "a",
                    move |_, earlier| {
                        if (1..1000).contains(&earlier.len()) { fault.clone() } else { event() }
                    },
                );
            let mut events = client.events(Request::get("keys/events"), true);
            events.next().await.unwrap();
            events.next().await.is_ok()
        };
        assert!(survives(refusal(503, code::NO_QUORUM, "")).await);
        assert!(!survives(Err(lost())).await);
    });
}

#[test]
fn a_text_in_parts_arrives_whole() {
    run(async {
        let (client, _) = client("a", |seen, earlier| match seen.method {
            Method::PUT => take_part(seen, earlier),
            _ => reply(201, added(&seen.body)),
        });
        // A short last part, an empty last part, a single part.
        for part_bytes in [24, 8, 1000] {
            assert_eq!(send_in_parts(&client, part_bytes).await.unwrap(), TEXT, "parts of {part_bytes}");
        }
    });
}

#[test]
fn a_text_starts_over_if_the_relay_has_lost_it() {
    run(async {
        let (client, log) = client("a", |seen, earlier| {
            if earlier.len() == 1 { refusal(404, code::NOT_FOUND, "") } else { take_part(seen, earlier) }
        });
        assert_eq!(send_in_parts(&client, 8).await.unwrap(), TEXT);
        assert_eq!(log.lock().iter().filter(|seen| seen.range().starts_with("bytes 0-")).count(), 2);
    });
}

#[test]
fn a_text_is_sent_whole_if_parts_do_not_work() {
    run(async {
        // Another relay has no part at all, or only earlier ones.
        let gap = reply(409, json!({"error": {"code": code::CONFLICT, "message": "a gap", "received": 0}}));
        let cases = [(true, refusal(404, code::NOT_FOUND, "")), (true, gap.clone()), (false, gap)];
        for (takes_first, fault) in cases {
            let (client, _) = client("a", move |seen, earlier| match seen.method {
                Method::POST => reply(201, added(&seen.body)),
                _ if takes_first && seen.range().starts_with("bytes 0-") => take_part(seen, earlier),
                _ => fault.clone(),
            });
            assert_eq!(send_in_parts(&client, 8).await.unwrap(), TEXT);
        }
    });
}

#[test]
fn an_upload_leaves_a_relay_that_is_alive_but_cut_off() {
    run(async {
        let (client, _) = client("a,b", |seen, earlier| match (seen.host, seen.path.as_str()) {
            ('a', "/readyz") if !earlier.is_empty() => refusal(503, code::NO_QUORUM, ""),
            ('a', _) if !seen.is_probe() => Err(Broken::Silent),
            _ => reply(200, added(&seen.body)),
        });
        assert_eq!(client.upload(file("text")).await.unwrap().first.document.name, TEXT);
        assert!(now() < Duration::from_secs(10), "{:?}", now());
    });
}

#[test]
fn a_full_cluster_is_not_taken_for_a_gap() {
    run(async {
        let (client, log) = client("a", |seen, earlier| {
            if earlier.is_empty() {
                take_part(seen, earlier)
            } else {
                refusal(409, code::CONFLICT, "delete texts")
            }
        });
        assert_eq!(
            (send_in_parts(&client, 8).await.unwrap_err().hint.as_str(), log.lock().len()),
            ("delete texts", 2)
        );
    });
}

#[test]
fn a_text_whose_answer_is_lost_is_sent_again_under_its_key() {
    run(async {
        let (client, log) = client("a", |seen, earlier| match earlier {
            [] => Ok((201, [(Duration::ZERO, Err(lost()))].into())),
            _ => reply(201, added(&seen.body)),
        });
        assert_eq!(client.upload(file("text")).await.unwrap().first.document.name, TEXT);
        let keys: Vec<_> = log.lock().iter().map(|seen| seen.headers[idempotency::HEADER].clone()).collect();
        assert!(keys.len() == 2 && keys[0] == keys[1], "{keys:?}");
    });
}

#[test]
fn an_upload_fails_if_the_relay_stops_reading_or_never_answers() {
    run(async {
        let (client, _) = client("a", |_, _| Err(Broken::Silent));
        for (name, message) in [("never-read", "has stopped receiving"), ("text", "has received")] {
            let error = client.upload(file(name)).await.unwrap_err();
            assert!(error.is_timeout() && error.message.contains(message), "{error:?}");
        }
    });
}

#[test]
fn slow_pipes_and_slow_answers_with_keep_alives_are_not_stalls() {
    run(async {
        let Timeouts { upload_answer, .. } = Timeouts::default();
        let (client, log) = client("a", move |seen, _| {
            let keep_alives = std::iter::repeat_n((upload_answer / 2, Ok(Bytes::from("\n"))), 30);
            Ok((
                201,
                keep_alives.chain([(Duration::ZERO, Ok(added(&seen.body).to_string().into()))]).collect(),
            ))
        });
        let slowly = open().unwrap().then(move |piece| async move {
            sleep(2 * upload_answer).await;
            piece
        });
        let stored = Transfer { client: &client, file: file("text"), key: "k".into() }
            .send_whole(slowly.boxed())
            .await;
        assert_eq!((stored.unwrap().first.document.name.as_str(), log.lock().len()), (TEXT, 1));
    });
}

#[test]
fn a_read_error_is_reported_instead_of_the_broken_request() {
    run(async {
        let (client, error) = (client("a", |_, _| reply(201, added(""))).0, Error::invalid("unreadable", ""));
        let pieces = open().unwrap().chain(stream::iter([Err(error.clone())])).boxed();
        assert_eq!(
            Transfer { client: &client, file: file("text"), key: "k".into() }.send_whole(pieces).await,
            Err(error)
        );
    });
}

#[test]
fn a_rollback_deletes_exactly_the_texts_of_its_key() {
    run(async {
        let path = |key, number| format!("documents/{}", idempotency::document(key, "uploads", number));
        let stored =
            Arc::new(Mutex::new(BTreeSet::from([path("a", 0), path("a", 1), path("a", 9), path("b", 0)])));
        let relay = stored.clone();
        let (client, _) = client("a", move |seen, _| {
            if relay.lock().remove(&seen.path) {
                reply(204, json!(null))
            } else {
                refusal(404, code::NOT_FOUND, "")
            }
        });
        Transfer { client: &client, file: file("text"), key: "a".into() }.roll_back(0).await.unwrap();
        assert_eq!(*stored.lock(), BTreeSet::from([path("b", 0)]));
    });
}

#[test]
fn a_lock_is_given_up_before_its_key_can_expire() {
    run(async {
        let (client, _) = client("a", |seen, earlier| match (&seen.method, earlier.len()) {
            (&Method::GET, 0) => refusal(404, code::NOT_FOUND, ""),
            (&Method::PUT, version @ 1..=3) => reply(200, json!({"key": "job", "version": version})),
            _ => Err(Broken::Silent),
        });
        let lease = Lease::new(client, "job".parse().unwrap(), "us", Duration::from_secs(60)).unwrap();
        assert_eq!(lease.acquire(Some(Duration::ZERO), |_| {}).await.unwrap().get(), 1);
        assert!(lease.keep().await.is(code::CONFLICT));
        // The last renewal was sent at 20 s, so the key lives until 80 s at least.
        assert_eq!((now().as_secs(), lease.time_left().as_secs()), (60, 10));
        sleep(lease.time_left()).await;
        assert!(lease.check().is_err());
    });
}

#[test]
fn requests_and_uploads_wait_for_a_cluster_that_has_just_started() {
    for (refusals, succeeds) in [(12, true), (usize::MAX, false)] {
        let answer = move |_: &Seen, earlier: &[Seen]| {
            if earlier.len() < refusals { refusal(503, code::NOT_READY, "") } else { reply(201, added("")) }
        };
        run(async {
            let (uploader, _) = client("a", answer);
            assert_eq!(uploader.upload(file("rows")).await.is_ok(), succeeds);

            let (reader, _) = client("a", answer);
            assert_eq!(reader.get::<Value>("words").await.is_ok(), succeeds);
        });
    }
}
