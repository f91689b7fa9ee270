use super::*;
use base::ids::Hash;
use base::time::Time;

fn id(number: u8) -> DocumentId {
    DocumentId::from_bytes([number; 10])
}

/// Its texts are numbered from 0.
#[derive(Default)]
struct Room {
    texts: Vec<Document>,
    fields: BTreeMap<DocumentId, TextFields>,
}

impl Room {
    fn add(&mut self, name: &str, content: &str, fields: &[(&str, &str)]) -> u8 {
        let number = self.texts.len() as u8;
        self.texts.push(Document {
            id: id(number),
            name: name.into(),
            bytes: 1,
            blocks: vec![BlockRef { hash: Hash::of(content.as_bytes()), bytes: 1 }],
            added_at: Time::from_millis(number.into()),
            expires_at: None,
            origin: None,
            by: None,
        });
        self.fields.insert(
            id(number),
            fields.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
        );
        number
    }

    /// Returns the number of texts that were kept.
    fn make_current(&mut self, numbers: &[u8]) -> usize {
        let chosen = numbers.iter().copied().map(id).collect();
        let plan = Sources::new(&self.texts, &self.fields).make_current(&chosen, &|_| true);
        for (text, changes) in plan.changes {
            self.fields.entry(text).or_default().extend(changes);
        }
        plan.kept.len()
    }

    /// Each letter is a row. Version 0.3.0 stored no `fields`.
    fn add_table(&mut self, rows: &str, fields: &[(&str, &str)]) -> Vec<u8> {
        let numbered = rows.chars().zip(1..);
        numbered
            .map(|(row, number)| self.add(&format!("t.csv, row {number}"), &row.to_string(), fields))
            .collect()
    }

    fn counted(&self) -> Vec<u8> {
        let sources = Sources::new(&self.texts, &self.fields);
        let current: Vec<_> =
            self.texts.iter().filter(|text| !sources.replaced().contains_key(&text.id)).collect();
        let copies = sources.redundant(&current, &BTreeSet::new());
        current.iter().filter(|text| !copies.contains(&text.id)).map(|text| text.id.as_bytes()[0]).collect()
    }
}

#[test]
fn a_folder_with_two_identical_files_counts_once_if_it_is_added_twice() {
    let mut room = Room::default();
    for name in ["f/a", "f/b", "f/a", "b", "g/a"] {
        room.add(name, "the same", &[]);
    }
    assert_eq!(room.counted(), [2, 3, 4]);

    room.fields.insert(id(0), [("year".into(), "1815".into())].into());
    assert_eq!(room.counted(), [0, 3, 4]);
    let named = [id(0), id(2)].into();
    assert_eq!(
        Sources::new(&room.texts, &room.fields).redundant(&Vec::from_iter(&room.texts), &named),
        [id(1)].into()
    );
}

#[test]
fn a_copy_of_one_of_two_equal_files_leaves_both_counted() {
    let mut room = Room::default();
    for name in ["x/a", "y/a", "a"] {
        room.add(name, "the same", &[]);
    }
    assert_eq!(room.counted().len(), 2);
}

#[test]
fn equal_texts_from_different_sources_both_count() {
    for (name, field, values, counted) in [
        ("Essay", "author", ["Chloe", "Dev"], 2),
        ("7", "wave", ["2023", "2024"], 2),
        ("7", TABLE, ["spring.csv, column a", "autumn.csv, column a"], 2),
        ("7", TABLE, ["spring.csv, column a", "data/spring.csv, column a"], 1),
        ("7", TABLE, ["spring.csv, column a", "spring.csv, column 2"], 1),
        ("7", TABLE, ["spring.csv, column a", "spring.csv, column b"], 2),
        ("emma.txt", "year", ["1851", "1815"], 1),
    ] {
        let mut room = Room::default();
        for value in values {
            room.add(name, "Good", &[("id", "7"), (field, value)]);
        }
        assert_eq!(room.counted().len(), counted, "{values:?}");
    }
}

#[test]
fn a_new_version_takes_the_place_and_the_fields_of_the_old_one() {
    let mut room = Room::default();
    room.add("Essay", "other", &[("author", "Dev")]);
    room.add("Essay", "draft", &[("author", "Chloe"), ("year", "2024")]);
    for content in ["second", "third"] {
        let new = room.add("Essay", content, &[("author", "Chloe")]);
        room.make_current(&[new]);
    }
    assert_eq!((room.counted(), &*room.fields[&id(3)]["year"]), (vec![0, 3], "2024"));

    room.make_current(&[1]);
    assert_eq!(room.counted(), [0, 1]);
    room.texts.remove(1);
    assert_eq!(room.counted(), [0, 3]);
}

