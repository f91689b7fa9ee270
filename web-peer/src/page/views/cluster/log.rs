//! The end of a voter's log. An entry says what it holds, which the page reads from its own node's log.

use super::short;
use crate::page::browser::address::is_for_manager;
use crate::page::browser::format::{self, count, plural};
use crate::page::state::controller::use_controller;
use crate::page::state::model::Model;
use base::ids::NodeId;
use node::api::{MemberView, Reply, Request};
use node::state_machine::{
    Action, CacheOperation, Command, Condition, KeyChange, KeyOperation, MemberPolicy, Stamped,
};
use raft::{Entry, Index, Membership, Payload};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use web_sys::Element;
use yew::prelude::*;

const DESCRIPTION_CHARS: usize = 160;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub member: MemberView,
    pub indexes: RangeInclusive<u64>,
    /// The rows repeat each other, so Tab stops in only one.
    pub is_tab_stop: bool,
}

#[component]
pub fn Log(Props { model, member, indexes, is_tab_stop }: &Props) -> Html {
    let chosen = use_state_eq(|| None::<u64>);
    let shown = chosen.filter(|index| indexes.contains(index) && *index <= member.last);
    let description = use_description(model, member, shown);
    let entry = |index: u64| {
        if index > member.last {
            return html! { <i key={index} class="entry">{ "–" }</i> };
        }
        let state = if index <= member.commit { "committed" } else { "written" };
        // An entry that is only written may differ from the one in this tab's log.
        let term =
            model.cluster.as_ref().and_then(|view| view.term_at(index)).filter(|_| index <= member.commit);
        let label = format!(
            "Entry {index}, {state}{}",
            term.map(|term| format!(", term {term}")).unwrap_or_default()
        );
        html! {
            <button key={index} class={classes!("entry", state, (shown == Some(index)).then_some("chosen"))} aria-label={label}
                tabindex={(!is_tab_stop).then_some("-1")} onmouseover={choose(&chosen, Some(index))} onclick={choose(&chosen, Some(index))}
                onfocus={choose(&chosen, Some(index))} onblur={choose(&chosen, None)}>{ term.map(short) }</button>
        }
    };
    // On a device with both, a tap is followed by the mouse leaving.
    let on_leave = choose(&chosen, None).filter_reform(|event: MouseEvent| {
        (event.target_unchecked_into::<Element>().matches(":focus-within") != Ok(true)).then_some(event)
    });
    let on_key = choose(&chosen, None)
        .filter_reform(|event: KeyboardEvent| (event.key() == "Escape").then_some(event));
    html! {
        <div class="log" role="group" aria-label={format!("Log written up to {}, committed up to {}", member.last, member.commit)}
            onmouseleave={move |event| _ = on_leave.emit(event)} onkeydown={move |event| _ = on_key.emit(event)}>
            { for indexes.clone().map(entry) }
            <div role="status">{ description.map(|text| html! { <p key={text.clone()} translate="no">{ text.clone() }</p> }) }</div>
        </div>
    }
}

fn choose<E: 'static>(chosen: &UseStateHandle<Option<u64>>, index: Option<u64>) -> Callback<E> {
    let chosen = chosen.clone();
    Callback::from(move |_| chosen.set(index))
}

#[hook]
fn use_description(
    model: &UseReducerHandle<Model>,
    member: &MemberView,
    index: Option<u64>,
) -> Option<String> {
    let controller = use_controller();
    let read = use_state(|| None::<(u64, String)>);
    let own = model.own_member().map(|own| (own.last, own.commit));
    use_effect_with((index, own), {
        let model = model.clone();
        let read = read.clone();
        move |_| {
            let Some(index) = index else { return };
            controller.spawn(async move |controller| {
                let text = match controller.ask(Request::ReadEntry { index: Index::new(index) }).await {
                    Some(Ok(Reply::Entry(bytes))) => describe(&model, &bytes),
                    Some(_) => None,
                    None => Some("Only members see what it holds".to_owned()),
                };
                read.set(Some((index, text.unwrap_or_else(|| "This tab doesn't have it".to_owned()))));
            });
        }
    });
    let (index, text) = read.as_ref().filter(|(read, _)| Some(*read) == index)?;
    let may_differ =
        own.is_some_and(|(_, commit)| *index > commit.min(member.commit)) && !model.is_me(member.node);
    let source = if may_differ { " in this tab's log" } else { "" };
    Some(format!("Entry {}{source}: {}", count(*index), format::shorten(text, DESCRIPTION_CHARS)))
}

fn describe(model: &Model, entry: &[u8]) -> Option<String> {
    let entry: Entry = postcard::from_bytes(entry).ok()?;
    Some(match &entry.payload {
        Payload::Noop => format!("New leader in term {}", entry.term),
        Payload::Membership(members) => membership(model, members),
        Payload::Command(bytes) => command(model, &Stamped::decode(bytes).ok()?.command),
    })
}

