//! The character and paragraph properties of a .doc file, as far as they affect its words.
//!
//! Properties are lists of modifiers (sprms). They occur in styles, in the piece table, and in 512-byte pages (FKPs)
//! that assign them to byte ranges of the text. Damaged ones are ignored, since the text is still readable.

use super::{u16_at, u32_at};
use crate::readers::office::styles::{Formatting, Styles};
use crate::readers::script::Script;
use std::collections::BTreeSet;

const PAGE_BYTES: usize = 512;

#[derive(Clone, Copy, Default)]
pub struct Properties {
    pub style: Option<u16>,
    pub formatting: Formatting,
    pub deleted: Option<bool>,
    pub is_drop_cap: bool,
    /// Whether the paragraph ends a cell of a nested table. Other cells end with U+0007.
    pub ends_cell: bool,
}

impl Properties {
    /// Parses a list of modifiers. `is_old` selects the one-byte codes of Word 6 and 95.
    pub fn parse(mut list: &[u8], is_old: bool) -> Properties {
        let mut properties = Properties::default();
        while let Some((code, operand)) = next_modifier(&mut list, is_old) {
            properties.apply(code, operand);
        }
        properties
    }

    /// Applies a modifier, given either its new or its old code.
    pub fn apply(&mut self, code: u16, operand: &[u8]) {
        let value = operand.first().copied().unwrap_or_default();
        match code {
            // sprmCFRMarkDel
            0x0800 | 65 => self.deleted = Some(value & 1 != 0),
            // sprmCFVanish: 0x80 means "as the style", and 0x81 its opposite.
            0x083C | 92 => {
                self.formatting.hidden = (value < 0x80).then_some(value != 0);
                self.formatting.is_toggled = value == 0x81;
            }
            // sprmCIss
            0x2A48 | 104 => {
                self.formatting.script =
                    [Script::Baseline, Script::Super, Script::Sub].get(usize::from(value)).copied()
            }
            // sprmCHpsPos
            0x4845 | 101 => self.formatting.rise_half_points = u16_at(operand, 0).map(u16::cast_signed),
            // sprmCIstd
            0x4A30 | 80 => self.style = u16_at(operand, 0),
            // sprmPDcs
            0x442C | 46 => self.is_drop_cap = value & 7 != 0,
            // sprmPFInnerTableCell
            0x244B => self.ends_cell = value != 0,
            _ => {}
        }
    }
}

fn next_modifier<'a>(list: &mut &'a [u8], is_old: bool) -> Option<(u16, &'a [u8])> {
    let code = if is_old { (*list.split_off_first()?).into() } else { u16_at(list.split_off(..2)?, 0)? };
    let prefixed = || Some(usize::from(*list.first()?) + 1);
    let length = match code {
        // sprmTDefTable has a two-byte length.
        0xD608 => usize::from(u16_at(list, 0)?) + 1,
        _ if !is_old => [1, 1, 2, 4, 2, 2, prefixed()?, 3][usize::from(code >> 13)],
        0 | 52 | 83 => 0,
        4..=11 | 13 | 14 | 24 | 25 | 29 | 37 | 44 | 50 | 51 => 1,
        65..=67 | 71 | 75 | 85..=92 | 94 | 98 | 100 | 102 | 104 | 117 | 118 => 1,
        2 | 16..=19 | 21 | 22 | 26..=28 | 30..=36 | 38..=43 | 45..=49 => 2,
        69 | 72 | 80 | 93 | 96 | 97 | 99 | 101 | 107 | 109 | 110 => 2,
        73 | 95 => 3,
        20 | 70 => 4,
        3 | 12 | 15 | 23 | 68 | 74 | 81 | 82 | 103 | 105 | 106 | 108 => prefixed()?,
        // Lists are sorted, and no later modifier matters.
        _ => return None,
    };
    Some((code, list.split_off(..length)?))
}

/// Byte ranges of the main stream with their properties, as (start, end, properties) in ascending order.
pub struct Runs(Vec<(u32, u32, Properties)>);

impl Runs {
    pub fn of_characters(main: &[u8], table: &[u8], is_old: bool) -> Runs {
        let pages = if is_old { old_pages(main, 0xB8, 0x18E) } else { pages(main, table, 0xFA) };
        Runs::read(main, pages, 1, |entry| {
            Some(Properties::parse(entry.get(1..=usize::from(*entry.first()?))?, is_old))
        })
    }

    pub fn of_paragraphs(main: &[u8], table: &[u8], is_old: bool) -> Runs {
        let pages = if is_old { old_pages(main, 0xC0, 0x190) } else { pages(main, table, 0x102) };
        Runs::read(main, pages, if is_old { 7 } else { 13 }, |entry| {
            let list = match entry {
                [0, words, rest @ ..] => rest.get(..2 * usize::from(*words))?,
                [words, rest @ ..] => rest.get(..2 * usize::from(*words) - usize::from(!is_old))?,
                [] => return None,
            };
            Some(Properties { style: u16_at(list, 0), ..Properties::parse(list.get(2..)?, is_old) })
        })
    }

