//! Reader for Excel 5 to 2003 (.xls), as specified in MS-XLS.
//!
//! The workbook is a sequence of records (BIFF): first the shared strings and number formats, then each sheet's cells.

use super::numbers::{self, Formats};
use super::{SharedStrings, Table, WHAT};
use crate::input::Refusal;
use crate::readers::doc::{u16_at, u32_at};
use crate::readers::rtf::code_page;
use crate::records::Merge;
use encoding_rs::{Encoding, UTF_16LE, WINDOWS_1252};
use std::borrow::Cow;
use std::collections::BTreeSet;

const FORMULA: u16 = 0x0006;
const EOF: u16 = 0x000A;
const DATE_1904: u16 = 0x0022;
const FILE_PASS: u16 = 0x002F;
const CONTINUE: u16 = 0x003C;
const CODE_PAGE: u16 = 0x0042;
const BOUND_SHEET: u16 = 0x0085;
const MUL_RK: u16 = 0x00BD;
const RICH_LABEL: u16 = 0x00D6;
const XF: u16 = 0x00E0;
const MERGE_CELLS: u16 = 0x00E5;
const SST: u16 = 0x00FC;
const LABEL_SST: u16 = 0x00FD;
const NUMBER: u16 = 0x0203;
const LABEL: u16 = 0x0204;
const BOOL_ERR: u16 = 0x0205;
const STRING: u16 = 0x0207;
const ROW: u16 = 0x0208;
const RK: u16 = 0x027E;
const FORMAT: u16 = 0x041E;
const BOF: u16 = 0x0809;

/// Reads the `Workbook` or `Book` stream of a compound file.
pub fn read(stream: &[u8], table: &mut Table<'_, '_>) -> Result<(), Refusal> {
    let mut book = Workbook::open(stream)?;
    if book.sheets.is_empty() {
        return Err(Refusal::Unread {
            what: "a workbook with only charts or macros",
            hint: "copy its text to a worksheet",
        });
    }
    // A sheet ends before the next one starts, so no record is read twice.
    book.sheets.push((stream.len(), String::new(), false));
    book.sheets.sort_unstable();
    for ((start, name, is_hidden), (end, ..)) in book.sheets.iter().zip(&book.sheets[1..]) {
        let sheet = stream.get(*start..*end).ok_or_else(truncated)?;
        if !table.begin_sheet(name, *is_hidden)? {
            continue;
        }
        let mut hidden_rows = BTreeSet::new();
        let mut merges = Vec::new();
        let cells = cells(sheet, &mut hidden_rows, &mut merges).ok_or_else(truncated)?;
        merges.sort_unstable();
        merges.into_iter().try_for_each(|merge| table.merge(merge))?;

        for row in cells.chunk_by(|one, other| one.0 == other.0) {
            table.is_row_hidden = hidden_rows.contains(&row[0].0);
            for record in row.iter().filter_map(|(_, offset)| Record::first(&sheet[*offset as usize..])) {
                book.set_cells(record, table)?;
            }
            table.end_row(row[0].0.into(), 1)?;
        }
    }
    Ok(())
}

fn truncated() -> Refusal {
    Refusal::damaged(WHAT, "a part of it is truncated")
}

/// Returns the row and the offset of each cell record, sorted, since some programs write column by column.
fn cells(sheet: &[u8], hidden_rows: &mut BTreeSet<u16>, merges: &mut Vec<Merge>) -> Option<Vec<(u16, u32)>> {
    // Embedded charts have their own `BOF` and `EOF`, with copies of their data between them.
    let (mut cells, mut charts) = (Vec::new(), 0);
    let mut rest = Record::first(sheet).filter(|record| record.kind == BOF)?.rest;
    loop {
        let record = Record::first(rest)?;
        match record.kind {
            BOF => charts += 1,
            EOF if charts == 0 => break,
            EOF => charts -= 1,
            ROW if record.data.get(12).is_some_and(|flags| flags & 0x20 != 0) => {
                _ = hidden_rows.insert(u16_at(record.data, 0)?)
            }
            // Their number precedes the ranges, each of which has its first and last row, and its first and last column.
            MERGE_CELLS if charts == 0 => {
                for range in record.data.get(2..)?.as_chunks::<8>().0 {
                    let number = |at| u16_at(range, at).map(usize::from);
                    let row = number(0)?;
                    merges.push(Merge {
                        row,
                        column: number(4)?,
                        rows: (number(2)? + 1).saturating_sub(row),
                    });
                }
            }
            FORMULA | MUL_RK | RICH_LABEL | LABEL_SST | NUMBER | LABEL | BOOL_ERR | RK if charts == 0 => {
                cells.push((u16_at(record.data, 0)?, (sheet.len() - rest.len()) as u32));
            }
            _ => {}
        }
        rest = record.rest;
    }
    cells.sort_unstable();
    Some(cells)
}

