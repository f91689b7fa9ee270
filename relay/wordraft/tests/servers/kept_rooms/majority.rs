//! No relay decides alone which rooms exist, or what is in them.

use super::*;

/// Three relays with a sleeping room. Returns its id and the path of its essay, too.
async fn three_with_a_room() -> ([Machine; 3], String, String) {
    let relays = start().await;
    let [room, _] = create(&relays[0], "class").await;
    let essay = add_essay(&relays[0], &room, "verano").await;
    see_all_asleep(&relays).await;
    (relays, room, essay)
}

async fn see_away(relay: &Machine, count: usize) {
    relay
        .cluster()
        .see("who is away", |view| view["relays"].to_string().matches("\"away\"").count() == count)
        .await;
}

/// A machine with a copy of this relay's cluster. It is not started yet.
async fn restored_copy(relay: &Machine) -> Machine {
    let copy = Machine::local();
    let file = relay.data().join("nightly").display().to_string();
    run(&relay.link(), &["backup", &file]).await;
    wordraft(&["restore", &file, "--data", copy.data().to_str().unwrap()], b"").await.output();
    copy
}

/// The third relay is down. Returns the room's id, its link and the path of its essay.
async fn room_of_two_founders() -> ([Machine; 3], [String; 3]) {
    let mut relays = start::<3>().await;
    relays[2].process().kill();
    see_away(&relays[0], 1).await;
    let [room, link] = create(&relays[0], "class").await;
    let essay = add_essay(&relays[0], &room, "verano").await;
    assert_eq!(run(&link, &["status"]).await["quorum"]["voters"], 2);
    (relays, [room, link, essay])
}

#[tokio::test]
async fn two_of_three_relays_create_a_room_and_the_third_joins_when_it_returns() {
    let (mut relays, [room, _, essay]) = room_of_two_founders().await;
    relays[2].restart();
    see(&operator(&relays[2]), &format!("rooms/{room}/cluster"), |_, view| view.contains("\"can_lose\":1"))
        .await;
    relays[0].process().kill();
    see_essay(&relays[2], &essay).await;

    relays[1].process().kill();
    see_away(&relays[2], 2).await;
    let refused = operator(&relays[2]).post_json("rooms", &json!({"name": "other"})).await.unwrap();
    assert_eq!(refused.status, 503, "{refused:?}");
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_room_of_two_founders_is_recovered_from_the_disk_of_either() {
    for (lost, kept) in [(0, 1), (1, 0)] {
        let (mut relays, [room, _, essay]) = room_of_two_founders().await;
        relays[lost].lose_disk();
        relays[kept].process().kill();
        let folder = relays[kept].data().join("rooms").join(room);
        run(&relays[kept].link(), &["recover", "--yes", "--data", folder.to_str().unwrap()]).await;
        relays.iter_mut().for_each(|relay| relay.restart());
        see_essay(&relays[2], &essay).await;
    }
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_deletion_in_a_restored_copy_does_not_reach_the_real_cluster() {
    let (relays, room, essay) = three_with_a_room().await;
    let mut copy = restored_copy(&relays[0]).await;
    copy.start_alone();
    see_essay(&copy, &essay).await;
    run(&copy.link(), &["rooms", "rm", &room, "--yes"]).await;
    copy.process().stop().await;

    copy.join(&machine::link(&relays));
    for relay in &relays {
        relay
            .cluster()
            .see("the mistake", |view| view["problems"].to_string().contains("two_clusters"))
            .await;
        see_essay(relay, &essay).await;
    }
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_room_that_is_recovered_by_mistake_stays_with_its_sleeping_majority() {
    let (mut relays, room, _) = three_with_a_room().await;
    relays[2].process().kill();
    let missed = add_essay(&relays[0], &room, "missed").await;
    see_all_asleep(&relays[..2]).await;
    let data = folder(&relays[2], &room);
    let recover = ["recover", "--yes", "--data", data.to_str().unwrap()];
    assert!(refusal(&machine::link(&relays), &recover).await.contains("has a majority"));

    // With this link, the command cannot ask the others.
    run(&relays[2].link(), &recover).await;
    see_all_asleep(&relays[..2]).await;
    relays[2].restart();
    let advice = format!("move {} away", data.display());
    relays[0].cluster().see("the refusal", |view| view["problems"].to_string().contains(&advice)).await;
    see_essay(&relays[0], &missed).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_lone_relay_deletes_no_room() {
    let (mut relays, room, essay) = three_with_a_room().await;
    for relay in &mut relays[1..] {
        relay.process().kill();
    }
    see_away(&relays[0], 2).await;
    assert_eq!(operator(&relays[0]).delete(&format!("rooms/{room}")).await.unwrap().status, 503);

    relays[1].restart();
    see_essay(&relays[1], &essay).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_replaced_relay_denies_no_room_before_it_has_heard_from_the_others() {
    let (mut relays, _, essay) = three_with_a_room().await;
    relays[2].lose_disk();
    for relay in &mut relays[..2] {
        relay.process().pause();
    }
    relays[2].restart();
    see_probe(&relays[2], "livez", 200).await;
    for path in ["rooms", &essay] {
        assert_eq!(operator(&relays[2]).get(path).await.unwrap().status, 503);
    }

    for relay in &mut relays[..2] {
        relay.process().resume();
    }
    see_essay(&relays[2], &essay).await;
    assert_eq!(operator(&relays[2]).get("rooms/unknown/documents").await.unwrap().status, 404);
}

#[tokio::test]
async fn a_deleted_room_stays_deleted_after_a_restore() {
    let [relay] = start().await;
    let [room, link] = create(&relay, "class").await;
    run(&link, &["rooms", "rm", &room, "--yes"]).await;
    let mut copy = restored_copy(&relay).await;
    copy.start_alone();
    see(&operator(&copy), &format!("rooms/{room}/documents"), |_, text| text.contains("room_deleted")).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn rooms_that_are_restored_onto_three_relays_survive_the_loss_of_the_first() {
    let (mut relays, room, essay) = three_with_a_room().await;
    let [deleted, link] = create(&relays[0], "last year").await;
    run(&link, &["rooms", "rm", &deleted, "--yes"]).await;
    let backups = tempfile::tempdir().unwrap();
    let file = backups.path().join("nightly").display().to_string();
    run(&relays[0].link(), &["backup", &file]).await;

    for relay in &mut relays {
        relay.lose_disk();
    }
    wordraft(&["restore", &file, "--data", relays[0].data().to_str().unwrap()], b"").await.output();
    for relay in &mut relays {
        relay.restart();
    }
    relays[1].cluster().see("can lose 1", |view| view["quorum"]["can_lose"] == 1).await;

    relays[0].lose_disk();
    see_essay(&relays[1], &essay).await;
    add_essay(&relays[2], &room, "later").await;
    see(&operator(&relays[2]), &format!("rooms/{deleted}/documents"), |_, text| {
        text.contains("room_deleted")
    })
    .await;
}
