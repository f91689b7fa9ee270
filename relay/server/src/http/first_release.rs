//! Compatibility with earlier programs, which do not understand all of today's answers. Those of the first release send no `User-Agent`.

use crate::api::view;
use crate::api::{ClusterView, JobView};
use api::idempotency;
use axum::extract::FromRequestParts;
use axum::http::header::USER_AGENT;
use axum::http::request::Parts;
use node::api::ProblemCode;
use node::state_machine::Job;
use std::convert::Infallible;
use words::{Mode, WordOptions};

/// What a request reveals about the program that sent it.
pub struct Sender {
    /// It has no `User-Agent`, so it may be from such a program.
    pub is_nameless: bool,
    /// It is the wordraft command line, which parses the tables that it downloads.
    pub is_command: bool,
    /// It uploads a file exactly as such a program does, and expects one document for it.
    pub expects_one_text: bool,
    /// It is the command line of 0.2.0, which rejects an answer with a problem code or a word option that it does not know.
    is_second_release: bool,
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
        let is_second_release = name.is_some_and(|name| name.as_bytes().starts_with(b"wordraft/0.2."));
        Ok(Sender { is_nameless, is_command, expects_one_text, is_second_release })
    }
}

impl Sender {
    /// The job without its result. Such programs know three modes, and reject a whole list that has another one.
    pub fn view(&self, job: &Job) -> JobView {
        let view = view::job(job);
        let mode =
            if self.is_nameless && view.mode.is_words() { Mode::Unicode } else { self.mode(view.mode) };
        JobView { mode, ..view }
    }

    /// Leaves out the options that the sender does not know. A result's recipe still names them.
    pub fn mode(&self, mode: Mode) -> Mode {
        if self.is_second_release && mode.has(WordOptions::SOCIAL) {
            mode.toggled(WordOptions::SOCIAL)
        } else {
            mode
        }
    }

    /// Gives later problems the nearest code that the sender knows. Their messages stay.
    pub fn cluster(&self, mut view: ClusterView) -> ClusterView {
        for problem in view.problems.iter_mut().filter(|_| self.is_second_release) {
            problem.code = match problem.code {
                ProblemCode::CopiesMissing => ProblemCode::CatchingUp,
                ProblemCode::VotersExcluded => ProblemCode::OneServerVotes,
                ProblemCode::UnsafeSetting
                | ProblemCode::OtherSecret
                | ProblemCode::LinkRefused
                | ProblemCode::AuthorityAtRisk
                | ProblemCode::Unknown => ProblemCode::RelayAway,
                known => known,
            };
        }
        view
    }
}
