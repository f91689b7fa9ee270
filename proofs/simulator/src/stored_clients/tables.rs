//! What each client of tables does: owners change their tables, a second person types notes, and others tidy, read and count.

use super::Task;
use super::files::{self, File, Version};
use super::model::{Change, Content, Model, NOTE, Promises, Seen};
use super::room::{Link, Room};
use base::ids::DocumentId;
use base::limits;
use base::rng::Rng;
use base::time::Duration;
use catalogue::Rights;
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::{JobKind, JobOptions, JobResult, JobState};
use rows::RowSet;
use rows::Values;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use stored::tables::{self, ColumnCache, Listing};
use stored::{Catalogue, Cluster, ServiceResult};
use words::Mode;

pub const PAUSE: Duration = Duration::from_millis(500);

/// The rows of [`File::Reviews`] that never change. Other keys are above theirs.
const STEADY: [Version; 3] =
    [Version { key: 0, number: 0 }, Version { key: 1, number: 0 }, Version { key: 2, number: 0 }];

/// Keeps a row far below the limit of fields.
const NOTES_MAX: u64 = 8;

pub fn all(client: impl Fn() -> Client, verify: u8) -> Vec<Task> {
    let mut tasks: Vec<Task> = vec![
        Box::pin(client().type_notes()),
        Box::pin(client().tidy()),
        Box::pin(client().tidy()),
        Box::pin(client().read_rows()),
        Box::pin(client().count(verify)),
    ];
    for file in File::ALL {
        tasks.push(Box::pin(client().own(file)));
    }
    tasks
}

pub struct Client {
    pub room: Room,
    pub model: Rc<RefCell<Model>>,
    pub cache: Arc<ColumnCache>,
}

pub fn pick<T>(rng: &mut Rng, all: impl Iterator<Item = T>) -> Option<T> {
    let all: Vec<T> = all.collect();
    let at = rng.below(all.len().max(1) as u64);
    all.into_iter().nth(at as usize)
}

/// `None` for an error that faults can explain.
pub fn tolerate<T>(result: ServiceResult<T>) -> Result<Option<T>, String> {
    use ErrorCode::{BadRequest, Internal, Reused, TooLarge};
    match result {
        Err(error) if matches!(error.code, BadRequest | Internal | Reused | TooLarge) => {
            Err(format!("a request failed for no reason: {error}"))
        }
        result => Ok(result.ok()),
    }
}

impl Client {
    pub fn new(room: Room, model: Rc<RefCell<Model>>) -> Client {
        Client { room, model, cache: Arc::default() }
    }

    /// The first version of a row that no file has had.
    pub fn new_row(&self) -> Version {
        Version { key: STEADY.len() as u32 + self.model.borrow_mut().next_number(), number: 0 }
    }

    /// Repeats some requests at any member until they succeed.
    pub async fn persist<T>(&self, requests: impl AsyncFn(Link) -> ServiceResult<T>) -> Result<T, String> {
        loop {
            if let Some(outcome) = tolerate(requests(self.room.connect().await).await)? {
                return Ok(outcome);
            }
            self.room.pause(PAUSE).await;
        }
    }

    /// Waits until a file's table can be read, and lets the model judge it.
    async fn read(&self, file: File) -> Result<(Catalogue, Seen), String> {
        loop {
            let promises = self.model.borrow().promises();
            let catalogue = self.persist(async |link| Catalogue::read(&link, &self.cache).await).await?;
            if catalogue.tables.unreadable.iter().any(|table| table.name == file.name()) {
                self.room.pause(PAUSE).await;
                continue;
            }

            let tables = catalogue.tables.rows.tables().iter().map(|source| &source.table);
            let seen = match tables.filter(|table| table.name == file.name()).collect::<Vec<_>>()[..] {
                [] => Seen::default(),
                [table] => Seen::of(table)?,
                _ => return Err(format!("{} has two tables", file.name())),
            };
            self.model.borrow_mut().check_read(&promises, file, &seen)?;
            return Ok((catalogue, seen));
        }
    }

