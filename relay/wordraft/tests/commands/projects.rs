//! `wordraft open --project` gives a folder its own room, and follows it.

use crate::open::User;
use base::rng::Rng;
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use std::time::Duration;
use testkit::archive::tar;
use testkit::cluster::TIMEOUT;
use testkit::{Process, until};

struct Folder<'a> {
    user: &'a User,
    name: &'static str,
}

impl Folder<'_> {
    fn path(&self, file: &str) -> PathBuf {
        let path = self.user.home.path().join(self.name).join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        path
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.path(file), text).unwrap();
    }

    async fn open(&self) -> Process {
        self.user.start(&["open", "--no-browser", "--project", self.name], "Ctrl-C").await
    }

    async fn json(&self, arguments: &[&str]) -> Result<Value, String> {
        let output = self.user.output(&[arguments, &["--json"]].concat()).await;
        serde_json::from_slice(&output.stdout)
            .map_err(|_| String::from_utf8_lossy(&output.stderr).into_owned())
    }

    /// The current texts by their names, with their fields.
    async fn texts(&self) -> Result<Value, String> {
        let list = self.json(&["documents", "ls", "--rows", "--room", self.name]).await?;
        let current =
            list["documents"].as_array().unwrap().iter().filter(|text| text["replaced_by"].is_null());
        let mut texts: Vec<Value> = current.map(|text| json!([text["name"], text["fields"]])).collect();
        texts.sort_by_key(Value::to_string);
        Ok(texts.into())
    }

    async fn mark(&self, file: &str, mark: &str) {
        let field = format!("--field=mark={mark}");
        self.json(&["documents", "describe", file, &field, "--room", self.name]).await.unwrap();
    }

    async fn trash(&self, arguments: &[&str]) -> Result<Value, String> {
        self.json(&[&["trash"], arguments, &["--room", self.name]].concat()).await
    }

    /// Waits for the project's only doubt, and answers it.
    async fn answer(&self, kind: &str, reply: &[&str]) {
        let id = until("a doubt", TIMEOUT, async || {
            let list = self.json(&["documents", "doubts", "--room", self.name]).await?;
            let is_expected = list["total"] == 1 && list["doubts"][0]["kind"] == kind;
            if is_expected { Ok(list["doubts"][0]["id"].clone()) } else { Err(list.to_string()) }
        })
        .await;
        let command = ["documents", "answer", "--room", self.name, id.as_str().unwrap()];
        self.json(&[&command, reply].concat()).await.unwrap();
    }

    async fn open_tables(&self) -> Process {
        let open = ["open", "--no-browser", "--project", self.name, "--column=text", "--rows"];
        self.user.start(&open, "Ctrl-C").await
    }

    async fn see_texts(&self, expected: Value) {
        until("the folder's texts", TIMEOUT, async || {
            let texts = self.texts().await?;
            if texts == expected { Ok(()) } else { Err(texts.to_string()) }
        })
        .await;
    }

    async fn see_local_word_list(&self) {
        let local = self.json(&["words", "--limit=1000", "--local", self.name]).await.unwrap();
        until("the word list of --local", TIMEOUT, async || {
            let stored = self.json(&["words", "--limit=1000", "--room", self.name]).await?;
            let is_equal = ["total", "texts", "words"].iter().all(|field| stored[field] == local[field]);
            if is_equal { Ok(()) } else { Err(format!("{stored}\ninstead of {local}")) }
        })
        .await;
        assert!(local["total"].as_u64() > Some(0) && local["words"].is_array(), "{local}");
    }
}

