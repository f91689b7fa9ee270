//! Asks whether to count the words of an annotated corpus, or their lemmas or tags.

use super::{Dialog, Props, more_files, use_add, waiting};
use crate::page::browser::format::shorten;
use crate::page::widgets::markup::value_of;
use bridge::files::Choice;
use yew::prelude::*;

const START_CHARS_MAX: usize = 200;

#[component]
pub fn Annotations(Props { model, text, on_close, .. }: &Props) -> Html {
    let add = use_add();
    let name = use_state(String::new);
    let alike = use_memo((model.tables.len(), (*name).clone()), |(_, name)| {
        waiting(model, &|other| other.annotations.iter().any(|it| name.is_empty() || it.name == *name))
    });
    let chosen = text.annotations.iter().find(|annotation| annotation.name == *name);
    let choice = Choice { column: chosen.map(|annotation| annotation.name.clone()), ..Choice::default() };
    let option = |name: &String| html! { <option value={name.clone()}>{ format!("Column {name}") }</option> };
    html! {
        <Dialog title="Count the words, or their annotations?" on_close={on_close.clone()}>
            <p class="quiet"><bdi>{ &text.name }</bdi>{ more_files(&alike) }</p>
            <label class="pair">
                { "Count" }
                <select id="column" onchange={move |event: Event| name.set(value_of(&event))}>
                    <option value="" selected=true>{ "Words as written" }</option>
                    { for text.annotations.iter().map(|annotation| option(&annotation.name)) }
                </select>
            </label>
            <p id="annotated" dir="auto">{ shorten(chosen.map_or(&text.start, |annotation| &annotation.start), START_CHARS_MAX) }</p>
            <p class="choices">
                <button id="use-table" class="primary" onclick={add.on_click(&alike, choice)}>{ "Add" }</button>
                <button onclick={on_close.reform(drop)}>{ "Cancel" }</button>
            </p>
        </Dialog>
    }
}
