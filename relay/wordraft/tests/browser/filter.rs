//! One filter holds for all questions, and in the address.

use crate::lab::shows;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

/// Each month has ten reviews of each rating. In month N, N of the twenty unhappy ones mention a refund, and so do all happy ones.
fn reviews() -> String {
    let mut table = "date,rating,review\n".to_owned();
    for month in 1..=12 {
        for at in 0..50 {
            let wish = if at < month || at >= 30 { "I asked for a refund" } else { "I asked for a coffee" };
            table +=
                &format!("2024-{month:02}-{:02},{},{wish} on trip {month}/{at}\n", at % 28 + 1, at / 10 + 1);
        }
    }
    table
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn seven_clicks_lead_from_a_table_to_the_share_of_unhappy_reviews_by_month() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("reviews.csv");
    std::fs::write(&path, reviews()).unwrap();
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;

    tab.drop_files("#drop", &[&path]).await;
    tab.click("#use-table").await;
    tab.until("document.querySelector('#job[data-state=done]')", 2 * TIMEOUT).await;
    tab.open_filter("rating").await;
    tab.has_no_barriers("filter-menu").await;
    tab.click("#filter-rating .presets button").await;
    shows(&tab, "#remaining", "240 of 600").await;
    tab.type_into("#phrase", "refund*").await;
    tab.click("#tab-trend").await;
    shows(&tab, "#trend", "Percentage of the texts that mention it, by month").await;
    for month in [1, 7, 12] {
        shows(&tab, "#trend-point", &format!("2024-{month:02}: {month} of 20 texts")).await;
    }
    tab.has_no_barriers("filter-trend").await;
    let slide = String::from_utf8(tab.export("SVG: trend chart").await).unwrap();
    assert!(slide.contains("Texts: 240"), "{slide}");

    tab.reload().await;
    tab.open_filter("date").await;
    tab.type_into("#filter-date .from", "2024-07").await;
    tab.type_into("#filter-date .to", "2024-09-30\u{e007}").await;
    shows(&tab, "#remaining", "60 of 600").await;
    for name in ["words", "context", "keywords", "variety", "rows"] {
        tab.click(&format!("#tab-{name}")).await;
        tab.until(&format!("document.querySelector('#tab-{name}').ariaCurrent"), TIMEOUT).await;
        shows(&tab, "#remaining", "60 of 600").await;
    }
    // The search still holds: in July to September, 7, 8 and 9 unhappy reviews mention a refund.
    shows(&tab, "#rows .asked", "24 rows").await;
    tab.click("#clear-filter").await;
    shows(&tab, "#rows .asked", "318 rows").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}
