//! Runs a call on a cluster, through the HTTP client of the host language.

use crate::call::{Count, NoOptions};
use crate::http::{get, with_json, with_query};
use crate::table::list;
use crate::{Call, Error, Http, Request, Response, Table};
use base::limits;
use local::Input;
use questions::collocates::Collocates;
use questions::concordance::Find;
use questions::dispersion::Dispersion;
use questions::frequencies::Frequencies;
use questions::keywords::Compare;
use questions::variety::Variety;
use questions::word_list::WordList;
use questions::{Paging, Question};
use serde_json::{Value, json};

const POLL_MILLISECONDS_MAX: u32 = 500;
const NOT_READY_RETRIES: usize = 20;

pub(crate) enum Failure<E> {
    Own(Error),
    Host(E),
}

impl<E, T: Into<Error>> From<T> for Failure<E> {
    fn from(error: T) -> Failure<E> {
        Failure::Own(error.into())
    }
}

pub(crate) type Outcome<T, H> = Result<T, Failure<<H as Http>::Error>>;

impl Call {
    /// `sides` selects the stored texts, as in the API's `documents`: one selection, or two for `compare`. `None` is all
    /// (other) texts.
    pub async fn on_cluster<H: Http>(&self, http: &H, sides: &[Option<String>]) -> Result<Table, H::Error> {
        let room = Room { call: self, http };
        room.finish(room.when_ready(|| room.ask(sides)).await)
    }

    /// Stores the inputs on the cluster, and returns the new documents.
    pub async fn add<H: Http>(&self, http: &H, inputs: Vec<Input>) -> Result<Table, H::Error> {
        let room = Room { call: self, http };
        room.finish(room.add(inputs).await)
    }
}

pub(crate) struct Room<'a, H> {
    pub call: &'a Call,
    http: &'a H,
}

