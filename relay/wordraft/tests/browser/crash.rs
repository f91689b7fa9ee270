//! *Crash the leader during a count*, and voting tabs that are opened and closed again and again. `ROUNDS=20` repeats them more often.

use crate::lab::shows;
use testkit::cluster::{TIMEOUT, members};
use testkit::{Browser, Tab, TestRelay};

const TOTAL: &str = "2,637,171";

fn rounds(usual: usize) -> usize {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(usual)
}

/// Presses the button, and checks all that the page then shows. Returns the name of the member that crashed.
pub async fn crash_the_leader(tab: &Tab) -> String {
    tab.until("document.querySelector('#crash:enabled')", 2 * TIMEOUT).await;
    tab.click("#crash").await;
    tab.until("document.querySelector('#voters .gone .warning')", 4 * TIMEOUT).await;
    let crashed = tab.text("#voters .gone:has(.warning) bdi").await;

    shows(tab, "#election:not(.earlier) li", &format!("{crashed}, the leader, crashes")).await;
    shows(tab, "#election li:nth-child(3)", "With its own vote").await;
    shows(tab, "#parts .gone", &crashed).await;

    tab.until("document.querySelector('#crash-account[data-done=true]')", 4 * TIMEOUT).await;
    assert_eq!([tab.text("#total-with-crash").await, tab.text("#total-undisturbed").await], [TOTAL; 2]);
    assert_eq!(
        tab.run("return document.querySelector('.problem')?.innerText").await,
        serde_json::Value::Null
    );
    crashed
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn whichever_member_leads_is_crashed_and_no_word_is_lost() {
    let relay = TestRelay::start_with(3, &["--chaos"]).await;
    let cluster = relay.cluster();
    let browser = Browser::start_throttled().await;
    let link = format!("{}/cluster", relay.link());

    // Only with a second tab is the number of voters odd, so that the first can lead.
    let hidden = browser.open(&link).await;
    hidden.joined().await;
    hidden.set_hidden(true).await;
    let tab = browser.open(&link).await;
    let me = tab.joined().await;
    tab.until("document.querySelector('#pulse')?.dataset.round > 0", TIMEOUT).await;

    let view = cluster.see_voters(5).await;
    let servers = members(&view).iter().filter(|member| member["kind"] == "server");
    let leaders: Vec<&str> =
        [&*me].into_iter().chain(servers.map(|it| it["node"].as_str().unwrap())).collect();
    for leader in leaders.iter().cycle().take(rounds(2)) {
        cluster.see_voters(5).await;
        cluster.make_leader(leader).await;
        let name = node::friendly_name(leader.parse().unwrap());
        shows(&tab, "#leader", &name).await;

        let crashed = crash_the_leader(&tab).await;
        println!("{name} led, and {crashed} crashed: {}", tab.text("#crash-account li:nth-child(2)").await);
    }
    tab.has_no_barriers("crash").await;

    tab.click("#slow-count").await;
    tab.until(
        "document.querySelector('#election.earlier') && !document.querySelector('#diagram, #crash-account')",
        TIMEOUT,
    )
    .await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn each_voting_tab_leads_until_it_is_closed() {
    let relay = TestRelay::start(3).await;
    let browser = Browser::start_throttled().await;
    let first = browser.open(&format!("{}/cluster", relay.link())).await;
    first.joined().await;
    shows(&first, "#experiment", "start the relay with --chaos").await;

    for _ in 0..rounds(3) {
        first.run("window.wasHidden = false; document.onvisibilitychange = () => window.wasHidden ||= document.hidden").await;
        let second = browser.opened_by(first.click("#open-voter")).await;
        shows(&second, "#experiment", "This tab leads").await;
        let leader = second.text("#leader bdi").await;
        assert_eq!(
            second.run("return document.querySelector('.problem')?.innerText").await,
            serde_json::Value::Null
        );

        second.close().await;
        let is_told = format!(
            "document.querySelector('#election:not(.earlier) li')?.innerText.replace(/^1\\s*/, '').startsWith('{leader}')"
        );
        first.until(&is_told, TIMEOUT).await;
        assert_eq!(first.run("return window.wasHidden").await, true);
    }
}
