//! Carries out the deletions that [`stored::deletion`] resolves.

use super::ServiceResult;
use crate::driver::NodeHandle;
use crate::long_work;
use api::Deleted;
use base::ids::DocumentId;
use catalogue::{Answer, Query};
use node::api::{ErrorCode, Request, RequestError};
use node::state_machine::{Document, Job, JobState};
use rows::RowSet;
use std::collections::BTreeSet;
use stored::deletion::Plan;

impl NodeHandle {
    /// Deletes the selected texts and rows with their earlier versions. Nothing is deleted unless `may_delete` allows all of them.
    pub(crate) async fn delete_selected<E: From<RequestError>>(
        &self,
        selections: &[String],
        keeps_results: bool,
        may_delete: impl Fn(&Document) -> Result<(), E>,
    ) -> Result<Deleted, E> {
        let catalogue = self.catalogue().await?;
        let Plan { earlier, current, rows, changed, report } =
            long_work::run(|| catalogue.deletion(selections))?;
        changed.iter().try_for_each(&may_delete)?;

        // An earlier version that the client does not see is another author's, and would count again.
        let whole = self.whole_catalogue().await?;
        let doomed: BTreeSet<&DocumentId> = current.iter().collect();
        let versions = whole.identities.replaced().filter(|(_, current)| doomed.contains(current));
        versions.filter_map(|(text, _)| whole.text(text)).try_for_each(&may_delete)?;

        self.delete_with_rows([earlier, current].concat(), rows, keeps_results).await?;
        Ok(report)
    }

    /// Like [`NodeHandle::delete_selected`]. Clients delete many texts in a row, so one without versions does not list the whole room.
    pub(crate) async fn delete_by_id<E: From<RequestError>>(
        &self,
        id: DocumentId,
        keeps_results: bool,
        may_delete: impl Fn(&Document) -> Result<(), E>,
    ) -> Result<(), E> {
        let text = self.any_text(id).await?;
        let is_alone = self.document(id).await.is_ok_and(|text| !text.is_table())
            && self.read_catalogue(Query::EarlierVersions(id)).await? == Answer::Texts(Vec::new());
        if !is_alone {
            return self.delete_selected(&[id.to_string()], keeps_results, may_delete).await.map(drop);
        }

        may_delete(&text)?;
        Ok(self.delete_texts(vec![id], keeps_results).await?)
    }

    /// Deletes texts, tables and rows in one commit. It cancels the counts of them that questions have started, since no client asked
    /// for those. Any other running job is a conflict.
    pub async fn delete_texts(&self, ids: Vec<DocumentId>, keeps_results: bool) -> ServiceResult<()> {
        self.delete_with_rows(ids, Vec::new(), keeps_results).await
    }

    async fn delete_with_rows(
        &self,
        ids: Vec<DocumentId>,
        rows: Vec<RowSet>,
        keeps_results: bool,
    ) -> ServiceResult<()> {
        if ids.is_empty() && rows.is_empty() {
            return Ok(());
        }

        let doomed: BTreeSet<DocumentId> =
            ids.iter().copied().chain(rows.iter().map(|set| set.table)).collect();
        let request = Request::DeleteTexts { ids, rows, keeps_results };
        let delete = async || self.request(request.clone()).await.map(drop);
        let conflict = match delete().await {
            Err(error) if error.code == ErrorCode::Conflict => error,
            deleted => return deleted,
        };

        let is_affected = |text: &DocumentId| doomed.range(rows::rows_of(*text)).next().is_some();
        let mut jobs = self.all_jobs().await?;
        jobs.retain(|job| job.state == JobState::Running && job.documents.iter().any(is_affected));
        if !jobs.iter().all(Job::is_common) {
            return Err(conflict);
        }
        for job in jobs {
            self.cancel_job(job.id).await?;
        }
        delete().await
    }
}
