//! Problems and warnings, shown at the bottom of the window so that they do not shift the layout.

use super::moved::Moved;
use crate::page::browser::address::{self, RoomAddress, is_for_manager};
use crate::page::browser::navigation::use_new_room;
use crate::page::browser::{format, link};
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::{Action, Model, ModelProps, Problem};
use crate::page::state::sentences;
use crate::page::widgets::delay::use_lasting;
use crate::site::is_site;
use bridge::Connection;
use gloo_timers::callback::Interval;
use node::api::{ClusterView, Reply, Request, TroubleCode};
use node::wire::session::Kind;
use std::rc::Rc;
use yew::prelude::*;

/// A healthy cluster admits a new tab and elects leaders in less time: until then nothing is wrong.
const SHOWN_AFTER_MS: u32 = 3000;

/// On the static site, whose stand-ins solve everything else.
const OPENING: &str = "Your texts are being opened.";
const CLOSE_OTHERS: &str =
    "If this lasts, close the other tabs of this site, and reload: one of them may be asleep.";

#[component]
pub fn Notices(props: &ModelProps) -> Html {
    let Model { cluster, connection, end, problems, relays, .. } = &*props.model;
    let is_refused = matches!(connection, Some(Connection::Refused { .. }));
    // `NoRelay` says when this page is disconnected.
    let is_cut_off = |view: &&Rc<ClusterView>| view.trouble_code == Some(TroubleCode::NotConnected);
    let view = cluster.as_ref().filter(|view| end.is_none() && !is_refused && !is_cut_off(view));
    let concerns_reader =
        |view: &&Rc<ClusterView>| is_for_manager() || view.trouble_code != Some(TroubleCode::TurnedAway);
    let trouble = view.filter(|view| view.trouble.is_some()).filter(concerns_reader);
    let warning = view.and_then(|view| view.warning.clone()).filter(|_| is_for_manager() && !is_site());
    let is_troubled = use_lasting(trouble.is_some(), SHOWN_AFTER_MS);
    let is_warned = use_lasting(warning.is_some(), SHOWN_AFTER_MS);
    let controller = use_controller();
    let read = use_state(|| None::<String>);
    html! {
        <aside class="notices" aria-label="Notices" aria-live="polite">
            { for problems.iter().map(|problem| problem_note(&controller, problem)) }
            if let Some(relays) = relays.clone().filter(|_| end.is_none()) {
                <Moved {relays} />
            }
            <NoRelay model={props.model.clone()} />
            if let Some(view) = trouble.filter(|_| is_troubled) {
                <Trouble view={view.clone()} />
            } else if let Some(warning) = warning.filter(|warning| is_warned && read.as_ref() != Some(warning)) {
                <div class="trouble" id="warning">
                    <p>{ format::sentence(warning.clone()) }</p>
                    <button onclick={move |_: MouseEvent| read.set(Some(warning.clone()))}>{ "Close" }</button>
                </div>
            }
        </aside>
    }
}

/// Says that no relay answers. A page from this machine that has never reached one was served by a development server, so its
/// reader can start one.
#[component]
fn NoRelay(ModelProps { model }: &ModelProps) -> Html {
    let was_connected = use_mut_ref(|| false);
    *was_connected.borrow_mut() |= model.connection == Some(Connection::Connected);
    // A tab also waits if its node does not start.
    let is_trying = (model.me.is_some() || address::only_watches())
        && model.end.is_none()
        && matches!(model.connection, Some(Connection::Connecting | Connection::Waiting { .. }));
    if !use_lasting(is_trying, SHOWN_AFTER_MS) {
        return Html::default();
    }
    if is_site() {
        return html! { <div class="trouble" id="no-relay"><p><strong>{ OPENING }</strong>{ " " }{ CLOSE_OTHERS }</p></div> };
    }
    if !is_for_manager() {
        let advice = "Keep this page open: it keeps trying. If this lasts, check your connection, or tell the person who invited you.";
        return html! { <div class="trouble" id="no-relay"><p><strong>{ "The room can’t be reached. " }</strong>{ advice }</p></div> };
    }
    let is_local = RoomAddress::here().is_ok_and(|place| place.at(&place.origin).is_of_this_machine());
    html! {
        <div class="trouble" id="no-relay">
            <p>
                <strong>{ "No relay answers. " }</strong>
                if is_local && !*was_connected.borrow() {
                    { "Start one with " }<code>{ "cargo xtask run" }</code>{ " or " }<code>{ "wordraft relay" }</code>{ ". " }
                }
                { "This page connects as soon as one does." }
            </p>
        </div>
    }
}

