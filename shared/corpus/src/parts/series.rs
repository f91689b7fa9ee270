//! Finds lines of one shape with ascending numbers, such as `CHAP. II.` or `- 3 -`. That needs no words of any language.

use super::headings::BODY_BYTES_MIN;
use std::collections::BTreeMap;
use std::ops::Range;

/// What a line adds to a series if it has the next number, and if it skips some. Numbers in any text ascend by chance.
const NEXT_SCORE: i64 = 4;
const SKIP_SCORE: i64 = 1;
/// A new volume begins with 1 or 2. A series that begins higher has lost its first lines.
const RESTART_SCORE: i64 = -1;
const LATE_START_SCORE: i64 = -2;
/// For each line. About every other one must have the next number.
const MEAN_SCORE_MIN: i64 = 2;
/// The numbers that a series may skip, since a heading can be misprinted.
const SKIPPED_MAX: u32 = 2;
/// At most one heading for this many may have a wrong number.
const MISPRINT_RATIO: usize = 5;
const LINES_MIN: usize = 3;
/// Lines that are closer on average number verses, notes or the items of a list.
const PART_BYTES_MIN: usize = 1000;

/// What the lines of a series have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Shape {
    /// The letters before the number, and a bracket as around the number of a note.
    label: String,
    is_roman: bool,
}

pub struct Numbered {
    bytes: Range<usize>,
    shape: Shape,
    number: u32,
    /// Whether nothing follows the number.
    is_bare: bool,
}

impl Numbered {
    /// `None` unless the line at this offset has a number after at most two words.
    pub fn read(at: usize, line: &str) -> Option<Numbered> {
        let mut label = String::from_iter(line.chars().take(1).filter(|sign| "[({\"“«".contains(*sign)));
        let mut rest = line;
        for _ in 0..3 {
            rest = &rest[rest.find(char::is_alphanumeric)?..];
            let is_digit = rest.starts_with(char::is_numeric);
            let end = rest.find(|it: char| !it.is_alphanumeric() || it.is_numeric() != is_digit);
            let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
            if let Some(number) = if is_digit { decimal(word) } else { roman(word) } {
                return (!is_running_text(after)).then(|| Numbered {
                    bytes: at..at + line.len(),
                    shape: Shape { label, is_roman: !is_digit },
                    number,
                    is_bare: !after.contains(char::is_alphanumeric),
                });
            }
            label += &word.to_lowercase();
            rest = after;
        }
        None
    }

    /// Whether it looks like a heading, even with a wrong number.
    fn is_distinct(&self) -> bool {
        self.is_bare || self.shape.label.contains(char::is_alphabetic)
    }
}

/// Judges what follows a number: `I went` begins a sentence, `L'attente` is a word, and `2.1` is a section.
fn is_running_text(after: &str) -> bool {
    after.starts_with(['\'', '’'])
        || after.trim_start_matches([' ', ',']).starts_with(char::is_lowercase)
        || after.strip_prefix(['.', ':']).is_some_and(|next| next.starts_with(char::is_numeric))
}

/// Also in Arabic, Persian, Devanagari and full-width digits.
fn decimal(digits: &str) -> Option<u32> {
    let value = |digit: char| {
        ['0', '٠', '۰', '०', '０']
            .iter()
            .find_map(|zero| u32::from(digit).checked_sub((*zero).into()).filter(|it| *it < 10))
    };
    digits
        .chars()
        .try_fold(0, |number, digit| Some(number * 10 + value(digit)?).filter(|number| *number < 1000))
}

/// Up to 399, so that `M.` and `DID` are not numerals.
pub fn roman(word: &str) -> Option<u32> {
    const SIGNS: [(&str, u32); 9] =
        [("C", 100), ("XC", 90), ("L", 50), ("XL", 40), ("X", 10), ("IX", 9), ("V", 5), ("IV", 4), ("I", 1)];
    let upper = if word.contains(char::is_uppercase) { word.to_owned() } else { word.to_uppercase() };
    let mut rest = upper.as_str();
    let mut number = 0;
    for (sign, value) in SIGNS {
        while let Some(after) = rest.strip_prefix(sign) {
            rest = after;
            number += value;
        }
    }
    (rest.is_empty() && (1..400).contains(&number)).then_some(number)
}

/// The offsets of the lines of the series that divides the text best.
pub fn best(lines: &[Numbered], text_bytes: usize) -> Option<Vec<usize>> {
    let mut shapes = BTreeMap::<&Shape, Vec<&Numbered>>::new();
    for line in lines.iter().filter(|line| !line.shape.label.starts_with('[')) {
        shapes.entry(&line.shape).or_default().push(line);
    }

    let mut all: Vec<_> = shapes.values().map(|lines| series_among(lines, text_bytes)).collect();
    // A book may change its style halfway, from `Adventure VI.` to `VII.`
    let mut mixed: Vec<_> = all.iter().filter(|it| it.len() >= LINES_MIN).flatten().copied().collect();
    mixed.sort_by_key(|line| line.bytes.start);
    if mixed.is_sorted_by(|one, next| one.number < next.number) {
        all.push(mixed);
    }

    let ranked = all.into_iter().filter_map(|series| Some((rank(&series, text_bytes)?, series)));
    let (_, series) = ranked.max_by_key(|(rank, _)| *rank)?;
    Some(series.iter().map(|line| line.bytes.start).collect())
}

