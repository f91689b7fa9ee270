//! The texts that a question is about. They are those of one state of the room, however long the question takes.

use crate::chosen::{AllFields, Chosen, Stored, choose_within};
use crate::counts::Progress;
use crate::source::{Source, StoredCorpus};
use crate::tables::Tables;
use crate::{Catalogue, ServiceResult, refused, request_error, result_of};
use base::ids::{Hash, JobId};
use corpus::Budget;
use corpus::selection::Selection;
use corpus::storage::Item;
use node::api::{ErrorCode, RequestError};
use node::authorship;
use node::identities::Identities;
use node::state_machine::{BlockRef, Document, Job};
use questions::{Common, nothing_mentions};
use search::collation::name_key;
use std::sync::Arc;
use words::Mode;

/// Which texts a request is about, and what their unit is.
#[derive(Clone, Debug, PartialEq)]
pub struct Wanted {
    /// A selection, or the id of a job, which stands for its texts. Their ids might not fit into a URL.
    pub which: String,
    /// See [`Common::mentioning`].
    pub mentioning: Option<String>,
    pub mode: Mode,
    /// The number of words in a phrase.
    pub length: u8,
    /// Whether the texts are named by their [labels](authorship::labels).
    pub labels: bool,
}

impl Wanted {
    pub fn new(common: &Common, length: u8) -> Wanted {
        Wanted {
            which: common.documents.as_ref().map_or("", Selection::as_str).to_owned(),
            mentioning: common.mentioning.clone(),
            mode: common.word_rules(),
            length,
            labels: false,
        }
    }
}

/// The texts and word rules of a question.
#[derive(Clone)]
pub struct Selected {
    pub mode: Mode,
    pub length: u8,
    /// Without the rows of tables.
    pub documents: Vec<Document>,
    pub tables: Arc<Tables>,
    /// As in [`Chosen`].
    pub rows: Vec<bool>,
    pub unreadable: Vec<Document>,
    /// The fields and the identities are those of all texts in the room.
    pub fields: Arc<AllFields>,
    pub identities: Arc<Identities>,
    /// Who makes their word list.
    pub count: Progress,
    /// What was left out.
    pub warnings: Vec<String>,
    /// Set once they have their labels.
    pub fingerprint: Option<String>,
    /// See [`Catalogue::version`].
    pub version: u64,
    /// Whether the question may count them itself if it loses the result of their job. A later page or a verified count may not.
    pub(crate) may_count_again: bool,
    /// See [`Catalogue::hides_rows`].
    pub(crate) hides_rows: bool,
    pub(crate) pending: Pending,
}

/// The steps of a selection that wait until the texts can be read. See [`Selected::refine`].
#[derive(Clone, Default)]
pub(crate) struct Pending {
    pub search: Option<String>,
    /// Whether the texts without a hit stay, and not those with one.
    pub keeps_others: bool,
    labels: bool,
    /// The key that an earlier page has given them.
    key: Option<JobId>,
}

/// Finds a job that the client sees.
pub type FindJob<'a> = &'a dyn Fn(JobId) -> ServiceResult<Option<Job>>;

impl Catalogue {
    /// The texts of a question. `continued` is the key in the cursor of a later page.
    pub fn select(
        &self,
        wanted: &Wanted,
        continued: Option<JobId>,
        find_job: FindJob<'_>,
        budget: &dyn Budget,
    ) -> ServiceResult<Selected> {
        let job = continued.map(find_job).transpose()?.flatten().map(Arc::new);
        if let Some(job) = &job {
            result_of(job)?;
            if job.documents.iter().all(|id| self.tables.position(*id).is_none()) {
                return self.counted_by(job);
            }
        }

        let named = wanted.which.trim().parse().ok().map(find_job).transpose()?.flatten();
        let chosen = match named {
            Some(job) => choose_within(self, &ids_of(&job)?, Stored::Once, budget),
            None => choose_within(self, &wanted.which, Stored::Once, budget),
        };
        let chosen =
            chosen.map_err(|error| if continued.is_some() { changed_since(error) } else { error })?;

        let mut texts = Selected { length: wanted.length, ..self.selected(chosen, wanted.mode) };
        texts.pending =
            Pending { search: wanted.mentioning.clone(), labels: wanted.labels, ..Pending::default() };
        // A position in a word list holds only for the list that it was taken from.
        if let Some(job) = job {
            texts.count = Progress::Done(job);
        } else if continued.is_some() {
            texts.count = Progress::Here;
            texts.pending.key = continued;
        }
        texts.check_tables().map(|()| texts)
    }

    /// The single texts of a finished count.
    fn counted_by(&self, job: &Arc<Job>) -> ServiceResult<Selected> {
        let mut texts = Selected::of_job(job.clone());
        // The count of a single text says all about it, and outlives it.
        if job.documents.len() > 1 {
            let documents: Option<_> = job.documents.iter().map(|id| self.text(*id).cloned()).collect();
            texts.documents = documents.ok_or_else(changed)?;
        }
        Ok(texts)
    }

    pub fn selected(&self, Chosen { texts, rows, unreadable, warnings, .. }: Chosen, mode: Mode) -> Selected {
        Selected {
            fields: self.fields.clone(),
            identities: self.identities.clone(),
            tables: self.tables.clone(),
            rows,
            unreadable,
            warnings,
            version: self.version,
            hides_rows: self.hides_rows(),
            ..Selected::of(texts, mode)
        }
    }
}

/// A selection of the texts of a job.
pub(crate) fn ids_of(job: &Job) -> ServiceResult<String> {
    if !job.is_whole() {
        let message =
            format!("the job {} has counted only some rows of a table, and has not kept which", job.id);
        return Err(request_error(ErrorCode::BadRequest, message, "select those rows as the count did"));
    }
    Ok(job.documents.iter().map(ToString::to_string).collect::<Vec<_>>().join(","))
}