impl<H: Http> Room<'_, H> {
    fn finish(&self, outcome: Outcome<Table, H>) -> Result<Table, H::Error> {
        outcome.map_err(|failure| match failure {
            Failure::Own(error) => self.http.exception(error),
            Failure::Host(error) => error,
        })
    }

    /// Repeats a request that was refused as `not_ready`: a new cluster takes a moment to enable fields and word rules.
    pub async fn when_ready<T, F: Future<Output = Outcome<T, H>>>(
        &self,
        request: impl Fn() -> F,
    ) -> Outcome<T, H> {
        for _ in 0..NOT_READY_RETRIES {
            match request().await {
                Err(Failure::Own(error)) if error.code == "not_ready" => {}
                outcome => return outcome,
            }
            self.send(Request { delay_milliseconds: POLL_MILLISECONDS_MAX, ..get("cluster".into()) }).await?;
        }
        request().await
    }

    async fn ask(&self, sides: &[Option<String>]) -> Outcome<Table, H> {
        let Call { function, options, .. } = self.call;
        if let Some(option) = options.for_files() {
            let message = format!("the option {option} is for files, and has no effect on stored texts");
            return Err(Error::invalid(message, "pass it to add instead").into());
        }
        // Unknown languages get the same error as with files.
        options.hidden()?;
        let answer = match (function.as_str(), sides) {
            ("compare", [a, b]) => self.compare(a, b).await?,
            ("count", [texts]) => self.count(texts, 1).await?,
            ("ngrams", [texts]) => self.count(texts, self.call.own::<Count>()?.length()?.get()).await?,
            ("words", [texts]) => self.question::<WordList>(texts, "words").await?,
            ("find", [texts]) => self.question::<Find>(texts, "lines").await?,
            ("collocates", [texts]) => self.question::<Collocates>(texts, "collocates").await?,
            ("dispersion", [texts]) => self.question::<Dispersion>(texts, "").await?,
            ("frequencies", [texts]) => self.question::<Frequencies>(texts, "").await?,
            ("variety", [texts]) => self.question::<Variety>(texts, "").await?,
            ("documents", [texts]) => self.get("documents", &[json!({ "documents": texts })]).await?,
            ("texts", [texts]) => self.texts(texts).await?,
            _ => return Err(self.call.unknown().into()),
        };
        let max = limits::WORDS_PAGE_MAX as usize;
        let is_full = answer["collocates"].as_array().is_some_and(|rows| rows.len() == max);
        let mut table = Table::of(function, answer);
        if is_full && options.limit()? > max {
            table.warnings.push(format!("a cluster lists only the first {max} collocates"));
        }
        Ok(table)
    }

    async fn question<Q: Question>(&self, texts: &Option<String>, rows: &str) -> Outcome<Value, H> {
        let question = self.call.own::<Q>()?;
        question.check(self.call.options.mode)?;
        let query = vec![
            json!(question),
            json!({ "documents": texts, "mode": self.call.options.mode }),
            self.hiding(),
        ];
        match Q::PAGING {
            Some(Paging { page_max, .. }) => self.pages(Q::NAME, query, rows, page_max as usize).await,
            None => self.get(Q::NAME, &query).await,
        }
    }

    async fn compare(&self, a: &Option<String>, b: &Option<String>) -> Outcome<Value, H> {
        if a.is_none() {
            return Err(Error::invalid("the first side is all stored texts", "select some of them").into());
        }
        let top = self.call.options.limit()?.min(limits::REPORT_TOP_MAX as usize);
        let sides = json!({ "a": a, "b": b, "mode": self.call.options.mode, "top": top });
        self.get("compare", &[json!(self.call.own::<Compare>()?), sides, self.hiding()]).await
    }

    /// Submits a job, waits for it, and reads its words.
    async fn count(&self, texts: &Option<String>, length: u8) -> Outcome<Value, H> {
        let (Count { min, .. }, mode) = (self.call.own()?, self.call.options.mode);
        let ids: Vec<Value> =
            self.documents(texts).await?.into_iter().map(|text| text["id"].clone()).collect();
        if ids.is_empty() {
            return Err(Error::new("not_found", "there are no texts", "add some first").into());
        }
        let submission = json!({ "documents": ids, "mode": mode, "sequence": length });
        let path = format!("jobs/{}", text(&self.json(with_json("POST", "jobs", &submission)).await?["id"]));
        let mut delay_milliseconds = 5;
        let job = loop {
            let job = self.json(Request { delay_milliseconds, ..get(format!("{path}?top=0")) }).await?;
            match text(&job["state"]) {
                "running" => delay_milliseconds = POLL_MILLISECONDS_MAX.min(delay_milliseconds * 2),
                "done" => break job,
                state => {
                    let message = format!("the count has the state {state}");
                    return Err(Error::new(
                        "conflict",
                        message,
                        job["reason"].as_str().unwrap_or("try again"),
                    )
                    .into());
                }
            }
        };
        if job["mode"] != json!(mode) {
            let message = format!("not all members are known to support the mode {mode}");
            return Err(Error::new("not_ready", message, "upgrade them, or use the mode unicode").into());
        }
        let (path, query) = (format!("{path}/words"), vec![json!({ "min": min }), self.hiding()]);
        let mut answer = self.pages(&path, query, "words", limits::WORDS_PAGE_MAX as usize).await?;
        answer["mode"] = json!(mode);
        ["total", "unique"].into_iter().for_each(|name| answer[name] = job["figures"][name].clone());
        Ok(answer)
    }

    /// The selected texts, with one of each set of identical ones, as questions use them.
    pub async fn documents(&self, texts: &Option<String>) -> Outcome<Vec<Value>, H> {
        let mut answer = self.get("documents", &[json!({ "documents": texts, "copies": false })]).await?;
        Ok(list(answer["documents"].take()))
    }

    async fn texts(&self, selection: &Option<String>) -> Outcome<Value, H> {
        self.call.own::<NoOptions>()?;
        let mut texts = self.documents(selection).await?;
        for document in &mut texts {
            let response = self.send(get(format!("documents/{}/content", text(&document["id"])))).await?;
            document["text"] = String::from_utf8_lossy(&response.body).into();
        }
        Ok([("texts", Value::Array(texts))].into_iter().collect())
    }

    /// Every line is ended, so that the server does not split at commas.
    fn hiding(&self) -> Value {
        let options = &self.call.options;
        let without: String = options.without.iter().flat_map(|word| [word, "\n"]).collect();
        let given = |text: String| Some(text).filter(|text| !text.is_empty());
        json!({ "stop_words": given(options.stop_words.join(",")), "without": given(without) })
    }

    /// Follows the cursors, and joins the lists called `rows`.
    async fn pages(&self, path: &str, query: Vec<Value>, rows: &str, page_max: usize) -> Outcome<Value, H> {
        let (limit, mut all, mut cursor) = (self.call.options.limit()?, Vec::new(), Value::Null);
        loop {
            let page = json!({ "limit": page_max.min(limit - all.len()), "cursor": cursor });
            let mut answer = self.get(path, &[&query[..], &[page]].concat()).await?;
            all.append(&mut list(answer[rows].take()));
            cursor = answer["cursor"].take();
            if cursor.is_null() || all.len() >= limit {
                // Only a search that starts at the beginning knows the number of hits.
                if cursor.is_null() && answer.get("hits").is_some_and(Value::is_null) {
                    answer["hits"] = all.len().into();
                }
                answer[rows] = Value::Array(all);
                return Ok(answer);
            }
        }
    }

    async fn get(&self, path: &str, query: &[Value]) -> Outcome<Value, H> {
        self.json(get(with_query(path, query)?)).await
    }

    pub async fn json(&self, request: Request) -> Outcome<Value, H> {
        let response = self.send(request).await?;
        match serde_json::from_slice::<Value>(&response.body) {
            // A slow request gets its status early, and may fail later.
            Ok(answer) if answer.is_object() && answer.get("error").is_none() => Ok(answer),
            _ => Err(response.error().into()),
        }
    }

    async fn send(&self, request: Request) -> Outcome<Response, H> {
        let response = self.http.send(request).await.map_err(Failure::Host)?;
        if (200..300).contains(&response.status) { Ok(response) } else { Err(response.error().into()) }
    }
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
