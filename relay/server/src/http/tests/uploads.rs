//! Tests of resumable uploads.

use super::{Server, TIMEOUT, error_of, fake, long_text};
use crate::driver::NodeHandle;
use crate::http::uploads::BYTES_MAX;
use base::limits;
use base::rng::Rng;
use futures_util::StreamExt as _;
use futures_util::future::select_all;
use reqwest::{Body, Method, Response, StatusCode};
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

async fn put(server: &Server, name: &str, range: &str, body: impl Into<Body>) -> Response {
    let request = server.request(Method::PUT, &format!("uploads/{name}")).header("content-range", range);
    request.body(body).send().await.unwrap()
}

/// Checks the response to a part other than the last.
async fn received(response: Response) -> u64 {
    assert_eq!(response.status(), StatusCode::ACCEPTED);
    response.json::<Value>().await.unwrap()["received"].as_u64().unwrap()
}

async fn content(server: &Server, response: Response) -> String {
    assert_eq!(response.status(), StatusCode::CREATED);
    let document: Value = response.json().await.unwrap();
    let path = format!("documents/{}/content", document["id"].as_str().unwrap());
    server.get(&path).await.text().await.unwrap()
}

#[tokio::test]
async fn parts_make_one_text_however_often_they_are_sent() {
    let server = Server::start().await;
    let text = long_text();
    let (middle, end) = (text.len() / 2, text.len());
    let first = format!("bytes 0-{}/*", middle - 1);
    assert_eq!(received(put(&server, "a", &first, text[..middle].to_owned()).await).await, middle as u64);
    assert_eq!(received(put(&server, "a", &first, text[..middle].to_owned()).await).await, middle as u64);
    assert_eq!(server.json("uploads/a").await["received"], middle);
    // The last part overlaps the previous one, and is sent twice, as if its response were lost.
    let last = format!("bytes {}-{}/{end}", middle - 10, end - 1);
    for _ in 0..2 {
        let stored = put(&server, "a", &last, text[middle - 10..].to_owned()).await;
        assert!(content(&server, stored).await == text);
    }
    assert_eq!(received(put(&server, "b", "bytes 0-2/*", "one").await).await, 3);
    assert_eq!(
        content(&server, put(&server, "b", "bytes */3", "").await).await,
        "one",
        "its length came late"
    );
    let whole = server.request(Method::PUT, "uploads/c").body("two").send().await.unwrap();
    assert_eq!(content(&server, whole).await, "two");
}

#[tokio::test]
async fn parts_that_do_not_fit_are_refused_and_nothing_is_lost() {
    let server = Server::start().await;
    let code = async |range: &str, body: &'static str| error_of(put(&server, "a", range, body).await).await;
    assert_eq!(code("bytes 3-5/6", "two").await, (404, "not_found".to_owned()));
    assert_eq!(received(put(&server, "a", "bytes 0-2/6", "one").await).await, 3);
    assert_eq!(code("bytes 4-5/6", "wo").await, (409, "conflict".to_owned()));
    for (range, body) in [
        ("bytes 3-5/6", "two more"),
        ("bytes 3-5/5", "two"),
        ("bytes 5-3/6", "two"),
        ("bytes 3-18446744073709551615/*", "two"),
        ("3-5/6", "two"),
        ("bytes */2", ""),
    ] {
        assert_eq!(code(range, body).await, (400, "bad_request".to_owned()), "{range}");
    }
    // The received bytes of an interrupted part are kept.
    assert_eq!(code("bytes 3-5/6", "t").await, (400, "bad_request".to_owned()));
    assert_eq!(content(&server, put(&server, "a", "bytes 3-5/6", "two").await).await, "onetwo");
    assert_eq!(code("bytes 6-8/9", "end").await, (409, "conflict".to_owned()));
    assert_eq!(error_of(server.get("uploads/b").await).await, (404, "not_found".to_owned()));
}

