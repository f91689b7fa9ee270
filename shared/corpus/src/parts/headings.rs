//! Finds the headings of a plain text. The most reliable kind of heading in the text is used.

use super::series::{self, Numbered};
use crate::budget::Pace;
use base::{RECORD_BOUNDARY, limits};
use std::collections::BTreeMap;

/// These make a heading with any one word, which is then a number in some language: `Chapter the First`, `Erstes Kapitel`.
const CHAPTERS: &str = "chapter chapitre kapitel capitel kapittel kapitola capítulo capitulo capítol capitolo capitolul hoofdstuk rozdział \
    fejezet luku bölüm глава розділ κεφάλαιο";
/// These are common words too, so they need a numeral.
const DIVISIONS: &str = "act acte acto adventure akt article articolo artículo artikel book brief buch canto carta chant document gesang \
    lecture lesson letter lettre libro livre part parte partie psalm section sonnet stave story teil volume § статья часть";
/// These have chapters in them.
const VOLUMES: &str =
    "band book buch libro livre livro part parte partie teil theil tome tomo vol volume книга том часть";
const UNNUMBERED: &str = "afterword appendix conclusion epilog epilogue epílogo épilogue foreword introduction nachwort preface préface \
    prolog prologue prólogo vorwort";
const NUMBERS: &str = "one two three four five six seven eight nine ten eleven twelve";

const UNNUMBERED_MAX: usize = 100;
const LINE_BYTES_MAX: usize = 240;
const TITLE_CHARS_MAX: usize = 60;
/// A heading with less text before the next one is in a table of contents, or names a volume.
pub const BODY_BYTES_MIN: usize = 200;
const SENTENCE_BYTES_MIN: usize = 20;
/// Short lines that are closer on average are speakers, captions or verses.
const TITLED_BYTES_MIN: usize = 1000;

#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Kind {
    Chapter,
    Division,
    Unnumbered,
    Numeral,
    /// A short line by itself.
    Title,
}

struct Heading<'a> {
    at: usize,
    line: &'a [u8],
    kind: Kind,
    is_alone: bool,
    /// Its first words, which a table of contents repeats.
    label: String,
}

/// Each line's offset, and the line without surrounding space.
pub fn lines(text: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    let mut end = 0;
    let line_end = if text.contains(&b'\n') { b'\n' } else { b'\r' };
    text.split(move |byte| *byte == line_end || *byte == RECORD_BOUNDARY).map(move |line| {
        end += line.len() + 1;
        (end - line.len() - 1, line.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(line).trim_ascii())
    })
}

pub fn title(line: &[u8]) -> String {
    let line = String::from_utf8_lossy(line);
    let title =
        line.trim_matches(['#', '*', '_', '=', '.', ' ']).split_whitespace().collect::<Vec<_>>().join(" ");
    match title.char_indices().nth(TITLE_CHARS_MAX) {
        Some((end, _)) => {
            format!("{}…", title[..end].rsplit_once(' ').map_or(&title[..end], |(words, _)| words))
        }
        None if title.is_empty() => "Part".into(),
        None => title,
    }
}

/// The offset and title of each heading, if the text has several.
pub fn find(text: &[u8], pace: &Pace<'_>) -> Option<Vec<(usize, String)>> {
    let Candidates { headings, numbered } = candidates(text, pace)?;
    of_kinds(text, &headings, Kind::Unnumbered, Kind::Chapter)
        .or_else(|| of_series(text, &headings, series::best(&numbered, text.len())?))
        .or_else(|| of_kinds(text, &headings, Kind::Numeral, Kind::Numeral))
        .or_else(|| of_kinds(text, &headings, Kind::Title, Kind::Title))
}

pub fn names_a_chapter(title: &str) -> bool {
    classify(title).is_some_and(|(kind, _)| kind == Kind::Chapter)
}

/// Whether it is like `Part Two` or `Zweites Buch`.
pub fn is_volume(title: &str) -> bool {
    title.split([' ', '.', ':']).take(2).any(|word| is_in(VOLUMES, word))
}

