//! A room's texts and tables with their fields, as a zip archive for people and for wordraft.
//!
//! Its files have names that every system accepts. A hidden index has what restores the same room: names, fields, labels and rounds.

mod migrate;
mod stream;
mod table;
#[cfg(test)]
mod tests;
mod writing;

pub(crate) use stream::is_beginning;
pub use table::{TableEntry, TableWriter};
pub use writing::{Contents, name_files, write};

use crate::input::{Container, DownloadedText, HandIn, Kind, Labels, Metadata, Refusal};
use crate::readers::package::Package;
use crate::records::Reader;
use base::limits;
use rows::labels::Label;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead as _, BufReader, Read, Seek};
use zip::ZipArchive;

const INDEX: &str = ".wordraft-room-2.json";

/// The names of the index in all versions. Later versions have only added optional keys to its entries.
const INDEXES: [&str; 2] = [INDEX, migrate::INDEX];

const FIELDS: &str = "fields.csv";

/// The folder that has the transcripts once more, with their speakers.
const TRANSCRIPTS: &str = "transcripts/";

/// Only in an archive that lacks texts: a sentence, and then a name in each line.
const MISSING: &str = "MISSING.txt";

const KIND: &str = "download of a room";

/// A text or a table in the index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Its path in the archive.
    pub file: String,
    /// Its name in the room.
    pub name: String,
    /// Its fields.
    pub fields: BTreeMap<String, String>,
    /// Set for a transcript. See [`Labels::lines`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub labels: Option<Vec<(usize, String)>>,
    /// Set if a pupil has handed it in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hand_in: Option<HandIn>,
    /// The label of the table from which a text was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_from: Option<Label>,
    /// The title of the list, if it is a list of lemmas or frequencies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub word_list: Option<String>,
    /// Whether it counts only once together with an equal text that precedes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_copy: bool,
    /// The name of the room's word rules, unless they were the standard ones. Each entry has it, since any may arrive first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub word_rules: Option<String>,
    /// Set for a table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<TableEntry>,
}

/// Whether this file of an archive only repeats for people what the index and the other files say.
fn is_for_people(file: &str) -> bool {
    file == FIELDS || file == MISSING || file.starts_with(TRANSCRIPTS)
}

/// The names of the texts that [`write()`] has left out.
pub fn missing_from(archive: impl Read + Seek) -> io::Result<Vec<String>> {
    let mut archive = ZipArchive::new(archive)?;
    let Some(at) = archive.index_for_name(MISSING) else { return Ok(Vec::new()) };
    BufReader::new(archive.by_index(at)?).lines().skip(1).collect()
}

/// `None` if files were added or renamed since the download, which makes it an ordinary archive.
pub(crate) fn index_of(package: &mut Package) -> Result<Option<Vec<Entry>>, Refusal> {
    let Some(name) = INDEXES.into_iter().find(|name| package.has(name)) else { return Ok(None) };
    let mut json = Vec::new();
    if let Some(file) = package.open(name)? {
        file.take(limits::FILE_BYTES_MAX).read_to_end(&mut json)?;
    }

    let index = parse_index(name, &json)?;
    let known: BTreeSet<&str> = index.iter().map(|entry| entry.file.as_str()).collect();
    let is_known = |name: &str| {
        known.contains(name) || is_for_people(name) || !crate::detection::containers::is_user_file(name)
    };
    let is_complete = package.names().all(is_known);
    Ok(is_complete.then_some(index))
}

/// `name` is the one of [`INDEXES`] that the archive has.
fn parse_index(name: &str, json: &[u8]) -> Result<Vec<Entry>, Refusal> {
    let mut index: Vec<Entry> =
        serde_json::from_slice(json).map_err(|error| Refusal::damaged(KIND, error))?;
    if name == migrate::INDEX {
        migrate::convert(&mut index);
    }
    Ok(index)
}

impl Reader<'_> {
    pub(super) fn room(&mut self, mut package: Package, index: Vec<Entry>) -> Result<(), Refusal> {
        // Otherwise a person has removed the files that it lacks.
        let is_incomplete = package.has(MISSING);
        for entry in index {
            match package.open(&entry.file)? {
                Some(mut file) => self.entry_of_room(entry, &mut file)?,
                None if is_incomplete => self.missing_text(&entry)?,
                None => {}
            }
        }
        Ok(())
    }

    /// These texts were extracted already, so they pass unchanged, even if they look like markup.
    fn entry_of_room(&mut self, entry: Entry, file: &mut dyn Read) -> Result<(), Refusal> {
        if let Some(table) = &entry.table {
            return self.table_of_room(&entry, table, file);
        }

        let mut text = BufReader::new(file);
        self.texts.begin(&entry.name, Kind::Plain, Container::Download)?;
        while let piece @ [_, ..] = text.fill_buf()? {
            let bytes = piece.len();
            self.texts.text(piece)?;
            text.consume(bytes);
        }

        let mut notes = self.request.unused(false, String::new(), false);
        notes.extend(self.request.unused_encoding(&None.into()));
        let labels = entry.labels.as_deref().map(Labels::of_lines);
        let downloaded = Some(Box::new(DownloadedText {
            labels,
            hand_in: entry.hand_in,
            table: entry.read_from,
            word_list: entry.word_list,
            may_be_copy: entry.may_be_copy,
            word_rules: entry.word_rules,
        }));
        Ok(self.texts.end(Metadata {
            notes,
            fields: entry.fields.into_iter().collect(),
            downloaded,
            ..Metadata::default()
        })?)
    }

    fn missing_text(&mut self, entry: &Entry) -> Result<(), Refusal> {
        Ok(self.texts.refused(
            &entry.name,
            Refusal::damaged("text", "it could not be read when the room was downloaded"),
        )?)
    }
}
