//! The program for Windows, under Wine. The suite passes its path in `WINDOWS_PROGRAM`.

use crate::everyday;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::cluster::members;
use testkit::{Process, TestRelay, Text, reserve_port, wordraft, wordraft_binary};

fn windows(arguments: &[&str]) -> Command {
    let mut command = Command::new("wine");
    command.arg(std::env::var_os("WINDOWS_PROGRAM").expect("the suite sets it")).args(arguments);
    command.env_remove("XDG_DATA_HOME");
    command
}

/// Runs a command on both systems, each with its own separator in `path`, and returns their common output.
fn on_both(folder: &Path, arguments: &[&str], path: &str) -> String {
    let run = |command: &mut Command| {
        let output = command.current_dir(folder).output().unwrap();
        (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
    };
    let expected = run(Command::new(wordraft_binary()).args(arguments).arg(path));
    assert_eq!(run(windows(arguments).arg(path.replace('/', "\\"))), expected, "{arguments:?} {path}");
    expected.1
}

#[test]
#[ignore = "needs Wine: cargo xtask test windows"]
fn files_give_the_same_tables_and_names() {
    let folder = tempfile::tempdir().unwrap();
    let inner = folder.path().join("texts/Käthe's пекарня");
    std::fs::create_dir_all(&inner).unwrap();
    everyday::write(&inner);
    // Large enough to be read by several threads.
    std::fs::copy(Text::generate(3 << 20, 1).path(), folder.path().join("texts/large.txt")).unwrap();
    for (arguments, path, expected) in [
        (&["count", "--csv", "--local"][..], "texts", "тёплый"),
        (&["ngrams", "--length", "2", "--csv", "--local"], "texts/*/*.html", "bakery's bread"),
        (&["find", "bread", "--json", "--local"], "texts", "Käthe's пекарня/page.html"),
    ] {
        assert!(on_both(folder.path(), arguments, path).contains(expected), "{arguments:?}");
    }
}

#[tokio::test]
#[ignore = "needs Wine: cargo xtask test windows"]
async fn a_windows_node_joins_is_killed_and_returns_with_its_data() {
    let (relay, folder) = (TestRelay::start(1).await, tempfile::tempdir().unwrap());
    let (link, cluster) = (relay.link(), relay.cluster());
    let start = || {
        let mut command = windows(&["node", "--relay", &link, "--name", "Windows", "--data", "data\\node"]);
        command.current_dir(&folder).env("WORDRAFT_MACHINE", "laptop");
        Process::start("Windows", command)
    };
    let (mut node, _linux) = (start(), testkit::TestNode::start(&link, "Linux"));
    let id = cluster.see_member("Windows").await;
    cluster.see_voters(3).await;
    // The leader certainly has the key.
    cluster.make_leader(&id).await;
    cluster.put("before", "kept").await;
    let text = Text::generate(1 << 20, 2);
    wordraft(&["documents", "add", "--relay", &link, text.path().to_str().unwrap()], b"").await.output();

    node.kill();
    let is_offline = |member: &Value| member["node"] == *id && member["online"] == false;
    cluster.see("the loss", |view| members(view).iter().any(is_offline)).await;
    cluster.put("meanwhile", "caught up").await;
    let mut node = start();
    assert_eq!(cluster.see_member("Windows").await, id, "a node without its log would get a new id");
    cluster.make_leader(&id).await;
    assert_eq!([cluster.get("before").await, cluster.get("meanwhile").await], ["kept", "caught up"]);
    let counted = windows(&["count", "--relay", &link, "--csv", "--documents", "*"]).output().unwrap();
    assert!(String::from_utf8_lossy(&counted.stdout) == text.csv());
    // Wine turns SIGINT into Ctrl-C.
    assert!(node.stop().await.success());
}

#[tokio::test]
#[ignore = "needs Wine: cargo xtask test windows"]
async fn open_keeps_its_texts_in_the_local_profile() {
    let (port, folder) = (reserve_port(), tempfile::tempdir().unwrap());
    everyday::write(folder.path());
    let address = format!("127.0.0.1:{port}");
    for files in [&["PAGE.*"][..], &[]] {
        let mut open = windows(&["open", "--no-browser", "--relay", &address]);
        open.args(files).current_dir(&folder);
        let mut relay = Process::start("open", open);
        relay.logged("the last line", |line| line.contains("Ctrl-C").then_some(())).await;

        // Only the relay's own user needs no secret, and under Wine a Linux process has no known user.
        let output = windows(&["documents", "get", "page.html", "--relay", &address]).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("bread"), "{output:?}");
        relay.kill();
    }
    let users =
        PathBuf::from(std::env::var_os("WINEPREFIX").unwrap()).join("drive_c/users").read_dir().unwrap();
    let mut folders =
        users.map(|user| user.unwrap().path().join(format!("AppData/Local/wordraft/relay-{port}")));
    std::fs::remove_dir_all(folders.find(|folder| folder.is_dir()).expect("a data folder")).unwrap();
}

#[test]
#[ignore = "needs Wine: cargo xtask test windows"]
fn a_missing_drive_is_an_error() {
    let output = windows(&["relay", "--listen", "127.0.0.1:0", "--data", "Q:\\data"]).output().unwrap();
    assert!(
        output.status.code() == Some(1) && String::from_utf8_lossy(&output.stderr).contains("Q:"),
        "{output:?}"
    );
}
