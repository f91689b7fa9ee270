//! Searches, phrases and groups combine with every selection, at every size, and while others delete.

use crate::kept_rooms::files_with;
use crate::kit;
use base::rng::Rng;
use reqwest::Method;
use serde_json::{Value, json};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;
use testkit::{Answer, Http, TestRelay, until, wordraft};

const WORDS: [&str; 7] = ["the", "the", "sea", "ship", "late", "not", "working"];
const SHOPS: [&str; 3] = ["north", "south", "west"];
const ROWS: [&str; 2] = ["--column=text", "--rows"];

/// A name, a shop and words.
#[derive(Clone)]
struct Review(String, &'static str, Vec<&'static str>);

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}

fn reviews(rng: &mut Rng, rows: usize) -> Vec<Review> {
    let review = |row| {
        Review(format!("r{row}"), pick(rng, &SHOPS), (0..=rng.below(8)).map(|_| pick(rng, &WORDS)).collect())
    };
    (0..rows).map(review).collect()
}

fn csv(reviews: &[Review]) -> String {
    let rows = reviews.iter().map(|Review(name, shop, words)| format!("{name},{shop},{}\n", words.join(" ")));
    format!("id,shop,text\n{}", rows.collect::<String>())
}

async fn add(room: &Http, table: String) -> Value {
    room.post("documents?name=reviews.csv&column=text&rows=true", table).await.unwrap().ok().json()
}

async fn get(room: &Http, path: &str) -> Value {
    room.get(path).await.unwrap().ok().json()
}

/// The frequency of each phrase in each group, counted in the plainest way.
fn model(reviews: &[&Review], length: usize, group: fn(&Review) -> &str) -> BTreeMap<(String, String), u64> {
    let mut counts = BTreeMap::new();
    for review in reviews {
        for phrase in review.2.windows(length) {
            *counts.entry((group(review).to_owned(), phrase.join(" "))).or_default() += 1;
        }
    }
    counts
}

/// Reads the same from the rows of an answer.
fn figures(rows: &Value) -> BTreeMap<(String, String), u64> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let figure = |row: &Value| ((text(&row["group"]), text(&row["word"])), row["count"].as_u64().unwrap());
    rows.as_array().unwrap().iter().map(figure).collect()
}

#[tokio::test]
async fn random_requests_agree_with_a_plain_model_on_a_server_and_locally() {
    let rng = &mut Rng::from_u64(1);
    let folder = tempfile::tempdir().unwrap();
    let all = reviews(rng, 300);
    let relay = TestRelay::start(1).await;
    let link = relay.link();

    // The last ten are single texts.
    let table = folder.path().join("reviews.csv");
    std::fs::write(&table, csv(&all)).unwrap();
    add(&relay.room(), csv(&all[..290])).await;
    for Review(name, shop, words) in &all[290..] {
        let path = format!(r#"documents?name={name}&fields={{"shop":"{shop}"}}"#);
        relay.room().post(&path, words.join(" ")).await.unwrap().ok();
    }

    for _ in 0..8 {
        let length = 1 + rng.below(3) as usize;
        let shop = pick(rng, &SHOPS);
        let search = pick(rng, &["late", "not working", "sea,ship"]);
        let mentions = |review: &&Review| {
            search.split(',').any(|it| format!(" {} ", review.2.join(" ")).contains(&format!(" {it} ")))
        };
        let selected: Vec<&Review> = all.iter().filter(mentions).filter(|review| review.1 != shop).collect();

        let selection = [format!("--documents=shop!={shop}"), format!("--mentioning={search}")];
        let phrases = format!("--length={length}");
        for place in [&["--relay", &link][..], &["--local", table.to_str().unwrap(), ROWS[0], ROWS[1]]] {
            let run = async |command: &[&str]| {
                wordraft(&[command, &["--json", &selection[0], &selection[1]], place].concat(), b"")
                    .await
                    .json()
            };
            let words = async |options: &[&str]| {
                figures(&run(&[&["words", "--limit=1000", &phrases], options].concat()).await["words"])
            };
            let case = format!("{selection:?} {phrases} {}", place[0]);

            assert_eq!(words(&[]).await, model(&selected, length, |_| ""), "{case}");
            assert_eq!(words(&["--by=shop"]).await, model(&selected, length, |review| review.1), "{case}");
            assert_eq!(words(&["--by-text"]).await, model(&selected, length, |review| &review.0), "{case}");

            let count: &[&str] =
                if length == 1 { &["count", "--top=1000"] } else { &["ngrams", "--top=1000", &phrases] };
            assert_eq!(figures(&run(count).await["top"]), model(&selected, length, |_| ""), "{case}");

            let exported = run(&["documents", "export"]).await;
            let exported = exported["texts"]
                .as_array()
                .unwrap()
                .iter()
                .map(|it| json!([it["name"], it["fields"]["shop"], it["text"]]));
            assert!(exported.eq(selected.iter().map(|it| json!([it.0, it.1, it.2.join(" ")]))), "{case}");
        }
    }
}

/// The names and types in an answer, with the lengths of its lists of ids.
fn shape(name: &str, value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| (name.clone(), shape(name, value))).collect()
        }
        Value::Array(items)
            if ["documents", "removed", "per_document", "columns", "texts"].contains(&name) =>
        {
            items.iter().map(|item| shape("", item)).collect()
        }
        Value::Array(items) => items.iter().take(1).map(|item| shape("", item)).collect(),
        Value::Number(_) => json!("number"),
        Value::String(_) => json!("string"),
        Value::Null | Value::Bool(_) => value.clone(),
    }
}

