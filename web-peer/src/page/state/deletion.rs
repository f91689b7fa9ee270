//! A text is deleted some seconds after *Delete*. Until then it is hidden, and *Undo* brings it back.
//!
//! People who leave the page meanwhile believe that they have deleted the text, so leaving ends the wait.

use super::controller::{Controller, deleting};
use super::model::{Action, Deletion};
use crate::page::browser::address;
use crate::page::browser::lifecycle::Listener;
use base::ids::DocumentId;
use futures_util::future::join_all;
use gloo_timers::callback::Interval;
use gloo_timers::future::TimeoutFuture;
use node::api::ErrorCode;
use std::collections::BTreeMap;
use web_sys::window;
use yew::platform::spawn_local;

/// Enough to read what is being deleted. The wait is repeated while the keyboard's focus is on *Undo*.
const UNDO_TIME_MS: u32 = 8000;

/// A row that someone else has deleted meanwhile never returns.
const FOCUS_ATTEMPTS_MAX: u32 = 100;

/// A deletion that can still be undone. Dropping it cancels it.
pub struct Pending {
    copies: Vec<DocumentId>,
    _timer: Interval,
    _listeners: Option<[Listener; 2]>,
}

pub type Deletions = BTreeMap<DocumentId, Pending>;

impl Controller {
    /// Deletes the `copies` that the row of `document` stands for.
    pub fn delete(&self, document: DocumentId, copies: Vec<DocumentId>) {
        self.dispatch(Action::Deleting(document, Deletion::Waiting));

        let controller = self.clone();
        let _timer = Interval::new(UNDO_TIME_MS, move || {
            let undo = window().and_then(|window| {
                window.document()?.query_selector(&format!("#undo-{document}:focus-visible")).ok()?
            });
            if undo.is_none() {
                controller.request_deletion(document);
            }
        });

        // Phones hide a page before they close it. Other browsers ask first, which gives the request its time.
        let _listeners = window().map(|window| {
            ["visibilitychange", "beforeunload"].map(|name| {
                let controller = self.clone();
                Listener::new(window.clone().into(), name, move |event| {
                    event.prevent_default();
                    controller.request_deletion(document);
                })
            })
        });

        self.deletions().insert(document, Pending { copies, _timer, _listeners });
    }

    pub fn undo_deletion(&self, document: DocumentId) {
        if self.deletions().remove(&document).is_some() {
            self.dispatch(Action::Kept(document));
            // The row is back after the next render, which may take several tasks.
            spawn_local(async move {
                for _ in 0..FOCUS_ATTEMPTS_MAX {
                    TimeoutFuture::new(0).await;
                    if address::focus(&format!("text-{document}")).is_some() {
                        return;
                    }
                }
            });
        }
    }

    pub fn request_deletion(&self, document: DocumentId) {
        self.spawn(async move |controller| controller.carry_out_deletion(document).await);
    }

    /// Ends the wait of all pending deletions, before the node stops.
    pub async fn finish_deletions(&self) {
        let pending: Vec<DocumentId> = self.deletions().keys().copied().collect();
        join_all(pending.into_iter().map(|document| self.carry_out_deletion(document))).await;
    }

    async fn carry_out_deletion(&self, document: DocumentId) {
        let Some(Pending { copies, .. }) = self.deletions().remove(&document) else { return };
        self.dispatch(Action::Deleting(document, Deletion::Requested));

        let is_single = copies.len() == 1;
        match self.ask(deleting(copies)).await {
            Some(Ok(_)) => return,
            // Another member was faster.
            Some(Err(error)) if error.code == ErrorCode::NotFound && is_single => return,
            Some(Err(error)) => self.complain(&error),
            None => {}
        }
        self.dispatch(Action::Kept(document));
    }
}
