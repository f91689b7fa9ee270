//! `wordraft status`, `members` and `leader`.

use super::client::{self, Client};
use super::failure::{Failure, Kind};
use super::output::{Output, printable};
use super::size::{show, thousands};
use super::text_table::{self, left, or_dash, right};
use super::{Global, recover, relays, safety, time};
use api::client::{Method, Request};
use api::{GuestList, LinkHolder, MemberLink, code};
use base::ids::NodeId;
use node::api::{BlockedView, Problem, RoleView};
use node::state_machine::MemberPolicy;
use node::wire::invitation::Permission;
use server::api::{
    ClusterView, MemberAnswer, MemberList, MemberView, NoVoteView, PolicyChange, QuorumView, Transfer,
};
use server::service::some_of;
use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _};

/// Show the cluster's members, leader and replication progress
#[derive(Debug, clap::Args)]
pub struct StatusArguments {
    /// Repeat after each change
    #[arg(long)]
    watch: bool,
    /// Show the cluster as each member sees it
    #[arg(long, conflicts_with = "watch")]
    each: bool,
}

/// List members, choose voters, remove or block members
#[derive(Debug, clap::Args)]
pub struct MembersArguments {
    #[command(subcommand)]
    command: MembersCommand,
}

#[derive(Debug, clap::Subcommand)]
enum MembersCommand {
    /// List members
    Ls,
    /// Choose whether a member votes, or block it
    Set {
        /// Id or name
        member: String,
        /// Whether the member votes
        policy: PolicyArgument,
        /// Do not ask before revoking a link that other members share
        #[arg(long)]
        yes: bool,
    },
    /// Remove an offline member. Use `set MEMBER blocked` for a connected one
    #[command(visible_alias = "rm", alias = "delete")]
    Remove {
        /// Id or name
        member: String,
    },
    /// Release a member from quarantine after it counted wrong
    Pardon {
        /// Id or name
        member: String,
    },
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum PolicyArgument {
    /// Votes as soon as it has caught up, before others of its kind
    Voter,
    /// Never votes
    NonVoter,
    /// Is removed, and the invitation with which it joined is revoked
    Blocked,
    /// The leader decides whether it votes (default)
    Auto,
}

/// Show the leader, or transfer leadership
#[derive(Debug, clap::Args)]
pub struct LeaderArguments {
    #[command(subcommand)]
    command: LeaderCommand,
}

#[derive(Debug, clap::Subcommand)]
enum LeaderCommand {
    /// Show the leader
    Show,
    /// Transfer leadership to another voter
    Transfer {
        /// Id or name of the new leader [default: the best other voter]
        member: Option<String>,
    },
}

/// Enough of a state digest to see that two differ.
const DIGEST_CHARACTERS: usize = 8;

const CLEAR_SCREEN: &[u8] = b"\x1b[H\x1b[2J\x1b[3J";

pub async fn status(global: &Global, arguments: StatusArguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    if arguments.each {
        return write_answers(&client.get("cluster/members").await?, output);
    }
    if !arguments.watch {
        return write_view(&client.get("cluster").await?, output);
    }
    let mut events = client.events(Request::get("cluster/events"), false);
    loop {
        let event = events.next().await?;
        if event.name == "cluster" {
            if output.is_terminal() && !output.is_json() {
                output.bytes(CLEAR_SCREEN)?;
            }
            write_view(&event.parse()?, output)?;
            output.flush()?;
        }
    }
}

pub async fn members(
    global: &Global,
    arguments: MembersArguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    let view: ClusterView = client.get("cluster").await?;
    match arguments.command {
        MembersCommand::Ls => {
            let manages =
                global.relay.pass().is_none_or(|pass| pass.credential().permission() == Permission::Manage);
            let guests = if manages { absent_guests(&client, &view).await? } else { Vec::new() };
            if output.is_json() {
                return output.json(&serde_json::json!({"members": view.members, "absent_guests": guests}));
            }
            write_members(&view, output)?;
            for LinkHolder { node, name } in &guests {
                output
                    .line(format!("{} ({node}) has left, and can return by invitation", printable(name)))?;
            }
            Ok(())
        }
        MembersCommand::Remove { member } => {
            let node = find(&view, &member)?.node;
            client.delete(&format!("cluster/members/{node}")).await?;
            safety::warn_of_loss(&client, &view, node).await;
            if view.incomplete.iter().any(|text| text.missing > text.lost) {
                print_message!(
                    "wordraft: warning: some texts have parts that only offline members hold. Keep its data folder"
                );
            }
            output.json_if_wanted(serde_json::json!({"removed": node}))
        }
        MembersCommand::Set { member, policy, yes } => {
            let node = match id_of(&view, &member) {
                Ok(node) => node,
                Err(failure) => {
                    guest_called(&member, &absent_guests(&client, &view).await?).ok_or(failure)?
                }
            };
            let policy = match policy {
                PolicyArgument::Voter => Some(MemberPolicy::Voter),
                PolicyArgument::NonVoter => Some(MemberPolicy::NonVoter),
                PolicyArgument::Blocked => Some(MemberPolicy::Blocked),
                PolicyArgument::Auto => None,
            };
            if policy == Some(MemberPolicy::Blocked) {
                confirm_block(&client, node, &member, yes).await?;
            }
            let request = Request::new(Method::PUT, format!("cluster/members/{node}/policy"));
            client.send(request.json(&PolicyChange { policy })).await?;
            if matches!(policy, Some(MemberPolicy::NonVoter | MemberPolicy::Blocked)) {
                safety::warn_of_loss(&client, &view, node).await;
            }
            output.json_if_wanted(serde_json::json!({"node": node, "policy": policy}))
        }
        MembersCommand::Pardon { member } => {
            let node = id_of(&view, &member)?;
            client.delete(&format!("cluster/members/{node}/quarantine")).await?;
            output.json_if_wanted(serde_json::json!({"pardoned": node}))
        }
    }
}

/// Those who have joined by an invitation that still works, and are no members now.
async fn absent_guests(client: &Client, view: &ClusterView) -> Result<Vec<LinkHolder>, Failure> {
    let GuestList { mut guests } = match client.get("cluster/guests").await {
        Ok(list) => list,
        // Only a relay knows them.
        Err(error) if error.is(code::NOT_FOUND) => GuestList::default(),
        Err(error) => return Err(error.into()),
    };
    guests.retain(|guest| view.members.iter().all(|member| member.node != guest.node));
    Ok(guests)
}

/// Returns `None` unless exactly one guest has this name.
fn guest_called(name: &str, guests: &[LinkHolder]) -> Option<NodeId> {
    let mut named = guests.iter().filter(|guest| guest.name == name);
    named.next().filter(|_| named.next().is_none()).map(|guest| guest.node)
}

/// Names the others who lose their access with this member. A terminal then asks, but a script must not leave the member in.
async fn confirm_block(client: &Client, node: NodeId, name: &str, yes: bool) -> Result<(), Failure> {
    let link: MemberLink = match client.get(&format!("cluster/members/{node}/link")).await {
        Ok(link) => link,
        // A node with its own API revokes no link, and refuses to block a member that has one.
        Err(error) if error.is(code::NOT_FOUND) => return Ok(()),
        Err(error) => return Err(error.into()),
    };
    if !link.invited {
        print_message!(
            "wordraft: {} has no invitation to revoke. If it has the secret, it can return as a new member until you change that",
            printable(name)
        );
    }

    let Some(warning) = link.warning(name) else { return Ok(()) };
    print_message!("{}", printable(&warning));
    if yes || !io::stdin().is_terminal() { Ok(()) } else { recover::confirm() }
}

pub async fn leader(global: &Global, arguments: LeaderArguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    match arguments.command {
        LeaderCommand::Show => write_leader(&client.get("cluster").await?, output),
        LeaderCommand::Transfer { member } => {
            let to = match member {
                Some(member) => Some(find(&client.get("cluster").await?, &member)?.node),
                None => None,
            };
            let request = Request::new(Method::POST, "cluster/transfer").json(&Transfer { to });
            let view: ClusterView = client.fetch(request).await?;
            if leader_of(&view).is_some_and(|leader| leader.clock_ahead_seconds != 0) {
                print_message!(
                    "wordraft: warning: the new leader's clock is wrong, so keys expire at the wrong time"
                );
            }
            write_leader(&view, output)
        }
    }
}

/// Resolves an id or name, including those of blocked members. Removed members need an id.
fn id_of(view: &ClusterView, member: &str) -> Result<NodeId, Failure> {
    let blocked: Vec<NodeId> =
        view.blocked.iter().filter(|blocked| blocked.name == member).map(|blocked| blocked.node).collect();
    match blocked.as_slice() {
        [node] if find(view, member).is_err() => Ok(*node),
        _ => member.parse::<NodeId>().or_else(|_| find(view, member).map(|found| found.node)),
    }
}

fn find<'a>(view: &'a ClusterView, member: &str) -> Result<&'a MemberView, Failure> {
    let id = member.parse::<NodeId>().ok();
    let named: Vec<&MemberView> =
        view.members.iter().filter(|other| Some(other.node) == id || other.name == member).collect();
    match named.as_slice() {
        [found] => Ok(found),
        [] => Err(Failure::new(Kind::NotFound, format!("there is no member \"{member}\""))
            .hint("`wordraft members ls` lists their names and ids")),
        _ => Err(Failure::conflict(format!("several members are called \"{member}\"")).hint("use the id")),
    }
}

