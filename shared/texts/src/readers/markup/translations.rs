//! Translations in XML (XLIFF, TMX, Qt Linguist) as a table with one column for each language.

use super::parser::{Node, Parser};
use crate::input::Refusal;
use crate::records::{Records, SOURCE, TARGET};
use base::limits;

const LANGUAGES_MAX: usize = 200;

pub fn read(parser: &mut Parser<'_>, records: &mut Records<'_>) -> Result<(), Refusal> {
    // The labels are the languages, and TMX can have more than two.
    let (mut names, mut languages) = (vec![SOURCE.to_owned(), TARGET.to_owned()], vec![String::new(); 2]);
    let (mut unit, mut number, mut language, mut announced) = (Vec::<String>::new(), 0, 0, None);
    loop {
        let element = match parser.next()? {
            Some(Node::Start(element)) => Some(element),
            Some(_) => continue,
            None => None,
        };
        let name = element.as_ref().map_or("tu", |element| &element.name);
        if matches!(name, "trans-unit" | "segment" | "message" | "tu") && !unit.is_empty() {
            if announced.as_ref() != Some(&languages) {
                records.columns(&names, announced.insert(languages.clone()));
            }
            number += 1;
            records.record(number, &std::mem::take(&mut unit))?;
        }
        let Some(element) = element else { return Ok(()) };
        let own = |name| element.attribute(name).filter(|value| value.len() < 40 && value != "*all*");
        let cell = match &*element.name {
            "file" | "header" => {
                let stated = [own("source-language").or(own("srclang")), own("target-language")];
                languages
                    .iter_mut()
                    .zip(stated)
                    .for_each(|(known, stated)| stated.into_iter().for_each(|it| *known = it));
                continue;
            }
            "tuv" => {
                let code = own("lang").unwrap_or_default();
                let known = languages.iter().position(|known| known.eq_ignore_ascii_case(&code));
                // The header can say `en` for `en-US`, or the other way round.
                let is_variant = |a: &str, b: &str| {
                    a.split_once(['-', '_']).is_some_and(|(a, _)| a.eq_ignore_ascii_case(b))
                };
                if known.is_none()
                    && number == 0
                    && unit.first().is_none_or(String::is_empty)
                    && (is_variant(&code, &languages[0]) || is_variant(&languages[0], &code))
                {
                    languages[0].clear();
                }
                language = known
                    .or(languages.iter().position(String::is_empty))
                    .unwrap_or(languages.len())
                    .min(LANGUAGES_MAX);
                if language == languages.len() {
                    names.push(code.clone());
                    languages.push(String::new());
                }
                if languages[language].is_empty() {
                    languages[language] = code;
                }
                continue;
            }
            "alt-trans" | "matches" | "ignorable" | "glossary" => {
                parser.skip()?;
                continue;
            }
            "source" => 0,
            "target" | "translation" => 1,
            "seg" => language,
            _ => continue,
        };
        unit.resize(unit.len().max(cell + 1), String::new());
        unit[cell] = segment(parser)?;
        crate::input::unpack::check_size(
            "translation unit",
            unit.iter().map(String::len).sum(),
            limits::TEXT_RECORD_BYTES_MAX as u64,
        )?;
    }
}

/// The text of the element that has just started, without the original's formatting codes.
fn segment(parser: &mut Parser<'_>) -> Result<String, Refusal> {
    let (mut text, depth) = (String::new(), parser.depth);
    while let Some(node) = parser.next()?
        && parser.depth >= depth
    {
        match node {
            Node::Text(more) => text.push_str(&more),
            Node::Start(element) if matches!(&*element.name, "bpt" | "ept" | "it" | "ut") => parser.skip()?,
            Node::Start(element) if matches!(&*element.name, "ph" | "x" | "numerusform") => {
                text.push(' ');
                if element.name == "ph" {
                    parser.skip()?;
                }
            }
            _ => {}
        }
        if text.len() > limits::TEXT_RECORD_BYTES_MAX {
            return Err(crate::input::refusal::record_too_large("segment"));
        }
    }
    Ok(text)
}
