//! Tables in row groups: their rows are texts to every route, and a table counts whole or not at all.

use crate::kept_rooms::files_with;
use crate::surveys::{essence, forwarded_bytes};
use base::rng::Rng;
use reqwest::Method;
use serde_json::{Value, json};
use std::time::Duration;
use testkit::machine::{link, start_all};
use testkit::{Answer, Http, Machine, TestNode, TestRelay, until, wordraft};

const ROWS: &str = "documents?name=survey.csv&column=text&rows=true";

/// About 130 bytes for each row.
fn reviews(seed: u64, rows: usize) -> String {
    let mut rng = Rng::from_u64(seed);
    let mut table = "date,stars,text\n".to_owned();
    for _ in 0..rows {
        let stars = 1 + rng.below(3);
        let mut word = || {
            ["the", "sea", "Ship", "ships", "late", "море", "dis-\ntant", "distant"]
                [rng.below(5 + stars) as usize]
        };
        let text = format!("{} {} {}{}", word(), word(), word(), " ".repeat(100));
        table += &format!("2024-0{}-15,{stars},\"{text} w{}\"\n", 1 + rng.below(9), rng.below(50));
    }
    table
}

async fn add(room: &Http, parameters: &str, table: &str) -> Value {
    room.post(&format!("{ROWS}{parameters}"), table.to_owned()).await.unwrap().ok().json()
}

async fn get(room: &Http, path: &str) -> Value {
    room.get(path).await.unwrap().ok().json()
}

async fn patch(room: &Http, path: &str, body: Value) -> Value {
    Answer::of(room.request(Method::PATCH, path).json(&body)).await.unwrap().ok().json()
}

fn column(list: &Value, name: &str) -> Vec<Value> {
    list["documents"].as_array().unwrap().iter().map(|text| text[name].clone()).collect()
}

async fn ask(question: &[&str], place: &[&str]) -> Value {
    let mut answer = wordraft(&[question, &["--json"], place].concat(), b"").await.json();
    essence(&mut answer);
    answer
}

fn questions(file: &str) -> Vec<(Vec<&'static str>, String)> {
    let questions: [&[&str]; 9] = [
        &["words"],
        &["words", "--documents=stars=1|3 & date>=2024-03", "--forms=english"],
        &["collocates", "sea"],
        &["keywords", "--by=stars"],
        &["find", "ship*", "--sort=left"],
        &["find", "the sea", "--sample=20"],
        &["mentions", "late", "--by=date:month", "--group=stars"],
        &["trend", "distant", "--by=stars"],
        &["frequencies", "ship*,tant,sea * ship", "--by=date"],
    ];
    let input = |question: &[&str]| match question[0] {
        "frequencies" | "trend" | "mentions" => format!("--files={file}"),
        _ => file.to_owned(),
    };
    questions.map(|question| (question.to_vec(), input(question))).into()
}

#[tokio::test]
async fn groups_answer_like_single_texts_and_like_files() {
    let [grouped, single] = [TestRelay::start(1).await, TestRelay::start(1).await];
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("survey.csv");
    std::fs::write(&file, reviews(1, 150)).unwrap();
    add(&grouped.room(), "", &reviews(1, 150)).await;

    for row in get(&grouped.room(), "rows?limit=150").await["documents"].as_array().unwrap() {
        let content = format!("documents/{}/content", row["id"].as_str().unwrap());
        let content = grouped.room().get(&content).await.unwrap().ok().body;
        let upload = single.room().request(Method::POST, "documents");
        let text = Answer::of(upload.query(&[("name", row["name"].as_str())]).body(content))
            .await
            .unwrap()
            .ok()
            .json();
        patch(
            &single.room(),
            "documents",
            json!({ "texts": [{ "text": text["id"], "fields": row["fields"] }] }),
        )
        .await;
    }
    assert_eq!(get(&grouped.room(), "documents?tables=true").await["documents"][0]["rows"], 150);
    assert_eq!(column(&get(&single.room(), "documents?tables=true").await, "rows").len(), 150);

    for (question, input) in questions(file.to_str().unwrap()) {
        let answer = ask(&question, &["--relay", &grouped.link()]).await;
        assert_eq!(answer, ask(&question, &["--relay", &single.link()]).await, "{question:?}");
        assert_eq!(
            answer,
            ask(&question, &["--local", "--column=text", "--rows", &input]).await,
            "{question:?}"
        );
    }
    for (command, figures) in [
        (&["count", "--documents=stars=2"][..], &["total", "total_by_space", "characters", "top"][..]),
        (&["ngrams", "--documents=*"], &["total", "top"]),
        (&["compare", "--stored", "stars=3"], &["typical"]),
    ] {
        let answer = ask(command, &["--relay", &grouped.link()]).await;
        let expected = ask(command, &["--relay", &single.link()]).await;
        for figure in figures {
            assert!(
                !answer[figure].is_null() && answer[figure] == expected[figure],
                "{command:?}, {figure}: {} and {}",
                answer[figure],
                expected[figure]
            );
        }
    }
}

