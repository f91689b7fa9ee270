//! A text is deleted some seconds after *Delete*. Until then it is hidden, and *Undo* brings it back.
//!
//! A page that is closed meanwhile deletes nothing: a text that is still there can be deleted again, a deleted one is lost for
//! everyone.

use super::controller::Controller;
use super::model::{Action, Deletion};
use super::place;
use base::ids::DocumentId;
use gloo_timers::callback::Timeout;
use node::api::{ErrorCode, Request};
use node::state_machine::Document;
use std::collections::BTreeMap;
use std::rc::Rc;
use web_sys::HtmlElement;
use yew::platform::spawn_local;
use yew::prelude::*;

/// Enough to read what is being deleted, and to reach the button without a mouse.
const UNDO_TIME_MS: u32 = 8000;

/// Pending deletions. Dropping a timer cancels its deletion.
pub type Timers = BTreeMap<DocumentId, Timeout>;

impl Controller {
    /// Deletes the `copies` that the row of `document` stands for.
    pub fn delete(&self, document: DocumentId, copies: Vec<DocumentId>) {
        self.dispatch(Action::Deleting { document, deletion: Deletion::Waiting });
        let controller = self.clone();
        let timer = Timeout::new(UNDO_TIME_MS, move || controller.request_deletion(document, copies));
        self.deletions().insert(document, timer);
    }

    pub fn undo_deletion(&self, document: DocumentId) {
        if self.deletions().remove(&document).is_some() {
            self.dispatch(Action::Kept { document });
            // The row is back after the next render.
            Timeout::new(0, move || _ = place::focus(&format!("text-{document}"))).forget();
        }
    }

    fn request_deletion(&self, document: DocumentId, copies: Vec<DocumentId>) {
        self.dispatch(Action::Deleting { document, deletion: Deletion::Requested });
        let controller = self.clone();
        spawn_local(async move {
            controller.deletions().remove(&document);
            for copy in copies {
                match controller.ask(Request::DeleteDocument { document: copy }).await {
                    Some(Ok(_)) => continue,
                    // Another member was faster.
                    Some(Err(error)) if error.code == ErrorCode::NotFound => continue,
                    Some(Err(error)) => controller.complain(&error),
                    None => {}
                }
                return controller.dispatch(Action::Kept { document });
            }
        });
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub document: Rc<Document>,
    pub deletion: Deletion,
    /// The width of the table.
    pub columns: usize,
}

/// Replaces the text's row while its deletion is pending.
#[component]
pub fn Deleting(props: &Props) -> Html {
    let controller = use_context::<Controller>().expect("the page provides its controller");
    let (undo, document) = (use_node_ref(), props.document.id);
    // Move the focus from the removed *Delete* button to *Undo*.
    use_effect_with((), {
        let undo = undo.clone();
        move |()| {
            if let Some(undo) = undo.cast::<HtmlElement>() {
                let _without_focus = undo.focus();
            }
        }
    });
    html! {
        <tbody><tr><td class="about" colspan={props.columns.to_string()}>
            <span class="deleting" role="status">
                { "Deleting " }<bdi>{ props.document.name.clone() }</bdi>{ " for everyone" }
            </span>
            if props.deletion == Deletion::Waiting {
                <span class="actions">
                    <button class="link" ref={undo} onclick={move |_: MouseEvent| controller.undo_deletion(document)}
                        aria-label={format!("Undo: keep {}", props.document.name)}>{ "Undo" }</button>
                </span>
            }
        </td></tr></tbody>
    }
}
