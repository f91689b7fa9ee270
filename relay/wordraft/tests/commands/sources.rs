//! Copies, versions and dates of stored texts.

use serde_json::{Value, json};
use tempfile::TempDir;
use testkit::{Finished, TestRelay, wordraft};

struct Room {
    relay: TestRelay,
    folder: TempDir,
}

impl Room {
    async fn start() -> Room {
        let relay = TestRelay::start(1).await;
        relay.cluster().see_final_level().await;
        Room { relay, folder: tempfile::tempdir().unwrap() }
    }

    async fn run(&self, arguments: &[&str]) -> Finished {
        wordraft(&[arguments, &["--json", "--relay", &self.relay.link()]].concat(), b"").await
    }

    /// Returns the id of the file's first text.
    async fn add(&self, name: &str, content: &str, options: &[&str]) -> String {
        let path = self.folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        let added = self.run(&[&["documents", "add", path.to_str().unwrap()], options].concat()).await.json();
        added["documents"][0]["id"].as_str().unwrap().to_owned()
    }

    /// The hits of a word for each year, and the warnings.
    async fn by_year(&self, word: &str) -> [Value; 2] {
        let answer = self.run(&["frequencies", word, "--by=year"]).await.json();
        [answer["rows"][0]["hits"].clone(), answer["warnings"].clone()]
    }
}

const ROWS: [&str; 2] = ["--column=text", "--rows"];

#[tokio::test]
async fn equal_rows_of_two_tables_both_count_but_a_table_counts_once() {
    let room = Room::start().await;
    for name in ["spring.csv", "autumn.csv", "spring.csv"] {
        room.add(name, "id,year,text\n1,2024,Good\n", &ROWS).await;
    }

    let left_out = "left out: 1 text with the same name and content as another";
    assert_eq!(room.by_year("good").await, [json!([2]), json!([left_out])]);
}

#[tokio::test]
async fn all_rows_of_two_kept_exports_count_and_those_of_a_copy_once() {
    let room = Room::start().await;
    let rows: String = (1..=4).map(|id| format!("{id},2024,Good\n")).collect();
    room.add("export-1.csv", &format!("id,year,text\n{rows}"), &ROWS).await;
    room.add(
        "export-2.csv",
        &format!("id,year,text\n{rows}5,2024,Good\n"),
        &[ROWS[0], ROWS[1], "--keep-both"],
    )
    .await;
    assert_eq!(room.by_year("good").await[0], json!([9]));

    room.add("export-1.csv", &format!("id,year,text\n{rows}"), &[ROWS[0], ROWS[1], "--keep-both"]).await;
    assert_eq!(room.by_year("good").await[0], json!([9]));
}

#[tokio::test]
async fn given_fields_tell_tables_apart_and_override_or_leave_out_their_columns() {
    let room = Room::start().await;
    let rows: String = (1..=4).map(|id| format!("x-{id},Ann,Good\n")).collect();
    let table = format!("id,author,text\n{rows}");
    let add = async |name: &str, more: &[&str]| room.add(name, &table, &[&ROWS[..], more].concat()).await;
    add("wave-1.csv", &["--field=year=2023"]).await;
    add("wave-2.csv", &["--field=year=2024"]).await;
    assert_eq!(room.by_year("good").await[0], json!([4, 4]));

    room.run(&["documents", "describe", "year=2024", "--field=year=2023"]).await.output();
    add("wave-2.csv", &["--replace", "--field=year=2025"]).await;
    assert_eq!(room.by_year("good").await[0], json!([4, 4]));

    add("wave-3.csv", &["--field=author=", "--fields={kind}-{number}"]).await;
    let listed = room.run(&["documents", "ls", "number=2"]).await.json();
    assert_eq!(listed["documents"][0]["fields"], json!({ "id": "x-2", "kind": "x", "number": "2" }));
}

#[tokio::test]
async fn a_version_replaces_another_only_on_request_and_can_be_restored() {
    let room = Room::start().await;
    let draft = room.add("essay.txt", "fog", &["--field=year=2024"]).await;
    room.add("essay.txt", "fog fog", &["--replace"]).await;

    room.add("essay.txt", "fog fog fog fog", &["--replace"]).await;
    assert_eq!(room.by_year("fog").await, [json!([4]), json!(["left out: 2 earlier versions"])]);
    assert_eq!(room.run(&["count", "--documents=essay.txt"]).await.json()["total"], 4);

    room.run(&["documents", "restore", &draft]).await.output();
    assert_eq!(room.by_year("fog").await[0], json!([1]));
    assert_ne!(room.run(&["documents", "restore", &draft]).await.code, Some(0), "it is current already");

    room.run(&["documents", "rm", &draft]).await.output();
    assert_eq!(room.run(&["documents", "ls", "--rows"]).await.json()["documents"], json!([]));
}