#[tokio::test]
async fn a_row_is_read_renamed_described_and_deleted_like_a_text() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    add(&room, "", "town,text\nOslo,late ferry\nRome,kind crew\nOslo,cold food\n").await;
    let added = get(&room, "rows").await;
    let [late, kind, cold] =
        [0, 1, 2].map(|row| format!("documents/{}", added["documents"][row]["id"].as_str().unwrap()));
    assert_eq!(room.get(&format!("{kind}/content?start=5")).await.unwrap().ok().text(), "crew");

    assert_eq!(patch(&room, &late, json!({ "name": "Ann" })).await["name"], "Ann");
    let texts = json!([{ "text": "Ann", "fields": { "code": "delay", "town": "" } }, { "text": "survey.csv, row 3", "fields": { "code": "staff" } }]);
    assert_eq!(patch(&room, "documents", json!({ "texts": texts })).await["described"], 2);
    room.delete(&cold).await.unwrap().ok();

    // The edits are in the state at first, and then in the blocks.
    let bytes = async || get(&room, "documents?tables=true").await["documents"][0]["bytes"].clone();
    for is_tidy in [false, true] {
        if is_tidy {
            until("the new version", Duration::from_secs(60), async || {
                Some(bytes().await).filter(|it| it != 19).map_or(Ok(()), Err)
            })
            .await;
        }
        let list = get(&room, "documents?offset=0").await;
        assert_eq!(column(&list, "name"), ["Ann", "survey.csv, row 3"]);
        assert_eq!(
            column(&list, "fields"),
            [json!({ "code": "delay" }), json!({ "code": "staff", "town": "Rome" })]
        );
        assert_eq!(get(&room, "words").await["total"], 4);
        assert_eq!(room.get(&cold).await.unwrap().status, 404);
        assert_eq!(room.delete(&cold).await.unwrap().status, 404);
    }

    wordraft(&["documents", "rm", "*", "--relay", &relay.link()], b"").await.output();
    assert_eq!(get(&room, "documents?tables=true").await["documents"], json!([]));
}

#[tokio::test]
async fn a_new_version_keeps_unchanged_rows_and_an_earlier_one_can_be_restored() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    add(&room, "", "id,text\na,late ferry\nb,kind crew\nc,cold fod\n").await;
    let old = column(&get(&room, "rows").await, "id");
    patch(&room, "documents", json!({ "texts": [{ "text": "c", "fields": { "code": "food" } }] })).await;

    let second =
        add(&room, "&replace=name", "id,text\nd,new row\na,late ferry\nb,kind crew\nc,cold food\n").await;
    assert_eq!(second["versions"], json!({ "replaced": [], "kept": [], "replaced_rows": 1 }));
    let rows = get(&room, "rows").await;
    let new = column(&rows, "id");
    assert_eq!(new[..2], old[..2]);
    assert_eq!(rows["documents"][2]["fields"], json!({ "id": "c", "code": "food" }));

    assert_eq!(patch(&room, "versions", json!({ "documents": [old[2]] })).await["replaced"], json!([new[2]]));
    assert_eq!(get(&room, "words?prefix=fo").await["words"][0]["word"], "fod");

    // A table that was kept beside the first can still take its place.
    let third =
        add(&room, "&keep_both=true", "id,text\nd,new row\na,late ferry\nb,rude crew\nc,cold fod\n").await;
    assert_eq!(
        patch(&room, "versions", json!({ "documents": [third["id"]] })).await["replaced"],
        json!([old[1]])
    );
    assert_eq!(get(&room, "words").await["total"], 8);
}

