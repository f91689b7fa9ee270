//! The room as this tab's node has it, and as the [`Source`] of questions.

use super::count::LoadedCount;
use super::link::{NodeLink, unexpected};
use super::{Failure, blocks};
use api::TableSummary;
use base::ids::{DocumentId, JobId};
use bytes::Bytes;
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Reply, Request};
use node::sight::Sight;
use node::state_machine::{BlockRef, Job, JobKind, JobOptions, JobState};
use node::wire::invitation::Permission;
use questions::Budget;
use questions::report::counted;
use std::rc::Rc;
use std::sync::Arc;
use stored::sides::{TOP, is_count_of};
use stored::tables::ColumnCache;
use stored::{
    Catalogue, CorpusError, Selected, ServiceResult, Source, StoredCorpus, StoredList, request_error,
    result_of, table_of,
};

const ALONE: &str = "this tab has answered from the texts that it holds, because the rest of the room is away. They may be incomplete or out of date";

const COUNT_TIME_MAX_MS: f64 = 60_000.0;
const COUNT_POLL_MS: u32 = 30;

pub struct Room {
    pub node: NodeLink,
    /// The node has the whole room, but this is only what the page's link sees of it.
    pub catalogue: Arc<Catalogue>,
    /// The rules of each question that names none.
    pub word_rules: words::Mode,
    permission: Permission,
    sight: Sight,
    columns: Rc<ColumnCache>,
    has_leader: bool,
    /// The word list that was read last.
    table: Option<LoadedCount>,
    own_count: Option<OwnCount>,
    /// The last summary, by its query string. Several parts of the page ask for the same.
    pub summary: Option<(String, TableSummary)>,
}

/// The last word list that this worker has made itself.
struct OwnCount {
    /// See [`Selected::key`].
    key: JobId,
    count: LoadedCount,
}

impl Room {
    pub fn new(node: NodeLink, permission: Permission, columns: Rc<ColumnCache>) -> Room {
        Room {
            node,
            catalogue: Arc::default(),
            permission,
            sight: Sight::of(permission, None),
            columns,
            word_rules: words::Mode::default(),
            has_leader: false,
            table: None,
            own_count: None,
            summary: None,
        }
    }

    pub async fn refresh(&mut self) -> ServiceResult<()> {
        let replies = self.node.ask_all(vec![Request::Cluster, Request::GetTextsVersion]).await;
        let replies: Vec<Reply> = replies.into_iter().collect::<Result<_, _>>()?;
        let [Reply::Cluster(view), Reply::TextsVersion(version)] = &replies[..] else {
            return Err(unexpected());
        };
        self.word_rules = view.word_rules;
        self.has_leader =
            view.leader.is_some() && view.trouble_code != Some(node::api::TroubleCode::NotConnected);
        // The members that have a table's columns may have returned.
        if *version == self.catalogue.version && self.catalogue.tables.unreadable.is_empty() {
            return Ok(());
        }

        self.sight = Sight::of(self.permission, Some(view.node));
        let catalogue = Arc::new(Catalogue::read(&self.node, &self.columns).await?).seen_with(self.sight);
        let of_texts = catalogue.texts.iter().flat_map(|text| &text.blocks);
        let of_tables = catalogue.tables.stored.iter().flat_map(|table| &table.listed.blocks);
        blocks::retain(&of_texts.chain(of_tables).map(|block| block.hash).collect());
        self.table = None;
        self.own_count = None;
        self.summary = None;
        self.catalogue = catalogue;
        Ok(())
    }

    pub async fn jobs(&mut self) -> ServiceResult<Vec<Job>> {
        let Reply::Jobs(jobs) = self.node.ask(Request::ListJobs).await? else { return Err(unexpected()) };
        Ok(jobs.into_iter().filter_map(|job| self.catalogue.job(job, self.sight)).collect())
    }

    /// The warning that every answer needs, if any.
    pub fn warning(&self) -> Option<String> {
        (!self.has_leader).then(|| ALONE.to_owned())
    }

    /// Fetches the texts of a question, and leaves out those that cannot be had.
    pub async fn load(&mut self, texts: &mut Selected) -> Result<(), Failure> {
        texts.check_tables()?;
        let wanted = blocks_of(texts);
        if wanted.iter().map(|block| u64::from(block.bytes)).sum::<u64>() > blocks::BYTES_MAX {
            let message =
                format!("a tab answers questions about at most {} GiB of texts", blocks::BYTES_MAX >> 30);
            let hint = "select fewer texts, or open them with the program wordraft";
            return Err(request_error(ErrorCode::TooLarge, message, hint).into());
        }
        blocks::make_room_for(&wanted);
        blocks::fetch(&self.node, wanted).await?;

        let mut missing = texts.documents.extract_if(.., |text| !text.blocks.iter().all(blocks::has)).count();
        let is_missing = |group: &usize| !texts.tables.text_blocks(*group).iter().all(blocks::has);
        for group in texts.groups().filter(is_missing).collect::<Vec<_>>() {
            let rows = &mut texts.rows[texts.tables.rows.slots_of(group)];
            missing += rows.iter().filter(|is_selected| **is_selected).count();
            rows.fill(false);
        }
        if missing > 0 && texts.documents.is_empty() && !texts.has_rows() {
            let message = "this tab holds none of these texts";
            return Err(request_error(ErrorCode::NotFound, message, "ask again when the room is back").into());
        }
        if missing > 0 {
            texts
                .warnings
                .push(format!("left out: {} that this tab does not hold", counted(missing as u64, "text")));
        }
        if blocks_of(texts).iter().any(blocks::lacks_dictionaries) {
            crate::load_dictionaries().await?;
        }
        Ok(())
    }

