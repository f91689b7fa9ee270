//! Folders as people keep them, and the records, fields and order of their texts: the same locally and on a cluster.

use serde_json::Value;
use tempfile::TempDir;
use testkit::{TestRelay, os, wordraft};

struct Folder {
    files: TempDir,
    relay: TestRelay,
}

impl Folder {
    async fn with(contents: &[(&[u8], &str)]) -> Folder {
        let (files, relay) = (tempfile::tempdir().unwrap(), TestRelay::start(1).await);
        for (name, content) in contents {
            let path = files.path().join(os::file_name(name));
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        Folder { files, relay }
    }

    /// Runs a command in both places, and checks one member of each row, and a part of standard error.
    async fn check(&self, command: &[&str], [rows, member]: [&str; 2], expected: &[&str], warning: &str) {
        let (path, link) = (self.files.path().to_str().unwrap(), self.relay.link());
        for place in [&["--local"][..], &["--relay", &link]] {
            let ran = wordraft(&[command, &[path, "--json"], place].concat(), b"").await;
            assert_eq!(column(&ran.json()[rows], member), expected, "{command:?} {place:?}");
            assert!(ran.stderr.contains(warning), "{command:?} {place:?}: {}", ran.stderr);
        }
    }
}

fn column<'a>(rows: &'a Value, member: &str) -> Vec<&'a str> {
    rows.as_array().expect("rows").iter().map(|row| row[member].as_str().unwrap_or_default()).collect()
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux: file names that are not UTF-8")]
async fn only_the_texts_of_a_folder_are_counted_whatever_their_names() {
    let folder = Folder::with(&[
        (b"le caf\xe9 du matin.txt", "coffee"),
        (b"Bread.html", "<p>bread"),
        (b"Bread_files/frame.html", "<p>advertisement"),
        (b"Bread_files/main.js.download", "function"),
        (b"Bread_files/style.css", "colour"),
        (b"desktop.ini", "icon"),
        (b"~$letter.docx", "owner"),
        (b"rule.txt", "-----"),
    ])
    .await;
    folder.check(&["count"], ["top", "word"], &["bread", "coffee"], "and 1 more were skipped").await;
    let names = ["Bread.html", "le café du matin.txt", "rule.txt"];
    folder.check(&["count"], ["per_document", "name"], &names, "rule.txt: no words").await;
}

#[tokio::test]
async fn no_phrase_window_or_hit_crosses_into_the_next_cell() {
    let folder = Folder::with(&[(b"survey.csv", "food,welcome\ntoo cold,very warm\ntoo salty,fine\n")]).await;
    folder
        .check(&["ngrams", "--length", "2"], ["top", "word"], &["too cold", "too salty", "very warm"], "")
        .await;
    folder.check(&["collocates", "cold", "--min", "1"], ["collocates", "word"], &["too"], "").await;
    folder.check(&["find", "cold too", "--column", "1"], ["lines", "match"], &[], "").await;
    folder.check(&["find", "too cold?"], ["lines", "match"], &[], "? stands for one letter").await;
}

#[tokio::test]
async fn names_give_fields_and_lists_are_in_alphabetical_order() {
    let folder = Folder::with(&[
        (b"Zola 1885.txt", "la zone"),
        ("Émile 1762.txt".as_bytes(), "la _école_"),
        (b"Alcuin 800.txt", "la Fin-de-siècle"),
        (b"notes.txt", "la"),
    ])
    .await;
    let by = |field| ["dispersion", "la", "--fields", "author year", "--by", field];
    folder
        .check(
            &by("year"),
            ["groups", "value"],
            &["800", "1762", "1885", ""],
            "notes.txt: its name does not match",
        )
        .await;
    folder.check(&by("author"), ["groups", "value"], &["Alcuin", "Émile", "Zola", ""], "").await;
    folder
        .check(
            &["words", "--mode", "words,hyphens,case"],
            ["words", "word"],
            &["la", "école", "Fin-de-siècle", "zone"],
            "",
        )
        .await;

    let (path, link) = (folder.files.path().to_str().unwrap(), folder.relay.link());
    let run = async |command: &[&str]| {
        wordraft(&[command, &["--json", "--relay", &link]].concat(), b"").await.json()
    };
    run(&["documents", "add", path, "--fields", "writer year"]).await;
    run(&["documents", "describe", "writer=Émile", "--field", "year=c. 1762"]).await;
    let early = run(&["words", "--order", "word", "--documents", "year>1000 & year<1800"]).await;
    assert_eq!(column(&early["words"], "word"), ["école", "la"]);
}

#[tokio::test]
async fn unknown_markup_is_counted_with_a_note() {
    let folder = Folder::with(&[(b"guide.rst", ".. note:: bread")]).await;
    folder.check(&["count"], ["top", "word"], &["bread", "note"], "reStructuredText").await;
}
