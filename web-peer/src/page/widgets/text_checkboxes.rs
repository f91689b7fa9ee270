//! A list of texts with checkboxes.

use super::markup::value_of;
use crate::page::browser::format::count;
use base::ids::DocumentId;
use node::state_machine::Document;
use std::collections::BTreeSet;
use std::rc::Rc;
use yew::prelude::*;

/// A longer list can be searched.
const SHORT: usize = 12;
const SHOWN_MAX: usize = 300;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// A description for screen readers.
    pub legend: AttrValue,
    pub texts: Vec<Rc<Document>>,
    pub ticked: BTreeSet<DocumentId>,
    pub on_change: Callback<BTreeSet<DocumentId>>,
}

#[component]
pub fn Ticks(props: &Props) -> Html {
    let Props { legend, texts, ticked, on_change } = props;
    let wanted = use_state(String::new);
    let is_shown = |text: &&Rc<Document>| text.name.to_lowercase().contains(&wanted.trim().to_lowercase());
    let shown: Vec<&Rc<Document>> = texts.iter().filter(is_shown).collect();
    // A second click can arrive before the next render.
    let latest = use_mut_ref(BTreeSet::new);
    latest.replace(ticked.clone());
    let toggle = |id: DocumentId| {
        let latest = latest.clone();
        on_change.reform(move |_: Event| {
            let mut ticked = latest.borrow_mut();
            if !ticked.remove(&id) {
                ticked.insert(id);
            }
            ticked.clone()
        })
    };
    let all = {
        let all: BTreeSet<DocumentId> =
            shown.iter().map(|text| text.id).chain(ticked.iter().copied()).collect();
        on_change.reform(move |_: MouseEvent| all.clone())
    };
    let search = {
        let wanted = wanted.clone();
        move |event: InputEvent| wanted.set(value_of(&event))
    };
    html! {
        <>
            if texts.len() > SHORT {
                <div class="choices">
                    <label class="pair">
                        { "Names with" }
                        <input type="search" autocomplete="off" spellcheck="false" value={(*wanted).clone()} oninput={search} />
                    </label>
                    <button type="button" onclick={all}>{ format!("Tick all {}", shown.len()) }</button>
                </div>
            }
            <fieldset class="ticks">
                <legend class="unseen">{ legend.clone() }</legend>
                { for shown.iter().take(SHOWN_MAX).map(|text| html! {
                    <label key={text.id.to_string()}>
                        <input type="checkbox" checked={ticked.contains(&text.id)} onchange={toggle(text.id)} />
                        <bdi>{ text.name.clone() }</bdi>
                    </label>
                }) }
            </fieldset>
            if shown.len() > SHOWN_MAX {
                <p class="quiet">{ format!("Search to see {} more.", count((shown.len() - SHOWN_MAX) as u64)) }</p>
            }
        </>
    }
}
