//! Three machines, each a relay with a node: any one may fail, in any way. `cargo xtask bench failover` measures the pauses.

use crate::disturbance::number;
use serde_json::json;
use testkit::cluster::{TIMEOUT, members};
use testkit::machine::{self, Machine, leader, start_all};
use testkit::network::{is_inside, run_inside};
use testkit::{Network, TestNode, Text, until, wordraft};

#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn writes_continue_through_every_failure_of_one_machine() {
    testkit::use_default_timeouts();
    if !is_inside() {
        return run_inside(writes_continue_through_every_failure_of_one_machine);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let network = Network::new();
        let mut machines = start_all([2, 3, 4].map(|number| Machine::on(network.host(number)))).await;
        let faults = ["killed", "stopped", "hung", "cut-off"];
        for fault in faults {
            let at = leader(&machines).await;
            machines.rotate_left(at);
            let [victim, second, third] = &mut machines;
            match fault {
                "killed" => victim.process().kill(),
                "stopped" => assert!(victim.process().terminate().await.success()),
                "hung" => victim.process().pause(),
                _ => victim.host().cut_from(&[second.host().address, third.host().address]),
            }
            second.cluster().put(fault, "written").await;
            third.cluster().see_problem("relay_away").await;
            match fault {
                "killed" | "stopped" => victim.restart(),
                "hung" => victim.process().resume(),
                _ => mend_partition(victim, second).await,
            }
        }
        lose_one_link(&machines).await;
        for machine in &machines {
            for key in faults.iter().chain(&["one-link"]) {
                assert_eq!(machine.cluster().get(key).await, "written");
            }
        }
    });
}

/// A machine that is cut off says so, accepts no writes, and does not raise its term, which would force an election when it returns.
async fn mend_partition(victim: &Machine, other: &Machine) {
    victim
        .cluster()
        .see("that it is alone", |view| view["problems"].to_string().contains("linked to none of 2"))
        .await;
    assert_eq!(victim.room().put("kv/alone", "x").await.expect("an answer").status, 503);
    let term = async |machine: &Machine| machine.cluster().see("a term", |_| true).await["term"].as_u64();
    assert!(term(victim).await < term(other).await);
    victim.host().cut_from(&[]);
    victim.cluster().see("a leader", |view| view["quorum"]["healthy"] == true).await;
}

/// The leader and one follower cannot reach each other. The leader keeps its majority.
async fn lose_one_link(machines: &[Machine; 3]) {
    let at = leader(machines).await;
    let [first, far, near] = [0, 1, 2].map(|step| &machines[(at + step) % 3]);
    first.host().cut_from(&[far.host().address]);
    far.cluster().see_problem("relay_away").await;
    near.cluster().put("one-link", "written").await;
    first.host().cut_from(&[]);
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn without_two_of_three_machines_nothing_is_written_until_one_is_back() {
    let [mut first, mut second, mut third] = start_all([(); 3].map(|()| Machine::local())).await;
    second.process().kill();
    third.process().kill();
    first.cluster().see("that it is alone", |view| view["problems"].to_string().contains("none of 2")).await;
    let remove = ["relays", "remove", &second.address.to_string(), "--relay", &first.link()];
    assert_eq!(wordraft(&remove, b"").await.code, Some(5), "the other two might be running");
    first.process().kill();
    third.restart();
    third.cluster().see_problem("relay_away").await;
    assert_eq!(third.room().put("kv/alone", "x").await.unwrap().status, 503);
    second.restart();
    third.cluster().put("back", "two").await;
    assert_eq!(second.cluster().get("started").await, "yes");
}

#[tokio::test]
async fn nodes_and_commands_use_the_relays_that_are_left() {
    let mut machines = start_all([(); 3].map(|()| Machine::local())).await;
    let all = wordraft(&["link", "--all", "--relay", &machines[0].link()], b"").await.output();
    let all = all.lines().find(|line| line.contains(',')).expect("a link with several hosts").trim();
    let mut node = TestNode::start(&machines[0].link(), "Outpost");
    machines[1].cluster().see_member("Outpost").await;
    machines[0].process().kill();
    let has_moved = |view: &serde_json::Value| {
        let at_relays =
            view["relays"].as_array().unwrap().iter().filter_map(|relay| relay["members"].as_u64());
        at_relays.sum::<u64>() == 3
    };
    machines[1].cluster().see_problem("relay_away").await;
    machines[1].cluster().see("the node at another relay", has_moved).await;

    // Its link names only the dead relay, but it has saved the others' addresses.
    node.kill();
    machines[1].cluster().see("that it has left", |view| !has_moved(view)).await;
    node.restart();
    machines[1].cluster().see("the node again", has_moved).await;

    assert_eq!(wordraft(&["kv", "get", "started", "--relay", all], b"").await.output().trim(), "yes");
    wordraft(&["kv", "put", "k", "v", "--relay", &machine::link(&machines)], b"").await.output();
}

/// `COUNT_BYTES=200000000` takes long enough for all three to be killed during one job.
#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn a_count_is_exact_although_each_machine_is_killed() {
    let mut machines = start_all([(); 3].map(|()| Machine::local())).await;
    let text = Text::generate(number("COUNT_BYTES").unwrap_or(30_000_000), 1);
    let (room, body) = (machines[0].room(), std::fs::read(text.path()).unwrap());
    let document = room.post("documents?name=text", body).await.unwrap().ok().json();
    let job = room.post_json("jobs", &json!({"documents": [document["id"]]})).await.unwrap().ok().json();
    let job = job["id"].as_str().unwrap();
    for at in 0..machines.len() {
        let witness = machines[(at + 1) % 3].cluster();
        let state = until("the job's state", TIMEOUT, async || witness.job(job).await).await["state"].clone();
        assert!(
            state == "running" || number("COUNT_BYTES").is_none(),
            "it ended before machine {at} was killed"
        );
        machines[at].process().kill();
        witness.put("killed", &at.to_string()).await;
        machines[at].restart();
        let is_back = |view: &serde_json::Value| members(view).iter().all(|member| member["online"] == true);
        machines[at]
            .cluster()
            .see("all three again", |view| view["leader"].is_string() && is_back(view))
            .await;
    }
    machines[0].cluster().assert_exact(job, &text).await;
}
