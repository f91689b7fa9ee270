//! Asks the node to read or change its catalogue.

use super::{ServiceResult, unpack};
use crate::driver::NodeHandle;
use crate::long_work;
use api::OtherVersions;
use base::ids::DocumentId;
use catalogue::doubts::Decision;
use catalogue::{Answer, BATCH_MAX, Edit, Query, Report, Rights, TrashPage};
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::JobState;
use std::collections::BTreeSet;
use stored::tables;
use words::Mode;

impl NodeHandle {
    pub(crate) async fn read_catalogue(&self, query: Query) -> ServiceResult<Answer> {
        unpack!(self.request(Request::ReadCatalogue { query }).await?, Reply::Catalogue(answer) => answer)
    }

    /// The word rules that were `asked` for, or else those of the room.
    pub(crate) async fn word_rules(&self, asked: Option<Mode>) -> ServiceResult<Mode> {
        match asked {
            Some(mode) => Ok(mode),
            None => unpack!(self.read_catalogue(Query::WordRules).await?, Answer::WordRules(mode) => mode),
        }
    }

    /// The current texts and tables that were read from a file, by the digest of its path.
    pub(crate) async fn texts_of_source(&self, file: base::ids::Hash) -> ServiceResult<Vec<DocumentId>> {
        unpack!(self.read_catalogue(Query::TextsOfSource(file)).await?, Answer::Texts(texts) => texts)
    }

    /// `None` unless the text is a transcript.
    pub(crate) async fn labels_of(&self, text: DocumentId) -> ServiceResult<Option<bytes::Bytes>> {
        match self.read_catalogue(Query::Labels(text)).await? {
            Answer::Labels(labels) => Ok(labels),
            _ => Err(super::unexpected_reply()),
        }
    }

    /// A text that is being counted cannot go to the trash. If questions have started those counts, this waits for them.
    pub(crate) async fn edit(&self, edit: Edit, rights: Rights) -> ServiceResult<Report> {
        let may_trash = matches!(edit, Edit::MoveFiles(_) | Edit::MissFiles(_) | Edit::FinishFile(_));
        if may_trash && self.has_deleted_rows().await {
            // A table in the trash is not written again. If this fails, its deleted rows are erased with it.
            let _best_effort = self.erase_deleted_rows().await;
        }

        let request = Request::Edit { edit: Box::new(edit), rights };
        let reply = match self.request(request.clone()).await {
            Err(error) if error.code == ErrorCode::Conflict && may_trash => {
                for job in self
                    .all_jobs()
                    .await?
                    .iter()
                    .filter(|job| job.state == JobState::Running && job.is_common())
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
        let mut page =
            unpack!(self.read_catalogue(Query::Trash { after }).await?, Answer::Trash(page) => page)?;
        let catalogue = self.catalogue().await?;
        long_work::run(|| tables::trashed_rows(&catalogue.tables, after, &mut page));
        Ok(page)
    }

    /// See [`tables::change_trash`].
    pub(crate) async fn change_trashed_rows(
        &self,
        ids: &mut Vec<DocumentId>,
        restores: bool,
    ) -> ServiceResult<Vec<DocumentId>> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let catalogue = self.catalogue().await?;
        long_work::run_async(tables::change_trash(self, &self.columns(), &catalogue.tables, ids, restores))
            .await
    }

    /// Whether the blocks of a table outside the trash still have deleted rows.
    async fn has_deleted_rows(&self) -> bool {
        let look = self.inspect(|node| {
            let catalogue = node.machine().catalogue();
            catalogue.shown_tables().into_iter().any(|table| catalogue.deleted_rows(table).next().is_some())
        });
        look.await == Some(true)
    }

    /// Answers no to all doubts about missing files, and returns their number.
    pub(crate) async fn dismiss_missing(&self) -> ServiceResult<usize> {
        let mut all = 0;
        loop {
            match self.edit(Edit::DismissMissing, Rights::All).await?.dismissed {
                0 => return Ok(all),
                more => all += more,
            }
        }
    }

    /// See [`tables::answer_doubt`].
    pub(crate) async fn answer_doubt(
        &self,
        doubt: DocumentId,
        decision: Decision,
    ) -> ServiceResult<Vec<String>> {
        long_work::run_async(tables::answer_doubt(self, &self.columns(), doubt, decision)).await
    }

    /// Lets texts replace their namesakes, or restores earlier versions.
    pub(crate) async fn make_current(
        &self,
        chosen: BTreeSet<DocumentId>,
        rights: Rights,
    ) -> ServiceResult<OtherVersions> {
        let listed = self.catalogue().await?;
        let (texts, in_tables): (Vec<_>, Vec<_>) =
            chosen.into_iter().partition(|id| listed.text(*id).is_some());
        let in_tables = BTreeSet::from_iter(in_tables);

        let mut versions = OtherVersions::default();
        if !in_tables.is_empty() {
            versions =
                long_work::run_async(tables::make_current(self, &self.columns(), &in_tables, rights)).await?;
        }
        for batch in texts.chunks(BATCH_MAX) {
            let Report { replaced, kept, .. } = self.edit(Edit::MakeCurrent(batch.to_vec()), rights).await?;
            versions.append(OtherVersions::of_texts(replaced, kept));
        }
        Ok(versions)
    }
}
