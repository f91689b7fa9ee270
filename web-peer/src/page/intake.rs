//! The card for adding texts: drop or choose files, paste a text, or generate a sample.

use super::controller::Controller;
use super::dropped::{Dropped, brought};
use super::encoding::EncodingQuestion;
use super::format::{bytes, percent};
use super::model::{Model, Problem, Upload};
use super::reading::BroughtFile;
use super::rules::{Rules, use_mode};
use super::text;
use web_sys::{Blob, DragEvent, HtmlInputElement, HtmlTextAreaElement};
use words::sample::{Sample, SampleOptions};
use yew::platform::spawn_local;
use yew::prelude::*;

const SAMPLE_BYTES: u64 = 5_000_000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
}

#[component]
pub fn Intake(props: &Props) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let mode = use_mode();
    let hovered = use_state(|| false);
    let pasting = use_state(|| false);

    let on_drop = {
        let (controller, mode, hovered) = (controller.clone(), mode.clone(), hovered.clone());
        Callback::from(move |event: DragEvent| {
            event.prevent_default();
            hovered.set(false);
            let Some(dropped) = event.data_transfer().map(|transfer| Dropped::of(&transfer)) else { return };
            let (controller, mode) = (controller.clone(), *mode);
            spawn_local(async move {
                controller.count(dropped.into_files().await, mode);
            });
        })
    };
    let hover = |over: bool| {
        let hovered = hovered.clone();
        Callback::from(move |event: DragEvent| {
            event.prevent_default();
            hovered.set(over);
        })
    };
    let on_choose = {
        let (controller, mode) = (controller.clone(), mode.clone());
        Callback::from(move |event: Event| {
            let input = event.target_unchecked_into::<HtmlInputElement>();
            let files = input.files();
            let files = files.iter().flat_map(|files| (0..files.length()).filter_map(|at| files.get(at)));
            controller.count(files.map(brought).collect(), *mode);
            // The same file can be chosen again.
            input.set_value("");
        })
    };
    let on_sample = {
        let (controller, mode) = (controller.clone(), mode.clone());
        Callback::from(move |_: MouseEvent| {
            let mut text = Vec::new();
            let mut sample = Sample::new(SampleOptions { bytes: SAMPLE_BYTES, ..SampleOptions::default() });
            sample.fill(&mut text, SAMPLE_BYTES as usize);
            if let Some(blob) = blob_of(&text) {
                controller.count(vec![named("sample.txt", blob)], *mode);
            }
        })
    };
    let on_paste = {
        let (controller, mode, pasting) = (controller.clone(), mode.clone(), pasting.clone());
        Callback::from(move |text: String| {
            pasting.set(false);
            if let Some(blob) = blob_of(text.as_bytes()) {
                controller.count(vec![named("pasted text", blob)], *mode);
            }
        })
    };
    let toggle_pasting = {
        let pasting = pasting.clone();
        Callback::from(move |_: MouseEvent| pasting.set(!*pasting))
    };
    html! {
        <section class="card" aria-labelledby="intake-title">
            <div id="drop" class={classes!("drop", hovered.then_some("over"))}
                ondragover={hover(true)} ondragenter={hover(true)} ondragleave={hover(false)} ondrop={on_drop}>
                <h2 id="intake-title">{ "Count the words of your texts" }</h2>
                <p>{ "Drop files or a folder here. Word, PDF, EPUB and plain text all work." }</p>
                <div class="choices">
                    <label class="button primary">
                        { "Choose files" }
                        <input id="file" class="unseen" type="file" multiple=true aria-describedby="readers" onchange={on_choose} />
                    </label>
                    <button id="paste" onclick={toggle_pasting} aria-expanded={pasting.to_string()}>{ "Paste a text" }</button>
                    <button id="sample" onclick={on_sample}>{ format!("Try a sample, {}", bytes(SAMPLE_BYTES)) }</button>
                    <Rules />
                </div>
                <p id="readers">{ text::readers(props.model.cluster.as_deref()) }</p>
            </div>
            if *pasting {
                <Paste on_paste={on_paste} />
            }
            { for props.model.uploads.iter().map(upload) }
            { for props.model.questions.iter().map(|question| html! {
                <EncodingQuestion key={question.key} question={question.clone()} />
            }) }
            { for props.model.problems.iter().map(|problem| html! {
                <ProblemNote key={problem.key} problem={problem.clone()} />
            }) }
        </section>
    }
}

fn upload(upload: &Upload) -> Html {
    let (id, name) = (format!("upload-{}", upload.key), &upload.name);
    let Some(progress) = upload.progress else {
        return html! {
            <div class="progress" key={upload.key}>
                <label for={id.clone()}>{ format!("Reading {name}") }</label>
                <progress {id} />
            </div>
        };
    };
    html! {
        <div class="progress" key={upload.key}>
            <label for={id.clone()}>
                <span>
                    { "Storing " }<bdi>{ name }</bdi>
                    { format!(": {} of {}", bytes(progress.bytes_stored), bytes(progress.bytes)) }
                </span>
                <span>{ percent(progress.bytes_stored, progress.bytes) }</span>
            </label>
            <progress {id} max={progress.bytes.max(1).to_string()} value={progress.bytes_stored.to_string()} />
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct ProblemProps {
    problem: Problem,
}

#[component]
fn ProblemNote(props: &ProblemProps) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let key = props.problem.key;
    html! {
        <div class="problem" role="alert">
            <div>
                { props.problem.message.clone() }
                if !props.problem.details.is_empty() {
                    <ul>{ for props.problem.details.iter().map(|detail| html! { <li>{ detail.clone() }</li> }) }</ul>
                }
            </div>
            <button onclick={move |_: MouseEvent| controller.dismiss(key)}>{ "Close" }</button>
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct PasteProps {
    on_paste: Callback<String>,
}

#[component]
fn Paste(props: &PasteProps) -> Html {
    let area = use_node_ref();
    let submit = {
        let (area, on_paste) = (area.clone(), props.on_paste.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let text = area.cast::<HtmlTextAreaElement>().map(|area| area.value()).unwrap_or_default();
            on_paste.emit(text);
        })
    };
    html! {
        <form class="paste" onsubmit={submit}>
            <label for="pasted">{ "The text" }</label>
            <textarea id="pasted" ref={area} rows="6" autocomplete="off" />
            <button class="primary" type="submit">{ "Count it" }</button>
        </form>
    }
}

fn named(name: &str, blob: Blob) -> BroughtFile {
    BroughtFile { name: name.to_owned(), blob: Ok(blob), encoding: None }
}

pub(super) fn blob_of(text: &[u8]) -> Option<Blob> {
    let parts = js_sys::Array::of1(&js_sys::Uint8Array::from(text));
    Blob::new_with_u8_array_sequence(&parts).ok()
}