    async fn own(self, file: File) -> Result<(), String> {
        while self.room.continues(PAUSE).await {
            let (_, seen) = self.read(file).await?;
            let change = self.draw_change(file, &seen.content);
            self.model.borrow_mut().attempt(file, &seen.content, &change);

            let new_id = DocumentId::random(&mut self.room.rng());
            let table = seen.table.unwrap_or(new_id);
            if let Change::Import(rows) = &change {
                let lines = [&rows[..], &self.withdrawn_lines(file, &seen.content)].concat();
                let import =
                    async |link| files::import(link, self.cache.clone(), file.table(new_id), &lines).await;
                self.persist(import).await?;
            } else {
                self.persist(async |link| self.edit(&link, table, &seen.ids, &change).await).await?;
            }
            self.model.borrow_mut().acknowledge(file);

            if let (File::Diary, Change::Delete(row)) = (file, change) {
                self.model
                    .borrow_mut()
                    .withdrawn
                    .extend(seen.content.counted().find(|counted| *counted == row));
            }
        }
        Ok(())
    }

    /// A table forgets its withdrawn rows when it loses its last one.
    fn withdrawn_lines(&self, file: File, content: &Content) -> Vec<Version> {
        if file != File::Diary {
            return Vec::new();
        }
        let withdrawn = &mut self.model.borrow_mut().withdrawn;
        if content.stored().next().is_none() {
            withdrawn.clear();
        }
        withdrawn.clone()
    }

    fn draw_change(&self, file: File, content: &Content) -> Change {
        let rng = &mut self.room.rng();
        let is_free = |row: &Version| !STEADY.contains(row);
        let is_earlier = |row: &Version| !content.counted().any(|counted| counted == *row);

        // A command that timed out can be applied much later, so no field ever gets a second value.
        let code = |row: Version| -> (Version, Values) {
            let name = format!("code{}", self.model.borrow_mut().next_number() % 4);
            (row, [(name, row.name())].into())
        };

        let change = match rng.below(16) {
            0..2 => pick(rng, content.listed()).map(code).map(|(row, fields)| Change::Type(row, fields)),
            2..4 => Some(content.listed().filter(|_| rng.below(3) == 0).map(code).collect::<Vec<_>>())
                .filter(|rows| !rows.is_empty())
                .map(Change::Describe),
            4..8 => pick(rng, content.listed().filter(is_free)).map(Change::Delete),
            8..10 if file == File::Diary => pick(rng, content.trash.iter().copied()).map(Change::Erase),
            8..10 => pick(rng, content.listed().filter(is_earlier)).map(Change::Restore),
            10..13 if file == File::Answers => pick(rng, content.listed()).map(Change::Delete),
            13 if file != File::Reviews && rng.below(3) == 0 => {
                content.listed().next().map(|_| Change::DeleteTable)
            }
            _ => None,
        };
        change.unwrap_or_else(|| Change::Import(self.draw_file(file, content, rng)))
    }

    /// Rows are changed, changed back, dropped, brought back and inserted.
    fn draw_file(&self, file: File, content: &Content, rng: &mut Rng) -> Vec<Version> {
        let number = || self.model.borrow_mut().next_number();
        let mut rows = Vec::new();

        for row in content.counted().filter(|row| !STEADY.contains(row)) {
            match rng.below(8) {
                0 | 1 => rows.push(Version { number: number(), ..row }),
                2 => rows.extend(pick(rng, content.stored().filter(|other| other.key == row.key))),
                3 => {}
                _ => rows.push(row),
            }
        }
        let has_left = |row: &Version| !content.counted().any(|counted| counted.key == row.key);
        rows.extend(pick(rng, content.stored().filter(has_left)).filter(|_| rng.below(2) == 0));

        let wanted = if file == File::Answers { 2 } else { 8 };
        let new = (rows.len()..wanted).map(|_| self.new_row());
        for row in new.chain(STEADY.into_iter().filter(|_| file == File::Reviews)) {
            rows.insert(rng.below(rows.len() as u64 + 1) as usize, row);
        }
        rows
    }

