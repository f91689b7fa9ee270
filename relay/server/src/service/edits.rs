//! Asks the node to read or change its catalogue.

use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use api::OtherVersions;
use base::ids::DocumentId;
use catalogue::released::is_of_table;
use catalogue::{Answer, BATCH_MAX, Edit, Query, Report, Rights, TrashPage};
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::{JobState, TextFields};
use std::collections::BTreeSet;

impl NodeHandle {
    pub(crate) async fn read_catalogue(&self, query: Query) -> ServiceResult<Answer> {
        unpack!(self.request(Request::ReadCatalogue { query }).await?, Reply::Catalogue(answer) => answer)
    }

    /// A text that is being counted cannot go to the trash. If questions have started those counts, this waits for them.
    pub(crate) async fn edit(&self, edit: Edit, rights: Rights) -> ServiceResult<Report> {
        let may_trash = matches!(edit, Edit::MoveFiles(_) | Edit::MissFiles(_) | Edit::FinishFile(_));
        let request = Request::Edit { edit: Box::new(edit), rights };
        let reply = match self.request(request.clone()).await {
            Err(error) if error.code == ErrorCode::Conflict && may_trash => {
                for job in
                    self.jobs().await?.iter().filter(|job| job.state == JobState::Running && job.is_common())
                {
                    self.await_job(job.id).await?;
                }
                self.request(request).await?
            }
            reply => reply?,
        };
        unpack!(reply, Reply::Edited(report) => *report)
    }

    pub(crate) async fn trash(
        &self,
        after: Option<(base::time::Time, DocumentId)>,
    ) -> ServiceResult<TrashPage> {
        unpack!(self.read_catalogue(Query::Trash { after }).await?, Answer::Trash(page) => page)
    }

    /// Lets texts replace their namesakes, or restores earlier versions.
    pub(crate) async fn make_current(
        &self,
        chosen: BTreeSet<DocumentId>,
        rights: Rights,
    ) -> ServiceResult<OtherVersions> {
        let listed = self.catalogue().await?;
        let no_fields = TextFields::new();
        let is_row = |id: &DocumentId| {
            listed
                .text(*id)
                .is_some_and(|text| is_of_table(&text.name, listed.fields.get(id).unwrap_or(&no_fields)))
        };
        let (rows, texts): (Vec<DocumentId>, Vec<DocumentId>) = chosen.into_iter().partition(is_row);

        let mut versions = OtherVersions::default();
        if !rows.is_empty() {
            versions = self.replace_rows(&rows.into_iter().collect(), rights).await?;
        }
        for batch in texts.chunks(BATCH_MAX) {
            let Report { replaced, kept, .. } = self.edit(Edit::MakeCurrent(batch.to_vec()), rights).await?;
            versions.append(OtherVersions { replaced, kept });
        }
        Ok(versions)
    }
}
