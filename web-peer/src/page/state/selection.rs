//! The texts that a question is about, as far as the page can tell without the relay.

use super::fields::{Field, written};
use super::filter::{self, Clause, passing};
use crate::page::browser::format::plural;
use base::ids::DocumentId;
use node::state_machine::Document;
use questions::selection::has_condition;
use std::collections::BTreeSet;
use std::rc::Rc;

/// The parsed `documents` parameter.
pub enum Chosen<'a> {
    All,
    /// One clause for each of some fields.
    Filter(Vec<Clause<'a>>),
    Texts(BTreeSet<DocumentId>),
    /// An expression that only the relay evaluates: `year<1815`, `emma.txt`.
    Written(&'a str),
}

impl<'a> Chosen<'a> {
    pub fn read(chosen: &'a str, fields: &'a [Field]) -> Chosen<'a> {
        if chosen.is_empty() {
            return Chosen::All;
        }
        if let Ok(texts) = chosen.split(',').map(str::parse).collect() {
            return Chosen::Texts(texts);
        }
        filter::read(chosen, fields).map_or(Chosen::Written(chosen), Chosen::Filter)
    }

    pub fn clauses(&self) -> &[Clause<'a>] {
        if let Chosen::Filter(clauses) = self { clauses } else { &[] }
    }

    /// Without the rows that a filter selects. `None`: all, or only the relay knows.
    pub fn texts(&self) -> Option<BTreeSet<DocumentId>> {
        match self {
            Chosen::Filter(clauses) => passing(clauses.iter().map(|clause| &clause.value)),
            Chosen::Texts(texts) => Some(texts.clone()),
            Chosen::All | Chosen::Written(_) => None,
        }
    }

    /// Those of these texts that also meet a condition. `None` if no selection can say so.
    pub fn and(&self, condition: &str) -> Option<String> {
        let own: Option<Vec<&str>> = match self {
            Chosen::All => Some(Vec::new()),
            Chosen::Filter(clauses) => {
                clauses.iter().map(|clause| clause.value.condition.as_deref()).collect()
            }
            Chosen::Written(chosen) if has_condition(chosen) && !chosen.contains(',') => Some(vec![chosen]),
            Chosen::Written(_) | Chosen::Texts(_) => None,
        };
        Some([own?, vec![condition]].concat().join(" & "))
    }

    /// A label, if the texts are selected by fields.
    pub fn groups(&self) -> Option<String> {
        let labels: Vec<&str> = self.clauses().iter().map(|clause| &*clause.value.label).collect();
        (!labels.is_empty()).then(|| labels.join(", "))
    }

    /// A short label, or `None` for all texts.
    pub fn name(&self, texts: &[Rc<Document>]) -> Option<String> {
        match self {
            Chosen::All => None,
            Chosen::Filter(_) => self.groups(),
            Chosen::Texts(ids) => {
                let only = texts.iter().find(|text| ids.len() == 1 && ids.contains(&text.id));
                Some(only.map_or_else(|| plural(ids.len() as u64, "text", "texts"), |text| text.name.clone()))
            }
            Chosen::Written(chosen) => Some((*chosen).to_owned()),
        }
    }
}

/// Without texts that were deleted meanwhile, unless all were.
pub fn still_there(chosen: &str, is_there: impl Fn(&DocumentId) -> bool) -> String {
    let ids: Result<BTreeSet<DocumentId>, _> = chosen.split(',').map(str::parse).collect();
    let there: BTreeSet<DocumentId> = ids.unwrap_or_default().into_iter().filter(is_there).collect();
    if there.is_empty() { chosen.to_owned() } else { written(&there) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::state::fields::tests::fields_of_rows;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn a_selection_is_named_by_its_values() {
        let fields = fields_of_rows(
            "author;year;stars",
            &["Smith;1815;1", "Smith & Sons;1815;2", "Smith & Sons;1820;2"],
        );
        let name = |chosen: &str| Chosen::read(chosen, &fields).name(&[]).unwrap_or_default();
        assert_eq!(name("author=Smith & Sons & year=1815"), "Smith & Sons, 1815");
        assert_eq!(name("stars=1|2 & year>=1820"), "1 or 2 (stars), from 1820");
        assert_eq!(name("year<1820"), "year<1820", "by hand");
        assert_eq!(name(&written(&[1, 2].map(|id| DocumentId::from_bytes([id; 10])).into())), "2 texts");
        assert_eq!(name(""), "");
    }

    #[wasm_bindgen_test]
    fn deleted_texts_are_dropped_from_the_selection() {
        let ids = [1, 2, 3].map(|id| DocumentId::from_bytes([id; 10]));
        let there = |chosen: &str| still_there(chosen, |id| *id != ids[1]);
        assert_eq!(there(&written(&ids.into())), written(&[ids[0], ids[2]].into()));
        for same in ["", "year=1815", "emma.txt", &ids[1].to_string()] {
            assert_eq!(there(same), same);
        }
    }
}