    async fn edit(
        &self,
        link: &Link,
        table: DocumentId,
        ids: &BTreeMap<Version, DocumentId>,
        change: &Change,
    ) -> ServiceResult<()> {
        let delete = async |document| match link.send(Request::DeleteDocument { document }).await {
            Err(error) if error.code != ErrorCode::NotFound => Err(error),
            _ => Ok(()),
        };
        match change {
            Change::Import(_) => unreachable!("an import is no edit"),
            Change::Type(row, fields) => {
                link.send(Request::SetFields { texts: [(ids[row], fields.clone())].into() }).await.map(drop)
            }
            Change::Describe(rows) => {
                let changes: Vec<_> = rows.iter().map(|(row, fields)| (ids[row], fields.clone())).collect();
                tables::describe_rows(link, &self.cache, table, &changes).await
            }
            Change::Delete(row) => delete(ids[row]).await,
            Change::DeleteTable => delete(table).await,
            Change::Restore(row) => {
                tables::make_current(link, &self.cache, &[ids[row]].into(), Rights::All).await.map(drop)
            }
            Change::Erase(row) => {
                let all = Catalogue::read(link, &self.cache).await?.tables;
                tables::change_trash(link, &self.cache, &all, &mut vec![ids[row]], false).await.map(drop)
            }
        }
    }

    /// Its commands race with the versions that the owner and the others commit.
    async fn type_notes(self) -> Result<(), String> {
        while self.room.continues(PAUSE).await {
            let (_, seen) = self.read(File::Reviews).await?;
            let mut rng = self.room.rng();
            let Some(row) = pick(&mut rng, STEADY.into_iter().filter(|row| seen.ids.contains_key(row)))
            else {
                continue;
            };

            let name = format!("{NOTE}{}", rng.below(NOTES_MAX));
            let texts = [(seen.ids[&row], [(name.clone(), row.name())].into())].into();
            if tolerate(self.room.connect().await.send(Request::SetFields { texts }).await)?.is_some() {
                self.model.borrow_mut().acknowledge_note((row, name));
            }
        }
        Ok(())
    }

    async fn tidy(self) -> Result<(), String> {
        while self.room.continues(3 * PAUSE).await {
            tolerate(tables::tidy(&self.room.connect().await, &self.cache).await)?;
        }
        Ok(())
    }

    async fn read_rows(self) -> Result<(), String> {
        while self.room.continues(PAUSE).await {
            // Otherwise it would rarely need the blocks of the columns.
            self.cache.clear();
            let mut rng = self.room.rng();
            let (catalogue, seen) = self.read(File::ALL[rng.below(3) as usize]).await?;
            if let Some(row) = pick(&mut rng, seen.content.listed()) {
                self.read_text(&catalogue, row, seen.ids[&row]).await?;
            }
        }
        Ok(())
    }

    /// Returns whether the text could be read. A later version may have taken the place of its block.
    async fn read_text(&self, catalogue: &Catalogue, row: Version, id: DocumentId) -> Result<bool, String> {
        let slot = catalogue.tables.rows.find(id).ok_or(format!("{row:?} is not found by its id"))?;
        match tolerate(catalogue.tables.read_row(&self.room.connect().await, slot).await)? {
            Some(text) if text != row.text() => Err(format!("{row:?} has the text {text:?}")),
            text => Ok(text.is_some()),
        }
    }

