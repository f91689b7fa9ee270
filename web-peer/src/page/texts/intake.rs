//! The controls that add texts, and the progress of uploads.

use super::super::controller::use_controller;
use super::super::dropped::files_of;
use super::super::encoding::encoding_question;
use super::super::format::{bytes, count, percent};
use super::super::markup::{progress_bar, value_in, value_of};
use super::super::model::{Model, ModelProps, Upload};
use super::super::reading::InputFile;
use super::super::rules::use_mode;
use std::cell::RefCell;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

/// A pasted text is named after this many of its first words.
const NAME_WORDS: usize = 5;

pub const PASTED_TABLE: &str = "pasted table.tsv";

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
    let controller = use_controller();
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
            controller.count(files_of(input.files()), *mode);
            // The same file can be chosen again.
            input.set_value("");
        }
    };
    let on_paste = {
        let (pasting, area) = (pasting.clone(), area.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let text = value_in(&area);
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
                        oninput={|event: InputEvent| DRAFT.set(Some(value_of(&event)))} />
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
    // Spreadsheets copy rows as lines of tab-separated values. Indented paragraphs begin with their tab.
    if text.lines().nth(1).is_some() && text.lines().take(20).all(|line| line.trim_start().contains('\t')) {
        return PASTED_TABLE.to_owned();
    }
    if name.is_empty() { "pasted text".to_owned() } else { name + " …" }
}

/// Floats above the view, so that nothing moves while files arrive.
#[component]
pub fn Uploads(props: &ModelProps) -> Html {
    let Model { uploads, questions, files_done: done, files_added: all, .. } = &*props.model;
    let (controller, [done, all]) = (use_controller(), [*done as u64, *all as u64]);
    html! {
        <div class="uploads">
            if all > 1 {
                { progress_bar("files-progress", format!("Adding file {} of {}", count(done + 1), count(all)).into(), Some([done, all])) }
            }
            { for uploads.iter().take(1).map(upload) }
            { for questions.iter().map(|question| encoding_question(&controller, question)) }
        </div>
    }
}

fn upload(upload: &Upload) -> Html {
    let share = upload.progress.map(|progress| [progress.bytes_stored, progress.bytes]);
    let label = html! {
        if let Some([done, all]) = share {
            <span>{ "Storing " }<bdi>{ &upload.name }</bdi>{ format!(": {} of {}", bytes(done), bytes(all)) }</span>
            <span>{ percent(done, all) }</span>
        } else {
            <span>{ "Reading " }<bdi>{ &upload.name }</bdi></span>
        }
    };
    progress_bar("upload-progress", label, share)
}
