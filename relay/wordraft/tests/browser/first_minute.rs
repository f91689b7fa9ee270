//! What a visitor meets first: a file dropped at once, *Delete* pressed by mistake, *Back*, a reload.

use serde_json::json;
use std::time::{Duration, Instant};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay, Text, until};

/// `ROUNDS=50` shows more than CI has time for.
fn rounds() -> u32 {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(3)
}

const NAMES: &str =
    "[...document.querySelectorAll('#documents .name')].map((name) => name.textContent).sort()";

async fn see_texts(tab: &Tab, names: &[&str]) {
    tab.until(&format!("String({NAMES}) == '{}'", names.join(",")), TIMEOUT).await;
}

/// The moments are spread evenly over the time in which a room of two tabs comes about.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_file_dropped_at_any_moment_is_listed_and_counted_in_both_tabs() {
    const FIRST_TIME: Duration = Duration::from_secs(5);
    const GOLDEN_RATIO: f64 = 0.618_034;
    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    for round in 0..rounds() {
        let moment = FIRST_TIME.mul_f64((f64::from(round) * GOLDEN_RATIO).fract());
        let text = Text::generate(500, round.into());
        let link = format!("http://127.0.0.1:{}/r/minute-{round}", relay.port());
        let begun = Instant::now();
        let tabs = [browser.open(&link).await, browser.open(&link).await];
        tokio::time::sleep(moment.saturating_sub(begun.elapsed())).await;
        let tab = &tabs[round as usize % 2];
        tab.element("#drop").await;
        let dropped = begun.elapsed();
        tab.drop_files("#drop", &[text.path()]).await;
        for tab in &tabs {
            see_texts(tab, &[&text.name()]).await;
            let is_counted = format!(
                "document.querySelector('#job[data-state=done] #total-words')?.textContent == '{}'
                    && document.querySelector('#job-title').textContent == '{}'",
                text.total,
                text.name()
            );
            tab.until(&is_counted, TIMEOUT).await;
        }
        println!("round {round}: dropped after {dropped:?}, counted after {:?}", begun.elapsed());
        for tab in tabs {
            tab.close().await;
        }
    }
}

/// Nobody else has what a visitor's browser keeps, so the room must not wait for it.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_room_abandoned_by_its_only_visitor_admits_the_next() {
    let relay = TestRelay::start(0).await;
    let (first, next) = (Browser::start().await, Browser::start().await);
    for round in 0..rounds() {
        let link = format!("http://127.0.0.1:{}/r/tried-{round}", relay.port());
        let tab = first.open(&link).await;
        let alone = tab.joined().await;
        tab.close().await;
        let begun = Instant::now();
        let tab = next.open(&link).await;
        assert_ne!(tab.joined().await, alone);
        println!("round {round}: joined after {:?}", begun.elapsed());
        tab.close().await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_text_can_be_kept_for_some_seconds_after_delete() {
    let relay = TestRelay::start(1).await;
    for name in ["diary", "essay", "letter"] {
        relay
            .room()
            .post(&format!("documents?name={name}"), format!("a rose {}", name.replace('e', "a")))
            .await
            .unwrap()
            .ok();
    }
    let browser = Browser::start().await;
    let (tab, other) = (browser.open(&relay.link()).await, browser.open(&relay.link()).await);
    see_texts(&tab, &["diary", "essay", "letter"]).await;

    other.type_into("#phrase", "rose\u{e007}").await;
    let lists = "document.querySelector('#concordance')?.innerText.includes";
    other.until(&format!("{lists}('letter')"), TIMEOUT).await;

    tab.hold_timers(true).await;
    // Leaving the page ends the wait, and makes the browser ask first.
    tab.click(".name[title=letter]").await;
    tab.click("[aria-label='Delete letter']").await;
    let leave = "return dispatchEvent(new Event('beforeunload', { cancelable: true }))";
    tab.element(".undo").await;
    assert_eq!(tab.run(leave).await, false);
    assert_eq!(tab.run("return document.querySelectorAll('.undo').length").await, 0);
    see_texts(&other, &["diary", "essay"]).await;
    other.until(&format!("{lists}('essay') && !{lists}('letter')"), TIMEOUT).await;
    assert_eq!(tab.run(leave).await, true);

    tab.click(".name[title=essay]").await;
    tab.click("[aria-label='Delete essay']").await;
    see_texts(&tab, &["diary"]).await;
    assert_eq!(tab.text(".deleting").await, "Deleting essay for everyone in a few seconds");
    assert_eq!(tab.run("return document.activeElement.textContent").await, "Undo");
    tab.click(".deleting + .actions button").await;
    see_texts(&tab, &["diary", "essay"]).await;
    tab.until("document.activeElement.title == 'essay'", TIMEOUT).await;

    tab.click(".name[title=diary]").await;
    tab.click("[aria-label='Delete diary']").await;
    tab.screenshot("deleting").await;
    tab.hold_timers(false).await;
    for tab in [&tab, &other] {
        tab.load_cluster_view().await;
        tab.until("document.querySelector('#timeline').textContent.includes('deleted diary')", TIMEOUT).await;
        see_texts(tab, &["essay"]).await;
    }
    let newcomer = Browser::start().await;
    let newcomer = newcomer.open(&relay.link()).await;
    see_texts(&newcomer, &["essay"]).await;
    let mention = "return document.body.textContent.match(/.{0,40}letter(?!-spacing).{0,40}/s)?.[0] ?? ''";
    assert_eq!(newcomer.run(mention).await, "");

    tab.click(".name[title=essay]").await;
    tab.click("[aria-label='Delete essay']").await;
    tab.click("#menu summary").await;
    tab.click("#stop").await;
    see_texts(&other, &[]).await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn back_shows_the_previous_answer_on_the_same_page() {
    let relay = TestRelay::start(1).await;
    relay.room().post("documents?name=garden", "a rose by the sea").await.unwrap().ok();
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let answers = |phrase: &str| {
        format!(
            "window.isSame && document.querySelector('#word .asked')?.textContent == '“{phrase}”'
                && document.querySelector('#phrase').value == '{phrase}' && document.querySelector('#headline')"
        )
    };
    tab.run("window.isSame = true").await;
    for phrase in ["sea", "rose"] {
        tab.element("#phrase").await;
        tab.run("document.querySelector('#phrase').value = ''").await;
        tab.type_into("#phrase", phrase).await;
        tab.click("#ask-word button").await;
        tab.until(&answers(phrase), TIMEOUT).await;
    }
    tab.back().await;
    tab.until(&answers("sea"), TIMEOUT).await;
    tab.back().await;
    tab.until("window.isSame && document.querySelector('#ask') && !document.querySelector('#word')", TIMEOUT)
        .await;
    tab.run("history.go(2)").await;
    tab.until(&answers("rose"), TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn a_reloaded_tab_is_the_same_member() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    let node = tab.joined().await;
    for _ in 0..rounds() {
        tab.reload().await;
        assert_eq!(tab.joined().await, node);
    }

    // Its node ends with the page, even where the browser keeps that.
    tab.run("window.isFormer = true; window.dispatchEvent(new PageTransitionEvent('pagehide'))").await;
    let held = "return navigator.locks.query().then(({ held }) => held.map((lock) => lock.name))";
    until("the slot free", TIMEOUT, async || match tab.run(held).await {
        none if none == json!([]) => Ok(()),
        held => Err(held),
    })
    .await;
    tab.run("window.dispatchEvent(new PageTransitionEvent('pageshow'))").await;
    tab.until("!window.isFormer", TIMEOUT).await;
    assert_eq!(tab.joined().await, node);
}
