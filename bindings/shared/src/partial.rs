//! Counts that another engine can move between processes, and merge in any order.

use crate::files::{all_rows, warnings};
use crate::{Call, Error, Table, file_error};
use local::texts::Share;
use local::{Counted, Files, Input};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use words::Mode;

/// The words or phrases of some texts.
#[derive(Clone, PartialEq)]
pub struct PartialCount {
    /// The number of words in a phrase, or 1.
    length: u8,
    whole_texts: words::Table,
    /// Tables in memory are parts of one column, and shares of one file. A word that is hyphenated in one may occur whole in another.
    column: words::Table,
}

impl PartialCount {
    /// `others` may be empty.
    pub fn merge(&self, others: &[&PartialCount]) -> Result<PartialCount, Error> {
        let rules = |it: &PartialCount| (it.length, it.mode().former(), it.whole_texts.unicode());
        if let Some(other) = others.iter().find(|other| rules(other) != rules(self)) {
            let [one, other] = [self, other]
                .map(rules)
                .map(|(length, mode, unicode)| format!("length {length}, mode {mode}, Unicode {unicode}"));
            let hint = "count all parts with the same options and the same version of wordraft";
            return Err(Error::invalid(
                format!("counts with different rules cannot be merged: {one}, and {other}"),
                hint,
            ));
        }
        let merged = |table: fn(&PartialCount) -> &words::Table| {
            let tables: Vec<_> = [self].iter().chain(others).map(|it| table(it).clone()).collect();
            words::Table::merge(self.mode(), &tables)
        };
        Ok(PartialCount {
            length: self.length,
            whole_texts: merged(|it| &it.whole_texts),
            column: merged(|it| &it.column),
        })
    }

    /// Ends the text whose parts have been merged, so that its hyphenated words do not depend on other texts.
    pub fn completed(&self) -> PartialCount {
        let tables = [self.whole_texts.clone(), self.column.clone().rejoin_hyphenated()];
        PartialCount {
            length: self.length,
            whole_texts: words::Table::merge(self.mode(), &tables),
            column: words::Table::merge(self.mode(), &[]),
        }
    }

    pub fn encode(&self) -> (u8, &[u8], &[u8]) {
        (self.length, self.whole_texts.as_bytes(), self.column.as_bytes())
    }

    pub fn decode(length: u8, whole_texts: &[u8], column: &[u8]) -> Result<PartialCount, Error> {
        let damaged =
            |why: String| Error::invalid(format!("the partial count is damaged: {why}"), "count again");
        let [whole_texts, column] =
            [whole_texts, column].map(|it| words::Table::decode(it).map_err(|why| damaged(why.to_string())));
        let (whole_texts, column) = (whole_texts?, column?);
        if (whole_texts.mode(), whole_texts.unicode()) != (column.mode(), column.unicode()) {
            return Err(damaged("its tables have different rules".to_owned()));
        }
        Ok(PartialCount { length, whole_texts, column })
    }

    fn mode(&self) -> Mode {
        self.whole_texts.mode()
    }
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Length {
    length: u8,
}

/// These options are about whole texts, of which a part may have only a piece.
const WHOLE_TEXT_OPTIONS: [&str; 4] = ["documents", "mentioning", "by", "by_text"];

impl Call {
    /// Also returns the number of texts that were read, and warnings. Unreadable files are no error, since other parts may have texts.
    pub fn partial_count(
        &self,
        inputs: Vec<Input>,
        cancelled: &Arc<AtomicBool>,
    ) -> Result<(PartialCount, usize, Vec<String>), Error> {
        if let Some(option) = WHOLE_TEXT_OPTIONS.into_iter().find(|option| self.has_own(option)) {
            let message = format!("a count in parts has no option \"{option}\"");
            let hint = "select or group the texts before you count them, or use wordraft.words";
            return Err(Error::invalid(message, hint));
        }

        let own: Length = self.own()?;
        questions::check_range("length", own.length, 1..=words::NgramLength::MAX).map_err(file_error)?;
        let length = words::NgramLength::new(own.length);
        let (parts, texts) = inputs.into_iter().partition(|input| {
            (input.is_frame() || input.share() != Share::ALL) && length.is_none() && !self.options.rows
        });
        let [parts, texts] = [self.files(parts, cancelled)?, self.files(texts, cancelled)?];
        let whole_texts = match length {
            Some(length) => texts.ngrams(length).and_then(|ngrams| ngrams.table()),
            None => texts.count().map(|counts| counts.table),
        };
        let (whole_texts, column) =
            (whole_texts.map_err(file_error)?, parts.count_parts().map_err(file_error)?);
        let read = [&parts, &texts];
        let warnings = read.iter().flat_map(|files| warnings(files, &files.take_refused())).collect();
        Ok((
            PartialCount { length: own.length, whole_texts, column },
            read.map(Files::texts_read).iter().sum(),
            warnings,
        ))
    }

    /// Whether several tasks can each count a share of this file. Phrases would be cut.
    pub fn can_divide(&self, input: &Input) -> Result<bool, Error> {
        let own: Length = self.own()?;
        Ok(own.length == 1
            && self.files(Vec::new(), &Arc::default())?.can_divide(input).map_err(file_error)?)
    }

    /// The table that `count` or `ngrams` gives for the same texts.
    pub fn on_partial_count(mut self, count: &PartialCount) -> Result<Table, Error> {
        self.common.mode = Some(count.mode());
        let ask = self.counting(None)?;
        all_rows(&ask, &Counted::of_table(&ask, count.completed().whole_texts).map_err(file_error)?)
    }
}
