//! Only for wordraft's own crates. Any release may change or remove these items.

pub use crate::corpus::{in_memory, vocabulary};
pub use crate::fields::scale::{Scale, compare_codes};
pub use crate::readings::Readings;
pub use crate::row_groups::{GroupReader, Item, RowList, Rows, Slot, SourceTable, Standing};
pub use crate::selection::quoted::{Quoted, equality, quoted_equality, split};
pub use crate::selection::room::RoomFields;

use crate::selection::Selection;

/// If a selection takes texts only by a guess, such as that a bar means "or", says what to write instead.
pub fn widening_guess(selection: &Selection, all: RoomFields<'_>) -> Option<String> {
    let mut conditions = selection.terms(&|_| false).into_iter().flat_map(|term| term.conditions).flatten();
    conditions.find_map(|condition| condition.widening_guess(all))
}

/// The message for a selection without texts. Its `warnings` may say why it has none.
pub fn nothing_selected(selection: &str, warnings: &[String]) -> String {
    let reasons = if warnings.is_empty() { String::new() } else { format!(": {}", warnings.join("; ")) };
    format!("no text has {selection}{reasons}")
}

/// The names that a selection may have, so that only those rows need to be looked up.
pub fn possible_names(selection: &Selection) -> Vec<String> {
    selection.possible_names()
}

/// Whether two names differ at most in case, Unicode normalisation and surrounding space.
pub fn is_same_field(one: &str, other: &str) -> bool {
    crate::fields::is_same_field(one, other)
}
