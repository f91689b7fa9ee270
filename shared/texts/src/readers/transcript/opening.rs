//! The ways in which people and programs begin a turn: a name, and perhaps a time before or after it.

use super::stage::is_in_capitals;
use crate::readers::turns::{LABEL_BYTES_MAX, is_name, label};

/// A name with its time, or with a range of times.
const HEAD_BYTES_MAX: usize = LABEL_BYTES_MAX + 40;
/// A name on a line of its own.
const BARE_BYTES_MAX: usize = 40;

/// Somebody speaks in the first three minutes of a recording.
const FIRST_TURN_SECONDS_MAX: u32 = 180;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Form {
    /// `Mira: Yes`, or `Mira [0:03]: Yes`.
    Label,
    /// `Q. Why?` and `A. So`, in a deposition.
    Letter,
    /// `[00:00:05] Mira: Yes` or `00:00:05 Mira`, which is also how chats are logged.
    Stamped,
    /// A line that has only a name and a time: `Mira   0:03` or `[Mira] 09:12:00`.
    Heading,
    /// `Mira 0:03`, whose single space makes it look like `Genesis 1:10`.
    Loose,
    /// A line that has only a name.
    Bare,
    /// `MIRA. Yes`, as in printed plays. This and the next two are too common in prose to show that a text is a transcript.
    Dotted,
    /// `[Mira] Yes` or `{Mira} Yes`.
    Bracketed,
    /// `Mira - Yes`.
    Dashed,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Opening<'a> {
    pub form: Form,
    pub name: &'a str,
    pub time: Option<&'a str>,
    /// The rest of the line.
    pub said: &'a str,
}

impl Form {
    /// Parses a line of a transcript that has this form.
    pub fn opening(self, line: &str) -> Option<Opening<'_>> {
        if matches!(self, Form::Dotted | Form::Bracketed | Form::Dashed) {
            unusual_opening(line)
        } else {
            opening(line)
        }
    }
}

/// `1:02`, `00:01:02` or `00:01:02.500`. f4 and MAXQDA write `00:01:02-5`, and Premiere adds the frame.
pub fn is_time(text: &str) -> bool {
    seconds(text).is_some()
}

pub fn seconds(time: &str) -> Option<u32> {
    let with_frame = || time.rsplit_once(':').filter(|_| time.matches(':').count() == 3);
    let (whole, fraction) = time.split_once(['.', ',', '-']).or_else(with_frame).unwrap_or((time, "0"));
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    let (before, last) = whole.rsplit_once(':')?;
    if last.len() != 2 || !is_digits(fraction) || before.matches(':').count() > 1 {
        return None;
    }
    whole.split(':').try_fold(0, |total, part| {
        Some(total * 60 + part.parse::<u32>().ok().filter(|_| part.len() <= 3 && is_digits(part))?)
    })
}

/// Whether a time is that of a recording, unlike the `09:12` of a chat or a log. Video editors begin at one hour.
pub fn is_early(time: &str) -> bool {
    let has_hours = time.matches(':').count() > 1;
    seconds(time).is_some_and(|seconds| seconds < FIRST_TURN_SECONDS_MAX + if has_hours { 3600 } else { 0 })
}

/// Splits off a time at the start, with its brackets and the end of a range.
pub fn leading_time(text: &str) -> Option<(&str, &str)> {
    let inside = text.trim_start_matches(['[', '(', '#']);
    let is_part = |letter: char| letter.is_ascii_digit() || matches!(letter, ':' | '.' | ',');
    let length = |text: &str| {
        let run = &text[..text.find(|letter| !is_part(letter)).unwrap_or(text.len())];
        let time = run.trim_end_matches([':', '.', ',']);
        is_time(time).then_some(time.len())
    };
    let (time, mut rest) = inside.split_at(length(inside)?);

    let after_dash = rest.trim_start_matches([' ', '-', '–', '>']);
    if let Some(end) = length(after_dash) {
        rest = &after_dash[end..];
    } else if let [b'-', b'0'..=b'9', ..] = rest.as_bytes() {
        rest = &rest[2..];
    }
    if inside.len() < text.len() {
        rest = rest.strip_prefix([']', ')', '#'])?;
    }
    let is_whole =
        rest.is_empty() || rest.starts_with(|letter: char| letter.is_whitespace() || letter == ':');
    (is_whole || inside.len() < text.len()).then(|| (time, rest.trim_start()))
}

