//! Uploads that may be versions of stored texts.

use serde_json::{Value, json};
use tempfile::TempDir;
use testkit::{Finished, TestRelay, wordraft};

const ROWS: [&str; 2] = ["--column=text", "--rows"];

struct Room {
    relay: TestRelay,
    folder: TempDir,
}

impl Room {
    async fn start() -> Room {
        Room { relay: TestRelay::start(1).await, folder: tempfile::tempdir().unwrap() }
    }

    async fn run(&self, arguments: &[&str]) -> Finished {
        wordraft(&[arguments, &["--json", "--relay", &self.relay.link()]].concat(), b"").await
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path = self.folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, content).unwrap();
        path.to_str().unwrap().to_owned()
    }

    async fn add(&self, name: &str, content: impl AsRef<[u8]>, options: &[&[&str]]) -> Finished {
        self.run(&[&["documents", "add", &self.write(name, content)][..], &options.concat()].concat()).await
    }

    async fn hits(&self, word: &str) -> u64 {
        self.run(&["find", word]).await.json()["hits"].as_u64().unwrap()
    }

    async fn listed(&self, which: &str) -> Vec<Value> {
        self.run(&["documents", "ls", "--rows", which]).await.json()["documents"].as_array().unwrap().clone()
    }
}

fn assert_is_asked(finished: &Finished, about: &str) {
    let said = &finished.stderr;
    assert_eq!(finished.code, Some(5), "{said}");
    assert!(["--replace", "--keep-both", about].iter().all(|part| said.contains(part)), "{said}");
}

fn export(rows: impl Iterator<Item = u32>, likes: u32) -> String {
    format!("likes,text\n{}", rows.map(|row| format!("{likes},ferry answer{row}\n")).collect::<String>())
}

#[tokio::test]
async fn an_edited_file_is_stored_only_with_an_answer() {
    let room = Room::start().await;
    room.add("essay.txt", "herring hoem", &[]).await.output();
    assert_is_asked(&room.add("essay.txt", "herring home", &[]).await, "the same file");
    assert_eq!(room.listed("*").await.len(), 1);

    room.add("essay.txt", "herring home", &[&["--replace"]]).await.output();
    assert_eq!([room.hits("herring").await, room.hits("home").await], [1, 1]);
    room.add("essay.txt", "herring again", &[&["--keep-both"]]).await.output();
    assert_eq!(room.hits("herring").await, 2);
}

#[tokio::test]
async fn the_files_that_are_not_in_doubt_are_stored() {
    let room = Room::start().await;
    room.add("a.txt", "draft", &[]).await.output();
    let files = [room.write("a.txt", "final"), room.write("b.txt", "herring")];
    assert_is_asked(&room.run(&["documents", "add", &files[0], &files[1]]).await, "a.txt");
    assert_eq!([room.hits("final").await, room.hits("herring").await], [0, 1]);
}

#[tokio::test]
async fn an_archive_in_doubt_leaves_nothing_behind() {
    let room = Room::start().await;
    let archive = |first: &str| {
        testkit::archive::tar(&[("b.txt", first.as_bytes()), ("a.txt", b"stays"), ("c.txt", b"too")])
    };
    room.add("letters.tar", archive("draft"), &[]).await.output();
    assert_is_asked(&room.add("letters.tar", archive("final"), &[]).await, "b.txt");
    assert_eq!(room.run(&["documents", "ls"]).await.json()["documents"].as_array().map(Vec::len), Some(3));

    room.add("letters.tar", archive("final"), &[&["--replace"]]).await.output();
    assert_eq!(room.run(&["words"]).await.json()["total"], 3);
}

#[tokio::test]
async fn opening_a_namesake_of_unknown_origin_takes_none_of_its_fields() {
    let room = Room::start().await;
    let path = r#"documents?name=talk.txt&fields={"consent":"yes"}"#;
    room.relay.room().post(path, "herring").await.unwrap().ok();

    let open = ["open", "--no-browser", &room.write("talk.txt", "vineyard")];
    assert_is_asked(&room.run(&open).await, "the stored talk.txt");
    for _ in 0..2 {
        room.run(&[&open[..], &["--keep-both"]].concat()).await.output();
    }
    assert_eq!([room.listed("*").await.len(), room.listed("consent=yes").await.len()], [2, 1]);
}

