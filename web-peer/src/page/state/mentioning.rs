//! The filter's search, which keeps the texts that have a hit. Unlike the filter's other conditions, it is a separate parameter.

use super::question::{MENTIONING, Question, mentioning_of_address};
use crate::page::browser::address;
use crate::page::browser::http::parameters;
use yew::html::ChildrenProps;
use yew::prelude::*;

/// The search, which is empty if the filter has none.
#[derive(Clone, Default, PartialEq)]
pub struct Mentioning(pub String);

impl Mentioning {
    /// The relay refuses a search to a view-only link.
    pub fn of_address() -> Mentioning {
        if address::hides_texts() { Mentioning::default() } else { Mentioning(mentioning_of_address()) }
    }

    pub fn in_address(&self) -> String {
        parameters(&[(MENTIONING, &self.0)])
    }

    /// The search that selects the texts of a question. A request has only one, so that of the filter comes first.
    pub fn of<'a>(&'a self, question: &'a Question) -> &'a str {
        match question {
            Question::Rows { search, .. } if self.0.is_empty() => search,
            Question::Read { .. } | Question::Saved { .. } | Question::Shared { .. } => "",
            _ => &self.0,
        }
    }
}

#[component]
pub fn Provider(props: &ChildrenProps) -> Html {
    let context = use_state_eq(Mentioning::of_address);
    html! { <ContextProvider<UseStateHandle<Mentioning>> {context}>{ props.children.clone() }</ContextProvider<UseStateHandle<Mentioning>>> }
}

#[hook]
pub fn use_mentioning() -> UseStateHandle<Mentioning> {
    use_context().expect("the view provides the filter's search")
}

/// Adds a search to the name of a selection: `1 or 2 (rating), mentioning “crash*”`. All texts have no name.
pub fn with_search(name: Option<String>, search: &str) -> Option<String> {
    if search.is_empty() {
        return name;
    }
    Some(format!("{}mentioning “{search}”", name.map(|name| name + ", ").unwrap_or_default()))
}
