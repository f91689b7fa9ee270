//! Runs html5ever's tokenizer ahead of the layout, because a style sheet also applies to the elements before it.

use super::long_tag::LongTag;
use super::{Page, attribute, elements};
use crate::input::Refusal;
use crate::input::decode::Decoded;
use crate::input::unpack::check_size;
use crate::records::Layout;
use base::limits;
use html5ever::tendril::StrTendril;
use html5ever::tokenizer::{
    BufferQueue, TagKind, Token, TokenSink, TokenSinkResult, Tokenizer, TokenizerOpts,
};
use std::cell::RefCell;
use std::io::Read;

/// The limits are checked after each slice of this size.
const SLICE_BYTES: usize = 8 << 10;

pub fn lay_out(text: &mut Decoded<'_, impl Read>, out: &mut dyn Layout) -> Result<(), Refusal> {
    let tokenizer = Tokenizer::new(Sink::default(), TokenizerOpts::default());
    let (queue, mut page, mut long_tag) = (BufferQueue::default(), Page::default(), LongTag::default());
    let mut bytes = 0usize;
    while let Some(piece) = text.next()? {
        let mut rest = &*crate::input::bytes::lossy(piece);
        while !rest.is_empty() {
            let slice;
            (slice, rest) = rest.split_at(rest.floor_char_boundary(SLICE_BYTES));
            queue.push_back(StrTendril::from_slice(slice));
            let _no_scripts_run = tokenizer.feed(&queue);
            let mut ahead = tokenizer.sink.0.borrow_mut();
            let attributes = long_tag.attributes(slice, std::mem::take(&mut ahead.has_advanced));
            if attributes.max(ahead.attributes) > limits::HTML_ATTRIBUTES_MAX {
                let max = format!("{} attributes", limits::HTML_ATTRIBUTES_MAX);
                return Err(Refusal::TooLarge { what: "HTML tag", max });
            }
            if ahead.long_tags > limits::HTML_LONG_TAGS_MAX {
                let max = format!("{} tags with hundreds of attributes", limits::HTML_LONG_TAGS_MAX);
                return Err(Refusal::TooLarge { what: "web page", max });
            }
            page.styles.allow(slice.len());
            bytes = bytes.saturating_add(slice.len());
            if bytes > limits::HTML_LOOKAHEAD_BYTES {
                ahead.flush(&mut page, out)?;
            }
        }
    }
    tokenizer.end();
    tokenizer.sink.0.take().flush(&mut page, out)
}

/// Input that has been tokenized but not laid out.
#[derive(Default)]
struct Ahead {
    tokens: Vec<Token>,
    /// Style sheets with their media queries.
    sheets: Vec<(String, String)>,
    open_sheet: Option<(String, String)>,
    open_templates: usize,
    /// Whether the page starts with an XML declaration. In HTML, a browser ignores the rules in a CDATA section.
    is_xml: Option<bool>,
    /// Whether a token has ended in the current slice.
    has_advanced: bool,
    /// The most attributes of any tag.
    attributes: usize,
    long_tags: usize,
}

impl Ahead {
    fn flush(&mut self, page: &mut Page, out: &mut dyn Layout) -> Result<(), Refusal> {
        check_size(
            "style sheet",
            self.open_sheet.as_ref().map_or(0, |own| own.0.len()),
            limits::XML_BYTES_MAX,
        )?;
        for (sheet, media) in self.sheets.drain(..) {
            let sheet = if self.is_xml == Some(true) { sheet.replace("<![CDATA[", "") } else { sheet };
            page.styles.add(&sheet, &media)?;
        }
        self.tokens.drain(..).try_for_each(|token| page.take(&token, out))
    }
}

#[derive(Default)]
struct Sink(RefCell<Ahead>);

impl TokenSink for Sink {
    type Handle = ();

    fn process_token(&self, token: Token, _line: u64) -> TokenSinkResult<()> {
        let (ahead, mut raw) = (&mut *self.0.borrow_mut(), None);
        ahead.has_advanced |= !matches!(token, Token::ParseError(_));
        match &token {
            Token::CharacterTokens(text) => {
                if let Some((sheet, _)) = &mut ahead.open_sheet {
                    sheet.push_str(text);
                    return TokenSinkResult::Continue;
                }
                if let Some(Token::CharacterTokens(last)) = ahead.tokens.last_mut() {
                    last.push_tendril(text);
                    return TokenSinkResult::Continue;
                }
            }
            Token::TagToken(tag) => {
                ahead.is_xml.get_or_insert(false);
                ahead.attributes = ahead.attributes.max(tag.attrs.len());
                ahead.long_tags += usize::from(tag.attrs.len() > limits::HTML_ATTRIBUTES_MAX / 8);
                let is_template = usize::from(&*tag.name == "template");
                if tag.kind == TagKind::EndTag {
                    ahead.sheets.extend(ahead.open_sheet.take());
                    ahead.open_templates = ahead.open_templates.saturating_sub(is_template);
                } else if !tag.self_closing {
                    // EPUB chapters are XHTML, where `<script/>` has no content.
                    raw = elements::raw_text(&tag.name);
                    ahead.open_templates += is_template;
                    if &*tag.name == "style" && ahead.open_templates == 0 {
                        ahead.open_sheet =
                            Some((String::new(), attribute(tag, "media").unwrap_or_default().into()));
                    }
                }
            }
            Token::CommentToken(text) => {
                ahead.is_xml.get_or_insert(text.starts_with("?xml"));
                return TokenSinkResult::Continue;
            }
            Token::EOFToken => {}
            _ => return TokenSinkResult::Continue,
        }
        ahead.tokens.push(token);
        raw.map_or(TokenSinkResult::Continue, TokenSinkResult::RawData)
    }
}
