//! Several relays found one cluster, however they are started, and never a second.

use crate::disturbance::number;
use futures_util::StreamExt as _;
use testkit::machine::{self, Machine, leader, start_all};
use testkit::network::{is_inside, run_inside};
use testkit::{Network, wordraft};

/// Starts three machines at once, `FIRST_STARTS` times. `named`: the machines in each one's `--join`.
async fn start_together(named: [&[usize]; 3]) {
    let start = async |_| {
        let mut machines = [(); 3].map(|()| Machine::local());
        let links = named.map(|named| machine::link(named.iter().map(|index| &machines[*index])));
        machines.iter_mut().zip(&links).for_each(|(machine, link)| machine.join(link));
        // A second cluster would acknowledge a write that the other machines cannot read.
        let clusters = machines.each_ref().map(Machine::cluster);
        tokio::join!(clusters[0].put("a", "1"), clusters[1].put("b", "1"), clusters[2].put("c", "1"));
        leader(&machines).await;
        for (cluster, key) in clusters.iter().flat_map(|cluster| ["a", "b", "c"].map(|key| (cluster, key))) {
            assert_eq!(cluster.get(key).await, "1");
        }
    };
    futures_util::stream::iter(0..number("FIRST_STARTS").unwrap_or(1)).for_each_concurrent(4, start).await;
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn machines_that_name_each_other_in_a_ring_found_one_cluster() {
    start_together([&[1], &[2], &[0]]).await;
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn machines_that_name_the_first_found_one_cluster() {
    start_together([&[0], &[0], &[0]]).await;
}

#[tokio::test]
async fn machines_with_the_same_list_found_one_cluster() {
    start_together([&[0, 1, 2]; 3]).await;
}

/// As behind a forwarded port without hairpin NAT.
#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn machines_that_cannot_reach_their_own_address_found_one_cluster() {
    if !is_inside() {
        return run_inside(machines_that_cannot_reach_their_own_address_found_one_cluster);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let network = Network::new();
        let hosts = [2, 3, 4].map(|number| network.host(number));
        hosts.iter().for_each(|host| host.cut_from(&[host.address]));
        start_all(hosts.map(Machine::on)).await;
    });
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn a_machine_with_an_empty_disk_founds_nothing_while_the_others_are_silent() {
    let [mut lost, mut second, mut third] = start_all([(); 3].map(|()| Machine::local())).await;
    second.process().pause();
    third.process().pause();
    lost.lose_disk();
    lost.restart();
    lost.cluster().see_problem("founding_waits").await;
    let refused = lost.room().put("kv/started", "twice").await.unwrap();
    assert_eq!(refused.status, 503, "{}", refused.text());
    let status = wordraft(&["status", "--relay", &lost.link()], b"").await.output();
    assert!(status.contains(&second.address.to_string()), "it says whom it waits for: {status}");

    second.process().resume();
    third.process().resume();
    assert_eq!(lost.cluster().get("started").await, "yes");
    // The new relay and node take the places of the lost ones.
    let machines = [lost, second, third];
    leader(&machines).await;
    machines[1].cluster().see("three relays", |view| view["relays"].as_array().unwrap().len() == 3).await;
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn an_emptied_machine_whose_join_names_only_itself_founds_nothing() {
    let [mut first, mut second, mut third] = [(); 3].map(|()| Machine::local());
    let link = first.link();
    [&mut first, &mut second, &mut third].into_iter().for_each(|machine| machine.join(&link));
    second.cluster().see_voters(3).await;
    first.cluster().put("lock", "held").await;
    second.process().pause();
    third.process().pause();
    first.lose_disk();
    first.restart();
    first
        .cluster()
        .see("why it waits", |view| view["problems"].to_string().contains("names only itself"))
        .await;
    assert_eq!(first.room().put("kv/lock", "taken").await.unwrap().status, 503);
    second.process().resume();
    third.process().resume();
    assert_eq!(first.cluster().get("lock").await, "held");
}

#[tokio::test]
async fn a_relay_that_reaches_itself_by_a_shared_name_founds_nothing() {
    let mut machine = Machine::local();
    machine.start(&["--join", &machine.link(), "--public-url", &format!("http://{}", machine.address)]);
    machine.process().logged("the reason", |line| line.contains("own address in --join").then_some(())).await;
    machine.cluster().see_problem("founding_waits").await;
}

#[tokio::test]
async fn relays_with_different_clusters_say_so_and_keep_both() {
    let [[one], [mut other]] = [start_all([Machine::local()]).await, start_all([Machine::local()]).await];
    other.cluster().put("started", "elsewhere").await;
    other.process().stop().await;
    other.join(&one.link());
    one.cluster().see_problem("two_clusters").await;
    other.cluster().see_problem("two_clusters").await;
    assert_eq!(
        [one.cluster().get("started").await, other.cluster().get("started").await],
        ["yes", "elsewhere"]
    );
}

#[tokio::test]
async fn a_relay_with_another_secret_is_not_linked() {
    let [first] = start_all([Machine::local()]).await;
    let mut stranger = Machine::local();
    stranger.join(&format!("{}-guessed", first.link()));
    stranger.process().logged("the reason", |line| line.contains("different secrets").then_some(())).await;
    assert_eq!(first.cluster().see("its relays", |_| true).await["relays"].as_array().unwrap().len(), 1);
}
