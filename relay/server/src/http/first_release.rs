//! Compatibility with programs of the first release. They send no `User-Agent`, and do not understand all of today's answers.

use super::idempotency;
use crate::api::JobView;
use axum::extract::FromRequestParts;
use axum::http::header::USER_AGENT;
use axum::http::request::Parts;
use node::state_machine::Job;
use std::convert::Infallible;
use words::Mode;

/// What a request reveals about the program that sent it.
pub struct Sender {
    /// It has no `User-Agent`, so it may be from such a program.
    pub is_nameless: bool,
    /// It is the wordraft command line, which parses the tables that it downloads.
    pub is_command: bool,
    /// It uploads a file exactly as such a program does, and expects one document for it.
    pub expects_one_text: bool,
}

impl<S: Send + Sync> FromRequestParts<S> for Sender {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Sender, Infallible> {
        let name = parts.headers.get(USER_AGENT);
        let is_nameless = name.is_none();
        let is_command = name.is_none_or(|name| name.as_bytes().starts_with(b"wordraft/"));
        let parameters = parts.uri.query().unwrap_or_default().split('&');
        let names = parameters.map(|parameter| parameter.split('=').next().unwrap_or_default());
        let expects_one_text =
            is_nameless && !parts.headers.contains_key(idempotency::HEADER) && names.eq(["name", "keep"]);
        Ok(Sender { is_nameless, is_command, expects_one_text })
    }
}

impl Sender {
    /// The job without its result. Such programs know three modes, and reject a whole list that has another one.
    pub fn view(&self, job: &Job) -> JobView {
        let view = JobView::from(job);
        let mode = if self.is_nameless && view.mode.is_words() { Mode::Unicode } else { view.mode };
        JobView { mode, ..view }
    }
}
