//! All texts of a room.

use crate::chosen::{AllFields, Chosen, Stored, choose_within, refusal};
use crate::seen::Seen;
use crate::tables::Tables;
use crate::{ServiceResult, request_error};
use base::ids::DocumentId;
use base::limits;
use bytes::Bytes;
use corpus::Unlimited;
use corpus::storage::Slot;
use node::api::ErrorCode;
use node::identities::Identities;
use node::state_machine::{BlockRef, Document, Origin};
use questions::Readings;
use std::collections::BTreeSet;
use std::sync::Arc;
use texts::{Kind, MARKS_TRANSCRIPTS_SINCE};

/// All texts of a room, sorted by id, with their fields and identities.
#[derive(Debug, Default)]
pub struct Catalogue {
    /// See [`node::api::Reply::TextsVersion`].
    pub version: u64,
    /// Without the tables and their rows.
    pub texts: Vec<Document>,
    pub fields: Arc<AllFields>,
    pub identities: Arc<Identities>,
    pub tables: Arc<Tables>,
    /// The texts that were read as transcripts.
    pub transcripts: BTreeSet<DocumentId>,
    pub(crate) seen: Seen,
}

impl Catalogue {
    pub fn text(&self, id: DocumentId) -> Option<&Document> {
        self.texts.binary_search_by_key(&id, |text| text.id).ok().map(|at| &self.texts[at])
    }

    /// The size of all its texts, tables and word lists, whether they count or not.
    pub fn bytes(&self) -> u64 {
        self.texts.iter().chain(self.tables.texts()).map(|text| text.bytes).sum()
    }

    /// A text, a row or a table. See [`Tables::document`].
    pub fn any_text(&self, id: DocumentId) -> Option<Document> {
        let tables = &self.tables;
        let known = self.text(id).or_else(|| Some(&tables.stored[tables.position(id)?].text));
        known.cloned().or_else(|| Some(tables.document(self.row(id)?)))
    }

    /// The row with this id, if a client may name it.
    pub(crate) fn row(&self, id: DocumentId) -> Option<Slot> {
        self.tables.rows.find(id).filter(|_| !self.hides_rows())
    }

    /// Which of these texts are transcripts. Earlier readers did not say.
    pub(crate) fn readings(&self, texts: &[Document]) -> Readings {
        let mut readings = Readings::default();
        if self.transcripts.is_empty() {
            return readings;
        }

        for text in texts {
            let is_transcript = self.transcripts.contains(&text.id);
            let is_row = self.identities.table(text.id).is_some();
            let may_lack_labels = |origin: &Origin| {
                origin.reader < MARKS_TRANSCRIPTS_SINCE || origin.kind == Kind::Subtitles.as_str()
            };
            if is_transcript || !is_row && !text.origin.as_ref().is_some_and(may_lack_labels) {
                readings.add(&text.name, is_transcript);
            }
        }
        readings
    }

    pub fn choose(&self, which: &str, stored: Stored) -> ServiceResult<Chosen> {
        choose_within(self, which, stored, &Unlimited)
    }

    /// Finds a list of lemmas or frequencies by its id or name.
    pub fn word_list(&self, which: &str) -> ServiceResult<StoredList> {
        let Chosen { texts: mut found, rows, .. } = self.choose(which, Stored::Once)?;
        if found.len() != 1 || rows.contains(&true) || which.trim().is_empty() {
            return Err(refusal(ErrorCode::BadRequest, "a list must be exactly one stored text".to_owned()));
        }

        let list = StoredList(found.remove(0));
        if list.0.bytes > limits::WORD_LIST_BYTES_MAX {
            let message = format!("{} is larger than {} MiB", list.name(), limits::WORD_LIST_BYTES_MAX >> 20);
            return Err(request_error(
                ErrorCode::TooLarge,
                message,
                "leave out its rarest words, or ask about the files without a cluster",
            ));
        }
        Ok(list)
    }
}

/// A list that exists, and is not too large.
pub struct StoredList(Document);

impl StoredList {
    pub fn name(&self) -> &str {
        self.0.word_list().unwrap_or(&self.0.name)
    }

    pub fn document(&self) -> &Document {
        &self.0
    }

    pub fn read(&self, read_block: impl Fn(BlockRef) -> ServiceResult<Bytes>) -> ServiceResult<String> {
        let mut content = Vec::with_capacity(self.0.bytes as usize);
        for block in &self.0.blocks {
            content.extend_from_slice(&read_block(*block)?);
        }
        Ok(String::from_utf8_lossy(&content).into_owned())
    }
}
