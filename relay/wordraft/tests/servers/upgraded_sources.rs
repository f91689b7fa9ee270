//! Three relays are upgraded one after the other, while texts are replaced, tables imported and essays handed in.

use reqwest::Method;
use serde_json::{Value, json};
use std::cell::Cell;
use std::path::PathBuf;
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine};
use testkit::{Answer, Http, until, wordraft, wordraft_binary};

const PUPILS: [&str; 3] = ["Ana", "Ben", "Cleo"];

/// Tries each relay in turn, as a pupil does who presses the button again.
async fn hand_in(relays: &[Http], pupil: &str, text: String) {
    let attempt = Cell::new(0);
    until("a hand-in", TIMEOUT, async || {
        let relay = &relays[attempt.replace(attempt.get() + 1) % relays.len()];
        let request = relay.request(Method::POST, "rounds/1/texts?title=Summer").body(text.clone());
        let request =
            request.header("wordraft-client", pupil).header("wordraft-client-key", format!("{pupil:-<16}"));
        let answer = Answer::of(request).await.map_err(|error| error.to_string())?;
        if answer.status == 200 { Ok(()) } else { Err(answer.text()) }
    })
    .await;
}

/// `cargo xtask upgrade-test` sets `RELEASED`, the program that they start with. Otherwise they start with this one.
#[tokio::test]
#[ignore = "slow: cargo xtask test rooms"]
async fn three_relays_are_upgraded_during_imports_and_hand_ins() {
    let released = std::env::var_os("RELEASED").map(PathBuf::from);
    let mut machines = [(); 3].map(|()| Machine::local());
    let link = machine::link(&machines);
    for machine in &mut machines {
        machine.program = released.clone().unwrap_or_else(wordraft_binary);
        machine.join(&link);
    }
    machine::leader(&machines).await;

    let round = machines[0].room().post_json("rounds", &json!({"name": "Week 1"})).await.unwrap().ok().json();
    let token = round["token"].as_str().unwrap();
    let relays = machines
        .each_ref()
        .map(|machine| Http::with_token(machine.room().url("").trim_end_matches('/'), token));

    let folder = tempfile::tempdir().unwrap();
    let add = async |name: &str, content: String, options: &[&str]| {
        let file = folder.path().join(name);
        std::fs::write(&file, content).unwrap();
        let command = ["documents", "add", file.to_str().unwrap(), "--replace", "--relay", &link];
        wordraft(&[&command[..], options].concat(), b"").await.output();
    };
    add("letter.txt", "letter0".into(), &["--field=year=1850"]).await;

    let steps = Cell::new(0);
    let is_done = Cell::new(false);
    let work = async {
        while !is_done.get() {
            let step = steps.get() + 1;
            add("letter.txt", format!("letter{step}"), &[]).await;
            let table = format!("id,text\n1,row{step}a\n2,row{step}b\n");
            add(&format!("{step}.csv"), table, &["--column=text", "--rows"]).await;
            for pupil in PUPILS {
                hand_in(&relays, pupil, format!("{pupil}{step}")).await;
            }
            steps.set(step);
        }
    };
    let see_more_work = async || {
        let goal = steps.get() + 2;
        until("more work", TIMEOUT, async || if steps.get() >= goal { Ok(()) } else { Err(steps.get()) })
            .await;
    };
    let upgrade = async {
        // Clients try the first relay first, and only those of the earlier release serve texts meanwhile.
        for machine in machines.iter_mut().rev() {
            see_more_work().await;
            machine.process().stop().await;
            machine.program = wordraft_binary();
            machine.join(&link);
            machine.cluster().see("three voters online", |view| view["quorum"]["online"] == 3).await;
        }
        machines[0].cluster().see_final_level().await;
        see_more_work().await;
        is_done.set(true);
    };
    tokio::join!(work, upgrade);

    let last = steps.get();
    let words_of = async |selection: &str| {
        let path = format!("words?order=word&limit=1000&documents={selection}");
        let list = machines[0].room().get(&path).await.unwrap().ok().json();
        let rows = list["words"].as_array().unwrap().iter();
        Value::from_iter(rows.map(|row| (row["word"].as_str().unwrap().to_owned(), row["count"].clone())))
    };
    let once = |words: Vec<String>| Value::from_iter(words.into_iter().map(|word| (word.to_lowercase(), 1)));
    assert_eq!(words_of("year%3D1850").await, once(vec![format!("letter{last}")]));
    assert_eq!(words_of("round%3DWeek 1").await, once(PUPILS.map(|pupil| format!("{pupil}{last}")).into()));
    let rows = (1..=last).flat_map(|step| [format!("row{step}a"), format!("row{step}b")]);
    assert_eq!(words_of("id>0").await, once(rows.collect()));
    assert_eq!(words_of("*").await.as_object().unwrap().len(), 1 + PUPILS.len() + 2 * last);
    println!("{last} corrections, {last} tables and {} hand-ins", last * PUPILS.len());
}
