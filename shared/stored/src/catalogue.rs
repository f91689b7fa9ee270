//! All texts of a room, and those that a question is about.

use crate::chosen::{AllFields, Checkpoint, Chosen, Stored, choose_within, refusal};
use crate::seen::Seen;
use crate::sides::is_count_of;
use crate::tables::Tables;
use crate::{ServiceResult, request_error, result_of};
use base::ids::{DocumentId, Hash, JobId};
use base::limits;
use bytes::Bytes;
use node::api::ErrorCode;
use node::authorship;
use node::identities::Identities;
use node::state_machine::{BlockRef, Document, Job, JobKind, Origin};
use questions::Readings;
use questions::row_groups::Slot;
use search::collation::name_key;
use std::collections::BTreeSet;
use std::sync::Arc;
use texts::{Kind, MARKS_TRANSCRIPTS_SINCE};
use words::Mode;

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
        choose_within(self, which, stored, &|| Ok(()))
    }

    /// The texts of a question. `job` is the one that `which` names, if any: it stands for its texts, whose ids might not fit into a URL.
    pub fn select(
        &self,
        which: &str,
        job: Option<&Job>,
        mode: Mode,
        checkpoint: Checkpoint<'_>,
    ) -> ServiceResult<Selected> {
        let of_job =
            job.map(|job| job.documents.iter().map(ToString::to_string).collect::<Vec<_>>().join(","));
        let which = of_job.as_deref().unwrap_or(which);
        Ok(self.selected(choose_within(self, which, Stored::Once, checkpoint)?, mode))
    }

    pub fn selected(&self, Chosen { texts, rows, unreadable, warnings, .. }: Chosen, mode: Mode) -> Selected {
        Selected {
            documents: texts,
            fields: self.fields.clone(),
            identities: self.identities.clone(),
            tables: self.tables.clone(),
            rows,
            unreadable,
            warnings,
            listed_max: if self.hides_rows() { 0 } else { limits::DOCUMENTS_MAX },
            ..Selected::of(Vec::new(), mode)
        }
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

/// The texts and word rules of a question.
#[derive(Clone)]
pub struct Selected {
    pub mode: Mode,
    /// Without the rows of tables.
    pub documents: Vec<Document>,
    pub tables: Arc<Tables>,
    /// As in [`Chosen`].
    pub rows: Vec<bool>,
    pub unreadable: Vec<Document>,
    /// In an answer about more texts than this, tables stand for their rows.
    pub listed_max: usize,
    /// The fields and the identities are those of all texts in the room.
    pub fields: Arc<AllFields>,
    pub identities: Arc<Identities>,
    /// Their count, if the question needs one.
    pub job: Option<Arc<Job>>,
    /// What was left out.
    pub warnings: Vec<String>,
}

impl Selected {
    /// These texts, without their fields.
    pub fn of(documents: Vec<Document>, mode: Mode) -> Selected {
        Selected {
            mode,
            documents,
            tables: Arc::default(),
            rows: Vec::new(),
            unreadable: Vec::new(),
            listed_max: limits::DOCUMENTS_MAX,
            fields: Arc::default(),
            identities: Arc::default(),
            job: None,
            warnings: Vec::new(),
        }
    }

    /// A question about rows needs no job, and uses none.
    pub fn has_rows(&self) -> bool {
        self.rows.contains(&true)
    }

    /// The groups that have selected rows.
    pub fn groups(&self) -> impl Iterator<Item = usize> {
        let list = &self.tables.rows;
        (0..list.groups())
            .filter(|group| self.rows.get(list.slots_of(*group)).is_some_and(|rows| rows.contains(&true)))
    }

    /// Fails if a table that may be meant cannot be read.
    pub fn check_tables(&self) -> ServiceResult<()> {
        let Some(table) = self.unreadable.first() else { return Ok(()) };
        let message = format!("parts of the table {} are on no connected member", table.name);
        Err(request_error(
            ErrorCode::NotFound,
            message,
            "start the members that have them, or select other texts by name",
        ))
    }

    /// What a cursor of their word list names in place of a job.
    pub fn key(&self) -> JobId {
        let mut parts = format!("{:?}", self.mode).into_bytes();
        for text in &self.documents {
            // The text that stands for several keeps its id when they change.
            parts.extend(text.id.as_bytes());
            parts.extend(text.blocks.iter().flat_map(|block| *block.hash.as_bytes()));
        }
        parts.extend(self.tables.rows.digest(&|slot| self.rows[slot]).as_bytes());
        let hash = Hash::of(&parts);
        JobId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    /// The newest finished count of exactly these texts.
    pub fn newest_count<'a>(&self, jobs: &'a [Job]) -> Option<&'a Job> {
        if self.has_rows() {
            return None;
        }
        let counts = jobs.iter().filter(|job| is_count_of(job, &self.documents, (self.mode, JobKind::Words)));
        counts.filter(|job| result_of(job).is_ok()).max_by_key(|job| (job.submitted_at, job.id))
    }

    /// Replaces names by [`authorship::labels`], and sorts the texts by those. Returns the fingerprint that they had before.
    pub fn label(&mut self) -> String {
        let mut fingerprint = node::fingerprint(&mut self.documents.iter(), &self.fields);
        if self.has_rows() {
            let both = format!("{fingerprint} {}", self.tables.rows.fingerprint(&self.rows));
            fingerprint = Hash::of(both.as_bytes()).to_string()[..fingerprint.len()].to_owned();
        }
        let labels = authorship::labels(self.documents.iter(), &self.fields, &self.identities);
        if !labels.is_empty() {
            for text in &mut self.documents {
                labels.get(&text.id).inspect(|label| text.name.clone_from(label));
            }
            self.documents.sort_by_cached_key(|text| name_key(&text.name));
        }
        fingerprint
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
