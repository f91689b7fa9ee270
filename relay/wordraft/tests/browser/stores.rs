//! What a tab of an earlier release stored opens whole: `tests/stores/tabs` has the files of one for each release, and what its page said.
//!
//! `cargo xtask store COMMIT` makes the next one.

use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay, Text, archive};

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

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn the_store_of_a_tab_of_every_release_opens_whole() {
    let stores = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stores/tabs");
    let browser = Browser::start().await;
    let mut opened = 0;
    for entry in stores.read_dir().expect("stores of releases") {
        let data = tempfile::tempdir().expect("a directory for a test can be made");
        archive::unpack(&entry.expect("a file").path(), data.path());
        let saved = std::fs::read(data.path().join("tab.json")).expect("what the tab had");
        let saved: Value = serde_json::from_slice(&saved).expect("what the tab had");
        let relay = TestRelay::start_in(data, &testkit::cli::wordraft_binary(), 0, &[]).await;
        let tab = browser.open(&format!("http://127.0.0.1:{}/livez", relay.port())).await;
        tab.run_with(WRITE_FILES, vec![saved["files"].clone()]).await;
        tab.goto(&relay.link()).await;
        tab.joined().await;
        tab.until(COUNTED, TIMEOUT).await;
        assert_eq!(tab.run(LOOK).await, saved["page"]);
        opened += 1;
    }
    assert!(opened > 0);
}

/// A tab that is a cluster by itself.
#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let [program, archive] =
        ["RELEASED", "STORE"].map(|name| PathBuf::from(std::env::var_os(name).expect(name)));
    let mut relay = TestRelay::start_program(&program, 0, &[]).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let text = Text::generate(40_000, 1);
    tab.drop_files("#drop", &[text.path()]).await;
    tab.until(COUNTED, TIMEOUT).await;
    tab.run("return wordraft.putAll([['colour', 'red'], ['empty', ''], ['colour', 'green 👍🏽']])").await;
    let page = tab.run(LOOK).await;
    tab.goto(&format!("http://127.0.0.1:{}/livez", relay.port())).await;
    let saved = json!({ "page": page, "files": tab.run(READ_FILES).await });
    relay.stop().await;
    std::fs::write(relay.data().join("tab.json"), saved.to_string())
        .expect("the folder of a test can be written");
    archive::pack(relay.data(), &archive);
}
