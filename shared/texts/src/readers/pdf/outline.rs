//! Finds the lines that a document's outline (its bookmarks) points to.

use super::decode_string;
use super::line::Line;
use base::headings::Heading;
use base::limits;
use hayro_interpret::hayro_syntax::Pdf;
use hayro_interpret::hayro_syntax::object::{self, Array, Dict, Name, Object};
use std::collections::BTreeMap;

/// Outlines and trees of names can have cycles, so only this many of their entries are read.
const ENTRIES_MAX: usize = limits::TEXT_PARTS_MAX;
const NAMES_MAX: usize = 200_000;

/// A title is compared with this many lines of its page, by this many bytes.
const LINES_MAX: usize = 150;
const COMPARED_BYTES: usize = 100;

type Destinations<'a> = BTreeMap<Vec<u8>, Array<'a>>;

/// The headings, by the indexes of their page and line.
pub fn headings(pdf: &Pdf, pages: &[Vec<Line>]) -> BTreeMap<(usize, usize), Heading> {
    let mut headings = BTreeMap::new();
    let catalog = pdf.xref().get::<Dict<'_>>(pdf.xref().root_id()).unwrap_or_default();
    let Some(first) =
        catalog.get::<Dict<'_>>("Outlines").and_then(|outline| outline.get::<Dict<'_>>("First"))
    else {
        return headings;
    };
    let named = named_destinations(&catalog);
    let ids: Vec<_> = pdf.pages().iter().map(|page| page.raw().obj_id()).collect();

    let mut waiting = vec![(first, 1)];
    for _ in 0..ENTRIES_MAX {
        let Some((entry, level)) = waiting.pop() else { break };
        waiting.extend(entry.get("Next").map(|next| (next, level)));
        waiting.extend(entry.get("First").map(|child| (child, level + 1)));

        let target =
            destination(&entry, &named).and_then(|target| target.iter::<Dict<'_>>().next()?.obj_id());
        let Some(page) = ids.iter().position(|id| target.is_some() && *id == target) else { continue };
        let title =
            entry.get::<object::String<'_>>("Title").map(|title| decode_string(start_of(title.as_bytes())));
        let line = pages.get(page).and_then(|lines| line_of(&title?, lines));
        headings.entry((page, line.unwrap_or(0))).or_insert(Heading::new(level, false));
    }
    headings
}

fn start_of(bytes: &[u8]) -> &[u8] {
    &bytes[..bytes.len().min(2 * COMPARED_BYTES)]
}

fn destination<'a>(entry: &Dict<'a>, named: &Destinations<'a>) -> Option<Array<'a>> {
    let (owner, key) = entry.get::<Dict<'_>>("A").map_or((entry.clone(), "Dest"), |action| (action, "D"));
    if let Some(name) = owner.get::<object::String<'_>>(key) {
        return named.get(start_of(name.as_bytes())).cloned();
    }
    if let Some(name) = owner.get::<Name<'_>>(key) {
        return named.get(start_of(name.as_ref())).cloned();
    }
    owner.get(key)
}

/// They are in a dictionary, or since PDF 1.2 in a tree.
fn named_destinations<'a>(catalog: &Dict<'a>) -> Destinations<'a> {
    let mut named = Destinations::new();
    let mut add = |name: &[u8], value: Option<Object<'a>>| {
        let target = match value {
            Some(Object::Array(target)) => Some(target),
            Some(Object::Dict(wrapper)) => wrapper.get("D"),
            _ => None,
        };
        named.extend(target.map(|target| (start_of(name).to_vec(), target)));
    };

    let listed = catalog.get::<Dict<'_>>("Dests").unwrap_or_default();
    for name in listed.keys().take(NAMES_MAX) {
        add(name.as_ref(), listed.get(&name));
    }

    let mut nodes =
        Vec::from_iter(catalog.get::<Dict<'_>>("Names").and_then(|names| names.get::<Dict<'_>>("Dests")));
    let mut left = NAMES_MAX;
    while let Some(node) = nodes.pop() {
        for child in node.get::<Array<'_>>("Kids").unwrap_or_default().iter().take(left) {
            nodes.push(child);
            left -= 1;
        }
        let mut pairs = node.get::<Array<'_>>("Names").unwrap_or_default().iter::<Object<'_>>();
        while left > 0
            && let Some(Object::String(name)) = pairs.next()
        {
            add(name.as_bytes(), pairs.next());
            left -= 1;
        }
    }
    named
}

/// The first line that has the title or its beginning. Either of the two may have a number that the other lacks.
fn line_of(title: &str, lines: &[Line]) -> Option<usize> {
    let letters = |text: &str| -> String {
        let start = &text[..text.floor_char_boundary(COMPARED_BYTES)];
        start.chars().filter(|letter| letter.is_alphabetic()).flat_map(char::to_lowercase).collect()
    };
    let wanted = letters(title);
    lines.iter().take(LINES_MAX).position(|line| {
        let own = letters(&line.text);
        line.text == title || 3 * own.len() > wanted.len() && wanted.starts_with(&own)
    })
}
