//! The rooms that a release has kept open in full: from its folder, from its backup, and from a room's download.

use super::{BACKUP, Question, ask, check_answers, questions_in, restored, text, unpacked, write_questions};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fs;
use std::path::Path;
use testkit::machine::{SECRET, token};
use testkit::{Http, Machine, archive, wordraft_binary};

const DOWNLOAD: &str = "class.zip";
const WORD_LIST: &str = "[wordraft word list] names";
const ESSAYS: [(&str, &str); 2] =
    [("Iñaki", "Mi verano fue largo. #mar 👍🏽"), ("Zoë", "El mar fue azul, y el verano corto.")];

/// What the test has to know besides the folder.
#[derive(Serialize, Deserialize)]
struct Notes {
    room: String,
    deleted_room: String,
    /// The tokens of links to the room.
    to_manage: String,
    to_read: String,
}

impl Notes {
    fn read(data: &Path) -> Notes {
        serde_json::from_slice(&fs::read(data.join("notes.json")).unwrap()).unwrap()
    }
}

pub async fn start(program: &Path, data: &Path) -> Machine {
    let mut relay = Machine::local_in(data);
    relay.program = program.to_owned();
    relay.start_alone();
    relay.cluster().see_voters(1).await;
    relay
}

pub fn link(relay: &Machine, room: &str, pass: &str) -> String {
    format!("http://{}/r/{room}#{pass}", relay.address)
}

async fn check_rooms(release: &str, relay: &Machine, data: &Path) {
    let notes = Notes::read(data);
    check_answers(release, &link(relay, &notes.room, &notes.to_manage), questions_in(data)).await;

    let listed = ask(&relay.link(), &wordraft_binary(), &["rooms", "ls", "--json"]).await;
    let listed: Value = serde_json::from_str(&listed).unwrap();
    let mut names: Vec<_> =
        listed["rooms"].as_array().unwrap().iter().filter_map(|room| room["name"].as_str()).collect();
    names.sort();
    assert_eq!(names, ["Español 7b", "empty"], "{release}");

    let reader =
        Http::with_token(&format!("http://{}/api/v1/rooms/{}", relay.address, notes.room), &notes.to_read);
    assert_eq!(reader.get("find?phrase=verano").await.unwrap().ok().json()["hits"], 2, "{release}");
    assert_eq!(reader.post("documents", "no").await.unwrap().status, 403, "{release}");
}

#[tokio::test]
async fn the_kept_rooms_of_every_release_open_whole() {
    for (release, data) in unpacked("rooms") {
        let relay = start(&wordraft_binary(), data.path()).await;
        check_rooms(&release, &relay, data.path()).await;

        let rooms = Http::with_token(&format!("http://{}/api/v1/rooms", relay.address), &token(SECRET));
        let deleted = rooms.get(&format!("{}/documents", Notes::read(data.path()).deleted_room)).await;
        assert_eq!(deleted.unwrap().json()["error"]["code"], "room_deleted", "{release}");
    }
}

#[tokio::test]
async fn the_backup_and_the_download_of_every_releases_rooms_are_restored_whole() {
    let program = wordraft_binary();
    for (release, data) in unpacked("rooms") {
        let restored = restored(&data.path().join(BACKUP)).await;
        let relay = start(&program, restored.path()).await;
        check_rooms(&release, &relay, data.path()).await;

        ask(&relay.link(), &program, &["documents", "add", text(&data.path().join(DOWNLOAD))]).await;
        for (author, essay) in ESSAYS {
            for which in [format!("author={author}"), format!("Essay of {author}")] {
                assert_eq!(
                    ask(&relay.link(), &program, &["documents", "get", &which]).await,
                    essay,
                    "{release}"
                );
            }
        }
    }
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let program = archive::released_program();
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut relay = start(&program, data).await;
    let operate = async |command: &[&str]| ask(&relay.link(), &program, command).await;
    let create = async |name| {
        let created: Value =
            serde_json::from_str(&operate(&["rooms", "create", name, "--json"]).await).unwrap();
        created["room"].as_str().unwrap().to_owned()
    };

    let room = create("Español 7b").await;
    create("empty").await;
    let deleted_room = create("deleted").await;
    operate(&["rooms", "rm", &deleted_room, "--yes"]).await;
    operate(&["rooms", "code", &room]).await;

    let in_room = link(&relay, &room, SECRET);
    let questions = fill(&in_room, &program).await;
    let token_of = |link: String| link.trim().split_once('#').unwrap().1.to_owned();
    let to_manage = token_of(operate(&["rooms", "link", &room]).await);
    let to_read = token_of(ask(&in_room, &program, &["link", "--read"]).await);
    operate(&["rooms", "download", &room, text(&data.join(DOWNLOAD))]).await;
    operate(&["backup", text(&data.join(BACKUP))]).await;
    relay.process().stop().await;

    let notes = Notes { room, deleted_room, to_manage, to_read };
    fs::write(data.join("notes.json"), serde_json::to_vec_pretty(&notes).unwrap()).unwrap();
    write_questions(data, &questions);
    archive::pack(data, &archive::new_store("rooms"));
}

/// Stores essays, a word list, a result and a key. Returns the questions that read them back.
async fn fill(link: &str, program: &Path) -> Vec<Question> {
    let run = async |command: &[&str]| ask(link, program, command).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    for (author, essay) in ESSAYS {
        fs::write(&file, essay).unwrap();
        let name = format!("Essay of {author}");
        run(&[
            "documents",
            "add",
            text(file.path()),
            "--name",
            &name,
            "--field",
            &format!("author={author}"),
        ])
        .await;
    }
    fs::write(&file, "verano\n").unwrap();
    run(&["documents", "add", text(file.path()), "--name", WORD_LIST]).await;
    run(&["kv", "put", "week", "12"]).await;
    let report = run(&["count", "--documents", "author=Iñaki", "--mode", "words,social", "--json"]).await;
    let report: Value = serde_json::from_str(&report).unwrap();

    let commands = [
        &["documents", "ls", "--json"][..],
        &["documents", "get", "author=Iñaki"],
        &["documents", "get", "author=Zoë"],
        &["documents", "get", WORD_LIST],
        &["jobs", "words", report["job"].as_str().unwrap(), "--csv"],
        &["kv", "get", "week"],
    ];
    Question::ask_all(link, program, &commands).await
}
