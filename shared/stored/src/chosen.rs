//! Selects stored texts by id, by name, or by conditions on their fields.

use crate::names::{Names, some_of};
use crate::{CorpusError, ServiceResult, request_error};
use base::ids::DocumentId;
use node::api::{ErrorCode, RequestError};
use node::sources::{Sources, is_own_field};
use node::state_machine::{Document, TextFields};
use questions::fields::value_of;
use questions::report::counted;
use questions::selection::{Condition, Selection};
use search::collation::name_key;
use std::collections::{BTreeMap, BTreeSet};

pub type AllFields = BTreeMap<DocumentId, TextFields>;

/// How to treat a text that is stored several times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// One of each, as questions take them.
    Once,
    /// Those that were chosen.
    AsChosen,
    /// All, also copies that have another name or lack what was asked for.
    WithCopies,
}

/// A selection can test thousands of conditions on each text, so a question passes its checkpoints meanwhile.
pub type Checkpoint<'a> = &'a dyn Fn() -> ServiceResult<()>;

pub struct Chosen {
    pub texts: Vec<Document>,
    /// The copies and earlier versions that were left out, and the tables that are incomplete.
    pub warnings: Vec<String>,
}

pub fn choose_within(
    all: &[Document],
    fields: &AllFields,
    which: &str,
    stored: Stored,
    checkpoint: Checkpoint<'_>,
) -> ServiceResult<Chosen> {
    let which = which.trim();
    if which.is_empty() && stored == Stored::AsChosen {
        return Ok(Chosen { texts: all.to_vec(), warnings: Vec::new() });
    }

    let mut texts: Vec<&Document> = all.iter().collect();
    let mut choice = Choice::default();
    if !which.is_empty() {
        choice = Choice::of(all, fields, which, stored, checkpoint)?;
        texts.retain(|text| choice.texts.contains(&text.id));
    } else if stored == Stored::Once {
        texts = kept(texts);
    }

    let mut warnings = Vec::new();
    if stored == Stored::Once {
        warnings = keep_each_once(&mut texts, &Sources::new(all, fields), &choice.by_id);
        if texts.is_empty() && !warnings.is_empty() {
            return Err(refusal(ErrorCode::NotFound, format!("only earlier versions of texts have {which}")));
        }
    }
    texts.sort_by_cached_key(|text| (name_key(&text.name), text.id));
    Ok(Chosen { texts: texts.into_iter().cloned().collect(), warnings })
}

/// Leaves out earlier versions and copies, except `named` ones, and says so. Also warns of incomplete tables.
fn keep_each_once(
    texts: &mut Vec<&Document>,
    sources: &Sources<'_>,
    named: &BTreeSet<DocumentId>,
) -> Vec<String> {
    let replaced = sources.replaced();
    let versions =
        texts.extract_if(.., |text| replaced.contains_key(&text.id) && !named.contains(&text.id)).count();
    let copies = sources.redundant(texts, named);
    texts.retain(|text| !copies.contains(&text.id));

    let mut warnings = Vec::new();
    for (first, import) in sources.imports() {
        if texts.iter().any(|text| sources.is_imported(text, first, &import)) {
            warnings.push(format!(
                "rows may be missing from {}: its import has not finished. If that was interrupted, add the file again",
                import.table
            ));
        }
    }
    if versions > 0 {
        warnings.push(format!("left out: {}", counted(versions as u64, "earlier version")));
    }
    if !copies.is_empty() {
        warnings.push(format!(
            "left out: {} with the same name and content as another",
            counted(copies.len() as u64, "text")
        ));
    }
    warnings
}

#[derive(Default)]
struct Choice {
    texts: BTreeSet<DocumentId>,
    /// Those of them that were named by their id, and so count even if they are copies.
    by_id: BTreeSet<DocumentId>,
}

impl Choice {
    fn of(
        all: &[Document],
        fields: &AllFields,
        which: &str,
        stored: Stored,
        checkpoint: Checkpoint<'_>,
    ) -> ServiceResult<Choice> {
        let names = Names::of(all);
        let ids: BTreeSet<DocumentId> = all.iter().map(|text| text.id).collect();

        let is_text = |name: &str| names.is_known(name) || name.parse::<DocumentId>().is_ok();

        let mut choice = Choice::default();
        for term in Selection::from(which).terms(&is_text) {
            checkpoint()?;
            let id = term.name.parse().ok().filter(|id| ids.contains(id));
            let mut named = names.exactly(&term.name);
            if id.is_none() && named.is_empty() {
                named = if term.is_all() {
                    all.iter().filter(|text| stored != Stored::Once || text.word_list().is_none()).collect()
                } else {
                    names.by_end(&term.name)?
                };
            }
            if id.is_none() && named.is_empty() {
                let conditions = term.conditions.ok_or_else(|| unknown(&names, &[&term.name]))?;
                named = matching(all, fields, &conditions, checkpoint)?;
                if stored == Stored::Once {
                    named = kept(named);
                }
            }
            choice.by_id.extend(id);
            choice.texts.extend(named.iter().map(|text| text.id).chain(id));
        }

        if choice.texts.is_empty() {
            return Err(refusal(ErrorCode::NotFound, format!("no text has {which}")));
        }
        if stored == Stored::WithCopies {
            choice.texts.extend(Sources::new(all, fields).copies_of(&choice.texts).into_keys());
        }
        Ok(choice)
    }
}

