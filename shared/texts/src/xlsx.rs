//! Reader for Excel workbooks (.xlsx): one line per row, with a tab after each cell.
//!
//! Worksheets are streamed. Only the shared strings, the number formats and the current row are held in memory.
//!
//! # Why not calamine
//!
//! calamine would add .xls and .xlsb, but it has no memory limit, and a failed allocation aborts the whole node. Its
//! streaming cell readers do not help, because the memory is allocated on opening. With version 0.40, each of these
//! files exhausts 1 GiB, although none decompresses to more than 1 MB:
//!
//! | File | Size | Content |
//! |---|---|---|
//! | .xlsx | 6 KB | 30,000 styles that share a font with a 100 KB name |
//! | .xlsx, .xlsb | 7 KB, 2 KB | 30,000 sheets that share a 100 KB path |
//! | .xls | 608 KB | 40,000 cells that share a 32 KB string (`max_cells` does not count bytes) |
//! | .ods | 545 bytes | one cell, repeated over 90 columns and a million rows |
//!
//! Version 0.37 fails on all but the first, and earlier ones need older versions of zip and quick-xml. Guarding
//! against such files would take a parser of our own for each format. calamine also changes the text: it rounds the ID
//! 1234567890123456789 to 1234567890123456800, and joins the runs "rich " and "text" unless they have `xml:space`.

use crate::columns::{CellSink, Column};
use crate::package::Package;
use crate::refusal::Refusal;
use crate::unpack::Budget;
use crate::writer::TextWriter;
use crate::xml::{self, XmlEvent};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Read;

const WHAT: &str = "spreadsheet";

/// Reads every cell of every worksheet.
pub fn read(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let book = Workbook::open(package)?;
    for sheet in sheets(package) {
        let Some(source) = package.open(&sheet)? else { continue };
        book.read(source, |row| {
            for cell in row {
                out.push(cell)?;
                out.push("\t")?;
            }
            Ok(out.end_line()?)
        })?;
    }
    Ok(())
}