async fn shapes(rows: usize) -> Vec<(String, Value)> {
    let folder = tempfile::tempdir().unwrap();
    let table = folder.path().join("reviews.csv");
    std::fs::write(&table, csv(&reviews(&mut Rng::from_u64(2), rows))).unwrap();
    let relay = TestRelay::start(1).await;

    let add = format!("documents add {} --column=text --rows", table.display());
    let mut shapes = Vec::new();
    for command in [
        &add,
        "documents ls",
        "count",
        "count --documents=shop=west",
        "ngrams --mentioning=late",
        "jobs ls",
        "words",
        "frequencies sea",
        "mentions sea --by=shop",
        "trend sea --by=shop",
        "dispersion sea",
        "variety",
        "keywords --by=shop",
        "compare --stored shop=west",
        "find sea",
        "collocates sea",
        "documents export --limit=3",
        "documents describe reviews.csv --group=all",
        "documents rm reviews.csv",
    ] {
        let arguments: Vec<&str> = command.split(' ').collect();
        let mut answer =
            wordraft(&[&arguments[..], &["--json", "--relay", &relay.link()]].concat(), b"").await.json();
        // Chance decides whether there are keywords, and a job's id where it is listed.
        for list in ["keywords", "typical"] {
            answer[list].take();
        }
        if let Some(jobs) = answer.get_mut("jobs").and_then(Value::as_array_mut) {
            jobs.sort_by_key(|job| job["submitted_at"].as_u64());
        }
        shapes.push((arguments[..2.min(arguments.len())].join(" "), shape("", &answer)));
    }
    shapes
}

async fn check_same_shapes(sizes: &[usize]) {
    let expected = shapes(sizes[0]).await;
    for rows in &sizes[1..] {
        for (shape, expected) in shapes(*rows).await.iter().zip(&expected) {
            assert_eq!(shape, expected, "{rows} rows");
        }
    }
}

#[tokio::test]
async fn an_answer_has_the_same_shape_at_999_rows_and_1001() {
    check_same_shapes(&[999, 1_001]).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn an_answer_has_that_shape_at_99_999_rows_and_100_001_too() {
    check_same_shapes(&[999, 99_999, 100_001]).await;
}

#[tokio::test]
async fn a_count_of_a_table_adds_less_than_a_kilobyte_to_the_state() {
    let relay = TestRelay::start(1).await;
    let (node, _data) = kit::member(
        kit::address(&format!("http://127.0.0.1:{}", relay.port())),
        kit::config(),
        node::compute::run,
    )
    .await;
    add(&relay.room(), csv(&reviews(&mut Rng::from_u64(3), 20_000))).await;

    let before = node.take_state().await.unwrap().1.len();
    for count in 0..20 {
        let selection = if count % 2 == 0 { "*" } else { "shop=west" };
        assert!(get(&relay.room(), &format!("count?documents={selection}")).await["job"].is_string());
    }
    let added = node.take_state().await.unwrap().1.len() - before;
    assert!(added < 20 * 1_000, "{added}");
    println!("twenty counts have added {added} bytes");
}

#[tokio::test]
async fn counts_and_deletions_do_not_get_in_each_other_s_way() {
    const DELETED: usize = 25;
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let rows: String = (0..2_000).map(|row| format!("r{row},one two\n")).collect();
    add(&room, format!("id,text\n{rows}")).await;

    let deleted = Cell::new(0);
    let delete = async {
        for row in get(&room, &format!("rows?limit={DELETED}")).await["documents"].as_array().unwrap() {
            room.delete(&format!("documents/{}", row["id"].as_str().unwrap())).await.unwrap().ok();
            deleted.update(|deleted| deleted + 1);
            tokio::time::sleep(Duration::from_millis(30)).await;
        }
    };
    let count = async {
        while deleted.get() < DELETED {
            let before = deleted.get();
            let report = get(&room, "count").await;
            let rows = report["top"][0]["count"].as_u64().unwrap() as usize;
            assert!((before..=deleted.get() + 1).contains(&(2_000 - rows)), "{report}");
            let figures = ["total", "total_by_space", "bytes"].map(|name| report[name].clone());
            assert_eq!(figures, [2 * rows, 2 * rows, 7 * rows].map(Value::from), "{report}");
        }
    };
    tokio::join!(delete, count);
}

#[tokio::test]
async fn an_export_and_a_download_outlast_the_erasure_of_their_table() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    // Random words do not compress, so the download has to wait for its reader.
    let rng = &mut Rng::from_u64(4);
    let mut text = || (0..1_000).map(|_| format!("{:x} ", rng.next_u64())).collect::<String>();
    let rows: String = (0..1_000).map(|row| format!("r{row},zqrow {}\n", text())).collect();
    let table = add(&room, format!("id,text\n{rows}")).await;

    let download = room.request(Method::GET, "download").send().await.unwrap();
    let page = async |cursor: &Value, name: &str| {
        let cursor = cursor.as_str().map(|cursor| format!("&cursor={cursor}")).unwrap_or_default();
        room.get(&format!("texts?limit=1&snapshot={name}{cursor}")).await.unwrap()
    };
    let cursor = std::cell::RefCell::new(page(&Value::Null, "mine").await.ok().json()["cursor"].take());
    room.delete(&format!("documents/{}", table["id"].as_str().unwrap())).await.unwrap().ok();

    // Each page keeps the snapshot for the next.
    let read = Cell::new(1);
    until("the erasure", Duration::from_secs(60), async || {
        let files = files_with(relay.data(), "zqrow");
        let mut next = page(&cursor.take(), "mine").await.ok().json();
        assert_eq!(
            (&next["total"], &next["texts"][0]["name"]),
            (&json!(1_000), &json!(format!("r{}", read.get())))
        );
        read.update(|read| read + 1);
        cursor.replace(next["cursor"].take());
        if files.is_empty() { Ok(()) } else { Err(files) }
    })
    .await;
    assert_eq!(page(&cursor.take(), "another").await.status, 404);

    let other = TestRelay::start(1).await;
    other.room().post("documents?name=room.zip", download.bytes().await.unwrap()).await.unwrap().ok();
    assert_eq!(get(&other.room(), "documents").await["documents"][0]["rows"], 1_000);
}