fn matching<'a>(
    texts: &'a [Document],
    fields: &AllFields,
    conditions: &[Condition],
    checkpoint: Checkpoint<'_>,
) -> ServiceResult<Vec<&'a Document>> {
    let nothing = TextFields::new();
    let all: Vec<&TextFields> = fields.values().collect();
    let mut matching: Vec<&Document> = texts.iter().collect();
    for condition in conditions {
        checkpoint()?;

        // A field that no text has is probably misspelt.
        let name = condition.field(&all).name;
        if fields.values().all(|fields| value_of(fields, name).is_none()) {
            return Err(no_field(fields.values(), &format!("no text has the field \"{name}\"")));
        }
        let own: Vec<_> = matching.iter().map(|text| fields.get(&text.id).unwrap_or(&nothing)).collect();
        let mut met = condition.test(&own, &all).map_err(|error| CorpusError::from(error).0)?.into_iter();
        matching.retain(|_| met.next() == Some(true));
    }
    Ok(matching)
}

/// Drops word lists, and texts that were uploaded only for a count or search, unless there are no others.
fn kept(mut texts: Vec<&Document>) -> Vec<&Document> {
    texts.retain(|text| text.word_list().is_none());
    let is_kept = |text: &&Document| text.expires_at.is_none();
    if texts.iter().any(is_kept) {
        texts.retain(is_kept);
    }
    texts
}

/// An error whose hint lists the existing fields.
pub fn no_field<'a>(fields: impl Iterator<Item = &'a TextFields>, message: &str) -> RequestError {
    let names = fields.flat_map(BTreeMap::keys).filter(|name| is_own_field(name));
    let known: BTreeMap<String, &str> = names.map(|name| (name.to_lowercase(), name.as_str())).collect();
    let hint = match known.is_empty() {
        true => "no text has any: `wordraft documents describe` and PATCH documents set them".to_owned(),
        false => format!("there are {}", known.into_values().collect::<Vec<_>>().join(", ")),
    };
    RequestError { code: ErrorCode::NotFound, message: message.to_owned(), hint }
}

pub fn unknown(names: &Names<'_>, missing: &[&str]) -> RequestError {
    let [only] = missing else {
        let message = format!("{} texts were not found: {}", missing.len(), some_of(missing.iter().copied()));
        return refusal(ErrorCode::NotFound, message);
    };
    let error = refusal(ErrorCode::NotFound, format!("there is no text called \"{only}\""));
    match names.nearest(only) {
        Some(name) => RequestError { hint: format!("is it \"{name}\"? {}", error.hint), ..error },
        None => error,
    }
}

