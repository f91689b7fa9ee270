//! Stores the groups of rows that the page passes on from the worker for files.

use super::link::{NodeLink, unexpected};
use super::row_tasks;
use base::ids::DocumentId;
use base::limits;
use bridge::Attachment;
use bridge::import::{Done, Step, TableFile};
use catalogue::{Origin, Placement};
use futures_channel::mpsc::UnboundedReceiver;
use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use gloo_timers::future::TimeoutFuture;
use node::api::{ErrorCode, Request};
use node::state_machine::Retention;
use questions::report::{counted, thousands};
use rows::NewGroup;
use std::sync::Arc;
use stored::tables::{ColumnCache, FromDownload, Import, Imported, NewTable};
use stored::{Cluster as _, ServiceResult, request_error};

struct Importer {
    node: NodeLink,
    cache: Arc<ColumnCache>,
    table: Option<OpenTable>,
    /// The tables that stand for those of this import so far.
    arrived: Vec<DocumentId>,
}

struct OpenTable {
    import: Import<NodeLink>,
    rows: usize,
    rows_max: usize,
}

/// Answers each step in turn.
pub async fn serve(
    node: NodeLink,
    mut steps: UnboundedReceiver<(Step, Attachment)>,
    reply: impl Fn(ServiceResult<Done>),
) {
    let mut importer =
        Importer { node: node.with_retries(), cache: Arc::default(), table: None, arrived: Vec::new() };
    loop {
        let pause = TimeoutFuture::new(limits::UPLOAD_KEEP_INTERVAL.as_millis() as u32);
        match select(steps.next(), pause).await {
            Either::Left((Some((step, attachment)), _)) => reply(importer.take(step, attachment).await),
            Either::Left((None, _)) => return,
            Either::Right(_) => {
                if let Some(table) = &importer.table {
                    let _reported_by_the_next_step = table.import.keep_alive().await;
                }
            }
        }
    }
}

impl Importer {
    async fn take(&mut self, step: Step, attachment: Attachment) -> ServiceResult<Done> {
        match step {
            Step::Begin(file) => self.begin(file).await?,
            Step::Add(group) => {
                let Attachment::Bytes(bytes) = attachment else { return Err(unexpected()) };
                let texts = bytes.subarray(0, group.text_bytes).to_vec();
                let columns = bytes.subarray(group.text_bytes, bytes.length()).to_vec();
                bridge::release(&bytes);
                self.add(NewGroup::decode(texts, &columns).map_err(|_| unexpected())?, group.text_columns)
                    .await?;
            }
            Step::Finish(origin) => {
                let imported = match self.table.take().ok_or_else(unexpected)?.import.finish(origin).await? {
                    Ok(imported) => imported,
                    Err(doubt) => return Ok(Done::InDoubt(doubt)),
                };
                self.arrived.push(imported.table);
                return Ok(Done::Stored { table: imported.table, notes: notes_on(imported) });
            }
            Step::Abandon => {
                self.table = None;
                self.node.finish_discards().await;
                return Ok(Done::Abandoned);
            }
            Step::Task(task) => return row_tasks::run(&self.node, &self.cache, &task).await.map(Done::Rows),
        }
        Ok(Done::Taken)
    }

    async fn begin(
        &mut self,
        TableFile { name, label, text_columns, intent, is_manager, rows_max, downloaded }: TableFile,
    ) -> ServiceResult<()> {
        // Only the leader answers this, so the node has caught up afterwards.
        self.node.send(Request::ListDocuments).await?;

        let arrived = self.arrived.clone();
        let download = downloaded.as_ref().map(|table| FromDownload::new(table, arrived));
        let new = NewTable {
            name,
            label,
            text_columns,
            retention: Retention::Keep,
            rights: self.node.rights(is_manager).await?,
            placement: Placement::File { file: None, intent },
            fields: Origin::Unknown.of(downloaded.map(|table| table.fields).unwrap_or_default()),
            id: None,
            bytes: None,
            download,
        };
        let import = Import::begin(self.node.clone(), self.cache.clone(), new).await?;
        self.table = Some(OpenTable { import, rows: 0, rows_max });
        Ok(())
    }

    async fn add(&mut self, group: NewGroup, text_columns: Vec<String>) -> ServiceResult<()> {
        let table = self.table.as_mut().ok_or_else(unexpected)?;
        table.rows += group.columns.len();
        if table.rows > table.rows_max {
            let message = format!("a table has at most {} rows here", thousands(table.rows_max as u64));
            return Err(request_error(
                ErrorCode::TooLarge,
                message,
                "split the file, or open it with the program wordraft",
            ));
        }
        table.import.take(group, text_columns).await
    }
}

fn notes_on(Imported { is_unchanged, versions, mut notes, .. }: Imported) -> Vec<String> {
    if is_unchanged {
        notes.push("the room had these rows already".to_owned());
    }
    if versions.replaced_rows > 0 {
        notes.push(format!(
            "replaced: {} of an earlier version",
            counted(versions.replaced_rows as u64, "row")
        ));
    }
    notes
}
