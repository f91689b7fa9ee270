//! Files as people have them, dropped on the page: read to the same words as on the command line.

use crate::everyday;
use std::path::{Path, PathBuf};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay, until, wordraft};

/// Each text with what the page says of it.
const TEXTS: &str =
    "return [...document.querySelectorAll('#documents tbody')]
        .map((text) => text.querySelector('.name').textContent + '\\n' + text.querySelector('.about').textContent).join('\\n')";

async fn counted(tab: &Tab, words: u64) {
    let total = format!("document.querySelector('#total-words')?.textContent === '{words}'");
    tab.until(&total, TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn dropped_files_are_read_by_their_kind() {
    let folder = tempfile::tempdir().unwrap();
    everyday::write(folder.path());
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    let path = folder.path().to_str().unwrap();
    let local = wordraft(&["count", "--local", "--json", path], b"").await;
    let local: serde_json::Value = serde_json::from_slice(&local.stdout).unwrap();

    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let paths: Vec<&Path> = files.iter().map(PathBuf::as_path).collect();
    tab.drop_files("#drop", &paths).await;
    counted(&tab, local["total"].as_u64().unwrap()).await;

    let texts = tab.run(TEXTS).await.as_str().unwrap().to_owned();
    for expected in ["page.html\nweb page, 3 words", "one.txt\nplain text, 4 words"] {
        assert!(texts.contains(expected), "{expected}: {texts}");
    }
    let problem = tab.text(".problem").await;
    assert!(problem.contains("picture.png: it is a picture"), "{problem}");

    // The guess is right, and somebody changes it all the same: the text is read anew, and the old one goes.
    let question = tab.text(".question").await;
    assert!(question.contains("Cyrillic (Windows-1251)") && question.contains("деревне"), "{question}");
    tab.run(
        "const choice = document.querySelector('.question select');
         choice.value = 'koi8-u';
         choice.dispatchEvent(new Event('change', { bubbles: true }));",
    )
    .await;
    let encodings = async || {
        let list = relay.room().get("documents").await.ok()?.json();
        let russian = list["documents"].as_array()?.iter().filter(|text| text["name"] == "russian.txt");
        Some(russian.map(|text| text["encoding"].to_string()).collect::<Vec<String>>())
    };
    until("the text in its new encoding", TIMEOUT, async || match encodings().await.as_deref() {
        Some([one]) if one.contains("KOI8-U") => Ok(()),
        other => Err(format!("{other:?}")),
    })
    .await;
    tab.until("!document.querySelector('.question')", TIMEOUT).await;
}

/// Only a dictionary tells the words apart, and each tab loads it when it gets a part of the text.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn tabs_count_a_text_without_spaces() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("school.txt");
    let lines = (0..40_000).map(|line| format!("我们今天去公园，学校在公园旁边。{line}\n"));
    std::fs::write(&path, lines.collect::<String>()).unwrap();
    let local = wordraft(&["count", "--local", "--json", path.to_str().unwrap()], b"").await.json();

    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    let tabs = [browser.open(&relay.link()).await, browser.open(&relay.link()).await];
    for tab in &tabs {
        tab.joined().await;
    }
    relay.cluster().see_final_level().await;
    tabs[0].drop_files("#drop", &[&path]).await;
    for tab in &tabs {
        let total = "return document.querySelector('#total-words').textContent.replaceAll(',', '')";
        tab.until("document.querySelector('#job[data-state=done] #total-words')", TIMEOUT).await;
        assert_eq!(tab.run(total).await, local["total"].to_string());
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn each_message_of_a_mailbox_is_a_text_with_fields() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("letters.mbox");
    let message = |sender: &str, body: &str| {
        format!(
            "From x Mon Jan  5 10:00:00 2026\nFrom: {sender}@example.org\nTo: y@example.org\nMIME-Version: 1.0\n\n{body}\n\n"
        )
    };
    std::fs::write(&path, message("anna", "warm bread") + &message("ben", "cold water, please")).unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab.drop_files("#drop", &[&path]).await;
    counted(&tab, 5).await;
    tab.until(
        "[...document.querySelectorAll('#documents input')].some((cell) => cell.value == 'ben@example.org')",
        TIMEOUT,
    )
    .await;
    tab.screenshot("mailbox").await;
}
