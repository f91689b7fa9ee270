//! What is understood of a file, to be seen before anything is counted.

use crate::input::{Container, Kind, Metadata, Refusal, Remark, TextSink};
use crate::records::field_names::FieldNames;
use crate::records::field_type::{FieldType, TypeTally};
use crate::records::{Output, Record, SOURCE, TARGET, field_value};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io;

/// A column's score is the number of letters in its different values. No single cell should decide it.
const CHARACTERS_SEEN: usize = 2000;
/// Letters count this many times if they form several words, so that short answers beat long names.
const WORDS_WEIGHT: usize = 8;
/// And again if the column is called `text` or the like.
const NAME_WEIGHT: usize = 8;
const TABLES_MAX: usize = 50;
const COLUMNS_MAX: usize = 500;
const ANNOTATIONS_MAX: usize = 30;
const EXAMPLES: usize = 3;
/// The likeliest column is chosen by this many distinct values of each.
const VALUES_SEEN: usize = 300;

/// The type of a column follows from its first values, and from a sample of the others. The step is prime, so that it meets no period.
const VALUES_TYPED: usize = 10_000;
const SAMPLE_STEP: usize = 37;

/// A cell is shown with this many characters, and a text with twice as many.
const CELL_CHARACTERS: usize = 300;
/// The memory for all rows.
const ROWS_BYTES_MAX: usize = 64 << 20;
/// How many texts of an archive or a mailbox are described.
const TEXTS_MAX: usize = 20;

/// The structure and the first records of a file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Preview {
    /// The file itself, or the first 20 files of an archive or messages of a mailbox.
    pub texts: Vec<PreviewedText>,
    /// The number of further texts.
    pub more: usize,
    /// The first files of an archive that cannot be read, each with the reason.
    pub refused: Vec<String>,
}

impl Preview {
    /// The records of each table that are shown unless the user asks for more.
    pub const ROWS: usize = 5;
}

/// One text or table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct PreviewedText {
    /// The file's name, or `archive/entry`.
    pub name: String,
    /// Its format, such as "spreadsheet".
    pub kind: String,
    /// Its character encoding, unless the format has its own.
    pub encoding: Option<String>,
    /// Whether it consists of records, so that a column should be chosen. A document can have `tables` too.
    pub is_table: bool,
    /// The beginning of a document's text.
    pub start: String,
    /// All sheets of a workbook.
    pub sheets: Vec<Sheet>,
    /// Its tables, the one that most likely has the texts first.
    pub tables: Vec<Table>,
    /// In an annotated corpus, the columns that can be counted instead of its words.
    #[serde(default)]
    pub annotations: Vec<Annotation>,
    /// Warnings about omitted or doubtful parts.
    pub notes: Vec<String>,
}

/// An annotation of each word, such as its lemma or its part of speech.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = PreviewedAnnotation))]
pub struct Annotation {
    /// The name or number that selects it as a column.
    pub name: String,
    /// Its first values, separated by spaces.
    pub start: String,
}

/// Collects the annotations of one file.
#[derive(Default)]
pub(crate) struct Annotations(pub Vec<Annotation>);

impl Annotations {
    pub fn add(&mut self, name: &str, value: &str) {
        let (has_space, value) = (self.0.len() < ANNOTATIONS_MAX, || excerpt(value, CELL_CHARACTERS));
        match self.0.iter_mut().find(|known| known.name == name) {
            Some(known) if known.start.len() < CELL_CHARACTERS => known.start.extend([" ", &value()]),
            None if has_space => self.0.push(Annotation { name: name.to_owned(), start: value() }),
            _ => {}
        }
    }
}

/// A sheet of a workbook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = PreviewedSheet))]
pub struct Sheet {
    /// Its name.
    pub name: String,
    /// A column of a hidden sheet is read only if the sheet is chosen.
    pub is_hidden: bool,
}

/// The records of a sheet, a document's table, or a list in JSON or XML.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = PreviewedTable))]
pub struct Table {
    /// The name of its sheet, or its path. It may be empty.
    pub name: String,
    /// The first 500 columns.
    pub columns: Vec<Column>,
    /// The position in `columns`, from 0, of the one that most likely has the texts.
    pub text_column: Option<usize>,
    /// The number of records.
    pub records: usize,
    /// The first records, with one shortened cell for each column.
    pub rows: Vec<Vec<String>>,
}

