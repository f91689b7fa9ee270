//! The JSON types that summarise the rows of tables, which are too many to list.

use base::ids::DocumentId;
use serde::{Deserialize, Serialize};

/// What a selection has of the room's tables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct TableSummary {
    /// The tables that have selected rows.
    pub tables: Vec<TableShare>,
    /// The fields that were asked for, unless no selected row has them.
    pub fields: Vec<FieldSummary>,
    /// The selected texts that are stored one by one.
    pub documents: Vec<DocumentId>,
    /// Changes with the content, the name or a field of any selected text.
    pub fingerprint: String,
}

/// The selected rows of one table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct TableShare {
    /// The table's id.
    pub id: DocumentId,
    /// Names its file, sheet and column in one sentence, which is its value in conditions.
    pub label: String,
    /// The name of its file.
    #[serde(default)]
    pub file: String,
    /// The sheet, if one was chosen.
    pub sheet: Option<String>,
    /// The column that was chosen for its texts: a header in lower case, or a number.
    pub column: Option<String>,
    /// Its number among the tables of an archive. The first has none.
    pub number: Option<usize>,
    /// The headers of the columns that have become its texts.
    #[serde(default)]
    pub text_columns: Vec<String>,
    /// The headers of the columns that have become fields.
    #[serde(default)]
    pub columns: Vec<String>,
    /// The number of its selected rows.
    pub rows: usize,
    /// The size of their texts.
    pub bytes: u64,
}

/// One field of the selected rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct FieldSummary {
    /// Its name.
    pub name: String,
    /// Its values. Of more than 5,000, dates are rounded to days or months. Otherwise only the most frequent values are
    /// listed then, with the lowest and the highest number.
    pub values: Vec<ValueCount>,
    /// The number of values that are not listed.
    pub other_values: usize,
    /// The number of rows that have those.
    pub other_rows: usize,
}

/// A value of a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ValueCount {
    /// The value.
    pub value: String,
    /// The number of selected rows that have it.
    pub rows: usize,
}
