//! Rooms that the relays keep: they sleep, wake, survive what the main room survives, and open only to their own links.

mod chores;
mod majority;
mod revocation;
mod safety;

use futures_util::future::join_all;
use serde_json::{Value, json};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, SECRET, token};
use testkit::{Http, TestRelay, until, wordraft};

const ESSAY: &str = "<html>Mi verano fue largo,\u{b}y el mar azul.";

async fn start<const N: usize>() -> [Machine; N] {
    start_on([(); N].map(|()| Machine::local())).await
}

async fn start_on<const N: usize>(mut machines: [Machine; N]) -> [Machine; N] {
    let link = machine::link(&machines);
    for machine in &mut machines {
        if N == 1 {
            machine.start_first(&["--room-idle=1", "--rooms-max=2", "--room-store-max=16MiB"])
        } else {
            machine.start(&["--room-idle=1", "--join", &link])
        }
    }
    machine::leader(&machines).await;
    machines
}

fn api(machine: &Machine, token: &str) -> Http {
    Http::with_token(&format!("http://{}/api/v1", machine.address), token)
}

fn operator(machine: &Machine) -> Http {
    api(machine, &token(SECRET))
}

async fn run(link: &str, arguments: &[&str]) -> Value {
    wordraft(&[arguments, &["--json", "--relay", link]].concat(), b"").await.json()
}

/// Returns its id, and its link to manage.
async fn create(machine: &Machine, name: &str) -> [String; 2] {
    let created = run(&machine.link(), &["rooms", "create", name]).await;
    ["room", "link"].map(|field| created[field].as_str().unwrap().to_owned())
}

/// Returns the path of its content.
async fn add_essay(machine: &Machine, room: &str, name: &str) -> String {
    format!("{}/content", add(machine, room, name, ESSAY).await)
}

/// Returns its path.
async fn add(machine: &Machine, room: &str, name: &str, text: &str) -> String {
    let added = operator(machine)
        .post(&format!("rooms/{room}/documents?as=plain&name={name}"), text.to_owned())
        .await;
    format!("rooms/{room}/documents/{}", added.unwrap().ok().json()["id"].as_str().unwrap())
}

async fn see(http: &Http, path: &str, holds: impl Fn(u16, &str) -> bool) {
    until(path, TIMEOUT, async || {
        let answer = http.get(path).await.map_err(|error| error.to_string())?;
        holds(answer.status, &answer.text()).then_some(()).ok_or(answer.text())
    })
    .await;
}

async fn see_asleep(machine: &Machine) {
    see(&operator(machine), "rooms", |_, list| {
        list.contains("\"awake\":false") && !list.contains("\"awake\":true")
    })
    .await;
}

async fn see_essay(machine: &Machine, path: &str) {
    see(&operator(machine), path, |_, text| text == ESSAY).await;
}

async fn see_all_asleep(machines: &[Machine]) {
    join_all(machines.iter().map(see_asleep)).await;
}

async fn see_probe(machine: &Machine, probe: &str, expected: u16) {
    see(&Http::new(&format!("http://{}", machine.address)), probe, |status, _| status == expected).await;
}

/// Runs a command that must fail, and returns its message.
async fn refusal(link: &str, arguments: &[&str]) -> String {
    let finished = wordraft(&[arguments, &["--relay", link]].concat(), b"").await;
    assert_ne!(finished.code, Some(0), "{finished:?}");
    finished.stderr
}

fn folder(machine: &Machine, room: &str) -> PathBuf {
    machine.data().join("rooms").join(room)
}

/// The files below `place` that have these bytes, each with their first offset.
pub fn files_with(place: &Path, part: &str) -> Vec<(PathBuf, usize)> {
    if let Ok(entries) = std::fs::read_dir(place) {
        return entries.flatten().flat_map(|entry| files_with(&entry.path(), part)).collect();
    }
    let bytes = std::fs::read(place).unwrap_or_default();
    Vec::from_iter(memchr::memmem::find(&bytes, part.as_bytes()).map(|at| (place.to_owned(), at)))
}

pub fn damage(place: &Path, part: &str) {
    let (path, at) = files_with(place, part).pop().expect("a file with these bytes");
    testkit::os::write_at(&std::fs::File::options().write(true).open(path).unwrap(), b"?", at as u64)
        .unwrap();
}

