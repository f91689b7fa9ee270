//! Which text is which: what a person has typed or chosen survives the next file, and no file takes another's place by a guess.

use crate::lab::shows;
use reqwest::Method;
use serde_json::{Value, json};
use std::path::PathBuf;
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::{Answer, Browser, Tab, TestRelay, until};

/// "In our village the bakery opens at six in the morning", in Windows-1251.
const RUSSIAN: &[u8] =
    b"\xC2 \xED\xE0\xF8\xE5\xE9 \xE4\xE5\xF0\xE5\xE2\xED\xE5 \xEF\xE5\xEA\xE0\xF0\xED\xFF \
    \xEE\xF2\xEA\xF0\xFB\xE2\xE0\xE5\xF2\xF1\xFF \xE2 \xF8\xE5\xF1\xF2\xFC \xF3\xF2\xF0\xE0";

struct Room {
    tab: Tab,
    browser: Browser,
    relay: TestRelay,
    folder: TempDir,
}

impl Room {
    async fn open() -> Room {
        let relay = TestRelay::start(1).await;
        let browser = Browser::start().await;
        let tab = browser.open(&relay.link()).await;
        tab.joined().await;
        Room { tab, browser, relay, folder: tempfile::tempdir().unwrap() }
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        path
    }

    async fn drop_file(&self, name: &str, content: impl AsRef<[u8]>) {
        self.tab.drop_files("#drop", &[&self.write(name, content)]).await;
    }

    /// Waits until the texts and rows that count are as expected, and returns them by name.
    async fn see(&self, what: &str, is_right: impl Fn(&[Value]) -> bool) -> Vec<Value> {
        until(what, TIMEOUT, async || {
            let list =
                self.relay.room().get("documents?offset=0").await.map_err(|error| error.to_string())?.json();
            let mut texts = list["documents"].as_array().cloned().unwrap_or_default();
            texts.retain(|text| text["replaced_by"].is_null());
            texts.sort_by_key(|text| text["name"].to_string());
            if is_right(&texts) { Ok(texts) } else { Err(format!("{texts:?}")) }
        })
        .await
    }

    async fn set(&self, text: &Value, fields: Value) {
        let body = json!({ "texts": [{ "text": text["id"], "fields": fields }] });
        Answer::of(self.relay.room().request(Method::PATCH, "documents").json(&body)).await.unwrap().ok();
    }
}

