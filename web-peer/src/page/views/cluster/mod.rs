//! The view *Cluster*: who leads, who votes, how far each log is, and the last election. It is sized for a projector; the
//! figures are under *Details*.

mod crash;
mod diagram;
mod election;
mod experiment;
mod kept_rooms;
mod log;
mod pulse;
mod removal;
mod slow_count;
mod table;
mod timeline;

pub use table::Recording;
pub use timeline::Announcer;

use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::{self, count, plural};
use crate::page::browser::navigation::use_new_room;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::crash::Stage;
use crate::page::state::model::{Model, ModelProps, votes};
use crate::page::state::sentences;
use crate::page::widgets::delay::use_lasting;
use crate::page::widgets::popover::Popover;
use base::ids::NodeId;
use election::{Election, Replay};
use node::api::{ClusterView, MemberView, Request, RoleView};
use node::wire::invitation::Permission;
use node::wire::session::Kind;
use yew::prelude::*;

/// The number of log entries shown for each voter.
const ENTRIES: u64 = 8;

/// A healthy cluster admits a tab in less time.
const JOINING_MS: u32 = 2000;

/// After this time, the heartbeats take the place of an election's diagram again.
const DIAGRAM_MS: u32 = 90_000;

const TERM: &str = "A term is a numbered period with at most one leader. Each election starts a new term, so members can tell \
    an old leader from the current one.";
const VOTERS: &str = "Voters elect the leader, and a change is saved once a majority of them has it. Other members store and \
    count texts too, but the cluster never waits for them.";
const LOG: &str = "The log lists all changes, in the same order on every member. An entry is committed once a majority of the \
    voters has written it, and is then never lost. Select an entry to see what it holds.";

