//! While its relay is away, a tab answers from the texts that it holds.

use crate::lab::shows;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_without_its_relay_answers_and_says_that_it_may_be_out_of_date() {
    let mut relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.run(
        "const Plain = Worker; window.Worker = function (script, options) {
        const worker = new Plain(script, options);
        if (script.includes('answers')) worker.addEventListener('message', () => window.canAnswer = true);
        return worker;
    }",
    )
    .await;
    tab.click("#example-words").await;
    tab.element("#job[data-state=done]").await;
    tab.until("window.canAnswer", TIMEOUT).await;

    relay.kill();
    tab.element("#no-relay").await;
    tab.type_into("#phrase", "steam\u{e007}").await;
    shows(&tab, "#headline", "65").await;
    shows(&tab, "#concordance", "tug").await;
    shows(&tab, "#warnings", "may be incomplete or out of date").await;
    tab.has_no_barriers("relay-away").await;

    relay.restart().await;
    tab.until("document.querySelector('#connection.good')", TIMEOUT).await;
    tab.click("#tab-trend").await;
    tab.element("#trend .line").await;
    tab.until("!document.querySelector('#warnings')?.textContent.includes('out of date')", TIMEOUT).await;
}
