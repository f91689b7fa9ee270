//! Selects some of the texts in files. A text's name and fields are known only once it has been read, so that takes a pass of its own.

use crate::extract::Position;
use crate::stream::FileStream;
use crate::{Error, ErrorKind, Fields, Files, Refused, Text};
use corpus::selection::{
    Choice, Entry, Inventory, Member, Purpose, Remarks, Selection, nothing_selected, select,
};
use corpus::storage::RowList;
use corpus::{Corpus, Unlimited};
use questions::{Common, mentions, nothing_mentions};
use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) struct Chosen {
    pub texts: BTreeSet<Position>,
    /// Nobody knows whether these would have been selected.
    pub refused: Vec<Refused>,
    /// Of all texts, selected or not.
    pub fields: Vec<Fields>,
}

impl Chosen {
    pub fn has_input(&self, input: usize) -> bool {
        self.texts.range(Position { input, text: 0 }..).next().is_some_and(|first| first.input == input)
    }
}

impl Files {
    /// Makes later calls read only the selected texts, or all for `None`.
    pub fn select(&self, selection: Option<&Selection>) -> Result<(), Error> {
        match selection {
            Some(selection) => self.choose(selection, true).map(drop),
            None => {
                *self.chosen.lock() = None;
                Ok(())
            }
        }
    }

    /// Makes later calls read only the texts that the options of a request select.
    pub fn select_by(&self, common: &Common) -> Result<(), Error> {
        self.select(common.documents.as_ref())?;
        common.mentioning.iter().try_for_each(|search| self.keep_mentioning(search))
    }

    /// Makes later calls read only the texts that are not selected, but have the fields that the selection compares. Returns a name for
    /// them, if it compares any.
    pub fn select_others(&self, selection: &Selection) -> Result<Option<String>, Error> {
        self.choose(selection, false)
    }

    /// Narrows the selected texts to those with a hit of a search. See [`Common::mentioning`].
    pub fn keep_mentioning(&self, search: &str) -> Result<(), Error> {
        if self.divide_by(search, true)? { Ok(()) } else { Err(nothing_mentions(search).into()) }
    }

    /// Keeps the selected texts that have a hit, or else those that have none. Returns false if that has left none of them.
    pub(crate) fn divide_by(&self, search: &str, keeps_hits: bool) -> Result<bool, Error> {
        self.check_second_pass("the option mentioning needs")?;
        let has_hit = mentions(&Corpus::of_stream(&FileStream(self), self.settings.mode), search)?;
        let positions = std::mem::take(&mut *self.positions.lock());
        let kept = positions.iter().zip(has_hit).filter(|(_, has_hit)| *has_hit == keeps_hits);
        let texts: BTreeSet<Position> = kept.map(|(position, _)| *position).collect();
        let has_texts = !texts.is_empty() || positions.is_empty();

        let mut chosen = self.chosen.lock();
        let fields = chosen.as_ref().map(|chosen| chosen.fields.clone()).unwrap_or_default();
        *chosen = Some(Arc::new(Chosen { texts, refused: self.take_refused(), fields }));
        Ok(has_texts)
    }

    fn choose(&self, selection: &Selection, wants_matches: bool) -> Result<Option<String>, Error> {
        self.check_second_pass("a selection needs")?;
        *self.chosen.lock() = None;
        let texts = self.list()?;
        *self.readings.lock() = Default::default();

        let mut matches = Listed { texts: &texts, rows: &RowList::default() }.select(selection)?;
        if wants_matches {
            self.warnings.lock().append(&mut matches.remarks.warnings);
        }

        let wanted = texts.iter().zip(matches.texts).filter(|(_, is_match)| *is_match == wants_matches);
        let mut wanted: Vec<_> = wanted.map(|(text, _)| (text.value, &text.fields)).collect();
        let name =
            if wants_matches { None } else { matches.remarks.used_fields.narrow(&mut wanted, None, &mut []) };

        let wanted = wanted.into_iter().map(|(position, _)| position).collect();
        let fields = texts.into_iter().map(|text| text.fields).collect();
        *self.chosen.lock() = Some(Arc::new(Chosen { texts: wanted, refused: self.take_refused(), fields }));
        Ok(name)
    }
}

/// The texts and rows that were found in files.
pub(crate) struct Listed<'a, T> {
    pub texts: &'a [Text<T>],
    pub rows: &'a RowList,
}

/// Whether each text and each row is selected.
pub(crate) struct Matches {
    pub texts: Vec<bool>,
    pub rows: Vec<bool>,
    pub remarks: Remarks,
}