#[derive(Default)]
struct Workbook {
    /// The code page of Excel 5 and 95. Later versions use Unicode.
    encoding: Option<&'static Encoding>,
    shared: SharedStrings,
    formats: Formats,
    /// The offset and the name of each worksheet, and whether it is hidden.
    sheets: Vec<(usize, String, bool)>,
}

impl Workbook {
    fn open(stream: &[u8]) -> Result<Workbook, Refusal> {
        let mut record = Record::first(stream).ok_or_else(truncated)?;
        if record.kind != BOF {
            return Err(Refusal::Unread {
                what: "a spreadsheet from Excel 4 or older",
                hint: "save it as .xlsx",
            });
        }
        let encoding = (record.u16() != Some(0x0600)).then_some(WINDOWS_1252);
        let mut book = Workbook { encoding, ..Workbook::default() };
        loop {
            record = Record::first(record.rest).ok_or_else(truncated)?;
            match record.kind {
                EOF => return Ok(book),
                FILE_PASS => return Err(Refusal::Locked),
                SST => {
                    // Some programs store wrong counts, so read as many strings as there are.
                    record.skip(8);
                    while let Some(string) = record.unicode_string() {
                        book.shared.push(&string)?;
                    }
                }
                _ => book.apply_setting(record).ok_or_else(truncated)?,
            }
        }
    }

    fn apply_setting(&mut self, mut record: Record<'_>) -> Option<()> {
        match record.kind {
            CODE_PAGE if self.encoding.is_some() => {
                self.encoding = code_page(record.u16()?.into()).or(self.encoding)
            }
            DATE_1904 if u16_at(record.data, 0)? == 1 => self.formats.use_1904_dates(),
            // The other types of sheet hold charts and macros.
            BOUND_SHEET if *record.data.get(5)? == 0 => {
                let name = match (self.encoding, record.data.get(7..).unwrap_or_default()) {
                    (Some(encoding), name) => encoding.decode_without_bom_handling(name).0.into_owned(),
                    (None, [1, name @ ..]) => UTF_16LE.decode_without_bom_handling(name).0.into_owned(),
                    (None, name) => name.iter().skip(1).map(|byte| char::from(*byte)).collect(),
                };
                self.sheets.push((u32_at(record.data, 0)? as usize, name, record.data[4] & 3 != 0));
            }
            XF => self.formats.add_style(u16_at(record.data, 2)?.into()),
            FORMAT => {
                let id = record.u16()?;
                let code = match self.encoding {
                    Some(encoding) => encoding.decode_without_bom_handling(record.data.get(1..)?).0,
                    None => record.unicode_string().unwrap_or_default().into(),
                };
                self.formats.define(id.into(), &code);
            }
            _ => {}
        }
        Some(())
    }

    fn set_cells(&self, mut record: Record<'_>, table: &mut Table<'_, '_>) -> Result<(), Refusal> {
        let first = usize::from(record.skip(2).and_then(|()| record.u16()).ok_or_else(truncated)?);
        let count = if record.kind == MUL_RK { record.data.len() / 6 } else { 1 };
        (first..first + count)
            .try_for_each(|column| table.set(column, &self.value(&mut record).ok_or_else(truncated)?))
    }

