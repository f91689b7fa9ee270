//! A room's texts with their fields, as a zip archive for people and for wordraft.
//!
//! Its files have names that every system accepts. A hidden index has the texts' own names and their fields.

mod stream;
#[cfg(test)]
mod tests;

pub(crate) use stream::is_beginning;

use crate::input::{Kind, Metadata, Refusal};
use crate::readers::package::Package;
use crate::records::Reader;
use base::limits;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead as _, BufReader, Read, Seek, Write};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

const INDEX: &str = ".wordraft-room-1.json";

const TABLE: &str = "fields.csv";

/// Only in an archive that lacks texts: a sentence, and then a name in each line.
const MISSING: &str = "MISSING.txt";

const KIND: &str = "download of a room";

/// File systems allow 255 bytes, and Windows 260 characters for a whole path.
const FILE_NAME_BYTES_MAX: usize = 120;

/// A text in the index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Its path in the archive.
    pub file: String,
    /// Its name in the room.
    pub name: String,
    /// Its fields.
    pub fields: BTreeMap<String, String>,
}

/// Gives each text, with its name and fields, a file.
pub fn index(texts: impl Iterator<Item = (String, BTreeMap<String, String>)>) -> Vec<Entry> {
    let mut taken = BTreeSet::new();
    let entry = |(at, (name, fields)): (usize, (String, BTreeMap<String, String>))| {
        let author = fields.get("author").filter(|author| !name.contains(*author));
        let stem = name.strip_suffix(".txt").unwrap_or(&name);
        let mut stem = portable(&author.map_or(stem.to_owned(), |author| format!("{author} - {stem}")));
        while !taken.insert(stem.to_lowercase()) {
            stem = format!("{stem} ({})", at + 1);
        }
        Entry { file: format!("texts/{stem}.txt"), name, fields }
    };
    texts.enumerate().map(entry).collect()
}

fn portable(name: &str) -> String {
    let name = name[..name.floor_char_boundary(FILE_NAME_BYTES_MAX)].trim_matches(['.', ' ']);
    let name = name.replace(|letter: char| letter.is_control() || r#"/\:*?"<>|"#.contains(letter), "_");
    let stem = name.split('.').next().unwrap_or_default().trim_end_matches(char::is_numeric).to_lowercase();
    let is_device = ["con", "prn", "aux", "nul", "com", "lpt"].contains(&stem.as_str());
    if is_device || name.is_empty() { format!("_{name}") } else { name }
}

/// Streams an archive. `table` has the fields as CSV, `sizes` the bytes of each text, and `write_text` writes the one at a position.
pub fn write(
    index: &[Entry],
    table: &[u8],
    sizes: impl Iterator<Item = u64>,
    write_text: impl FnMut(usize, &mut dyn Write) -> io::Result<()>,
    out: impl Write,
) -> io::Result<()> {
    write_intact(index, table, sizes, |_| true, write_text, out)
}

/// Like [`write()`], but leaves out the texts that are not intact, and names them in the archive.
pub fn write_intact(
    index: &[Entry],
    table: &[u8],
    sizes: impl Iterator<Item = u64>,
    mut is_intact: impl FnMut(usize) -> bool,
    mut write_text: impl FnMut(usize, &mut dyn Write) -> io::Result<()>,
    out: impl Write,
) -> io::Result<()> {
    let sizes: Vec<u64> = sizes.collect();
    let json = serde_json::to_vec(index)?;
    // The fastest level never reaches the ratio at which a reader takes a large archive for a bomb.
    let is_large = sizes.iter().sum::<u64>() + json.len() as u64 > limits::UNPACKED_BYTES_MIN;
    let options = SimpleFileOptions::default().compression_level(is_large.then_some(1));
    let mut archive = ZipWriter::new_stream(out);
    for (name, content) in [(INDEX, &json[..]), (TABLE, table)] {
        archive.start_file(name, options)?;
        archive.write_all(content)?;
    }

    let mut missing = Vec::new();
    for (at, (entry, bytes)) in index.iter().zip(sizes).enumerate() {
        if is_intact(at) {
            archive.start_file(&entry.file, options.large_file(bytes >= 1 << 31))?;
            write_text(at, &mut archive)?;
        } else {
            missing.push(entry.name.replace(char::is_control, " "));
        }
    }

    if !missing.is_empty() {
        archive.start_file(MISSING, options)?;
        writeln!(
            archive,
            "These texts are not in this archive, because parts of them were damaged or offline:"
        )?;
        writeln!(archive, "{}", missing.join("\n"))?;
    }
    archive.finish()?.flush()
}

/// The names of the texts that [`write_intact`] has left out.
pub fn missing_from(archive: impl Read + Seek) -> io::Result<Vec<String>> {
    let mut archive = ZipArchive::new(archive)?;
    let Some(at) = archive.index_for_name(MISSING) else { return Ok(Vec::new()) };
    BufReader::new(archive.by_index(at)?).lines().skip(1).collect()
}

/// `None` if files were added or renamed since the download, which makes it an ordinary archive.
pub(crate) fn index_of(package: &mut Package) -> Result<Option<Vec<Entry>>, Refusal> {
    let mut json = Vec::new();
    match package.open(INDEX)? {
        Some(file) => file.take(limits::FILE_BYTES_MAX).read_to_end(&mut json)?,
        None => return Ok(None),
    };
    let index = parse_index(&json)?;
    let known: BTreeSet<&str> =
        index.iter().map(|entry| entry.file.as_str()).chain([TABLE, MISSING]).collect();
    let is_known = |name: &str| known.contains(name) || !crate::detection::containers::is_user_file(name);
    let is_complete = package.names().all(is_known);
    Ok(is_complete.then_some(index))
}

fn parse_index(json: &[u8]) -> Result<Vec<Entry>, Refusal> {
    serde_json::from_slice(json).map_err(|error| Refusal::damaged(KIND, error))
}

impl Reader<'_> {
    pub(super) fn room(&mut self, mut package: Package, index: Vec<Entry>) -> Result<(), Refusal> {
        // Otherwise a person has removed the files that it lacks.
        let is_incomplete = package.has(MISSING);
        for entry in index {
            match package.open(&entry.file)? {
                Some(mut text) => self.text_of_room(entry, &mut text)?,
                None if is_incomplete => self.missing_text(&entry)?,
                None => {}
            }
        }
        Ok(())
    }

    /// These texts were extracted already, so they pass unchanged, even if they look like markup.
    fn text_of_room(
        &mut self,
        Entry { name, fields, .. }: Entry,
        text: &mut dyn Read,
    ) -> Result<(), Refusal> {
        let mut text = BufReader::new(text);
        self.texts.begin(&name, Kind::Plain)?;
        while let piece @ [_, ..] = text.fill_buf()? {
            let bytes = piece.len();
            self.texts.text(piece)?;
            text.consume(bytes);
        }

        let mut notes = self.request.unused(false, String::new(), false);
        notes.extend(self.request.unused_encoding(&None.into()));
        Ok(self.texts.end(Metadata { encoding: None, notes, fields: fields.into_iter().collect() })?)
    }

    fn missing_text(&mut self, entry: &Entry) -> Result<(), Refusal> {
        Ok(self.texts.refused(
            &entry.name,
            Refusal::damaged("text", "it could not be read when the room was downloaded"),
        )?)
    }
}