impl<T> Listed<'_, T> {
    /// Fails if nothing is selected.
    pub fn select(&self, selection: &Selection) -> Result<Matches, Error> {
        let mut texts = vec![false; self.texts.len()];
        let mut rows = vec![false; self.rows.len()];
        let remarks = select(self, selection, Purpose::Reading, &Unlimited, &mut |choice| {
            let members = match choice {
                Choice::Id(member) => vec![member],
                Choice::Name(_, members) => members,
                Choice::All => (0..texts.len())
                    .map(Member::Text)
                    .chain((0..self.rows.tables().len()).map(Member::Table))
                    .collect(),
                Choice::Met { texts, rows: met } => {
                    rows.iter_mut().zip(met).for_each(|(all, own)| *all |= own);
                    texts.into_iter().map(Member::Text).collect()
                }
            };
            for member in members {
                match member {
                    Member::Text(text) => texts[text] = true,
                    Member::Row(slot) => rows[slot as usize] = true,
                    Member::Table(table) => rows[self.rows.slots_of_table(table)].fill(true),
                }
            }
            Ok(())
        })?;

        if !texts.contains(&true) && !rows.contains(&true) {
            return Err(not_found(nothing_selected(selection.as_str(), &remarks.warnings)));
        }
        Ok(Matches { texts, rows, remarks })
    }
}

impl<T> Inventory for Listed<'_, T> {
    fn texts(&self) -> Vec<Entry<'_>> {
        let texts = self.texts.iter();
        texts
            .map(|text| Entry {
                name: &text.name,
                path: Some(&text.path),
                fields: Some(&text.fields),
                label: None,
                counts: true,
            })
            .collect()
    }

    fn tables(&self) -> Vec<Entry<'_>> {
        let tables = self.rows.tables().iter();
        tables
            .map(|it| Entry {
                name: &it.table.name,
                path: it.path.as_deref(),
                fields: None,
                label: None,
                counts: false,
            })
            .collect()
    }

    fn rows(&self) -> &RowList {
        self.rows
    }

    fn no_text(&self, message: String, nearest: Option<&str>) -> corpus::Error {
        let mut error = not_found(message);
        error.hint.insert_str(0, &nearest.map(|name| format!("is it \"{name}\"? ")).unwrap_or_default());
        corpus::Error::of_storage(error)
    }

    fn no_field(&self, message: String) -> corpus::Error {
        corpus::Error::of_storage(not_found(message))
    }
}

fn not_found(message: String) -> Error {
    let hint = "a text is named after its file. It gets fields from that name with the option fields, or from its table with the option rows";
    Error::new(ErrorKind::NotFound, message, hint)
}

#[cfg(test)]
mod tests {
    use crate::{Files, Input, Settings};
    use texts::{Options, TextColumn};

    fn read(files: &Files, selection: &str) -> Result<String, String> {
        files.select(Some(&selection.into())).map_err(|error| error.message)?;
        Ok(files.read().unwrap().into_iter().map(|text| text.value).collect())
    }

    #[test]
    fn files_are_selected_by_name_or_field() {
        let named = [("a/Ash 1901.txt", "1"), ("b/Ash 1901.txt", "2"), ("b/Birch 1950.txt", "3")];
        let inputs = named.map(|(name, text)| Input::bytes(name, text)).into();
        let files =
            Files::new(inputs, Settings { fields: "author year".parse().ok(), ..Settings::default() });

        for (selection, expected) in [
            ("author=ash", Ok("12")),
            ("year>1901, a/Ash 1901.txt", Ok("13")),
            ("Birch 1950.txt", Ok("3")),
            ("*", Ok("123")),
            (
                "Ash 1901.txt",
                Err("several texts are called \"Ash 1901.txt\": \"a/Ash 1901.txt\", \"b/Ash 1901.txt\""),
            ),
            ("Elm", Err("there is no text called \"Elm\"")),
            ("auhtor!=Ash", Err("no text has the field \"auhtor\"")),
            ("year=1900", Err("no text has year=1900")),
        ] {
            assert_eq!(read(&files, selection).as_deref().map_err(String::as_str), expected);
        }

        files.select_others(&"author=Ash".into()).unwrap();
        assert_eq!(files.read().unwrap().iter().map(|text| &text.value).collect::<Vec<_>>(), ["3"]);
    }

    #[test]
    fn the_others_have_the_field_of_the_selection() {
        let named = [("Ash 1901.txt", "1"), ("Birch 1950.txt", "2"), ("notes.txt", "3")];
        let inputs = named.map(|(name, text)| Input::bytes(name, text)).into();
        let files =
            Files::new(inputs, Settings { fields: "author year".parse().ok(), ..Settings::default() });

        assert_eq!(files.select_others(&"year<1920".into()).unwrap().unwrap(), "year 1950");
        assert_eq!(files.read().unwrap().iter().map(|text| &text.value).collect::<Vec<_>>(), ["2"]);
    }

    #[test]
    fn a_selected_row_keeps_its_name_and_the_others_count_for_nothing() {
        let table = "name,stars,text\nsame,1,too late\nsame,5,calm open sea\n";
        let column = Some(TextColumn { name: "text".to_owned(), by_row: true });
        let settings = Settings { reading: Some(Options { encoding: None, column }), ..Settings::default() };
        let files = Files::new(vec![Input::bytes("reviews.csv", table)], settings);
        let all = files.read().unwrap();

        files.select(Some(&"stars>3".into())).unwrap();
        assert_eq!(files.read().unwrap(), all[1..]);
        assert_eq!(files.count().unwrap().table.totals().total, 3);
        let pairs = files.ngrams(words::NgramLength::new(2).unwrap()).unwrap().table().unwrap();
        assert!(pairs.iter().eq([(b"calm open".to_vec(), 1), (b"open sea".to_vec(), 1)]));
    }
}
