//! The title and the authors that a TEI document states in its header.

use super::parser::{Node, Parser};
use crate::input::Refusal;
use crate::records::NAME_BYTES_MAX;

#[derive(Default)]
pub struct Header {
    pub title: String,
    /// Separated by semicolons.
    pub author: String,
}

impl Header {
    /// Reads up to the end of the first `titleStmt`. The titles after it are those of the sources.
    pub fn read(parser: &mut Parser<'_>) -> Result<Header, Refusal> {
        let mut header = Header::default();
        let mut authors = Vec::new();
        let mut statement_depth = None;
        while let Some(node) = parser.next()? {
            if statement_depth.is_some_and(|depth| parser.depth < depth) {
                break;
            }
            let Node::Start(element) = node else { continue };
            let is_main = element.attribute("type").is_none_or(|kind| kind == "main");
            match (&*element.name, statement_depth) {
                ("text", _) => break,
                ("titlestmt", None) => statement_depth = Some(parser.depth),
                ("title", Some(_)) if is_main && header.title.is_empty() => {
                    header.title = without_edition(&name(parser)?).to_owned()
                }
                ("author", Some(_)) => authors.push(without_years(&name(parser)?).to_owned()),
                _ => {}
            }
        }

        authors.retain(|author| !author.is_empty());
        header.author = authors.join("; ");
        for value in [&mut header.title, &mut header.author] {
            value.truncate(value.floor_char_boundary(NAME_BYTES_MAX));
        }
        Ok(header)
    }

    pub fn fields(self) -> Vec<(String, String)> {
        let fields = [("title".to_owned(), self.title), ("author".to_owned(), self.author)];
        fields.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }
}

/// The words of the element that has just started. It may also have identifiers, and the same name in other scripts.
fn name(parser: &mut Parser<'_>) -> Result<String, Refusal> {
    let depth = parser.depth;
    let mut text = String::new();
    let mut has_person = false;
    while let Some(node) = parser.next()?
        && parser.depth >= depth
    {
        match node {
            Node::Text(more) => text += &more,
            Node::Start(element) => match &*element.name {
                "persname" if !has_person => has_person = true,
                "persname" | "idno" | "note" | "affiliation" | "email" => parser.skip()?,
                "hi" => {}
                _ => text.push(' '),
            },
            Node::End => {}
        }
    }
    Ok(text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// ELTeC ends each title with the name of its edition.
fn without_edition(title: &str) -> &str {
    title
        .rsplit_once(':')
        .filter(|(_, end)| end.contains("ELTeC"))
        .map_or(title, |(title, _)| title.trim_end())
}

/// `Holt, Mira (1819-1880)`.
fn without_years(author: &str) -> &str {
    author
        .rsplit_once('(')
        .filter(|(_, end)| end.contains(char::is_numeric))
        .map_or(author, |(name, _)| name.trim_end())
}