    /// Reads a cell's style and value.
    fn value(&self, record: &mut Record<'_>) -> Option<Cow<'_, str>> {
        let style = record.u16()?.into();
        let number = |number: f64| self.formats.display(&format!("{number:e}"), style).into();
        Some(match record.kind {
            LABEL_SST => self.shared.get(u32::from_le_bytes(record.bytes()?) as usize).into(),
            LABEL | RICH_LABEL => self.string(*record)?.into(),
            RK | MUL_RK => number(rk_number(i32::from_le_bytes(record.bytes()?))),
            BOOL_ERR => record.bytes().map(|[value, is_error]| constant(value, is_error != 0))?.into(),
            // A formula's result is a number unless it ends in 0xFFFF.
            _ => match record.bytes::<8>()? {
                [0, .., 0xFF, 0xFF] => {
                    // The definition of a shared or array formula may come first.
                    let following = std::iter::successors(Record::first(record.rest), |record| {
                        Record::first(record.rest)
                    });
                    let result = following
                        .take(2)
                        .take_while(|record| record.kind != FORMULA)
                        .find(|record| record.kind == STRING);
                    result.and_then(|result| self.string(result)).unwrap_or_default().into()
                }
                [kind @ (1 | 2), _, value, .., 0xFF, 0xFF] => constant(value, kind == 2).into(),
                [.., 0xFF, 0xFF] => "".into(),
                bytes => number(f64::from_le_bytes(bytes)),
            },
        })
    }

    fn string(&self, mut record: Record<'_>) -> Option<String> {
        let Some(encoding) = self.encoding else { return record.unicode_string() };
        let bytes: Vec<u8> = (0..record.u16()?).map(|_| record.byte()).collect::<Option<_>>()?;
        Some(encoding.decode_without_bom_handling(&bytes).0.into_owned())
    }
}

/// Decodes a packed number: an integer or the upper 30 bits of a float, possibly in hundredths.
fn rk_number(bits: i32) -> f64 {
    let number =
        if bits & 2 != 0 { f64::from(bits >> 2) } else { f64::from_bits(((bits & !3) as u64) << 32) };
    if bits & 1 != 0 { number / 100.0 } else { number }
}

fn constant(value: u8, is_error: bool) -> &'static str {
    match value {
        _ if !is_error => numbers::boolean(value != 0),
        0x00 => "#NULL!",
        0x07 => "#DIV/0!",
        0x0F => "#VALUE!",
        0x17 => "#REF!",
        0x1D => "#NAME?",
        0x24 => "#NUM!",
        _ => "#N/A",
    }
}

/// A cursor over a record and the `CONTINUE` records that extend it.
#[derive(Clone, Copy)]
struct Record<'a> {
    kind: u16,
    /// The unread data.
    data: &'a [u8],
    /// The following records.
    rest: &'a [u8],
}

impl Record<'_> {
    fn first(stream: &[u8]) -> Option<Record<'_>> {
        let (data, rest) = stream.get(4..)?.split_at_checked(u16_at(stream, 2)?.into())?;
        Some(Record { kind: u16_at(stream, 0)?, data, rest })
    }

    fn byte(&mut self) -> Option<u8> {
        while self.data.is_empty() {
            let next = Record::first(self.rest).filter(|next| next.kind == CONTINUE)?;
            (self.data, self.rest) = (next.data, next.rest);
        }
        self.data.split_off_first().copied()
    }

    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let mut bytes = [0; N];
        for byte in &mut bytes {
            *byte = self.byte()?;
        }
        Some(bytes)
    }

    fn u16(&mut self) -> Option<u16> {
        self.bytes().map(u16::from_le_bytes)
    }

    fn skip(&mut self, bytes: u64) -> Option<()> {
        (0..bytes).try_for_each(|_| self.byte().map(drop))
    }

    /// Reads a string in Latin-1 or UTF-16, and skips its formatting runs and phonetic guide.
    fn unicode_string(&mut self) -> Option<String> {
        let (length, mut flags) = (self.u16()?, self.byte().unwrap_or_default());
        let runs = if flags & 8 != 0 { self.u16()? } else { 0 };
        let guide_bytes = if flags & 4 != 0 { u32::from_le_bytes(self.bytes()?) } else { 0 };
        let mut units = Vec::new();
        for _ in 0..length {
            // Each continuation states the width of its characters again.
            while self.data.is_empty() {
                flags = self.byte()?;
            }
            units.push(if flags & 1 != 0 { self.u16()? } else { self.byte()?.into() });
        }
        self.skip(4 * u64::from(runs) + u64::from(guide_bytes));
        Some(String::from_utf16_lossy(&units))
    }
}
