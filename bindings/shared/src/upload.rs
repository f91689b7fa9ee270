//! Stores files on a cluster, with the fields in their names.

use crate::cluster::Room;
use crate::files::left_out;
use crate::{Error, Table, file_error};
use api::client::{Details, Transport, Upload, read_piece};
use api::{AddedDocument, AddedFile, Replace, code};
use futures_util::{StreamExt as _, stream};
use local::{Input, document_names};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Serialize, Deserialize)]
struct Adding {
    #[serde(default)]
    replace: bool,
    #[serde(default)]
    keep_both: bool,
    /// The names that the package has made up. They say nothing about versions.
    #[serde(default)]
    unnamed: BTreeSet<String>,
}

impl<T: Transport> Room<'_, T> {
    pub async fn add(&self, inputs: Vec<Input>) -> Result<Table, Error> {
        let options = &self.call.options;
        let Adding { replace, keep_both, unnamed } = self.call.own()?;
        options.check(&inputs)?;
        let pattern = options.settings(self.call.common.word_rules())?.fields;
        let mut documents = Vec::new();
        let mut warnings = Vec::new();
        let mut first_refusal = None;
        let mut first_doubt = None;
        for (input, name) in inputs.iter().zip(document_names(&inputs)) {
            let details = Details {
                replace: replace.then_some(Replace::Name),
                keep_both: keep_both || !replace && unnamed.contains(input.name()),
                source: input.source_id(),
                bytes: input.size(),
                fields: BTreeMap::new(),
                path_fields: input.path_fields(&name, pattern.as_ref()),
                name_fields: pattern.as_ref().map(ToString::to_string),
            };
            let stored = match self.upload(input, &name, &details).await {
                Err(error) if error.is(code::UNREADABLE_FILE) => {
                    warnings.push(left_out(&name, &error.message, &error.hint));
                    first_refusal.get_or_insert(Error {
                        message: format!("{name} cannot be read: {}", error.message),
                        ..error
                    });
                    continue;
                }
                Err(error) if error.is(code::MAY_BE_VERSION) => {
                    first_doubt.get_or_insert(error);
                    continue;
                }
                stored => stored?,
            };
            warnings
                .extend(stored.refused.iter().map(|file| left_out(&file.name, &file.message, &file.hint)));
            for AddedDocument { document, notes, .. } in stored.into_documents() {
                warnings.extend(notes.iter().map(|note| format!("{}: {note}", document.name)));
                // In a table, the pattern applies to the name of each row.
                if let Some(pattern) = &pattern
                    && document.rows.is_none()
                    && pattern.fields(input.path_of(&document.name)).is_none()
                {
                    warnings.push(local::Note::NoFields(document.name.clone()).to_string());
                }
                documents.push(document);
            }
        }

        if let Some(doubt) = first_doubt {
            return Err(
                doubt.with_hint("use the option replace if it is a new version, or the option to keep both")
            );
        }
        if let Some(error) = first_refusal.filter(|_| documents.is_empty()) {
            return Err(error);
        }
        Ok(Table { warnings, ..Table::of("documents", json!({ "documents": documents })) })
    }

    async fn upload(&self, input: &Input, name: &str, details: &Details) -> Result<AddedFile, Error> {
        let options = &self.call.options;
        let reading = match input.is_text() {
            true => vec![("as", Some("plain".to_owned()))],
            false => vec![
                ("encoding", options.encoding.clone()),
                ("column", options.column.clone()),
                ("sheet", options.sheet.clone()),
                ("as", options.read_as.map(|genre| genre.as_str().to_owned())),
                ("rows", options.rows.then(|| "true".to_owned())),
            ],
        };
        let given = reading.into_iter().filter_map(|(name, value)| Some((name, value?)));
        // By default, a relay keeps both versions of a text that has no source.
        let asks = (!details.keep_both).then(|| ("keep_both", false.to_string()));
        let parameters = [("name", name.to_owned())].into_iter().chain(given).chain(asks).collect();
        let open = || {
            let (mut source, name) = (input.open().map_err(file_error)?, name.to_owned());
            let piece = move || {
                read_piece(&mut source)
                    .map_err(|error| file_error(local::Error::input(&name, &error)))
                    .transpose()
            };
            Ok(stream::iter(std::iter::from_fn(piece)).boxed())
        };
        let is_rereadable = input.size().is_some();
        self.client
            .store(Upload { name, parameters, is_rereadable, open: &open, waiting: &|_| {} }, details)
            .await
    }
}
