//! Files as people have them: read to the same words on the command line, over HTTP, and on the cluster.

use crate::everyday::{self, PAGE, PICTURE, RUSSIAN, in_windows_1251};
use serde_json::{Value, json};
use testkit::archive::{tar, xz};
use testkit::{TestRelay, wordraft};

fn words(report: &Value) -> Vec<(String, u64)> {
    let top = report["top"].as_array().expect("a report");
    let word = |word: &Value| (word["word"].as_str().unwrap().to_owned(), word["count"].as_u64().unwrap());
    let mut words: Vec<(String, u64)> = top.iter().map(word).collect();
    words.sort();
    words
}

#[tokio::test]
async fn a_folder_of_files_has_the_same_words_everywhere() {
    let folder = tempfile::tempdir().unwrap();
    everyday::write(folder.path());

    let path = folder.path().to_str().unwrap();
    let local = wordraft(&["count", "--local", "--json", "--top", "100", path], b"").await;
    assert_eq!(local.code, Some(1), "a file is left out");
    assert!(local.stderr.contains("picture.png cannot be read: it is a picture"), "{}", local.stderr);
    assert!(local.stderr.contains("was read as windows-1251, which is a guess"), "{}", local.stderr);
    let report: Value = serde_json::from_slice(&local.stdout).unwrap();
    let names: Vec<&str> =
        report["per_document"].as_array().unwrap().iter().map(|one| one["name"].as_str().unwrap()).collect();
    assert_eq!(names.len(), 4, "{names:?}");
    let found = words(&report);
    for (word, count) in [("bakery's", 2), ("bread", 2), ("тёплый", 1), ("archive", 1)] {
        assert!(found.contains(&(word.to_owned(), count)), "{word}: {found:?}");
    }
    assert!(!found.iter().any(|(word, _)| word == "hidden"));

    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let cluster = wordraft(&["count", "--relay", &link, "--json", "--top", "100", path], b"").await;
    assert_eq!(cluster.code, Some(1), "{}", cluster.stderr);
    assert!(cluster.stderr.contains("picture.png cannot be read: it is a picture"), "{}", cluster.stderr);
    assert_eq!(words(&serde_json::from_slice(&cluster.stdout).unwrap()), found);
}

#[tokio::test]
async fn characters_are_the_same_locally_and_on_the_cluster() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("unix.txt"), "Café au lait,\nto\u{a0}go\n").unwrap();
    std::fs::write(folder.path().join("windows.txt"), "\u{feff}Café au lait,\r\nto\u{a0}go\r\n").unwrap();
    let relay = TestRelay::start(1).await;
    let (path, link) = (folder.path().to_str().unwrap(), relay.link());
    for place in [&["--local"][..], &["--relay", &link]] {
        let count =
            async |options: &[&str]| wordraft(&[&["count", path][..], place, options].concat(), b"").await;
        let report: Value = serde_json::from_slice(&count(&["--json"]).await.stdout).unwrap();
        assert_eq!(report["characters"], json!({"with_spaces": 36, "without_spaces": 30}), "{place:?}");
        for text in 0..2 {
            assert_eq!(
                report["per_document"][text]["characters"],
                json!({"with_spaces": 18, "without_spaces": 15})
            );
        }
        assert!(count(&[]).await.output().contains("30  without spaces"));
        assert!(!count(&["--mode", "ascii"]).await.output().contains("characters  "));
    }
}

