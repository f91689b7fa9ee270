//! Removes the line numbers of preprints, court papers and editions.
//!
//! They are runs of ascending numbers in a strip that no text enters. So are the numbers of a table's rows, but those do not stand next
//! to prose, and do not start over on each page.

use super::line::{End, Line, Span};
use crate::input::Fraction;
use crate::readers::turns::ends_sentence;

/// Figures and references have no line numbers.
const NUMBERED_PAGES: Fraction = Fraction(1, 3);
/// Of the page's width and height: about two and four points.
const SAME_PLACE: f64 = 0.004;
const SAME_HEIGHT: f64 = 0.005;
/// Of a strip's numbers. The others may be page numbers or the marks of notes.
const IN_RUN: Fraction = Fraction(2, 3);
/// Of the numbers. A title or a wide formula may reach into their strip.
const CROSSING_MAX: Fraction = Fraction(1, 10);
/// Of the lines that the numbers count. Some of those are empty, and two columns may share them.
const LINES_MIN: Fraction = Fraction(2, 3);
const LINES_MAX: Fraction = Fraction(5, 2);
/// Of the lines. In prose, that many end within a sentence and are followed by a small letter.
const CONTINUED: Fraction = Fraction(1, 4);
/// Of the lines of a court's first page.
const IN_CAPITALS: Fraction = Fraction(1, 4);
/// Of the page. Its numbers run from top to bottom.
const COURT_HEIGHT_MIN: f64 = 0.6;
/// In a list, some entries have two lines, so the next number is nearly twice as far.
const WIDE_STEP: f64 = 1.7;
const WIDE_STEPS: Fraction = Fraction(1, 3);
const LINES_PER_ENTRY: Fraction = Fraction(5, 4);
const RUN_MIN: usize = 3;
const LONG_RUN: usize = 20;
/// Every line is numbered, or every few.
const STEPS: [u32; 5] = [1, 5, 10, 4, 3];
/// A page of a court's transcript or pleading has this many numbers.
const COURT_LINES: std::ops::RangeInclusive<usize> = 22..=32;
/// A timeline has these in its margin.
const YEARS: std::ops::Range<u32> = 1500..2100;
/// A shorter line does not show whether it is prose.
const PROSE_WORDS_MIN: usize = 5;
/// A page with more has a table of numbers.
const STRIPS_MAX: usize = 12;

#[derive(Clone, Copy)]
struct Number {
    line: usize,
    end: End,
    value: u32,
    span: Span,
    height: f64,
}

/// Numbers of one page, from the top.
struct Run {
    numbers: Vec<Number>,
    step: u32,
}

/// Returns how many it has removed.
pub fn remove(pages: &mut [Vec<Line>]) -> usize {
    let runs: Vec<Vec<Run>> = pages.iter().map(|lines| runs_of(lines)).collect();
    let mut strips: Vec<Span> = Vec::new();
    let mut numbered_pages = 0;
    let mut longest = 0;
    for (lines, runs) in pages.iter().zip(&runs) {
        let before = strips.len();
        for run in runs.iter().filter(|run| run.numbers_lines(lines)) {
            strips.push(run.span());
            longest = longest.max(run.numbers.len());
        }
        numbered_pages += usize::from(strips.len() > before);
    }
    // A short list can look like that on a page or two.
    if longest < LONG_RUN
        && !NUMBERED_PAGES.is_reached(numbered_pages, pages.iter().filter(|lines| !lines.is_empty()).count())
    {
        return 0;
    }

    let mut removed = 0;
    for (lines, runs) in pages.iter_mut().zip(&runs) {
        for run in runs.iter().filter(|run| strips.iter().any(|strip| strip.overlaps(run.span()))) {
            for number in &run.numbers {
                lines[number.line].remove_number(number.end);
            }
            removed += run.numbers.len();
        }
        lines.retain(|line| !line.text.is_empty());
    }
    removed
}

fn runs_of(lines: &[Line]) -> Vec<Run> {
    let mut numbers = Vec::new();
    for (at, line) in lines.iter().enumerate().filter(|(_, line)| line.is_upright()) {
        for end in [End::Left, End::Right] {
            numbers.extend(line.number(end).map(|it| Number {
                line: at,
                end,
                value: it.value,
                span: it.span,
                height: line.height,
            }));
        }
    }

    // Numbers are aligned on either side, so those of one strip overlap.
    numbers.sort_by(|one, other| one.span.left.total_cmp(&other.span.left));
    let strips = numbers.chunk_by_mut(|one, next| {
        one.span.overlaps(next.span) || next.span.left - one.span.right < SAME_PLACE
    });
    let runs = strips.filter(|strip| strip.len() >= RUN_MIN).take(STRIPS_MAX).filter_map(run_in);
    runs.filter(|run| run.is_clear_of(lines)).collect()
}

