//! Reader for subtitles: extracts what is said, once, without names, times or styling.

pub mod captions;
mod repeats;

use crate::input::lines::Lines;
use crate::input::{Fraction, Refusal, Remark};
use crate::readers::transcript::{self, Speakers, may_be_title};
use crate::readers::turns::{self, Turns};
use crate::records::markup::entity;
use captions::{after_timing, heading, is_timing, stamp};
use repeats::Repeats;
use std::collections::BTreeMap;

/// Of the cues. A turn takes several, and only its first may have the name.
const LABELLED: Fraction = Fraction(1, 3);
/// One label among fewer shows nothing.
const CUES_MIN: usize = 4;
/// A longer cue is split.
const CUE_LINES_MAX: usize = 50;
/// A longer line is not repeated for each of its times.
const CHORUS_BYTES_MAX: usize = 300;
const SPEAKERS_MAX: usize = 1000;

#[derive(Default)]
struct Cue<'a> {
    start: &'a str,
    speaker: Option<&'a str>,
    /// With their markup.
    lines: Vec<&'a str>,
}

type Visit<'a> = &'a mut dyn FnMut(&Cue<'_>) -> Result<(), Refusal>;

/// Reads SubRip, WebVTT, SBV, SubStation Alpha, MicroDVD, LRC or a transcript, regardless of the file's extension.
pub fn read(text: &str, mut turns: Turns<'_, '_>) -> Result<Vec<Remark>, Refusal> {
    let text = text.trim_start_matches('\u{FEFF}').trim_start();
    let (lines, mut notes) = (text.lines().map(str::trim), Vec::new());
    if text.starts_with("WEBVTT") || lines.clone().any(is_timing) {
        spoken_once(&mut turns, |visit| cues(text, visit))?;
    } else if text.starts_with("[Script Info]") || lines.clone().any(|line| line.starts_with("Dialogue:")) {
        substation(text, &mut turns)?;
    } else if lines.clone().any(|line| after_frames(line).is_some()) {
        // A caption of the first frame may hold the frame rate.
        for line in lines.filter(|line| !line.starts_with("{1}{1}") && !line.starts_with("{DEFAULT}")) {
            turns.begin_caption("");
            for line in strip_overrides(after_frames(line).unwrap_or(line)).split('|') {
                turns.line(&strip_markup(line), None)?;
            }
        }
    } else if let Some(speakers) =
        Speakers::of(text).filter(|_| !lines.clone().any(|line| stamp(line).is_some()))
    {
        return transcript::read(&speakers, Lines::Document(text), turns).map(|()| vec![Remark::Transcript]);
    } else if lines.clone().any(|line| stamp(line).is_some() || heading(line).is_some()) {
        spoken_once(&mut turns, |visit| timed_lines(text, visit))?;
        notes.push(Remark::Transcript);
    } else {
        return turns.unchanged(text).map(|()| vec![Remark::NoTimings]);
    }
    turns.finish().map(|()| notes)
}

/// Goes over the cues twice: only the whole file shows whether names and repeats are its rule.
fn spoken_once(
    turns: &mut Turns<'_, '_>,
    cues: impl Fn(Visit<'_>) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let (mut repeats, mut all, mut labels) = (Repeats::default(), 0, BTreeMap::<String, usize>::new());
    cues(&mut |cue| {
        repeats.observe(cue);
        all += 1;
        let first = cue.lines.first().map(|line| strip_markup(line)).unwrap_or_default();
        if let Some((name, _)) =
            turns::label(&first).filter(|(name, _)| labels.len() < SPEAKERS_MAX || labels.contains_key(*name))
        {
            *labels.entry(name.to_owned()).or_default() += 1;
        }
        Ok(())
    })?;
    repeats.restart();
    // `The point is this: …` has no speaker.
    labels.retain(|name, count| *count > 1 || turns::is_name(name));
    if LABELLED.is_reached(labels.values().sum(), all.max(CUES_MIN)) {
        turns.speakers = labels.into_keys().collect();
    }
    cues(&mut |cue| {
        turns.begin_caption(cue.start);
        repeats.new_lines(cue).iter().try_for_each(|line| turns.line(line, cue.speaker))
    })
}

impl<'a> Cue<'a> {
    /// Passes on this cue unless it is empty, and begins the next.
    fn begin(&mut self, start: &'a str, speaker: Option<&'a str>, visit: Visit<'_>) -> Result<(), Refusal> {
        let cue = std::mem::replace(self, Cue { start, speaker, lines: Vec::new() });
        if cue.lines.is_empty() { Ok(()) } else { visit(&cue) }
    }

    fn push(&mut self, line: &'a str, visit: Visit<'_>) -> Result<(), Refusal> {
        if self.lines.len() == CUE_LINES_MAX {
            self.begin(self.start, self.speaker, visit)?;
        }
        self.lines.extend(Some(line.trim()).filter(|line| !line.is_empty()));
        Ok(())
    }
}

/// Reads the formats in which a cue's text follows its timing line.
fn cues(text: &str, visit: Visit<'_>) -> Result<(), Refusal> {
    let is_webvtt = text.starts_with("WEBVTT");
    // The first transcripts of Teams write times without leading zeros, and the speaker on a line of its own.
    let has_name_lines = text.starts_with("0:0:");
    let (mut is_in_cue, mut is_after_blank, mut cue) = (false, false, Cue::default());
    // What precedes the first cue is left out, unless it is the preface of a transcript. Its cues have no numbers.
    let before: Vec<&str> = text.lines().map(str::trim).take_while(|line| !is_timing(line)).collect();
    let is_numbered = before.last().is_some_and(|line| line.parse::<u32>().is_ok());
    is_in_cue |= !is_webvtt && !is_numbered && !before.into_iter().all(may_be_title);
    let mut lines = text.lines();
    while let Some(line) = lines.next() {
        let content = line.trim().trim_start_matches('\u{FEFF}');
        let may_be_id = is_webvtt && is_after_blank || content.parse::<u32>().is_ok();
        let is_id = || {
            may_be_id
                && lines
                    .clone()
                    .find(|next| !is_after_blank || is_webvtt || !next.trim().is_empty())
                    .is_some_and(is_timing)
        };
        if is_timing(content) {
            is_in_cue = true;
            let start = content
                .split_once("->")
                .or(content.split_once(','))
                .map_or("", |(start, _)| start.trim_end_matches('-'));
            cue.begin(start, if has_name_lines { lines.next().map(str::trim) } else { None }, visit)?;
            cue.push(after_timing(content), visit)?;
        } else if is_webvtt
            && is_after_blank
            && ["NOTE", "STYLE", "REGION"].iter().any(|block| line.starts_with(block))
        {
            is_in_cue = false;
        } else if is_in_cue && !content.is_empty() && !is_id() {
            if let Some((_, name)) =
                content.strip_prefix("<v").and_then(|tag| tag.split_once('>')?.0.split_once(' '))
            {
                cue.begin(cue.start, Some(name), visit)?;
            }
            cue.push(content, visit)?;
        }
        is_after_blank = if is_webvtt { line.is_empty() } else { content.is_empty() };
    }
    cue.begin("", None, visit)
}

/// Reads the formats with a time before each line.
fn timed_lines(text: &str, visit: Visit<'_>) -> Result<(), Refusal> {
    let has_stamps = text.lines().filter_map(stamp).count() > text.lines().filter_map(heading).count();
    // LRC has tags such as `[ar:Mira]` before its first time.
    let mut before = text.lines().take_while(|line| stamp(line).is_none() && heading(line).is_none());
    let has_title = before.all(|line| line.starts_with('[') || may_be_title(line.trim()));

    let mut cue = Cue::default();
    for mut line in text.lines() {
        if let Some(time) = heading(line).filter(|_| !has_stamps) {
            cue.begin(time, None, visit)?;
            continue;
        }
        // A song's chorus has one line with all its times.
        let mut times = 0;
        while let Some((time, rest)) = stamp(line).filter(|_| has_stamps) {
            (line, times) = (rest, times + 1);
            cue.begin(time, None, visit)?;
        }
        if !cue.start.is_empty() || !has_title {
            let times = if line.len() > CHORUS_BYTES_MAX { 1 } else { times.clamp(1, CUE_LINES_MAX) };
            (0..times).try_for_each(|_| cue.push(line, visit))?;
        }
    }
    cue.begin("", None, visit)
}

fn substation(text: &str, turns: &mut Turns<'_, '_>) -> Result<(), Refusal> {
    let (mut fields, mut name_at) = (10, Some(4));
    for line in text.lines().map(str::trim) {
        if let Some(format) = line.strip_prefix("Format:").filter(|format| format.ends_with("Text")) {
            fields = format.split(',').count();
            name_at = format.split(',').position(|field| matches!(field.trim(), "Name" | "Actor"));
        } else if let Some(event) = line.strip_prefix("Dialogue:") {
            let name = name_at.and_then(|at| event.split(',').nth(at)).filter(|name| !name.is_empty());
            let caption = strip_overrides(event.splitn(fields, ',').last().unwrap_or_default());
            turns.begin_caption(event.split(',').nth(1).unwrap_or_default());
            for line in caption.replace("\\h", " ").replace("\\n", " ").split("\\N") {
                turns.line(line, name)?;
            }
        }
    }
    Ok(())
}

/// Strips everything in braces, and the vector drawings between `{\p1}` and `{\p0}`.
fn strip_overrides(mut rest: &str) -> String {
    let (mut words, mut is_drawing) = (String::new(), false);
    while let Some((before, inside)) = rest.split_once('{')
        && let Some((codes, after)) = inside.split_once('}')
    {
        words.push_str(if is_drawing { " " } else { before });
        let scale = codes.rsplit('\\').find_map(|code| code.strip_prefix('p')?.parse::<u8>().ok());
        (is_drawing, rest) = (scale.map_or(is_drawing, |scale| scale > 0), after);
    }
    if is_drawing { words } else { words + rest }
}

/// The text after `{25}{75}` (MicroDVD) or `[25][75]` (MPL2).
fn after_frames(line: &str) -> Option<&str> {
    (0..2).try_fold(line, |rest, _| {
        rest.strip_prefix(['{', '['])?.trim_start_matches(char::is_numeric).strip_prefix(['}', ']'])
    })
}

/// Strips tags such as `<i>` and `{\an8}`, and decodes character references.
fn strip_markup(line: &str) -> String {
    let (mut words, mut rest) = (String::new(), line);
    while let Some(at) = rest.find(['<', '{', '&', '\\']) {
        words.push_str(&rest[..at]);
        rest = &rest[at..];
        let (letter, end) = match rest.as_bytes()[0] {
            b'<' => (None, rest.find('>')),
            b'{' if rest.starts_with("{\\") => (None, rest.find('}')),
            b'&' => entity(rest).map_or((Some('&'), Some(0)), |(letter, bytes)| (letter, Some(bytes - 1))),
            // A line break left over from conversion from SubStation Alpha.
            b'\\' if rest.starts_with("\\N") => (Some(' '), Some(1)),
            sign => (Some(char::from(sign)), Some(0)),
        };
        let Some(end) = end else { break };
        words.extend(letter);
        rest = &rest[end + 1..];
    }
    words + rest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;

    fn check(text: &str, expected: &str) {
        assert_eq!(text_of(|out| read(text, Turns::as_text(out)).map(drop)).unwrap(), expected, "{text}");
    }

    #[test]
    fn character_references_are_decoded() {
        let film = "WEBVTT\n\n00:01.000 --> 00:02.000\nIt&#39;s a caf&eacute; &amp; a bar, R&D; &lt;3\n";
        check(film, "It's a café & a bar, R&D; <3\n");
    }

    #[test]
    fn times_in_dialogue_are_not_cue_timings() {
        check(
            "1\n00:01,0 --> 00:02,0 X1:40\nAt 10:30\n10:30, 11:00 or noon\n",
            "At 10:30\n10:30, 11:00 or noon\n",
        );
        check("WEBVTT\n\n00:01.000 --> 00:02.000align:start\nyes\n", "yes\n");
        check("0:00:01.000,0:00:03.500\nyes\n", "yes\n");
        check("0:01 --> 0:02\n{\\an8}one\\Ntwo C:\\x {\n", "one two C:\\x {\n");
    }

    #[test]
    fn roll_up_captions_are_read_once() {
        let film = "WEBVTT\n\n00:00.1 --> 00:02.3 align:start\n \nthe<00:00:00.480><c> boat</c>\n\n00:02.3 --> 00:02.4\nthe boat\n \n
00:02.4 --> 00:04.3\nthe boat\nis<00:00:03.000><c> late</c>\n\n";
        check(film, "the boat\nis late\n");
        let film = "WEBVTT\n\n0:01 --> 0:02\n<v Ann><c>No!</c>\n\n0:02 --> 0:03\nNo!\n";
        check(film, "No!\x0B\nNo!\n");
        check("1\n0:01 --> 0:02\nNo!\n \n2\n0:02 --> 0:03\nNo!\n", "No!\x0B\nNo!\n");
    }
}
