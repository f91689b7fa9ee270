//! Figures with their bars and, a click away, their formulas.

use crate::page::browser::format::figure;
use crate::page::widgets::markup::{self, warning};
use questions::Answered;
use yew::prelude::*;

/// A figure with a bar below it, as long as its share of the largest.
pub fn bar(value: Option<f64>, largest: f64) -> Html {
    let share = value.map_or(0.0, |value| value.abs() / largest.max(f64::MIN_POSITIVE) * 100.0);
    html! {
        <svg class="under" viewBox="0 0 100 4" preserveAspectRatio="none" aria-hidden="true">
            <rect class="bar" x={format!("{:.1}", 100.0 - share)} width={format!("{share:.1}")} height="4" />
        </svg>
    }
}

pub fn shown(value: Option<f64>) -> String {
    value.map_or_else(|| "–".to_owned(), figure)
}

pub fn largest(values: impl Iterator<Item = Option<f64>>) -> f64 {
    values.flatten().fold(0.0f64, |largest, value| largest.max(value.abs()))
}

#[derive(PartialEq, Properties)]
pub struct RowProps {
    /// The row's header.
    pub word: String,
    /// The number of columns, including the header.
    pub columns: usize,
    pub formulas: Vec<String>,
    #[prop_or_default]
    pub on_word: Option<Callback<String>>,
    /// The other cells.
    pub children: Html,
}

/// A click on the figures shows how they are computed, a click on a word asks about it.
#[component]
pub fn Row(props: &RowProps) -> Html {
    let is_open = use_state(|| false);
    let open = *is_open;
    let toggle = move |_: MouseEvent| is_open.set(!*is_open);
    let word = match props.on_word.clone() {
        None => html! { <bdi>{ props.word.clone() }</bdi> },
        Some(on_word) => {
            let word = props.word.clone();
            let ask = move |event: MouseEvent| {
                event.stop_propagation();
                on_word.emit(word.clone());
            };
            html! { <button class="link" onclick={ask}>{ props.word.clone() }</button> }
        }
    };
    let how = format!("{} for {}", if open { "Hide the formulas" } else { "Formulas" }, props.word);
    html! {
        <>
            <tr class="explained" onclick={toggle}>
                <th scope="row" class="word">{ word }</th>
                { props.children.clone() }
                <td><button class="small" aria-expanded={open.to_string()} aria-label={how} title="Formulas">{ "=" }</button></td>
            </tr>
            if open {
                <tr><td colspan={(props.columns + 1).to_string()}>{ formulas(&props.formulas) }</td></tr>
            }
        </>
    }
}

pub fn formulas(formulas: &[String]) -> Html {
    html! { <ul class="formulas">{ for formulas.iter().map(|formula| html! { <li>{ markup::quoting(formula) }</li> }) }</ul> }
}

/// Lists the members of an answer's groups of word forms. Many are folded away.
pub fn forms<A>(found: &Answered<A>) -> Html {
    let words = found.forms.iter().flat_map(|forms| forms.keys());
    let groups: Vec<_> =
        words.filter_map(|word| Some(format!("“{word}” stands for {}", found.members(word)?))).collect();
    match groups.len() {
        0 => Html::default(),
        1..=6 => formulas(&groups),
        _ => {
            html! { <details><summary>{ "The forms of these words" }</summary>{ formulas(&groups) }</details> }
        }
    }
}

/// A placeholder while an answer loads, or its error.
pub fn without<T>(answer: Option<&Result<T, String>>) -> Html {
    match answer {
        Some(Err(reason)) => warning(reason),
        _ => html! { <p class="quiet" role="status">{ "Searching …" }</p> },
    }
}
