//! A row is written as `text` or `text header=value …`. The header `name` gives it a name in place of a cell.

mod typed_values;

use crate::*;
use base::ids::DocumentId;
use base::time::Time;
use proptest::prelude::*;
use std::sync::Arc;

const TABLE: DocumentId = DocumentId::from_bytes([7; 10]);

/// A few rows.
const SMALL_GROUP_BYTES: usize = 60;

const TO_TRASH: Leaving = Leaving::ToTrash(Time::ZERO);

fn groups_of(file: &[impl AsRef<str>]) -> Vec<NewGroup> {
    let mut builder = Builder::new(str::to_owned);
    builder.group_bytes = SMALL_GROUP_BYTES;

    let mut groups = Vec::new();
    for (number, line) in (1..).zip(file) {
        let mut words = line.as_ref().split(' ');
        let text = words.next().unwrap();
        let mut name = None;
        let mut cells = Vec::new();
        for (header, written) in words.filter_map(|cell| cell.split_once('=')) {
            match header {
                "name" => name = Some(written),
                _ => cells.push(Cell { column: builder.column(header), written }),
            }
        }
        groups.extend(builder.push(text.as_bytes(), number, name, cells.into_iter()));
    }
    groups.extend(builder.finish());
    groups
}

/// A table with its texts.
#[derive(Clone)]
struct Stored {
    table: Table,
    /// In the order of their serials.
    texts: Vec<String>,
}

impl Stored {
    fn of(file: &[impl AsRef<str>]) -> Stored {
        let mut stored = Stored { table: Table::new(TABLE, "file".to_owned()), texts: Vec::new() };
        stored.import(file);
        stored
    }

    fn import(&mut self, file: &[impl AsRef<str>]) -> Tally {
        self.import_with(file, Leaving::AsVersions)
    }

    fn import_with(&mut self, file: &[impl AsRef<str>], leaving: Leaving) -> Tally {
        let mut pairing = Pairing::new(&self.table);
        let mut new = Vec::new();
        for group in groups_of(file) {
            let Some(NewGroup { texts, columns }) = pairing.take(group).unwrap() else { continue };
            let texts = Texts::decode(&texts).unwrap();
            self.texts
                .extend((0..texts.len()).map(|row| String::from_utf8_lossy(texts.row(row)).into_owned()));
            new.push((GroupRecord::default(), Arc::new(columns)));
        }

        self.table.groups.iter_mut().for_each(|group| group.is_changed = false);
        let Paired { table, tally, .. } = pairing.finish(self.table.clone(), new, leaving);
        self.table = table;
        tally
    }

    fn row(&self, serial: u32) -> Row {
        self.table.find(row_id(TABLE, serial)).unwrap()
    }

    fn serial(&self, row: Row) -> u32 {
        serial_of(TABLE, self.table.id_of(row))
    }

    fn text(&self, row: Row) -> &str {
        &self.texts[self.serial(row) as usize - 1]
    }

    fn set(&mut self, serial: u32, name: &str, value: &str) {
        self.table.set_typed(self.row(serial), name, value);
    }

    /// Returns whether an earlier version counts again.
    fn delete(&mut self, serials: &[u32]) -> bool {
        let deletion =
            |serial: &u32| (row_id(TABLE, *serial), RowEdit { is_deleted: true, ..RowEdit::default() });
        self.table.fold(&serials.iter().map(deletion).collect::<Vec<_>>())
    }

    /// Returns the serials of the rows that it replaces.
    fn restore(&mut self, serial: u32) -> Vec<u32> {
        let replaced = self.table.restore(&[self.row(serial)]);
        replaced.into_iter().map(|row| self.serial(row)).collect()
    }

    /// In the order of the file.
    fn counted_rows(&self) -> Vec<Row> {
        let mut rows: Vec<Row> =
            self.table.rows().filter(|row| self.table.retirement(*row).is_none()).collect();
        rows.sort_by_key(|row| self.table.number(*row));
        rows
    }