#[tokio::test]
async fn a_project_follows_its_folder_and_keeps_the_fields() {
    let user = User::new();
    let letters = Folder { user: &user, name: "letters" };
    for name in ["edited", "renamed", "deleted"] {
        letters.write(&format!("{name}.txt"), name);
    }
    let mut first = letters.open().await;
    for name in ["edited", "renamed", "deleted"] {
        let field = format!("--field=mark={name}");
        letters
            .json(&["documents", "describe", &format!("{name}.txt"), &field, "--room=letters"])
            .await
            .unwrap();
    }

    // Another project, and the main room, have their own texts.
    let diaries = Folder { user: &user, name: "diaries" };
    diaries.write("monday.txt", "rain");
    diaries.write("copy/monday.txt", "rain");
    assert!(diaries.open().await.stop().await.success());
    diaries.see_local_word_list().await;
    assert_eq!(letters.json(&["documents", "ls"]).await.unwrap()["documents"], json!([]));

    letters.write("edited.txt", "another text");
    fs::rename(letters.path("renamed.txt"), letters.path("old/moved.txt")).unwrap();
    fs::remove_file(letters.path("deleted.txt")).unwrap();
    let kept = [
        json!(["letters/edited.txt", {"mark": "edited"}]),
        json!(["letters/old/moved.txt", {"mark": "renamed"}]),
    ];
    letters.see_texts(json!(kept)).await;
    letters.see_local_word_list().await;
    let (code, printed) = user.run(&["open", "--no-browser", "--project", "letters"]).await;
    assert!(code == Some(0) && printed.contains("follows this folder already"), "{printed}");

    // A drive that is away leaves nothing, or an empty mount point.
    let folder = user.home.path().join("letters");
    let away = user.home.path().join("away");
    fs::rename(&folder, &away).unwrap();
    first.logged("the missing folder", |line| line.contains("is missing").then_some(())).await;
    fs::create_dir(&folder).unwrap();
    first.logged("the empty folder", |line| line.contains("is empty").then_some(())).await;
    assert_eq!(letters.texts().await.unwrap(), json!(kept));
    assert!(first.stop().await.success());

    fs::remove_dir(&folder).unwrap();
    fs::rename(&away, &folder).unwrap();
    letters.write("deleted.txt", "deleted");
    let _second = letters.open().await;
    let all = json!([["letters/deleted.txt", {"mark": "deleted"}], kept[0], kept[1]]);
    assert_eq!(letters.texts().await.unwrap(), all);
}

#[tokio::test]
async fn versions_and_corrected_fields_outlast_renames_damage_and_a_start_without_options() {
    let user = User::new();
    let notes = Folder { user: &user, name: "notes" };
    notes.write("1900 a.txt", "first");
    let arguments = ["open", "--no-browser", "--project", "notes", "--fields", "year *"];
    assert!(user.start(&arguments, "Ctrl-C").await.stop().await.success());
    let mut process = notes.open().await;
    notes.json(&["documents", "describe", "1900 a.txt", "--field=year=1850", "--room=notes"]).await.unwrap();

    notes.write("1900 a.txt", "second");
    process.logged("the edit", |line| line.contains("1 updated").then_some(())).await;
    notes.see_texts(json!([["notes/1900 a.txt", {"year": "1850"}]])).await;
    fs::rename(notes.path("1900 a.txt"), notes.path("1901 b.txt")).unwrap();
    notes.see_texts(json!([["notes/1901 b.txt", {"year": "1901"}]])).await;
    notes.write("1901 b.txt", "\0\u{1}\0\0\u{2}\0\0\0\u{3}");
    process.logged("the damage", |line| line.contains("1901 b.txt").then_some(())).await;

    let list = notes.json(&["documents", "ls", "--room=notes"]).await.unwrap();
    let texts = list["documents"].as_array().unwrap();
    let first = texts.iter().find(|text| text["replaced_by"].is_string()).expect("the earlier version");
    notes.json(&["documents", "restore", first["id"].as_str().unwrap(), "--room=notes"]).await.unwrap();
    assert!(process.stop().await.success());
    let _again = notes.open().await;
    let words = notes.json(&["words", "--room=notes"]).await.unwrap();
    assert_eq!(words["words"][0]["word"], "first");
}

#[tokio::test]
async fn a_damaged_member_keeps_its_own_texts_and_no_others() {
    let user = User::new();
    let notes = Folder { user: &user, name: "notes" };
    let pack = |members: &[(&str, &[u8])]| fs::write(notes.path("all.tar"), tar(members)).unwrap();
    let inner = tar(&[("a.txt", b"ants"), ("b.txt", b"bees")]);
    pack(&[("old.tar", &inner), ("old.tar, message 1", b"only named like a part of it"), ("c.txt", b"cats")]);
    let _process = notes.open().await;

    let texts =
        |names: &[&str]| names.iter().map(|name| json!([format!("notes/all.tar/{name}"), {}])).collect();
    notes.see_texts(texts(&["c.txt", "old.tar, message 1", "old.tar/a.txt", "old.tar/b.txt"])).await;
    pack(&[("old.tar", b"\0\x01\0\0\x02\0\0\0\x03"), ("d.txt", b"dogs")]);
    notes.see_texts(texts(&["d.txt", "old.tar/a.txt", "old.tar/b.txt"])).await;
}

