//! Folders below level 7 convert before they serve, in any state in which their cluster may have stopped.
//!
//! Release 0.5.0 is the last that writes these levels, with `--level-max`. `cargo xtask store --old-levels` has it make the samples in
//! `tests/stores/migrate`.

mod voters;

use super::rooms::link;
use super::{BACKUP, Question, ask, check_answers, questions_in, restored, text, unpacked, write_questions};
use node::program::Level;
use serde_json::{Value, json};
use std::fs;
use std::ops::RangeInclusive;
use std::path::Path;
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::machine::SECRET;
use testkit::{Cluster, Machine, archive, until, wordraft, wordraft_binary};

const OLD_LEVELS: RangeInclusive<u8> = 1..=6;

/// The level that added fields and n-grams, and the last with the word rules of 603609b.
const WITH_FIRST_RULES: u8 = 3;
/// The level that added kept rooms.
const WITH_ROOMS: u8 = 5;
/// The only level that marks an unfinished import of single rows.
const WITH_SINGLE_ROWS: u8 = 6;

const IMPORT: &str = "documents?name=reviews.csv&column=text&rows=true";
/// Storing this many takes long enough to kill the relay meanwhile.
const ROWS: usize = 2_000;

fn sample(name: &str) -> TempDir {
    let (_release, data) = unpacked(&format!("migrate/{name}")).remove(0);
    data
}

fn save_sample(name: &str, data: &Path) {
    archive::pack(data, &archive::new_store(&format!("migrate/{name}")));
}

/// Starts this program's relay, and does not wait for it, so that a test's first request meets the conversion.
fn start(data: &Path) -> Machine {
    let mut relay = Machine::local_in(data);
    relay.start_alone();
    relay
}

/// Starts the release's relay, and waits until it has reached `level`.
async fn start_at(level: u8, data: &Path) -> Machine {
    let mut relay = Machine::local_in(data);
    relay.program = archive::released_program();
    relay.start_first(&["--room-idle=1", "--level-max", &level.to_string()]);
    see_level(&relay.cluster(), level).await;
    relay
}

async fn see_level(cluster: &Cluster, level: u8) {
    cluster.see("the level", |view| view["level"] == level && view["quorum"]["healthy"] == true).await;
}

async fn json_of(link: &str, program: &Path, command: &[&str]) -> Value {
    serde_json::from_str(&ask(link, program, &[command, &["--json"]].concat()).await).unwrap()
}

/// Compares the room's answers with those of the release. The room must have converted before it gave the first.
async fn check_room(name: &str, link: &str, data: &Path) {
    let program = wordraft_binary();
    ask(link, &program, &["documents", "ls"]).await;
    assert_eq!(json_of(link, &program, &["status"]).await["level"], Level::NEWEST.get(), "{name}");
    check_answers(name, link, questions_in(data)).await;
}

/// Stores a text with the release, and returns its id.
async fn add(link: &str, name: &str, content: &str, options: &[&str]) -> String {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, content).unwrap();
    let command = [&["documents", "add", text(file.path()), "--name", name], options].concat();
    ask(link, &archive::released_program(), &command).await.trim().to_owned()
}

/// Stores texts, counts and keys with the release, as far as `level` has them.
async fn fill(link: &str, level: u8) {
    let program = archive::released_program();
    let run = async |command: &[&str]| ask(link, &program, command).await;

    // The rules of each level divide this text differently.
    let letter = add(link, "letter", "Dear Zoë, the_ferry has H₂O and #fog โรงเรียนของเรา", &[]).await;
    add(link, "diary", "The sea, the sea", &[]).await;
    run(&["count", "--documents", &letter]).await;
    run(&["kv", "put", "colour", "green 👍🏽"]).await;

    if level >= WITH_FIRST_RULES {
        run(&["documents", "describe", &letter, "--field", "author=Ash"]).await;
        run(&["ngrams", "--documents", &letter, "--length", "2"]).await;
        add(link, "draft", "a first draft", &["--field=stage=draft"]).await;
        add(link, "draft", "a second draft", &["--replace"]).await;
    }
}

