//! People leave a computer that others use after them.

use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use serde_json::json;
use std::path::Path;
use std::time::Duration;
use testkit::cluster::{TIMEOUT, members};
use testkit::{Browser, Http, TestRelay};

/// What a browser still has for the relay's pages.
const LEFT: &str = "
    return navigator.storage.getDirectory().then(async (root) => {
        const files = [];
        for await (const name of root.keys()) files.push(name);
        return [files, localStorage.length, sessionStorage.length, location.href];
    });";

/// Files below `folder` that have one of these words, as bytes or as UTF-16.
fn files_with(folder: &Path, words: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap().flatten() {
        if entry.file_type().unwrap().is_dir() {
            found.extend(files_with(&entry.path(), words));
            continue;
        }
        // Locks are links that lead nowhere.
        let Ok(content) = std::fs::read(entry.path()) else { continue };
        for word in words {
            let wide: Vec<u8> = word.encode_utf16().flat_map(u16::to_le_bytes).collect();
            if memchr::memmem::find(&content, word.as_bytes())
                .or(memchr::memmem::find(&content, &wide))
                .is_some()
            {
                found.push(format!("{word} in {}", entry.path().display()));
            }
        }
    }
    found
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_shared_computer_knows_only_the_address_of_the_relay() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "quagga-trombone").unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let address = format!("http://127.0.0.1:{}", relay.port());
    let browser = Browser::start().await;
    let tab = browser.open(&address).await;
    tab.until("document.querySelector('#link-form')", TIMEOUT).await;
    tab.screenshot("link form").await;
    tab.type_into("#room-link", &format!("{address}/r/lobby#quagga-trombone")).await;
    tab.click("#link-form button").await;
    tab.joined().await;
    let folder = tempfile::tempdir().unwrap();
    let text = folder.path().join("heliotrope.txt");
    std::fs::write(&text, "The zeugma of a heliotrope. ".repeat(10)).unwrap();
    tab.drop_files("#drop", &[&text]).await;
    tab.until("document.querySelector('#documents .name')?.textContent == 'heliotrope.txt'", TIMEOUT).await;
    tab.type_into("#phrase", "zeugma").await;
    tab.click("#ask-word button").await;
    tab.until("document.querySelector('#concordance tr[dir]')", TIMEOUT).await;
    tab.type_into("#phrase", "heliotrope").await;
    tab.click("#ask-word button").await;
    tab.until("document.querySelector('.asked')?.textContent.includes('heliotrope')", TIMEOUT).await;
    tab.back().await;
    tab.until("document.querySelector('.asked')?.textContent.includes('zeugma')", TIMEOUT).await;
    tab.click("#to-cluster").await;
    tab.back().await;
    tab.until("document.querySelector('.asked').checkVisibility() && document.querySelector('#phrase').value == 'zeugma'", TIMEOUT).await;
    tab.reload().await;
    tab.joined().await;
    assert_eq!(tab.run("return location.href").await, format!("{address}/"));
    tab.leave().await;
    tab.until("document.querySelector('#erase')", TIMEOUT).await;
    tab.click("#erase").await;
    tab.until("document.querySelector('.notice h2').textContent == 'Deleted.'", TIMEOUT).await;
    // The browser writes its history down every ten seconds.
    tokio::time::sleep(Duration::from_secs(12)).await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    let profile = browser.close().await;
    let left = files_with(profile.path(), &["quagga", "trombone", "heliotrope", "zeugma", "/r/lobby"]);
    assert_eq!(left, [""; 0]);
    assert!(
        !files_with(&profile.path().join("Default"), &[&address]).is_empty(),
        "the history is in the profile"
    );
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn leaving_can_delete_the_stored_data() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let address = format!("http://127.0.0.1:{}", relay.port());
    let room = Http::with_token(
        &format!("{address}/api/v1/rooms/lobby"),
        &RoomToken::member("correct-horse").to_text(),
    );
    room.post("documents?name=roses", "a rose is a rose").await.unwrap().ok();
    let browser = Browser::start().await;
    let tab = browser.open(&format!("{address}/r/lobby#correct-horse")).await;
    tab.until("document.querySelector('#documents .name')?.textContent == 'roses'", TIMEOUT).await;
    tab.leave().await;
    tab.until("document.querySelector('#erase')", TIMEOUT).await;
    tab.screenshot("left").await;
    assert_ne!(tab.run(LEFT).await[0], json!([]), "for when they come back");
    tab.click("#erase").await;
    tab.until("document.querySelector('.notice h2').textContent == 'Deleted.'", TIMEOUT).await;
    tab.screenshot("erased").await;
    assert_eq!(tab.run(LEFT).await, json!([[], 0, 0, format!("{address}/")]));
    assert_eq!(tab.run("return document.body.textContent.includes('roses')").await, json!(false));
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

/// `ROUNDS=50 TABS=30` for a whole class.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn pupils_whose_browser_is_closed_stop_nothing() {
    let number_in = |variable: &str, default: u32| {
        std::env::var(variable).ok().and_then(|number| number.parse().ok()).unwrap_or(default)
    };
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    let relay = TestRelay::start_with(3, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let address = format!("http://127.0.0.1:{}", relay.port());
    let token = RoomToken::member("correct-horse");
    let room = Http::with_token(&format!("{address}/api/v1/rooms/lobby"), &token.to_text());
    let invitation = Invitation::new(&token, &"lobby".parse().unwrap(), Permission::Contribute, None);
    for round in 0..number_in("ROUNDS", 1) {
        let browser = Browser::start().await;
        for _ in 0..number_in("TABS", 4) {
            browser.open(&format!("{address}/r/lobby#{invitation}")).await.joined().await;
        }
        let view = room.get("cluster").await.unwrap().ok().json();
        let never_vote = members(&view).iter().filter(|member| member["eligibility"] == "never").count();
        assert_eq!(never_vote, number_in("TABS", 4) as usize);
        browser.close().await;
        room.put("kv/colour", format!("{round}")).await.unwrap().ok();
    }
}
