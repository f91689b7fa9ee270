//! `wordraft safe-to`, and the warnings of commands that lower the cluster's safety.

use super::Global;
use super::client::{self, Client};
use super::failure::{Failure, Kind};
use super::output::{Output, printable, printable_lines};
use super::relays;
use super::size::counted;
use api::{MachineList, MachineSafety, Ttl};
use base::ids::NodeId;
use node::api::RoleView;
use server::api::{ClusterView, MemberView};
use server::machine;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The leader moves a vote within this time, if it can.
const VOTE_MOVES_WITHIN: Duration = Duration::from_secs(3);

/// Check whether a machine may be stopped or wiped now
///
/// Exits with 0 if the cluster would continue with all its data, and otherwise with 5 and the reasons. Ask again for each machine,
/// after the last one has been started.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// What you are about to do
    action: Action,
    /// A server's name or id, a relay's address or id, or the name given to --machine [default: this machine]
    #[arg(env = "WORDRAFT_MACHINE")]
    machine: Option<String>,
    /// Wait until it is safe
    #[arg(long)]
    wait: bool,
    /// Give up waiting after this time, such as 90s or 2h, with exit code 6
    #[arg(long, value_name = "DURATION", requires = "wait")]
    timeout: Option<Ttl>,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Action {
    /// Stop it, and start it again with its data
    Stop,
    /// Delete its data, or retire it
    Wipe,
}

impl Action {
    fn verb(self) -> &'static str {
        match self {
            Action::Stop => "stop",
            Action::Wipe => "wipe",
        }
    }

    fn reasons(self, machine: &MachineSafety) -> &[String] {
        match self {
            Action::Stop => &machine.against_stop,
            Action::Wipe => &machine.against_wipe,
        }
    }
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { action, machine, wait, timeout } = arguments;
    let what = format!("{} {}", action.verb(), printable(machine.as_deref().unwrap_or("this machine")));
    let until = timeout.map(|Ttl(time)| Instant::now() + time);
    let mut has_said_why = false;
    loop {
        let (found, obstacle) = match ask(global, machine.as_deref()).await {
            Ok(found) if action.reasons(&found).is_empty() => {
                return if output.is_json() {
                    output.json(&found)
                } else {
                    output.line(format!("It is safe to {what}."))
                };
            }
            Ok(found) => {
                let refusal = Failure::conflict(format!("it is not safe to {what}")).code("unsafe");
                let reasons = action.reasons(&found).join("\n  ");
                (Some(found), refusal.hint(reasons))
            }
            // The relay that answers may be the one that was just replaced.
            Err(failure)
                if matches!(failure.kind, Kind::Unavailable | Kind::TimedOut)
                    || failure.kind == Kind::NotFound && failure.code.is_none() =>
            {
                (None, failure)
            }
            Err(failure) => return Err(failure),
        };
        if !wait || until.is_some_and(|until| Instant::now() >= until) {
            if let Some(found) = found.filter(|_| output.is_json()) {
                output.json(&found).and_then(|()| output.flush())?;
            }
            return Err(if wait { obstacle.timed_out() } else { obstacle });
        }
        if !std::mem::replace(&mut has_said_why, true) && !output.is_json() {
            print_message!("wordraft: waiting, since {}", printable_lines(&obstacle.to_string()));
        }
        sleep(POLL_INTERVAL).await;
    }
}

async fn ask(global: &Global, name: Option<&str>) -> Result<MachineSafety, Failure> {
    let client = client::of(&global.relay)?;
    let MachineList { mut machines } = client.get("cluster/safety").await?;
    let view: ClusterView = client.get("cluster").await?;
    let domain = format!("{:016x}", machine::domain(name));
    machines.retain(|machine| {
        machine.machine.as_ref() == Some(&domain) || name.is_some_and(|name| has(machine, name, &view))
    });
    let hint = "name one of its servers or its relay, as `wordraft status` lists them";
    match (machines.pop(), name.map(printable)) {
        (Some(machine), _) if machines.is_empty() => Ok(machine),
        (Some(_), name) => {
            // A relay and its replacement share an address for a moment.
            Err(Failure::conflict(format!("several machines are called \"{}\"", name.unwrap_or_default()))
                .hint("use an id"))
        }
        (None, Some(name)) => {
            Err(Failure::usage(format!("the cluster has no machine \"{name}\"")).hint(hint))
        }
        (None, None) => {
            Err(Failure::usage("no server or relay of the cluster runs on this machine").hint(hint))
        }
    }
}

/// Whether a server or a relay of this name runs on the machine.
fn has(machine: &MachineSafety, name: &str, view: &ClusterView) -> bool {
    let mut members = view.members.iter().filter(|member| machine.members.contains(&member.node));
    let mut relays = view.relays.iter().filter(|relay| machine.relays.contains(&relay.relay));
    members.any(|member| member.name == name || member.node.to_string() == name)
        || relays.any(|relay| relays::is_called(relay, name))
}

/// Says what the cluster has lost because a member was excluded or removed. `before` is the view before that.
pub async fn warn_of_loss(client: &Client, before: &ClusterView, node: NodeId) {
    let Some(member) = voters(before).into_iter().find(|voter| voter.node == node) else { return };
    let until = Instant::now() + VOTE_MOVES_WITHIN;
    // The change has been made, so a failure here must not fail the command.
    while let Ok(after) = client.get::<ClusterView>("cluster").await {
        if voters(&after).iter().all(|voter| voter.node != node) {
            return loss(before, &after)
                .into_iter()
                .for_each(|loss| print_message!("wordraft: warning: {loss}"));
        }
        if Instant::now() >= until {
            return print_message!(
                "wordraft: {} keeps its vote until another member can take it",
                printable(&member.name)
            );
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn voters(view: &ClusterView) -> Vec<&MemberView> {
    view.members
        .iter()
        .filter(|member| !matches!(member.role, RoleView::Learner | RoleView::Joining))
        .collect()
}

fn has_main_machine(voters: &[&MemberView]) -> bool {
    let on = |machine: &String| voters.iter().filter(|voter| voter.machine.as_ref() == Some(machine)).count();
    voters.iter().flat_map(|voter| &voter.machine).any(|machine| on(machine) > voters.len() / 2)
}

fn loss(before: &ClusterView, after: &ClusterView) -> Option<String> {
    let before = voters(before);
    let after = voters(after);
    if after.len() < before.len() {
        let spare = after.len().saturating_sub(1) / 2;
        let left = counted(after.len() as u64, "voter");
        return Some(format!(
            "the cluster now has {left} instead of {}, and can lose {spare}. Add a server",
            before.len()
        ));
    }
    (has_main_machine(&after) && !has_main_machine(&before)).then(|| {
        "one machine now has most of the votes, and the cluster stops if it fails. Add a machine".to_owned()
    })
}
