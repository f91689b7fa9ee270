//! The secret belongs to the cluster: it is changed as `docs/relays.md` describes, and a revoked one works at no relay again.

use crate::relay_settings::{restart, see_logged, see_problem, see_three_in_order, three};
use std::fs;
use std::path::Path;
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, SECRET, leader, token};
use testkit::{Cluster, Http, until};

const NEW_SECRET: &str = "another-secret-for-three-machines";

fn text(path: &Path) -> &str {
    path.to_str().expect("a path of ASCII")
}

pub fn cluster(machine: &Machine, secret: &str) -> Cluster {
    Cluster::new(Http::with_token(&format!("http://{}/api/v1/rooms/lobby", machine.address), &token(secret)))
}

/// Restarts a relay with `--new-secret`, and returns that secret.
pub async fn make_new_secret(machine: &mut Machine, link: &str) -> String {
    restart(machine, &["--join", link, "--new-secret", "--json"]).await;
    let link = machine.printed_link().await;
    link.split(['#', '&']).nth(1).expect("the link has a secret").to_owned()
}

async fn see_three_online(machine: &Machine, secret: &str) {
    let is_complete =
        |view: &serde_json::Value| view["quorum"]["healthy"] == true && view["quorum"]["online"] == 3;
    cluster(machine, secret).see("three voters online", is_complete).await;
}

/// Waits until the relay answers, and asserts that it refuses the first secret.
async fn assert_revoked(machine: &Machine) {
    let answer = until("an answer", TIMEOUT, async || machine.room().get("cluster").await).await;
    assert_eq!(answer.status, 403, "{}", answer.text());
}

/// The steps of "Change the secret". Returns the new one.
async fn change_the_secret(machines: &mut [Machine; 3]) -> String {
    let old = machine::link(machines.iter());
    // 1. One relay makes the secret.
    let secret = make_new_secret(&mut machines[0], &old).await;
    see_three_online(&machines[0], &secret).await;
    let other = machines[2].address.to_string();
    see_problem(&cluster(&machines[0], &secret), "other_secret", &["another secret", &other]).await;
    // 2. and 3. The others get it, and then the first.
    for at in [1, 2, 0] {
        restart(&mut machines[at], &["--join", &old.replace(SECRET, &secret)]).await;
        see_three_online(&machines[at], &secret).await;
    }
    // 4. The status.
    see_three_in_order(&cluster(&machines[0], &secret)).await;
    secret
}

#[tokio::test]
async fn a_revoked_secret_does_not_return_with_an_old_join() {
    let mut machines = three().await;
    let old = machine::link(&machines);
    let secret = change_the_secret(&mut machines).await;
    restart(&mut machines[1], &["--join", &old]).await;
    for machine in &machines {
        assert_revoked(machine).await;
    }
    assert_eq!(cluster(&machines[1], &secret).get("started").await, "yes");
    let address = machines[1].address.to_string();
    see_problem(&cluster(&machines[0], &secret), "unsafe_setting", &["--join is revoked", &address]).await;
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_secret_file_is_replaced_machine_by_machine_and_the_old_one_does_not_return() {
    let mut machines = [(); 3].map(|()| Machine::local());
    let link = machine::link(&machines).replace(&format!("#{SECRET}"), "");
    let files = machines.each_ref().map(|machine| machine.data().join("mine"));
    for (machine, file) in machines.iter_mut().zip(&files) {
        fs::write(file, SECRET).unwrap();
        machine.start(&["--join", &link, "--secret-file", text(file)]);
    }
    leader(&machines).await;
    for secret in [NEW_SECRET, SECRET] {
        for (machine, file) in machines.iter_mut().zip(&files) {
            machine.process().stop().await;
            fs::write(file, secret).unwrap();
            machine.restart();
            see_three_online(machine, NEW_SECRET).await;
            assert_revoked(machine).await;
        }
    }
    see_problem(&cluster(&machines[0], NEW_SECRET), "unsafe_setting", &["--secret-file is revoked"]).await;
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn the_only_relay_writes_a_new_secret_to_its_file_and_revokes_a_replaced_one() {
    let mut machine = Machine::local();
    let file = machine.data().join("mine");
    let with_file = ["--nodes", "1", "--secret-file", text(&file)];
    fs::write(&file, SECRET).unwrap();
    machine.start(&with_file);
    machine.cluster().put("started", "yes").await;
    for secret in [NEW_SECRET, SECRET] {
        fs::write(&file, secret).unwrap();
        restart(&mut machine, &with_file).await;
        assert_revoked(&machine).await;
    }

    restart(&mut machine, &["--nodes", "1", "--secret-file", text(&file), "--new-secret", "--json"]).await;
    let link = machine.printed_link().await;
    let secret = fs::read_to_string(&file).unwrap();
    assert!(link.ends_with(&format!("#{secret}")) && secret != NEW_SECRET && secret != SECRET);
    assert_eq!(cluster(&machine, &secret).get("started").await, "yes");

    let unwritable = machine.data().join("missing/mine");
    restart(&mut machine, &["--secret-file", text(&unwritable), "--new-secret"]).await;
    assert_eq!(machine.process().end().await.code(), Some(4));
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_mistyped_secret_is_named_and_revokes_nothing() {
    let mut machines = three().await;
    let (link, address) = (machine::link(&machines), machines[1].address.to_string());
    restart(&mut machines[1], &["--join", &format!("{link}x")]).await;
    see_problem(&machines[0].cluster(), "other_secret", &[&address]).await;
    for at in [1, 0] {
        restart(&mut machines[at], &["--join", &link]).await;
        see_three_in_order(&machines[at].cluster()).await;
    }
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn a_relay_that_restarts_in_the_middle_of_a_change_keeps_its_vote_and_refuses_old_links() {
    let mut machines = three().await;
    let old = machine::link(&machines);
    let secret = make_new_secret(&mut machines[0], &old).await;
    see_problem(&machines[1].cluster(), "other_secret", &["old links work here"]).await;
    restart(&mut machines[1], &["--join", &old]).await;
    assert_revoked(&machines[1]).await;
    let address = machines[1].address.to_string();
    see_problem(&cluster(&machines[0], &secret), "unsafe_setting", &["a revoked secret", &address]).await;
    see_three_online(&machines[0], &secret).await;
}

#[tokio::test]
#[ignore = "follows the manual with real processes: cargo xtask test operations"]
async fn an_emptied_relay_learns_that_its_link_is_revoked_and_remembers_it() {
    let mut machines = three().await;
    let old = machine::link(&machines);
    let secret = change_the_secret(&mut machines).await;
    let [first, _second, emptied] = &mut machines;
    emptied.lose_disk();
    emptied.join(&old);
    see_logged(emptied, "ERROR", "revoked secret").await;
    see_problem(&emptied.cluster(), "other_secret", &["has been revoked"]).await;
    see_problem(&cluster(first, &secret), "other_secret", &[&emptied.address.to_string()]).await;

    restart(emptied, &["--join", &old.replace(SECRET, &secret)]).await;
    see_three_in_order(&cluster(emptied, &secret)).await;
    restart(emptied, &["--join", &old]).await;
    assert_revoked(emptied).await;
    assert_eq!(cluster(emptied, &secret).get("started").await, "yes");
}