#[tokio::test]
async fn a_table_leaves_in_the_form_that_its_name_asks_for() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let text = path("text.txt");
    std::fs::write(&text, "=1+1 007 TRUE café, =1+1\n").unwrap();
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    for place in [&["--local"][..], &["--relay", &link]] {
        let write = async |name: &str| {
            let options = ["count", &text, "--mode", "whitespace", "--output", &path(name)];
            let written = wordraft(&[&options[..], place].concat(), b"").await;
            assert!(written.output().contains("different"), "the report comes too");
            std::fs::read(path(name)).unwrap()
        };
        let json: Value = serde_json::from_slice(&write("table.json").await).unwrap();
        let expected = [("007", 1), ("=1+1", 2), ("café,", 1), ("true", 1)];
        assert_eq!(words(&json), expected.map(|(word, count)| (word.to_owned(), count)));
        let csv = String::from_utf8(write("table.csv").await).unwrap();
        let rows = [
            "word,count,per million",
            "'=1+1,2,400000",
            "007,1,200000",
            "\"café,\",1,200000",
            "true,1,200000",
        ];
        assert_eq!(csv, format!("\u{feff}{}\r\n", rows.join("\r\n")));
        write("table.xlsx").await;
        let read =
            wordraft(&["count", "--local", "--json", "--mode", "whitespace", &path("table.xlsx")], b"")
                .await
                .json();
        assert!(words(&read).contains(&("=1+1".to_owned(), 1)), "{read}");
    }
    let table = path("table.csv");
    let column = wordraft(&["count", "--local", "--json", "--column", "word", &table], b"").await.json();
    assert_eq!(column["unique"], 4, "{column}");
    let missing = wordraft(&["count", "--local", "--column", "name", &table], b"").await;
    assert!(missing.stderr.contains("no column \"name\"; its columns are word, count"), "{}", missing.stderr);
    let refused = wordraft(&["count", "--local", &text, "--output", &path("table.doc")], b"").await;
    assert_eq!(refused.code, Some(2));
    assert!(refused.stderr.contains(".xlsx, .csv or .json"), "{}", refused.stderr);
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 4, "nothing is left behind");
}

#[tokio::test]
async fn a_body_is_read_by_its_kind_unless_it_is_marked_plain() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let post = async |path: &str, body: &[u8]| room.post(path, body.to_vec()).await.unwrap();

    let page = post("documents?name=page.html", PAGE.as_bytes()).await.ok().json();
    assert_eq!(page["kind"], "web page");
    let text = room.get(&format!("documents/{}/content", page["id"].as_str().unwrap())).await.unwrap().text();
    assert_eq!(text.trim(), "The bakery’s bread");

    let russian = in_windows_1251(RUSSIAN);
    let guessed = post("documents?name=russian.txt", &russian).await.ok().json();
    assert_eq!((&guessed["encoding"], &guessed["encoding_guessed"]), (&json!("windows-1251"), &json!(true)));
    let named = post("documents?encoding=windows-1251", &russian).await.ok().json();
    assert_eq!((&named["bytes"], &named["encoding_guessed"]), (&guessed["bytes"], &Value::Null));
    let raw = post("documents?as=plain", &russian).await.ok().json();
    assert_eq!(raw["bytes"], russian.len());

    let refused = post("documents?name=picture.png", PICTURE).await;
    assert_eq!((refused.status, &refused.json()["error"]["code"]), (415, &json!("unreadable_file")));
    for wrong in ["documents?encoding=klingon", "documents?as=poem", "documents?as=plain&encoding=utf-8"] {
        assert_eq!(post(wrong, b"text").await.status, 400, "{wrong}");
    }
    let report = post("count", PAGE.as_bytes()).await.ok().json();
    assert_eq!((&report["total"], &report["mode"]), (&json!(3), &json!("words")));

    let archive = xz(&tar(&[("page.html", PAGE.as_bytes()), ("picture.png", PICTURE)]));
    let report = post("count", &archive).await.ok().json();
    assert_eq!((&report["total"], report["refused"].as_array().map(Vec::len)), (&json!(3), Some(1)));
    assert!(report["refused"][0]["name"].as_str().unwrap().ends_with("picture.png"), "{report}");
}

