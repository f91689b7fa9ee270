//! The procedures of `docs/relays.md` that could lose data, step by step: nothing is lost by following them.

use crate::disturbance::number;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, leader, start_all};
use testkit::network::{is_inside, run_inside};
use testkit::{Finished, Http, Network, Text, until, wordraft, wordraft_binary};

fn path(path: &Path) -> &str {
    path.to_str().expect("a path of ASCII")
}

async fn three() -> [Machine; 3] {
    start_all([(); 3].map(|()| Machine::local())).await
}

async fn run(link: &str, arguments: &[&str]) -> Finished {
    wordraft(&[&["--relay", link], arguments].concat(), b"").await
}

/// "Replace a machine", steps 1 to 3.
async fn replace(machine: &mut Machine, link: &str) {
    run(link, &["safe-to", "wipe", &machine.address.to_string(), "--wait", "--timeout", "10m"])
        .await
        .output();
    machine.lose_disk();
    machine.restart();
}

async fn readiness(machine: &Machine) -> Result<(), String> {
    let answer = Http::new(&format!("http://{}", machine.address)).get("/readyz").await;
    let answer = answer.map_err(|error| error.to_string())?;
    if answer.status == 200 { Ok(()) } else { Err(answer.text()) }
}

async fn until_ready(machine: &Machine) {
    until("readiness", TIMEOUT, async || readiness(machine).await).await;
}

/// Returns the text's id.
async fn add(link: &str, text: &Text) -> Option<String> {
    let added = run(link, &["documents", "add", "--json", path(text.path())]).await;
    let id = |added: Value| added["documents"][0]["id"].as_str().expect("an id").to_owned();
    (added.code == Some(0)).then(|| id(added.json()))
}

async fn assert_whole(link: &str, id: &str, text: &Text) {
    let stored = run(link, &["documents", "get", id]).await;
    assert_eq!(stored.code, Some(0), "{}", stored.stderr);
    assert!(stored.stdout == std::fs::read(text.path()).unwrap(), "the text {id} differs");
}

fn has_problem(view: &Value, code: &str) -> bool {
    view["problems"].as_array().is_some_and(|problems| problems.iter().any(|problem| problem["code"] == code))
}

#[tokio::test]
async fn a_machine_may_stop_only_while_the_others_can_continue_without_it() {
    let mut machines = three().await;
    let (link, text) = (machine::link(&machines), Text::generate(100_000, 1));
    let id = add(&link, &text).await.expect("a stored text");
    let [first, second] = [0, 1].map(|at| machines[at].address.to_string());
    replace(&mut machines[0], &link).await;
    until_ready(&machines[0]).await;
    // A ready machine has its vote and its copies.
    machines[2].process().kill();
    machines[1].cluster().put("without the third", "yes").await;

    let refused = run(&machines[0].link(), &["safe-to", "stop", &second]).await;
    assert_eq!(refused.code, Some(5), "{}", refused.stderr);
    assert!(refused.stderr.contains("Writes need 2 of the voters, and 1 would be"), "{}", refused.stderr);
    let late = run(&link, &["safe-to", "wipe", &first, "--wait", "--timeout", "1s", "--json"]).await;
    let answer: Value = serde_json::from_slice(&late.stdout).expect("the machine, as JSON");
    assert_eq!((late.code, &answer["may_wipe"]), (Some(6), &false.into()), "{}", late.stderr);
    assert_eq!(run(&link, &["safe-to", "stop", "elsewhere"]).await.code, Some(2));
    assert_whole(&machines[0].link(), &id, &text).await;
}

/// `REPLACEMENTS` is the number of rounds.
#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn every_disk_is_replaced_in_turn_on_slow_links_under_writes_and_uploads() {
    if !is_inside() {
        return run_inside(every_disk_is_replaced_in_turn_on_slow_links_under_writes_and_uploads);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let network = Network::new();
        let mut machines = start_all([2, 3, 4].map(|number| Machine::on(network.host(number)))).await;
        let (link, is_done) = (machine::link(&machines), AtomicBool::new(false));
        let mut texts = Vec::new();
        for text in (0..8).map(|seed| Text::generate(3_000_000, seed)) {
            texts.push((add(&link, &text).await.expect("a stored text"), text));
        }
        machines.iter().for_each(|machine| machine.host().limit("20mbit"));
        let operator = async {
            for at in (0..3 * number("REPLACEMENTS").unwrap_or(1)).map(|turn| turn as usize % 3) {
                replace(&mut machines[at], &link).await;
            }
            is_done.store(true, Ordering::Relaxed);
        };
        let (_, keys, uploads) = tokio::join!(operator, write(&link, &is_done), upload(&link, &is_done));
        assert!(!uploads.is_empty());
        texts.extend(uploads);
        assert_kept(&machines[0].link(), &keys, &texts).await;
    });
}

