//! Surveys, chats and tables of fields, on the command line and over HTTP.

use serde_json::{Value, json};
use tempfile::TempDir;
use testkit::{TestRelay, wordraft};

const SURVEY: &str =
    "Nr;rating;Was it good, or not?\r\n1;1;Late, and not clean\r\n2;5;A calm crossing\r\n3;1;late again\r\n";
const QUESTION: &str = "Was it good, or not?";

fn write(folder: &TempDir, name: &str, content: &str) -> String {
    let path = folder.path().join(name);
    std::fs::write(&path, content).unwrap();
    path.to_str().unwrap().to_owned()
}

#[tokio::test]
async fn the_preview_is_the_same_on_the_command_line_and_over_http() {
    let folder = tempfile::tempdir().unwrap();
    let survey = write(&folder, "survey.csv", SURVEY);
    let shown = wordraft(&["preview", &survey], b"").await.output();
    assert!(shown.contains("3 records") && shown.contains("A calm crossing"), "{shown}");
    assert!(shown.ends_with(&format!("--column '{QUESTION}'\n")), "{shown}");

    let local = wordraft(&["preview", "--json", "--records", "1", &survey], b"").await.json();
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let served = room.post("preview?name=survey.csv&records=1", SURVEY).await.unwrap().ok().json();
    let tables = &served["texts"][0]["tables"];
    assert_eq!(tables, &local["files"][0]["texts"][0]["tables"]);
    assert_eq!(tables[0]["rows"], json!([["1", "1", "Late, and not clean"]]));
    assert_eq!(room.get("documents").await.unwrap().json()["documents"], json!([]));
    assert_eq!(room.post("preview?name=survey.csv&column=answer", SURVEY).await.unwrap().status, 415);
}

#[tokio::test]
async fn rows_are_grouped_by_a_column_with_and_without_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let (survey, relay) = (write(&folder, "survey.csv", SURVEY), TestRelay::start(1).await);
    let question = [
        "frequencies",
        "late",
        "--json",
        "--by",
        "rating",
        "--column",
        QUESTION,
        "--rows",
        "--files",
        &survey,
    ];
    for place in [&["--local"][..], &["--relay", &relay.link()]] {
        let table = wordraft(&[&question[..], place].concat(), b"").await.json();
        assert_eq!(table["rows"][0]["hits"], json!([2, 0]), "{place:?}: {table}");
    }
}

#[tokio::test]
async fn an_option_that_a_file_cannot_use_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    let (letter, relay) = (write(&folder, "letter.txt", "Dear Mira\n"), TestRelay::start(1).await);
    for place in [&["--local"][..], &["--relay", &relay.link()]] {
        let options = ["count", "--json", "--column", "answer", "--sheet", "2", &letter];
        let counted = wordraft(&[&options[..], place].concat(), b"").await;
        for note in ["no column \"answer\"", "no sheets"] {
            assert!(counted.stderr.contains(note), "{place:?}: {}", counted.stderr);
        }
        assert_eq!(counted.json()["total"], 2);
    }
}

#[tokio::test]
async fn a_chat_has_the_same_emoji_and_hashtags_on_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let chat = "13/04/2026, 09:12 - Mira: #Ferry 👍🏽\n13/04/2026, 09:13 - Tom: <Media omitted>\n13/04/2026, 09:14 - Tom: 👍🏽\n";
    let (chat, relay) = (write(&folder, "chat.txt", chat), TestRelay::start(1).await);
    relay.cluster().see_final_level().await;
    for place in [&["--local"][..], &["--relay", &relay.link()]] {
        let options = ["count", "--csv", "--column", "message", "--mode", "words,social", &chat];
        let table = wordraft(&[&options[..], place].concat(), b"").await.output();
        assert_eq!(table, "word,count\n👍🏽,2\n#ferry,1\n", "{place:?}");
    }
}

#[tokio::test]
async fn a_table_of_fields_is_found_below_titles_and_under_any_header() {
    let (folder, relay) = (tempfile::tempdir().unwrap(), TestRelay::start(1).await);
    let (room, link) = (relay.room(), relay.link());
    for name in ["novels/emma.txt", "dubliners.txt"] {
        room.post(&format!("documents?name={name}&keep=true"), name).await.unwrap().ok();
    }
    let describe = async |table: &str| {
        let path = write(&folder, "fields.csv", table);
        wordraft(&["documents", "describe", "--relay", &link, "--table", &path], b"").await
    };
    let tables = [
        "text,author,year\nemma.txt,Austen,YEAR\ndubliners.txt,,1914\n",
        "year;Name;author\r\nYEAR;emma.txt;Austen\r\n\r\n1914;dubliners.txt\r\n",
        "file\tauthor\tyear\t\nemma.txt\tAusten\tYEAR\t\n\t\t\ndubliners.txt\t\t1914\t\n",
        "Our corpus,,\nauthor,Datei,year\n,Dubliners,1914.0\nAusten,emma,YEAR.0\n",
    ];
    for (table, year) in tables.into_iter().zip(1815..) {
        describe(&table.replace("YEAR", &year.to_string())).await.output();
        let list = room.get("documents").await.unwrap().json();
        let fields = |name: &str| -> Value {
            list["documents"].as_array().unwrap().iter().find(|text| text["name"] == name).unwrap()["fields"]
                .clone()
        };
        assert_eq!(
            fields("novels/emma.txt"),
            json!({"author": "Austen", "year": year.to_string()}),
            "{table}"
        );
        assert_eq!(fields("dubliners.txt"), json!({"year": "1914"}), "{table}");
    }
    let refused = describe("author,year\nAusten,1815\n").await;
    assert!(
        refused.code == Some(2) && refused.stderr.contains("no column with the names"),
        "{}",
        refused.stderr
    );
}
