//! Has a cluster answer an [`Ask`], and follows the cursors of long answers.

use super::{Client, Request, Transport};
use crate::{Error, WordList};
use base::ids::{Hash, JobId};
use base::limits;
use futures_util::{Stream, stream};
use questions::counting::CountPage;
use questions::keywords::{Compare, Compared};
use questions::{
    Analysis, Answer as _, Answered, Ask, Common, Counting, Listing, Question, Signature, Subject,
};
use words::{CountReport, ReportWord};

/// The sides of a comparison of stored texts.
pub struct Sides<'a> {
    pub target: &'a str,
    /// Without this or a list, it is all other texts.
    pub reference: Option<&'a str>,
    /// The name and the content of a frequency list.
    pub reference_list: Option<(&'a str, &'a str)>,
}

/// Where the next page begins.
#[derive(Default)]
struct Progress {
    rows: u64,
    cursor: Option<String>,
}

impl Request {
    /// A request with those of the shared options that its route takes.
    pub fn asking(path: &str, route: Signature, common: &Common, analysis: &Analysis) -> Request {
        let encode = |common: &Common| Request::get("").query(common);
        let given = encode(common).query(analysis);
        let defaults = encode(&Common::default());

        let mut request = Request::get(path);
        for pair in given.path.split(['?', '&']) {
            let Some((name, _)) = pair.split_once('=') else { continue };
            // The length of a path is limited, so defaults are left out.
            let is_default = defaults.path.split(['?', '&']).any(|default| default == pair);
            if !is_default && (route.takes(name) || route.analysis.contains(&name)) {
                request = request.encoded_query(pair);
            }
        }
        request
    }

    /// Adds the parameters of a comparison. The reference is a selection, a stored list, or else all other texts.
    pub fn sides(self, target: &str, reference: Option<&str>, list: Option<&str>, top: usize) -> Request {
        self.parameter("a", Some(target))
            .parameter("b", reference)
            .parameter("reference_list", list)
            .parameter("top", Some(&top.to_string()))
    }

    /// Asks for one page of an answer.
    pub fn page(self, limit: Option<u64>, cursor: Option<&str>) -> Request {
        self.parameter("limit", limit.map(|limit| limit.to_string()).as_deref()).parameter("cursor", cursor)
    }
}

impl<T: Transport> Client<T> {
    /// The first page of the answer, and those that follow up to the limit.
    pub async fn answer<Q: Question>(
        &self,
        ask: &Ask<Q>,
    ) -> Result<(Answered<Q::Answer>, impl Stream<Item = Result<Answered<Q::Answer>, Error>>), Error> {
        let request = self.with_options(Q::NAME, ask, Q::SIGNATURE).await?.query(&ask.analysed.question);
        let limit = ask.limit.unwrap_or(u64::MAX);
        let has_pages = Q::PAGING.is_some_and(|paging| paging.cursor.is_some() && limit > paging.page);
        let request = request.parameter("snapshot", has_pages.then(|| self.unique_name()).as_deref());
        let (mut first, next) = self.page::<Q>(request.clone(), limit, Progress::default()).await?;

        if let Some(paging) = Q::PAGING
            && paging.cursor.is_none()
            && limit > paging.page_max
            && first.sheet().rows.len() as u64 == paging.page_max
        {
            first
                .warnings
                .push(format!("a cluster lists only the first {} {}", paging.page_max, paging.rows));
        }

        let more = stream::try_unfold(next, move |next| {
            let request = request.clone();
            async move {
                let Some(progress) = next else { return Ok(None) };
                self.page::<Q>(request, limit, progress).await.map(Some)
            }
        });
        Ok((first, more))
    }

    async fn page<Q: Question>(
        &self,
        request: Request,
        limit: u64,
        progress: Progress,
    ) -> Result<(Answered<Q::Answer>, Option<Progress>), Error> {
        let wanted = Q::PAGING.map(|paging| paging.page_max.min(limit - progress.rows));
        let request = request.page(wanted, progress.cursor.as_deref());
        let page: Answered<Q::Answer> = self.fetch(request).await?;

        let next = page.next_page().map(|(rows, cursor)| Progress {
            rows: progress.rows + rows as u64,
            cursor: Some(cursor.to_owned()),
        });
        Ok((page, next.filter(|next| next.rows < limit)))
    }

