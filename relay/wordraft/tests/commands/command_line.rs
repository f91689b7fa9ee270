//! What the command says and with which code it ends when it is used wrongly, or finds nothing to work with.

use std::io::Read as _;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use testkit::os::{self, Signal};

fn wordraft(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_wordraft"))
        .args(arguments)
        .env("WORDRAFT_RELAY", "http://127.0.0.1:1/r/lobby")
        .stdin(Stdio::null())
        .output()
        .unwrap()
}

/// The command ends with this code, says all of this on the standard error, and nothing on the standard output.
#[track_caller]
fn check(arguments: &[&str], code: i32, said: &[&str]) {
    let output = wordraft(arguments);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {stderr}");
    for part in said {
        assert!(stderr.contains(part), "{arguments:?} does not say {part:?}: {stderr}");
    }
    assert!(output.stdout.is_empty(), "{arguments:?} writes data");
}

#[test]
fn wrong_arguments_end_with_2() {
    check(&["frobnicate"], 2, &["frobnicate", "--help"]);
    check(&["count", "--local"], 2, &["<FILE>"]);
    check(&["count", "--mode", "klingon", "x"], 2, &["klingon", "unicode", "whitespace", "ascii"]);
    check(&["count", "--csv", "--json", "x"], 2, &["--csv", "--json"]);
    check(&["count", "--keep", "--forget", "x"], 2, &["--keep", "--forget"]);
    check(&["count", "--threads", "2", "x"], 2, &["--local"]);
    check(&["count", "--local", "--threads", "0", "x"], 2, &["--threads"]);
    check(&["count", "--verify", "0", "x"], 2, &["--verify", "1..=9"]);
    check(&["count", "--verify", "10", "x"], 2, &["--verify", "1..=9"]);
    check(&["count", "--verify", "3", "--local", "x"], 2, &["--verify needs a cluster", "remove one"]);
    check(&["count", "--top", "100001", "-"], 2, &["--top 100001", "at most 100000", "--csv"]);
    check(&["count", "--top", "100000", "-"], 3, &["no relay answers"]);
    check(&["count", "--csv", "--top", "100001", "-"], 3, &["no relay answers"]);
    check(&["jobs", "show", "aaaaaaaaaaaaaaaa", "--top", "100001"], 2, &["at most 100000"]);
    check(&["count", "--local", "-", "-"], 2, &["once"]);
    check(&["sample", "--bytes", "many"], 2, &["many"]);
    check(&["sample", "--words", "0"], 2, &["--words"]);
    check(&["status", "--relay", "ftp://x"], 2, &["http://HOST:PORT/r/ROOM#SECRET"]);
    check(&["jobs", "show", "not-an-id"], 2, &["job id"]);
    check(&["completions", "tcsh"], 2, &["bash"]);
    check(&["kv", "put", "colour"], 2, &["<VALUE>", "<KEY> <VALUE>"]);
    check(&["kv", "put", "colour", "red", "--file", "x"], 2, &["VALUE", "cannot be used with", "--file"]);
}

#[test]
fn a_name_that_would_command_terminals_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().to_str().unwrap();
    check(&["node", "--data", data, "--name", "\u{1b}[2J"], 2, &["control characters", "choose one without"]);
}

