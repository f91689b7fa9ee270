//! Tables on the page: a survey becomes texts, and a sheet of metadata becomes fields.

use crate::lab::shows;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay, until};

async fn open(browser: &Browser, relay: &TestRelay) -> Tab {
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab
}

/// Only a page of the list has each row of a table.
async fn see_stored(relay: &TestRelay, what: &str, is_right: impl Fn(&[Value]) -> bool) {
    see_listed(relay, "documents?offset=0", what, is_right).await;
}

async fn see_listed(relay: &TestRelay, path: &str, what: &str, is_right: impl Fn(&[Value]) -> bool) {
    until(what, TIMEOUT, async || {
        let list = relay.room().get(path).await.map_err(|error| error.to_string())?.json();
        let texts = list["documents"].as_array().unwrap();
        if is_right(texts) {
            Ok(())
        } else {
            Err(format!("{} texts, such as {:?}", texts.len(), texts.first()))
        }
    })
    .await;
}

fn survey(answers: usize) -> String {
    let row = |at: usize| {
        let rating = at % 5 + 1;
        let answer = match rating {
            1 => "The ferry was late, and the cabin was not clean",
            2 => "Late again. Nobody told us why",
            3 => "It was a crossing like any other",
            _ => "The crew was friendly, and the cabin was quiet",
        };
        format!("2026/07/{:02} 9:15:00,guest{at}@example.org,{rating},\"{answer}\"\r\n", at % 28 + 1)
    };
    "Timestamp,Email Address,Rating,How was your crossing?\r\n".to_owned()
        + &(0..answers).map(row).collect::<String>()
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn three_clicks_lead_from_a_survey_to_the_quotes_of_unhappy_customers() {
    let answers = std::env::var("ANSWERS").map_or(500, |answers| answers.parse().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("survey.csv");
    std::fs::write(&path, survey(answers)).unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.drop_files("#drop", &[&path]).await;
    assert_eq!(tab.text("#table th.chosen").await, "How was your crossing?");
    tab.has_no_barriers("table-columns").await;

    tab.click("#use-table").await;
    tab.until("document.querySelector('#job[data-state=done]')", TIMEOUT * (answers / 500).max(1) as u32)
        .await;
    let is_right =
        |text: &Value| text["fields"]["Rating"].is_string() && text["fields"]["Email Address"].is_null();
    see_stored(&relay, "every answer", |texts| texts.len() == answers && texts.iter().all(is_right)).await;
    tab.screenshot("table-rows").await;

    tab.click("#tab-keywords").await;
    tab.element("#typical-words td.spread:not(:empty)").await;
    assert!(tab.text("#typical-words caption").await.contains("1 or 2 (Rating)"));
    let rows = "return Object.fromEntries([...document.querySelector('#typical-words table').querySelectorAll('.explained')]
        .map((row) => [row.cells[0].innerText, row.querySelector('.spread').innerText.replace(',', '')]))";
    let keywords = tab.run(rows).await;
    assert_eq!(
        [&keywords["late"], &keywords["not"]],
        [2, 1].map(|fifths| json!((answers / 5 * fifths).to_string())).each_ref()
    );
    tab.has_no_barriers("table-keywords").await;

    // Happy customers mention the cabin too.
    tab.run("[...document.querySelectorAll('#typical-words .word button')].find((word) => word.innerText == 'cabin').click()").await;
    tab.element("#concordance tr[dir]").await;
    let quotes = tab.text("#concordance").await;
    assert!(quotes.contains("quiet") != quotes.contains("not clean"), "{quotes}");
    tab.screenshot("table-quotes").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_cancelled_import_leaves_nothing_and_a_finished_one_is_one_entry() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("survey.csv");
    std::fs::write(&path, survey(120_000)).unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;

    // The page clicks by itself, since the import could end before a driver's click.
    let cancel = "new MutationObserver((_, observer) => {
        if (!(document.querySelector('#table-progress')?.value > 1)) return;
        observer.disconnect();
        document.querySelector('#cancel-import').click();
        window.isCancelled = true;
    }).observe(document.body, { subtree: true, childList: true, attributes: true })";
    tab.run(cancel).await;
    tab.drop_files("#drop", &[&path]).await;
    tab.until("document.querySelector('#use-table')", 4 * TIMEOUT).await;
    tab.click("#use-table").await;
    tab.until("window.isCancelled && !document.querySelector('#table-progress')", 2 * TIMEOUT).await;
    see_stored(&relay, "no row", <[Value]>::is_empty).await;

    tab.drop_files("#drop", &[&path]).await;
    tab.until("document.querySelector('#use-table')", 4 * TIMEOUT).await;
    tab.click("#use-table").await;
    tab.until("document.querySelector('#job[data-state=done]')", 4 * TIMEOUT).await;
    see_listed(&relay, "documents", "one table", |texts| texts.len() == 1 && texts[0]["rows"] == 120_000)
        .await;

    tab.click("#tables .name").await;
    shows(&tab, "#rows .asked", "120,000 rows").await;
    shows(&tab, "#rows tbody .text", "The ferry was late").await;
    tab.has_no_barriers("table-grid").await;
    assert_eq!(
        tab.run("return document.querySelectorAll('#tables .name, #documents .name').length").await,
        1
    );

    tab.click("#tables .delete").await;
    tab.click("#tables .undo + button").await;
    see_stored(&relay, "no row", <[Value]>::is_empty).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_row_is_found_described_and_deleted_like_any_text() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("survey.csv");
    std::fs::write(&path, survey(30)).unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.drop_files("#drop", &[&path]).await;
    tab.click("#use-table").await;
    tab.element("#job[data-state=done]").await;

    tab.type_into(".stored > [type=search]", "row 17").await;
    tab.until("document.querySelectorAll('#documents .name').length == 1", TIMEOUT).await;
    tab.type_into("#documents input[data-field=rating]", "0\u{e004}").await;
    let is_typed = |text: &Value| text["fields"]["Rating"].as_str().is_some_and(|rating| rating.len() == 2);
    see_stored(&relay, "the typed value", |texts| texts.iter().filter(|text| is_typed(text)).count() == 1)
        .await;

    tab.click("#documents .name").await;
    shows(&tab, "#reader h2", "row 17").await;
    tab.click("#documents [aria-label^=Delete]").await;
    tab.click("#documents .undo + button").await;
    see_stored(&relay, "the other rows", |texts| texts.len() == 29 && !texts.iter().any(is_typed)).await;
    shows(&tab, "#tables", "29 rows").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_sheet_in_another_order_sets_the_fields_of_its_texts_and_can_be_undone() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: String, content: String| {
        let path = folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        path
    };
    let speeches: Vec<PathBuf> =
        (1..=58).map(|at| write(format!("speech{at}.txt"), format!("Fellow citizens {at}"))).collect();
    let rows: String =
        (1..=58).map(|at| at * 7 % 59).map(|at| format!("{};Speech{at};P{at}\r\n", 1785 + 4 * at)).collect();
    let sheet = write("metadata.csv".to_owned(), format!("\u{feff}year;Datei;president\r\n{rows}"));
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.drop_files("#drop", &speeches.iter().map(PathBuf::as_path).collect::<Vec<&Path>>()).await;
    tab.element("#job[data-state=done]").await;

    tab.drop_files("#drop", &[&sheet]).await;
    assert!(tab.text("#table-title").await.contains("58 texts"));
    tab.has_no_barriers("table-metadata").await;
    tab.click("#use-table").await;
    let is_right = |text: &Value| {
        let at: u32 =
            text["name"].as_str().unwrap().trim_matches(|letter: char| !letter.is_numeric()).parse().unwrap();
        text["fields"] == json!({"year": (1785 + 4 * at).to_string(), "president": format!("P{at}")})
    };
    see_stored(&relay, "every field", |texts| texts.len() == 58 && texts.iter().all(is_right)).await;
    tab.element("#undo-fields").await;
    tab.screenshot("table-fields").await;
    tab.click("#undo-fields").await;
    see_stored(&relay, "no field", |texts| texts.iter().all(|text| text["fields"]["year"].is_null())).await;
}

