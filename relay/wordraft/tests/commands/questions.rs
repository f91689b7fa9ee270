//! `wordraft words`, `find`, `collocates`, `dispersion` and `variety`: files here and texts on a cluster give the same answers.

use serde_json::{Value, json};
use std::path::Path;
use testkit::{Finished, TestRelay, wordraft};

/// Texts of 1,000, 2,000, 3,000 and 4,000 words.
fn write_texts(folder: &Path) {
    for (name, words, hits) in [("a", 1000, 5), ("b", 2000, 5), ("c", 3000, 10), ("d", 4000, 0)] {
        let text = "The deep\nsea, say people. ".repeat(hits) + &"word ".repeat(words - 5 * hits);
        std::fs::write(folder.join(format!("{name}.txt")), text).unwrap();
    }
}

/// What differs where the texts are: ids.
fn without_documents(mut answer: Value) -> Value {
    for list in ["lines", "texts"] {
        for entry in answer.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            entry.as_object_mut().unwrap().remove("document");
        }
    }
    answer
}

#[tokio::test]
async fn files_and_stored_texts_give_the_same_answers() {
    let folder = tempfile::tempdir().unwrap();
    write_texts(folder.path());
    let (relay, files) = (TestRelay::start(3).await, folder.path().to_str().unwrap());
    let link = relay.link();
    for question in [
        &["find", "deep sea", "--width", "2", "--limit", "7"][..],
        &["find", "s?a", "--sort", "right", "--limit", "1000"],
        &["collocates", "sea", "--left", "2", "--sort", "g2"],
        &["collocates", "sea", "--stop-words", "english"],
        &["dispersion", "sea"],
        &["words", "--stop-words", "english", "--min", "20"],
        &["words", "--mode", "words,no-accents", "--prefix", "S"],
        &["variety", "--window", "100"],
    ] {
        let ask = async |how: &[&str]| {
            let answer: Finished =
                wordraft(&[question, &["--json", "--relay", &link], how].concat(), b"").await;
            assert_eq!(answer.code, Some(0), "{question:?} {how:?}: {}", answer.stderr);
            without_documents(answer.json())
        };
        let mut here = ask(&["--local", files]).await;
        let mut sent = ask(&[files]).await;
        assert!(sent.as_object_mut().unwrap().remove("work").is_some(), "{question:?}");
        if sent.get("cursor").is_some_and(Value::is_string) {
            // It stops when it has what is wanted.
            (here["hits"], here["cursor"]) = (Value::Null, sent["cursor"].clone());
        }
        assert_eq!(sent, here, "{question:?}");
    }
    let of_one =
        wordraft(&["dispersion", "sea", "--json", "--relay", &link, "--documents", "a.txt"], b"").await;
    let of_one = of_one.json();
    let texts = of_one["texts"].as_array().unwrap();
    assert!(texts.len() == 1 && texts[0]["hits"] == 5, "sent with each question, and one text: {of_one}");
    let unknown = wordraft(&["find", "sea", "--relay", &link, "--documents", "a.txt,e.txt"], b"").await;
    assert_eq!(unknown.code, Some(5), "{}", unknown.stderr);
    assert!(unknown.stderr.contains("there is no text called \"e.txt\""), "{}", unknown.stderr);
}

/// More words than a page has, and more texts than a URL can name.
#[tokio::test]
#[ignore = "uploads 3,100 texts: cargo xtask test rounds"]
async fn a_long_word_list_of_many_texts_is_exported_page_by_page() {
    const WORDS: usize = 3_100 * 35;
    let (folder, relay) = (tempfile::tempdir().unwrap(), TestRelay::start(1).await);
    let path = |name: &str| folder.path().join(name).display().to_string();
    std::fs::create_dir(path("texts")).unwrap();
    for text in 0..WORDS / 35 {
        let words: String =
            (35 * text..35 * (text + 1)).chain([text]).map(|word| format!("w{word} ")).collect();
        std::fs::write(path(&format!("texts/{text}.txt")), words).unwrap();
    }
    let export = async |file: &str, how: &[&str]| {
        let common = ["words", "--relay", &relay.link(), "--output", &path(file)];
        wordraft(&[&common, how].concat(), b"").await.output();
        std::fs::read(path(file)).unwrap()
    };
    let sent = export("sent.csv", &[&path("texts")]).await;
    assert_eq!(sent.iter().filter(|byte| **byte == b'\n').count(), 1 + WORDS);
    assert!(sent == export("local.csv", &[&path("texts"), "--local"]).await);
    let json = export("local.json", &[&path("texts"), "--local"]).await;
    let json: Value = serde_json::from_slice(&json).unwrap();
    assert_eq!((json["words"].as_array().unwrap().len(), &json["cursor"]), (WORDS, &Value::Null));
    let second = &json["words"][1];
    assert_eq!([&second["word"], &second["count"], &second["texts"]], [&json!("w1"), &json!(2), &json!(2)]);
}

