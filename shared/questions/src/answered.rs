//! An answer as every interface passes it on.

use crate::Answer;
use crate::concordance::TEXTS_CHANGED;
use crate::forms::{Forms, WithForms};
use crate::matches::Matches;
use serde::{Deserialize, Serialize};
use tables::Sheet;

/// The answer to an [`Ask`](crate::Ask).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "Flat<A>")]
pub struct Answered<A> {
    /// The rows and figures.
    #[serde(flatten)]
    pub found: WithForms<A>,
    /// What was guessed or left out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// What each search pattern matched, if that was looked up.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub searches: Vec<Matches>,
    /// A digest of the stored texts that it is about, with their names and fields, if that was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
}

/// An [`Answered`] as it is read. Serde would copy all rows once more for a `flatten` inside another.
#[derive(Deserialize)]
struct Flat<A> {
    #[serde(flatten)]
    answer: A,
    forms: Option<Forms>,
    #[serde(default)]
    warnings: Vec<String>,
    #[serde(default)]
    searches: Vec<Matches>,
    fingerprint: Option<String>,
}

impl<A> From<Flat<A>> for Answered<A> {
    fn from(Flat { answer, forms, warnings, searches, fingerprint }: Flat<A>) -> Answered<A> {
        Answered { found: WithForms { answer, forms }, warnings, searches, fingerprint }
    }
}

impl<A> Answered<A> {
    /// An answer that lists no searches.
    pub fn new(found: WithForms<A>, warnings: Vec<String>) -> Answered<A> {
        Answered { found, warnings, searches: Vec::new(), fingerprint: None }
    }

    /// An answer that lists no word forms.
    pub fn plain(answer: A, warnings: Vec<String>) -> Answered<A> {
        Answered::new(answer.into(), warnings)
    }

    /// Adds the warnings that it does not have yet.
    pub fn warn(&mut self, mut warnings: Vec<String>) {
        warnings.retain(|warning| !self.warnings.contains(warning));
        self.warnings.append(&mut warnings);
    }
}

impl<A: Answer> Answer for Answered<A> {
    fn sheet(&self) -> Sheet<'_> {
        self.found.sheet()
    }

    fn next_page(&self) -> Option<(usize, &str)> {
        self.found.next_page()
    }

    /// The first page has the warnings about the whole answer. A later one can add that the texts have changed.
    fn append(&mut self, mut page: Self) {
        page.warnings.retain(|warning| warning == TEXTS_CHANGED);
        self.warn(page.warnings);
        self.found.append(page.found);
    }

    fn take_rows(&mut self) -> Vec<impl Serialize + use<A>> {
        self.found.take_rows()
    }
}
