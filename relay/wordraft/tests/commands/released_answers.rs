//! Commands give the exit codes and the machine-readable answers that each release gave. JSON objects may gain fields.
//!
//! `xtask/compatibility/answers` has the commands, their samples, one recording per release, and the corrected results.

mod comparison;

use comparison::{differences, mask};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tempfile::TempDir;
use testkit::machine::start_all;
use testkit::{Machine, wordraft_binary};
use tokio::io::{AsyncBufReadExt as _, BufReader};

/// A wrong result of a release.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Correction {
    release: String,
    command: String,
    reason: String,
    /// The right values, by their JSON pointers into the recorded answer.
    now: BTreeMap<String, Value>,
}

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../xtask/compatibility/answers").join(name)
}

fn commands() -> Vec<String> {
    let script = fs::read_to_string(path("commands.txt")).unwrap();
    script.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned).collect()
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix: sh")]
async fn the_answers_of_the_last_release_are_kept() {
    if let Ok(release) = std::env::var("RECORD_RELEASE") {
        record(&release).await;
    }
    let releases = fs::read_dir(path(""))
        .unwrap()
        .filter_map(|file| Some(file.unwrap().file_name().to_str()?.strip_suffix(".jsonl")?.to_owned()));
    let releases: Vec<String> = releases.collect();
    assert!(!releases.is_empty());

    let mut breaks = String::new();
    for release in releases {
        let mut session = Session::start().await;
        for expected in corrected_answers(&release) {
            let command = expected["command"].as_str().unwrap();
            for difference in differences(&expected, &session.run(command).await) {
                breaks += &format!("{release}: wordraft {command}\n  {difference}\n");
            }
        }
    }
    assert!(
        breaks.is_empty(),
        "these answers have changed:\n{breaks}Keep the released answer. If it was wrong, say why in xtask/compatibility/answers/corrections.json."
    );
}

#[test]
fn every_released_command_has_a_recorded_answer() {
    let commands = commands();
    let listing = fs::read_to_string(path("../commands.txt")).unwrap();
    let names = listing.lines().filter_map(|line| line.strip_prefix("  "));
    let names: Vec<&str> = names.filter(|name| name.starts_with(char::is_lowercase)).collect();
    assert!(names.contains(&"count"));

    // These two print help.
    for name in names.into_iter().filter(|name| !["completions", "man"].contains(name)) {
        assert!(commands.iter().any(|command| command.split(' ').next() == Some(name)), "{name}");
    }
}

async fn record(release: &str) {
    let mut session = Session::start().await;
    let mut recording = String::new();
    for command in commands() {
        recording += &format!("{}\n", session.run(&command).await);
    }
    fs::write(path(&format!("{release}.jsonl")), recording).unwrap();
}

fn corrected_answers(release: &str) -> Vec<Value> {
    let recording = fs::read_to_string(path(&format!("{release}.jsonl"))).unwrap();
    let mut answers: Vec<Value> = recording.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let mut corrections: Vec<Correction> =
        serde_json::from_slice(&fs::read(path("corrections.json")).unwrap()).unwrap();
    corrections.retain(|correction| correction.release == release);

    for Correction { command, reason, now, .. } in corrections {
        assert!(!reason.is_empty(), "the correction of `{command}` needs a reason");
        let answer = answers.iter_mut().find(|answer| answer["command"] == command).expect(&command);
        for (pointer, value) in now {
            *answer.pointer_mut(&pointer).expect(&pointer) = value;
        }
    }
    answers
}

/// A relay, and a folder with the samples.
struct Session {
    relay: Machine,
    folder: TempDir,
    variables: BTreeMap<&'static str, String>,
}

impl Session {
    async fn start() -> Session {
        let folder = tempfile::tempdir().unwrap();
        for sample in fs::read_dir(path("samples")).unwrap().map(Result::unwrap) {
            fs::copy(sample.path(), folder.path().join(sample.file_name())).unwrap();
        }

        let [relay] = start_all([Machine::local()]).await;
        Session { relay, folder, variables: BTreeMap::new() }
    }

    /// Returns the answer, without the values that differ between runs.
    async fn run(&mut self, line: &str) -> Value {
        if let Some(script) = line.strip_prefix("$ ") {
            let mut shell = tokio::process::Command::new("sh");
            let status = shell.args(["-c", script]).current_dir(&self.folder).status().await.unwrap();
            assert!(status.success(), "{line}");
            return json!({ "command": line });
        }

        let words = crate::manual::split(line.trim_end_matches('&'));
        let keeps_running = line.ends_with('&');
        let mut command = tokio::process::Command::new(wordraft_binary());
        command.args(words.iter().map(|word| self.variables.get(word).map_or(*word, String::as_str)));
        command.current_dir(&self.folder).env("WORDRAFT_RELAY", self.relay.link());
        command.env("XDG_DATA_HOME", self.folder.path());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.kill_on_drop(true).spawn().unwrap();

        let mut answer = json!({ "command": line });
        if keeps_running {
            let first = BufReader::new(child.stdout.take().unwrap()).lines().next_line().await.unwrap();
            answer["stdout"] = parsed_lines(first.unwrap_or_default().as_bytes()).into();
            // The next command may need its locks.
            child.kill().await.unwrap();
        } else {
            let output = child.wait_with_output().await.unwrap();
            answer["exit"] = output.status.code().into();
            answer["stdout"] = parsed_lines(&output.stdout).into();
            // The other lines are for people.
            answer["stderr"] = parsed_lines(&output.stderr).into_iter().filter(Value::is_object).collect();
        }

        self.remember_ids(&answer["stdout"][0]);
        for stream in ["stdout", "stderr"] {
            mask(&mut answer[stream], words[0]);
        }
        answer
    }

    fn remember_ids(&mut self, output: &Value) {
        let mut listed = output["documents"].as_array().into_iter().flatten();
        let earlier = listed.find(|text| text["replaced_by"].is_string()).unwrap_or(&Value::Null);
        for (variable, id) in
            [("JOB", &output["job"]), ("NODE", &output["node"]), ("EARLIER", &earlier["id"])]
        {
            if let Some(id) = id.as_str() {
                self.variables.insert(variable, id.to_owned());
            }
        }
    }
}

/// A line that is no JSON object stays a string.
fn parsed_lines(output: &[u8]) -> Vec<Value> {
    let parse = |line: &str| serde_json::from_str(line).ok().filter(Value::is_object).unwrap_or(line.into());
    String::from_utf8_lossy(output).split_terminator('\n').map(parse).collect()
}