#[tokio::test]
async fn a_resent_part_replaces_a_stalled_one() {
    let server = Server::start().await;
    assert_eq!(received(put(&server, "a", "bytes 0-2/6", "one").await).await, 3);
    let (begun, has_begun) = tokio::sync::oneshot::channel();
    let mut begun = Some(begun);
    let endless = futures_util::stream::poll_fn(move |_| match begun.take() {
        Some(begun) => {
            let _somebody_waits = begun.send(());
            std::task::Poll::Ready(Some(Ok::<_, std::io::Error>("t")))
        }
        None => std::task::Poll::Pending,
    });
    let again = async {
        has_begun.await.unwrap();
        put(&server, "a", "bytes 3-5/6", "two").await
    };
    let (still, again) = tokio::join!(put(&server, "a", "bytes 3-5/6", Body::wrap_stream(endless)), again);
    assert_eq!(error_of(still).await, (409, "conflict".to_owned()));
    assert_eq!(content(&server, again).await, "onetwo");
}

#[tokio::test]
async fn an_upload_over_the_limit_gets_busy() {
    let server = Server::start().await;
    for number in 0..limits::UPLOADS_MAX {
        received(put(&server, &number.to_string(), "bytes 0-2/6", "one").await).await;
    }
    assert_eq!(
        error_of(put(&server, "one-more", "bytes 0-2/6", "one").await).await,
        (429, "busy".to_owned())
    );
    put(&server, "0", "bytes 3-5/6", "two").await;
    received(put(&server, "one-more", "bytes 0-2/6", "one").await).await;
}

impl Server {
    /// Restarts the server with the same folder.
    async fn again(self, node: &NodeHandle) -> Server {
        let Server { folder, .. } = self;
        Server::start_in(folder, None, Some(node.clone())).await
    }
}

/// A body that ends with a connection error.
fn broken(part: &str) -> Body {
    let pieces = [Ok(part.to_owned()), Err(std::io::Error::other("the cable was pulled"))];
    Body::wrap_stream(futures_util::stream::iter(pieces))
}

#[tokio::test]
async fn however_parts_are_cut_and_the_server_is_started_again_the_text_is_the_same() {
    let text: String = (0..20_000).map(|number| format!("w{} ", number % 3_000)).collect();
    for seed in 0..8 {
        let (mut rng, node) = (Rng::from_u64(seed), fake::node(true));
        let mut server = Server::with(None, Some(node.clone())).await;
        let (mut from, end) = (0, text.len());
        let stored = loop {
            let to = (from + 1 + rng.below(end as u64 / 4) as usize).min(end);
            let total = if to == end { end.to_string() } else { "*".to_owned() };
            let range = format!("bytes {from}-{}/{total}", to - 1);
            let breaks_off = rng.below(3) == 0;
            let is_stored = if breaks_off {
                let request = server.request(Method::PUT, "uploads/a").header("content-range", range);
                let _no_answer = request.body(broken(&text[from..to])).send().await;
                None
            } else {
                let answer = put(&server, "a", &range, text[from..to].to_owned()).await;
                (to == end).then_some(answer)
            };
            let goes_on = rng.below(2) == 0;
            if goes_on {
                server = server.again(&node).await;
            }
            match is_stored {
                // A restart may lose the response.
                Some(answer) if !goes_on => break answer,
                _ => {}
            }
            let here = server.get("uploads/a").await;
            // Possibly no byte of the first part has arrived.
            let here = if here.status() == StatusCode::NOT_FOUND { 0 } else { received_of(here).await };
            assert!(breaks_off || here == to, "seed {seed}: {here} of {to} bytes are here");
            assert!((from..=to).contains(&here), "seed {seed}: {here}");
            from = here.min(end - 1);
        };
        assert!(content(&server, stored).await == text, "seed {seed}");
        let documents = server.json("documents").await;
        assert_eq!(documents["documents"].as_array().unwrap().len(), 1, "seed {seed}: stored once");
    }
}

async fn received_of(response: Response) -> usize {
    assert_eq!(response.status(), StatusCode::OK);
    response.json::<Value>().await.unwrap()["received"].as_u64().unwrap() as usize
}

