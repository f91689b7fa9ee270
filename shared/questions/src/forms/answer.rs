//! Shows the members of groups, next to any answer.

use crate::Answered;
use crate::report::{Block, thousands};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tables::{Cell, Sheet};

/// The forms that each word stands for, most frequent first.
pub type Forms = BTreeMap<String, Vec<Form>>;

/// One form of a word.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct Form {
    /// The form, as it is counted.
    pub word: String,
    /// Its frequency in all texts of the question.
    pub count: u64,
}

/// The column of words, if the table has one.
pub(super) fn words_in<'a>(sheet: &'a Sheet<'_>) -> impl Iterator<Item = &'a str> {
    let column = sheet.head.iter().position(|name| *name == "word");
    sheet
        .rows
        .iter()
        .filter_map(move |row| if let Cell::Text(word) = &row[column?] { Some(word.as_str()) } else { None })
}

impl<A> Answered<A> {
    /// Such as `free 12, freed 3`.
    pub fn members(&self, word: &str) -> Option<String> {
        let forms = self.forms.as_ref()?.get(word)?.iter();
        Some(
            forms
                .map(|Form { word, count }| format!("{word} {}", thousands(*count)))
                .collect::<Vec<_>>()
                .join(", "),
        )
    }

    /// Adds a column with the forms to a table of words.
    pub fn add_to_sheet<'a>(&self, mut sheet: Sheet<'a>) -> Sheet<'a> {
        if self.forms.is_some() && sheet.head.contains(&"word") {
            let cells: Vec<_> = words_in(&sheet).map(|word| self.members(word).unwrap_or_default()).collect();
            sheet.rows.iter_mut().zip(cells).for_each(|(row, forms)| row.push(Cell::Text(forms)));
            sheet.head.push("forms");
        }
        sheet
    }

    /// Adds that column to each table, and a note for each group that is in none.
    pub fn add_to_report<'a>(&self, mut report: Vec<Block<'a>>) -> Vec<Block<'a>> {
        let Some(mut others) = self.forms.clone() else { return report };
        for block in &mut report {
            if let Block::Table(sheet, decimals) = block {
                words_in(sheet).for_each(|word| _ = others.remove(word));
                sheet.head.truncate(decimals.len());
                sheet.rows.iter_mut().for_each(|row| row.truncate(decimals.len()));
                *sheet = self.add_to_sheet(sheet.clone());
                decimals.push(0);
            }
        }
        report.extend(
            others
                .keys()
                .filter_map(|word| Some(Block::Note(format!("forms of {word}: {}", self.members(word)?)))),
        );
        report
    }
}
