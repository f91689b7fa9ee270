//! The controls that add texts, and the progress of uploads.

use super::super::controller::Controller;
use super::super::dropped::brought;
use super::super::encoding::EncodingQuestion;
use super::super::format::{bytes, count, percent};
use super::super::model::{Model, Upload};
use super::super::reading::InputFile;
use super::super::rules::use_mode;
use std::cell::RefCell;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

/// A pasted text is named after this many of its first words.
const NAME_WORDS: usize = 5;

thread_local! {
    /// The text being typed. It outlives the form, which moves when the room gets its first text.
    static DRAFT: RefCell<Option<String>> = const { RefCell::new(None) };
}

#[derive(PartialEq, Properties)]
pub struct Props {
    /// Links instead of buttons, for the list of texts.
    pub is_compact: bool,
}

#[component]
pub fn Intake(props: &Props) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let (mode, pasting, area) =
        (use_mode(), use_state(|| DRAFT.with_borrow(Option::is_some)), use_node_ref());
    use_effect_with((*pasting, area.clone()), |(_, area)| match area.cast::<HtmlTextAreaElement>() {
        Some(area) => {
            area.set_value(&DRAFT.with_borrow(Clone::clone).unwrap_or_default());
            _ = area.focus();
        }
        None => DRAFT.set(None),
    });
    let on_choose = {
        let (controller, mode) = (controller.clone(), mode.clone());
        move |event: Event| {
            let input = event.target_unchecked_into::<HtmlInputElement>();
            let files = input.files();
            let files = files.iter().flat_map(|files| (0..files.length()).filter_map(|at| files.get(at)));
            controller.count(files.map(brought).collect(), *mode);
            // The same file can be chosen again.
            input.set_value("");
        }
    };
    let on_paste = {
        let (pasting, area) = (pasting.clone(), area.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let text = area.cast::<HtmlTextAreaElement>().map(|area| area.value()).unwrap_or_default();
            if !text.trim().is_empty() {
                DRAFT.set(None);
                pasting.set(false);
                controller.count(vec![InputFile::of(&name_of(&text), text.as_bytes())], *mode);
            }
        }
    };
    let (is_pasting, toggle) = (*pasting, move |_: MouseEvent| pasting.set(!*pasting));
    let [choose, paste] =
        if props.is_compact { ["+ Add files", "Paste"] } else { ["Choose files", "Paste text"] };
    html! {
        <>
            <div class="choices add">
                <label class={if props.is_compact { "link" } else { "button primary" }}>
                    { choose }
                    <input id="file" class="unseen" type="file" multiple=true aria-describedby="readers" onchange={on_choose} />
                </label>
                <button id="paste" class={props.is_compact.then_some("link")} onclick={toggle} aria-expanded={is_pasting.to_string()}>{ paste }</button>
            </div>
            if is_pasting {
                <form class="paste" onsubmit={on_paste}>
                    <textarea id="pasted" ref={area} rows="6" required=true autocomplete="off" aria-label="Your text"
                        oninput={|event: InputEvent| DRAFT.set(Some(event.target_unchecked_into::<HtmlTextAreaElement>().value()))} />
                    <button type="submit">{ "Add and count" }</button>
                </form>
            }
        </>
    }
}

/// The first words, without punctuation: a name that ends in `.html` would choose a format.
fn name_of(text: &str) -> String {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let name: String = words.take(NAME_WORDS).collect::<Vec<_>>().join(" ").chars().take(40).collect();
    if name.is_empty() { "pasted text".to_owned() } else { name + " …" }
}

#[derive(PartialEq, Properties)]
pub struct UploadsProps {
    pub model: UseReducerHandle<Model>,
}

/// Floats above the view, so that nothing moves while files arrive.
#[component]
pub fn Uploads(props: &UploadsProps) -> Html {
    let Model { uploads, questions, files_done: done, files_added: all, .. } = &*props.model;
    html! {
        <div class="uploads">
            if *all > 1 {
                <div class="progress">
                    <label for="files-progress">{ format!("Adding file {} of {}", count(*done as u64 + 1), count(*all as u64)) }</label>
                    <progress id="files-progress" max={all.to_string()} value={done.to_string()} />
                </div>
            }
            { for uploads.iter().take(1).map(upload) }
            { for questions.iter().map(|question| html! { <EncodingQuestion key={question.key} question={question.clone()} /> }) }
        </div>
    }
}

fn upload(upload: &Upload) -> Html {
    let Some(progress) = upload.progress else {
        return html! {
            <div class="progress">
                <label for="upload-progress"><span>{ "Reading " }<bdi>{ &upload.name }</bdi></span></label>
                <progress id="upload-progress" />
            </div>
        };
    };
    html! {
        <div class="progress">
            <label for="upload-progress">
                <span>
                    { "Storing " }<bdi>{ &upload.name }</bdi>
                    { format!(": {} of {}", bytes(progress.bytes_stored), bytes(progress.bytes)) }
                </span>
                <span>{ percent(progress.bytes_stored, progress.bytes) }</span>
            </label>
            <progress id="upload-progress" max={progress.bytes.max(1).to_string()} value={progress.bytes_stored.to_string()} />
        </div>
    }
}