/// Parses a trimmed line. It only has the form of an opening: whether the name is a speaker's depends on the rest of the text.
pub fn opening(line: &str) -> Option<Opening<'_>> {
    if let [b'Q' | b'A', b'.' | b' ', b' ' | b'\t', ..] | [b'Q' | b'A', b'\t', ..] = line.as_bytes() {
        return Some(Opening {
            form: Form::Letter,
            name: &line[..1],
            time: None,
            said: line[2..].trim_start(),
        });
    }

    // Most lines end here. The last byte is that of the wide colon.
    let head = &line.as_bytes()[..line.len().min(HEAD_BYTES_MAX)];
    if memchr::memchr3(b':', b'\t', 0x9A, head).is_none() {
        return (is_bare(line) && !line.starts_with(char::is_lowercase)).then_some(Opening {
            form: Form::Bare,
            name: line,
            time: None,
            said: "",
        });
    }

    let Some((time, rest)) = leading_time(line) else {
        // f4 and MAXQDA can number the paragraphs.
        let line =
            line.trim_start_matches(|digit: char| digit.is_ascii_digit()).strip_prefix('\t').unwrap_or(line);
        return with_time_after_name(line).or_else(|| labelled(line));
    };
    let rest = rest.trim_start_matches(['-', '–', ' ']);
    let alone = || is_bare(rest.trim_end_matches(')')).then_some((rest, ""));
    let (name, said) = labelled(rest).map(|opening| (opening.name, opening.said)).or_else(alone)?;
    Some(Opening { form: Form::Stamped, name, time: Some(time), said })
}

/// Like [`opening`], for the forms that only a known transcript has.
fn unusual_opening(line: &str) -> Option<Opening<'_>> {
    const TITLES: [&str; 7] = ["mr", "mrs", "ms", "dr", "st", "sr", "sra"];
    let head = &line[..line.floor_char_boundary(BARE_BYTES_MAX + " — ".len())];

    // Project Gutenberg writes italics as `_Mira._`.
    let (form, start, length) = if let Some(inside) = head.strip_prefix(['[', '{', '<', '_']) {
        (Form::Bracketed, 1, inside.find([']', '}', '>', '_'])?)
    } else {
        let is_title = |at: usize| TITLES.iter().any(|title| title.eq_ignore_ascii_case(&head[..at]));
        let ends_name = |(at, sign): &(usize, &str)| match *sign {
            "." => !is_title(*at) && !line[at + 1..].starts_with(char::is_alphanumeric),
            _ => head[..*at].ends_with(' ') && !line[at + sign.len()..].starts_with(char::is_alphanumeric),
        };
        let (at, sign) = head.match_indices(['.', '-', '–', '—']).find(ends_name)?;
        (if sign == "." { Form::Dotted } else { Form::Dashed }, 0, at)
    };

    let name = line[start..start + length].trim().trim_end_matches('.');
    let after_sign = line[start + length..].strip_prefix(|_| true)?;
    let said = after_sign.trim_start_matches([' ', '\t', ':', '-', '–', '—']);
    name.starts_with(char::is_alphabetic).then_some(Opening { form, name, time: None, said })
}

fn is_bare(line: &str) -> bool {
    line.len() <= BARE_BYTES_MAX
        && line.starts_with(char::is_alphabetic)
        && (line.ends_with(char::is_alphanumeric)
            || line.ends_with(')') && line.split_once(" (").is_some_and(|(name, _)| is_in_capitals(name)))
}

