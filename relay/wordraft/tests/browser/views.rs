//! The views and their addresses, and what *Cluster* shows of elections.

use crate::lab;
use node::wire::invitation::Permission;
use serde_json::json;
use testkit::browser::Screen;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestNode, TestRelay, wordraft};

async fn shows(tab: &Tab, view: &str, path: &str) {
    let shown = "[...document.querySelectorAll('.view')].filter((view) => view.checkVisibility()).map((view) => view.id)";
    tab.until(&format!("String({shown}) == '{view}' && location.pathname == '{path}'"), TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn each_view_has_an_address_and_the_tab_stays_a_member() {
    let relay = TestRelay::start(1).await;
    relay.room().post("documents?name=garden", "a rose by the sea").await.unwrap().ok();
    let browser = Browser::start().await;
    // Links of earlier releases have the question before the `#`.
    let tab = browser.open(&format!("{}?word=rose", relay.link())).await;
    let node = tab.joined().await;
    tab.run("window.isSame = true").await;
    tab.element("#concordance tr[dir]").await;
    tab.click("#to-cluster").await;
    shows(&tab, "cluster", "/r/lobby/cluster").await;
    tab.click("#to-keys").await;
    shows(&tab, "keys", "/r/lobby/keys").await;
    assert_eq!(tab.run("return document.title").await, "Keys · lobby · wordraft");
    tab.run("history.go(-2)").await;
    shows(&tab, "texts", "/r/lobby").await;
    tab.until("window.isSame && document.querySelector('#word .asked')?.innerText == '“rose”'", TIMEOUT)
        .await;

    let address = format!("{}/cluster", relay.link());
    tab.goto(&address).await;
    shows(&tab, "cluster", "/r/lobby/cluster").await;
    assert_eq!(tab.joined().await, node);
    assert!(wordraft(&["documents", "ls", "--relay", &address], b"").await.output().contains("garden"));
    tab.goto(&relay.link().replace("lobby", "My Class")).await;
    assert!(tab.text("body").await.starts_with("This address is not a room."));
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn elections_are_explained_in_steps_and_a_handover_is_not_shown_as_a_failure() {
    let mut relay = TestRelay::start(3).await;
    let cluster = relay.cluster();
    let mut server = TestNode::start(&relay.link(), "Outpost");
    cluster.see_member("Outpost").await;
    let browser = Browser::start().await;
    let tab = browser.open(&format!("{}/cluster", relay.link())).await;
    tab.joined().await;
    cluster.see_voters(5).await;
    let step = |number: u32, end: &str| {
        format!("document.querySelector('#election li:nth-child({number})')?.innerText.includes('{end}')")
    };
    // The page's events are numbered past the timeline's length, and must still be announced.
    for text in 0..210 {
        relay.room().post(&format!("documents?name={text}"), format!("text {text}")).await.unwrap().ok();
    }

    tab.click("[aria-label='Make leader: Outpost']").await;
    tab.until(&step(1, "hands over to Outpost."), TIMEOUT).await;
    tab.until("document.querySelector('.lead h2').innerText == '★ Outpost leads'", TIMEOUT).await;
    assert!(!tab.text("#timeline").await.contains("lost"));
    assert!(!relay.process().log().concat().contains("leader lost"));
    let names = tab
        .run("return [...document.querySelectorAll('#voters .who > span')].map((name) => name.innerText)")
        .await;
    assert!(
        names[0].as_str().unwrap().ends_with(", you") && names.to_string().contains("★ Outpost"),
        "{names}"
    );
    tab.run("window.announced = document.querySelector('#announcer p')").await;

    server.kill();
    tab.until(&step(1, "Outpost, the leader, disconnects."), TIMEOUT).await;
    assert!(tab.text("#timeline").await.contains("Leader Outpost was lost"));
    let announced = "const now = document.querySelector('#announcer p'); return [now != announced, now.textContent.includes('leads in term')]";
    assert_eq!(tab.run(announced).await, json!([true, true]));
    // Two of the three other voters are needed, and the page names them.
    tab.until(&step(3, "has 3 of 5."), TIMEOUT).await;
    tab.until("document.querySelectorAll('#diagram .yes').length == 2", TIMEOUT).await;
    tab.screenshot("election").await;
    tab.click("#replay").await;
    tab.until("document.querySelector('#voters .marked')?.innerText.includes('Vote for me')", TIMEOUT).await;
    tab.click("[aria-label='Next step']").await;
    tab.click("#cluster-details summary").await;
    tab.has_no_barriers("election").await;
    tab.click("[aria-label='Explain: term']").await;
    assert!(tab.text(".term[open] .panel").await.starts_with("A term is"));
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_phone_reaches_each_view_and_has_a_way_back() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = browser.open(&relay.link()).await;
    tab.set_screen(Screen::Phone).await;
    for view in ["cluster", "keys", "lab"] {
        tab.click(&format!("#to-{view}")).await;
        shows(&tab, view, &format!("/r/lobby/{view}")).await;
        if view == "lab" {
            // The relay has no --chaos.
            assert!(!tab.text_in_frame(".home").await.contains("the class's cluster"));
        }
        tab.click("#to-texts").await;
        shows(&tab, "texts", "/r/lobby").await;
    }
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_log_entry_tells_members_what_it_holds() {
    let (relay, browser) = (lab::protected_relay(3).await, Browser::start().await);
    let tab = browser.open(&lab::invitation(&relay, "cluster", Permission::Contribute)).await;
    tab.joined().await;
    let link = lab::invitation(&relay, "", Permission::Manage);
    wordraft(&["kv", "put", "--relay", &link, "a/b", "hidden"], b"").await.output();
    // Once an entry has answered, the next one is clicked.
    let search = "(() => {
        const text = document.querySelector('.log p')?.innerText;
        if (text?.includes('Set key a/b')) return true;
        if (!text && document.querySelector('.entry.chosen')) return false;
        window.tried = (window.tried ?? 0) + 1;
        document.querySelector(`#voters .entry:nth-child(${tried % 8 + 1})`)?.click();
    })()";
    tab.until(search, TIMEOUT).await;
    assert!(!tab.text("#voters").await.contains("hidden"));
    tab.has_no_barriers("log-entry").await;

    let viewer = browser.open(&lab::invitation(&relay, "cluster", Permission::View)).await;
    viewer.click("#voters button.entry:last-of-type").await;
    lab::shows(&viewer, ".log p", "Only members see what it holds").await;
}
