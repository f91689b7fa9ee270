//! `wordraft recover`.

use super::backup::amounts;
use super::client;
use super::failure::Failure;
use super::link::Link;
use super::output::{self, Output, printable};
use super::relay::unusable;
use super::size::thousands;
use super::{Global, time};
use base::ids::{JobId, RoomName};
use node::state_machine::State;
use server::api::ClusterView;
use server::backup::manifest;
use server::driver::idle::{IdleError, IdleNode};
use server::recovery::{Missing, Recovery, RecoveryError};
use std::fmt::Write as _;
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};

/// The maximum number of texts or results listed by name.
const NAMED_MAX: usize = 10;

/// Rebuild a cluster from one server's data, if the majority of its voters is lost for good
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Data folder of a remaining relay or node, which must be stopped
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { data, yes } = arguments;
    let remains = Recovery::open(&data).map_err(refused)?;
    let kept_room = kept_room_in(&data);
    let link = kept_room.clone().map_or_else(|| global.relay.clone(), |room| global.relay.to_room(room));
    check_that_it_is_lost(&link, &remains.survivor).await?;
    let missing = remains.missing().map_err(|error| unusable(&error))?;
    print_message!("{}", findings(&remains.survivor, &missing, &remains.incomplete_rooms()));
    if !yes {
        confirm()?;
    }
    let program = if remains.is_of_relay() { "relay" } else { "node" };
    let former = remains.survivor.cluster;
    let last = remains.survivor.known.last;
    let cluster = remains.recover(global.relay.room()).map_err(refused)?;
    if kept_room.is_some() {
        print_message!(
            "Done. Start the relay as before. `wordraft status` then says if another relay has a copy that must make way."
        );
    } else {
        print_message!(
            "Done. Start it as before: wordraft {program} --data {} …\nOther servers and relays must join with new data folders. Tabs rejoin automatically.",
            data.display()
        );
    }
    output.json_if_wanted(serde_json::json!({
        "cluster": cluster, "former": former, "index": last.index,
        "missing_texts": missing.texts, "missing_results": missing.results,
    }))
}

/// The room whose folder this is, if it is in that of a relay.
fn kept_room_in(data: &Path) -> Option<RoomName> {
    let data = data.canonicalize().ok()?;
    data.parent().filter(|rooms| rooms.ends_with("rooms") && rooms.with_file_name("relay").is_dir())?;
    data.file_name()?.to_str()?.parse().ok()
}

/// Refuses to recover a cluster that still has a quorum, which would cause a split brain.
async fn check_that_it_is_lost(link: &Link, survivor: &IdleNode) -> Result<(), Failure> {
    let view = client::of(link)?.get::<ClusterView>("cluster").await;
    match view {
        Ok(view) if view.cluster == Some(survivor.cluster) && view.quorum.healthy => Err(Failure::conflict(
            format!("the cluster at {link} has a majority, so there is nothing to recover"),
        )
        .hint("start this server as before; it will catch up")),
        _ => Ok(()),
    }
}

fn findings(survivor: &IdleNode, missing: &Missing, rooms: &[RoomName]) -> String {
    let State { members, now, .. } = survivor.known.machine.state();
    let manifest = manifest(Some(survivor.cluster), survivor.known.last.index, &survivor.known.machine);
    let name = members
        .get(&survivor.node)
        .map_or_else(|| survivor.node.to_string(), |record| printable(&record.name));
    let voters = survivor.known.membership.all_voters();
    let mut text = format!(
        "{name} was one of {} voters. It knows the cluster up to entry {}, of {}: {}.\n",
        voters.len(),
        thousands(manifest.index.get()),
        time::ago(*now),
        amounts(&manifest),
    );
    text.push_str(
        "It will found a new cluster with this data. You will permanently lose:\n\
         - changes that were acknowledged after that entry, if there were any\n",
    );
    let Missing { texts, results } = missing;
    if !texts.is_empty() {
        let names = few(texts.iter().map(|name| printable(name)));
        let _ = writeln!(text, "- parts of these texts, unless a member that has them rejoins: {names}");
    }
    if !results.is_empty() {
        let jobs = few(results.iter().map(JobId::to_string));
        let _ = writeln!(text, "- parts of the results of these jobs: {jobs}");
    }
    if !rooms.is_empty() {
        let _ =
            writeln!(text, "- all or parts of these rooms: {}", few(rooms.iter().map(RoomName::to_string)));
    }
    text.push_str(
        "If the other voters are only offline, start them instead, and nothing is lost.\n\
         If they are running, and this server only cannot reach them, you will have two clusters.",
    );
    text
}

pub fn few(mut names: impl Iterator<Item = String>) -> String {
    let mut named = names.by_ref().take(NAMED_MAX).collect::<Vec<_>>().join(", ");
    named.push_str(if names.next().is_some() { ", …" } else { "" });
    named
}

pub fn confirm() -> Result<(), Failure> {
    let unanswered = || Failure::usage("nothing was changed").hint("use --yes to continue");
    if !io::stdin().is_terminal() {
        return Err(unanswered());
    }
    output::prompt("Type yes to continue: ");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).map_err(|error| Failure::input("the answer", &error))?;
    if answer.trim() == "yes" { Ok(()) } else { Err(unanswered()) }
}

fn refused(error: RecoveryError) -> Failure {
    match error {
        RecoveryError::Data(error) | RecoveryError::Idle(IdleError::Data(error)) => unusable(&error),
        RecoveryError::Idle(IdleError::Nothing { .. }) => {
            Failure::conflict(error.to_string()).hint("set --data to the data folder of the relay or node")
        }
        RecoveryError::NotLost { .. } => Failure::conflict(error.to_string())
            .hint("start it as before. To recover one kept room, set --data to its folder, DIR/rooms/ID"),
        _ => Failure::failed(error.to_string()),
    }
}
