//! Reference implementations for differential tests. They use third-party code, or favour clarity over speed.

use super::compounds::are_parts;
use super::cut::is_ascii_space;
use super::formulas::is_script_digit;
use super::hyphens::{HYPHENS, PART_BYTES_MAX};
use super::mode::Mode;
use super::normalise::for_each_normalised_at;
use super::options::WordOptions;
use super::segment::{CLASSES, PICTOGRAPHS};
use super::social;
use super::table::{Table, TableWriter};
use super::unicode::{is_alphanumeric, is_lowercase, split_at_white_space};
use super::unspaced::is_unspaced;
use icu_casemap::CaseMapper;
use icu_properties::props::WordBreak;
use std::collections::BTreeMap;
use std::ops::Range;
use unicode_normalization::UnicodeNormalization as _;
use unicode_segmentation::UnicodeSegmentation;

/// Text fragments that exercise the tokenization rules, including invalid UTF-8.
pub const FRAGMENTS: &[&[u8]] = &[
    b"a",
    b"B",
    b"z9",
    b"3",
    b"_",
    b"'",
    b".",
    b",",
    b":",
    b";",
    b"\"",
    b"-",
    b" ",
    b"  ",
    b"\n",
    b"\r\n",
    b"\r",
    b"\t",
    "\u{b}".as_bytes(),
    b"\0",
    "é".as_bytes(),
    "e\u{301}".as_bytes(),
    "\u{301}".as_bytes(),
    "\u{ad}".as_bytes(),
    "\u{200d}".as_bytes(),
    "ℹ".as_bytes(),
    "Ⓜ".as_bytes(),
    "🅰".as_bytes(),
    "🙂".as_bytes(),
    "🇩".as_bytes(),
    "א".as_bytes(),
    "カ".as_bytes(),
    "字".as_bytes(),
    "๙ก".as_bytes(),
    "٣".as_bytes(),
    "\u{93e}".as_bytes(),
    "\u{a0}".as_bytes(),
    "\u{2028}".as_bytes(),
    "\u{85}".as_bytes(),
    "\u{3000}".as_bytes(),
    "\u{2060}".as_bytes(),
    "\u{feff}".as_bytes(),
    "İ".as_bytes(),
    "ẞ".as_bytes(),
    "\u{212a}".as_bytes(),
    "Σ".as_bytes(),
    "’".as_bytes(),
    "½".as_bytes(),
    "\u{202f}".as_bytes(),
    "\u{1f3fd}".as_bytes(),
    b"\xff",
    b"\xe2\x80",
    b"\xed\xa0\x80",
    b"\xc0\x80",
    b"\xf0\x9f",
    b"ab-\nc",
    b" abc ",
    "²".as_bytes(),
    "₂".as_bytes(),
];

/// The table of a text.
pub fn table(mode: Mode, text: &[u8]) -> Table {
    let mut counts: BTreeMap<Vec<u8>, u64> = BTreeMap::new();
    // No word spans a line feed, and the naive rules below are slow on long lines.
    for word in text.split_inclusive(|&byte| byte == b'\n').flat_map(|line| words(mode, line)) {
        *counts.entry(word).or_default() += 1;
    }
    if mode.is_words() {
        dehyphenate(mode, text, &mut counts);
    }
    let mut writer = TableWriter::new(mode);
    for (word, count) in counts {
        writer.push(&word, count);
    }
    writer.into_table(text.len() as u64, text.iter().filter(|&&byte| byte == b'\n').count() as u64)
}

