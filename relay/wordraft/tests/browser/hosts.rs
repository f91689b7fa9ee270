//! Machines of their own. Tabs that open the page by http from elsewhere may store nothing; servers beside them may.

use node::wire::identity::RoomToken;
use serde_json::Value;
use tempfile::TempDir;
use testkit::cli::wordraft_binary;
use testkit::cluster::{TIMEOUT, members};
use testkit::network::{Host, Network, is_inside, run_inside};
use testkit::{Browser, Cluster, Http, Process, Text, wordraft};

const NOTHING_SURVIVES: &str = "nothing here survives";

#[test]
#[ignore = "needs Chromium and user namespaces: cargo xtask test operations"]
fn servers_keep_the_data_of_diskless_tabs() {
    if !is_inside() {
        return run_inside(servers_keep_the_data_of_diskless_tabs);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(three_tabs_and_then_three_servers());
}

async fn three_tabs_and_then_three_servers() {
    let network = Network::new();
    let host = network.host(2);
    let (mut relay, data) =
        start(&host, &["relay", "--nodes", "0", "--listen", &format!("{}:0", host.address)]);
    let link = relay.logged("a link", |line| Some(line.strip_prefix("open ")?.to_owned())).await;
    let secret = std::fs::read_to_string(data.path().join("relay/secret")).expect("others can reach it");
    let room = link.replace("/r/", "/api/v1/rooms/");
    let cluster = Cluster::new(Http::with_token(&room, &RoomToken::member(&secret).to_text()));
    let link = format!("{link}#{secret}");

    let browser = Browser::start().await;
    for _ in 0..3 {
        let tab = browser.open(&link).await;
        tab.joined().await;
        let warns = format!("document.querySelector('#warning')?.textContent.includes('{NOTHING_SURVIVES}')");
        tab.until(&warns, TIMEOUT).await;
    }
    let status = wordraft(&["status", "--relay", &link], b"").await.output();
    assert!(status.contains(NOTHING_SURVIVES), "{status}");

    cluster.room().put("kv/colour", "red").await.expect("an answer").ok();
    let text = Text::generate(3_000_000, 1);
    let path = text.path().display().to_string();
    let counted = wordraft(&["count", "--keep", "--json", "--relay", &link, &path], b"").await.json();
    let [job, document] = [&counted["job"], &counted["documents"][0]].map(|id| id.as_str().expect("an id"));

    let stored = cluster.room().get(&format!("documents/{document}")).await.expect("an answer").ok().json();
    let blocks = stored["chunks"].as_u64();
    let is_tab = |member: &Value| member["kind"] == "tab";
    let servers: Vec<_> = (3..6)
        .map(|number| {
            start(
                &network.host(number),
                &["node", "--voter", "--relay", &link, "--name", &format!("Server {number}")],
            )
        })
        .collect();
    // The text, and the table that it came to.
    let has_all = |member: &Value| member["chunks"].as_u64() > blocks && member["lag"] == 0;
    let view = cluster
        .see("three servers that vote and hold all", |view| {
            let (tabs, servers): (Vec<&Value>, Vec<&Value>) =
                members(view).iter().partition(|member| is_tab(member));
            view["quorum"]["voters"] == 3
                && tabs.iter().all(|tab| tab["role"] == "learner")
                && servers.iter().filter(|server| has_all(server)).count() == 3
        })
        .await;
    assert_eq!(view["warning"], Value::Null, "{view}");

    // kill -9 of the browser with all of its tabs.
    drop(browser);
    cluster
        .see("that they are gone", |view| {
            !members(view).iter().any(|one| is_tab(one) && one["online"] == true)
        })
        .await;
    assert_eq!(cluster.room().get("kv/colour").await.expect("an answer").ok().text(), "red");
    let content = cluster.room().get(&format!("documents/{document}/content")).await.expect("an answer").ok();
    assert!(content.body == std::fs::read(text.path()).expect("the text is there"), "another text");
    cluster.assert_exact(job, &text).await;
    cluster.room().put("kv/size", "small").await.expect("an answer").ok();
    drop(servers);
}

/// A program on a host, with a data folder that stays as long as it runs.
fn start(host: &Host, arguments: &[&str]) -> (Process, TempDir) {
    let data = tempfile::tempdir().expect("a directory for a test can be made");
    let mut command = host.command(wordraft_binary());
    command.args(arguments).arg("--data").arg(data.path()).env("NO_COLOR", "1");
    (Process::start(&format!("{} on {}", arguments[0], host.address), command), data)
}
