//! `wordraft count` through a cluster, against the same references as `count --local`.

use crate::nasty::{MODES, TEXTS, reference_csv};
use testkit::{Finished, TestRelay, wordraft};

async fn count(relay: &TestRelay, mode: &str, how: &str, text: &[u8]) -> Finished {
    wordraft(&["count", "--relay", &relay.link(), "--as", "plain", "--mode", mode, how, "-"], text).await
}

#[tokio::test]
async fn every_nasty_text_gives_the_reference_s_table() {
    let relay = TestRelay::start(3).await;
    for (name, text) in TEXTS {
        for mode in MODES {
            let counted = count(&relay, mode, "--csv", text).await;
            assert_eq!(counted.code, Some(0), "{name}, mode {mode}: {}", counted.stderr);
            assert_eq!(
                String::from_utf8_lossy(&counted.stdout),
                String::from_utf8_lossy(&reference_csv(mode, text)),
                "{name}, mode {mode}"
            );
        }
    }
}

/// No chunk can be cut inside of it, so it travels over several.
#[tokio::test]
#[ignore = "counts a word of 10 MB on a cluster: cargo xtask test rounds"]
async fn a_word_longer_than_any_chunk_is_one_word() {
    let relay = TestRelay::start(3).await;
    let mut text = b"a ".to_vec();
    text.extend(std::iter::repeat_n(b'X', 10_000_000));
    text.extend(b" a");
    for mode in MODES {
        let report = count(&relay, mode, "--json", &text).await.json();
        assert_eq!((&report["total"], &report["unique"]), (&3.into(), &2.into()), "{mode}");
        assert_eq!(report["min"]["word"].as_str().map(str::len), Some(10_000_000), "{mode}");
    }
}

#[tokio::test]
async fn members_verify_a_count_and_it_says_so() {
    let relay = TestRelay::start(3).await;
    let text = b"the cat and the hat and the bat\n".repeat(1000);
    let link = relay.link();
    let how = |k: &'static str| ["count", "--relay", &link, "--verify", k, "--json", "-"];
    let once = wordraft(&how("1"), &text).await.json();
    let report = wordraft(&how("3"), &text).await.json();
    assert_eq!(
        (&report["verify"], &report["total"], &report["unique"]),
        (&3.into(), &8000.into(), &5.into())
    );
    assert_eq!((&once["verify"], &once["top"]), (&serde_json::Value::Null, &report["top"]));
    assert!(once.get("verify").is_none(), "only where it was asked for");
    let job: serde_json::Value =
        relay.room().get(&format!("jobs/{}", report["job"].as_str().unwrap())).await.unwrap().json();
    assert_eq!(job["verify"], 3);

    let refused = wordraft(&how("4"), &text).await;
    assert_eq!(refused.code, Some(5), "{}", refused.stderr);
    assert!(refused.stderr.contains("4 members"), "{}", refused.stderr);
    let cluster: serde_json::Value = relay.room().get("cluster").await.unwrap().json();
    let member = &cluster["members"][0];
    assert_eq!(member["quarantine"], serde_json::Value::Null);
    let pardon = ["members", "pardon", member["node"].as_str().unwrap(), "--relay", &link];
    let nobody = wordraft(&pardon, b"").await;
    assert_eq!(nobody.code, Some(5), "{}", nobody.stderr);
    assert!(nobody.stderr.contains("not in quarantine"), "{}", nobody.stderr);
}

/// The nodes of one relay all have the name of its host.
#[tokio::test]
async fn workers_have_the_same_names_as_in_the_status() {
    let relay = TestRelay::start(3).await;
    let view = relay.cluster().see_voters(3).await;
    let report = count(&relay, "words", "--json", b"one two").await.json();
    let name = &report["workers"][0]["name"];
    assert!(testkit::cluster::members(&view).iter().any(|member| member["name"] == *name), "{name}: {view}");
}
