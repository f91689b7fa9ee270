//! Races that seeds rarely produce, each told as a story on a cluster without faults.

use super::files::{self, File, Version};
use super::model::Model;
use super::model::Seen;
use super::room::{Link, Room};
use super::{StoredClients, Subject, Task};
use crate::world::run_calmly;
use base::ids::{DocumentId, UploadId};
use base::time::Duration;
use catalogue::identity::{InDoubt, Intent};
use catalogue::{Fields, Placement, Rights};
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::{JobKind, JobOptions, JobState, Retention, TextFields};
use simulation::checker::Violation;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use stored::chosen::Stored;
use stored::tables::{self, ColumnCache, Import, NewTable};
use stored::{Catalogue, Cluster, ServiceResult, request_error};
use words::Mode;

/// Its members all have the newest program, disks, and right counts.
const SEED: u64 = 0;

fn tell(story: impl AsyncFnOnce(Link) + 'static) {
    assert_eq!(outcome_of(story, &[]), Ok(()));
}

/// Afterwards, no block may have the `erased` rows.
fn outcome_of(story: impl AsyncFnOnce(Link) + 'static, erased: &[Version]) -> Result<(), Violation> {
    let room = Room::new(SEED);
    let own = room.clone();
    let task: Task = Box::pin(async move {
        let link = own.connect().await;
        while link.send(Request::ListTexts).await.is_err() {
            own.pause(Duration::from_secs(1)).await;
        }
        story(link).await;
        Ok(())
    });
    let model: Rc<RefCell<Model>> = Rc::default();
    let clients = StoredClients {
        room,
        subject: Subject::Tables { model: model.clone(), verify: 1 },
        tasks: vec![task],
        needs_last_read: false,
    };
    model.borrow_mut().erased = erased.iter().map(|row| row.marker()).collect();
    run_calmly(SEED, clients)
}

type Pending<T> = Pin<Box<dyn Future<Output = T>>>;

/// Gets the link, and a request that it may send later, or not at all.
type Handler = Box<dyn FnOnce(Link, Request) -> Pending<ServiceResult<Reply>>>;

/// A link that hands the first request to finish an upload to a [`Handler`].
#[derive(Clone)]
struct Intercepted {
    link: Link,
    handler: Rc<RefCell<Option<Handler>>>,
    has_blocks: bool,
}

fn at_commit(
    link: &Link,
    handler: impl AsyncFnOnce(Link, Request) -> ServiceResult<Reply> + 'static,
) -> Intercepted {
    let handler: Handler = Box::new(|link, request| Box::pin(handler(link, request)));
    Intercepted { link: link.clone(), handler: Rc::new(RefCell::new(Some(handler))), has_blocks: true }
}

/// Something else happens between the plan of a version and its commit.
fn overtaken(link: &Link, by: impl AsyncFnOnce(Link) + 'static) -> Intercepted {
    at_commit(link, async |link: Link, request| {
        by(link.clone()).await;
        link.send(request).await
    })
}

impl Cluster for Intercepted {
    type Sent = Pending<ServiceResult<Reply>>;

    fn send(&self, request: Request) -> Self::Sent {
        if matches!(request, Request::ReadBlock { .. }) && !self.has_blocks {
            return Box::pin(async {
                Err(request_error(ErrorCode::NotFound, "no member has this block", ""))
            });
        }
        let is_commit = matches!(request, Request::FinishUpload { .. } | Request::DeleteTexts { .. });
        match self.handler.borrow_mut().take_if(|_| is_commit) {
            Some(handler) => handler(self.link.clone(), request),
            None => Box::pin(self.link.send(request)),
        }
    }

    fn new_id(&self) -> DocumentId {
        self.link.new_id()
    }

    fn abandon(&self, upload: UploadId) {
        self.link.abandon(upload);
    }
}

fn row(key: u32, number: u32) -> Version {
    Version { key, number }
}

fn reviews(cluster: &impl Cluster) -> NewTable {
    File::Reviews.table(cluster.new_id())
}

/// Returns the ids of the table and of its rows.
async fn import(cluster: &impl Cluster, rows: &[Version]) -> (DocumentId, Vec<DocumentId>) {
    let imported = files::import(cluster.clone(), Arc::default(), reviews(cluster), rows).await.unwrap();
    let tables = Catalogue::read(cluster, &Arc::default()).await.unwrap().tables;
    let seen = Seen::of(&tables.rows.tables()[tables.position(imported.table).unwrap()].table).unwrap();
    (imported.table, rows.iter().filter_map(|row| seen.ids.get(row).copied()).collect())
}

async fn catalogue(link: &Link) -> Catalogue {
    Catalogue::read(link, &ColumnCache::default()).await.unwrap()
}

