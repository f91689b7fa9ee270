//! Reader for Quarto and R Markdown: Markdown without code, formulas, citations and Pandoc's attributes.

use crate::input::{Refusal, Remark};
use crate::readers::markdown;
use crate::records::writer::TextWriter;

/// What a citation key or a cross-reference may contain besides letters and digits.
const KEY_SIGNS: &str = "_:-./";

pub fn read(text: &str, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
    let (mut prose, mut fence) = (String::new(), None::<usize>);
    for line in markdown::strip_front_matter(text).lines() {
        let content = line.trim_start_matches([' ', '\t', '>']);
        let ticks = content.bytes().take_while(|byte| *byte == b'`').count();
        match fence {
            Some(opened) if ticks >= opened && content[ticks..].trim().is_empty() => fence = None,
            Some(_) => {}
            None if ticks >= 3 && !content[ticks..].contains('`') => fence = Some(ticks),
            None if content.starts_with(":::") || content.starts_with('\\') && !content.contains(' ') => {}
            None => push_without_codes(line, &mut prose),
        }
        prose.push('\n');
    }
    markdown::read_without_formulas(&prose, out)?;
    Ok(vec![Remark::Manuscript])
}

fn push_without_codes(line: &str, prose: &mut String) {
    let mut rest = line;
    while let Some(at) = rest.find(['`', '{', '@', '[', '\\']) {
        prose.push_str(&rest[..at]);
        let is_in_word = prose.ends_with(char::is_alphanumeric);
        // Looking far ahead for each sign would take quadratic time.
        let ahead = &rest[at..rest.floor_char_boundary(at + 1000)];
        let bytes = code_bytes(ahead, is_in_word);
        prose.push_str(if bytes.is_some() { "" } else { &ahead[..1] });
        rest = &rest[at + bytes.unwrap_or(1)..];
    }
    prose.push_str(rest);
}

/// The length of the code at the start of `text`, if there is one.
fn code_bytes(text: &str, is_in_word: bool) -> Option<usize> {
    let until = |end: &str| Some(text[1..].find(end)? + 1 + end.len());
    let begins = |starts: &[&str]| starts.iter().any(|start| text.starts_with(start));
    if begins(&["`r ", "`{"]) {
        until("`")
    } else if begins(&["{{<"]) {
        until(">}}")
    } else if begins(&["{.", "{#", "{-", "{="])
        || begins(&["{"]) && text[..until("}")?].replace(" = ", "").contains('=')
    {
        until("}")
    } else if begins(&["\\@ref("]) {
        until(")")
    } else if begins(&["["]) {
        // A long remark before the key is prose.
        let end = until("]")?;
        let (before, key) = text[..end].split_once('@')?;
        let is_citation = before.ends_with(['[', '-', ' '])
            && before.split(' ').count() <= 4
            && key.starts_with(char::is_alphanumeric);
        (is_citation && !text[end..].starts_with('(')).then_some(end)
    } else if begins(&["@"]) && !is_in_word {
        let key = text[1..]
            .split(|letter: char| !letter.is_alphanumeric() && !KEY_SIGNS.contains(letter))
            .next()?;
        Some(1 + key.trim_end_matches(|letter| KEY_SIGNS.contains(letter)).len())
    } else {
        None
    }
}
