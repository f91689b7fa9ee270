//! Reader for Markdown: extracts the rendered text, without link targets, images or front matter.

use crate::input::Refusal;
use crate::input::decode::Decoded;
use crate::readers::html;
use crate::readers::script::Script;
use crate::records::writer::TextWriter;
use crate::records::{Break, Layout as _};
use base::headings::Heading;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

pub fn read(text: &str, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    render(text, Options::empty(), out)
}

/// Leaves out `$…$`, which is always a formula in a notebook.
pub fn read_without_formulas(text: &str, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    render(text, Options::ENABLE_MATH, out)
}

fn render(text: &str, options: Options, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let options = options
        | Options::ENABLE_WIKILINKS
        | Options::ENABLE_TABLES
        | Options::ENABLE_FOOTNOTES
        | Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_TASKLISTS
        | Options::ENABLE_HEADING_ATTRIBUTES;
    let (mut hidden, mut page) = (0, String::new());
    let (text, mut script) = (strip_obsidian(strip_front_matter(text)), Script::Baseline);
    for event in Parser::new_ext(&text, options) {
        match event {
            Event::Start(Tag::Image { .. }) => hidden += 1,
            Event::End(TagEnd::Image) => hidden -= 1,
            _ if hidden > 0 => {}
            Event::Text(text) | Event::Code(text) => out.push(&script.apply(&text))?,
            Event::InlineMath(_) | Event::DisplayMath(_) => out.push(" ")?,
            Event::End(TagEnd::TableCell) => {
                out.end_cell()?;
                out.end_line()?;
            }
            Event::Start(Tag::TableHead | Tag::TableRow) => out.table_break(Break::Row)?,
            Event::End(TagEnd::Table) => out.table_break(Break::Table)?,
            // HTML blocks arrive line by line. Collect them, since a comment or script can span lines.
            Event::Html(text) => page.push_str(&text),
            Event::End(TagEnd::HtmlBlock) => {
                html::read(&mut Decoded::of_text(page.as_bytes()), out)?;
                page.clear();
            }
            Event::InlineHtml(tag) if is_break(&tag) => out.end_line()?,
            Event::InlineHtml(tag) => script = Script::of(tag.trim_matches(['<', '>'])).unwrap_or_default(),
            Event::SoftBreak | Event::HardBreak => out.push("\n")?,
            Event::Start(Tag::Heading { level, .. }) => {
                out.end_line()?;
                out.heading(Heading::new(level as usize, false));
            }
            Event::Rule => out.end_line()?,
            Event::Start(start) if !is_inline(start.to_end()) => out.end_line()?,
            Event::End(end) if !is_inline(end) => {
                script = Script::Baseline;
                out.end_line()?;
            }
            _ => {}
        }
    }
    Ok(())
}

/// Strips front matter between `---` or `+++` lines at the very start. The parser's own option would also drop such
/// blocks in the middle of the text.
pub fn strip_front_matter(text: &str) -> &str {
    let mut lines = text.split_inclusive('\n');
    let (first, second) = (lines.next().unwrap_or_default(), lines.next().unwrap_or_default());
    let fence = first.trim_end();
    if !matches!(fence, "---" | "+++") || !second.contains([':', '=']) {
        return text;
    }
    let mut length = first.len() + second.len();
    for line in lines {
        length += line.len();
        if line.trim_end() == fence || fence == "---" && line.trim_end() == "..." {
            return &text[length..];
        }
    }
    text
}

/// Strips Obsidian's `%%comments%%`, callout types (`> [!note]`) and block ids (`^a1b2c3`), except in code.
fn strip_obsidian(text: &str) -> String {
    let (mut kept, mut is_fenced, mut comment) = (String::new(), false, None);
    for line in text.split_inclusive('\n') {
        is_fenced ^=
            comment.is_none() && ["```", "~~~"].iter().any(|fence| line.trim_start().starts_with(fence));
        if is_fenced {
            kept.push_str(line);
            continue;
        }
        let mut rest = line;
        if let Some((quote, callout)) = line.split_once("[!")
            && quote.trim_end().ends_with('>')
            && let Some((name, title)) = callout.split_once(']')
            && name.chars().all(char::is_alphabetic)
        {
            kept.push_str(quote);
            rest = title;
        }
        let is_id =
            |id: &str| id.len() > 3 && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        let without_id = rest.trim_end().rsplit_once(" ^").filter(|(_, id)| is_id(id));
        let mut is_code = false;
        for part in without_id.map_or(rest, |(text, _)| text).split_inclusive("%%") {
            // `[[1]](url)` is an ordinary link, not a wiki link.
            kept.push_str(&part.replace("]](", "] ]("));
            is_code ^= comment.is_none() && part.matches('`').count() % 2 == 1;
            if part.ends_with("%%") && !is_code {
                match comment.take() {
                    Some(start) => kept.truncate(start),
                    // An escaped percent sign, or an operator in indented code.
                    None if part[..part.len() - 2].ends_with(char::is_numeric)
                        || line.starts_with("    ") && !line.trim_start().starts_with(['-', '*', '%']) => {}
                    None => comment = Some(kept.len() - 2),
                }
            }
        }
        kept.extend(without_id.map(|_| '\n'));
    }
    kept
}

fn is_inline(end: TagEnd) -> bool {
    matches!(end, TagEnd::Emphasis | TagEnd::Strong | TagEnd::Strikethrough | TagEnd::Link)
}

fn is_break(tag: &str) -> bool {
    let name = tag.trim_start_matches(['<', '/']).get(..2);
    name.is_some_and(|name| name.eq_ignore_ascii_case("br"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;

    fn check(text: &str, expected: &str) {
        assert_eq!(base::headings::unmarked(&text_of(|out| read(text, out)).unwrap()), expected, "{text}");
    }

    #[test]
    fn a_list_in_a_list_begins_a_line() {
        check("1. one\n   - two\n   > three\n2. four\n", "one\ntwo\nthree\nfour\n");
    }

    #[test]
    fn comments_and_scripts_are_left_out_however_long() {
        check("<!-- no\n\nand no -->\n<script>\nlet no;\n</script>\n\nyes<!-- no -->\n", "yes\n");
    }

    #[test]
    fn front_matter_is_only_stripped_at_the_start() {
        check("---\ntitle: no\n---\none\n\n---\ntwo\n---\n\nthree\n", "one\ntwo\nthree\n");
        check("+++\ntitle = 'no'\n+++\nyes\n", "yes\n");
        check("---\n# One\nyes\n\n---\n", "One\nyes\n");
    }

    #[test]
    fn a_break_separates_words() {
        check("| a |\n|---|\n| one<br>two<BR />th<b>r</b>ee |\n", "a\x0B\none\ntwo\nthree\x0B\n");
    }
}
