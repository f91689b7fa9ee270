//! Finds the text that a glyph represents.
//!
//! hayro knows `ToUnicode` maps and glyph names. Where a font has neither, the text comes from its character collection,
//! the embedded font program or the character code. hayro's glyphs do not link to their font's dictionary, so it is
//! found by name.

use super::bitmaps::BitmapFonts;
use hayro_interpret::font::{FontData, Glyph, OutlineFontData, OutlineGlyph};
use hayro_interpret::hayro_cmap::{BfString, CMap, CMapName, load_embedded};
use hayro_interpret::hayro_syntax::object::{self, Array, Dict, Name, Stream};
use hayro_interpret::hayro_syntax::page::Page;
use skrifa::raw::TableProvider;
use skrifa::raw::tables::cmap::PlatformId;
use skrifa::{FontRef, MetadataProvider};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How many entries are read from the character maps of all font programs together.
const MAPPINGS_MAX: usize = 1 << 21;

/// What a font's dictionary says about its character codes.
#[derive(Clone, PartialEq)]
enum Codes {
    /// Nothing beyond what hayro uses.
    Declared,
    /// A TrueType font without an encoding uses the code page of its platform.
    Platform,
    /// The codes are Unicode.
    Identity,
    /// They select from one of Adobe's Chinese, Japanese and Korean collections, through these predefined maps.
    Collection { to_id: String, to_unicode: String },
}

#[derive(Default)]
pub struct Fonts {
    pub bitmaps: BitmapFonts,
    /// By font name, without the prefix of a subset.
    codes: BTreeMap<String, Codes>,
    predefined: BTreeMap<String, Option<CMap>>,
    /// The character of each glyph, by the hash of the font program.
    programs: BTreeMap<u128, BTreeMap<u32, char>>,
    mappings: usize,
    /// Whether any font has pictures in place of letters. If not, no glyph needs that check.
    has_dingbats: bool,
}

impl Fonts {
    /// Lists the fonts of all pages and of the forms that they draw.
    pub fn of(pages: &[Page<'_>]) -> Fonts {
        let mut fonts = Fonts::default();
        let mut seen = BTreeSet::new();
        let mut is_new = |dict: &Dict<'_>| seen.insert(dict.data().as_ptr());
        let mut lists: Vec<Dict<'_>> = pages
            .iter()
            .flat_map(|page| [&page.resources().fonts, &page.resources().x_objects])
            .filter(|list| is_new(list))
            .cloned()
            .collect();
        let mut visited = BTreeSet::new();
        while let Some(list) = lists.pop() {
            for key in
                list.keys().filter(|key| list.get_ref(key).is_none_or(|id| visited.insert(id.obj_number)))
            {
                if let Some(form) = list.get::<Stream<'_>>(&key) {
                    let resources: Dict<'_> = form.dict().get("Resources").unwrap_or_default();
                    lists.extend(
                        ["Font", "XObject"].iter().filter_map(|key| resources.get(key)).filter(&mut is_new),
                    );
                } else if let Some(font) = list.get(&key) {
                    fonts.add(&font);
                }
            }
        }
        fonts
    }

    fn add(&mut self, font: &Dict<'_>) {
        let name = name_in(font, "BaseFont");
        let name =
            name.split_once('+').filter(|(prefix, _)| prefix.len() == 6).map_or(&*name, |(_, name)| name);
        self.has_dingbats |= is_dingbats(name);
        let codes = codes_of(font);
        let known = self.codes.entry(name.to_owned()).or_insert(Codes::Platform);
        // `Platform` overrides hayro, so it must be true of all fonts with this name.
        if matches!((&*known, &codes), (Codes::Platform, _) | (_, Codes::Identity | Codes::Collection { .. }))
        {
            *known = codes;
        }
    }

