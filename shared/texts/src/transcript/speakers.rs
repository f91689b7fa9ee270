//! Decides whether a text is a transcript, and who speaks in it.

use super::opening::{Form, Opening, is_early, leading_time, opening, seconds};
use crate::turns::{ends_sentence, is_name};
use std::collections::{BTreeMap, BTreeSet};

/// The turns beyond these would not change the judgement.
const TURNS_SEEN: usize = 20_000;
/// A longer turn is more likely the prose after a quoted dialogue.
const TURN_BYTES_MAX: usize = 6000;
/// An interview or a focus group has no more speakers. A play has.
const FEW: usize = 12;

/// Labels that recur in manuals, forms, textbooks, songs and logs.
const NO_NAMES: &str = "note notes nb ps example examples tip hint warning caution important remark definition theorem lemma proof \
    problem solution exercise task step fig figure action decision item table source sources see usage syntax returns parameters arguments options default input \
    output result results summary abstract description keywords title author authors name date time place location subject from to cc re \
    sent address phone email url type status comment comments rating review added changed fixed removed pros cons ingredients method \
    chorus verse chapter act scene info debug error warn trace fatal todo hinweis beispiel lösung aufgabe datum remarque exemple nota ejemplo";
/// Labels that only transcripts have.
const ROLES: &str =
    "speaker interviewer interviewee respondent sprecher locuteur intervenant orador hablante entrevistador";

/// What the reader needs to know of a transcript.
#[derive(Debug)]
pub struct Speakers {
    names: BTreeSet<String>,
    /// Whether a name may have a line of its own, without a colon or a time.
    are_bare: bool,
    pub has_times: bool,
}

/// An opening, and the text up to the next.
struct Turn<'a> {
    opening: Opening<'a>,
    text: Speech,
}

#[derive(Clone, Copy, Default)]
struct Speech {
    bytes: usize,
    has_question: bool,
    is_finished: bool,
}

impl Speech {
    fn of(line: &str) -> Speech {
        let has_question = line.contains('?') || !line.is_ascii() && line.contains(['？', '؟', '\u{37E}']);
        let is_finished = ends_sentence(line) || line.ends_with(['…', '-', '–', '—', ')', '#']);
        Speech { bytes: line.len(), has_question, is_finished }
    }

    fn add(&mut self, more: Speech) {
        if more.bytes > 0 {
            *self = Speech {
                bytes: self.bytes + more.bytes,
                has_question: self.has_question || more.has_question,
                ..more
            };
        }
    }
}

/// The lines of a text that may begin a turn.
#[derive(Default)]
struct Candidates<'a> {
    turns: Vec<Turn<'a>>,
    bytes: usize,
    lines: usize,
    cells: usize,
    /// The first line that has only a time.
    time_mark: Option<&'a str>,
}

impl<'a> Candidates<'a> {
    fn of(sample: &'a str) -> Self {
        let mut found = Candidates::default();
        for line in crate::filled_lines(sample) {
            found.lines += 1;
            found.cells += usize::from(line.as_bytes().ends_with(&[base::RECORD_BOUNDARY]));
            let line = line.trim();
            if let Some((time, "")) = leading_time(line) {
                found.time_mark.get_or_insert(time);
                continue;
            }

            found.bytes += line.len();
            if let Some(opening) = opening(line).filter(|opening| may_be_name(opening)) {
                found.turns.push(Turn { text: Speech::of(opening.said), opening });
            } else if let Some(turn) = found.turns.last_mut() {
                turn.text.add(Speech::of(line));
            }
            if found.turns.len() == TURNS_SEEN {
                break;
            }
        }
        found
    }