#[tokio::test]
async fn an_upload_remembers_its_parameters_and_its_result() {
    let node = fake::node(true);
    let server = Server::with(None, Some(node.clone())).await;
    let first = server.request(Method::PUT, "uploads/a?name=page.html&keep=false");
    let first = first.header("content-range", "bytes 0-2/*").body("<p>").send().await.unwrap();
    assert_eq!(received(first).await, 3);
    let server = server.again(&node).await;
    let stored = put(&server, "a", "bytes 3-5/6", "one").await;
    assert_eq!(stored.status(), StatusCode::CREATED);
    let stored: Value = stored.json().await.unwrap();
    assert_eq!((&stored["name"], &stored["kind"]), (&"page.html".into(), &"web page".into()));
    assert!(stored["expires_at"].is_u64(), "{stored}");

    let server = server.again(&node).await;
    let again: Value = put(&server, "a", "bytes 3-5/6", "one").await.json().await.unwrap();
    assert_eq!(again, stored, "its answer was lost, and its bytes are gone");
    let more = error_of(put(&server, "a", "bytes 6-8/9", "two").await).await;
    assert_eq!(more, (409, "conflict".to_owned()), "it has had its last part");
    let refused = error_of(put(&server, "picture", "bytes 0-7/8", &b"\x89PNG\r\n\x1A\n"[..]).await).await;
    assert_eq!(refused.0, 415);
    let server = server.again(&node).await;
    assert_eq!(error_of(server.get("uploads/picture").await).await.0, 404, "nothing can become of it");
}

#[tokio::test]
async fn a_cluster_that_is_away_loses_nothing() {
    let (ill, well) = (fake::node(false), fake::node(true));
    let server = Server::with(None, Some(well.clone())).await;
    assert_eq!(received(put(&server, "a", "bytes 0-2/6", "one").await).await, 3);
    let server = server.again(&ill).await;
    assert_eq!(error_of(put(&server, "a", "bytes 3-5/6", "two").await).await, (503, "no_quorum".to_owned()));
    let server = server.again(&well).await;
    assert_eq!(content(&server, put(&server, "a", "bytes 3-5/6", "two").await).await, "onetwo");
}

#[tokio::test]
async fn a_file_that_is_too_long_is_refused_at_once() {
    let server = Server::start().await;
    let max = BYTES_MAX;
    let too_long = put(&server, "a", &format!("bytes 0-2/{}", max + 1), "one").await;
    assert_eq!(error_of(too_long).await, (413, "too_large".to_owned()));
    assert_eq!(received(put(&server, "a", &format!("bytes 0-2/{max}"), "one").await).await, 3);
}

#[tokio::test]
async fn an_archive_that_broke_off_may_be_sent_again_under_its_key() {
    let server = Server::start().await;
    let mut archive = tar::Builder::new(Vec::new());
    for (name, text) in [("a.txt", b"one two".to_vec()), ("b.txt", long_text().into())] {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        archive.append_data(&mut header, name, text.as_slice()).unwrap();
    }
    let archive = archive.into_inner().unwrap();
    let half = archive[..archive.len() / 2].to_vec();
    let range = format!("bytes 0-{}/{}", half.len() - 1, half.len());
    assert_eq!(error_of(put(&server, "a", &range, half.clone()).await).await.1, "unreadable_file");
    let documents = async || server.json("documents").await["documents"].as_array().map(Vec::len);
    assert_eq!(documents().await, Some(1));
    let range = format!("bytes 0-{}/{}", archive.len() - 1, archive.len());
    assert_eq!(put(&server, "a", &range, archive).await.status(), StatusCode::CREATED);
    assert_eq!(documents().await, Some(2));

    let add = server.request(Method::POST, "documents").body(half);
    assert_eq!(error_of(add.send().await.unwrap()).await.1, "unreadable_file");
    assert_eq!(documents().await, Some(2), "without a key nothing stays");
}

#[tokio::test]
async fn a_file_over_the_limit_of_readers_gets_busy() {
    let server = Server::start().await;
    let add = |body: Body| server.request(Method::POST, "documents").body(body).send();
    let endless = || {
        let first = futures_util::stream::iter([Ok::<_, std::io::Error>("one ")]);
        Body::wrap_stream(first.chain(futures_util::stream::pending()))
    };
    let requests = (0..=limits::FILES_READ_MAX).map(|_| tokio::spawn(add(endless())));
    let (refused, _, others) = timeout(TIMEOUT, select_all(requests)).await.expect("one has no place");
    assert_eq!(error_of(refused.unwrap().unwrap()).await, (429, "busy".to_owned()));
    others.iter().for_each(|request| request.abort());
    let free = async {
        while add("one".into()).await.unwrap().status() != StatusCode::CREATED {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(TIMEOUT, free).await.expect("places are free again");
}