/// By folder, by hand and from a table; then questions about some of them.
#[tokio::test]
async fn texts_get_fields_and_are_chosen_by_them() {
    let folder = tempfile::tempdir().unwrap();
    for (path, text) in
        [("novels/emma.txt", "a ball"), ("novels/ulysses.txt", "a sea"), ("news/today.txt", "the ball")]
    {
        let path = folder.path().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    let table = folder.path().join("texts.csv");
    let rows =
        ["Text;Author;Year", "novels/emma.txt;Jane Austen;1815", "novels/ulysses.txt;James Joyce;1922"];
    std::fs::write(&table, rows.join("\r\n")).unwrap();
    let relay = TestRelay::start(1).await;
    let ask =
        async |arguments: &[&str]| wordraft(&[arguments, &["--relay", &relay.link()]].concat(), b"").await;
    let [novels, news] = ["novels", "news"].map(|name| folder.path().join(name).display().to_string());
    let add = ["documents", "add", "--by-folder", "--field", "language=English", &novels, &news];
    assert_eq!(ask(&add).await.code, Some(0));
    let told = ask(&["documents", "describe", "--table", table.to_str().unwrap()]).await;
    assert_eq!(String::from_utf8_lossy(&told.stdout), "fields set for 2 texts\n", "{}", told.stderr);
    let by_hand = ["documents", "describe", "group=news", "--field", "author=a reporter"];
    assert_eq!(ask(&by_hand).await.code, Some(0));

    let names = async |which: &str| {
        let list = ask(&["documents", "ls", which, "--json"]).await;
        if list.code != Some(0) {
            return list.stderr;
        }
        let list = list.json();
        let names = list["documents"].as_array().unwrap().iter().map(|text| text["name"].as_str().unwrap());
        names.collect::<Vec<_>>().join(" ")
    };
    assert_eq!(names("group=novels").await, "novels/emma.txt novels/ulysses.txt");
    assert_eq!(names("author=jane austen, year>1900").await, "novels/emma.txt novels/ulysses.txt");
    assert_eq!(names("language=English & year<1900").await, "novels/emma.txt");
    assert!(names("group=letters").await.contains("no text has group=letters"));
    let balls = ask(&["dispersion", "ball", "--json", "--documents", "group=novels"]).await.json();
    assert_eq!(balls["range"], json!([1, 2]));
    let by_group = ask(&["dispersion", "ball", "--by", "Group"]).await;
    let by_group = String::from_utf8(by_group.stdout).unwrap();
    for row in
        ["news        1      2     1      500,000  ███", "novels      2      4     1      250,000  ███"]
    {
        assert!(by_group.contains(row), "{row}: {by_group}");
    }
    let file = folder.path().join("groups.csv");
    ask(&["dispersion", "ball", "--by", "Group", "--output", file.to_str().unwrap()]).await;
    let rows = std::fs::read_to_string(file).unwrap();
    let expected = ["group,texts,words,hits,per million", "news,1,2,1,500000", "novels,2,4,1,250000"];
    assert_eq!(rows, format!("\u{feff}{}\r\n", expected.join("\r\n")));
    let misspelt = ask(&["dispersion", "ball", "--by", "yaer"]).await;
    let said = misspelt.stderr.to_lowercase();
    assert!(said.contains("there are author, group, language, year"), "{said}");
}

/// By the last part of its path, too; and never by halves.
#[tokio::test]
async fn stored_texts_are_described_read_counted_and_deleted_by_their_names_and_fields() {
    let folder = tempfile::tempdir().unwrap();
    for (path, text) in
        [("novels/emma.txt", "a ball"), ("novels/ulysses.txt", "a sea"), ("news/today.txt", "the ball")]
    {
        let path = folder.path().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let ask = async |arguments: &[&str]| {
        let asked = wordraft(&[arguments, &["--relay", &link]].concat(), b"").await;
        (asked.code, String::from_utf8(asked.stdout).unwrap() + &asked.stderr)
    };
    let [novels, news] = ["novels", "news"].map(|name| folder.path().join(name).display().to_string());
    let (code, refused) = ask(&["documents", "add", &news, "--field", "a\tb=3"]).await;
    assert!(code == Some(2) && refused.contains("cannot be the name of a field"), "{refused}");
    assert!(ask(&["documents", "ls"]).await.1.starts_with("No texts are stored"), "nothing was sent");

    let (_, added) = ask(&["documents", "add", "--by-folder", &novels, &news]).await;
    assert!(added.lines().count() == 3 && added.lines().all(|line| line.len() == 16), "ids alone: {added}");
    for _ in 0..2 {
        // The same text once more, under a shorter name.
        ask(&["documents", "add", &format!("{novels}/emma.txt")]).await;
    }
    let done = |said: &str| (Some(0), format!("{said}\n"));
    assert_eq!(
        ask(&["documents", "describe", "emma.txt", "--field", "year=1815"]).await,
        done("fields set for 1 text")
    );
    let (_, copies) = ask(&["documents", "ls", "year=1815", "--json"]).await;
    assert_eq!(copies.matches("emma.txt").count(), 3, "all copies have it: {copies}");
    assert_eq!(ask(&["documents", "get", "today.txt"]).await, (Some(0), "the ball".to_owned()));
    let (code, several) = ask(&["documents", "get", "group=novels"]).await;
    assert!(code == Some(2) && several.contains("\"novels/emma.txt\", \"novels/ulysses.txt\""), "{several}");
    for (question, total) in [(&["count"][..], 4), (&["ngrams", "--length", "2"], 2)] {
        let (_, report) =
            ask(&[question, &["--json", "--documents", "emma.txt, ulysses.txt"]].concat()).await;
        assert!(report.contains(&format!("\"total\":{total},")), "{question:?}: {report}");
    }
    assert_eq!(ask(&["documents", "rm", "group=novels", "today.txt"]).await, done("3 texts are deleted"));
    let (code, gone) = ask(&["documents", "rm", "emma"]).await;
    assert!(code == Some(5) && gone.contains("is it \"emma.txt\"?"), "{gone}");
}

/// Words of a list and of a file, in tables of words and of phrases.
#[tokio::test]
async fn stop_words_are_hidden_and_still_count() {
    let folder = tempfile::tempdir().unwrap();
    write_texts(folder.path());
    let list = folder.path().join("own.list");
    std::fs::write(&list, "Say | a remark\n\nWORD\n").unwrap();
    let (relay, list) = (TestRelay::start(1).await, list.display().to_string());
    let text = folder.path().join("a.txt").display().to_string();
    let link = relay.link();
    let hiding = ["--stop-words", "english", "--without", &list, "--relay", &link];
    for (question, expected) in [
        (&["count"][..], &["deep", "people", "sea"][..]),
        (&["ngrams", "--length", "2"], &["deep sea"]),
        (&["count", "--top", "1"], &["deep"]),
    ] {
        for place in [&["--local"][..], &[]] {
            let ask = async |more: &[&str]| {
                let answer = wordraft(&[question, &[&text], &hiding, place, more].concat(), b"").await;
                assert_eq!(answer.code, Some(0), "{question:?} {place:?}: {}", answer.stderr);
                answer
            };
            let report = ask(&["--json"]).await.json();
            let top = report["top"].as_array().unwrap().iter().map(|word| word["word"].as_str().unwrap());
            assert_eq!(top.collect::<Vec<_>>(), expected, "{question:?} {place:?}");
            assert!(report["total"].as_u64() >= Some(999), "hidden words count: {report}");
            let rows: String = expected.iter().map(|word| format!("{word},5\n")).collect();
            let csv = String::from_utf8(ask(&["--csv"]).await.stdout).unwrap();
            assert_eq!(csv, format!("word,count\n{rows}"), "{question:?} {place:?}");
        }
    }
    let counted = wordraft(&["count", &text, "--json", "--relay", &link], b"").await.json();
    let job = counted["job"].as_str().unwrap();
    let words = wordraft(&[&["jobs", "words", job, "--limit", "2"][..], &hiding].concat(), b"").await;
    assert_eq!(String::from_utf8(words.stdout).unwrap().matches(" 5\n").count(), 2, "{}", words.stderr);
    let unknown = wordraft(&["count", &text, "--local", "--stop-words", "klingon"], b"").await;
    assert!(unknown.code == Some(2) && unknown.stderr.contains("english"), "{}", unknown.stderr);
}

#[tokio::test]
async fn people_get_tables_with_figures_and_their_formulas() {
    let folder = tempfile::tempdir().unwrap();
    write_texts(folder.path());
    let files = folder.path().to_str().unwrap();
    let ask = async |question: &[&str]| {
        let answer = wordraft(&[question, &["--local", files]].concat(), b"").await;
        assert_eq!(answer.code, Some(0), "{question:?}: {}", answer.stderr);
        String::from_utf8(answer.stdout).unwrap()
    };
    let found = ask(&["find", "deep sea", "--width", "1", "--limit", "2"]).await;
    assert_eq!(
        found.lines().collect::<Vec<_>>(),
        ["The deep sea, say", "The deep sea, say", "the first 2 of 20 hits; --limit N shows more"]
    );
    let beside = ask(&["collocates", "sea", "--left", "1", "--right", "0"]).await;
    assert!(beside.contains("deep        20    20      0      20    14.00"), "{beside}");
    let formulas = ask(&["collocates", "sea", "--left", "1", "--right", "0", "--explain", "deep"]).await;
    assert!(formulas.starts_with("logDice = 14 + log2(2 × 20 / (20 + 20)) = 14\n"), "{formulas}");
    let spread = ask(&["dispersion", "sea"]).await;
    for part in ["a.txt  1,000     5        5,000  │", "20 hits, in 3 of 4 texts", "of the words| = 0.4\n"]
    {
        assert!(spread.contains(part), "{part}: {spread}");
    }
    let variety = ask(&["variety"]).await;
    for part in [
        "a.txt          1,000          6     0  0.0060        0.0060  0.0060",
        "all together  10,000          6     0",
    ] {
        assert!(variety.contains(part), "{part}: {variety}");
    }
}

/// With all rows, however many pages they take.
#[tokio::test]
async fn answers_leave_as_tables() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.txt"), "The deep\nsea. ".repeat(1100)).unwrap();
    std::fs::write(folder.path().join("b.txt"), "a sea").unwrap();
    let (relay, files) = (TestRelay::start(1).await, folder.path().display().to_string());
    let (link, path) = (relay.link(), tempfile::tempdir().unwrap());
    let path = path.path().join("table.csv").display().to_string();
    let last = "b.txt,2,a,sea,";
    for (question, rows, some) in [
        (
            &["find", "sea", "--width", "1"][..],
            1101,
            ["text,place,left,hit,right", "a.txt,9,deep,sea,. The", last],
        ),
        (
            &["collocates", "sea", "--left", "1", "--right", "0"],
            1,
            ["word,together,left", "deep,1100,1100,0", ""],
        ),
        (
            &["dispersion", "sea"],
            2,
            ["text,words,hits,per million", "a.txt,3300,1100,333333.3", "b.txt,2,1,500000"],
        ),
        (&["variety"], 2, ["text,words,different,once,TTR", "a.txt,3300,3,0,0.0009", "b.txt,2,2,2,1,,"]),
    ] {
        for place in [&["--local"][..], &["--relay", &link]] {
            let options = [question, place, &[&files, "--output", &path]].concat();
            let answer = wordraft(&options, b"").await;
            assert!(answer.code == Some(0) && answer.stdout.is_empty(), "{question:?}: {}", answer.stderr);
            let table = std::fs::read_to_string(&path).unwrap();
            assert_eq!(table.lines().count(), rows + 1, "{question:?} {place:?}");
            assert!(some.iter().all(|part| table.contains(part)), "{question:?} {place:?}: {table:.300}");
        }
    }
}

#[tokio::test]
async fn a_search_without_hits_says_so() {
    for (question, text, said) in [
        (&["find", "ocean", "--matches=never"][..], "a sea", "\"ocean\" does not occur in these texts\n"),
        (&["collocates", "ocean", "--matches=never"], "a sea", "\"ocean\" does not occur in these texts\n"),
        (
            &["dispersion", "ocean"],
            "a sea",
            "\"ocean\" does not occur in these texts\nother spellings were not looked for; see --matches\n",
        ),
        (&["words"], "", "these texts have no words\n"),
        (&["variety"], "", "these texts have no words\n"),
        (
            &["find", "sea", "--top=1", "--matches=never"],
            "sea sea",
            "sea sea\nthe first of 2 hits; --limit N shows more\n",
        ),
    ] {
        let answer = wordraft(&[question, &["--local", "-"]].concat(), text.as_bytes()).await;
        assert_eq!(String::from_utf8(answer.stdout).unwrap(), said, "{question:?}: {}", answer.stderr);
    }
}

#[tokio::test]
async fn invalid_questions_are_explained() {
    for (question, code, said) in [
        (&["find", "-"][..], 2, "contains no word"),
        (&["find", "sea", "--local"], 2, "<FILE>"),
        (&["find", "sea", "--width", "51"], 2, "between 0 and 50"),
        (&["find", "sea", "--limit", "0"], 2, "1..=1048575"),
        (&["collocates", "sea", "--documents", "a", "b.txt"], 2, "--documents"),
        (&["find", "sea", "group=news"], 5, "--documents"),
        (&["dispersion", "sea"], 3, "no relay answers"),
        (&["variety", "--window", "0"], 2, "between 1 and 100000"),
        (&["dispersion", "sea", "--by", "year", "--local", "-"], 2, "--fields"),
    ] {
        let relay = ["--relay", "http://127.0.0.1:1/r/lobby"];
        let answer = wordraft(&[question, &relay].concat(), b"").await;
        assert_eq!(answer.code, Some(code), "{question:?}: {}", answer.stderr);
        assert!(answer.stderr.contains(said), "{question:?}: {}", answer.stderr);
    }
    let text = b"a sea of words";
    let piped = wordraft(&["find", "sea", "--json", "--local", "-"], text).await.json();
    assert_eq!((&piped["hits"], &piped["lines"][0]["name"]), (&json!(1), &json!("standard input")));
    let other =
        wordraft(&["collocates", "sea", "--min", "1", "--explain", "ocean", "--local", "-"], text).await;
    assert_eq!(other.code, Some(5), "{}", other.stderr);
}

#[tokio::test]
async fn given_words_are_tabulated_alike_from_files_and_stored_texts() {
    let (texts, folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    write_texts(texts.path());
    std::fs::rename(texts.path().join("d.txt"), texts.path().join("=d.txt")).unwrap();
    let [list, table] = ["words.txt", "table.csv"].map(|name| folder.path().join(name).display().to_string());
    // As Excel saves "Unicode text".
    let words = "\u{feff}sep=;\r\n# Exported today\r\ndeep sea\r\ns*\r\n\r\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes);
    std::fs::write(&list, words.collect::<Vec<_>>()).unwrap();
    let relay = TestRelay::start(1).await;
    let question = ["frequencies", "whale", "--words", &list, "--files", texts.path().to_str().unwrap()];
    for place in [&["--local"][..], &["--relay", &relay.link()]] {
        let done = wordraft(&[&question, place, &["--counts", "--output", &table]].concat(), b"").await;
        assert_eq!(done.code, Some(0), "{}", done.stderr);
        let expected = "\u{feff}word,'=d.txt,a.txt,b.txt,c.txt\r\nwhale,0,0,0,0\r\ndeep sea,0,5,5,10\r\ns*,0,10,10,20\r\n";
        assert_eq!(std::fs::read_to_string(&table).unwrap(), expected);
        let shown = String::from_utf8(wordraft(&[&question, place].concat(), b"").await.stdout).unwrap();
        assert!(shown.contains("deep sea     0.0   5000.0  2500.0  3333.3"), "{shown}");
    }
}