fn write_leader(view: &ClusterView, output: &mut Output) -> Result<(), Failure> {
    let leader = leader_of(view).ok_or_else(|| no_leader(view))?;
    if output.is_json() {
        let MemberView { node, name, kind, .. } = leader;
        let leader = serde_json::json!({"node": node, "name": name, "kind": kind, "term": view.term});
        return output.json(&leader);
    }
    output.line(leader_line(leader, view.term))
}

fn leader_line(leader: &MemberView, term: u64) -> String {
    let MemberView { node, name, kind, .. } = leader;
    format!("{} ({}, {node}) leads in term {term}", printable(name), kind)
}

fn no_leader(view: &ClusterView) -> Failure {
    let trouble = printable(view.trouble.as_deref().unwrap_or("an election is under way"));
    let remedy = printable(view.remedy.as_deref().unwrap_or("try again in a moment"));
    Failure::new(Kind::Unavailable, format!("there is no leader: {trouble}")).hint(remedy)
}

fn write_view(view: &ClusterView, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() {
        return output.json(view);
    }
    output.line(headline(view))?;
    problem_lines(view, output).into_iter().try_for_each(|line| output.line(line))?;
    output.line("")?;
    if view.relays.len() > 1 {
        relays::write(&view.relays, output)?;
        output.line("")?;
    }
    write_members(view, output)?;
    no_vote_lines(view).into_iter().try_for_each(|line| output.line(line))
}

