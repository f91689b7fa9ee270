//! What people do when servers are gone for good: found the cluster anew with what is left, or restore a backup.

use serde_json::Value;
use server::recovery::{Missing, Recovery};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use testkit::cluster::{TIMEOUT, members};
use testkit::{Cluster, Finished, TestNode, TestRelay, Text, until, wordraft};

const KEYS: usize = 100;

fn path(path: &Path) -> &str {
    path.to_str().expect("a path is a text")
}

async fn run(link: &str, arguments: &[&str]) -> Finished {
    wordraft(&[&["--relay", link], arguments].concat(), b"").await
}

/// Keys and three texts with their counts.
async fn fill(link: &str, cluster: &Cluster) -> (Vec<Text>, Vec<String>) {
    for number in 0..KEYS {
        let put = cluster.room().put(&format!("kv/key{number}"), format!("value {number}")).await;
        put.expect("an answer").ok();
    }
    let texts: Vec<Text> = (1..=3).map(|seed| Text::generate(1_500_000, seed)).collect();
    let mut jobs = Vec::new();
    for text in &texts {
        let counted = run(link, &["count", "--keep", "--json", path(text.path())]).await.json();
        jobs.push(counted["job"].as_str().expect("a job").to_owned());
    }
    (texts, jobs)
}

/// All that [`fill`] has brought is there, byte for byte.
async fn assert_filled(cluster: &Cluster, (texts, jobs): &(Vec<Text>, Vec<String>)) {
    for number in 0..KEYS {
        let value = cluster.room().get(&format!("kv/key{number}")).await.expect("an answer").ok();
        assert_eq!(value.text(), format!("value {number}"));
    }
    let list = cluster.room().get("documents").await.expect("an answer").ok().json();
    for text in texts {
        let name = text.path().file_name().expect("a file").to_str().expect("a text");
        let document = list["documents"].as_array().expect("a list").iter().find(|one| one["name"] == name);
        let id = document.expect("the text is there")["id"].as_str().expect("an id");
        let content = cluster.room().get(&format!("documents/{id}/content")).await.expect("an answer").ok();
        assert!(content.body == std::fs::read(text.path()).expect("the text is ours"), "{name} differs");
    }
    for (text, job) in texts.iter().zip(jobs) {
        cluster.assert_exact(job, text).await;
    }
}

#[tokio::test]
async fn one_of_three_servers_recovers_the_cluster() {
    let mut relay = TestRelay::start(1).await;
    let (link, cluster) = (relay.link(), relay.cluster());
    let mut lost = ["One", "Two"].map(|name| TestNode::start_with(&link, name, &["--threads", "1"]));
    cluster.see_voters(3).await;
    let filled = fill(&link, &cluster).await;
    let refused = run(&link, &["recover", "--yes", "--data", path(lost[0].data())]).await;
    assert_eq!(refused.code, Some(5), "it runs: {}", refused.stderr);

    lost.iter_mut().for_each(TestNode::kill);
    until("words for what is wrong", TIMEOUT, async || {
        let status = run(&link, &["status"]).await.output();
        let words = ["Only 1 of 3 voters", "2 have been offline for", "wordraft recover --data DIR"];
        if words.iter().all(|word| status.contains(word)) { Ok(()) } else { Err(status) }
    })
    .await;
    assert_eq!(run(&link, &["kv", "put", "k", "v"]).await.code, Some(3));

    relay.stop().await;
    let data = path(relay.data()).to_owned();
    let unconfirmed = run(&link, &["recover", "--data", &data]).await;
    assert_eq!(unconfirmed.code, Some(2), "{}", unconfirmed.stderr);
    assert!(unconfirmed.stderr.contains("100 keys, 3 texts and 3 results"), "{}", unconfirmed.stderr);
    let recovered = run(&link, &["recover", "--data", &data, "--yes", "--json"]).await.json();
    assert_eq!(recovered["missing_texts"], serde_json::json!([]));
    let again = run(&link, &["recover", "--data", &data, "--yes"]).await;
    assert_eq!(again.code, Some(5), "its one voter is there: {}", again.stderr);
    relay.restart().await;
    let view = cluster.see_voters(1).await;
    assert_eq!(view["cluster"], recovered["cluster"]);
    assert_filled(&cluster, &filled).await;

    // One that was not lost after all does not bring the old cluster back.
    let [mut back, _] = lost;
    back.restart();
    let ended =
        until("the end of a member of before", TIMEOUT, async || back.process().ended().ok_or("it runs"));
    assert_eq!(ended.await.code(), Some(5));
    let _joins = ["Three", "Four"].map(|name| TestNode::start_with(&link, name, &["--threads", "1"]));
    cluster.see_voters(3).await;
    assert_filled(&cluster, &filled).await;
}

