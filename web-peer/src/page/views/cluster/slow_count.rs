//! A count of generated words that the leader slows down, and each member's share of it.
//!
//! Its text is stored for a day only, so questions about the room's own texts leave it out.

use crate::page::browser::address::is_for_manager;
use crate::page::browser::format::{count, percent, plural};
use crate::page::browser::saving::blob_of;
use crate::page::state::controller::{Controller, counting, describe, use_controller};
use crate::page::state::model::{Model, ModelProps};
use crate::page::state::sentences;
use crate::page::widgets::copyable::Copyable;
use base::ids::{DocumentId, JobId, NodeId};
use bridge::{Attachment, UploadOptions, UploadProgress};
use gloo_timers::future::TimeoutFuture;
use node::state_machine::{Job, JobKind, JobState, Retention};
use std::collections::BTreeMap;
use std::rc::Rc;
use words::Mode;
use words::sample::{Sample, SampleOptions};
use yew::prelude::*;

/// A text has at most 16 tasks, of at least 1 MiB each.
const TEXT_MEBIBYTES: usize = 16;
const TEXT_BYTES: u64 = (TEXT_MEBIBYTES as u64) << 20;
const TEXT_NAME: &str = "Generated words";

fn newest(model: &Model) -> Option<&Rc<Job>> {
    model.jobs.values().filter(|job| job.is_slow()).max_by_key(|job| job.submitted_at)
}

#[component]
pub fn Start(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    // The bytes that are stored, from the click until the job is submitted.
    let stored = use_state_eq(|| None::<u64>);
    let known = model.documents.values().find(|text| text.name == TEXT_NAME && text.bytes == TEXT_BYTES);
    let start = {
        let known = known.map(|text| text.id);
        let stored = stored.setter();
        move |_: MouseEvent| {
            let stored = stored.clone();
            stored.set(Some(if known.is_some() { TEXT_BYTES } else { 0 }));
            controller.spawn(async move |controller| {
                if let Err(message) = start(&controller, known, stored.clone()).await {
                    controller.report(message);
                }
                stored.set(None);
            });
        }
    };
    let is_running = newest(model).is_some_and(|job| job.state == JobState::Running);
    html! {
        <button id="slow-count" data-document={known.map(|text| text.id.to_string())}
                disabled={!model.is_loaded || is_running || stored.is_some()} onclick={start}>
            { stored.map_or_else(|| "Start a slow count".to_owned(), |bytes| format!("Storing a text: {}", percent(bytes, TEXT_BYTES))) }
        </button>
    }
}

async fn start(
    controller: &Controller,
    known: Option<DocumentId>,
    stored: UseStateSetter<Option<u64>>,
) -> Result<(), String> {
    let document = match known {
        Some(document) => document,
        None => {
            let client = controller.client().ok_or("This page is not a member of the cluster.")?;
            let text = blob_of(&generate().await).ok_or("The browser has no memory for the text.")?;
            let options = UploadOptions {
                name: TEXT_NAME.to_owned(),
                retention: Retention::Transient,
                origin: None,
                details: None,
            };
            let on_progress = move |progress: UploadProgress| stored.set(Some(progress.bytes_stored));
            client
                .upload(Attachment::Blob(text), options, on_progress)
                .await
                .map_err(|error| describe(&error))?
                .document
        }
    };
    let id = Job::slow_id(((js_sys::Math::random() * f64::from(u32::MAX)) as u32).to_le_bytes());
    controller.change(counting(Some(id), vec![document], Mode::default(), JobKind::Words)).await
}

/// The same text as that of `wordraft sample`. The page stays responsive meanwhile.
async fn generate() -> Vec<u8> {
    let mut sample = Sample::new(SampleOptions { bytes: TEXT_BYTES, ..SampleOptions::default() });
    let mut text = Vec::with_capacity(TEXT_BYTES as usize);
    for mebibytes in 1..=TEXT_MEBIBYTES {
        TimeoutFuture::new(0).await;
        sample.fill(&mut text, mebibytes << 20);
    }
    text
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

/// The name of each member that took part, and the most parts that it had. A new leader does not know what its predecessor had
/// counted, so the page remembers it.
type Seen = BTreeMap<NodeId, (String, u32)>;

#[component]
pub fn Parts(ModelProps { model }: &ModelProps) -> Html {
    let seen = use_mut_ref(|| (None::<JobId>, Seen::new()));
    let (Some(job), Some(view)) = (newest(model), &model.cluster) else { return Html::default() };
    let (seen_job, seen) = &mut *seen.borrow_mut();
    if seen_job.replace(job.id) != Some(job.id) {
        seen.clear();
    }
    let mut note = |node: NodeId, name: &String| {
        let (done, running) = share(model, job, node);
        let (_, most) = seen.entry(node).or_insert_with(|| (name.clone(), 0));
        *most = (done + running).max(*most);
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
    let member = |(node, (name, most)): (&NodeId, &(String, u32))| {
        let (done, running) = share(model, job, *node);
        let is_online = view.members.iter().any(|member| member.node == *node && member.online);
        let lost = if is_online { 0 } else { most.saturating_sub(done + running) };
        let says = match lost {
            0 if *most == 0 && (!is_online || state == "done") => return None,
            0 => plural(done.into(), "part", "parts"),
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
