//! The browser's own translation.

use crate::names::{paste, see};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

/// All the user's words and names in this test begin with `zz`.
const MISTRANSLATED: &str = "
    const all = [...document.querySelectorAll('font > font')].filter((it) => /\\bZZ/.test(it.textContent));
    return all.map((it) => it.closest(':not(font)').outerHTML.slice(0, 250))";

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_translated_page_keeps_updating_and_leaves_the_texts_alone() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let (tab, room) = (browser.open(&relay.link()).await, relay.room());
    tab.element("#paste").await;
    tab.run(include_str!("translator.js")).await;
    tab.click(".welcome summary").await;
    tab.element(".rules font").await;
    paste(&tab, "zzana", "zzplan", &"zzsol zzmar zzrio ".repeat(20)).await;
    see(&tab, ".side h2", "1 TEXT").await;
    room.post("documents?name=zzother", "zzsol zztren ".repeat(20)).await.unwrap().ok();
    tab.until("document.querySelector('.side h2').textContent == '2 TEXTS'", TIMEOUT).await;
    room.put("kv/zzfolder/zzkey", "zzvalue").await.unwrap().ok();
    tab.type_into("#phrase", "zzsol").await;
    let mut mistranslated = Vec::new();
    for (control, answer, text) in [
        ("#documents .name", "#reader article", "zzsol"),
        ("#tab-words font", "#frequent .ranking", "zztren"),
        ("#tab-context font", "#collocates", "zzmar"),
        ("#concordance .place button", ".passage", "zzmar"),
        ("#tab-trend font", "#trend .asked", "zzsol"),
        ("#tab-keywords font", "#distinctive", "zzmar"),
        ("#tab-frequencies font", ".sheet", "zzsol"),
        ("#tab-variety font", "#variety", "zzother"),
        ("#to-keys font", "#tree", "zzkey"),
        ("#tree details button", "#keys .copyable", "wordraft kv get"),
    ] {
        tab.click(control).await;
        see(&tab, answer, text).await;
        tab.run("return new Promise((done) => setTimeout(done, 100))").await;
        mistranslated.extend(tab.run(MISTRANSLATED).await.as_array().cloned().unwrap());
    }
    room.put("kv/zzfolder/zzkey", "zznew").await.unwrap().ok();
    see(&tab, "#key-value", "zznew").await;
    tab.click("#to-cluster font").await;
    see(&tab, "#members", "zzana").await;
    see(&tab, "#timeline bdi", "zzother").await;
    browser.open(&relay.link()).await.joined().await;
    see(&tab, "#connection", "2 TABS").await;
    tab.click("#to-texts").await;
    tab.click("#tab-words").await;
    tab.choose("#length", "4").await;
    see(&tab, "#frequent .ranking", "zzsol zzmar zzrio zzsol").await;
    mistranslated.extend(tab.run(MISTRANSLATED).await.as_array().cloned().unwrap());
    tab.leave().await;
    see(&tab, ".notice h2", "YOU HAVE LEFT").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty() && mistranslated.is_empty(), "{errors:?} {mistranslated:#?}");
}
