//! Follows the tutorial's steps on the page, and takes the manual's pictures.

use crate::lab::shows;
use crate::links::scanned;
use crate::readme::take_picture;
use std::path::Path;
use std::process::Command;
use testkit::machine::{Machine, start_all};
use testkit::{Browser, Process, Tab, TestRelay, wordraft};

const TUTORIAL: &str = include_str!("../../../../docs/tutorial.md");

/// WebDriver's codes.
const ENTER: &str = "\u{e007}";
const SELECT_ALL: &str = "\u{e009}a\u{e000}";

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_tutorial_works_as_written() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let folder = tempfile::tempdir().unwrap();
    let (_following, link) = open_example(&relay, folder.path()).await;
    let tab = browser.open(&link).await;
    let mut bold_names = TUTORIAL.split("**").skip(1).step_by(2);
    let mut next_name = || bold_names.next().expect("the tutorial names another control");
    tab.joined().await;
    shows(&tab, ".side h2", "30 texts").await;

    click(&tab, "#tab-words", next_name()).await;
    shows(&tab, "#total-words", quoted("7,696")).await;
    shows(&tab, "#frequent tbody th", quoted("herring")).await;
    shows(&tab, "#frequent .cloud", "herring").await;
    take_picture(&tab, "manual-texts", 790).await;

    tab.type_into("#phrase", quoted("steam")).await;
    click(&tab, "#ask-word button", next_name()).await;
    shows(&tab, "#headline", "18 of 30").await;
    shows(&tab, "#headline", "Rank").await;
    shows(&tab, "#concordance", quoted("1887 Tulloch")).await;
    take_picture(&tab, "manual-concordance", 790).await;
    tab.click("#concordance .place").await;
    shows(&tab, "#concordance .passage", quoted("steam tug")).await;

    tab.type_into("#phrase", &format!("{SELECT_ALL}{}", quoted("sail,steam,herring"))).await;
    click(&tab, "#tab-trend", next_name()).await;
    shows(&tab, "#trend .asked", "“sail” falls from 1870 to 1930").await;
    shows(&tab, "#export summary", next_name()).await;
    assert!(tab.export("PNG: trend chart").await.starts_with(b"\x89PNG"));

    click(&tab, "#tab-keywords", next_name()).await;
    shows(&tab, "#compared [value=author]", next_name()).await;
    tab.choose("#compared", "author").await;
    for keyword in ["lamp", "fog"] {
        shows(&tab, ".answers .cards", quoted(keyword)).await;
    }
    assert_eq!(bold_names.next(), None, "the test leaves out a step");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_projector_shows_the_code_and_who_has_joined() {
    let ([relay], browser) = (start_all([Machine::local()]).await, Browser::start().await);
    let teacher = browser.open(&relay.link()).await;
    teacher.click("#menu > summary").await;
    teacher.click("#create-room").await;
    teacher.type_into("#room-name", "English 7b").await;
    teacher.click("#create .primary").await;
    shows(&teacher, ".top .room", "English 7b").await;
    teacher.joined().await;
    teacher.click("#invite > summary").await;
    teacher.click("#project").await;
    teacher.element("#code").await;
    let address = scanned(&teacher, 0).await;
    for name in ["Ana", "Ben", "Dara"] {
        let pupil = browser.open(&address).await;
        pupil.type_into("#join-name", &format!("{name}{ENTER}")).await;
        pupil.joined().await;
        shows(&teacher, "#projector ul", name).await;
    }
    take_picture(&teacher, "manual-invite", 790).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_lesson_pauses_for_a_prediction() {
    testkit::browser::require_page("lab");
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let tab = browser.open(&format!("http://127.0.0.1:{}/lab#lesson.6", relay.port())).await;
    tab.click("#skip").await;
    shows(&tab, "#sentence", "3 of 5 copies").await;
    tab.element("#predict").await;
    take_picture(&tab, "manual-lab", 790).await;
}

/// Runs the tutorial's first two commands in `folder`. Returns the one that keeps running, and the link that it has printed.
async fn open_example(relay: &TestRelay, folder: &Path) -> (Process, String) {
    let texts = folder.join("harbour");
    wordraft(&["sample", "--example", texts.to_str().unwrap()], b"").await.output();

    let mut open = Command::new(testkit::wordraft_binary());
    open.args(["open", "--project", "harbour", "--fields", quoted("year author *"), "--no-browser"]);
    open.current_dir(folder).env("XDG_DATA_HOME", folder).env("WORDRAFT_RELAY", relay.link());
    let mut process = Process::start("open", open);
    let link = process.logged("the link", |line| line.starts_with("http").then(|| line.to_owned())).await;
    (process, link)
}

/// Returns `text`, which must occur in the tutorial.
fn quoted(text: &str) -> &str {
    assert!(TUTORIAL.contains(text), "the tutorial does not mention {text:?}");
    text
}

async fn click(tab: &Tab, selector: &str, name: &str) {
    shows(tab, selector, name).await;
    tab.click(selector).await;
}
