//! Reader for PAGE XML (Transkribus, OCR-D, eScriptorium), which can hold the same text for a region, its lines, words and glyphs.
//!
//! It reads the lines, which people correct. A line without text has that of its words, and a region without lines its own.

use super::parser::{Node, Parser};
use crate::input::Refusal;
use crate::records::writer::TextWriter;
use base::limits;

#[derive(Default)]
struct Unit {
    name: String,
    depth: usize,
    /// The first of its alternative readings.
    own: Option<String>,
    parts: String,
}

pub fn read(parser: &mut Parser<'_>, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let (mut open, mut has_lines) = (Vec::<Unit>::new(), false);
    while let Some(node) = parser.next()? {
        match node {
            Node::Start(element)
                if matches!(&*element.name, "textregion" | "tablecell" | "textline" | "word" | "glyph") =>
            {
                has_lines &= !matches!(&*element.name, "textregion" | "tablecell");
                open.push(Unit { name: element.name, depth: parser.depth, ..Unit::default() });
            }
            Node::Start(element) if element.name == "unicode" => {
                let text = parser.content()?;
                open.last_mut().into_iter().for_each(|unit| _ = unit.own.get_or_insert_with(|| text.clone()));
            }
            Node::End => {
                let Some(unit) = open.pop_if(|unit| unit.depth > parser.depth) else { continue };
                let text = unit.own.filter(|own| !own.trim().is_empty()).unwrap_or(unit.parts);
                match (&*unit.name, open.last_mut()) {
                    ("word" | "glyph", Some(parent)) => {
                        parent.parts.extend([text.as_str(), if unit.name == "word" { " " } else { "" }])
                    }
                    ("textline", _) => {
                        has_lines |= !text.trim().is_empty();
                        line(&text, out)?;
                    }
                    _ => {
                        if !has_lines {
                            line(&text, out)?;
                        }
                        // The next region may be a page number.
                        out.end_line()?;
                    }
                }
            }
            _ => {}
        }
        if open.iter().map(|unit| unit.parts.len() + unit.own.as_ref().map_or(0, String::len)).sum::<usize>()
            > limits::TEXT_RECORD_BYTES_MAX
        {
            return Err(crate::input::refusal::record_too_large("region"));
        }
    }
    Ok(())
}

/// Transcribers mark a word that continues on the next line with `¬` or `⸗`.
fn line(text: &str, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let stem = text.trim().strip_suffix(['¬', '⸗']);
    out.push(stem.unwrap_or(text.trim()))?;
    if stem.is_none() {
        out.end_line()?;
    }
    Ok(())
}
