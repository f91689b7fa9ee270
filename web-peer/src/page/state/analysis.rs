//! Word forms, regular expressions and parts: the settings that the questions share.

use super::model::Model;
use super::question::settings_of_address;
use super::word_lists;
use super::word_rules::use_mode;
use crate::page::browser::address;
use crate::page::browser::format::capitalised;
use crate::page::browser::http::parameters;
use questions::Analysis;
use questions::parts::CHAPTERS;
use yew::html::ChildrenProps;
use yew::prelude::*;

/// In the address, and in the API.
const NAMES: [&str; 5] = ["forms", "lemmas", "regex", "parts", "headings"];
/// Those that apply to lists of words, and to searches.
pub const LISTS: &[&str] = NAMES.split_at(2).0;
pub const SEARCHES: &[&str] = NAMES.split_at(3).0;

pub fn of_address() -> Option<Analysis> {
    let [forms, lemmas, regex, parts, headings] = settings_of_address(NAMES)?;
    if address::hides_texts() {
        return Some(Analysis { forms, ..Analysis::default() });
    }
    Some(Analysis { forms, lemmas, regex: regex.is_some(), parts, headings, ..Analysis::default() })
}

pub fn in_address(analysis: &Analysis) -> String {
    query(analysis, &NAMES)
}

fn query(Analysis { forms, lemmas, regex, parts, headings, .. }: &Analysis, names: &[&str]) -> String {
    let values =
        [forms.as_deref(), lemmas.as_deref(), regex.then_some("true"), parts.as_deref(), headings.as_deref()];
    let pairs = NAMES.into_iter().zip(values.map(Option::unwrap_or_default));
    parameters(&pairs.filter(|(name, _)| names.contains(name)).collect::<Vec<_>>())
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

/// The parameters for the word rules and these settings.
#[hook]
pub fn use_rules(names: &'static [&'static str]) -> String {
    let mode = use_mode();
    let analysis = use_analysis();
    format!("{}&{}", parameters(&[("mode", mode.as_str())]), query(&analysis, names))
}

/// The parameters that divide texts, if they are to be divided.
#[hook]
pub fn use_parts(is_divided: bool) -> String {
    let own = query(&use_analysis(), &NAMES[3..]);
    match is_divided {
        true if own.is_empty() => format!("parts={CHAPTERS}"),
        true => own,
        false => String::new(),
    }
}

/// What groups the word forms, if anything does.
pub fn grouping(analysis: &Analysis, model: &Model) -> Option<String> {
    let list = analysis
        .lemmas
        .as_ref()
        .map(|id| word_lists::name_of(model, id).unwrap_or_else(|| "a list".to_owned()));
    list.or(analysis.forms.as_ref().map(|language| format!("{} stem", capitalised(language))))
}
