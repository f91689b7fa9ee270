//! Stores files on a cluster, with the fields in their names.

use crate::call::NoOptions;
use crate::cluster::{Failure, Outcome, Room, text};
use crate::files::left_out;
use crate::http::{get, with_json, with_query};
use crate::table::list;
use crate::{Error, Http, Request, Table};
use local::{Input, document_names};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Read as _;

/// Texts whose fields are set by one request.
const DESCRIBED_MAX: usize = 500;

impl<H: Http> Room<'_, H> {
    pub async fn add(&self, inputs: Vec<Input>) -> Outcome<Table, H> {
        let (options, NoOptions {}) = (&self.call.options, self.call.own()?);
        options.check(&inputs)?;
        let pattern = options.settings()?.fields;
        let (mut documents, mut described, mut warnings, mut first_refusal) =
            (Vec::new(), Vec::new(), Vec::new(), None);
        for (input, name) in inputs.iter().zip(document_names(&inputs)) {
            let mut stored = match self.when_ready(|| self.upload(input, &name)).await {
                Err(Failure::Own(error)) if error.code == "unreadable_file" => {
                    warnings.push(left_out(&name, &error.message, &error.hint));
                    first_refusal.get_or_insert(Error {
                        message: format!("{name} cannot be read: {}", error.message),
                        ..error
                    });
                    continue;
                }
                stored => stored?,
            };
            for entry in list(stored["refused"].take()) {
                warnings.push(left_out(text(&entry["name"]), text(&entry["message"]), text(&entry["hint"])));
            }
            let several = list(stored["documents"].take());
            for mut document in if several.is_empty() { vec![stored] } else { several } {
                let name = text(&document["name"]).to_owned();
                warnings.extend(
                    list(document["notes"].take()).iter().map(|note| format!("{name}: {}", text(note))),
                );
                match pattern.as_ref().map(|pattern| pattern.fields(input.path_of(&name))) {
                    Some(Some(fields)) => {
                        described.push(json!({ "text": document["id"], "fields": fields }));
                        fields
                            .into_iter()
                            .for_each(|(field, value)| document["fields"][field] = value.into());
                    }
                    Some(None) => warnings.push(local::Note::NoFields(name).to_string()),
                    None => {}
                }
                documents.push(document);
            }
        }
        if let Some(error) = first_refusal.filter(|_| documents.is_empty()) {
            return Err(error.into());
        }
        for texts in described.chunks(DESCRIBED_MAX) {
            self.when_ready(|| self.json(with_json("PATCH", "documents", &json!({ "texts": texts }))))
                .await?;
        }
        warnings.extend(self.earlier_versions(&documents).await?);
        Ok(Table { warnings, ..Table::of("documents", json!({ "documents": documents })) })
    }

    /// Warns about names that other texts have too, as when a file was edited and added again.
    async fn earlier_versions(&self, added: &[Value]) -> Outcome<Option<String>, H> {
        let mut counts: BTreeMap<&str, isize> = BTreeMap::new();
        added.iter().for_each(|document| *counts.entry(text(&document["name"])).or_default() -= 1);
        for stored in self.documents(&None).await? {
            counts.get_mut(text(&stored["name"])).into_iter().for_each(|count| *count += 1);
        }
        let repeated = counts.into_iter().find(|(_, count)| *count > 0);
        Ok(repeated.map(|(name, _)| {
            format!("{name}: a different text has this name too, and both count. Remove it if it is an earlier version")
        }))
    }

    async fn upload(&self, input: &Input, name: &str) -> Outcome<Value, H> {
        let (options, mut body) = (&self.call.options, Vec::new());
        input.open()?.read_to_end(&mut body).map_err(|error| local::Error::input(name, &error))?;
        let reading = match input.is_text() {
            true => json!({ "as": "plain" }),
            false => {
                json!({ "encoding": options.encoding, "column": options.column, "rows": options.rows.then_some(true) })
            }
        };
        let path = with_query("documents", &[json!({ "name": name }), reading])?;
        self.json(Request { method: "POST", body: Some(body), ..get(path) }).await
    }
}
