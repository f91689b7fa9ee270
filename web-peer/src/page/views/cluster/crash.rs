//! The button *Crash the leader during a count*, and the account of what follows.

use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::{count, percent, seconds};
use crate::page::browser::http::use_fetched;
use crate::page::state::controller::use_controller;
use crate::page::state::crash::{Experiment, Member, Runner, Stage};
use crate::page::state::model::Model;
use crate::page::state::slow_count::TEXT_BYTES;
use crate::page::widgets::markup::naming;
use crate::site::is_site;
use yew::prelude::*;

/// Whether this page may inject faults here. `None` until the relay has said which room has them.
#[hook]
pub fn use_may_crash() -> Option<bool> {
    let is_asked = !is_site() && address::is_for_manager();
    let room = use_fetched(if is_asked { "/lab/room" } else { "" }.to_owned(), 0);
    if !is_asked {
        return Some(is_site());
    }
    let here = RoomAddress::here().ok()?.room;
    Some(room?.body.as_deref().is_ok_and(|room| room == here.as_str()))
}

/// The latest experiment of this tab, and what starts another.
#[hook]
pub fn use_experiment(model: &UseReducerHandle<Model>) -> (Option<Experiment>, Callback<MouseEvent>) {
    let controller = use_controller();
    let experiment = use_state_eq(|| None);
    let latest = use_mut_ref(|| model.clone());
    latest.replace(model.clone());

    let set = experiment.setter().to_callback();
    let start = controller.on_click(move |controller| {
        let runner = Runner { controller: controller.clone(), model: latest.clone(), show: set.reform(Some) };
        let set = set.clone();
        controller.spawn(async move |controller| {
            if let Err(message) = runner.run().await {
                set.emit(None);
                controller.report(message);
            }
        });
    });
    ((*experiment).clone(), start)
}

/// Four steps, which fill in as they happen.
pub fn account(experiment: &Experiment) -> Html {
    let Experiment { stage, crashed, winner, .. } = experiment;
    let [crashed, winner] =
        [crashed, winner].map(|member| member.as_ref().map_or("", |Member { name, .. }| name));

    let crash = match stage {
        Stage::Preparing => {
            format!("Storing a text to count: {}.", percent(experiment.bytes_stored, TEXT_BYTES))
        }
        Stage::Counting => "The members are counting. The leader will crash in a moment.".to_owned(),
        _ => format!("{crashed} crashes while it leads. It tells nobody."),
    };
    let election = match (stage, &experiment.winner) {
        (Stage::Preparing | Stage::Counting, _) => "The others elect a new leader.".to_owned(),
        (_, None) => "No heartbeats arrive. The others wait for their election timeout …".to_owned(),
        (_, Some(Member { term, .. })) => format!(
            "{winner} times out, and wins the vote for term {term}, {} after the crash.",
            seconds(experiment.leaderless.as_micros() as u64)
        ),
    };
    let parts = if experiment.had_parts { "Its parts are reassigned." } else { "It had no parts yet." };
    let recovery = match stage {
        Stage::Preparing | Stage::Counting | Stage::Silent => "They take over its parts.".to_owned(),
        Stage::Elected => format!("The count goes on without {crashed}. {parts}"),
        Stage::Returning => format!("{crashed} returns, and catches up. {parts}"),
        _ if experiment.has_returned => format!("{crashed} has returned, and has caught up. {parts}"),
        _ => format!("{crashed} has not returned. {parts}"),
    };
    let totals = match (experiment.total, experiment.undisturbed_total) {
        (Some(total), Some(undisturbed)) => html! {
            <>
                <strong id="total-with-crash">{ count(total) }</strong>{ " words with the crash," }<br />
                <strong id="total-undisturbed">{ count(undisturbed) }</strong>{ " without." }
                if total == undisturbed {
                    { " ✓" }
                } else {
                    <span class="warning">{ " They differ: please report this." }</span>
                }
            </>
        },
        (Some(total), None) => format!("{} words. Counting without a crash …", count(total)).into(),
        (None, _) => "The total is compared with an undisturbed count.".into(),
    };

    let now = match stage {
        Stage::Preparing | Stage::Counting => 0,
        Stage::Silent => 1,
        Stage::Elected | Stage::Returning => 2,
        Stage::Checking | Stage::Done => 3,
    };
    let step = |(at, content): (usize, Html)| {
        html! { <li aria-current={(at == now).then_some("step")} class={(at > now).then_some("quiet")}>{ content }</li> }
    };
    let steps = [crash, election, recovery].map(|text| naming(&text, &[crashed, winner]));
    html! {
        <ol id="crash-account" data-done={(*stage == Stage::Done).to_string()} aria-live="polite">
            { for steps.into_iter().chain([totals]).enumerate().map(step) }
        </ol>
    }
}
