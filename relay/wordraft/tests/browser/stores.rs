//! What a tab of an earlier release stored opens whole: `tests/stores/tabs` has the files of one for each release, and what its page said.
//!
//! `tests/stores/visitors` has what a browser remembers of a kept room: the room, the person's name and a draft.
//! `tests/stores/classes` has a room with saved answers, and the browser of a pupil who has handed in a text there.
//!
//! `cargo xtask store COMMIT` makes the next one.

use crate::lab::shows;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay, Text, archive};

/// All files of the browser's private file system.
const READ_FILES: &str = "
    const files = [];
    const read = async (folder, path) => {
        for await (const [name, entry] of folder.entries()) {
            if (entry.kind === 'directory') { await read(entry, [...path, name]); continue; }
            const bytes = new Uint8Array(await (await entry.getFile()).arrayBuffer());
            let text = '';
            for (let at = 0; at < bytes.length; at += 32768) {
                text += String.fromCharCode(...bytes.subarray(at, at + 32768));
            }
            files.push({ path: [...path, name], bytes: btoa(text) });
        }
    };
    return navigator.storage.getDirectory().then((root) => read(root, [])).then(() => files);";

const WRITE_FILES: &str = "
    const write = async (files) => {
        for (const { path, bytes } of files) {
            let folder = await navigator.storage.getDirectory();
            for (const name of path.slice(0, -1)) folder = await folder.getDirectoryHandle(name, { create: true });
            const file = await folder.getFileHandle(path.at(-1), { create: true });
            const writer = await file.createWritable();
            await writer.write(Uint8Array.from(atob(bytes), (character) => character.charCodeAt(0)));
            await writer.close();
        }
    };
    return write(arguments[0]);";

/// What the page says of its node, of texts, of the last count and of keys.
const LOOK: &str = "
    const text = (selector) => document.querySelector(selector).textContent;
    const keys = ['colour', 'empty'].map((key) => wordraft.get(key).then((value) => [...value]));
    return Promise.all(keys).then((keys) => ({
        keys, name: text('#my-name'), words: text('#total-words'), unique: text('#total-unique'), lines: text('#total-lines'),
    }));";

const COUNTED: &str = "document.querySelector('#job[data-state=done] #total-words')";

const DRAFT: &str = "Mi verano fue más largo que";

fn archives(kind: &str) -> Vec<PathBuf> {
    let stores = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stores").join(kind);
    let archives: Vec<_> =
        stores.read_dir().expect("stores of releases").map(|file| file.expect("a file").path()).collect();
    assert!(!archives.is_empty());
    archives
}

/// Starts the relay of an archive, and a blank tab with the stored data. Returns what the page had shown.
async fn restore(browser: &Browser, store: &Path, nodes: usize) -> (TestRelay, Tab, Value) {
    let data = tempfile::tempdir().expect("a directory for a test can be made");
    archive::unpack(store, data.path());
    let saved = std::fs::read(data.path().join("tab.json")).expect("what the tab had");
    let mut saved: Value = serde_json::from_slice(&saved).expect("what the tab had");

    let relay = TestRelay::start_in(data, &testkit::cli::wordraft_binary(), nodes, &[]).await;
    let tab = browser.open(&relay.http().url("livez")).await;
    tab.run_with(WRITE_FILES, vec![saved["files"].take()]).await;
    let write_storage =
        "Object.assign(localStorage, arguments[0]); Object.assign(sessionStorage, arguments[1])";
    tab.run_with(write_storage, vec![saved["local"].take(), saved["session"].take()]).await;
    (relay, tab, saved["page"].take())
}

