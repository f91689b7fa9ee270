//! What earlier releases stored opens whole: `tests/stores/servers` has a small cluster of each, made by its own commands, with questions and
//! the answers that it gave, and from 4b76708 on with a backup. `tests/stores/relays` has linked relays, and invitations to their room.
//! `tests/stores/rooms` has kept rooms, and `tests/stores/sources` a project with tables, versions and rounds of hand-ins.
//! `tests/stores/tables` has row groups, `tests/stores/secrets` a revoked secret and a certificate authority, and
//! `tests/stores/migrate` clusters that have stopped at old levels.
//!
//! `cargo xtask store COMMIT` makes the next one.

mod migrate;
mod relays;
mod rooms;
mod secrets;
mod sources;
mod tables;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::ffi::OsStr;
use std::fmt::Debug;
use std::fs::DirEntry;
use std::io;
use std::path::Path;
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::{TestNode, TestRelay, Text, archive, until, wordraft, wordraft_binary};

const NODES: usize = 3;
/// More than are kept without a snapshot.
const CHANGES: u64 = 10_100;
const KEYS: u64 = 40;
const BACKUP: &str = "cluster.backup";

/// A command, and what it printed.
#[derive(Serialize, Deserialize)]
struct Question {
    command: Vec<String>,
    output: String,
}

impl Question {
    async fn ask(link: &str, program: &Path, command: &[&str]) -> Question {
        let output = ask(link, program, command).await;
        Question { command: command.iter().map(|word| (*word).to_owned()).collect(), output }
    }

    async fn ask_all(link: &str, program: &Path, commands: &[&[&str]]) -> Vec<Question> {
        let mut questions = Vec::new();
        for command in commands {
            questions.push(Question::ask(link, program, command).await);
        }
        questions
    }

    /// The list of a room's texts, and the content of each.
    async fn ask_for_texts(link: &str, program: &Path) -> Vec<Question> {
        let mut questions = vec![Question::ask(link, program, &["documents", "ls", "--json"]).await];
        let listed: Value = serde_json::from_str(&questions[0].output).expect("JSON");
        for document in listed["documents"].as_array().expect("a list") {
            let id = document["id"].as_str().expect("an id");
            questions.push(Question::ask(link, program, &["documents", "get", id]).await);
        }
        questions
    }

    /// The list of a room's counts, and the figures and words of each.
    async fn ask_for_results(link: &str, program: &Path) -> Vec<Question> {
        let mut questions = vec![Question::ask(link, program, &["jobs", "ls", "--json"]).await];
        let listed: Value = serde_json::from_str(&questions[0].output).expect("JSON");
        for job in listed["jobs"].as_array().expect("a list") {
            let id = job["id"].as_str().expect("an id");
            questions.push(Question::ask(link, program, &["jobs", "show", id, "--json"]).await);
            if job["deleted"].is_null() {
                questions.push(Question::ask(link, program, &["jobs", "words", id, "--csv"]).await);
            }
        }
        questions
    }
}

/// The stores of one kind, by their file names.
fn unpacked(kind: &str) -> Vec<(String, TempDir)> {
    let stores = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stores").join(kind);
    let unpack = |entry: io::Result<DirEntry>| {
        let entry = entry.expect("a file can be listed");
        let data = tempfile::tempdir().expect("a directory for a test can be made");
        archive::unpack(&entry.path(), data.path());
        (entry.file_name().to_string_lossy().into_owned(), data)
    };
    let stores: Vec<_> = stores.read_dir().expect("stores of releases").map(unpack).collect();
    assert!(!stores.is_empty());
    stores
}

fn text(path: &Path) -> &str {
    path.to_str().expect("a path is a text")
}

fn questions_in(data: &Path) -> Vec<Question> {
    let questions = std::fs::read(data.join("questions.json")).expect("questions");
    serde_json::from_slice(&questions).expect("questions")
}

fn write_questions(data: &Path, questions: &[Question]) {
    let questions = serde_json::to_vec_pretty(questions).expect("questions are JSON");
    std::fs::write(data.join("questions.json"), questions).expect("the folder of a test can be written");
}

/// A new data folder, in which this program has restored the backup.
async fn restored(backup: &Path) -> TempDir {
    let data = tempfile::tempdir().expect("a directory for a test can be made");
    wordraft(&["restore", text(backup), "--data", text(data.path())], b"").await.output();
    data
}

#[tokio::test]
async fn the_store_of_every_release_opens_whole() {
    for (release, data) in unpacked("servers") {
        let questions = questions_in(data.path());
        let relay = TestRelay::start_in(data, &wordraft_binary(), NODES, &[]).await;
        check_answers(&release, &relay.link(), questions).await;
    }
}

#[tokio::test]
async fn the_backup_of_every_release_is_restored_whole() {
    let mut stores = unpacked("servers");
    stores.retain(|(_, data)| data.path().join(BACKUP).exists());
    assert!(!stores.is_empty());
    for (release, data) in stores {
        let restored = restored(&data.path().join(BACKUP)).await;
        let relay = TestRelay::start_in(restored, &wordraft_binary(), 1, &[]).await;
        let mut questions = questions_in(data.path());
        for question in questions.iter_mut().filter(|question| question.command[0] == "kv") {
            // A restored cluster skips the versions that the old one may have used after the backup.
            let mut list: Value = serde_json::from_str(&question.output).expect("a list of keys");
            list.as_object_mut().expect("a list of keys").remove("version");
            question.output = list.to_string();
        }
        check_answers(&release, &relay.link(), questions).await;
    }
}

