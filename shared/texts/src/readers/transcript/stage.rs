//! The lines of a play that nobody says: the headings of acts and scenes, and stage directions.

use super::TITLE_BYTES_MAX;
use crate::readers::turns::ends_sentence;

/// In English, French, German, Italian, Spanish and Portuguese.
const ACTS: [&str; 7] = ["act", "acte", "akt", "aufzug", "atto", "acto", "ato"];
const SCENES: [&str; 8] = ["scene", "scène", "szene", "auftritt", "scena", "escena", "cena", "cuadro"];
/// A heading names the place too.
const HEADING_BYTES_MAX: usize = 150;
/// The first letters of the ordinal numbers with which a heading is written, in the same languages.
const ORDINALS: [&str; 5] = [
    "first premi erst prim",
    "second deux zweit segund",
    "third trois dritt terz terce",
    "fourth quatr viert quart cuart",
    "fifth cinq fünft quint",
];

const CARDINALS: &str = "one two three four five six seven eight nine ten eleven twelve";

/// In a direction such as `They talk apart`.
const ACTION_WORDS_MAX: usize = 4;
/// The first words of the other usual directions. They look like names, but nobody is called so.
const DIRECTIONS: &str = "Aside Within Above Beneath Flourish Alarum Alarums Sennet Music Thunder Knocking Trumpet Trumpets Drum Retreat \
    Dies Drinks Writes Writing Subscribes Kisses Weeps Laughs Whispers Faints Rises Sits Sings Reads Sleeps Wakes Kneels Falls Draws Retires Beats Strikes Stabs Knocks Kneeling Embracing Rising Singing Reading Drawing Advancing \
    Pause Silence Curtain Song SONG";

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Division {
    Act,
    Scene,
}

fn number_of(word: &str) -> Option<u32> {
    let digit = |sign: char| "IVXL".find(sign).map(|at| [1, 5, 10, 50][at]);
    if let Some(digits) = word.chars().map(digit).collect::<Option<Vec<i32>>>() {
        let is_subtracted = |at: usize| digits.get(at + 1).is_some_and(|next| *next > digits[at]);
        let values = (0..digits.len()).map(|at| if is_subtracted(at) { -digits[at] } else { digits[at] });
        return values.sum::<i32>().try_into().ok();
    }

    let word = word.to_lowercase();
    let is_it = |starts: &&str| starts.split(' ').any(|start| word.starts_with(start));
    let place =
        || CARDINALS.split(' ').position(|own| own == word).or_else(|| ORDINALS.iter().position(is_it));
    word.parse().ok().or_else(|| Some(place()? as u32 + 1))
}

/// The acts and scenes that a heading begins, as in `SCENE II. A street.`, `Erster Aufzug` or `Act 1, Scene 3`.
pub fn divisions(line: &str) -> Vec<(Division, u32)> {
    // This runs on every line of every document, and most end here.
    let may_be_heading = line.len() <= HEADING_BYTES_MAX && line.starts_with(char::is_uppercase);
    let kind_of = |word: &str| {
        let is_among = |names: &[&str]| {
            names.iter().any(|name| name.len() == word.len() && *name == word.to_lowercase())
        };
        [(Division::Act, &ACTS[..]), (Division::Scene, &SCENES)]
            .into_iter()
            .find(|(_, names)| is_among(names))
            .map(|(kind, _)| kind)
    };

    let mut found = Vec::new();
    let mut rest = if may_be_heading { line } else { "" };
    while let Some((first, more)) = rest.split_once(' ') {
        let after = more.trim_start_matches(char::is_alphanumeric);
        let second = &more[..more.len() - after.len()];
        let named = kind_of(first).map(|kind| (kind, second)).or_else(|| Some((kind_of(second)?, first)));
        let Some((kind, number)) = named.filter(|_| !second.is_empty()) else { break };

        // `Act I know not how` is a verse.
        rest = after.trim_start_matches(['.', ',', ':', ' ', '-', '–', '—']);
        let is_set_off = !after.starts_with(' ') || !rest.starts_with(char::is_lowercase);
        let Some(number) = number_of(number).filter(|_| is_set_off) else { break };
        found.push((kind, number));
    }
    found
}

