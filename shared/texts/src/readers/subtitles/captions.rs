//! Recognises captions in plain text by their times. [`transcript`](crate::readers::transcript) recognises speakers.

use crate::readers::transcript::{Speakers, TITLE_BYTES_MAX, is_early, is_in_time, is_time};

/// Before the first time.
const TITLE_LINES_MAX: usize = 8;
/// A number, the times and two lines of text, and one line to spare.
const LINES_PER_CUE_MAX: usize = 5;

/// A line that has only a time, as YouTube writes before each caption.
pub fn heading(line: &str) -> Option<&str> {
    Some(line.trim()).filter(|line| is_time(line))
}

/// The time at the start of a line, and the rest: `[00:00.000 --> 00:02.300]` (Whisper), `[0.00s -> 2.30s]`, `[00:12.50]` (LRC).
pub fn stamp(line: &str) -> Option<(&str, &str)> {
    let (stamp, rest) = line.trim_start().strip_prefix('[')?.split_once(']')?;
    let is_stamp = stamp.starts_with(|letter: char| letter.is_ascii_digit())
        && stamp.chars().all(|letter| letter.is_ascii_digit() || ":.,->s ".contains(letter))
        && (stamp.contains("->") || is_time(stamp));
    is_stamp.then(|| (stamp.split([' ', '-']).next().unwrap_or(stamp), rest))
}

/// Whether a document begins like WebVTT, or like the first transcripts of Teams.
pub fn begins_with_cue(text: &str) -> bool {
    let head = text[..text.floor_char_boundary(crate::input::HEAD_BYTES)].trim_start();
    head.starts_with("WEBVTT") || head.starts_with("0:0") && head.contains(" --> ")
}

/// Times of day, as in a diary or a log, rarely begin at zero.
pub fn has_times(head: &str) -> bool {
    let bytes = head.as_bytes();
    let has_time = memchr::memchr_iter(b':', bytes).any(|at| is_in_time(bytes, at));
    if !has_time && !crate::input::bytes::has(bytes, b"->") {
        return false;
    }

    let lines: Vec<&str> = crate::input::bytes::filled_lines(head).collect();
    // Whisper and others save cues without the line `WEBVTT`. A manual that shows a few cues has more around them.
    // A rota has no fractions of seconds.
    let has_fraction =
        |line: &str| line.split_once("-->").is_some_and(|(start, _)| start.contains(['.', ',']));
    let cues = lines.iter().filter(|line| has_fraction(line) && is_timing(line.trim())).count();
    if cues > 1 && cues * LINES_PER_CUE_MAX >= lines.len() {
        return true;
    }

    let stamps: Vec<(&str, &&str)> = lines.iter().filter_map(|line| Some((stamp(line)?.0, line))).collect();
    if let Some((time, line)) = stamps.first().filter(|_| stamps.len() * 2 > lines.len()) {
        return line.contains("->") || stamps.len() > 2 && is_early(time) && Speakers::of(head).is_none();
    }

    let Some(first) = lines.iter().take(TITLE_LINES_MAX).position(|line| heading(line).is_some()) else {
        return false;
    };
    let headings = lines.iter().filter_map(|line| heading(line)).count();
    let captions =
        lines.windows(2).filter(|pair| heading(pair[0]).is_some() && heading(pair[1]).is_none()).count();
    // Verses begin with chapter 1.
    let begins_at_zero = lines[first].trim_start().starts_with('0') && is_early(lines[first].trim());
    begins_at_zero
        && captions > 1
        && captions + 1 >= headings
        && lines[..first].concat().len() <= TITLE_BYTES_MAX
        && Speakers::of(head).is_none()
}

/// `00:00:01,000 --> 00:00:03,500`, or `0:00:01.000,0:00:03.500`. Machine translation adds spaces and changes the arrow.
pub fn is_timing(line: &str) -> bool {
    let in_timestamp =
        |letter: char| letter.is_numeric() || letter.is_whitespace() || ":.,-：，،".contains(letter);
    let is_timestamp = |text: &str| text.contains([':', '：']) && text.chars().all(in_timestamp);
    match line.split_once(['>', '→']) {
        // Cue settings may follow the end time.
        Some((from, to)) => {
            is_timestamp(from.trim_end_matches(['–', '—', ' ']))
                && to.split(|letter| !in_timestamp(letter)).next().is_some_and(is_timestamp)
        }
        None => line.split_once(',').is_some_and(|(from, to)| {
            [from, to].iter().all(|timestamp| is_timestamp(timestamp) && timestamp.contains('.'))
        }),
    }
}

/// What is said on the line of a cue's times. Settings such as `align:start` may stand there too.
pub fn after_timing(line: &str) -> &str {
    let end = line.split_once("--> ").map_or("", |(_, end)| end.trim_start());
    let rest = end.split_once(' ').map_or("", |(_, rest)| rest);
    let is_setting =
        |word: &str| word.contains(':') && !word.ends_with(':') || !word.contains(char::is_alphabetic);
    if rest.split_whitespace().all(is_setting) { "" } else { rest }
}