fn membership(model: &Model, Membership { voters, outgoing, learners, .. }: &Membership) -> String {
    let names = |nodes: &BTreeSet<NodeId>| {
        format::list(&Vec::from_iter(nodes.iter().map(|node| model.name_of(*node))))
    };
    match outgoing.is_empty() {
        true => format!("Members changed to {} voting and {} non-voting", voters.len(), learners.len()),
        false => format!("Voters changed to {}", names(voters)),
    }
}

/// In the imperative, because the state machine may reject a committed command.
fn command(model: &Model, logged: &Command) -> String {
    let member = |action: &str, node: &NodeId| format!("{action} {}", model.name_of(*node));
    let texts = |number: usize| plural(number as u64, "text", "texts");
    match logged {
        // The text may be a hand-in that is not revealed, or somebody's temporary one.
        Command::AddDocument { .. } | Command::AddText { .. } | Command::Commit { .. }
            if !is_for_manager() =>
        {
            "Add or change a text".to_owned()
        }
        Command::RenameDocument { .. } if !is_for_manager() => "Rename a text".to_owned(),
        Command::For { command: inner, .. } if !is_for_manager() => command(model, inner),
        Command::For { client, command: inner } => format!("{} (by {})", command(model, inner), client.name),
        Command::AddDocument { name, .. } | Command::AddText { name, .. } => format!("Add {name}"),
        Command::Commit { uploaded, .. } => match uploaded.as_deref() {
            Some(node::state_machine::Uploaded::New(text)) => format!("Add {}", text.name),
            Some(node::state_machine::Uploaded::WordList { title, .. }) => {
                format!("Add the word list {title}")
            }
            _ => "Change the catalogue of texts".to_owned(),
        },
        Command::Convert { .. } => "Enter older texts in the catalogue".to_owned(),
        Command::Evict { texts: erased } => format!("Erase {} to free space", texts(erased.len())),
        Command::RenameDocument { name, .. } => format!("Rename a text to {name}"),
        Command::DeleteDocument { id } | Command::DeleteDocumentOnly { id } => {
            format!("Delete {}", model.deleted.get(id).map_or("a text", String::as_str))
        }
        Command::DeleteTexts { rows, .. } if !rows.is_empty() => "Delete many rows".to_owned(),
        Command::DeleteTexts { ids, .. } => match ids.last().and_then(|id| model.deleted.get(id)) {
            Some(name) if ids.len() == 1 => format!("Delete {name}"),
            _ => format!("Delete {}", texts(ids.len())),
        },
        Command::SetFields { texts: changed, .. } => format!("Set fields of {}", texts(changed.len())),
        Command::SubmitJob { documents, .. } | Command::SubmitJobOf { documents, .. } => {
            format!("Start counting {}", texts(documents.len()))
        }
        Command::SubmitJobOnRows { .. } => "Start counting some rows".to_owned(),
        Command::FinishJob { .. } => "Finish a count".to_owned(),
        Command::CancelJob { .. } => "Cancel a count".to_owned(),
        Command::FailJob { .. } => "A count failed".to_owned(),
        Command::ForgetJob { .. } | Command::DeleteResults { .. } => "Delete results".to_owned(),
        Command::ChangeKey { change, .. } => key_change(change),
        Command::OpenSession => "Open a session, which makes retries safe".to_owned(),
        Command::Expire => "Delete expired texts".to_owned(),
        Command::ExpireKeys => "Delete expired keys and sessions".to_owned(),
        Command::SetMember { node, .. } => member("Register", node),
        Command::ForgetMember { node } => member("Remove", node),
        Command::SetProgram { node, .. } => member("Record the version of", node),
        Command::Quarantine { node, .. } => member("Quarantine", node),
        Command::Pardon { node } => member("Pardon", node),
        Command::SetPolicy { node, policy: Some(MemberPolicy::Blocked) } => member("Block", node),
        Command::SetPolicy { node, .. } => member("Set the voting policy of", node),
        Command::RaiseLevel { level } => format!("Raise the protocol level to {level}"),
        Command::Report { action: Action::TransferLeadership { to } } => member("Handed over to", to),
        Command::Report { action: Action::SetFaults { .. } } => "Changed the injected faults".to_owned(),
    }
}

/// It leaves the value out, because this view is often on a projector.
fn key_change(KeyChange { key, condition, operation }: &KeyChange) -> String {
    let action = match operation {
        KeyOperation::Put { .. } | KeyOperation::Cache(CacheOperation::Set { .. }) => "Set key",
        KeyOperation::Delete => "Delete key",
        KeyOperation::Cache(CacheOperation::Clear) => "Delete the keys under",
        KeyOperation::Cache(_) => "Change key",
    };
    format!("{action} {key}{}", if *condition == Condition::Any { "" } else { ", if its condition holds" })
}