    /// Returns a glyph's text, or U+FFFD if it is unknown.
    pub fn decode(&mut self, glyph: &Glyph<'_>) -> String {
        let declared =
            glyph.as_unicode().filter(|text| !matches!(text, BfString::Char(letter) if is_unusable(*letter)));
        let found = match (glyph, u8::try_from(glyph.char_code())) {
            (Glyph::Type3(_), Ok(code))
                if declared.as_ref().is_none_or(|text| *text == BfString::Char(code.into())) =>
            {
                self.bitmaps.decode(code, declared.is_some()).map(BfString::Char)
            }
            (Glyph::Outline(glyph), code) if declared.is_none() || matches!(code, Ok(0x80..)) => {
                self.recover(glyph, declared.is_some())
            }
            _ => None,
        };
        match found.or(declared) {
            Some(BfString::String(text)) => text.replace(char::is_control, " "),
            Some(BfString::Char('\t' | '\n' | '\r')) => " ".to_owned(),
            // Adobe's private characters for old-style digits and small capitals mirror Latin-1.
            Some(BfString::Char(letter @ ('\u{F730}'..='\u{F77A}' | '\u{F7E0}'..='\u{F7FF}'))) => {
                char::from(letter as u8).into()
            }
            Some(BfString::Char(letter))
                if self.has_dingbats && letter.is_alphanumeric() && is_dingbat(glyph) =>
            {
                "•".to_owned()
            }
            Some(BfString::Char(letter)) if !is_unusable(letter) => letter.into(),
            _ => char::REPLACEMENT_CHARACTER.into(),
        }
    }

    fn recover(&mut self, glyph: &OutlineGlyph, is_declared: bool) -> Option<BfString> {
        let (font, code) = (glyph.font_data()?, glyph.char_code());
        let codes = font.postscript_name.as_ref().and_then(|name| self.codes.get(name));
        let letter = match codes.cloned().unwrap_or(Codes::Declared) {
            Codes::Platform => self.in_program(&font, glyph).or_else(|| in_code_page(&font, code)),
            _ if is_declared => None,
            Codes::Declared => self.in_program(&font, glyph),
            Codes::Identity => self.in_program(&font, glyph).or(char::from_u32(code)),
            Codes::Collection { to_id, to_unicode } => {
                let to_id = self.predefined(to_id)?;
                let id = (1..=4).find_map(|bytes| to_id.lookup_cid_code(code, bytes))?;
                return self.predefined(to_unicode)?.lookup_bf_string(id);
            }
        };
        letter.map(BfString::Char)
    }

    fn predefined(&mut self, name: String) -> Option<&CMap> {
        let load =
            |name: &String| CMap::parse(load_embedded(CMapName::from_bytes(name.as_bytes()))?, load_embedded);
        self.predefined.entry(name).or_insert_with_key(load).as_ref()
    }

    /// Looks a glyph up in the inverse of its font program's Unicode map.
    fn in_program(&mut self, font: &OutlineFontData, glyph: &OutlineGlyph) -> Option<char> {
        let letters = self.programs.entry(font.cache_key).or_insert_with(|| {
            let mut letters = BTreeMap::new();
            let map = program(font).map(|program| program.charmap()).filter(|map| !map.is_symbol());
            for (letter, id) in map.iter().flat_map(|map| map.mappings()).take(MAPPINGS_MAX - self.mappings) {
                self.mappings += 1;
                // Radicals share their glyphs with ideographs.
                if let Some(letter) = char::from_u32(letter)
                    .filter(|letter| !letter.is_control() && !('⺀'..='⿕').contains(letter))
                {
                    letters.entry(id.to_u32()).or_insert(letter);
                }
            }
            letters
        });
        letters.get(&glyph.glyph_id().to_u32()).copied()
    }
}

fn is_dingbats(font: &str) -> bool {
    ["Wingdings", "Webdings", "Dingbats"].iter().any(|name| font.contains(name))
}

fn is_dingbat(glyph: &Glyph<'_>) -> bool {
    let Glyph::Outline(glyph) = glyph else { return false };
    glyph.font_data().and_then(|font| font.postscript_name).is_some_and(|name| is_dingbats(&name))
}

fn is_unusable(letter: char) -> bool {
    (letter.is_control() && !matches!(letter, '\t' | '\n' | '\r')) || letter == '\u{FFFF}'
}