pub fn refusal(code: ErrorCode, message: String) -> RequestError {
    let hint = "`wordraft documents ls` and GET documents show the name, the id and the fields of each text";
    request_error(code, message, hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples::{document, files};

    fn list(
        all: &[Document],
        fields: &AllFields,
        which: &str,
        stored: Stored,
    ) -> ServiceResult<Vec<Document>> {
        Ok(choose_within(all, fields, which, stored, &|| Ok(()))?.texts)
    }

    /// The numbers of those that are chosen.
    fn chosen(which: &str) -> Result<Vec<u8>, String> {
        let texts = [
            document(1, "novel", "a"),
            document(2, "novel", "a"),
            document(3, "one, two", "b"),
            document(4, "essay", "c"),
            document(5, "essay", "d"),
        ];
        let fields = [
            (1, "Author=Jane Austen;year=1813"),
            (3, "author=Dickens, Charles;year=1861;born=Zürich"),
            (4, "year=95;by=Smith & Sons;at=R&D"),
        ];
        let fields = fields.map(|(id, fields): (u8, &str)| {
            let pairs = fields.split(';').filter_map(|field| field.split_once('='));
            (DocumentId::from_bytes([id; 10]), pairs.map(|(k, v)| (k.to_owned(), v.to_owned())).collect())
        });
        let id = |n: u8| DocumentId::from_bytes([n; 10]).to_string();
        let which =
            [1, 2, 5].iter().fold(which.to_owned(), |which, n| which.replace(&format!("{{{n}}}"), &id(*n)));
        let chosen = list(&texts, &fields.into(), &which, Stored::Once).map_err(|error| error.message)?;
        Ok(chosen.iter().map(|text| text.id.as_bytes()[0]).collect())
    }

    #[test]
    fn texts_are_chosen_by_name_id_or_field() {
        assert_eq!(chosen(" "), Ok(vec![5, 1, 3]), "all that are kept");
        assert_eq!(
            chosen("novel, essay"),
            Ok(vec![4, 5, 1]),
            "the same text twice is one, which stays longest"
        );
        assert_eq!(chosen("novel"), Ok(vec![1]));
        assert_eq!(chosen("*"), Ok(vec![4, 5, 1, 3]));
        assert_eq!(chosen("essay"), Ok(vec![4, 5]), "two that differ");
        assert_eq!(chosen("one, two"), Ok(vec![3]));
        assert_eq!(chosen("{5}, novel"), Ok(vec![5, 1]));
        assert_eq!(chosen("novel, one, two"), Ok(vec![1, 3]));
        assert_eq!(chosen("{2}"), Ok(vec![2]));
        assert_eq!(chosen("{2},{1}"), Ok(vec![1, 2]));
        assert_eq!(chosen("author=jane austen"), Ok(vec![1]));
        assert_eq!(chosen("year<1813"), Ok(vec![4]));
        assert_eq!(chosen("by>1"), Err("no text has by>1".to_owned()), "a name is no number");
        assert_eq!(chosen("author=Dickens, Charles & born=Zu\u{308}rich"), Ok(vec![3]));
        assert_eq!(chosen("year>=1813 & author != Dickens, Charles"), Ok(vec![1]));
        assert_eq!(chosen("author=dickens, charles,essay"), Ok(vec![4, 5, 3]));
        assert_eq!(chosen("author=Dickens, Charles & year=1861"), Ok(vec![3]));
        assert_eq!(chosen("by=Smith & Sons & year=95"), Ok(vec![4]));
        assert_eq!(chosen("at=r&d & year=95"), Ok(vec![4]));
        assert_eq!(
            chosen("author!=Jane Austen"),
            Ok(vec![5, 3]),
            "who is unknown is another; what is not kept is left out"
        );
    }

    #[test]
    fn unknown_names_are_reported() {
        assert_eq!(chosen("novel,three"), Err("there is no text called \"three\"".to_owned()));
        assert_eq!(chosen("year=1900"), Err("no text has year=1900".to_owned()));
        assert_eq!(chosen("=1900"), Err("there is no text called \"=1900\"".to_owned()));
    }

    #[test]
    fn the_last_parts_of_a_path_name_a_text() {
        let texts = files();
        let find = |which: &str, stored| {
            let found = list(&texts, &AllFields::new(), which, stored)?;
            ServiceResult::Ok(found.iter().map(|text| text.id.as_bytes()[0]).collect::<Vec<_>>())
        };
        assert_eq!(find("emma.txt", Stored::AsChosen), Ok(vec![1]));
        assert_eq!(find("GPL-2.txt", Stored::AsChosen), Ok(vec![5]), "this is its whole name");
        assert_eq!(find("GPL-2.txt", Stored::WithCopies), Ok(vec![5, 3]));
        assert_eq!(find("", Stored::Once), Ok(vec![7, 9, 5, 1]), "copies in other folders are one text");
        let described = AllFields::from([(texts[1].id, TextFields::from([("year".into(), "1991".into())]))]);
        let first = &list(&texts, &described, "", Stored::Once).unwrap()[2];
        assert_eq!(first.name, "licences/GPL-2.txt", "the copy that somebody described");
        let several = find("notes.txt", Stored::Once).unwrap_err();
        assert_eq!(
            several.message,
            "several texts are called \"notes.txt\": \"a/notes.txt\", \"b/notes.txt\""
        );
        for (written, meant) in [("Emma", "novels/emma.txt"), ("b/note.txt", "a/notes.txt")] {
            let hint = find(written, Stored::Once).unwrap_err().hint;
            assert!(hint.starts_with(&format!("is it \"{meant}\"?")), "{written}: {hint}");
        }
        assert!(!find("ulysses.txt", Stored::Once).unwrap_err().hint.contains('?'));
    }

    #[test]
    fn a_field_that_no_text_has_is_answered_with_those_that_there_are() {
        let fields = BTreeMap::from([("Author".to_owned(), "x".to_owned())]);
        let fields = AllFields::from([(DocumentId::from_bytes([1; 10]), fields)]);
        let list = |which| list(&[document(1, "novel", "a")], &fields, which, Stored::Once);
        let misspelt = list("auhtor!=x").unwrap_err();
        assert_eq!(
            (misspelt.message.as_str(), misspelt.hint.as_str()),
            ("no text has the field \"auhtor\"", "there are Author")
        );
        assert_eq!(list("author=y").unwrap_err().message, "no text has author=y");
    }
}