    async fn count(self, verify: u8) -> Result<(), String> {
        let options = JobOptions { mode: Mode::Whitespace, top: limits::SUMMARY_TOP_MAX as u32, verify };
        while self.room.continues(3 * PAUSE).await {
            let mut rng = self.room.rng();
            let file = File::ALL[rng.below(3) as usize];
            let promises = self.model.borrow().promises();
            let (catalogue, seen) = self.read(file).await?;
            let Some(table) = seen.table else { continue };
            if catalogue.tables.stored.iter().any(|stored| stored.text.id == table && stored.has_revived_rows)
            {
                continue;
            }

            // Nothing keeps a job from reading a row that has just gone to the trash.
            let by_ids = file != File::Diary && rng.below(2) == 0;
            let rows: Vec<Version> = seen.content.listed().filter(|_| by_ids && rng.below(3) > 0).collect();
            let ids: Vec<DocumentId> = rows.iter().map(|row| seen.ids[row]).collect();
            let (named, left_out) =
                if rows.len().is_multiple_of(2) { (&rows[..], &[][..]) } else { (&[][..], &rows[..]) };
            let documents = if named.is_empty() { vec![table] } else { ids.clone() };

            let link = self.room.connect().await;
            let run = async {
                let submit = Request::SubmitJob {
                    job: None,
                    documents,
                    options,
                    kind: JobKind::Words,
                    left_out: Vec::from_iter((!left_out.is_empty()).then(|| RowSet::new(table, &ids))),
                };
                let Reply::Job(job) = link.send(submit).await? else {
                    panic!("a job is answered with itself")
                };
                link.send(Request::AwaitJob { job: job.id }).await
            };
            if let Some(Reply::Job(job)) = tolerate(run.await)? {
                self.check_job(&promises, file, [named, left_out], &job.state)?;
            }
        }
        Ok(())
    }

    /// Without `rows`, the job is about the table, apart from the rows that are `left_out`.
    fn check_job(
        &self,
        promises: &Promises,
        file: File,
        [rows, left_out]: [&[Version]; 2],
        job: &JobState,
    ) -> Result<(), String> {
        let mut model = self.model.borrow_mut();
        let states = model.states_since(promises, file);
        let is_right = match job {
            JobState::Done(_) if rows.is_empty() && model.has_revived_since(promises, file) => return Ok(()),
            JobState::Done(result) if rows.is_empty() => states
                .iter()
                .any(|state| is_count_of(result, state.counted().filter(|row| !left_out.contains(row)))),
            JobState::Done(result) => {
                let sizes = rows.iter().map(|row| row.text().len() as u64);
                is_count_of(result, rows.iter().copied())
                    && (rows.len() == 1 || result.documents.iter().map(|totals| totals.bytes).eq(sizes))
            }
            JobState::Failed { .. } => {
                let latest = states.last().into_iter().flat_map(Content::listed).collect::<Vec<_>>();
                rows.iter().any(|row| !latest.contains(row))
            }
            JobState::Running | JobState::Cancelled { .. } | JobState::Deleted(_) => return Ok(()),
        };
        model.checked += 1;
        if is_right {
            Ok(())
        } else {
            Err(format!("a count of {} {rows:?} has ended as {job:?}", file.name()))
        }
    }

    /// Runs after all other clients: tidies the tables, and reads all their rows.
    pub async fn read_last(self) -> Result<(), String> {
        while tables::needs_tidying(&self.persist(async |link| Listing::read(&link).await).await?.tables) {
            self.persist(async |link| tables::tidy(&link, &self.cache).await).await?;
            self.room.pause(PAUSE).await;
        }

        self.cache.clear();
        let mut stored = BTreeSet::new();
        for file in File::ALL {
            let (catalogue, seen) = self.read(file).await?;
            for row in seen.content.listed() {
                while !self.read_text(&catalogue, row, seen.ids[&row]).await? {
                    self.room.pause(PAUSE).await;
                }
            }
            stored.extend(seen.content.stored());
        }
        self.model.borrow_mut().conclude(&stored);
        Ok(())
    }
}

fn is_count_of(result: &JobResult, rows: impl Iterator<Item = Version>) -> bool {
    let mut bytes = 0;
    let mut expected: BTreeMap<Vec<u8>, u64> = BTreeMap::new();
    for text in rows.map(Version::text) {
        bytes += text.len() as u64;
        for word in text.split(' ') {
            *expected.entry(word.into()).or_default() += 1;
        }
    }

    let found: BTreeMap<_, _> =
        result.summary.top.iter().map(|word| (word.prefix.clone(), word.count)).collect();
    found == expected && result.summary.totals.bytes == bytes
}