/// The numbers of a strip that follow or precede another by its usual step. A page number does not.
fn run_in(strip: &mut [Number]) -> Option<Run> {
    strip.sort_by(|one, other| other.height.total_cmp(&one.height));
    let follows = |at: usize, step| {
        at > 0 && strip.get(at).is_some_and(|number| number.value == strip[at - 1].value + step)
    };
    let step = STEPS
        .into_iter()
        .rev()
        .max_by_key(|step| (0..strip.len()).filter(|at| follows(*at, *step)).count())?;

    let in_run = (0..strip.len()).filter(|at| follows(*at, step) || follows(at + 1, step));
    let numbers: Vec<Number> = in_run.map(|at| strip[at]).collect();
    (numbers.len() >= RUN_MIN && IN_RUN.is_reached(numbers.len(), strip.len()))
        .then_some(Run { numbers, step })
}

impl Run {
    fn span(&self) -> Span {
        self.numbers.iter().map(|number| number.span).reduce(Span::union).unwrap_or_default()
    }

    /// The lines with text between its first number and its last.
    fn text_lines<'a>(&self, lines: &'a [Line]) -> impl Iterator<Item = &'a Line> + Clone {
        let heights =
            self.numbers[self.numbers.len() - 1].height - SAME_HEIGHT..=self.numbers[0].height + SAME_HEIGHT;
        lines.iter().filter(move |line| {
            line.is_upright() && line.text_span.is_some() && heights.contains(&line.height)
        })
    }

    fn is_clear_of(&self, lines: &[Line]) -> bool {
        let span = self.span();
        let crossing = self
            .text_lines(lines)
            .filter(|line| line.text_span.is_some_and(|text| text.overlaps(span)))
            .count();
        !CROSSING_MAX.is_exceeded(crossing, self.numbers.len())
    }

    /// Whether it shows by itself that the document's lines are numbered.
    fn numbers_lines(&self, lines: &[Line]) -> bool {
        let own: Vec<&Line> = self.text_lines(lines).collect();
        let on_page = lines.iter().filter(|line| line.text_span.is_some()).count();
        let is_table = own.iter().filter(|line| line.has_tab_in_text).count() * 2 > own.len();
        let expected = (self.numbers.len() - 1) * self.step as usize + 1;
        let has_too_many_lines = LINES_MAX.is_exceeded(own.len(), expected);
        if self.step > 1 {
            let are_multiples = self.numbers.iter().all(|number| number.value.is_multiple_of(self.step));
            let are_years = YEARS.contains(&self.numbers[0].value);
            return are_multiples
                && !are_years
                && !is_table
                && !has_too_many_lines
                && LINES_MIN.is_reached(own.len(), expected);
        }

        let is_continued = |pair: &&[&Line]| {
            let [line, next] = [pair[0], pair[1]].map(Line::without_numbers);
            line.split(' ').count() >= PROSE_WORDS_MIN
                && !ends_sentence(line)
                && next.starts_with(|it: char| it.is_alphabetic() && !it.is_uppercase())
        };
        let continued = own.windows(2).filter(is_continued).count();
        let is_prose = CONTINUED.is_reached(continued, own.len())
            && !is_table
            && !has_too_many_lines
            && !self.numbers_entries(lines);

        // A court's first page has no prose, but capitals and numbered lines that are empty.
        let has_capitals = IN_CAPITALS.is_exceeded(
            own.iter().filter(|line| !line.text.contains(char::is_lowercase)).count(),
            own.len(),
        );
        let is_list = continued <= 2 && (is_table || own.len() >= expected && !has_capitals);
        let fills_page =
            self.numbers[0].height - self.numbers[self.numbers.len() - 1].height > COURT_HEIGHT_MIN;
        let is_court_paper =
            self.numbers[0].value == 1 && COURT_LINES.contains(&self.numbers.len()) && fills_page && !is_list;

        !own.is_empty() && own.len() * 2 >= on_page && (is_prose || is_court_paper)
    }

    /// Whether each number begins a paragraph of its own.
    fn numbers_entries(&self, lines: &[Line]) -> bool {
        let joined =
            self.numbers.iter().map(|number| &lines[number.line]).filter(|line| line.text_span.is_some());
        let steps = self.numbers.windows(2).map(|pair| pair[0].height - pair[1].height);
        let least = steps.clone().fold(f64::MAX, f64::min);
        let is_uneven = WIDE_STEPS
            .is_exceeded(steps.filter(|step| *step > WIDE_STEP * least).count(), self.numbers.len());
        let are_capitals = joined.clone().count() * 2 > self.numbers.len()
            && joined.clone().all(|line| !line.without_numbers().starts_with(char::is_lowercase));
        is_uneven
            || are_capitals && LINES_PER_ENTRY.is_exceeded(self.text_lines(lines).count(), self.numbers.len())
    }
}
