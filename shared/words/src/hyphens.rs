//! Dehyphenation: rejoins words that are hyphenated at a line end.
//!
//! `repre-` and `sentatives` count as one word if `representatives` occurs elsewhere in the text, which is known only
//! when the count is complete. Until then, a table holds both parts as ordinary words, plus a *pair* entry
//! `\nrepre\nsentatives`. No word contains a line feed, so pairs sort near the start of a table, and merge like
//! words. [`HyphenatedWords`] collects them and computes the corrections.
//!
//! With the option `hyphens`, a pair ends with another line feed, and may also form a compound: `well-known`.

use super::cut::is_ascii_space;
use super::mode::Mode;
use super::normalise::for_each_normalised;
use super::offsets::for_each_token;
use super::options::WordOptions;
use super::seek::{TABLE_HEADER_BYTES, seek};
use super::segment::segments;
use super::social::has_unit;
use super::table::{Table, TableWriter};
use super::unicode::is_lowercase;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;

/// How far from the hyphen to search for each part.
pub(super) const PART_BYTES_MAX: usize = 256;
/// Hyphen-minus, soft hyphen and U+2010 HYPHEN.
pub(super) const HYPHENS: [&[u8]; 3] = [b"-", "\u{ad}".as_bytes(), "\u{2010}".as_bytes()];
const MARK: u8 = b'\n';

/// Whether a word may continue on the next line.
pub(super) fn may_continue(line: &[u8]) -> bool {
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    // Nothing before the line feed: the line began in an earlier piece.
    line.is_empty() || HYPHENS.iter().any(|hyphen| line.last() == hyphen.last())
}

/// Calls `entry` with each pair in a closed text. `ends` holds offsets of line feeds, including all that follow a hyphen.
pub(super) fn for_each_pair(mode: Mode, text: &[u8], ends: Vec<usize>, mut entry: impl FnMut(&[u8])) {
    // A part between two hyphens belongs to the first.
    let mut taken = None;
    for end in ends {
        let line = text[..end].strip_suffix(b"\r").unwrap_or(&text[..end]);
        let Some(hyphen) = HYPHENS.iter().find_map(|hyphen| line.strip_suffix(*hyphen)) else { continue };
        let (hyphen, next) = (hyphen.len(), end + 1);
        let before = part_before(mode, text, hyphen).filter(|(start, _)| taken != Some(*start));
        let Some((_, before)) = before else { continue };
        if let Some(after) = part_after(mode, text, next) {
            taken = Some(next);
            let may_be_compound = mode.has(WordOptions::HYPHENS).then_some(MARK);
            entry(&[&[MARK][..], &before, &[MARK], &after, may_be_compound.as_slice()].concat());
        }
    }
}

/// The word that ends at a hyphen, and where it begins.
fn part_before(mode: Mode, text: &[u8], hyphen: usize) -> Option<(usize, Vec<u8>)> {
    let from = hyphen.saturating_sub(PART_BYTES_MAX);
    let near = &text[from..hyphen];
    let start = match near.iter().rposition(|&byte| is_ascii_space(byte)) {
        Some(space) => space + 1,
        None if near.len() < PART_BYTES_MAX => 0,
        None => return None,
    };
    let near = std::str::from_utf8(&near[start..]).ok().filter(|near| !has_unit(mode, near.as_bytes()))?;
    let (mut last, mut is_word) = ("", false);
    segments(near, |segment, has_letter| (last, is_word) = (segment, has_letter));
    // Skip trailing combining marks.
    let letter = last.chars().rev().find(|letter| !is_combining_mark(*letter));
    let is_part = is_word && letter.is_some_and(is_lowercase);
    let mut part = is_part.then_some((hyphen - last.len(), only_word(mode, last)?))?;
    // The segment may be only the end of a formula or compound.
    for_each_token(mode, near.as_bytes(), |word, at| part = (hyphen - near.len() + at.start, word.to_vec()));
    Some(part)
}

