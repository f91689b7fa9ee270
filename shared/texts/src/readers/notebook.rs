//! Reader for Jupyter notebooks: extracts the Markdown cells, without code and its output.

use crate::input::unpack::check_size;
use crate::input::{Refusal, Remark};
use crate::readers::markdown;
use crate::records::writer::TextWriter;
use base::limits;
use serde::Deserialize;
use serde::de::{Deserializer, SeqAccess, Visitor};
use std::fmt;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Notebook {
    cells: Vec<Cell>,
    /// Where the cells are before version 4 of the format.
    worksheets: Vec<Worksheet>,
}

#[derive(Deserialize)]
struct Worksheet {
    cells: Vec<Cell>,
}

#[derive(Deserialize)]
struct Cell {
    cell_type: CellType,
    #[serde(default, deserialize_with = "joined")]
    source: String,
}

#[derive(Deserialize, PartialEq)]
enum CellType {
    #[serde(rename = "markdown", alias = "heading")]
    Markdown,
    #[serde(other)]
    Other,
}

pub fn read(text: &[u8], out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
    let notebook: Notebook =
        serde_json::from_slice(text).map_err(|error| Refusal::damaged("notebook", error))?;
    let mut note = None;
    for cell in notebook.cells.iter().chain(notebook.worksheets.iter().flat_map(|sheet| &sheet.cells)) {
        if cell.cell_type == CellType::Other {
            note = Some(Remark::NotebookCode);
        } else {
            check_size("notebook cell", cell.source.len(), limits::NOTEBOOK_CELL_BYTES_MAX as u64)?;
            markdown::read_without_formulas(&cell.source, out)?;
            out.end_record();
        }
    }
    Ok(Vec::from_iter(note))
}

fn joined<'de, D: Deserializer<'de>>(source: D) -> Result<String, D::Error> {
    struct Lines;

    impl<'de> Visitor<'de> for Lines {
        type Value = String;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a string or a list of lines")
        }

        fn visit_str<E>(self, text: &str) -> Result<String, E> {
            Ok(text.to_owned())
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut lines: A) -> Result<String, A::Error> {
            std::iter::from_fn(|| lines.next_element::<String>().transpose()).collect()
        }
    }
    source.deserialize_any(Lines)
}
