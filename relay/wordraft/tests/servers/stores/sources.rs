//! A release's project opens in full, with its tables, versions, trash and rounds of hand-ins, and work on it can continue.

use super::rooms::{link, start};
use super::{
    BACKUP, Question, ask, check_answers, has_all, questions_in, restored, text, unpacked, write_questions,
};
use base::ids::Hash;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use testkit::machine::{SECRET, token};
use testkit::{Answer, Http, Machine, Process, archive, wordraft_binary};

const FOLDER: &str = "letters";
/// A room follows only the folder at the path that it has recorded, so all tests have the project there.
const PROJECT: &str = "/tmp/wordraft-sample-project/letters";
const RECORDS: &str = "wordraft/projects";
const DOWNLOAD: &str = "letters.zip";
const DIARY: &str =
    "id,date,entry\nmon,2023-05-30,Fog over the harbour\ntue,17.06.2023,Rain and fog\nfri,2024-02-29,Snow\n";
const SURVEY: &str = "stars,answer\n1,Late again\n5,A calm crossing\n4,A calm crossing\n";
const INTERVIEW: &str =
    "Island voices\nMira: Why this island?\nJon: Herring.\nMira: And now?\nJon: I stay.\n";
const ALL_WORDS: [&str; 3] = ["count", "--documents=*", "--csv"];

/// What the test has to know besides the folder.
#[derive(Serialize, Deserialize)]
struct Notes {
    room: String,
    /// The first round is revealed, and the second is open.
    rounds: Vec<Round>,
}

#[derive(Serialize, Deserialize)]
struct Round {
    number: u32,
    token: String,
    seen_by_ana: Value,
}

impl Notes {
    fn read(data: &Path) -> Notes {
        serde_json::from_slice(&fs::read(data.join("notes.json")).unwrap()).unwrap()
    }
}

/// The project's room on a running relay.
struct Room<'a> {
    relay: &'a Machine,
    id: &'a str,
}

impl Room<'_> {
    fn link(&self) -> String {
        link(self.relay, self.id, SECRET)
    }

    fn http(&self, token: &str) -> Http {
        Http::with_token(&format!("http://{}/api/v1/rooms/{}", self.relay.address, self.id), token)
    }

    async fn run(&self, command: &[&str]) -> String {
        ask(&self.link(), &self.relay.program, command).await
    }

    async fn words_of(&self, selection: &str) -> Vec<String> {
        let table = self.run(&["words", "--order=word", "--csv", "--documents", selection]).await;
        table.lines().skip(1).map(|row| row.split(',').next().unwrap().to_owned()).collect()
    }

    /// Hands in the essay, if there is one. Returns what the pupil then sees.
    async fn visit(&self, round: &Round, pupil: &str, essay: Option<&'static str>) -> Value {
        let http = self.http(&round.token);
        let path = format!("rounds/{}/texts", round.number);
        let request = match essay {
            Some(essay) => http.request(Method::POST, &format!("{path}?title=Summer")).body(essay),
            None => http.request(Method::GET, &path),
        };
        let request =
            request.header("wordraft-client", pupil).header("wordraft-client-key", format!("{pupil:-<16}"));
        Answer::of(request).await.unwrap().ok().json()
    }

    /// Stores a file that is not in the project's folder.
    async fn add(&self, name: &str, content: &str, options: &[&str]) {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(name), content).unwrap();

        // A relative path gives each version the same source.
        let mut add = tokio::process::Command::new(&self.relay.program);
        add.args(["documents", "add", name, "--relay", &self.link()]).args(options);
        let output = add.current_dir(&folder).output().await.unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    async fn check(&self, release: &str, data: &Path) {
        check_answers(release, &self.link(), questions_in(data)).await;
        for round in Notes::read(data).rounds {
            let seen = self.visit(&round, "Ana", None).await;
            assert!(has_all(&seen, &round.seen_by_ana), "{release}: {seen}\n{}", round.seen_by_ana);
        }
    }
}

/// The empty folder at [`PROJECT`]. The lock keeps other runs of these tests out of it.
struct ProjectFolder {
    _lock: File,
}

impl ProjectFolder {
    fn take() -> ProjectFolder {
        let folder = Path::new(PROJECT);
        fs::create_dir_all(folder).unwrap();
        let lock = File::create(folder.with_extension("lock")).unwrap();
        lock.lock().unwrap();

        fs::remove_dir_all(folder).unwrap();
        fs::create_dir(folder).unwrap();
        ProjectFolder { _lock: lock }
    }
}

