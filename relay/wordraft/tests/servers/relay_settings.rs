//! Relays name dangerous settings and refused links, report each other's problems, and keep their addresses right.

use serde_json::Value;
use std::net::{Ipv4Addr, SocketAddr};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use testkit::machine::{self, Machine, SECRET, leader, start_all};
use testkit::{Cluster, Process, reserve_port, wordraft_binary};
use tokio::net::{TcpListener, TcpStream};

pub async fn three() -> [Machine; 3] {
    start_all([(); 3].map(|()| Machine::local())).await
}

pub async fn restart(machine: &mut Machine, arguments: &[&str]) {
    machine.process().stop().await;
    machine.start(arguments);
}

fn problems(view: &Value) -> impl Iterator<Item = &Value> {
    view["problems"].as_array().into_iter().flatten()
}

/// Waits for a problem with this code, whose message has all of the phrases.
pub async fn see_problem(cluster: &Cluster, code: &str, phrases: &[&str]) {
    let is_it = |problem: &Value| {
        let message = problem["message"].as_str().unwrap_or_default();
        problem["code"] == code && phrases.iter().all(|phrase| message.contains(phrase))
    };
    cluster.see(&format!("{code} with {phrases:?}"), |view| problems(view).any(is_it)).await;
}

/// Waits until three relays are linked, their nodes vote, and the status has nothing against their settings, secrets and certificates.
pub async fn see_three_in_order(cluster: &Cluster) {
    let codes = ["unsafe_setting", "other_secret", "link_refused", "authority_at_risk", "relay_away"];
    let is_listed = |problem: &Value| codes.iter().any(|code| problem["code"] == *code);
    let is_in_order = |view: &Value| {
        let quorum = &view["quorum"];
        quorum["healthy"] == true && quorum["online"] == 3 && !problems(view).any(is_listed)
    };
    cluster.see("three relays without problems", is_in_order).await;
}

pub async fn see_logged(machine: &mut Machine, level: &str, phrase: &str) {
    let is_it = |line: &str| (line.contains(level) && line.contains(phrase)).then_some(());
    machine.process().logged(phrase, is_it).await;
}

/// Waits until the relay lists exactly these addresses, with the first as its own.
async fn see_addresses(machine: &Machine, expected: &[SocketAddr]) {
    let is_right = |view: &Value| {
        let relays = view["relays"].as_array().map(Vec::as_slice).unwrap_or_default();
        let is_listed = |address: &SocketAddr| {
            let state = if *address == expected[0] { "here" } else { "linked" };
            relays.iter().any(|it| it["address"] == format!("http://{address}") && it["state"] == state)
        };
        relays.len() == expected.len() && expected.iter().all(is_listed)
    };
    machine.cluster().see(&format!("the addresses {expected:?}"), is_right).await;
}

/// Stands for a DNS name: it forwards new connections to the port in `target`, and leaves open ones alone.
struct Name {
    address: SocketAddr,
    target: Arc<AtomicU16>,
}

impl Name {
    async fn of(machine: &Machine) -> Name {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let target = Arc::new(AtomicU16::new(machine.address.port()));
        let name = Name { address: listener.local_addr().unwrap(), target: target.clone() };
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, target.load(Ordering::Relaxed)));
            }
        });
        name
    }
}

async fn forward(mut client: TcpStream, port: u16) -> std::io::Result<()> {
    let mut relay = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    client.set_nodelay(true).and(relay.set_nodelay(true))?;
    tokio::io::copy_bidirectional(&mut client, &mut relay).await.map(drop)
}

