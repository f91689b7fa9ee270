//! The view *Keys*, while another client changes the same keys.

use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay};

async fn see(tab: &Tab, selector: &str, text: &str) {
    tab.until(&format!("document.querySelector('{selector}')?.innerText.includes('{text}')"), TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn keys_are_shown_edited_and_deleted_without_overwriting_others() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    room.put("kv/class/room", r#"{"floor":2,"tag":"<b>"}"#).await.unwrap().ok();
    room.put("kv/colour", "red").await.unwrap().ok();
    let value = async |key: &str| room.get(&format!("kv/{key}")).await.unwrap().text();
    let browser = Browser::start().await;
    let tab = browser.open(&format!("{}/keys", relay.link())).await;
    tab.joined().await;
    tab.click("#tree details button").await;
    see(&tab, "#key-value", r#"  "tag": "<b>""#).await;
    see(&tab, "#keys .copyable", "wordraft kv get class/room").await;
    assert_eq!(tab.run("return document.querySelectorAll('#key-value mark').length").await, 0);
    room.put("kv/class/room", "attic").await.unwrap().ok();
    see(&tab, "#key-value mark", "attic").await;
    see(&tab, "#changes", "set to “attic”").await;
    tab.has_no_barriers("keys").await;

    tab.click("#edit-key").await;
    tab.type_into("#key-text", " 2").await;
    tab.click("#to-cluster").await;
    tab.click("#to-keys").await;
    // The draft also outlives a look at another key.
    tab.click("#tree > ul > li > button").await;
    see(&tab, "#key-value", "red").await;
    tab.click("#tree details button").await;
    tab.element("#key-form").await;
    room.put("kv/class/room", "cellar").await.unwrap().ok();
    tab.click("#key-form [type=submit]").await;
    see(&tab, "#key-form [role=alert]", "Someone else has changed").await;
    assert_eq!(
        tab.run("return document.querySelector(`#key-text`).value").await,
        "attic 2",
        "the input stays"
    );
    assert_eq!(value("class/room").await, "cellar");
    tab.has_no_barriers("key-form").await;
    tab.click("#replace-key").await;
    see(&tab, "#key-value", "attic 2").await;
    room.put("kv/class/room", "cellar").await.unwrap().ok();
    see(&tab, "#key-value", "cellar").await;
    tab.click("#edit-key").await;
    tab.type_into("#key-text", " 3").await;
    tab.click("#key-form [type=submit]").await;
    see(&tab, "#key-value", "cellar 3").await;
    assert_eq!(value("class/room").await, "cellar 3");
    tab.until("document.activeElement.id == 'key-title'", TIMEOUT).await;
    tab.reload().await;
    see(&tab, "#key-value", "cellar 3").await;

    tab.click("#delete-key").await;
    tab.until("document.activeElement.id == 'keep-key'", TIMEOUT).await;
    tab.click("#delete-for-everyone").await;
    tab.until("document.querySelector('#tree').innerText.trim() == 'colour'", TIMEOUT).await;
    assert_eq!(room.get("kv/class/room").await.unwrap().status, 404);

    tab.click("#new-key").await;
    tab.type_into("#key-name", "colour").await;
    tab.click("#key-form [type=submit]").await;
    see(&tab, "#key-form [role=alert]", "exists already").await;
    tab.type_into("#key-name", "s/today").await;
    tab.type_into("#key-ttl", "1").await;
    tab.click("#key-form [type=submit]").await;
    see(&tab, "#changes li", "expired").await;
    assert_eq!(value("colour").await, "red");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn live_changes_show_no_value_that_was_deleted_or_overwritten() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let browser = Browser::start_without_disk().await;
    let tab = browser.open(&format!("{}/keys", relay.link())).await;

    // A change that comes before the tab has begun to watch is not listed.
    let see_watching = async || {
        testkit::until("a live change", TIMEOUT, async || {
            room.put("kv/probe", "now").await.unwrap().ok();
            let changes = tab.text("#changes").await;
            if changes.contains("probe") { Ok(changes) } else { Err(changes) }
        })
        .await
    };
    see_watching().await;
    room.put("kv/deleted", "quokka").await.unwrap().ok();
    room.put("kv/overwritten", "wombat").await.unwrap().ok();
    see(&tab, "#changes", "wombat").await;
    see(&tab, "#changes", "quokka").await;

    room.delete("kv/deleted").await.unwrap().ok();
    room.put("kv/overwritten", "current").await.unwrap().ok();
    see(&tab, "#changes", "current").await;
    let changes = tab.text("#changes").await;
    assert!(!changes.contains("quokka") && !changes.contains("wombat"), "{changes}");

    // The new node of this tab applies the whole log again.
    tab.reload().await;
    let changes = see_watching().await;
    assert!(!changes.contains("deleted") && !changes.contains("overwritten"), "{changes}");
}