#[component]
pub fn Cluster(props: &ModelProps) -> Html {
    let controller = use_controller();
    let model = &props.model;
    let step = use_state_eq(|| None::<usize>);
    let new_room = use_new_room();
    let standing = RoomAddress::here().map(|place| sentences::standing(model, &place)).unwrap_or_default();
    // Rows that arrive while the tab joins would push everything else down.
    let has_waited = use_lasting(true, JOINING_MS);
    let has_server =
        model.cluster.iter().flat_map(|view| &view.members).any(|member| member.kind == Kind::Server);
    let warning = kept_rooms::use_warning(has_server && model.is_connected());

    let (experiment, on_crash) = crash::use_experiment(model);
    let silenced = experiment.as_ref().and_then(|it| it.silenced());
    let is_crashing = experiment.as_ref().is_some_and(|it| it.stage != Stage::Done);
    // Its account would be taken for that of a later count.
    let newest = crate::page::state::slow_count::newest(model).map(|job| job.id);
    let account = experiment.as_ref().filter(|it| is_crashing || it.job == newest).map(crash::account);

    let mut election = Election::last(model, experiment.as_ref().and_then(|it| it.crashed.as_ref()));
    if let Some(election) = &mut election {
        election.is_earlier |= experiment.as_ref().is_some_and(|it| it.stage < Stage::Elected);
    }
    let is_old = use_lasting(election.as_ref().is_some_and(|it| !it.is_earlier), DIAGRAM_MS);

    let Some(view) = model.cluster.as_ref().filter(|_| has_waited || model.is_loaded) else {
        return html! { <p id="standing" key="joining">{ standing }</p> };
    };
    let drawn = election.as_ref().filter(|election| !election.is_earlier && !is_old || step.is_some());
    let took_part = |member: &&MemberView| drawn.is_some_and(|election| election.had_voter(member.node));
    let members = model.former_members.iter().filter(took_part).chain(&view.members);
    let has_row = |member: &&MemberView| votes(member) || took_part(member) || silenced == Some(member.node);
    let (voters, mut others): (Vec<_>, Vec<_>) =
        in_order(model, members.collect()).into_iter().partition(has_row);
    others.retain(|member| member.online);
    let last = voters.iter().map(|voter| voter.last).max().unwrap_or_default();
    let indexes = last.saturating_sub(ENTRIES) + 1..=last;
    let longest = voters.iter().find(|voter| voter.last == last).map(|voter| voter.node);
    let row = |member: &&MemberView| {
        let replayed = drawn.zip(*step).map(|(election, step)| election.part_of(member, step));
        let is_marked = replayed.as_ref().is_some_and(|part| !part.is_empty());
        let is_silenced = silenced == Some(member.node);
        let (about, doing) = match is_silenced {
            true => (html! { <span class="warning">{ "crashed" }</span> }, "Sends nothing.".to_owned()),
            false => (
                html! { <>{ about(member) }{ (!is_crashing).then(|| make_leader(&controller, view, member)) }</> },
                doing(view, member),
            ),
        };
        html! {
            <li key={member.node.to_string()} class={classes!((!member.online || is_silenced).then_some("gone"), is_marked.then_some("marked"))}>
                <div class="who">{ name(model, member) }<small>{ about }</small></div>
                <div class="doing"><span>{ replayed.unwrap_or(doing) }</span></div>
                <log::Log model={model.clone()} member={(*member).clone()} indexes={indexes.clone()} is_tab_stop={Some(member.node) == longest} />
            </li>
        }
    };
    let reached = voters.iter().map(|voter| (voter.node, voter.online && silenced != Some(voter.node)));
    html! {
        <>
            <style>{ include_str!("cluster.css") }</style>
            { headline(model, view, silenced, warning) }
            if !address::only_watches() {
                <experiment::Controls model={model.clone()} {is_crashing} {on_crash} />
            }
            { account }
            <slow_count::Parts model={model.clone()} {silenced} />
            <div class="columns-of-voters">
                <div>{ "Voting members" }{ term("voting members", VOTERS) }</div>
                <div class="doing">
                    if drawn.is_some() {
                        { "The election, from left to right" }
                    } else if model.me.is_some() {
                        <span class="live">{ "Heartbeats and new entries, live" }</span>
                    }
                </div>
                <div>{ "Log, each entry with its term" }{ term("log", LOG) }</div>
                <div class="log indexes" aria-hidden="true">{ for indexes.clone().map(|index| html! { <span>{ short(index) }</span> }) }</div>
            </div>
            <div class={classes!("board", drawn.map(|_| "drawn"))}>
                <ul id="voters" class={(voters.len() > 5).then_some("many")}>{ for voters.iter().map(row) }</ul>
                <pulse::Pulse rows={reached.collect::<Vec<_>>()} {silenced} {last} is_hidden={drawn.is_some()} />
                { drawn.map(|election| diagram::draw(election, &voters, *step)) }
            </div>
            <p class="legend">
                if voters.iter().any(|member| member.online && !votes(member)) {
                    <span>{ "The leader has chosen the voters again since. It keeps their number odd." }</span>
                }
                <span><i class="entry committed" />{ "committed: safe on a majority" }</span>
                <span><i class="entry written" />{ "written only" }</span>
                <span>{ "– not there yet" }</span>
            </p>
            <Replay {election} {step} />
            { experiment::majority(voters.iter().any(|voter| voter.kind != Kind::Tab), new_room) }
            <div id="helpers">
                <h3>{ match others.len() as u64 {
                    0 => "All members that are online are listed above".to_owned(),
                    more => format!("{} online without a vote", plural(more, "more member is", "more members are")),
                } }</h3>
                <ul>{ for others.iter().map(|member| html! { <li key={member.node.to_string()}>{ name(model, member) }</li> }) }</ul>
            </div>
            <p id="standing">{ standing }</p>
            <details id="cluster-details">
                <summary>{ "Details: progress, storage, versions" }</summary>
                <table::Members model={model.clone()} />
            </details>
            <timeline::Timeline model={model.clone()} />
        </>
    }
}

/// This tab first, then the others by name. A row keeps its place when the leader changes.
fn in_order<'a>(model: &Model, mut members: Vec<&'a MemberView>) -> Vec<&'a MemberView> {
    members.sort_by_key(|member| (!model.is_me(member.node), &member.name));
    members
}

