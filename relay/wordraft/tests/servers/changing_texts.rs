//! Every answer belongs to one state of the texts, however they change meanwhile.

use reqwest::Method;
use serde_json::{Value, json};
use std::cell::Cell;
use testkit::{Answer, Http, TestRelay};

async fn replace(room: &Http, name: &str, text: String) -> Value {
    let request = room.request(Method::POST, "documents").body(text);
    let parameters = [("name", name), ("replace", "name"), ("fields", r#"{"class":"7b"}"#)];
    Answer::of(request.query(&parameters)).await.unwrap().ok().json()
}

async fn get(room: &Http, path: &str) -> Value {
    room.get(path).await.unwrap().ok().json()
}

/// Asks again and again while `change` runs.
async fn ask_during(change: impl Future<Output = ()>, ask: impl AsyncFn()) {
    let is_over = Cell::new(false);
    let changing = async {
        change.await;
        is_over.set(true);
    };
    let asking = async {
        while !is_over.get() {
            ask().await;
        }
    };
    tokio::join!(changing, asking);
}

#[tokio::test]
async fn while_a_text_is_replaced_every_answer_has_one_version_with_its_field() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    replace(&room, "essay", "herring".into()).await;

    let correct = async {
        for draft in 0..20 {
            let added = replace(&room, "essay", format!("herring {draft}")).await;
            assert_eq!(added["versions"]["replaced"].as_array().unwrap().len(), 1, "{added}");
        }
    };
    ask_during(correct, async || {
        assert_eq!(get(&room, "dispersion?phrase=herring").await["hits"], 1);
        assert_eq!(get(&room, "dispersion?phrase=herring&documents=class%3D7b").await["hits"], 1);
    })
    .await;
}

#[tokio::test]
async fn a_question_is_answered_although_its_texts_are_deleted() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    for name in ["a", "b"] {
        replace(&room, name, format!("the sea is {name} ").repeat(20_000)).await;
    }

    let add_and_delete = async {
        for number in 0..15 {
            let note = replace(&room, "note", format!("note {number}")).await;
            let path = format!("documents/{}", note["id"].as_str().unwrap());
            room.delete(&path).await.unwrap().ok();
        }
    };
    ask_during(add_and_delete, async || {
        assert!([160_000, 160_002].contains(&get(&room, "words").await["total"].as_u64().unwrap()));
        get(&room, "variety").await;
        get(&room, "find?phrase=sea&sort=left").await;
    })
    .await;
}

#[tokio::test]
async fn a_later_page_says_if_its_texts_have_changed() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    for name in ["a", "b"] {
        replace(&room, name, "the sea is grey. ".repeat(3)).await;
    }
    let first = get(&room, "find?phrase=sea&limit=4").await;
    let next = format!("find?phrase=sea&limit=4&cursor={}", first["cursor"].as_str().unwrap());
    assert_eq!(get(&room, &next).await["warnings"], Value::Null);

    replace(&room, "a", "the sea is yellow".into()).await;
    assert!(get(&room, &next).await["warnings"].to_string().contains("have changed"));
}

#[tokio::test]
async fn a_damaged_result_is_counted_again() {
    let mut relay = TestRelay::start(1).await;
    for name in ["a", "b"] {
        replace(&relay.room(), name, "QUOKKA ".repeat(10_000) + name).await;
    }
    let before = get(&relay.room(), "words").await["words"].clone();
    assert_eq!(before[0]["word"], "quokka");

    // Of the blocks, only tables have the word in small letters.
    relay.stop().await;
    crate::kept_rooms::damage(&relay.data().join("node-1/blocks.data"), "quokka");
    relay.restart().await;
    assert_eq!(get(&relay.room(), "words").await["words"], before);
}

#[tokio::test]
async fn an_upload_says_what_it_cannot_do_with_its_parameters() {
    let relay = TestRelay::start(1).await;
    for (parameters, message) in [
        ("replace=file", "needs a source"),
        ("replace=project", "needs a reading"),
        ("replace=name&keep=false", "temporary"),
        ("fields=year", "cannot be read"),
        (r#"fields={"[wordraft] hand-in":"1 1"}"#, "reserved"),
    ] {
        let answer = relay.room().post(&format!("documents?{parameters}"), "words").await.unwrap();
        assert!(answer.status == 400 && answer.text().contains(message), "{parameters}: {}", answer.text());
    }
    assert_eq!(get(&relay.room(), "documents").await["documents"], json!([]));
}
