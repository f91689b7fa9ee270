//! The members' Raft state and storage as a table, with the controls that remove and pardon members.

use super::in_order;
use super::removal::remove;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::{bytes, count, sentence};
use crate::page::browser::http::use_revised;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::{Model, ModelProps};
use crate::page::state::sentences;
use crate::page::widgets::markup::{headings, numbers};
use api::{GuestList, LinkHolder};
use base::ids::NodeId;
use node::api::{BlockedView, ClusterView, MemberView, Request};
use node::state_machine::Quarantine;
use node::wire::invitation::Permission;
use yew::prelude::*;

#[component]
pub fn Members(props: &ModelProps) -> Html {
    let controller = use_controller();
    let model = &props.model;
    let Some(view) = &model.cluster else { return Html::default() };
    html! {
        <>
            <div class="scroll" tabindex="0" role="region" aria-label="Members and their figures">
                <table id="members">
                    <thead><tr>{ headings(&["Member", "Role"], &["Term", "Last", "Commit", "Applied", "Stored"]) }</tr></thead>
                    <tbody>{ for in_order(model, view.members.iter().collect()).into_iter().map(|member| row(&controller, model, view, member)) }</tbody>
                </table>
            </div>
            if address::permission() == Permission::Manage && !crate::site::is_site() {
                <AbsentGuests model={model.clone()} />
            }
            if !view.blocked.is_empty() {
                <ul id="blocked" class="quiet">{ for view.blocked.iter().map(|member| blocked(&controller, member)) }</ul>
            }
            if let Some(storage) = &model.storage {
                <p class="quiet" id="storage">{ sentences::storage(storage) }</p>
            }
            <p class="quiet" id="level">{ format!("The cluster uses protocol level {}.", view.level) }</p>
            <Recording />
        </>
    }
}

fn row(controller: &Controller, model: &Model, view: &ClusterView, member: &MemberView) -> Html {
    html! {
        <tr key={member.node.to_string()} data-node={member.node.to_string()} data-role={member.role.to_string()}
            class={classes!((!member.online).then_some("gone"), model.is_me(member.node).then_some("mine"))}>
            <th scope="row">
                <bdi>{ member.name.clone() }</bdi>
                if model.is_me(member.node) {
                    { ", you" }
                }
                <span class="quiet" title={title(member)}>
                    if let Some(name) = model.unnamed.name_in_api(member.node) {
                        <bdi>{ name }</bdi>{ ", " }
                    }
                    { format!("{}{}, {}{}", member.kind, sentences::version(member), sentences::disk(member), state(view, member)) }
                </span>
            </th>
            <td>{ member.role.to_string() }{ quarantine(controller, member) }{ removal(controller, model, member) }</td>
            { numbers(&[member.term.to_string(), count(member.last), count(member.commit), count(member.applied)]) }
            <td class="number" title={format!("{} chunks", member.chunks)}>
                { bytes(member.bytes) }
                if member.speed > 0 {
                    <span class="quiet">{ format!("{}/s", bytes(member.speed)) }</span>
                }
            </td>
        </tr>
    }
}

fn title(member: &MemberView) -> String {
    let program = member.program.as_ref().map(|program| format!("wordraft {program}. ")).unwrap_or_default();
    format!("{program}Digest of the state: {}", member.digest)
}

/// The quarantine notice, with a button to lift it.
fn quarantine(controller: &Controller, member: &MemberView) -> Html {
    let Some(Quarantine { job, .. }) = member.quarantine else { return Html::default() };
    let controller = controller.clone();
    let node = member.node;
    html! {
        <>
            <span class="quiet quarantine" title={format!("Outvoted in count {job}")}>
                { "⚠ counted wrong, gets no tasks" }
            </span>
            <button class="link" onclick={move |_: MouseEvent| controller.send(Request::Pardon { node })}
                aria-label={format!("Trust again: {}", member.name)}>{ "Trust again" }</button>
        </>
    }
}

