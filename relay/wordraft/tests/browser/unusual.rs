//! Chromium imitates other browsers, and downloads that fail.

use serde_json::json;
use testkit::browser::Tab;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

/// Opens a page, with a script that runs before the page's own.
async fn open_with(browser: &Browser, script: &str, url: &str) -> Tab {
    let tab = browser.open("about:blank").await;
    tab.dev_tools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": script })).await;
    tab.goto(url).await;
    tab
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_page_that_cannot_start_says_why() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    for (script, reason) in [
        ("delete StorageManager.prototype.getDirectory", "too old"),
        ("delete self.WebAssembly", "Lockdown Mode"),
        ("self.fetch = () => Promise.reject(new TypeError('offline'))", "could not be loaded"),
    ] {
        for path in ["r/lobby", "lab"] {
            let tab = open_with(&browser, script, &format!("http://127.0.0.1:{}/{path}", relay.port())).await;
            tab.until(&format!("document.body.innerText.includes('{reason}')"), TIMEOUT).await;
            tab.screenshot(&format!("cannot start {reason}")).await;
        }
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_failed_download_of_the_file_reader_is_reported() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    // Starts the real loader in a worker whose downloads fail.
    let script = "self.Worker = class extends Worker { constructor(url, options) {
        const failing = `self.fetch = () => Promise.reject(new TypeError('offline')); const load = importScripts;
            self.importScripts = (name) => load(new URL(name, '${location.origin}')); importScripts('${url}')`;
        super(url.includes('files') ? URL.createObjectURL(new Blob([failing])) : url, options);
    } }";
    let tab = browser.open("about:blank").await;
    tab.dev_tools("Page.setBypassCSP", json!({ "enabled": true })).await;
    tab.goto(&relay.link()).await;
    tab.joined().await;
    tab.run(script).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("essay.rtf");
    std::fs::write(&file, r"{\rtf1 The sea.}").unwrap();
    tab.drop_files("#drop", &[&file]).await;
    tab.until("document.body.innerText.includes('the download failed: offline')", TIMEOUT).await;
    tab.screenshot("failed download").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_private_window_without_files_can_delete_its_data() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let script =
        "StorageManager.prototype.getDirectory = () => Promise.reject(new DOMException('', 'SecurityError'))";
    let tab = open_with(&browser, script, &relay.link()).await;
    tab.joined().await;
    tab.run("sessionStorage['wordraft secret'] = sessionStorage['another site'] = 'kept'").await;
    tab.leave().await;
    tab.until("document.querySelector('#erase')", TIMEOUT).await;
    tab.click("#erase").await;
    tab.until("document.querySelector('.notice h2').textContent == 'Deleted.'", TIMEOUT).await;
    assert_eq!(tab.run("return Object.keys(sessionStorage).join()").await, "another site");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_that_stalls_during_its_handshake_joins_afterwards() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    // Starts the real loader in a worker that blocks before its first message to the relay.
    let script = "self.Worker = class extends Worker { constructor(url, options) {
        const stalling = `const { importScripts: load, fetch: get } = self, { send } = WebSocket.prototype;
            self.importScripts = (name) => load(new URL(name, '${location.origin}'));
            self.fetch = (name) => get(new URL(name, '${location.origin}'));
            WebSocket.prototype.send = function (bytes) {
                for (const end = Date.now() + 6000; Date.now() < end;);
                new BroadcastChannel('stall').postMessage(true);
                WebSocket.prototype.send = send;
                this.send(bytes);
            };
            importScripts('${url}')`;
        super(url.includes('worker') ? URL.createObjectURL(new Blob([stalling])) : url, options);
    } };
    (self.stalls = new BroadcastChannel('stall')).onmessage = () => self.hasStalled = true;";
    let tab = browser.open("about:blank").await;
    tab.dev_tools("Page.setBypassCSP", json!({ "enabled": true })).await;
    tab.dev_tools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": script })).await;

    tab.goto(&relay.link()).await;
    tab.until("self.hasStalled", TIMEOUT).await;
    tab.joined().await;
    tab.screenshot("after a stall").await;
}
