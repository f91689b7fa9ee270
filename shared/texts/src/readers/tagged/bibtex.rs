//! Parses BibTeX. Databases write unbalanced braces, so an entry also ends where a line begins the next.

use super::Visit;
use crate::input::Refusal;
use crate::input::lines::Lines;
use crate::input::unpack::{Budget, check_size};
use crate::readers::latex;
use crate::readers::tagged::dialect::entry_type;
use crate::records::Entry;
use base::limits;
use std::collections::BTreeMap;

/// Further abbreviations, and longer ones, stand for themselves.
const STRINGS_MAX: usize = 20_000;
const STRING_BYTES_MAX: usize = 1000;
/// A key, or the name of a field with the spaces around it.
const NAME_BYTES_MAX: usize = 300;
/// These fields are not LaTeX.
const VERBATIM: [&str; 4] = ["url", "doi", "file", "eprint"];

struct Parser<'a> {
    /// What `@string` has defined.
    strings: BTreeMap<String, String>,
    budget: &'a Budget,
    visit: Visit<'a>,
}

pub fn for_each_entry(lines: Lines<'_>, budget: &Budget, visit: Visit<'_>) -> Result<(), Refusal> {
    let mut parser = Parser { strings: BTreeMap::new(), budget, visit };
    let mut source = String::new();
    lines.for_each(|line| {
        if entry_type(line).is_some() {
            parser.entries(&source)?;
            source.clear();
        } else if source.is_empty() {
            return Ok(());
        }
        source.extend([line, "\n"]);
        check_size("record", source.len(), limits::TEXT_RECORD_BYTES_MAX as u64)
    })?;
    parser.entries(&source)
}

impl Parser<'_> {
    /// Several entries may share a line.
    fn entries(&mut self, mut rest: &str) -> Result<(), Refusal> {
        while let Some((kind, body)) =
            rest.trim_start().strip_prefix('@').and_then(|it| it.split_once(['{', '(']))
        {
            rest = body;
            match kind.trim().to_ascii_lowercase().as_str() {
                "comment" | "preamble" => break,
                "string" => self.define(&mut rest)?,
                kind => self.entry(kind, &mut rest)?,
            }
            rest =
                rest.trim_start_matches(|sign: char| sign.is_whitespace() || matches!(sign, ',' | '}' | ')'));
        }
        Ok(())
    }

    fn define(&mut self, rest: &mut &str) -> Result<(), Refusal> {
        if let Some((name, value)) = self.field(rest)?
            && self.strings.len() < STRINGS_MAX
            && name.len() + value.len() <= STRING_BYTES_MAX
        {
            self.strings.insert(name, value);
        }
        Ok(())
    }

    fn entry(&mut self, kind: &str, rest: &mut &str) -> Result<(), Refusal> {
        let mut entry = Entry::default();
        entry.append("entry type", "", kind)?;
        let key_bytes = rest[..rest.floor_char_boundary(NAME_BYTES_MAX)]
            .find([',', '=', '}'])
            .filter(|at| rest[*at..].starts_with(','))
            .unwrap_or_default();
        entry.append("citation key", "", rest[..key_bytes].trim())?;
        *rest = &rest[key_bytes..];

        while let Some((name, value)) = self.field(rest)? {
            let value = if VERBATIM.contains(&name.as_str()) { value } else { latex::value(&value) };
            let words: Vec<&str> = value.split_whitespace().collect();
            entry.append(&name, "; ", &words.join(" "))?;
        }
        (self.visit)(entry)
    }

    /// Takes `name = value`, whose parts `#` joins.
    fn field(&self, rest: &mut &str) -> Result<Option<(String, String)>, Refusal> {
        *rest = rest.trim_start_matches(|sign: char| sign.is_whitespace() || sign == ',');
        while let Some(comment) = rest.strip_prefix('%') {
            *rest = comment.split_once('\n').map_or("", |(_, after)| after).trim_start();
        }
        let Some(end) = rest.find(['=', '}', '@']).filter(|at| rest[*at..].starts_with('=')) else {
            return Ok(None);
        };
        let name = rest[..end].trim().to_lowercase();
        *rest = &rest[end + 1..];

        let mut value = String::new();
        loop {
            *rest = rest.trim_start();
            if let Some(text) = delimited(rest) {
                value.push_str(text);
            } else {
                let word;
                (word, *rest) = rest.split_at(rest.find([',', '#', '}', ')', '\n']).unwrap_or(rest.len()));
                let expanded =
                    self.strings.get(&word.trim().to_lowercase()).map_or(word.trim(), String::as_str);
                self.budget.charge(expanded.len().saturating_sub(word.len()))?;
                value.push_str(expanded);
            }
            check_size("record", value.len(), limits::TEXT_RECORD_BYTES_MAX as u64)?;

            let Some(after) = rest.trim_start().strip_prefix('#') else { return Ok(Some((name, value))) };
            *rest = after;
        }
    }
}

/// Takes a value in braces or quotes. Its brackets may not match, so what follows a closing one decides.
fn delimited<'a>(rest: &mut &'a str) -> Option<&'a str> {
    let end_sign = if rest.starts_with('{') { b'}' } else { b'"' };
    let inside = rest.strip_prefix(['{', '"'])?;

    let mut depth: usize = 0;
    let mut end = inside.len();
    for (at, byte) in inside.bytes().enumerate() {
        let is_escaped = inside.as_bytes()[..at].ends_with(b"\\");
        if byte == end_sign && ends_value(&inside[at + 1..], depth == 0 && !is_escaped) {
            end = at;
            break;
        }
        match byte {
            b'{' if !is_escaped => depth += 1,
            b'}' if !is_escaped => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    *rest = inside.get(end + 1..).unwrap_or_default();
    Some(&inside[..end])
}

/// Whether the next field, or the end of the entry, is `after` a closing bracket. Unless that is balanced, it must end its line too.
fn ends_value(after: &str, is_balanced: bool) -> bool {
    let after = &after[..after.floor_char_boundary(NAME_BYTES_MAX)];
    if !is_balanced && !after.starts_with(",\n") {
        return false;
    }

    let next = after.trim_start().strip_prefix(',').unwrap_or(after).trim_start();
    let is_name =
        |name: &str| name.trim_end().split(' ').count() <= 2 && !name.contains([',', '{', '}', '.', '$']);
    let ends_entry = next.strip_prefix(['}', ')']).is_some_and(|end| {
        let end = end.trim_start_matches([' ', ',']);
        end.is_empty() || end.starts_with(['\n', '@', '%'])
    });
    let begins_field = next.split_once('=').is_some_and(|(name, _)| is_name(name));
    next.is_empty() || ends_entry || begins_field || is_balanced && next.starts_with(['#', '%'])
}