/// Rejoins words hyphenated at a line end, if the joined word occurs elsewhere.
fn dehyphenate(mode: Mode, text: &[u8], counts: &mut BTreeMap<Vec<u8>, u64>) {
    let text = &*mode.options().map_or(text.into(), |options| options.text(text));
    let segments_of = |part: Option<&[u8]>| -> Option<Vec<String>> {
        let part = std::str::from_utf8(
            part.filter(|part| part.len() < PART_BYTES_MAX && !social::has_unit(mode, part))?,
        )
        .ok()?;
        Some(segments(part).into_iter().map(str::to_owned).collect())
    };
    let seen = |segment: &str| {
        let mut words = compounds(mode, segment);
        let word = words.pop().filter(|_| words.is_empty())?;
        mode.options().map_or(Some(word.clone()), |options| Some(options.word(&word)?.into_owned()))
    };
    let lines: Vec<&[u8]> = text.split(|&byte| byte == b'\n').collect();
    let (mut pairs, mut is_taken) = (Vec::new(), false);
    for two in lines.windows(2) {
        let was_taken = std::mem::take(&mut is_taken);
        let line = two[0].strip_suffix(b"\r").unwrap_or(two[0]);
        let Some(line) = HYPHENS.iter().find_map(|hyphen| line.strip_suffix(*hyphen)) else { continue };
        let near = line.rsplit(|&byte| is_ascii_space(byte)).next();
        let next = two[1].split(|&byte| is_ascii_space(byte)).next();
        let is_whole_line = near.is_some_and(|near| near.len() == line.len());
        let Some(before) = segments_of(near) else { continue };
        let Some(after) = segments_of(next) else { continue };
        let (Some(last), Some(first)) = (before.last(), after.first()) else { continue };
        let is_mark = unicode_normalization::char::is_combining_mark;
        let are_letters =
            last.trim_end_matches(is_mark).ends_with(is_lowercase) && first.starts_with(is_lowercase);
        let (true, Some(mut last), Some(mut first)) = (are_letters, seen(last), seen(first)) else {
            continue;
        };
        let [near, next] = [near, next].map(Option::unwrap_or_default);
        (last, first) =
            (words(mode, near).pop().unwrap_or(last), words(mode, next).into_iter().next().unwrap_or(first));
        let is_alone = compounds(mode, &String::from_utf8_lossy(near)).len() == 1;
        if !(was_taken && is_whole_line && is_alone) {
            pairs.push([last, first]);
            is_taken = true;
        }
    }
    for parts in &pairs {
        let joined =
            String::from_utf8(parts.concat()).expect("letters").nfc().collect::<String>().into_bytes();
        let compound = mode.has(WordOptions::HYPHENS).then(|| parts.join(&b'-'));
        let Some(whole) = [joined].into_iter().chain(compound).find(|it| counts.contains_key(it)) else {
            continue;
        };
        *counts.entry(whole).or_default() += 1;
        parts.iter().for_each(|part| *counts.get_mut(part).expect("it was counted") -= 1);
    }
    counts.retain(|_, count| *count > 0);
}

/// All words of a text, in order.
pub fn words(mode: Mode, text: &[u8]) -> Vec<Vec<u8>> {
    let lossy = String::from_utf8_lossy(text);
    // "und" is the tag for an undetermined language.
    let language = "und".parse().expect("it is a language tag");
    let lower = |word: &str| CaseMapper::new().lowercase_to_string(word, &language).into_owned().into_bytes();
    match mode {
        Mode::Unicode if crate_departs(&lossy) => {
            segments(&lossy).iter().filter(|s| s.contains(is_alphanumeric)).map(|s| lower(s)).collect()
        }
        Mode::Unicode => lossy.unicode_words().map(lower).collect(),
        Mode::Words | Mode::WordsWith(_) => {
            let Some(options) = mode.options() else { return compounds(mode, &lossy) };
            let between = |gap: &[u8]| -> Vec<Vec<u8>> {
                let all = compounds(mode, &String::from_utf8_lossy(&options.text(gap)));
                all.iter().filter_map(|word| Some(options.word(word)?.into_owned())).collect()
            };
            let (mut words, mut done) = (Vec::new(), 0);
            social::for_each_unit(mode, text, &mut |at, unit| {
                words.extend(between(&text[std::mem::replace(&mut done, at.end)..at.start]));
                words.push(social::normalised(mode, unit));
            });
            [words, between(&text[done..])].concat()
        }
        Mode::Whitespace => split_at_white_space(&lossy).map(lower).collect(),
        Mode::Ascii => python_words(text),
    }
}

/// The normalised words of a text, joined at hyphens if the mode asks for that.
fn compounds(mode: Mode, text: &str) -> Vec<Vec<u8>> {
    let segments = if crate_departs(text) { segments(text) } else { text.split_word_bounds().collect() };
    let mut compounds: Vec<Vec<Vec<u8>>> = Vec::new();
    let (mut offset, mut end) = (0, 0);
    for run in in_runs(mode, segments) {
        let add = |word: &[u8], at: Range<usize>| {
            let joins = mode.has(WordOptions::HYPHENS)
                && matches!(&text[end..offset + at.start], "-" | "\u{2010}" | "\u{2011}");
            match compounds.last_mut() {
                Some(parts) if joins && are_parts(&parts[parts.len() - 1], word) => parts.push(word.to_vec()),
                _ => compounds.push(vec![word.to_vec()]),
            }
            end = offset + at.end;
        };
        if run.contains(is_alphanumeric) {
            for_each_normalised_at(mode, &run, &mut Vec::new(), add);
        }
        offset += run.len();
    }
    compounds.iter().map(|parts| parts.join(&b'-')).collect()
}

/// Concatenates adjacent segments of unspaced scripts, so that the dictionary sees whole runs, and those that may form a formula.
fn in_runs(mode: Mode, segments: Vec<&str>) -> Vec<String> {
    let mut runs: Vec<String> = Vec::new();
    for segment in segments {
        let may_be_formula = |parts: [&str; 2]| {
            mode.is_words()
                && parts.iter().all(|part| part.contains(is_alphanumeric))
                && parts.iter().any(|part| part.contains(is_script_digit))
        };
        match runs.last_mut() {
            Some(run) if is_unspaced(run) && is_unspaced(segment) || may_be_formula([run, segment]) => {
                run.push_str(segment)
            }
            _ => runs.push(segment.to_owned()),
        }
    }
    runs
}