/// Those of all tables.
async fn counted(link: &Link) -> Vec<Version> {
    let mut rows = Vec::new();
    for source in catalogue(link).await.tables.rows.tables() {
        rows.extend(Seen::of(&source.table).unwrap().content.counted());
    }
    rows.sort();
    rows
}

async fn delete(link: &Link, document: DocumentId) {
    link.send(Request::DeleteDocument { document }).await.unwrap();
}

async fn tidy(cluster: &impl Cluster) {
    tables::tidy(cluster, &ColumnCache::default()).await.unwrap();
}

fn field(name: &str, value: &str) -> TextFields {
    [(name.to_owned(), value.to_owned())].into()
}

async fn set_field(link: &Link, row: DocumentId, name: &str, value: &str) {
    link.send(Request::SetFields { texts: [(row, field(name, value))].into() }).await.unwrap();
}

#[test]
fn a_deleted_row_stays_in_the_blocks_until_its_table_is_tidied() {
    let outcome = |tidies: bool| {
        let story = async move |link: Link| {
            let (_, ids) = import(&link, &[row(1, 0), row(2, 0)]).await;
            delete(&link, ids[0]).await;
            if tidies {
                tidy(&link).await;
            }
        };
        outcome_of(story, &[row(1, 0)])
    };
    assert_eq!(outcome(true), Ok(()));
    assert!(
        matches!(outcome(false), Err(Violation::NoRecovery(missing)) if missing.starts_with("the erasure"))
    );
}

#[test]
fn an_import_that_another_version_overtakes_is_planned_again() {
    tell(async |link| {
        let (_, ids) = import(&link, &[row(1, 0), row(2, 0), row(3, 0)]).await;
        let slow = overtaken(&link, async move |link| {
            delete(&link, ids[2]).await;
            tidy(&link).await;
        });
        import(&slow, &[row(1, 0), row(2, 1), row(3, 0)]).await;
        assert_eq!(counted(&link).await, [row(1, 0), row(2, 1)]);
    });
}

#[test]
fn the_removal_of_an_empty_table_spares_rows_that_were_imported_meanwhile() {
    tell(async |link| {
        let (_, ids) = import(&link, &[row(1, 0)]).await;
        delete(&link, ids[0]).await;
        tidy(&overtaken(&link, async |link| drop(import(&link, &[row(2, 0)]).await))).await;
        assert_eq!(counted(&link).await, [row(2, 0)]);
    });
}

#[test]
fn a_table_goes_with_its_last_row() {
    tell(async |link| {
        let (_, ids) = import(&link, &[row(1, 0)]).await;
        delete(&link, ids[0]).await;
        tidy(&link).await;
        assert!(catalogue(&link).await.tables.stored.is_empty());
    });
}

#[test]
fn a_field_that_is_typed_meanwhile_brings_back_no_earlier_value_of_another_one() {
    tell(async |link| {
        let (table, ids) = import(&link, &[row(1, 0)]).await;
        let id = ids[0];
        set_field(&link, id, "code", "old").await;
        let slow = overtaken(&link, async move |link| set_field(&link, id, "note", "typed").await);
        tables::describe_rows(&slow, &ColumnCache::default(), table, &[(id, field("code", "new"))])
            .await
            .unwrap();

        let rows = catalogue(&link).await.tables.rows.clone();
        let (table, row) = rows.row(rows.find(id).unwrap());
        let fields = table.fields_of(row);
        assert_eq!([&fields["code"], &fields["note"]], ["new", "typed"]);
    });
}

#[test]
fn a_table_that_cannot_be_read_is_neither_skipped_nor_added_again() {
    tell(async |link| {
        let (table, ids) = import(&link, &[row(1, 0)]).await;
        import(&link, &[row(1, 1)]).await;
        let blind = Intercepted { link: link.clone(), handler: Rc::default(), has_blocks: false };
        let cache = ColumnCache::default();

        assert!(tables::describe_rows(&blind, &cache, table, &[(ids[0], field("code", "x"))]).await.is_err());
        assert!(tables::make_current(&blind, &cache, &[ids[0]].into(), Rights::All).await.is_err());
        let unread = Catalogue::read(&blind, &cache).await.unwrap();
        assert_eq!(unread.deletion(&["key=k1".to_owned()]).unwrap_err().code, ErrorCode::NotReady);
        assert!(files::import(blind, Arc::default(), reviews(&link), &[row(1, 2)]).await.is_err());
        assert_eq!(counted(&link).await, [row(1, 1)]);
    });
}

