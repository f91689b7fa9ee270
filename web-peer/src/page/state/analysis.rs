//! Word forms, regular expressions, parts and the length of phrases: the settings that the questions share.

use super::model::Model;
use super::question::{PHRASES, settings_of_address};
use super::word_lists;
use crate::page::browser::address;
use crate::page::browser::format::capitalised;
use crate::page::browser::http::parameters;
use questions::Analysis;
use words::NgramLength;
use yew::html::ChildrenProps;
use yew::prelude::*;

/// In the address.
const NAMES: [&str; 6] = ["forms", "lemmas", "regex", "parts", "headings", "length"];

pub fn of_address() -> Option<Analysis> {
    let [forms, lemmas, regex, parts, headings, length] = settings_of_address(NAMES)?;
    if address::hides_texts() {
        return Some(Analysis { forms, ..Analysis::default() });
    }

    let [phrases] = settings_of_address([PHRASES])?;
    let length = length.or(phrases).and_then(|length| length.parse().ok());
    let length = length.filter(|length| (2..=NgramLength::MAX).contains(length));
    Some(Analysis { forms, lemmas, regex: regex.is_some(), parts, headings, length, ..Analysis::default() })
}

pub fn in_address(Analysis { forms, lemmas, regex, parts, headings, length, .. }: &Analysis) -> String {
    let length = length.map(|length| length.to_string());
    let values = [
        forms.as_deref(),
        lemmas.as_deref(),
        regex.then_some("true"),
        parts.as_deref(),
        headings.as_deref(),
        length.as_deref(),
    ];
    let pairs = NAMES.into_iter().zip(values.map(Option::unwrap_or_default));
    parameters(&pairs.collect::<Vec<_>>())
}

#[component]
pub fn Provider(props: &ChildrenProps) -> Html {
    let context = use_state_eq(|| of_address().unwrap_or_default());
    html! { <ContextProvider<UseStateHandle<Analysis>> {context}>{ props.children.clone() }</ContextProvider<UseStateHandle<Analysis>>> }
}

#[hook]
pub fn use_analysis() -> UseStateHandle<Analysis> {
    use_context().expect("the view provides the analysis")
}

/// What groups the word forms, if anything does.
pub fn grouping(analysis: &Analysis, model: &Model) -> Option<String> {
    let list = analysis
        .lemmas
        .as_ref()
        .map(|id| word_lists::name_of(model, id).unwrap_or_else(|| "a list".to_owned()));
    list.or(analysis.forms.as_ref().map(|language| format!("{} stem", capitalised(language))))
}
