//! The filter's search, the length of phrases and groups combine with the questions, and whole results come out as files.

use crate::lab::shows;
use crate::saved::{run_commands, save};
use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay, wordraft};

/// WebDriver's codes.
const ENTER: &str = "\u{e007}";
const SELECT_ALL: &str = "\u{e009}a\u{e000}";

/// Each month has 25 reviews of each rating. The app stops working in the second half of the year.
fn reviews() -> String {
    let mut table = "date,rating,review\n".to_owned();
    for at in 0..1500 {
        let month = at / 125 + 1;
        let rating = at % 5 + 1;
        let review = match rating {
            1 if month > 6 => "The login is not working, and support never answers",
            1 => "Too many adverts in the feed",
            2 => "It crashes when I upload a photo",
            3 => "It is an app like any other, with a feed",
            _ => "Lovely design, and the login is working well",
        };
        table += &format!("2024-{month:02}-{:02},{rating},\"{review}. Case {at}\"\n", at % 28 + 1);
    }
    table
}

/// A command stores the table, so the room has no count.
async fn open_reviews(relay: &TestRelay, browser: &Browser) -> Tab {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("reviews.csv");
    std::fs::write(&path, reviews()).unwrap();
    let link = relay.link();
    let add = ["documents", "add", "--rows", "--column=review", "--relay", &link, path.to_str().unwrap()];
    wordraft(&add, b"").await.output();

    let tab = browser.open(&link).await;
    shows(&tab, "#frequent .ranking", "login").await;
    tab
}

async fn search(tab: &Tab, words: &str) {
    tab.type_into("#phrase", &format!("{SELECT_ALL}{words}{ENTER}")).await;
}

async fn lines_of(tab: &Tab, label: &str) -> Vec<String> {
    let csv = String::from_utf8(tab.export(&format!("CSV: {label}")).await).unwrap();
    csv.trim_start_matches('\u{feff}').lines().map(str::to_owned).collect()
}