/// Returns the link to a new kept room.
async fn create_room(link: &str, name: &str) -> String {
    let created = run(link, &["rooms", "create", name, "--json"]).await.json();
    link.replace("lobby", created["room"].as_str().unwrap())
}

/// A kept room with one text.
struct SleepingRoom {
    link: String,
    text_id: String,
    text: Text,
}

impl SleepingRoom {
    async fn create(link: &str, number: u64) -> SleepingRoom {
        let link = create_room(link, &format!("sleeping {number}")).await;
        let text = Text::generate(10_000, number);
        let text_id = add(&link, &text).await.expect("a stored text");
        SleepingRoom { link, text_id, text }
    }

    /// Wakes the room through `machine`, and checks that it has its text and accepts a write.
    async fn wake(&self, machine: &Machine) {
        let (_, room) = self.link.split_once("/r/").expect("a link names a room");
        let link = format!("http://{}/r/{room}", machine.address);

        // A leader of the release raises an old room slowly, which can take longer than a command waits.
        until("a write in a room that has slept", TIMEOUT, async || {
            let written = run(&link, &["kv", "put", "awake", "yes"]).await;
            if written.code == Some(0) { Ok(()) } else { Err(written.stderr) }
        })
        .await;
        assert!(level_of(&link).await >= 7, "{link}");
        assert_whole(&link, &self.text_id, &self.text).await;
    }
}

async fn level_of(link: &str) -> u64 {
    run(link, &["status", "--json"]).await.json()["level"].as_u64().expect("a number")
}

async fn see_rooms_asleep(machines: &[Machine]) {
    for machine in machines {
        until("sleeping rooms", TIMEOUT, async || {
            let rooms = run(&machine.link(), &["rooms", "ls", "--json"]).await.json().to_string();
            if rooms.contains("\"awake\":true") { Err(rooms) } else { Ok(()) }
        })
        .await;
    }
}

