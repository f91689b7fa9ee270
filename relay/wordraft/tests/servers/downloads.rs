//! A room's download restores the same room, and undoes no later correction.

use bytes::Bytes;
use reqwest::Method;
use serde_json::{Value, json};
use testkit::{Answer, Http, TestRelay, wordraft};

const ROWS: &str = "column=text&rows=true";

/// Two equal answers, a formula, and a text of two lines.
const SURVEY: &str = "id,town,phone,text\n\
    P1,Olso,555-0101,No\nP2,Rome,555-0102,No\nP3,Bern,555-0103,=late ferry\nP4,Rome,,\"kind crew;\n'-ish\"\n";

const INTERVIEW: &str = "Ana: How did you come here?\n\nJon: By ferry, in winter.\n\nAna: What did you bring?\n\n\
    Jon: Two nets.\n\nAna: Did you want to leave?\n\nJon: Never.\n";

async fn get(room: &Http, path: &str) -> Value {
    room.get(path).await.unwrap().ok().json()
}

async fn add(room: &Http, parameters: &str, content: impl Into<Bytes>) -> Answer {
    room.post(&format!("documents?{parameters}"), content.into()).await.unwrap()
}

async fn set(room: &Http, text: &str, fields: Value) {
    let body = json!({ "texts": [{ "text": text, "fields": fields }] });
    Answer::of(room.request(Method::PATCH, "documents").json(&body)).await.unwrap().ok();
}

async fn download(room: &Http) -> Bytes {
    room.get("download").await.unwrap().ok().body
}

/// The name, the table, the fields and the content of each text and row that counts.
async fn contents(room: &Http) -> Vec<Value> {
    let mut all = Vec::new();
    for text in get(room, "documents?offset=0").await["documents"].as_array().unwrap() {
        let path = format!("documents/{}/content?labels=true", text["id"].as_str().unwrap());
        if text["replaced_by"].is_null() {
            all.push(json!([
                text["name"],
                text["table"],
                text["fields"],
                room.get(&path).await.unwrap().ok().text()
            ]));
        }
    }
    all.sort_by_key(Value::to_string);
    all
}

async fn coded_survey() -> TestRelay {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    add(&room, &format!("name=survey.csv&{ROWS}"), SURVEY).await.ok();
    let table = get(&room, "documents?tables=true").await["documents"][0]["id"].clone();
    set(&room, table.as_str().unwrap(), json!({ "wave": "1" })).await;
    set(&room, "P1", json!({ "town": "Oslo", "phone": "", "code": "first", "wave": "0" })).await;
    relay
}

#[tokio::test]
async fn tables_typed_fields_and_speakers_return_in_a_new_room() {
    let [original, restored] = [coded_survey().await, TestRelay::start(1).await];
    add(&original.room(), "name=talk.txt", INTERVIEW).await.ok();
    for class in ["7a", "7b"] {
        add(&original.room(), &format!("name={class}.csv&keep_both=true&{ROWS}"), "text\na\nb\nc\nd\n")
            .await
            .ok();
    }
    let expected = contents(&original.room()).await;
    assert!(expected.iter().any(|text| text[3].as_str().unwrap().contains("Jon: Two nets")), "{expected:?}");

    let archive = download(&original.room()).await;
    for _ in 0..2 {
        add(&restored.room(), "name=room.zip&source=laptop", archive.clone()).await.ok();
        let mut tables =
            get(&restored.room(), "documents?tables=true").await["documents"].as_array().unwrap().clone();
        tables.retain(|text| text["rows"] == 4);
        assert_eq!(tables.len(), 3);
        for question in ["words", "words?documents=survey.csv", "words?documents=code=first"] {
            assert_eq!(
                get(&restored.room(), question).await["words"],
                get(&original.room(), question).await["words"]
            );
        }
        let mut found = contents(&restored.room()).await;
        found.dedup();
        assert_eq!(found, expected);
    }
}

