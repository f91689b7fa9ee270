//! Which row of a new version gets what a person has typed.

use super::*;
use std::collections::BTreeSet;

/// A table in which each row has a code with its serial.
fn coded(file: &[&str]) -> Stored {
    let mut stored = Stored::of(file);
    for serial in 1..=file.len() as u32 {
        stored.set(serial, "code", &format!("c{serial}"));
    }
    stored
}

/// The codes of the rows that count, in the order of the file.
fn codes(stored: &Stored) -> String {
    let code = |row: Row| stored.table.fields_of(row).remove("code").unwrap_or("-".to_owned());
    stored.counted_rows().into_iter().map(code).collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn check(old: &[&str], new: &[&str], expected: &str, left_behind: usize) {
    let mut stored = coded(old);
    let tally = stored.import(new);
    assert_eq!((codes(&stored).as_str(), tally.left_behind.values().sum::<usize>()), (expected, left_behind));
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
fn typed_fields_pass_on_when_a_column_is_removed_or_added_but_its_cells_do_not() {
    let mut stored = Stored::of(&["yes id=R1 mail=ann", "yes id=R2 mail=bob"]);
    stored.set(2, "code", "x");
    stored.import(&["yes id=R2", "yes id=R1"]);
    assert_eq!(stored.counted(), ["3 yes code=x id=R2", "4 yes id=R1"]);

    stored.import(&["yes id=R1 age=5", "yes id=R2 age=6"]);
    assert_eq!(stored.counted(), ["5 yes age=5 id=R1", "6 yes age=6 code=x id=R2"]);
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
    assert_eq!(tally.left_behind, [("code".to_owned(), 2)].into());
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
fn a_value_is_set_aside_once_whatever_its_field_is_called() {
    let mut stored = Stored::of(&["yes", "yes", "yes", "no"]);
    stored.set(1, "age (uncertain)", "40");

    let tally = stored.import(&["yes", "yes", "no"]);
    assert_eq!(stored.counted(), ["1 yes age (uncertain) (uncertain)=40", "2 yes", "4 no"]);
    assert_eq!(tally.left_behind, [("age (uncertain)".to_owned(), 1)].into());

    let tally = stored.import(&["yes", "no"]);
    assert_eq!(stored.counted(), ["1 yes age (uncertain) (uncertain)=40", "4 no"]);
    assert_eq!(tally.left_behind, [].into());
}

#[test]
fn a_unique_text_outweighs_every_cell() {
    check(&["a id=1", "b id=2", "c id=3"], &["a id=1", "c id=2"], "c1 c3", 1);
    check(&["a id=P1", "b id=P2", "c id=P3"], &["c id=P1", "new id=P2", "a id=P3"], "c3 - c1", 1);
    check(&["a on=2024-03-13", "b on=2024-03-14"], &["a on=13/03/2024", "b on=14/03/2024"], "c1 c2", 0);
}

#[test]
fn equal_texts_follow_their_other_cells_and_not_their_running_numbers() {
    check(&["no id=1 x=a", "yes id=2 x=a", "yes id=3 x=b"], &["yes id=1 x=a", "yes id=2 x=b"], "c2 c3", 1);
    check(&["no id=1", "yes id=2", "yes id=3", "a id=4"], &["yes id=1", "yes id=2", "a id=3"], "c2 c3 c4", 1);
    check(&["yes id=1", "yes id=2", "no id=3"], &["yes id=1", "no id=2"], "- c3", 2);
}

#[test]
fn equal_rows_keep_their_values_if_no_number_has_passed_on() {
    let old = ["yes id=1", "yes id=2", "no id=3"];
    check(&old, &["yes id=4", "no id=3", "yes id=2", "yes id=1"], "- c3 c2 c1", 0);
    check(&old, &["yes id=2", "no id=3"], "c2 c3", 1);
    check(&old, &["yes id=2", "no id=3", "yes id=4"], "c2 c3 -", 1);
}

#[test]
fn a_corrected_text_follows_a_unique_column_that_is_no_running_number() {
    check(&["tpyo id=R7 on=1.3.", "b id=R2 on=2.3."], &["typo id=R7 on=3/1", "b id=R2 on=3/2"], "c1 c2", 0);
    check(&["tpyo id=1", "b id=2"], &["typo id=1", "b id=2"], "- c2", 1);
    check(&["tpyo", "b"], &["typo", "b"], "- c2", 1);
}

#[test]
fn numbers_with_gaps_and_sparse_columns_prove_nothing() {
    check(&["a id=1", "b id=2", "c id=4"], &["a id=1", "b id=2", "new id=4"], "c1 c2 -", 1);
    check(&["yes id=1", "no id=2", "yes id=4", "no id=5"], &["no id=1", "yes id=3", "no id=4"], "c2 - c4", 2);
    check(&["a note=late", "b"], &["b", "c note=late"], "c2 -", 1);
}

#[test]
fn a_column_that_was_cleared_for_all_rows_still_tells_them_apart() {
    let mut stored = Stored::of(&["yes phone=555-1", "yes phone=555-2"]);
    stored.set(1, "phone", "");
    stored.set(2, "phone", "");
    stored.set(2, "code", "x");
    stored.import(&["yes phone=555-2 age=5", "yes phone=555-1 age=6"]);
    assert_eq!(stored.counted(), ["3 yes age=5 code=x", "4 yes age=6"]);
}

#[test]
fn a_correction_holds_again_if_the_file_goes_back_to_the_cell_that_it_has_corrected() {
    let mut stored = Stored::of(&["a town=Olso"]);
    stored.set(1, "town", "Oslo");
    stored.import(&["a town=Bergen"]);
    stored.import(&["a town=Olso"]);
    assert_eq!(stored.counted(), ["1 a town=Oslo"]);
}

#[test]
fn a_column_that_is_unique_by_chance_does_not_outweigh_an_id() {
    check(
        &["a id=R1 town=Oslo", "b id=R2 town=Rome"],
        &["b id=R2 town=Rome", "c id=R3 town=Oslo"],
        "c2 -",
        1,
    );
}

#[test]
fn a_column_that_is_unique_by_chance_proves_nothing_if_all_texts_and_ids_are_new() {
    check(&["rain id=R1 consent=yes"], &["sun id=R2 consent=yes", "fog id=R3 consent=no"], "- -", 1);

    // Four equal ids show that the dates were only respelt.
    let old = ["a id=R1 day=1.5.", "b id=R2 day=2.5.", "c id=R3 day=3.5.", "d id=R4 day=4.5."];
    let new = ["e id=R1 day=May1", "f id=R2 day=May2", "g id=R3 day=May3", "h id=R4 day=May4"];
    check(&old, &new, "c1 c2 c3 c4", 0);
    check(&old[..3], &new[..3], "- - -", 3);
}

#[test]
fn values_return_with_their_row_under_another_number() {
    for leaving in [Leaving::AsVersions, TO_TRASH] {
        let mut stored = coded(&["a id=1", "b id=2", "c id=3"]);
        stored.import_with(&["a id=1", "c id=2"], leaving);
        stored.import_with(&["a id=1", "c id=2", "b id=3"], leaving);
        assert_eq!(codes(&stored), "c1 c3 c2");

        let (Some(Retired::Replaced(successor)) | Some(Retired::Trashed { successor: Some(successor), .. })) =
            stored.table.retirement(stored.row(2))
        else {
            panic!("it has no later version")
        };
        assert_eq!(successor, stored.table.id_of(stored.counted_rows()[2]));
    }
}

#[test]
fn a_new_row_does_not_get_the_values_of_one_of_several_equal_rows_that_have_left() {
    let mut stored = coded(&["no id=1", "yes id=2", "yes id=3"]);
    stored.import(&["no id=1"]);
    stored.import(&["no id=1", "yes id=2"]);
    assert_eq!(codes(&stored), "c1 -");
}

#[test]
fn a_typed_or_cleared_value_holds_until_the_file_changes_that_cell() {
    let mut stored = Stored::of(&["tpyo id=P1 town=Olso phone=555"]);
    stored.set(1, "town", "Oslo");
    stored.set(1, "phone", "");

    stored.import(&["typo id=P1 town=Olso phone=555"]);
    assert_eq!(stored.counted(), ["2 typo id=P1 town=Oslo"]);
    stored.import(&["typo id=P1 town=Olso"]);
    let tally = stored.import(&["typo id=P1 town=Bergen phone=555"]);
    assert_eq!(stored.counted(), ["4 typo id=P1 town=Bergen"]);
    assert_eq!(tally.overwritten, [("town".to_owned(), 1)].into());
}

#[test]
fn a_value_whose_original_is_unknown_holds() {
    let mut stored = Stored::of(&["a phone=555 x=1"]);
    stored.set(1, "phone", "");
    stored.table.groups[0].columns_mut().overridden = Overridden::default();
    stored.import(&["a phone=555 x=2"]);
    assert_eq!(stored.counted(), ["2 a x=2"]);
}

#[test]
fn a_table_that_replaces_another_inherits_its_typed_fields() {
    let mut old = coded(&["a name=ann who=ann", "b name=bob who=bob"]);
    let mut new = Stored::of(&["b name=bob who=bob", "A name=ann who=ann"]).table;
    new.id = DocumentId::from_bytes([8; 10]);
    let [copy, heir] = [0, 1].map(|at| new.rows().nth(at).unwrap());
    new.set_typed(copy, "code", "own");

    Pairing::inherit(&mut new, &old.table, &mut Tally::default());
    assert_eq!([copy, heir].map(|row| new.fields_of(row)["code"].clone()), ["own", "c1"]);
    Pairing::supersede(&mut old.table, &new, Leaving::UnlessMost, &mut Tally::default());
    assert_eq!(old.table.retirement(old.row(1)), Some(Retired::Replaced(new.id_of(heir))));
    assert_eq!(old.counted(), ["2 b code=c2 who=bob"]);
}

/// One response of a survey. Only `key` says who it is.
#[derive(Clone, Debug)]
struct Response {
    key: u32,
    text: String,
    number: u32,
}

/// The columns that a survey's file has.
#[derive(Clone, Copy, Debug)]
struct Layout {
    has_numbers: bool,
    has_ids: bool,
    has_colours: bool,
    /// `None` leaves the dates out.
    date_spelling: Option<u8>,
}

impl Layout {
    /// A response as a line of the file, without its running number.
    fn content(self, Response { key, text, .. }: &Response) -> String {
        let mut line = text.clone();
        if self.has_ids {
            line += &format!(" response=R{}", key * 7);
        }
        if self.has_colours {
            line += if key % 2 == 0 { " colour=red" } else { " colour=blue" };
        }
        if let Some(spelling) = self.date_spelling {
            line += &format!(" date={key}{}3", ["-", "/"][usize::from(spelling)]);
        }
        line
    }

    fn line(self, response: &Response) -> String {
        let number = if self.has_numbers { format!(" id={}", response.number) } else { String::new() };
        self.content(response) + &number
    }
}

#[derive(Clone, Debug)]
struct Edit {
    layout: Layout,
    /// Positions, which are taken modulo the number of rows.
    removed: Vec<usize>,
    corrected: Vec<usize>,
    swapped: Vec<(usize, usize)>,
    /// Each with a text that others have too, or else with one of its own.
    added: Vec<(usize, Option<&'static str>)>,
    renumbers: bool,
}

const COMMON_TEXTS: [&str; 2] = ["yes", "no"];

/// With fewer rows, the colours could be unique.
const ROWS_MIN: usize = 3;

fn edits() -> impl Strategy<Value = Edit> {
    let positions = || prop::collection::vec(0..60usize, 0..3);
    let layout = (any::<[bool; 3]>(), prop::option::of(0..2u8)).prop_map(
        |([has_numbers, has_ids, has_colours], date_spelling)| Layout {
            has_numbers,
            has_ids,
            has_colours,
            date_spelling,
        },
    );
    let swapped = prop::collection::vec((0..60usize, 0..60usize), 0..4);
    let added =
        prop::collection::vec((0..60usize, prop::option::of(prop::sample::select(&COMMON_TEXTS[..]))), 0..4);
    (layout, positions(), positions(), swapped, added, any::<bool>()).prop_map(
        |(layout, removed, corrected, swapped, added, renumbers)| Edit {
            layout,
            removed,
            corrected,
            swapped,
            added,
            renumbers,
        },
    )
}

impl Edit {
    /// `last_key` is the highest key that was ever used.
    fn apply(&self, old: &[Response], last_key: &mut u32) -> Vec<Response> {
        let mut new = old.to_vec();
        for at in &self.removed {
            if new.len() > ROWS_MIN {
                new.remove(at % new.len());
            }
        }
        for at in &self.corrected {
            *last_key += 1;
            let at = at % new.len();
            new[at].text = format!("corrected{last_key}");
        }

        // If one "yes" went and another came, no program could tell them apart.
        let times =
            |responses: &[Response], text: &str| responses.iter().filter(|it| it.text == text).count();
        let has_lost = COMMON_TEXTS.map(|text| times(&new, text) < times(old, text));
        for (at, common) in &self.added {
            *last_key += 1;
            let common = common.filter(|text| !has_lost[usize::from(*text == COMMON_TEXTS[1])]);
            let text = common.map_or_else(|| format!("answer{last_key}"), str::to_owned);
            new.insert(at % (new.len() + 1), Response { key: *last_key, text, number: *last_key });
        }

        let rows = new.len();
        for (one, other) in &self.swapped {
            new.swap(one % rows, other % rows);
        }
        if self.renumbers {
            (1..).zip(&mut new).for_each(|(number, response)| response.number = number);
        }
        new
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn a_typed_value_reaches_no_other_row_and_is_kept_or_reported(
        first in edits(),
        later in prop::collection::vec((edits(), any::<bool>()), 1..4),
        texts in prop::collection::vec(prop::option::of(prop::sample::select(&COMMON_TEXTS[..])), ROWS_MIN..9),
        in_project: bool,
    ) {
        let response = |(key, text): (u32, Option<&str>)| {
            Response { key, text: text.map_or_else(|| format!("answer{key}"), str::to_owned), number: key }
        };
        let mut last_key = texts.len() as u32;
        let mut old: Vec<Response> = (1..).zip(texts).map(response).collect();
        let mut layout = first.layout;
        let mut stored = Stored::of(&old.iter().map(|it| layout.line(it)).collect::<Vec<_>>());

        for (step, (edit, changes_columns)) in later.iter().enumerate() {
            // Each step has a field of its own, in which each row has its key.
            let field = format!("code{step}");
            for (row, response) in stored.counted_rows().into_iter().zip(&old) {
                stored.table.set_typed(row, &field, &response.key.to_string());
            }

            let new = edit.apply(&old, &mut last_key);
            layout = if *changes_columns { edit.layout } else { layout };
            let file: Vec<String> = new.iter().map(|it| layout.line(it)).collect();
            let tally = stored.import_with(&file, if in_project { TO_TRASH } else { Leaving::AsVersions });
            prop_assert_eq!(stored.counted_rows().len(), new.len());

            let mut kept = BTreeSet::new();
            for (row, holder) in stored.counted_rows().into_iter().zip(&new) {
                let value = stored.table.fields_of(row).remove(&field).map(|key| key.parse::<u32>().unwrap());
                if let Some(key) = value {
                    // Rows that are equal in all but their running numbers are interchangeable.
                    let owner = new.iter().chain(&old).find(|it| it.key == key).unwrap();
                    let before = old.iter().find(|it| it.key == key).unwrap();
                    let is_own = [owner, before].iter().any(|it| layout.content(it) == layout.content(holder));
                    prop_assert!(is_own && kept.insert(key), "{key} has reached {holder:?} in {file:?}");
                }

                let with_text = |responses: &[Response]| responses.iter().filter(|it| it.text == holder.text).count();
                if with_text(&old) == 1 && with_text(&new) == 1 {
                    prop_assert_eq!(value, Some(holder.key));
                }
            }
            let reported = tally.left_behind.get(&field).copied().unwrap_or(0);
            prop_assert_eq!(kept.len() + reported, old.len());
            old = new;
        }
    }
}