#[tokio::test]
async fn a_change_of_rows_is_one_event_of_their_table() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let table = add(&room, "", "id,text\na,late ferry\nb,kind crew\n").await["id"].take();
    let mut stream = room.request(Method::GET, "cluster/events").send().await.unwrap();
    let mut received = String::new();
    let mut expect = async |event: &str, id: &Value| {
        let is_wanted =
            |it: &str| it.starts_with(&format!("event: {event}\n")) && it.contains(&id.to_string());
        while !received.split("\n\n").any(is_wanted) {
            let chunk = tokio::time::timeout(Duration::from_secs(60), stream.chunk()).await;
            received += std::str::from_utf8(&chunk.expect(event).unwrap().unwrap()).unwrap();
        }
        std::mem::take(&mut received)
    };

    add(&room, "&replace=name", "id,text\na,late ferry\nb,kind crew\nc,new\n").await;
    let rows = column(&get(&room, "rows").await, "id");
    let mut all = expect("document", &table).await;
    room.delete(&format!("documents/{}", rows[1].as_str().unwrap())).await.unwrap().ok();
    all += &expect("document", &table).await;

    wordraft(&["documents", "rm", "*", "--relay", &relay.link()], b"").await.output();
    all += &expect("removed", &table).await;
    assert!(rows.iter().all(|row| !all.contains(&row.to_string())), "{all}");
}

#[tokio::test]
async fn neither_a_whole_column_nor_a_download_keeps_a_table_from_being_replaced() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let table = "id,text\na,late ferry\nb,kind crew\n";
    room.post("documents?name=survey.csv&column=text&keep=false", table).await.unwrap().ok();
    add(&room, "", table).await;

    let download = room.request(Method::GET, "download").send().await.unwrap().bytes().await.unwrap();
    patch(&room, "documents", json!({ "texts": [{ "text": "b", "fields": { "code": "staff" } }] })).await;
    room.post("documents?name=room.zip", download).await.unwrap().ok();
    assert_eq!(get(&room, "words?documents=code=staff").await["total"], 2);

    add(&room, "&replace=name", "id,text\na,late ferry\nb,very kind crew\n").await;
    assert_eq!(get(&room, "words?documents=code=staff").await["total"], 3);
    assert_eq!(get(&room, "words?documents=id=a|b").await["total"], 5);
}

#[tokio::test]
async fn a_repeated_request_stores_a_table_once() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let post = async |table: &'static str| {
        let request = room.request(Method::POST, ROWS).header("Idempotency-Key", "the-only-key").body(table);
        Answer::of(request).await.unwrap()
    };
    let first = post("text\none\ntwo\n").await.ok().json();
    assert_eq!(post("text\none\ntwo\n").await.ok().json()["id"], first["id"]);
    assert_eq!(post("text\none\nthree\n").await.status, 422);
    let list = get(&room, "documents").await;
    assert_eq!([column(&list, "id"), column(&list, "rows")], [[first["id"].clone()], [json!(2)]]);
}

#[tokio::test]
async fn a_table_of_more_rows_than_a_list_can_have_is_listed_described_and_counted() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let rows: String = (0..100_003).map(|row| format!("{},w{}\n", u8::from(row == 1), row % 3)).collect();
    let table = add(&room, "", &format!("odd,text\n{rows}")).await;
    assert_eq!(table["rows"], 100_003);
    assert_eq!(column(&get(&room, "documents").await, "id"), [table["id"].clone()]);
    assert_eq!(room.get("documents?documents=odd=0").await.unwrap().status, 413);

    let page = get(&room, "documents?documents=odd=0&offset=1&limit=1").await;
    assert_eq!(
        (&page["total"], &page["documents"][0]["name"]),
        (&json!(100_002), &json!("survey.csv, row 4"))
    );
    let mentions = get(&room, "mentions?words=w1&by=odd").await;
    assert_eq!(
        (&mentions["points"][0]["documents"], &mentions["rows"][0]["hits"]),
        (&json!([table["id"]]), &json!([33_333, 1]))
    );
    assert_eq!(get(&room, "variety").await["texts"][0]["total"], 100_003);

    let first = get(&room, "words?documents=odd=0&limit=2").await;
    let rest = get(&room, &format!("words?cursor={}", first["cursor"].as_str().unwrap())).await;
    assert_eq!((&rest["words"][0]["word"], &rest["words"][0]["texts"]), (&json!("w1"), &json!(33_333)));

    let run = async |arguments: &[&str]| {
        wordraft(&[arguments, &["--json", "--relay", &relay.link()]].concat(), b"").await.json()
    };
    assert_eq!(run(&["documents", "describe", "survey.csv", "--group=all"]).await["described"], 100_003);
    assert_eq!(run(&["count", "--documents=group=all"]).await["total"], 100_003);
    assert_eq!(run(&["count", "--documents=odd=0"]).await["total"], 100_002);
}

