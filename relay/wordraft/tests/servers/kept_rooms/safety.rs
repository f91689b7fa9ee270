//! The status, the probes, the metrics and `safe-to` take the worst room.

use super::*;
use testkit::Network;
use testkit::network::{is_inside, run_inside};

fn has_essay(relay: &Machine, room: &str) -> bool {
    !files_with(&folder(relay, room), ESSAY).is_empty()
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_grown_cluster_can_lose_a_machine_only_when_every_room_can() {
    let mut relays = [(); 3].map(|()| Machine::local());
    relays[0].start_first(&["--room-idle=1"]);
    machine::leader(&relays[..1]).await;
    let mut essays = Vec::new();
    for number in 0..20 {
        essays.push(
            add_essay(&relays[0], &create(&relays[0], &format!("class {number}")).await[0], "verano").await,
        );
    }
    see_asleep(&relays[0]).await;

    let link = machine::link(&relays);
    for relay in &mut relays[1..] {
        relay.start(&["--room-idle=1", "--join", &link]);
    }
    relays[1].cluster().see("a spare machine", |view| view["quorum"]["can_lose"] == 1).await;
    relays[0].lose_disk();
    join_all(essays.iter().map(|essay| see_essay(&relays[1], essay))).await;
}

/// Has the third of three relays miss 6 MB of a room, and then fetch them slowly. `wait` must not return before it has them.
fn check_that_it_waits_for_a_slow_copy(leave: fn(&mut Machine), wait: impl AsyncFnOnce(&mut [Machine; 3])) {
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let network = Network::new();
        let mut relays = machine::start_all([2, 3, 4].map(|number| Machine::on(network.host(number)))).await;
        let [room, _] = create(&relays[0], "class").await;
        leave(&mut relays[2]);
        relays[0].cluster().see("that it is away", |view| view["quorum"]["online"] == 2).await;
        let text = long_text("slow", 6_000_000);
        add(&relays[0], &room, "long", &text).await;

        for relay in &relays[..2] {
            relay.host().limit("2mbit");
        }
        wait(&mut relays).await;
        for line in text.lines().step_by(4_999) {
            assert!(!files_with(&folder(&relays[2], &room), line).is_empty(), "{line}");
        }
    });
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test rooms"]
fn a_replaced_relay_is_ready_only_after_a_slow_copy() {
    if !is_inside() {
        return run_inside(a_replaced_relay_is_ready_only_after_a_slow_copy);
    }
    check_that_it_waits_for_a_slow_copy(Machine::lose_disk, async |relays| {
        relays[2].restart();
        see_probe(&relays[2], "readyz", 200).await;
    });
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test rooms"]
fn safe_to_waits_for_the_copies_of_a_room_in_use() {
    if !is_inside() {
        return run_inside(safe_to_waits_for_the_copies_of_a_room_in_use);
    }
    check_that_it_waits_for_a_slow_copy(
        |relay| relay.process().pause(),
        async |relays| {
            relays[2].process().resume();
            run(&relays[0].link(), &["safe-to", "wipe", &relays[1].address.to_string(), "--wait"]).await;
        },
    );
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_damaged_log_of_a_sleeping_room_counts_as_a_missing_copy_everywhere() {
    let relays = start::<3>().await;
    let [room, link] = create(&relays[0], "class").await;
    for name in ["the-first-name", "second", "third"] {
        add_essay(&relays[0], &room, name).await;
    }
    see_all_asleep(&relays).await;
    damage(&folder(&relays[2], &room), "the-first-name");
    run(&link, &["documents", "ls"]).await;

    let view =
        relays[0].cluster().see("the damage", |view| view["problems"].to_string().contains("damaged")).await;
    assert!(view["quorum"]["can_lose"] == 0 && view["problems"].to_string().contains(&room), "{view}");
    assert!(
        refusal(&relays[0].link(), &["safe-to", "wipe", &relays[1].address.to_string()])
            .await
            .contains(&room)
    );
    see_probe(&relays[2], "readyz", 503).await;
    let metrics = Http::with_token(&format!("http://{}", relays[1].address), &token(SECRET));
    see(&metrics, "metrics", |_, text| text.contains(&format!(r#"room="{room}",code="node_stopped""#))).await;

    std::fs::remove_dir_all(folder(&relays[2], &room)).unwrap();
    run(&relays[0].link(), &["safe-to", "wipe", &relays[1].address.to_string(), "--wait"]).await;
    assert!(has_essay(&relays[2], &room));
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_lost_essay_is_named_and_the_others_are_downloaded() {
    let [relay] = start().await;
    let [room, link] = create(&relay, "class").await;
    add_essay(&relay, &room, "verano").await;
    add(&relay, &room, "invierno", "La nieve fue blanca.").await;
    see_asleep(&relay).await;
    damage(&folder(&relay, &room), ESSAY);

    let [backup, zip] = ["nightly", "class.zip"].map(|name| relay.data().join(name).display().to_string());
    refusal(&relay.link(), &["backup", &backup]).await;
    assert!(wordraft(&["backup", "check", &backup], b"").await.output().contains("incomplete"));
    relay.cluster().see("the loss", |view| view["problems"].to_string().contains(&room)).await;
    assert!(
        operator(&relay).get(&format!("rooms/{room}/download")).await.is_err(),
        "earlier clients must notice"
    );
    assert!(refusal(&link, &["rooms", "download", "class", &zip]).await.contains("verano"));

    let added = wordraft(&["documents", "add", &zip, "--relay", &relay.link()], b"").await;
    assert!(added.stderr.contains("verano"), "{added:?}");
    assert_eq!(run(&relay.link(), &["documents", "ls"]).await["documents"][0]["name"], "invierno");
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_room_that_no_relay_can_run_is_reported_but_leaves_them_ready() {
    testkit::use_default_timeouts();
    let [first] = start().await;
    let mut second = Machine::local();
    second.start(&["--room-idle=1", "--join", &first.link()]);
    second.cluster().see("a leader", |view| view["leader"].is_string()).await;
    create(&second, "class").await;
    see_asleep(&first).await;

    second.lose_disk();
    second.restart();
    let probes = Http::new(&format!("http://{}", second.address));
    until("readiness", 4 * TIMEOUT, async || {
        let answer = probes.get("readyz").await.map_err(|error| error.to_string())?;
        (answer.status == 200).then_some(()).ok_or(answer.text())
    })
    .await;
    first
        .cluster()
        .see("the remedy", |view| view["problems"].to_string().contains("recover or delete"))
        .await;
}
