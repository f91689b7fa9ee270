//! Stores the rows of tables as texts: [in groups](super::group_import), or one by one if the table has been stored that way. Such an import is
//! marked until it is complete, and can continue where it was interrupted.

use super::controller::Controller;
use super::group_import::{Ended, GroupImport};
use super::model::{Action, Model, TableProgress, may_change};
use super::upload::{SMALL_UPLOADS_AT_ONCE, StoredText, Taken};
use crate::client::Client;
use crate::page::browser::address;
use crate::page::browser::lifecycle::Listener;
use crate::page::browser::reading::{Found, InputFile, Plain, ReadText, Reading};
use api::OtherVersions;
use base::ids::{DocumentId, Hash};
use base::limits;
use catalogue::Rights;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node::api::{Reply, Request, RequestError};
use node::sources::{IMPORTING, Import, REPLACED_BY, Replacement, Sources, TABLE};
use node::state_machine::{Document, TextFields};
use std::collections::{BTreeMap, BTreeSet};
use words::Mode;

/// The rows whose fields are set together. They fit into one command.
const ROWS_PER_STEP: usize = 256;

/// An import that has not finished.
pub struct Interrupted {
    import: Import,
    /// The rows that it has stored, by their names and their content.
    rows: BTreeMap<(String, Hash), DocumentId>,
    /// Those that are certainly its own.
    certain: BTreeSet<DocumentId>,
}

impl Interrupted {
    /// Those that this page may continue.
    pub fn all(model: &Model) -> Vec<Interrupted> {
        let sources = model.sources();
        let permission = address::permission();
        let mut all = Vec::new();
        for (first, import) in sources.imports() {
            // Older rows are those of a complete, earlier version.
            let texts = model.documents.values().filter(|text| {
                text.added_at >= first.added_at
                    && sources.is_imported(text, first, &import)
                    && may_change(model, text, permission)
            });
            let short = texts.clone().filter(|text| text.blocks.len() == 1);
            let rows = short.map(|text| ((text.name.clone(), text.blocks[0].hash), text.id)).collect();
            let certain = texts.filter(|text| sources.is_certainly_imported(text, first, &import));
            let certain = certain.map(|text| text.id).collect();
            all.push(Interrupted { import, rows, certain });
        }
        all
    }

    async fn stored(&self, (text, content): &ReadText) -> Option<DocumentId> {
        let bytes = content.read(0, limits::CHUNK_BYTES + 1).await.ok()?;
        self.rows.get(&(text.name.clone(), Hash::of(&bytes))).copied()
    }
}

/// Plans how `rows` replace others among the room's `texts`.
fn pair_rows(
    texts: &[Document],
    fields: &BTreeMap<DocumentId, TextFields>,
    rows: &BTreeSet<DocumentId>,
) -> Replacement {
    let author = |text: &Document| text.by.as_ref().map(|by| by.id);
    let me = texts.iter().find(|text| rows.contains(&text.id)).and_then(author);
    let rights = if address::is_for_manager() { Rights::All } else { Rights::Own(me) };
    Sources::new(texts, fields).make_current(rows, &|text| rights.cover_member(author(text)))
}

impl Controller {
    /// Like [`Controller::count`], for files whose rows are texts. `expected` is the number of those, as far as it is known.
    pub fn import(&self, files: Vec<InputFile>, expected: usize, interrupted: Vec<Interrupted>, mode: Mode) {
        let Some(client) = self.client() else { return };
        address::ask_to_keep_storage();
        self.open(None);
        self.dispatch(Action::Arrived(Vec::new()));

        self.spawn(async move |controller| {
            let ask_first = |event: web_sys::Event| event.prevent_default();
            let _leaving =
                web_sys::window().map(|window| Listener::new(window.into(), "beforeunload", ask_first));
            controller.finish_deletions().await;
            let mut taken = Vec::new();
            let outcome = controller.import_files(&client, &files, expected, &interrupted, &mut taken).await;
            controller.dispatch(Action::Importing(None));
            match outcome {
                Ok(()) | Err(Ended::Cancelled) => controller.count_taken(files, taken, None, mode).await,
                Err(Ended::Failed(error)) => controller.complain(&error),
            }
        });
    }

    /// Lets new rows take the place of their table's earlier ones, or restores earlier rows.
    pub(super) async fn replace_rows(&self, rows: &BTreeSet<DocumentId>) -> OtherVersions {
        if rows.is_empty() {
            return OtherVersions::default();
        }
        let Some(Ok(Reply::Texts { documents, fields, .. })) = self.ask(Request::ListTexts).await else {
            return OtherVersions::default();
        };

        let plan = pair_rows(&documents, &fields, rows);
        self.set_fields(plan.changes.into_iter().collect()).await;
        OtherVersions { replaced: plan.replaced, kept: plan.kept }
    }

    /// Lets earlier rows count again, besides their successors.
    pub(super) async fn separate_rows(&self, rows: &BTreeSet<DocumentId>) {
        let unmarked = |id: &DocumentId| (*id, [(REPLACED_BY.to_owned(), String::new())].into());
        self.set_fields(rows.iter().map(unmarked).collect()).await;
    }

