//! Applies a room's rules to what a [selection](corpus::selection::select) names: which versions, copies and temporary texts count.

use crate::tables::Tables;
use crate::{Catalogue, ServiceResult, refused, request_error};
use base::ids::DocumentId;
use corpus::selection::{
    self, Inventory as _, Member, Names, Purpose, Selection, UsedFields, nothing_selected, some_of,
};
use corpus::storage::{Slot, Standing};
use corpus::{Budget, Error, Unlimited};
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Document, TextFields};
use questions::report::counted;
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

#[derive(Default)]
pub struct Chosen {
    /// Without the rows of tables.
    pub texts: Vec<Document>,
    /// For each slot of the room's tables, whether that row is chosen.
    pub rows: Vec<bool>,
    /// The tables that cannot be read, and of which some rows may be meant.
    pub unreadable: Vec<Document>,
    /// What was guessed or left out, such as values that cannot be compared, copies and earlier versions.
    pub warnings: Vec<String>,
    /// The fields that the selection compares, which decide what "the others" are.
    pub used_fields: UsedFields,
}

impl Chosen {
    pub fn len(&self) -> usize {
        self.texts.len() + self.rows.iter().filter(|is_chosen| **is_chosen).count()
    }

    pub fn is_empty(&self) -> bool {
        self.texts.is_empty() && !self.rows.contains(&true)
    }

    pub fn slots(&self) -> impl Iterator<Item = Slot> {
        (0..).zip(&self.rows).filter(|(_, is_chosen)| **is_chosen).map(|(slot, _)| slot)
    }

    /// Unselects all but these texts and the rows of these tables.
    pub fn keep_only(&mut self, ids: &[DocumentId], tables: &Tables) {
        let ids: BTreeSet<&DocumentId> = ids.iter().collect();
        self.texts.retain(|text| ids.contains(&text.id));
        self.unreadable.retain(|table| ids.contains(&table.id));
        for (number, table) in tables.stored.iter().enumerate() {
            if !ids.contains(&table.text.id) {
                self.rows[tables.rows.slots_of_table(number)].fill(false);
            }
        }
    }

    /// Unselects all rows, and returns the numbers of their tables.
    pub(crate) fn take_tables(&mut self, tables: &Tables) -> Vec<usize> {
        let is_chosen = |table: &usize| self.rows[tables.rows.slots_of_table(*table)].contains(&true);
        let chosen = (0..tables.stored.len()).filter(is_chosen).collect();
        self.rows.fill(false);
        chosen
    }

    /// Unselects the tables for which their own ids can stand, and returns their numbers.
    pub fn take_whole_tables(&mut self, tables: &Tables, stored: Stored) -> Vec<usize> {
        let mut whole = Vec::new();
        for number in 0..tables.stored.len() {
            let slots = tables.rows.slots_of_table(number);
            let chosen = &mut self.rows[slots.clone()];
            let is_meant = |standing: &Standing| match standing {
                Standing::Current => true,
                Standing::EarlierVersion => stored != Stored::Once,
                Standing::Gone => false,
            };
            let is_whole = tables.rows.standings()[slots].iter().map(is_meant).eq(chosen.iter().copied());
            if is_whole && chosen.contains(&true) {
                chosen.fill(false);
                whole.push(number);
            }
        }
        whole
    }
}

