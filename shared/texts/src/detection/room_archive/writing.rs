//! Writes a room's archive as a stream, so that a download begins at once and needs little memory.

use super::{Entry, FIELDS, INDEX, MISSING, TRANSCRIPTS};
use crate::input::Labels;
use base::limits;
use std::collections::BTreeSet;
use std::io::{self, Write};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

/// File systems allow 255 bytes, and Windows 260 characters for a whole path.
const FILE_NAME_BYTES_MAX: usize = 120;

/// A larger file may need the sizes of ZIP64, which have to be announced before it is written.
const SMALL_FILE_BYTES_MAX: u64 = 1 << 31;

/// The texts and tables of an archive, by their positions in its index.
pub trait Contents {
    /// At least the size of its file.
    fn bytes(&self, at: usize) -> u64;

    /// The names of what cannot be read: the text itself, or some rows of the table.
    fn lost(&mut self, at: usize) -> Vec<String>;

    /// Writes the text, or the table's file without its lost rows.
    fn write(&mut self, at: usize, out: &mut dyn Write) -> io::Result<()>;
}

/// Gives each entry a file whose name differs from all others on every system.
pub fn name_files(index: &mut [Entry]) {
    let mut taken = BTreeSet::new();
    for (at, entry) in index.iter_mut().enumerate() {
        let (folder, ending) = if entry.table.is_some() { ("tables", ".csv") } else { ("texts", ".txt") };
        let author = entry.fields.get("author").filter(|author| !entry.name.contains(*author));
        let stem = entry.name.strip_suffix(ending).unwrap_or(&entry.name);

        let mut stem = portable(&author.map_or(stem.to_owned(), |author| format!("{author} - {stem}")));
        while !taken.insert((folder, stem.to_lowercase())) {
            stem = format!("{stem} ({})", at + 1);
        }
        entry.file = format!("{folder}/{stem}{ending}");
    }
}

fn portable(name: &str) -> String {
    let name = name[..name.floor_char_boundary(FILE_NAME_BYTES_MAX)].trim_matches(['.', ' ']);
    let name = name.replace(|letter: char| letter.is_control() || r#"/\:*?"<>|"#.contains(letter), "_");
    let stem = name.split('.').next().unwrap_or_default().trim_end_matches(char::is_numeric).to_lowercase();
    let is_device = ["con", "prn", "aux", "nul", "com", "lpt"].contains(&stem.as_str());
    if is_device || name.is_empty() { format!("_{name}") } else { name }
}

/// Writes the archive. `fields` has the fields of its entries as CSV. What is lost is left out, and named in the archive.
pub fn write(index: &[Entry], fields: &[u8], contents: &mut dyn Contents, out: impl Write) -> io::Result<()> {
    let json = serde_json::to_vec(index)?;
    // The fastest level never reaches the ratio at which a reader takes a large archive for a bomb.
    let bytes = (0..index.len()).map(|at| contents.bytes(at)).sum::<u64>() + json.len() as u64;
    let options =
        SimpleFileOptions::default().compression_level((bytes > limits::UNPACKED_BYTES_MIN).then_some(1));
    let mut archive = ZipWriter::new_stream(out);
    for (name, content) in [(INDEX, &json[..]), (FIELDS, fields)] {
        archive.start_file(name, options)?;
        archive.write_all(content)?;
    }

    let mut missing = Vec::new();
    for (at, entry) in index.iter().enumerate() {
        // A file cannot be taken back once it has begun.
        let lost = contents.lost(at);
        missing.extend(lost.iter().map(|name| name.replace(char::is_control, " ")));
        if lost.len() >= entry.table.as_ref().map_or(1, |table| table.rows.max(1)) {
            continue;
        }

        let options = options.large_file(contents.bytes(at) >= SMALL_FILE_BYTES_MAX);
        archive.start_file(&entry.file, options)?;
        let Some(labels) = &entry.labels else {
            contents.write(at, &mut archive)?;
            continue;
        };

        let mut text = Vec::new();
        contents.write(at, &mut text)?;
        archive.write_all(&text)?;
        archive.start_file(entry.file.replacen("texts/", TRANSCRIPTS, 1), options)?;
        archive.write_all(&Labels::of_lines(labels).insert_into(&text))?;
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