/// No two of its lines are the same, nor are those of two seeds.
fn long_text(seed: &str, bytes: usize) -> String {
    (0..bytes / 100).map(|line| format!("{seed:<49}{line:>50}\n")).collect()
}

#[tokio::test]
async fn a_room_lists_the_number_of_texts_that_count_awake_and_asleep() {
    let [relay] = start().await;
    let [room, _] = create(&relay, "Español 7b").await;
    let http = operator(&relay);
    for (parameters, content) in [
        ("name=essay", "a draft"),
        ("name=essay&replace=name", "the corrected essay"),
        ("name=letter", "Dear Ash"),
        ("name=letter", "Dear Ash"),
        ("name=[wordraft word list] verbs", "go -> went"),
        ("name=query&keep=false", "only for a count"),
        ("name=t.csv&column=text&rows=true", "pupil,text\nAna,ferry\nBo,harbor\nCy,tide\n"),
        ("name=t.csv&column=text&rows=true&replace=name", "pupil,text\nAna,ferry\nBo,harbour\nCy,tide\n"),
    ] {
        http.post(&format!("rooms/{room}/documents?{parameters}"), content).await.unwrap().ok();
    }

    let listed = async || http.get("rooms").await.unwrap().ok().json()["rooms"][0]["kept"]["texts"].take();
    assert_eq!(listed().await, 5);
    see_asleep(&relay).await;
    assert_eq!(listed().await, 5);

    // A copied row counts once its original is deleted, which only the blocks of the tables say.
    let add = async |source: u32| {
        let path =
            format!("rooms/{room}/documents?name=a.csv&column=text&rows=true&keep_both=true&source={source}");
        http.post(&path, "pupil,text\nA,one\nB,two\nC,three\nD,four\nE,five\n").await.unwrap().ok().json()
    };
    let [original, _copy] = [add(1).await, add(2).await];
    http.delete(&format!("rooms/{room}/documents/{}", original["id"].as_str().unwrap())).await.unwrap().ok();
    assert_eq!(listed().await, 10);
    see_asleep(&relay).await;
    assert_eq!(listed().await, 10);
}

#[tokio::test]
async fn a_room_sleeps_wakes_and_outlives_its_relay_within_the_limits() {
    let [mut relay] = start().await;
    let ([room, link], [empty, _]) = (create(&relay, "Español 7b").await, create(&relay, "empty").await);
    let refused = wordraft(&["rooms", "create", "third", "--relay", &relay.link()], b"").await;
    assert!(refused.stderr.contains("its limit is 2") && refused.code != Some(0), "{refused:?}");
    let essay = add_essay(&relay, &room, "verano").await;
    let long: String = (0..3_000_000).map(|number| format!("{number} ")).collect();
    assert_eq!(
        operator(&relay).post(&format!("rooms/{room}/documents?name=long"), long).await.unwrap().status,
        507
    );
    see_asleep(&relay).await;
    assert_eq!(operator(&relay).get(&format!("{essay}?start=6&end=15")).await.unwrap().text(), "Mi verano");

    relay.process().kill();
    relay.restart();
    see_essay(&relay, &essay).await;
    add_essay(&relay, &empty, "first").await;
    let listed = run(&link, &["rooms", "ls"]).await["rooms"].take();
    assert_eq!(
        (&listed[0]["name"], &listed[0]["kept"]["texts"], &listed[1]),
        (&json!("Español 7b"), &json!(1), &Value::Null)
    );

    assert_ne!(wordraft(&["rooms", "rm", &room, "--relay", &link], b"").await.code, Some(0));
    run(&link, &["rooms", "rm", "español 7B", "--yes"]).await;
    assert_eq!(operator(&relay).get(&essay).await.unwrap().json()["error"]["code"], "room_deleted");
    assert_ne!(create(&relay, "Español 7b").await[0], room);
}