pub fn choose_within(
    catalogue: &Catalogue,
    which: &str,
    stored: Stored,
    budget: &dyn Budget,
) -> ServiceResult<Chosen> {
    let Catalogue { texts: all, tables, .. } = catalogue;
    let which = which.trim();
    if which.is_empty() && stored == Stored::AsChosen {
        let unreadable = tables.unreadable.clone();
        return Ok(Chosen { texts: all.to_vec(), rows: all_rows(tables), unreadable, ..Chosen::default() });
    }

    let mut texts: Vec<&Document> = all.iter().collect();
    let mut choice = Choice::default();
    if which.is_empty() {
        choice.rows = all_rows(tables);
        choice.unreadable.extend(tables.unreadable.iter().map(|table| table.id));
        if stored == Stored::Once {
            keep_permanent(&mut texts, &mut choice.rows, tables);
        }
    } else {
        choice = Choice::of(catalogue, which, (stored, Purpose::Reading), budget)?;
        texts.retain(|text| choice.texts.contains(&text.id));
    }

    let mut warnings = choice.warnings;
    if stored == Stored::Once {
        let mut left_out = keep_each_once(&mut texts, &mut choice.rows, catalogue, &choice.by_id);
        if texts.is_empty() && !choice.rows.contains(&true) && !left_out.is_empty() {
            return Err(refusal(ErrorCode::NotFound, format!("only earlier versions of texts have {which}")));
        }
        warnings.append(&mut left_out);
    }

    texts.sort_by_cached_key(|text| (name_key(&text.name), text.id));
    let texts: Vec<Document> = texts.into_iter().cloned().collect();
    if stored == Stored::Once {
        warnings.extend(catalogue.readings(&texts).warning());
    }
    let unreadable =
        tables.unreadable.iter().filter(|table| choice.unreadable.contains(&table.id)).cloned().collect();
    Ok(Chosen { texts, rows: choice.rows, unreadable, warnings, used_fields: choice.used_fields })
}

impl Catalogue {
    /// The number of texts and rows that a question about the whole room uses.
    pub fn count_texts(&self) -> usize {
        let mut texts: Vec<&Document> = self.texts.iter().collect();
        let mut rows = all_rows(&self.tables);
        keep_permanent(&mut texts, &mut rows, &self.tables);
        keep_each_once(&mut texts, &mut rows, self, &BTreeSet::new());
        texts.len() + rows.iter().filter(|counts| **counts).count()
    }

    /// The texts that any of these selections names, for a deletion or for new fields.
    ///
    /// It refuses a blank selection, a condition without a value or while a table cannot be read, and a name that several sources have. `=` matches values as written.
    /// Also returns the tables that are named themselves.
    pub fn choose_to_change(
        &self,
        selections: &[String],
        stored: Stored,
    ) -> ServiceResult<(Chosen, BTreeSet<DocumentId>)> {
        if selections.is_empty() || selections.iter().any(|which| which.trim().is_empty()) {
            return Err(request_error(
                ErrorCode::BadRequest,
                "a selection is blank",
                "name the texts, or write '*' for all",
            ));
        }

        let mut all = Choice { rows: vec![false; self.tables.rows.len()], ..Choice::default() };
        for which in selections {
            // A script can pass thousands of ids, and an id needs no search.
            if stored == Stored::AsChosen
                && let Some(member) = which.trim().parse().ok().and_then(|id| self.find(id))
            {
                all.add(self, member);
                continue;
            }
            let mut own = Choice::of(self, which.trim(), (stored, Purpose::Change), &Unlimited)?;
            all.texts.append(&mut own.texts);
            all.rows.iter_mut().zip(own.rows).for_each(|(all, own)| *all |= own);
            all.tables.append(&mut own.tables);
            all.unreadable.append(&mut own.unreadable);
            all.warnings.append(&mut own.warnings);
        }

        let among = |texts: &[Document], ids: &BTreeSet<DocumentId>| {
            texts.iter().filter(|text| ids.contains(&text.id)).cloned().collect()
        };
        let mut texts: Vec<Document> = among(&self.texts, &all.texts);
        texts.sort_by_cached_key(|text| (name_key(&text.name), text.id));
        let unreadable = among(&self.tables.unreadable, &all.unreadable);
        Ok((
            Chosen { texts, rows: all.rows, unreadable, warnings: all.warnings, ..Chosen::default() },
            all.tables,
        ))
    }

