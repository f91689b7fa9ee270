//! The collocates of a word, ranked by logDice.

use super::figures::{Row, bar, forms, largest, shown, without};
use crate::page::browser::format::count;
use crate::page::state::request::{use_ask, use_options};
use crate::page::state::sentences;
use crate::page::widgets::export;
use crate::page::widgets::hiding_form::Hiding;
use crate::page::widgets::markup::headings;
use questions::collocates::{self, CollocateList, CollocateView};
use questions::{Answer as _, Answered};
use yew::prelude::*;

const SHOWN: u64 = 25;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub phrase: String,
    pub texts: String,
    pub on_word: Callback<String>,
}

#[component]
pub fn Collocates(props: &Props) -> Html {
    let Props { phrase, texts, on_word } = props;
    let options = use_options(texts);
    let question = collocates::Collocates { word: phrase.clone(), ..Default::default() };
    let answer = use_ask(Some(options.ask(&question).page(SHOWN, "")));

    let found = match answer.as_deref() {
        Some(Ok(list)) => table(list, on_word),
        _ => without(answer.as_deref()),
    };
    html! { <div id="collocates"><h3>{ "Collocates" }</h3>{ found }<Hiding /></div> }
}

fn table(found: &Answered<CollocateList>, on_word: &Callback<String>) -> Html {
    let list = &found.answer;
    let collocates = &list.collocates;
    let export = export::table(&format!("collocates of {}", list.word), found.sheet());

    let closest = largest(collocates.iter().map(|word| Some(word.log_dice)));
    // 1 more is twice as close.
    let closeness = |log_dice: f64| (log_dice - closest).exp2();
    let row = |word: &CollocateView| {
        html! {
            <Row key={word.word.clone()} word={word.word.clone()} columns=3 formulas={word.formulas.clone()} on_word={on_word.clone()}>
                <td class="number">{ count(word.together) }</td>
                <td class="number">{ shown(Some(word.log_dice)) }{ bar(Some(closeness(word.log_dice)), 1.0) }</td>
            </Row>
        }
    };
    html! {
        <>
            <table class="figures">
                <caption class="unseen">{ "Collocates" }</caption>
                <thead><tr>{ headings(&["Word"], &["Together", "logDice"]) }<td /></tr></thead>
                <tbody>{ for collocates.iter().map(row) }</tbody>
            </table>
            if collocates.is_empty() {
                <p class="quiet">{ "No word occurs there more than twice." }</p>
            } else {
                <p class="quiet">{ sentences::COLLOCATES }</p>{ forms(found) }{ export }
            }
        </>
    }
}