fn problem_note(controller: &Controller, problem: &Problem) -> Html {
    let key = problem.key;
    html! {
        <div {key} class="trouble problem" role="alert">
            <div>
                <p>{ problem.message.clone() }</p>
                if !problem.details.is_empty() {
                    <ul>{ for problem.details.iter().map(|detail| html! { <li>{ detail.clone() }</li> }) }</ul>
                }
            </div>
            <button onclick={controller.on_click(move |it| it.dispatch(Action::ProblemRead(key)))}>{ "Close" }</button>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct TroubleProps {
    view: Rc<ClusterView>,
}

#[component]
fn Trouble(props: &TroubleProps) -> Html {
    let view = &props.view;
    let new_room = use_new_room();
    let missing = use_missing(view.trouble_code == Some(TroubleCode::NotLetIn));
    let (trouble, remedy) = match view.trouble_code {
        Some(TroubleCode::NotLetIn | TroubleCode::NoMajority) if is_site() => {
            (Some(OPENING.to_owned()), Some(CLOSE_OTHERS.to_owned()))
        }
        code if !is_for_manager() => sentences::trouble(code).map(|text| Some(text.to_owned())).into(),
        Some(TroubleCode::NotLetIn) => {
            (Some(sentences::not_admitted(view, &missing)), Some(sentences::UNTIL_ADMITTED.to_owned()))
        }
        _ => (view.trouble.clone(), view.remedy.clone()),
    };
    // Suggest a new room only if there is no server that could return with the data.
    let is_lost = matches!(view.trouble_code, Some(TroubleCode::NotLetIn | TroubleCode::NoMajority))
        && view.members.iter().all(|member| member.kind == Kind::Tab);
    html! {
        // `data-code` is for tests and styles.
        <div class="trouble" id="trouble" data-code={view.trouble_code.map(|code| format!("{code:?}"))}>
            <div>
                <p><strong>{ trouble.map(format::sentence) }</strong></p>
                if let Some(remedy) = remedy {
                    <p id="remedy">{ format::sentence(remedy) }</p>
                }
            </div>
            if let Some((href, onclick)) = new_room.filter(|_| is_lost).map(|link| link::anchor(link, "_self")) {
                <a class="button" id="new-room" {href} {onclick}>{ "New room" }</a>
            }
        </div>
    }
}

/// The names of the voters that a newcomer waits for. It has no log yet, so it asks the members that are online.
#[hook]
fn use_missing(is_waiting: bool) -> Vec<String> {
    let controller = use_controller();
    let missing = use_state_eq(Vec::new);
    use_effect_with(is_waiting, {
        let missing = missing.setter();
        move |is_waiting| {
            let ask = move || {
                let missing = missing.clone();
                controller.spawn(async move |controller| {
                    if let Some(Ok(Reply::Answers(answers))) = controller.ask(Request::AskMembers).await {
                        let mut lists = answers.into_iter().map(|answer| answer.view.missing);
                        missing.set(lists.find(|names| !names.is_empty()).unwrap_or_default());
                    }
                });
            };
            let timer = is_waiting.then(|| {
                ask();
                Interval::new(SHOWN_AFTER_MS, ask)
            });
            move || drop(timer)
        }
    });
    (*missing).clone()
}
