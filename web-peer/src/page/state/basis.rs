//! What the answer on show rests on: its requests, and its texts if it has left some out.

use super::rows::Selected;
use crate::page::browser::http::Fetched;
use api::client::Request;
use questions::Work;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::prelude::*;

pub type Ids = Rc<Selected>;

#[derive(Clone, Default, PartialEq)]
pub struct Basis {
    /// Paths below the room's address.
    pub requests: Vec<String>,
    pub texts: Option<Ids>,
    /// Of the texts that an answer is about, by the path of its request.
    fingerprints: BTreeMap<String, String>,
    /// Who has done the work, with the path of the request. An answer that took a job comes first.
    pub work: Option<(String, Work)>,
}

impl Basis {
    /// Those of the answers about exactly this selection, which no search has narrowed.
    pub fn fingerprints_of(&self, selection: &str) -> Vec<String> {
        let parameter =
            |path: &str| path.split(['?', '&']).find(|it| it.starts_with("documents=")).map(str::to_owned);
        let wanted = parameter(
            &Request::get("").parameter("documents", Some(selection).filter(|it| !it.is_empty())).into_path(),
        );
        let requests =
            self.requests.iter().filter(|path| parameter(path) == wanted && !path.contains("mentioning="));
        requests.filter_map(|path| self.fingerprints.get(path).cloned()).collect()
    }
}

pub enum Change {
    Asked(String),
    Answered { path: String, about: Provenance },
    Ended(String),
    Used(Option<Ids>),
}

/// The context through which answers report it.
pub type BasisReporter = UseReducerDispatcher<Basis>;

impl Reducible for Basis {
    type Action = Change;

    fn reduce(self: Rc<Self>, change: Change) -> Rc<Self> {
        let mut basis = Rc::unwrap_or_clone(self);
        match change {
            Change::Asked(path) => basis.requests.push(path),
            Change::Ended(path) => {
                if let Some(at) = basis.requests.iter().position(|other| *other == path) {
                    basis.requests.remove(at);
                }
                basis.fingerprints.retain(|path, _| basis.requests.contains(path));
                basis.work.take_if(|(path, _)| !basis.requests.contains(path));
            }
            Change::Answered { path, about: Provenance { fingerprint, work } } => {
                let has_better = basis
                    .work
                    .as_ref()
                    .is_some_and(|(other, it)| *other != path && !it.counted_by.is_empty());
                if let Some(work) = work.filter(|_| !has_better) {
                    basis.work = Some((path.clone(), work));
                }
                basis.fingerprints.extend(fingerprint.map(|fingerprint| (path, fingerprint)));
            }
            Change::Used(texts) => basis.texts = texts,
        }
        Rc::new(basis)
    }
}

#[hook]
fn use_reporter() -> BasisReporter {
    use_context().expect("answers are shown in the view of questions")
}

/// Reports a request for as long as its answer is shown. An empty path is none.
#[hook]
pub fn use_reported_request(path: String) {
    let reporter = use_reporter();
    use_effect_with(path, move |path| {
        let path = Some(path.clone()).filter(|path| !path.is_empty());
        path.iter().for_each(|path| reporter.dispatch(Change::Asked(path.clone())));
        move || path.into_iter().for_each(|path| reporter.dispatch(Change::Ended(path)))
    });
}

#[derive(Deserialize)]
pub struct Provenance {
    fingerprint: Option<String>,
    work: Option<Work>,
}

/// Reports which state of the texts an answer is about, and who has given it.
#[hook]
pub fn use_reported_answer(answer: Option<Rc<Fetched>>) {
    let reporter = use_reporter();
    use_effect_with(answer, move |answer| {
        if let Some(answer) = answer
            && let Ok(about) = answer.parse()
        {
            reporter.dispatch(Change::Answered { path: answer.path.clone(), about });
        }
    });
}

/// Reports exactly which of the selected texts a figure shows.
#[hook]
pub fn use_reported_texts(texts: Option<Ids>) {
    let reporter = use_reporter();
    use_effect_with(texts, move |texts| {
        reporter.dispatch(Change::Used(texts.clone()));
        move || reporter.dispatch(Change::Used(None))
    });
}
