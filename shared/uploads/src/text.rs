//! Uploads a text that arrives in pieces of any size.

use crate::{Cluster, Session, unexpected_reply};
use catalogue::identity::Doubt;
use catalogue::{Fate, Report};
use node::api::{Reply, RequestError};
use node::state_machine::{Document, Origin, TextFields};
use serde::{Deserialize, Serialize};
use words::Chunker;

/// The outcome of an upload that met no error.
pub type Uploaded = Result<Placed, Unplaced>;

/// The stored text that stands for an upload.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Placed {
    pub document: Box<Document>,
    pub fields: TextFields,
    /// The effects of its commit.
    pub report: Box<Report>,
}

/// Why a text was not stored. Neither happens to an upload without a description.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Unplaced {
    /// The upload may be a version of a stored text.
    InDoubt(Doubt),
    /// A person has deleted it from its project.
    Withdrawn,
}

impl Placed {
    /// Whether the room had this text already.
    pub fn is_unchanged(&self) -> bool {
        matches!(self.report.upload, Some((_, Fate::Unchanged)))
    }
}

/// Cuts a text into chunks at word boundaries, and counts its words and characters on the way.
pub struct TextUpload<C: Cluster> {
    pub session: Session<C>,
    chunker: Chunker,
}

impl<C: Cluster> TextUpload<C> {
    pub fn new(session: Session<C>) -> TextUpload<C> {
        TextUpload { session, chunker: Chunker::new() }
    }

    /// Appends to the text, and sends the chunks that this completes.
    pub async fn push(&mut self, piece: &[u8]) -> Result<(), RequestError> {
        self.chunker.push(piece);
        while let Some(chunk) = self.chunker.next_chunk() {
            self.session.put(chunk).await?;
        }
        Ok(())
    }

    /// Sends the end of the text. Nothing may be pushed afterwards.
    pub async fn flush(&mut self) -> Result<(), RequestError> {
        while let Some(chunk) = self.chunker.finish() {
            self.session.put(chunk).await?;
        }
        Ok(())
    }

    /// Commits the text. Once it is placed, it survives the failure of any minority of the voters.
    pub async fn finish(mut self, origin: Option<Origin>) -> Result<Uploaded, RequestError> {
        self.flush().await?;
        let origin = origin.map(|origin| origin.counted_by(&self.chunker));
        match self.session.finish(origin).await? {
            Reply::Placed { document, fields, report } => Ok(Ok(Placed { document, fields, report })),
            Reply::Document(document) => {
                Ok(Ok(Placed { document, fields: TextFields::new(), report: Box::default() }))
            }
            Reply::InDoubt(doubt) => Ok(Err(Unplaced::InDoubt(doubt))),
            Reply::Edited(report) if report.is_withdrawn => Ok(Err(Unplaced::Withdrawn)),
            _ => Err(unexpected_reply()),
        }
    }
}
