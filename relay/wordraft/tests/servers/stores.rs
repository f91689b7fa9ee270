//! What earlier releases stored opens whole: `tests/stores/servers` has a small cluster of each, made by its own commands, with questions and
//! the answers that it gave.
//!
//! `cargo xtask store COMMIT` makes the next one.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::path::{Path, PathBuf};
use testkit::cluster::PATIENCE;
use testkit::{TestNode, TestRelay, Text, archive, until};

const NODES: usize = 3;
/// More than are kept without a snapshot.
const CHANGES: u64 = 10_100;
const KEYS: u64 = 40;

/// A command, and what it printed.
#[derive(Serialize, Deserialize)]
struct Question {
    command: Vec<String>,
    output: String,
}

fn stores() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stores/servers")
}

#[tokio::test]
async fn the_store_of_every_release_opens_whole() {
    let mut opened = 0;
    for entry in stores().read_dir().expect("stores of releases") {
        let packed = entry.expect("a file can be listed").path();
        let data = tempfile::tempdir().expect("a directory for a test can be made");
        archive::unpack(&packed, data.path());
        let questions = std::fs::read(data.path().join("questions.json")).expect("questions");
        let questions: Vec<Question> = serde_json::from_slice(&questions).expect("questions");
        assert!(questions.len() > 5, "{}", packed.display());
        let relay = TestRelay::start_in(data, &testkit::cli::wordraft_binary(), NODES, &[]).await;
        for question in questions {
            let output = ask(&relay, &testkit::cli::wordraft_binary(), &question.command).await;
            let is_same = match serde_json::from_str(&question.output) {
                Ok(before) => has_all(&serde_json::from_str(&output).expect("JSON, as before"), &before),
                Err(_) => output == question.output,
            };
            assert!(is_same, "{}: {:?}\n{output}\n{}", packed.display(), question.command, question.output);
        }
        opened += 1;
    }
    assert!(opened > 0);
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

async fn ask(relay: &TestRelay, program: &Path, command: &[String]) -> String {
    let run = async || {
        let output = tokio::process::Command::new(program)
            .args(command)
            .env("WORDRAFT_RELAY", relay.link())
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
    until(&format!("an answer to {command:?}"), PATIENCE, run).await
}

/// Texts, counts, keys; members that came and went; a snapshot, and a log behind it.
#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let [program, archive] =
        ["RELEASED", "STORE"].map(|name| PathBuf::from(std::env::var_os(name).expect(name)));
    let mut relay = TestRelay::start_program(&program, NODES, &["--store-max", "100MB"]).await;
    let run = async |command: &[&str]| {
        let command: Vec<String> = command.iter().map(|word| (*word).to_owned()).collect();
        ask(&relay, &program, &command).await
    };
    let mut leaves = TestNode::start_program(&program, &relay.link(), "Gone", &["--threads", "1"]);
    relay.cluster().see_member("Gone").await;
    leaves.stop().await;
    run(&["members", "remove", "Gone"]).await;

    let texts = [Text::generate(60_000, 1), Text::generate(30_000, 2)];
    let paths = texts.each_ref().map(|text| text.path().to_str().expect("a path is a text"));
    for options in [&["--mode", "unicode"][..], &["--mode", "whitespace", "--verify", "3"]] {
        run(&[&["count", "--keep", paths[0], paths[1]], options].concat()).await;
    }
    change_keys(&relay).await;
    run(&["kv", "delete", "key 7"]).await;
    run(&["documents", "add", "--name", "Zoë's \"text\", 中", paths[1]]).await;
    run(&["kv", "put", "last", "👍🏽"]).await;
    let _stays = TestNode::start_program(&program, &relay.link(), "Away", &["--threads", "1"]);
    relay.cluster().see_member("Away").await;

    let mut questions = Vec::new();
    let mut note = async |command: &[&str]| {
        let output = run(command).await;
        let command = command.iter().map(|word| (*word).to_owned()).collect();
        questions.push(Question { command, output: output.clone() });
        serde_json::from_str::<Value>(&output).unwrap_or_default()
    };
    let documents = note(&["documents", "ls", "--json"]).await;
    for document in documents["documents"].as_array().expect("a list") {
        note(&["documents", "get", document["id"].as_str().expect("an id")]).await;
    }
    let jobs = note(&["jobs", "ls", "--json"]).await;
    for job in jobs["jobs"].as_array().expect("a list") {
        let job = job["id"].as_str().expect("an id");
        note(&["jobs", "show", job, "--json"]).await;
        note(&["jobs", "words", job, "--csv"]).await;
    }
    note(&["kv", "ls", "--values", "--json"]).await;
    relay.stop().await;
    let text = serde_json::to_string_pretty(&questions).expect("questions are JSON");
    std::fs::write(relay.data().join("questions.json"), text).expect("the folder of a test can be written");
    archive::pack(relay.data(), &archive);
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