#[tokio::test]
async fn a_repeated_deletion_of_a_value_with_a_bar_deletes_no_other() {
    let room = Room::start().await;
    room.add("films.csv", "genre,text\nAction|Comedy,one\nAction,two\nComedy,three\nDrama|War,four\n", &ROWS)
        .await;
    for _ in 0..2 {
        room.run(&["documents", "rm", "genre=Action|Comedy"]).await;
    }
    assert_eq!(room.run(&["words"]).await.json()["total"], 3);
}

#[tokio::test]
async fn an_unclear_selection_changes_nothing() {
    let room = Room::start().await;
    room.add("notes.txt", "herring", &["--field=code=7"]).await;
    room.add("other.txt", "vineyard", &["--name=notes.txt", "--field=code=8"]).await;
    let before = room.run(&["documents", "ls", "--rows"]).await.json();

    for (which, reason) in [
        (" ", "is blank"),
        ("code>", "lacks a value"),
        ("notes.txt", "2 different texts"),
        ("code=007", "as it is written"),
    ] {
        for command in
            [&["documents", "rm", "code=8", which][..], &["documents", "describe", which, "--field=code="]]
        {
            let refused = room.run(command).await;
            assert!(
                refused.code != Some(0) && refused.stderr.contains(reason),
                "{command:?}: {}",
                refused.stderr
            );
        }
    }
    assert_eq!(room.run(&["documents", "ls", "--rows"]).await.json(), before);
}

#[tokio::test]
async fn a_deleted_text_or_row_takes_its_earlier_versions_with_it_over_http() {
    let room = Room::start().await;
    let mut current = Vec::new();
    for word in ["Realname", "Somebody"] {
        let letter = room.add("letter.txt", word, &["--replace"]).await;
        let table = format!("id,text\nP1,{word}\nP2,stays\n");
        room.add("survey.csv", &table, &["--column=text", "--rows", "--replace"]).await;
        let row = room.relay.room().get("rows?documents=P1").await.unwrap().ok().json()["documents"][0]["id"]
            .take();
        current = vec![letter, row.as_str().unwrap().to_owned()];
    }

    for id in current {
        room.relay.room().delete(&format!("documents/{id}")).await.unwrap().ok();
    }
    let left = room.run(&["documents", "ls", "--rows"]).await.json();
    assert_eq!(
        (left["documents"].as_array().map(Vec::len), &left["documents"][0]["name"]),
        (Some(1), &json!("P2"))
    );
}

#[tokio::test]
async fn an_archive_that_fails_half_way_deletes_no_earlier_version() {
    let room = Room::start().await;
    let path = room.folder.path().join("letters.tar");
    let add = ["documents", "add", path.to_str().unwrap(), "--replace"];
    let long = "herring ".repeat(20_000);
    let archive =
        |first: &str| testkit::archive::tar(&[("a.txt", first.as_bytes()), ("b.txt", long.as_bytes())]);
    std::fs::write(&path, archive("teh")).unwrap();
    let first = room.run(&add).await.json()["documents"][0]["id"].clone();

    std::fs::write(&path, &archive("the")[..100_000]).unwrap();
    assert_ne!(room.run(&add).await.code, Some(0));
    assert_eq!(room.run(&["documents", "get", first.as_str().unwrap()]).await.code, Some(0));
}

#[tokio::test]
async fn many_rows_are_deleted_with_their_earlier_versions() {
    let room = Room::start().await;
    for consent in ["given", "withdrawn"] {
        let row = |row: u32| {
            format!("R{row},{},word{row}\n", if row.is_multiple_of(2) { consent } else { "given" })
        };
        let table = format!("id,consent,text\n{}", (0..600).map(row).collect::<String>());
        room.add("survey.csv", &table, &["--column=text", "--rows", "--replace"]).await;
    }

    let removed = room.run(&["documents", "rm", "consent=withdrawn"]).await.json();
    assert_eq!(removed["removed"].as_array().map(Vec::len), Some(600));
    assert_eq!(
        room.run(&["documents", "ls", "--rows"]).await.json()["documents"].as_array().map(Vec::len),
        Some(300)
    );
    assert_eq!(room.run(&["words"]).await.json()["total"], 300);
}

#[tokio::test]
async fn a_table_from_the_same_file_is_replaced_whole() {
    let room = Room::start().await;
    for rows in [20, 8] {
        let table: String = (0..rows).map(|row| format!("word{row}\n")).collect();
        room.add("survey.csv", &format!("text\n{table}"), &["--column=text", "--rows", "--replace"]).await;
    }
    assert_eq!(room.run(&["words"]).await.json()["total"], 8);
}

