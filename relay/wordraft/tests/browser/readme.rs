//! The README's example and its first five minutes, done as it says. The test also takes the README's pictures.

#[path = "../../../../xtask/src/example.rs"]
pub mod example;

use serde_json::json;
use std::collections::VecDeque;
use std::process::Command;
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Process, Tab, TestRelay, until, wordraft_binary};

const README: &str = include_str!("../../../../README.md");
const PROGRAM: &str = "target/debug/wordraft";

#[derive(Debug)]
enum Instruction {
    /// A name in bold.
    Click(&'static str),
    /// An indented line.
    Run(&'static str),
}

/// Follows the instructions in their order.
struct Reader {
    instructions: VecDeque<Instruction>,
    relay: TestRelay,
    folder: TempDir,
}

impl Reader {
    /// Starts where `cargo xtask run` prints its link.
    async fn after_run() -> Reader {
        let (_, section) =
            README.split_once("\n## The first five minutes\n").expect("the README has this section");
        let of_line = |line: &'static str| match line.strip_prefix("       ") {
            Some(command) => vec![Instruction::Run(command)],
            None => line.split("**").skip(1).step_by(2).map(Instruction::Click).collect(),
        };
        let instructions =
            section.lines().take_while(|line| !line.starts_with("## ")).flat_map(of_line).collect();
        let relay = TestRelay::start_with(3, &["--chaos"]).await;
        let reader = Reader { instructions, relay, folder: tempfile::tempdir().unwrap() };
        for arguments in example::COMMANDS {
            output(reader.command(Command::new(wordraft_binary())).args(arguments));
        }
        reader
    }

    fn command(&self, mut command: Command) -> Command {
        command.current_dir(&self.folder).env("XDG_DATA_HOME", self.folder.path());
        command.env("WORDRAFT_RELAY", self.relay.link()).env("WORDRAFT_MACHINE", self.relay.data());
        command
    }

    fn shell(&self, line: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-c", &line.replace(PROGRAM, "\"$0\"")]).arg(wordraft_binary());
        self.command(shell)
    }

    fn next_command(&mut self) -> &'static str {
        match self.instructions.pop_front() {
            Some(Instruction::Run(line)) => line,
            other => panic!("the test expects a command, but the README has {other:?}"),
        }
    }

    /// Clicks the visible control that has the next name.
    async fn click(&mut self, tab: &Tab) {
        let name = match self.instructions.pop_front() {
            Some(Instruction::Click(name)) => name,
            other => panic!("the test expects a click, but the README has {other:?}"),
        };
        let find = "return [...document.querySelectorAll('a, button:enabled')]
            .find((control) => control.checkVisibility() && control.innerText.split('\\n')[0] == arguments[0])?.id";
        let id = until(name, TIMEOUT, async || {
            tab.run_with(find, vec![json!(name)]).await.as_str().map(str::to_owned).ok_or("no such control")
        });
        tab.click(&format!("#{}", id.await)).await;
    }
}

fn output(command: &mut Command) -> String {
    let ended = command.output().unwrap();
    assert!(ended.status.success(), "{command:?}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8(ended.stdout).unwrap()
}

async fn shows(tab: &Tab, selector: &str, text: &str) {
    let texts = format!("[...document.querySelectorAll({})].map((it) => it.innerText)", json!(selector));
    tab.until(&format!("{texts}.some((text) => text.includes({}))", json!(text)), TIMEOUT).await;
}

pub async fn take_picture(tab: &Tab, name: &str, height: u32) {
    tab.run("document.documentElement.style = 'scrollbar-width: none'").await;
    let screen = json!({ "width": 1280, "height": height, "deviceScaleFactor": 1, "mobile": false });
    tab.dev_tools("Emulation.setDeviceMetricsOverride", screen).await;
    let path = tab.screenshot(name).await;
    std::fs::write(&path, testkit::png::with_palette(&std::fs::read(&path).unwrap())).unwrap();
}

/// The number of words, once a slow count has ended.
async fn total(tab: &Tab) -> String {
    shows(tab, "#parts[data-state=done] h3", " words").await;
    tab.text("#parts h3").await.split(' ').nth_back(1).unwrap().to_owned()
}

fn check_example(reader: &Reader) {
    let (_, block) = README.split_once("```console\n$ ").expect("the README shows a command with its output");
    let (line, shown) = block.split_once("```").unwrap().0.split_once('\n').unwrap();
    let printed = output(&mut reader.shell(line));
    assert!(printed.lines().map(str::trim_end).eq(shown.lines()), "{line} prints:\n{printed}");
}

#[tokio::test]
#[cfg_attr(unix, ignore = "needs Chromium: cargo xtask test")]
#[cfg_attr(windows, ignore = "needs Unix: sh")]
async fn the_first_five_minutes_work_as_written() {
    let (mut reader, browser) = (Reader::after_run().await, Browser::start_throttled().await);
    check_example(&reader);

    let first = browser.open(&(reader.relay.link() + example::ANSWER)).await;
    shows(&first, "#trend .asked", "“sail” falls from 1870 to 1930").await;
    shows(&first, ".side h2", "30 texts").await;
    let answer = first.text("#trend .asked").await;
    take_picture(&first, "readme-answer", 768).await;
    reader.click(&first).await;
    shows(&first, "#concordance .place", "sail").await;

    reader.click(&first).await;
    reader.click(&first).await;
    first
        .until("document.querySelector('#parts .gone')?.innerText.includes('reassigned')", 4 * TIMEOUT)
        .await;
    shows(&first, "#election li", "With its own vote").await;
    take_picture(&first, "readme-election", 768).await;
    first.until("document.querySelector('#crash-account[data-done=true]')", 4 * TIMEOUT).await;
    let (words, local) = (total(&first).await, reader.next_command());
    assert_eq!(first.text("#parts code").await, local.replace(PROGRAM, "wordraft"));
    let printed = output(&mut reader.shell(local));
    assert!(printed.lines().any(|line| line.split_whitespace().eq(["words", &words])), "{words}: {printed}");
    assert_eq!(first.text("#total-undisturbed").await, words);
    first.has_no_barriers("slow-count").await;

    let node = reader.next_command();
    let (_server, name) =
        (Process::start("node", reader.shell(node)), node.split('"').nth(1).expect("a name"));
    shows(&first, "#voters .who, #helpers li", name).await;
    reader.click(&first).await;
    first.until(&format!("{}.querySelector('.done')", share_of(name)), TIMEOUT).await;
    assert_eq!(total(&first).await, words);

    let second = browser.opened_by(reader.click(&first)).await;
    shows(&second, "#experiment", "This tab leads").await;
    let leader = second.text("#leader bdi").await;
    second.close().await;
    shows(&first, "#election:not(.earlier) li:first-child", &leader).await;
    assert!(reader.instructions.is_empty(), "the test leaves out {:?}", reader.instructions);

    // The generated words change no answer, nor what the room's own link shows.
    check_example(&reader);
    first.goto("about:blank").await;
    first.goto(&(reader.relay.link() + example::ANSWER)).await;
    shows(&first, "#trend .asked", &answer).await;
    first.goto(&reader.relay.link()).await;
    first.until("document.querySelector('#most-frequent tbody th')?.innerText == 'herring'", TIMEOUT).await;
    shows(&first, "#job-title", "All 30 texts").await;
    first.screenshot("example-room").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

/// An expression for a member's element among the parts.
fn share_of(name: &str) -> String {
    format!(
        "[...document.querySelectorAll('#parts li')].find((share) => share.firstChild.innerText == {})",
        json!(name)
    )
}
