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