fn survey(corrected: usize) -> String {
    let row = |at: usize| {
        let word = if at < corrected { "ferry" } else { "frery" };
        format!("P{at},p{at}@example.org,{},,{word} {at},a much longer remark about crossing {at}\n", at % 3)
    };
    format!("id,email,stars,region,title,remark\n{}", (0..12).map(row).collect::<String>())
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_next_export_of_a_table_starts_from_its_choices_and_keeps_typed_fields() {
    let room = Room::open().await;
    let tab = &room.tab;
    room.drop_file("small.csv", survey(0)).await;
    tab.choose("#column", "4").await;
    tab.click("#table th input[value='2']").await;
    tab.click("#use-table").await;
    let rows = room.see("the table", |rows| rows.len() == 12).await;
    room.set(&rows[0], json!({ "region": "north" })).await;
    tab.element("#job[data-state=done]").await;

    room.drop_file("small (1).csv", survey(3)).await;
    shows(tab, "#earlier-table", "small.csv (12 rows)").await;
    assert_eq!(tab.text("#table th.chosen").await, "title");
    tab.has_no_barriers("table-earlier-choices").await;
    tab.screenshot("table-earlier-choices").await;
    tab.click("#use-table").await;
    tab.click("#replace-version").await;

    let is_new = |rows: &[Value]| rows.len() == 12 && rows[0]["table"] == "small (1).csv, column title";
    let rows = room.see("the new version", is_new).await;
    assert_eq!(rows[0]["fields"]["region"], "north");
    assert!(rows.iter().all(|row| row["fields"]["email"].is_null() && row["fields"]["stars"].is_null()));

    tab.click("#describe summary").await;
    shows(tab, "#describe button[type=submit]", "a whole table of 12 rows").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn another_encoding_touches_only_the_doubtful_text() {
    let room = Room::open().await;
    let files =
        [room.write("a.txt", "one two"), room.write("b.txt", "three"), room.write("russian.txt", RUSSIAN)];
    room.tab.drop_files("#drop", &files.each_ref().map(PathBuf::as_path)).await;
    shows(&room.tab, ".question", "russian.txt").await;
    let before = room.see("three texts", |texts| texts.len() == 3).await;
    for text in &before {
        room.set(text, json!({ "code": text["name"] })).await;
    }

    room.tab.choose(".question select", "koi8-u").await;
    let after =
        room.see("the other encoding", |texts| texts.len() == 3 && texts[2]["encoding"] == "KOI8-U").await;
    assert_eq!([&after[0]["id"], &after[1]["id"]], [&before[0]["id"], &before[1]["id"]]);
    assert!(after.iter().all(|text| text["fields"]["code"] == text["name"]), "{after:?}");
    shows(&room.tab, "#job[data-state=done]", "All 3 texts").await;
    let listed = room.relay.room().get("documents").await.unwrap().json();
    assert_eq!(listed["documents"].as_array().unwrap().len(), 3, "the misread text is gone");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_table_in_another_encoding_stays_one_table() {
    let room = Room::open().await;
    room.drop_file("a.csv", [b"id,text\nP1,", RUSSIAN, b"\nP2,plain words of a second row\n"].concat()).await;
    room.tab.click("#use-table").await;
    shows(&room.tab, ".question", "a.csv").await;
    let rows = room.see("the table", |rows| rows.len() == 2).await;
    room.set(&rows[1], json!({ "code": "plain" })).await;

    room.tab.choose(".question select", "koi8-u").await;
    let after = room.see("the other encoding", |now| now.len() == 2 && now[0]["id"] != rows[0]["id"]).await;
    assert_eq!([&after[1]["id"], &after[1]["fields"]["code"]], [&rows[1]["id"], &json!("plain")]);
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_file_that_is_dropped_while_its_text_waits_to_be_deleted_stays() {
    let room = Room::open().await;
    room.drop_file("essay.txt", "herring").await;
    room.tab.element("#job[data-state=done]").await;
    let first = room.see("the text", |texts| texts.len() == 1).await;

    room.tab.click("#documents .name").await;
    room.tab.click("#documents [aria-label^=Delete]").await;
    room.tab.element("#documents .undo").await;
    room.drop_file("essay.txt", "herring").await;
    room.see("a new text", |texts| texts.len() == 1 && texts[0]["id"] != first[0]["id"]).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_room_does_not_open_on_the_count_of_a_replaced_text() {
    let room = Room::open().await;
    room.drop_file("essay.txt", "draft").await;
    shows(&room.tab, ".answers", "draft").await;
    room.drop_file("essay.txt", "discarded").await;
    room.tab.click("#replace-version").await;
    shows(&room.tab, ".answers", "discarded").await;
    room.tab.click("#documents .name").await;
    room.tab.click("#documents .restore").await;
    room.see("the draft", |texts| texts.len() == 1 && texts[0]["bytes"] == 5).await;

    let visitor = room.browser.open(&room.relay.link()).await;
    shows(&visitor, ".answers", "draft").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_dropped_download_restores_its_table_and_its_rounds() {
    let [original, room] = [TestRelay::start(1).await, TestRelay::start(1).await];
    let http = original.room();
    http.post("documents?name=small.csv&column=title&rows=true", survey(0)).await.unwrap().ok();
    for (number, round) in [(1, "Week 1"), (2, "Week 2")] {
        http.post_json("rounds", &json!({ "name": round })).await.unwrap().ok();
        let hand_in =
            http.request(Method::POST, &format!("rounds/{number}/texts")).header("wordraft-client", "Ana");
        Answer::of(hand_in.header("wordraft-client-key", "the-key-of-a-browser").body("yes"))
            .await
            .unwrap()
            .ok();
    }
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("room.zip");
    std::fs::write(&file, http.get("download").await.unwrap().ok().body).unwrap();

    let browser = Browser::start().await;
    let tab = browser.open(&room.link()).await;
    tab.joined().await;
    tab.drop_files("#drop", &[&file]).await;
    tab.element("#job[data-state=done]").await;
    shows(&tab, "#tables", "small.csv").await;
    shows(&tab, "#documents", "Ana (Week 2)").await;
    tab.screenshot("restored-download").await;

    let restored = room.room();
    assert_eq!(
        restored.get("words").await.unwrap().json()["words"],
        http.get("words").await.unwrap().json()["words"]
    );
    let rounds = restored.get("rounds").await.unwrap().json();
    assert_eq!([&rounds["rounds"][0]["state"], &rounds["rounds"][1]["state"]], ["closed"; 2]);
}