#[tokio::test]
async fn an_export_outlasts_the_erasure_of_a_row_that_it_has_yet_to_read() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let rows: String = (0..2_000).map(|row| format!("r{row},text {row}\n")).collect();
    add(&room, format!("id,text\n{rows}z,zqlast\n")).await;

    let page = async |query: &str| get(&room, &format!("texts?snapshot=mine&{query}")).await;
    let after = |page: &Value, limit| format!("limit={limit}&cursor={}", page["cursor"].as_str().unwrap());
    let first = page("limit=1000").await;
    let second = page(&after(&first, 1000)).await;
    let last = get(&room, "texts?documents=z").await;
    room.delete(&format!("documents/{}", last["texts"][0]["id"].as_str().unwrap())).await.unwrap().ok();

    until("the erasure", Duration::from_secs(90), async || {
        page(&after(&first, 1)).await;
        let files = files_with(relay.data(), "zqlast");
        if files.is_empty() { Ok(()) } else { Err(files) }
    })
    .await;
    assert_eq!(page(&after(&second, 1)).await["texts"][0]["text"], "zqlast");
}

#[tokio::test]
async fn a_question_leaves_word_tables_of_rows_that_go_with_a_deleted_row() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    add(&room, "id,text\na,the sea\nb,the ship\nz,the zebra\n".to_owned()).await;
    let see_word_tables = async |are_expected: bool| {
        until("the word tables", Duration::from_secs(90), async || {
            let metrics = relay.http().get("metrics").await.unwrap().ok().text();
            let bytes = metrics.lines().find_map(|line| line.strip_prefix("wordraft_row_word_tables_bytes "));
            if (bytes.unwrap() != "0") == are_expected { Ok(()) } else { Err(bytes.map(str::to_owned)) }
        })
        .await
    };

    let read = get(&room, "words").await;
    see_word_tables(true).await;
    assert_eq!(get(&room, "words").await["words"], read["words"]);

    let last = get(&room, "texts?documents=z").await;
    room.delete(&format!("documents/{}", last["texts"][0]["id"].as_str().unwrap())).await.unwrap().ok();
    see_word_tables(false).await;
    assert_eq!((&read["total"], &get(&room, "words").await["total"]), (&json!(6), &json!(4)));
}

#[tokio::test]
async fn neither_a_cursor_nor_the_id_of_a_job_leads_to_other_figures() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let table = add(&room, "id,stars,text\na,1,one two\nb,2,three\nc,3,four\n".to_owned()).await;
    let status = async |path: &str| room.get(path).await.unwrap().status;

    let count = "count?job=aaaaaaaaaaaaaaaa&documents=stars=";
    assert_eq!(get(&room, &format!("{count}1")).await["total"], 2);
    assert_eq!(status(&format!("{count}1")).await, 200);
    assert_eq!(status(&format!("{count}2")).await, 422);

    let cursor = get(&room, "texts?limit=1").await["cursor"].take();
    let next = format!("texts?limit=1&cursor={}", cursor.as_str().unwrap());
    assert_eq!(status(&next).await, 200);
    let body = json!({"texts": [{"text": table["id"], "fields": {"year": "2020"}}]});
    Answer::of(room.request(Method::PATCH, "documents").json(&body)).await.unwrap().ok();
    assert_eq!(status(&next).await, 404);
}
