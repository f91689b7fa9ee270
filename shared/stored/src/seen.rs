//! A room as a link sees it. Routes, events, questions and downloads start from [`Catalogue::seen_with`], and filter nothing themselves.

mod changes;
mod pools;
#[cfg(test)]
mod tests;

pub(crate) use pools::{is_pool, separator};

use crate::Catalogue;
use crate::chosen::{Chosen, Stored};
use crate::tables::Tables;
use base::ids::DocumentId;
use corpus::storage::Standing;
use node::identities::Identities;
use node::sight::Sight;
use node::state_machine::{Document, Job, JobState};
use pools::Pools;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use words::Summary;

/// Whom a catalogue is for, and what others see of it.
#[derive(Debug, Default)]
pub(crate) struct Seen {
    /// Set in the catalogue of a view-only link.
    pools: Option<Pools>,
    /// `None` if nothing is hidden from readers.
    by_readers: OnceLock<Option<Arc<Catalogue>>>,
    by_viewers: OnceLock<Arc<Catalogue>>,
}

impl Catalogue {
    /// The part of a whole room that exists for a client.
    pub fn seen_with(self: Arc<Self>, sight: Sight) -> Arc<Catalogue> {
        match sight {
            Sight::Manager => self,
            Sight::Contributor(_) if self.has_private_texts(sight) => {
                self.without_hidden(sight).map_or(self, Arc::new)
            }
            Sight::Contributor(_) | Sight::Reader => {
                let make = || self.without_hidden(Sight::Reader).map(Arc::new);
                self.seen.by_readers.get_or_init(make).clone().unwrap_or(self)
            }
            Sight::Viewer => {
                let make = || Arc::new(self.clone().seen_with(Sight::Reader).pooled());
                self.seen.by_viewers.get_or_init(make).clone()
            }
        }
    }

    /// Whether each table is one text, whose rows can be neither listed nor selected.
    pub fn hides_rows(&self) -> bool {
        self.seen.pools.is_some()
    }

    fn is_seen(&self, text: &Document, sight: Sight) -> bool {
        sight.has(text, self.identities.0.get(&text.id))
    }

    /// Whether a contributor may see more than a reader. Most do not, and share the readers' catalogue.
    fn has_private_texts(&self, sight: Sight) -> bool {
        let is_private = |text: &Document| self.is_seen(text, sight) && !self.is_seen(text, Sight::Reader);
        self.texts.iter().any(is_private) || self.tables.texts().any(|it| sight.has_private(it.by.as_ref()))
    }

    /// `None` if nothing is hidden.
    fn without_hidden(&self, sight: Sight) -> Option<Catalogue> {
        let is_seen = |text: &Document| self.is_seen(text, sight);
        let tables = self.tables.without_hidden(&is_seen, &|table| sight.has_private(table.by.as_ref()));
        if tables.is_none() && self.texts.iter().all(is_seen) {
            return None;
        }

        let texts = self.texts.iter().filter(|text| is_seen(text)).cloned().collect();
        Some(self.with_only(texts, tables.map_or_else(|| self.tables.clone(), Arc::new)))
    }

    /// Keeps what is known about these texts and tables, and nothing about others.
    fn with_only(&self, texts: Vec<Document>, tables: Arc<Tables>) -> Catalogue {
        let ids: BTreeSet<DocumentId> = texts.iter().chain(tables.texts()).map(|text| text.id).collect();
        let fields = ids.iter().filter_map(|id| Some((*id, self.fields.get(id)?.clone())));
        let identities = ids.iter().filter_map(|id| Some((*id, self.identities.0.get(id)?.clone())));
        Catalogue {
            version: self.version,
            fields: Arc::new(fields.collect()),
            identities: Arc::new(Identities(identities.collect())),
            transcripts: &self.transcripts & &ids,
            texts,
            tables,
            seen: Seen::default(),
        }
    }