    /// Each as its serial, its text and its fields.
    fn counted(&self) -> Vec<String> {
        let line = |row: Row| {
            let fields =
                self.table.fields_of(row).into_iter().map(|(name, value)| format!(" {name}={value}"));
            format!("{} {}{}", self.serial(row), self.text(row), fields.collect::<String>())
        };
        self.counted_rows().into_iter().map(line).collect()
    }
}

/// One row in three versions, whose serials are 1, 2 and 3.
fn three_versions() -> Stored {
    let mut stored = Stored::of(&["first name=a"]);
    stored.import(&["second name=a"]);
    stored.import(&["third name=a"]);
    stored
}

fn contains(bytes: &[u8], word: &str) -> bool {
    memchr::memmem::find(bytes, word.as_bytes()).is_some()
}

#[test]
fn a_row_id_gives_back_its_table_and_its_serial() {
    for serial in [1, 255, 256, u32::MAX] {
        let row = row_id(TABLE, serial);
        assert_eq!(serial_of(TABLE, row), serial);
        assert!(is_in_table(TABLE, row) && rows_of(TABLE).contains(&row));
    }
    assert!(!is_in_table(TABLE, TABLE));
    assert!(!is_in_table(TABLE, DocumentId::from_bytes([8; 10])));
}

#[test]
fn a_row_with_a_hyphen_at_the_end_of_a_line_is_marked() {
    let mut writer = TextsWriter::default();
    for (offset, text) in (0..).zip(["well-known", "hy-\nphen", "ends-", "hy\u{ad}\r\nphen", "\n"]) {
        writer.push(offset, text.as_bytes());
    }
    assert_eq!(Texts::decode(&writer.take()).unwrap().hyphenated, [1, 3]);
}

#[test]
fn a_group_whose_parts_have_other_rows_is_refused() {
    let [one, two] = [&["a"][..], &["a", "b"]].map(|file| groups_of(file).remove(0));
    assert_eq!(NewGroup::decode(two.texts.clone(), &two.columns.encode()), Ok(two.clone()));
    assert_eq!(NewGroup::decode(one.texts, &two.columns.encode()), Err(Malformed));
}

#[test]
fn selected_rows_have_no_trace_of_other_rows_or_of_overwritten_values() {
    let mut columns = groups_of(&["a who=ann name=first", "b who=bob name=second"]).remove(0).columns;
    columns.set_typed(1, "code", "mistake");
    columns.set_typed(1, "code", "praise");
    columns.set_typed(1, "WHO", "");

    let encoded = columns.select(&[1]).encode();
    assert!(contains(&encoded, "second") && contains(&encoded, "praise"));
    for word in ["ann", "first", "mistake", "bob"] {
        assert!(!contains(&encoded, word), "{word}");
    }
}

#[test]
fn typed_fields_override_those_of_the_table_and_those_the_cells() {
    let mut stored = Stored::of(&["a year=1 who=ann", "b year=2 who=bob"]);
    stored.table.fields.insert("Year".to_owned(), "3".to_owned());
    stored.set(2, "YEAR", "4");
    stored.set(2, "who", "");
    assert_eq!(stored.counted(), ["1 a Year=3 who=ann", "2 b YEAR=4"]);
}

#[test]
fn a_row_that_is_inserted_at_the_top_changes_no_stored_group() {
    let mut stored = Stored::of(&["a", "b", "c", "d", "e", "f"]);
    let groups = stored.table.groups.len();
    stored.import(&["new", "a", "b", "c", "d", "e", "f"]);

    assert_eq!(stored.counted(), ["7 new", "1 a", "2 b", "3 c", "4 d", "5 e", "6 f"]);
    assert_eq!(stored.table.name_of(stored.row(6)), "file, row 7");
    assert!(stored.table.groups[..groups].iter().all(|group| !group.is_changed));
}

#[test]
fn the_order_of_the_columns_does_not_matter() {
    let mut stored = Stored::of(&["a x=1 y=2", "b x=2 y=1"]);
    stored.import(&["a y=2 x=1", "b y=1 x=2"]);
    assert_eq!(stored.counted(), ["1 a x=1 y=2", "2 b x=2 y=1"]);
}