async fn has_no_errors(browser: &Browser) {
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn stored_texts_without_a_count_show_their_words_unasked() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    room.post("documents?name=voyage&keep=true", "deep sea, calm sea").await.unwrap().ok();
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    shows(&tab, "#frequent tbody th", "sea").await;

    room.post("documents?name=garden&keep=true", "rose ".repeat(9)).await.unwrap().ok();
    shows(&tab, "#frequent tbody th", "rose").await;
    has_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn one_click_makes_a_search_part_of_the_filter() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open_reviews(&relay, &browser).await;
    search(&tab, "crash*").await;
    tab.click("#mention").await;
    shows(&tab, "#remaining", "300 of 1,500").await;
    tab.back().await;
    shows(&tab, "#remaining", "All 1,500").await;
    tab.click("#mention").await;

    tab.click("#tab-words").await;
    shows(&tab, "#frequent .asked", "mentioning “crash*”").await;
    shows(&tab, "#total-words", "2,700").await;
    tab.has_no_barriers("mentioning").await;
    tab.reload().await;
    shows(&tab, "#mentioning summary", "crash*").await;
    shows(&tab, "#frequent .ranking", "upload").await;
    let slide = String::from_utf8(tab.export("SVG: bar chart").await).unwrap();
    assert!(slide.contains("Texts: 300") && slide.contains("mentioning “crash*”"), "{slide}");

    save(&tab).await;
    tab.element("#saved .same").await;
    let printed = run_commands(&tab, &relay).await;
    assert!(printed.contains("upload") && !printed.contains("login"), "{printed}");

    tab.click("#tab-keywords").await;
    shows(&tab, "#typical-words .asked", "texts that mention “crash*” apart from the other texts").await;
    shows(&tab, "#typical-words .charts", "login").await;
    tab.click("#clear-filter").await;
    shows(&tab, "#typical-words .asked", "1 or 2").await;
    assert_eq!(tab.run("return location.href.includes('mentioning')").await, false);
    has_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn phrases_are_listed_compared_and_followed_with_their_negations() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open_reviews(&relay, &browser).await;
    tab.choose("#length", "2").await;
    shows(&tab, "#frequent .ranking", "not working").await;

    tab.click("#tab-keywords").await;
    shows(&tab, "#typical-words .charts", "not working").await;
    tab.choose("#compared", "rating").await;
    shows(&tab, "#distinctive .cards", "lovely design").await;

    tab.click("#tab-trend").await;
    shows(&tab, "#changed", "not working").await;
    tab.choose("#length", "1").await;
    shows(&tab, "#changed", "adverts").await;
    tab.until("!document.querySelector('#changed').innerText.includes('not working')", TIMEOUT).await;
    has_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn each_group_has_its_words_and_the_export_is_the_whole_matrix() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open_reviews(&relay, &browser).await;
    tab.choose("#words-by", "rating").await;
    shows(&tab, "#frequent .cards > :nth-child(2)", "crashes").await;
    assert_eq!(tab.run("return document.querySelectorAll('#frequent .cards > *').length").await, 5);
    tab.has_no_barriers("word-lists").await;

    // The matrix also has the words that the page hides.
    let matrix = lines_of(&tab, "document-term matrix").await;
    assert_eq!(matrix[0], "group,word,count");
    assert!(matrix.contains(&"2,crashes,300".to_owned()) && matrix.contains(&"2,it,300".to_owned()));
    let counts = matrix[1..].iter().map(|line| line.rsplit(',').next().unwrap().parse::<u64>().unwrap());
    let total = relay.room().get("words").await.unwrap().ok().json()["total"].clone();
    assert_eq!(json!(counts.sum::<u64>()), total);

    save(&tab).await;
    assert!(run_commands(&tab, &relay).await.contains("crashes"));
    tab.back().await;
    tab.choose("#words-by", "=").await;
    shows(&tab, "#frequent .cards h3", "row 2").await;
    let matrix = lines_of(&tab, "document-term matrix").await;
    assert_eq!(matrix.iter().filter(|line| line.ends_with(",case,1")).count(), 1500);

    tab.choose("#words-by", "rating").await;
    shows(&tab, "#frequent .cards > :nth-child(2)", "crashes").await;
    tab.click("#frequent .cards > :nth-child(2) .word button").await;
    shows(&tab, "#remaining", "300 of 1,500").await;
    has_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn rows_and_lines_follow_all_searches_and_are_exported_whole() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open_reviews(&relay, &browser).await;
    tab.click("#tab-rows").await;
    shows(&tab, "#rows .asked", "1,500 rows").await;
    search(&tab, "crash*, adverts").await;
    shows(&tab, "#rows .asked", "450 rows").await;
    let marks =
        "[...new Set([...document.querySelectorAll('#rows mark')].map((it) => it.innerText))].sort().join()";
    tab.until(&format!("{marks} == 'adverts,crashes'"), TIMEOUT).await;
    tab.has_no_barriers("marked-rows").await;

    let texts = lines_of(&tab, "whole texts with their fields").await;
    assert_eq!(texts.len(), 1 + 450);
    assert_eq!(texts[0], "name,date,rating,text");
    assert_eq!(texts[1], "\"reviews.csv, row 2\",2024-01-01,1,Too many adverts in the feed. Case 0");
    assert!(tab.export("Excel: whole texts with their fields").await.starts_with(b"PK"));

    tab.click("#tab-context").await;
    shows(&tab, "#entries", "crash*300adverts150").await;
    shows(&tab, "#concordance", "adverts").await;
    shows(&tab, "#concordance", "crashes").await;
    assert_eq!(lines_of(&tab, "all lines with crash*, adverts").await.len(), 1 + 450);
    tab.choose("#entry-shown", "adverts").await;
    shows(&tab, "#headline", "Times150").await;
    has_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn an_export_of_several_pages_has_each_hit_once_under_one_header() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let first_hits = base::limits::LINES_PAGE_MAX as usize + 1;
    room.post("documents?name=log", "sea ".repeat(first_hits)).await.unwrap().ok();
    room.post("documents?name=voyage", "the sea").await.unwrap().ok();
    let fields = json!({ "texts": [{ "text": "voyage", "fields": { "year": "1815" } }] });
    let answer = room.request(reqwest::Method::PATCH, "documents").json(&fields).send().await.unwrap();
    assert_eq!(answer.status(), 200);

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    search(&tab, "sea").await;
    tab.element("#concordance tr[dir]").await;
    let lines = lines_of(&tab, "all lines with sea").await;
    assert_eq!(lines.len(), 1 + first_hits + 1);
    assert_eq!(lines[0], "text,place,left,hit,right,year");
    assert!(lines[1].ends_with(',') && lines.last().unwrap().ends_with(",1815"));
}
