//! The dialog that asks whether files replace stored texts.

use crate::page::browser::address;
use crate::page::browser::format::plural;
use crate::page::state::doubts::KEEP_BOTH;
use crate::page::state::model::VersionQuestion;
use catalogue::identity::Intent;
use web_sys::HtmlDialogElement;
use yew::prelude::*;

/// The most texts that the dialog names.
const NAMED_MAX: usize = 8;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub question: VersionQuestion,
}

#[component]
pub fn VersionDialog(Props { question }: &Props) -> Html {
    let VersionQuestion { reasons, can_replace, later_files, on_answer, .. } = question;
    let dialog = use_node_ref();
    use_effect_with(dialog.clone(), |dialog| {
        dialog.cast::<HtmlDialogElement>().inspect(|dialog| _ = dialog.show_modal());
        // A press of Enter that was meant for the previous dialog must not answer this one.
        address::focus("cancel-version");
    });

    let title = if reasons.len() == 1 { "Is this a new version?" } else { "Are these new versions?" };
    let unnamed = reasons.len().saturating_sub(NAMED_MAX) as u64;
    html! {
        <dialog id="version" ref={dialog} aria-labelledby="version-title" oncancel={on_answer.reform(|_| None)}>
            <h2 id="version-title">{ title }</h2>
            { for reasons.iter().take(NAMED_MAX).map(|reason| html! { <p>{ reason }{ "." }</p> }) }
            if unnamed > 0 {
                <p>{ format!("The same holds for {}.", plural(unnamed, "more text", "more texts")) }</p>
            }
            <p class="quiet">
                if *can_replace {
                    { "If you replace a text, the new one gets the fields that were typed for it, and you can restore the old one." }
                } else {
                    { "Keep both, or cancel and delete what is outdated." }
                }
                if *later_files > 0 {
                    { format!(" Your answer also holds for {}.", plural(*later_files as u64, "more file", "more files")) }
                }
            </p>
            <p class="choices">
                if *can_replace {
                    <button id="replace-version" onclick={on_answer.reform(|_| Some(Intent::Replace))}>{ "Replace" }</button>
                }
                <button id="keep-both" onclick={on_answer.reform(|_| Some(KEEP_BOTH))}>{ "Keep both" }</button>
                <button id="cancel-version" onclick={on_answer.reform(|_| None)}>{ "Cancel" }</button>
            </p>
        </dialog>
    }
}
