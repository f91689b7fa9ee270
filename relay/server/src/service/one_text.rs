//! Stores a file as one document, for programs that expect exactly one.

use super::files::{PIECES_WAITING, document_name, feed};
use crate::driver::NodeHandle;
use crate::intake::{self, Cause, Event, Task, Unreadable};
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use node::api::RequestError;
use node::state_machine::{Document, Retention};
use tokio::sync::mpsc;

/// Separates the texts of an archive, so that their words stay apart.
const BETWEEN: Bytes = Bytes::from_static(b"\n");

impl NodeHandle {
    /// Stores all texts of a file as one document. A file without text, such as a picture, becomes an empty document whose name says
    /// why: such a program shows nothing else about it, and would stop at an error.
    pub async fn store_as_one_text<E: From<RequestError> + From<Unreadable>>(
        &self,
        name: String,
        retention: Retention,
        file: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<Document, E> {
        let _reader = self.take_reader()?;
        let (pieces, source) = mpsc::channel(PIECES_WAITING);
        let mut events = intake::extract(name.clone(), source, Task::default());
        let store = async {
            let first = events.recv().await;
            let (name, first) = match first {
                Some(Event::Failed(why)) if matches!(why.cause, Cause::Content | Cause::Limit) => {
                    (document_name(format!("{name} (not counted: {why})")), None)
                }
                first => (name, first),
            };
            let rest = futures_util::stream::poll_fn(|context| events.poll_recv(context));
            let events = futures_util::stream::iter(first).chain(rest);
            self.store_document(name, retention, None, joined(events)).await
        };
        tokio::select! {
            stored = store => stored,
            Err(broken) = feed(file, pieces) => Err(broken),
        }
    }
}

fn joined<E: From<Unreadable>>(events: impl Stream<Item = Event>) -> impl Stream<Item = Result<Bytes, E>> {
    let mut is_first = true;
    events.filter_map(move |event| {
        let piece = match event {
            Event::Begin { .. } if std::mem::take(&mut is_first) => None,
            Event::Begin { .. } => Some(Ok(BETWEEN)),
            Event::Text(piece) => Some(Ok(piece)),
            // Files without text have no words.
            Event::End(_) | Event::Refused { .. } | Event::Preview(_) | Event::Rows(_) => None,
            Event::Failed(why) => Some(Err(why.into())),
        };
        std::future::ready(piece)
    })
}
