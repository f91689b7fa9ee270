//! Links that give less than the room's own, made and used on the command line.

use serde_json::Value;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use testkit::network::{is_inside, run_inside};
use testkit::{Network, TestRelay};

/// Ends with the test.
struct Relay {
    child: Child,
    link: String,
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

fn wordraft(link: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_wordraft"));
    command.env("WORDRAFT_RELAY", link).env("RUST_LOG", "off").stdin(Stdio::null());
    command
}

fn start(data: &Path, listen: &str, more: &[&str]) -> Relay {
    let mut command = wordraft("http://127.0.0.1:1");
    command.args(["relay", "--json", "--nodes", "1", "--listen", listen, "--data"]).arg(data).args(more);
    command.envs(testkit::timeout_variable());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    let started: Value = serde_json::from_str(&line).unwrap();
    Relay { child, link: started["link"].as_str().unwrap().to_owned() }
}

fn run(link: &str, arguments: &[&str]) -> Output {
    wordraft(link).args(arguments).output().unwrap()
}

#[track_caller]
fn works(link: &str, arguments: &[&str]) -> String {
    let output = run(link, arguments);
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

#[track_caller]
fn is_refused(link: &str, arguments: &[&str], code: i32, said: &str) {
    let output = run(link, arguments);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {stderr}");
    assert!(stderr.contains(said), "{arguments:?}: {stderr}");
}

#[tokio::test]
async fn a_view_only_link_reads_and_changes_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    std::fs::write(path("secret"), "open sesame").unwrap();
    std::fs::write(path("text"), "one two two").unwrap();
    std::fs::write(path("kept"), "three four").unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", &path("secret")]).await;
    let link = format!("{}#open%20sesame", relay.link());
    works(&link, &["count", "--keep", &path("kept")]);
    let jobs: Value = serde_json::from_str(&works(&link, &["jobs", "ls", "--json"])).unwrap();
    let job = jobs["jobs"][0]["id"].as_str().unwrap();

    let watch = works(&link, &["link", "--watch", "--until", "1d"]);
    assert!(watch.contains("/r/lobby#watch.2") && !watch.contains("sesame"), "{watch}");
    for reading in [
        &["status"][..],
        &["members", "ls"],
        &["leader", "show"],
        &["documents", "ls"],
        &["jobs", "ls"],
        &["jobs", "show", job],
    ] {
        works(&watch, reading);
    }
    let documents: Value = serde_json::from_str(&works(&watch, &["documents", "ls", "--json"])).unwrap();
    let document = documents["documents"][0]["id"].as_str().unwrap();
    for changing in [
        &["count", &path("text")][..],
        &["documents", "add", &path("text")],
        &["documents", "rm", document],
        &["jobs", "cancel", job],
        &["kv", "put", "k", "v"],
        &["kv", "get", "k"],
        &["backup", &path("backup")],
        &["node", "--data", &path("node")],
        &["link"],
    ] {
        is_refused(&watch, changing, 4, "this link is view-only");
    }
    is_refused(&watch, &["link", "--watch"], 4, "ask a person who has the room's secret");

    let contribute = works(&link, &["link", "--contribute"]);
    let at_home = |home: &str, arguments: &[&str]| {
        let mut command = wordraft(&contribute);
        let output =
            command.args(arguments).env("XDG_DATA_HOME", path(home)).env("USER", home).output().unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    assert_eq!(at_home("ada", &["documents", "add", "--name", "essay", &path("text")]).0, Some(0));
    let listed = works(&link, &["documents", "ls", "--json"]);
    assert!(listed.contains(r#""added_by":"ada""#), "{listed}");
    let (code, said) = at_home("bob", &["documents", "rm", "essay"]);
    assert!(code == Some(4) && said.contains("only what was added"), "{said}");
    assert_eq!(at_home("ada", &["documents", "rm", "essay"]).0, Some(0));
    is_refused(&contribute, &["kv", "put", "k", "v"], 4, "this link is for contributing");

    let join = works(&link, &["link", "--until", "1d"]);
    assert!(join.contains("/r/lobby#join.2"), "{join}");
    works(&join, &["kv", "put", "k", "v"]);
    let node = ["node", "--data", &path("node"), "--http", "127.0.0.1:0"];
    is_refused(&join, &node, 2, "use the link with the room's secret");
    is_refused(&link, &["link", "--until", "2020-01-01T00:00Z"], 2, "is in the past");
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn a_new_secret_withdraws_all_links() {
    if !is_inside() {
        return run_inside(a_new_secret_withdraws_all_links);
    }
    let network = Network::new();
    let neighbour = network.host(2);
    let directory = tempfile::tempdir().unwrap();
    let relay = start(directory.path(), "0.0.0.0:3000", &[]);
    assert!(relay.link.starts_with("http://10.77.0.1:3000/r/lobby#"), "{}", relay.link);
    let on_this_machine = relay.link.replace("10.77.0.1", "127.0.0.1");
    let watch = works(&on_this_machine, &["link", "--watch"]);
    assert!(watch.starts_with("http://10.77.0.1:3000/r/lobby#watch."), "others get in by it: {watch}");
    let status = ["status", "--relay", &watch];
    assert!(neighbour.command(env!("CARGO_BIN_EXE_wordraft")).args(status).status().unwrap().success());

    let links = [relay.link.clone(), watch];
    drop(relay);
    let relay = start(directory.path(), "0.0.0.0:3000", &["--new-secret"]);
    links.iter().for_each(|link| is_refused(link, &["status"], 4, "the secret is wrong"));
    works(&relay.link, &["status"]);
}
