//! The view *Texts*: from files or the example to a trend, and from there to a slide or a spreadsheet.

use serde_json::json;
use std::path::{Path, PathBuf};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay};

const CELLS: &str = "[...document.querySelectorAll('#documents input')].map((cell) => cell.value).join()";
const WORDS: &str = "[...document.querySelectorAll('#most-frequent tbody th')].map((word) => word.innerText)";

async fn open(browser: &Browser, relay: &TestRelay) -> Tab {
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn file_names_become_fields_and_a_trend_becomes_a_picture() {
    let folder = tempfile::tempdir().unwrap();
    let write = |(name, seas): (&str, usize)| {
        let path = folder.path().join(name);
        std::fs::write(&path, "sea ".repeat(10 * seas) + &"ship ".repeat(100 - 10 * seas)).unwrap();
        path
    };
    let files: [PathBuf; 3] = [("Ash 1901.txt", 1), ("Ash 1902.txt", 8), ("Elm 1903.txt", 4)].map(write);
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.drop_files("#drop", &files.iter().map(PathBuf::as_path).collect::<Vec<&Path>>()).await;
    tab.element("#job[data-state=done]").await;
    tab.has_no_barriers("suggestion").await;
    tab.click("#use-names").await;
    tab.until(&format!("{CELLS} == 'Ash,1901,Ash,1902,Elm,1903'"), TIMEOUT).await;
    // U+E007 is the Enter key.
    tab.type_into("#phrase", "sea, ship\u{e007}").await;
    let heading = "“sea” and “ship” have no clear peak";
    assert_eq!(tab.text("#trend .asked").await, heading);

    tab.set_scheme(testkit::browser::Scheme::Dark).await;
    let svg = String::from_utf8(tab.export("SVG: trend chart").await).unwrap();
    assert!(
        svg.contains(heading) && svg.contains("xmlns=") && svg.contains(r#"fill="rgb(255, 255, 255)""#),
        "{svg}"
    );
    let png = tab.export("PNG: trend chart").await;
    assert_eq!((&png[1..4], &png[16..20]), (&b"PNG"[..], &2400_u32.to_be_bytes()[..]));
    std::fs::write(testkit::screenshots().join("saved-trend.png"), png).unwrap();
    tab.click("#trend .series-1.clickable + .clickable + .clickable circle").await;
    tab.until("document.querySelectorAll('#point .place').length == 40", TIMEOUT).await;
    assert!(tab.text("#point .name").await.contains("Elm 1903"));
    tab.has_no_barriers("passages-of-a-point").await;
    let csv = String::from_utf8(tab.export("CSV: trend table").await).unwrap();
    assert!(
        csv.starts_with("\u{feff}search,year,words,hits,per million\r\nsea,1901,100,10,100000\r\n"),
        "{csv}"
    );
    let workbook = folder.path().join("trend.xlsx");
    std::fs::write(&workbook, tab.export("Excel: trend table").await).unwrap();
    for (sheet, expected) in [("1", "200000"), ("2", "trend of “sea, ship”")] {
        let arguments = ["passage", "--local", "--sheet", sheet, workbook.to_str().unwrap()];
        let text = testkit::wordraft(&arguments, b"").await.output();
        assert!(text.contains(expected), "{text}");
    }

    // Typing changes one cell. Columns from a spreadsheet fill the cells below and to the right.
    tab.type_into("[aria-label='author of Ash 1901.txt']", "by\u{e007}").await;
    // Escape (U+E00C) discards, and Tab (U+E004) leaves the cell.
    tab.type_into("[aria-label='year of Ash 1901.txt']", "9\u{e00c}\u{e004}").await;
    let paste = "const data = new DataTransfer();
        data.setData('text/plain', 'Oak\\t1950\\r\\n=Yew\\t1960\\r\\nno such row\\r\\n');
        document.querySelector(`[aria-label='author of Ash 1902.txt']`)
            .dispatchEvent(new ClipboardEvent('paste', { clipboardData: data, bubbles: true, cancelable: true }))";
    tab.run(paste).await;
    assert!(tab.text(".problem").await.starts_with("1 pasted line was left out"));
    let other = browser.open(&relay.link()).await;
    other.until(&format!("{CELLS} == 'Ashby,1901,Oak,1950,=Yew,1960'"), TIMEOUT).await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_new_room_answers_questions_and_only_browsers_are_its_members() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = browser.open(&relay.link().replace("lobby", "other")).await;
    tab.click("#example-words").await;
    tab.until(&format!("{WORDS}[0] == 'herring'"), TIMEOUT).await;
    tab.click("#most-frequent tbody button").await;
    assert_eq!(tab.text("#concordance .place").await.to_lowercase(), "herring");
    tab.click("#to-cluster").await;
    tab.until("document.querySelectorAll('#voters li, #helpers li').length == 1", TIMEOUT).await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_text_added_twice_is_listed_once_and_its_bars_become_a_picture() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("rose.txt");
    std::fs::write(&file, "rose <thorn> rose").unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    let stored = async |texts: usize| {
        testkit::until("stored texts", TIMEOUT, async || {
            let list = relay.room().get("documents").await.unwrap().ok().text();
            if list.matches("rose.txt").count() == texts { Ok(()) } else { Err(list) }
        })
        .await;
    };
    tab.drop_files("#drop", &[&file, &file]).await;
    stored(2).await;
    let svg = String::from_utf8(tab.export("SVG: bar chart").await).unwrap();
    let parts = [">rose<", ">thorn<", r#"width="800.0""#, r#"width="400.0""#];
    assert!(parts.iter().all(|part| svg.contains(part)), "{svg}");
    assert_eq!(tab.text(".side h2").await, "1 text");
    tab.click("#documents .name").await;
    tab.click("[aria-label='Delete rose.txt']").await;
    stored(0).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn files_are_taken_before_the_application_has_loaded() {
    // The shell cannot know that its visitor is alone, so the line about readers only keeps its place.
    const BOXES: &str = "return ['h2', '.lede', '.drop', '.drop h3', '.drop .quiet'].map((part) => {
        const element = document.querySelector('.welcome ' + part);
        return [element.innerText.split('\\n')[0], element.getBoundingClientRect()];
    }).concat(document.querySelector('.welcome strong').getBoundingClientRect().top)";
    let folder = tempfile::tempdir().unwrap();
    let [dropped, chosen] = ["dropped.txt", "chosen.txt"].map(|name| folder.path().join(name));
    for file in [&dropped, &chosen] {
        std::fs::write(file, "a rose is a rose").unwrap();
    }
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    let loaded = tab.run(BOXES).await;

    // The application's module arrives when the test says so.
    let source = "const arrival = new Promise((resolve) => (self.arrive = resolve)), original = fetch;
        self.fetch = async (...request) => (await arrival, original(...request));";
    tab.dev_tools("Page.addScriptToEvaluateOnNewDocument", serde_json::json!({ "source": source })).await;
    tab.goto(&format!("{}/", relay.link())).await;
    assert_eq!(tab.run(BOXES).await, loaded, "nothing moves when the application replaces the shell");
    tab.has_no_barriers("shell").await;
    tab.drop_files("#shell .drop", &[&dropped]).await;
    tab.choose_files("#shell input", &[&chosen]).await;
    assert!(tab.text("#shell [role=status]").await.starts_with("Your files will be added"));
    tab.run("arrive()").await;
    let names = "[...document.querySelectorAll('#documents .name')].map((name) => name.innerText).join()";
    tab.until(&format!("{names} == 'chosen.txt,dropped.txt'"), TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_draft_survives_the_first_text_of_another_member() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.click("#paste").await;
    tab.type_into("#pasted", "My essay, so far").await;
    relay.room().post("documents?name=first", "a rose").await.unwrap().ok();
    tab.element("#documents .name").await;
    tab.click(".paste button").await;
    assert_eq!(tab.text("#job[data-state=done] #job-title").await, "Pasted text 1");
    tab.until("!document.querySelector('#pasted')", TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn texts_that_are_pasted_without_a_title_are_numbered_and_not_named_after_their_words() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open(&browser, &relay).await;
    let names = "[...document.querySelectorAll('#documents .name')].map((name) => name.innerText).join()";
    for (text, listed) in
        [("My quokka is ill", "Pasted text 1"), ("Her quokka is well", "Pasted text 1,Pasted text 2")]
    {
        tab.click("#paste").await;
        tab.type_into("#pasted", text).await;
        tab.click(".paste button").await;
        tab.until(&format!("{names} == '{listed}'"), TIMEOUT).await;
    }

    let listed = relay.room().get("documents").await.unwrap().ok().text();
    assert!(!listed.contains("quokka"), "{listed}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn the_example_answers_questions_without_its_common_words() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.click("#example-trend").await;
    let heading = tab.text("#trend .asked").await;
    assert!(heading.starts_with("“sail” falls from 1870 to 1930"), "{heading}");
    assert_eq!(tab.run("return document.querySelectorAll('#trend .mark').length").await, json!(90));
    tab.has_no_barriers("trend").await;

    // A link hides what its sender saw hidden, and a link of an earlier release hides nothing.
    let first = |word: &str| format!("document.querySelector('#frequent tbody th')?.innerText == '{word}'");
    tab.click("#tab-words").await;
    tab.until(&first("herring"), TIMEOUT).await;
    let linked = browser.open(tab.run("return location.href").await.as_str().unwrap()).await;
    linked.until(&first("herring"), TIMEOUT).await;
    linked.goto(&format!("{}?frequent=words", relay.link())).await;
    linked.until(&first("the"), TIMEOUT).await;
    linked.click("#totals").await;
    assert_eq!(linked.text("#job-title").await, "Invented example, 30 texts");
    assert_eq!(linked.text("#most-frequent tbody th").await, "the");
    linked.close().await;

    let other = browser.open(&relay.link()).await;
    other.until(&format!("{WORDS}.includes('herring') && !{WORDS}.includes('the')"), TIMEOUT).await;
    assert!(other.text("#most-frequent .hiding").await.contains("Hidden: common English words."));
    assert!(other.text("#job-state").await.contains("started by"), "it is not this tab's count");
    other.has_no_barriers("example").await;
    other.click("#most-frequent .hiding p button").await;
    other.until(&format!("{WORDS}[0] == 'the'"), TIMEOUT).await;
    other.click("#most-frequent tbody button").await;
    other
        .until("document.querySelector('#concordance .place')?.innerText.toLowerCase() == 'the'", TIMEOUT)
        .await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_room_in_memory_starts_over_with_answers_about_its_new_texts() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start_without_disk().await);
    let link = relay.link().replace("lobby", "other");
    for word in ["earlier", "later"] {
        let tab = browser.open(&link).await;
        tab.click("#paste").await;
        tab.type_into("#pasted", word).await;
        tab.click(".paste button").await;
        tab.element("#job[data-state=done]").await;
        tab.click("#tab-words").await;
        let words =
            "[...document.querySelectorAll('#frequent tbody th')].map((word) => word.innerText).join()";
        tab.until(&format!("{words} == '{word}'"), TIMEOUT).await;
        tab.close().await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn people_see_their_own_count_and_who_deleted_their_text() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.click("#paste").await;
    tab.type_into("#pasted", "my own essay").await;
    tab.click(".paste button").await;
    tab.element("#job[data-state=done]").await;
    relay.room().post("count", "a later count of someone else").await.unwrap().ok();
    tab.reload().await;
    assert_eq!(tab.text("#total-words").await, "3");

    tab.run("document.querySelector('.skip').focus()").await;
    tab.type_into(".skip", "\u{e007}").await;
    assert_eq!(tab.run("return document.activeElement.id").await, "phrase");

    let listed = relay.room().get("documents").await.unwrap().ok().json();
    let is_essay = |text: &&serde_json::Value| text["name"].as_str().unwrap().starts_with("Pasted text");
    let essay = listed["documents"].as_array().unwrap().iter().find(is_essay).unwrap();
    relay.room().delete(&format!("documents/{}", essay["id"].as_str().unwrap())).await.unwrap().ok();
    tab.until("document.querySelector('.problem li')?.innerText.endsWith('deleted Pasted text 1')", TIMEOUT)
        .await;
}
