//! The room as this tab's node has it, and as the [`Source`] of questions.

use super::count::LoadedCount;
use super::link::{NodeLink, unexpected};
use super::{Failure, blocks};
use api::TableSummary;
use base::ids::JobId;
use bytes::Bytes;
use corpus::{Budget, Unlimited};
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Reply, Request};
use node::sight::Sight;
use node::state_machine::{BlockRef, Job, JobState};
use node::wire::invitation::Permission;
use questions::report::counted;
use std::rc::Rc;
use std::sync::Arc;
use stored::counts::{self, Progress};
use stored::tables::ColumnCache;
use stored::{Catalogue, Selected, ServiceResult, Source, StoredList, request_error, result_of, table_of};

const ALONE: &str = "this tab has answered from the texts that it holds, because the rest of the room is away. They may be incomplete or out of date";

/// A comparison needs two.
const RESULTS_KEPT: usize = 2;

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
    pub fetched: Fetched,
    /// The last summary, by its query string. Several parts of the page ask for the same.
    pub summary: Option<(String, TableSummary)>,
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
            fetched: Fetched::default(),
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
        self.fetched = Fetched::default();
        self.summary = None;
        self.catalogue = catalogue;
        Ok(())
    }

    /// Fetches the jobs, and forgets the results that no longer exist.
    pub async fn refresh_jobs(&mut self) -> ServiceResult<()> {
        let Reply::Jobs(jobs) = self.node.ask(Request::ListJobs).await? else { return Err(unexpected()) };
        let Fetched { jobs: seen, results } = &mut self.fetched;
        *seen = jobs.into_iter().filter_map(|job| self.catalogue.job(job, self.sight)).collect();
        results.retain(|result| seen.iter().any(|job| job.id == result.job && result_of(job).is_ok()));
        Ok(())
    }

    /// The warning that every answer needs, if any.
    fn warning(&self) -> Option<String> {
        (!self.has_leader).then(|| ALONE.to_owned())
    }

    /// Fetches the texts of a question, and leaves out those that cannot be had.
    pub async fn load(&mut self, texts: &mut Selected) -> Result<(), Failure> {
        texts.check_tables()?;
        let wanted = texts.blocks();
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
        if missing > 0 && texts.is_empty() {
            let message = "this tab holds none of these texts";
            return Err(request_error(ErrorCode::NotFound, message, "ask again when the room is back").into());
        }
        if missing > 0 {
            texts
                .warnings
                .push(format!("left out: {} that this tab does not hold", counted(missing as u64, "text")));
        }
        if texts.blocks().iter().any(blocks::lacks_dictionaries) {
            crate::load_dictionaries().await?;
        }

        texts.refine(&self.fetched)?;
        texts.warnings.extend(self.warning());
        let known = texts.count.job().cloned().or_else(|| texts.newest_count(self.fetched.jobs.clone()));
        if let Some(job) = known {
            self.load_result(&job).await;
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

    /// The word list of the finished job that has this id.
    pub async fn result(&mut self, id: &str) -> ServiceResult<LoadedCount> {
        self.refresh_jobs().await?;
        let unknown =
            || request_error(ErrorCode::NotFound, "there is no such count", "count the texts again");
        let job = self.fetched.job(id.parse().map_err(|_| unknown())?)?.ok_or_else(unknown)?;
        result_of(&job)?;
        self.load_result(&job).await;
        self.fetched.result(&Arc::new(job))
    }

    /// Reads the word list of a finished job. If it cannot be read, questions no longer find the job, and count for themselves.
    async fn load_result(&mut self, job: &Job) {
        let Fetched { jobs, results } = &mut self.fetched;
        if results.iter().any(|result| result.job == job.id) {
            return;
        }
        if let Ok(result) = result_of(job) {
            let _shows_in_reading = blocks::fetch(&self.node, result.table.clone()).await;
        }

        let Ok(table) = table_of(job, blocks::read) else { return jobs.retain(|other| other.id != job.id) };
        results.insert(0, LoadedCount { table: Arc::new(table), job: job.id });
        results.truncate(RESULTS_KEPT);
    }

    /// Has the cluster count some texts, if that is wanted. Where it cannot, the question counts them itself.
    pub async fn provide_count(&mut self, texts: &mut Selected) {
        let Progress::Wanted(purpose) = texts.count else { return };
        let mut job = None;
        if self.has_leader
            && let Ok(Some(id)) =
                counts::start(&self.node, &self.catalogue, self.fetched.jobs.clone(), texts, purpose).await
        {
            job = self.finished(id).await;
        }

        if let Some(job) = &job {
            self.load_result(job).await;
        }
        job.take_if(|job| self.fetched.results.iter().all(|result| result.job != job.id));
        if counts::settle(&self.node, texts, job).await.is_err() {
            texts.count = Progress::Here;
        }
    }

    /// A count can wait for long, as for a member, and other questions wait for this one.
    async fn finished(&self, job: JobId) -> Option<Job> {
        let deadline = js_sys::Date::now() + COUNT_TIME_MAX_MS;
        while js_sys::Date::now() < deadline {
            let Ok(Reply::Job(job)) = self.node.ask(Request::GetJob { job }).await else { return None };
            if job.state != JobState::Running {
                return Some(*job);
            }
            TimeoutFuture::new(COUNT_POLL_MS).await;
        }
        None
    }
}

/// What has been fetched for a question, besides [blocks].
#[derive(Default)]
pub struct Fetched {
    jobs: Vec<Job>,
    /// The latest first.
    results: Vec<LoadedCount>,
}

impl Fetched {
    pub fn job(&self, id: JobId) -> ServiceResult<Option<Job>> {
        Ok(self.jobs.iter().find(|job| job.id == id).cloned())
    }
}

impl Source for Fetched {
    type Result = LoadedCount;

    /// A question has the worker to itself.
    fn budget(&self) -> &dyn Budget {
        &Unlimited
    }

    fn read(&self, wanted: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send {
        wanted.into_iter().map(blocks::read)
    }

    fn jobs(&self) -> ServiceResult<Vec<Job>> {
        Ok(self.jobs.clone())
    }

    fn result(&self, job: &Arc<Job>) -> ServiceResult<LoadedCount> {
        let missing = || {
            request_error(ErrorCode::NotFound, "this tab does not hold that count", "count the texts again")
        };
        self.results.iter().find(|result| result.job == job.id).cloned().ok_or_else(missing)
    }
}
