//! Fills in requests from the page's settings. Each question says which of them it takes, as for the command line.

use super::analysis::use_analysis;
use super::basis::{use_reported_answer, use_reported_request};
use super::hidden_words::use_hidden;
use super::mentioning::use_mentioning;
use super::warnings::use_warnings_of;
use super::word_rules::use_mode;
use crate::page::browser::address;
use crate::page::browser::http::{Answer, Fetched, use_fetched};
use api::client::Request;
use measures::ComparisonReport;
use questions::keywords::Compare;
use questions::matches::Listed;
use questions::mentions::MentionTable;
use questions::parts::CHAPTERS;
use questions::selection::Selection;
use questions::trend::TrendTable;
use questions::{Analysis, Answered, Common, Question, Signature, Subject};
use serde::de::DeserializeOwned;
use std::marker::PhantomData;
use std::rc::Rc;
use yew::prelude::*;

/// The parts of a [`questions::Ask`] that all questions share.
#[derive(Clone, Default)]
pub struct Options {
    pub common: Common,
    pub analysis: Analysis,
}

/// The user's settings, for these texts as wholes.
#[hook]
pub fn use_options(texts: &str) -> Options {
    use_options_by_part(texts, false)
}

/// The user's settings. If `is_divided`, each part of these texts counts as a text.
#[hook]
pub fn use_options_by_part(texts: &str, is_divided: bool) -> Options {
    let mut common = use_hidden().options();
    common.mode = Some(*use_mode());
    common.mentioning = given(&use_mentioning().0);
    // A view asks several questions about one search, and one of them is enough to list its matches.
    common.matches = Listed::Never;

    let mut analysis = (*use_analysis()).clone();
    for setting in [&mut analysis.forms, &mut analysis.lemmas, &mut analysis.parts, &mut analysis.headings] {
        setting.take_if(|value| value.is_empty());
    }
    if !is_divided {
        analysis.parts = None;
        analysis.headings = None;
    } else if analysis.parts.is_none() && analysis.headings.is_none() {
        analysis.parts = Some(CHAPTERS.to_owned());
    }

    Options { common, analysis }.among(texts)
}

/// Forms and addresses have an empty string for what was not chosen.
pub fn given(value: &str) -> Option<String> {
    if value.is_empty() { None } else { Some(value.to_owned()) }
}

impl Options {
    /// Selects texts. An empty string selects all.
    pub fn among(mut self, texts: &str) -> Options {
        self.common.documents = Some(Selection::from(texts)).filter(|texts| !texts.is_empty());
        self
    }

    /// For texts that were chosen after the filter's search was applied, or in spite of it.
    pub fn without_mentioning(mut self) -> Options {
        self.common.mentioning = None;
        self
    }

    /// Shows the words that the user has hidden.
    pub fn with_all_words(mut self) -> Options {
        self.common.stop_words.clear();
        self.common.without.clear();
        self
    }

    /// Has the answer say what its searches matched, however large the texts are.
    pub fn with_matches(mut self) -> Options {
        if self.common.matches == Listed::Never && !address::hides_texts() {
            self.common.matches = Listed::Always;
        }
        self
    }

    pub fn ask<Q: Question>(&self, question: &Q) -> Query<Q::Answer> {
        Query { request: self.request(Q::NAME, Q::SIGNATURE).query(question), answer: PhantomData }
    }

    /// The request for a question, without its own parameters.
    pub fn request(&self, route: &str, signature: Signature) -> Request {
        let request = Request::asking(route, signature, &self.common, &self.analysis);
        request.parameter("labels", Some("true"))
    }

    /// See [`Request::sides`].
    pub fn compare(
        &self,
        target: &str,
        reference: Option<&str>,
        list: Option<&str>,
        top: usize,
    ) -> Query<ComparisonReport> {
        let request = Request::asking("compare", Compare::SIGNATURE, &self.common, &self.analysis);
        Query { request: request.sides(target, reference, list, top), answer: PhantomData }
    }
}

/// A request whose answer is an `A`.
pub struct Query<A> {
    request: Request,
    answer: PhantomData<A>,
}

impl<A> Query<A> {
    /// The first page has an empty cursor.
    pub fn page(self, limit: u64, cursor: &str) -> Query<A> {
        Query { request: self.request.page(Some(limit), given(cursor).as_deref()), ..self }
    }

    pub fn into_path(self) -> String {
        self.request.into_path()
    }
}

/// Both have the same JSON.
impl From<Query<MentionTable>> for Query<TrendTable> {
    fn from(query: Query<MentionTable>) -> Query<TrendTable> {
        Query { request: query.request, answer: PhantomData }
    }
}

pub type Found<A> = Answer<Answered<A>>;

/// Asks again when the query changes, and has the page show the warnings. Returns `None` while loading, or without a query.
#[hook]
pub fn use_ask<A: DeserializeOwned + 'static>(query: Option<Query<A>>) -> Option<Found<A>> {
    let fetched = use_asked(query.map(Query::into_path).unwrap_or_default(), 0);
    fetched.map(|fetched| fetched.answer())
}

/// Like [`use_ask`], for any type of answer. It also asks again when the revision changes, and keeps the earlier answer meanwhile.
#[hook]
pub fn use_asked(path: String, revision: u32) -> Option<Rc<Fetched>> {
    use_reported_request(path.clone());
    let latest = use_fetched(path.clone(), revision);
    let current = latest.filter(|fetched| fetched.path == path);
    use_warnings_of(current.clone());
    use_reported_answer(current.clone());
    current
}
