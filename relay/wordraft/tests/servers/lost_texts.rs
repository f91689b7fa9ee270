//! Parts of texts that no disk has any more: whoever relies on them hears of it.

use server::backup::Missing;
use std::path::Path;
use testkit::{Finished, TestRelay, Text, wordraft};

async fn run(link: &str, arguments: &[&str]) -> Finished {
    wordraft(&[&["--relay", link], arguments].concat(), b"").await
}

fn path(path: &Path) -> &str {
    path.to_str().expect("a path is a text")
}

#[tokio::test]
async fn a_lost_text_is_named_in_every_view() {
    let mut relay = TestRelay::start(1).await;
    let (link, cluster) = (relay.link(), relay.cluster());
    let [lost, whole] = [1, 2].map(|seed| Text::generate(1_500_000, seed));
    let name = |text: &Text| text.path().file_name().expect("a file").to_str().expect("a text").to_owned();
    run(&link, &["documents", "add", path(lost.path())]).await.output();
    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let file = folder.path().join("all.backup");
    run(&link, &["backup", path(&file)]).await.output();
    let before = std::fs::read(&file).expect("a backup");

    relay.stop().await;
    for name in ["blocks.data", "blocks.redb"] {
        std::fs::remove_file(relay.data().join("node-1").join(name)).expect("a file of the node");
    }
    relay.restart().await;
    run(&link, &["documents", "add", path(whole.path())]).await.output();

    let view = cluster.see("the loss", |view| view["trouble_kind"] == "texts_lost").await;
    assert!(view["trouble"].as_str().is_some_and(|trouble| trouble.contains(&name(&lost))), "{view}");
    assert!(view["trouble_code"].is_null(), "earlier programs could not read it: {view}");
    let listed = run(&link, &["documents", "ls"]).await.output();
    let line = |text| listed.lines().find(|line| line.contains(&name(text))).expect("a line for each");
    assert!(line(&lost).contains(" lost ") && !line(&whole).contains(" lost "), "{listed}");
    let counted = run(&link, &["count", "--documents", &name(&lost)]).await;
    assert_eq!(counted.code, Some(1));
    assert!(counted.stderr.contains(&name(&lost)), "{}", counted.stderr);

    let taken = run(&link, &["backup", path(&file)]).await;
    assert_eq!(taken.code, Some(1));
    assert!(taken.stderr.contains(&name(&lost)) && !taken.stderr.contains(&name(&whole)), "{}", taken.stderr);
    assert!(std::fs::read(&file).expect("a backup") == before, "it has what is lost now");
    let (rest, data) = (folder.path().join("all.backup.incomplete"), folder.path().join("data"));
    let restored = run(&link, &["restore", path(&rest), "--data", path(&data), "--json"]).await;
    let missing: Missing = serde_json::from_value(restored.json()["missing"].clone()).expect("a list");
    assert_eq!(missing.texts, [name(&lost)]);
    assert!(restored.stderr.contains(&name(&lost)), "{}", restored.stderr);
}