#[tokio::test]
async fn a_download_restores_names_texts_and_fields() {
    let [relay] = start().await;
    let ([room, link], [_, other]) = (create(&relay, "one").await, create(&relay, "two").await);
    for name in ["a.html", "../b?"] {
        add_essay(&relay, &room, name).await;
    }
    run(&link, &["documents", "describe", "a.html", "--field", "author==Iñaki"]).await;
    let zip = relay.data().join("one.zip").display().to_string();
    run(&link, &["rooms", "download", "one", &zip]).await;
    wordraft(&["documents", "add", &zip, "--relay", &other], b"").await.output();
    let texts = async |link| {
        let texts = run(link, &["documents", "ls"]).await["documents"].take();
        BTreeSet::from_iter(
            texts
                .as_array()
                .unwrap()
                .iter()
                .map(|text| json!([text["name"], text["bytes"], text["fields"]]).to_string()),
        )
    };
    assert_eq!(texts(&other).await, texts(&link).await);
    assert_eq!(wordraft(&["documents", "get", "a.html", "--relay", &other], b"").await.output(), ESSAY);
}

#[tokio::test]
async fn a_backup_has_all_rooms_unless_its_link_is_for_one() {
    let [mut relay] = start().await;
    let mut essays = vec![add_essay(&relay, "lobby", "a").await];
    for name in ["one", "two"] {
        essays.push(add_essay(&relay, &create(&relay, name).await[0], name).await);
    }
    see_asleep(&relay).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("backup").display().to_string();
    let of_lobby = run(&relay.link(), &["rooms", "link", "lobby"]).await["link"].take();
    assert_eq!(run(of_lobby.as_str().unwrap(), &["backup", &file]).await["rooms"], Value::Null);
    assert!(std::fs::read(&file).unwrap().starts_with(b"wordraft backup\x01"));
    assert_eq!(run(&relay.link(), &["backup", &file]).await["rooms"].as_array().unwrap().len(), 2);

    relay.lose_disk();
    wordraft(&["restore", &file, "--data", relay.data().to_str().unwrap()], b"").await.output();
    relay.start_alone();
    join_all(essays.iter().map(|essay| see_essay(&relay, essay))).await;
    run(&relay.link(), &["rooms", "link", "two"]).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_sleeping_room_survives_the_loss_of_each_disk_in_turn_and_then_of_two() {
    let mut relays = start::<3>().await;
    let essay = add_essay(&relays[1], &create(&relays[0], "class").await[0], "verano").await;
    for lost in 0..3 {
        see_all_asleep(&relays).await;
        relays[lost].lose_disk();
        relays[lost].restart();
        see_probe(&relays[lost], "readyz", 200).await;
        machine::leader(&relays).await;
    }
    see_all_asleep(&relays).await;
    relays.iter_mut().for_each(|relay| relay.process().kill());
    run(&relays[0].link(), &["recover", "--yes", "--data", relays[0].data().to_str().unwrap()]).await;
    relays[0].start_alone();
    see_essay(&relays[0], &essay).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_sleeping_room_gives_the_vote_of_a_removed_relay_to_another() {
    let mut relays = start::<3>().await;
    let essay = add_essay(&relays[0], &create(&relays[0], "class").await[0], "verano").await;
    let mut fourth = Machine::local();
    fourth.start(&["--room-idle=1", "--join", &relays[2].link()]);
    see_asleep(&fourth).await;
    relays[0].lose_disk();
    fourth.cluster().see("that it is away", |view| view["relays"].to_string().contains("\"away\"")).await;
    run(&fourth.link(), &["relays", "remove", &relays[0].address.to_string()]).await;
    run(&fourth.link(), &["safe-to", "wipe", &relays[1].address.to_string(), "--wait"]).await;
    relays[1].lose_disk();
    see_essay(&fourth, &essay).await;
}

#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn a_room_whose_only_voter_is_lost_is_recovered_by_itself() {
    let ([mut first], mut second) = (start().await, Machine::local());
    second.start(&["--room-idle=1", "--join", &first.link()]);
    second.cluster().see("a leader", |view| view["leader"].is_string()).await;
    let [room, _] = create(&second, "class").await;
    let essay = add_essay(&second, &room, "verano").await;
    see_asleep(&first).await;
    second.lose_disk();
    first.process().kill();
    run(
        &first.link(),
        &["recover", "--yes", "--data", first.data().join("rooms").join(room).to_str().unwrap()],
    )
    .await;
    first.restart();
    second.restart();
    see_essay(&second, &essay).await;
}

#[tokio::test]
async fn a_relay_that_was_away_copies_what_it_missed_and_deletes_what_was_deleted() {
    let mut relays = start::<3>().await;
    let ([stays, _], [goes, link]) = (create(&relays[0], "stays").await, create(&relays[1], "goes").await);
    see_all_asleep(&relays).await;
    relays[2].process().kill();
    let essay = add_essay(&relays[0], &stays, "verano").await;
    run(&link, &["rooms", "rm", "goes", "--yes"]).await;
    see_all_asleep(&relays[..2]).await;
    relays[2].restart();
    let has = |relay: &Machine, file: &str, text: &str| {
        String::from_utf8_lossy(&std::fs::read(relay.data().join(file)).unwrap_or_default()).contains(text)
    };
    for relay in &relays {
        until("the same rooms on each disk", TIMEOUT, async || {
            let has_deleted = !relay.data().join("rooms").join(&goes).exists();
            let facts = [has_deleted, has(relay, &format!("rooms/{stays}/blocks.data"), ESSAY)];
            (facts == [true; 2]).then_some(()).ok_or(facts)
        })
        .await;
    }
    see_essay(&relays[2], &essay).await;
}

#[tokio::test]
async fn a_link_gives_no_invitation_that_is_stronger_or_lasts_longer() {
    let [relay] = start().await;
    let [room, _] = create(&relay, "class").await;
    let given = async |pass: &str, query| -> Vec<String> {
        let answer = api(&relay, pass).get(&format!("rooms/{room}/invitations{query}")).await.unwrap().ok();
        serde_json::from_value(answer.json()["invitations"].take()).unwrap()
    };
    let all = given(&token(SECRET), "?days=1").await;
    assert_eq!(all.len(), 4);
    let terms = |passes: &[String]| -> Vec<String> {
        passes.iter().map(|pass| pass.rsplit_once('.').unwrap().0.to_owned()).collect()
    };
    for (at, pass) in all.iter().enumerate() {
        for query in ["", "?days=200"] {
            assert_eq!(terms(&given(pass, query).await), terms(&all[..=at]));
        }
    }
}

#[tokio::test]
async fn a_link_that_manages_for_a_day_makes_links_but_does_not_learn_a_code_for_a_month() {
    let [relay] = start().await;
    let [_, link] = create(&relay, "class").await;
    let for_a_day = run(&link, &["link", "--until", "1d"]).await["link"].take();
    let for_a_day = for_a_day.as_str().unwrap();
    let to_contribute = run(for_a_day, &["link", "--contribute"]).await["link"].take();
    let to_contribute = to_contribute.as_str().unwrap();
    run(to_contribute, &["documents", "ls"]).await;
    assert!(refusal(to_contribute, &["link", "--read"]).await.contains("only a link that manages"));

    let for_a_month = run(&link, &["rooms", "code", "class"]).await;
    assert_ne!(run(for_a_day, &["rooms", "code", "class"]).await["code"], for_a_month["code"]);
}

#[tokio::test]
async fn a_door_that_cannot_be_saved_stays_closed() {
    let [relay] = start().await;
    let [room, link] = create(&relay, "class").await;
    let obstacle = relay.data().join("rooms/index.json.new");
    until("a pause between two writes", TIMEOUT, async || std::fs::create_dir(&obstacle)).await;
    refusal(&link, &["rooms", "code", "class"]).await;
    assert_eq!(
        operator(&relay).get(&format!("rooms/{room}/code")).await.unwrap().ok().json()["code"],
        Value::Null
    );
}

#[tokio::test]
async fn a_lost_index_loses_no_room_and_its_texts_are_counted_again() {
    let [mut relay] = start().await;
    add_essay(&relay, &create(&relay, "class").await[0], "verano").await;
    relay.process().kill();
    std::fs::remove_file(relay.data().join("rooms/index.json")).unwrap();
    relay.restart();
    see_asleep(&relay).await;
    see(&operator(&relay), "rooms", |_, list| list.contains(r#""texts":1"#)).await;
}

#[tokio::test]
async fn a_code_works_at_every_relay_while_a_client_guesses_and_until_the_door_closes() {
    let relays = start::<3>().await;
    let [room, link] = create(&relays[0], "class").await;
    let code = run(&link, &["rooms", "code", "class"]).await["code"].as_str().unwrap().to_lowercase();
    let visitors = relays.each_ref().map(|relay| api(relay, "none"));
    let join = async |at: usize, code: &str| {
        visitors[at % 3].post_json("join", &json!({"code": code})).await.unwrap()
    };
    let see_all = async |status| {
        for at in 0..3 {
            until("the door's state", TIMEOUT, async || {
                (join(at, &code).await.status == status).then_some(()).ok_or(at)
            })
            .await;
        }
    };
    see_all(200).await;
    let (guesses, started) = (Cell::new(0), Instant::now());
    let guess = async |at| loop {
        assert_eq!(join(at, "BBBB-BBBB").await.status, 404);
        guesses.update(|guesses| guesses + 1);
    };
    let joined = tokio::select! {
        biased;
        _ = join_all((0..90).map(guess)) => unreachable!(),
        joined = join_all((0..30).map(|at| join(at, &code))) => joined,
    };
    assert!(guesses.get() + 30 <= started.elapsed().as_millis() / 10 + 3, "{guesses:?}");
    run(&link, &["rooms", "code", "class", "--close"]).await;
    see_all(404).await;
    for answer in joined {
        let pupil = api(&relays[1], answer.ok().json()["invitation"].as_str().unwrap());
        pupil.get(&format!("rooms/{room}/links")).await.unwrap().ok();
        assert_eq!(pupil.get(&format!("rooms/{room}/code")).await.unwrap().status, 403);
    }
}

/// Also prints the figures of `docs/benchmarks.md`.
#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn two_hundred_sleeping_rooms_hold_no_thread_or_file() {
    let mut relays = [TestRelay::start(3).await, TestRelay::start_with(3, &["--room-idle=1"]).await];
    let (pids, http) = (relays.each_mut().map(|relay| relay.process().pid()), relays[1].http());
    let mut rooms = Vec::new();
    for number in 0..200 {
        let room =
            http.post_json("api/v1/rooms", &json!({"name": number.to_string()})).await.unwrap().ok().json();
        rooms.push(format!("api/v1/rooms/{}/documents", room["room"].as_str().unwrap()));
        http.post(&format!("{}?name=essay", rooms[number]), ESSAY).await.unwrap().ok();
    }
    see(&http, "api/v1/rooms", |_, list| !list.contains("\"awake\":true")).await;
    let entries = |pid: u32, folder| std::fs::read_dir(format!("/proc/{pid}/{folder}")).unwrap().flatten();
    until("as many threads and files as without rooms", TIMEOUT, async || {
        let counts = ["task", "fd"].map(|folder| pids.map(|pid| entries(pid, folder).count()));
        counts.iter().all(|[without, with]| *with <= without + 3).then_some(()).ok_or(counts)
    })
    .await;
    let number =
        |file: PathBuf, at| std::fs::read_to_string(file).ok()?.split(' ').nth(at)?.parse::<f64>().ok();
    let busy = || {
        pids.map(|pid| {
            entries(pid, "task").filter_map(|task| number(task.path().join("schedstat"), 0)).sum::<f64>()
                / 1e6
        })
    };
    tokio::time::sleep(Duration::from_secs(15)).await;
    let before = busy();
    tokio::time::sleep(Duration::from_secs(30)).await;
    let spent = [0, 1].map(|at| busy()[at] - before[at]);
    let memory = pids.map(|pid| number(format!("/proc/{pid}/statm").into(), 1).unwrap() * 4096e-6);
    println!("without and with rooms: {spent:.0?} ms in 30 s, {memory:.0?} MB");
    assert!(memory[1] - memory[0] <= 50.0);
    for room in &rooms[..5] {
        let started = Instant::now();
        assert_eq!(http.get(room).await.unwrap().ok().json()["documents"][0]["name"], "essay");
        println!("woken in {:?}", started.elapsed());
    }
}

#[tokio::test]
async fn a_backup_without_the_kept_rooms_is_logged() {
    let [mut relay] = start().await;
    create(&relay, "7b").await;
    relay.room().get("backup").await.unwrap().ok();
    relay.process().logged("a warning", |line| line.find("omits the kept rooms")).await;
}