async fn import(tab: &Tab, path: &Path, content: &str) {
    std::fs::write(path, content).unwrap();
    tab.choose_files("#file", &[path]).await;
    tab.click("#use-table").await;
}

/// A search in the list finds exactly the row with this name.
async fn see_found(tab: &Tab, name: &str) {
    let names = "[...document.querySelectorAll('#documents .name')].map((name) => name.title).join()";
    tab.until(&format!("{names} == '{name}'"), TIMEOUT).await;
}

/// It uses only the page, so it also runs on the static site.
pub async fn describe_rows_by_a_sheet(tab: &Tab) {
    let folder = tempfile::tempdir().unwrap();
    import(tab, &folder.path().join("survey.csv"), &survey(300)).await;
    shows(tab, "#tables", "300 rows").await;

    // The header is row 1.
    let rows: String = (12..=302).rev().map(|at| format!("code{at},\"Survey.csv, row {at}\",9\n")).collect();
    let sheet = folder.path().join("codes.csv");
    std::fs::write(&sheet, format!("code,text,rating\n{rows}")).unwrap();
    tab.choose_files("#file", &[&sheet]).await;
    shows(tab, "#table-title", "the fields of 290 texts").await;
    shows(tab, "#table", "1 row names no text").await;
    shows(tab, "#table", "10 texts have no row").await;
    tab.screenshot("rows-sheet").await;

    tab.click("#use-table").await;
    tab.element("#undo-fields").await;
    tab.type_into(".stored > [type=search]", "row 217").await;
    see_found(tab, "survey.csv, row 217").await;
    let value =
        |field: &str| format!("document.querySelector('#documents input[data-field={field}]')?.value");
    tab.until(&format!("{} == 'code217' && {} == '9'", value("code"), value("rating")), TIMEOUT).await;

    tab.click("#undo-fields").await;
    tab.until(&format!("!{} && {} == '1'", value("code"), value("rating")), TIMEOUT).await;
}