    /// Fails if the texts, rows or tables that have this name come from several sources. Copies and earlier versions are no such sources.
    fn check_one_source(&self, name: &str, named: &[Member]) -> ServiceResult<()> {
        if named.len() < 2 {
            return Ok(());
        }

        let list = &self.tables.rows;
        let mut rows = vec![false; list.len()];
        let mut texts = Vec::new();
        let mut ids = Vec::new();
        for member in named {
            match *member {
                Member::Row(slot) => rows[slot as usize] = true,
                Member::Text(text) => texts.push(&self.texts[text]),
                Member::Table(table) => ids.push(self.table_at(table).id),
            }
        }
        keep_each_once(&mut texts, &mut rows, self, &BTreeSet::new());
        ids.extend(texts.iter().map(|text| text.id));
        ids.extend((0..).zip(rows).filter(|(_, is_named)| *is_named).map(|(slot, _)| list.id(slot)));
        if ids.len() < 2 {
            return Ok(());
        }

        let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
        let message = format!(
            "{} are called \"{name}\": {}",
            counted(ids.len() as u64, "different text"),
            some_of(ids.iter().map(String::as_str))
        );
        Err(request_error(
            ErrorCode::BadRequest,
            message,
            "give the id of each text that you mean, or a condition on its fields",
        ))
    }
}

fn all_rows(tables: &Tables) -> Vec<bool> {
    tables.rows.standings().iter().map(|standing| *standing != Standing::Gone).collect()
}

/// Leaves out earlier versions and copies, except `named` ones, and says so. Also warns of incomplete tables.
fn keep_each_once(
    texts: &mut Vec<&Document>,
    rows: &mut [bool],
    catalogue: &Catalogue,
    named: &BTreeSet<DocumentId>,
) -> Vec<String> {
    let identities = &catalogue.identities;
    let mut versions =
        texts.extract_if(.., |text| identities.is_earlier(text.id) && !named.contains(&text.id)).count();
    let redundant = identities.redundant(texts, &catalogue.fields, named);
    texts.retain(|text| !redundant.contains(&text.id));

    let list = &catalogue.tables.rows;
    let is_named = |slot: Slot| !named.is_empty() && named.contains(&list.id(slot));
    for (slot, standing) in (0..).zip(list.standings()) {
        if *standing == Standing::EarlierVersion && rows[slot as usize] && !is_named(slot) {
            rows[slot as usize] = false;
            versions += 1;
        }
    }

    // Of a row and its copy among the texts, the row counts, unless only the text is named.
    let mut copies = redundant.len();
    texts.retain(|text| {
        let Some(slot) = identities.table(text.id).and_then(|origin| list.find(origin.row?)) else {
            return true;
        };
        if named.contains(&text.id) {
            copies += usize::from(!is_named(slot) && std::mem::take(&mut rows[slot as usize]));
            return true;
        }
        let is_copy = rows[slot as usize] || list.standings()[slot as usize] == Standing::EarlierVersion;
        copies += usize::from(is_copy);
        !is_copy
    });
    copies += list.drop_copies(rows, &is_named);

    let origins = texts.iter().filter_map(|text| identities.table(text.id));
    let incomplete: BTreeSet<String> =
        origins.filter(|origin| origin.is_incomplete).map(|origin| origin.label.to_string()).collect();
    let warning =
        |label| format!("rows may be missing from {label}: its import was interrupted. Add the file again");
    let mut warnings: Vec<String> = incomplete.into_iter().map(warning).collect();
    warnings.extend(waiting_tables(rows, catalogue));
    if versions > 0 {
        warnings.push(format!("left out: {}", counted(versions as u64, "earlier version")));
    }
    if copies > 0 {
        warnings.push(format!(
            "left out: {} with the same name and content as another",
            counted(copies as u64, "text")
        ));
    }
    warnings
}

/// A warning for each table of the project that waits beside one with chosen `rows`.
fn waiting_tables(rows: &[bool], catalogue: &Catalogue) -> Vec<String> {
    let mut warnings = Vec::new();
    for (number, table) in catalogue.tables.stored.iter().enumerate() {
        let Some(identity) = catalogue.identities.0.get(&table.text.id) else { continue };
        for name in &identity.waiting_tables {
            if rows[catalogue.tables.rows.slots_of_table(number)].contains(&true) {
                warnings.push(format!(
                    "the table {name} does not count yet, because it may be a new version of {}. The project reads it once that has been answered",
                    table.text.name
                ));
            }
        }
    }
    warnings
}