/// Packs the relay's folder with all that the browser has stored.
async fn save(mut relay: TestRelay, tab: &Tab, page: Value, kind: &str) {
    tab.goto(&relay.http().url("livez")).await;
    let saved = json!({
        "page": page,
        "files": tab.run(READ_FILES).await,
        "local": tab.run("return { ...localStorage }").await,
        "session": tab.run("return { ...sessionStorage }").await,
    });
    relay.stop().await;

    std::fs::write(relay.data().join("tab.json"), saved.to_string())
        .expect("the folder of a test can be written");
    archive::pack(relay.data(), &archive::new_store(kind));
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn the_store_of_a_tab_of_every_release_opens_whole() {
    let browser = Browser::start().await;
    for store in archives("tabs") {
        let (relay, tab, page) = restore(&browser, &store, 0).await;
        tab.goto(&relay.link()).await;
        tab.joined().await;
        tab.until(COUNTED, TIMEOUT).await;
        assert_eq!(tab.run(LOOK).await, page);
        tab.close().await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn the_rooms_the_name_and_the_draft_of_every_release_are_remembered() {
    let browser = Browser::start().await;
    for store in archives("visitors") {
        let (relay, tab, path) = restore(&browser, &store, 1).await;
        tab.goto(&relay.http().url("join")).await;
        tab.until("document.querySelector('#my-rooms')?.innerText.includes('Español 7b')", TIMEOUT).await;

        tab.goto(&relay.http().url(path.as_str().expect("the room's path"))).await;
        tab.until(&format!("document.querySelector('#pasted')?.value == '{DRAFT}'"), TIMEOUT).await;
        tab.until("document.querySelector('.paste input').value == 'Zoë'", TIMEOUT).await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_saved_answers_and_a_pupils_hand_in_of_every_release_are_shown() {
    let browser = Browser::start().await;
    for store in archives("classes") {
        let (relay, tab, paths) = restore(&browser, &store, 1).await;
        let url = |whose: &str| relay.http().url(paths[whose].as_str().expect("a path"));
        tab.goto(&url("pupil")).await;
        crate::hand_ins::enter_name(&tab, "Zoë").await;
        shows(&tab, "#own .essay", DRAFT).await;

        let teacher = browser.open(&url("teacher")).await;
        teacher.click("#tab-saved").await;
        teacher.until("document.querySelectorAll('#saved article').length == 2", TIMEOUT).await;
        teacher.element("#saved .same").await;
        shows(&teacher, "#saved .quotations", DRAFT).await;

        // The answers have left their keys, so a second visit does not move them again.
        teacher.reload().await;
        teacher.element("#saved .same").await;
        assert_eq!(teacher.run("return document.querySelectorAll('#saved article').length").await, 2);
    }
}

async fn released_relay_with_a_class() -> TestRelay {
    let relay = TestRelay::start_program(&archive::released_program(), 1, &[]).await;
    class_room(&relay, "create").await;
    relay
}

/// Runs `wordraft rooms VERB` for the class's room.
async fn class_room(relay: &TestRelay, verb: &str) -> Value {
    testkit::wordraft(&["rooms", verb, "Español 7b", "--json", "--relay", &relay.link()], b"").await.json()
}

/// A pupil has handed in a text, and the teacher has saved its word list and a concordance.
#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made_by_a_class() {
    const PATH: &str = "return location.pathname + location.search";
    let relay = released_relay_with_a_class().await;
    let link = class_room(&relay, "link").await["link"].as_str().expect("a link").to_owned();
    let fragment = |link: &str| link[link.find('#').unwrap_or(link.len())..].to_owned();

    let laptop = Browser::start().await;
    let teacher = laptop.open(&link).await;
    teacher.joined().await;
    teacher.click("#invite > summary").await;
    teacher.click("#hand-ins").await;
    teacher.type_into("#round-name", "Week 1\u{e007}").await;
    teacher.element("#code").await;
    let invitation = crate::links::scanned(&teacher, 0).await;

    let phone = Browser::start().await;
    let pupil = phone.open(&invitation).await;
    pupil.type_into("#pupil-name", "Zoë").await;
    crate::hand_ins::hand_in(&pupil, DRAFT).await;

    teacher.click("#explore-round").await;
    teacher.element("#frequent table").await;
    crate::saved::save(&teacher).await;
    teacher.type_into("#phrase", "verano\u{e007}").await;
    shows(&teacher, "#concordance", "largo").await;
    crate::saved::save(&teacher).await;

    let path =
        async |tab: &Tab, link| tab.run(PATH).await.as_str().expect("a path").to_owned() + &fragment(link);
    let paths = json!({ "teacher": path(&teacher, &link).await, "pupil": path(&pupil, &invitation).await });
    laptop.close().await;
    save(relay, &pupil, paths, "classes").await;
}

/// A pupil who has joined a kept room by its code, and has begun to type.
#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made_by_a_visitor() {
    let relay = released_relay_with_a_class().await;
    let code = class_room(&relay, "code").await;

    let browser = Browser::start().await;
    let tab = browser.open(&relay.http().url("join")).await;
    tab.type_into("#join-code", code["code"].as_str().expect("a code")).await;
    tab.type_into("#join-name", "Zoë\u{e007}").await;
    tab.joined().await;
    tab.click("#paste").await;
    tab.type_into("#pasted", DRAFT).await;
    tab.until("localStorage['wordraft rooms'] && sessionStorage['wordraft draft']", TIMEOUT).await;

    let path = tab.run("return location.pathname").await;
    save(relay, &tab, path, "visitors").await;
}

/// A tab that is a cluster by itself.
#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let relay = TestRelay::start_program(&archive::released_program(), 0, &[]).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let text = Text::generate(40_000, 1);
    tab.drop_files("#drop", &[text.path()]).await;
    tab.until(COUNTED, TIMEOUT).await;
    tab.run("return wordraft.putAll([['colour', 'red'], ['empty', ''], ['colour', 'green 👍🏽']])").await;
    let page = tab.run(LOOK).await;
    save(relay, &tab, page, "tabs").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_that_was_reloaded_erases_a_deleted_text_from_its_files() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let see_files_with_marker = async |count: usize| {
        let script = format!(
            "return (() => {{ {READ_FILES} }})().then((files) => files.filter((file) => atob(file.bytes).includes('quokka')).length)"
        );
        testkit::until("the files", TIMEOUT, async || match tab.try_run(&script, Vec::new()).await {
            Ok(found) if found == count => Ok(()),
            other => Err(other),
        })
        .await;
    };
    let documents = "api/v1/rooms/lobby/documents";
    let added = relay.http().post(&format!("{documents}?name=quokka"), "a quokka").await.unwrap().ok().json();
    relay.http().post(documents, "a later text").await.unwrap().ok();
    see_files_with_marker(2).await;

    tab.reload().await;
    tab.joined().await;
    relay.http().delete(&format!("{documents}/{}", added["id"].as_str().unwrap())).await.unwrap().ok();
    see_files_with_marker(0).await;
}
