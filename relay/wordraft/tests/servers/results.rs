//! Results of counts on a small store: they make way for new ones, and go with their texts.

use serde_json::{Value, json};
use testkit::{Cluster, TestRelay, wordraft};

/// No word comes twice, so the table of a count is about as long as its texts.
fn text(number: u32) -> String {
    let words = (0..60_000_u32).map(|word| word.wrapping_mul(2_654_435_761) % (1 << 28));
    words.map(|word| format!("{number}{word:07x} ")).collect()
}

async fn add(cluster: &Cluster, number: u32) -> String {
    let added = cluster.room().post(&format!("documents?name={number}"), text(number)).await;
    added.expect("an answer").ok().json()["id"].as_str().expect("an id").to_owned()
}

async fn count(cluster: &Cluster, documents: [&String; 2]) -> String {
    let submission = json!({"documents": documents, "mode": "whitespace"});
    let submitted = cluster.room().post_json("jobs", &submission).await.expect("an answer").ok().json();
    let job = submitted["id"].as_str().expect("an id").to_owned();
    assert_eq!(cluster.result(&job).await["unique"], 120_000);
    job
}

#[tokio::test]
async fn counts_fill_no_store_and_deleted_texts_take_their_results_along() {
    let relay = TestRelay::start_with(1, &["--store-max", "8MB"]).await;
    let cluster = relay.cluster();
    let mut texts = Vec::new();
    for number in 0..5 {
        texts.push(add(&cluster, number).await);
    }
    let mut jobs = Vec::new();
    for (at, first) in texts.iter().enumerate() {
        for second in &texts[at + 1..] {
            jobs.push(count(&cluster, [first, second]).await);
        }
    }
    let new = add(&cluster, 6).await;
    let view = cluster.see("what is stored", |view| view["members"][0]["bytes"].as_u64() > Some(0)).await;
    assert!(view["members"][0]["bytes"].as_u64() <= Some(8_000_000), "{view}");
    let (oldest, newest) = (&jobs[0], jobs.last().expect("ten jobs"));
    let seen = cluster.job(oldest).await.expect("a job that is remembered");
    assert_eq!((&seen["state"], &seen["figures"]["unique"]), (&json!("done"), &json!(120_000)), "{seen}");
    assert_eq!((&seen["deleted"]["why"], &seen["result"]), (&json!("space_needed"), &Value::Null), "{seen}");

    // A late cancel takes nothing away.
    cluster.room().delete(&format!("jobs/{newest}")).await.expect("an answer").ok();
    assert_eq!(cluster.result(newest).await["unique"], 120_000);
    cluster.room().delete(&format!("documents/{}", texts[4])).await.expect("an answer").ok();
    assert_eq!(cluster.job(newest).await.expect("a job")["deleted"]["why"], "text_deleted");
    let listed = wordraft(&["--relay", &relay.link(), "jobs", "ls"], b"").await.output();
    assert!(listed.contains("done, result deleted"), "{listed}");

    let last = count(&cluster, [&texts[0], &new]).await;
    wordraft(&["--relay", &relay.link(), "jobs", "rm", &last], b"").await.output();
    assert_eq!(cluster.room().get(&format!("jobs/{last}")).await.expect("an answer").status, 404);
}