    fn counts(&self, is_counted: impl Fn(&Opening<'_>) -> bool) -> BTreeMap<&'a str, usize> {
        let mut counts = BTreeMap::new();
        for turn in self.turns.iter().filter(|turn| is_counted(&turn.opening)) {
            *counts.entry(turn.opening.name).or_default() += 1;
        }
        counts
    }

    /// The turns that remain if the other candidates are speech.
    fn turns_of(&self, is_speaker: impl Fn(&Opening<'_>) -> bool) -> Vec<Turn<'a>> {
        let mut turns: Vec<Turn<'a>> = Vec::new();
        for Turn { opening, text } in &self.turns {
            if is_speaker(opening) {
                turns.push(Turn { opening: *opening, text: *text });
            } else if let Some(turn) = turns.last_mut() {
                turn.text.add(Speech { bytes: opening.name.len(), ..Speech::default() });
                turn.text.add(*text);
            }
        }
        turns
    }

    /// Programs write the name and the time of each turn, so two turns are enough.
    fn with_times(&self) -> Option<Speakers> {
        let counts = self.counts(|opening| opening.time.is_some());
        let is_speaker = |it: &Opening<'_>| {
            it.time.is_some() && (counts[it.name] > 1 || it.form != Form::Loose && is_name(it.name))
        };
        let turns = self.turns_of(is_speaker);
        let first = &turns.first()?.opening;

        let times: Vec<u32> = turns.iter().filter_map(|turn| seconds(turn.opening.time?)).collect();
        let steps_back = times.windows(2).filter(|pair| pair[1] < pair[0]).count();
        let spoken = turns.iter().filter(|turn| turn.text.bytes > 0).count();
        let recurring: usize = counts.values().filter(|count| **count > 1).sum();
        // In an agenda or a list of songs, no title returns. A chat has the time of day before each message.
        let begins_early = first.time.is_some_and(is_early);
        let has_speakers = match first.form {
            _ if recurring * 2 <= turns.len() => {
                begins_early && turns.len() <= 3 && first.form == Form::Heading
            }
            Form::Heading => true,
            Form::Stamped => begins_early,
            // In `Genesis 1:10: And so`, the name rarely changes.
            _ => changes_in(&turns) * 5 >= turns.len(),
        };

        let is_transcript = has_speakers
            && spoken > 1
            && spoken * 10 + 10 >= turns.len() * 9
            && steps_back * 10 <= turns.len()
            && turns.iter().map(|turn| turn.text.bytes + turn.opening.name.len()).sum::<usize>() * 4 > self.bytes
            // Otherwise the times are only occasional.
            && turns.len() * 2 > self.counts(|it| it.form != Form::Bare).values().filter(|count| **count > 1).sum();
        let names = turns.iter().map(|turn| turn.opening.name.to_owned()).collect();
        is_transcript.then_some(Speakers { names, are_bare: false, has_times: true })
    }

    /// Without times, it takes a conversation: speakers who take turns, say sentences and ask questions.
    fn in_conversation(&self, are_bare: bool) -> Option<Speakers> {
        let has_form = |opening: &Opening<'_>| (opening.form == Form::Bare) == are_bare;
        let mut counts = self.counts(has_form);
        counts.retain(|name, count| {
            *count >= if are_bare { 4 } else { 2 } && (is_name(name) || !name.contains(' '))
        });
        // Without questions, `A.` begins a list or a section.
        if !counts.contains_key("Q") && !counts.contains_key("B") {
            counts.remove("A");
        }
        let turns = self.turns_of(|opening| has_form(opening) && counts.contains_key(opening.name));
        if counts.len() < 2 {
            return None;
        }

        let count =
            |is_counted: fn(&Speech) -> bool| turns.iter().filter(|turn| is_counted(&turn.text)).count();
        let changes = changes_in(&turns);
        let short_turns = turns.iter().filter(|turn| turn.text.bytes <= TURN_BYTES_MAX);
        let spoken_bytes: usize = short_turns.map(|turn| turn.text.bytes + turn.opening.name.len()).sum();
        let first_time = turns.iter().find_map(|turn| turn.opening.time);
        let has_times = self.time_mark.or(first_time).is_some_and(is_early);

        let is_chat = !has_times && turns.iter().all(|turn| turn.opening.form == Form::Stamped);
        let has_questions = count(|text| text.has_question) * if are_bare { 10 } else { 20 } >= turns.len();
        // Speech recognition may write no question marks.
        let has_full_names =
            turns.len() >= 20 && counts.len() <= FEW && counts.keys().all(|name| name.contains(' '));
        let is_speech =
            count(|text| text.is_finished) * 5 >= turns.len() * 3 && (has_questions || has_full_names);
        let is_transcript = changes >= 3
            && changes * 5 >= turns.len()
            && spoken_bytes * 5 >= self.bytes * 3
            && !is_chat
            && (is_speech
                || !are_bare && has_times
                || counts.keys().any(|name| is_among(ROLES, first_word(name))));
        let names = counts.keys().map(|name| (*name).to_owned()).collect();
        is_transcript.then_some(Speakers { names, are_bare, has_times })
    }
}

/// How often the speaker changes.
fn changes_in(turns: &[Turn<'_>]) -> usize {
    turns.windows(2).filter(|pair| pair[0].opening.name != pair[1].opening.name).count()
}

fn first_word(name: &str) -> &str {
    name.split(|letter: char| !letter.is_alphabetic()).next().unwrap_or_default()
}

fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|known| known.eq_ignore_ascii_case(word))
}

fn may_be_name(opening: &Opening<'_>) -> bool {
    let name = opening.name;
    let is_short = opening.time.is_some() && opening.form != Form::Loose
        || is_name(name)
        || opening.form == Form::Label && !name.contains(' ');
    let word = first_word(name);
    is_short
        && !word.is_empty()
        && (name[word.len()..].contains(char::is_alphabetic) || !is_among(NO_NAMES, word))
}

impl Speakers {
    /// `None` unless the text is a transcript. `sample` is its beginning, or all of it.
    pub fn of(sample: &str) -> Option<Speakers> {
        let found = Candidates::of(sample);
        // A table has its own columns, and a book's licence is no speech.
        if found.turns.len() < 2
            || found.cells * 3 > found.lines
            || crate::kind::mentions_gutenberg(head_of(sample))
        {
            return None;
        }
        found.with_times().or_else(|| found.in_conversation(false)).or_else(|| found.in_conversation(true))
    }

    /// Whether more of a text is worth a look. Its first turns may be long.
    pub fn may_follow(head: &str) -> bool {
        let found = Candidates::of(head);
        let is_spoken = |turn: &&Turn<'_>| {
            turn.opening.form != Form::Bare && is_name(turn.opening.name) && turn.text.is_finished
        };
        found.turns.iter().any(|turn| turn.opening.time.is_some() && turn.opening.form != Form::Loose)
            || found.turns.iter().filter(is_spoken).count() > 1
            || found.turns.len() > 2 && found.counts(|_| true).values().any(|count| *count > 1)
    }

    /// Whether they are the many speakers of a play.
    pub fn are_cast(&self) -> bool {
        !self.has_times && self.names.len() > FEW
    }

    /// Whether this line begins a turn. A name that occurs only once needs the beginning of a paragraph and of a sentence.
    pub fn has(&self, opening: &Opening<'_>, is_after_sentence: bool) -> bool {
        if opening.form == Form::Bare {
            return self.are_bare && self.names.contains(opening.name);
        }
        let begins_sentence =
            opening.said.starts_with(|letter: char| !letter.is_lowercase() && letter.is_alphabetic());
        let is_new_speaker = match opening.form {
            Form::Heading => self.has_times,
            Form::Loose => false,
            _ => {
                !self.are_bare
                    && (opening.time.is_some() || is_after_sentence && begins_sentence && opening.name != "A")
            }
        };
        self.names.contains(opening.name) || is_new_speaker && is_name(opening.name) && may_be_name(opening)
    }

    pub fn is_known(&self, name: &str) -> bool {
        self.names.contains(name)
    }
}

fn head_of(sample: &str) -> &[u8] {
    &sample.as_bytes()[..sample.len().min(crate::HEAD_BYTES)]
}
