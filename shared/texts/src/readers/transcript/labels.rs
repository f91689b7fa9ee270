//! Decides whether a label begins a turn, once a text is known to be a transcript.

use super::names::{is_clause, leads_in, may_be_name, without_manner};
use super::opening::{Form, Opening};
use super::speakers::Speakers;
use super::stage::is_in_capitals;
use crate::readers::turns::is_name;

/// `Man at the back of the hall`. More words are a sentence.
const WORDS_MAX: usize = 7;
/// Up to this many words, what is not taken for a label is still worth a note.
const DOUBTFUL_WORDS_MAX: usize = 4;

/// Where a line stands.
#[derive(Clone, Copy, PartialEq)]
pub enum Position {
    /// A title page has labels too, such as `Topic:`.
    BeforeFirstTurn,
    StartOfParagraph,
    /// It may continue a line that was wrapped.
    InParagraph,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Verdict {
    Turn,
    Speech,
    /// It is kept as speech, and a note names it.
    Doubtful,
}

pub fn judge(speakers: &Speakers, opening: &Opening<'_>, position: Position) -> Verdict {
    let turn_if = |is_turn| if is_turn { Verdict::Turn } else { Verdict::Speech };
    let is_known = speakers.is_known(without_manner(opening.name));
    let has_form = opening.form == speakers.form;

    match opening.form {
        Form::Letter => turn_if(is_known && speakers.is_known("Q")),
        Form::Bare | Form::Dotted | Form::Bracketed | Form::Dashed if !has_form => Verdict::Speech,
        _ if is_known => Verdict::Turn,
        Form::Bare | Form::Dotted | Form::Bracketed | Form::Dashed => {
            without_colon(speakers, opening, position)
        }
        Form::Heading => turn_if(has_form),
        Form::Loose => turn_if(has_form && is_name(opening.name)),
        _ if speakers.form == Form::Bare => {
            turn_if(opening.said.is_empty() && is_in_capitals(opening.name) && is_name(opening.name))
        }
        // `So I [00:12:00] left` has a time in its sentence.
        _ if opening.time.is_some()
            && opening.said.starts_with(char::is_lowercase)
            && (is_clause(opening.name) || opening.name.len() <= 3) =>
        {
            Verdict::Speech
        }
        _ if opening.time.is_some() => turn_if(is_name(opening.name) || has_form),
        // Where programs write a heading for each turn, a colon is part of the speech.
        _ if matches!(speakers.form, Form::Heading | Form::Loose) => Verdict::Speech,
        Form::Label | Form::Stamped => with_colon(speakers, opening, position),
    }
}

fn with_colon(speakers: &Speakers, opening: &Opening<'_>, position: Position) -> Verdict {
    let name = without_manner(opening.name);
    let words: Vec<&str> = name.split_whitespace().collect();
    let is_capitalised = |word: &str| word.starts_with(char::is_uppercase);
    let has_no_case = !name.contains(|letter: char| letter.is_uppercase() || letter.is_lowercase());
    let begins_like_name = is_capitalised(name)
        || has_no_case && name.starts_with(char::is_alphabetic) && speakers.have_no_case();
    if words.len() > WORDS_MAX || is_clause(name) {
        return Verdict::Speech;
    }

    // `de Vries`, `2nd Woman` and `?` are names too, and `interviewer 2` may be one.
    let is_short = words.len() <= 2 && position == Position::StartOfParagraph;
    let is_odd_name = is_short && (is_name(name) && !has_no_case || name.starts_with('?'));
    if leads_in(name) || !begins_like_name && !is_odd_name {
        return if is_short && !has_no_case { Verdict::Doubtful } else { Verdict::Speech };
    }

    let is_named = is_name(name) && may_be_name(opening);
    if position == Position::BeforeFirstTurn {
        let is_spoken = crate::readers::turns::ends_sentence(opening.said)
            && !opening.said.starts_with(char::is_lowercase);
        return if is_named && is_spoken { Verdict::Turn } else { Verdict::Speech };
    }

    // `Woman from Leeds` and `Older man` are labels. `Only one problem` may lead into a sentence.
    let is_like_label =
        words.len() <= 2 || words.last().is_some_and(|word| !word.starts_with(char::is_lowercase));
    let continues_sentence = opening.said.starts_with(char::is_lowercase) && !is_named;
    if position == Position::StartOfParagraph && is_like_label && !continues_sentence {
        Verdict::Turn
    } else if (is_like_label || words.len() <= DOUBTFUL_WORDS_MAX) && !continues_sentence || is_short {
        Verdict::Doubtful
    } else {
        Verdict::Speech
    }
}

/// Any short line or sentence has such a form, so the name must be written like the others.
fn without_colon(speakers: &Speakers, opening: &Opening<'_>, position: Position) -> Verdict {
    let name = without_manner(opening.name);
    let is_in_capitals = is_in_capitals(name) && name.chars().nth(1).is_some();
    let is_written_alike = match opening.form {
        // Editions name the main characters in capitals, but not `First Citizen`.
        Form::Bare => is_in_capitals || speakers.is_play || !speakers.have_capitals(),
        Form::Bracketed => !name.starts_with(char::is_lowercase),
        _ => is_in_capitals && speakers.have_capitals() || opening.form == Form::Dashed,
    };
    if !is_written_alike || leads_in(name) || !is_name_of_role(name) || is_clause(name) && !is_in_capitals {
        return Verdict::Speech;
    }

    match position {
        Position::BeforeFirstTurn if !speakers.is_play && opening.said.is_empty() => Verdict::Speech,
        Position::InParagraph if !is_in_capitals && !speakers.is_play => Verdict::Doubtful,
        _ => Verdict::Turn,
    }
}

/// `Duke of York`, but not the half verse `To Athens`.
pub fn is_name_of_role(name: &str) -> bool {
    const JOINTS: [&str; 3] = [" of ", " and ", " the "];
    const PREPOSITIONS: [&str; 14] =
        ["To", "Of", "And", "But", "In", "On", "At", "By", "For", "From", "With", "Or", "O", "As"];
    let joined = JOINTS.iter().fold(name.to_owned(), |name, joint| name.replace(joint, " "));
    is_name(&joined)
        && !name.contains([',', '!', '?', ';'])
        && !PREPOSITIONS.contains(&name.split(' ').next().unwrap_or_default())
}