    pub async fn read_list(&mut self, list: &StoredList) -> Result<String, Failure> {
        blocks::fetch(&self.node, list.document().blocks.clone()).await?;
        let content = list.read(blocks::read)?;
        if words::lacks_dictionaries(content.as_bytes()) {
            crate::load_dictionaries().await?;
        }
        Ok(content)
    }

    /// The word list of a finished job.
    pub async fn table(&mut self, job: &Job) -> ServiceResult<LoadedCount> {
        let result = result_of(job)?;
        if let Some(table) = self.table.as_ref().filter(|table| table.job == Some(job.id)) {
            return Ok(table.clone());
        }

        blocks::fetch(&self.node, result.table.clone()).await?;
        let table = Arc::new(table_of(job, blocks::read)?);
        Ok(self.table.insert(LoadedCount { table, job: Some(job.id) }).clone())
    }

    /// The count of exactly these texts, if the cluster has one that can be read.
    pub async fn finished_count(&mut self, texts: &Selected, jobs: &[Job]) -> Option<LoadedCount> {
        self.table(texts.newest_count(jobs)?).await.ok()
    }

    /// Counts loaded texts without the cluster, and keeps the result for the next question.
    pub fn count_alone(&mut self, texts: &Selected) -> Result<LoadedCount, CorpusError> {
        if let Some(count) = self.own_count(texts) {
            return Ok(count);
        }

        let table = StoredCorpus::new(Fetched { count: None }, texts.clone()).count()?;
        let count = LoadedCount { table: Arc::new(table), job: None };
        self.own_count = Some(OwnCount { key: texts.key(), count: count.clone() });
        Ok(count)
    }

    /// The last result of [`Room::count_alone`], if it is of exactly these texts.
    pub fn own_count(&self, texts: &Selected) -> Option<LoadedCount> {
        let own = self.own_count.as_ref()?;
        (own.key == texts.key()).then(|| own.count.clone())
    }

    /// The cluster's count of exactly these texts. As on a server, it is made now if there is none: the page shows its totals, and selects
    /// texts by its id. `None` if the cluster cannot count, and for the rows of tables.
    pub async fn count_together(&mut self, texts: &Selected, jobs: &[Job]) -> Option<LoadedCount> {
        if texts.newest_count(jobs).is_some()
            || !self.has_leader
            || texts.documents.is_empty()
            || texts.has_rows()
        {
            return self.finished_count(texts, jobs).await;
        }

        let ids = texts.documents.iter().map(|text| text.id).collect();
        let is_running = |job: &&Job| {
            job.state == JobState::Running && is_count_of(job, &texts.documents, (texts.mode, JobKind::Words))
        };
        let job = match jobs.iter().find(is_running) {
            Some(running) => running.id,
            None => {
                // A job that has failed or was cancelled keeps its id.
                let common = Job::common_id(&ids, texts.mode, JobKind::Words);
                let request = Request::SubmitJob {
                    job: Some(common).filter(|id| jobs.iter().all(|job| job.id != *id)),
                    documents: ids_of(texts),
                    options: JobOptions { mode: texts.mode, top: TOP, verify: 1 },
                    kind: JobKind::Words,
                };
                let Ok(Reply::Job(job)) = self.node.ask(request).await else { return None };
                job.id
            }
        };

        // A count can wait for long, as for a member, and other questions wait for this one.
        let deadline = js_sys::Date::now() + COUNT_TIME_MAX_MS;
        while js_sys::Date::now() < deadline {
            let Ok(Reply::Job(job)) = self.node.ask(Request::GetJob { job }).await else { return None };
            if job.state != JobState::Running {
                return self.table(&job).await.ok();
            }
            TimeoutFuture::new(COUNT_POLL_MS).await;
        }
        None
    }
}

fn ids_of(texts: &Selected) -> Vec<DocumentId> {
    texts.documents.iter().map(|text| text.id).collect()
}

fn blocks_of(texts: &Selected) -> Vec<BlockRef> {
    let of_rows = texts.groups().flat_map(|group| texts.tables.text_blocks(group));
    texts.documents.iter().flat_map(|text| &text.blocks).chain(of_rows).copied().collect()
}

/// What has been fetched for a question.
pub struct Fetched {
    pub count: Option<LoadedCount>,
}

/// A question has the worker to itself.
impl Budget for Fetched {}

impl Source for Fetched {
    type Count = LoadedCount;

    fn budget(&self) -> &dyn Budget {
        self
    }

    fn read(&self, wanted: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send {
        wanted.into_iter().map(blocks::read)
    }

    fn finished_count(&self, _: &Selected) -> Result<Option<LoadedCount>, CorpusError> {
        Ok(self.count.clone())
    }
}