/// One line for each reason why members do not vote.
fn no_vote_lines(view: &ClusterView) -> Vec<String> {
    let mut names: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for member in &view.members {
        let Some(NoVoteView { reason, until }) = &member.no_vote else { continue };
        let rest = until.map_or_else(String::new, |end| format!(" for another {}", time::until(end)));
        names.entry(format!("{reason}{rest}")).or_default().push(&member.name);
    }
    let line = |(reason, names): (String, Vec<&str>)| {
        format!("not voting ({}): {}", printable(&reason), printable(&some_of(names.into_iter())))
    };
    names.into_iter().map(line).collect()
}

fn headline(view: &ClusterView) -> String {
    let leads = leader_of(view)
        .map_or_else(|| "no leader".to_owned(), |leader| format!("leader {}", printable(&leader.name)));
    let QuorumView { voters, online, can_lose, machines, machines_can_lose, .. } = view.quorum;
    let machines = match (machines, machines_can_lose) {
        (0, _) => String::new(),
        (1, _) => ", all on one machine".to_owned(),
        (machines, 0) => format!(", none of {machines} machines"),
        (machines, spare) => format!(", {spare} of {machines} machines"),
    };
    let s = if voters == 1 { "" } else { "s" };
    format!(
        "{voters} voter{s}, {online} online, {leads}, term {}, level {}, can lose {can_lose}{machines}",
        view.term, view.level
    )
}

/// All problems and warnings, with their remedies.
fn problem_lines(view: &ClusterView, output: &Output) -> Vec<String> {
    let lines = |problem: &Problem| {
        let message = output.bold(printable(&problem.message));
        [message].into_iter().chain(problem.remedy.as_ref().map(|remedy| format!("  {}", printable(remedy))))
    };
    view.problems.iter().flat_map(lines).collect()
}

fn leader_of(view: &ClusterView) -> Option<&MemberView> {
    view.leader.and_then(|leader| view.members.iter().find(|member| member.node == leader))
}