#[test]
fn a_file_with_mostly_other_rows_replaces_them_only_if_it_is_known_to_be_the_same() {
    for (leaving, expected) in [(Leaving::UnlessMost, (0, 3, 5)), (Leaving::AsVersions, (3, 0, 2))] {
        let mut stored = Stored::of(&["a", "b", "c"]);
        let tally = stored.import_with(&["x", "y"], leaving);
        assert_eq!((tally.replaced.len(), tally.kept.len(), stored.counted().len()), expected);
    }
}

#[test]
fn in_a_project_a_row_goes_to_the_trash_and_returns_with_its_id_and_fields() {
    let mut stored = Stored::of(&["a", "b"]);
    stored.set(1, "code", "x");
    assert_eq!(stored.import_with(&["b"], TO_TRASH).trashed, 1);
    assert_eq!(stored.counted(), ["2 b"]);

    stored.import_with(&["a", "b"], TO_TRASH);
    assert_eq!(stored.counted(), ["1 a code=x", "2 b"]);
}

#[test]
fn a_row_that_is_deleted_while_the_file_is_being_read_stays_deleted() {
    let mut stored = Stored::of(&["a", "b"]);
    let mut pairing = Pairing::new(&stored.table);
    assert_eq!(pairing.take(groups_of(&["a", "b"]).remove(0)), Ok(None));
    stored.delete(&[1]);
    stored.table = pairing.finish(stored.table, Vec::new(), Leaving::AsVersions).table;
    assert_eq!(stored.counted(), ["2 b"]);
}

#[test]
fn edits_name_and_describe_their_own_rows_and_skip_unknown_ones() {
    let mut stored = Stored::of(&["a", "b"]);
    let fields = [("code".to_owned(), "x".to_owned())].into();
    let edit = RowEdit { name: Some("bee".to_owned()), fields, ..RowEdit::default() };
    stored.table.fold(&[2, 9].map(|serial| (row_id(TABLE, serial), edit.clone())));
    assert_eq!(stored.counted(), ["1 a", "2 b code=x"]);
    assert_eq!([1, 2].map(|serial| stored.table.name_of(stored.row(serial))), ["file, row 1", "bee"]);
}

#[test]
fn deleting_the_current_version_revives_the_latest_one_that_is_left() {
    let check = |deleted: &[u32], revives: bool, counted: &[&str]| {
        let mut stored = three_versions();
        assert_eq!(stored.delete(deleted), revives, "{deleted:?}");
        assert_eq!(stored.counted(), counted, "{deleted:?}");
    };
    check(&[3], true, &["2 second"]);
    check(&[2], false, &["3 third"]);
    check(&[2, 3], true, &["1 first"]);
    check(&[1, 2, 3], false, &[]);
}

#[test]
fn deleting_a_restored_version_revives_only_the_one_that_it_replaced() {
    let mut stored = three_versions();
    assert_eq!(stored.restore(2), [3]);
    assert_eq!(stored.counted(), ["2 second"]);
    stored.delete(&[2]);
    assert_eq!(stored.counted(), ["3 third"]);
}

#[test]
fn deleting_a_row_that_its_file_has_changed_back_revives_only_the_one_that_it_replaced() {
    let mut stored = three_versions();
    stored.import(&["second name=a"]);
    assert_eq!(stored.counted(), ["2 second"]);
    stored.delete(&[2]);
    assert_eq!(stored.counted(), ["3 third"]);
}

#[test]
fn the_versions_of_a_row_that_has_left_its_file_are_restored_one_at_a_time() {
    let mut stored = Stored::of(&["first name=a", "other name=b"]);
    stored.import(&["second name=a", "other name=b"]);
    stored.import(&["other name=b"]);
    assert!(stored.restore(1).is_empty());
    assert_eq!(stored.restore(3), [1]);
}

/// Short, and with few different rows, so that two files have much in common.
fn files() -> impl Strategy<Value = Vec<String>> {
    prop::collection::vec("[a-eé]( x=[12])?( y=ü)?", 0..12)
}

