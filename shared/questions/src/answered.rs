//! An answer as every interface passes it on.

use crate::concordance::TEXTS_CHANGED;
use crate::forms::Forms;
use crate::matches::Matches;
use crate::{Answer, Work};
use serde::{Deserialize, Serialize};
use tables::Sheet;

/// The answer to an [`Ask`](crate::Ask).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Answered<A> {
    /// The rows and figures.
    #[serde(flatten)]
    pub answer: A,
    /// The forms of the answer's words, if word forms are grouped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forms: Option<Forms>,
    /// What was guessed or left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// What each search pattern matched, if that was looked up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub searches: Vec<Matches>,
    /// A digest of the stored texts that it is about, with their names and fields, if that was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
    /// Who has counted and answered, unless the texts are files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub work: Option<Work>,
}

impl<A> Answered<A> {
    /// An answer that lists no word forms and no searches.
    pub fn plain(answer: A, warnings: Vec<String>) -> Answered<A> {
        Answered { answer, forms: None, warnings, searches: Vec::new(), fingerprint: None, work: None }
    }

    /// Adds the warnings that it does not have yet.
    pub fn warn(&mut self, mut warnings: Vec<String>) {
        warnings.retain(|warning| !self.warnings.contains(warning));
        self.warnings.append(&mut warnings);
    }
}

impl<A: Answer> Answer for Answered<A> {
    fn sheet(&self) -> Sheet<'_> {
        self.add_to_sheet(self.answer.sheet())
    }

    fn next_page(&self) -> Option<(usize, &str)> {
        self.answer.next_page()
    }

    /// The first page has the warnings about the whole answer. A later one can add that the texts have changed.
    fn append(&mut self, mut page: Self) {
        page.warnings.retain(|warning| warning == TEXTS_CHANGED);
        self.warn(page.warnings);
        self.answer.append(page.answer);
        if let (Some(forms), Some(more)) = (&mut self.forms, page.forms) {
            forms.extend(more);
        }
    }

    fn take_rows(&mut self) -> Vec<impl Serialize + use<A>> {
        self.answer.take_rows()
    }
}
