//! Offers to undo a deletion.

use crate::page::browser::address;
use crate::page::browser::format::plural;
use crate::page::state::controller::use_controller;
use crate::page::state::model::Deletion;
use node::state_machine::Document;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub document: Rc<Document>,
    pub deletion: Deletion,
    /// How many further rows go with it.
    pub others: usize,
    /// The width of the table.
    pub columns: usize,
}

/// Replaces the text's row while its deletion is pending.
#[component]
pub fn Deleting(props: &Props) -> Html {
    let controller = use_controller();
    let document = props.document.id;
    // Move the focus from the removed *Delete* button to *Undo*.
    use_effect_with(document, |document| _ = address::focus(&format!("undo-{document}")));
    let at_once = controller.on_click(move |controller| {
        address::focus("stored-texts");
        controller.request_deletion(document);
    });
    let name = if props.others > 0 {
        plural(props.others as u64 + 1, "text", "texts")
    } else {
        props.document.name.clone()
    };
    html! {
        <tbody><tr><td class="about" colspan={props.columns.to_string()}>
            <span class="deleting" role="status">
                { "Deleting " }<bdi>{ name }</bdi>{ " for everyone" }
                <span class="soon">{ " in a few seconds" }</span><span class="paused">{ " when you move on" }</span>
            </span>
            if props.deletion == Deletion::Waiting {
                <span class="actions">
                    <button id={format!("undo-{document}")} class="link undo" onclick={move |_: MouseEvent| controller.undo_deletion(document)}
                        aria-label={format!("Undo: keep {}", props.document.name)}>{ "Undo" }</button>
                    <button class="link" onclick={at_once}>{ "Delete now" }</button>
                </span>
            }
        </td></tr></tbody>
    }
}
