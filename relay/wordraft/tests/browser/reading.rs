//! A student reads one novel by its chapters, and a historian compares groups for a slide.

use super::lab::shows;
use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn one_novel_has_trends_and_keywords_by_chapter_and_can_be_read() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let chapters =
        ["Anna goes to sea.", "Boris went to the <b>ships</b>.", "A ship went down."].iter().zip(1..);
    let chapters = chapters.map(|(text, at)| {
        format!("Chapter {at}\n\n{}", format!("{text}{}\n\n", " And so on.".repeat(40)).repeat(30))
    });
    relay.room().post("documents?name=novel&as=plain", chapters.collect::<String>()).await.unwrap().ok();
    let tab = browser.open(&relay.link()).await;
    tab.type_into("#phrase", "went, she = anna\u{e007}").await;
    shows(&tab, "#trend .asked", "“she” in Chapter 1").await;
    tab.choose("#trend-point", "1").await;
    shows(&tab, "#concordance [role=status]", "30 lines").await;
    tab.click("#concordance .place button").await;
    tab.click(".passage button").await;
    shows(&tab, "#reader .hits", "1 of 60").await;
    tab.click("#next-hit").await;
    shows(&tab, "#reader .hits", "2 of 60").await;
    tab.reload().await;
    shows(&tab, "#reader .hits", "2 of 60").await;
    shows(&tab, "#reader article", "the <b>ships</b>.").await;
    tab.click("#reader mark").await;
    shows(&tab, "#selected strong", "went").await;
    tab.has_no_barriers("reader").await;

    let folder = tempfile::tempdir().unwrap();
    let lemmas = folder.path().join("lemmas.txt");
    std::fs::write(&lemmas, "go -> goes, went").unwrap();
    tab.click("#options summary").await;
    tab.choose_files("#lemmas", &[&lemmas]).await;
    shows(&tab, "#reader .hits", "32 of 90").await;
    assert_eq!(tab.text(".side h2").await, "1 text");
    tab.choose("#forms-by", "english").await;
    tab.click("#options summary").await;
    tab.click("#tab-words").await;
    shows(&tab, "#frequent table", "ship 30, ships 30").await;
    tab.click("#tab-keywords").await;
    shows(&tab, ".cards > :nth-child(2)", "boris").await;
    tab.has_no_barriers("chapters").await;
    tab.click("#tab-trend").await;
    shows(&tab, "#counted", "went 60goes 30").await;
    tab.click("#counted input").await;
    shows(&tab, "#trend .asked", "“went” is most frequent in Chapter 1").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_picture_has_a_line_for_each_group_and_says_what_it_shows() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = browser.open(&relay.link()).await;
    tab.click("#example-trend").await;
    tab.choose("#trend-group", "author").await;
    tab.until("document.querySelectorAll('#trend .line').length == 3 * 6", TIMEOUT).await;
    tab.has_no_barriers("groups").await;
    tab.open_filter("author").await;
    tab.click("#filter-author [value=Flett]").await;
    tab.click("#filter-author summary").await;
    tab.until("document.querySelectorAll('#trend .line').length == 3", TIMEOUT).await;
    tab.click("#export summary").await;
    tab.type_into("#downloads input", " <mine>").await;
    tab.has_no_barriers("export").await;
    let svg = String::from_utf8(tab.download("[aria-label='SVG: trend chart']").await).unwrap();
    for part in
        ["&lt;mine&gt;", "“sail, steam, herring”", "Texts: 5.", "Filter: Flett.", "Word rules: standard."]
    {
        assert!(svg.contains(part), "{part}: {svg}");
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_common_words_of_each_language_are_hidden() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    for text in [
        "the and of to he she it with that his her they could upon whale",
        "der und das nicht sie ein zu mit sich auf ich dem schon käfer",
    ] {
        relay.room().post("documents?name=text", text).await.unwrap().ok();
    }
    let tab = browser.open(&relay.link()).await;
    tab.until("document.querySelectorAll('#frequent .cloud text').length == 2", TIMEOUT).await;
    let words = "return [...document.querySelectorAll('#frequent tbody th')].map((it) => it.innerText)";
    assert_eq!(tab.run(words).await, json!(["käfer", "whale"]));
}
