//! A row is written as `text` or `text header=value …`. The header `name` gives it a name in place of a cell.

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
fn typed_fields_stay_with_their_rows_when_one_above_them_goes() {
    let mut stored = Stored::of(&["a", "b", "c"]);
    stored.set(1, "code", "x");
    stored.set(3, "code", "y");
    let tally = stored.import(&["b", "c"]);
    assert_eq!(stored.counted(), ["2 b", "3 c code=y"]);
    assert_eq!(tally.replaced, [row_id(TABLE, 1)]);
}

#[test]
fn the_order_of_the_columns_does_not_matter() {
    let mut stored = Stored::of(&["a x=1 y=2", "b x=2 y=1"]);
    stored.import(&["a y=2 x=1", "b y=1 x=2"]);
    assert_eq!(stored.counted(), ["1 a x=1 y=2", "2 b x=2 y=1"]);
}

#[test]
fn typed_fields_pass_on_when_a_column_is_removed_or_added_but_its_cells_do_not() {
    let mut stored = Stored::of(&["yes id=1 mail=ann", "yes id=2 mail=bob"]);
    stored.set(2, "code", "x");
    stored.import(&["yes id=2", "yes id=1"]);
    assert_eq!(stored.counted(), ["3 yes code=x id=2", "4 yes id=1"]);

    stored.import(&["yes id=1 age=5", "yes id=2 age=6"]);
    assert_eq!(stored.counted(), ["5 yes age=5 id=1", "6 yes age=6 code=x id=2"]);
}

#[test]
fn a_corrected_row_inherits_typed_fields_by_its_name_but_not_by_its_number() {
    let mut stored = Stored::of(&["a name=ann", "b", "c"]);
    stored.set(1, "code", "x");
    stored.set(2, "code", "y");
    let tally = stored.import(&["A name=ann", "B", "c"]);
    assert_eq!(stored.counted(), ["4 A code=x", "5 B", "3 c"]);
    assert_eq!(tally.left_behind, [("code".to_owned(), 1)].into());
}

#[test]
fn a_new_cell_wins_over_a_field_that_was_typed_for_the_earlier_version() {
    let mut stored = Stored::of(&["a name=ann year=1"]);
    stored.set(1, "year", "2");
    stored.import(&["a name=ann year=3"]);
    assert_eq!(stored.counted(), ["2 a year=3"]);
}

#[test]
fn equal_rows_keep_their_typed_fields_while_their_number_stays() {
    let mut stored = Stored::of(&["yes", "no", "yes"]);
    stored.set(3, "code", "x");
    stored.import(&["new", "yes", "no", "yes"]);
    assert_eq!(stored.counted(), ["4 new", "1 yes", "2 no", "3 yes code=x"]);
}

#[test]
fn when_one_of_equal_rows_goes_the_fields_in_which_they_differ_become_uncertain() {
    let mut stored = Stored::of(&["yes", "yes", "no"]);
    for (serial, code) in [(1, "x"), (2, "y")] {
        stored.set(serial, "code", code);
        stored.set(serial, "wave", "1");
    }
    let tally = stored.import(&["yes", "no"]);
    assert_eq!(stored.counted(), ["1 yes code (uncertain)=x wave=1", "3 no"]);
    assert_eq!(tally.left_behind, [("code".to_owned(), 1)].into());
}

#[test]
fn a_typed_field_becomes_uncertain_when_an_equal_row_is_inserted_above_but_not_when_one_is_appended() {
    let mut stored = Stored::of(&["no", "maybe", "yes"]);
    stored.set(3, "code", "x");
    let mut appended = stored.clone();

    stored.import(&["yes", "no", "maybe", "yes"]);
    assert_eq!(stored.counted(), ["3 yes code (uncertain)=x", "1 no", "2 maybe", "4 yes"]);
    appended.import(&["no", "maybe", "yes", "yes"]);
    assert_eq!(appended.counted(), ["1 no", "2 maybe", "3 yes code=x", "4 yes"]);
}

#[test]
fn a_file_with_mostly_other_rows_replaces_none() {
    let mut stored = Stored::of(&["a", "b", "c"]);
    let tally = stored.import(&["x", "y"]);
    assert_eq!((tally.replaced.len(), tally.kept.len(), stored.counted().len()), (0, 3, 5));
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
fn a_table_that_replaces_another_inherits_its_typed_fields() {
    let mut old = Stored::of(&["a name=ann", "b name=bob"]);
    old.set(1, "code", "x");
    let new =
        Table { id: DocumentId::from_bytes([8; 10]), ..Stored::of(&["b name=bob", "A name=ann"]).table };
    let heir = new.rows().nth(1).unwrap();

    let inherited = Pairing::supersede(&mut old.table, &new, &mut Tally::default());
    assert_eq!(inherited, [(heir, "code".to_owned(), "x".to_owned())]);
    assert_eq!(old.table.retirement(old.row(1)), Some(Retired::Replaced(new.id_of(heir))));
    assert_eq!(old.counted(), ["2 b"]);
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
            typed.inspect(|value| one.set_typed(0, "code", value));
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
        let fields = (columns.fields(row, &Values::new()), columns.typed_fields(row));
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
        prop_assert!((0..encoded.len()).all(|end| Columns::decode(&encoded[..end]).is_err()));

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
    fn a_typed_field_stays_with_an_unchanged_row_and_reaches_no_other_text(old in files(), new in files()) {
        let mut stored = Stored::of(&old);
        for serial in 1..=old.len() as u32 {
            stored.set(serial, "code", &serial.to_string());
        }
        stored.import_with(&new, TO_TRASH);

        let mut codes = Vec::new();
        for (row, line) in stored.counted_rows().into_iter().zip(&new) {
            let code: Option<u32> = stored.table.fields_of(row).get("code").map(|code| code.parse().unwrap());
            let times = [&old, &new].map(|file| file.iter().filter(|other| *other == line).count());
            if times[0] == times[1] {
                prop_assert_eq!(code, Some(stored.serial(row)));
                prop_assert_eq!(&old[stored.serial(row) as usize - 1], line);
            }
            if let Some(code) = code {
                prop_assert_eq!(stored.text(stored.row(code)), stored.text(row));
                prop_assert!(!codes.contains(&code));
                codes.push(code);
            }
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
fn a_title_that_recurs_passes_on_fields_only_together_with_its_id() {
    // Names have no spaces in these files.
    let numbered = |stored: &mut Stored, serial: u32| {
        let row = stored.row(serial);
        stored.table.groups[row.group as usize]
            .columns_mut()
            .names
            .set(row.position as usize, Some("Great (2)"));
    };
    for (second, has_code) in [
        ("pond name=Great id=2", true),
        ("breakfast name=Great id=5", false),
        ("breakfast name=Great", false),
    ] {
        let id = if second.contains("id=") { ["id=1", "id=2"] } else { ["", ""] };
        let first = format!("room name=Great {}", id[0]);
        let mut stored = Stored::of(&[first.clone(), format!("pool name=Great {}", id[1])]);
        numbered(&mut stored, 2);
        stored.set(2, "code", "pool");

        stored.import(&[first.as_str(), second]);
        assert_eq!(stored.table.fields_of(stored.row(3)).contains_key("code"), has_code, "{second}");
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
