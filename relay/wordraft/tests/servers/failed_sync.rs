//! One sync of the blocks' index fails, the server goes on, and later the power fails.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::cli::wordraft_binary;
use testkit::cluster::TIMEOUT;
use testkit::{TestRelay, archive, until};

/// So many that the index has several pages.
const TEXTS: usize = 400;

/// A program that runs wordraft on a disk that `source`, a file of this folder, makes fail. That reads `trigger` from `variable`.
pub fn on_failing_disk(folder: &Path, source: &str, variable: &str, trigger: &Path) -> PathBuf {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/servers").join(source);
    let (library, program) = (folder.join("disk.so"), folder.join("wordraft"));
    let mut compiler = Command::new("cc");
    compiler.args(["-O1", "-shared", "-fPIC", "-o"]).args([&library, &source]).arg("-ldl");
    assert!(compiler.status().expect("Rust needs a C compiler, too").success());
    let script = format!(
        "#!/bin/sh\n{variable}='{}' LD_PRELOAD='{}' exec '{}' \"$@\"\n",
        trigger.display(),
        library.display(),
        wordraft_binary().display()
    );
    fs::write(&program, script).expect("a script can be written");
    testkit::os::set_mode(&program, 0o700);
    program
}

fn archive_of_texts() -> Vec<u8> {
    let texts: Vec<String> = (0..TEXTS).map(|number| format!("alpha beta text {number}")).collect();
    let files = texts.iter().enumerate().map(|(number, text)| (format!("{number}.txt"), text.as_bytes()));
    archive::tar(&files.collect::<Vec<_>>())
}

#[tokio::test]
#[ignore = "needs a C compiler: cargo xtask test operations"]
async fn texts_survive_a_failed_sync_and_a_power_failure() {
    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let trigger = folder.path().join("fail");
    let program = on_failing_disk(folder.path(), "failed_sync.c", "FAIL_ONCE", &trigger);
    let data = tempfile::tempdir().expect("a directory for a test can be made");
    let mut relay = TestRelay::start_in(data, &program, 1, &[]).await;
    let room = relay.room();
    let add = async |name: &str, text: Vec<u8>| room.post(&format!("documents?name={name}"), text).await;
    let added = add("texts.tar", archive_of_texts()).await.expect("an answer");
    assert_eq!(added.status, 201, "{}", added.text());

    fs::write(&trigger, "").expect("a file");
    let _refused_or_tried_again = add("during", b"alpha during".to_vec()).await;
    assert!(!trigger.exists(), "no sync has failed");
    until("a text that is taken again", TIMEOUT, async || {
        match add("later", b"alpha later".to_vec()).await {
            Ok(answer) if answer.status == 201 => Ok(()),
            answer => Err(format!("{answer:?}")),
        }
    })
    .await;

    relay.kill();
    let index = relay.data().join("node-1/blocks.redb");
    fs::rename(index.with_extension("redb.disk"), &index).expect("what the disk has of the index");
    relay.restart().await;
    let documents = relay.room().get("documents").await.expect("an answer").json();
    let documents = documents["documents"].as_array().expect("a list").clone();
    assert!(documents.len() > TEXTS, "{} texts", documents.len());
    for document in documents {
        let id = document["id"].as_str().expect("an id is a text");
        let content = relay.room().get(&format!("documents/{id}/content")).await.expect("an answer");
        assert_eq!(content.status, 200, "{document}: {}", content.text());
    }
}
