//! Options that work alike in every command that asks about texts.

use testkit::{Finished, TestRelay, wordraft};

struct Letters(tempfile::TempDir);

impl Letters {
    fn new() -> Letters {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("texts")).unwrap();
        for (name, text) in [
            ("texts/Ash.txt", "The ships, not the ship. Ships! ".repeat(5)),
            ("texts/Birch.txt", "Herring and steam in New York. ".repeat(4)),
            ("hidden.txt", "herring|steam\nand\nin\nNew York\n".to_owned()),
        ] {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        Letters(folder)
    }

    /// `@` stands for the folder.
    async fn run(&self, line: &str) -> Finished {
        let words: Vec<String> =
            line.split(' ').map(|word| word.replace('@', self.0.path().to_str().unwrap())).collect();
        wordraft(&words.iter().map(String::as_str).collect::<Vec<_>>(), b"").await
    }
}

#[tokio::test]
async fn selected_files_and_stored_texts_give_the_same_csv_and_warnings() {
    let letters = Letters::new();
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    letters.run(&format!("documents add @/texts --fields author --relay {link}")).await.output();

    for (line, start) in [
        (
            "count --documents author=Ash --forms english --stop-words english --keep-negations",
            "word,count\nships,15\nnot,5\n",
        ),
        ("ngrams --length 2 --documents Ash.txt --forms english", "word,count\nthe ship,10\n"),
        (
            "words --documents author!=Ash --without @/hidden.txt --sort word",
            "word,count,per million,texts,DP\nnew,4,",
        ),
        (
            "find steam --width 1 --order left",
            "text,place,left,hit,right,author\nBirch.txt,12,and,steam,in,Birch\n",
        ),
        ("keywords --limit 1", "keyword of,word,"),
    ] {
        let here = letters.run(&format!("{line} --csv --local @/texts --fields author")).await;
        let there = letters.run(&format!("{line} --output - --relay {link}")).await;
        assert!(here.output().starts_with(start), "{line}: {}", here.output());
        assert_eq!(here.output(), there.output(), "{line}");
        assert_eq!(here.stderr, there.stderr, "{line}");
        assert_eq!(here.stderr.contains("\"New York\" has several words"), line.contains("--without"));
        assert!(!here.output().contains("\nsteam"), "{line}");
    }

    let here = letters.run("compare author=Ash --json --fields author --files @/texts").await.json();
    let there = letters.run(&format!("compare author=Ash --json --stored --relay {link}")).await.json();
    assert_eq!(here["typical"]["a"][0]["word"], "ships");
    assert_eq!(here["typical"], there["typical"]);
}

#[tokio::test]
async fn a_search_word_that_names_a_file_gets_a_warning() {
    let letters = Letters::new();
    let mistaken = letters.run("trend ship @/hidden.txt --local --files @/texts").await;
    assert_eq!(mistaken.code, Some(0));
    assert!(mistaken.stderr.contains("hidden.txt is taken as a word"), "{}", mistaken.stderr);
    assert_eq!(letters.run("find ship @/hidden.txt --local").await.stderr, "");
}

#[tokio::test]
async fn a_room_is_chosen_by_its_name_and_says_which_texts_it_leaves_out() {
    let letters = Letters::new();
    let relay = TestRelay::start(1).await;
    let run = async |line: &str| letters.run(&format!("{line} --relay {}", relay.link())).await;
    run("rooms create Seven").await.output();
    run("count @/texts/Ash.txt --room seven").await.output();
    run("count @/texts/Ash.txt --room seven").await.output();

    let words = run("words --json --room seven").await.json();
    assert_eq!(words["total"], 30);
    assert_eq!(words["warnings"][0], "left out: 1 text with the same name and content as another");
    assert_eq!(run("words --json").await.json()["total"], 0);
    assert!(run("words --room eight").await.stderr.contains("there is no room \"eight\""));
}

#[tokio::test]
async fn commands_and_routes_use_the_word_rules_of_the_room_unless_they_name_others() {
    let letters = Letters::new();
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let run = async |line: &str| letters.run(&format!("{line} --relay {link}")).await;
    relay.room().post("documents?name=roman.txt", "l'arsenic, l'arsenic, arsenic 😂").await.unwrap().ok();
    assert_eq!(run("word-rules").await.output(), "words\n");
    assert_eq!(run("word-rules words,elision,social").await.output(), "words,elision,social\n");

    for line in ["words --csv", "count --documents * --csv"] {
        assert!(run(line).await.output().contains("\narsenic,3"), "{line}");
        assert!(run(&format!("{line} --mode words")).await.output().contains("\narsenic,1"), "{line}");
    }
    assert!(run("find 😂 --csv").await.output().contains("roman.txt"), "only these rules take it for a word");

    let listed = relay.room().get("words").await.unwrap().ok().json();
    let counted = relay.room().post("count", "l'eau").await.unwrap().ok().json();
    assert_eq!([&listed["mode"], &counted["mode"]], ["words,elision,social"; 2]);
}

#[tokio::test]
async fn a_selection_by_a_field_is_compared_only_with_texts_that_have_it() {
    let letters = Letters::new();
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let reviews = "rating,text\n1,not working\n2,not working at all\n4,fine app\n5,great app\n,unrated\n";
    std::fs::write(letters.0.path().join("reviews.csv"), reviews).unwrap();
    letters.run(&format!("documents add @/texts --relay {link}")).await.output();
    letters.run(&format!("documents add @/reviews.csv --column text --rows --relay {link}")).await.output();

    for place in [format!("--stored --relay {link}"), "--files @/reviews.csv --column text --rows".to_owned()]
    {
        let compared = letters.run(&format!("compare rating=1|2 --json {place}")).await.json();
        let others = &compared["texts"][1];
        assert_eq!(
            (others["name"].as_str(), others["total"].as_u64()),
            (Some("rating 4 or 5"), Some(4)),
            "{place}"
        );
    }

    let phrases =
        format!("ngrams --length 2 --documents rating=1|2 --stop-words english --csv --relay {link}");
    assert_eq!(letters.run(&phrases).await.output(), "word,count\nnot working,2\n");
}