#[derive(Default)]
struct Choice {
    texts: BTreeSet<DocumentId>,
    rows: Vec<bool>,
    /// The tables that were named themselves, and not only by their rows.
    tables: BTreeSet<DocumentId>,
    /// The texts and rows that were named by their id, and so count even if they are copies.
    by_id: BTreeSet<DocumentId>,
    unreadable: BTreeSet<DocumentId>,
    /// What the conditions have guessed, or could not compare.
    warnings: Vec<String>,
    used_fields: UsedFields,
}

impl Choice {
    fn of(
        catalogue: &Catalogue,
        which: &str,
        (stored, purpose): (Stored, Purpose),
        budget: &dyn Budget,
    ) -> ServiceResult<Choice> {
        let mut choice = Choice { rows: vec![false; catalogue.tables.rows.len()], ..Choice::default() };
        let mut take = |alternative: selection::Choice<'_>| {
            choice.take(catalogue, alternative, (stored, purpose)).map_err(Error::of_storage)
        };
        let remarks = selection::select(catalogue, &Selection::from(which), purpose, budget, &mut take)
            .map_err(refused)?;
        choice.warnings = remarks.warnings;
        choice.used_fields = remarks.used_fields;

        if choice.texts.is_empty() && choice.unreadable.is_empty() && !choice.rows.contains(&true) {
            return Err(refusal(ErrorCode::NotFound, nothing_selected(which, &choice.warnings)));
        }
        if stored == Stored::WithCopies {
            choice.texts.extend(catalogue.identities.copies_of(&choice.texts).into_keys());
            catalogue.tables.rows.add_copies(&mut choice.rows);
        }
        Ok(choice)
    }

    /// Adds one alternative of the selection.
    fn take(
        &mut self,
        catalogue: &Catalogue,
        alternative: selection::Choice<'_>,
        (stored, purpose): (Stored, Purpose),
    ) -> ServiceResult<()> {
        let tables = &catalogue.tables;
        match alternative {
            selection::Choice::Id(member) => {
                self.by_id.insert(catalogue.document_of(member).id);
                self.add(catalogue, member);
            }
            selection::Choice::Name(name, members) => {
                if purpose == Purpose::Change {
                    catalogue.check_one_source(name, &members)?;
                }
                members.into_iter().for_each(|member| self.add(catalogue, member));
            }
            selection::Choice::All => {
                let mut texts = catalogue.texts.iter().collect();
                let mut rows = all_rows(tables);
                if stored == Stored::Once {
                    drop_temporary(&mut texts, &mut rows, tables);
                }
                self.extend(&texts, &rows);
                self.tables.extend(tables.stored.iter().map(|table| table.text.id));
                self.unreadable.extend(tables.unreadable.iter().map(|table| table.id));
            }
            selection::Choice::Met { texts, mut rows } => {
                let mut texts = texts.into_iter().map(|text| &catalogue.texts[text]).collect();
                // A list by a condition must not have a whole table whose cells are unknown.
                if stored == Stored::Once {
                    keep_permanent(&mut texts, &mut rows, tables);
                    self.unreadable.extend(tables.unreadable.iter().map(|table| table.id));
                }
                self.extend(&texts, &rows);
            }
        }
        Ok(())
    }

    fn extend(&mut self, texts: &[&Document], rows: &[bool]) {
        self.texts.extend(texts.iter().map(|text| text.id));
        self.rows.iter_mut().zip(rows).for_each(|(all, own)| *all |= own);
    }

    fn add(&mut self, catalogue: &Catalogue, member: Member) {
        let tables = &catalogue.tables;
        match member {
            Member::Text(text) => _ = self.texts.insert(catalogue.texts[text].id),
            Member::Row(slot) => self.rows[slot as usize] = true,
            Member::Table(table) if table >= tables.stored.len() => {
                _ = self.unreadable.insert(catalogue.table_at(table).id)
            }
            Member::Table(table) => {
                self.tables.insert(catalogue.table_at(table).id);
                for slot in tables.rows.slots_of_table(table) {
                    self.rows[slot] = tables.rows.standings()[slot] != Standing::Gone;
                }
            }
        }
    }
}

