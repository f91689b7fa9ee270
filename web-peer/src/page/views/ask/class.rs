//! Follows the texts of a room while they change, above all those of a class or a project.

use crate::page::browser::address;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Action, Model};
use crate::page::state::question::Question;
use crate::page::widgets::delay::use_lasting;
use gloo_timers::callback::Timeout;
use node::state_machine::Author;
use node::wire::invitation::Permission;
use yew::prelude::*;

/// Texts that arrive within this time share a count.
const GATHERING_MS: u32 = 1500;

/// Increases shortly after the texts of a class or project have changed.
#[hook]
pub fn use_revision(model: &Model) -> u32 {
    let texts = (model.follows_texts() && model.may_count()).then(|| model.texts());
    let seen = use_state(|| (0, texts.clone()));
    let revision = seen.0;
    let is_due = use_lasting(seen.1 != texts, GATHERING_MS);
    use_effect_with(is_due.then_some(texts), move |due| {
        due.iter().for_each(|texts| seen.set((revision + 1, texts.clone())));
    });
    revision
}

/// Whoever edits a project's files expects every answer to follow. The word list does so by itself, and a reader keeps its place.
#[hook]
pub fn use_asking_again(model: &Model) {
    let controller = use_controller();
    let revision = use_revision(model);
    let is_stale = |asked: &Question| {
        !matches!(
            asked,
            Question::WordList { .. }
                | Question::Read { .. }
                | Question::Saved { .. }
                | Question::Shared { .. }
        )
    };
    let stale = model.asked.clone().filter(|asked| is_stale(asked) && revision > 0 && model.is_project());
    use_effect_with(revision, move |_| _ = stale.map(|asked| controller.open(Some(asked))));
}

/// A teacher's own count gives way to the class when a pupil's text arrives. Pupils keep theirs.
#[hook]
pub fn use_return_to_class(model: &Model) {
    let controller = use_controller();
    let is_me = |by: &Option<Author>| by.as_ref().is_some_and(|by| model.is_me(by.id));
    let essays = model.labels().keys().filter_map(|id| model.documents.get(id));
    let essays = essays.filter(|text| !is_me(&text.by)).count();
    let is_own = model.selected.and_then(|id| model.jobs.get(&id)).is_some_and(|job| is_me(&job.by));
    let former = use_mut_ref(|| essays);
    use_effect_with(essays, move |essays| {
        if former.replace(*essays) < *essays && is_own && address::permission() == Permission::Manage {
            controller.dispatch(Action::Select(None));
        }
    });
}

/// Reports when no text has been added or deleted for a moment. A room without a count then shows its word list.
#[hook]
pub fn use_settling(model: &Model) {
    let controller = use_controller();
    use_effect_with(model.is_changing.then_some(model.stored_changed), move |change| {
        let pause = change.map(|_| Timeout::new(GATHERING_MS, move || controller.dispatch(Action::Settled)));
        move || drop(pause)
    });
}
