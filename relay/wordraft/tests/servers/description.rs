//! The API does what its description says, and nothing else: schemathesis sends what may be sent, and what may not.

use std::path::Path;
use testkit::TestRelay;
use tokio::process::Command;

#[tokio::test]
async fn answers_are_those_of_the_description() {
    let relay = TestRelay::start(3).await;
    relay.cluster().see_voters(3).await;
    let directory = tempfile::tempdir().unwrap();
    let run = Command::new("schemathesis")
        .args(["--no-color", "--config-file"])
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("schemathesis.toml"))
        .args(["run", "--warnings=off"])
        .arg(format!("http://127.0.0.1:{}/api/openapi.json", relay.port()))
        // It keeps what it found where it runs.
        .current_dir(&directory)
        .output()
        .await
        .expect("schemathesis is on PATH: `cargo xtask test` puts it into target/tools/bin");
    let told = String::from_utf8_lossy(&run.stdout);
    assert!(run.status.success(), "{told}\n{}", String::from_utf8_lossy(&run.stderr));
    println!("{told}");
}