/// Reads one column from every worksheet that has it. Fails if none does.
pub fn read_column(package: &mut Package, name: &str, cells: &mut dyn CellSink) -> Result<(), Refusal> {
    let book = Workbook::open(package)?;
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

struct Workbook {
    shared: Vec<String>,
    formats: Formats,
    budget: Budget,
}

/// The cell being parsed.
#[derive(Default)]
struct Cell {
    /// The `t` attribute: `s` for a shared string index, `b` for a boolean, `n` or empty for a number.
    kind: String,
    format: usize,
    value: String,
}

impl Workbook {
    fn open(package: &mut Package) -> Result<Workbook, Refusal> {
        Ok(Workbook {
            shared: shared_strings(package)?,
            formats: Formats::read(package)?,
            budget: package.budget(),
        })
    }

    fn read(
        &self,
        source: impl Read,
        mut take: impl FnMut(&[String]) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        let (mut is_value, mut cell, mut open) = (false, Cell::default(), Vec::new());
        let (mut row, mut column): (Vec<String>, usize) = (Vec::new(), 0);
        xml::for_each(WHAT, source, |event| {
            match event {
                XmlEvent::Begin(element) => {
                    let name = element.name();
                    match name {
                        "c" => {
                            let own = |name| element.attribute(name).unwrap_or_default();
                            column = column_index(&own("r")).unwrap_or(row.len());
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
                        let text = self.display(&cell);
                        // Shared strings are a form of compression: any number of cells can refer to a long one.
                        self.budget.charge(text.len().saturating_sub(cell.value.len()))?;
                        // The file may omit empty cells.
                        row.resize(row.len().max(column + 1), String::new());
                        row[column] = text.into_owned();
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

    fn display<'a>(&'a self, cell: &'a Cell) -> Cow<'a, str> {
        let value = cell.value.as_str();
        match cell.kind.as_str() {
            "s" => {
                let text = value.trim().parse::<usize>().ok().and_then(|at| self.shared.get(at));
                Cow::Borrowed(text.map_or("", String::as_str))
            }
            "b" => Cow::Borrowed(if value.trim() == "0" { "FALSE" } else { "TRUE" }),
            "" | "n" => Cow::Owned(self.formats.display(value, cell.format)),
            "d" => Cow::Owned(value.replacen('T', " ", 1)),
            _ => unescaped(value),
        }
    }
}

/// Returns the zero-based column of a reference such as `AB12`. A worksheet has at most 16,384 columns.
fn column_index(cell: &str) -> Option<usize> {
    let letters = cell.bytes().take_while(u8::is_ascii_uppercase);
    let number = letters.take(3).fold(0, |number, letter| number * 26 + usize::from(letter - b'A') + 1);
    number.checked_sub(1).filter(|column| *column < 16_384)
}

/// Reads the shared string table, to which cells refer by index.
fn shared_strings(package: &mut Package) -> Result<Vec<String>, Refusal> {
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

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Format {
    #[default]
    Number,
    Date,
    /// Elapsed time, which may exceed 24 hours.
    Duration,
}

/// Number formats by cell style index. Dates are stored as serial day numbers, so only the format identifies them.
#[derive(Default)]
struct Formats {
    formats: Vec<Format>,
    /// Days to add to a serial date: 1462 in the 1904 date system, 0 in the 1900 system.
    epoch_offset: f64,
}

impl Formats {
    fn read(package: &mut Package) -> Result<Formats, Refusal> {
        let mut formats = Formats::default();
        if let Some(source) = package.open("xl/workbook.xml")? {
            xml::for_each(WHAT, source, |event| {
                if let XmlEvent::Begin(element) = event
                    && element.attribute("date1904").is_some_and(|is| matches!(&*is, "1" | "true"))
                {
                    formats.epoch_offset = 1462.0;
                }
                Ok(true)
            })?;
        }
        let Some(source) = package.open("xl/styles.xml")? else { return Ok(formats) };
        let mut own: BTreeMap<u32, Format> = BTreeMap::new();
        xml::for_each(WHAT, source, |event| {
            let XmlEvent::Begin(element) = event else { return Ok(true) };
            let number =
                || element.attribute("numFmtId").and_then(|number| number.parse().ok()).unwrap_or_default();
            match element.name() {
                "numFmt" => {
                    let code = element.attribute("formatCode").unwrap_or_default();
                    own.insert(number(), custom_format(&code.replace("&quot;", "\"")));
                }
                "xf" => formats.formats.push(own.get(&number()).copied().unwrap_or(builtin_format(number()))),
                // These contain formats too, but cells do not refer to them.
                "cellStyleXfs" | "dxfs" => return Ok(false),
                _ => {}
            }
            Ok(true)
        })?;
        Ok(formats)
    }

    /// Formats a numeric cell's value, given the cell's style index.
    fn display(&self, stored: &str, format: usize) -> String {
        let format = self.formats.get(format).copied().unwrap_or_default();
        match stored.trim().parse::<f64>() {
            Ok(days) if format != Format::Number && (0.0..DAYS_MAX).contains(&days) => {
                date_time(days, self.epoch_offset, format)
            }
            // Round to 15 significant digits as Excel does: 0.1 + 0.2 is stored as 0.30000000000000004.
            Ok(number) if stored.contains(['.', 'e', 'E']) => {
                let number = format!("{number:.14e}").parse().unwrap_or(number);
                let is_short = number == 0.0 || (1e-5..1e15).contains(&number.abs());
                if is_short { number.to_string() } else { format!("{number:E}") }
            }
            _ => stored.to_owned(),
        }
    }
}

/// The first serial date after the year 9999.
const DAYS_MAX: f64 = 2_958_466.0;

/// Classifies a built-in format. IDs 27 to 36 and 50 to 58 are East Asian dates.
fn builtin_format(number: u32) -> Format {
    match number {
        46 => Format::Duration,
        14..=22 | 27..=36 | 45 | 47 | 50..=58 => Format::Date,
        _ => Format::Number,
    }
}

/// Classifies a custom format code, such as `[$-407]d. mmm yyyy;@` or `0.00 "days"`.
fn custom_format(code: &str) -> Format {
    let mut letters = code.chars();
    while let Some(letter) = letters.next() {
        match letter.to_ascii_lowercase() {
            ';' => break,
            '"' => drop(letters.by_ref().find(|letter| *letter == '"')),
            '\\' | '_' | '*' => drop(letters.next()),
            '[' => {
                let inside: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                if inside.chars().all(|letter| matches!(letter, 'h' | 'H' | 'm' | 'M' | 's' | 'S')) {
                    return Format::Duration;
                }
            }
            'd' | 'm' | 'y' | 'h' | 's' => return Format::Date,
            _ => {}
        }
    }
    Format::Number
}

fn date_time(days: f64, epoch_offset: f64, format: Format) -> String {
    let seconds = (days * 86_400.0).round() as u64;
    let (mut day, mut hour) = (seconds / 86_400, seconds / 3600);
    let has_date = format == Format::Date && day > 0;
    if has_date {
        day += epoch_offset as u64;
        hour %= 24;
    }
    let time = match (seconds % 3600 / 60, seconds % 60) {
        (0, 0) if has_date && hour == 0 => return date(day),
        (minute, 0) => format!("{hour:02}:{minute:02}"),
        (minute, second) => format!("{hour:02}:{minute:02}:{second:02}"),
    };
    if has_date { format!("{} {time}", date(day)) } else { time }
}

/// Formats a serial date. Day 1 is 1900-01-01, and 1900 is a leap year: Excel keeps that bug from Lotus 1-2-3.
fn date(day: u64) -> String {
    let (mut year, mut day) = (1900, day.saturating_sub(1));
    let is_leap = |year: u64| {
        year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400) || year == 1900)
    };
    while day >= 365 + u64::from(is_leap(year)) {
        day -= 365 + u64::from(is_leap(year));
        year += 1;
    }
    let mut month = 1;
    for length in [31, 28 + u64::from(is_leap(year)), 31, 30, 31, 30, 31, 31, 30, 31, 30] {
        if day < length {
            break;
        }
        day -= length;
        month += 1;
    }
    format!("{year}-{month:02}-{:02}", day + 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Collected;
    use std::io::{Cursor, Write as _};

    fn text(parts: &[(&str, &str)], column: Option<&str>) -> Result<String, Refusal> {
        let mut writer = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in parts {
            writer.start_file(*name, zip::write::SimpleFileOptions::default()).unwrap();
            writer.write_all(content.as_bytes()).unwrap();
        }
        let file = writer.finish().unwrap().into_inner();
        let (mut texts, mut package) = (Collected::default(), Package::open_all(file, Budget::default())?);
        let mut out = TextWriter::new(&mut texts);
        match column {
            Some(column) => read_column(&mut package, column, &mut out)?,
            None => read(&mut package, &mut out)?,
        }
        out.flush()?;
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

    #[test]
    fn numbers_are_shown_as_their_cells_have_them() {
        let formats =
            Formats { formats: vec![Format::Number, Format::Date, Format::Duration], epoch_offset: 0.0 };
        for (stored, format, expected) in [
            ("12", 0, "12"),
            ("1.0", 0, "1"),
            ("0.30000000000000004", 0, "0.3"),
            ("1.5E+20", 0, "1.5E20"),
            ("59", 1, "1900-02-28"),
            ("61", 1, "1900-03-01"),
            ("44197", 1, "2021-01-01"),
            ("45351.5", 1, "2024-02-29 12:00"),
            ("2958465", 1, "9999-12-31"),
            ("0.42372685185185183", 1, "10:10:10"),
            ("1.5", 2, "36:00"),
            ("-1", 1, "-1"),
            ("#N/A", 1, "#N/A"),
        ] {
            assert_eq!(formats.display(stored, format), expected, "{stored}");
        }
        let formats = Formats { epoch_offset: 1462.0, ..formats };
        assert_eq!(formats.display("42735", 1), "2021-01-01");
    }

    #[test]
    fn a_format_is_a_date_by_its_letters() {
        for (code, expected) in [
            ("General", Format::Number),
            ("#,##0.00 \"days\"", Format::Number),
            ("[Red]0;[Blue]-0", Format::Number),
            ("[$-407]d\\. mmm yyyy;@", Format::Date),
            ("HH:MM", Format::Date),
            ("[h]:mm", Format::Duration),
        ] {
            assert_eq!(custom_format(code), expected, "{code}");
        }
    }
}
