//! What operators see when something is wrong, with nothing but the command line.

use serde_json::Value;
use testkit::cluster::TIMEOUT;
use testkit::{Finished, TestNode, TestRelay, until, wordraft};

async fn run(link: &str, arguments: &[&str]) -> Finished {
    wordraft(&[&["--relay", link], arguments].concat(), b"").await
}

#[tokio::test]
async fn after_a_power_cut_the_first_server_names_the_others_and_the_way_out() {
    let mut relay = TestRelay::start(1).await;
    let link = relay.link();
    let mut others = ["Cellar", "Attic"].map(|name| TestNode::start_with(&link, name, &["--threads", "1"]));
    relay.cluster().see_voters(3).await;

    let each = run(&link, &["status", "--each", "--json"]).await.json();
    let members = each["members"].as_array().expect("a list");
    let leaders: Vec<&Value> = members.iter().map(|member| &member["answer"]["leader"]).collect();
    assert!(leaders.len() == 3 && leaders.iter().all(|leader| leader.is_string()), "{each}");
    assert!(leaders.windows(2).all(|pair| pair[0] == pair[1]), "{each}");

    others.iter_mut().for_each(TestNode::kill);
    relay.kill();
    relay.restart_alone().await;
    until("the names of the others, and what to do", TIMEOUT, async || {
        let status = run(&link, &["status"]).await.output();
        let words = ["Cellar", "Attic", "Only 1 of 3 voters", "wordraft recover --data DIR"];
        if words.iter().all(|word| status.contains(word)) { Ok(()) } else { Err(status) }
    })
    .await;
}

#[tokio::test]
async fn a_backup_replaces_only_one_of_the_same_cluster() {
    let [lost, empty] = [TestRelay::start(1).await, TestRelay::start(1).await];
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let nightly = path("nightly");
    let keys_in =
        async |file: &str| wordraft(&["backup", "check", file, "--json"], b"").await.json()["keys"].take();
    for relay in [&lost, &empty] {
        relay.cluster().see_voters(1).await;
    }

    for key in ["kv/first", "kv/second"] {
        lost.room().put(key, "v").await.expect("an answer").ok();
        run(&lost.link(), &["backup", &nightly]).await.output();
    }
    assert_eq!(keys_in(&nightly).await, 2);

    // Each night replaces the new cluster's own file.
    for _ in 0..2 {
        let taken = run(&empty.link(), &["backup", &nightly]).await;
        assert!(taken.code == Some(5) && taken.stderr.contains("another cluster"), "{taken:?}");
    }
    assert_eq!(keys_in(&nightly).await, 2);
    let cluster = empty.room().get("cluster").await.expect("an answer").ok().json()["cluster"].take();
    assert_eq!(keys_in(&format!("{nightly}.{}", cluster.as_str().expect("an id"))).await, 0);
    assert_eq!(folder.path().read_dir().expect("a folder").count(), 2);

    std::fs::write(path("thesis.txt"), "my only copy").expect("a file of ours");
    assert_eq!(run(&lost.link(), &["backup", &path("thesis.txt")]).await.code, Some(5));
    assert_eq!(std::fs::read(path("thesis.txt")).expect("a file of ours"), b"my only copy");
}

#[tokio::test]
async fn a_backup_is_checked_without_being_restored() {
    let relay = TestRelay::start(1).await;
    relay.cluster().see_voters(1).await;
    relay.room().put("kv/k", "v").await.expect("an answer").ok();
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("all.backup");
    let name = file.to_str().expect("a text");
    assert_eq!(run(&relay.link(), &["backup", name]).await.code, Some(0));
    let checked = wordraft(&["backup", "check", name], b"").await;
    assert!(checked.code == Some(0) && checked.output().contains("1 key, "), "{}", checked.output());

    let mut bytes = std::fs::read(&file).expect("a backup");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&file, bytes).expect("a file of ours");
    let checked = wordraft(&["backup", "check", name], b"").await;
    assert!(checked.code == Some(1) && checked.stderr.contains("cannot be restored"), "{}", checked.stderr);
}