#[tokio::test]
async fn a_relay_gives_the_room_to_the_cluster_of_the_survivor() {
    let relay = TestRelay::start(0).await;
    let link = relay.link();
    let options = ["--threads", "1", "--http", "127.0.0.1:0"];
    let mut nodes = ["One", "Two", "Three"].map(|name| TestNode::start_with(&link, name, &options));
    let cluster = nodes[0].cluster().await;
    let before = cluster.see_voters(3).await;
    cluster.room().put("kv/k", "v").await.expect("an answer").ok();
    let [mut survivor, mut lost, left] = nodes;
    lost.kill();
    survivor.kill();
    let recovered = run(&link, &["recover", "--yes", "--json", "--data", path(survivor.data())]).await.json();
    assert_eq!(recovered["former"], before["cluster"]);
    survivor.restart();
    let cluster = survivor.cluster().await;
    assert_eq!(cluster.see_voters(1).await["cluster"], recovered["cluster"]);
    assert_eq!(cluster.room().get("kv/k").await.expect("an answer").ok().text(), "v");
    let mut left = left;
    let out = until("the end of who still was of the old cluster", TIMEOUT, async || {
        left.process().ended().ok_or("it runs")
    });
    assert_eq!(out.await.code(), Some(5));
}

#[tokio::test]
async fn a_backup_under_load_is_consistent_and_its_restored_cluster_can_grow() {
    let relay = TestRelay::start(3).await;
    let (link, cluster) = (relay.link(), relay.cluster());
    let filled = fill(&link, &cluster).await;
    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let file = folder.path().join("all.backup");

    let done = Arc::new(AtomicBool::new(false));
    let load = tokio::spawn(generate_load(relay.room(), done.clone()));
    // What members say of themselves while it goes on.
    let seen = Mutex::new(BTreeMap::new());
    let watching = async {
        while !done.load(Ordering::Relaxed) {
            let view = cluster.room().get("cluster").await.expect("an answer").ok().json();
            let told =
                members(&view).iter().map(|member| (member["applied"].as_u64(), member["digest"].clone()));
            seen.lock().expect("nobody panics").extend(told);
        }
    };
    let saving = async {
        let saved = until("a backup at an entry that a member told of", TIMEOUT, async || {
            let saved = run(&link, &["backup", "--json", path(&file)]).await.json();
            let digest = seen.lock().expect("nobody panics").get(&saved["index"].as_u64()).cloned();
            if digest.is_some() { Ok((digest, saved)) } else { Err(saved) }
        });
        let saved = saved.await;
        done.store(true, Ordering::Relaxed);
        saved
    };
    let ((), (digest, saved)) = tokio::join!(watching, saving);
    load.await.expect("the load has had its answers");
    assert_eq!(digest.as_ref(), Some(&saved["digest"]));

    let data = folder.path().join("data");
    let restored = run(&link, &["restore", path(&file), "--data", path(&data), "--json"]).await.json();
    assert_eq!((&restored["digest"], &restored["former"]), (&saved["digest"], &saved["cluster"]));
    let again = run(&link, &["restore", path(&file), "--data", path(&data)]).await;
    assert_eq!(again.code, Some(5), "the folder has data: {}", again.stderr);

    // Elsewhere, as a node that others join and survive.
    let elsewhere = TestRelay::start(0).await;
    let home = tempfile::tempdir().expect("a directory for a test can be made");
    std::fs::remove_dir(home.path()).expect("it is empty");
    std::fs::rename(data.join("node-1"), home.path()).expect("a folder can be moved");
    let options = ["--threads", "1", "--http", "127.0.0.1:0"];
    let mut first = TestNode::start_in(home, &elsewhere.link(), "First", &options);
    let cluster = first.cluster().await;
    assert_eq!(cluster.see_voters(1).await["cluster"], restored["cluster"]);
    assert_filled(&cluster, &filled).await;
    let mut others = ["Second", "Third"].map(|name| TestNode::start_with(&elsewhere.link(), name, &options));
    cluster.see_voters(3).await;
    for other in &mut others {
        wait_for_copies(&cluster, other).await;
    }
    cluster.see_voters(3).await;
    let cluster = others[0].cluster().await;
    first.kill();
    cluster
        .see("another leader", |view| view["quorum"]["healthy"] == true && view["quorum"]["online"] == 2)
        .await;
    assert_filled(&cluster, &filled).await;
    cluster.room().post("count", "one two two").await.expect("an answer").ok();
}

/// Waits until `other` has every text and result that the node "First" has.
async fn wait_for_copies(cluster: &Cluster, other: &mut TestNode) {
    let name = other.name().to_owned();
    // A count that was under way may have left a partial and its receipt on the first: these are not copied.
    let is_near = |view: &Value| {
        let chunks = |name| {
            members(view).iter().find(|one| one["name"] == name && one["online"] == true)?["chunks"].as_u64()
        };
        chunks("First") > Some(0) && chunks(&name).map(|chunks| chunks + 2) >= chunks("First")
    };
    until("copies of everything on another", TIMEOUT, async || {
        cluster.see("most copies", is_near).await;
        other.stop().await;
        let missing = Recovery::open(other.data()).expect("a member's data").missing();
        other.restart();
        if missing.as_ref().is_ok_and(|missing| *missing == Missing::default()) {
            Ok(())
        } else {
            Err(missing)
        }
    })
    .await;
}

async fn generate_load(room: testkit::Http, done: Arc<AtomicBool>) {
    for number in 0.. {
        room.put(&format!("kv/load{number}"), "x").await.expect("an answer").ok();
        let added = room.post("documents?name=passing", format!("text {number}")).await;
        let id = added.expect("an answer").ok().json()["id"].as_str().expect("an id").to_owned();
        room.post("count?mode=ascii", format!("words {number}")).await.expect("an answer").ok();
        room.delete(&format!("documents/{id}")).await.expect("an answer").ok();
        if done.load(Ordering::Relaxed) {
            return;
        }
    }
}
