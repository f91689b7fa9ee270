//! Reader for Excel workbooks (.xlsx): one line per row, with a tab after each cell.
//!
//! Worksheets are streamed. Only the shared strings, the number formats and the current row are held in memory.

mod formats;

use crate::columns::{Cells, Column};
use crate::package::Package;
use crate::prose::Prose;
use crate::refusal::Refusal;
use crate::xml::{self, XmlEvent};
use formats::Formats;
use std::borrow::Cow;
use std::io::Read;

const WHAT: &str = "spreadsheet";

/// Reads every cell of every worksheet.
pub fn read(package: &mut Package, prose: &mut Prose<'_>) -> Result<(), Refusal> {
    let book = Book::open(package)?;
    for sheet in sheets(package) {
        let Some(source) = package.open(&sheet)? else { continue };
        book.read(source, |row| {
            for cell in row {
                prose.push(cell)?;
                prose.push("\t")?;
            }
            Ok(prose.end_line()?)
        })?;
    }
    Ok(())
}

/// Reads one column from every worksheet that has it. Fails if none does.
pub fn read_column(package: &mut Package, name: &str, cells: &mut dyn Cells) -> Result<(), Refusal> {
    let book = Book::open(package)?;
    let (mut is_found, mut missing) = (false, None);
    for sheet in sheets(package) {
        let Some(source) = package.open(&sheet)? else { continue };
        let mut column = Column::new(name);
        match book.read(source, |row| column.take(row, cells)).and_then(|()| column.end()) {
            Err(refusal @ Refusal::NoColumn { .. }) => missing = missing.or(Some(refusal)),
            read => {
                read?;
                is_found = true;
            }
        }
    }
    missing.filter(|_| !is_found).map_or(Ok(()), Err)
}

/// Lists the worksheet parts in numerical order. Some programs write a single `sheet.xml`, or capitalise the name.
fn sheets(package: &Package) -> Vec<String> {
    let is_sheet = |name: &&str| {
        let name = name.to_ascii_lowercase();
        name.strip_prefix("xl/worksheets/").is_some_and(|name| name.ends_with(".xml") && !name.contains('/'))
    };
    let mut sheets: Vec<String> = package.names().filter(is_sheet).map(str::to_owned).collect();
    sheets.sort_unstable_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
    sheets
}

struct Book {
    shared: Vec<String>,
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

impl Book {
    fn open(package: &mut Package) -> Result<Book, Refusal> {
        Ok(Book { shared: shared_texts(package)?, formats: Formats::read(package)? })
    }

    fn read(
        &self,
        source: impl Read,
        mut take: impl FnMut(&[String]) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let (mut is_value, mut cell, mut open) = (false, Cell::default(), Vec::new());
        let (mut row, mut place): (Vec<String>, usize) = (Vec::new(), 0);
        xml::for_each(WHAT, source, |event| {
            match event {
                XmlEvent::Begin(element) => {
                    let name = element.name();
                    match name {
                        "c" => {
                            let own = |name| element.attribute(name).unwrap_or_default();
                            place = place_of(&own("r")).unwrap_or(row.len());
                            let format = own("s").parse().unwrap_or_default();
                            cell = Cell { kind: own("t").into_owned(), format, value: String::new() };
                        }
                        "v" | "t" => is_value = true,
                        // Formulas and phonetic guides.
                        "f" | "rPh" => return Ok(false),
                        _ => {}
                    }
                    open.push(name.to_owned());
                }
                XmlEvent::Text(text) if is_value => cell.value.push_str(text),
                XmlEvent::Text(_) => {}
                XmlEvent::End => match open.pop().as_deref() {
                    Some("v" | "t") => is_value = false,
                    Some("c") => {
                        let text = self.shown(&cell);
                        // The file may omit empty cells.
                        row.resize(row.len().max(place + 1), String::new());
                        row[place] = text.into_owned();
                    }
                    Some("row") => {
                        take(&row)?;
                        row.clear();
                    }
                    _ => {}
                },
            }
            Ok(true)
        })
    }

