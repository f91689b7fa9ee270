//! WhatsApp's text files, in any language: `03/04/2026, 09:12 - Mira: Hi` on Android, `[03.04.26, 09:12:00] Mira: Hi` on iOS.

use crate::input::{Refusal, Remark};
use crate::records::Records;

/// Some languages have words for "at" and "in the afternoon" in a time.
const STAMP_LETTERS_MAX: usize = 20;
/// A group's export begins with lines without a sender, which say who was added.
const NOTICES_MAX: usize = 50;
const COLUMNS: [&str; 4] = ["date", "time", "sender", "message"];
const STAMP_BYTES_MAX: usize = 64;
const SENDER_BYTES_MAX: usize = 120;

/// On iOS, this mark precedes everything that the program has written.
const LEFT_TO_RIGHT: char = '\u{200E}';
const RIGHT_TO_LEFT: char = '\u{200F}';

/// Android's placeholders for a message, apart from those in angle brackets.
const NOTICES: [&str; 21] = [
    "null",
    "This message was deleted",
    "You deleted this message",
    "Missed voice call",
    "Missed video call",
    "live location shared",
    "Waiting for this message",
    "Diese Nachricht wurde gelöscht",
    "Du hast diese Nachricht gelöscht",
    "Se eliminó este mensaje",
    "Eliminaste este mensaje",
    "Ce message a été supprimé",
    "Vous avez supprimé ce message",
    "Mensagem apagada",
    "Essa mensagem foi apagada",
    "Você apagou essa mensagem",
    "Questo messaggio è stato eliminato",
    "Hai eliminato questo messaggio",
    "Dit bericht is verwijderd",
    "Данное сообщение удалено",
    "Pesan ini telah dihapus",
];

struct Stamp<'a> {
    date: &'a str,
    /// The date's numbers, in the order of the file.
    numbers: [u32; 3],
    time: &'a str,
    /// The characters after the date's first number, and after its last.
    signs: [Option<char>; 2],
}

fn is_mark(letter: char) -> bool {
    matches!(letter, LEFT_TO_RIGHT | RIGHT_TO_LEFT | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}' | '\u{FEFF}')
}

/// Arabic, Persian and Indian digits begin at a multiple of 16, or six after it.
fn digit(letter: char) -> Option<u32> {
    let last = u32::from(letter) % 16;
    letter
        .is_numeric()
        .then(|| if ('\u{900}'..'\u{E00}').contains(&letter) { (last + 10) % 16 } else { last })
}

/// Splits the first line of a message into its stamp and the rest.
fn stamped(line: &str) -> Option<(Stamp<'_>, &str)> {
    let line = line.trim_start_matches(is_mark);
    let start = &line[..line.floor_char_boundary(STAMP_BYTES_MAX)];
    start.matches(char::is_numeric).nth(4)?;
    let (stamp, end) = match start.strip_prefix('[') {
        Some(inside) => inside.split_once(']').map(|(stamp, _)| (stamp, stamp.len() + 2))?,
        None => {
            let ends = [" - ", " – ", "\u{A0}-\u{A0}", ": "]
                .into_iter()
                .filter_map(|end| Some((start.find(end)?, end.len())));
            ends.min().map(|(at, length)| (&start[..at], at + length))?
        }
    };
    let numbers: Vec<&str> =
        stamp.split(|letter: char| !letter.is_numeric()).filter(|part| !part.is_empty()).collect();
    let letters = stamp.chars().filter(|letter| letter.is_alphabetic()).count();
    if !(5..=6).contains(&numbers.len())
        || letters > STAMP_LETTERS_MAX
        || numbers.iter().any(|number| number.chars().count() > 4)
    {
        return None;
    }
    let span = |number: &str| {
        let at = number.as_ptr() as usize - stamp.as_ptr() as usize;
        at..at + number.len()
    };
    // WhatsApp Web puts the time first.
    let is_time_first = stamp[span(numbers[0]).end..].starts_with(':');
    let date = if is_time_first { &numbers[numbers.len() - 3..] } else { &numbers[..3] };
    let (from, to) = (span(date[0]).start, span(date[2]).end);
    if from > 0 && !is_time_first {
        return None;
    }
    let time = if is_time_first { &stamp[..from] } else { &stamp[to..] };
    let signs = [span(date[0]).end, to].map(|at| stamp[at..].chars().next());
    let value = |at: usize| date[at].chars().filter_map(digit).fold(0, |number, digit| number * 10 + digit);
    let time = time.trim_start_matches([',', '.', '،', ' ']).trim_end_matches([',', ' ']);
    Some((
        Stamp { date: &stamp[from..to], numbers: [0, 1, 2].map(value), time, signs },
        line[end..].trim_start(),
    ))
}

/// Whether a text begins with a message, and has a sender in one.
pub fn is_chat(sample: &str) -> bool {
    let lines = || crate::input::bytes::filled_lines(sample);
    memchr::memchr(b':', sample.as_bytes()).is_some()
        && lines().take(3).any(|line| stamped(line).is_some())
        && lines().take(NOTICES_MAX).filter_map(stamped).any(|(_, rest)| rest.contains(": "))
}

