//! Tracks pending requests to the node, and routes each reply to the page or an upload.

use super::tell_page;
use base::codec;
use base::limits;
use bridge::failure::request_error;
use bridge::{CallId, ToPage, fits};
use futures_channel::oneshot;
use node::RequestId;
use node::api::{ErrorCode, Reply, Request, RequestError};
use std::collections::BTreeMap;

/// Replies up to this size always fit in one message together. Replies to changes are never larger.
const SMALL_ANSWER_BYTES_MAX: usize = 2048;

pub type Answer = Result<Reply, RequestError>;

struct Waiting {
    caller: Caller,
    is_change: bool,
}

pub enum Caller {
    /// A call, and the request's index in it.
    Page(CallId, usize),
    Upload(oneshot::Sender<Answer>),
}

#[derive(Default)]
pub struct Calls {
    last: u64,
    waiting: BTreeMap<RequestId, Waiting>,
    page: BTreeMap<CallId, PageCall>,
}

/// A batch of requests, which is answered in one message.
struct PageCall {
    answers: Vec<Option<Answer>>,
    missing: usize,
}

impl Calls {
    /// Assigns ids to the page's requests, and returns those that were accepted.
    pub fn add_page(&mut self, call: CallId, requests: Vec<Request>) -> Vec<(RequestId, Request)> {
        let missing = requests.len();
        if missing == 0 {
            tell_page(&ToPage::Replies { id: call, results: Vec::new() });
        } else {
            self.page.insert(call, PageCall { answers: vec![None; missing], missing });
        }
        let places = requests.into_iter().enumerate();
        places
            .filter_map(|(place, request)| Some((self.add(&request, Caller::Page(call, place))?, request)))
            .collect()
    }

    /// Assigns an id to a request, or replies `Busy` if too many are pending.
    pub fn add(&mut self, request: &Request, caller: Caller) -> Option<RequestId> {
        if self.waiting.len() >= limits::REQUESTS_WAITING_MAX {
            let message = format!("{} requests are already pending", limits::REQUESTS_WAITING_MAX);
            self.tell(caller, Err(request_error(ErrorCode::Busy, &message, "try again in a moment")));
            return None;
        }
        self.last += 1;
        let id = RequestId(self.last);
        self.waiting.insert(id, Waiting { caller, is_change: request.is_change() });
        Some(id)
    }

    pub fn answer(&mut self, id: RequestId, answer: Answer) {
        if let Some(Waiting { caller, .. }) = self.waiting.remove(&id) {
            self.tell(caller, answer);
        }
    }

    fn tell(&mut self, caller: Caller, answer: Answer) {
        match caller {
            Caller::Upload(reply) => {
                let _upload_has_ended = reply.send(answer);
            }
            Caller::Page(id, place) => {
                let Some(call) = self.page.get_mut(&id) else { return };
                call.answers[place] = Some(answer);
                call.missing -= 1;
                if call.missing == 0 {
                    let results = std::mem::take(&mut call.answers).into_iter().flatten().collect();
                    self.page.remove(&id);
                    tell_page(&replies(id, results));
                }
            }
        }
    }

    /// Cancels a call, and returns its pending requests.
    pub fn abandon(&mut self, call: CallId) -> Vec<RequestId> {
        if self.page.remove(&call).is_none() {
            return Vec::new();
        }
        let is_its = |_: &RequestId, waiting: &mut Waiting| matches!(waiting.caller, Caller::Page(id, _) if id == call);
        self.waiting.extract_if(.., is_its).map(|(id, _)| id).collect()
    }
}

/// Builds the reply message. If it is too large, the large replies are replaced by errors.
pub fn replies(id: CallId, results: Vec<Answer>) -> ToPage {
    let mut message = ToPage::Replies { id, results };
    if !fits(&message)
        && let ToPage::Replies { results, .. } = &mut message
    {
        let is_large = |result: &&mut Answer| codec::encoded_bytes(*result) > SMALL_ANSWER_BYTES_MAX;
        for large in results.iter_mut().filter(is_large) {
            let message = "the answers are too large for one reply";
            *large = Err(request_error(ErrorCode::TooLarge, message, "ask for less at once"));
        }
    }
    message
}

/// Fails all pending requests.
impl Drop for Calls {
    fn drop(&mut self) {
        for Waiting { caller, is_change } in std::mem::take(&mut self.waiting).into_values() {
            let stopped =
                RequestError::stopped(is_change, "the node that was asked has stopped", "ask again");
            self.tell(caller, Err(stopped));
        }
    }
}
