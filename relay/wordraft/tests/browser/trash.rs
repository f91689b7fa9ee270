//! Those who manage a room see what its project has removed, and can restore or erase it.

use crate::lab::shows;
use reqwest::Method;
use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Answer, Browser, TestRelay};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_trash_is_listed_restored_and_emptied_on_the_page() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let digest = "0".repeat(64);
    for (name, text) in
        [("anna.txt", "one two"), ("<b>ben.txt", "three"), ("cleo.txt", "four five six seven")]
    {
        let path = format!("documents?name=letters/{name}&replace=project&reading={digest}.{digest}");
        room.post(&path, text).await.unwrap().ok();
    }
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let see_texts = async |names: &str| {
        let listed = "document.querySelector('#documents')?.textContent.match(/anna|ben|cleo/g)";
        tab.until(&format!("[...new Set({listed})].sort().join(' ') == '{names}'"), TIMEOUT).await;
    };
    see_texts("anna ben cleo").await;

    let change = json!({"missing": ["letters/anna.txt", "letters/<b>ben.txt"]});
    Answer::of(room.request(Method::PATCH, "project").json(&change)).await.unwrap().ok();
    see_texts("cleo").await;
    shows(&tab, "#trash summary", "Trash (2)").await;
    tab.click("#trash summary").await;
    shows(&tab, "#trash", "letters/<b>ben.txt").await;
    tab.has_no_barriers("trash").await;

    tab.click("#trash .restore[aria-label$='anna.txt']").await;
    see_texts("anna cleo").await;
    shows(&tab, "#trash summary", "Trash (1)").await;

    tab.run("window.confirm = () => true").await;
    tab.click("#empty-trash").await;
    tab.until("!document.querySelector('#trash')", TIMEOUT).await;
    assert_eq!(room.get("trash").await.unwrap().json()["total"], 0);
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}
