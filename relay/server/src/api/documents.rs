//! Stored texts.

use crate::intake::Refusal;
use crate::service::{Taken, TakenText};
use base::ids::DocumentId;
use base::time::Time;
use node::api::IncompleteView;
use node::state_machine::{Document, TextFields};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use utoipa::ToSchema;
use words::CountReport;

/// A document as JSON shows it. Times are microseconds since 1970.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DocumentView {
    pub id: DocumentId,
    pub name: String,
    pub bytes: u64,
    pub chunks: u64,
    pub added_at: Time,
    /// The member that added it, as it was called then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub added_by: Option<String>,
    /// `null` for one that is kept for good.
    pub expires_at: Option<Time>,
    /// What its text was read from, such as `Word document`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// Of a plain text that is not in ASCII.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encoding: Option<String>,
    /// Nothing but the letters themselves told the encoding.
    #[serde(default, skip_serializing_if = "is_false")]
    pub encoding_guessed: bool,
    /// What people have said about it, such as `"author": "Jane Austen"`.
    #[serde(default)]
    pub fields: TextFields,
    /// Where no connected member has some of its chunks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<MissingChunks>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissingChunks {
    pub missing: u32,
    /// Of these, those that are lost.
    pub lost: u32,
    /// Some members that are away and have the others, by name.
    pub members: Vec<String>,
}

impl From<&IncompleteView> for MissingChunks {
    fn from(text: &IncompleteView) -> MissingChunks {
        MissingChunks { missing: text.missing, lost: text.lost, members: text.members.clone() }
    }
}

/// What is said about texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Description {
    pub texts: Vec<DescribedText>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DescribedText {
    /// Its name or its id.
    pub text: String,
    /// These fields change, and no others. An empty value takes one away.
    #[serde(deserialize_with = "as_written")]
    pub fields: TextFields,
}

/// A year may come as a number, and nothing as `null`.
fn as_written<'de, D: Deserializer<'de>>(fields: D) -> Result<TextFields, D::Error> {
    let written = |(name, value): (String, Value)| match value {
        Value::String(text) => Ok((name, text)),
        Value::Number(number) => Ok((name, number.to_string())),
        Value::Null => Ok((name, String::new())),
        _ => Err(D::Error::custom(format!("the value of \"{name}\" is no text and no number"))),
    };
    BTreeMap::<String, Value>::deserialize(fields)?.into_iter().map(written).collect()
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Described {
    /// So many texts.
    pub described: usize,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DocumentList {
    pub documents: Vec<DocumentView>,
}

/// A document that was just stored.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AddedDocument {
    #[serde(flatten)]
    pub document: DocumentView,
    /// What is missing, or may be wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// The answer to a file: its text, or the first of several.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AddedFile {
    #[serde(flatten)]
    pub first: AddedDocument,
    /// All texts of an archive, or of a table with one in each row.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub documents: Vec<AddedDocument>,
    /// Files in an archive that cannot be read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedFile>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusedFile {
    pub name: String,
    pub message: String,
    pub hint: String,
}

/// The answer to a file that is counted at once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CountedFile {
    #[serde(flatten)]
    pub report: CountReport,
    /// Files in an archive that cannot be read, and are not counted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedFile>,
}

fn is_false(flag: &bool) -> bool {
    !flag
}

impl From<&TakenText> for AddedDocument {
    fn from(TakenText { document, notes, fields }: &TakenText) -> AddedDocument {
        let fields = fields.iter().cloned().collect();
        AddedDocument { document: DocumentView { fields, ..document.into() }, notes: notes.clone() }
    }
}

impl RefusedFile {
    pub fn new(name: &str, why: &Refusal) -> RefusedFile {
        RefusedFile { name: name.to_owned(), message: why.to_string(), hint: why.hint().to_owned() }
    }

    /// Those of an archive.
    pub fn all(taken: &Taken) -> Vec<RefusedFile> {
        taken.refused.iter().map(|(name, why)| RefusedFile::new(name, why)).collect()
    }
}

impl AddedFile {
    /// `None` when nothing was taken.
    pub fn new(taken: &Taken) -> Option<AddedFile> {
        let mut documents: Vec<AddedDocument> = taken.texts.iter().map(AddedDocument::from).collect();
        let first = documents.first()?.clone();
        let refused = RefusedFile::all(taken);
        if documents.len() == 1 && refused.is_empty() {
            documents.clear();
        }
        Some(AddedFile { first, documents, refused })
    }

    /// All texts, however many there are.
    pub fn into_documents(self) -> Vec<AddedDocument> {
        if self.documents.is_empty() { vec![self.first] } else { self.documents }
    }
}

impl From<Document> for AddedFile {
    fn from(document: Document) -> AddedFile {
        let first = AddedDocument { document: (&document).into(), notes: Vec::new() };
        AddedFile { first, documents: Vec::new(), refused: Vec::new() }
    }
}

impl From<&Document> for DocumentView {
    fn from(document: &Document) -> DocumentView {
        let origin = document.origin.as_ref();
        DocumentView {
            id: document.id,
            name: document.name.clone(),
            bytes: document.bytes,
            chunks: document.blocks.len() as u64,
            added_at: document.added_at,
            added_by: document.by.as_ref().map(|by| by.name.clone()),
            expires_at: document.expires_at,
            kind: origin.map(|origin| origin.kind.clone()),
            encoding: origin.and_then(|origin| origin.encoding.clone()),
            encoding_guessed: origin.is_some_and(|origin| origin.is_guess),
            fields: TextFields::new(),
            incomplete: None,
        }
    }
}
