//! Runs a call on a cluster.

use crate::call::{Count, NoOptions, with_question};
use crate::{Call, Error, Rows, Table};
use api::client::{Client, Request, Transport, check_done};
use api::{DocumentList, DocumentView, Submission, code};
use base::limits;
use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt as _, TryStreamExt as _};
use local::Input;
use questions::keywords::Compare;
use questions::{Analysed, Answer as _, Question};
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
struct Asking<'a, T>(&'a Room<'a, T>, &'a Option<String>);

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
        // Unknown languages get the same error as with files.
        options.hidden()?;
        let answer = match (function.as_str(), sides) {
            ("compare", [a, b]) => self.compare(a, b).await?,
            ("compare", [a]) => self.compare(a, &None).await?,
            ("count", [texts]) => self.count(texts, 1).await?,
            ("ngrams", [texts]) => self.count(texts, self.call.own::<Count>()?.length()?.get()).await?,
            ("documents", [texts]) => {
                self.client.fetch(Request::get("documents").query(&[("documents", texts)])).await?
            }
            ("texts", [texts]) => self.texts(texts).await?,
            (name, [texts]) => {
                return with_question(name, Asking(self, texts)).ok_or_else(|| self.call.unknown())?.await;
            }
            _ => return Err(self.call.unknown()),
        };
        Ok(Table::of(function, answer))
    }

    async fn question<Q: Question>(&self, texts: &Option<String>) -> Result<Table, Error> {
        let (mut question, options) = (self.call.question::<Q>()?, &self.call.options);
        self.client.store_lemmas(&mut question.analysis).await?;
        let request = Request::get(Q::NAME).query(&question).query(&[("documents", texts)]);
        let request = request.query(&[("mode", options.mode)]).query(&self.hiding());
        let limit = options.limit()? as u64;
        let mut pages = pin!(self.client.pages::<Analysed<Q>>(request, limit));
        let (_, mut answer) = pages.try_next().await?.expect("there is a first page");
        while let Some((_, page)) = pages.try_next().await? {
            answer.append(page);
        }
        let mut table = Table::of(Q::NAME, json!(answer));
        let is_cut = |paging: &questions::Paging| {
            paging.cursor.is_none()
                && limit > paging.page_max
                && matches!(&table.rows, Rows::Cells(rows) if rows.len() as u64 == paging.page_max)
        };
        if let Some(paging) = Q::PAGING.filter(is_cut) {
            table
                .warnings
                .push(format!("a cluster lists only the first {} {}", paging.page_max, paging.rows));
        }
        Ok(table)
    }

    async fn compare(&self, a: &Option<String>, b: &Option<String>) -> Result<Value, Error> {
        let (mut analysis, mut a, mut list) = (self.call.analysis.clone(), a.clone(), None);
        if let Some(content) = &self.call.options.reference_list {
            list = Some(self.client.store_list("reference", content).await?);
            a.get_or_insert_with(|| "*".to_owned());
        } else if a.is_none() {
            return Err(Error::invalid("the first side is all stored texts", "select some of them"));
        }
        self.client.store_lemmas(&mut analysis).await?;
        let top = self.call.options.limit()?.min(limits::REPORT_TOP_MAX as usize);
        let request = Request::get("compare")
            .query(&self.call.own::<Compare>()?)
            .query(&[("a", &a), ("b", b), ("reference_list", &list)])
            .query(&analysis);
        let request = request.query(&[("mode", self.call.options.mode)]).query(&[("top", top)]);
        self.client.fetch(request.query(&self.hiding())).await
    }

    /// Submits a job, waits for it, and reads its words.
    async fn count(&self, texts: &Option<String>, sequence: u8) -> Result<Value, Error> {
        let (Count { min, .. }, mode, limit) =
            (self.call.own()?, self.call.options.mode, self.call.options.limit()?);
        let documents: Vec<_> = self.documents(texts).await?.iter().map(|text| text.id).collect();
        if documents.is_empty() {
            return Err(Error::new(code::NOT_FOUND, "there are no texts", "add some first"));
        }
        let options = api::Options { mode, top: api::top_default(), verify: api::verify_default(), sequence };
        let id = self.client.submit(&Submission { documents, options }).await?;
        let job = check_done(self.client.until_ended(id, |_| Ok::<_, Error>(())).await?)?;
        if job.mode != mode {
            let message = format!("not all members are known to support the mode {mode}");
            return Err(Error::new(code::NOT_READY, message, "upgrade them, or use the mode unicode"));
        }
        let parameters = [&self.hiding()[..], &[("min", Some(min.to_string()))]].concat();
        let fetch = async || self.client.words(id, &parameters, limit as u64).await;
        let words = self.client.retry(true, &|_| {}, fetch).await?.words;
        let (total, unique) = job.figures.map(|figures| (figures.total, figures.unique)).unzip();
        Ok(json!({ "words": words, "mode": mode, "total": total, "unique": unique }))
    }

    /// The selected texts, with one of each set of identical ones, as questions use them.
    pub async fn documents(&self, texts: &Option<String>) -> Result<Vec<DocumentView>, Error> {
        let request = Request::get("documents?copies=false").query(&[("documents", texts)]);
        Ok(self.client.fetch::<DocumentList>(request).await?.documents)
    }

    async fn texts(&self, selection: &Option<String>) -> Result<Value, Error> {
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

    /// Every line is ended, so that the server does not split at commas.
    fn hiding(&self) -> [(&'static str, Option<String>); 2] {
        let options = &self.call.options;
        let without: String = options.without.iter().flat_map(|word| [word, "\n"]).collect();
        let given = |text: String| Some(text).filter(|text| !text.is_empty());
        [("stop_words", given(options.stop_words.join(","))), ("without", given(without))]
    }
}
