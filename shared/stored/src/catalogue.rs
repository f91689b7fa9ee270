//! All texts of a room, and those that a question is about.

use crate::chosen::{AllFields, Checkpoint, Chosen, Stored, choose_within, refusal};
use crate::sides::is_count_of;
use crate::{ServiceResult, request_error, result_of};
use base::ids::DocumentId;
use base::limits;
use bytes::Bytes;
use node::api::ErrorCode;
use node::authorship;
use node::sources::Sources;
use node::state_machine::{BlockRef, Document, Job, JobKind};
use search::collation::name_key;
use std::sync::Arc;
use words::Mode;

/// All texts of a room, sorted by id, and their fields.
#[derive(Debug, Default)]
pub struct Catalogue {
    /// See [`node::api::Reply::TextsVersion`].
    pub version: u64,
    pub texts: Vec<Document>,
    pub fields: Arc<AllFields>,
}

impl Catalogue {
    pub fn sources(&self) -> Sources<'_> {
        Sources::new(&self.texts, &self.fields)
    }

    pub fn text(&self, id: DocumentId) -> Option<&Document> {
        self.texts.binary_search_by_key(&id, |text| text.id).ok().map(|at| &self.texts[at])
    }

    pub fn choose(&self, which: &str, stored: Stored) -> ServiceResult<Chosen> {
        choose_within(&self.texts, &self.fields, which, stored, &|| Ok(()))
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
        let Chosen { texts, warnings } =
            choose_within(&self.texts, &self.fields, which, Stored::Once, checkpoint)?;
        Ok(Selected { mode, documents: texts, fields: self.fields.clone(), job: None, warnings })
    }

    /// Finds a list of lemmas or frequencies by its id or name.
    pub fn word_list(&self, which: &str) -> ServiceResult<StoredList> {
        let mut found = self.choose(which, Stored::Once)?.texts;
        if found.len() != 1 || which.trim().is_empty() {
            return Err(refusal(ErrorCode::BadRequest, "a list must be exactly one stored text".to_owned()));
        }

        let list = StoredList(found.remove(0));
        if list.0.bytes > limits::WORD_LIST_BYTES_MAX {
            let message = format!("{} is larger than {} MiB", list.name(), limits::WORD_LIST_BYTES_MAX >> 20);
            return Err(request_error(
                ErrorCode::TooLarge,
                message,
                "leave out its rarest words, or use --local",
            ));
        }
        Ok(list)
    }
}

/// The texts and word rules of a question.
pub struct Selected {
    pub mode: Mode,
    pub documents: Vec<Document>,
    /// Of all texts in the room.
    pub fields: Arc<AllFields>,
    /// Their count, if the question needs one.
    pub job: Option<Arc<Job>>,
    /// What was left out.
    pub warnings: Vec<String>,
}

impl Selected {
    /// The newest finished count of exactly these texts.
    pub fn newest_count<'a>(&self, jobs: &'a [Job]) -> Option<&'a Job> {
        let counts = jobs.iter().filter(|job| is_count_of(job, &self.documents, (self.mode, JobKind::Words)));
        counts.filter(|job| result_of(job).is_ok()).max_by_key(|job| (job.submitted_at, job.id))
    }

    /// Replaces names by [`authorship::labels`], and sorts the texts by those. Returns the fingerprint that they had before.
    pub fn label(&mut self) -> String {
        let fingerprint = node::internal::fingerprint(&mut self.documents.iter(), &self.fields);
        let labels = authorship::labels(self.documents.iter(), &self.fields);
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
