//! The index of a download by releases up to 0.5.0 has a text's table among its fields, and marks a word list by its name.
//! It does not say which texts are copies.

use super::Entry;
use base::paths::last_part;
use rows::labels::Label;
use std::collections::BTreeSet;

pub(super) const INDEX: &str = ".wordraft-room-1.json";

const TABLE: &str = "[wordraft] table";
/// It marked the first row of an unfinished import.
const IMPORTING: &str = "[wordraft] importing";

pub(super) fn convert(index: &mut [Entry]) {
    let mut seen = BTreeSet::new();
    for entry in index {
        entry.fields.remove(IMPORTING);
        let label = entry.fields.remove(TABLE);
        entry.read_from = label.as_deref().map(Label::from_sentence);
        entry.word_list = entry.name.strip_prefix(base::WORD_LIST_PREFIX).map(str::to_owned);

        // Those releases took all equal namesakes for copies, unless they were rows with other fields.
        let row = label.map(|label| (last_part(&label).to_owned(), entry.fields.clone()));
        entry.may_be_copy = !seen.insert((last_part(&entry.name).to_owned(), row));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::detection::room_archive::parse_index;

    #[test]
    fn only_an_old_index_marks_a_word_list_by_its_name() {
        let json = br#"[{"file":"verbs.txt","name":"[wordraft word list] verbs","fields":{}}]"#;
        let title = |index| parse_index(index, json).unwrap().remove(0).word_list;
        assert_eq!(title(INDEX).as_deref(), Some("verbs"));
        assert_eq!(title(crate::detection::room_archive::INDEX), None);
    }
}