/// A column of a table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = PreviewedColumn))]
pub struct Column {
    /// The name that selects it: its header, or its number if it has none or shares it.
    pub name: String,
    /// Another name, such as a survey's question. It may be empty.
    pub label: String,
    /// The name of its field, if that is not `name`. The second of two columns called `Rating` is the field `Rating (2)`.
    #[serde(default)]
    pub field: Option<String>,
    /// The number of records with a value in it.
    pub filled: usize,
    /// Its first distinct values.
    pub examples: Vec<String>,
    /// What most of its values are: `date`, `number`, `code`, `category` or `text`.
    #[cfg_attr(feature = "schema", schema(value_type = String))]
    #[serde(default, rename = "type")]
    pub field_type: FieldType,
    /// Whether its dates can be read in two ways, such as `03/04/2024`.
    #[serde(default)]
    pub is_ambiguous: bool,
}

impl Column {
    /// The name of its field, or its number if it has no header.
    pub fn field_name(&self) -> &str {
        self.field.as_ref().unwrap_or(&self.name)
    }
}

/// The beginning of a text, on one line.
pub(crate) fn excerpt(text: &str, characters: usize) -> String {
    let start = field_value(&text[..text.floor_char_boundary(characters * 8)]);
    match start.char_indices().nth(characters) {
        Some((end, _)) => format!("{}…", &start[..end]),
        None => start,
    }
}

/// The distinct values of a column so far, and how much prose they are.
#[derive(Default)]
struct Seen {
    header: String,
    values: BTreeSet<u64>,
    score: usize,
    types: TypeTally,
}

impl Seen {
    /// Returns whether the value is new. Answers differ from each other and have several words, unlike categories, ids and addresses.
    fn add(&mut self, value: &str) -> bool {
        if self.values.len() == VALUES_SEEN {
            return false;
        }

        let hash = value
            .bytes()
            .take(1000)
            .fold(0u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01B3));
        let is_new = self.values.insert(hash);
        if is_new && !value.starts_with("http") {
            let letters: usize =
                value.chars().take(CHARACTERS_SEEN).filter(|it| it.is_alphabetic()).map(char::len_utf8).sum();
            let has_words = value.contains(' ') || !value.is_ascii();
            let is_code = !has_words && value.contains(|letter: char| letter == '@' || letter.is_numeric());
            if !is_code && letters * 2 >= value.len().min(CHARACTERS_SEEN) {
                self.score += if has_words { letters * WORDS_WEIGHT } else { letters };
            }
        }
        is_new
    }
}

/// Collects the tables of one file.
pub(crate) struct Tables {
    rows_max: usize,
    rows_bytes: usize,
    tables: Vec<(Table, Vec<Seen>)>,
    /// The table of the next records, and for each of their cells its column.
    current: Option<(usize, Vec<usize>)>,
}

impl Tables {
    pub fn new(rows_max: usize) -> Tables {
        Tables { rows_max, rows_bytes: 0, tables: Vec::new(), current: None }
    }

    /// The table with the most prose comes first, but a hidden sheet last.
    pub fn finish(self, sheets: &[Sheet]) -> Vec<Table> {
        let mut scored = Vec::new();
        for (mut table, seen) in self.tables.into_iter().filter(|(table, _)| table.records > 0) {
            // A chat's messages can be shorter than its senders' names, an original than its translation, and an abstract than its
            // references.
            let has_target = seen.iter().any(|seen| seen.header == TARGET);
            let score = |seen: &Seen| match &*seen.header.to_lowercase() {
                "text" | "speech" | "message" | "ab" | "abstract" => seen.score * NAME_WEIGHT,
                SOURCE if has_target => seen.score * NAME_WEIGHT,
                _ => seen.score,
            };
            let best = (0..seen.len()).rev().max_by_key(|at| score(&seen[*at]));
            table.text_column = best.filter(|at| seen[*at].score > 0);
            table.rows.iter_mut().for_each(|row| row.resize(seen.len(), String::new()));
            for (column, seen) in table.columns.iter_mut().zip(&seen) {
                column.field_type = seen.types.field_type(&seen.header, seen.values.len());
                column.is_ambiguous =
                    column.field_type == FieldType::Date && seen.types.dates.spelling().rival().is_some();
            }
            let is_hidden = sheets.iter().any(|sheet| sheet.is_hidden && sheet.name == table.name);
            scored.push(((is_hidden, std::cmp::Reverse(best.map_or(0, |at| score(&seen[at])))), table));
        }
        scored.sort_by_key(|(order, _)| *order);
        scored.into_iter().map(|(_, table)| table).collect()
    }
}

