//! Selects some of the texts in files. A text's name and fields are known only once it has been read, so that takes a pass of its own.

use crate::extract::Position;
use crate::{Error, ErrorKind, Fields, Files, Refused, Text};
use base::paths::is_end;
use questions::fields::normalised;
use questions::row_groups::RowList;
use questions::selection::{RoomFields, Selection, Term, UsedFields, nothing_selected};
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

    /// Makes later calls read only the texts that are not selected, but have the fields that the selection compares. Returns a name for
    /// them, if it compares any.
    pub fn select_others(&self, selection: &Selection) -> Result<Option<String>, Error> {
        self.choose(selection, false)
    }

    fn choose(&self, selection: &Selection, wants_matches: bool) -> Result<Option<String>, Error> {
        self.check_second_pass("a selection needs")?;
        *self.chosen.lock() = None;
        let texts = self.list()?;
        *self.readings.lock() = Default::default();

        let mut warnings = Vec::new();
        let terms = texts_and_rows_of(selection, &texts, None, &mut warnings)?;
        let mut matches = BTreeSet::new();
        let mut used = UsedFields::default();
        for term in terms {
            matches.extend(term.texts);
            used.add(term.fields);
        }
        if matches.is_empty() {
            return Err(not_found(nothing_selected(selection.as_str(), &warnings)));
        }
        if wants_matches {
            self.warnings.lock().append(&mut warnings);
        }

        let wanted = texts.iter().filter(|text| matches.contains(&text.value) == wants_matches);
        let mut wanted: Vec<_> = wanted.map(|text| (text.value, &text.fields)).collect();
        let name = if wants_matches { None } else { used.narrow(&mut wanted, None, &mut []) };

        let wanted = wanted.into_iter().map(|(position, _)| position).collect();
        let fields = texts.into_iter().map(|text| text.fields).collect();
        *self.chosen.lock() = Some(Arc::new(Chosen { texts: wanted, refused: self.take_refused(), fields }));
        Ok(name)
    }
}

fn is_called(text: &Text<Position>, name: &str) -> bool {
    let name = normalised(name);
    is_end(&name, &normalised(&text.name)) || is_end(&name, &normalised(&text.path))
}

/// What one alternative of a selection stands for.
pub(crate) struct TextsOfTerm {
    pub texts: Vec<Position>,
    /// By slot. Empty if it names texts.
    pub rows: Vec<bool>,
    /// The fields that its conditions compare.
    pub fields: BTreeSet<String>,
}

/// The rows in groups, and those of them that the selection may name.
type Rows<'a> = Option<(&'a RowList, &'a [Text<Position>])>;

pub(crate) fn texts_and_rows_of(
    selection: &Selection,
    all: &[Text<Position>],
    rows: Rows<'_>,
    warnings: &mut Vec<String>,
) -> Result<Vec<TextsOfTerm>, Error> {
    let terms = selection.terms(&|name| called(name, all, rows).next().is_some());
    terms.iter().map(|term| texts_of(term, all, rows, warnings)).collect()
}

fn called<'a>(
    name: &str,
    all: &'a [Text<Position>],
    rows: Rows<'a>,
) -> impl Iterator<Item = &'a Text<Position>> {
    all.iter().chain(rows.into_iter().flat_map(|(_, named)| named)).filter(move |text| is_called(text, name))
}

/// As on a cluster, a whole name comes first, then the end of a path, and then conditions.
fn texts_of(
    term: &Term,
    all: &[Text<Position>],
    rows: Rows<'_>,
    warnings: &mut Vec<String>,
) -> Result<TextsOfTerm, Error> {
    let name = &term.name;
    let positions = |texts: Vec<&Text<Position>>| texts.iter().map(|text| text.value).collect();
    let mut named: Vec<_> = called(name, all, rows).collect();
    if named.iter().any(|text| text.name == *name) {
        named.retain(|text| text.name == *name);
    }
    if named.iter().any(|text| text.name != named[0].name) {
        return Err(Error::new(
            ErrorKind::Invalid,
            format!("several texts are called \"{name}\""),
            "write more of the path",
        ));
    }
    if !named.is_empty() {
        return Ok(TextsOfTerm { texts: positions(named), rows: Vec::new(), fields: BTreeSet::new() });
    }

    let list = rows.map(|(list, _)| list);
    let mut rows = vec![true; list.map_or(0, RowList::len)];
    let mut matching: Vec<_> = all.iter().collect();
    if term.is_all() {
        return Ok(TextsOfTerm { texts: positions(matching), rows, fields: BTreeSet::new() });
    }

    let Some(conditions) = &term.conditions else {
        return Err(not_found(format!("there is no text called \"{name}\"")));
    };
    let of_texts: Vec<&Fields> = all.iter().map(|text| &text.fields).collect();
    let all_fields = RoomFields { texts: &of_texts, rows: list };
    for condition in conditions {
        let field = all_fields.field_of(condition);
        if !all_fields.has(field) {
            return Err(not_found(format!("no text has the field \"{field}\"")));
        }
        let own: Vec<&Fields> = matching.iter().map(|text| &text.fields).collect();
        let mut met = all_fields.test(condition, (&own, &|_| true), &mut rows, warnings)?.into_iter();
        matching.retain(|_| met.next() == Some(true));
    }
    let fields = conditions.iter().map(|condition| all_fields.field_of(condition).to_owned()).collect();
    Ok(TextsOfTerm { texts: positions(matching), rows, fields })
}

pub(crate) fn not_found(message: String) -> Error {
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
            ("Ash 1901.txt", Err("several texts are called \"Ash 1901.txt\"")),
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
