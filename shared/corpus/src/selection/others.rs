//! "The others" of a selection. Unhappy reviews are compared with the other reviews, and not with the novels in the same room.

use super::condition::Fields;
use crate::fields::{normalised, value_of};
use crate::storage::RowList;
use search::collation::name_key;
use std::collections::BTreeSet;

/// A heading lists at most this many values, of at most this many characters.
const NAMED_VALUES_MAX: usize = 5;
const NAMED_CHARACTERS_MAX: usize = 30;

/// The fields that a selection compares: a set for each alternative that has conditions.
#[derive(Clone, Debug, Default)]
pub struct UsedFields(Vec<BTreeSet<String>>);

impl UsedFields {
    /// Notes the fields of one alternative.
    pub fn add(&mut self, fields: BTreeSet<String>) {
        if !fields.is_empty() && !self.0.contains(&fields) {
            self.0.push(fields);
        }
    }

    /// Narrows the unselected texts and rows to those that have all fields of an alternative, and returns a name for these.
    ///
    /// A field that only the selected texts have merely marks them, so all others then stay. Without a field, there is no name.
    /// `rows` has an entry for each slot of the `list`.
    pub fn narrow<T>(
        &self,
        texts: &mut Vec<(T, &Fields)>,
        list: Option<&RowList>,
        rows: &mut [bool],
    ) -> Option<String> {
        let names: BTreeSet<&str> = self.0.iter().flatten().map(String::as_str).collect();
        let names: Vec<&str> = names.into_iter().collect();
        if names.is_empty() {
            return None;
        }

        let is_alike = |fields: &Fields| {
            self.0.iter().any(|used| used.iter().all(|name| value_of(fields, name).is_some()))
        };
        let alike_rows = self.alike_rows(list, rows);
        let has_alike = alike_rows.contains(&true) || texts.iter().any(|(_, fields)| is_alike(fields));
        if has_alike {
            texts.retain(|(_, fields)| is_alike(fields));
            rows.copy_from_slice(&alike_rows);
        }

        if let [name] = names[..]
            && has_alike
            && let Some(values) = few_values(name, texts.iter().map(|(_, fields)| *fields), list, rows)
        {
            return Some(format!("{name} {values}"));
        }
        let fields = names.join(if self.0.len() == 1 { " and " } else { " or " });
        Some(format!("the other texts {} {fields}", if has_alike { "with" } else { "without" }))
    }

    fn alike_rows(&self, list: Option<&RowList>, rows: &[bool]) -> Vec<bool> {
        let mut alike = vec![false; rows.len()];
        for used in &self.0 {
            let columns: Option<Vec<_>> = used.iter().map(|name| list?.column(name)).collect();
            let Some(columns) = columns else { continue };
            for (slot, is_alike) in alike.iter_mut().enumerate() {
                *is_alike |= rows[slot] && columns.iter().all(|column| column.code(slot) != 0);
            }
        }
        alike
    }
}

/// Such as `3, 4 or 5`. `None` if the values do not fit into a heading.
fn few_values<'a>(
    name: &str,
    texts: impl Iterator<Item = &'a Fields>,
    list: Option<&RowList>,
    rows: &[bool],
) -> Option<String> {
    let column = list.and_then(|list| list.column(name)).unwrap_or_default();
    let mut is_used = vec![false; column.values.len() + 1];
    for slot in (0..rows.len()).filter(|slot| rows[*slot]) {
        is_used[column.code(slot) as usize] = true;
    }

    let of_rows =
        (1..is_used.len()).filter(|code| is_used[*code]).map(|code| normalised(column.values.get(code - 1)));
    let of_texts = texts.filter_map(|fields| Some(normalised(value_of(fields, name)?)));
    let mut values = Vec::new();
    for value in of_rows.chain(of_texts) {
        if values.contains(&value) {
            continue;
        }
        if values.len() == NAMED_VALUES_MAX || value.chars().count() > NAMED_CHARACTERS_MAX {
            return None;
        }
        values.push(value);
    }

    values.sort_by_cached_key(|value| name_key(value));
    let last = values.pop()?;
    Some(if values.is_empty() { last } else { format!("{} or {last}", values.join(", ")) })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each text is a list such as `rating=3 shop=a`, and each alternative a list of names.
    fn others(alternatives: &[&str], texts: &[&str]) -> (Vec<usize>, Option<String>) {
        let mut used = UsedFields::default();
        for names in alternatives {
            used.add(names.split_whitespace().map(str::to_owned).collect());
        }

        let field =
            |pair: &str| pair.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
        let fields: Vec<Fields> =
            texts.iter().map(|text| text.split(' ').filter_map(field).collect()).collect();
        let mut texts: Vec<_> = fields.iter().enumerate().collect();
        let name = used.narrow(&mut texts, None, &mut []);
        (texts.into_iter().map(|(number, _)| number).collect(), name)
    }

    #[test]
    fn the_others_have_the_fields_of_the_selection_and_are_named_by_them() {
        let texts = ["rating=5 shop=a", "author=Austen", "rating=3", "Rating=4", ""];
        for (alternatives, expected, name) in [
            (&["rating"][..], &[0, 2, 3][..], Some("rating 3, 4 or 5")),
            (&["rating shop"], &[0], Some("the other texts with rating and shop")),
            (&["shop", "author"], &[0, 1], Some("the other texts with author or shop")),
            (&["draft"], &[0, 1, 2, 3, 4], Some("the other texts without draft")),
            (&[""], &[0, 1, 2, 3, 4], None),
        ] {
            assert_eq!(others(alternatives, &texts), (expected.to_vec(), name.map(str::to_owned)));
        }
    }

    #[test]
    fn a_heading_lists_only_a_few_values() {
        let texts = ["day=1", "day=2", "day=3", "day=4", "day=5", "day=6"];
        assert_eq!(others(&["day"], &texts[..5]).1.unwrap(), "day 1, 2, 3, 4 or 5");
        assert_eq!(others(&["day"], &texts).1.unwrap(), "the other texts with day");
    }
}
