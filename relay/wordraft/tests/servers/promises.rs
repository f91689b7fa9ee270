//! Options that scripts rely on: who votes, which results stay, and in which order words are listed.

use base::time::Duration;
use serde_json::Value;
use std::process::Command;
use testkit::cluster::members;
use testkit::machine::start_all;
use testkit::{Finished, Machine, Process, TestRelay, wordraft, wordraft_binary};

async fn run(link: &str, arguments: &[&str], input: &str) -> Finished {
    wordraft(&[&["--relay", link], arguments].concat(), input.as_bytes()).await
}

#[tokio::test]
async fn five_servers_with_the_secret_vote_at_once_and_the_status_says_when_the_others_will() {
    let [machine] = start_all([Machine::local()]).await;
    let (link, cluster, data) = (machine.link(), machine.cluster(), tempfile::tempdir().unwrap());
    let start = |name: &str| {
        let mut command = Command::new(wordraft_binary());
        command.args(["node", "--relay", &link, "--threads", "1", "--name", name, "--machine", name]);
        command.arg("--data").arg(data.path().join(name));
        Process::start(name, command)
    };
    let _first = ["Two", "Three", "Four", "Five"].map(start);
    cluster.see_voters(5).await;

    let before = wordraft_relay::os::now();
    let _further = ["Six", "Seven"].map(start);
    let ends = |view: &Value| -> Vec<u64> {
        members(view).iter().filter_map(|member| member["no_vote"]["until"].as_u64()).collect()
    };
    let view = cluster.see("two servers on trial", |view| ends(view).len() == 2).await;
    assert_eq!(view["quorum"]["voters"], 5);
    let [earliest, latest] =
        [119, 125].map(|minutes| (before + Duration::from_secs(minutes * 60)).as_micros());
    assert!(ends(&view).iter().all(|end| (earliest..latest).contains(end)), "{view}");
    let status = run(&link, &["status"], "").await.output();
    let is_explained = |name: &str| {
        status
            .lines()
            .any(|line| line.starts_with("not voting (on trial for another 11") && line.contains(name))
    };
    assert!(is_explained("Six") && is_explained("Seven"), "{status}");
}

#[tokio::test]
async fn a_count_can_outlive_its_texts() {
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let count = async |option: &str| {
        let report = run(&link, &["count", "-", "--json", option], "the sea the").await.json();
        report["job"].as_str().expect("a job").to_owned()
    };
    let table = async |job: &str| {
        assert_eq!(
            run(&link, &["documents", "ls", "--json"], "").await.json()["documents"],
            Value::Array(Vec::new())
        );
        run(&link, &["jobs", "words", job, "--csv"], "").await
    };
    let job = count("--forget").await;
    assert_eq!(table(&job).await.output(), "word,count\nthe,2\nsea,1\n");

    let job = count("--keep").await;
    run(&link, &["documents", "rm", "--keep-results", "*"], "").await.output();
    assert_eq!(table(&job).await.output(), "word,count\nthe,2\nsea,1\n");

    let job = count("--keep").await;
    run(&link, &["documents", "rm", "*"], "").await.output();
    assert_eq!(table(&job).await.code, Some(5));
}

#[tokio::test]
async fn words_can_be_listed_in_byte_order() {
    let relay = TestRelay::start(1).await;
    let (link, text) = (relay.link(), "fin école äpfel fin danse apple");
    let report = run(&link, &["count", "-", "--keep", "--json"], text).await.json();
    let job = report["job"].as_str().expect("a job");
    let words_in = |list: &Value| -> Vec<String> {
        let words = list["words"].as_array().expect("a list");
        words.iter().map(|word| word["word"].as_str().expect("a word").to_owned()).collect()
    };
    for (order, expected) in
        [("bytes", "apple danse fin äpfel école"), ("word", "äpfel apple danse école fin")]
    {
        let options = ["--json", "--order", order];
        let lists = [
            run(&link, &[&["jobs", "words", job], &options[..]].concat(), "").await,
            run(&link, &[&["words"], &options[..]].concat(), "").await,
            wordraft(&[&["words", "--local", "-"], &options[..]].concat(), text.as_bytes()).await,
        ];
        assert_eq!(lists.map(|list| words_in(&list.json()).join(" ")), [expected; 3]);

        for route in ["words".to_owned(), format!("jobs/{job}/words")] {
            let (mut words, mut cursor) = (Vec::new(), Some(String::new()));
            while let Some(after) = cursor {
                let page = relay.room().get(&format!("{route}?order={order}&limit=2{after}")).await;
                let page = page.expect("an answer").ok().json();
                words.extend(words_in(&page));
                cursor = page["cursor"].as_str().map(|cursor| format!("&cursor={cursor}"));
            }
            assert_eq!(words.join(" "), expected, "{route}");
        }
    }
}

#[tokio::test]
async fn a_renamed_text_keeps_its_id_fields_and_results() {
    let mut relay = TestRelay::start(1).await;
    let link = relay.link();
    for (author, text) in [("author=Ana", "sea"), ("author=Bo", "sky"), ("author=Bo", "sky")] {
        run(&link, &["documents", "add", "-", "--name", "essay", "--field", author], text).await.output();
    }
    for (path, name) in [("variety", "essay"), ("variety?labels=true", "Ana: essay")] {
        assert_eq!(relay.room().get(path).await.unwrap().ok().json()["texts"][0]["name"], name);
    }
    run(&link, &["words"], "").await.output();
    let list = async |what| run(&link, &[what, "ls", "--json"], "").await.json()[what].take();
    let (mut texts, jobs) = (list("documents").await, list("jobs").await);
    for (which, name, reason) in [
        ("essay", "Sky", "these are 2 texts"),
        ("author=Bo", " ", "cannot be empty"),
        ("author=Bo", "two\nlines", "control characters"),
        ("author=Bo", &"x".repeat(1025), "at most 1024 bytes"),
        ("author=Bo", &format!("{}sky", api::WORD_LIST_PREFIX), "word lists"),
    ] {
        let refused = run(&link, &["documents", "rename", which, name], "").await;
        assert!(refused.code != Some(0) && refused.stderr.contains(reason), "{refused:?}");
    }
    assert_eq!(
        run(&link, &["documents", "rename", "author=Bo", " Sky"], "").await.output(),
        "Renamed to Sky\n"
    );
    relay.kill();
    relay.restart().await;
    for text in texts.as_array_mut().unwrap().iter_mut().filter(|text| text["fields"]["author"] == "Bo") {
        text["name"] = "Sky".into();
    }
    assert_eq!((list("documents").await, list("jobs").await), (texts, jobs));
}

#[tokio::test]
async fn forget_all_leaves_neither_text_nor_result() {
    let relay = TestRelay::start(1).await;
    let link = relay.link();
    let table =
        run(&link, &["ngrams", "-", "--length", "3", "--csv", "--forget-all"], "a private sentence").await;
    assert!(table.output().contains("a private sentence,1"), "{table:?}");

    for kind in ["documents", "jobs"] {
        assert_eq!(run(&link, &[kind, "ls", "--json"], "").await.json()[kind], Value::Array(Vec::new()));
    }
}
