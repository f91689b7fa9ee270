//! Finds, describes, deletes and restores rows that are stored in groups. A worker of this tab does that, so it needs no server.

use super::controller::{Controller, describe};
use super::group_import::start_worker;
use super::model::Model;
use super::question::Question;
use crate::page::browser::address;
use api::DocumentView;
use base::ids::DocumentId;
use bridge::Attachment;
use bridge::answers::{FromAnswers, ToAnswers};
use bridge::import::{Done, RowTask, Step};
use node::state_machine::TextFields;

const STOPPED: &str = "the table may be too large for this browser. Reload the page, and try again";

impl Controller {
    /// The rows that these cells of a sheet may name, with their earlier versions.
    pub async fn find_rows(&self, cells: Vec<String>) -> Result<Vec<DocumentView>, String> {
        let rows = self.run_task(&RowTask::Find(cells)).await?;
        serde_json::from_str(&rows).map_err(|error| error.to_string())
    }

    /// Like [`Controller::describe`], but with one commit for each table, however many rows change.
    pub async fn describe_rows(&self, rows: Vec<(DocumentId, TextFields)>) -> Result<(), String> {
        if !rows.is_empty() {
            self.run_task(&RowTask::Describe(rows)).await?;
        }
        Ok(())
    }

    /// Like [`Controller::delete`]. Only the blocks of their tables know the earlier versions of rows, which would otherwise count again.
    pub fn delete_with_versions(&self, model: &Model, document: DocumentId, ids: Vec<DocumentId>) {
        let is_row = |id: &DocumentId| model.table_of(*id).is_some_and(|table| table.id != *id);
        let (rows, texts): (Vec<_>, Vec<_>) = ids.into_iter().partition(is_row);
        if rows.is_empty() {
            return self.delete(document, texts);
        }

        self.spawn(async move |controller| {
            let found = controller.run_task(&RowTask::WithVersions(rows)).await;
            match found.and_then(|ids| serde_json::from_str(&ids).map_err(|error| error.to_string())) {
                Ok(rows) => controller.delete(document, [rows, texts].concat()),
                Err(why) => controller.report(format!("Nothing was deleted: {why}")),
            }
        });
    }

    /// Like [`Controller::restore`].
    pub async fn restore_row(&self, row: DocumentId) {
        match self.run_task(&RowTask::Restore { row, is_manager: address::is_for_manager() }).await {
            Ok(_) => self.open(Some(Question::word_list(""))),
            Err(why) => self.report(format!("The row was not restored: {why}")),
        }
    }

    /// The worker ends with the future, which frees the columns that it has read.
    async fn run_task(&self, task: &RowTask) -> Result<String, String> {
        let client = self.client().ok_or("this page is not a member of the cluster")?;
        let mut worker = start_worker(self, &client)
            .await
            .map_err(|why| format!("the code for tables could not be loaded ({why})"))?;

        let task = serde_json::to_string(task).expect("a task is JSON");
        worker.send(&ToAnswers::Import(Step::Task(task)), Attachment::None);
        match worker.receive().await {
            Some((FromAnswers::Imported(Ok(Done::Rows(rows))), _)) => Ok(rows),
            Some((FromAnswers::Imported(Err(error)), _)) => Err(describe(&error)),
            _ => Err(STOPPED.to_owned()),
        }
    }
}
