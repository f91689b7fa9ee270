//! The page knows the dates, the versions and the language of its texts.

use super::lab::shows;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_trend_of_reviews_shows_the_share_that_mention_a_word_by_month() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_final_level().await;
    let review = |at: usize| {
        let month = at / 10 + 1;
        let text = if at % 10 + 2 < month { "I want a refund" } else { "A calm flight" };
        format!("{}.{month}.2024,{text}\n", at % 28 + 1)
    };
    let table = "date,text\n".to_owned() + &(0..120).map(review).collect::<String>();
    relay.room().post("documents?name=reviews.csv&column=text&rows=true", table).await.unwrap().ok();

    let browser = Browser::start().await;
    let tab = browser.open(&format!("{}?trend=refund", relay.link())).await;
    shows(&tab, "#trend .asked", "“refund” rises from 2024-01 to 2024-12").await;
    shows(&tab, "#trend", "Percentage of the texts that mention it, by month").await;
    tab.has_no_barriers("mentions").await;

    tab.click("#period-quarter").await;
    shows(&tab, "#trend .asked", "from 2024-Q1 to 2024-Q4").await;
    tab.choose("#trend-unit", "false").await;
    shows(&tab, "#trend", "Uses per million words, by quarter").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_trend_asks_whether_the_day_or_the_month_comes_first() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_final_level().await;
    let review = |at: usize| {
        let month = at / 10 + 1;
        let text = if at % 10 + 2 < month { "I want a refund" } else { "A calm flight" };
        format!("01/{month:02}/2024,{text}\n")
    };
    let table = "date,text\n".to_owned() + &(0..120).map(review).collect::<String>();
    relay.room().post("documents?name=reviews.csv&column=text&rows=true", table).await.unwrap().ok();

    let browser = Browser::start().await;
    let tab = browser.open(&format!("{}?trend=refund", relay.link())).await;
    shows(&tab, "#trend .date-order", "Day first: 2024-02-01").await;
    tab.click("#trend .date-order .dmy").await;
    shows(&tab, "#trend .asked", "“refund” rises from 2024-01 to 2024-12").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_french_text_is_offered_french_rules_for_the_room_and_a_search_names_what_it_misses() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_final_level().await;
    let text = "Elle a pris de l'arsenic dans la nuit, et il ne le sait pas. Mais nous qui sommes avec Léon sur les quais du port? ";
    relay.room().post("documents?name=roman.txt", text.repeat(3)).await.unwrap().ok();

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    shows(&tab, "#language-rules", "French rules").await;
    tab.click("#language-rules button").await;
    tab.until("!document.querySelector('#language-rules')", TIMEOUT).await;
    let rules = relay.room().get("word-rules").await.unwrap().ok();
    assert_eq!(rules.json()["mode"], "words,elision");

    tab.type_into("#phrase", "arsenic|leon\u{e007}").await;
    shows(&tab, "#headline", "Times3Per").await;
    shows(&tab, "#warnings .missed", "3 more in léon").await;
    tab.has_no_barriers("near-misses").await;

    tab.click("#warnings .missed button").await;
    shows(&tab, "#headline", "Times6Per").await;
    relay.room().put("word-rules", r#"{"mode":"words"}"#).await.unwrap().ok();
    shows(&tab, "#warnings .missed", "3 more in l'arsenic").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_guessed_stop_list_hides_no_topic_of_another_language() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_final_level().await;
    let english = "It was a long war, and we were not at home when they said that all of the men had to go with him for this war. ";
    let german = "Ich habe den Brief mit der Post an dich und die Kinder geschickt, aber er ist nicht zu euch gekommen, weil das Schiff auf dem Meer lag. ";
    relay.room().post("documents?name=history.txt", english.repeat(20)).await.unwrap().ok();
    relay.room().post("documents?name=brief.txt", german.repeat(3)).await.unwrap().ok();

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    shows(&tab, ".hiding", "common English and German words").await;
    shows(&tab, "#frequent tbody th", "war").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_word_list_that_begins_with_pieces_of_links_offers_to_keep_them_whole() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_final_level().await;
    let posts = "Ferry late https://example.org/a Ferry full https://example.org/b";
    relay.room().post("documents?name=posts.txt", posts).await.unwrap().ok();

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    shows(&tab, "#total-words", "10").await;

    tab.click("#link-rules button").await;
    shows(&tab, "#total-words", "6").await;
    tab.until("!document.querySelector('#link-rules')", TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn an_edited_file_replaces_its_earlier_version_which_can_be_restored() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_final_level().await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;

    let folder = tempfile::tempdir().unwrap();
    let essay = folder.path().join("essay.txt");
    std::fs::write(&essay, "draft").unwrap();
    tab.drop_files("#drop", &[&essay]).await;
    shows(&tab, ".answers", "draft").await;

    std::fs::write(&essay, "corrected").unwrap();
    tab.drop_files("#drop", &[&essay]).await;
    shows(&tab, "#version", "essay.txt may be a new version").await;
    tab.has_no_barriers("version-question").await;
    tab.screenshot("version-question").await;
    tab.click("#replace-version").await;
    shows(&tab, ".answers", "corrected").await;
    shows(&tab, "#replaced", "Replaced 1 earlier version").await;
    shows(&tab, ".side h2", "1 text").await;

    tab.click("#documents .name").await;
    tab.element("#documents .restore").await;
    tab.has_no_barriers("versions").await;
    tab.click("#documents .restore").await;
    let words = "document.querySelector('#frequent tbody')?.innerText";
    tab.until(&format!("{words}?.includes('draft') && !{words}.includes('corrected')"), TIMEOUT).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn one_answer_keeps_all_namesakes_of_a_drop() {
    let relay = TestRelay::start(1).await;
    let folder = tempfile::tempdir().unwrap();
    let files = ["a.txt", "b.txt", "c.txt"].map(|name| folder.path().join(name));
    files.iter().for_each(|file| std::fs::write(file, "vineyard").unwrap());
    for name in ["a.txt", "b.txt"] {
        relay.room().post(&format!("documents?name={name}"), "herring").await.unwrap().ok();
    }
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;

    for (answer, texts) in [("#cancel-version", "3 texts"), ("#keep-both", "5 texts")] {
        tab.drop_files("#drop", &[&files[0], &files[1], &files[2]]).await;
        shows(&tab, "#version", "Are these new versions?").await;
        tab.click(answer).await;
        tab.until("!document.querySelector('#version')", TIMEOUT).await;
        shows(&tab, ".side h2", texts).await;
    }
}
