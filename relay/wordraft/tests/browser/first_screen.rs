//! Each tab's answer fits on the first screen of a laptop and of a phone, with few controls.

use crate::lab::shows;
use crate::readme::example;
use serde_json::json;
use std::process::Command;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay, wordraft_binary};

const SCREENS: [(&str, u32, u32); 2] = [("laptop", 1366, 768), ("phone", 390, 750)];
const CONTROLS_MAX: usize = 18;

/// Each tab with a search, and its first chart. A list is too long for any screen, so its first rows stand for it.
const TABS: [(&str, &str, &str); 8] = [
    ("words", "", "#frequent .cloud"),
    ("trend", "", "#trend .multiples"),
    ("keywords", "", "#typical-words .multiples"),
    ("variety", "", "#richest table"),
    ("context", "steam", "#concordance tbody tr:nth-child(5)"),
    ("read", "steam", "#reader article p"),
    ("trend", "sail,steam,herring", "#trend .multiples"),
    ("frequencies", "sail,steam,herring", ".sheet tbody tr:nth-child(3) > :nth-child(2)"),
];

/// What is in sight, apart from the rows of lists and tables.
const CONTROLS: &str = "return [...document.querySelectorAll('a, button, input, select, textarea, summary')]
    .filter((control) => {
        const box = (control.closest('label') ?? control).getBoundingClientRect();
        const isClipped = control.matches('.skip, #to-texts[aria-current]');
        return control.checkVisibility({ visibilityProperty: true }) && !isClipped && !control.closest('tr, li') && box.top < innerHeight;
    })
    .map((control) => control.innerText || control.id)";

const IS_IN_SIGHT: &str = "return arguments[0].map((selector) => {
    const box = document.querySelector(selector).getBoundingClientRect();
    return scrollY == 0 && box.top >= 0 && box.bottom <= innerHeight && box.right <= innerWidth;
})";

async fn check_tab(tab: &Tab, name: &str, chart: &str) -> Vec<String> {
    const HEADLINE: &str = ".answers h2:not(.stale)";
    tab.element(chart).await;
    tab.element(HEADLINE).await;
    tab.screenshot(name).await;

    let mut faults = Vec::new();
    let in_sight = tab.run_with(IS_IN_SIGHT, vec![json!(["#leader", HEADLINE, chart])]).await;
    if in_sight != json!([true, true, true]) {
        faults.push(format!(
            "{name}: of the leader, the headline and the chart, these are in sight: {in_sight}"
        ));
    }
    let tabs = "const tabs = document.querySelector('.tabs'); return tabs.scrollWidth <= tabs.clientWidth";
    if tab.run(tabs).await != true {
        faults.push(format!("{name}: the tabs are cut off"));
    }

    let controls = tab.run(CONTROLS).await;
    let number = controls.as_array().unwrap().len();
    println!("{name}: {number} controls");
    if number > CONTROLS_MAX {
        faults.push(format!("{name}: {controls}"));
    }
    faults
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_headline_and_the_first_chart_of_each_tab_need_no_scrolling() {
    let relay = TestRelay::start(3).await;
    let folder = tempfile::tempdir().unwrap();
    for arguments in example::COMMANDS {
        let mut command = Command::new(wordraft_binary());
        command.args(arguments).current_dir(&folder).env("XDG_DATA_HOME", folder.path());
        assert!(command.env("WORDRAFT_RELAY", relay.link()).output().unwrap().status.success());
    }

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    shows(&tab, "#connection", "1 tab, 3 servers").await;
    let mut faults = Vec::new();
    for (screen, width, height) in SCREENS {
        let metrics =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": screen == "phone" });
        tab.dev_tools("Emulation.setDeviceMetricsOverride", metrics).await;

        for (at, (id, search, chart)) in TABS.into_iter().enumerate() {
            tab.element("#phrase").await;
            tab.run_with("document.querySelector('#phrase').value = arguments[0]", vec![json!(search)]).await;
            tab.click(&format!("#tab-{id}")).await;
            tab.until(&format!("document.querySelector('#tab-{id}[aria-current]')"), TIMEOUT).await;
            faults.extend(check_tab(&tab, &format!("first-screen-{screen}-{at}-{id}"), chart).await);
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));

    // Without a search, the trend finds the example's story by itself.
    tab.run("document.querySelector('#phrase').value = ''").await;
    tab.click("#tab-trend").await;
    shows(&tab, "#changed", "sail").await;
    tab.has_no_barriers("changes").await;
    tab.click("#changed .link").await;
    tab.until("!document.querySelector('#changed') && document.querySelector('#trend .multiples')", TIMEOUT)
        .await;
}
