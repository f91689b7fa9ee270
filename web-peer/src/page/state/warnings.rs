//! Collects the warnings of the answers on show. A view can ask several questions, whose warnings mostly repeat.

use crate::page::browser::http::Fetched;
use questions::matches::Matches;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::rc::Rc;
use yew::prelude::*;

/// What an answer says about itself.
#[derive(Clone, PartialEq)]
pub enum Remark {
    Plain(String),
    NearMisses(Matches),
}

/// The fields of [`questions::Answered`].
#[derive(Default, Deserialize)]
#[serde(default)]
struct Explained {
    warnings: Vec<String>,
    searches: Vec<Matches>,
    forms: Option<IgnoredAny>,
}

impl Explained {
    fn remarks(mut self) -> Vec<Remark> {
        let mut remarks = Vec::new();
        for search in self.searches {
            // Word forms have a list of their own, and the page has its own way to include near misses.
            remarks.extend(search.summary().filter(|_| self.forms.is_none()).map(Remark::Plain));
            if let Some(own) = search.warning() {
                self.warnings.retain(|warning| *warning != own);
                remarks.push(Remark::NearMisses(search));
            }
        }
        remarks.extend(self.warnings.into_iter().map(Remark::Plain));
        remarks
    }
}

/// A remark is listed once for each answer that has it.
#[derive(Clone, Default, PartialEq)]
pub struct Warnings {
    warnings: Vec<Remark>,
}

pub enum Change {
    Add(Remark),
    Remove(Remark),
}

/// The context through which answers report their warnings.
pub type Reporter = UseReducerDispatcher<Warnings>;

impl Warnings {
    pub fn distinct(&self) -> impl Iterator<Item = &Remark> {
        let all = &self.warnings;
        all.iter()
            .enumerate()
            .filter(|(at, warning)| !all[..*at].contains(warning))
            .map(|(_, warning)| warning)
    }
}

impl Reducible for Warnings {
    type Action = Change;

    fn reduce(self: Rc<Self>, change: Change) -> Rc<Self> {
        let mut warnings = self.warnings.clone();
        match change {
            Change::Add(warning) => warnings.push(warning),
            Change::Remove(warning) => {
                if let Some(at) = warnings.iter().position(|other| *other == warning) {
                    warnings.remove(at);
                }
            }
        }
        Rc::new(Warnings { warnings })
    }
}

/// Reports the warnings of an answer for as long as it is shown.
#[hook]
pub fn use_warnings_of(fetched: Option<Rc<Fetched>>) {
    let reporter = use_context::<Reporter>().expect("answers are shown in the view of questions");
    use_effect_with(fetched, move |fetched| {
        let warnings = fetched
            .as_ref()
            .and_then(|fetched| fetched.parse().ok())
            .map(Explained::remarks)
            .unwrap_or_default();
        for warning in &warnings {
            reporter.dispatch(Change::Add(warning.clone()));
        }

        move || {
            for warning in warnings {
                reporter.dispatch(Change::Remove(warning));
            }
        }
    });
}