/// Letters, poems, answers: what differs from row to row can be asked for.
#[tokio::test]
async fn each_row_of_a_table_may_be_a_text_of_its_own() {
    let folder = tempfile::tempdir().unwrap();
    let table = folder.path().join("letters.csv");
    let row =
        |number: usize| format!("{},\"Dear aunt,\nthe ship\",{}\n", 1900 + number % 3, "x".repeat(number));
    let rows: String = (0..300).map(row).collect();
    std::fs::write(&table, format!("year,letter,remark\n{rows}")).unwrap();
    let relay = TestRelay::start(3).await;
    let link = relay.link();
    let add = ["documents", "add", table.to_str().unwrap(), "--column", "letter", "--rows", "--relay", &link];
    let added = wordraft(&add, b"").await;
    assert_eq!(added.code, Some(0), "{}", added.stderr);
    assert_eq!(
        added.stdout.iter().filter(|byte| **byte == b'\n').count(),
        1,
        "the table stands for its rows"
    );
    let note =
        added.stderr.lines().find(|line| line.contains("left out of the fields: 43 values of \"remark\""));
    assert!(note.is_some_and(|note| note.contains("letters.csv")), "{}", added.stderr);
    let by_year = ["dispersion", "ship", "--by", "year", "--relay", &link];
    let by_year = String::from_utf8(wordraft(&by_year, b"").await.stdout).unwrap();
    assert!(by_year.contains("1902     100    400   100      250,000"), "{by_year}");

    let room = relay.room();
    let post = async |path: &str, body: &str| room.post(path, body.to_owned()).await.unwrap();
    let poems = "title;text;poet\nThe Tyger;burning bright;Blake\n;no title;\n";
    let added = post("documents?name=poems.csv&column=text&rows=true", poems).await.ok().json();
    assert_eq!((&added["name"], &added["rows"]), (&json!("poems.csv"), &json!(2)));
    let rows_of = async |table: &str| {
        room.get(&format!("rows?documents={table}")).await.unwrap().ok().json()["documents"].take()
    };
    let texts = rows_of("poems.csv").await;
    assert_eq!((&texts[1]["name"], &texts[1]["fields"]["poet"]), (&json!("The Tyger"), &json!("Blake")));
    assert_eq!(texts[0]["name"], "poems.csv, row 3");
    let wide = |columns: usize| {
        let cells: String = (0..columns).map(|column| format!(",c{column}")).collect();
        format!("text{cells}\nword{cells}\n")
    };
    let path = "documents?name=wide.csv&column=text&rows=true";
    assert_eq!(post(path, &wide(257)).await.status, 413);
    post(path, &wide(256)).await.ok();
    let widest = rows_of("wide.csv").await[0].take();
    assert_eq!(widest["fields"].as_object().map(|fields| fields.len()), Some(256));
    for (wrong, status) in [("rows=true", 400), ("rows=true&column=verse", 415)] {
        assert_eq!(post(&format!("documents?name=poems.csv&{wrong}"), poems).await.status, status, "{wrong}");
    }
}

#[tokio::test]
async fn a_survey_is_selected_by_its_questions_and_warns_once() {
    let folder = tempfile::tempdir().unwrap();
    let table = folder.path().join("survey.csv");
    let rows = b"5,the caf\xE9 was tr\xE8s calm\n1,the caf\xE9 was ferm\xE9\n".repeat(20);
    std::fs::write(&table, [&b"\"Food & drink (1=bad, 5=good)\",text\n"[..], &rows].concat()).unwrap();
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let file = [table.to_str().unwrap(), "--column", "text", "--rows"];

    let added = wordraft(&[&["documents", "add", "--relay", &link][..], &file].concat(), b"").await;
    let guesses: Vec<&str> = added.stderr.lines().filter(|line| line.contains("is a guess")).collect();
    assert!(matches!(guesses[..], [guess] if guess.contains("survey.csv")), "{}", added.stderr);

    let count = ["count", "--json", "--documents", "\"Food & drink (1=bad, 5=good)\">=3"];
    for place in [[&["--local"][..], &file].concat(), vec!["--relay", &link]] {
        assert_eq!(wordraft(&[&count[..], &place].concat(), b"").await.json()["total"], 100, "{place:?}");
    }
}

#[tokio::test]
async fn cells_of_a_table_are_words_of_their_own() {
    let (folder, relay) = (tempfile::tempdir().unwrap(), TestRelay::start(1).await);
    let (table, link) = (folder.path().join("table.csv"), relay.link());
    std::fs::write(&table, "id,year,text\n1,1990,\"1,000 ships\"\n").unwrap();
    for place in [&["--local"][..], &["--relay", &link]] {
        let count = ["count", "--json", table.to_str().unwrap()];
        let found = words(&wordraft(&[&count, place].concat(), b"").await.json());
        let expected = ["1", "1,000", "1990", "id", "ships", "text", "year"];
        assert_eq!(found, expected.map(|word| (word.to_owned(), 1)), "{place:?}");
    }
}
