//! Removes running heads, footers and page numbers.
//!
//! Few documents mark them, so they are recognised by position and repetition. Lines are compared by their letters alone,
//! because the page number changes, and the spaces around it change with its width.

use super::line::Line;
use super::lines::median;
use crate::input::Fraction;
use std::collections::{BTreeMap, BTreeSet};

/// Two pages can begin alike by chance.
const PAGES_MIN: usize = 3;
/// Of the pages. Headers often alternate between left and right ones.
const WITH_HEADER: Fraction = Fraction(2, 5);
/// Relative to the body. A running head is no larger than that.
const HEADING_SIZE_MIN: f64 = 1.15;
/// Of the page: about four points.
const SAME_HEIGHT: f64 = 0.005;
/// On either side. Two of them have the same head, even if heads alternate.
const NEAR_PAGES: usize = 4;
/// The fraction of a page's height, at the top and at the bottom, in which any line may be a header or footer.
const MARGIN: f64 = 0.12;
/// The same for the first and last row of a page. LaTeX leaves wide margins.
const WIDE_MARGIN: f64 = 0.25;
/// The least distance between the baselines of such a row and of the body, in ems.
const DISTANCE_MIN: f64 = 1.7;

/// The top or bottom row of a page, set apart from the body.
struct Row {
    /// The indexes of its lines.
    lines: Vec<usize>,
    height: f64,
    letters: String,
    /// The numbers at its start and end.
    numbers: Vec<usize>,
    is_page_number: bool,
    has_tab: bool,
    is_heading: bool,
}

/// Removes them from all pages, unless the document has no other text.
pub fn remove(pages: &mut [Vec<Line>]) {
    let mut removed = repeated_lines(pages);
    let body_size = median(pages.iter().flatten().map(|line| line.size));
    for edge in [0.0, 1.0] {
        let rows: Vec<Option<Row>> = pages.iter().map(|lines| outer_row(lines, edge, body_size)).collect();
        for (page, row) in rows.iter().enumerate() {
            if let Some(row) = row.as_ref().filter(|row| row.is_page_number || is_running(row, page, &rows)) {
                removed.extend(row.lines.iter().map(|line| (page, *line)));
            }
        }
    }
    let table_rows = table_rows(pages, &removed);
    removed.retain(|(page, line)| !table_rows.contains(&letters_of(&pages[*page][*line].text)));
    if removed.len() < pages.iter().map(Vec::len).sum() {
        for (page, line) in removed {
            pages[page][line].text.clear();
        }
        pages.iter_mut().for_each(|lines| lines.retain(|line| !line.text.is_empty()));
    }
}

/// Finds margin lines that recur on at least 3 and over 40% of the pages. Returns the page and index of each.
fn repeated_lines(pages: &[Vec<Line>]) -> BTreeSet<(usize, usize)> {
    let mut positions: BTreeMap<String, Vec<(usize, usize)>> = BTreeMap::new();
    for (page, lines) in pages.iter().enumerate() {
        for (at, line) in
            lines.iter().enumerate().filter(|(_, line)| !(MARGIN..1.0 - MARGIN).contains(&line.height))
        {
            let letters = letters_of(&line.text);
            if !letters.is_empty() || is_page_number(&line.text) {
                positions.entry(letters).or_default().push((page, at));
            }
        }
    }
    positions.retain(|_, positions| {
        let times = positions.chunk_by(|one, other| one.0 == other.0).count();
        // Many alike on one page are the rows of a table.
        times >= PAGES_MIN && WITH_HEADER.is_exceeded(times, pages.len()) && positions.len() <= times * 2
    });
    positions.into_values().flatten().collect()
}

/// The letters of lines that recur in the body at least as often as among the `candidates`, as in a log or a table.
fn table_rows(pages: &[Vec<Line>], candidates: &BTreeSet<(usize, usize)>) -> BTreeSet<String> {
    let mut times: BTreeMap<String, isize> = BTreeMap::new();
    for line in pages.iter().flatten().filter(|line| (WIDE_MARGIN..1.0 - WIDE_MARGIN).contains(&line.height))
    {
        *times.entry(letters_of(&line.text)).or_default() += 1;
    }
    times.retain(|letters, times| !letters.is_empty() && *times >= 3);
    for (page, line) in candidates {
        times.entry(letters_of(&pages[*page][*line].text)).and_modify(|times| *times -= 1);
    }
    times.retain(|_, times| *times >= 0);
    times.into_keys().collect()
}

/// Returns the row nearest to `edge`, which is 0 for the bottom and 1 for the top.
fn outer_row(lines: &[Line], edge: f64, body_size: f64) -> Option<Row> {
    let depth = |line: &Line| (line.height - edge).abs();
    let outer = lines.iter().min_by(|one, other| depth(one).total_cmp(&depth(other)))?;
    let within =
        |ems: f64| (0..lines.len()).filter(move |at| depth(&lines[*at]) - depth(outer) < ems * outer.size);
    let row: Vec<usize> = within(0.5).collect();
    let text = row.iter().map(|at| lines[*at].text.as_str()).collect::<Vec<_>>().join(" ");
    (depth(outer) < WIDE_MARGIN && within(DISTANCE_MIN).count() == row.len()).then(|| Row {
        height: outer.height,
        letters: letters_of(&text),
        numbers: [text.split(' ').next(), text.rsplit(' ').next()]
            .into_iter()
            .flatten()
            .filter_map(number)
            .collect(),
        is_page_number: is_page_number(&text),
        has_tab: row.len() > 1 || outer.has_tab,
        is_heading: outer.size > HEADING_SIZE_MIN * body_size,
        lines: row,
    })
}

/// Whether nearby pages repeat a row or continue its page number. This finds heads that change with each section.
fn is_running(row: &Row, page: usize, rows: &[Option<Row>]) -> bool {
    let (mut repeats, mut is_numbered) = (0, false);
    for other_page in (page.saturating_sub(NEAR_PAGES)..rows.len().min(page + NEAR_PAGES + 1))
        .filter(|other| *other != page)
    {
        let Some(other) =
            rows[other_page].as_ref().filter(|other| (other.height - row.height).abs() < SAME_HEIGHT)
        else {
            continue;
        };
        let is_alike = !row.letters.is_empty() && other.letters == row.letters;
        let counts_pages =
            row.numbers.iter().any(|own| other.numbers.iter().any(|its| own + other_page == its + page));
        repeats += usize::from(is_alike);
        is_numbered |= counts_pages && (is_alike || row.has_tab);
    }
    let is_on_both_pages = rows.len() == 2 && repeats == 1 && !(MARGIN..1.0 - MARGIN).contains(&row.height);
    !row.is_heading && (is_numbered || repeats >= 2 || is_on_both_pages)
}

pub fn letters_of(line: &str) -> String {
    line.chars().filter(|letter| letter.is_alphabetic()).collect()
}

/// Whether a line is like `7`, `- 7 -`, `7/12` or `vii`.
fn is_page_number(line: &str) -> bool {
    line.splitn(2, '/').all(|part| number(part.trim_matches([' ', '-', '–', '—', '−', '[', ']'])).is_some())
}

/// Parses a page number: up to four digits, or a lowercase Roman numeral below 40.
fn number(word: &str) -> Option<usize> {
    const ONES: [&str; 10] = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"];
    let ones = word.trim_start_matches('x');
    let roman =
        ONES.iter().position(|numeral| *numeral == ones).map(|value| value + 10 * (word.len() - ones.len()));
    roman.filter(|value| (1..40).contains(value)).or(word.parse().ok().filter(|value| *value < 10_000))
}
