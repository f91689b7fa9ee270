//! The button for a slow count, and each member's share of it.

use crate::page::browser::address::is_for_manager;
use crate::page::browser::format::{count, percent, plural};
use crate::page::state::controller::use_controller;
use crate::page::state::model::Model;
use crate::page::state::sentences;
use crate::page::state::slow_count::{TEXT_BYTES, TEXT_MEBIBYTES, newest, store_text, stored_text, submit};
use crate::page::widgets::copyable::Copyable;
use base::ids::{JobId, NodeId};
use node::state_machine::{Job, JobState};
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct StartProps {
    pub model: UseReducerHandle<Model>,
    /// The bytes that are stored, from the click until the job is submitted.
    pub stored: UseStateHandle<Option<u64>>,
    pub is_disabled: bool,
}

#[component]
pub fn Start(StartProps { model, stored, is_disabled }: &StartProps) -> Html {
    let controller = use_controller();
    let known = stored_text(model);

    let set_stored = stored.setter().to_callback();
    let start = move |_: MouseEvent| {
        let set_stored = set_stored.clone();
        set_stored.emit(Some(0));
        controller.spawn(async move |controller| {
            let start = async {
                submit(&controller, store_text(&controller, known, set_stored.reform(Some)).await?).await
            };
            if let Err(message) = start.await {
                controller.report(message);
            }
            set_stored.emit(None);
        });
    };
    html! {
        <button id="slow-count" data-document={known.map(|text| text.to_string())} disabled={*is_disabled} onclick={start}>
            { stored.map_or_else(|| "Start a slow count".to_owned(), |bytes| format!("Storing a text: {}", percent(bytes, TEXT_BYTES))) }
        </button>
    }
}

/// A member's parts: those that it has counted, and those that it is counting.
fn share(model: &Model, job: &Job, node: NodeId) -> (u32, u32) {
    match &job.state {
        JobState::Done(result) => result.workers.iter().find(|it| it.node == node).map(|it| (it.tasks, 0)),
        _ => (model.progress.get(&job.id))
            .and_then(|progress| progress.workers.iter().find(|it| it.node == node))
            .map(|it| (it.tasks_done, it.running)),
    }
    .unwrap_or_default()
}

/// A member that took part. A new leader does not know what its predecessor had counted, so the page remembers it.
#[derive(Default)]
struct Worker {
    name: String,
    /// The most parts that it has had.
    most: u32,
    /// Those that it had when it went away, and that others count instead.
    lost: u32,
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    /// A member that is still connected, but whose messages are dropped.
    pub silenced: Option<NodeId>,
}

#[component]
pub fn Parts(Props { model, silenced }: &Props) -> Html {
    let seen = use_mut_ref(|| (None::<JobId>, BTreeMap::<NodeId, Worker>::new()));
    let (Some(job), Some(view)) = (newest(model), &model.cluster) else { return Html::default() };
    let (seen_job, seen) = &mut *seen.borrow_mut();
    if seen_job.replace(job.id) != Some(job.id) {
        seen.clear();
    }

    // The new leader cannot know that a member is silent, and gives it tasks that lead nowhere.
    let share = |node: NodeId| {
        let (done, running) = share(model, job, node);
        (done, if *silenced == Some(node) { 0 } else { running })
    };
    let mut note = |node: NodeId, name: &String| {
        let (done, running) = share(node);
        let worker = seen.entry(node).or_insert_with(|| Worker { name: name.clone(), ..Worker::default() });
        worker.most = worker.most.max(done + running);
    };
    let progress = model.progress.get(&job.id);
    let (state, title) = match &job.state {
        JobState::Running => {
            view.members
                .iter()
                .filter(|member| member.online)
                .for_each(|member| note(member.node, &member.name));
            let parts =
                progress.map(|it| format!(", {} of {} parts", it.tasks_done, it.tasks)).unwrap_or_default();
            ("running", sentences::job_state(job, progress.map(Rc::as_ref)) + &parts)
        }
        JobState::Done(result) => {
            result.workers.iter().for_each(|worker| note(worker.node, &worker.name));
            ("done", format!("{} words", count(result.summary.totals.total)))
        }
        _ => return Html::default(),
    };

    let is_here =
        |node: NodeId| model.member(node).is_some_and(|member| member.online) && *silenced != Some(node);
    for (node, worker) in seen.iter_mut().filter(|(node, _)| !is_here(**node)) {
        let (done, running) = share(*node);
        worker.lost = worker.lost.max(worker.most.saturating_sub(done + running));
    }

    let member = |(node, Worker { name, most, lost }): (&NodeId, &Worker)| {
        let (done, running) = share(*node);
        let lost = *lost;
        let says = match lost {
            0 if *most == 0 && (!is_here(*node) || state == "done") => return None,
            0 => plural(done.into(), "part", "parts"),
            _ if done > 0 => format!("{}, {lost} reassigned", plural(done.into(), "part", "parts")),
            _ => format!("{} reassigned", plural(lost.into(), "part", "parts")),
        };
        let cells = [("done", done), ("running", running), ("lost", lost)];
        Some(html! {
            <li key={node.to_string()} class={(lost > 0).then_some("gone")}>
                <bdi>{ name.clone() }</bdi>
                <div>
                    { for cells.into_iter().flat_map(|(class, parts)| (0..parts).map(move |_| html! { <i {class} /> })) }
                    <small>{ says }</small>
                </div>
            </li>
        })
    };
    html! {
        <div id="parts" data-job={job.id.to_string()} data-state={state}>
            <div>
                <h3>{ format!("Slow count: {title}") }</h3>
                if state == "done" && is_for_manager() {
                    <p class="quiet">{ "Check it:" }</p>
                    <Copyable text={format!("wordraft sample --bytes {TEXT_MEBIBYTES}MiB | wordraft count --local -")} what="command" />
                } else if state != "done" {
                    <p class="quiet">{ "The leader hands out one part at a time, so that you can watch." }</p>
                }
            </div>
            <ul>{ for seen.iter().filter_map(member) }</ul>
        </div>
    }
}
