//! The page as a contributor gets it: from `trunk serve`, which forwards requests to a relay.

use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tempfile::NamedTempFile;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Http, Process, TestRelay, Text, reserve_port, until};

/// The relay's address in Trunk.toml.
const USUAL_RELAY: &str = "127.0.0.1:3000";
/// Trunk listens only after it has built the page. The suite has compiled the modules before.
const BUILD_TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// A copy of Trunk.toml for this relay. It is next to the original, because its paths start from its folder.
fn settings_for(relay: &TestRelay) -> NamedTempFile {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let original = std::fs::read_to_string(root.join("Trunk.toml")).unwrap();
    assert!(original.contains(USUAL_RELAY));

    let copy = tempfile::Builder::new().suffix(".toml").tempfile_in(root).unwrap();
    std::fs::write(&copy, original.replace(USUAL_RELAY, &format!("127.0.0.1:{}", relay.port()))).unwrap();
    copy
}

/// Starts `trunk serve`, and returns it with its URL once it forwards requests.
async fn serve(settings: &Path) -> (Process, String) {
    let port = reserve_port();
    let mut command = Command::new("trunk");
    command.args(["serve", "--skip-version-check", "--disable-address-lookup", "--port", &port.to_string()]);
    command.arg("--config").arg(settings);
    let mut trunk = Process::start("trunk", command);

    let origin = format!("http://127.0.0.1:{port}");
    let http = Http::new(&origin);
    let answer = until("an answer from Trunk", BUILD_TIME_MAX, async || {
        assert_eq!(trunk.ended(), None, "Trunk has ended");
        http.get("/api/v1/rooms/lobby/cluster").await
    });
    let answer = answer.await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    assert!(answer.text().starts_with('{'), "the page has answered instead of the relay");
    (trunk, origin)
}

#[tokio::test]
#[ignore = "needs Chromium and Trunk: cargo xtask test trunk"]
async fn two_tabs_join_a_relay_through_trunk_and_count_a_file() {
    let relay = TestRelay::start(1).await;
    let settings = settings_for(&relay);
    let (_trunk, origin) = serve(settings.path()).await;

    let browser = Browser::start().await;
    let link = format!("{origin}/r/lobby");
    let tabs = [browser.open(&link).await, browser.open(&link).await];
    assert_ne!(tabs[0].joined().await, tabs[1].joined().await);

    let text = Text::generate(5000, 1);
    tabs[0].element("#drop").await;
    tabs[0].drop_files("#drop", &[text.path()]).await;
    let is_counted = format!(
        "document.querySelector('#job[data-state=done] #total-words')?.textContent.replace(/\\D/g, '') == '{}'",
        text.total
    );
    for tab in &tabs {
        tab.until(&is_counted, TIMEOUT).await;
    }
}
