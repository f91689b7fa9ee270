//! A saved answer keeps its figures, knows its texts, and names a command that gives them.

use crate::lab::shows;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay};

pub async fn save(tab: &Tab) {
    tab.click("#save summary").await;
    tab.click("#save-answer:enabled").await;
    tab.click("#show-saved").await;
    tab.element("#saved article:first-child .commands").await;
}

/// Runs the commands of the latest saved answer in a shell, and returns their output.
pub async fn run_commands(tab: &Tab, relay: &TestRelay) -> String {
    let script = "return [...document.querySelectorAll('#saved article:first-child .commands code')].map(it => it.textContent)";
    let commands: Vec<String> = serde_json::from_value(tab.run(script).await).unwrap();
    assert!(!commands.is_empty());

    let script = format!("set -e; wordraft() {{ \"$0\" \"$@\"; }}\n{}", commands.join("\n"));
    let mut shell = tokio::process::Command::new("sh");
    shell.args(["-c", &script]).arg(testkit::wordraft_binary()).env("WORDRAFT_RELAY", relay.link());
    let output = shell.output().await.unwrap();
    assert!(output.status.success(), "{commands:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_saved_answer_names_the_texts_that_changed_and_loses_the_quotations_of_deleted_ones() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let voyage = room.post("documents?name=voyage&keep=true", "the secret sea").await.unwrap().ok().json();
    room.post("documents?name=island&keep=true", "a far sea").await.unwrap().ok();
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab.type_into("#phrase", "sea\u{e007}").await;
    shows(&tab, "#concordance", "secret").await;
    save(&tab).await;
    tab.element("#saved .same").await;
    shows(&tab, "#saved .quotations", "the secret sea").await;
    shows(&tab, "#saved", "island").await;
    assert!(run_commands(&tab, &relay).await.contains("secret"));
    tab.has_no_barriers("saved").await;

    room.delete(&format!("documents/{}", voyage["id"].as_str().unwrap())).await.unwrap().ok();
    tab.reload().await;
    shows(&tab, "#saved .changes", "No longer among them: voyage").await;
    shows(&tab, "#saved .gone", "1 quotation was deleted").await;
    tab.has_no_barriers("saved-changed").await;
    let backup = room.get("backup").await.unwrap().ok();
    let backup = String::from_utf8_lossy(&backup.body);
    assert!(backup.contains(r#""quotations":[{"#) && !backup.contains("secret"));

    tab.run("window.confirm = () => true").await;
    tab.click("#saved .delete").await;
    shows(&tab, "#saved", "None yet").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn an_answer_that_is_saved_after_a_correction_never_calls_stale_figures_unchanged() {
    let relay = TestRelay::start(1).await;
    let add = async |name: &str, year: u32| {
        let path = format!(r#"documents?name={name}&replace=name&fields={{"year":{year}}}"#);
        relay.room().post(&path, format!("the sea of {name}")).await.unwrap().ok();
    };
    add("first", 1900).await;
    add("second", 1910).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab.type_into("#phrase", "sea").await;
    tab.click("#tab-trend").await;
    tab.until("document.querySelector('#trend')?.textContent.includes('1900')", TIMEOUT).await;

    // The new text shows that the page has heard of the correction.
    add("first", 1990).await;
    relay.room().post("documents?name=later&keep=false", "land").await.unwrap().ok();
    shows(&tab, "body", "later").await;
    save(&tab).await;
    tab.element("#saved .same, #saved .changes").await;
    let card = tab.run("return document.querySelector('#saved article').textContent").await.to_string();
    assert!(card.contains("1990") || !card.contains("are unchanged"), "{card}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_commands_of_every_saved_answer_run() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.click("#example-trend").await;
    tab.element("#trend .line").await;

    let answers = [
        ("trend", "#trend .line"),
        ("words", "#frequent table"),
        ("context", "#concordance"),
        ("keywords", "#typical-words caption"),
        ("variety", "#variety table"),
    ];
    for (saved, (name, answer)) in (1..).zip(answers) {
        tab.run("document.querySelector('#phrase').value = ''").await;
        tab.type_into("#phrase", "herring").await;
        tab.click(&format!("#tab-{name}")).await;
        tab.element(answer).await;
        save(&tab).await;
        tab.until(&format!("document.querySelectorAll('#saved article').length == {saved}"), TIMEOUT).await;
        assert!(!run_commands(&tab, &relay).await.is_empty());
        tab.screenshot(&format!("saved-{name}")).await;
    }
}
