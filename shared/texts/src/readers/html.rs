//! Reader for HTML: extracts the text that a browser would display.
//!
//! It uses html5ever's tokenizer without building a DOM, so pages of any size can be streamed. The few tree
//! construction rules that affect visibility, such as implied end tags, are approximated here.

mod cell;
mod elements;
mod long_tag;
mod tokenizer;

pub use cell::visible_text;
pub use elements::is_block;
pub use tokenizer::lay_out;

use crate::input::Refusal;
use crate::input::decode::Decoded;
use crate::input::encoding::names_ascii;
use crate::readers::css::{Display, Styles};
use crate::readers::script::Script;
use crate::records::writer::TextWriter;
use crate::records::{Break, Down, Layout, Span};
use base::headings::Heading;
use encoding_rs::Encoding;
use html5ever::LocalName;
use html5ever::tokenizer::{Tag, TagKind, Token};
use std::collections::VecDeque;
use std::io::Read;

/// Open elements that are tracked. The outermost are dropped, since many pages never close theirs.
const DEPTH_MAX: usize = 64;

pub fn read(text: &mut Decoded<'_, impl Read>, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    lay_out(text, out)
}

/// Returns the encoding named by an XML declaration or a `meta` element in `head`.
pub fn declared_encoding(head: &[u8]) -> Option<&'static Encoding> {
    // On other elements, `charset` describes a linked file.
    head.split(|byte| *byte == b'<').find_map(|tag| {
        let begins =
            |name: &[u8]| tag.get(..name.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(name));
        let mark: &[u8] = if begins(b"?xml") {
            b"encoding="
        } else if begins(b"meta") {
            b"charset="
        } else {
            return None;
        };
        let at = tag.windows(mark.len()).position(|window| window.eq_ignore_ascii_case(mark))?;
        let value = tag[at + mark.len()..].trim_ascii_start();
        let value = value.strip_prefix(b"\"").or_else(|| value.strip_prefix(b"'")).unwrap_or(value);
        let is_end = |byte: &u8| matches!(byte, b'"' | b'\'' | b'>' | b';' | b' ' | b'/');
        let label = value.split(is_end).next().filter(|label| !names_ascii(label))?;
        // As in browsers, a declaration of UTF-16 that can be read as ASCII means UTF-8.
        Encoding::for_label(label).map(Encoding::output_encoding)
    })
}

struct OpenElement {
    name: LocalName,
    is_block: bool,
    script: Option<Script>,
    /// Set if it is a cell of a table.
    span: Option<Span>,
}

#[derive(Default)]
struct Page {
    open: VecDeque<OpenElement>,
    styles: Styles,
    is_in_word: bool,
    /// Whether the last text was a single capital. If only a style makes it a block, it is a drop cap.
    is_initial: bool,
    /// Whether a link to a fragment has just been opened. With a number or superscript, it is a footnote reference.
    is_link_start: bool,
    is_note_ref: bool,
    is_after_note_ref: bool,
}

impl Page {
    fn take(&mut self, token: &Token, out: &mut dyn Layout) -> Result<(), Refusal> {
        match token {
            Token::CharacterTokens(text) => self.text(text, out),
            Token::TagToken(tag) if tag.kind == TagKind::StartTag => self.start(tag, out),
            Token::TagToken(tag) => self.end(&tag.name, out),
            _ => self.close(0, out).and_then(|()| out.end(Break::Line)),
        }
    }

    fn is_hidden(&self) -> bool {
        !self.styles.current().is_shown()
    }

    fn script(&self) -> Option<Script> {
        self.open.back()?.script
    }