fn write_members(view: &ClusterView, output: &mut Output) -> Result<(), Failure> {
    let mut members: Vec<&MemberView> = view.members.iter().collect();
    members.sort_by_key(|member| (rank(member.role), &member.name));
    let rows = members.into_iter().map(|member| {
        let mut role = member.role.to_string();
        role.push_str(if member.online { "" } else { ", away" });
        role.push_str(if member.durable == Some(false) { ", no disk" } else { "" });
        role.push_str(member.quarantine.map_or("", |_| ", quarantined"));
        role.push_str(match member.policy {
            Some(MemberPolicy::Voter) => ", chosen",
            Some(MemberPolicy::NonVoter) => ", non-voter",
            Some(MemberPolicy::Blocked) | None => "",
        });
        [
            left("node", member.node),
            left("name", &member.name),
            left("kind", member.kind),
            left("role", role),
            left("address", or_dash(member.address.as_ref())),
            right("term", member.term),
            right("last", thousands(member.last)),
            right("commit", thousands(member.commit)),
            right("applied", thousands(member.applied)),
            right("lag", thousands(member.lag)),
            right("chunks", thousands(member.chunks) + if member.store.is_full() { ", full" } else { "" }),
            right("free", or_dash(member.disk_free.map(show))),
            right("speed", or_dash((member.speed > 0).then(|| show(member.speed) + "/s"))),
            left("program", or_dash(member.program.as_ref())),
        ]
    });
    text_table::write(rows, "There are no members yet.", output)?;
    view.blocked.iter().try_for_each(|BlockedView { node, name, by, .. }| {
        output.line(format!("blocked by {}: {} ({node})", printable(by), printable(name)))
    })
}

/// The leader first, then those that vote.
fn rank(role: RoleView) -> u8 {
    match role {
        RoleView::Leader => 0,
        RoleView::Candidate | RoleView::Follower => 1,
        RoleView::Learner => 2,
        RoleView::Joining => 3,
    }
}

fn write_answers(list: &MemberList, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() {
        return output.json(list);
    }
    let name_of = |node: NodeId| {
        let member = list.members.iter().find(|member| member.node == node);
        member.map_or_else(|| node.to_string(), |member| member.name.clone())
    };
    let rows = list.members.iter().map(|MemberAnswer { name, online, answer, .. }| {
        let (answer, silence) = (answer.as_ref(), if *online { "no answer" } else { "offline" });
        let digest = answer.map(|it| it.digest.chars().take(DIGEST_CHARACTERS).collect::<String>());
        [
            left("name", name),
            right("answered", answer.map_or_else(|| silence.to_owned(), |it| format!("{} ms", it.after_ms))),
            left("leader", or_dash(answer.map(|it| it.leader.map_or_else(|| "none".to_owned(), name_of)))),
            right("term", or_dash(answer.map(|it| it.term))),
            right("last", or_dash(answer.map(|it| thousands(it.last)))),
            right("commit", or_dash(answer.map(|it| thousands(it.commit)))),
            right("applied", or_dash(answer.map(|it| thousands(it.applied)))),
            left("state", or_dash(digest)),
            left("says", answer.map_or("", |it| it.trouble.as_deref().unwrap_or("all is well"))),
        ]
    });
    text_table::write(rows, "There are no members yet.", output)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A single-node cluster with terminal escape codes in its names.
    fn view(leads: bool) -> ClusterView {
        let node = "aaaaaaaaaaaaaaaa";
        let evil = "\u{1b}[2J";
        let view = serde_json::json!({
            "node": node, "cluster": null, "term": 1, "leader": leads.then_some(node), "trouble": evil,
            "remedy": evil, "trouble_code": "no_majority",
            "quorum": {"voters": 1, "online": 1, "needed": 1, "can_lose": 0, "healthy": leads},
            "members": [{
                "node": node, "name": evil, "kind": "server", "role": "leader", "online": true, "hidden": false,
                "http": null, "term": 1, "last": 1, "commit": 1, "applied": 1, "lag": 0, "chunks": 0, "bytes": 0,
                "speed": 0, "threads": 1, "busy": 0, "digest": "",
                "quarantine": {"job": "bbbbbbbbbbbbbbbb", "since": 0},
            }],
        });
        serde_json::from_value(view).unwrap()
    }

    #[test]
    fn names_and_troubles_cannot_command_the_terminal() {
        let output = Output::new(false);
        let problem = serde_json::json!({"code": "mute", "member": null, "message": "\u{1b}[2J", "remedy": "\u{1b}[2J"});
        let problems = vec![serde_json::from_value(problem).unwrap()];
        let listed = problem_lines(&ClusterView { problems, ..view(true) }, &output);
        assert_eq!(listed.len(), 2);
        let others = [
            headline(&view(true)),
            leader_line(leader_of(&view(true)).unwrap(), 1),
            no_leader(&view(false)).to_string(),
        ];
        let lines = others.into_iter().chain(listed);
        for line in lines {
            assert!(line.contains("\\u{1b}[2J") && !line.contains("\u{1b}[2J"), "{line}");
        }
    }
}