fn copy_files(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in from.read_dir().unwrap().map(Result::unwrap) {
        fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
}

/// Runs `open --project` until the room has caught up with the folder.
async fn update_project(relay: &Machine, data: &Path) {
    let mut open = Command::new(&relay.program);
    open.args(["open", "--no-browser", "--project", PROJECT, "--relay", &relay.link()]);
    open.env("XDG_DATA_HOME", data);

    let mut open = Process::start("open", open);
    open.logged("that it follows the folder", |line| line.find("Ctrl-C")).await;
    open.stop().await;
}

/// Renames the project's record, which is a `.json` in 0.4.0, and later a `.cache`.
fn move_record(data: &Path, name: &str) {
    let records = data.join(RECORDS);
    let mut files = records.read_dir().unwrap().map(|file| file.unwrap().path());
    let file = files.find(|file| file.extension().is_some_and(|ending| ending != "lock")).unwrap();
    fs::rename(&file, records.join(name).with_extension(file.extension().unwrap())).unwrap();
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux: the samples have a path in /tmp")]
async fn the_project_tables_versions_and_rounds_of_every_release_can_be_continued() {
    for (release, data) in unpacked("sources") {
        let data = data.path();
        let notes = Notes::read(data);
        let relay = start(&wordraft_binary(), data).await;
        let room = Room { relay: &relay, id: &notes.room };
        room.check(&release, data).await;

        let _project = ProjectFolder::take();
        let folder = Path::new(PROJECT);
        copy_files(&data.join(FOLDER), folder);

        // A release names a record after the folder's path and the relay's address, which differs in each test.
        let name = Hash::of(format!("http://{} {PROJECT}", relay.address).as_bytes()).to_string();
        move_record(data, &name[..32]);
        update_project(&relay, data).await;
        room.check(&release, data).await;

        // Each new version replaces the release's, and inherits its fields.
        fs::write(folder.join("ash.txt"), "rewritten").unwrap();
        update_project(&relay, data).await;
        assert_eq!(room.words_of("mark=A").await, ["rewritten"], "{release}");
        room.add("diary.csv", &DIARY.replace("Snow", "Hail"), &["--column=entry", "--rows", "--replace"])
            .await;
        assert_eq!(room.words_of("mood=cold").await, ["hail"], "{release}");
        room.visit(&notes.rounds[1], "Ana", Some("corrected")).await;
        assert_eq!(room.words_of("author=Ana & round=Week 2").await, ["corrected"], "{release}");

        // The fields of a deleted file return from the trash with it.
        fs::write(folder.join("cedar.txt"), "Dear Cedar").unwrap();
        update_project(&relay, data).await;
        assert_eq!(room.words_of("mark=C").await, ["cedar", "dear"], "{release}");
    }
}

#[tokio::test]
async fn the_backup_and_the_download_of_every_releases_project_are_restored_whole() {
    let program = wordraft_binary();
    for (release, data) in unpacked("sources") {
        let data = data.path();
        let restored = restored(&data.join(BACKUP)).await;
        let relay = start(&program, restored.path()).await;
        let room = Room { relay: &relay, id: &Notes::read(data).room };
        room.check(&release, data).await;

        ask(&relay.link(), &program, &["documents", "add", text(&data.join(DOWNLOAD))]).await;
        assert_eq!(ask(&relay.link(), &program, &ALL_WORDS).await, room.run(&ALL_WORDS).await, "{release}");
    }
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let program = archive::released_program();
    let home = tempfile::tempdir().unwrap();
    let data = home.path();
    let mut relay = start(&program, data).await;

    let _project = ProjectFolder::take();
    let id = add_project(&relay, data).await;
    let room = Room { relay: &relay, id: &id };
    add_tables_and_versions(&room).await;
    room.add("interview.txt", INTERVIEW, &[]).await;
    let rounds = add_rounds(&room).await;
    let questions = questions_about(&room).await;

    ask(&relay.link(), &program, &["rooms", "download", &id, text(&data.join(DOWNLOAD))]).await;
    ask(&relay.link(), &program, &["backup", text(&data.join(BACKUP))]).await;
    relay.process().stop().await;

    copy_files(Path::new(PROJECT), &data.join(FOLDER));
    move_record(data, "record");
    fs::write(data.join("notes.json"), serde_json::to_vec_pretty(&Notes { room: id, rounds }).unwrap())
        .unwrap();
    write_questions(data, &questions);
    archive::pack(data, &archive::new_store("sources"));
}

/// One file is edited, one renamed and one deleted, each with a typed field. Returns the room's id.
async fn add_project(relay: &Machine, data: &Path) -> String {
    let folder = Path::new(PROJECT);
    fs::write(folder.join("ash.txt"), "Dear Ash, the ferry is late").unwrap();
    fs::write(folder.join("birch.md"), "# Spring\n\nBuds\n\n# Autumn\n\nLeaves โรงเรียนของเรา\n").unwrap();
    fs::write(folder.join("cedar.txt"), "Dear Cedar").unwrap();
    update_project(relay, data).await;

    let listed = ask(&relay.link(), &relay.program, &["rooms", "ls", "--json"]).await;
    let listed: Value = serde_json::from_str(&listed).unwrap();
    let listed = listed["rooms"].as_array().unwrap().iter().find(|room| room["name"] == FOLDER).unwrap();
    let room = Room { relay, id: listed["room"].as_str().unwrap() };
    // With the default of 30 days, the sample's trash would soon be erased when it is opened.
    room.run(&["trash", "keep", &catalogue::TRASH_DAYS_MAX.to_string()]).await;
    for (name, field) in [("ash.txt", "mark=A"), ("birch.md", "mark=B"), ("cedar.txt", "mark=C")] {
        room.run(&["documents", "describe", name, "--field", field]).await;
    }

    fs::write(folder.join("ash.txt"), "Dear Ash, the ferry has come").unwrap();
    fs::rename(folder.join("birch.md"), folder.join("Zoë.md")).unwrap();
    fs::remove_file(folder.join("cedar.txt")).unwrap();
    update_project(relay, data).await;
    room.id.to_owned()
}

/// A table with named rows in two versions, two with numbered rows and equal answers, a replaced text, and a copy.
async fn add_tables_and_versions(room: &Room<'_>) {
    room.add("diary.csv", DIARY, &["--column=entry", "--rows"]).await;
    room.run(&["documents", "describe", "date=2024-02-29", "--field", "mood=cold"]).await;
    room.add("diary.csv", &DIARY.replace("Snow", "Sleet"), &["--column=entry", "--rows", "--replace"]).await;
    for name in ["spring.csv", "autumn.csv"] {
        room.add(name, SURVEY, &["--column=answer", "--rows"]).await;
    }
    room.run(&["documents", "rm", "stars=1"]).await;

    room.add("draft.txt", "a first draft", &["--field=stage=draft"]).await;
    room.add("draft.txt", "a second draft", &["--replace"]).await;
    for _ in 0..2 {
        room.add("twice.txt", "stored twice", &[]).await;
    }
}

async fn add_rounds(room: &Room<'_>) -> Vec<Round> {
    let teacher = room.http(&token(SECRET));
    let mut rounds = Vec::new();
    for number in [1, 2] {
        let opened = teacher.post_json("rounds", &json!({"name": format!("Week {number}")})).await;
        let token = opened.unwrap().ok().json()["token"].as_str().unwrap().to_owned();
        let mut round = Round { number, token, seen_by_ana: Value::Null };
        for (pupil, essay) in
            [("Ana", "We swam in the see"), ("Ben", "I read"), ("Ana", "We swam in the sea")]
        {
            room.visit(&round, pupil, Some(essay)).await;
        }

        if number == 1 {
            let reveal = teacher.request(Method::PATCH, "rounds/1").json(&json!({"state": "revealed"}));
            Answer::of(reveal).await.unwrap().ok();
        }
        round.seen_by_ana = room.visit(&round, "Ana", None).await;
        rounds.push(round);
    }
    rounds
}

async fn questions_about(room: &Room<'_>) -> Vec<Question> {
    let mut questions = Question::ask_for_texts(&room.link(), &room.relay.program).await;
    let commands = [
        &["words", "--limit=1000", "--csv"][..],
        &["words", "--documents", "date<=2023-06", "--csv"],
        &["trend", "fog", "--by", "date:quarter", "--csv"],
        &["frequencies", "calm", "--documents", "stars>0", "--by", "stars", "--csv"],
        &["parts", "--parts=chapters", "--documents", "mark=B", "--csv"],
        &["documents", "get", "interview.txt", "--labels"],
        &["trash", "ls", "--json"],
    ];
    questions.extend(Question::ask_all(&room.link(), &room.relay.program, &commands).await);
    questions
}