#[tokio::test]
async fn a_second_export_replaces_the_first_and_not_its_namesake() {
    let room = Room::start().await;
    room.add("7a/responses.csv", "likes,text\n1,other class\n", &[&ROWS]).await.output();
    room.add("7b/export.csv", export(0..20, 1), &[&ROWS]).await.output();
    let first = room.listed("export.csv").await;
    let coded = first[3]["id"].as_str().unwrap();
    room.run(&["documents", "describe", coded, "--field=code=late"]).await.output();

    let second = export((0..22).rev(), 1);
    assert_is_asked(&room.add("7b/responses.csv", &second, &[&ROWS]).await, "export.csv");
    room.add("7b/responses.csv", &second, &[&ROWS, &["--replace"]]).await.output();
    assert_eq!([room.hits("ferry").await, room.hits("class").await], [22, 1]);

    // The unchanged rows have left no earlier versions.
    assert_eq!(room.listed("*").await.len(), 23);
    assert_eq!(room.run(&["find", "answer3", "--documents=code=late"]).await.json()["hits"], 1);
}

#[tokio::test]
async fn two_exports_in_one_command_are_compared_whatever_their_cells() {
    let room = Room::start().await;
    let files = [room.write("monday.csv", export(0..10, 3)), room.write("friday.csv", export(0..12, 40))];
    let add = ["documents", "add", &files[0], &files[1], ROWS[0], ROWS[1]];
    assert_is_asked(&room.run(&add).await, "same rows");
    assert_eq!(room.hits("ferry").await, 10);
}

#[tokio::test]
async fn http_names_the_candidates_of_a_text_with_a_source() {
    let room = Room::start().await;
    let api = room.relay.room();
    let first = api.post("documents?name=a.txt&source=/a", "draft").await.unwrap().ok().json();

    let refused = api.post("documents?name=a.txt&source=/a", "final").await.unwrap();
    assert_eq!((refused.status, &refused.json()["error"]["code"]), (409, &json!("may_be_version")));
    let candidate = json!({"id": first["id"], "name": "a.txt", "upload": "a.txt", "can_replace": true});
    assert_eq!(refused.json()["error"]["candidates"], json!([candidate]));

    // A plain text without a source is a source of its own.
    api.post("documents?name=a.txt", "other").await.unwrap().ok();
    assert_eq!(api.post("documents?name=a.txt&replace=name", "which").await.unwrap().status, 409);
}

#[tokio::test]
async fn of_two_simultaneous_first_imports_one_counts() {
    let room = Room::start().await;
    let api = room.relay.room();
    for table in 0..5 {
        let path = format!("documents?name={table}.csv&column=text&rows=true&replace=name");
        let state = |state: &str| {
            format!("text\n{}", (0..9).map(|row| format!("table{table} {state}{row}\n")).collect::<String>())
        };
        let (draft, last) = tokio::join!(api.post(&path, state("draft")), api.post(&path, state("final")));
        draft.unwrap().ok();
        last.unwrap().ok();
        assert_eq!(room.hits(&format!("table{table}")).await, 9);
    }
}

#[tokio::test]
async fn a_table_that_was_added_twice_is_replaced_with_its_copy() {
    let room = Room::start().await;
    for _ in 0..2 {
        room.add("t.csv", export(0..10, 1), &[&ROWS]).await.output();
    }
    for rows in [0..11, 1..12] {
        room.add("t.csv", export(rows, 1), &[&ROWS, &["--replace"]]).await.output();
        assert_eq!(room.hits("ferry").await, 11);
    }
}

#[tokio::test]
async fn a_similar_column_of_the_same_file_is_another_source() {
    let room = Room::start().await;
    let table = |rows: u32| {
        let rows: String = (0..rows).map(|row| format!("ferry {row},ferry {row}\n")).collect();
        format!("raw,clean\nteh,the\n{rows}")
    };
    let path = room.write("t.csv", table(8));
    let open =
        async |more: &[&str]| room.run(&[&["open", "--no-browser", &path, "--rows"], more].concat()).await;
    open(&["--column=raw"]).await.output();
    assert_is_asked(&open(&["--column=clean"]).await, "t.csv");
    open(&["--column=clean", "--keep-both"]).await.output();

    room.write("t.csv", table(9));
    open(&["--column=raw"]).await.output();
    assert_eq!([room.hits("ferry").await, room.hits("teh").await, room.hits("the").await], [17, 1, 1]);
}