/// Returns the first word of a line, if it starts with a lowercase letter.
fn part_after(mode: Mode, text: &[u8], line: usize) -> Option<Vec<u8>> {
    let near = &text[line..text.len().min(line + PART_BYTES_MAX)];
    let end = match near.iter().position(|&byte| is_ascii_space(byte)) {
        Some(space) => space,
        None if near.len() < PART_BYTES_MAX => near.len(),
        None => return None,
    };
    let near = std::str::from_utf8(&near[..end])
        .ok()
        .filter(|near| near.starts_with(is_lowercase) && !has_unit(mode, near.as_bytes()))?;
    let mut first = None;
    segments(near, |segment, _| {
        first.get_or_insert(segment);
    });
    let (segment, mut token) = (only_word(mode, first?)?, None);
    for_each_token(mode, near.as_bytes(), |word, _| _ = token.get_or_insert_with(|| word.to_vec()));
    Some(token.unwrap_or(segment))
}

fn only_word(mode: Mode, segment: &str) -> Option<Vec<u8>> {
    let mut words = Vec::new();
    for_each_normalised(mode, segment, &mut Vec::new(), |word| words.push(word.to_vec()));
    words.pop().filter(|_| words.is_empty())
}

/// Maps both parts of a pair entry through `part`. Returns `None` if either is dropped.
pub(super) fn respell_pair<'a>(
    entry: &'a [u8],
    part: impl Fn(&'a [u8]) -> Option<Cow<'a, [u8]>>,
) -> Option<Vec<u8>> {
    let mut parts = entry.split(|&byte| byte == MARK).skip(1).map(part);
    let (before, after) = (parts.next()??, parts.next()??);
    Some([&[MARK][..], &before, &[MARK], &after].concat())
}

/// Whether a table entry is a [hyphenation pair](HyphenatedWords) rather than a word.
pub fn is_pair(entry: &[u8]) -> bool {
    entry.first() == Some(&MARK)
}

/// The pairs of word parts around a text's line-end hyphens, keyed by the word that each would form.
#[derive(Debug, Default)]
pub struct HyphenatedWords {
    pairs: BTreeMap<Vec<u8>, Vec<Pair>>,
}

#[derive(Debug)]
struct Pair {
    before: Vec<u8>,
    after: Vec<u8>,
    count: u64,
    /// The pair forms this other word instead, if that occurs.
    unless: Option<Vec<u8>>,
}

impl HyphenatedWords {
    /// Records a table entry if it is a pair. Returns false once no later entry can be one.
    pub fn take(&mut self, entry: &[u8], count: u64) -> bool {
        let Some(parts) = entry.strip_prefix(&[MARK]) else { return entry.first() < Some(&MARK) };
        let mut parts = parts.splitn(3, |&byte| byte == MARK).map(<[u8]>::to_vec);
        let [before, after] = [(); 2].map(|()| parts.next().unwrap_or_default());
        let joined = [before.as_slice(), &after].concat();
        let whole = String::from_utf8_lossy(&joined).nfc().collect::<String>().into_bytes();
        if parts.next().is_some() {
            let pair =
                Pair { before: before.clone(), after: after.clone(), count, unless: Some(whole.clone()) };
            self.pairs.entry([&before[..], b"-", &after].concat()).or_default().push(pair);
        }
        self.pairs.entry(whole).or_default().push(Pair { before, after, count, unless: None });
        true
    }

    /// Whether there are no pairs.
    pub fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    /// Returns the words that the pairs would form, in byte order.
    pub fn wholes(&self) -> impl Iterator<Item = &[u8]> {
        self.pairs.keys().map(Vec::as_slice)
    }

    /// Returns the parts of all pairs: the words whose counts may decrease.
    pub fn parts(&self) -> BTreeSet<&[u8]> {
        // Collecting a set would add a sorting routine to the page's download.
        let mut parts = BTreeSet::new();
        parts.extend(self.pairs.values().flatten().flat_map(|pair| [pair.before.as_slice(), &pair.after]));
        parts
    }

    /// Returns the joined words that the table has.
    pub(super) fn attested_in(&self, table: &Table) -> BTreeSet<Vec<u8>> {
        let mut attested = BTreeSet::new();
        let mut entries = &table.as_bytes()[TABLE_HEADER_BYTES..];
        for whole in self.wholes() {
            let sought = seek(entries, whole).expect("a table is checked when it is made");
            entries = &entries[sought.restart..];
            if sought.count > 0 {
                attested.insert(whole.to_vec());
            }
        }
        attested
    }

