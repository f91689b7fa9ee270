//! Reader for Excel 2007 and later (.xlsx). Worksheets are streamed; shared strings and number formats are loaded.

use super::numbers::{self, Formats};
use super::{SharedStrings, Table, WHAT, append};
use crate::input::Refusal;
use crate::readers::package::{Package, path};
use crate::readers::xml::{self, XmlEvent};
use crate::records::Merge;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

/// A sheet is searched for merged cells in pieces of this size.
const PIECE_BYTES: u64 = 64 << 10;
/// Longer than the tag of a merged range.
const TAG_BYTES_MAX: usize = 256;
/// Two in each row of a full sheet.
const MERGES_MAX: usize = 2 << 20;

pub fn read(package: &mut Package, table: &mut Table<'_, '_>) -> Result<(), Refusal> {
    let book = Workbook { formats: formats(package)?, shared: shared_strings(package)? };
    let mut parts: BTreeSet<String> = sheets(package).iter().map(|part| part.to_ascii_lowercase()).collect();
    let unlisted =
        sheets(package).into_iter().zip(1..).map(|(part, number)| (part, format!("Sheet{number}"), false));
    for (part, name, is_hidden) in listed(package)?.into_iter().chain(unlisted) {
        if !parts.remove(&part.to_ascii_lowercase()) || !table.begin_sheet(&name, is_hidden)? {
            continue;
        }
        if table.wants_merges()
            && let Some(source) = package.open(&part)?
        {
            merges(source)?.into_iter().try_for_each(|merge| table.merge(merge))?;
        }
        if let Some(source) = package.open(&part)? {
            book.read(source, table)?;
        }
    }
    Ok(())
}

/// The cells that are merged over several rows, in order. A sheet lists them after its rows, so it is first searched without parsing it.
fn merges(mut source: impl Read) -> Result<Vec<Merge>, Refusal> {
    let finder = memchr::memmem::Finder::new("mergeCell ");
    let mut merges = Vec::new();
    let mut buffer = Vec::new();
    loop {
        // The parser meets any error too, and reports it.
        let is_end = source.by_ref().take(PIECE_BYTES).read_to_end(&mut buffer).unwrap_or(0) == 0;
        let searched = if is_end { buffer.len() } else { buffer.len().saturating_sub(TAG_BYTES_MAX) };
        for at in finder.find_iter(&buffer).filter(|at| (1..=searched).contains(at)) {
            if matches!(buffer[at - 1], b'<' | b':') {
                merges.extend(merge_in(&buffer[at..buffer.len().min(at + TAG_BYTES_MAX)]));
            }
        }

        if merges.len() > MERGES_MAX {
            return Err(Refusal::TooLarge { what: "sheet", max: format!("{MERGES_MAX} merged cells") });
        }
        if is_end {
            merges.sort_unstable();
            return Ok(merges);
        }
        buffer.drain(..searched);
    }
}

/// Reads the range in `mergeCell ref="A2:A4"`, if it has several rows.
fn merge_in(tag: &[u8]) -> Option<Merge> {
    let range = tag.split(|byte| matches!(byte, b'"' | b'\'')).nth(1)?;
    let (first, last) = str::from_utf8(range).ok()?.split_once(':')?;
    let row_of =
        |cell: &str| cell.trim_start_matches(char::is_alphabetic).parse::<usize>().ok()?.checked_sub(1);

    let row = row_of(first)?;
    let below = row_of(last)?.checked_sub(row).filter(|below| *below > 0)?;
    Some(Merge { row, column: column_number(first)? - 1, rows: below + 1 })
}

/// The part and the name of each sheet in the workbook's order, and whether it is hidden.
fn listed(package: &mut Package) -> Result<Vec<(String, String, bool)>, Refusal> {
    let (mut targets, mut sheets) = (BTreeMap::new(), Vec::new());
    package.for_each_element(WHAT, "xl/_rels/workbook.xml.rels", |element| {
        let own = |name| element.attribute(name).unwrap_or_default();
        targets.insert(own("Id").into_owned(), path("xl", &own("Target")));
        true
    })?;
    package.for_each_element(WHAT, "xl/workbook.xml", |element| {
        let own = |name| element.attribute(name).unwrap_or_default();
        if let Some(part) =
            Some(element).filter(|it| it.name() == "sheet").and_then(|_| targets.remove(&*own("id")))
        {
            sheets.push((part, own("name").into_owned(), own("state").ends_with("idden")));
        }
        true
    })?;
    Ok(sheets)
}

/// Lists the worksheet parts in numerical order. Some programs write a single `sheet.xml`, or capitalise the name.
fn sheets(package: &Package) -> Vec<String> {
    let is_sheet = |name: &&str| {
        let name = name.to_ascii_lowercase();
        name.strip_prefix("xl/worksheets/").is_some_and(|name| name.ends_with(".xml") && !name.contains('/'))
    };
    let mut sheets: Vec<String> = package.names().filter(is_sheet).map(str::to_owned).collect();
    sheets.sort_by_cached_key(|name| (name.len(), name.to_ascii_lowercase()));
    sheets.dedup_by(|one, other| one.eq_ignore_ascii_case(other));
    sheets
}

struct Workbook {
    shared: SharedStrings,
    formats: Formats,
}

/// The cell being parsed.
#[derive(Default)]
struct Cell {
    /// The `t` attribute: `s` for a shared string index, `b` for a boolean, `n` or empty for a number.
    kind: String,
    format: usize,
    value: String,
}

#[derive(Clone, Copy, PartialEq)]
enum Tag {
    Row,
    /// A cell or a shared string.
    Item,
    Value,
    Other,
}