const OF_TABLE: &[(&str, &str)] = &[(TABLE, "t.csv, column a")];

#[test]
fn a_table_is_replaced_as_a_whole_and_fields_follow_their_rows() {
    for old_fields in [OF_TABLE, &[]] {
        for (rows, heir) in [("bcd", 0), ("xabcd", 2), ("aycd", 1), ("cbad", 1)] {
            let mut room = Room::default();
            room.add_table("abcd", old_fields);
            room.add_table("abcd", old_fields);
            room.fields.entry(id(1)).or_default().insert("code".into(), "angry".into());
            let new = room.add_table(rows, OF_TABLE);
            assert_eq!(room.make_current(&new), 0);

            let counted = room.counted();
            let content = |number: &u8| room.texts[usize::from(*number)].blocks[0].hash;
            assert_eq!(counted.len(), rows.len(), "{rows}");
            assert_eq!(BTreeSet::from_iter(counted.iter().map(content)), new.iter().map(content).collect());

            let coded = new.iter().filter(|number| room.fields[&id(**number)].contains_key("code"));
            assert!(coded.copied().all(|number| number == new[heir]), "{rows}");
        }
    }
}

#[test]
fn a_removed_row_is_restored_beside_the_others() {
    let mut room = Room::default();
    room.add_table("abc", OF_TABLE);
    let new = room.add_table("bc", OF_TABLE);
    room.make_current(&new);
    room.make_current(&[0]);
    assert_eq!(room.counted(), [0, 3, 4]);
}

#[test]
fn what_may_be_another_source_goes_on_counting() {
    let mut room = Room::default();
    room.add_table("abc", &[]);
    let other_column = room.add_table("xyz", OF_TABLE);
    assert_eq!(room.make_current(&other_column), 3);

    room.add("Essay", "one", &[("author", "Ann")]);
    room.add("Essay", "two", &[("author", "Bob")]);
    let unsigned = room.add("Essay", "three", &[]);
    assert_eq!((room.make_current(&[unsigned]), room.counted().len()), (2, 9));
}

#[test]
fn the_tables_of_an_archive_are_told_apart() {
    let mut tables = TableNames::new("z.zip", None, "Answer");
    let [first, second, third, fourth] = ["1", "2", "1", "2"].map(|id| tables.of(id));
    assert_eq!([&first, &third], [&second, &fourth]);
    assert!(!may_be_one_table(&first, &third));
}

#[test]
fn nobody_replaces_a_text_that_they_may_not_change() {
    let mut room = Room::default();
    room.add("Essay", "theirs", &[]);
    room.add("Essay", "mine", &[]);
    let plan =
        Sources::new(&room.texts, &room.fields).make_current(&[id(1)].into(), &|text| text.id == id(1));
    assert_eq!((plan.changes.len(), plan.kept), (0, vec![id(0)]));
}

#[test]
fn one_of_two_texts_that_replace_each_other_counts() {
    let mut room = Room::default();
    room.add("a", "one", &[(REPLACED_BY, &id(1).to_string())]);
    room.add("a", "two", &[(REPLACED_BY, &id(0).to_string())]);
    assert_eq!(room.counted(), [0]);
}

#[test]
fn an_interrupted_import_gathers_its_rows_even_without_their_fields() {
    let mut room = Room::default();
    room.add("earlier.txt", "x", &[]);
    let complete = room.add_table("ab", &[(TABLE, "t.csv, column text")]);
    let import = Import::new("r.csv, column review".to_owned(), 608);
    let rows = [
        room.add("id-1", "c", &[(IMPORTING, &import.to_string())]),
        room.add("id-2", "d", &[(TABLE, &import.table)]),
        room.add("id-3", "e", &[]),
    ];
    room.add("essay", "f", &[("author", "Ana")]);
    room.add("later.txt", "h", &[]);
    room.add("whole.csv", "g", &[(TABLE, "whole.csv, column text")]);

    let tables = Sources::new(&room.texts, &room.fields).tables(room.texts.iter());
    let found: Vec<_> = tables.into_iter().map(|table| (table.rows, table.import)).collect();
    assert_eq!(found, [(rows.map(id).into(), Some(import)), (complete.into_iter().map(id).collect(), None)]);
}
