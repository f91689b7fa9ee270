//! Reads the HTML in a cell. People also write `List<String>` or `<name>` there, so only real tags go to the parser as tags.

use super::{elements, lay_out};
use crate::input::Refusal;
use crate::input::decode::Decoded;
use crate::records::{Break, Layout};
use std::collections::BTreeSet;

/// Something in angle brackets that has the form of a tag.
struct Tag {
    /// The positions of its `<`, and after its `>`.
    start: usize,
    end: usize,
    /// In lower case.
    name: String,
    is_closing: bool,
    is_self_closing: bool,
    has_values: bool,
    /// Whether words follow its name, which may be attributes or prose.
    has_words: bool,
}

impl Tag {
    fn at(cell: &str, start: usize) -> Option<Tag> {
        let rest = &cell[start + 1..];
        let length =
            memchr::memchr2(b'>', b'<', rest.as_bytes()).filter(|end| rest.as_bytes()[*end] == b'>')?;
        let inside = &rest[..length];
        let code = inside.trim_matches('/');
        let (name, attributes) = code.split_once(|it: char| it.is_ascii_whitespace()).unwrap_or((code, ""));

        let is_name = name.starts_with(|first: char| first.is_ascii_alphabetic())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b':' | b'-'));
        is_name.then(|| Tag {
            start,
            end: start + length + 2,
            name: name.to_ascii_lowercase(),
            is_closing: inside.starts_with('/'),
            is_self_closing: inside.ends_with('/'),
            // Prose such as `x<a with n=30 and y>b` begins with a word.
            has_values: attributes.split_ascii_whitespace().next().is_some_and(|first| first.contains('=')),
            has_words: !attributes.trim().is_empty(),
        })
    }

    /// Whether it shows that its cell is HTML. `<a>` alone may be a placeholder.
    fn is_evidence(&self) -> bool {
        // Word writes `<o:p>`, and publishers `<jats:p>`.
        let is_known = elements::is_known(&self.name) || self.name.contains(':');
        let needs_no_end = matches!(&*self.name, "br" | "hr" | "p" | "li") && !self.has_words;
        needs_no_end || is_known && (self.is_closing || self.has_values)
    }

    /// Whether it is markup, in a cell that has end tags with the `closed` names.
    fn is_markup(&self, closed: &BTreeSet<&str>) -> bool {
        if closed.contains(&*self.name) {
            return true;
        }
        // Without its end, `<title>` would hide the rest of the cell.
        let hides_rest = elements::is_never_shown(&self.name) && !self.is_self_closing;
        let is_bare = !self.has_words && (elements::is_known(&self.name) || self.is_self_closing);
        !hides_rest && (is_bare || self.has_values)
    }
}

#[derive(Default)]
struct Visible(String);

impl Layout for Visible {
    fn text(&mut self, text: &str) -> Result<(), Refusal> {
        self.0.push_str(text);
        Ok(())
    }

    fn end(&mut self, _: Break) -> Result<(), Refusal> {
        if !self.0.ends_with('\n') {
            self.0.push('\n');
        }
        Ok(())
    }
}

/// The text that a browser would show of a cell. `None` if the cell is not HTML, or exceeds the limits of a page.
pub fn visible_text(cell: &str) -> Option<String> {
    let brackets = || memchr::memchr_iter(b'<', cell.as_bytes());
    brackets().next()?;
    let tags: Vec<Tag> = brackets().filter_map(|at| Tag::at(cell, at)).collect();
    let end_of_comments = cell.rfind("-->");
    let is_comment =
        |at: usize| cell[at..].starts_with("<!--") && end_of_comments.is_some_and(|end| end > at);
    let has_comments = brackets().any(is_comment);
    if !has_comments && !tags.iter().any(Tag::is_evidence) {
        return None;
    }

    // Most HTML in cells is only line breaks, and the parser would take many times as long for them.
    if !has_comments && tags.iter().all(|tag| tag.name == "br") {
        return Some(replaced(cell, tags.iter().map(|tag| (tag.start, tag.end)), "\n"));
    }

    let closed: BTreeSet<&str> = tags.iter().filter(|tag| tag.is_closing).map(|tag| &*tag.name).collect();
    let is_markup = |at: usize| match tags.binary_search_by_key(&at, |tag| tag.start) {
        Ok(found) => tags[found].is_markup(&closed),
        Err(_) => {
            is_comment(at)
                || ["<!DOCTYPE", "<!doctype", "<?xml", "<![if", "<![endif"]
                    .iter()
                    .any(|it| cell[at..].starts_with(it))
        }
    };
    let page = replaced(cell, brackets().filter(|at| !is_markup(*at)).map(|at| (at, at + 1)), "&lt;");

    let mut visible = Visible::default();
    lay_out(&mut Decoded::of_text(page.as_bytes()), &mut visible).ok()?;
    Some(visible.0.trim().to_owned())
}

/// Replaces each of these pieces, which are given by their start and their end.
fn replaced(cell: &str, pieces: impl Iterator<Item = (usize, usize)>, with: &str) -> String {
    let mut text = String::with_capacity(cell.len());
    let mut copied = 0;
    for (start, end) in pieces {
        text.extend([&cell[copied..start], with]);
        copied = end;
    }
    text + &cell[copied..]
}

#[cfg(test)]
mod tests {
    use super::visible_text;
    use crate::records::markup::without_markup;

    #[test]
    fn a_cell_is_what_a_browser_would_show() {
        for (cell, expected) in [
            (
                "late.<br /><BR>Fish &amp; chips, it&#39;s <a href=\"/?a&amp;b\">f</a>ine",
                "late.\nFish & chips, it's fine",
            ),
            ("<table><tr><td>one<td>two</table>", "one\ntwo"),
            ("<style>p {margin: 0}</style><p class=x>one<o:p></o:p><!-- no --></p>", "one"),
            ("<img src='no.png'> one", "one"),
            ("one<!-- no -->", "one"),
            ("<jats:p>one</jats:p>", "one"),
            ("&amp;lt;p&amp;gt;one&amp;lt;/p&amp;gt;", "one"),
            ("a &amp;amp; b&#146;s", "a & b’s"),
            ("<p>&lt;b&gt;bold&lt;/b&gt;</p>", "<b>bold</b>"),
            ("<p>a List<String>, a <title>, and x<y in it</p>", "a List<String>, a <title>, and x<y in it"),
        ] {
            assert_eq!(without_markup(cell, false, visible_text).as_deref(), Some(expected), "{cell}");
        }
    }

    #[test]
    fn what_only_resembles_html_stays() {
        for written in
            ["a < b > c", "R&D; <3", "List<String></T>", "<a> or <b>", "x <i and y> z </", "<!-- open"]
        {
            assert_eq!(without_markup(written, false, visible_text), None, "{written}");
        }
    }
}
