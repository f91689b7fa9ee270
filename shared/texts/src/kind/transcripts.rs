//! Recognises transcripts in plain text by their times.

use crate::turns::is_name;
use std::collections::BTreeSet;

/// Otter has keywords and the speakers' names before the first turn.
const TITLE_BYTES_MAX: usize = 500;

fn is_time(text: &str) -> bool {
    let parts: Vec<&str> = text.split(':').collect();
    (2..=3).contains(&parts.len())
        && parts
            .iter()
            .all(|part| (1..=2).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_digit()))
        && parts[parts.len() - 1].len() == 2
}

/// The speaker and the time on the line before a turn: `Mira Holt   0:03` (Teams, Otter), `[Mira Holt] 09:12:00` (Zoom), or just
/// `0:03` (YouTube).
pub fn heading(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let name = line.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == ':');
    let is_set_off = name.is_empty() || ["  ", "\t", "] ", "\u{A0} "].iter().any(|gap| name.ends_with(gap));
    (line.len() < 80 && is_set_off && is_time(&line[name.len()..]))
        .then(|| (name.trim().trim_matches(['[', ']']), &line[name.len()..]))
}

/// The time at the start of a line, and the rest: `[00:00.000 --> 00:02.300]` (Whisper), `[0.00s -> 2.30s]`, `[00:12.50]` (LRC).
pub fn stamp(line: &str) -> Option<(&str, &str)> {
    let (stamp, rest) = line.trim_start().strip_prefix('[')?.split_once(']')?;
    let is_stamp = stamp.starts_with(|letter: char| letter.is_ascii_digit())
        && stamp.chars().all(|letter| letter.is_ascii_digit() || ":.,->s ".contains(letter))
        && (stamp.contains("->") || is_time(stamp.split('.').next()?));
    is_stamp.then(|| (stamp.split([' ', '-']).next().unwrap_or(stamp), rest))
}

/// Times of day, as in a diary or a log, rarely begin at zero.
pub fn is_transcript(head: &str) -> bool {
    let bytes = head.as_bytes();
    let has_time =
        memchr::memchr_iter(b':', bytes).any(|at| bytes.get(at + 1).is_some_and(u8::is_ascii_digit));
    if !has_time && !super::has(bytes, b"->") {
        return false;
    }
    let lines: Vec<&str> = crate::filled_lines(head).collect();
    let is_early = |time: &str| {
        matches!(time.trim_start_matches('0').as_bytes(), [b':', ..] | [b'1' | b'2', b':', _, _])
    };
    let stamps: Vec<(&str, &&str)> = lines.iter().filter_map(|line| Some((stamp(line)?.0, line))).collect();
    if let Some((time, line)) = stamps.first().filter(|_| stamps.len() * 2 > lines.len()) {
        return line.contains("->") || stamps.len() > 2 && is_early(time);
    }
    let Some(first) = lines.iter().take(8).position(|line| heading(line).is_some()) else { return false };
    let turns =
        lines.windows(2).filter(|pair| heading(pair[0]).is_some() && heading(pair[1]).is_none()).count();
    let headings: Vec<(&str, &str)> = lines.iter().filter_map(|line| heading(line)).collect();
    let names: BTreeSet<&str> = headings.iter().map(|(name, _)| *name).collect();
    let has_speakers = match headings[0] {
        // Verses begin with chapter 1.
        ("", time) => time.starts_with('0') && is_early(time),
        // In a list of songs, no title returns.
        (_, time) => {
            (is_early(time) || lines[first].starts_with('['))
                && (names.len() < headings.len()
                    || headings.len() <= 3 && names.iter().all(|name| is_name(name)))
        }
    };
    has_speakers
        && turns > 1
        && turns + 1 >= headings.len()
        && lines[..first].concat().len() <= TITLE_BYTES_MAX
}