fn is_in(list: &str, word: &str) -> bool {
    let word = word.to_lowercase();
    list.split(' ').any(|known| known == word)
}

/// The lines of a series, with a preface, an epilogue, and a `Chapitre premier` before `II`.
fn of_series(
    text: &[u8],
    candidates: &[Heading<'_>],
    mut starts: Vec<usize>,
) -> Option<Vec<(usize, String)>> {
    let unnumbered = candidates.iter().filter(|it| [Kind::Unnumbered, Kind::Chapter].contains(&it.kind));
    let is_apart = |at: &usize| {
        candidates.iter().all(|other| {
            other.kind == Kind::Title || other.at == *at || other.at.abs_diff(*at) > BODY_BYTES_MIN
        })
    };
    starts.extend(unnumbered.map(|it| it.at).take(UNNUMBERED_MAX).filter(is_apart));
    starts.sort_unstable();
    starts.dedup();

    let titled =
        lines(text).filter(|(at, _)| starts.binary_search(at).is_ok()).map(|(at, line)| (at, title(line)));
    (starts.len() < limits::TEXT_PARTS_MAX).then(|| titled.collect())
}

/// The headings down to the `weakest` kind, if enough are of the `needed` kind or a stronger one.
fn of_kinds(
    text: &[u8],
    candidates: &[Heading<'_>],
    weakest: Kind,
    needed: Kind,
) -> Option<Vec<(usize, String)>> {
    let mut all: Vec<_> = candidates.iter().filter(|it| it.kind <= weakest).collect();
    // Among many titled headings, a few bare numerals only number the sections of one story.
    let is_bare = |it: &&Heading<'_>| it.kind == Kind::Numeral && !it.line.contains(&b' ');
    if 3 * all.iter().copied().filter(is_bare).count() < all.len() {
        all.retain(|it| !is_bare(it));
    }
    // Among chapters, `Book I` before running text is only mentioned.
    if 2 * all.iter().filter(|it| it.kind == Kind::Chapter).count() > all.len() {
        all.retain(|it| it.kind != Kind::Division || it.is_alone || it.line.len() < TITLE_CHARS_MAX / 2);
    }
    let found = with_bodies(&all);
    let sure = found.iter().filter(|it| it.kind <= needed && it.kind != Kind::Unnumbered).count();
    let ends = found.iter().map(|it| it.at).chain([text.len()]);
    let longest = ends.scan(0, |start, end| Some(end - std::mem::replace(start, end))).max()?;
    let is_plausible = match weakest {
        Kind::Title => (3..=text.len() / TITLED_BYTES_MIN).contains(&sure) && longest < text.len() / 2,
        _ => sure >= 2 && longest < text.len() / 5 * 4,
    };
    (is_plausible && found.len() < limits::TEXT_PARTS_MAX)
        .then(|| found.iter().map(|it| (it.at, title(it.line))).collect())
}

struct Candidates<'a> {
    headings: Vec<Heading<'a>>,
    numbered: Vec<Numbered>,
}

/// `None` for a text that has far too many, such as a dictionary, or if the question has ended.
fn candidates<'a>(text: &'a [u8], pace: &Pace<'_>) -> Option<Candidates<'a>> {
    let mut numbered = Vec::new();
    let mut found = Vec::<Heading<'_>>::new();
    let mut lines = lines(text).peekable();
    let mut before = &b""[..];
    // Where a line is a paragraph, no blank lines surround a heading.
    let is_border = |line: &[u8]| line.is_empty() || line.len() > LINE_BYTES_MAX;
    while let Some((at, line)) = lines.next() {
        pace.step().ok()?;
        let is_listed = found.last().is_some_and(|last| std::ptr::eq(last.line, before));
        let may_begin = is_border(before)
            || is_listed
            || !before.last().is_some_and(|end| end.is_ascii_lowercase() || *end == b',');
        let is_alone =
            (is_border(before) || is_listed) && lines.peek().is_none_or(|(_, next)| is_border(next));
        let heading =
            (may_begin && !is_border(line)).then(|| classify(&String::from_utf8_lossy(line))).flatten();
        found.extend(
            heading.filter(|(kind, _)| is_alone || *kind < Kind::Unnumbered).map(|(kind, label)| Heading {
                at,
                line,
                kind,
                is_alone,
                label,
            }),
        );
        if may_begin && !is_border(line) && numbered.len() < 10 * limits::TEXT_PARTS_MAX {
            numbered.extend(Numbered::read(at, &String::from_utf8_lossy(line)));
        }
        if found.len() > 10 * limits::TEXT_PARTS_MAX {
            return None;
        }
        before = line;
    }
    Some(Candidates { headings: found, numbered })
}

fn classify(line: &str) -> Option<(Kind, String)> {
    let line = line.trim_matches(|it: char| it.is_whitespace() || "#*_=".contains(it));
    if !line.starts_with(|first: char| first == '§' || first.is_alphanumeric() && !first.is_lowercase()) {
        return None;
    }
    let (start, rest) =
        line.split_once(['.', ':', '—', '–']).or_else(|| line.split_once(" - ")).unwrap_or((line, ""));
    let is_numeral = |word: &str| {
        word.len() <= 4 && word.bytes().all(|it| it.is_ascii_digit())
            || !word.contains(char::is_lowercase) && series::roman(word).is_some()
    };
    let is_number = |word: &str| is_numeral(word) || is_in(NUMBERS, word);
    let words: Vec<&str> = start.split_whitespace().take(4).collect();
    // `Chapter 3 shows that` begins a sentence.
    let is_named = words.get(2).is_none_or(|next| *next == "of" || !next.starts_with(char::is_lowercase));
    let is_title = line.chars().count() <= TITLE_CHARS_MAX && line.ends_with(char::is_alphanumeric);
    let kind = match words[..] {
        [first, ..] if first.starts_with('第') && first.ends_with(['章', '回']) => Kind::Chapter,
        [first, second, ..]
            if is_named && (words.len() <= 3 || is_number(second)) && is_in(CHAPTERS, first) =>
        {
            Kind::Chapter
        }
        [_, last] if is_in(CHAPTERS, last) => Kind::Chapter,
        [first, second, ..] if is_named && is_number(second) && is_in(DIVISIONS, first) => Kind::Division,
        [only] if is_numeral(only) && is_in(CHAPTERS, rest.trim_matches([' ', '.'])) => Kind::Chapter,
        [only] if rest.is_empty() && is_in(UNNUMBERED, only) => Kind::Unnumbered,
        [only] if is_numeral(only) && (is_title || !rest.contains(char::is_lowercase)) => Kind::Numeral,
        _ if is_title => Kind::Title,
        _ => return None,
    };
    Some((kind, words[..words.len().min(2)].join(" ").to_lowercase()))
}

/// Leaves out tables of contents. Their last entry may have a preface below it, but is repeated later.
fn with_bodies<'a>(all: &[&'a Heading<'a>]) -> Vec<&'a Heading<'a>> {
    let mut uses = BTreeMap::new();
    all.iter().for_each(|it| uses.entry(&it.label).or_insert([it.at; 2])[1] = it.at);
    let body = |index: usize| {
        all.get(index + 1).map_or(usize::MAX, |next| next.at - all[index].at - all[index].line.len())
    };
    let is_kept = |index: &usize| {
        let this = all[*index];
        let [first, last] = uses[&all[*index].label];
        let ends_list = *index >= 2
            && body(index - 1).max(body(index - 2)) < BODY_BYTES_MIN
            && all[index - 1].kind == all[index - 2].kind;
        // An article of a law can be one sentence.
        let is_brief = this.kind <= Kind::Division && first == last && body(*index) > SENTENCE_BYTES_MIN;
        (body(*index) >= BODY_BYTES_MIN || is_brief) && !(ends_list && first == this.at && last > this.at)
    };
    (0..all.len()).filter(is_kept).map(|index| all[index]).collect()
}
