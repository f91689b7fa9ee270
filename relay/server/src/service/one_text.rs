//! Stores a file as one document, for programs that expect exactly one.

use super::files::{PIECES_WAITING, Source, document_name, feed};
use crate::driver::NodeHandle;
use crate::intake::{self, Options, ReadEvent, Refusal};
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
    pub async fn store_as_one_text<E: From<RequestError> + From<Refusal>>(
        &self,
        name: String,
        retention: Retention,
        file: impl Stream<Item = Result<Bytes, E>>,
    ) -> Result<Document, E> {
        let _reader = self.take_reader()?;
        let (pieces, source) = mpsc::channel(PIECES_WAITING);
        let mut told = intake::read(name.clone(), Source::new(source), Options::default());
        let store = async {
            let first = told.recv().await;
            let (name, first) = match first {
                Some(ReadEvent::Failed(why)) if !matches!(why, Refusal::Io(_)) => {
                    (document_name(format!("{name} (not counted: {why})")), None)
                }
                first => (name, first),
            };
            let rest = futures_util::stream::poll_fn(|context| told.poll_recv(context));
            let told = futures_util::stream::iter(first).chain(rest);
            self.store_document(name, retention, None, joined(told)).await
        };
        tokio::select! {
            stored = store => stored,
            Err(broken) = feed(file, pieces) => Err(broken),
        }
    }
}

fn joined<E: From<Refusal>>(told: impl Stream<Item = ReadEvent>) -> impl Stream<Item = Result<Bytes, E>> {
    let mut is_first = true;
    told.filter_map(move |told| {
        let piece = match told {
            ReadEvent::Begin { .. } if std::mem::take(&mut is_first) => None,
            ReadEvent::Begin { .. } => Some(Ok(BETWEEN)),
            ReadEvent::Text(piece) => Some(Ok(piece)),
            // Files without text have no words.
            ReadEvent::End(_) | ReadEvent::Refused { .. } => None,
            ReadEvent::Failed(why) => Some(Err(why.into())),
        };
        std::future::ready(piece)
    })
}
