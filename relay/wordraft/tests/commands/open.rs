//! `wordraft open` starts a relay or finds the running one, stores the files, and opens a browser.

use crate::everyday::PICTURE;
use std::process::{Command, Output};
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::{Process, reserve_port, until, wordraft_binary};

/// A user with an empty data directory and a reserved port.
pub struct User {
    pub home: TempDir,
    pub address: String,
}

impl User {
    pub fn new() -> User {
        let home = tempfile::tempdir().unwrap();
        for name in ["1901 Ash.txt", "1902 Birch.txt"] {
            std::fs::write(home.path().join(name), name).unwrap();
        }
        User { home, address: format!("127.0.0.1:{}", reserve_port()) }
    }

    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(wordraft_binary());
        command.args(arguments).current_dir(&self.home);
        command.env("XDG_DATA_HOME", self.home.path()).env("WORDRAFT_RELAY", &self.address);
        command
    }

    pub async fn output(&self, arguments: &[&str]) -> Output {
        tokio::process::Command::from(self.command(arguments)).output().await.unwrap()
    }

    pub async fn run(&self, arguments: &[&str]) -> (Option<i32>, String) {
        let Output { status, stdout, stderr } = self.output(arguments).await;
        (status.code(), String::from_utf8([stdout, stderr].concat()).unwrap())
    }

    pub async fn start(&self, arguments: &[&str], last_line: &str) -> Process {
        let mut process = Process::start(arguments[0], self.command(arguments));
        process.logged(last_line, |line| line.contains(last_line).then_some(())).await;
        process
    }
}

#[tokio::test]
async fn the_first_call_starts_a_relay_and_later_ones_use_it() {
    let user = User::new();
    std::fs::write(user.home.path().join("picture.png"), PICTURE).unwrap();
    let first = ["open", "--no-browser", "picture.png", "1901 Ash.txt", "--fields", "year author"];
    let mut relay = user.start(&first, "Ctrl-C").await;
    let printed = relay.log().join("\n");
    assert!(printed.contains("it is a picture") && !printed.contains("INFO"), "{printed}");

    let expected = format!("http://{}/r/lobby\nTexts: 1 added, 0 already stored.\n", user.address);
    assert_eq!(user.run(&["open", "--no-browser", "1902 Birch.txt"]).await, (Some(0), expected));

    let (_, printed) = user.run(&["open", "--no-browser", "*.txt"]).await;
    assert!(printed.ends_with("0 added, 2 already stored.\n"), "{printed}");
    // The same length, with other content.
    std::fs::write(user.home.path().join("1902 Birch.txt"), "edited version").unwrap();
    let (_, printed) = user.run(&["open", "--no-browser", "*.txt"]).await;
    assert_eq!(user.run(&["documents", "get", "1902 Birch.txt"]).await.1, "edited version");
    let undo = printed.lines().find_map(|line| line.split_once("run: wordraft ")).expect(&printed).1;
    assert_eq!(user.run(&undo.split(' ').collect::<Vec<_>>()).await.0, Some(0));
    assert_eq!(user.run(&["documents", "get", "1902 Birch.txt"]).await.1, "1902 Birch.txt");

    assert_eq!(relay.stop().await.code(), Some(1), "a file was refused");
    let relay = user.start(&["open", "--no-browser"], "Ctrl-C").await;
    let (_, listed) = user.run(&["documents", "ls"]).await;
    assert!(listed.contains("author=Ash, year=1901") && listed.contains("1902 Birch.txt"), "{listed}");
    assert!(!relay.log().concat().contains("majority lost"));
}

#[tokio::test]
async fn only_the_same_file_is_replaced_and_not_against_its_fields() {
    let user = User::new();
    let _relay = user.start(&["open", "--no-browser"], "Ctrl-C").await;
    let open = async |path: &str, text: &str, arguments: &[&str]| {
        let file = user.home.path().join(path);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text).unwrap();
        assert_eq!(user.run(&[&["open", "--no-browser"], arguments].concat()).await.0, Some(0));
    };

    open("north/notes.txt", "north", &["north/notes.txt"]).await;
    open("south/notes.txt", "south", &["south/notes.txt"]).await;
    open("report.txt", "rain", &["report.txt", "--field=day=mon"]).await;
    open("report.txt", "sun", &["report.txt", "--field=day=tue"]).await;
    // The second subfolder changes the names of the texts.
    open("letters/1851/a.txt", "draft", &["letters"]).await;
    open("letters/1852/b.txt", "beta", &["letters"]).await;
    open("letters/1851/a.txt", "alpha", &["letters"]).await;

    let table = String::from_utf8(user.output(&["words", "--order=word", "--csv"]).await.stdout).unwrap();
    let words: Vec<&str> = table.lines().skip(1).map(|row| row.split(',').next().unwrap()).collect();
    assert_eq!(words, ["alpha", "beta", "north", "rain", "south", "sun"]);
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux: xdg-open")]
async fn the_secret_of_a_running_relay_goes_to_the_browser_but_not_the_terminal() {
    let user = User::new();
    let (home, url) = (user.home.path(), format!("http://{}", user.address));
    let _relay = user.start(&["relay", "--listen", &user.address, "--public-url", &url], "open").await;
    std::fs::write(home.join("xdg-open"), "#!/bin/sh\nprintf %s \"$1\" > opened").unwrap();
    testkit::os::set_mode(&home.join("xdg-open"), 0o755);

    let output = user.command(&["open", "1901 Ash.txt"]).env("PATH", home).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), format!("{url}/r/lobby\n"), "{output:?}");
    let link = until("the browser", TIMEOUT, async || {
        std::fs::read_to_string(home.join("opened")).ok().filter(|link| link.contains('#')).ok_or("no link")
    })
    .await;
    assert_eq!(user.run(&["documents", "ls"]).await.0, Some(4));
    assert!(user.run(&["documents", "ls", "--relay", &link]).await.1.contains("Ash"));
}

#[tokio::test]
async fn a_relays_folder_keeps_its_secret_and_its_number_of_nodes() {
    let user = User::new();
    let url = format!("http://{}", user.address);
    user.start(&["relay", "--listen", &user.address, "--public-url", &url, "--nodes", "1"], "open")
        .await
        .stop()
        .await;

    let mut relay = user.start(&["open", "--no-browser", "1901 Ash.txt"], "Ctrl-C").await;
    let link = relay.logged("a link", |line| line.starts_with(&url).then(|| line.to_owned())).await;
    assert_eq!(user.run(&["status"]).await.0, Some(4));
    let status = testkit::wordraft(&["status", "--json", "--relay", &link], b"").await.json();
    assert_eq!(testkit::cluster::members(&status).len(), 1);
}

#[tokio::test]
async fn mistakes_start_nothing() {
    let user = User::new();
    for (arguments, code, message) in [
        (&["missing.txt"][..], 5, "missing.txt"),
        (&["--group", "a"], 2, "FILE"),
        (&["--project", "missing"], 5, "missing"),
        (&["--project", "1901 Ash.txt"], 2, "not a folder"),
    ] {
        let (found, printed) = user.run(&[&["open", "--no-browser"], arguments].concat()).await;
        assert!(found == Some(code) && printed.contains(message), "{found:?}: {printed}");
    }
    let listener = tokio::net::TcpListener::bind(&user.address).await.unwrap();
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(async || "a blog")).into_future());
    let (code, printed) = user.run(&["open", "--no-browser", "1901 Ash.txt"]).await;
    assert!(code == Some(5) && printed.contains("another program uses port"), "{code:?}: {printed}");
    assert!(!user.home.path().join("wordraft").exists());
}
