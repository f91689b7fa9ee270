//! What a project has stored for each file, and the decisions that follow from it. Nothing here does IO.

use super::scan::{Scan, ScannedFile};
use api::DocumentView;
use base::ids::{DocumentId, Hash, RoomName};
use base::time::{Duration, Time};
use node::authorship::FOLDER;
use node::state_machine::{FIELDS_MAX, TextFields};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// A file that returns within this time gets its fields back.
const FIELDS_KEPT_FOR: Duration = Duration::from_hours(30 * 24);

/// Programs that save every few seconds would fill the room.
const EARLIER_VERSIONS_MAX: usize = 5;

/// The texts of the room.
pub type Texts = BTreeMap<DocumentId, DocumentView>;

#[derive(Debug, Serialize, Deserialize)]
pub struct Record {
    pub folder: String,
    pub room: RoomName,
    /// How its files are read, as on the command line.
    pub options: Vec<String>,
    /// By the names of the files.
    pub files: BTreeMap<String, StoredFile>,
    /// Files that were edited, renamed or deleted, oldest first.
    former: Vec<FormerFile>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct StoredFile {
    /// `None` if it changed while it was read.
    pub digest: Option<Hash>,
    pub content: Option<Hash>,
    /// Of the options with which it was read.
    pub options: Hash,
    pub texts: Vec<DocumentId>,
}

#[derive(Debug, Serialize, Deserialize)]
struct FormerFile {
    name: String,
    content: Option<Hash>,
    options: Hash,
    left_at: Time,
    /// In the order of the file.
    texts: Vec<FormerText>,
}

#[derive(Debug, Serialize, Deserialize)]
struct FormerText {
    id: DocumentId,
    fields: TextFields,
}

impl FormerFile {
    fn has_fields(&self) -> bool {
        self.texts.iter().any(|text| !text.fields.is_empty())
    }
}

impl Record {
    pub fn new(folder: &Path, room: RoomName) -> Record {
        Record {
            folder: folder.to_string_lossy().into_owned(),
            room,
            options: Vec::new(),
            files: BTreeMap::new(),
            former: Vec::new(),
        }
    }