#[tokio::test]
async fn the_trash_is_listed_restored_and_emptied_by_command() {
    let user = User::new();
    let letters = Folder { user: &user, name: "letters" };
    for name in ["stays", "zqanna", "zqben"] {
        letters.write(&format!("{name}.txt"), name);
    }
    let mut process = letters.open().await;
    letters.mark("zqanna.txt", "zqmark").await;
    for name in ["zqanna.txt", "zqben.txt"] {
        fs::remove_file(letters.path(name)).unwrap();
    }
    letters.see_texts(json!([["letters/stays.txt", {}]])).await;
    process.logged("how to erase", |line| line.find("wordraft trash empty --room")).await;

    let trash = letters.trash(&["ls"]).await.unwrap();
    assert_eq!([&trash["total"], &trash["days"]], [2, 30]);
    assert_eq!(trash["texts"][0]["reason"], "file_missing");
    for file in fs::read_dir(user.home.path().join("wordraft/projects")).unwrap() {
        assert!(!fs::read_to_string(file.unwrap().path()).unwrap().contains("zq"));
    }

    letters.trash(&["restore", "zqanna.txt"]).await.unwrap();
    let (code, printed) = user.run(&["trash", "rm", "stays.txt", "--room=letters"]).await;
    assert!(code != Some(0) && printed.contains("the trash has no text"), "{printed}");
    assert_eq!(letters.trash(&["empty", "--yes"]).await.unwrap()["erased"].as_array().unwrap().len(), 1);

    // The restored text stays, although its file is still gone.
    letters.write("later.txt", "later");
    let restored = json!(["letters/zqanna.txt", {"mark": "zqmark"}]);
    letters.see_texts(json!([["letters/later.txt", {}], ["letters/stays.txt", {}], restored])).await;
}

#[tokio::test]
async fn a_restored_room_keeps_its_texts_and_catches_up_even_without_the_cache() {
    let user = User::new();
    let letters = Folder { user: &user, name: "letters" };
    letters.write("a.txt", "one");
    let mut process = letters.open().await;
    letters.mark("a.txt", "typed").await;
    assert_eq!(user.run(&["backup", "monday.backup"]).await.0, Some(0));
    letters.write("a.txt", "two");
    process.logged("the edit", |line| line.find("1 updated")).await;
    process.stop().await;

    fs::remove_dir_all(user.home.path().join("wordraft")).unwrap();
    assert_eq!(user.run(&["restore", "monday.backup", "--data", "restored"]).await.0, Some(0));
    let _relay = user.start(&["relay", "--listen", &user.address, "--data", "restored"], "open").await;
    let _process = letters.open().await;

    assert_eq!(letters.texts().await.unwrap(), json!([["letters/a.txt", {"mark": "typed"}]]));
    letters.see_local_word_list().await;
    let all = letters.json(&["documents", "ls", "--room=letters"]).await.unwrap();
    assert_eq!(all["documents"].as_array().unwrap().len(), 2);
}