#[tokio::test]
async fn a_table_in_a_new_room_is_one_table_and_its_download_brings_all_its_fields() {
    let room = Room { relay: TestRelay::start(1).await, folder: tempfile::tempdir().unwrap() };
    for name in ["a", "b"] {
        let columns: String = (0..20).map(|column| format!(",{name}{column}")).collect();
        room.add(&format!("{name}.csv"), &format!("text{columns}\nanswer{}\n", ",v".repeat(20)), &ROWS).await;
    }

    let other = TestRelay::start(1).await;
    let download = room.relay.room().get("download").await.unwrap().ok().body;
    other.room().post("documents?name=room.zip", download).await.unwrap().ok();
    for relay in [&room.relay, &other] {
        let rows = relay.room().get("rows").await.unwrap().json()["documents"].take();
        for row in [&rows[0], &rows[1]] {
            assert!(row["table"].is_string() && row["fields"].as_object().unwrap().len() == 20, "{row}");
        }
    }
}

#[tokio::test]
async fn dates_group_and_select_stored_texts_like_files() {
    let room = Room::start().await;
    let table = "date,text\n05.02.2025,late\n25.12.2024,late again\n05.12.2024,on time\n";
    room.add("reviews.csv", table, &ROWS).await;
    let files = format!("--files={}", room.folder.path().display());

    for (selection, steps, hits) in [
        ("--documents=*", json!(["2024-12", "2025-01", "2025-02"]), json!([1, 0, 1])),
        ("--documents=date>2024", json!(["2025-02"]), json!([1])),
    ] {
        let question = ["mentions", "late", "--by=date:month", selection];
        let local = wordraft(&[&question[..], &ROWS, &["--json", "--local", &files]].concat(), b"").await;
        for answer in [local.json(), room.run(&question).await.json()] {
            assert_eq!([&answer["steps"], &answer["rows"][0]["hits"]], [&steps, &hits], "{selection}");
            assert_eq!(answer["warnings"], Value::Null, "{selection}");
        }
    }
}

#[tokio::test]
async fn an_answer_counts_the_values_that_it_could_not_compare() {
    let room = Room::start().await;
    room.add("notes.csv", "date,text\n2024-02-01,fog\n2024-04-01,fog\nsoon,fog\n2024-01-05,rain\n", &ROWS)
        .await;

    let selection = "--documents=date<2024-03";
    for command in
        [&["words", selection][..], &["count", selection], &["compare", "--stored", "date<2024-03"]]
    {
        let warnings = room.run(command).await.json()["warnings"].to_string();
        assert!(
            warnings.contains("1 value of date could not be placed") && warnings.contains("soon"),
            "{command:?}: {warnings}"
        );
    }
    assert_eq!(room.run(&["count", selection]).await.json()["total"], 2);
}

#[tokio::test]
async fn a_room_keeps_the_labels_of_transcripts_and_says_if_texts_were_read_differently() {
    let room = Room::start().await;
    let interview = "Island voices\nMira: Why this island?\nJon: Herring.\nMira: And now?\nJon: I stay.\n";
    let doubtful = "[Mira] Why?\n[Jon] Herring.\n";
    let id = room.add("a.txt", interview, &[]).await;
    room.add("b.txt", doubtful, &[]).await;

    let whole = wordraft(&["documents", "get", &id, "--labels", "--relay", &room.relay.link()], b"").await;
    assert_eq!(whole.output().replace('\x0B', ""), interview);
    let warnings = async || room.run(&["words"]).await.json()["warnings"].to_string();
    assert!(warnings().await.contains("read differently"));

    room.add("b.txt", doubtful, &["--replace", "--as=transcript"]).await;
    assert!(!warnings().await.contains("read differently"));
    assert_eq!(room.run(&["count", "--documents=b.txt"]).await.json()["total"], 2);
}

#[tokio::test]
async fn a_download_counts_copies_once_and_equal_answers_from_other_files_twice() {
    let room = Room::start().await;
    for class in ["7a", "7b"] {
        std::fs::create_dir(room.folder.path().join(class)).unwrap();
    }
    for file in ["7a/answer.txt", "7a/answer.txt", "7b/answer.txt"] {
        room.add(file, "Good", &["--field=year=2023"]).await;
    }
    for _ in 0..2 {
        room.add("survey.csv", "year,text\n2024,Good\n", &ROWS).await;
    }
    assert_eq!(room.by_year("good").await[0], json!([2, 1]));

    let other = Room::start().await;
    let download = room.relay.room().get("download").await.unwrap().ok().body;
    other.relay.room().post("documents?name=room.zip", download).await.unwrap().ok();
    assert_eq!(other.by_year("good").await[0], json!([2, 1]));
}
