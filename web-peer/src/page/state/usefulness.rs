//! Orders fields so that menus offer first what people select by. A table can have dozens, and the alphabet knows nothing.

use super::fields::Field;
use std::cmp::Reverse;

/// A field with more values is too fine for groups.
const CATEGORIES_MAX: usize = 12;

/// Parts of the names that exports and people give to their main fields, the surest first.
const TELLING: [&str; 12] = [
    "round",
    "overall",
    "rating",
    "stars",
    "score",
    "bewertung",
    "author",
    "speaker",
    "group",
    "year",
    "publish",
    "created",
];

/// Parts of the names of dates that belong to a text's writer, such as `user_created` in an export of posts.
const OF_WRITERS: [&str; 7] = ["user", "account", "author", "birth", "born", "joined", "registered"];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Scale,
    Time,
    Category,
    Many,
    /// All texts agree, most have no value, or each has its own.
    Useless,
}

fn kind(field: &Field, texts: usize) -> Kind {
    let values = field.every().len() + field.omitted.values;
    let is_rare = 2 * field.texts() < texts && telling(field) == TELLING.len();
    let is_measure = field.is_numeric() && values < field.texts();
    if is_rare || values == 1 && field.texts() == texts {
        Kind::Useless
    } else if field.is_time() {
        Kind::Time
    } else if field.ends_of_scale().is_some() {
        Kind::Scale
    } else if values <= CATEGORIES_MAX {
        Kind::Category
    } else if 2 * values <= field.texts() || is_measure || telling(field) < TELLING.len() {
        Kind::Many
    } else {
        Kind::Useless
    }
}

fn telling(field: &Field) -> usize {
    TELLING.iter().position(|part| is_in_name(field, part)).unwrap_or(TELLING.len())
}

fn is_date_of_writer(field: &Field) -> bool {
    field.is_time() && OF_WRITERS.iter().any(|part| is_in_name(field, part))
}

fn is_in_name(field: &Field, part: &str) -> bool {
    let name = field.name.to_lowercase();
    // A part must begin a word, so that `GroundService` is no round.
    let begins_word = |at: usize| {
        let before = name[..at].chars().next_back();
        !before.is_some_and(char::is_alphabetic)
            || field.name.get(at..).is_some_and(|rest| rest.starts_with(char::is_uppercase))
    };
    name.match_indices(part).any(|(at, _)| begins_word(at))
}

/// The best field of each kind comes first, and then the others by kind.
pub fn sort(fields: Vec<Field>, texts: usize) -> Vec<Field> {
    let mut ranked: Vec<(Kind, Field)> =
        fields.into_iter().map(|field| (kind(&field, texts), field)).collect();
    ranked.sort_by_cached_key(|(kind, field)| {
        let tenths_filled = 10 * field.texts() / texts.max(1);
        // Days say more than months.
        let fineness = if *kind == Kind::Time { field.every().len() } else { 0 };
        (
            *kind,
            !field.is_table(),
            is_date_of_writer(field),
            telling(field),
            Reverse(tenths_filled),
            Reverse(fineness),
        )
    });

    let mut first = Vec::new();
    let mut rest = Vec::new();
    let mut previous = None;
    for (kind, field) in ranked {
        if previous.replace(kind) != Some(kind) && kind < Kind::Many {
            first.push(field);
        } else {
            rest.push(field);
        }
    }
    first.append(&mut rest);
    first
}

/// Whether its values make groups. Ids, titles and links do not, even if one in ten repeats.
pub fn has_groups(field: &Field) -> bool {
    let values = field.every().len() + field.omitted.values;
    10 * values < 9 * field.texts() || values < field.texts().min(CATEGORIES_MAX + 1)
}

#[cfg(test)]
mod tests {
    use crate::page::state::fields::tests::fields_of_rows;

    #[wasm_bindgen_test::wasm_bindgen_test]
    fn a_rating_a_date_and_a_category_come_before_the_other_fields() {
        let row = |at: usize| {
            let aircraft = if at < 3 { "A320" } else { "" };
            format!(
                "{aircraft};{};2024-01-{:02};{};{};x{at}",
                at % 5,
                at % 28 + 1,
                at % 10,
                ["First", "Economy"][at % 2]
            )
        };
        let rows: Vec<String> = (0..60).map(row).collect();
        let rows: Vec<&str> = rows.iter().map(String::as_str).collect();
        let fields = fields_of_rows("Aircraft;Ground;Date;OverallRating;Seat;Title", &rows);
        let names: Vec<&str> = fields.iter().map(|field| &*field.name).collect();
        assert_eq!(names, ["OverallRating", "Date", "Seat", "Ground", "Title", "Aircraft"]);
    }

    #[wasm_bindgen_test::wasm_bindgen_test]
    fn the_date_of_a_text_comes_before_that_of_its_writer() {
        let fields = fields_of_rows("user_created;date", &["2009-04-18;2020-12-20", "2012-06-25;2020-12-21"]);
        assert_eq!(fields[0].name, "date");
    }
}