fn labelled(line: &str) -> Option<Opening<'_>> {
    let head = &line[..line.floor_char_boundary(HEAD_BYTES_MAX)];
    let with_dash = || head.find("-\t").map(|at| (line[..at].trim_end(), line[at + 1..].trim_start()));
    let in_bold =
        || Some((head.strip_prefix("**")?.split_once(":**")?.0, line.split_once(":**")?.1.trim_start()));
    let unidentified = || {
        head.split_once(": ")
            .filter(|(name, _)| name.bytes().all(|sign| sign == b'?'))
            .map(|(name, _)| (name, &line[name.len() + 2..]))
    };
    let (name, said) = in_bold()
        .or_else(|| label(line))
        .or_else(unidentified)
        .or_else(with_dash)
        .filter(|(name, _)| !name.is_empty())?;

    // Rev puts the time after the colon.
    let timed = leading_time(said).filter(|_| said.starts_with(['[', '(', '#']));
    let (time, said) = timed.map_or((None, said), |(time, said)| (Some(time), said));
    Some(Opening { form: Form::Label, name, time, said })
}

fn with_time_after_name(line: &str) -> Option<Opening<'_>> {
    let colon = line.find(':').filter(|at| *at <= HEAD_BYTES_MAX)?;
    let before = line[..colon].trim_end_matches(|letter: char| letter.is_ascii_digit());
    let gap = before.strip_suffix(['[', '(']).unwrap_or(before);
    let (time, rest) = leading_time(&line[gap.len()..])?;
    let name = gap.trim().trim_matches(['[', ']']).trim_end_matches([' ', '-', '–', '•', '|']);
    // A sentence may have a time in the margin.
    if !name.contains(char::is_alphabetic)
        || name.len() > LABEL_BYTES_MAX
        || name.ends_with(['.', '?', '!', ','])
    {
        return None;
    }

    let is_set_off = gap.len() < before.len()
        || (time.matches(':').count() == 2 || rest.starts_with(':')) && gap.ends_with(' ')
        || ["  ", "\t", "] ", "\u{A0} ", "• ", "| "].iter().any(|end| gap.ends_with(end));
    let (form, said) = match rest.strip_prefix(':') {
        Some(said) if is_set_off => (Form::Label, said.trim_start()),
        None if rest.is_empty() && is_set_off => (Form::Heading, rest),
        None if rest.is_empty() && gap.ends_with(' ') => (Form::Loose, rest),
        None if before.ends_with('[') && is_name(name) => (Form::Label, rest),
        _ => return None,
    };
    Some(Opening { form, name, time: Some(time), said })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_found_wherever_its_time_stands() {
        for (line, time, said) in [
            ("Mira Holt: At 10:30, yes", None, "At 10:30, yes"),
            ("Mira Holt:\t10:30", None, "10:30"),
            ("Mira Holt-\tyes", None, "yes"),
            ("Mira Holt   1:03:07", Some("1:03:07"), ""),
            ("[Mira Holt] 09:12:00", Some("09:12:00"), ""),
            ("Mira Holt (00:05):", Some("00:05"), ""),
            ("Mira Holt [00:00:05]: yes", Some("00:00:05"), "yes"),
            ("Mira Holt: (00:05) yes", Some("00:05"), "yes"),
            ("00:00:02 Mira Holt", Some("00:00:02"), ""),
            ("[00:00:02.5 - 00:00:04.0] Mira Holt: yes", Some("00:00:02.5"), "yes"),
            ("00:01:16\tMira Holt:\tyes", Some("00:01:16"), "yes"),
            ("Mira Holt 0:03", Some("0:03"), ""),
            ("Mira Holt [00:00:05] yes", Some("00:00:05"), "yes"),
            ("[00:00:05] **Mira Holt:** yes", Some("00:00:05"), "yes"),
            ("12\tMira Holt: yes", None, "yes"),
            ("Mira Holt", None, ""),
        ] {
            let found = opening(line).unwrap_or_else(|| panic!("{line}"));
            assert_eq!((found.name, found.time, found.said), ("Mira Holt", time, said), "{line}");
        }
        for line in ["We left at 10:30 and came back.", "https://example.org", "0:03"] {
            assert_eq!(opening(line), None, "{line}");
        }
    }
}