/// Python's `bytes.lower().split()`.
fn python_words(text: &[u8]) -> Vec<Vec<u8>> {
    let mut words = vec![Vec::new()];
    for &byte in text {
        match byte {
            b'\t' | b'\n' | b'\r' | b'\x0b' | b'\x0c' | b' ' => words.push(Vec::new()),
            b'A'..=b'Z' => words.last_mut().unwrap().push(byte + 32),
            _ => words.last_mut().unwrap().push(byte),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

/// Whether `unicode-segmentation` may deviate from the standard on this text. After a joiner and a pictograph it
/// loses its context: letters that are also pictographs (ℹ, Ⓜ, 🅰) no longer join what follows, and it does not
/// backtrack over an infix before the joiner.
pub fn crate_departs(text: &str) -> bool {
    let mut before = ' ';
    text.chars().any(|character| {
        let departs = before == '\u{200d}' && PICTOGRAPHS.contains(character);
        before = character;
        departs
    })
}

/// Applies UAX #29, section 4.1.1, literally: every rule at every position.
pub fn segments(text: &str) -> Vec<&str> {
    let characters: Vec<(usize, char)> = text.char_indices().collect();
    let mut starts: Vec<usize> = (0..characters.len())
        .filter(|&at| at == 0 || breaks_at(&characters, at))
        .map(|at| characters[at].0)
        .collect();
    starts.push(text.len());
    starts.windows(2).map(|ends| &text[ends[0]..ends[1]]).collect()
}

fn breaks_at(characters: &[(usize, char)], at: usize) -> bool {
    use WordBreak as W;
    let class = |at: usize| CLASSES.get(characters[at].1);
    let newline = |class| [W::CR, W::LF, W::Newline].contains(&class);
    let hidden = |class| [W::Extend, W::Format, W::ZWJ].contains(&class);
    let (before, after) = (class(at - 1), class(at));
    match (before, after) {
        (W::CR, W::LF) => return false,
        _ if newline(before) || newline(after) => return true,
        (W::ZWJ, _) if PICTOGRAPHS.contains(characters[at].1) => return false,
        (W::WSegSpace, W::WSegSpace) => return false,
        _ if hidden(after) => return false,
        _ => {}
    }
    let mut left = Vec::new();
    for at in 0..at {
        if !hidden(class(at)) || at == 0 || newline(class(at - 1)) {
            left.push(class(at));
        }
    }
    let right: Vec<W> = (at..characters.len()).map(class).filter(|&class| !hidden(class)).collect();
    let l = |back: usize| left.len().checked_sub(back).map(|at| left[at]);
    let r = |forth: usize| right.get(forth - 1).copied();
    let letter = |class: Option<W>| [Some(W::ALetter), Some(W::HebrewLetter)].contains(&class);
    let number = |class: Option<W>| class == Some(W::Numeric);
    let quoted_mid =
        |class: Option<W>, own: W| [Some(own), Some(W::MidNumLet), Some(W::SingleQuote)].contains(&class);
    let hebrew = |class: Option<W>| class == Some(W::HebrewLetter);
    let katakana = |class: Option<W>| class == Some(W::Katakana);
    let connector = |class: Option<W>| class == Some(W::ExtendNumLet);
    let flags = left.iter().rev().take_while(|&&class| class == W::RegionalIndicator).count();
    let joined = letter(l(1)) && letter(r(1)) // WB5
        || letter(l(1)) && quoted_mid(r(1), W::MidLetter) && letter(r(2)) // WB6
        || letter(l(2)) && quoted_mid(l(1), W::MidLetter) && letter(r(1)) // WB7
        || hebrew(l(1)) && r(1) == Some(W::SingleQuote) // WB7a
        || hebrew(l(1)) && r(1) == Some(W::DoubleQuote) && hebrew(r(2)) // WB7b
        || hebrew(l(2)) && l(1) == Some(W::DoubleQuote) && hebrew(r(1)) // WB7c
        || number(l(1)) && number(r(1)) // WB8
        || letter(l(1)) && number(r(1)) // WB9
        || number(l(1)) && letter(r(1)) // WB10
        || number(l(2)) && quoted_mid(l(1), W::MidNum) && number(r(1)) // WB11
        || number(l(1)) && quoted_mid(r(1), W::MidNum) && number(r(2)) // WB12
        || katakana(l(1)) && katakana(r(1)) // WB13
        || (letter(l(1)) || number(l(1)) || katakana(l(1)) || connector(l(1))) && connector(r(1)) // WB13a
        || connector(l(1)) && (letter(r(1)) || number(r(1)) || katakana(r(1))) // WB13b
        || flags % 2 == 1 && r(1) == Some(W::RegionalIndicator); // WB15, WB16
    !joined
}