impl Output for Tables {
    fn columns(&mut self, name: &str, names: &[String], labels: &[String]) {
        let names = &names[..names.len().min(COLUMNS_MAX)];
        // Records in JSON differ in their keys, but a document's tables are only the same if they begin alike.
        let is_same = |(table, seen): &(Table, Vec<Seen>)| {
            table.name == name && seen.iter().any(|seen| names.contains(&seen.header))
        };
        let at = self.tables.iter().position(is_same).unwrap_or(self.tables.len());
        if at == self.tables.len() && at < TABLES_MAX {
            self.tables.push((Table { name: name.to_owned(), ..Table::default() }, Vec::new()));
        }
        self.current = self.tables.get_mut(at).map(|(table, seen)| {
            let mut columns: Vec<usize> = Vec::new();
            let fields = std::cell::LazyCell::new(|| FieldNames::of(names).names);
            for (number, header) in names.iter().enumerate() {
                let known = (0..seen.len()).find(|at| seen[*at].header == *header && !columns.contains(at));
                columns.push(known.unwrap_or(seen.len()));
                if known.is_none() && seen.len() < COLUMNS_MAX {
                    let is_unique =
                        !header.is_empty() && names.iter().filter(|other| *other == header).count() == 1;
                    let label = labels.get(number).filter(|label| *label != header && !label.is_empty());
                    let label = label
                        .or((!is_unique).then_some(header))
                        .map_or(String::new(), |label| field_value(label));
                    let name = if is_unique { field_value(header) } else { (number + 1).to_string() };
                    let field =
                        Some(fields[number].clone()).filter(|field| !field.is_empty() && *field != name);
                    table.columns.push(Column { name, label, field, ..Column::default() });
                    seen.push(Seen { header: header.clone(), ..Seen::default() });
                }
            }
            (at, columns)
        });
    }

    fn record(&mut self, record: &Record<'_>) -> Result<(), Refusal> {
        let Some((at, columns)) = &self.current else { return Ok(()) };
        let (table, seen) = &mut self.tables[*at];
        let mut row = vec![String::new(); if table.records < self.rows_max { seen.len() } else { 0 }];
        for (at, cell) in columns.iter().zip(record.cells).filter(|(_, cell)| !cell.trim().is_empty()) {
            let Some(column) = table.columns.get_mut(*at) else { continue };
            column.filled += 1;
            if column.filled <= VALUES_TYPED || column.filled % SAMPLE_STEP == 0 {
                seen[*at].types.add(cell.trim(), 1);
            }
            if seen[*at].add(cell.trim()) && column.examples.len() < EXAMPLES {
                column.examples.push(excerpt(cell, CELL_CHARACTERS));
            }
            row.get_mut(*at).into_iter().for_each(|shown| *shown = excerpt(cell, CELL_CHARACTERS));
        }
        self.rows_bytes += row.iter().map(|cell| cell.len() + size_of::<String>()).sum::<usize>();
        crate::input::unpack::check_size(
            "table that is read at once",
            self.rows_bytes,
            ROWS_BYTES_MAX as u64,
        )?;
        table.rows.extend((!row.is_empty()).then_some(row));
        table.records += 1;
        Ok(())
    }
}

/// Makes a [`Preview`] of the texts that it receives. A reader leaves its tables in `found` before it ends a text.
pub(crate) struct Previewer<'a> {
    pub preview: Preview,
    pub found: &'a RefCell<PreviewedText>,
    pub start: Vec<u8>,
}

impl TextSink for Previewer<'_> {
    fn begin(&mut self, name: &str, kind: Kind, _: Container) -> io::Result<()> {
        let text = &mut *self.found.borrow_mut();
        (text.name, text.kind) = (name.to_owned(), kind.to_string());
        self.start.clear();
        Ok(())
    }

    fn text(&mut self, piece: &[u8]) -> io::Result<()> {
        self.start.extend(piece.iter().take((CELL_CHARACTERS * 16).saturating_sub(self.start.len())));
        Ok(())
    }

    fn remark(&mut self, remark: Remark) -> io::Result<()> {
        // A transcript is read twice, as a table and as a text.
        let notes = &mut self.found.borrow_mut().notes;
        notes.extend(Some(remark.to_string()).filter(|note| !notes.contains(note)));
        Ok(())
    }

    fn end(&mut self, Metadata { encoding, mut notes, .. }: Metadata) -> io::Result<()> {
        let mut text = self.found.take();
        text.start = excerpt(&String::from_utf8_lossy(&self.start), CELL_CHARACTERS * 2);
        text.encoding = encoding.map(|found| found.encoding.name().to_owned());
        notes.retain(|note| !(text.is_table && *note == crate::input::Remark::NoWords));
        text.notes.splice(..0, notes.iter().map(ToString::to_string));
        if self.preview.texts.len() < TEXTS_MAX {
            self.preview.texts.push(text);
        } else {
            self.preview.more += 1;
        }
        Ok(())
    }

    fn refused(&mut self, name: &str, why: Refusal) -> io::Result<()> {
        self.found.take();
        if self.preview.refused.len() < TEXTS_MAX {
            self.preview.refused.push(format!("{name}: {why}"));
        }
        Ok(())
    }
}
