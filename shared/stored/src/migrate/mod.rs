//! Completes the conversion to level 8 where that takes the blocks of tables, which a state machine does not have.
//!
//! Release 0.5.0 compared a room's tables for each question. Here they are compared once more, by the same rules, and the result is
//! recorded. Until then each reader works it out for itself, so neither a missing block nor a lack of rights holds up a question.

mod copies;
mod single_rows;

pub(crate) use single_rows::SingleRows;

use crate::chosen::AllFields;
use crate::tables::{ColumnCache, StoredTable};
use crate::{Catalogue, Cluster, ServiceResult};
use base::ids::DocumentId;
use catalogue::migrate::Comparison;
use catalogue::{BATCH_MAX, Edit, Rights};
use corpus::storage::{RowList, SourceTable};
use node::api::Request;
use node::identities::Identities;
use node::state_machine::Document;
use std::collections::BTreeSet;

/// The comparison of a text takes about twenty bytes.
const TEXTS_AT_ONCE: usize = 16 * BATCH_MAX;

/// Compares the `uncompared` tables and texts with the room's tables. Enters the result in the `sources` and the `identities`.
pub(crate) fn compare(
    uncompared: &BTreeSet<DocumentId>,
    (stored, sources): (&[StoredTable], &mut [SourceTable]),
    (texts, fields): (&[Document], &AllFields),
    identities: &mut Identities,
) -> Vec<(DocumentId, Comparison)> {
    let mut found = Vec::new();
    if uncompared.is_empty() {
        return found;
    }

    let singles: Vec<&Document> = texts.iter().filter(|text| uncompared.contains(&text.id)).collect();
    let rows = single_rows::equal_rows(&singles, (fields, identities), (stored, sources));
    for text in singles {
        let row = rows.get(&text.id).copied();
        if let Some(origin) = identities.0.get_mut(&text.id).and_then(|identity| identity.table.as_mut()) {
            origin.row = row;
        }
        found.push((text.id, Comparison::Text(row)));
    }

    let mut tables: Vec<&mut SourceTable> =
        sources.iter_mut().filter(|source| uncompared.contains(&source.table.id)).collect();
    let list = RowList::new(tables.iter().map(|source| SourceTable::clone(source)).collect());
    for (source, rows) in tables.iter_mut().zip(copies::find(&list)) {
        source.table.copies.clone_from(&rows);
        found.push((source.table.id, Comparison::Table(rows)));
    }
    found
}

/// Does nothing while a table cannot be read, since its copies would then count twice for good.
pub(crate) async fn record_comparisons<C: Cluster>(cluster: &C, cache: &ColumnCache) -> ServiceResult<()> {
    let catalogue = Catalogue::read(cluster, cache).await?;
    if !catalogue.tables.unreadable.is_empty() {
        return Ok(());
    }

    // The results of all tables belong together.
    let (tables, texts): (Vec<_>, Vec<_>) = catalogue
        .tables
        .comparisons
        .iter()
        .cloned()
        .partition(|(_, found)| matches!(found, Comparison::Table(_)));
    for batch in texts.chunks(TEXTS_AT_ONCE).chain([&tables[..]]).filter(|batch| !batch.is_empty()) {
        let edit = Box::new(Edit::RecordComparisons(batch.to_vec()));
        cluster.send(Request::Edit { edit, rights: Rights::All }).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::time::Time;
    use rows::{Builder, GroupRecord, Table};
    use std::sync::Arc;

    /// Each letter is a row.
    fn table(number: u8, name: &str, rows: &str) -> SourceTable {
        let mut builder = Builder::new(str::to_owned);
        for (line, text) in (1..).zip(rows.as_bytes().chunks(1)) {
            builder.push(text, line, None, std::iter::empty());
        }

        let mut table = Table::new(DocumentId::from_bytes([number; 10]), name.to_owned());
        table.push(GroupRecord::default(), Arc::new(builder.finish().unwrap().columns));
        let added_at = Time::from_millis(number.into());
        SourceTable { table, text_columns: vec!["text".to_owned()], added_at, path: None }
    }

    #[test]
    fn only_the_tables_of_the_earlier_release_count_their_equal_rows_once() {
        let mut sources = [
            table(1, "t.csv", "abc"),
            table(2, "t.csv", "abxd"),
            table(3, "other.csv", "ab"),
            table(4, "t.csv", "ab"),
        ];
        let uncompared = sources[..3].iter().map(|source| source.table.id).collect();
        let found =
            compare(&uncompared, (&[], &mut sources), (&[], &AllFields::new()), &mut Identities::default());
        assert_eq!(found.len(), 3);

        let list = RowList::new(sources.into());
        let mut counted = vec![true; list.len()];
        list.drop_copies(&mut counted, &|_| false);
        let left_out: Vec<usize> = (0..list.len()).filter(|slot| !counted[*slot]).collect();
        assert_eq!(left_out, [0, 1]);
    }
}