    /// Counts stored texts. Returns the report with the first rows, and the rows that follow up to the limit.
    ///
    /// The count runs as the `job` with that id, in which `verify` members count each part.
    pub async fn count_stored(
        &self,
        ask: &Ask<Counting>,
        job: JobId,
        verify: u8,
    ) -> Result<(Answered<CountReport>, impl Stream<Item = Result<Vec<ReportWord>, Error>>), Error> {
        // Only a cluster that has answered once is waited for. Another attempt has the same id, so it follows the same job.
        self.word_rules(None).await?;

        let request =
            self.with_options("count", ask, Counting::SIGNATURE).await?.query(&ask.analysed.question);
        let limit = ask.limit.unwrap_or(u64::MAX);
        let snapshot = (limit > limits::CSV_BATCH_WORDS as u64).then(|| self.unique_name());
        let request = request
            .query(&[("job", job)])
            .query(&[("verify", verify)])
            .parameter("snapshot", snapshot.as_deref());

        let page = async move |request: Request, progress: Progress| {
            let top = (limit - progress.rows).min(limits::CSV_BATCH_WORDS as u64);
            let request = request.query(&[("top", top)]).parameter("cursor", progress.cursor.as_deref());
            let fetch = async || self.fetch(request.clone()).await;
            let Answered::<CountPage> { answer, warnings, .. } = self.retry(true, &|_| {}, fetch).await?;

            let next =
                Progress { rows: progress.rows + answer.report.top.len() as u64, cursor: answer.cursor };
            let next = Some(next).filter(|next| next.cursor.is_some() && next.rows < limit);
            Ok::<_, Error>((Answered::plain(answer.report, warnings), next))
        };
        let (first, next) = page(request.clone(), Progress::default()).await?;

        let more = stream::try_unfold(next, move |next| {
            let request = request.clone();
            async move {
                let Some(progress) = next else { return Ok(None) };
                page(request, progress).await.map(|(page, next)| Some((page.answer.top, next)))
            }
        });
        Ok((first, more))
    }

    /// An id for [`Client::count_stored`].
    pub fn new_job_id(&self) -> JobId {
        let hash = Hash::of(self.unique_name().as_bytes());
        JobId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    pub async fn compare(&self, ask: &Ask<Compare>, sides: Sides<'_>) -> Result<Answered<Compared>, Error> {
        let request =
            self.with_options("compare", ask, Compare::SIGNATURE).await?.query(&ask.analysed.question);
        let list = match sides.reference_list {
            Some((name, list)) => Some(self.store_list(name, list).await?),
            None => None,
        };
        let request = request.sides(sides.target, sides.reference, list.as_deref(), ask.top());
        self.fetch(request).await
    }

    /// The request for the words of a finished count that occur at least `min` times.
    pub async fn listing<Q>(&self, job: JobId, ask: &Ask<Q>, min: u64) -> Result<Request, Error> {
        let request = self.with_options(&format!("jobs/{job}/words"), ask, Listing::SIGNATURE).await?;
        Ok(if min > 1 { request.query(&[("min", min)]) } else { request })
    }

    /// Like [`Request::asking`], but stores a list of lemmas first.
    async fn with_options<Q>(&self, path: &str, ask: &Ask<Q>, route: Signature) -> Result<Request, Error> {
        let mut analysis = ask.analysed.analysis.clone();
        if let Some(list) = &analysis.lemma_list {
            analysis.lemmas = Some(self.store_list("lemmas", list).await?);
        }
        Ok(Request::asking(path, route, &ask.common, &analysis))
    }

    /// The first `limit` words of a [listing](Client::listing).
    pub async fn words(&self, request: &Request, limit: u64) -> Result<WordList, Error> {
        let mut found = WordList { words: Vec::new(), cursor: None };
        while let left @ 1.. = limit.saturating_sub(found.words.len() as u64) {
            let page = request.clone().page(Some(left.min(limits::WORDS_PAGE_MAX)), found.cursor.as_deref());
            let WordList { words, cursor } = self.fetch(page).await?;
            found.words.extend(words);
            found.cursor = cursor;
            if found.cursor.is_none() {
                break;
            }
        }
        Ok(found)
    }
}