    /// The files that have to be stored. One that cannot be opened keeps its texts.
    pub fn outdated<'a>(&self, scan: &'a Scan, stored: &Texts) -> Vec<&'a str> {
        let is_current = |name: &str, file: &ScannedFile| {
            let has_texts = |known: &StoredFile| known.texts.iter().all(|id| stored.contains_key(id));
            self.files.get(name).is_some_and(|known| known.digest == file.digest && has_texts(known))
        };
        let readable = scan.iter().filter(|(_, file)| file.digest.is_some());
        readable.filter(|(name, file)| !is_current(name, file)).map(|(name, _)| name.as_str()).collect()
    }

    /// Remembers the fields of the deleted and `outdated` files, and forgets the deleted files. Returns their number.
    pub fn retire(&mut self, scan: &Scan, outdated: &[&str], stored: &Texts, now: Time) -> usize {
        let mut leaving = BTreeMap::new();
        for (name, file) in &self.files {
            if scan.contains_key(name) && outdated.binary_search(&name.as_str()).is_err() {
                continue;
            }
            let texts = file.texts.iter().filter_map(|id| stored.get(id));
            let texts = texts.map(|text| FormerText { id: text.id, fields: text.fields.clone() }).collect();
            let StoredFile { content, options, .. } = *file;
            leaving.insert(name, FormerFile { name: name.clone(), content, options, left_at: now, texts });
        }

        // The fields of a table's rows outlast a start with options that read it as one text.
        let is_superseded =
            |file: &FormerFile| leaving.get(&file.name).is_some_and(|it| it.options == file.options);
        self.former.retain(|file| {
            now.since(file.left_at) < FIELDS_KEPT_FOR && file.has_fields() && !is_superseded(file)
        });
        self.former.extend(leaving.into_values());

        let before = self.files.len();
        self.files.retain(|name, _| scan.contains_key(name));
        before - self.files.len()
    }

    /// The file that had this content, or else this name. The rows of an edited table may have moved, so the relay pairs those.
    fn former(&self, name: &str, file: &ScannedFile, texts: usize) -> Option<&FormerFile> {
        let likeness = |former: &&FormerFile| (former.content == file.content, former.name == name);
        let fits = |former: &&FormerFile| {
            let (has_content, has_name) = likeness(former);
            former.texts.len() == texts && (has_content || has_name && texts == 1)
        };
        self.former.iter().filter(fits).max_by_key(likeness)
    }

    /// The fields that a file's new `texts` get from the former ones.
    pub fn inherited(
        &self,
        name: &str,
        file: &ScannedFile,
        texts: &[&DocumentView],
    ) -> Vec<(DocumentId, TextFields)> {
        let Some(former) = self.former(name, file, texts.len()) else { return Vec::new() };

        // Unless the name and the options give the same values as before, which someone may have corrected, new ones take precedence.
        let is_corrected = former.name == name && former.options == file.options && texts.len() == 1;
        let given: BTreeSet<String> =
            texts.iter().flat_map(|text| text.fields.keys()).map(|name| name.to_lowercase()).collect();

        let mut inherited = Vec::new();
        for (text, old) in texts.iter().zip(&former.texts) {
            let (known, more): (TextFields, TextFields) =
                old.fields.clone().into_iter().partition(|(name, _)| given.contains(&name.to_lowercase()));
            let space = FIELDS_MAX.saturating_sub(text.fields.len() + usize::from(text.table.is_some()));
            let known = known.into_iter().filter(|_| is_corrected && text.table.is_none());
            inherited.push((text.id, known.chain(more.into_iter().take(space)).collect::<TextFields>()));
        }
        inherited.retain(|(_, fields)| !fields.is_empty());
        inherited
    }

    /// The stored text that a file's `new` one only repeats, after a rename or a change that the text does not show. That one stays, with
    /// its earlier versions.
    pub fn original<'a>(
        &self,
        name: &str,
        file: &ScannedFile,
        new: &DocumentView,
        stored: &'a Texts,
    ) -> Option<&'a DocumentView> {
        let former = self
            .former(name, file, 1)
            .filter(|former| former.options == file.options || former.name == name)?;
        let old = stored.get(&former.texts[0].id)?;
        let is_taken = self.files.iter().any(|(other, file)| other != name && file.texts.contains(&old.id));
        // Under one name, a text that differs has been replaced by now.
        let is_equal = old.bytes == new.bytes && (former.content == file.content || old.name == new.name);
        (is_equal && old.replaced_by.is_none() && new.replaced_by.is_none() && !is_taken).then_some(old)
    }

    /// The folder's texts that no file stands for, such as those of an interrupted upload. Earlier versions come first, or they would count
    /// again in between.
    pub fn surplus(&self, stored: &Texts) -> [BTreeSet<DocumentId>; 2] {
        let mut current: BTreeSet<&DocumentId> = self.files.values().flat_map(|file| &file.texts).collect();
        // A version that someone has restored counts until its file changes.
        let restored: Vec<_> = current.iter().filter_map(|id| stored.get(id)?.replaced_by.as_ref()).collect();
        current.extend(restored);

        let mut others: Vec<&DocumentView> = stored
            .values()
            .filter(|text| text.added_by.as_deref() == Some(FOLDER) && !current.contains(&text.id))
            .collect();
        others.sort_by_key(|text| std::cmp::Reverse(text.added_at));

        let mut kept = BTreeMap::<DocumentId, usize>::new();
        let mut versions = BTreeSet::new();
        let mut strays = BTreeSet::new();
        for text in others {
            let Some(successor) = text.replaced_by else {
                strays.insert(text.id);
                continue;
            };
            let newer = kept.entry(successor).or_default();
            *newer += 1;
            if *newer > EARLIER_VERSIONS_MAX || !current.contains(&successor) {
                versions.insert(text.id);
            }
        }
        [versions, strays]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn id(number: u8) -> DocumentId {
        DocumentId::from_bytes([number; 10])
    }

    fn text(number: u8, name: &str, fields: serde_json::Value) -> DocumentView {
        let view = json!({
            "id": id(number), "name": name, "bytes": 1, "chunks": 1, "added_at": number, "added_by": FOLDER,
            "expires_at": null, "fields": fields,
        });
        serde_json::from_value(view).unwrap()
    }

    fn scan(files: &[(&str, &str)]) -> Scan {
        files.iter().map(|(name, content)| ((*name).to_owned(), ScannedFile::with(content))).collect()
    }

    /// `a` and `b` are stored, each with its own mark.
    fn project() -> (Record, Texts) {
        let mut record = Record::new(Path::new("p"), RoomName::default());
        let mut stored = Texts::new();
        for (number, (name, file)) in (1..).zip(scan(&[("a", "one"), ("b", "two")])) {
            stored.insert(id(number), text(number, &name, json!({"mark": name})));
            record.files.insert(
                name,
                StoredFile {
                    digest: file.digest,
                    content: file.content,
                    options: file.options,
                    texts: vec![id(number)],
                },
            );
        }
        (record, stored)
    }

    /// The mark that each outdated file gets.
    fn marks(record: &mut Record, stored: &Texts, files: &[(&str, &str)], days: u64) -> Vec<String> {
        let scan = scan(files);
        let outdated = record.outdated(&scan, stored);
        record.retire(&scan, &outdated, stored, Time::ZERO + Duration::from_hours(24 * days));
        let mark = |name: &&str| {
            let inherited = record.inherited(name, &scan[*name], &[&text(9, name, json!({}))]);
            format!("{name}:{}", inherited.first().map_or("", |(_, fields)| &fields["mark"]))
        };
        outdated.iter().map(mark).collect()
    }

    #[test]
    fn fields_follow_the_content_of_a_file_or_else_its_name() {
        let check = |files: &[(&str, &str)], expected: &[&str]| {
            let (mut record, stored) = project();
            assert_eq!(marks(&mut record, &stored, files, 0), expected, "{files:?}");
        };
        check(&[("a", "one"), ("b", "two")], &[]);
        check(&[("a", "edited"), ("b", "two")], &["a:a"]);
        check(&[("c", "one"), ("b", "two")], &["c:a"]);
        check(&[("a", "two"), ("b", "one")], &["a:b", "b:a"]);
        check(&[("a", "one"), ("c", "new")], &["c:"]);
    }

    #[test]
    fn a_file_that_returns_within_a_month_gets_its_fields_back() {
        for (days, expected) in [(29, "b:b"), (31, "b:")] {
            let (mut record, stored) = project();
            marks(&mut record, &stored, &[("a", "one")], 0);
            assert_eq!(record.surplus(&stored), [BTreeSet::new(), [id(2)].into()]);
            assert_eq!(marks(&mut record, &stored, &[("a", "one"), ("b", "edited")], days), [expected]);
        }
    }

    #[test]
    fn only_the_folders_own_strays_and_oldest_versions_are_surplus() {
        let (record, mut stored) = project();
        let version = |number, of| DocumentView { replaced_by: Some(id(of)), ..text(number, "a", json!({})) };
        let pasted = DocumentView { added_by: Some("Ana".to_owned()), ..text(30, "pasted", json!({})) };
        let others = [text(20, "interrupted", json!({})), version(21, 20), pasted];
        stored.extend((10..17).map(|number| version(number, 1)).chain(others).map(|text| (text.id, text)));
        assert_eq!(record.surplus(&stored), [[id(10), id(11), id(21)].into(), [id(20)].into()]);
    }
}