/// The positions of the year, the month and the day, if the dates leave no doubt.
fn date_order(text: &str) -> Option<[usize; 3]> {
    let dates = || text.lines().filter_map(stamped).map(|(stamp, _)| stamp.numbers);
    let is_possible = |[year, month, day]: &[usize; 3]| {
        let in_order = dates().map(|date| [date[*year], date[*month], date[*day]]);
        dates().all(|date| date[*month] <= 12 && date[*day] <= 31)
            && (*year != 0 || in_order.into_iter().all(|[year, ..]| year > 31))
    };
    let mut possible = [[0, 1, 2], [2, 1, 0], [2, 0, 1]].into_iter().filter(is_possible);
    possible.next().filter(|_| possible.next().is_none())
}

/// The sender's text, without attachments and the program's remarks, which iOS begins with `mark`.
fn written(message: &str, is_ios: bool, mark: char) -> String {
    let is_file = |line: &str| {
        let name = line.rsplit_once(" (").filter(|_| line.ends_with(')')).map(|(name, _)| name);
        let extension = name.and_then(|name| name.rsplit_once('.')).map_or("", |(_, extension)| extension);
        matches!(
            extension,
            "jpg" | "png" | "webp" | "mp4" | "opus" | "m4a" | "mp3" | "pdf" | "vcf" | "docx" | "xlsx"
        )
    };
    let (first, more) = message.split_once('\n').unwrap_or((message, ""));
    let plain = first.trim_matches(|letter: char| is_mark(letter) || letter == ' ');
    let is_notice = is_ios && (first.starts_with([LEFT_TO_RIGHT, mark]) || first.contains("• \u{200E}"))
        || plain.starts_with('<')
            && plain.ends_with('>')
            && plain.chars().nth(1).is_some_and(char::is_alphabetic)
        || NOTICES.contains(&plain.trim_end_matches('.'))
        || plain.starts_with("Messages and calls are end-to-end encrypted.")
        || is_file(plain);
    let mut text = if is_notice { more } else { message }.trim_end();
    // `<This message was edited>`, and a caption's `image omitted`.
    if let Some((before, remark)) = text.rsplit_once(" <").filter(|_| text.ends_with('>'))
        && remark.contains(' ')
        && !remark.contains(['\n', '3'])
    {
        text = before;
    } else if let Some((before, remark)) = text.rsplit_once(" \u{200E}").filter(|_| is_ios)
        && (remark.ends_with('>')
            || remark.split(' ').count() <= 3 && remark.starts_with(char::is_alphabetic))
    {
        text = before;
    }
    text.replace(is_mark, "")
}

/// `text` has only LF as line ends.
pub fn read(text: &str, records: &mut Records<'_>) -> Result<(), Refusal> {
    records.columns(&COLUMNS, &["", "", "author", "text"].map(String::from));
    let (order, is_ios) = (date_order(text), text.trim_start_matches(is_mark).starts_with('['));
    let (mut lines, mut notices) = (text.lines().zip(1..).peekable(), 0);
    while let Some((line, number)) = lines.next() {
        let Some((stamp, rest)) = stamped(line) else { continue };
        let mut message = rest.to_owned();
        // A line of a message can begin with a phone number or a date.
        let continues = |line: &str| {
            stamped(line).is_none_or(|(next, rest)| next.signs != stamp.signs && !rest.contains(": "))
        };
        let mark = if line.starts_with(RIGHT_TO_LEFT) { RIGHT_TO_LEFT } else { LEFT_TO_RIGHT };
        while let Some((line, _)) = lines.next_if(|(line, _)| continues(line)) {
            message.extend(["\n", line]);
        }
        // A notice can quote a subject with a colon in it.
        let is_name = |name: &str| {
            name.len() <= SENDER_BYTES_MAX
                && !name.contains('\n')
                && name.matches(['"', '“', '”', '„', '«', '»']).count().is_multiple_of(2)
        };
        let parts = message
            .split_once(':')
            .filter(|(_, said)| said.starts_with(char::is_whitespace))
            .map(|(sender, said)| (sender, &said[said.ceil_char_boundary(1)..]))
            .or(message.split_once(": "))
            .filter(|(sender, _)| is_name(sender));
        let said = parts.map(|(sender, said)| (sender.replace(is_mark, ""), written(said, is_ios, mark)));
        let Some((sender, said)) = said.filter(|(_, said)| !said.trim().is_empty()) else {
            notices += 1;
            continue;
        };
        let date = order.map_or(stamp.date.to_owned(), |order| {
            let [year, month, day] = order.map(|at| stamp.numbers[at]);
            format!("{}-{month:02}-{day:02}", if year < 100 { year + 2000 } else { year })
        });
        records
            .record(number, &[&date, stamp.time, sender.trim_start_matches(['~', ' ', '\u{202F}']), &said])?;
    }
    (notices > 0).then(|| records.note(Remark::ChatNotices { count: notices }));
    Ok(())
}

/// Whether an archive's entry is the chat itself. The other entries are what was attached.
pub fn is_chat_file(entry: &str) -> bool {
    entry.ends_with(".txt") && (entry == "_chat.txt" || entry.contains("WhatsApp"))
}
