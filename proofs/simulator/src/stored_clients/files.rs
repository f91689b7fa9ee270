//! The files that the clients import. Each row says who it is, so the model recognises it wherever it appears.

use base::ids::{DocumentId, Hash};
use catalogue::{Fields, Reading, Rights};
use node::state_machine::{Origin, Retention};
use rows::{Builder, Cell, Values};
use std::sync::Arc;
use stored::tables::{ColumnCache, Import, Imported, NewTable, Replacing};
use stored::{Cluster, ServiceResult};

/// About three rows.
const GROUP_BYTES: usize = 130;

const TEXT_COLUMN: &str = "text";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum File {
    /// It has some rows that never change, on which a second person types notes.
    Reviews,
    /// It is so short that all its rows get deleted.
    Answers,
    /// It is in a project, so the rows that leave it go to the trash.
    Diary,
}

/// One content of a row. No two rows of any files have the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    pub key: u32,
    pub number: u32,
}

impl Version {
    /// A word of its text and a cell, which no other version has.
    pub fn marker(self) -> String {
        Hash::of(format!("{self:?}").as_bytes()).to_string()[..12].to_owned()
    }

    pub fn text(self) -> String {
        format!("{} {}", self.marker(), ["rain", "rain again", "no sun no rain"][self.number as usize % 3])
    }

    pub fn name(self) -> String {
        format!("row {}", self.key)
    }

    pub fn cells(self) -> Values {
        let cells =
            [("key", self.key.to_string()), ("number", self.number.to_string()), ("marker", self.marker())];
        cells.map(|(header, value)| (header.to_owned(), value)).into()
    }

    pub fn of(fields: &Values) -> Option<Version> {
        Some(Version { key: fields.get("key")?.parse().ok()?, number: fields.get("number")?.parse().ok()? })
    }
}

impl File {
    pub const ALL: [File; 3] = [File::Reviews, File::Answers, File::Diary];

    pub fn name(self) -> &'static str {
        match self {
            File::Reviews => "reviews.csv",
            File::Answers => "answers.csv",
            File::Diary => "diary.csv",
        }
    }

    /// A retry has the same `id`.
    pub fn table(self, id: DocumentId) -> NewTable {
        let reading =
            Reading { path: self.name().to_owned(), content: Hash::of(b""), options: Hash::of(b"") };
        NewTable {
            name: self.name().to_owned(),
            label: format!("{}, column {TEXT_COLUMN}", self.name()),
            text_columns: vec![TEXT_COLUMN.to_owned()],
            retention: Retention::Keep,
            rights: Rights::All,
            replacing: match self {
                File::Reviews | File::Answers => Replacing::Namesakes(None),
                File::Diary => Replacing::Project { reading, part: String::new() },
            },
            fields: Fields::new(),
            id: Some(id),
            bytes: None,
        }
    }
}

pub async fn import<C: Cluster>(
    cluster: C,
    cache: Arc<ColumnCache>,
    table: NewTable,
    rows: &[Version],
) -> ServiceResult<Imported> {
    read(Import::begin(cluster, cache, table).await?, rows).await
}

/// Passes the rows to an import, and finishes it.
pub async fn read<C: Cluster>(mut import: Import<C>, rows: &[Version]) -> ServiceResult<Imported> {
    let mut builder = Builder::new(str::to_owned);
    builder.group_bytes = GROUP_BYTES;
    let mut groups = Vec::new();
    for (number, row) in (2..).zip(rows) {
        let cells = row.cells();
        let cells: Vec<Cell<'_>> =
            cells.iter().map(|(header, written)| Cell { column: builder.column(header), written }).collect();
        groups.extend(builder.push(row.text().as_bytes(), number, Some(&row.name()), cells.into_iter()));
    }
    groups.extend(builder.finish());

    for group in groups {
        import.take(group, vec![TEXT_COLUMN.to_owned()]).await?;
    }
    let origin = Origin {
        kind: "table".to_owned(),
        encoding: None,
        is_guess: false,
        reader: 0,
        words_by_space: None,
        characters: None,
    };
    import.finish(origin).await
}
