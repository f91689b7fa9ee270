//! A release's table in row groups opens whole, with edits of its rows that are in the state and not yet in its blocks.

use super::rooms::start;
use super::{BACKUP, Question, ask, check_answers, questions_in, restored, text, unpacked, write_questions};
use reqwest::Method;
use serde_json::json;
use std::fs;
use std::path::Path;
use testkit::cluster::TIMEOUT;
use testkit::{Answer, Machine, archive, until, wordraft_binary};

/// With [`PADDING`], these fill several groups.
const ROWS: usize = 300;
const PADDING: usize = 8_000;

const QUESTIONS: [&[&str]; 7] = [
    &["documents", "ls", "--json"],
    &["documents", "get", "Zoë's review"],
    &["words", "--limit=1000", "--order=word", "--csv"],
    &["words", "--documents=code=delay", "--csv"],
    &["words", "--documents=code=staff", "--csv"],
    &["words", "--documents=date<2024-03 & stars=2", "--order=word", "--csv"],
    &["frequencies", "ferry", "--by=stars", "--csv"],
];

/// The size of the table's blocks, which shrinks once a deleted row has left them.
async fn table_bytes(relay: &Machine) -> u64 {
    until("the list of tables", TIMEOUT, async || {
        let answer = relay.room().get("documents?tables=true").await.map_err(|error| error.to_string())?;
        answer.json()["documents"][0]["bytes"].as_u64().ok_or(answer.text())
    })
    .await
}

async fn check_table(release: &str, relay: &Machine, data: &Path) {
    check_answers(release, &relay.link(), questions_in(data)).await;

    let with_deleted_row: u64 = fs::read_to_string(data.join("table-bytes")).unwrap().parse().unwrap();
    until("the edits in the blocks", TIMEOUT, async || {
        let bytes = table_bytes(relay).await;
        if bytes < with_deleted_row { Ok(()) } else { Err(bytes) }
    })
    .await;
    check_answers(release, &relay.link(), questions_in(data)).await;
}

#[tokio::test]
async fn the_row_groups_and_pending_edits_of_every_release_open_whole() {
    for (release, data) in unpacked("tables") {
        let relay = start(&wordraft_binary(), data.path()).await;
        check_table(&release, &relay, data.path()).await;
    }
}

#[tokio::test]
async fn the_backup_of_every_releases_row_groups_is_restored_whole() {
    for (release, data) in unpacked("tables") {
        let restored = restored(&data.path().join(BACKUP)).await;
        let relay = start(&wordraft_binary(), restored.path()).await;
        check_table(&release, &relay, data.path()).await;
    }
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let program = archive::released_program();
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut relay = start(&program, data).await;

    let mut rows = "id,date,stars,text\n".to_owned();
    for row in 0..ROWS {
        let padding = " ".repeat(PADDING);
        rows += &format!("r{row},2024-0{}-15,{},the ferry{padding}word{row}\n", 1 + row % 9, 1 + row % 5);
    }
    let room = relay.room();
    let added =
        room.post("documents?name=reviews.csv&column=text&rows=true", rows).await.unwrap().ok().json();
    let row = |number: usize| format!("documents/{}", added["documents"][number]["id"].as_str().unwrap());
    let bytes = table_bytes(&relay).await;

    // The leader writes edits into the blocks after a few seconds, so the relay is killed before that.
    let fields = json!({"texts": [
        {"text": "r1", "fields": {"code": "delay", "stars": ""}},
        {"text": "r200", "fields": {"code": "staff"}},
    ]});
    for (path, edit) in [("documents".to_owned(), fields), (row(299), json!({"name": "Zoë's review"}))] {
        Answer::of(room.request(Method::PATCH, &path).json(&edit)).await.unwrap().ok();
    }
    room.delete(&row(150)).await.unwrap().ok();
    relay.process().kill();

    // A backup would write the edits too, so it is made from a copy, as the answers are.
    let sample = archive::new_store("tables");
    archive::pack(data, &sample);
    let copy = tempfile::tempdir().unwrap();
    archive::unpack(&sample, copy.path());
    let relay = start(&program, copy.path()).await;
    assert_eq!(table_bytes(&relay).await, bytes, "the edits are no longer pending");
    write_questions(data, &Question::ask_all(&relay.link(), &program, &QUESTIONS).await);
    ask(&relay.link(), &program, &["backup", text(&data.join(BACKUP))]).await;

    fs::write(data.join("table-bytes"), bytes.to_string()).unwrap();
    archive::pack(data, &sample);
}
