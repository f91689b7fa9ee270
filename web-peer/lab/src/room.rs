//! The class's own cluster: its live view, its last minute, and the predictions that it counts.

use crate::model::Model;
use crate::player::{Branch, Player, Source};
use crate::{App, Layout, Ui, browser, frame, qr, relay, send};
use base::limits::VOTERS_MAX;
use gloo_timers::future::TimeoutFuture;
use std::cell::RefCell;
use std::rc::Rc;
use trace::Weight;
use trace::room::{Effect, Incident, Report, RoomMember};
use wasm_bindgen_futures::spawn_local;
use yew::html::Scope;
use yew::prelude::*;

/// The part of the address that shows the room.
pub const LINK: &str = "room";

const POLL_MILLIS: u32 = 500;
const FAULT_SECONDS: u32 = 15;
const SLOW_MILLIS: u32 = 400;

/// Local storage: the number under which this browser's predictions count.
const STUDENT_KEY: &str = "wordraft student";

#[derive(Clone, Copy, PartialEq)]
pub enum View {
    Live,
    /// The last minute has been asked for.
    Loading,
    Replay,
}

/// Requests the report that `wanted` names, for as long as the page is open.
pub fn poll(scope: Scope<App>, wanted: Rc<RefCell<Option<String>>>) {
    spawn_local(async move {
        loop {
            let query = wanted.borrow().clone();
            if let Some(query) = query.filter(|_| !frame::is_hidden()) {
                let report = relay::report(&query).await;
                send(&scope, move |model| model.receive(&query, report));
            }
            TimeoutFuture::new(POLL_MILLIS).await;
        }
    });
}

impl Model {
    /// The query of the report that the page needs now.
    pub fn wanted(&self) -> Option<String> {
        match (self.room, &self.lesson) {
            (Some(View::Live), _) => Some(String::new()),
            (Some(View::Loading), _) => Some("&replay=true".to_owned()),
            (None, Some(progress)) => Some(format!("&lesson={}", progress.number)),
            _ => None,
        }
    }

    fn receive(&mut self, query: &str, report: Result<(Report, Vec<Incident>), String>) {
        if self.wanted().as_deref() != Some(query) {
            return;
        }
        let (report, incidents) = match report {
            Ok(report) => report,
            Err(trouble) => return self.trouble = Some(trouble),
        };
        if let Some(view) = self.room {
            let trace = trace::room::trace(&report, &incidents, view == View::Loading);
            let mut player = Player::of(Branch::new("The room", Source::Recordings(trace)));
            if view == View::Loading {
                // It starts at the latest fault, or else at the latest election.
                let steps = &player.trace().steps;
                let last = |is_it: fn(&str) -> bool| {
                    steps.iter().rposition(|step| step.caption.as_deref().is_some_and(is_it))
                };
                let election = last(|caption| caption.ends_with(" leads"))
                    .and_then(|won| player.trace().previous(won, Weight::Milestone));
                player.go(last(|caption| matches!(caption, "cut" | "slow" | "frozen" | "away"))
                    .or(election)
                    .unwrap_or(0));
                (player.is_playing, self.room, self.focus) = (true, Some(View::Replay), Some("stage"));
            } else {
                player.seek(u64::MAX);
                // The latest milestone says more than the step that happens to be last.
                player.told = player.trace().previous(player.step + 1, Weight::Milestone).unwrap_or(0);
                player.announcement = player.sentence().text.clone();
            }
            self.player = Some(player);
        }
        (self.report, self.incidents, self.trouble) = (Some(report), incidents, None);
    }
}

fn post(scope: &Scope<App>, path: &'static str, json: String) {
    let scope = scope.clone();
    spawn_local(async move {
        let error = relay::post(path, &json).await.err();
        send(&scope, |model| model.error = error);
    });
}