#[test]
fn files_that_cannot_be_read_are_named() {
    let directory = tempfile::tempdir().unwrap();
    let missing = directory.path().join("missing.txt");
    let missing = missing.to_str().unwrap();
    for how in [&["count", "--local"][..], &["count"], &["documents", "add"]] {
        check(&[how, &[missing]].concat(), 5, &[&missing.replace('\\', "/"), "check the path"]);
        let empty = directory.path().to_str().unwrap();
        check(&[how, &[empty]].concat(), 5, &[empty, "matches no files"]);
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix permissions")]
fn an_inaccessible_directory_is_reported() {
    let directory = tempfile::tempdir().unwrap();
    let closed = directory.path().join("closed");
    std::fs::create_dir(&closed).unwrap();
    std::fs::write(closed.join("text"), "words").unwrap();
    os::set_mode(&closed, 0o000);
    // Permissions do not apply to root.
    if std::fs::read(closed.join("text")).is_err() {
        check(&["count", "--local", closed.join("text").to_str().unwrap()], 4, &["cannot be read", "ls -l"]);
    }
    os::set_mode(&closed, 0o700);
}

#[test]
fn without_a_relay_every_command_ends_with_3_and_says_how_to_start_one() {
    let text = Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml");
    let id = "aaaaaaaaaaaaaaaa";
    let commands: [&[&str]; 9] = [
        &["count", text.to_str().unwrap()],
        &["documents", "ls"],
        &["documents", "get", id],
        &["jobs", "show", id],
        &["jobs", "words", id],
        &["status"],
        &["status", "--watch"],
        &["members", "ls"],
        &["leader", "show"],
    ];
    for command in commands {
        check(command, 3, &["no relay answers at http://127.0.0.1:1", "wordraft relay"]);
    }
}

#[test]
fn errors_are_json_when_json_is_wanted() {
    let output = wordraft(&["leader", "show", "--json"]);
    let error: serde_json::Value = serde_json::from_slice(&output.stderr).unwrap();
    assert_eq!(error["error"]["code"], "unavailable");
    assert!(error["error"]["message"].is_string() && error["error"]["hint"].is_string());
}

#[test]
fn a_server_that_is_not_a_relay_is_recognised() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let server = std::thread::spawn(move || {
        let (mut connection, _) = listener.accept().unwrap();
        let mut request = [0; 4096];
        let _read = connection.read(&mut request).unwrap();
        std::io::Write::write_all(
            &mut connection,
            b"HTTP/1.1 404 Not Found\r\ncontent-length: 3\r\n\r\nno\n",
        )
        .unwrap();
    });
    check(
        &["status", "--relay", &format!("http://{address}")],
        5,
        &["is not a wordraft relay", "check that the link"],
    );
    server.join().unwrap();
}

#[test]
fn a_closed_pipe_is_no_error() {
    let words = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&words, (0..50_000).map(|number| format!("w{number} ")).collect::<String>()).unwrap();
    let table = ["words", "--local", "--csv", words.path().to_str().unwrap()];
    for arguments in [&["sample", "--bytes", "1GB"][..], &table] {
        let mut child = Command::new(env!("CARGO_BIN_EXE_wordraft"))
            .args(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = [0; 100];
        child.stdout.take().unwrap().read_exact(&mut line).unwrap();
        let output = child.wait_with_output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stderr), "");
        assert_eq!(output.status.code(), Some(0));
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix signals")]
fn an_interrupt_ends_with_130() {
    let mut child = Command::new(env!("CARGO_BIN_EXE_wordraft"))
        .args(["count", "--local", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = child.stdin.take().unwrap();
    // It reads, so it has started; its handler was set before.
    std::io::Write::write_all(&mut stdin, &vec![b'a'; 1 << 20]).unwrap();
    os::send(child.id(), Signal::Interrupt).unwrap();
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130), "{}", String::from_utf8_lossy(&output.stderr));
    drop(stdin);
}

#[test]
fn samples_are_the_same_for_the_same_arguments() {
    let sample = |seed: &str| wordraft(&["sample", "--bytes", "100kB", "--seed", seed]).stdout;
    assert_eq!(sample("1").len(), 100_000);
    assert_eq!(sample("1"), sample("1"));
    assert_ne!(sample("1"), sample("2"));
}

#[test]
fn completions_know_the_commands() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = String::from_utf8(wordraft(&["completions", shell]).stdout).unwrap();
        assert!(script.contains("documents") && script.contains("forget"), "{shell}");
    }
}

/// What a command alone has, then what it works on, then what all have.
#[test]
fn help_begins_with_the_options_of_the_command() {
    for (command, options) in [
        ("find", ["--width", "--limit", "--documents", "--column"]),
        ("collocates", ["--left", "--output", "--documents", "--column"]),
        ("count", ["--top", "--totals", "--verify", "--column"]),
        ("compare", ["--stored", "--explain", "--threads", "--column"]),
    ] {
        let help = String::from_utf8(wordraft(&[command, "--help"]).stdout).unwrap();
        let places = options
            .map(|option| help.find(&format!("      {option} ")).or(help.find(&format!("      {option}\n"))));
        assert!(places.is_sorted() && places[0].is_some(), "{command} {places:?}: {help}");
        assert!(help.trim_end().lines().last().unwrap().contains("--relay"), "{command}: {help}");
    }
}

