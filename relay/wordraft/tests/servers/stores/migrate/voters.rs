//! Three voters that have stopped with different logs reach one state, whichever majority returns first.

use super::super::{ask, check_answers, questions_in};
use super::{WITH_FIRST_RULES, add, check_room, fill, json_of, sample, save_answers, save_sample, see_level};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::cluster::{TIMEOUT, members};
use testkit::{Cluster, Http, Process, archive, reserve_port, until, wordraft_binary};

const ASH: &str = "ash";
const BIRCH: &str = "birch";
const CEDAR: &str = "cedar";
const ALL: [&str; 3] = [ASH, BIRCH, CEDAR];

/// The key of an entry that only Ash has.
const TAIL: &str = "uncommitted";

/// The names of two deleted texts. Such a name leaves a member's log with its next snapshot.
const DELETED: [&str; 2] = ["deleted first", "deleted second"];

/// A relay without nodes, and the voters that run. Each has a folder of its name.
struct Voters {
    data: PathBuf,
    program: PathBuf,
    arguments: Vec<String>,
    relay_address: String,
    relay: Process,
    running: BTreeMap<&'static str, Voter>,
}

struct Voter {
    process: Process,
    address: String,
}

fn free_address() -> String {
    format!("127.0.0.1:{}", reserve_port())
}