/// Where the first heading begins, if only a title precedes it. More than one sentence is speech.
pub fn after_title(text: &str) -> Option<usize> {
    let mut start = 0;
    let mut sentences = 0;
    for line in text.split_inclusive('\n') {
        if !divisions(line.trim()).is_empty() {
            return Some(start);
        }
        start += line.len();
        sentences += usize::from(ends_sentence(line.trim()));
        if start > TITLE_BYTES_MAX || sentences > 1 {
            break;
        }
    }
    None
}

fn first_word(line: &str) -> &str {
    line.split([' ', '.', ',', ';', ':']).next().unwrap_or_default()
}

/// Whether it says who enters or leaves. Other directions do not show that a text is a play.
pub fn is_movement(line: &str) -> bool {
    if !line.contains('E') && !line.starts_with("Re-") {
        return false;
    }
    let line = line.trim_start_matches(['[', '(', '_', ' ']);
    let later_words = || line.split([' ', ',', '.', '_', ']', ')']).skip(1).filter(|word| word.len() > 2);
    let has_name = || later_words().any(is_in_capitals);
    let has_role = || later_words().any(|word| word.starts_with(char::is_uppercase));
    let is_unpunctuated = || !line.ends_with([',', ';', ':', '!', '?', '.']);

    // `Enter his chamber, view his corpse` is a verse, and `Exit polls are wrong.` is speech.
    match first_word(line).trim_end_matches([']', ')', '_']) {
        "Exeunt" | "Re-enter" => true,
        "Enter" => has_name() || has_role() && is_unpunctuated(),
        "Exit" => {
            has_role()
                || later_words().next().is_none()
                || is_unpunctuated() && !line.starts_with("Exit the ")
        }
        _ => {
            [". Enter ", ". Exeunt", ". Exit"].iter().any(|word| line.contains(word))
                && (has_name() || is_unpunctuated())
        }
    }
}

/// Whether a line of a play is a stage direction. The first line after a name `may_be_reply`, as `Silence` may.
pub fn is_direction(line: &str, may_be_reply: bool) -> bool {
    let is_enclosed = [('[', ']'), ('(', ')')].iter().any(|(open, close)| {
        line.trim_end_matches('.')
            .strip_prefix(*open)
            .is_some_and(|inside| inside.find(*close) == inside.len().checked_sub(1))
    });
    let first = first_word(line);
    let is_usual = DIRECTIONS.split(' ').any(|word| word == first)
        && (line == first || line.starts_with("Aside to "))
        || line == "THE SONG";
    // `They fight`. A verse is longer, and a shorter one ends a sentence.
    let is_action = matches!(first, "They" | "He" | "She")
        && line.split(' ').count() <= ACTION_WORDS_MAX
        && line.chars().all(|letter| letter.is_alphabetic() || letter == ' ');
    if may_be_reply {
        return is_enclosed || is_usual && !matches!(line, "Silence" | "Music" | "Pause" | "Retreat");
    }
    is_enclosed || is_usual || is_action || is_movement(line)
}

pub fn is_in_capitals(name: &str) -> bool {
    name.contains(char::is_uppercase) && !name.contains(char::is_lowercase)
}

/// Whether the head of a file has a word that plays have. It costs no more than a search for two rare letters.
pub fn has_signs(text: &[u8]) -> bool {
    let words: [&[u8]; 5] = [b"Exit", b"Exeunt", b"SCENE", b"ACT", b"SC\xC3\x88NE"];
    memchr::memchr2_iter(b'x', b'C', text)
        .any(|at| at > 0 && words.iter().any(|word| text[at - 1..].starts_with(word)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headings_have_their_numbers_and_verses_are_no_headings() {
        use Division::*;
        for (line, expected) in [
            ("SCENE XIV. A street.", &[(Scene, 14)][..]),
            ("Act 2, Scene 3", &[(Act, 2), (Scene, 3)]),
            ("ACT TWO", &[(Act, 2)]),
            ("Zweiter Aufzug", &[(Act, 2)]),
            ("SCÈNE PREMIÈRE", &[(Scene, 1)]),
            ("Act I know not how", &[]),
            ("Act well your part", &[]),
        ] {
            assert_eq!(divisions(line), expected, "{line}");
        }
    }
}
