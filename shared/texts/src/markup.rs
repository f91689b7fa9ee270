//! Reader for XML files. The root element selects the rules; an unknown vocabulary is read by its character data.

mod dialect;
mod parser;
mod play;
mod prose;
mod spacing;
mod svg;
mod ttml;
mod workbook;

use crate::columns::{CellSink, Grid};
use crate::unpack::Budget;
use crate::writer::TextWriter;
use crate::{Note, Refusal};
use dialect::Dialect;
use parser::{Element, Node, Parser};
use play::Speeches;
use std::io::Read;

pub struct Document<'a> {
    parser: Parser<'a>,
    root: Element,
}

impl<'a> Document<'a> {
    /// Reads up to the root element. `text` is UTF-8.
    pub fn open(text: impl Read + 'a, budget: Budget) -> Result<Document<'a>, Refusal> {
        let mut parser = Parser::new(Box::new(text), budget);
        while let Some(node) = parser.next()? {
            if let Node::Start(root) = node {
                return Ok(Document { parser, root });
            }
        }
        Err(parser::damaged("it has no elements"))
    }

    /// Whether the document acts as a table when this column is selected.
    pub fn has_column(&self, name: &str) -> bool {
        match Dialect::of(&self.root.name) {
            Dialect::Workbook => true,
            Dialect::Tei => play::has_column(name),
            _ => false,
        }
    }

    pub fn read(mut self, out: &mut TextWriter<'_>) -> Result<Vec<Note>, Refusal> {
        let note = match Dialect::of(&self.root.name) {
            Dialect::Workbook => workbook::read(&mut self.parser, out).map(|()| Some(Note::Table))?,
            Dialect::Svg => svg::read(&self.root, &mut self.parser, out).map(|()| None)?,
            Dialect::Ttml => ttml::read(&mut self.parser, out).map(|()| None)?,
            _ => prose::read(self, out)?,
        };
        out.end_line()?;
        Ok(Vec::from_iter(note))
    }

    pub fn read_column(mut self, name: &str, cells: &mut dyn CellSink) -> Result<(), Refusal> {
        if Dialect::of(&self.root.name) == Dialect::Workbook {
            let mut grid = Grid::new(name, cells);
            workbook::read(&mut self.parser, &mut grid)?;
            return grid.finish();
        }
        match prose::read(self, &mut Speeches::new(name, cells)?)? {
            Some(_) => Ok(()),
            None => Err(Refusal::NoColumn {
                name: name.to_owned(),
                others: "none, as it is not a play".to_owned(),
            }),
        }
    }
}
