//! Questions go to the servers that hold the texts, and have the answers of `--local`.

use serde_json::Value;
use testkit::{TestNode, TestRelay, wordraft};

/// Lines of few words, so that hits and hyphenated words lie at the ends of chunks.
fn text(seed: u64, bytes: usize) -> String {
    let mut rng = base::rng::Rng::from_u64(seed);
    let mut text = format!("distant text{seed}\n");
    while text.len() < bytes {
        let word = ["the", "sea", "ship", "ships", "dis-\ntant", "half-\nway"][rng.below(6) as usize];
        text += &format!("{word} w{}{}\n", rng.below(50), " ".repeat(200));
    }
    text
}

/// Removes what tells a stored text from a file.
pub fn essence(answer: &mut Value) {
    match answer {
        Value::Object(fields) => {
            fields.retain(|name, _| {
                !["document", "documents", "name", "fields", "cursor", "work"].contains(&name.as_str())
            });
            fields.values_mut().for_each(essence);
        }
        Value::Array(items) => items.iter_mut().for_each(essence),
        Value::Number(number) => *answer = format!("{:.6}", number.as_f64().unwrap()).into(),
        _ => {}
    }
}

pub async fn forwarded_bytes(relay: &TestRelay) -> u64 {
    let metrics = relay.http().get("metrics").await.unwrap().ok().text();
    let bytes = metrics.lines().find_map(|line| line.strip_prefix("wordraft_relay_forwarded_bytes_total "));
    bytes.unwrap().parse().unwrap()
}

#[tokio::test]
async fn an_observer_answers_like_a_local_run_without_fetching_the_texts() {
    let relay = TestRelay::start(0).await;
    let link = relay.link();
    let mut servers = Vec::new();
    for name in ["Ada", "Bo"] {
        servers.push(TestNode::start(&link, name));
        relay.cluster().see_member(name).await;
    }
    relay.cluster().see_final_level().await;

    let folder = tempfile::tempdir().unwrap();
    for (seed, bytes) in (0..).zip([3_300_000, 600_000, 1_000]) {
        std::fs::write(folder.path().join(format!("{seed}.txt")), text(seed, bytes)).unwrap();
    }
    let files = folder.path().to_str().unwrap();
    wordraft(&["documents", "add", files, "--relay", &link], b"").await.output();

    let questions: [&[&str]; 8] = [
        &["collocates", "sea"],
        &["words"],
        &["keywords"],
        &["dispersion", "the * sea"],
        &["find", "sea", "--sort=left"],
        &["find", "ship", "--width=0", "--limit=5000"],
        &["frequencies", "ship*,tant,sea * ship"],
        &["frequencies", "sea NEAR/4 ships,the NOT NEAR/6 sea * ship"],
    ];
    for question in questions {
        let before = forwarded_bytes(&relay).await;
        let mut answer =
            wordraft(&[question, &["--json", "--documents=*", "--relay", &link]].concat(), b"").await.json();
        let moved = forwarded_bytes(&relay).await - before;
        assert!(moved < 1_000_000, "{question:?} has moved {moved} bytes");

        let input = if question[0] == "frequencies" { format!("--files={files}") } else { files.to_owned() };
        let mut expected = wordraft(&[question, &["--json", "--local", &input]].concat(), b"").await.json();
        [&mut answer, &mut expected].into_iter().for_each(essence);
        assert_eq!(answer, expected, "{question:?}");
    }
}

#[tokio::test]
async fn a_selection_sees_every_change_that_another_member_has_acknowledged() {
    let relay = TestRelay::start(1).await;
    let mut other = TestNode::start_with(&relay.link(), "Ada", &["--http", "127.0.0.1:0"]);
    let other = other.cluster().await;
    other.see_member("Ada").await;
    let listed = async || other.room().get("documents").await.unwrap().ok().json()["documents"][0].clone();
    assert_eq!(listed().await, Value::Null);

    let link = relay.link();
    let change = async |arguments: &[&str]| {
        wordraft(&[&["documents"], arguments, &["--relay", &link]].concat(), b"").await.output();
    };
    relay.room().post("documents?name=draft", b"the sea".to_vec()).await.unwrap().ok();
    assert_eq!(listed().await["name"], "draft");
    change(&["rename", "draft", "essay"]).await;
    assert_eq!(listed().await["name"], "essay");
    change(&["describe", "essay", "--field=year=1813"]).await;
    assert_eq!(listed().await["fields"]["year"], "1813");
    change(&["rm", "essay"]).await;
    assert_eq!(listed().await, Value::Null);
}