/// The first field counts most, and higher is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// Whether no part has a third of the text.
    is_even: bool,
    highest: usize,
    /// Pages and notes rarely have Roman numerals.
    is_roman: bool,
}

/// `None` if the series does not divide the text.
fn rank(series: &[&Numbered], text_bytes: usize) -> Option<Rank> {
    let ends = series.iter().map(|line| line.bytes.start).chain([text_bytes]);
    let longest = ends.scan(0, |start, end| Some(end - std::mem::replace(start, end))).max()?;
    // The lines of a list or an appendix leave most of the text in one part.
    let third = text_bytes / 3;
    if !(LINES_MIN..=text_bytes / PART_BYTES_MIN).contains(&series.len()) || longest >= 2 * third {
        return None;
    }

    // The sections of chapters restart too often to count far.
    let highest = series.iter().map(|line| line.number as usize).max()?.min(series.len());
    Some(Rank { is_even: longest < third, highest, is_roman: series[0].shape.is_roman })
}

/// The headings among lines of one shape.
fn series_among<'a>(lines: &[&'a Numbered], text_bytes: usize) -> Vec<&'a Numbered> {
    // The lines of a table of contents have no text between them.
    let mut with_bodies = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        let next = lines.get(at + 1).filter(|next| (line.number..=line.number + 1).contains(&next.number));
        if next.map_or(text_bytes, |next| next.bytes.start) >= line.bytes.end + BODY_BYTES_MIN {
            with_bodies.push(*line);
        }
    }

    // A few lines that look the same but are out of order have a misprinted number.
    let mut series = ascending(&with_bodies);
    let is_far_from =
        |line: &Numbered, other: &Numbered| line.bytes.start.abs_diff(other.bytes.start) >= PART_BYTES_MIN;
    let misprinted = with_bodies.into_iter().filter(|line| {
        let at = series.partition_point(|other| other.bytes.start < line.bytes.start);
        let is_between = (1..series.len()).contains(&at);
        line.is_distinct() && is_between && is_far_from(line, series[at - 1]) && is_far_from(line, series[at])
    });
    let misprinted: Vec<_> = misprinted.collect();
    if MISPRINT_RATIO * misprinted.len() <= series.len() {
        series.extend(misprinted);
        series.sort_by_key(|line| line.bytes.start);
    }
    series
}

/// The subsequence with the most steps from one number to the next. It may skip numbers, and restart with a volume.
fn ascending<'a>(lines: &[&'a Numbered]) -> Vec<&'a Numbered> {
    /// A series that ends with the line of this index.
    #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
    struct Ending {
        score: i64,
        line: Option<usize>,
    }

    let mut best = Ending::default();
    let mut by_number = BTreeMap::<u32, Ending>::new();
    let mut previous = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let anew = if line.number <= 2 {
            Ending { score: best.score + RESTART_SCORE, ..best }
        } else {
            Ending { score: LATE_START_SCORE, line: None }
        };
        let earlier = by_number.range(line.number.saturating_sub(SKIPPED_MAX + 1)..line.number);
        let continued = earlier.map(|(number, it)| Ending {
            score: it.score + if number + 1 == line.number { NEXT_SCORE } else { SKIP_SCORE },
            ..*it
        });
        let before = continued.fold(anew, Ending::max);
        previous.push(before.line);

        let own = Ending { line: Some(index), ..before };
        let known = by_number.entry(line.number).or_insert(own);
        *known = own.max(*known);
        if own.score > best.score {
            best = own;
        }
    }

    let mut series: Vec<_> =
        std::iter::successors(best.line, |index| previous[*index]).map(|index| lines[index]).collect();
    series.reverse();
    if best.score >= MEAN_SCORE_MIN * series.len() as i64 { series } else { Vec::new() }
}

/// The number in a title.
pub fn number_in(title: &str) -> Option<u64> {
    Numbered::read(0, title).map(|it| it.number.into())
}

/// The first two titles between which a number is missing.
pub fn gap<'a>(titles: impl Iterator<Item = &'a str>) -> Option<[&'a str; 2]> {
    let titles: Vec<_> = titles.map(|title| (title, Numbered::read(0, title))).collect();
    titles.windows(2).find_map(|pair| match pair {
        [(before, Some(one)), (after, Some(next))]
            if one.shape == next.shape && next.number > one.number + 1 =>
        {
            Some([*before, *after])
        }
        _ => None,
    })
}
