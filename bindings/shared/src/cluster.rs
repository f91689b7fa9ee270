//! Runs a call on a cluster.

use crate::call::{WithQuestion, with_question};
use crate::{Call, Error, Table};
use api::client::{Client, Request, Sides, Transport};
use api::code;
use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt as _, TryStreamExt as _};
use local::Input;
use questions::export::Export;
use questions::selection::Selection;
use questions::word_list::WordList;
use questions::{Answer as _, Answered, Ask, Question};
use serde_json::json;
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

impl<'a, T: Transport> WithQuestion for Asking<'a, T> {
    type Output = LocalBoxFuture<'a, Result<Table, Error>>;

    fn with<Q: Question>(&self) -> Self::Output {
        let Asking(room, texts) = *self;
        async move { Ok(Table::of_question(Q::NAME, &room.answer::<Q>(texts).await?)) }.boxed_local()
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
                let request = Request::get("documents?tables=true").query(&[("documents", texts)]);
                Ok(Table::of(function, json!(self.client.list_all(request).await?)))
            }
            ("texts", &[texts]) => self.texts(texts).await,
            ("words", &[texts]) => Ok(Table::of_words(self.answer::<WordList>(texts).await?)),
            (name, &[texts]) => {
                with_question(name, Asking(self, texts)).ok_or_else(|| self.call.unknown())?.await
            }
            _ => Err(self.call.unknown()),
        }
    }

    async fn answer<Q: Question>(&self, texts: Option<&str>) -> Result<Answered<Q::Answer>, Error> {
        let ask = self.call.question_on_cluster::<Q>(texts)?;
        let (mut answer, pages) = self.client.answer(&ask).await?;

        let mut pages = pin!(pages);
        while let Some(page) = pages.try_next().await? {
            answer.append(page);
        }
        Ok(answer)
    }

    async fn texts(&self, selection: Option<&str>) -> Result<Table, Error> {
        let Answered { answer, warnings, .. } = match self.answer::<Export>(selection).await {
            // A page must fit into the relay's memory, whereas a download is streamed.
            Err(error) if error.is(code::TOO_LARGE) && self.call.common.mentioning.is_none() => {
                return self.download_each(&self.call.question_on_cluster(selection)?).await;
            }
            answer => answer?,
        };
        let texts = answer.texts.into_iter().map(|text| (text.name, text.fields, text.text));
        Ok(Table::of_texts(texts, answer.total).after(warnings))
    }

    async fn download_each(&self, ask: &Ask<Export>) -> Result<Table, Error> {
        let selection = ask.common.documents.as_ref().map(Selection::as_str);
        let request = Request::get("documents?copies=false").query(&[("documents", selection)]);
        let list = self.client.list_all(request).await?;
        let total = list.documents.len() as u64;

        let mut texts = Vec::new();
        for text in list.documents.into_iter().take(ask.rows()) {
            let request = Request::get(format!("documents/{}/content", text.id));
            let (_, content) = self.client.download(request).await?;
            let content = base::headings::unmarked(&String::from_utf8_lossy(&content));
            texts.push((text.name, text.fields, content));
        }
        Ok(Table::of_texts(texts.into_iter(), total).after(list.warnings))
    }

    async fn compare(&self, target: Option<&str>, reference: Option<&str>) -> Result<Table, Error> {
        let ask = self.call.comparison()?;
        let reference_list =
            self.call.options.reference_list.as_deref().map(|content| ("reference", content));
        if target.is_none() && reference_list.is_none() && ask.common.mentioning.is_none() {
            let hint = "select some of them with where, or with the option mentioning";
            return Err(Error::invalid("the first side is all stored texts", hint));
        }

        let sides = Sides { target: target.unwrap_or("*"), reference, reference_list };
        Ok(Table::of_answer("compare", &self.client.compare(&ask, sides).await?))
    }

    async fn count(&self, texts: Option<&str>) -> Result<Table, Error> {
        let ask = self.call.counting(texts)?;
        let counting = self.client.count_stored(&ask, self.client.new_job_id(), api::verify_default());
        let (Answered { mut answer, warnings, .. }, pages) = counting.await?;
        answer.top.append(&mut pages.try_concat().await?);

        if answer.documents.is_empty() {
            return Err(Error::new(code::NOT_FOUND, "there are no texts", "add some first"));
        }
        if let Some(mode) = ask.common.mode.filter(|mode| *mode != answer.mode) {
            let message = format!("not all members are known to support the mode {mode}");
            return Err(Error::new(code::NOT_READY, message, "upgrade them, or use the mode unicode"));
        }
        Ok(Table::of_report(&answer).after(warnings))
    }
}
