//! The commands in the manual's `console` blocks print what the manual shows.
//!
//! A block holds one command and its standard output. If its last line is `...`, it shows only the first lines.
//! `UPDATE_TRANSCRIPTS=1 cargo test -p wordraft --test commands manual::` rewrites the outputs. Check the prose
//! afterwards, because it quotes some of the figures.

use std::fs;
use std::path::Path;
use testkit::{Process, TestRelay};
use tokio::process::Command;

/// The tutorial comes first, because it stores the texts that the other pages use.
const PAGES: [&str; 3] = ["tutorial.md", "questions.md", "words.md"];
const BLOCK_START: &str = "```console\n";
const PROMPT: &str = "$ wordraft ";
const OMISSION: &str = "...";
const DEFAULT_LINK: &str = "http://127.0.0.1:3000/r/lobby";

#[tokio::test]
async fn the_commands_print_what_the_manual_shows() {
    let (relay, folder) = (TestRelay::start(1).await, tempfile::tempdir().unwrap());
    let is_update = std::env::var_os("UPDATE_TRANSCRIPTS").is_some();
    for name in PAGES {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(name);
        let page = fs::read_to_string(&path).unwrap();
        let commands = page.matches(PROMPT).count();
        assert!(commands > 0, "{name} has no commands");
        assert_eq!(commands, page.matches(BLOCK_START).count(), "{name}: each command needs its own block");

        let mut sections = page.split(BLOCK_START);
        let mut updated = sections.next().unwrap().to_owned();
        for section in sections {
            let (block, prose) = section.split_once("```").expect("the block is closed");
            let (line, shown) = block.split_once('\n').expect("the block has a command");
            let printed = excerpt(&run(line, &relay, folder.path()).await, shown);
            assert!(
                is_update || printed == shown,
                "{name} shows:\n{block}\nThe command prints:\n{printed}\nUPDATE_TRANSCRIPTS=1 updates the page."
            );
            updated.extend([BLOCK_START, line, "\n", printed.as_str(), "```", prose]);
        }
        if updated != page {
            fs::write(&path, updated).unwrap();
        }
    }
}

/// Returns the command's standard output, as it would be with a relay on the default port.
async fn run(line: &str, relay: &TestRelay, folder: &Path) -> String {
    let arguments = split(line.strip_prefix(PROMPT).expect("the block begins with a command"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_wordraft"));
    command.args(&arguments).current_dir(folder).env("WORDRAFT_RELAY", relay.link()).kill_on_drop(true);
    if arguments[0] == "open" {
        command.arg("--no-browser").env("XDG_DATA_HOME", folder);
    }
    // It follows its folder until it is stopped, and the id of its room ends at random.
    if arguments.contains(&"--project") {
        let mut process = Process::start("open", command.into_std());
        process.logged("the texts", |line| line.contains("Ctrl-C").then_some(())).await;
        return format!("{OMISSION}\n");
    }
    let output = command.output().await.unwrap();
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    let printed = String::from_utf8(output.stdout).unwrap().replace(&relay.link(), DEFAULT_LINK);
    // It suggests a command with the system's quotation marks.
    if arguments[0] == "sample" { printed.replace('"', "'") } else { printed }
}

/// Splits at spaces outside single quotes, and rejects characters that a reader's shell would interpret.
pub fn split(line: &str) -> Vec<&str> {
    let mut arguments = Vec::new();
    for (piece, is_quoted) in line.split('\'').zip([false, true].into_iter().cycle()) {
        if is_quoted {
            arguments.push(piece);
        } else {
            assert!(!piece.contains(|sign: char| "\"\\*?<>|&;$#()".contains(sign)), "{line} needs quotes");
            arguments.extend(piece.split_whitespace());
        }
    }
    arguments
}

/// Removes trailing spaces, and cuts the output where the manual does.
fn excerpt(printed: &str, shown: &str) -> String {
    let mut lines: Vec<&str> = printed.lines().map(str::trim_end).collect();
    if let Some(length) = shown.lines().position(|line| line == OMISSION)
        && length < lines.len()
    {
        lines.truncate(length);
        lines.push(OMISSION);
    }
    lines.into_iter().flat_map(|line| [line, "\n"]).collect()
}
