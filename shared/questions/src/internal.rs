//! Only for wordraft's own crates. Any release may change or remove these items.

use crate::selection::Selection;
use std::collections::BTreeMap;

/// Whether a selection takes a bar for "or", although the field has values with bars. `all` are the fields of all texts.
pub fn guesses_alternatives(selection: &Selection, all: &[&BTreeMap<String, String>]) -> bool {
    let mut conditions = selection.terms(&|_| false).into_iter().flat_map(|term| term.conditions).flatten();
    conditions.any(|condition| condition.guesses_alternatives(all))
}
