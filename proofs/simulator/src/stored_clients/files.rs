//! The files that the clients import. Each row says who it is, so the model recognises it wherever it appears.

use base::ids::{DocumentId, Hash};
use catalogue::doubts::{Decision, DoubtKind};
use catalogue::identity::{Doubt, Intent};
use catalogue::{Answer, Fields, Placement, Query, Reading, Rights};
use node::api::{Reply, Request};
use node::state_machine::{Origin, Retention};
use rows::labels::Label;
use rows::{Builder, Cell, Values};
use std::sync::Arc;
use stored::tables::{ColumnCache, Import, Imported, NewTable, answer_doubt};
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

    /// The key must be the only column that identifies rows, so it is no number, and each row has its own column for the version.
    pub fn cells(self) -> Values {
        let key = format!("k{}", self.key);
        [(key.clone(), format!("{} {}", self.number, self.marker())), ("key".to_owned(), key)].into()
    }

    pub fn of(fields: &Values) -> Option<Version> {
        let key = fields.get("key")?;
        let (number, _) = fields.get(key)?.split_once(' ')?;
        Some(Version { key: key.strip_prefix('k')?.parse().ok()?, number: number.parse().ok()? })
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
        let placement = match self {
            File::Reviews | File::Answers => Placement::File { file: None, intent: Intent::Replace },
            File::Diary => Placement::Project { reading, part: String::new() },
        };
        new_table(self.name(), placement, Fields::new(), id)
    }
}

pub fn new_table(name: &str, placement: Placement, fields: Fields, id: DocumentId) -> NewTable {
    NewTable {
        name: name.to_owned(),
        label: Label::new(name, None, TEXT_COLUMN),
        text_columns: vec![TEXT_COLUMN.to_owned()],
        retention: Retention::Keep,
        rights: Rights::All,
        placement,
        fields,
        id: Some(id),
        bytes: None,
        download: None,
    }
}

pub async fn import<C: Cluster>(
    cluster: C,
    cache: Arc<ColumnCache>,
    mut table: NewTable,
    rows: &[Version],
) -> ServiceResult<Imported> {
    // A deleted table stays out of its project until its file has other bytes.
    if let Placement::Project { reading, .. } = &mut table.placement {
        reading.content = Hash::of(format!("{rows:?}").as_bytes());
    }

    loop {
        let import = Import::begin(cluster.clone(), cache.clone(), table.clone()).await?;
        match offer(import, &lines_of(rows)).await? {
            Ok(imported) => return Ok(imported),
            Err(doubt) if doubt.candidates.is_empty() => readmit_deleted_table(&cluster, &cache).await?,
            Err(doubt) => panic!("a replacement has raised a question: {doubt}"),
        }
    }
}

/// Answers yes when the project asks whether a deleted table should count again, now that its file has changed.
async fn readmit_deleted_table<C: Cluster>(cluster: &C, cache: &ColumnCache) -> ServiceResult<()> {
    let reply = cluster.send(Request::ReadCatalogue { query: Query::Doubts }).await?;
    let Reply::Catalogue(Answer::Doubts(open)) = reply else { unreachable!("another reply") };
    for doubt in open.doubts.iter().filter(|doubt| doubt.kind == DoubtKind::DeletedTable) {
        answer_doubt(cluster, cache, doubt.id, Decision::Yes(None)).await?;
    }
    Ok(())
}

fn lines_of(rows: &[Version]) -> Vec<(Version, Values)> {
    rows.iter().map(|row| (*row, Values::new())).collect()
}

/// Passes the rows to an import that can raise no question, and finishes it.
#[cfg(test)]
pub async fn read<C: Cluster>(import: Import<C>, rows: &[Version]) -> ServiceResult<Imported> {
    let outcome = offer(import, &lines_of(rows)).await?;
    Ok(outcome.unwrap_or_else(|doubt| panic!("a replacement has several candidates: {doubt}")))
}

/// Passes rows to an import, each with some further cells, and finishes it.
pub async fn offer<C: Cluster>(
    mut import: Import<C>,
    lines: &[(Version, Values)],
) -> ServiceResult<Result<Imported, Doubt>> {
    let mut builder = Builder::new(str::to_owned);
    builder.group_bytes = GROUP_BYTES;
    let mut groups = Vec::new();
    for (number, (row, further)) in (2..).zip(lines) {
        let mut cells = row.cells();
        cells.extend(further.clone());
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
