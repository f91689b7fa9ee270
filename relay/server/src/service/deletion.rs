//! Carries out the deletions that [`stored::deletion`] resolves.

use super::ServiceResult;
use crate::driver::NodeHandle;
use crate::long_work;
use api::Deleted;
use base::ids::DocumentId;
use catalogue::{Answer, Query};
use node::api::{Request, RequestError};
use node::state_machine::Document;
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

    /// Deletes texts, tables and rows in one commit. That cancels the running counts of them.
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

        self.request(Request::DeleteTexts { ids, rows, keeps_results }).await.map(drop)
    }
}