#[tokio::test]
async fn swapped_evicted_and_growing_files_each_settle_by_themselves() {
    let user = User::new();
    let talks = Folder { user: &user, name: "talks" };
    for (name, text) in [("1.txt", "good"), ("2.txt", "poor"), ("cafe\u{301}.txt", "diary")] {
        talks.write(name, text);
        // Files from one archive agree in their times.
        let file = fs::File::options().write(true).open(talks.path(name)).unwrap();
        file.set_modified(std::time::UNIX_EPOCH + Duration::from_secs(1_000_000_000)).unwrap();
    }
    talks.write("1.txt.bak", "leftover");
    let _process = talks.open().await;
    talks.mark("1.txt", "consent").await;
    talks.mark("café.txt", "private").await;

    for (from, to) in [("1.txt", ".x"), ("2.txt", "1.txt"), (".x", "2.txt")] {
        fs::rename(talks.path(from), talks.path(to)).unwrap();
    }
    talks.write(".cafe\u{301}.txt.icloud", "bplist00");
    fs::remove_file(talks.path("cafe\u{301}.txt")).unwrap();
    talks.write("later.txt", "later");

    let record = async {
        for length in 1..usize::MAX {
            talks.write("interview.wav", &format!("RIFF\0\0\0\0WAVEfmt {}", "\0".repeat(length)));
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let expected = json!([
        ["talks/1.txt", {}],
        ["talks/2.txt", {"mark": "consent"}],
        ["talks/cafe\u{301}.txt", {"mark": "private"}],
        ["talks/later.txt", {}],
    ]);
    tokio::select! {
        () = record => {}
        () = talks.see_texts(expected) => {}
    }
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux: /proc")]
async fn an_unchanged_file_is_not_read_again_at_the_next_start() {
    const FILM_BYTES: u64 = 20_000_000;
    let user = User::new();
    let _relay = user.start(&["open", "--no-browser"], "Ctrl-C").await;
    let talks = Folder { user: &user, name: "talks" };
    talks.write("letter.txt", "dear");
    talks.write("film.mp4", "\0\0\0\x18ftypmp42\0\0\0\0mp42isom");
    let film = fs::File::options().write(true).open(talks.path("film.mp4")).unwrap();
    film.set_len(FILM_BYTES).unwrap();
    film.set_modified(std::time::UNIX_EPOCH + Duration::from_secs(1_000_000_000)).unwrap();

    for reads_film in [true, false] {
        let mut process = talks.open().await;
        let io = fs::read_to_string(format!("/proc/{}/io", process.pid())).unwrap();
        let read: u64 = io.split_whitespace().nth(1).unwrap().parse().unwrap();
        assert_eq!(read >= FILM_BYTES, reads_film, "{io}");
        process.stop().await;
    }
}

#[tokio::test]
async fn fields_follow_the_rows_of_an_edited_table() {
    let user = User::new();
    let survey = Folder { user: &user, name: "survey" };
    survey.write("t.csv", "text\ngood\nbad\nfine\n");
    let arguments = ["open", "--no-browser", "--project", "survey", "--column=text", "--rows"];
    let _process = user.start(&arguments, "Ctrl-C").await;
    let rows = survey.texts().await.unwrap();
    let name = |at: usize| rows[at][0].as_str().unwrap();
    for (at, note) in ["--field=note=good", "--field=note=bad"].into_iter().enumerate() {
        survey.json(&["documents", "describe", name(at), note, "--room=survey"]).await.unwrap();
    }

    survey.write("t.csv", "text\ngood\nnew\nbad\nfine\n");
    until("the notes on their rows", TIMEOUT, async || {
        let rows = survey.texts().await?;
        let notes: Vec<_> = rows.as_array().unwrap().iter().map(|row| row[1]["note"].as_str()).collect();
        if notes == [Some("good"), None, Some("bad"), None] { Ok(()) } else { Err(rows.to_string()) }
    })
    .await;
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn a_project_equals_its_folder_after_random_edits_renames_deletions_and_restarts() {
    let number_in = |name, default| std::env::var(name).map_or(default, |number| number.parse().unwrap());
    let mut rng = Rng::from_u64(number_in("SEED", 1));
    let user = User::new();
    let folder = Folder { user: &user, name: "corpus" };
    folder.write("stays.txt", "anchor");
    let mut process = folder.open().await;

    for step in 1..=number_in("STEPS", 200) {
        let [file, other] =
            [(); 2].map(|()| format!("{}{}.txt", ["", "a/", "a/b/"][rng.below(3) as usize], rng.below(4)));
        match rng.below(10) {
            // Few texts, so that files often have equal content, or return to an earlier one.
            0..4 => folder.write(&file, &format!("word{} ", rng.below(6)).repeat(1 + rng.below(2) as usize)),
            4..7 => _ = fs::rename(folder.path(&file), folder.path(&other)),
            7..9 => _ = fs::remove_file(folder.path(&file)),
            _ => {
                process.kill();
                process = folder.open().await;
            }
        }
        // The pauses let changes and kills fall into every phase of a pass.
        tokio::time::sleep(Duration::from_millis(rng.below(2) * rng.below(1100))).await;
        if step % 20 == 0 {
            folder.see_local_word_list().await;
        }
    }
    folder.see_local_word_list().await;
}

#[tokio::test]
async fn a_deleted_row_and_a_deleted_table_stay_out_while_their_files_have_them() {
    let user = User::new();
    let folder = Folder { user: &user, name: "survey" };
    let table = "id,text\nP1,first\nP2,withdrawn\n";
    folder.write("a.csv", table);
    folder.write("b.csv", "id,text\nQ1,other\n");
    let mut project = folder.open_tables().await;
    let row = |id: &str| json!([id, { "id": id }]);
    folder.see_texts(json!([row("P1"), row("P2"), row("Q1")])).await;

    folder.json(&["documents", "rm", "id=P2", "b.csv", "--room", "survey"]).await.unwrap();
    folder.write("a.csv", &format!("{table}P3,third\n"));
    folder.see_texts(json!([row("P1"), row("P3")])).await;
    project.logged("that the table stays out", |line| line.find("so it stays out")).await;

    folder.write("a.csv", "id,text\nP1,first\nP2,rewritten\n");
    folder.see_texts(json!([row("P1"), row("P2")])).await;

    // The digests of a table's rows have gone with it, so the project asks.
    folder.write("b.csv", "id,text\nQ1,other\nQ2,more\n");
    project.logged("the question", |line| line.find("Should all its rows count again?")).await;
    assert_eq!(folder.texts().await.unwrap(), json!([row("P1"), row("P2")]));
    folder.answer("deleted_table", &["yes"]).await;
    folder.see_texts(json!([row("P1"), row("P2"), row("Q1"), row("Q2")])).await;
}

#[tokio::test]
async fn a_project_asks_whether_a_new_file_continues_a_missing_one() {
    let user = User::new();
    let essays = Folder { user: &user, name: "essays" };
    essays.write("draft.txt", "herring all winter");
    let mut project = essays.open().await;
    essays.mark("draft.txt", "A").await;
    assert!(project.stop().await.success());

    fs::remove_file(essays.path("draft.txt")).unwrap();
    essays.write("final.txt", "herring all winter, the end");
    essays.write("other.txt", "a vineyard needs rain before August, or nothing ripens");
    let mut project = essays.open().await;
    project.logged("the question", |line| line.find("draft.txt is gone").and(line.find("final.txt"))).await;
    assert_eq!(essays.texts().await.unwrap(), json!([["essays/final.txt", {}], ["essays/other.txt", {}]]));

    essays.answer("missing_file", &["yes", "--successor", "final.txt"]).await;
    essays.see_texts(json!([["essays/final.txt", {"mark": "A"}], ["essays/other.txt", {}]])).await;
    assert_eq!(essays.trash(&["ls"]).await.unwrap()["total"], 0);
}

/// An export with the rows `P1` and up, and how the room lists them if only the first is marked.
fn export(rows: u32) -> (String, Value) {
    let lines: String = (1..=rows).map(|row| format!("P{row},answer {row}\n")).collect();
    let mut listed: Vec<Value> =
        (1..=rows).map(|row| json!([format!("P{row}"), {"id": format!("P{row}")}])).collect();
    listed[0][1]["mark"] = json!("A");
    (format!("id,text\n{lines}"), listed.into())
}

#[tokio::test]
async fn a_second_export_counts_only_after_an_answer_and_then_has_the_typed_fields() {
    let user = User::new();
    let survey = Folder { user: &user, name: "survey" };
    survey.write("responses.csv", &export(5).0);
    let mut project = survey.open_tables().await;
    survey.mark("id=P1", "A").await;

    survey.write("responses (1).csv", &export(7).0);
    project.logged("the question", |line| line.find("Does it replace survey/responses.csv?")).await;
    let words = survey.json(&["words", "--room=survey"]).await.unwrap();
    assert_eq!(words["texts"], 5);
    assert!(words["warnings"].to_string().contains("responses (1).csv does not count yet"), "{words}");

    survey.answer("second_export", &["yes"]).await;
    survey.see_texts(export(7).1).await;
    project.logged("that the first export stays out", |line| line.find("so it stays out")).await;
    assert_eq!(survey.texts().await.unwrap(), export(7).1);
}

#[tokio::test]
async fn a_table_that_is_renamed_and_has_grown_keeps_its_typed_and_deleted_rows_without_a_question() {
    let user = User::new();
    let survey = Folder { user: &user, name: "survey" };
    survey.write("monday.csv", &format!("{}X,withdrawn\n", export(5).0));
    let mut project = survey.open_tables().await;
    survey.mark("id=P1", "A").await;
    survey.json(&["documents", "rm", "id=X", "--room=survey"]).await.unwrap();
    assert!(project.stop().await.success());

    fs::remove_file(survey.path("monday.csv")).unwrap();
    survey.write("friday.csv", &format!("{}X,withdrawn\n", export(8).0));
    let _project = survey.open_tables().await;
    assert_eq!(survey.texts().await.unwrap(), export(8).1);
    assert_eq!(survey.json(&["documents", "doubts", "--room=survey"]).await.unwrap()["total"], 0);
}

#[tokio::test]
async fn a_table_with_other_rows_gets_the_typed_fields_of_a_missing_one_only_by_an_answer() {
    let user = User::new();
    let survey = Folder { user: &user, name: "survey" };
    survey.write("stays.csv", "id,text\nS,anchor\n");
    survey.write("answers.csv", &export(2).0);
    let _project = survey.open_tables().await;
    survey.mark("id=P1", "A").await;

    let stays = json!(["S", {"id": "S"}]);
    fs::remove_file(survey.path("answers.csv")).unwrap();
    survey.see_texts(json!([stays])).await;
    survey.write("answers.csv", "id,text\nP1,answer 1\nQ,another\n");
    let other = json!(["Q", {"id": "Q"}]);
    survey.see_texts(json!([["P1", {"id": "P1"}], other, stays])).await;

    survey.answer("missing_file", &["yes"]).await;
    survey.see_texts(json!([["P1", {"id": "P1", "mark": "A"}], other, stays])).await;
}