#[tokio::test]
async fn every_relay_names_one_that_has_no_join() {
    let mut machines = [(); 3].map(|()| Machine::local());
    machines[0].start_alone();
    machines[0].cluster().put("started", "yes").await;
    let (first, all) = (machines[0].link(), machine::link(&machines));
    machines[1..].iter_mut().for_each(|machine| machine.join(&first));
    see_logged(&mut machines[0], "WARN", "has no --join").await;
    let address = machines[0].address.to_string();
    see_problem(&machines[2].cluster(), "unsafe_setting", &["has no --join", &address]).await;

    leader(&machines).await;
    restart(&mut machines[0], &["--join", &all]).await;
    see_three_in_order(&machines[0].cluster()).await;
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_join_that_names_only_the_relay_itself_is_named() {
    let [mut empty, mut with_data] = [(); 2].map(|()| Machine::local());
    empty.join(&empty.link());
    see_logged(&mut empty, "WARN", "only this relay itself").await;

    with_data.start_alone();
    with_data.cluster().put("started", "yes").await;
    let own = with_data.link();
    restart(&mut with_data, &["--join", &own]).await;
    see_logged(&mut with_data, "WARN", "only this relay itself").await;
    see_problem(&with_data.cluster(), "unsafe_setting", &["only this relay itself"]).await;
    assert_eq!(with_data.cluster().get("started").await, "yes");
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_refused_link_is_named_with_its_reason() {
    let [mut first, mut copy, mut other_room] = [(); 3].map(|()| Machine::local());
    first.start_alone();
    first.cluster().put("started", "yes").await;

    std::fs::create_dir(copy.data().join("relay")).unwrap();
    std::fs::copy(first.data().join("relay/relay.key"), copy.data().join("relay/relay.key")).unwrap();
    copy.join(&first.link());
    see_problem(&copy.cluster(), "link_refused", &["a copy", &first.address.to_string()]).await;

    other_room.start(&["--join", &other_room.link().replace("/lobby", "/attic")]);
    restart(&mut first, &["--join", &other_room.link()]).await;
    see_problem(&first.cluster(), "link_refused", &["attic", &other_room.address.to_string()]).await;
}

/// No file of the fourth relay may grow over 2 MB (4096 blocks), as if its disk were full.
#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn every_relay_reports_the_stopped_node_of_another() {
    let machines = three().await;
    let (data, address) = (tempfile::tempdir().unwrap(), format!("127.0.0.1:{}", reserve_port()));
    let mut command = Command::new("sh");
    command.args(["-c", "trap '' XFSZ; ulimit -f 4096; exec \"$0\" \"$@\""]).arg(wordraft_binary());
    command.args(["relay", "--listen", &address, "--join", &machine::link(&machines), "--data"]);
    command.arg(data.path());
    let _full = Process::start("full", command);
    for number in 1..=3 {
        machines[0].cluster().put(&format!("big{number}"), &"x".repeat(900_000)).await;
    }
    for machine in &machines {
        see_problem(&machine.cluster(), "node_stopped", &[&address]).await;
    }
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_relay_gives_up_a_name_that_leads_to_another_one_now() {
    let mut machines = [(); 3].map(|()| Machine::local());
    let names = [Name::of(&machines[1]).await, Name::of(&machines[2]).await, Name::of(&machines[0]).await];
    let addresses = names.each_ref().map(|name| name.address);
    let link = format!("http://{}/r/lobby#{SECRET}", addresses.map(|address| address.to_string()).join(","));
    machines.iter_mut().for_each(|machine| machine.join(&link));
    see_addresses(&machines[0], &[addresses[2], addresses[0], addresses[1]]).await;

    for (name, machine) in names.iter().zip(&machines) {
        name.target.store(machine.address.port(), Ordering::Relaxed);
    }
    let mut expected = addresses;
    for machine in &machines {
        see_addresses(machine, &expected).await;
        expected.rotate_left(1);
    }
}

/// The steps of "Change all addresses" in `docs/relays.md`.
#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn all_addresses_are_changed_machine_by_machine() {
    let mut machines = three().await;
    // 1. The link with the new addresses.
    let moved = [(); 3].map(|()| Machine::local());
    let (link, mut expected) = (machine::link(&moved), moved.each_ref().map(|machine| machine.address));
    // 2. One machine after the other.
    for (at, address) in expected.into_iter().enumerate() {
        machines[at].process().stop().await;
        machines[at].address = address;
        machines[at].join(&link);
        leader(&machines).await;
    }
    // 3. The list of relays.
    for machine in &machines {
        see_addresses(machine, &expected).await;
        see_three_in_order(&machine.cluster()).await;
        assert_eq!(machine.cluster().get("started").await, "yes");
        expected.rotate_left(1);
    }
}
