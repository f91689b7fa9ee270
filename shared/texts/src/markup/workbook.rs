//! Reader for the XML workbooks of Excel 2003.

use super::parser::{Node, Parser};
use crate::Refusal;
use crate::columns::{Break, Layout};

pub fn read(parser: &mut Parser<'_>, out: &mut dyn Layout) -> Result<(), Refusal> {
    // For each open element, what it ends and how many cells are merged into it.
    let (mut open, mut column) = (Vec::new(), 0);
    while let Some(node) = parser.next()? {
        match node {
            Node::Start(element) => match &*element.name {
                "worksheet" | "table" => open.push((Break::Table, 0)),
                "row" => {
                    open.push((Break::Row, 0));
                    column = 0;
                }
                "cell" => {
                    let [index, merged] = ["Index", "MergeAcross"].map(|name| {
                        element.attribute(name).and_then(|number| number.parse::<u16>().ok()).unwrap_or(0)
                    });
                    let empty = index.saturating_sub(1).saturating_sub(column);
                    out.skip(empty.into());
                    column = (column + empty).saturating_add(merged).saturating_add(1);
                    open.push((Break::Cell, merged));
                }
                "data" => out.text(parser.content()?.trim_end_matches("T00:00:00.000"))?,
                _ => parser.skip()?,
            },
            Node::End => {
                let (what, merged) = open.pop().unwrap_or((Break::Table, 0));
                out.end(what)?;
                out.skip(merged.into());
            }
            Node::Text(_) => {}
        }
    }
    Ok(())
}
