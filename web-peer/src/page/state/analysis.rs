//! Word forms, regular expressions and parts: the settings that the questions share.

use super::model::Model;
use super::question::settings_of_address;
use super::word_lists;
use crate::page::browser::address;
use crate::page::browser::format::capitalised;
use crate::page::browser::http::parameters;
use questions::Analysis;
use yew::html::ChildrenProps;
use yew::prelude::*;

/// In the address.
const NAMES: [&str; 5] = ["forms", "lemmas", "regex", "parts", "headings"];

pub fn of_address() -> Option<Analysis> {
    let [forms, lemmas, regex, parts, headings] = settings_of_address(NAMES)?;
    if address::hides_texts() {
        return Some(Analysis { forms, ..Analysis::default() });
    }
    Some(Analysis { forms, lemmas, regex: regex.is_some(), parts, headings, ..Analysis::default() })
}

pub fn in_address(Analysis { forms, lemmas, regex, parts, headings, .. }: &Analysis) -> String {
    let values =
        [forms.as_deref(), lemmas.as_deref(), regex.then_some("true"), parts.as_deref(), headings.as_deref()];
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
