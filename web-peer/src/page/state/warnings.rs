//! Collects the warnings of the answers on show. A view can ask several questions, whose warnings mostly repeat.

use crate::page::browser::http::Fetched;
use serde::Deserialize;
use std::rc::Rc;
use yew::prelude::*;

/// The field of [`questions::Answered`]. In the context, a warning is listed once for each answer that has it.
#[derive(Clone, Default, PartialEq, Deserialize)]
pub struct Warnings {
    #[serde(default)]
    warnings: Vec<String>,
}

pub enum Change {
    Add(String),
    Remove(String),
}

/// The context through which answers report their warnings.
pub type Reporter = UseReducerDispatcher<Warnings>;

impl Warnings {
    pub fn distinct(&self) -> impl Iterator<Item = &String> {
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
        let Warnings { warnings } =
            fetched.as_ref().and_then(|fetched| fetched.parse().ok()).unwrap_or_default();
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
