//! Runs a call on a cluster.

use crate::call::{NoOptions, with_question};
use crate::{Call, Error, Table};
use api::client::{Client, Request, Sides, Transport, check_done};
use api::{DocumentList, DocumentView, Submission, code};
use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt as _, TryStreamExt as _};
use local::Input;
use questions::selection::Selection;
use questions::{Answer as _, Counting, Question};
use serde_json::{Value, json};
use std::pin::pin;

impl Call {
    /// `sides` selects the stored texts, as in the API's `documents`: one selection, or two for `compare`. `None` is all
    /// (other) texts.
    pub async fn on_cluster<T: Transport>(
        &self,
        client: &Client<T>,
        sides: &[Option<String>],
    ) -> Result<Table, Error> {
        let room = Room { call: self, client };
        client.when_ready(|| room.ask(sides)).await
    }

    /// Stores the inputs on the cluster, and returns the new documents.
    pub async fn add<T: Transport>(&self, client: &Client<T>, inputs: Vec<Input>) -> Result<Table, Error> {
        Room { call: self, client }.add(inputs).await
    }
}

pub(crate) struct Room<'a, T> {
    pub call: &'a Call,
    pub client: &'a Client<T>,
}

/// Asks whichever question a call names.
struct Asking<'a, T>(&'a Room<'a, T>, Option<&'a str>);

impl<'a, T: Transport> crate::call::WithQuestion for Asking<'a, T> {
    type Output = LocalBoxFuture<'a, Result<Table, Error>>;

    fn with<Q: Question>(&self) -> Self::Output {
        self.0.question::<Q>(self.1).boxed_local()
    }
}

impl<T: Transport> Room<'_, T> {
    async fn ask(&self, sides: &[Option<String>]) -> Result<Table, Error> {
        let Call { function, options, .. } = self.call;
        if let Some(option) = options.for_files() {
            let message = format!("the option {option} is for files, and has no effect on stored texts");
            return Err(Error::invalid(message, "pass it to add instead"));
        }

        let sides: Vec<Option<&str>> = sides.iter().map(Option::as_deref).collect();
        match (function.as_str(), &sides[..]) {
            ("compare", &[a, b]) => self.compare(a, b).await,
            ("compare", &[a]) => self.compare(a, None).await,
            ("count" | "ngrams", &[texts]) => self.count(texts).await,
            ("documents", &[texts]) => {
                let request = Request::get("documents").query(&[("documents", texts)]);
                Ok(Table::of(function, self.client.fetch(request).await?))
            }
            ("texts", &[texts]) => Ok(Table::of(function, self.texts(texts).await?)),
            (name, &[texts]) => {
                with_question(name, Asking(self, texts)).ok_or_else(|| self.call.unknown())?.await
            }
            _ => Err(self.call.unknown()),
        }
    }

    async fn question<Q: Question>(&self, texts: Option<&str>) -> Result<Table, Error> {
        let ask = self.call.question_on_cluster::<Q>(texts)?;
        let (mut answer, pages) = self.client.answer(&ask).await?;

        let mut pages = pin!(pages);
        while let Some(page) = pages.try_next().await? {
            answer.append(page);
        }
        Ok(Table::of_question(Q::NAME, &answer))
    }

    async fn compare(&self, target: Option<&str>, reference: Option<&str>) -> Result<Table, Error> {
        let ask = self.call.comparison()?;
        let reference_list =
            self.call.options.reference_list.as_deref().map(|content| ("reference", content));
        if target.is_none() && reference_list.is_none() {
            return Err(Error::invalid("the first side is all stored texts", "select some of them"));
        }

        let sides = Sides { target: target.unwrap_or("*"), reference, reference_list };
        Ok(Table::of_answer("compare", &self.client.compare(&ask, sides).await?))
    }

    /// Submits a job, waits for it, and reads its words.
    async fn count(&self, texts: Option<&str>) -> Result<Table, Error> {
        let ask = self.call.counting(texts)?;
        let Counting { length: sequence, min, .. } = ask.analysed.question;
        let mode = ask.common.mode;
        let selected = self.documents(ask.common.documents.as_ref().map(Selection::as_str)).await?;
        let documents: Vec<_> = selected.iter().map(|text| text.id).collect();
        if documents.is_empty() {
            return Err(Error::new(code::NOT_FOUND, "there are no texts", "add some first"));
        }

        let options = api::Options { mode, top: api::top_default(), verify: api::verify_default(), sequence };
        let id = self.client.submit(&Submission { documents, options }).await?;
        let job = check_done(self.client.until_ended(id, |_| Ok::<_, Error>(())).await?)?;
        if let Some(mode) = mode.filter(|mode| *mode != job.mode) {
            let message = format!("not all members are known to support the mode {mode}");
            return Err(Error::new(code::NOT_READY, message, "upgrade them, or use the mode unicode"));
        }

        let listing = self.client.listing(id, &ask, min).await?;
        let fetch = async || self.client.words(&listing, ask.limit.unwrap_or(u64::MAX)).await;
        let words = self.client.retry(true, &|_| {}, fetch).await?.words;
        let (total, unique) = job.figures.map(|figures| (figures.total, figures.unique)).unzip();
        let answer = json!({ "words": words, "mode": job.mode, "total": total, "unique": unique });
        Ok(Table::of("count", answer).after(ask.option_warnings()))
    }

    /// The selected texts, with one of each set of identical ones, as questions use them.
    pub async fn documents(&self, texts: Option<&str>) -> Result<Vec<DocumentView>, Error> {
        let request = Request::get("documents?copies=false").query(&[("documents", texts)]);
        Ok(self.client.fetch::<DocumentList>(request).await?.documents)
    }

    async fn texts(&self, selection: Option<&str>) -> Result<Value, Error> {
        self.call.own::<NoOptions>()?;
        let mut texts = Vec::new();
        for document in self.documents(selection).await? {
            let (_, content) =
                self.client.download(Request::get(format!("documents/{}/content", document.id))).await?;
            let mut text = json!(document);
            text["text"] = String::from_utf8_lossy(&content).into();
            texts.push(text);
        }
        Ok([("texts", Value::Array(texts))].into_iter().collect())
    }
}
