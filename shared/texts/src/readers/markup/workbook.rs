//! Reader for the XML workbooks of Excel 2003.

use super::parser::{Node, Parser};
use crate::input::Refusal;
use crate::readers::sheets::Table;
use crate::records::Merge;

pub fn read(parser: &mut Parser<'_>, table: &mut Table<'_, '_>) -> Result<(), Refusal> {
    // Both count from 1. `next` is the column of a cell that states none.
    let (mut row, mut column, mut next) = (0usize, 0usize, 1usize);
    let mut open = Vec::new();
    while let Some(node) = parser.next()? {
        match node {
            Node::Start(element) => {
                let number = |name| element.attribute(name).and_then(|number| number.parse::<usize>().ok());
                match &*element.name {
                    "worksheet" => {
                        table.begin_sheet(&element.attribute("Name").unwrap_or_default(), false)?;
                        row = 0;
                    }
                    "row" => {
                        (row, next) = (number("Index").unwrap_or(row.saturating_add(1)), 1);
                        table.is_row_hidden = number("Hidden") == Some(1);
                    }
                    "cell" => {
                        column = number("Index").unwrap_or(next);
                        next = column.saturating_add(number("MergeAcross").unwrap_or(0)).saturating_add(1);
                        let rows = number("MergeDown").unwrap_or(0).saturating_add(1);
                        table.merge(Merge {
                            row: row.saturating_sub(1),
                            column: column.saturating_sub(1),
                            rows,
                        })?;
                    }
                    "table" => {}
                    "data" => {
                        table.set(
                            column.saturating_sub(1),
                            parser.content()?.trim_end_matches("T00:00:00.000"),
                        )?;
                        continue;
                    }
                    _ => {
                        parser.skip()?;
                        continue;
                    }
                }
                open.push(element.name == "row");
            }
            Node::End if open.pop() == Some(true) => table.end_row(row.saturating_sub(1), 1)?,
            Node::End | Node::Text(_) => {}
        }
    }
    Ok(())
}
