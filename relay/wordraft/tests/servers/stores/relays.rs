//! Linked relays and their node find each other by the folders that a release wrote, and its invitations still work.

use super::{ask, text, unpacked};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::Command;
use testkit::cluster::members;
use testkit::machine::{SECRET, token};
use testkit::{Cluster, Http, Process, archive, reserve_port, wordraft_binary};

const RELAYS: [&str; 3] = ["ash", "birch", "cedar"];
const NODE: &str = "dogwood";

/// What the test has to know besides the folders.
#[derive(Serialize, Deserialize)]
struct Notes {
    addresses: [String; 3],
    relays: Vec<String>,
    /// The tokens of links to view, to contribute and to manage.
    invitations: Vec<String>,
}

fn free_address() -> String {
    format!("127.0.0.1:{}", reserve_port())
}

fn link(hosts: &str) -> String {
    format!("http://{hosts}/r/lobby#{SECRET}")
}

fn room(address: &str, token: &str) -> Http {
    Http::with_token(&format!("http://{address}/api/v1/rooms/lobby"), token)
}

fn start(program: &Path, data: &Path, name: &str, arguments: &[&str]) -> Process {
    let mut command = Command::new(program);
    command.args(arguments).args(["--machine", name, "--data"]).arg(data.join(name));
    Process::start(name, command)
}

/// Waits for three linked relays and four members, and returns the relays' ids.
async fn see_all(cluster: &Cluster) -> Vec<String> {
    let linked = |view: &Value| {
        let relays = view["relays"].as_array().into_iter().flatten();
        let relays = relays.filter(|relay| relay["state"] == "here" || relay["state"] == "linked");
        let mut ids: Vec<String> =
            relays.filter_map(|relay| Some(relay["relay"].as_str()?.to_owned())).collect();
        ids.sort();
        ids
    };
    let is_there = |member: &&Value| member["online"] == true && member["role"] != "joining";
    let is_complete = |view: &Value| {
        linked(view).len() == RELAYS.len()
            && members(view).iter().filter(is_there).count() == RELAYS.len() + 1
            && view["quorum"]["healthy"] == true
    };
    linked(&cluster.see("three relays and four members", is_complete).await)
}

#[tokio::test]
async fn the_linked_relays_and_the_invitations_of_every_release_work() {
    for (release, data) in unpacked("relays") {
        let (data, program) = (data.path(), wordraft_binary());
        let notes: Notes = serde_json::from_slice(&fs::read(data.join("notes.json")).unwrap()).unwrap();
        let addresses = move_to_free_ports(data, &notes.addresses);
        // Without --join, and with a link that leads nowhere: only the folders know the way.
        let secret = data.join("secret");
        let _relays = [0, 1, 2].map(|number| {
            let arguments = ["relay", "--listen", &addresses[number], "--secret-file", text(&secret)];
            start(&program, data, RELAYS[number], &arguments)
        });
        let _node = start(&program, data, NODE, &["node", "--relay", &link(&free_address())]);
        for address in &addresses {
            let cluster = Cluster::new(room(address, &token(SECRET)));
            assert_eq!(see_all(&cluster).await, notes.relays, "{release}");
            assert_eq!(cluster.get("colour").await, "red", "{release}");
        }

        let mut allowed = Vec::new();
        for invitation in &notes.invitations {
            let room = room(&addresses[0], invitation);
            let answers =
                [room.get("cluster").await, room.get("kv/colour").await, room.put("kv/new", "").await];
            allowed.push(answers.map(|answer| !matches!(answer.unwrap().status, 401 | 403)));
        }
        assert_eq!(allowed, [[true, false, false], [true, true, false], [true, true, true]], "{release}");
    }
}

/// The recorded ports may belong to other programs by now.
fn move_to_free_ports(data: &Path, recorded: &[String; 3]) -> [String; 3] {
    let addresses = [(); 3].map(|()| free_address());
    let of_relays = RELAYS.map(|name| data.join(name).join("relay/relays.json"));
    for file in of_relays.into_iter().chain([data.join(NODE).join("relay-addresses.json")]) {
        let content = fs::read_to_string(&file).expect("the release wrote it");
        let moved = content.split('"').map(|string| {
            let number = recorded.iter().position(|address| string.ends_with(address));
            number.map_or_else(|| string.to_owned(), |at| string.replace(&recorded[at], &addresses[at]))
        });
        fs::write(file, moved.collect::<Vec<_>>().join("\"")).expect("our own folder");
    }
    addresses
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let program = archive::released_program();
    let folder = tempfile::tempdir().expect("a directory for a test can be made");
    let (data, addresses) = (folder.path(), [(); 3].map(|()| free_address()));
    let all = link(&addresses.join(","));
    let mut relays = [0, 1, 2].map(|number| {
        start(&program, data, RELAYS[number], &["relay", "--listen", &addresses[number], "--join", &all])
    });
    let cluster = Cluster::new(room(&addresses[0], &token(SECRET)));
    cluster.see_voters(RELAYS.len()).await;
    let mut node = start(&program, data, NODE, &["node", "--relay", &link(&addresses[0])]);
    let ids = see_all(&cluster).await;
    cluster.put("colour", "red").await;

    let mut invitations = Vec::new();
    for option in ["--watch", "--contribute", "--until=2099-01-01T00:00Z"] {
        let link = ask(&all, &program, &["link", option]).await;
        invitations.push(link.trim().split_once('#').expect("a link has a token").1.to_owned());
    }
    // Killed, so that all keep their votes.
    relays.iter_mut().chain([&mut node]).for_each(Process::kill);
    let notes = serde_json::to_vec_pretty(&Notes { addresses, relays: ids, invitations }).expect("JSON");
    fs::write(data.join("notes.json"), notes).expect("our own folder");
    fs::write(data.join("secret"), SECRET).expect("our own folder");
    archive::pack(data, &archive::new_store("relays"));
}
