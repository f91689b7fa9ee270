//! Removes the stamps that libraries print sideways in the margin, and watermarks that are not tagged as such.

use super::line::Line;
use super::lines::median;
use super::margins::letters_of;
use crate::input::Fraction;
use std::collections::{BTreeMap, BTreeSet};

/// Of the pages. A stamp may be on every other one.
const STAMPED: Fraction = Fraction(2, 5);
/// About 27 degrees. A poster's headline may be tilted by less.
const STEEP_SINE: f64 = 0.45;
const SIDEWAYS_COSINE: f64 = 0.05;
/// Relative to the usual size.
const BODY_SIZE_MAX: f64 = 1.2;
/// How far above a large line's baseline a line of the body runs through its letters, in ems.
const WITHIN_LETTERS: std::ops::Range<f64> = 0.1..0.6;
/// The fraction of a page, on each side, in which a line may be a stamp.
const MARGIN: f64 = 0.1;
/// A stamp with one of these need not recur. arXiv stamps only the first page.
const SIGNS: [&str; 4] = ["arXiv:", "Downloaded ", "preprint doi", "This content downloaded"];
/// How a stamp at the top or the bottom of a page begins. Other lines there are judged as running heads.
const STARTS: [&str; 4] =
    ["Downloaded from ", "Downloaded by ", "This content downloaded", "All use subject to "];
/// A watermark is this many times as large as the text.
const DIAGONAL_SIZE_MIN: f64 = 1.5;
const UPRIGHT_SIZE_MIN: f64 = 2.5;

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Sideways,
    Footer,
    Diagonal,
    /// Large letters across the text.
    Upright,
}

struct Candidate {
    page: usize,
    line: usize,
    kind: Kind,
}

/// Returns the longest that it has removed.
pub fn remove(pages: &mut [Vec<Line>]) -> Option<String> {
    let mut candidates: BTreeMap<String, Vec<Candidate>> = BTreeMap::new();
    let body_size = median(pages.iter().flatten().map(|line| line.size));
    for (page, lines) in pages.iter().enumerate() {
        let is_upright = is_upright(lines, body_size);
        for (at, line) in lines.iter().enumerate() {
            if let Some(kind) =
                kind_of(line, lines, body_size).filter(|kind| is_upright || *kind == Kind::Footer)
            {
                candidates.entry(letters_of(&line.text)).or_default().push(Candidate {
                    page,
                    line: at,
                    kind,
                });
            }
        }
    }

    let mut longest = String::new();
    for (_, found) in candidates.iter().filter(|(letters, _)| !letters.is_empty()) {
        let times = found.iter().map(|it| it.page).collect::<BTreeSet<_>>().len();
        let recurs = STAMPED.is_exceeded(times, pages.len());
        for Candidate { page, line, kind } in found {
            let has_body = pages[*page].iter().any(Line::is_upright);
            let is_steep = pages[*page][*line].direction.y.abs() > STEEP_SINE;
            let text = &mut pages[*page][*line].text;
            let is_stamp = match kind {
                Kind::Sideways => {
                    has_body && recurs && times > 1 || SIGNS.iter().any(|sign| text.contains(sign))
                }
                Kind::Footer => times > 1 || text.contains("http") || text.contains(char::is_numeric),
                Kind::Diagonal => recurs && (is_steep || times > 2),
                Kind::Upright => recurs && times > 2,
            };
            if is_stamp {
                longest = std::cmp::max_by_key(std::mem::take(text), longest, String::len);
            }
        }
    }

    for lines in pages {
        lines.retain(|line| !line.text.is_empty());
    }
    Some(longest).filter(|stamp| !stamp.is_empty())
}

/// Whether a page has no more turned text than upright text. A wide table may be turned as a whole.
fn is_upright(lines: &[Line], body_size: f64) -> bool {
    let is_stamp = |line: &&Line| {
        !line.is_upright() && (is_in_margin(line) || line.size >= DIAGONAL_SIZE_MIN * body_size)
    };
    let bytes = |is_upright| {
        lines
            .iter()
            .filter(|line| line.is_upright() == is_upright && !is_stamp(line))
            .map(|line| line.text.len())
            .sum::<usize>()
    };
    bytes(true) >= bytes(false)
}

fn is_in_margin(line: &Line) -> bool {
    line.span.right < MARGIN || line.span.left > 1.0 - MARGIN
}

fn kind_of(line: &Line, page: &[Line], body_size: f64) -> Option<Kind> {
    if line.direction.x.abs() < SIDEWAYS_COSINE {
        return is_in_margin(line).then_some(Kind::Sideways);
    }
    if !line.is_upright() {
        return (line.size >= DIAGONAL_SIZE_MIN * body_size).then_some(Kind::Diagonal);
    }

    if !(MARGIN..1.0 - MARGIN).contains(&line.height)
        && STARTS.iter().any(|start| line.text.starts_with(start))
    {
        return Some(Kind::Footer);
    }

    let is_under = |other: &Line| {
        let rise = (other.height - line.height) / line.size;
        other.size < BODY_SIZE_MAX * body_size
            && WITHIN_LETTERS.contains(&rise)
            && other.span.overlaps(line.span)
    };
    let is_large = line.size >= UPRIGHT_SIZE_MIN * body_size && line.text.chars().nth(3).is_some();
    (is_large && page.iter().take(1000).any(is_under)).then_some(Kind::Upright)
}
