//! Stores and counts the example, the first time that a data folder is used.

use super::server::Server;
use crate::example;
use crate::workspace::{Step, Workspace, note, printed_by, shown};
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::process::Command;
use std::time::{Duration, Instant};

const LEVEL_TIME_MAX: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Returns whether the room has the example. A room with the user's own texts stays as it is.
pub fn fill(workspace: &Workspace, server: &Server) -> anyhow::Result<bool> {
    let folder = workspace.target().join("run");
    let wordraft = |arguments: &[&str]| {
        let mut command = workspace.command(workspace.program());
        command.args(arguments).current_dir(&folder).env("WORDRAFT_RELAY", &server.link);
        command
    };
    let is_of_example = |text: &Value| {
        let name = text["name"].as_str().unwrap_or_default();
        folder.join("example").join(name).is_file()
    };
    let listed = json(wordraft(&["documents", "ls", "--json"]))?;
    let kept =
        listed["documents"].as_array().into_iter().flatten().filter(|text| text["expires_at"].is_null());
    let (of_example, own): (Vec<_>, Vec<_>) = kept.partition(|text| is_of_example(text));
    // Written last, so that an interrupted run is completed, and a deleted example does not come back.
    let marker = server.data.join("example-stored");
    if marker.exists() || !own.is_empty() {
        return Ok(!of_example.is_empty());
    }

    let step = Step::begin("Example", "the cluster stores thirty texts, and counts their words");
    let deadline = Instant::now() + LEVEL_TIME_MAX;
    while !has_final_level(&json(wordraft(&["status", "--json"]))?) {
        ensure!(Instant::now() < deadline, "the cluster has not raised its level\n{}", server.log_tail());
        std::thread::sleep(POLL_INTERVAL);
    }
    workspace.emptied("run/example")?;
    for mut command in example::COMMANDS.map(wordraft) {
        note(&shown(&command));
        printed_by(&mut command)
            .with_context(|| format!("the example could not be stored\n{}", server.log_tail()))?;
    }
    std::fs::write(marker, "")?;
    step.done();
    Ok(true)
}

fn json(mut command: Command) -> anyhow::Result<Value> {
    Ok(serde_json::from_str(&printed_by(&mut command)?)?)
}

/// A new cluster takes no fields until it has raised its level.
fn has_final_level(status: &Value) -> bool {
    let mut members = status["members"].as_array().into_iter().flatten();
    members.any(|member| member["program"]["to"].as_u64() <= status["level"].as_u64())
}
