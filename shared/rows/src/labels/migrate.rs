//! Releases up to 0.5.0 stored only the sentence of a label, and the digests of their states contain it.
//!
//! So a label is still stored as one string. That is its sentence if the sentence yields the same label again, as every released one
//! does. Any other label is stored as its four parts, between control characters, which those releases replaced by spaces.

use super::{COLUMN, Label, SHEET};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

const SEPARATOR: &str = "\x1f";

/// Precedes a part that is set, which may be empty.
const IS_SET: &str = "=";

impl Label {
    /// Finds the likely parts of a sentence that an earlier release has stored. A number stays with its column, since a header can end
    /// like that too.
    pub fn from_sentence(sentence: &str) -> Label {
        let Some((title, column)) = sentence.rsplit_once(COLUMN) else {
            return Label { file: sentence.to_owned(), ..Label::default() };
        };
        let (file, sheet) = match title.rsplit_once(SHEET) {
            Some((file, sheet)) => (file, Some(sheet.to_owned())),
            None => (title, None),
        };
        Label { file: file.to_owned(), sheet, column: Some(column.to_owned()), number: None }
    }

    /// A released label still means its table if its sentence was cut, or if its parts were misjudged.
    pub(super) fn reads_like(&self, other: &Label) -> bool {
        self.to_string() == other.to_string()
    }

    fn encode(&self) -> String {
        let sentence = self.sentence();
        if Label::decode(&sentence) == *self {
            return sentence;
        }

        let mut stored = self.file.clone();
        for part in [&self.sheet, &self.column, &self.number.map(|number| number.to_string())] {
            stored += SEPARATOR;
            if let Some(part) = part {
                stored += IS_SET;
                stored += part;
            }
        }
        stored
    }

    fn decode(stored: &str) -> Label {
        Label::from_parts(stored).unwrap_or_else(|| Label::from_sentence(stored))
    }

    fn from_parts(stored: &str) -> Option<Label> {
        let (rest, number) = stored.rsplit_once(SEPARATOR)?;
        let (rest, column) = rest.rsplit_once(SEPARATOR)?;
        let (file, sheet) = rest.rsplit_once(SEPARATOR)?;
        Some(Label {
            file: file.to_owned(),
            sheet: sheet.strip_prefix(IS_SET).map(str::to_owned),
            column: column.strip_prefix(IS_SET).map(str::to_owned),
            number: number.strip_prefix(IS_SET).and_then(|number| number.parse().ok()),
        })
    }
}

impl Serialize for Label {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.encode())
    }
}

impl<'de> Deserialize<'de> for Label {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Label, D::Error> {
        Ok(Label::decode(&String::deserialize(deserializer)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Names that are made of the pieces of a sentence.
    const NAME: &str = "(a|/|=|, sheet |, column | \\(2\\)){0,5}";

    proptest! {
        #[test]
        fn a_released_sentence_is_shown_and_stored_unchanged(sentence in NAME) {
            let label = Label::decode(&sentence);
            prop_assert_eq!(&label.to_string(), &sentence);
            prop_assert_eq!(&label.encode(), &sentence);
        }

        #[test]
        fn a_label_keeps_its_parts_and_means_the_table_of_its_released_sentence(
            file in NAME,
            sheet in proptest::option::of(NAME),
            column in NAME,
            earlier in 0..3usize,
        ) {
            let label = Label::new(&file, sheet.as_deref(), &column).after(earlier);
            prop_assert_eq!(&Label::decode(&label.encode()), &label);

            let released = Label::decode(&label.to_string());
            prop_assert!(label.may_be_one_table(&released) && label.has_same_sheet(&released));
        }
    }

    #[test]
    fn a_sentence_that_was_cut_still_means_its_table() {
        let question = "what did you think of it? ".repeat(20);
        let label = Label::new("survey.xlsx", Some("May"), &question);

        let question = question.trim();
        let released = &question[question.len() - base::limits::FIELD_VALUE_BYTES_MAX..];
        assert_eq!(label.to_string(), released);
        assert!(label.may_be_one_table(&Label::decode(released)));
    }
}