/// Names the leader, or the problem. A problem replaces these lines, and never adds one.
fn headline(model: &Model, view: &ClusterView, silenced: Option<NodeId>, warning: Option<String>) -> Html {
    // For the relay, a silenced member is still connected.
    let silenced = silenced.and_then(|node| model.member(node));
    let mut quorum = view.quorum;
    quorum.online = quorum.online.saturating_sub(silenced.is_some_and(|it| it.online && votes(it)).into());

    let has_warning = warning.is_some();
    let is_connected = model.is_connected();
    let missing = u64::from(quorum.needed.saturating_sub(quorum.online));
    let (title, detail) = match model.leader() {
        _ if !is_connected => ("Not connected".to_owned(), "This page is waiting for the relay.".to_owned()),
        _ if quorum.voters == 0 => {
            ("Waiting for the others".to_owned(), "This tab has not joined yet.".to_owned())
        }
        _ if missing > 0 => (
            format!("Waiting for {}", plural(missing, "more member", "more members")),
            "Nothing new is saved until a majority is back.".to_owned(),
        ),
        Some(leader) if silenced == Some(leader) => {
            (format!("{} has crashed", leader.name), "The others have not noticed yet.".to_owned())
        }
        Some(leader) if silenced.is_some() => {
            (format!("★ {} leads", leader.name), "The others are a majority, and carry on.".to_owned())
        }
        None => ("Electing a leader".to_owned(), "Changes wait until there is one.".to_owned()),
        Some(leader) => {
            (format!("★ {} leads", leader.name), warning.unwrap_or_else(|| sentences::tolerance(quorum)))
        }
    };
    let seat = |at: u32| html! { <i class={classes!((at >= quorum.online).then_some("empty"), (at < quorum.needed).then_some("needed"))} /> };
    html! {
        <div class={classes!("lead", (missing > 0 || !is_connected || has_warning).then_some("troubled"))}>
            <div>
                <h2>{ format::sentence(title) }</h2>
                <div id="cluster-sentence" data-voters={quorum.voters.to_string()}>
                    { format!("Term {}", view.term) }{ term("term", TERM) }{ format!(" {detail}") }
                </div>
            </div>
            if quorum.voters > 0 && is_connected {
                <div class="seats">
                    <div aria-hidden="true">{ for (0..quorum.voters).map(seat) }</div>
                    { format!("{} of {} online, {} needed", quorum.online, quorum.voters, quorum.needed) }
                </div>
            }
        </div>
    }
}

fn term(name: &str, explanation: &'static str) -> Html {
    html! { <Popover class="term" label="i" name={format!("Explain: {name}")}>{ explanation }</Popover> }
}

fn name(model: &Model, member: &MemberView) -> Html {
    html! {
        <span class={(member.role == RoleView::Leader).then_some("leader")}>
            if member.role == RoleView::Leader {
                { "★ " }
            }
            <bdi>{ member.name.clone() }</bdi>
            if model.is_me(member.node) {
                { ", you" }
            }
        </span>
    }
}

fn about(member: &MemberView) -> String {
    let role = match member.role {
        _ if !member.online => "offline",
        RoleView::Leader => "leads",
        RoleView::Candidate => "asks for votes",
        RoleView::Follower => "follows",
        _ => "no longer votes",
    };
    format!("{role}, {}", if member.kind == Kind::Tab { "browser" } else { "server" })
}

fn doing(view: &ClusterView, member: &MemberView) -> String {
    match member {
        MemberView { online: false, kind: Kind::Tab, .. } => {
            "Returns when that device opens the link in as many tabs as before.".to_owned()
        }
        MemberView { online: false, .. } => "Returns when it is started again.".to_owned(),
        _ if view.leader.is_none() => "Waits for a leader.".to_owned(),
        MemberView { busy: 1.., .. } => "Counts.".to_owned(),
        MemberView { role: RoleView::Leader, .. } => "Puts all changes in order.".to_owned(),
        MemberView { lag: 0, .. } => "Is up to date.".to_owned(),
        MemberView { lag, .. } => format!("Is {} behind.", plural(*lag, "entry", "entries")),
    }
}

fn make_leader(controller: &Controller, view: &ClusterView, member: &MemberView) -> Html {
    let may_lead = member.role == RoleView::Follower && member.online && view.leader.is_some();
    let to = Some(member.node);
    html! {
        if may_lead && address::permission() == Permission::Manage {
            <button class="link" onclick={controller.on_click(move |it| it.send(Request::Transfer { to }))}
                aria-label={format!("Make leader: {}", member.name)}>{ "Make leader" }</button>
        }
    }
}

/// Only the last digits fit into an entry.
fn short(number: u64) -> String {
    if number < 1000 { count(number) } else { format!("…{:02}", number % 100) }
}
