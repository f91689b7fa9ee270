//! Rooms that mostly sleep still free, erase and scrub.

use super::*;
use crate::storage::{fill, mount_disk};
use testkit::network::{is_inside, run_inside};

const MARKER: &str = "quokkamarker";

/// The manual's minute, with the tests' longer timeouts.
const ERASURE_TIME: Duration = Duration::from_secs(4 * 60);

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn deleting_makes_space_in_a_full_room_that_has_slept() {
    let [relay] = start().await;
    let [room, _] = create(&relay, "class").await;
    let first = add(&relay, &room, "first", &long_text("first", 12_000_000)).await;
    let second = long_text("second", 8_000_000);
    let add_second = async || {
        operator(&relay)
            .post(&format!("rooms/{room}/documents?name=second"), second.clone())
            .await
            .unwrap()
            .status
    };
    assert_eq!(add_second().await, 507);
    see_asleep(&relay).await;

    operator(&relay).delete(&first).await.unwrap().ok();
    see_no_file_with([&relay], "first  ").await;
    assert_eq!(add_second().await, 201);
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_deleted_row_and_a_cleared_cell_are_in_no_file_of_three_relays() {
    let relays: [Machine; 3] = start().await;
    let [room, _] = create(&relays[0], "class").await;
    let mut table = "id,email,text\n".to_owned();
    for row in 0..30_000 {
        table += &match row {
            7 => format!("{MARKER},{MARKER},a {MARKER}\n"),
            20_000 => format!("cleared,{MARKER}@example.org,an answer\n"),
            _ => format!("row{row},,{row:>99}\n"),
        };
    }
    let add = format!("rooms/{room}/documents?name=survey.csv&column=text&rows=true");
    operator(&relays[0]).post(&add, table).await.unwrap().ok();

    let link = relays[0].link().replace("lobby", &room);
    run(&link, &["documents", "describe", MARKER, "--field", &format!("code={MARKER}")]).await;
    assert!(run(&link, &["count", "--documents", MARKER]).await.to_string().contains(MARKER));
    assert!(relays.iter().all(|relay| !files_with(relay.data(), MARKER).is_empty()));

    run(&link, &["documents", "describe", "cleared", "--field", "email="]).await;
    run(&link, &["documents", "rm", MARKER]).await;
    see_no_file_with(&relays, MARKER).await;
    assert_eq!(run(&link, &["words"]).await["texts"], 29_999);
}

async fn see_no_file_with<'a>(relays: impl IntoIterator<Item = &'a Machine>, part: &str) {
    for relay in relays {
        until("the erasure", ERASURE_TIME, async || {
            tokio::time::sleep(Duration::from_millis(500)).await;
            files_with(relay.data(), part).pop().map_or(Ok(()), Err)
        })
        .await;
    }
}

/// Adds a text with the marker in its content, name and fields between two others, and counts it. Returns the others' paths and contents.
async fn add_marked(relay: &Machine, room: &str) -> [(String, String); 2] {
    let link = relay.link().replace("lobby", room);
    let add_other = async |name| {
        let text = long_text(name, 300_000);
        (format!("{}/content", add(relay, room, name, &text).await), text)
    };
    let before = add_other("before").await;

    // It is large enough to be sent in parts.
    let files = tempfile::tempdir().unwrap();
    let file = files.path().join(MARKER);
    std::fs::write(&file, long_text(MARKER, 10_000_000)).unwrap();
    let added = run(&link, &["documents", "add", file.to_str().unwrap()]).await;
    let id = added["documents"][0]["id"].as_str().unwrap();
    run(&link, &["documents", "describe", id, "--field", &format!("{MARKER}={MARKER}")]).await;
    assert!(run(&link, &["count", "--documents", id]).await.to_string().contains(MARKER));
    [before, add_other("after").await]
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_deleted_text_is_in_no_file_of_three_relays_and_kills_meanwhile_damage_no_other() {
    let mut relays = start::<3>().await;
    let [room, link] = create(&relays[0], "class").await;
    let others = [add_marked(&relays[0], "lobby").await, add_marked(&relays[1], &room).await].concat();
    assert!(relays.iter().all(|relay| files_with(relay.data(), MARKER).len() >= 4));

    relays[2].process().kill();
    for link in [link, relays[0].link()] {
        run(&link, &["documents", "rm", MARKER]).await;
    }
    // Blocks are erased after two seconds, and the log after five.
    for (at, millis) in [(0, 2_000), (1, 3_000)] {
        tokio::time::sleep(Duration::from_millis(millis)).await;
        relays[at].process().kill();
        relays[at].restart();
    }
    relays[2].restart();
    see_no_file_with(&relays, MARKER).await;

    for relay in &relays {
        for (path, text) in &others {
            assert!(files_with(relay.data(), text).len() >= 2, "a copy in each room");
            see(&operator(relay), path, |_, content| content == text).await;
        }
    }
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_sleeping_room_is_woken_for_its_scrub_and_repaired() {
    let mut relays = start::<3>().await;
    let [room, _] = create(&relays[0], "class").await;
    add_essay(&relays[0], &room, "verano").await;
    see_all_asleep(&relays).await;
    for relay in &mut relays {
        relay.process().stop().await;
    }
    damage(&folder(&relays[2], &room), ESSAY);

    for relay in &mut relays {
        relay.variables = testkit::os::faketime();
        relay.variables.push(("FAKETIME", "+2d".into()));
        relay.restart();
    }
    until("the repair", TIMEOUT, async || files_with(relays[2].data(), ESSAY).pop().ok_or("no intact copy"))
        .await;
}

async fn check_deletion_on_full_disks<const N: usize>() {
    let disks = [(); N].map(|()| tempfile::tempdir_in("/run").unwrap());
    for disk in &disks {
        mount_disk(disk.path());
    }
    let relays = start_on(disks.each_ref().map(|disk| Machine::local_in(disk.path()))).await;
    let [room, _] = create(&relays[0], "last year").await;
    add(&relays[0], &room, "long", &long_text("long", 4_000_000)).await;
    see_all_asleep(&relays).await;
    for disk in &disks {
        fill(&disk.path().join("filler"));
    }

    run(&relays[0].link(), &["rooms", "rm", &room, "--yes"]).await;
    for relay in &relays {
        let is_gone = || !folder(relay, &room).exists();
        until("free space", TIMEOUT, async || is_gone().then_some(()).ok_or("the folder exists".to_owned()))
            .await;
    }
}

#[test]
#[ignore = "needs user namespaces: cargo xtask test rooms"]
fn a_room_can_be_deleted_when_all_disks_are_full() {
    if !is_inside() {
        return run_inside(a_room_can_be_deleted_when_all_disks_are_full);
    }
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let _network = testkit::Network::new();
        check_deletion_on_full_disks::<1>().await;
        check_deletion_on_full_disks::<3>().await;
    });
}