/// Drops word lists, and texts and rows that were uploaded only for a count or search, unless there are no others.
fn keep_permanent(texts: &mut Vec<&Document>, rows: &mut [bool], tables: &Tables) {
    texts.retain(|text| text.word_list().is_none());
    let mut kept = (0..tables.stored.len()).filter(|table| tables.stored[*table].text.expires_at.is_none());
    if texts.iter().any(|text| text.expires_at.is_none())
        || kept.any(|table| rows[tables.rows.slots_of_table(table)].contains(&true))
    {
        drop_temporary(texts, rows, tables);
    }
}

/// Drops word lists, and texts and rows that were uploaded only for a count or search.
fn drop_temporary(texts: &mut Vec<&Document>, rows: &mut [bool], tables: &Tables) {
    texts.retain(|text| text.word_list().is_none() && text.expires_at.is_none());
    for (number, table) in tables.stored.iter().enumerate() {
        if table.text.expires_at.is_some() {
            rows[tables.rows.slots_of_table(number)].fill(false);
        }
    }
}

/// An error whose hint lists the existing fields.
pub fn no_field(fields: &AllFields, tables: &Tables, message: &str) -> RequestError {
    let names = fields.values().flat_map(BTreeMap::keys).chain(tables.rows.field_names());
    let known: BTreeMap<String, &str> = names.map(|name| (name.to_lowercase(), name.as_str())).collect();
    let hint = match known.is_empty() {
        true => "no text has any: `wordraft documents describe` and PATCH documents set them".to_owned(),
        false => format!("there are {}", known.into_values().collect::<Vec<_>>().join(", ")),
    };
    RequestError { code: ErrorCode::NotFound, message: message.to_owned(), hint }
}

pub fn unknown(names: &Names<'_, &Document>, missing: &[&str]) -> RequestError {
    let [only] = missing else {
        let message = format!("{} texts were not found: {}", missing.len(), some_of(missing.iter().copied()));
        return refusal(ErrorCode::NotFound, message);
    };
    no_text(format!("there is no text called \"{only}\""), names.nearest(only))
}

/// An error whose hint suggests the `nearest` name.
pub(crate) fn no_text(message: String, nearest: Option<&str>) -> RequestError {
    let error = refusal(ErrorCode::NotFound, message);
    match nearest {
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
    use crate::samples::{document, files, room_of};

    fn list(
        all: &[Document],
        fields: &AllFields,
        which: &str,
        stored: Stored,
    ) -> ServiceResult<Vec<Document>> {
        let catalogue = room_of(all, fields);
        Ok(catalogue.choose(which, stored)?.texts)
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
        assert_eq!(chosen("*"), Ok(vec![5, 1, 3]), "a file that was only counted is no stored text");
        assert_eq!(chosen("essay"), Ok(vec![4, 5]), "two that differ");
        assert_eq!(chosen("one, two"), Ok(vec![3]));
        assert_eq!(chosen("{5}, novel"), Ok(vec![5, 1]));
        assert_eq!(chosen("novel, one, two"), Ok(vec![1, 3]));
        assert_eq!(chosen("{2}"), Ok(vec![2]));
        assert_eq!(chosen("{2},{1}"), Ok(vec![1, 2]));
        assert_eq!(chosen("author=jane austen"), Ok(vec![1]));
        assert_eq!(chosen("year<1813"), Ok(vec![4]));
        assert_eq!(chosen("by>1"), Err("no text has by>1: 1 value of by could not be placed before or after 1, such as “Smith & Sons”, and is left out; 4 texts have no by, and are left out".to_owned()));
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
