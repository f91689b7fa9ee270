//! Writes all pages of a long answer into one file. A CSV file holds only one page in this module's memory, which never shrinks.

use crate::page::browser::http::{Stop, get};
use crate::page::browser::saving::typed_blob;
use crate::page::state::request::Options;
use api::client::Request;
use bridge::files::OwnedSheet;
use js_sys::Array;
use questions::{Answer, Answered, Question};
use tables::{Cell, Sheet};
use wasm_bindgen::JsValue;
use web_sys::{Blob, BlobPropertyBag};

/// A workbook is built in memory, from rows that one message has to carry to the worker for files.
const WORKBOOK_BYTES_MAX: usize = 48 << 20;

/// An answer that is fetched page by page.
#[derive(Clone)]
pub struct Pages {
    /// The request without its limit and cursor.
    path: String,
    page_rows: Option<u64>,
    parse: fn(&str) -> serde_json::Result<Page>,
}

impl PartialEq for Pages {
    fn eq(&self, other: &Pages) -> bool {
        self.path == other.path
    }
}

struct Page {
    name: &'static str,
    head: Vec<String>,
    rows: Vec<Vec<Cell>>,
    warnings: Vec<String>,
    cursor: Option<String>,
}

fn parse<A: Answer>(body: &str) -> serde_json::Result<Page> {
    let Answered::<A> { answer, warnings, .. } = serde_json::from_str(body)?;
    let Sheet { name, head, rows } = answer.sheet();
    let cursor = answer.next_page().map(|(_, cursor)| cursor.to_owned());
    Ok(Page { name, head: head.into_iter().map(str::to_owned).collect(), rows, warnings, cursor })
}

/// Takes the sheet of each page, and whether it is the first. All have the same columns.
type Take<'a> = &'a mut dyn FnMut(Sheet<'_>, bool) -> Result<(), JsValue>;

impl Pages {
    pub fn of<Q: Question>(options: &Options, question: &Q) -> Pages {
        let page_rows = Q::PAGING.map(|paging| paging.page_max);
        Pages { path: options.ask(question).into_path(), page_rows, parse: parse::<Q::Answer> }
    }

    pub(super) async fn csv(&self) -> Result<Blob, JsValue> {
        let pieces = Array::new();
        let mut take = |sheet: Sheet<'_>, is_first| {
            let mut repeated_bytes = 0;
            if is_first {
                pieces.set_length(0);
            } else {
                repeated_bytes =
                    csv_of(&Sheet { head: sheet.head.clone(), rows: Vec::new(), name: "" })?.len();
            }
            pieces.push(&typed_blob(&csv_of(&sheet)?[repeated_bytes..], "")?.into());
            Ok(())
        };
        self.read(&mut take).await?;

        let options = BlobPropertyBag::new();
        options.set_type("text/csv");
        Blob::new_with_blob_sequence_and_options(&pieces, &options)
    }

    pub(super) async fn sheet(&self) -> Result<OwnedSheet, JsValue> {
        let mut all: Option<OwnedSheet> = None;
        let mut bytes = 0;
        let mut take = |sheet: Sheet<'_>, is_first: bool| {
            bytes = base::codec::encoded_bytes(&sheet.rows) + if is_first { 0 } else { bytes };
            if bytes > WORKBOOK_BYTES_MAX {
                return Err(
                    "it is too large for a workbook in a browser. Choose CSV, or select fewer texts".into()
                );
            }
            match all.as_mut().filter(|_| !is_first) {
                Some(all) => all.extend(sheet.rows),
                None => all = Some(sheet.into()),
            }
            Ok(())
        };
        self.read(&mut take).await?;
        all.ok_or(JsValue::NULL)
    }

    /// A concordance has a column for each field of its hits. If a later page brings another, the file starts over with it.
    async fn read(&self, take: Take<'_>) -> Result<(), JsValue> {
        let snapshot = js_sys::Math::random().to_string();
        let mut head = Vec::new();
        let mut first_warnings = Vec::new();
        let mut cursor = None;
        loop {
            let page = self.fetch(&snapshot, cursor.as_deref()).await?;
            let is_first = cursor.is_none();
            if is_first {
                first_warnings.clone_from(&page.warnings);
            } else if let Some(warning) = page.warnings.iter().find(|it| !first_warnings.contains(it)) {
                // A file cannot say that it mixes two states of the room.
                return Err(warning.into());
            }

            let known = head.len();
            let columns = columns_in(&mut head, page.head);
            if head.len() > known && !is_first {
                cursor = None;
                continue;
            }

            let rows = page.rows.into_iter().map(|row| in_columns(row, &columns, head.len())).collect();
            take(Sheet { name: page.name, head: head.iter().map(String::as_str).collect(), rows }, is_first)?;
            cursor = page.cursor;
            if cursor.is_none() {
                return Ok(());
            }
        }
    }

    async fn fetch(&self, snapshot: &str, cursor: Option<&str>) -> Result<Page, String> {
        let request = Request::get(&self.path).parameter("snapshot", Some(snapshot));
        let stop = Stop::new();
        let body = get(&request.page(self.page_rows, cursor).into_path(), &stop.signal()).await?;
        (self.parse)(&body).map_err(|error| format!("the relay sent an unexpected answer: {error}"))
    }
}

/// The position in `head` of each column of a page. It adds those that are new. A field can have the name of another column.
fn columns_in(head: &mut Vec<String>, of_page: Vec<String>) -> Vec<usize> {
    let mut columns = Vec::new();
    for name in of_page {
        let known = (0..head.len()).find(|at| head[*at] == name && !columns.contains(at));
        columns.push(known.unwrap_or(head.len()));
        if known.is_none() {
            head.push(name);
        }
    }
    columns
}

fn in_columns(row: Vec<Cell>, columns: &[usize], width: usize) -> Vec<Cell> {
    let mut cells = vec![Cell::Empty; width];
    for (cell, column) in row.into_iter().zip(columns) {
        cells[*column] = cell;
    }
    cells
}

pub(super) fn csv_of(sheet: &Sheet<'_>) -> Result<Vec<u8>, String> {
    let mut csv = Vec::new();
    sheet.write_csv(&mut csv).map_err(|error| error.to_string())?;
    Ok(csv)
}