fn name_in(dict: &Dict<'_>, key: &str) -> String {
    dict.get::<Name<'_>>(key).map(|name| name.as_str().to_owned()).unwrap_or_default()
}

fn codes_of(font: &Dict<'_>) -> Codes {
    let encoding = name_in(font, "Encoding");
    let map_name = font
        .get::<Stream<'_>>("ToUnicode")
        .map_or_else(|| name_in(font, "ToUnicode"), |map| name_in(map.dict(), "CMapName"));
    let is_identity = map_name.starts_with("Identity-");
    // Some programs name a collection for fonts that they have renumbered. Those have their own map.
    if let Some(collection @ ("Japan1" | "GB1" | "CNS1" | "Korea1")) = collection_of(font).as_deref()
        && (is_identity || !font.contains_key("ToUnicode"))
    {
        Codes::Collection { to_id: encoding, to_unicode: format!("Adobe-{collection}-UCS2") }
    } else if is_identity {
        Codes::Identity
    } else if name_in(font, "Subtype") == "TrueType"
        && !font.contains_key("Encoding")
        && !font.contains_key("ToUnicode")
    {
        Codes::Platform
    } else {
        Codes::Declared
    }
}

fn collection_of(font: &Dict<'_>) -> Option<String> {
    let descendant = font.get::<Array<'_>>("DescendantFonts")?.iter::<Dict<'_>>().next()?;
    let ordering: object::String<'_> = descendant.get::<Dict<'_>>("CIDSystemInfo")?.get("Ordering")?;
    Some(super::decode_string(ordering.as_bytes()))
}

fn program(font: &OutlineFontData) -> Option<FontRef<'_>> {
    FontRef::from_index((*font.data).as_ref(), 0).ok()
}

/// Whether a font uses Mac Roman rather than Windows-1252. A subset shows this by the codes of its accented letters.
fn is_mac_roman(font: &OutlineFontData) -> Option<bool> {
    let maps = program(font)?.cmap().ok()?;
    // The maps are sorted by platform, with Windows last.
    let record = maps.encoding_records().last()?;
    let map = record.subtable(maps.offset_data()).ok()?;
    let has = |code: u32| {
        [code, 0xF000 + code].iter().any(|code| map.map_codepoint(*code).is_some_and(|id| id.to_u32() != 0))
    };
    let (mac, windows) = ((0x87..=0x90).chain([0x9A, 0x9F]).any(has), (0xE0..=0xFC).any(has));
    Some(if mac == windows { record.platform_id() == PlatformId::Macintosh } else { mac })
}

fn in_code_page(font: &OutlineFontData, code: u32) -> Option<char> {
    let encoding = if is_mac_roman(font)? { encoding_rs::MACINTOSH } else { encoding_rs::WINDOWS_1252 };
    encoding
        .decode_without_bom_handling(&[code.try_into().ok()?])
        .0
        .chars()
        .find(|letter| !letter.is_control())
}

/// Builds an empty TrueType font to substitute for fonts that are not embedded, such as Helvetica. Characters and
/// widths come from the document or the standard metrics, and extraction needs no outlines.
pub fn fallback_font() -> FontData {
    // A width of zero counts as unspecified. Any other would make the interpreter stretch glyphs to their proper width.
    const WIDTHS: [(&[u8; 4], usize); 2] = [(b"hhea", 36), (b"hmtx", 4)];
    let mut font = vec![0, 1, 0, 0, 0, WIDTHS.len() as u8, 0, 0, 0, 0, 0, 0];
    let mut place = font.len() + 16 * WIDTHS.len();
    for (name, length) in WIDTHS {
        font.extend(name);
        font.extend([0; 4]);
        font.extend((place as u32).to_be_bytes());
        font.extend((length as u32).to_be_bytes());
        place += length;
    }
    font.resize(place, 0);
    // Set `numberOfHMetrics` to 1: all glyphs share one width.
    font[12 + 16 * WIDTHS.len() + 35] = 1;
    Arc::new(font)
}
