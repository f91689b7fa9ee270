//! The members' Raft state and storage as a table, with the controls that remove and pardon members.

use super::super::controller::Controller;
use super::super::format::{bytes, count};
use super::super::model::Model;
use super::super::place::{self, RoomAddress};
use super::super::text;
use crate::bridge::StorageView;
use node::api::{BlockedView, ClusterView, MemberView};
use node::state_machine::Quarantine;
use node::wire::invitation::Permission;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
}

#[component]
pub fn Members(props: &Props) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let model = &props.model;
    let Some(view) = &model.cluster else { return Html::default() };
    html! {
        <>
            <div class="scroll" tabindex="0" role="region" aria-label="Members and their figures">
                <table id="members">
                    <thead>
                        <tr>
                            <th scope="col">{ "Member" }</th>
                            <th scope="col">{ "Role" }</th>
                            <th scope="col" class="number">{ "Term" }</th>
                            <th scope="col" class="number">{ "Last" }</th>
                            <th scope="col" class="number">{ "Commit" }</th>
                            <th scope="col" class="number">{ "Applied" }</th>
                            <th scope="col" class="number">{ "Stored" }</th>
                        </tr>
                    </thead>
                    <tbody>{ for super::in_order(model, view.members.iter().collect()).into_iter().map(|member| row(&controller, model, view, member)) }</tbody>
                </table>
            </div>
            <Blocked view={view.clone()} />
            <StorageLine storage={model.storage.clone().map(Rc::new)} />
            <p class="quiet" id="level">{ format!("All members support protocol level {}.", view.level) }</p>
            <Recording />
        </>
    }
}

fn row(controller: &Controller, model: &Model, view: &ClusterView, member: &MemberView) -> Html {
    html! {
        <tr key={member.node.to_string()} data-node={member.node.to_string()} data-role={member.role.to_string()}
            class={classes!((!member.online).then_some("gone"), model.is_me(member.node).then_some("mine"))}>
            <th scope="row">
                { member.name.clone() }
                if model.is_me(member.node) {
                    { ", you" }
                }
                <span class="quiet" title={title(member)}>
                    { format!("{}{}, {}{}", member.kind, text::version(member), text::disk(member), state(view, member)) }
                </span>
            </th>
            <td>{ member.role.to_string() }{ quarantine(controller, member) }{ removal(controller, model, member) }</td>
            <td class="number">{ member.term }</td>
            <td class="number">{ count(member.last) }</td>
            <td class="number">{ count(member.commit) }</td>
            <td class="number">{ count(member.applied) }</td>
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
    let (controller, node) = (controller.clone(), member.node);
    html! {
        <>
            <span class="quiet quarantine" title={format!("Outvoted in count {job}")}>
                { "⚠ counted wrong, gets no tasks" }
            </span>
            <button class="link" onclick={move |_: MouseEvent| controller.pardon(node)}
                aria-label={format!("Trust again: {}", member.name)}>{ "Trust again" }</button>
        </>
    }
}

/// The button that blocks a member.
fn removal(controller: &Controller, model: &Model, member: &MemberView) -> Html {
    if !member.online || model.is_me(member.node) || place::permission() != Permission::Manage {
        return Html::default();
    }
    let (controller, node) = (controller.clone(), member.node);
    html! {
        <button class="link" onclick={move |_: MouseEvent| controller.block(node, true)}
            title="Disconnects it and keeps it out" aria-label={format!("Remove: {}", member.name)}>{ "Remove" }</button>
    }
}

#[derive(PartialEq, Properties)]
struct BlockedProps {
    view: Rc<ClusterView>,
}

/// Lists blocked members, with buttons to unblock them.
#[component]
fn Blocked(props: &BlockedProps) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let blocked = props.view.blocked.iter().map(|BlockedView { node, name, by, .. }| {
        let (controller, node) = (controller.clone(), *node);
        html! {
            <li key={node.to_string()} data-node={node.to_string()}>
                { format!("{name} was removed by {by} and cannot connect. ") }
                if place::permission() == Permission::Manage {
                    <button class="link" onclick={move |_: MouseEvent| controller.block(node, false)}
                        aria-label={format!("unblock: {name}")}>{ "Unblock" }</button>
                }
            </li>
        }
    });
    match props.view.blocked.is_empty() {
        true => Html::default(),
        false => html! { <ul id="blocked" class="quiet">{ for blocked }</ul> },
    }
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
    let controller = use_context::<Controller>().expect("the page provides its controller");
    if !RoomAddress::here().is_ok_and(|place| place.record) {
        return Html::default();
    }
    let save = Callback::from(move |_: MouseEvent| controller.download_recording());
    html! {
        <p>
            <button class="recording" onclick={save}
                title="All inputs of this tab's node, including texts, for `wordraft replay`">
                { "Save the recording" }
            </button>
        </p>
    }
}

#[derive(PartialEq, Properties)]
struct StorageProps {
    storage: Option<Rc<StorageView>>,
}

#[component]
fn StorageLine(props: &StorageProps) -> Html {
    let Some(storage) = &props.storage else { return Html::default() };
    html! { <p class="quiet" id="storage">{ text::storage(storage) }</p> }
}
