//! Uploads a file together with its fields and its source. For a relay of an earlier release, that takes several requests.

use super::{Client, Request, StatusCode, Transport, Upload};
use crate::{AddedFile, DescribedText, Error, Replace, code};
use serde::de::IgnoredAny;
use std::cell::Cell;
use std::collections::BTreeMap;

type TextFields = BTreeMap<String, String>;

/// What a client knows of a file.
pub struct Details<'a> {
    pub replace: Option<Replace>,
    /// The digest of its absolute path.
    pub source: Option<String>,
    /// Its size, if that is known.
    pub bytes: Option<u64>,
    /// Those that a person has given.
    pub fields: TextFields,
    /// Those that follow from its path.
    pub path_fields: TextFields,
    /// The pattern that takes fields from the names of the texts in an archive.
    pub name_fields: Option<String>,
    /// The fields that a relay derives from the last two for the text with this name.
    pub derive: &'a dyn Fn(&str) -> TextFields,
}

/// Stores the files of one command.
pub struct Placing<'a, T> {
    client: &'a Client<T>,
    has_catalogue: Cell<bool>,
}

impl<T: Transport> Client<T> {
    pub async fn placing(&self) -> Placing<'_, T> {
        // The route came with the parameters. Any other failure is for the upload to report, or to outlast.
        let request = Request::get("trash").urgent();
        let lacks_route = self.fetch::<IgnoredAny>(request).await.is_err_and(|error| error.lacks_route());
        Placing { client: self, has_catalogue: Cell::new(!lacks_route) }
    }
}

impl Error {
    /// Whether the relay seems to be too old for the request.
    pub fn lacks_route(&self) -> bool {
        matches!(self.status(), Some(StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED))
    }
}

impl<T: Transport> Placing<'_, T> {
    pub async fn store(&self, file: Upload<'_>, details: &Details<'_>) -> Result<AddedFile, Error> {
        if self.has_catalogue.get() {
            let mut described = file.clone();
            described.parameters.extend(details.parameters());
            match self.client.upload(described).await {
                // During an upgrade, the client can move to a relay that is still old.
                Err(error) if file.is_rereadable && lacks_parameter(&error) => self.has_catalogue.set(false),
                added => return added,
            }
        }

        let added = self.client.upload(file).await?;
        self.place_afterwards(added, details).await
    }

    async fn place_afterwards(
        &self,
        mut added: AddedFile,
        details: &Details<'_>,
    ) -> Result<AddedFile, Error> {
        let texts = if added.documents.is_empty() {
            std::slice::from_mut(&mut added.first)
        } else {
            &mut added.documents
        };
        let mut described = Vec::new();
        for text in texts.iter_mut().map(|text| &mut text.document) {
            let mut fields = (details.derive)(&text.name);
            fields.extend(details.fields.clone());
            if !fields.is_empty() {
                text.fields.extend(fields.clone());
                described.push(DescribedText { text: text.id.to_string(), fields });
            }
        }
        self.client.describe(&described).await?;

        if details.replace.is_some() {
            added.versions =
                match self.client.make_current(texts.iter().map(|text| &text.document).collect()).await {
                    // Release 0.3.0 has no versions, and `open` worked without them.
                    Err(error) if error.lacks_route() && details.replace != Some(Replace::Name) => None,
                    versions => Some(versions?),
                };
        }
        Ok(added)
    }
}

fn lacks_parameter(error: &Error) -> bool {
    error.is(code::BAD_REQUEST) && error.message.starts_with("this route has no parameter")
}

impl Details<'_> {
    fn parameters(&self) -> Vec<(&'static str, String)> {
        let json = |fields: &TextFields| serde_json::to_string(fields).expect("it has only strings");
        let mut parameters = vec![("path_fields", json(&self.path_fields))];
        if !self.fields.is_empty() {
            parameters.push(("fields", json(&self.fields)));
        }
        parameters.extend(self.replace.map(|replace| ("replace", replace.as_str().to_owned())));
        parameters.extend(self.bytes.map(|bytes| ("bytes", bytes.to_string())));
        parameters.extend(self.source.clone().map(|source| ("source", source)));
        parameters.extend(self.name_fields.clone().map(|pattern| ("name_fields", pattern)));
        parameters
    }
}
