//! What a speaker's name can look like.

use super::opening::{Form, Opening};
use crate::readers::turns::is_name;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// The labels of a title page, which may name a speaker too.
const FIELDS: &str = "title author authors name date time place location subject keywords duration length file project narrator \
    participants present attendees transcriber transcribed datum ort";
/// The first words of other labels that recur: in manuals, forms, minutes, textbooks, songs, logs, diaries and programs.
const NO_NAMES: &str = "note notes nb ps example examples tip hint warning caution important remark definition theorem lemma proof \
    problem solution exercise task step fig figure table source sources see usage syntax returns parameters arguments options default \
    input output result results summary abstract description action decision item key next topic room from to cc sent address phone \
    email url type status comment comments rating review added changed fixed removed pros cons ingredients method chorus verse chapter \
    act scene info debug error warn trace fatal todo try except else finally monday tuesday wednesday thursday friday saturday sunday \
    yes no true false okay ja nein oui non remember look listen first second again my our hinweis beispiel lösung aufgabe remarque \
    exemple nota ejemplo";
/// Pronouns and verbs that no label has, in English, German, French and Spanish.
const CLAUSE_WORDS: &str = "i you he she it we they this that these those here there what which my our your is are was were said says \
    asked told means ich er sie wir ist war sagte je il elle nous est dit yo es dijo";
const LEADS: &str =
    "first second third next finally step note example tip remember look listen again yes no ok okay oh ah";
const MONTHS: &str = "jan feb mar apr may jun jul aug sep oct nov dec";
/// Programs number the speakers whom they cannot name.
const NUMBERED: &str = "speaker sprecher locuteur intervenant orador hablante";
const INTERVIEWERS: &str = "i iv int interviewer interviewerin moderator entrevistador enquêteur";

/// A `Narrator` is also the one who is interviewed.
static OTHER_LABELS: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
    NO_NAMES.split(' ').chain(FIELDS.split(' ')).filter(|word| *word != "narrator").collect()
});

fn first_word(name: &str) -> &str {
    name.split(|letter: char| !letter.is_alphabetic()).next().unwrap_or_default()
}

fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|known| known.eq_ignore_ascii_case(word))
}

/// A name with ordinary spaces. Word processors put in others.
pub fn spaced(name: &str) -> Cow<'_, str> {
    if name.is_ascii() { name.into() } else { name.split_whitespace().collect::<Vec<_>>().join(" ").into() }
}

/// Whether it could be a speaker's name, if it recurs. Other labels do not show that a text is a transcript, but may begin a turn in one.
pub fn may_be_name(opening: &Opening<'_>) -> bool {
    let Opening { form, name, time, said } = *opening;
    // In a meeting, people call themselves what they like.
    let is_from_program = time.is_some() && form != Form::Loose;
    let words_max = if name.starts_with(char::is_lowercase) { 1 } else { 2 };
    let is_short = form == Form::Label && !said.is_empty() && name.split(' ').nth(words_max).is_none();
    if !(is_from_program || is_short || is_name(name)) {
        return false;
    }

    let word = first_word(name);
    let is_date = name.ends_with(char::is_numeric) && is_among(MONTHS, word);
    !word.is_empty() && !OTHER_LABELS.contains(word.to_lowercase().as_str()) && !is_date
}

pub fn is_field(name: &str) -> bool {
    let word = first_word(name);
    is_among(FIELDS, word) || is_among(INTERVIEWERS, word) || word.eq_ignore_ascii_case("interviewee")
}

pub fn is_numbered_speaker(name: &str) -> bool {
    is_among(NUMBERED, first_word(name)) && name.ends_with(char::is_numeric)
}

pub fn is_interviewer(name: &str) -> bool {
    is_among(INTERVIEWERS, name.trim_end_matches(char::is_numeric).trim_end())
}

/// Whether it is the start of a sentence, as in `The point is this:` or `She said:`.
pub fn is_clause(label: &str) -> bool {
    let mut words = label.split([' ', ',', '\'', '’']);
    label.contains([' ', '\'', '’'])
        && words.any(|word| is_among(CLAUSE_WORDS, word) && (word != "I" || label.starts_with('I')))
}

/// `Ada (laughing)` and `ADA [aside]` are Ada.
pub fn without_manner(name: &str) -> &str {
    name.split(" (").next().and_then(|name| name.split(" [").next()).unwrap_or(name)
}

/// Whether a label more likely leads into a sentence, as `First:` or `Step two:` does.
pub fn leads_in(label: &str) -> bool {
    let word = first_word(label);
    is_among(LEADS, word) && (word == label || word.eq_ignore_ascii_case("step"))
}