/// Stores the student's answer in the room's cluster.
pub fn predict(scope: &Scope<App>, lesson: usize, answer: usize) {
    let storage = browser::window().local_storage().ok().flatten();
    let known = storage.as_ref().and_then(|storage| storage.get_item(STUDENT_KEY).ok()??.parse::<u16>().ok());
    let student = known.unwrap_or_else(|| (js_sys::Math::random() * 65_536.0) as u16);
    storage.into_iter().for_each(|storage| drop(storage.set_item(STUDENT_KEY, &student.to_string())));
    post(scope, "lab/predictions", format!(r#"{{"lesson":{lesson},"student":{student},"answer":{answer}}}"#));
}

/// How the class has answered. Before the solution, only how many have.
pub fn predictions(ui: &Ui) -> Html {
    let Some(progress) = &ui.model.lesson else { return Html::default() };
    let Some(report) = &ui.model.report else {
        return html! { <p class="warning">{ ui.model.trouble.clone() }</p> };
    };
    let total: u32 = report.predictions.iter().sum();
    html! {
        <section id="predictions" aria-label="The class's predictions">
            <p>{ "Predictions in the class's cluster: " }<b>{ total }</b></p>
            <p role="alert" class="warning">{ ui.model.trouble.clone().or(ui.model.error.clone()) }</p>
            if progress.is_answered && total > 0 {
                <ul>
                    { for progress.lesson().answers.iter().zip(&report.predictions).map(|(answer, count)| html! {
                        <li><b>{ count }</b>{ " " }<span>{ answer.text }{ answer.alternative.is_none().then_some(" (right)") }</span></li>
                    }) }
                </ul>
            }
        </section>
    }
}

/// Links that others see have the students' token, and never this page's own. Contributors get none to pass on.
pub fn student_address(model: &Model, query: &str, link: &str) -> Option<String> {
    let report = model.report.as_ref().filter(|it| it.may_break || it.student_token.is_some())?;
    Some(browser::address_in_room(relay::room(), query, report.student_token.as_deref(), link))
}

pub fn panel(ui: &Ui) -> Html {
    let (Some(view), Some(report)) = (ui.model.room, &ui.model.report) else { return Html::default() };
    let (voters, scope) = (report.members.iter().filter(|member| member.votes).count(), ui.scope.clone());
    let vote = move |_| post(&scope, "lab/voters", String::new());
    html! {
        <section id="room" class="tools" aria-label="The room">
            if view == View::Replay {
                <p>{ "This is the last minute, as the relay saw it." }</p>
                <p><button id="live" class="primary" onclick={ui.on(|model, _| model.room = Some(View::Live))}>{ "Back to the live view" }</button></p>
            } else {
                if ui.model.trouble.is_some() {
                    <p>{ "The room can't be shown at the moment." }</p>
                } else if report.members.is_empty() {
                    <p>{ "No member is in the room yet. Everyone who opens the room's link becomes one." }</p>
                } else {
                    <p>{ "These are the class's own devices, as the relay sees them." }</p>
                }
                <p><button id="again" class="primary" onclick={ui.on(|model, _| model.room = Some(View::Loading))}>{ "Play that again" }</button></p>
                if report.may_break && !report.members.is_empty() {
                    if voters + 1 < report.members.len().min(VOTERS_MAX + 1) {
                        <p>
                            { format!("{voters} of {} members vote. New members usually have to wait. ", report.members.len()) }
                            <button id="vote" onclick={vote}>{ "Let the class vote" }</button>
                        </p>
                    }
                    <h2>{ format!("Break something for {FAULT_SECONDS} seconds") }</h2>
                    <ul class="faults">{ for report.members.iter().map(|member| faults(ui, report, member)) }</ul>
                } else {
                    <ul id="causes">
                        { for report.members.iter().filter_map(|member| Some(html! {
                            <li>{ format!("{}: {}", member.name, cause(ui, report, member)?) }</li>
                        })) }
                    </ul>
                }
            }
            <p role="alert" id="error" class="warning">{ ui.model.trouble.clone().or(ui.model.error.clone()) }</p>
            if let Some(address) = student_address(ui.model, "", LINK).filter(|_| report.may_break || ui.layout == Layout::Show) {
                <p><a id="student-link" href={address.clone()} target="_blank">{ "The students' link" }</a>{ " shows this view and the lessons." }</p>
                { qr::qr_code(&address) }
            }
        </section>
    }
}

/// Describes the member's injected fault, if it has one.
fn cause(ui: &Ui, report: &Report, member: &RoomMember) -> Option<String> {
    let fault =
        ui.model.incidents.iter().find(|it| it.node == member.node && it.is_injected_at(report.now))?;
    let effect = match fault.effect {
        Effect::Cut => "cut off",
        Effect::Mute => "muted",
        Effect::Slow(_) => "slowed down",
        Effect::Frozen => "frozen",
        Effect::Away => "disconnected",
    };
    Some(format!(
        "{effect} by {}, {} s left",
        fault.by.as_ref()?,
        (fault.until - report.now).div_ceil(1_000_000)
    ))
}

fn faults(ui: &Ui, report: &Report, member: &RoomMember) -> Html {
    let button = |label: &'static str, settings: String| {
        let (scope, json) = (ui.scope.clone(), format!(r#"{{"node":"{}",{settings}}}"#, member.node));
        html! {
            <button aria-label={format!("{label}: {}", member.name)} onclick={move |_| post(&scope, "lab/faults", json.clone())}>{ label }</button>
        }
    };
    let active = cause(ui, report, member);
    let lasts = format!(r#""seconds":{FAULT_SECONDS}"#);
    html! {
        <li key={member.node.to_string()}>
            <span>{ member.name.clone() }<small>{ if member.votes { "votes" } else { "doesn't vote" } }</small></span>
            { match active {
                Some(_) => button("Heal", r#""seconds":0"#.to_owned()),
                None => button("Cut off", lasts.clone()),
            } }
            if let Some(cause) = active {
                <span class="warning">{ cause }</span>
            } else {
                { button("Slow", format!(r#"{lasts},"delay_millis":{SLOW_MILLIS}"#)) }
                { button("Freeze", format!(r#"{lasts},"halt":"frozen""#)) }
                { button("Disconnect", format!(r#"{lasts},"halt":"away""#)) }
            }
        </li>
    }
}
