//! Searches the table of a result.

use super::table::StoredTable;
use super::{Hidden, ServiceResult};
use crate::driver::NodeHandle;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{DeletedResult, Deletion, Job, JobResult, JobState};
use serde::Deserialize;
use std::fmt;
use std::ops::ControlFlow;
use std::str::FromStr;
use utoipa::ToSchema;
use words::{Entry, Top};

/// By count, highest first, then by word; or by word in byte order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Order {
    #[default]
    Count,
    Word,
}

/// A word's place in both orders: offsets in a table follow the order of words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    pub count: u64,
    offset: u64,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.count, self.offset)
    }
}

impl FromStr for Place {
    type Err = RequestError;

    fn from_str(text: &str) -> ServiceResult<Place> {
        let place = text.split_once('-').and_then(|(count, offset)| {
            Some(Place { count: count.parse().ok()?, offset: offset.parse().ok()? })
        });
        place.ok_or_else(|| RequestError {
            code: ErrorCode::BadRequest,
            message: "the cursor is none that was given out".to_owned(),
            hint: "use the cursor of the page before".to_owned(),
        })
    }
}

/// Which words, and in which order.
#[derive(Clone, Debug)]
pub struct Selection {
    pub prefix: Vec<u8>,
    /// How often a word has to come at least.
    pub min: u64,
    pub order: Order,
    pub after: Option<Place>,
    /// Only words that come exactly so often. They have the same place in both orders, so a page of them is found without reading all.
    pub only: Option<u64>,
    pub hidden: Hidden,
}

impl Selection {
    /// Whether a word is still to come in this order.
    fn takes(&self, entry: &Entry<'_>) -> bool {
        entry.word.starts_with(&self.prefix)
            && entry.count >= self.min
            && self.only.is_none_or(|count| entry.count == count)
            && self.after.is_none_or(|after| match self.order {
                Order::Word => entry.offset > after.offset,
                Order::Count => (after.count, entry.offset) > (entry.count, after.offset),
            })
            && !self.hidden.hides(entry.word)
    }

    /// Whether no later word of the table can be one.
    fn is_past(&self, entry: &Entry<'_>) -> bool {
        !entry.word.starts_with(&self.prefix) && entry.word > self.prefix.as_slice()
    }
}

pub struct Found {
    pub word: Vec<u8>,
    pub place: Place,
}

impl Found {
    fn of(entry: &Entry<'_>) -> Found {
        Found { word: entry.word.to_vec(), place: Place { count: entry.count, offset: entry.offset } }
    }
}

impl NodeHandle {
    /// The same, and the place behind which there are more.
    pub async fn find_page(
        &self,
        result: &JobResult,
        selection: &Selection,
        limit: u64,
    ) -> ServiceResult<(Vec<Found>, Option<Place>)> {
        // One more than the page holds tells whether there is another.
        let mut found = self.find_words(result, selection, limit as usize + 1).await?;
        let has_more = found.len() as u64 > limit;
        found.truncate(limit as usize);
        let last = found.last().filter(|_| has_more).map(|last| last.place);
        Ok((found, last))
    }

    /// The first `limit` words of a selection.
    pub async fn find_words(
        &self,
        result: &JobResult,
        selection: &Selection,
        limit: usize,
    ) -> ServiceResult<Vec<Found>> {
        let table = StoredTable::new(self, result);
        let order = if selection.only.is_some() { Order::Word } else { selection.order };
        match order {
            Order::Word => {
                let mut found = Vec::new();
                let offset = selection.after.map_or(0, |after| after.offset);
                table
                    .for_each_from(&selection.prefix, offset, |entry| {
                        if selection.takes(&entry) {
                            found.push(Found::of(&entry));
                        }
                        stop_if(found.len() >= limit || selection.is_past(&entry))
                    })
                    .await?;
                Ok(found)
            }
            Order::Count => {
                let mut top = Top::new(limit);
                table
                    .for_each_from(&selection.prefix, 0, |entry| {
                        if selection.takes(&entry) {
                            top.offer(entry.count, || Found::of(&entry));
                        }
                        stop_if(selection.is_past(&entry))
                    })
                    .await?;
                Ok(top.finish())
            }
        }
    }
}

fn stop_if(enough: bool) -> ControlFlow<()> {
    if enough { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

pub fn deleted_result(deleted: &DeletedResult) -> RequestError {
    let (why, hint) = match deleted.why {
        Deletion::WithText(_) => ("with one of its texts", "add the text again, and count it"),
        Deletion::ForSpace => ("because members needed the space", "count the documents again"),
    };
    let message = format!("the result was deleted {why}");
    RequestError { code: ErrorCode::NotFound, message, hint: hint.to_owned() }
}

/// What a job came to, if it has ended with a result.
pub fn result_of(job: &Job) -> ServiceResult<&JobResult> {
    let (code, message, hint) = match &job.state {
        JobState::Done(result) => return Ok(result),
        JobState::Running => {
            (ErrorCode::Conflict, "the job is still running", "GET jobs/ID/events tells when it is done")
        }
        JobState::Failed { .. } | JobState::Cancelled { .. } => {
            (ErrorCode::NotFound, "the job ended without a result", "count the documents again")
        }
        JobState::Deleted(deleted) => return Err(deleted_result(deleted)),
    };
    Err(RequestError { code, message: message.to_owned(), hint: hint.to_owned() })
}
