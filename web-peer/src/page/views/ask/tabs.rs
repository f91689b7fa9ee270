//! The tabs below the search field, and the question that each opens.

use super::sides::first_comparison;
use super::{TABLES, keywords};
use crate::page::browser::address;
use crate::page::state::model::Model;
use crate::page::state::question::{ALL_TEXTS, BY_PART, BY_TEXT, Question, WINDOWS};
use crate::page::state::selection::Chosen;
use crate::page::state::table_questions::Input;
use node::state_machine::Document;
use node::wire::invitation::Permission;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq)]
pub enum Tab {
    Words,
    Context,
    Read,
    Trend,
    Keywords,
    Variety,
    /// One of the registered tables.
    Table(usize),
    Rows,
    Saved,
}

impl Tab {
    pub fn of(question: &Question) -> Tab {
        match question {
            Question::WordList { .. } => Tab::Words,
            Question::Word { .. } => Tab::Context,
            Question::Read { .. } => Tab::Read,
            Question::Trend { .. } => Tab::Trend,
            Question::Keywords { .. } | Question::Comparison { .. } => Tab::Keywords,
            Question::Variety { .. } => Tab::Variety,
            Question::Table { index, .. } => Tab::Table(*index),
            Question::Rows { .. } => Tab::Rows,
            Question::Saved { .. } | Question::Shared { .. } => Tab::Saved,
        }
    }

    pub fn offered(model: &Model, has_saved: bool) -> Vec<Tab> {
        // A view-only link can neither read texts nor start counts.
        let may_read = !address::hides_texts();
        // Pupils are not shown how their vocabulary ranks.
        let is_pupil = model.kept_as.is_some() && address::permission() == Permission::Contribute;
        let is_offered = |tab: &Tab| match tab {
            Tab::Words | Tab::Context | Tab::Trend => true,
            Tab::Read => may_read,
            Tab::Keywords => may_read || model.number_of_texts() > 1 && model.may_count(),
            Tab::Variety => !is_pupil,
            Tab::Table(index) => may_read || !TABLES[*index].quotes_texts,
            Tab::Rows => may_read && !model.tables().is_empty(),
            Tab::Saved => has_saved,
        };
        let first = [Tab::Words, Tab::Context, Tab::Read, Tab::Trend, Tab::Keywords, Tab::Variety];
        let tables = (0..TABLES.len()).map(Tab::Table);
        first.into_iter().chain(tables).chain([Tab::Rows, Tab::Saved]).filter(is_offered).collect()
    }

    /// Whether it is under *More*.
    pub fn is_rare(self) -> bool {
        !matches!(self, Tab::Words | Tab::Context | Tab::Trend | Tab::Keywords)
    }

    /// Its id and its label.
    pub fn names(self) -> (&'static str, &'static str) {
        match self {
            Tab::Words => ("words", "Words"),
            Tab::Context => ("context", "In context"),
            Tab::Read => ("read", "Read"),
            Tab::Trend => ("trend", "Trend"),
            Tab::Keywords => ("keywords", "What sets apart"),
            Tab::Variety => ("variety", "Vocabulary"),
            Tab::Table(index) => (TABLES[index].route, TABLES[index].tab),
            Tab::Rows => ("rows", "Rows"),
            Tab::Saved => ("saved", "Saved"),
        }
    }

    /// What it asks about the typed words and the chosen texts. `has_mentioning` says whether the filter has a search.
    pub fn question(self, model: &Model, typed: &str, chosen: &str, has_mentioning: bool) -> Question {
        let texts = chosen.to_owned();
        let known = model.texts();
        let fields = model.fields_of_texts();
        let selection = Chosen::read(chosen, &fields);
        let ids = selection.texts();
        // Only the relay knows which tables have rows that pass a filter.
        let clauses = selection.clauses();
        let may_have_rows = !clauses.is_empty() && clauses.iter().all(|clause| clause.value.rows > 0);
        let is_selected = |text: &&Rc<Document>| {
            ids.as_ref().is_none_or(|ids| ids.contains(&text.id)) || may_have_rows && text.is_table()
        };
        let mut selected = known.iter().filter(is_selected);
        let first = selected.next();
        let is_one = selected.next().is_none() && !first.is_some_and(|text| text.is_table());
        let first = first.map(|text| text.id.to_string()).unwrap_or_default();

        match self {
            Tab::Words => Question::word_list(chosen),
            Tab::Context => concordance_of(typed, chosen),
            Tab::Read => Question::reading(first, 0, &marking(typed)),
            Tab::Trend => Question::trend(typed, chosen),
            Tab::Keywords if has_mentioning && chosen.is_empty() => {
                Question::Comparison { a: ALL_TEXTS.to_owned(), b: String::new() }
            }
            Tab::Keywords if is_one => Question::Keywords { by: BY_PART.to_owned(), texts },
            Tab::Keywords if keywords::has_short_essays(model) => {
                Question::Keywords { by: BY_TEXT.to_owned(), texts }
            }
            Tab::Keywords => first_comparison(&known, &fields, chosen),
            Tab::Variety => Question::Variety { window: window(model), texts },
            Tab::Table(index) => {
                let value = |(_, input): &(_, Input)| {
                    if matches!(input, Input::List(_)) { typed.to_owned() } else { String::new() }
                };
                Question::Table { index, values: TABLES[index].inputs.iter().map(value).collect(), texts }
            }
            Tab::Rows => Question::Rows { search: typed.to_owned(), texts },
            Tab::Saved => Question::Saved { texts },
        }
    }
}

/// The name and the pattern of each entry in a list of searches.
pub fn entries_of(list: &str) -> Vec<(&str, &str)> {
    let entries = questions::list_patterns([list].into_iter(), true);
    entries.into_iter().map(|entry| questions::named_row(entry).unwrap_or((entry, entry))).collect()
}

/// Whether what was typed has several searches, or one with a name.
pub fn is_list(typed: &str) -> bool {
    typed.contains([',', '=']) && entries_of(typed).first().is_some_and(|(_, first)| *first != typed)
}

/// The tab *In context* for what was typed.
pub fn concordance_of(typed: &str, texts: &str) -> Question {
    Question::Word {
        phrase: typed.to_owned(),
        is_list: is_list(typed),
        by: String::new(),
        texts: texts.to_owned(),
    }
}

/// The one search whose hits the reader marks for what was typed. `NEAR` cannot be an alternative, so only the first entry is marked then.
pub fn marking(typed: &str) -> String {
    if !is_list(typed) {
        return typed.to_owned();
    }
    let mut patterns: Vec<&str> = entries_of(typed).into_iter().map(|(_, pattern)| pattern).collect();
    if typed.to_ascii_uppercase().contains(" NEAR/") {
        patterns.truncate(1);
    }
    patterns.join("|")
}

/// The longest window that fits into the shortest text that has been counted.
fn window(model: &Model) -> u32 {
    match model.words().into_values().min() {
        Some(words) => WINDOWS.into_iter().rfind(|window| u64::from(*window) <= words).unwrap_or(WINDOWS[0]),
        None => WINDOWS[2],
    }
}
