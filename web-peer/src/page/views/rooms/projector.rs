//! The join code for the whole class to see, with those who have joined.

use super::use_work;
use crate::page::browser::collation::sort_by_name;
use crate::page::browser::format::clock;
use crate::page::browser::http::{call, use_revised};
use crate::page::browser::person::as_typed;
use crate::page::state::model::Model;
use crate::page::widgets::qr::qr_code;
use api::JoinCode;
use gloo_timers::callback::Timeout;
use node::wire::session::Kind;
use std::collections::BTreeMap;
use yew::prelude::*;

/// The code may expire, or another manager may close the door.
const REFRESH_MS: u32 = 5000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub origin: String,
    /// Whether to open the door if it is closed.
    pub opens: bool,
}

#[component]
pub fn Projector(Props { model, origin, opens }: &Props) -> Html {
    let work = use_work();
    let refreshes = use_state(|| 0);
    let path = if *work.ended > 0 { "code" } else { "" };
    let answer = use_revised::<JoinCode>(path.to_owned(), *work.ended + *refreshes);
    use_effect_with(*refreshes, move |&done| {
        let timer = Timeout::new(REFRESH_MS, move || refreshes.set(done + 1));
        move || drop(timer)
    });
    let change = |method| move || async move { call::<JoinCode>(method, "code", None).await.map(drop) };
    let opening = work.clone();
    use_effect_with(*opens, move |opens| opening.run(change(if *opens { "PUT" } else { "GET" })()));
    // A round of hand-ins opens the door too, and its pupils must not see this code unasked.
    let is_asked_for = *opens || *work.ended > 1;
    let (door, action) = match answer.as_deref() {
        Some(Ok(JoinCode { code: Some(_), .. })) if !is_asked_for => {
            let door = html! { <div><p>{ "The door is open. Those who enter its code can read the room’s texts." }</p></div> };
            (door, Some(("Show the code", "GET")))
        }
        Some(Ok(JoinCode { code: Some(code), until: Some(until) })) => {
            let door = html! {
                <>
                    { qr_code(&format!("{origin}/join#{code}")) }
                    <div>
                        <p>{ "Scan this, or open" }</p>
                        <p id="short-address" translate="no">{ format!("{}/join", origin.trim_start_matches("http://")) }</p>
                        <p>{ "and enter the code" }</p>
                        <p id="code" translate="no">{ code }</p>
                        <small>{ format!("The code works until {}. Those who join can read and add texts.", &clock(*until)[..5]) }</small>
                    </div>
                </>
            };
            (door, Some(("Close the door", "DELETE")))
        }
        Some(Ok(_)) => {
            let door = html! { <div><p id="closed">{ "The door is closed" }</p><p>{ "No code works now. Those who have joined stay in, and links that you have sent still work." }</p></div> };
            (door, Some(("Open it with a new code", "PUT")))
        }
        Some(Err(_)) => (
            html! { <p role="alert">{ "The server doesn’t answer. The code appears when it does." }</p> },
            None,
        ),
        None => Default::default(),
    };
    let people = people(model);
    html! {
        <>
            <div class="door">{ door }</div>
            { work.problem() }
            <div class="title">
                <h3 id="joined" aria-live="polite">{ match (people.len(), people.iter().filter(|(_, has_added)| *has_added).count()) {
                    (0, _) => "Nobody has joined yet".to_owned(),
                    (joined, 0) => format!("{joined} joined"),
                    (joined, added) => format!("{joined} joined, {added} added a text ✓"),
                } }</h3>
                { action.map(|(label, method)| html! { <button id="door" onclick={work.on(change(method))}>{ label }</button> }) }
            </div>
            <ul class="choices" translate="no">
                { for people.iter().map(|(name, has_added)| html! { <li class={has_added.then_some("added")}><bdi>{ name }</bdi>{ has_added.then_some(" ✓") }</li> }) }
            </ul>
        </>
    }
}

/// Those who are here or have added a text, and whether they have. A phone that reloads is a new member, so names identify them.
fn people(model: &Model) -> Vec<(&str, bool)> {
    let mut people = BTreeMap::<&str, (usize, bool)>::new();
    let members = model.cluster.iter().flat_map(|view| &view.members);
    for member in
        members.filter(|member| member.online && member.kind == Kind::Tab && !model.is_me(member.node))
    {
        people.entry(as_typed(&member.name, member.node)).or_default().0 += 1;
    }
    for by in model.documents.values().filter_map(|text| text.by.as_ref()).filter(|by| !model.is_me(by.id)) {
        people.entry(as_typed(&by.name, by.id)).or_default().1 = true;
    }
    let namesakes = |(name, (here, has_added)): (_, (usize, bool))| {
        (0..here.max(1)).map(move |at| (name, has_added && at == 0))
    };
    let mut people: Vec<(&str, bool)> = people.into_iter().flat_map(namesakes).collect();
    sort_by_name(&mut people, |(name, _)| name);
    people
}
