//! Tests on workbooks built in memory.

use crate::records::tests::{check, fields};
use crate::testing::{Collected, collect, compound_of, zip_of};
use crate::{Options, Refusal, Remark, TextColumn};
use base::limits;

fn read(file: &[u8], column: Option<&str>, by_row: bool) -> Result<Collected, Refusal> {
    let column = column.map(|name| TextColumn { name: name.to_owned(), by_row });
    collect("book", file, Options { column, encoding: None })
}

fn xlsx(parts: &[(&str, &str)]) -> Vec<u8> {
    zip_of(&[parts, &[("xl/workbook.xml", "<x/>")]].concat())
}

/// The text of an .xlsx file, without record boundaries.
fn text(parts: &[(&str, &str)], column: Option<&str>) -> Result<String, Refusal> {
    Ok(read(&xlsx(parts), column, false)?.all().replace('\x0B', ""))
}

fn ods(rows: &str) -> Vec<u8> {
    zip_of(&[
        ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
        ("content.xml", &format!("<table>{rows}</table>")),
    ])
}

fn xls(version: u8, settings: &[(u16, &[u8])], cells: &[(u16, &[u8])]) -> Vec<u8> {
    let substream = |records: &[(u16, &[u8])]| -> Vec<u8> {
        let record = |(kind, data): &(u16, &[u8])| {
            [&kind.to_le_bytes(), &(data.len() as u16).to_le_bytes(), *data].concat()
        };
        [(0x809, &[0, version][..])]
            .iter()
            .chain(records)
            .chain(&[(0x0A, &[][..])])
            .flat_map(record)
            .collect()
    };
    let offset = (substream(settings).len() as u64 + 12).to_le_bytes();
    compound_of("Workbook", &[substream(&[settings, &[(0x85, &offset)]].concat()), substream(cells)].concat())
}

#[test]
fn all_formats_give_the_same_texts() {
    let sheet = "<a><row><c t='str'><v>text</v></c><c r='C1' t='str'><v>day</v></c></row>
        <row r='3'><c t='str'><v>a_x000B_ж</v></c><c><v>1.5</v></c><c t='d'><v>2021-01-01</v></c><c/></row></a>";
    let rows = "<table-row><table-cell><p>text</p></table-cell><covered-table-cell/><table-cell><p>day</p></table-cell>
        </table-row><table-row/><table-row><table-cell><annotation><p>no</p></annotation><p>a</p><p>ж</p></table-cell>
        <table-cell value-type='float' value='1.5'><p>1,50</p></table-cell>
        <table-cell value-type='date' date-value='2021-01-01T00:00:00'/></table-row>
        <table-row number-rows-repeated='1048573'><table-cell number-columns-repeated='16384'/></table-row>";
    // A date style, and a shared string that continues in UTF-16.
    let settings =
        [(0xE0, &b"\0\0\x0E\0"[..]), (0xFC, b"\0\0\0\0\0\0\0\0\x03\0\0a\n"), (0x3C, b"\x01\x36\x04")];
    let cells = [
        (0x204, &b"\0\0\0\0\0\0\x04\0\0text"[..]),
        (0xFD, b"\x02\0\0\0\0\0\0\0\0\0"),
        (0x06, b"\0\0\x02\0\0\0\0\0\0\0\0\0\xFF\xFF"),
        (0x207, b"\x03\0\0day"),
        (0xBD, b"\x02\0\x01\0\x01\0\0\0\xF8\x3F\0\0\x96\xB2\x02\0\x02\0"),
    ];
    for file in [xlsx(&[("xl/worksheets/sheet1.xml", sheet)]), ods(rows), xls(6, &settings, &cells)] {
        let whole = read(&file, None, false).unwrap();
        assert_eq!(whole.all(), "text\x0B\t\tday\x0B\t\na\nж\x0B\t1.5\x0B\t2021-01-01\x0B\t\n");
        assert_eq!(whole.notes, [Remark::Table, Remark::Columns { names: "text, day".to_owned() }]);
        assert_eq!(crate::rows(&whole.all()).unwrap()[0], ["text", "", "day", ""]);
        assert_eq!(read(&file, Some("day"), false).unwrap().all().trim(), "2021-01-01");
        let rows = read(&file, Some("text"), true).unwrap();
        assert_eq!((&*rows.texts[0].0, &*rows.all()), ("book, row 3", "a\nж"));
        assert_eq!(rows.fields, [[("day".to_owned(), "2021-01-01".to_owned())]]);
        assert!(matches!(read(&file, Some("other"), false), Err(Refusal::NoColumn { .. })));
    }
}

#[test]
fn old_workbooks_may_have_a_code_page_or_a_password() {
    let file = xls(5, &[(0x42, &1251u16.to_le_bytes())], &[(0x204, b"\0\0\0\0\0\0\x02\0\xE4\xE0")]);
    assert_eq!(read(&file, None, false).unwrap().all().trim(), "да");
    assert!(matches!(read(&xls(6, &[(0x2F, b"")], &[]), None, false), Err(Refusal::Locked)));
}

