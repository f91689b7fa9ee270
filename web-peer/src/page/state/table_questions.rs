//! Questions that need no view of their own. A [`Table`] gives a question its tab, its form and its link.

use crate::page::browser::http::parameters;
use std::sync::OnceLock;
use yew::Html;

/// The views define the tables, and the page sets this before it reads its address.
pub static REGISTERED: OnceLock<&[Table]> = OnceLock::new();

pub fn registered() -> &'static [Table] {
    REGISTERED.get().copied().unwrap_or_default()
}

pub struct Table {
    pub route: &'static str,
    pub tab: &'static str,
    pub title: &'static str,
    /// The route's parameters by name.
    pub inputs: &'static [(&'static str, Input)],
    /// Shows the answer at a path.
    pub view: fn(String) -> Html,
}

pub enum Input {
    /// Words that are typed or pasted into the form, with an example. Only the first input can be one.
    List(&'static str),
    /// A field to group the texts by.
    Field,
    /// A check box, with its label.
    Flag(&'static str),
}

impl Table {
    /// A query string of `others` and the inputs.
    pub fn query(&self, others: &[(&str, &str)], values: &[String]) -> String {
        let own = self.inputs.iter().zip(values).map(|((name, _), value)| (*name, value.as_str()));
        parameters(&others.iter().copied().chain(own).collect::<Vec<_>>())
    }
}