impl Voters {
    fn start(program: PathBuf, data: &Path, arguments: Vec<String>, names: &[&'static str]) -> Voters {
        let relay_address = free_address();
        let mut command = Command::new(&program);
        command.args(["relay", "--nodes=0", "--listen", &relay_address, "--data"]).arg(data.join("relay"));
        let relay = Process::start("relay", command);

        let running = BTreeMap::new();
        let mut voters = Voters { data: data.to_owned(), program, arguments, relay_address, relay, running };
        for name in names {
            voters.start_voter(name);
        }
        voters
    }

    /// Starts some voters of a sample with this program.
    fn upgraded(data: &Path, names: &[&'static str]) -> Voters {
        Voters::start(wordraft_binary(), data, Vec::new(), names)
    }

    /// Starts all with the release, makes Ash their leader, and stores texts, counts and keys.
    async fn released(data: &Path, level: u8) -> Voters {
        let arguments = vec![format!("--level-max={level}")];
        let voters = Voters::start(archive::released_program(), data, arguments, &ALL);
        let cluster = voters.cluster(ASH);
        cluster.see_voters(ALL.len()).await;
        see_level(&cluster, level).await;
        cluster.make_leader(&cluster.see_member(ASH).await).await;
        fill(&voters.link(ASH), level).await;
        voters
    }

    fn start_voter(&mut self, name: &'static str) {
        let address = free_address();
        let mut command = Command::new(&self.program);
        command.args(["node", "--relay", &format!("http://{}/r/lobby", self.relay_address)]);
        command.args(["--name", name, "--machine", name, "--threads=1", "--http", &address]);
        command.args(&self.arguments).arg("--data").arg(self.data.join(name));
        self.running.insert(name, Voter { process: Process::start(name, command), address });
    }

    /// Unlike a voter that stops, one that is killed keeps its vote.
    fn kill(&mut self, name: &str) {
        self.running.remove(name).expect("it runs").process.kill();
    }

    fn link(&self, name: &str) -> String {
        format!("http://{}/r/lobby", self.running[name].address)
    }

    fn cluster(&self, name: &str) -> Cluster {
        Cluster::new(Http::new(&format!("http://{}/api/v1/rooms/lobby", self.running[name].address)))
    }

    /// Waits until all that run have applied the same entries, and checks that these gave them the same state.
    async fn see_one_state(&self) {
        let states = until("one applied index", TIMEOUT, async || {
            let mut states = Vec::new();
            for name in self.running.keys() {
                let view = self.cluster(name).see("a leader", |view| view["leader"].is_string()).await;
                let own = members(&view).iter().find(|member| member["name"] == *name).expect("a member");
                states.push((own["applied"].as_u64().unwrap(), own["digest"].as_str().unwrap().to_owned()));
            }
            if states.iter().all(|(applied, _)| *applied == states[0].0) { Ok(states) } else { Err(states) }
        })
        .await;
        assert!(states.iter().all(|state| *state == states[0]), "{states:?}");
    }

    /// Starts the voter that was absent, and checks that it has caught up and can replace another.
    async fn see_return(&mut self, name: &'static str) {
        self.start_voter(name);
        check_room(name, &self.link(name), &self.data).await;
        self.see_one_state().await;

        self.kill(BIRCH);
        self.cluster(name).put("returned", name).await;
        check_answers(name, &self.link(name), questions_in(&self.data)).await;
    }

    fn save(mut self, name: &str) {
        self.relay.kill();
        self.running.clear();
        for voter in ALL {
            // The recorded port may belong to another program when the sample is opened.
            let addresses = self.data.join(voter).join("relay-addresses.json");
            if addresses.exists() {
                fs::remove_file(addresses).unwrap();
            }
        }
        save_sample(name, &self.data);
    }
}

/// The voters whose logs have this text.
fn logs_with(data: &Path, text: &str) -> Vec<&'static str> {
    let has_it = |name: &&str| {
        let log = fs::read(data.join(name).join("log.journal")).unwrap();
        memchr::memmem::find(&log, text.as_bytes()).is_some()
    };
    ALL.into_iter().filter(has_it).collect()
}

async fn see_logs_with(data: &Path, text: &str, expected: &[&str]) {
    until(&format!("\"{text}\" in the logs of {expected:?}"), TIMEOUT, async || {
        let found = logs_with(data, text);
        if found == expected { Ok(()) } else { Err(found) }
    })
    .await;
}

#[tokio::test]
async fn an_uncommitted_tail_is_committed_if_its_voter_is_in_the_first_majority() {
    let data = sample("tail");
    assert_eq!(logs_with(data.path(), TAIL), [ASH]);

    // Birch has the shorter log, so only Ash can be elected.
    let mut voters = Voters::upgraded(data.path(), &[ASH, BIRCH]);
    check_room("tail", &voters.link(BIRCH), data.path()).await;
    voters.see_return(CEDAR).await;
    assert_eq!(voters.cluster(CEDAR).get(TAIL).await, "yes");
}

#[tokio::test]
async fn an_uncommitted_tail_is_dropped_if_the_others_convert_first() {
    let data = sample("tail");
    let mut voters = Voters::upgraded(data.path(), &[BIRCH, CEDAR]);
    check_room("tail", &voters.link(BIRCH), data.path()).await;

    voters.see_return(ASH).await;
    assert_eq!(voters.cluster(ASH).room().get(&format!("kv/{TAIL}")).await.unwrap().status, 404);
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_with_an_uncommitted_tail() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut voters = Voters::released(data, 4).await;
    save_answers(&voters.link(ASH), data).await;
    voters.see_one_state().await;

    // Ash leads until it notices that the others are silent.
    for name in [BIRCH, CEDAR] {
        voters.running[name].process.pause();
    }
    let cluster = voters.cluster(ASH);
    let path = format!("kv/{TAIL}");
    tokio::select! {
        answer = cluster.room().put(&path, "yes") => panic!("the write has ended: {answer:?}"),
        () = see_logs_with(data, TAIL, &[ASH]) => voters.kill(ASH),
    }
    voters.save("tail");
}

/// At level 3, the result of a deleted text stays. A member that replayed the deletion by today's rules would lose that result,
/// and one with a later snapshot would not.
#[tokio::test]
async fn voters_with_snapshots_at_different_indexes_reach_one_state() {
    for (first, last) in [([ASH, BIRCH], CEDAR), ([BIRCH, CEDAR], ASH)] {
        let data = sample("snapshots");
        assert_eq!(logs_with(data.path(), DELETED[0]), [CEDAR]);
        assert_eq!(logs_with(data.path(), DELETED[1]), [BIRCH]);

        let mut voters = Voters::upgraded(data.path(), &first);
        for name in first {
            check_room(name, &voters.link(name), data.path()).await;
        }
        voters.see_return(last).await;
    }
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_with_snapshots_at_different_indexes() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut voters = Voters::released(data, WITH_FIRST_RULES).await;
    let link = voters.link(ASH);
    let program = archive::released_program();
    let count_and_delete = async |name: &str, content: &str| {
        let text = add(&link, name, content, &[]).await;
        json_of(&link, &program, &["count", "--documents", &text]).await;
        ask(&link, &program, &["documents", "rm", &text]).await;
    };

    // A member takes a snapshot some seconds after a deletion, unless it is killed before.
    count_and_delete(DELETED[0], "fog and rain").await;
    voters.see_one_state().await;
    voters.kill(CEDAR);
    see_logs_with(data, DELETED[0], &[CEDAR]).await;

    count_and_delete(DELETED[1], "hail and snow").await;
    save_answers(&link, data).await;
    voters.see_one_state().await;
    voters.kill(BIRCH);
    see_logs_with(data, DELETED[1], &[BIRCH]).await;
    voters.save("snapshots");
}

#[tokio::test]
async fn two_voters_convert_and_serve_without_the_third_which_catches_up_later() {
    let data = sample("absent");
    let mut voters = Voters::upgraded(data.path(), &[ASH, BIRCH]);
    check_room("absent", &voters.link(ASH), data.path()).await;

    let cluster = voters.cluster(ASH);
    cluster.put("converted", "without Cedar").await;
    cluster
        .see("an absent voter", |view| view["quorum"]["voters"] == 3 && view["quorum"]["online"] == 2)
        .await;

    voters.see_return(CEDAR).await;
    assert_eq!(voters.cluster(CEDAR).get("converted").await, "without Cedar");
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store --old-levels"]
async fn a_store_is_made_with_an_absent_voter() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path();
    let mut voters = Voters::released(data, 5).await;
    voters.kill(CEDAR);

    add(&voters.link(ASH), "late", "Cedar has missed this text", &[]).await;
    save_answers(&voters.link(ASH), data).await;
    voters.save("absent");
}
