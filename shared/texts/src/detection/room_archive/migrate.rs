//! The index of a download by releases up to 0.5.0 has a text's table among its fields, and does not say which texts are copies.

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

        // Those releases took all equal namesakes for copies, unless they were rows with other fields.
        let row = label.map(|label| (last_part(&label).to_owned(), entry.fields.clone()));
        entry.may_be_copy = !seen.insert((last_part(&entry.name).to_owned(), row));
    }
}