/// Starts the relays that are to be upgraded, with a sleeping room for each step of the upgrade.
///
/// `cargo xtask upgrade-test` sets `RELEASED`, the program that they start with. Its rooms go to sleep at level 5, and the main
/// room then moves on.
async fn start_with_sleeping_rooms(machines: &mut [Machine]) -> Vec<SleepingRoom> {
    let link = machine::link(&*machines);
    let released = std::env::var_os("RELEASED").map(PathBuf::from);
    let arguments = ["--room-idle=1", "--join", &link];
    let cap: &[&str] = if released.is_some() { &["--level-max=5"] } else { &[] };
    for machine in &mut *machines {
        machine.program = released.clone().unwrap_or_else(wordraft_binary);
        machine.start(&[&arguments, cap].concat());
    }
    leader(machines).await;

    let mut rooms = Vec::new();
    for number in 0..machines.len() as u64 {
        let room = SleepingRoom::create(&link, number).await;
        assert!(released.is_none() || level_of(&room.link).await == 5);
        rooms.push(room);
    }
    see_rooms_asleep(machines).await;

    if released.is_some() {
        for machine in &mut *machines {
            machine.process().kill();
        }
        for machine in &mut *machines {
            machine.start(&arguments);
        }
        leader(machines).await;
        machines[0].cluster().see("level 7", |view| view["level"] == 7).await;
    }
    rooms
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn three_relays_are_upgraded_one_by_one_under_writes_and_uploads() {
    let mut machines = [(); 3].map(|()| Machine::local());
    let link = machine::link(&machines);
    let sleeping = start_with_sleeping_rooms(&mut machines).await;
    let busy = create_room(&link, "busy").await;
    let deleted = create_room(&link, "deleted").await;

    let is_done = AtomicBool::new(false);
    let operator = async {
        for (at, machine) in machines.iter_mut().enumerate() {
            machine.cluster().put("upgrading", &at.to_string()).await;
            machine.process().stop().await;
            machine.program = wordraft_binary();
            machine.restart();
            until_ready(machine).await;
            machine.cluster().see("all voters", |view| view["quorum"]["online"] == 3).await;

            // A room that wakes on an upgraded machine serves its text only after the last upgrade.
            if std::env::var_os("RELEASED").is_none() {
                sleeping[at].wake(machine).await;
            }
            if at == 0 {
                run(&machine.link(), &["rooms", "rm", "deleted", "--yes"]).await.output();
            }
        }
        machines[0].cluster().see_final_level().await;
        replace(&mut machines[0], &link).await;
        until_ready(&machines[0]).await;
        is_done.store(true, Ordering::Relaxed);
    };
    let work = async |link| tokio::join!(write(link, &is_done), upload(link, &is_done));
    let (_, in_main, in_busy) = tokio::join!(operator, work(&link), work(&busy));

    for (link, (keys, texts)) in [(&link, in_main), (&busy, in_busy)] {
        assert_kept(link, &keys, &texts).await;
    }
    for room in &sleeping {
        room.wake(&machines[0]).await;
    }
    assert!(run(&deleted, &["documents", "ls"]).await.stderr.contains(base::ROOM_DELETED));
}

async fn assert_kept(link: &str, keys: &[String], texts: &[(String, Text)]) {
    println!("{} keys and {} texts were acknowledged", keys.len(), texts.len());
    assert!(!keys.is_empty() && !texts.is_empty());
    for (id, text) in texts {
        assert_whole(link, id, text).await;
    }
    for key in keys {
        assert_eq!(run(link, &["kv", "get", key]).await.output().trim_end(), key);
    }
}

/// Returns the keys that were acknowledged.
async fn write(link: &str, is_done: &AtomicBool) -> Vec<String> {
    let mut keys = Vec::new();
    for key in (0..).map(|number| format!("key{number}")).take_while(|_| !is_done.load(Ordering::Relaxed)) {
        if run(link, &["kv", "put", &key, &key]).await.code == Some(0) {
            keys.push(key);
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    keys
}

/// Returns the texts that were acknowledged, with their ids.
async fn upload(link: &str, is_done: &AtomicBool) -> Vec<(String, Text)> {
    let mut texts = Vec::new();
    for seed in (100..).take_while(|_| !is_done.load(Ordering::Relaxed)) {
        let text = Text::generate(100_000, seed);
        texts.extend(add(link, &text).await.map(|id| (id, text)));
        tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    }
    texts
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_machine_with_three_nodes_writes_nothing_alone_after_the_others_have_failed_in_turn() {
    let mut machines = [(); 3].map(|()| Machine::local());
    let link = machine::link(&machines);
    machines[0].start(&["--join", &link, "--nodes", "3"]);
    machines[1..].iter_mut().for_each(|machine| machine.join(&link));
    machines[0].cluster().see("spread votes", |view| view["quorum"]["machines_can_lose"] == 1).await;
    machines[0].cluster().put("before", "yes").await;
    machines[2].process().kill();
    // Twice the time after which an offline voter is replaced.
    machines[0]
        .cluster()
        .see("6 s without it", |view| view["relays"].to_string().contains(r#""away_seconds":6"#))
        .await;
    machines[1].process().kill();
    assert!(machines[0].room().put("kv/alone", "yes").await.unwrap().status >= 500);
    let status = run(&machines[0].link(), &["status"]).await.output();
    assert!(
        status.contains("may be working at other relays") && !status.contains("wordraft recover"),
        "{status}"
    );
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn two_clusters_survive_restarts_until_the_operator_gives_one_up() {
    let mut machines = three().await;
    machines[0].process().stop().await;
    wordraft(&["recover", "--yes", "--data", path(machines[0].data()), "--relay", &machines[0].link()], b"")
        .await
        .output();
    machines[1].cluster().put("side", "majority").await;
    machines[0].restart();
    machines[0].cluster().put("side", "recovered").await;
    for at in [1, 2, 0] {
        machines[at].cluster().see_problem("two_clusters").await;
        machines[at].process().stop().await;
        machines[at].restart();
        machines[at].cluster().see_problem("two_clusters").await;
    }
    assert_eq!(machines[2].cluster().get("side").await, "majority");

    // "End two clusters", in favour of the smaller one.
    let folder = tempfile::tempdir().unwrap();
    run(&machines[1].link(), &["backup", path(&folder.path().join("given-up.backup"))]).await.output();
    machines[1..].iter_mut().for_each(Machine::lose_disk);
    machines[1..].iter_mut().for_each(Machine::restart);
    leader(&machines).await;
    for machine in &machines {
        machine.cluster().see("one cluster", |view| !has_problem(view, "two_clusters")).await;
        assert_eq!(machine.cluster().get("side").await, "recovered");
    }
}

/// Three new machines, of which the first `restored` have a backup with the key `started`. None is running.
async fn restored_on(restored: usize) -> [Machine; 3] {
    let [old] = start_all([Machine::local()]).await;
    let backup = old.data().join("all.backup");
    run(&old.link(), &["backup", path(&backup)]).await.output();
    let machines = [(); 3].map(|()| Machine::local());
    for machine in &machines[..restored] {
        // As on a new volume.
        std::fs::create_dir(machine.data().join("lost+found")).unwrap();
        wordraft(&["restore", path(&backup), "--data", path(machine.data())], b"").await.output();
    }
    machines
}

#[tokio::test]
async fn a_backup_is_restored_onto_three_machines_while_clients_wait_at_the_empty_ones() {
    let mut machines = restored_on(1).await;
    let link = machine::link(&machines);
    machines[1..].iter_mut().for_each(|machine| machine.join(&link));
    let clusters = [1, 2].map(|at| machines[at].cluster());
    let last = async {
        clusters[0].see_problem("founding_waits").await;
        machines[0].join(&link);
    };
    tokio::join!(clusters[0].put("second", "yes"), clusters[1].put("third", "yes"), last);
    leader(&machines).await;
    assert_eq!(machines[2].cluster().get("started").await, "yes");
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_backup_that_is_restored_on_all_machines_gives_one_cluster_and_says_what_to_do() {
    let mut machines = restored_on(3).await;
    let link = machine::link(&machines);
    machines.iter_mut().for_each(|machine| machine.join(&link));
    machines[0].cluster().put("after", "yes").await;
    for machine in &machines {
        assert_eq!(machine.cluster().get("after").await, "yes");
        let advice =
            |view: &Value| view["problems"].to_string().matches("start it with an empty folder").count();
        machine.cluster().see("the two stopped nodes", |view| advice(view) == 2).await;
    }
}

/// "Run on Kubernetes": pods start in parallel, and a rolling update waits only for the readiness probe.
#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn an_orchestrator_that_waits_for_readiness_can_replace_every_disk() {
    let mut machines = [(); 3].map(|()| Machine::local());
    let link = machine::link(&machines);
    machines[0].join(&link);
    until("the advice to start in parallel", TIMEOUT, async || match readiness(&machines[0]).await {
        Err(reason) if reason.contains("at the same time") => Ok(()),
        other => Err(other),
    })
    .await;
    machines[1..].iter_mut().for_each(|machine| machine.join(&link));
    for machine in &machines {
        until_ready(machine).await;
    }
    let text = Text::generate(3_000_000, 2);
    let id = add(&link, &text).await.expect("a stored text");
    for machine in machines.iter_mut().rev() {
        machine.lose_disk();
        machine.restart();
        until_ready(machine).await;
    }
    assert_whole(&link, &id, &text).await;
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn excluding_one_of_three_voters_says_that_one_is_left() {
    let machines = three().await;
    let third = machines[2].cluster().see("its node", |_| true).await["node"].as_str().unwrap().to_owned();
    let excluded = run(&machines[0].link(), &["members", "set", &third, "non-voter"]).await;
    assert!(
        excluded.code == Some(0) && excluded.stderr.contains("1 voter instead of 3"),
        "{}",
        excluded.stderr
    );
    machines[0].cluster().see_problem("voters_excluded").await;
}
