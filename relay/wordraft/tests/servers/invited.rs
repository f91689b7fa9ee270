//! Members that joined by invitation come and go as they like, and the cluster does not depend on them.

use futures_util::future::join_all;
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use std::process::Command;
use std::time::{Duration, Instant};
use testkit::cli::wordraft_binary;
use testkit::cluster::{Cluster, members};
use testkit::{Http, Process, TestNode, TestRelay};

const SECRET: &str = "open-sesame-1001";

fn number_in(variable: &str, default: u64) -> u64 {
    std::env::var(variable).ok().and_then(|number| number.parse().ok()).unwrap_or(default)
}

fn guest(link: &str, number: u64) -> (Process, tempfile::TempDir) {
    let data = tempfile::tempdir().unwrap();
    let mut command = Command::new(wordraft_binary());
    command.args(["node", "--threads", "1", "--relay", link, "--data"]).arg(data.path());
    command.env("WORDRAFT_MACHINE", data.path());
    (Process::start(&format!("Guest {number}"), command), data)
}

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn guests_that_leave_together_stop_nothing() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, SECRET).unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let page = format!("http://127.0.0.1:{}/r/lobby", relay.port());
    let _servers = ["Beta", "Gamma"].map(|name| TestNode::start(&format!("{page}#{SECRET}"), name));
    let token = RoomToken::member(SECRET);
    let address = format!("http://127.0.0.1:{}/api/v1/rooms/lobby", relay.port());
    let room = Http::with_token(&address, &token.to_text());
    let cluster = Cluster::new(Http::with_token(&address, &token.to_text()));
    cluster.see_voters(3).await;
    let invitation = Invitation::new(&token, &"lobby".parse().unwrap(), Permission::Contribute, None);
    let link = format!("{page}#{invitation}");

    let (guests, stay) = (number_in("GUESTS", 4), Duration::from_secs(number_in("STAY_SECONDS", 5)));
    let mut longest = Duration::ZERO;
    for round in 0..number_in("ROUNDS", 2) {
        let mut here: Vec<_> = (0..guests).map(|number| guest(&link, number)).collect();
        let is_here = |view: &serde_json::Value| {
            let is_online = |member: &&serde_json::Value| member["online"] == true;
            members(view).iter().filter(is_online).count() as u64 == 3 + guests
        };
        cluster.see("all guests", is_here).await;
        tokio::time::sleep(stay).await;
        let view = cluster.see_voters(3).await;
        let never_vote = members(&view).iter().filter(|member| member["eligibility"] == "never").count();
        assert_eq!((never_vote as u64, &view["quorum"]["voters"]), (guests, &3.into()));
        if round % 2 == 0 {
            join_all(here.iter_mut().map(|(guest, _)| guest.stop())).await;
        } else {
            here.iter_mut().for_each(|(guest, _)| guest.kill());
        }
        let begun = Instant::now();
        room.put("kv/colour", format!("{round}")).await.unwrap().ok();
        longest = longest.max(begun.elapsed());
    }
    println!("the longest write after {guests} guests had left took {longest:?}");
}