/// Columns with every kind of content.
fn columns() -> impl Strategy<Value = Columns> {
    let retired = prop_oneof![
        any::<[u8; 10]>().prop_map(|id| Retired::Replaced(DocumentId::from_bytes(id))),
        any::<(u64, Option<[u8; 10]>)>().prop_map(|(micros, successor)| Retired::Trashed {
            since: Time::from_micros(micros),
            successor: successor.map(DocumentId::from_bytes),
        }),
        Just(Retired::Deleted),
    ];
    let row =
        ("[a-c]( x=.{1,3})?( name=n)?", prop::option::of(".{0,3}"), prop::option::of(retired), 1..300u32);
    prop::collection::vec(row, 1..8).prop_map(|rows| {
        let mut columns = Columns::default();
        let mut distance = 0;
        for (line, typed, retired, gap) in rows {
            let mut one = groups_of(&[line]).remove(0).columns;
            typed.inspect(|value| one.set_typed(0, if gap % 2 == 0 { "x" } else { "code" }, value));
            one.retired.extend(retired.map(|how| (0, how)));
            columns.append(&one, distance);
            distance += gap;
        }
        columns
    })
}

/// All that a reader can learn of each row.
fn described(columns: &Columns) -> Vec<String> {
    let row = |row: usize| {
        let Columns { offsets, lengths, numbers, digests, names, .. } = columns;
        let fields =
            (columns.fields(row, &Values::new()), columns.typed_fields(row), columns.original(row, "x"));
        let place = (offsets[row], numbers[row], columns.retirement(row));
        format!("{:?}", (place, lengths[row], digests[row], names.get(row), fields))
    };
    (0..columns.len()).map(row).collect()
}

proptest! {
    #[test]
    fn texts_are_read_as_they_were_written(rows in prop::collection::vec((1..5u32, any::<Vec<u8>>()), 0..8)) {
        let mut writer = TextsWriter::default();
        let mut offsets = Vec::new();
        for (gap, text) in &rows {
            let offset = offsets.last().unwrap_or(&0) + gap;
            offsets.push(offset);
            writer.push(offset, text);
        }

        let encoded = writer.take();
        let texts = Texts::decode(&encoded).unwrap();
        prop_assert_eq!(&texts.offsets, &offsets);
        prop_assert!(rows.iter().enumerate().all(|(row, (_, text))| texts.row(row) == text));
        prop_assert!((0..encoded.len()).all(|end| Texts::decode(&encoded[..end]).is_err()));
    }

    #[test]
    fn columns_are_read_as_they_were_written(columns in columns()) {
        let encoded = columns.encode();
        prop_assert_eq!(described(&Columns::decode(&encoded).unwrap()), described(&columns));
        // Release 0.5.0 has written no originals.
        let without_originals = Columns { overridden: Overridden::default(), ..columns.clone() }.encode();
        let is_whole = |end: usize| Columns::decode(&encoded[..end]).is_ok();
        prop_assert!((0..encoded.len()).all(|end| is_whole(end) == (end == without_originals.len())));

        let retired: Vec<u32> = columns.retired.keys().map(|row| columns.offsets[*row as usize]).collect();
        prop_assert_eq!(retired_offsets(&encoded), Ok(retired));
    }

    #[test]
    fn selected_rows_are_unchanged(columns in columns(), chosen: [bool; 8]) {
        let rows: Vec<u32> = (0..columns.len() as u32).filter(|row| chosen[*row as usize]).collect();
        let all = described(&columns);
        let expected: Vec<String> = rows.iter().map(|row| all[*row as usize].clone()).collect();
        prop_assert_eq!(described(&columns.select(&rows)), expected);
    }

    #[test]
    fn a_damaged_block_is_refused_or_can_be_read_whole(columns in columns(), byte: u8) {
        let texts = groups_of(&["one", "tw-\no", ""]).remove(0).texts;
        for encoded in [columns.encode(), texts] {
            for at in 0..encoded.len() {
                let mut damaged = encoded.clone();
                damaged[at] = byte;
                if let Ok(columns) = Columns::decode(&damaged) {
                    prop_assert_eq!(described(&Columns::decode(&columns.encode()).unwrap()), described(&columns));
                }
                if let Ok(texts) = Texts::decode(&damaged) {
                    let bytes: usize = (0..texts.len()).map(|row| texts.row(row).len() + ROW_END.len()).sum();
                    prop_assert_eq!(bytes, texts.rows(0..texts.len()).len());
                }
            }
        }
    }

    #[test]
    fn a_projects_table_equals_its_file_and_stores_only_new_rows(files in prop::collection::vec(files(), 1..5)) {
        let mut stored = Stored::of(&files[0]);
        for file in &files {
            stored.import_with(file, TO_TRASH);
            let lines: Vec<String> = stored.counted().iter().map(|row| row.split_once(' ').unwrap().1.to_owned()).collect();
            prop_assert_eq!(&lines, file);
            prop_assert!(stored.counted_rows().iter().map(|row| stored.table.number(*row)).eq(1..=file.len() as u32));

            let before = stored.counted();
            prop_assert_eq!(stored.import_with(file, TO_TRASH), Tally::default());
            prop_assert_eq!(stored.counted(), before);
            prop_assert!(stored.table.groups.iter().all(|group| !group.is_changed));
        }
    }

    #[test]
    fn the_version_that_counts_is_the_last_one_imported_or_restored_and_not_deleted(
        steps in prop::collection::vec((0..3, 0..4u32), 1..20),
    ) {
        let mut stored = Stored::of(&["0 name=a"]);
        let mut versions = vec!["0".to_owned()];
        for (action, text) in steps {
            let text = text.to_string();
            let known = stored.texts.iter().rposition(|own| *own == text).filter(|_| versions.contains(&text));
            match (action, known.map(|at| at as u32 + 1)) {
                (0, Some(serial)) => _ = stored.delete(&[serial]),
                (1, Some(serial)) => _ = stored.restore(serial),
                _ => _ = stored.import(&[format!("{text} name=a")]),
            }

            versions.retain(|own| *own != text);
            if action != 0 || known.is_none() {
                versions.push(text);
            }
            let counted: Vec<&str> = stored.counted_rows().into_iter().map(|row| stored.text(row)).collect();
            prop_assert_eq!(counted, Vec::from_iter(versions.last()));
        }
    }
}