    async fn import_files(
        &self,
        client: &Client,
        files: &[InputFile],
        expected: usize,
        interrupted: &[Interrupted],
        taken: &mut Vec<Taken>,
    ) -> Result<(), Ended> {
        let show = |file: &InputFile| {
            self.dispatch(Action::Importing(Some(TableProgress {
                name: file.name.clone(),
                ..TableProgress::default()
            })));
        };
        files.iter().take(1).for_each(show);

        let mut groups = GroupImport::start(self, client, expected).await?;
        let mut reading = Reading::default();
        for (at, file) in files.iter().enumerate() {
            let found = if let Some(mut rest) = groups.file(files, at).await? {
                taken.append(&mut rest.stored);
                rest.found
            } else {
                show(file);
                let content = file.blob.clone().map_or_else(Plain::Unreadable, Plain::Other);
                reading.read(file, content, &self.build_notice()).await
            };

            // An archive can have several tables.
            let mut tables = BTreeMap::<String, Vec<ReadText>>::new();
            for found in found {
                match found {
                    Found::Text(row) => {
                        let table = row.0.fields.get(TABLE).unwrap_or(&file.name);
                        tables.entry(table.clone()).or_default().push(row);
                    }
                    Found::Refused(why) => taken.push(Taken::Refused { why, file: at }),
                    Found::Table(preview) => taken.push(Taken::Table { preview, file: at }),
                    Found::Rows => {}
                }
            }

            for (table, rows) in tables {
                let earlier: Vec<_> =
                    interrupted.iter().filter(|earlier| earlier.import.is_of(&table)).collect();
                let all = rows.len();
                let before = taken.len();
                self.dispatch(Action::FilesAdded(all));
                let outcome =
                    self.import_rows(client, at, Import::new(table, all), rows, &earlier, taken).await;
                self.dispatch(Action::FilesDone(all - (taken.len() - before)));
                outcome?;
            }
        }
        Ok(())
    }

    async fn import_rows(
        &self,
        client: &Client,
        file: usize,
        import: Import,
        mut rows: Vec<ReadText>,
        earlier: &[&Interrupted],
        taken: &mut Vec<Taken>,
    ) -> Result<(), RequestError> {
        // A table's warnings are shown once.
        let notes: BTreeSet<String> =
            rows.iter_mut().flat_map(|(row, _)| std::mem::take(&mut row.notes)).collect();
        let store = async |row: ReadText| {
            for interrupted in earlier {
                if let Some(document) = interrupted.stored(&row).await {
                    let name = row.0.name;
                    let namesakes = row.0.namesakes;
                    let row = Some(row.0.fields);
                    return Ok(Taken::Stored(StoredText {
                        document,
                        name,
                        namesakes,
                        file,
                        row,
                        guess: None,
                        report: Box::default(),
                    }));
                }
            }
            self.upload(client, file, row, None, Box::new(drop)).await
        };

        let mut rows = rows.into_iter();
        let Some(first) = rows.next() else { return Ok(()) };
        let mut first = store(first).await?;
        let completion = described(&mut first);
        let mut leftovers: BTreeSet<DocumentId> =
            earlier.iter().flat_map(|it| it.certain.iter().copied()).collect();
        if let Some((id, _)) = &completion {
            // Until its own fields are set, the mark is all that it needs.
            let mark = [(IMPORTING.to_owned(), import.to_string()), (TABLE.to_owned(), String::new())];
            client.request(Request::SetFields { texts: [(*id, mark.into())].into() }).await?;
            self.dispatch(Action::Noted(*id, notes.into_iter().collect()));
            leftovers.remove(id);
        }
        taken.push(first);
        self.dispatch(Action::FilesDone(1));

        let mut steps =
            stream::iter(rows).map(store).buffered(SMALL_UPLOADS_AT_ONCE).try_chunks(ROWS_PER_STEP);
        while let Some(mut step) = steps.try_next().await.map_err(|failure| failure.1)? {
            let texts: BTreeMap<_, _> = step.iter_mut().filter_map(described).collect();
            texts.keys().for_each(|id| _ = leftovers.remove(id));
            client.request(Request::SetFields { texts }).await?;
            self.dispatch(Action::FilesDone(step.len()));
            taken.append(&mut step);
        }

        // The file has changed since the interruption.
        for document in leftovers {
            client.request(Request::DeleteDocument { document }).await?;
        }
        client.request(Request::SetFields { texts: completion.into_iter().collect() }).await.map(drop)
    }
}

/// The change that gives a row its fields, and removes a mark.
fn described(row: &mut Taken) -> Option<(DocumentId, TextFields)> {
    let Taken::Stored(StoredText { document, row: Some(fields), .. }) = row else { return None };
    let mut fields = std::mem::take(fields);
    fields.insert(IMPORTING.to_owned(), String::new());
    Some((*document, fields))
}