#[test]
fn an_export_under_another_name_is_not_added_while_a_table_cannot_be_read() {
    tell(async |link| {
        let rows = [1, 2, 3, 4].map(|key| row(key, 0));
        import(&link, &rows).await;
        let blind = Intercepted { link: link.clone(), handler: Rc::default(), has_blocks: false };
        let export = |in_doubt| {
            let placement = Placement::File { file: None, intent: Intent::Add(in_doubt) };
            let table = files::new_table("export.csv", placement, Fields::new(), link.new_id());
            files::import(blind.clone(), Arc::default(), table, &rows)
        };

        assert_eq!(export(InDoubt::Ask).await.unwrap_err().code, ErrorCode::NotReady);
        assert_eq!(counted(&link).await, rows);
        export(InDoubt::KeepBoth).await.unwrap();
    });
}

#[test]
fn an_import_is_not_added_beside_a_namesake_that_has_appeared_and_cannot_be_read() {
    tell(async |link| {
        let blind = Intercepted { link: link.clone(), handler: Rc::default(), has_blocks: false };
        let slow = Import::begin(blind, Arc::default(), reviews(&link)).await.unwrap();
        import(&link, &[row(1, 0)]).await;
        assert!(files::read(slow, &[row(1, 1)]).await.is_err());
        assert_eq!(counted(&link).await, [row(1, 0)]);
    });
}

#[test]
fn a_condition_that_all_rows_meet_spares_rows_that_were_imported_meanwhile() {
    tell(async |link| {
        import(&link, &[row(1, 0)]).await;
        let plan = catalogue(&link).await.deletion(&["key=k1".to_owned()]).unwrap();
        import(&link, &[row(1, 0), row(2, 0)]).await;

        let deletion = Request::DeleteTexts { ids: plan.current, rows: plan.rows, keeps_results: false };
        link.send(deletion).await.unwrap();
        assert_eq!(counted(&link).await, [row(2, 0)]);
    });
}

#[test]
fn a_temporary_table_replaces_nothing() {
    tell(async |link| {
        import(&link, &[row(1, 0)]).await;
        let temporary = NewTable { retention: Retention::Transient, ..reviews(&link) };
        files::import(link.clone(), Arc::default(), temporary, &[row(1, 1)]).await.unwrap();
        assert_eq!(counted(&link).await, [row(1, 0), row(1, 1)]);
    });
}

#[test]
fn of_two_first_imports_at_once_the_one_that_ends_later_counts() {
    tell(async |link| {
        let slow = Import::begin(link.clone(), Arc::default(), reviews(&link)).await.unwrap();
        import(&link, &[row(1, 0)]).await;
        files::read(slow, &[row(1, 1)]).await.unwrap();
        assert_eq!(counted(&link).await, [row(1, 1)]);
    });
}

#[test]
fn an_import_that_the_same_file_overtakes_stores_no_row_again() {
    tell(async |link| {
        import(&link, &[row(1, 0)]).await;
        let rows = [row(1, 0), row(2, 0)];
        let slow = Import::begin(link.clone(), Arc::default(), reviews(&link)).await.unwrap();
        let (_, ids) = import(&link, &rows).await;

        let repeated = files::read(slow, &rows).await.unwrap();
        assert!(repeated.is_unchanged);
        assert_eq!(import(&link, &rows).await.1, ids);
        assert_eq!(counted(&link).await, rows);
    });
}

#[test]
fn a_count_that_lacks_a_revived_version_is_not_kept() {
    tell(async |link| {
        import(&link, &[row(1, 0), row(2, 0)]).await;
        let (table, ids) = import(&link, &[row(1, 1), row(2, 0)]).await;
        delete(&link, ids[0]).await;

        let options = JobOptions { mode: Mode::Whitespace, top: 1, verify: 1 };
        let submit = Request::SubmitJob {
            job: None,
            documents: vec![table],
            options,
            kind: JobKind::Words,
            left_out: Vec::new(),
        };
        let Ok(Reply::Job(job)) = link.send(submit).await else { panic!("no job") };
        link.send(Request::AwaitJob { job: job.id }).await.unwrap();
        tidy(&link).await;

        let Ok(Reply::Job(job)) = link.send(Request::GetJob { job: job.id }).await else { panic!("no job") };
        assert!(matches!(job.state, JobState::Deleted(_)), "{:?}", job.state);
    });
}

#[test]
fn a_job_counts_a_table_with_a_revived_version_only_once_it_is_tidied() {
    tell(async |link| {
        import(&link, &[row(1, 0), row(2, 0)]).await;
        let (_, ids) = import(&link, &[row(1, 1), row(2, 0)]).await;
        let gets_job = async || {
            let catalogue = catalogue(&link).await;
            let texts = catalogue.selected(catalogue.choose("", Stored::Once).unwrap(), words::Mode::Words);
            let purpose = stored::counts::Purpose::Question;
            stored::counts::start(&link, &catalogue, Vec::new(), &texts, purpose).await.unwrap().is_some()
        };

        delete(&link, ids[0]).await;
        assert!(!gets_job().await);
        tidy(&link).await;
        assert!(gets_job().await);
    });
}