    /// A page holds the bounds of its runs, then for each run a slot that starts with the position of its entry.
    fn read(
        main: &[u8],
        pages: BTreeSet<usize>,
        slot_bytes: usize,
        parse: impl Fn(&[u8]) -> Option<Properties>,
    ) -> Runs {
        let mut runs = Vec::new();
        for page in pages.into_iter().filter_map(|number| main.as_chunks::<PAGE_BYTES>().0.get(number)) {
            let count = usize::from(page[PAGE_BYTES - 1]);
            runs.extend((0..count).filter_map(|at| {
                let entry = 2 * usize::from(*page.get(4 * (count + 1) + slot_bytes * at)?);
                let properties = if entry == 0 { None } else { parse(&page[entry..]) };
                Some((u32_at(page, 4 * at)?, u32_at(page, 4 * at + 4)?, properties.unwrap_or_default()))
            }));
        }
        runs.sort_by_key(|(_, end, _)| *end);
        Runs(runs)
    }

    /// Returns the properties at a byte offset, and the offset at which they end.
    pub fn at(&self, offset: usize) -> (Properties, usize) {
        match self.0.get(self.0.partition_point(|(_, end, _)| *end as usize <= offset)) {
            Some(&(start, end, properties)) if start as usize <= offset => (properties, end as usize),
            next => (Properties::default(), next.map_or(usize::MAX, |(start, ..)| *start as usize)),
        }
    }
}

/// Returns the part of `table` whose offset and length the header has at `at`.
fn locate<'a>(main: &[u8], table: &'a [u8], at: usize) -> Option<&'a [u8]> {
    table.get(u32_at(main, at)? as usize..)?.get(..u32_at(main, at + 4)? as usize)
}

/// Reads the page numbers in an index (PlcBte), which follow the pages' bounds.
fn pages(main: &[u8], table: &[u8], at: usize) -> BTreeSet<usize> {
    let index = locate(main, table, at).unwrap_or_default();
    let numbers = index.rchunks_exact(4).take(index.len() / 8);
    numbers.filter_map(|number| Some(u32_at(number, 0)? as usize & 0x3F_FFFF)).collect()
}

/// Word 6 may list fewer pages than the header counts at `count_at`. The others follow the last one.
fn old_pages(main: &[u8], at: usize, count_at: usize) -> BTreeSet<usize> {
    let index = locate(main, main, at).unwrap_or_default();
    let numbers = index.rchunks_exact(2).take(index.len() / 6);
    let mut pages: BTreeSet<usize> = numbers.filter_map(|number| Some(u16_at(number, 0)?.into())).collect();
    let missing = usize::from(u16_at(main, count_at).unwrap_or_default()).saturating_sub(pages.len());
    if let Some(&last) = pages.last() {
        pages.extend(last + 1..=last + missing);
    }
    pages
}

/// Reads the formatting of each style in the style sheet (STSH), including what it inherits.
pub fn styles(main: &[u8], table: &[u8], is_old: bool) -> Option<Vec<Formatting>> {
    let mut sheet = locate(main, table, if is_old { 0x60 } else { 0xA2 })?;
    let header = next_block(&mut sheet)?;
    let (count, name_at) = (u16_at(header, 0)?, u16_at(header, 2)?.into());
    let mut styles = Styles::default();
    for (number, definition) in (0..count).zip(std::iter::from_fn(|| next_block(&mut sheet))) {
        if let Some((parent, formatting)) = style(definition, name_at, is_old) {
            styles.define(&number.to_string());
            styles.set_parent(&parent.to_string());
            styles.set(formatting);
        }
    }
    Some((0..count).map(|number| styles.get(&number.to_string())).collect())
}

/// Returns the parent and the formatting of a paragraph or character style.
fn style(definition: &[u8], name_at: usize, is_old: bool) -> Option<(u16, Formatting)> {
    let (kind, parent) = u16_at(definition, 2).map(|bits| (bits & 0xF, bits >> 4))?;
    let name_bytes = (usize::from(*definition.get(name_at)?) + 2) * if is_old { 1 } else { 2 };
    let mut lists = definition.get((name_at + name_bytes).next_multiple_of(2)..)?;
    match kind {
        // Skip the paragraph properties and their padding.
        1 => lists = lists.get(2 + usize::from(u16_at(lists, 0)?).next_multiple_of(2)..)?,
        2 => {}
        _ => return None,
    }
    Some((parent, Properties::parse(next_block(&mut lists)?, is_old).formatting))
}

/// Takes a block that is prefixed with its length.
pub fn next_block<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = u16_at(bytes.split_off(..2)?, 0)?;
    bytes.split_off(..usize::from(length))
}
