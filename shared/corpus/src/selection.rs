//! Which texts a request is about: names, ids and conditions, separated by commas.
//!
//! Names and values can have commas and operators too, so [parsing](Selection::terms) needs the names of the texts.

mod comparison;
mod condition;
mod names;
mod others;
pub(crate) mod quoted;
pub(crate) mod room;
mod select;
mod span;

pub use condition::{Condition, has_condition};
pub use names::{Named, Names, some_of};
pub use others::UsedFields;
pub use quoted::{Quoted, comparison, equality, operator_at, quoted_equality, split};
pub use room::RoomFields;
pub use select::{Choice, Entry, Inventory, Member, Purpose, Remarks, TABLE_CONDITION, select};

use serde::{Deserialize, Serialize};

/// Commas in one name of a list.
const COMMAS_MAX: usize = 7;

/// A selection as it was written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Selection(String);

/// One alternative of a selection. It names texts if there are such, and otherwise is `*` or has conditions.
#[derive(Debug)]
pub struct Term {
    /// As it was written.
    pub name: String,
    /// A text must meet all of these. `None` if the term can only be a name or `*`.
    pub conditions: Option<Vec<Condition>>,
}

impl Term {
    /// Whether it is `*`.
    pub fn is_all(&self) -> bool {
        self.name == "*"
    }
}

impl From<&str> for Selection {
    fn from(written: &str) -> Selection {
        Selection(written.to_owned())
    }
}

/// The message for a selection without texts. Its `warnings` may say why it has none.
pub fn nothing_selected(selection: &str, warnings: &[String]) -> String {
    let reasons = if warnings.is_empty() { String::new() } else { format!(": {}", warnings.join("; ")) };
    format!("no text has {selection}{reasons}")
}

impl Selection {
    /// Without surrounding space.
    pub fn as_str(&self) -> &str {
        self.0.trim()
    }

    /// Whether it says nothing.
    pub fn is_empty(&self) -> bool {
        self.as_str().is_empty()
    }

    /// `is_text` recognises the names and ids of texts.
    pub fn terms(&self, is_text: &dyn Fn(&str) -> bool) -> Vec<Term> {
        let pieces = self.pieces(is_text);
        let mut rest = pieces.as_slice();
        let mut terms = Vec::new();
        while !rest.is_empty() {
            // The rows of a table often have names with commas. The longest name wins.
            let is_name = |length: &usize| is_text(&rest[..*length].join(", "));
            let length = (2..=rest.len().min(COMMAS_MAX + 1)).rfind(is_name).unwrap_or(1);

            let name = rest[..length].join(", ");
            terms.push(Term { conditions: Condition::all(&name), name });
            rest = &rest[length..];
        }
        terms
    }

    /// The names that [`Selection::terms`] may ask `is_text` about, apart from ids. Only those rows need to be looked up.
    pub fn possible_names(&self) -> Vec<String> {
        let pieces: Vec<&str> = self.as_str().split(',').filter(|piece| !piece.trim().is_empty()).collect();
        let is_id = |piece: &&str| piece.trim().parse::<base::ids::DocumentId>().is_ok();

        let mut names = vec![self.as_str().to_owned()];
        for first in (0..pieces.len()).filter(|first| !is_id(&pieces[*first])) {
            for end in first + 1..=pieces.len().min(first + COMMAS_MAX + 1) {
                names
                    .push(pieces[first..end].iter().map(|piece| piece.trim()).collect::<Vec<_>>().join(", "));
            }
        }
        names
    }

    /// Splits at commas, except those in a value, as in `author=Dickens, Charles`.
    fn pieces(&self, is_text: &dyn Fn(&str) -> bool) -> Vec<String> {
        if is_text(self.as_str()) {
            return vec![self.as_str().to_owned()];
        }

        let mut pieces: Vec<String> = Vec::new();
        for piece in quoted::split(self.as_str(), ',') {
            let begins_condition = has_condition(quoted::split(piece, '&')[0]);
            match pieces.last_mut() {
                Some(before) if has_condition(before) && !begins_condition && !is_text(piece.trim()) => {
                    before.extend([",", piece]);
                }
                _ if piece.trim().is_empty() => {}
                _ => pieces.push(piece.trim().to_owned()),
            }
        }
        pieces
    }
}