    /// Returns the change in each word's count, given the joined words that occur elsewhere in the text.
    pub fn changes(&self, attested: &BTreeSet<Vec<u8>>) -> BTreeMap<Vec<u8>, i64> {
        let mut changes = BTreeMap::new();
        for (whole, pairs) in self.pairs.iter().filter(|(whole, _)| attested.contains(*whole)) {
            let applies = |pair: &&Pair| pair.unless.as_ref().is_none_or(|other| !attested.contains(other));
            for Pair { before, after, count, .. } in pairs.iter().filter(applies) {
                *changes.entry(whole.clone()).or_default() += *count as i64;
                *changes.entry(before.clone()).or_default() -= *count as i64;
                *changes.entry(after.clone()).or_default() -= *count as i64;
            }
        }
        changes
    }
}

/// Collects the hyphenation pairs of a table.
pub fn hyphenated_words(table: &Table) -> HyphenatedWords {
    let (mut cut, mut entries) = (HyphenatedWords::default(), table.entries());
    while entries.next_entry().is_some_and(|entry| cut.take(entry.word, entry.count)) {}
    cut
}

/// Resolves and removes the pairs in the table of a complete text.
pub(super) fn settle(table: Table) -> Table {
    let cut = hyphenated_words(&table);
    if cut.is_empty() {
        return table;
    }
    corrected(&table, &cut.changes(&cut.attested_in(&table)))
}

/// Applies [`HyphenatedWords::changes`], and removes the pairs.
pub(super) fn corrected(table: &Table, changes: &BTreeMap<Vec<u8>, i64>) -> Table {
    let mut entries = table.entries();
    let mut writer = TableWriter::like(table);
    while let Some(entry) = entries.next_entry() {
        let count = entry.count.saturating_add_signed(changes.get(entry.word).copied().unwrap_or(0));
        if !is_pair(entry.word) && count > 0 {
            writer.push(entry.word, count);
        }
    }
    writer.into_table(table.totals().bytes, table.totals().lines)
}

#[cfg(test)]
mod tests {
    use crate::{Mode, count_all};

    fn words(text: &str) -> Vec<(String, u64)> {
        let table = count_all(Mode::Words, [text]).unwrap();
        let (mut entries, mut words) = (table.entries(), Vec::new());
        while let Some(entry) = entries.next_entry() {
            words.push((String::from_utf8(entry.word.to_vec()).unwrap(), entry.count));
        }
        words
    }

    fn check(text: &str, expected: &[(&str, u64)]) {
        let expected: Vec<_> = expected.iter().map(|(word, count)| ((*word).to_owned(), *count)).collect();
        assert_eq!(words(text), expected, "{text:?}");
    }

    #[test]
    fn a_hyphenated_word_is_joined_if_it_occurs_elsewhere() {
        check("Repre-\nsentatives", &[("repre", 1), ("sentatives", 1)]);
        check("Repre-\nsentatives, representatives", &[("representatives", 2)]);
        check(
            "repre-\r\nsentatives representatives sentatives",
            &[("representatives", 2), ("sentatives", 1)],
        );
        check("Brücken\nBrü\u{ad}\ncken Brü\u{2010}\ncken", &[("brücken", 3)]);
        check("cafe\u{301}s café-\ns cafe\u{301}-\ns", &[("cafés", 3)]);
    }

    #[test]
    fn an_apparent_hyphenation_stays_two_words() {
        check("A-\nteam ateam", &[("a", 1), ("ateam", 1), ("team", 1)]);
        check("well-\nKnown wellknown", &[("known", 1), ("well", 1), ("wellknown", 1)]);
        check("on-\n  line online", &[("line", 1), ("on", 1), ("online", 1)]);
        check("on-line online", &[("line", 1), ("on", 1), ("online", 1)]);
        check("a-\nb-\nc ab bc", &[("ab", 2), ("bc", 1), ("c", 1)]);
    }
}
