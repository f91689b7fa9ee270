//! Selects several texts of the list, to delete them together or to read them again.

use super::example;
use crate::page::browser::address;
use crate::page::browser::format::{count, plural};
use crate::page::state::controller::Controller;
use crate::page::state::model::{Model, may_change};
use crate::page::state::rereading::{GENRES, may_reread};
use base::ids::DocumentId;
use node::state_machine::Document;
use std::collections::BTreeSet;
use std::rc::Rc;
use texts::Genre;
use words::Mode;
use yew::prelude::*;

type Texts = BTreeSet<DocumentId>;

#[derive(Default)]
struct State {
    /// `None` while the list has no check boxes.
    ticked: Option<Texts>,
    /// The row that stands for the latest deletion, the number of rows in it, and all their copies.
    deleted: Option<(DocumentId, usize, Rc<Texts>)>,
}

enum Change {
    Set(Option<Texts>),
    Toggle(DocumentId),
    /// The deletion is complete or undone.
    Ended,
    Deleted(DocumentId, usize, Rc<Texts>),
}

impl Reducible for State {
    type Action = Change;

    fn reduce(self: Rc<Self>, change: Change) -> Rc<Self> {
        let deleted = self.deleted.clone();
        Rc::new(match change {
            Change::Set(ticked) => State { ticked, deleted },
            Change::Toggle(id) => {
                State { ticked: self.ticked.as_ref().map(|ticked| ticked ^ &Texts::from([id])), deleted }
            }
            Change::Ended => State { ticked: self.ticked.clone(), deleted: None },
            Change::Deleted(first, rows, all) => State { ticked: None, deleted: Some((first, rows, all)) },
        })
    }
}

pub struct Selection {
    state: UseReducerHandle<State>,
    toggle: Callback<DocumentId>,
    /// Whether the latest deletion is still waiting or running.
    is_deleting: bool,
}

#[hook]
pub fn use_selection(model: &Model) -> Selection {
    let state = use_reducer(State::default);
    let toggle = use_callback(state.dispatcher(), |id, state| state.dispatch(Change::Toggle(id)));
    let is_deleting = state.deleted.as_ref().is_some_and(|(first, ..)| model.deletions.contains_key(first));
    let changes = state.dispatcher();
    use_effect_with(is_deleting, move |is_deleting| {
        _ = (!is_deleting).then(|| changes.dispatch(Change::Ended))
    });
    Selection { state, toggle, is_deleting }
}

impl Selection {
    pub fn is_open(&self) -> bool {
        self.state.ticked.is_some()
    }

    pub fn tick(&self, text: DocumentId) -> Option<(bool, Callback<DocumentId>)> {
        Some((self.state.ticked.as_ref()?.contains(&text), self.toggle.clone()))
    }

    fn deleted(&self) -> Option<&(DocumentId, usize, Rc<Texts>)> {
        self.state.deleted.as_ref().filter(|_| self.is_deleting)
    }

    /// The text whose row offers *Undo* for all.
    pub fn deleting(&self) -> Option<DocumentId> {
        self.deleted().map(|(first, ..)| *first)
    }

    pub fn deleted_rows(&self) -> usize {
        self.deleted().map_or(0, |(_, rows, _)| *rows)
    }

    pub fn hidden(&self) -> Rc<Texts> {
        self.deleted().map(|(.., all)| all.clone()).unwrap_or_default()
    }

    /// The buttons above the list. `listed` are the rows that match the search.
    pub fn bar(
        &self,
        controller: &Controller,
        model: &UseReducerHandle<Model>,
        listed: &[Rc<Document>],
        mode: Mode,
    ) -> Html {
        let permission = address::permission();
        let own = || {
            listed
                .iter()
                .filter(|text| may_change(model, text, permission) && !model.deletions.contains_key(&text.id))
        };
        let set = |ticked: Option<Texts>| {
            let state = self.state.dispatcher();
            move |_: MouseEvent| state.dispatch(Change::Set(ticked.clone()))
        };
        let delete = |rows: Texts| {
            let state = self.state.dispatcher();
            let model = model.clone();
            controller.on_click(move |controller| {
                let is_stored =
                    |id: &DocumentId| model.documents.contains_key(id) || model.table_of(*id).is_some();
                let rows: Texts = rows.iter().copied().filter(is_stored).collect();
                let Some(&first) = rows.first() else { return };
                let all: Texts = model.texts_of_rows(&rows).into_iter().collect();
                // The first goes last, so that its row shows the deletion until it is complete.
                let ids = all.iter().copied().filter(|id| *id != first).chain([first]).collect();
                controller.delete_with_versions(&model, first, ids);
                state.dispatch(Change::Deleted(first, rows.len(), Rc::new(all)));
            })
        };
        let reread = |ticked: &Texts, (genre, label): (Genre, &str)| {
            let ids: Vec<DocumentId> = ticked.iter().copied().filter(|id| may_reread(model, *id)).collect();
            let is_possible = !ids.is_empty();
            let state = self.state.dispatcher();
            let model = model.clone();
            let onclick = controller.on_click(move |controller| {
                controller.reread(&model, &ids, genre, mode);
                state.dispatch(Change::Set(None));
            });
            html! { <button id={format!("read-as-{}", genre.as_str())} class="link" hidden={!is_possible} {onclick}>{ label }</button> }
        };
        let example: Texts =
            own().filter(|text| text.name.starts_with(example::FOLDER)).map(|text| text.id).collect();
        html! {
            <div class="choices selection">
                if let Some(ticked) = &self.state.ticked {
                    <button id="select-all" class="link" onclick={set(Some(own().map(|text| text.id).chain(ticked.iter().copied()).collect()))}>
                        { format!("Select all {}", count(own().count() as u64)) }
                    </button>
                    <button id="delete-selected" class="link" disabled={ticked.is_empty()} onclick={delete(ticked.clone())}>
                        { format!("Delete {}", plural(ticked.len() as u64, "text", "texts")) }
                    </button>
                    { for GENRES.map(|genre| reread(ticked, genre)) }
                    <button class="link" onclick={set(None)}>{ "Cancel" }</button>
                } else if own().nth(1).is_some() && !self.is_deleting {
                    <button id="select" class="link" onclick={set(Some(Texts::new()))}>{ "Select" }</button>
                    if !example.is_empty() {
                        <button id="delete-example" class="link" onclick={delete(example)}>{ "Remove the example" }</button>
                    }
                }
            </div>
        }
    }
}
