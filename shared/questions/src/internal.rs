//! Only for wordraft's own crates. Any release may change or remove these items.

pub use crate::corpus::{in_memory, vocabulary};
pub use crate::row_groups::{GroupReader, Item, RowList, Rows, Slot, SourceTable, Standing};
pub use crate::selection::room::RoomFields;

use crate::selection::Selection;

/// Whether a selection takes a bar for "or", although the field has values with bars.
pub fn guesses_alternatives(selection: &Selection, all: RoomFields<'_>) -> bool {
    let mut conditions = selection.terms(&|_| false).into_iter().flat_map(|term| term.conditions).flatten();
    conditions.any(|condition| condition.guesses_alternatives(all))
}

/// The names that a selection may have, so that only those rows need to be looked up.
pub fn possible_names(selection: &Selection) -> Vec<String> {
    selection.possible_names()
}

/// Whether two names differ at most in case, Unicode normalisation and surrounding space.
pub fn is_same_field(one: &str, other: &str) -> bool {
    crate::fields::is_same_field(one, other)
}
