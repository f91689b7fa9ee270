//! Submits counts, and follows them to their end.

use super::{Client, Request, Transport};
use crate::{Error, JobView, ProgressView, StateView, Submission, Submitted, WordRules, code, idempotency};
use base::ids::JobId;
use http::Method;
use words::Mode;

pub enum JobEvent {
    Progress(ProgressView),
    Job(Box<JobView>),
}

impl<T: Transport> Client<T> {
    /// The word rules that were `asked` for, or else those of the room.
    pub async fn word_rules(&self, asked: Option<Mode>) -> Result<Mode, Error> {
        match asked {
            Some(mode) => Ok(mode),
            None => Ok(self.fetch::<WordRules>(Request::get("word-rules")).await?.mode),
        }
    }

    pub async fn submit(&self, submission: &Submission) -> Result<JobId, Error> {
        let request = Request::new(Method::POST, "jobs")
            .header(idempotency::HEADER, &self.unique_name())
            .json(submission);
        let Submitted { id } = self.fetch(request).await?;
        Ok(id)
    }

    /// Calls `notify` for each event of a job, and returns the job when it is done, cancelled or failed.
    pub async fn until_ended<E: From<Error>>(
        &self,
        job: JobId,
        mut notify: impl FnMut(&JobEvent) -> Result<(), E>,
    ) -> Result<JobView, E> {
        let mut events = self.events(Request::get(format!("jobs/{job}/events")), true);
        loop {
            let event = events.next().await.map_err(|error| match error.is_temporary() {
                true => error.with_hint(format!(
                    "the count may still be running: see `wordraft jobs show {job}` later"
                )),
                false => error,
            })?;
            let update = match event.name.as_str() {
                "progress" => JobEvent::Progress(event.parse()?),
                "job" => JobEvent::Job(event.parse()?),
                _ => continue,
            };
            notify(&update)?;
            if let JobEvent::Job(view) = update
                && view.state != StateView::Running
            {
                return Ok(*view);
            }
        }
    }
}

/// Turns a cancelled or failed job into an error.
pub fn check_done(view: JobView) -> Result<JobView, Error> {
    let message = match view.state {
        StateView::Done | StateView::Running => return Ok(view),
        StateView::Cancelled => format!("job {} was cancelled", view.id),
        StateView::Failed => format!("job {} failed: {}", view.id, view.reason.unwrap_or_default()),
    };
    Err(Error::new(code::CONFLICT, message, ""))
}
