//! Questions that need no view of their own. A [`Table`] gives a question its tab, its form and its link.

use crate::page::browser::http::{Fetched, parameters};
use questions::Signature;
use std::sync::OnceLock;
use yew::Html;

/// The views define the tables, and the page sets this before it reads its address.
pub static REGISTERED: OnceLock<&[Link]> = OnceLock::new();

pub fn registered() -> &'static [Link] {
    REGISTERED.get().copied().unwrap_or_default()
}

pub struct Table {
    pub route: &'static str,
    pub signature: Signature,
    /// Whether view-only links cannot ask it.
    pub quotes_texts: bool,
    pub tab: &'static str,
    pub title: &'static str,
    /// The route's parameters by name.
    pub inputs: &'static [(&'static str, Input)],
    /// Shows the answer.
    pub view: fn(&Fetched) -> Html,
}

/// What the page's address needs of a [`Table`]. The whole table would bring its view into the first load.
#[derive(Clone, Copy)]
pub struct Link {
    pub route: &'static str,
    pub inputs: &'static [(&'static str, Input)],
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
    /// Whether its first input is a list of words.
    pub fn has_list(&self) -> bool {
        matches!(self.inputs.first(), Some((_, Input::List(_))))
    }

    pub const fn link(&self) -> Link {
        Link { route: self.route, inputs: self.inputs }
    }
}

impl Link {
    /// A query string of `others` and the inputs.
    pub fn query(&self, others: &[(&str, &str)], values: &[String]) -> String {
        let own = self.inputs.iter().zip(values).map(|((name, _), value)| (*name, value.as_str()));
        parameters(&others.iter().copied().chain(own).collect::<Vec<_>>())
    }
}