    fn shown<'a>(&'a self, cell: &'a Cell) -> Cow<'a, str> {
        let value = cell.value.as_str();
        match cell.kind.as_str() {
            "s" => {
                let text = value.trim().parse::<usize>().ok().and_then(|at| self.shared.get(at));
                Cow::Borrowed(text.map_or("", String::as_str))
            }
            "b" => Cow::Borrowed(if value.trim() == "0" { "FALSE" } else { "TRUE" }),
            "" | "n" => Cow::Owned(self.formats.shown(value, cell.format)),
            "d" => Cow::Owned(value.replacen('T', " ", 1)),
            _ => unescaped(value),
        }
    }
}

/// Returns the zero-based column of a reference such as `AB12`. A worksheet has at most 16,384 columns.
fn place_of(cell: &str) -> Option<usize> {
    let letters = cell.bytes().take_while(u8::is_ascii_uppercase);
    let number = letters.take(3).fold(0, |number, letter| number * 26 + usize::from(letter - b'A') + 1);
    number.checked_sub(1).filter(|place| *place < 16_384)
}

/// Reads the shared string table, to which cells refer by index.
fn shared_texts(package: &mut Package) -> Result<Vec<String>, Refusal> {
    let (mut texts, mut open, mut is_text) = (Vec::<String>::new(), Vec::new(), false);
    let name = package.names().find(|name| name.eq_ignore_ascii_case("xl/sharedStrings.xml"));
    let Some(name) = name.map(str::to_owned) else { return Ok(texts) };
    let Some(source) = package.open(&name)? else { return Ok(texts) };
    xml::for_each(WHAT, source, |event| {
        match event {
            XmlEvent::Begin(element) => {
                match element.name() {
                    "si" => texts.push(String::new()),
                    "t" => is_text = true,
                    "rPh" => return Ok(false),
                    _ => {}
                }
                open.push(element.name() == "t");
            }
            XmlEvent::End => is_text &= !open.pop().unwrap_or_default(),
            XmlEvent::Text(text) if is_text => {
                if let Some(last) = texts.last_mut() {
                    last.push_str(text);
                }
            }
            XmlEvent::Text(_) => {}
        }
        Ok(true)
    })?;
    for text in &mut texts {
        if let Cow::Owned(plain) = unescaped(text) {
            *text = plain;
        }
    }
    Ok(texts)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Collected;
    use crate::unpack::Budget;
    use std::io::{Cursor, Write as _};

    fn text(parts: &[(&str, &str)], column: Option<&str>) -> Result<String, Refusal> {
        let mut writer = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in parts {
            writer.start_file(*name, zip::write::SimpleFileOptions::default()).unwrap();
            writer.write_all(content.as_bytes()).unwrap();
        }
        let file = writer.finish().unwrap().into_inner();
        let (mut texts, mut package) = (Collected::default(), Package::open_all(file, Budget::default())?);
        let mut prose = Prose::new(&mut texts);
        match column {
            Some(column) => read_column(&mut package, column, &mut prose)?,
            None => read(&mut package, &mut prose)?,
        }
        prose.flush()?;
        Ok(texts.all())
    }

    #[test]
    fn cells_are_read_as_they_are_shown() {
        let parts = [
            (
                "xl/styles.xml",
                "<a><numFmts><numFmt numFmtId='164' formatCode='d/m/yy'/></numFmts><cellXfs><xf numFmtId='0'/><xf numFmtId='164'/></cellXfs></a>",
            ),
            ("xl/SharedStrings.xml", "<sst><si><t>two_x000D_lines_x005F_x_</t></si></sst>"),
            (
                "xl/worksheets/Sheet.xml",
                "<a><row><c t='s'><v>0</v></c><c s='1'><v>44197</v></c><c><v>0.10000000000000001</v></c><c t='b'><v>1</v></c></row></a>",
            ),
        ];
        assert_eq!(text(&parts, None).unwrap(), "two\rlines_x_\t2021-01-01\t0.1\tTRUE\t\n");
    }

    #[test]
    fn a_column_is_looked_for_on_each_sheet() {
        let sheet = |cells: &str| {
            let cells = cells.split(' ').map(|cell| format!("<row><c t='str'><v>{cell}</v></c></row>"));
            format!("<a>{}</a>", cells.collect::<String>())
        };
        let sheets = [sheet("title about"), sheet("answer yes"), sheet("answer no")];
        let parts = [
            ("xl/worksheets/sheet1.xml", &*sheets[0]),
            ("xl/worksheets/sheet2.xml", &sheets[1]),
            ("xl/worksheets/sheet3.xml", &sheets[2]),
        ];
        assert_eq!(text(&parts, Some("answer")).unwrap(), "yes\nno\n");
        assert!(text(&parts, Some("name")).unwrap_err().to_string().contains("title"));
    }
}
