//! Commands that last follow a failover, whatever has happened to their relay.

use futures_util::future::join_all;
use std::process::Command;
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, SECRET, leader, start_all};
use testkit::network::{is_inside, run_inside};
use testkit::{Gate, Hold, Network, Process, Text, until, wordraft, wordraft_binary};

async fn shows(watch: &mut Process, value: &str) {
    watch.logged(value, |line| line.ends_with(value).then_some(())).await;
}

/// Starts a watch that shows its first line at once.
async fn watch(link: &str) -> Process {
    let mut command = Command::new(wordraft_binary());
    command.args(["kv", "watch", "started", "--after", "0", "--relay", link]);
    let mut watch = Process::start("watch", command);
    shows(&mut watch, "= yes").await;
    watch
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(windows, ignore = "needs Unix signals")]
async fn a_watch_and_an_upload_leave_a_relay_that_hangs() {
    let mut machines = start_all([(); 3].map(|()| Machine::local())).await;
    let gates = join_all(machines.iter().map(|machine| Gate::to(machine.address))).await;
    let hosts: Vec<String> = gates.iter().map(Gate::host).collect();
    let link = format!("http://{}/r/lobby#{SECRET}", hosts.join(","));
    // Both commands have to begin at the first relay.
    gates.iter().zip([1_000_000, 0, 0]).for_each(|(gate, bytes)| gate.hold(Hold::After(bytes)));
    let mut watch = watch(&link).await;
    let text = Text::generate(6_000_000, 1);
    let hang = async {
        gates[0].reached().await;
        machines[0].process().pause();
        gates.iter().for_each(Gate::open);
        machines[1].cluster().put("started", "again").await;
    };
    let arguments = ["count", "--csv", text.path().to_str().unwrap(), "--relay", &link];
    let (counted, ()) = tokio::join!(wordraft(&arguments, b""), hang);
    assert_eq!(counted.output(), text.csv());
    shows(&mut watch, "= again").await;
    assert_eq!(watch.log().iter().filter(|line| line.ends_with("= yes")).count(), 1);
}

#[tokio::test]
async fn watches_end_without_a_leader_unless_they_are_stale() {
    let mut machines = start_all([(); 3].map(|()| Machine::local())).await;
    let room = machines[0].room();
    let open = async |path| room.request(reqwest::Method::GET, path).send().await.unwrap();
    let stream = open("keys/events").await;
    machines[1..].iter_mut().for_each(|machine| machine.process().kill());
    let events = tokio::time::timeout(TIMEOUT, stream.text()).await.expect("the stream ends").unwrap();
    assert!(events.contains("event: cut") && events.ends_with("\"reason\":\"no_quorum\"}\n\n"), "{events}");
    for path in [
        "keys/changes?after=1&wait=1",
        "keys/events?after=1",
        "kv?watch=true&after=0&consistency=linearizable",
    ] {
        assert_eq!(room.get(path).await.unwrap().json()["error"]["code"], "no_quorum", "{path}");
    }
    assert_eq!(room.get("keys/changes?after=1&wait=1&consistency=stale").await.unwrap().status, 200);
    assert_eq!(open("kv?watch=true&after=0").await.status(), 200, "released clients resume like this");
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn watches_reads_and_writes_leave_a_relay_that_is_cut_off() {
    testkit::use_default_timeouts();
    if !is_inside() {
        return run_inside(watches_reads_and_writes_leave_a_relay_that_is_cut_off);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let network = Network::new();
        let machines = start_all([2, 3, 4].map(|number| Machine::on(network.host(number)))).await;
        leader(&machines).await;
        let link = machine::link(&machines);
        let mut watch = watch(&link).await;
        machines[0].host().cut_from(&[machines[1].host().address, machines[2].host().address]);
        // A write that the old leader has taken may time out.
        let put = async || {
            Some(wordraft(&["kv", "put", "started", "again", "--relay", &link], b"").await)
                .filter(|put| put.code == Some(0))
                .ok_or("failed")
        };
        until("a write", TIMEOUT, put).await;
        shows(&mut watch, "= again").await;
        assert_eq!(wordraft(&["kv", "get", "started", "--relay", &link], b"").await.output(), "again");
    });
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix signals")]
async fn a_stopping_relay_tells_a_watch_where_to_resume() {
    let [mut machine] = start_all([Machine::local()]).await;
    let request = machine.room().request(reqwest::Method::GET, "keys/events?after=0");
    let mut stream = request.send().await.unwrap();
    while !String::from_utf8_lossy(&stream.chunk().await.unwrap().unwrap()).contains("event: put") {}

    machine.process().terminate().await;
    let events = stream.text().await.unwrap();
    assert!(events.ends_with("event: cut\ndata: {\"version\":1,\"reason\":\"stopping\"}\n\n"), "{events}");
}