/// Asks the release for all texts and results of a room, and for the key of [`fill`].
async fn save_answers(link: &str, data: &Path) {
    let program = archive::released_program();
    let mut questions = Question::ask_for_texts(link, &program).await;
    questions.extend(Question::ask_for_results(link, &program).await);
    questions.push(Question::ask(link, &program, &["kv", "get", "colour"]).await);
    write_questions(data, &questions);
}

#[tokio::test]
async fn a_capped_store_of_each_level_converts_once_the_cap_is_removed() {
    let sample = sample("capped");
    for level in OLD_LEVELS.map(|level| level.to_string()) {
        let data = sample.path().join(&level);
        let mut capped = Machine::local_in(&data);
        capped.start_first(&["--level-max", &level]);
        assert_eq!(capped.process().end().await.code(), Some(2), "level {level}");

        let relay = start(&data);
        check_room(&format!("level {level}"), &relay.link(), &data).await;
    }
}

#[tokio::test]
async fn a_backup_of_each_level_is_restored_whole() {
    let sample = sample("capped");
    for level in OLD_LEVELS {
        let data = sample.path().join(level.to_string());
        let restored = restored(&data.join(BACKUP)).await;
        let relay = start(restored.path());
        check_room(&format!("level {level}"), &relay.link(), &data).await;
    }
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_at_each_level() {
    let folder = tempfile::tempdir().unwrap();
    for level in OLD_LEVELS {
        let data = folder.path().join(level.to_string());
        fs::create_dir(&data).unwrap();
        let mut relay = start_at(level, &data).await;
        fill(&relay.link(), level).await;
        save_answers(&relay.link(), &data).await;
        ask(&relay.link(), &relay.program, &["backup", text(&data.join(BACKUP))]).await;
        relay.process().stop().await;
    }
    save_sample("capped", folder.path());
}

#[tokio::test]
async fn an_unfinished_count_continues_unless_it_has_the_word_rules_of_level_3() {
    let data = sample("counts");
    let relay = start(data.path());
    let link = relay.link();
    let program = wordraft_binary();

    let jobs = until("the end of both counts", TIMEOUT, async || {
        let jobs = json_of(&link, &program, &["jobs", "ls"]).await["jobs"].as_array().unwrap().clone();
        if jobs.iter().any(|job| job["state"] == "running") { Err(jobs) } else { Ok(jobs) }
    })
    .await;
    let job_in = |mode: &str| jobs.iter().find(|job| job["mode"] == mode).expect(mode);

    let failed = job_in("words");
    assert_eq!(failed["state"], "failed", "{failed}");
    assert!(failed["reason"].as_str().unwrap().contains("count again"), "{failed}");
    let continued = job_in("whitespace")["id"].as_str().unwrap();
    let table = ask(&link, &program, &["jobs", "words", continued, "--csv"]).await;
    assert_eq!(table, "word,count\nsea,1000000\nthe_ferry,500000\n");

    // A running count would hold its text.
    wordraft(&["documents", "rm", "long", "--relay", &link], b"").await.output();
    assert_eq!(json_of(&link, &program, &["documents", "ls"]).await["documents"], json!([]));
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_during_two_counts() {
    let folder = tempfile::tempdir().unwrap();
    let mut relay = start_at(WITH_FIRST_RULES, folder.path()).await;
    let text = add(&relay.link(), "long", &"sea the_ferry sea\n".repeat(500_000), &[]).await;

    let room = relay.room();
    let submit = async |mode: &str| {
        room.post_json("jobs", &json!({"documents": [text], "mode": mode})).await.unwrap().ok();
    };
    tokio::join!(submit("words"), submit("whitespace"));
    let jobs = room.get("jobs").await.unwrap().ok().json();
    relay.process().kill();

    assert_eq!([&jobs["jobs"][0]["state"], &jobs["jobs"][1]["state"]], ["running"; 2]);
    save_sample("counts", folder.path());
}

fn reviews() -> String {
    let rows = (0..ROWS).map(|row| format!("{},ferry word{row}\n", 1 + row % 5));
    format!("stars,text\n{}", rows.collect::<String>())
}

#[tokio::test]
async fn an_interrupted_import_of_single_rows_is_reported_and_can_be_completed() {
    let data = sample("import");
    let relay = start(data.path());
    let link = relay.link();
    check_room("import", &link, data.path()).await;

    let ferries = async || json_of(&link, &wordraft_binary(), &["words", "--prefix=ferry"]).await;
    let partial = ferries().await;
    assert!(partial["warnings"].to_string().contains("rows may be missing"), "{partial}");

    relay.room().post(&format!("{IMPORT}&replace=name"), reviews()).await.unwrap().ok();
    let complete = ferries().await;
    assert_eq!(complete["words"][0]["count"], ROWS, "{complete}");
    assert!(!complete["warnings"].to_string().contains("rows may be missing"), "{complete}");
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_during_an_import() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut relay = start_at(WITH_SINGLE_ROWS, data).await;
    let room = relay.room();

    let some_rows = until("the first rows", TIMEOUT, async || {
        let listed = room.get("documents").await.unwrap().ok().json();
        let rows = listed["documents"].as_array().unwrap().len();
        if rows >= 10 { Ok(()) } else { Err(rows) }
    });
    // The request outlives the relay, which would otherwise take the rows back.
    let mut upload = std::pin::pin!(room.post(IMPORT, reviews()));
    tokio::select! {
        answer = &mut upload => panic!("the upload has ended: {answer:?}"),
        () = some_rows => relay.process().kill(),
    }

    // Only a restart shows which rows were committed.
    relay.restart();
    see_level(&relay.cluster(), WITH_SINGLE_ROWS).await;
    let commands = [
        &["words", "--limit=10000", "--order=word", "--csv"][..],
        &["documents", "ls", "--json"],
        &["documents", "get", "reviews.csv, row 2"],
        &["documents", "get", "reviews.csv, row 11"],
        &["frequencies", "ferry", "--csv", "--documents=reviews.csv, row 3"],
        &["find", "word5", "--csv"],
    ];
    let questions = Question::ask_all(&relay.link(), &relay.program, &commands).await;
    assert!(questions[0].output.lines().count() < ROWS, "all rows were stored");
    write_questions(data, &questions);
    relay.process().stop().await;
    save_sample("import", data);
}

fn sleeping_room(relay: &Machine, data: &Path) -> String {
    link(relay, &fs::read_to_string(data.join("room")).unwrap(), SECRET)
}

#[tokio::test]
async fn a_room_that_slept_through_the_upgrade_converts_when_it_wakes() {
    let data = sample("sleeping");
    let relay = start(data.path());
    check_room("sleeping", &sleeping_room(&relay, data.path()), data.path()).await;
}

#[tokio::test]
async fn a_backup_has_the_whole_of_a_room_that_slept_through_the_upgrade() {
    let data = sample("sleeping");
    let relay = start(data.path());
    ask(&relay.link(), &wordraft_binary(), &["documents", "ls"]).await;

    // The backup is not repeated: it has to wait for the room that it wakes.
    let backup = data.path().join(BACKUP);
    wordraft(&["backup", text(&backup), "--relay", &relay.link()], b"").await.output();
    drop(relay);

    let restored = restored(&backup).await;
    let relay = start(restored.path());
    check_room("restored", &sleeping_room(&relay, data.path()), data.path()).await;
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_with_a_sleeping_room() {
    let program = archive::released_program();
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut relay = start_at(WITH_ROOMS, data).await;

    let created = json_of(&relay.link(), &program, &["rooms", "create", "Class 7b"]).await;
    fs::write(data.join("room"), created["room"].as_str().unwrap()).unwrap();
    let room = sleeping_room(&relay, data);
    fill(&room, WITH_ROOMS).await;
    save_answers(&room, data).await;
    assert_eq!(json_of(&room, &program, &["status"]).await["level"], WITH_ROOMS);

    until("the room's sleep", TIMEOUT, async || {
        let rooms = json_of(&relay.link(), &program, &["rooms", "ls"]).await.to_string();
        if rooms.contains("\"awake\":false") { Ok(()) } else { Err(rooms) }
    })
    .await;
    relay.process().stop().await;
    save_sample("sleeping", data);
}