async fn check_answers(release: &str, link: &str, questions: Vec<Question>) {
    assert!(questions.len() > 5, "{release}");
    for question in questions {
        // Earlier releases listed each row of a table.
        let mut command = question.command.clone();
        command.extend(command.starts_with(&["documents".into(), "ls".into()]).then(|| "--rows".to_owned()));
        let output = ask(link, &wordraft_binary(), &command).await;
        let is_same = match serde_json::from_str(&question.output) {
            Ok(before) => has_all(&serde_json::from_str(&output).expect("JSON, as before"), &before),
            Err(_) => output == question.output,
        };
        assert!(is_same, "{release}: {:?}\n{output}\n{}", question.command, question.output);
    }
}

/// Later releases may say more.
fn has_all(now: &Value, before: &Value) -> bool {
    match (now, before) {
        (Value::Object(now), Value::Object(before)) => {
            before.iter().all(|(name, value)| now.get(name).is_some_and(|now| has_all(now, value)))
        }
        (Value::Array(now), Value::Array(before)) => {
            now.len() == before.len() && now.iter().zip(before).all(|(now, before)| has_all(now, before))
        }
        _ => now == before,
    }
}

async fn ask(link: &str, program: &Path, command: &[impl AsRef<OsStr> + Debug]) -> String {
    let run = async || {
        let output = tokio::process::Command::new(program)
            .args(command)
            .env("WORDRAFT_RELAY", link)
            .output()
            .await
            .expect("the program starts");
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        if output.status.success() {
            Ok(String::from_utf8(output.stdout).expect("a text"))
        } else {
            Err(said)
        }
    };
    until(&format!("an answer to {command:?}"), TIMEOUT, run).await
}

/// Texts, counts, keys; members that came and went; a snapshot, and a log behind it.
#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let program = archive::released_program();
    let mut relay = TestRelay::start_program(&program, NODES, &["--store-max", "100MB"]).await;
    relay.cluster().see_voters(NODES).await;
    let link = relay.link();
    let run = async |command: &[&str]| ask(&link, &program, command).await;
    let mut leaves = TestNode::start_program(&program, &relay.link(), "Gone", &["--threads", "1"]);
    relay.cluster().see_member("Gone").await;
    leaves.stop().await;
    run(&["members", "remove", "Gone"]).await;

    let texts = [Text::generate(60_000, 1), Text::generate(30_000, 2)];
    let paths = texts.each_ref().map(|file| text(file.path()));
    for options in [&["--mode", "unicode"][..], &["--mode", "whitespace", "--verify", "3"]] {
        run(&[&["count", "--keep", paths[0], paths[1]], options].concat()).await;
    }
    add_and_delete(&run).await;
    change_keys(&relay).await;
    // Once more, so that both the snapshot and the log have it.
    add_and_delete(&run).await;
    run(&["kv", "delete", "key 7"]).await;
    run(&["documents", "add", "--name", "Zoë's \"text\", 中", paths[1]]).await;
    run(&["kv", "put", "last", "👍🏽"]).await;
    let _stays = TestNode::start_program(&program, &relay.link(), "Away", &["--threads", "1"]);
    relay.cluster().see_member("Away").await;
    run(&["members", "set", "Away", "non-voter"]).await;

    let mut questions = Question::ask_for_texts(&link, &program).await;
    questions.extend(Question::ask_for_results(&link, &program).await);
    questions.push(Question::ask(&link, &program, &["kv", "ls", "--values", "--json"]).await);
    run(&["backup", text(&relay.data().join(BACKUP))]).await;
    relay.stop().await;
    write_questions(relay.data(), &questions);
    archive::pack(relay.data(), &archive::new_store("servers"));
}

/// Texts with fields and records, counts of n-grams and with word options, a deleted result, a renamed text, and a result without its text.
async fn add_and_delete(run: &impl AsyncFn(&[&str]) -> String) {
    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let file = folder.path().join("notes.csv");
    std::fs::write(&file, "Bill's well-known H₂O,_very_ cold\nthe sea,the Sea¹\n").expect("our own folder");
    let added = run(&["documents", "add", "--field", "author=Zoë", text(&file)]).await;
    run(&["count", "--documents", added.trim(), "--mode", "words,hyphens,case"]).await;
    run(&["ngrams", "--documents", added.trim(), "--length", "2"]).await;
    let deleted = run(&["documents", "add", "--name", "deleted.csv", text(&file)]).await;
    run(&["count", "--documents", deleted.trim()]).await;
    run(&["documents", "rm", deleted.trim()]).await;

    run(&["count", "--documents", added.trim(), "--mode", "words,social"]).await;
    run(&["documents", "rename", added.trim(), "renamed notes"]).await;
    run(&["count", "--forget", "--column", "1", text(&file)]).await;
}

async fn change_keys(relay: &TestRelay) {
    let room = &relay.room();
    let change = async |client: u64| {
        for number in (client..CHANGES).step_by(64) {
            let path = format!("kv/key%20{}", number % KEYS);
            room.put(&path, format!("value {number}")).await.expect("an answer").ok();
        }
    };
    futures_util::future::join_all((0..64).map(change)).await;
}