impl Tag {
    /// Returns `None` for formulas, phonetic guides and extensions, which are skipped.
    fn of(name: &str) -> Option<Tag> {
        match name {
            "f" | "rPh" | "extLst" => None,
            "row" => Some(Tag::Row),
            "c" | "si" => Some(Tag::Item),
            "v" | "t" => Some(Tag::Value),
            _ => Some(Tag::Other),
        }
    }
}

impl Workbook {
    fn read(&self, source: impl Read, table: &mut Table<'_, '_>) -> Result<(), Refusal> {
        let (mut cell, mut open) = (Cell::default(), Vec::new());
        // Both count from 1. The file may omit empty rows and cells, or the positions of consecutive ones.
        let (mut row, mut column) = (0usize, 0usize);
        xml::for_each(WHAT, source, |event| {
            match event {
                XmlEvent::Begin(element) => {
                    let Some(tag) = Tag::of(element.name()) else { return Ok(false) };
                    let own = |name| element.attribute(name).unwrap_or_default();
                    if tag == Tag::Row {
                        (row, column) = (own("r").parse().unwrap_or(row.saturating_add(1)), 0);
                        table.is_row_hidden = matches!(&*own("hidden"), "1" | "true");
                    } else if tag == Tag::Item {
                        column = column_number(&own("r")).unwrap_or(column.saturating_add(1));
                        let format = own("s").parse().unwrap_or_default();
                        cell = Cell { kind: own("t").into_owned(), format, value: String::new() };
                    }
                    open.push(tag);
                }
                XmlEvent::Text(text) if open.last() == Some(&Tag::Value) => append(&mut cell.value, text)?,
                XmlEvent::Text(_) => {}
                XmlEvent::End => match open.pop() {
                    Some(Tag::Item) => {
                        table.set(column.saturating_sub(1), &self.display(&std::mem::take(&mut cell)))?
                    }
                    Some(Tag::Row) => table.end_row(row.saturating_sub(1), 1)?,
                    _ => {}
                },
            }
            Ok(true)
        })
    }

    fn display<'a>(&'a self, cell: &'a Cell) -> Cow<'a, str> {
        let value = cell.value.as_str();
        match cell.kind.as_str() {
            _ if value.is_empty() => Cow::Borrowed(""),
            "s" => Cow::Borrowed(value.trim().parse().map_or("", |at| self.shared.get(at))),
            "b" => Cow::Borrowed(numbers::boolean(!matches!(value.trim(), "0" | "false"))),
            "" | "n" => Cow::Owned(self.formats.display(value, cell.format)),
            "d" => Cow::Owned(numbers::iso_date(value)),
            _ => unescaped(value),
        }
    }
}

/// Returns the column of a reference such as `AB12`, counting from 1.
fn column_number(cell: &str) -> Option<usize> {
    let letters = cell.bytes().take_while(u8::is_ascii_uppercase);
    let number = letters.take(3).fold(0, |number, letter| number * 26 + usize::from(letter - b'A') + 1);
    (number > 0).then_some(number)
}

fn shared_strings(package: &mut Package) -> Result<SharedStrings, Refusal> {
    let (mut strings, mut string, mut open) = (SharedStrings::default(), String::new(), Vec::new());
    let Some(source) = package.open("xl/sharedStrings.xml")? else { return Ok(strings) };
    xml::for_each(WHAT, source, |event| {
        match event {
            XmlEvent::Begin(element) => {
                return Ok(Tag::of(element.name()).map(|tag| open.push(tag)).is_some());
            }
            XmlEvent::Text(text) if open.last() == Some(&Tag::Value) => append(&mut string, text)?,
            XmlEvent::End if open.pop() == Some(Tag::Item) => {
                strings.push(&unescaped(&std::mem::take(&mut string)))?
            }
            _ => {}
        }
        Ok(true)
    })?;
    Ok(strings)
}

/// Decodes escapes such as `_x000D_`, used for characters that XML forbids and for ambiguous underscores.
fn unescaped(text: &str) -> Cow<'_, str> {
    let (mut plain, mut rest) = (String::new(), text);
    while let Some(at) = rest.find("_x") {
        let code = rest.get(at + 2..at + 6).filter(|_| rest.as_bytes().get(at + 6) == Some(&b'_'));
        let letter = code.and_then(|code| u32::from_str_radix(code, 16).ok()).and_then(char::from_u32);
        let (before, after) = rest.split_at(at + if letter.is_some() { 0 } else { 2 });
        plain.push_str(before);
        plain.extend(letter);
        rest = if letter.is_some() { &after[7..] } else { after };
    }
    if rest.len() == text.len() { Cow::Borrowed(text) } else { Cow::Owned(plain + rest) }
}

fn formats(package: &mut Package) -> Result<Formats, Refusal> {
    let mut formats = Formats::default();
    for part in ["xl/workbook.xml", "xl/styles.xml"] {
        package.for_each_element(WHAT, part, |element| {
            let own = |name| element.attribute(name).unwrap_or_default();
            let id = || own("numFmtId").parse().unwrap_or_default();
            match element.name() {
                "workbookPr" if matches!(&*own("date1904"), "1" | "true") => formats.use_1904_dates(),
                "numFmt" => formats.define(id(), &own("formatCode")),
                "xf" => formats.add_style(id()),
                // These contain formats too, but cells do not refer to them.
                "cellStyleXfs" | "dxfs" => return false,
                _ => {}
            }
            true
        })?;
    }
    Ok(formats)
}