#[test]
fn the_manual_lists_every_command_variable_and_exit_code() {
    let page = String::from_utf8(wordraft(&["man"]).stdout).unwrap().replace('\\', "");
    for part in [
        "wordraft kv put",
        "wordraft backup [OPTIONS] <FILE>",
        "--verify",
        "WORDRAFT_RELAY",
        "RUST_LOG",
        "fB130fR",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    let directory = tempfile::tempdir().unwrap();
    let pages = directory.path().join("new/man1");
    check(&["man", "--dir", pages.to_str().unwrap()], 0, &["the pages are in"]);
    assert_eq!(std::fs::read_to_string(pages.join("wordraft.1")).unwrap().replace('\\', ""), page);
    assert!(std::fs::read_to_string(pages.join("wordraft-kv-put.1")).unwrap().contains("ttl"));
    let file = pages.join("wordraft.1/deeper");
    check(&["man", "--dir", file.to_str().unwrap()], 1, &["cannot be written", "check that"]);
}

#[test]
fn reports_have_no_colours_in_a_pipe() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("text");
    std::fs::write(&path, "the words \u{1b}[31m of the text").unwrap();
    let output = wordraft(&["count", "--local", "--mode", "ascii", path.to_str().unwrap()]);
    let report = String::from_utf8(output.stdout).unwrap();
    assert!(report.contains("the") && !report.contains('\u{1b}'), "{report}");
    assert!(output.stderr.is_empty(), "no progress in a pipe");
}

#[test]
fn texts_are_compared_as_the_literature_does() {
    let directory = tempfile::tempdir().unwrap();
    let text = |name: &str, hits: usize, words: usize| {
        let path = directory.path().join(name);
        std::fs::write(&path, "buffer ".repeat(hits) + &"the ".repeat(words - hits)).unwrap();
        path.display().to_string()
    };
    let (one, other) = (text("one", 150, 100_000), text("other", 60, 200_000));
    let compared: serde_json::Value =
        serde_json::from_slice(&wordraft(&["compare", "--json", &one, &other]).stdout).unwrap();
    let word = &compared["typical"]["a"][0];
    assert_eq!((&word["word"], &word["count"]), (&"buffer".into(), &serde_json::json!([150, 60])));
    let rounded = |name: &str| (word[name].as_f64().unwrap() * 1e3).round() / 1e3;
    assert_eq!((rounded("g2"), rounded("g2_two_terms"), rounded("log_ratio")), (127.062, 126.966, 2.322));
    let shown = String::from_utf8(wordraft(&["compare", &one, &other]).stdout).unwrap();
    assert!(shown.contains("buffer  150  60          1,500            300  127.06       2.32"), "{shown}");
    let explained =
        String::from_utf8(wordraft(&["compare", &one, &other, "--explain", "Buffer"]).stdout).unwrap();
    assert!(explained.contains("log2((150 / 100,000) / (60 / 200,000)) = 2.322"), "{explained}");
    check(&["compare", &one, &other, "--explain", "Buffers"], 5, &["in neither text", "lists the words"]);
    check(&["compare", "-", "-"], 2, &["cannot be both"]);
    check(&["compare", "group=fr", "group=de"], 5, &["group=fr cannot be read", "--stored"]);
}

#[test]
fn a_file_gets_all_typical_words_and_people_the_first() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let text = |name: &str| {
        let words: String = ('a'..='z').map(|letter| format!("{name}{letter} ").repeat(20)).collect();
        std::fs::write(path(name), words).unwrap();
    };
    text("one");
    text("other");
    let (one, other, table) = (path("one"), path("other"), path("words.csv"));
    let shown = wordraft(&["compare", &one, &other, "--output", &table]).stdout;
    assert_eq!(String::from_utf8(shown).unwrap().matches("\none").count(), 10);
    assert_eq!(std::fs::read_to_string(&table).unwrap().lines().count(), 1 + 2 * 26);
    let some = wordraft(&["compare", &one, &other, "--output", &table, "--limit", "12", "--json"]);
    let some: serde_json::Value = serde_json::from_slice(&some.stdout).unwrap();
    assert_eq!(some["typical"]["b"].as_array().unwrap().len(), 12);
    assert_eq!(std::fs::read_to_string(&table).unwrap().lines().count(), 1 + 2 * 12);
}