/// Like [`describe_rows_by_a_sheet`], it also runs on the static site.
pub async fn restore_a_row(tab: &Tab) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("trips.csv");
    let table = |word: &str| {
        format!("id,answer\nfirst,A calm and pleasant crossing\nsecond,The ferry was {word} today\n")
    };
    import(tab, &path, &table("late")).await;
    shows(tab, "#tables", "2 rows").await;
    // Its ids name the stored rows, but it is no sheet of fields.
    import(tab, &path, &table("punctual")).await;
    tab.click("#replace-version").await;
    shows(tab, "#tables", "replaced: 1 row").await;

    tab.type_into(".stored > [type=search]", "second").await;
    see_found(tab, "second").await;
    tab.click("#documents .name").await;
    shows(tab, "#reader article", "punctual").await;
    tab.element("#documents .restore").await;
    tab.screenshot("row-versions").await;

    tab.click("#documents .restore").await;
    tab.until("!document.querySelector('#reader, #documents .open')", TIMEOUT).await;
    tab.click("#documents .name").await;
    shows(tab, "#reader article", "late").await;
    tab.click("#documents .version .link").await;
    shows(tab, "#reader article", "punctual").await;
    shows(tab, "#tables", "2 rows").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_sheet_sets_the_fields_of_rows_and_can_be_undone() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    describe_rows_by_a_sheet(&open(&browser, &relay).await).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_earlier_version_of_a_row_is_read_and_restored_and_is_deleted_with_it() {
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open(&browser, &relay).await;
    restore_a_row(&tab).await;

    tab.click("#documents .name").await;
    tab.click("#documents [aria-label='Delete second']").await;
    see_stored(&relay, "only the other row", |rows| rows.len() == 1 && rows[0]["name"] == "first").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn reading_a_long_table_can_be_cancelled() {
    let folder = tempfile::tempdir().unwrap();
    let long = folder.path().join("long.csv");
    let short = folder.path().join("short.csv");
    std::fs::write(&long, survey(400_000)).unwrap();
    std::fs::write(&short, survey(30)).unwrap();
    let relay = TestRelay::start(1).await;
    let browser = Browser::start().await;
    let tab = open(&browser, &relay).await;

    // The page clicks by itself, since the reading could end before a driver's click.
    let cancel = "new MutationObserver((_, observer) => {
        if (!document.querySelector('#cancel-reading')) return;
        observer.disconnect();
        document.querySelector('#cancel-reading').click();
    }).observe(document.body, { subtree: true, childList: true })";
    tab.run(cancel).await;
    tab.choose_files("#file", &[&long, &short]).await;

    tab.click("#use-table").await;
    see_stored(&relay, "only the short table", |texts| texts.len() == 30).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn lemmas_or_all_sheets_can_be_chosen() {
    let folder = tempfile::tempdir().unwrap();
    let (corpus, workbook) = (folder.path().join("corpus.xml"), folder.path().join("survey.xml"));
    let words = "<w lemma='ferry'>Ferries</w> <w lemma='leave'>left</w>";
    std::fs::write(&corpus, format!("<TEI><text><sp>{words}</sp></text></TEI>")).unwrap();
    let row = |cells: [&str; 2]| {
        format!("<Row>{}</Row>", cells.map(|it| format!("<Cell><Data>{it}</Data></Cell>")).concat())
    };
    let sheets = [("May", "rating", "The ferry was far too late"), ("June", "phone", "A calm sea")].map(
        |(name, field, answer)| {
            format!(
                "<Worksheet Name='{name}'><Table>{}{}</Table></Worksheet>",
                row([field, "answer"]),
                row(["1", answer])
            )
        },
    );
    std::fs::write(&workbook, format!("<Workbook>{}</Workbook>", sheets.concat())).unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;

    tab.drop_files("#drop", &[&corpus]).await;
    assert_eq!(tab.text("#annotated").await, "Ferries left");
    tab.choose("#column", "lemma").await;
    tab.has_no_barriers("table-annotations").await;
    tab.click("#use-table").await;
    tab.until("document.querySelector('#job[data-state=done]')?.innerText.includes('leave')", TIMEOUT).await;

    tab.drop_files("#drop", &[&workbook]).await;
    tab.click("#all-sheets").await;
    tab.has_no_barriers("table-sheets").await;
    assert_eq!(tab.text("#use-table").await, "Add 2 texts");
    tab.click("#use-table").await;
    // Only the columns that were on show can become fields.
    see_stored(&relay, "both sheets", |texts| {
        texts.len() == 3
            && texts.iter().any(|text| text["fields"]["rating"] == "1")
            && texts.iter().all(|text| text["fields"]["phone"].is_null())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn several_texts_are_deleted_together() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;
    tab.click("#example-words").await;
    tab.element("#job[data-state=done]").await;
    relay.room().post("documents?name=own.txt&keep=true", "my own words").await.unwrap().ok();
    tab.click("#select").await;
    for row in 1..=2 {
        tab.click(&format!("#documents tbody:nth-of-type({row}) [type=checkbox]")).await;
    }
    tab.has_no_barriers("selection").await;
    tab.click("#delete-selected").await;
    tab.click("#documents .undo + button").await;
    see_stored(&relay, "two texts fewer", |texts| texts.len() == 29).await;
    tab.click("#delete-example").await;
    tab.click("#documents .undo + button").await;
    see_stored(&relay, "only the own text", |texts| texts.len() == 1 && texts[0]["name"] == "own.txt").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_play_is_offered_as_speeches_and_can_be_read_again_with_its_labels() {
    let speech = |who: &str, said: &str| {
        format!("<sp who='#{who}'><speaker>{who}</speaker><stage>Aside</stage><p>{said}</p></sp>")
    };
    let speeches = [("ADA", "Is the ferry late?"), ("JON", "The fog is thick."), ("ADA", "Then we wait.")];
    let play = format!(
        "<TEI><teiHeader><titleStmt><title>Fog</title><author>Mira Holt</author></titleStmt></teiHeader><text><div type='act'>{}</div></text></TEI>",
        speeches.map(|(who, said)| speech(who, said)).concat()
    );
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("holt-fog.xml");
    std::fs::write(&path, play).unwrap();
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = open(&browser, &relay).await;

    tab.drop_files("#drop", &[&path]).await;
    assert_eq!(tab.text("#table th.chosen").await, "speech");
    let ticked = "return [...document.querySelectorAll('#table th input:checked')].map((box) => box.parentNode.innerText.trim())";
    assert_eq!(tab.run(ticked).await, json!(["speaker", "act", "play", "author"]));
    tab.has_no_barriers("play").await;

    tab.click("#by-row").await;
    tab.click("#use-table").await;
    see_stored(&relay, "the speech", |texts| texts.len() == 1 && texts[0]["fields"]["author"] == "Mira Holt")
        .await;
    let words = async |expected: u64| {
        until("the number of words", TIMEOUT, async || {
            let total =
                relay.room().get("words").await.map_err(|error| error.to_string())?.json()["total"].clone();
            if total == expected { Ok(()) } else { Err(total.to_string()) }
        })
        .await
    };
    words(11).await;

    tab.until("document.querySelector('#documents .name')?.textContent == 'Fog'", TIMEOUT).await;
    tab.run("document.querySelector('#documents [aria-label^=\"Read as prose\"]').click()").await;
    words(17).await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}
