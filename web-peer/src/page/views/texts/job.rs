//! Shows the progress of running jobs and the results of finished ones.

use super::result::ResultView;
use crate::page::browser::address;
use crate::page::browser::format::{bytes, capitalised, percent, plural, sentence, time_left};
use crate::page::browser::person::as_typed;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::model::Model;
use crate::page::state::sentences;
use crate::page::widgets::markup::{naming, progress_bar};
use base::ids::JobId;
use node::api::Request;
use node::state_machine::{Job, JobState};
use node::wire::peer::{JobProgress, WorkerProgress};
use std::collections::BTreeSet;
use std::rc::Rc;
use yew::prelude::*;

/// Jobs in the list below the one on show.
const LISTED_MAX: usize = 12;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub on_word: Callback<String>,
    /// Asks for the words of all texts.
    pub on_all: Callback<MouseEvent>,
    /// The menus that lead from a count to other word lists of its texts.
    pub menus: Html,
}

#[component]
pub fn Jobs(props: &Props) -> Html {
    let model = &props.model;
    let controller = use_controller();
    let shown = model.shown_job();
    // A question shows its own job. List it here only while it can be cancelled.
    let is_other = |job: &&Rc<Job>| {
        shown.is_none_or(|shown| job.id != shown.id)
            && !model.went_with_its_text(job)
            && (job.state == JobState::Running || !model.common.contains(&job.id))
    };
    let mut others: Vec<Rc<Job>> = model.jobs.values().filter(is_other).cloned().collect();
    others.sort_by_key(|job| std::cmp::Reverse((job.submitted_at, job.id)));
    let texts = model.texts();
    let counted: BTreeSet<_> = shown.iter().flat_map(|job| &job.documents).collect();
    let is_all = texts.iter().all(|text| counted.contains(&text.id));
    let all = (!is_all).then(|| {
        let label = format!("List the words of all {}", plural(model.number_of_texts() as u64, "text", "texts"));
        let label = if model.number_of_texts() == 1 { "List the words of the stored text".to_owned() } else { label };
        html! { <button id="all-words" class={if shown.is_some() { "link" } else { "primary" }} onclick={&props.on_all}>{ label }</button> }
    });
    html! {
        <>
            if let Some(shown) = shown {
                <JobCard model={model.clone()} job={shown.clone()} on_word={&props.on_word}>{ all }{ props.menus.clone() }</JobCard>
            } else if model.lacks_count() {
                <p class="quiet" role="status">{ "The word list appears once the texts have stopped changing …" }</p>
            } else {
                <p>{ all }</p>
            }
            if !others.is_empty() {
                <details id="other-counts">
                    <summary>{ plural(others.len() as u64, "other count", "other counts") }</summary>
                    <ul class="list">
                        { for others.iter().take(LISTED_MAX).map(|job| job_line(&controller, model, job)) }
                    </ul>
                </details>
            }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct JobProps {
    model: UseReducerHandle<Model>,
    job: Rc<Job>,
    on_word: Callback<String>,
    /// Appears next to the title.
    children: Html,
}

#[component]
fn JobCard(props: &JobProps) -> Html {
    let controller = use_controller();
    let JobProps { model, job, on_word, children } = props;
    let progress = model.progress.get(&job.id);
    let id: JobId = job.id;
    let running = job.state == JobState::Running;
    let title = model.title_of(job);
    let counted = match job.kind.sequence() {
        None => sentences::mode(job.options.mode).to_owned(),
        Some(words) => format!("{words}-word phrases, {}", sentences::mode(job.options.mode)),
    };
    let waiting_for = model.cluster.as_ref().map(|cluster| cluster.waiting_for(job)).unwrap_or_default();
    let state_text = match waiting_for.as_slice() {
        [] => sentences::job_state(job, progress.map(Rc::as_ref)),
        members => format!("waiting for {}", members.join(" and ")),
    };
    let by = job
        .by
        .as_ref()
        .filter(|by| !model.is_me(by.id))
        .map(|by| format!(" · started by {}", as_typed(&by.name, by.id)));
    let state = match &job.state {
        JobState::Running => "running",
        JobState::Done(_) => "done",
        JobState::Deleted(_) => "deleted",
        JobState::Cancelled { .. } => "cancelled",
        JobState::Failed { .. } => "failed",
    };
    html! {
        <div id="job" data-job={id.to_string()} data-state={state}>
            <div class="title">
                <h2 id="job-title" class="asked" translate={(job.documents.len() == 1).then_some("no")}>{ title.clone() }</h2>
                { children.clone() }
                if running && !address::only_watches() {
                    <button class="link" onclick={move |_: MouseEvent| controller.send(Request::CancelJob { job: id })}>{ "Cancel" }</button>
                }
            </div>
            <p class="quiet" id="job-state">{ naming(&sentence(format!("{} · {counted}{}", capitalised(&state_text), by.unwrap_or_default())), job.by.as_ref().map(|by| &*by.name).as_slice()) }</p>
            if let (true, Some(progress)) = (running, progress) {
                { progress_bars(model, progress) }
            }
            if let JobState::Done(result) = &job.state {
                <ResultView key={id.to_string()} job={job.clone()} result={Rc::new((**result).clone())} texts={model.texts_of(job)} name={title} {on_word} />
            }
        </div>
    }
}

/// A bar for the job and a bar for each worker.
fn progress_bars(model: &Model, progress: &JobProgress) -> Html {
    let tasks = plural(u64::from(progress.tasks), "task", "tasks");
    let share = |worker: &WorkerProgress| {
        let name = model.name_of(worker.node);
        let id = format!("worker-{}", worker.node);
        let running = match worker.running {
            0 => "idle".to_owned(),
            _ => format!("{}/s", bytes(worker.bytes_per_second)),
        };
        html! {
            <div class="progress worker" key={worker.node.to_string()}>
                <label for={id.clone()}>
                    <span><bdi>{ name }</bdi>{ format!(": {}", bytes(worker.bytes_done)) }</span>
                    <span>{ running }</span>
                </label>
                <progress {id} max={progress.bytes.max(1).to_string()} value={worker.bytes_done.to_string()} />
            </div>
        }
    };
    let speed = match progress.seconds_left {
        Some(left) if progress.bytes_done < progress.bytes => {
            format!("{}/s, {}, ", bytes(progress.bytes_per_second), time_left(left))
        }
        _ => String::new(),
    };
    let done = progress.bytes_done;
    let all = progress.bytes;
    let label = format!("{} of {tasks}, {} of {}", progress.tasks_done, bytes(done), bytes(all));
    let label = html! { <>{ label }<span>{ format!("{speed}{}", percent(done, all)) }</span></> };
    html! {
        <>
            { progress_bar("job-progress", label, Some([done, all])) }
            { for progress.workers.iter().map(share) }
            if progress.reassigned > 0 {
                <p class="quiet">
                    { format!("{} reassigned because a member disconnected", plural(u64::from(progress.reassigned), "task", "tasks")) }
                </p>
            }
        </>
    }
}

fn job_line(controller: &Controller, model: &Model, job: &Job) -> Html {
    let id = job.id;
    html! {
        <li key={id.to_string()}>
            <button class="link" translate="no" onclick={controller.on_click(move |it| it.select(id))}>{ model.title_of(job) }</button>
            <span class="quiet">{ sentences::job_state(job, model.progress.get(&id).map(Rc::as_ref)) }</span>
        </li>
    }
}