    fn text(&mut self, text: &str, out: &mut dyn Layout) -> Result<(), Refusal> {
        if self.is_hidden() {
            return Ok(());
        }
        let begins_ref = std::mem::take(&mut self.is_link_start)
            && (self.script().is_some() || text.starts_with(char::is_numeric));
        self.is_note_ref |= begins_ref;
        // Keep a footnote reference from joining the words around it.
        if (std::mem::take(&mut self.is_after_note_ref) || begins_ref)
            && self.is_in_word
            && text.starts_with(char::is_alphanumeric)
        {
            out.text(" ")?;
        }
        self.is_initial = !self.is_in_word && text.strip_prefix(char::is_uppercase) == Some("");
        self.is_in_word = text.ends_with(char::is_alphanumeric);
        out.text(&self.script().filter(|_| !self.is_note_ref).unwrap_or_default().apply(text))
    }

    fn start(&mut self, tag: &Tag, out: &mut dyn Layout) -> Result<(), Refusal> {
        let name = &*tag.name;
        if let Some(at) = elements::implied_end(&tag.name, self.open.iter().map(|element| &element.name)) {
            self.close(at, out)?;
        }
        let mut attributes: Vec<_> = tag.attrs.iter().map(|own| (&*own.name.local, &*own.value)).collect();
        // No browser or e-reader plays a private format, so they show the object's content instead.
        let is_fallback =
            name == "object" && attribute(tag, "type").is_some_and(|kind| kind.starts_with("application/x-"));
        if elements::is_never_shown(name) && !is_fallback {
            attributes.insert(0, ("style", "display:none!important"));
        }
        let is_closed = attribute(tag, "hidden").or(attribute(tag, "popover")).is_some()
            || name == "dialog" && attribute(tag, "open").is_none();
        let display =
            self.styles.enter(name, &attributes, if is_closed { "display:none" } else { "" })?.display;
        // A block that is styled as inline still separates words, usually with a margin or a generated bullet.
        let is_block = display != Display::None && (display != Display::Inline || is_block(name));
        if is_block {
            self.is_in_word = false;
            out.end(if name == "tr" { Break::Row } else { Break::Line })?;
            if let Some(heading) = heading_of(tag).filter(|_| !self.is_hidden()) {
                out.heading(heading);
            }
        }
        if tag.self_closing && !matches!(name, "td" | "th") || elements::is_void(name) {
            self.styles.leave();
            return Ok(());
        }
        if name == "a" {
            self.is_link_start = attribute(tag, "href").is_some_and(|target| target.contains('#'));
        }
        if self.open.len() == DEPTH_MAX
            && let Some(outermost) = self.open.pop_front()
        {
            self.styles.forget_outermost(matches!(&*outermost.name, "html" | "body"));
        }
        let script = Script::of(name).or(self.script().filter(|_| !is_block));
        let count = |name| attribute(tag, name).and_then(|count| count.trim().parse().ok()).unwrap_or(1);
        let span = matches!(name, "td" | "th")
            .then(|| Span { columns: count("colspan"), down: Down::Omitted(count("rowspan")) });
        self.open.push_back(OpenElement { name: tag.name.clone(), is_block, script, span });
        Ok(())
    }

    fn end(&mut self, name: &LocalName, out: &mut dyn Layout) -> Result<(), Refusal> {
        if matches!(&**name, "a" | "sup") {
            self.is_link_start = false;
            self.is_after_note_ref |= std::mem::take(&mut self.is_note_ref);
        }
        match self.open.iter().rposition(|element| element.name == *name) {
            Some(at) => self.close(at, out),
            None if is_block(name) && !self.is_hidden() => out.end(Break::Line),
            None => Ok(()),
        }
    }

    /// Closes the open element `at` and those in it.
    fn close(&mut self, at: usize, out: &mut dyn Layout) -> Result<(), Refusal> {
        for element in self.open.drain(at..).rev() {
            self.styles.leave();
            match &*element.name {
                "tr" => out.close_row(),
                "thead" | "tbody" | "tfoot" => out.close_section(),
                _ => {}
            }
            if !element.is_block || self.is_initial && !is_block(&element.name) {
                continue;
            }
            self.is_in_word = false;
            if let Some(span) = element.span {
                out.span(span);
            }
            out.end(match &*element.name {
                "td" | "th" => Break::Cell,
                "tr" => Break::Row,
                "table" => Break::Table,
                _ => Break::Line,
            })?;
        }
        Ok(())
    }
}