#[tokio::test]
async fn the_holders_of_groups_answer_for_an_observer() {
    let relay = TestRelay::start(0).await;
    let link = relay.link();
    let mut servers = Vec::new();
    for name in ["Ada", "Bo"] {
        servers.push(TestNode::start_with(&link, name, &["--machine", name]));
        relay.cluster().see_member(name).await;
    }
    relay.cluster().see_final_level().await;

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("survey.csv");
    let table = reviews(2, 3_000).replace("    ", &" ".repeat(40));
    std::fs::write(&file, &table).unwrap();
    add(&relay.room(), "", &table).await;

    // A sample reads the rows that it has drawn.
    for (question, input) in
        questions(file.to_str().unwrap()).into_iter().filter(|(it, _)| !it.contains(&"--sample=20"))
    {
        let before = forwarded_bytes(&relay).await;
        let answer = ask(&question, &["--relay", &link]).await;
        let moved = forwarded_bytes(&relay).await - before;
        assert!(moved < 1_000_000, "{question:?} has moved {moved} bytes");
        assert_eq!(
            answer,
            ask(&question, &["--local", "--column=text", "--rows", &input]).await,
            "{question:?}"
        );
    }
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_table_counts_whole_or_not_at_all_while_members_are_killed() {
    let mut relays = start_all([Machine::local(), Machine::local(), Machine::local()]).await;
    relays[0].cluster().see_final_level().await;
    let all = link(&relays);
    let table = reviews(3, 60_000);

    let mut stored = 0;
    for round in 0..6 {
        let room = relays[0].room();
        let path = ROWS.replace("survey", &format!("survey{round}"));
        let import = room.post(&path, table.clone());
        let question = async {
            let answer = wordraft(&["mentions", "sea", "--by=stars", "--json", "--relay", &all], b"").await;
            serde_json::from_slice::<Value>(&answer.stdout).unwrap_or_default()
        };
        let kill = async {
            tokio::time::sleep(Duration::from_millis(100 + 250 * round)).await;
            relays[round as usize % 3].process().kill();
        };
        let (imported, mentions, ()) = tokio::join!(import, question, kill);
        relays[round as usize % 3].restart();
        relays[round as usize % 3].cluster().see_voters(3).await;

        let points = mentions["points"].as_array().into_iter().flatten();
        let asked: u64 = points.map(|point| point["total"].as_u64().unwrap()).sum();
        assert!([stored, stored + 60_000].contains(&asked), "{asked} of {stored} rows: {mentions}");

        let counted =
            wordraft(&["words", "--json", "--relay", &all], b"").await.json()["texts"].as_u64().unwrap();
        let is_acknowledged = imported.is_ok_and(|answer| answer.status == 201);
        assert!(
            counted == stored + 60_000 || counted == stored && !is_acknowledged,
            "{counted} after {stored}"
        );
        stored = counted;
    }
    assert!(stored > 0);
}

#[tokio::test]
async fn a_full_store_erases_rows_in_batches_and_has_space_afterwards() {
    // The rows that stay take more than the overdraft, so they cannot be written again at once.
    const STORE_BYTES: usize = 30_000_000;
    let relay = TestRelay::start_with(1, &["--store-max", &format!("{STORE_BYTES}B")]).await;
    let room = relay.room();
    let mut table = "consent,text\n".to_owned();
    for row in 0..2_400 {
        let (consent, word) = if row % 8 == 0 { ("no", "zqprivate") } else { ("yes", "kept") };
        table += &format!("{consent},{word} {row}{}.\n", " ".repeat(10_000));
    }
    add(&room, "", &table).await;

    let add_filler = async |number: usize| {
        let text = format!("{number}{}", " ".repeat(500_000));
        room.post(&format!("documents?name={number}"), text).await.unwrap().status
    };
    let mut fillers = 0;
    while add_filler(fillers).await == 201 {
        fillers += 1;
    }
    assert_eq!(add_filler(fillers).await, 507);

    assert!(!files_with(relay.data(), "zqprivate").is_empty());
    wordraft(&["documents", "rm", "consent=no", "--relay", &relay.link()], b"").await.output();
    until("the erasure", Duration::from_secs(120), async || {
        let files = files_with(relay.data(), "zqprivate");
        if files.is_empty() { Ok(()) } else { Err(files) }
    })
    .await;
    until("free space", Duration::from_secs(60), async || {
        Some(add_filler(fillers).await).filter(|status| *status != 201).map_or(Ok(()), Err)
    })
    .await;
    assert_eq!(get(&room, "words?documents=consent=yes").await["total"], 2 * 2_100);
}
