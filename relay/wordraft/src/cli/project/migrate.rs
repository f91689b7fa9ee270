//! Release 0.4.0 kept a project's knowledge in a local record. This hands it to the room.

use super::room::change;
use crate::cli::client::Client;
use crate::cli::documents;
use crate::cli::failure::Failure;
use api::client::{Details, Upload};
use api::{AdoptedFile, ProjectChange, Replace};
use base::ids::{DocumentId, Hash, RoomName};
use catalogue::{BATCH_MAX, File};
use futures_util::{StreamExt as _, stream};
use node::state_machine::TextFields;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Deserialize)]
pub struct Record {
    pub room: RoomName,
    pub options: Vec<String>,
    /// By the names of the files.
    files: BTreeMap<String, StoredFile>,
    /// Files that were edited, renamed or deleted, oldest first.
    former: Vec<FormerFile>,
}

#[derive(Debug, Deserialize)]
struct StoredFile {
    /// `None` if it changed while it was read.
    digest: Option<Hash>,
    content: Option<Hash>,
    options: Hash,
    texts: Vec<DocumentId>,
}

#[derive(Debug, Deserialize)]
struct FormerFile {
    name: String,
    content: Option<Hash>,
    /// In the order of the file.
    texts: Vec<FormerText>,
}

#[derive(Debug, Deserialize)]
struct FormerText {
    fields: TextFields,
}

/// No file has this content, and none is read with these options.
fn unknown() -> Hash {
    Hash::of(b"unknown")
}

impl Record {
    /// It may be repeated after an interruption. `known` are the room's files.
    pub async fn hand_over(&self, client: &Client, known: &BTreeMap<String, File>) -> Result<(), Failure> {
        let adopted = self.stored_files(client).await?;
        for files in adopted.chunks(BATCH_MAX) {
            change(client, ProjectChange { adopted: files.to_vec(), ..ProjectChange::default() }).await?;
        }

        // Only the record has the fields of deleted files. They go to the trash with empty texts, and return with their files.
        let contents: BTreeSet<Option<Hash>> = self.files.values().map(|file| file.content).collect();
        let is_deleted = |file: &&FormerFile| {
            let has_fields = file.texts.iter().any(|text| !text.fields.is_empty());
            let is_stored = known.get(&file.name).is_some_and(|known| known.options != Some(unknown()));
            has_fields
                && !is_stored
                && !self.files.contains_key(&file.name)
                && !contents.contains(&file.content)
        };
        let deleted: BTreeMap<&String, &FormerFile> =
            self.former.iter().filter(is_deleted).map(|file| (&file.name, file)).collect();
        for file in deleted.into_values() {
            file.store_fields(client).await?;
            change(client, ProjectChange { missing: vec![file.name.clone()], ..ProjectChange::default() })
                .await?;
        }
        Ok(())
    }

    /// The room may have been restored from an older backup, and lack some of the texts.
    async fn stored_files(&self, client: &Client) -> Result<Vec<AdoptedFile>, Failure> {
        let mut versions = BTreeMap::<DocumentId, Vec<DocumentId>>::new();
        for text in documents::chosen(client, "", None).await? {
            // The room has converted the versions of all texts but rows.
            if text.replaced_by.is_none() || text.table.is_some() {
                versions.entry(text.replaced_by.unwrap_or(text.id)).or_default().push(text.id);
            }
        }

        let mut adopted = Vec::new();
        for (path, file) in
            self.files.iter().filter(|(_, file)| file.texts.iter().all(|id| versions.contains_key(id)))
        {
            adopted.push(AdoptedFile {
                path: path.clone(),
                digest: file.digest.and(file.content).unwrap_or_else(unknown),
                options: file.options,
                documents: file.texts.iter().flat_map(|id| &versions[id]).copied().collect(),
            });
        }
        Ok(adopted)
    }
}

impl FormerFile {
    async fn store_fields(&self, client: &Client) -> Result<(), Failure> {
        let reading = format!("{}.{}", self.content.unwrap_or_else(unknown), unknown());
        for (number, text) in (1..).zip(&self.texts) {
            let name = if self.texts.len() == 1 {
                self.name.clone()
            } else {
                format!("{}, row {number}", self.name)
            };
            let file = Upload {
                name: &self.name,
                parameters: vec![("name", name), ("as", "plain".to_owned()), ("reading", reading.clone())],
                is_rereadable: true,
                open: &|| Ok(stream::empty().boxed()),
                waiting: &|_| {},
            };
            let details = Details {
                replace: Some(Replace::Project),
                keep_both: false,
                source: Some(self.name.clone()),
                bytes: None,
                fields: text.fields.clone(),
                path_fields: TextFields::new(),
                name_fields: None,
            };
            client.store(file, &details).await?;
        }
        Ok(())
    }
}
