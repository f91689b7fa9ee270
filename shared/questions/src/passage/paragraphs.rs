//! Finds paragraphs, both in texts that wrap their lines and in those where a line is a paragraph.

use super::{Paragraph, TextRun};
use base::RECORD_BOUNDARY;
use base::headings::Heading;
use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

/// How far a page reaches back for the start of its first paragraph.
pub const LOOK_BACK: usize = 2000;

/// The widths at which prose is wrapped, in characters.
const WRAPPED: RangeInclusive<usize> = 55..=130;

/// The start of the paragraph that has this byte; failing that, of its line, sentence, word or character.
pub fn start(text: &[u8], at: usize) -> usize {
    let from = at.saturating_sub(LOOK_BACK);
    let after =
        |ends: &[&[u8]]| (from..=at).rfind(|at| ends.iter().any(|end| text[from..*at].ends_with(end)));
    after(&[b"\n\n", b"\n\r\n"])
        .or((at < LOOK_BACK).then_some(0))
        .or_else(|| after(&[b"\n", &[RECORD_BOUNDARY]]))
        .or_else(|| after(&[b". ", "。".as_bytes()]))
        .or_else(|| after(&[b" "]))
        .unwrap_or_else(|| (from..=at).rfind(|at| text[*at] & 0xC0 != 0x80).unwrap_or(at))
}

fn width(line: &[u8]) -> usize {
    line.trim_ascii_end().iter().filter(|byte| **byte & 0xC0 != 0x80).count()
}

/// `text` begins at `offset`. `marks` has the start and end of each hit.
pub fn of(text: &[u8], offset: u64, marks: &BTreeMap<u64, u64>) -> Vec<Paragraph> {
    let lines: Vec<&[u8]> = text.split(|byte| matches!(*byte, b'\n' | RECORD_BOUNDARY)).collect();
    let mut widths: Vec<usize> = lines.iter().map(|line| width(line)).filter(|width| *width > 0).collect();
    widths.sort_unstable();
    let usual = widths.get(widths.len() * 9 / 10).copied().unwrap_or_default();
    // Line ends are replaced in place, so that offsets stay valid.
    let mut flowed = text.to_vec();
    let mut paragraphs = Vec::new();
    let mut start = 0;
    let mut end = 0;
    for (index, line) in lines.iter().enumerate() {
        end += line.len();
        let next = lines.get(index + 1).map_or(&b""[..], |next| next.trim_ascii());
        let next_word = next.split(|byte| *byte == b' ').next().map_or(0, width);
        let is_at_heading = lines[index..].iter().take(2).any(|line| Heading::read(line).is_some());
        if next.is_empty() || is_at_heading || usual > *WRAPPED.end() || text[end] == RECORD_BOUNDARY {
            let first = end - flowed[start..end].trim_ascii_start().len();
            let bytes = first..first + flowed[first..end].trim_ascii_end().len();
            paragraphs.extend((!bytes.is_empty()).then(|| paragraph(&flowed, bytes, offset, marks)));
            start = end + 1;
        } else if WRAPPED.contains(&usual) && (width(line) + next_word) * 5 >= usual * 4 {
            flowed[end] = b' ';
        }
        end += 1;
    }
    paragraphs
}

fn paragraph(text: &[u8], bytes: Range<usize>, offset: u64, marks: &BTreeMap<u64, u64>) -> Paragraph {
    let at = offset + bytes.start as u64;
    let mut runs = Vec::new();
    let mut done = bytes.start;
    let mut run_to = |end: usize, hit: Option<u64>| {
        let end = end.clamp(done, bytes.end);
        runs.extend((end > done).then(|| TextRun { text: with_single_spaces(&text[done..end]), hit }));
        done = end;
    };
    for (start, end) in marks.range(at..offset + bytes.end as u64) {
        run_to((start - offset) as usize, None);
        run_to((end - offset) as usize, Some(*start));
    }
    run_to(bytes.end, None);
    Paragraph { at, runs }
}

fn with_single_spaces(text: &[u8]) -> String {
    let runs = text.chunk_by(|one, next| one.is_ascii_whitespace() && next.is_ascii_whitespace());
    let bytes = runs.map(|run| match run[0] {
        _ if run.contains(&b'\n') => b'\n',
        byte if byte.is_ascii_whitespace() => b' ',
        byte => byte,
    });
    String::from_utf8_lossy(&bytes.collect::<Vec<u8>>()).into_owned()
}