#[test]
fn rows_that_were_overwritten_return_from_the_trash_as_one_chain_of_versions() {
    let mut stored = Stored::of(&["first name=a"]);
    stored.import_with(&["second name=a"], TO_TRASH);
    stored.import_with(&["third name=a"], TO_TRASH);
    stored.table.recover(&[stored.row(1), stored.row(2)]);
    assert_eq!(stored.counted(), ["3 third"]);

    assert_eq!(stored.restore(1), [3]);
    stored.delete(&[1]);
    assert_eq!(stored.counted(), ["3 third"]);
}

#[test]
fn a_withdrawn_row_stays_out_while_the_file_has_it() {
    let mut stored = Stored::of(&["yes", "secret", "yes"]);
    let deletions =
        [2, 3].map(|serial| (row_id(TABLE, serial), RowEdit { is_deleted: true, ..RowEdit::default() }));
    stored.table.withdraw(&deletions);
    stored.table.fold(&deletions);
    let counted = |stored: &Stored| -> Vec<String> {
        stored.table.current_rows().into_iter().map(|row| stored.text(row).to_owned()).collect()
    };

    assert_eq!(stored.import(&["yes", "secret", "yes", "new"]).left_out, 2);
    assert_eq!(counted(&stored), ["yes", "new"]);

    stored.import(&["yes", "secret"]);
    assert_eq!(stored.import(&["yes", "secret", "yes"]).left_out, 1);
    assert_eq!(counted(&stored), ["yes", "yes"]);
}

#[test]
fn the_copy_of_a_copy_names_the_original_in_one_run() {
    let table =
        |number: u8| Table { id: DocumentId::from_bytes([number; 10]), ..Stored::of(&["a", "b", "c"]).table };
    let [first, mut second, mut third] = [1, 2, 3].map(table);
    let pairs = || first.rows().map(|row| [row, row]);
    second.add_copies(&first, pairs());
    third.add_copies(&second, pairs());
    assert_eq!(third.copies, [CopiedRows { first: 1, rows: 3, table: first.id, original: 1 }]);
}