#[tokio::test]
async fn a_restored_correction_survives_the_next_export() {
    let [original, restored] = [coded_survey().await, TestRelay::start(1).await];
    let room = restored.room();
    let added = add(&room, "name=room.zip", download(&original.room()).await).await.ok().json();
    assert!(added["notes"].as_array().is_none_or(Vec::is_empty), "{added}");

    add(&room, &format!("name=survey.csv&replace=name&{ROWS}"), format!("{SURVEY}P5,Bern,,cold food\n"))
        .await
        .ok();
    let rows = contents(&room).await;
    assert_eq!(rows.len(), 5);
    assert_eq!(
        [&rows[0][2]["town"], &rows[0][2]["phone"], &rows[0][2]["code"]],
        [&json!("Oslo"), &Value::Null, &json!("first")]
    );
}

#[tokio::test]
async fn an_old_download_leaves_its_own_table_as_it_is_or_asks() {
    let relay = coded_survey().await;
    let room = relay.room();
    let archive = download(&room).await;
    add(&room, &format!("name=survey.csv&replace=name&{ROWS}"), SURVEY.replace("late", "punctual"))
        .await
        .ok();
    set(&room, "P2", json!({ "code": "later" })).await;
    let expected = contents(&room).await;

    add(&room, "name=room.zip&source=laptop", archive.clone()).await.ok();
    assert_eq!(contents(&room).await, expected);

    // Only the user knows whether a deleted row should return.
    wordraft(&["documents", "rm", "id=P4", "--relay", &relay.link()], b"").await.output();
    let asked = add(&room, "name=room.zip&source=laptop", archive).await;
    assert_eq!((asked.status, &asked.json()["error"]["code"]), (409, &json!("may_be_version")));
    assert_eq!(contents(&room).await.len(), 3);
}

#[tokio::test]
async fn a_download_that_is_opened_again_asks_before_it_changes_the_restored_table() {
    let [original, restored] = [coded_survey().await, TestRelay::start(1).await];
    let file = original.data().join("room.zip");
    std::fs::write(&file, download(&original.room()).await).unwrap();
    let link = restored.link();
    let open = ["open", "--no-browser", file.to_str().unwrap(), "--relay", &link];
    wordraft(&open, b"").await.output();

    wordraft(&["documents", "rm", "id=P4", "--relay", &link], b"").await.output();
    assert_eq!(wordraft(&open, b"").await.code, Some(5));
    assert_eq!(contents(&restored.room()).await.len(), 3);
}

#[tokio::test]
async fn an_old_download_undoes_no_corrected_speaker() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    add(&room, "name=talk.txt", INTERVIEW).await.ok();
    let archive = download(&room).await;
    add(&room, "name=talk.txt&replace=name", INTERVIEW.replace("Jon", "Guest")).await.ok();

    let expected = contents(&room).await;
    assert!(expected[0][3].as_str().unwrap().contains("Guest"));
    add(&room, "name=room.zip&replace=name", archive).await.ok();
    assert_eq!(contents(&room).await, expected);
}

#[tokio::test]
async fn a_download_has_no_trace_of_a_cleared_cell_and_is_read_without_a_cluster() {
    let relay = coded_survey().await;
    let file = relay.data().join("room.zip");
    std::fs::write(&file, download(&relay.room()).await).unwrap();

    let mut archive = zip::ZipArchive::new(std::fs::File::open(&file).unwrap()).unwrap();
    let table = std::io::read_to_string(archive.by_name("tables/survey.csv").unwrap()).unwrap();
    assert!(table.contains("555-0102") && table.contains("'=late ferry"), "{table}");
    assert!(!table.contains("555-0101") && !table.contains("Olso"), "{table}");

    let question = ["words", "--json", "--documents=town=Rome & wave=1"];
    let local = wordraft(&[&question[..], &["--local", file.to_str().unwrap()]].concat(), b"").await.json();
    let stored = wordraft(&[&question[..], &["--relay", &relay.link()]].concat(), b"").await.json();
    assert_eq!((&local["words"], &local["total"]), (&stored["words"], &json!(4)));
}