/// The button that blocks a member.
fn removal(controller: &Controller, model: &Model, member: &MemberView) -> Html {
    if !member.online || model.is_me(member.node) || address::permission() != Permission::Manage {
        return Html::default();
    }
    removal_button(controller, model, member.node, &member.name)
}

/// Those who have closed their tabs, but whose links still work.
#[component]
fn AbsentGuests(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let members = || model.cluster.iter().flat_map(|view| &view.members);
    let blocked = || model.cluster.iter().flat_map(|view| &view.blocked);

    // The list is read again whenever a member comes or goes.
    let revision = members().filter(|member| member.online).count() as u32 + model.revocations;
    let list = use_revised::<GuestList>("cluster/guests".to_owned(), revision);
    let mut guests = list.and_then(|list| (*list).clone().ok()).unwrap_or_default().guests;
    guests.retain(|guest| !members().any(|member| member.node == guest.node && member.online));
    guests.retain(|guest| !blocked().any(|member| member.node == guest.node));

    html! {
        if !guests.is_empty() {
            <ul id="absent-guests" class="quiet">
                for LinkHolder { node, name } in &guests {
                    <li key={node.to_string()}>
                        <bdi>{ name }</bdi>{ " has left, and can return by invitation. " }
                        { removal_button(&controller, model, *node, name) }
                    </li>
                }
            </ul>
        }
    }
}

fn removal_button(controller: &Controller, model: &Model, node: NodeId, name: &str) -> Html {
    let label = format!("Remove: {name}");
    let name = name.to_owned();
    let by = model.me.as_ref().map(|me| model.name_of(me.node)).unwrap_or_default();
    let onclick = controller.on_click(move |controller| {
        let name = name.clone();
        let by = by.clone();
        controller.spawn(async move |controller| {
            if let Err(why) = remove(&controller, node, &name, &by).await {
                controller.report(format!("Removing {name} failed: {}", sentence(why)));
            }
        });
    });
    html! {
        <button class="link" {onclick} title="Disconnects it, and revokes the link with which it joined"
            aria-label={label}>{ "Remove" }</button>
    }
}

/// A blocked member, with the button that unblocks it.
fn blocked(controller: &Controller, BlockedView { node, name, by, .. }: &BlockedView) -> Html {
    html! {
        <li key={node.to_string()} data-node={node.to_string()}>
            { format!("{name} was removed by {by}. ") }
            if address::permission() == Permission::Manage {
                <button class="link" onclick={unblock(controller, *node)} title="Lets it join again with a link that works"
                    aria-label={format!("unblock: {name}")}>{ "Unblock" }</button>
            }
        </li>
    }
}

fn unblock(controller: &Controller, node: NodeId) -> Callback<MouseEvent> {
    controller.on_click(move |controller| controller.send(Request::SetPolicy { node, policy: None }))
}

/// A member's status. Different digests at the same applied index reveal a bug; index 0 means the state is unknown.
fn state(view: &ClusterView, member: &MemberView) -> String {
    let differs = |other: &MemberView| {
        let is_known = member.applied > 0 && other.online && member.online;
        is_known && other.applied == member.applied && other.digest != member.digest
    };
    match member {
        MemberView { online: false, .. } => "offline".to_owned(),
        _ if view.members.iter().any(differs) => "state differs!".to_owned(),
        MemberView { lag: 0, hidden: true, .. } => "hidden".to_owned(),
        MemberView { lag: 0, store, .. } if store.is_full() => "storage full".to_owned(),
        MemberView { lag: 0, busy: 0, .. } => "up to date".to_owned(),
        MemberView { lag: 0, .. } => "counting".to_owned(),
        MemberView { lag, .. } => format!("{} behind", count(*lag)),
    }
}

/// The button that saves the recording, if the tab makes one.
#[component]
pub fn Recording() -> Html {
    let controller = use_controller();
    if !RoomAddress::here().is_ok_and(|place| place.record) {
        return Html::default();
    }
    html! {
        <p>
            <button class="recording" onclick={controller.on_click(Controller::download_recording)}
                title="All inputs of this tab's node, including texts, for `wordraft replay`">
                { "Save the recording" }
            </button>
        </p>
    }
}