/// A chapter's section gets its level from the heading in it.
fn heading_of(tag: &Tag) -> Option<Heading> {
    if let [b'h', level @ b'1'..=b'6'] = tag.name.as_bytes() {
        return Some(Heading::new(usize::from(level - b'0'), false));
    }
    let mut types = attribute(tag, "epub:type").or(attribute(tag, "role"))?.split(' ');
    let is_chapter = types.any(|name| matches!(name, "chapter" | "doc-chapter"));
    is_chapter.then(|| Heading::new(Heading::LEVEL_MAX, true))
}

fn attribute<'a>(tag: &'a Tag, name: &str) -> Option<&'a str> {
    tag.attrs.iter().find(|attribute| &*attribute.name.local == name).map(|attribute| &*attribute.value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;

    fn check(page: &str, expected: &str) {
        let text = text_of(|out| read(&mut Decoded::new(page.as_bytes(), None, None), out));
        assert_eq!(text.unwrap(), expected, "{page}");
    }

    #[test]
    fn pages_name_their_encoding_in_two_ways() {
        for (head, expected) in [
            ("<meta charset='koi8-r'>", Some("KOI8-R")),
            ("<meta content=\"text/html; charset=latin2\">", Some("ISO-8859-2")),
            ("<?xml version='1.0' encoding=\"windows-1251\"?><html>", Some("windows-1251")),
            ("<?xml version='1.0'?><p encoding='latin2'>", None),
            ("<meta charset=US-ASCII>", None),
            ("<?xml version='1.0' encoding='ANSI_X3.4-1968'?>", None),
            ("<script charset='utf-8'></script><META charset=latin2>", Some("ISO-8859-2")),
        ] {
            assert_eq!(declared_encoding(head.as_bytes()).map(Encoding::name), expected, "{head}");
        }
    }

    #[test]
    fn hidden_content_is_left_out() {
        check("<small><a style='display: none' href='#r'>Cancel</a></small>Reply", "Reply\n");
        check("<p hidden><label>no <input></label>no<p>yes", "yes\n");
        check("<ul><li hidden>one<li>two</ul>", "two\n");
        check("<img hidden>seen<form>name <textarea>no</textarea></form>", "seen\nname \n");
        check("<svg><title>no</title><desc>no</desc><text>drawn</text></svg>", "drawn\n");
    }

    #[test]
    fn ruby_annotations_do_not_split_words() {
        check("<ruby>漢<rp>(<rt>かん<rp>)</rp>字<rt>じ</ruby>を<ruby>読<rt>よ</rt></ruby>む", "漢字を読む\n");
    }

    #[test]
    fn xhtml_elements_may_be_self_closing() {
        check("<head><title/><script src='x'/></head><body>text</body>", "text\n");
    }

    #[test]
    fn footnote_references_are_separate_words() {
        check("word<a href='notes.xhtml#n1'>1</a>", "word 1\n");
        check("word<sup><a href='#i'>i</a></sup> <a href='#back'><sup>ii</sup></a>Note", "word i ii Note\n");
        check("<a href='#may'>the 10<sup>th</sup> of May</a>", "the 10th of May\n");
        check("a w<a href='more.html#top'>ord</a>", "a word\n");
    }

    #[test]
    fn attributes_are_limited_in_number_but_not_in_length() {
        let names = |count| (0..count).map(|at| format!("a{at} ")).collect::<String>();
        for page in [
            format!("<p {}>", names(base::limits::HTML_ATTRIBUTES_MAX + 1)),
            format!("<p {}>", names(300)).repeat(base::limits::HTML_LONG_TAGS_MAX + 1),
            format!("<!-- <a b=' --><p {}", names(9000)),
        ] {
            let refusal = crate::tests::read_all("a.html", page.as_bytes()).err().unwrap();
            assert!(refusal.to_string().contains("attributes"), "{refusal}");
        }
        check(&format!("<!-- {0} --><p title='{0}'>yes", names(9000)), "yes\n");
    }
}