#[test]
fn repeated_cells_are_expanded_within_limits() {
    let repeated = |rows: usize, columns: usize, text: &str| {
        let cell = format!("<table-cell number-columns-repeated='{columns}'><p>{text}</p></table-cell>");
        let file = ods(&format!("<table-row number-rows-repeated='{rows}'>{cell}</table-row>"));
        read(&file, None, false).map_or_else(|error| error.to_string(), |texts| texts.all())
    };
    assert_eq!(repeated(2, 2, "a"), "a\x0B\ta\x0B\t\n".repeat(2));
    assert!(repeated(1, limits::SHEET_COLUMNS_MAX + 1, "a").contains("16384 columns"));
    assert!(repeated(1, limits::SHEET_COLUMNS_MAX, &"a".repeat(4097)).contains("one row"));
    assert!(repeated(usize::MAX, 90, &"a".repeat(1000)).contains("times its size"));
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

/// A sheet of texts. Bars separate the cells.
fn sheet_of(rows: &[&str], merged: &[&str]) -> Vec<u8> {
    let row = |row: &&str| {
        let cells: String = row.split('|').map(|cell| format!("<c t='str'><v>{cell}</v></c>")).collect();
        format!("<row>{cells}</row>")
    };
    let rows: String = rows.iter().map(row).collect();
    let merged: String = merged.iter().map(|range| format!("<mergeCell ref='{range}'/>")).collect();
    xlsx(&[("xl/worksheets/sheet1.xml", &format!("<a>{rows}<mergeCells>{merged}</mergeCells></a>"))])
}

#[test]
fn a_merged_label_belongs_to_each_row_but_a_merged_text_counts_once() {
    let workbook = sheet_of(&["team|text", "red|a", "|b", "blue|", "|c"], &["B3:B4", "A2:A3"]);

    let cell = |text: &str, rows: usize| {
        format!("<table-cell number-rows-spanned='{rows}'><p>{text}</p></table-cell>")
    };
    let rows = [
        [("team", 1), ("text", 1)],
        [("red", 2), ("a", 1)],
        [("", 1), ("b", 2)],
        [("blue", 1), ("", 1)],
        [("", 1), ("c", 1)],
    ];
    let open: String = rows
        .iter()
        .map(|row| format!("<table-row>{}</table-row>", row.map(|(text, rows)| cell(text, rows)).concat()))
        .collect();

    let mut labels = Vec::new();
    for (row, cells) in (0..).zip(rows) {
        for (column, (text, _)) in (0..).zip(cells) {
            labels.push([&[row, 0, column, 0, 0, 0, text.len() as u8, 0, 0], text.as_bytes()].concat());
        }
    }
    let mut records: Vec<(u16, &[u8])> = labels.iter().map(|label| (0x204, &label[..])).collect();
    records.push((0xE5, b"\x02\0\x02\0\x03\0\x01\0\x01\0\x01\0\x02\0\0\0\0\0"));

    for file in [workbook, ods(&open), xls(6, &[], &records)] {
        assert_eq!(fields("book", &file, "text"), ["team=red", "team=red", ""]);
        check("book", &file, "text", "a|b|c");
    }
}

#[test]
fn merged_cells_are_found_wherever_a_piece_of_the_sheet_ends() {
    let rows: Vec<&str> = ["team|text"].into_iter().chain(["red|a", "|b"].repeat(6000)).collect();
    let merged: Vec<String> = (1..=6000).map(|pair| format!("A{}:A{}", 2 * pair, 2 * pair + 1)).collect();
    let file = sheet_of(&rows, &merged.iter().map(String::as_str).collect::<Vec<_>>());
    assert_eq!(fields("book", file, "text"), ["team=red"; 12_000]);
}

#[test]
fn a_header_that_is_merged_downwards_has_several_rows() {
    let file = sheet_of(&["why|Guest|", "|town|boat", "late|Oban|Isle"], &["A1:A2", "B1:C1"]);
    assert_eq!(fields("book", &file, "why"), ["town=Oban boat=Isle"]);
    assert_eq!(fields("book", &file, "boat"), ["why=late town=Oban"]);
    check("book", sheet_of(&["why|town", "|", "late|"], &["A1:A2", "B1:B2"]), "why", "late");
}

#[test]
fn an_error_is_no_word_and_no_value() {
    let file = sheet_of(&["rate|text", "#DIV/0!|a", "1|#NAME?", "2|#1"], &[]);
    assert_eq!(fields("book", &file, "text"), ["", "rate=2"]);
    let note = check("book", &file, "text", "a|#1")[0].to_string();
    assert!(note.contains("2 cells") && note.contains("#DIV/0!"), "{note}");
}
