//! The controls that add texts, and the progress of uploads.

use crate::page::browser::address::is_for_manager;
use crate::page::browser::dropped::files_of;
use crate::page::browser::format::{bytes, count, percent, time_left};
use crate::page::state::controller::use_controller;
use crate::page::state::group_import;
use crate::page::state::loading::{Part, Piece};
use crate::page::state::model::{Action, Model, ModelProps, TableProgress, Upload};
use crate::page::state::word_rules::use_mode;
use crate::page::views::encoding::encoding_question;
use crate::page::widgets::lazy::Lazy;
use crate::page::widgets::markup::progress_bar;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    /// Links instead of buttons, for the list of texts.
    pub is_compact: bool,
}

#[component]
pub fn Intake(props: &Props) -> Html {
    let controller = use_controller();
    let mode = use_mode();
    let is_pasting = props.model.is_pasting;
    let on_choose = {
        let controller = controller.clone();
        let mode = mode.clone();
        move |event: Event| {
            let input = event.target_unchecked_into::<HtmlInputElement>();
            controller.count(files_of(input.files()), *mode);
            // The same file can be chosen again.
            input.set_value("");
        }
    };
    let toggle = controller.on_click(move |it| it.dispatch(Action::Pasting(!is_pasting)));
    let [choose, paste] =
        if props.is_compact { ["+ Add files", "Paste"] } else { ["Choose files", "Paste text"] };
    let [of_choose, of_paste] = match is_for_manager() {
        _ if props.is_compact => ["link"; 2],
        true => ["button primary", ""],
        false => ["button", "primary"],
    };
    html! {
        <>
            <div class="choices add">
                <label class={of_choose}>
                    { choose }
                    <input id="file" class="unseen" type="file" multiple=true aria-describedby="readers" onchange={on_choose} />
                </label>
                <button id="paste" class={of_paste} onclick={toggle} aria-expanded={is_pasting.to_string()}>{ paste }</button>
            </div>
            if is_pasting {
                <Lazy part={Part::Files} piece={Piece::Paste} model={props.model.clone()} />
            }
        </>
    }
}

const WAITING_FOR_BUILD: &str =
    "Support for this file type is still being compiled. This continues by itself in a minute or two.";

/// Floats above the view, so that nothing moves while files arrive.
#[component]
pub fn Uploads(props: &ModelProps) -> Html {
    let Model { uploads, questions, files_done: done, files_added: all, importing, .. } = &*props.model;
    let controller = use_controller();
    let [done, all] = [*done as u64, *all as u64];
    html! {
        <div class="uploads">
            if let Some(table) = importing {
                { table_progress(table, [done, all]) }
            } else if all > 1 {
                { progress_bar("files-progress", format!("Adding file {} of {}", count(done + 1), count(all)).into(), Some([done, all])) }
            }
            if props.model.waiting_for_build > 0 {
                { progress_bar("build-progress", WAITING_FOR_BUILD.into(), None) }
            } else {
                { for uploads.iter().take(1).map(upload) }
            }
            { for questions.iter().map(|question| encoding_question(&controller, question)) }
        </div>
    }
}

/// `single_rows` is the progress of an import that stores them one by one.
fn table_progress(table: &TableProgress, single_rows: [u64; 2]) -> Html {
    let [done, all] =
        if single_rows[1] > 0 { single_rows } else { [table.rows, table.expected].map(|rows| rows as u64) };
    let is_known = done <= all && all > 0;
    let label = html! {
        if done == 0 {
            <span>{ "Reading " }<bdi>{ &table.name }</bdi></span>
        } else {
            <span>{ "Adding " }<bdi>{ &table.name }</bdi>{ format!(": {}", count(done)) }{ is_known.then(|| format!(" of {}", count(all))) }{ " rows" }</span>
            <span>{ table.seconds_left.map(time_left) }</span>
        }
    };
    html! {
        <div class="import">
            { progress_bar("table-progress", label, (is_known && done > 0).then_some([done, all])) }
            if table.may_cancel {
                <button id="cancel-import" onclick={|_| group_import::cancel()}>{ "Cancel" }</button>
            }
        </div>
    }
}

fn upload(upload: &Upload) -> Html {
    let share = upload.progress.map(|progress| [progress.bytes_stored, progress.bytes]);
    let label = html! {
        <>
            if let (Some([done, all]), None) = (share, &upload.cancel_reading) {
                <span>{ "Storing " }<bdi>{ &upload.name }</bdi>{ format!(": {} of {}", bytes(done), bytes(all)) }</span>
            } else {
                <span>{ "Reading " }<bdi>{ &upload.name }</bdi></span>
            }
            <span>{ share.map(|[done, all]| percent(done, all)) }</span>
        </>
    };
    html! {
        <div class="import">
            { progress_bar("upload-progress", label, share) }
            if let Some(cancel) = upload.cancel_reading.as_ref().filter(|_| share.is_some()) {
                <button id="cancel-reading" onclick={cancel.reform(drop)}>{ "Cancel" }</button>
            }
        </div>
    }
}