    /// Turns the readers' catalogue into that of a view-only link.
    fn pooled(&self) -> Catalogue {
        // A pool cannot leave out a copy later, so it is made of the texts that count.
        let Chosen { texts, .. } = self.choose("", Stored::Once).unwrap_or_default();
        let (alone, pools) = Pools::of(texts, &self.identities);

        let mut catalogue = self.with_only(alone, Arc::new(self.tables.without_fields()));
        catalogue.texts.extend(pools.texts().cloned());
        catalogue.texts.sort_unstable_by_key(|text| text.id);
        catalogue.seen.pools = Some(pools);
        catalogue
    }

    /// The stored texts that these stand for, which a job has to name.
    pub fn stored_ids(&self, texts: &[DocumentId]) -> Vec<DocumentId> {
        let members = |id: &DocumentId| self.seen.pools.as_ref()?.members(*id);
        texts.iter().flat_map(|id| members(id).unwrap_or(std::slice::from_ref(id))).copied().collect()
    }

    /// A job as the client of this catalogue sees it, if it does.
    pub fn job(&self, job: Job, sight: Sight) -> Option<Job> {
        if let Some(pools) = &self.seen.pools {
            return self.job_of_viewer(job, pools);
        }
        sight.has_job(&job, &|id| self.has_counted(&job, id)).then_some(job)
    }

    /// Whether the job has read what this id stands for now. A table keeps its id when rows are replaced.
    fn has_counted(&self, job: &Job, id: DocumentId) -> bool {
        self.text_or_table(id).map_or_else(|| self.tables.rows.find(id).is_some(), |text| job.has_read(text))
    }

    /// The count of a part of a pool or of a table would be a selection within it.
    fn job_of_viewer(&self, mut job: Job, pools: &Pools) -> Option<Job> {
        if !job.is_whole() {
            return None;
        }
        let list = &self.tables.rows;
        let whole_of = |id: DocumentId| match list.find(id) {
            Some(slot) => Some(self.tables.stored[list.table_of(slot)].text.id),
            None => pools.pool_of(id),
        };

        let counted: BTreeSet<DocumentId> = job.documents.iter().copied().collect();
        let mut wholes = BTreeSet::new();
        let mut texts = Vec::new();
        for &id in &job.documents {
            match whole_of(id) {
                Some(whole) if wholes.insert(whole) => texts.push(whole),
                Some(_) => {}
                None if self.has_counted(&job, id) => texts.push(id),
                None => return None,
            }
        }
        if !wholes.iter().all(|whole| self.parts_of(*whole).iter().all(|part| counted.contains(part))) {
            return None;
        }

        job.documents = texts;
        Some(without_details(job, !wholes.is_empty()))
    }

    /// The rows of a table, or the texts of a pool.
    fn parts_of(&self, whole: DocumentId) -> Vec<DocumentId> {
        let Some(table) = self.tables.position(whole) else { return self.stored_ids(&[whole]) };
        let list = &self.tables.rows;
        let slots = list.slots_of_table(table).filter(|slot| list.standings()[*slot] == Standing::Current);
        slots.map(|slot| list.id(slot as u32)).collect()
    }
}

/// Removes the phrases of a result, and what it says about the single texts of a pool.
fn without_details(mut job: Job, has_pools: bool) -> Job {
    let shows_passages = job.shows_passages();
    match &mut job.state {
        JobState::Done(result) => {
            if has_pools {
                result.documents.clear();
            }
            if shows_passages {
                // Even the initial letters of 2-, 3- and 4-grams would reveal how a text ends.
                result.summary = Summary { totals: result.summary.totals, ..Summary::default() };
                result.table.clear();
                result.ranges.clear();
            }
        }
        JobState::Failed { reason, .. } => "a text could not be counted".clone_into(reason),
        JobState::Running | JobState::Cancelled { .. } | JobState::Deleted(_) => {}
    }
    job
}
