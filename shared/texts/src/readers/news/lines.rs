//! The lines that Nexis and Factiva put around an article, in the languages of their interfaces.

const WORDS: [&str; 13] = [
    "words", "wörter", "woerter", "mots", "palabras", "parole", "palavras", "woorden", "слов", "word", "字",
    "語", "단어",
];
const ENDS: [&str; 4] = ["End of Document", "Ende des Dokuments", "Fin du document", "Fin del documento"];
const BODIES: [&str; 4] = ["Body", "Textkörper", "Corps", "Cuerpo"];
const LENGTHS: [&str; 5] = ["length", "longueur", "länge", "laenge", "lengte"];
const COVERS: [&str; 7] =
    ["Factiva", "Dow Jones", "Nexis", "Job Number", "Client/Matter", "Download Request", "Auftrag"];
/// The most that a header has on either side of the length.
pub const HEAD_LINES_MAX: usize = 14;
const HEAD_BYTES_MAX: usize = 1500;
/// No such line is longer.
const LINE_BYTES_MAX: usize = 60;
/// The length of Factiva's accession numbers.
const ID_BYTES: usize = 25;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Vendor {
    NexisUni,
    /// Nexis before 2019.
    Nexis,
    Factiva,
}

impl Vendor {
    /// An export begins with the header of an article, or with the vendor's cover. It marks where each article begins or ends.
    pub fn of(sample: &str) -> Option<Vendor> {
        if !Vendor::may_follow(sample, false) {
            return None;
        }
        let lines: Vec<&str> = crate::input::bytes::filled_lines(sample).map(str::trim).collect();
        let length = lines.iter().position(|line| is_length(line))?;
        let (before, after) = lines.split_at(length);
        let has_cover = before.iter().any(|line| COVERS.iter().any(|label| line.contains(label)));
        if !has_cover && before.iter().map(|line| line.len()).sum::<usize>() > HEAD_BYTES_MAX {
            return None;
        }

        let above = &before[before.len().saturating_sub(HEAD_LINES_MAX)..];
        let below = &after[..after.len().min(HEAD_LINES_MAX)];
        let has = |lines: &[&str], is_wanted: fn(&str) -> bool| lines.iter().any(|line| is_wanted(line));
        // An essay may state its length too, but not with Nexis's label.
        let is_nexis =
            has(above, is_date) && LENGTHS.iter().any(|label| after[0].to_lowercase().starts_with(label));
        if is_nexis && has(below, is_body) && has(after, is_end) {
            Some(Vendor::NexisUni)
        } else if is_nexis && has(above, is_start) {
            Some(Vendor::Nexis)
        } else {
            (has(below, is_date) && has(after, |line| id_in(line).is_some())).then_some(Vendor::Factiva)
        }
    }

    /// Whether the `head` of a file states an article's length. All marks have a word like `Document`.
    pub fn may_follow(head: &str, is_whole: bool) -> bool {
        let bytes = head.as_bytes();
        let is_mark = |at: usize| {
            bytes[at + 1..].get(..3).is_some_and(|it| it.eq_ignore_ascii_case(b"ocu") || it == b"oku")
        };
        if is_whole && head.is_ascii() && !memchr::memchr_iter(b'D', bytes).any(is_mark) {
            return false;
        }
        crate::input::bytes::filled_lines(head)
            .any(|line| line.len() <= 2 * LINE_BYTES_MAX && is_length(line.trim_end()))
    }
}

/// `526 words` or `LENGTH: 526 words`.
pub fn is_length(line: &str) -> bool {
    // Most lines end here. Only a first letter is ever a capital.
    let end = line.as_bytes().last_chunk::<3>();
    if line.len() > LINE_BYTES_MAX || !WORDS.iter().any(|unit| unit.as_bytes().last_chunk() == end) {
        return false;
    }
    let Some((before, unit)) = line.rsplit_once(char::is_whitespace) else { return false };
    let number = before.rsplit(':').next().unwrap_or_default().trim_start_matches("WC").trim();
    number.ends_with(|digit: char| digit.is_ascii_digit())
        && !number.contains(char::is_alphabetic)
        && WORDS.contains(&unit.to_lowercase().as_str())
}

pub fn is_end(line: &str) -> bool {
    ENDS.contains(&line)
}

pub fn is_body(line: &str) -> bool {
    BODIES.contains(&line)
}

/// `3 of 10 DOCUMENTS` or `Dokument 3 von 10`.
pub fn is_start(line: &str) -> bool {
    let words: Vec<&str> = line.split_whitespace().take(5).collect();
    let is_number = |word: &str| word.parse::<u32>().is_ok();
    let is_document =
        |word: &str| ["document", "dokument"].iter().any(|it| word.to_ascii_lowercase().starts_with(it));
    match words[..] {
        [number, _, total, name] if is_number(number) => is_number(total) && is_document(name),
        [name, number, _, total] => is_number(number) && is_number(total) && is_document(name),
        _ => false,
    }
}

/// The number in `Document HARPOS0020190702ef7200001`.
pub fn id_in(line: &str) -> Option<&str> {
    let (word, id) = line.trim_start_matches("AN").trim_start().split_once(char::is_whitespace)?;
    let is_id = id.len() == ID_BYTES
        && id.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && id.as_bytes()[8..16].iter().all(u8::is_ascii_digit);
    (is_id && word.starts_with(['D', 'Д', '文', '문'])).then_some(id)
}

pub fn is_copyright(line: &str) -> bool {
    let has_sign =
        ["Copyright", "(Copyright", "COPYRIGHT", "(c)", "(C)", "©"].iter().any(|sign| line.starts_with(sign));
    has_sign
        && (line.len() < LINE_BYTES_MAX / 2
            || line.contains("20")
            || line.contains("19")
            || line.contains("ights"))
}

/// Whether a line is short, begins or continues with a day, and has a year.
pub fn is_date(line: &str) -> bool {
    let numbers = || line.split(|letter: char| !letter.is_ascii_digit()).filter(|number| !number.is_empty());
    let has_year = numbers().any(|number| number.len() == 4 && number.starts_with(['1', '2']));
    has_year
        && line.len() <= LINE_BYTES_MAX
        && !is_copyright(line)
        && line.split_whitespace().take(4).any(|word| word.contains(char::is_numeric))
}
