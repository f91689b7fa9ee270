//! Those who manage a room see what its project has removed, and can restore or erase it.

use crate::lab::shows;
use reqwest::Method;
use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Answer, Browser, TestRelay, until};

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

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_page_answers_a_projects_doubts_and_restores_and_deletes_its_texts() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let upload = async |name: &str, options: &str, text: &str| {
        let digest = base::ids::Hash::of(text.as_bytes());
        let path = format!("documents?name={name}&replace=project&reading={digest}.{digest}{options}");
        room.post(&path, text.to_owned()).await.unwrap()
    };
    upload("draft.txt", "", "herring all winter").await.ok();
    let grade = json!({"grade": "A"});
    Answer::of(
        room.request(Method::PATCH, "documents")
            .json(&json!({"texts": [{"text": "draft.txt", "fields": grade}]})),
    )
    .await
    .unwrap()
    .ok();
    let change = json!({"missing": ["draft.txt"]});
    Answer::of(room.request(Method::PATCH, "project").json(&change)).await.unwrap().ok();
    upload("final.txt", "", "herring all winter, the end").await.ok();

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    shows(&tab, "#project-doubts", "Is final.txt its new version?").await;

    let rows = "text\none\ntwo\nthree\nfour\n";
    upload("monday.csv", "&column=text&rows=true", rows).await.ok();
    assert_eq!(upload("friday.csv", "&column=text&rows=true", &format!("{rows}five\n")).await.status, 409);
    shows(&tab, "#project-doubts", "Does it replace monday.csv?").await;
    tab.has_no_barriers("project-doubts").await;

    for label in ["Keep both", "Yes, pass on the fields"] {
        let button = format!(
            "[...document.querySelectorAll('#project-doubts button')].find(it => it.textContent == '{label}')"
        );
        tab.until(&format!("{button}?.disabled === false"), TIMEOUT).await;
        tab.run(&format!("{button}.click()")).await;
        tab.until(&format!("!{button}"), TIMEOUT).await;
    }
    let texts = async || room.get("documents?documents=grade=A&copies=false").await.unwrap().json();
    let current = texts().await["documents"][0].clone();
    assert_eq!((&current["name"], &current["fields"]), (&json!("final.txt"), &grade));

    // The draft is now an earlier version of a project's text.
    tab.click(&format!("#text-{}", current["id"].as_str().unwrap())).await;
    tab.click(".version .restore").await;
    shows(&tab, "#documents", "draft.txt").await;
    tab.click("#documents .name[title='draft.txt']").await;
    tab.click("[aria-label='Delete draft.txt']").await;
    until("the deletion", TIMEOUT, async || {
        let texts = texts().await;
        if texts["documents"].is_null() { Ok(()) } else { Err(texts.to_string()) }
    })
    .await;
}
