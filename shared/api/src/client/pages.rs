//! Follows the cursors of long answers.

use super::{Client, Request, Transport};
use crate::{Error, WordList};
use base::ids::JobId;
use base::limits;
use futures_util::{Stream, stream};
use questions::{Answer as _, Question};
use serde::Serialize;

impl<T: Transport> Client<T> {
    /// The pages of a question's answer until they have `limit` rows, each with a row count to show as progress. There is at least one.
    pub fn pages<Q: Question>(
        &self,
        request: Request,
        limit: u64,
    ) -> impl Stream<Item = Result<(u64, Q::Answer), Error>> {
        stream::try_unfold(Some((0, None::<String>)), move |next| {
            let request = request.clone();
            async move {
                let Some((before, cursor)) = next else { return Ok(None) };
                let rows = Q::PAGING.map(|paging| paging.page_max.min(limit - before));
                let page: Q::Answer =
                    self.fetch(request.query(&[("limit", rows)]).query(&[("cursor", cursor)])).await?;
                let next =
                    page.next_page().map(|(rows, cursor)| (before + rows as u64, Some(cursor.to_owned())));
                let rows = next.as_ref().map_or(before, |(rows, _)| *rows);
                Ok(Some(((rows, page), next.filter(|(rows, _)| *rows < limit))))
            }
        })
    }

    /// The first `limit` words of a count.
    pub async fn words(
        &self,
        job: JobId,
        parameters: &(impl Serialize + ?Sized),
        limit: u64,
    ) -> Result<WordList, Error> {
        let request = Request::get(format!("jobs/{job}/words")).query(parameters);
        let mut found = WordList { words: Vec::new(), cursor: None };
        while let left @ 1.. = limit.saturating_sub(found.words.len() as u64) {
            let page = request.clone().query(&[("limit", left.min(limits::WORDS_PAGE_MAX))]);
            let WordList { words, cursor } =
                self.fetch(page.query(&[("cursor", found.cursor.take())])).await?;
            found.words.extend(words);
            found.cursor = cursor;
            if found.cursor.is_none() {
                break;
            }
        }
        Ok(found)
    }
}