fn changed() -> RequestError {
    request_error(
        ErrorCode::NotFound,
        "the texts have changed since the previous page",
        "ask again from the start",
    )
}

fn changed_since(error: RequestError) -> RequestError {
    if error.code == ErrorCode::NotFound { changed() } else { error }
}

impl AsMut<Selected> for Selected {
    fn as_mut(&mut self) -> &mut Selected {
        self
    }
}

impl Selected {
    /// These texts, without their fields.
    pub fn of(documents: Vec<Document>, mode: Mode) -> Selected {
        Selected {
            mode,
            length: 1,
            documents,
            tables: Arc::default(),
            rows: Vec::new(),
            unreadable: Vec::new(),
            fields: Arc::default(),
            identities: Arc::default(),
            count: Progress::Open,
            warnings: Vec::new(),
            fingerprint: None,
            version: 0,
            may_count_again: false,
            hides_rows: false,
            pending: Pending::default(),
        }
    }

    /// The word list of a finished job, without its texts.
    pub(crate) fn of_job(job: Arc<Job>) -> Selected {
        let texts = Selected::of(Vec::new(), job.options.mode);
        Selected { length: job.kind.sequence().unwrap_or(1), count: Progress::Done(job), ..texts }
    }

    /// Prepares them for a later page. A position in a word list holds only for the list that it was taken from.
    pub fn continue_answer(&mut self) {
        self.may_count_again = false;
        if matches!(self.count, Progress::Open) {
            self.count = Progress::Here;
        }
    }

    pub fn has_rows(&self) -> bool {
        self.rows.contains(&true)
    }

    pub fn is_empty(&self) -> bool {
        self.documents.is_empty() && !self.has_rows()
    }

    /// The groups that have selected rows.
    pub fn groups(&self) -> impl Iterator<Item = usize> {
        let list = &self.tables.rows;
        (0..list.groups())
            .filter(|group| self.rows.get(list.slots_of(*group)).is_some_and(|rows| rows.contains(&true)))
    }

    /// The positions of the tables that have selected rows.
    pub fn table_positions(&self) -> impl Iterator<Item = usize> {
        let has_rows = |table: &usize| {
            self.rows.get(self.tables.rows.slots_of_table(*table)).is_some_and(|rows| rows.contains(&true))
        };
        (0..self.tables.stored.len()).filter(has_rows)
    }

    /// The blocks that have their texts.
    pub fn blocks(&self) -> Vec<BlockRef> {
        let of_rows = self.groups().flat_map(|group| self.tables.text_blocks(group));
        let blocks = self.documents.iter().flat_map(|text| &text.blocks).chain(of_rows);
        blocks.copied().filter(|block| *block != crate::seen::separator()).collect()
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

    /// Completes the selection, which may take a search. Later calls do nothing.
    pub fn refine(&mut self, source: &impl Source) -> ServiceResult<()> {
        if let Some(search) = self.pending.search.clone() {
            let had_texts = !self.is_empty();
            self.keep_mentioning(source, &search, !self.pending.keeps_others)?;
            if had_texts && self.is_empty() {
                return Err(if self.pending.keeps_others {
                    all_mention(&search)
                } else {
                    refused(nothing_mentions(&search))
                });
            }
        }

        let pending = std::mem::take(&mut self.pending);
        if pending.labels {
            self.fingerprint = Some(self.label());
        }
        if pending.key.is_some_and(|key| key != self.digest()) { Err(changed()) } else { Ok(()) }
    }

    /// Keeps the texts that have a hit of a search, or else those that have none.
    pub fn keep_mentioning(
        &mut self,
        source: &impl Source,
        search: &str,
        keeps_hits: bool,
    ) -> ServiceResult<()> {
        let mut dropped = Vec::new();
        StoredCorpus::new(source, self).lend_rows(&mut |corpus| {
            let has_hit = questions::mentions(corpus, search)?;
            let items = corpus.texts()?.numbering().items().zip(has_hit);
            dropped = items.filter(|(_, has_hit)| *has_hit != keeps_hits).map(|(item, _)| item).collect();
            Ok(())
        })?;

        let mut is_kept = vec![true; self.documents.len()];
        for item in dropped {
            match item {
                Item::Text(text) => is_kept[text] = false,
                Item::Row(slot) => self.rows[slot as usize] = false,
            }
        }
        let mut is_kept = is_kept.into_iter();
        self.documents.retain(|_| is_kept.next() == Some(true));
        Ok(())
    }

    /// What a cursor names: the job that has counted them, or else their digest.
    pub fn key(&self) -> JobId {
        self.count.job().map_or_else(|| self.digest(), |job| job.id)
    }

    fn digest(&self) -> JobId {
        let mut parts = format!("{:?} {}", self.mode, self.length).into_bytes();
        for text in &self.documents {
            // The text that stands for several keeps its id when they change.
            parts.extend(text.id.as_bytes());
            parts.extend(text.blocks.iter().flat_map(|block| *block.hash.as_bytes()));
        }

        // Names and fields decide the order and the groups of an answer.
        parts.extend(node::fingerprint(&mut self.documents.iter(), &self.fields).as_bytes());
        if self.has_rows() {
            parts.extend(self.tables.rows.digest(&self.rows).to_le_bytes());
        }
        let hash = Hash::of(&parts);
        JobId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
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

fn all_mention(search: &str) -> RequestError {
    let message = format!("all texts mention \"{search}\", so there are no others");
    request_error(ErrorCode::BadRequest, message, "search for something rarer, or name the other texts")
}
