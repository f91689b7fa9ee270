//! Decides whether a text is a transcript, and who speaks in it.
//!
//! The shares below are loose on purpose. Each condition rules out one kind of text, and a transcript has to meet all.

use super::candidates::{Candidates, Turn};
use super::names::{is_interviewer, is_like, is_numbered_speaker, may_be_name, spaced};
use super::opening::{Form, Opening, is_early, seconds};
use super::signs::has_signs;
use crate::readers::turns::is_name;
use std::collections::{BTreeMap, BTreeSet};

/// A longer turn is more likely the prose after a quoted dialogue.
const TURN_BYTES_MAX: usize = 6000;
const TOKEN_BYTES_MAX: usize = 8;
/// An interview or a focus group has no more speakers. A play has.
const FEW: usize = 12;
/// With this many turns between people with full names, no question is needed. Speech recognition may write no question marks.
const MANY_TURNS: usize = 20;

/// What the reader needs to know of a transcript.
#[derive(Debug)]
pub struct Speakers {
    names: BTreeSet<String>,
    /// That of the first turn.
    form: Form,
    pub has_times: bool,
}

fn is_share(part: usize, percent: usize, whole: usize) -> bool {
    part * 100 >= whole * percent
}

/// How often the speaker changes.
fn changes_in(turns: &[Turn<'_>]) -> usize {
    turns.windows(2).filter(|pair| pair[0].opening.name != pair[1].opening.name).count()
}

fn recurring(counts: &BTreeMap<&str, usize>) -> usize {
    counts.values().filter(|count| **count > 1).sum()
}

impl Speakers {
    /// `None` unless the text is a transcript. `sample` is its beginning, or all of it.
    pub fn of(sample: &str) -> Option<Speakers> {
        let found = Candidates::of(sample);
        let head = &sample.as_bytes()[..sample.len().min(crate::input::HEAD_BYTES)];
        // A table has its own columns, and a book's licence is no speech.
        if found.turns.len() < 2
            || found.cells * 3 > found.lines
            || crate::readers::gutenberg::mentions_gutenberg(head)
        {
            return None;
        }
        Speakers::with_times(&found)
            .or_else(|| Speakers::in_conversation(&found, false))
            .or_else(|| Speakers::in_conversation(&found, true))
    }

    /// Whether the `head` of a file is a transcript, or if it is not whole, may begin one. Its first turns may be long.
    pub fn may_follow(head: &str, is_whole: bool) -> bool {
        if !has_signs(head, is_whole) {
            return false;
        }
        if is_whole {
            return Speakers::of(head).is_some();
        }

        let found = Candidates::of(head);
        let is_spoken = |turn: &&Turn<'_>| {
            turn.opening.form != Form::Bare && is_name(turn.opening.name) && turn.text.is_finished
        };
        found.turns.iter().any(|turn| turn.opening.time.is_some() && turn.opening.form != Form::Loose)
            || found.turns.iter().filter(is_spoken).count() > 1
            || found.turns.len() > 2 && recurring(&found.counts(|_| true)) > 0
    }

    /// Programs write the name and the time of each turn, so two turns are enough.
    fn with_times(found: &Candidates<'_>) -> Option<Speakers> {
        let counts = found.counts(|opening| opening.time.is_some());
        let turns = found.turns_of(|it| {
            it.time.is_some() && (counts[it.name] > 1 || it.form != Form::Loose && is_name(it.name))
        });
        let first = &turns.first()?.opening;

        let begins_early = first.time.is_some_and(is_early);
        let has_speakers = match first.form {
            // In an agenda or a list of songs, no title returns.
            _ if recurring(&counts) * 2 <= turns.len() => {
                begins_early && turns.len() <= 3 && first.said.is_empty() && first.form != Form::Loose
            }
            // Verses begin with chapter 1.
            Form::Heading => {
                counts.len() > 1
                    || first.time.is_some_and(|time| time.starts_with('0') || time.len() > "10:30".len())
            }
            // A chat or a programme begins each line with the time of day.
            Form::Stamped => begins_early,
            // In `Genesis 1:10: And so`, the name rarely changes.
            Form::Label | Form::Letter | Form::Loose | Form::Bare => {
                is_share(changes_in(&turns), 20, turns.len())
            }
        };

        let spoken = turns.iter().filter(|turn| turn.text.bytes > 0).count();
        let have_speech = spoken > 1 && is_share(spoken + 1, 90, turns.len());
        let times: Vec<u32> = turns.iter().filter_map(|turn| seconds(turn.opening.time?)).collect();
        let are_in_order = times.windows(2).filter(|pair| pair[1] < pair[0]).count() * 10 <= turns.len();
        let fill_the_text = is_share(turns.iter().map(Turn::bytes).sum(), 25, found.bytes);
        let are_occasional = turns.len() * 2 <= recurring(&found.counts(|it| it.form != Form::Bare));

        let names = turns.iter().map(|turn| turn.opening.name.to_owned()).collect();
        let is_transcript = has_speakers && have_speech && are_in_order && fill_the_text && !are_occasional;
        is_transcript.then_some(Speakers { names, form: first.form, has_times: true })
    }

    /// Otherwise it takes a conversation: speakers who take turns, say sentences and ask questions. A name without a colon could be
    /// any heading, so it needs more of all this.
    fn in_conversation(found: &Candidates<'_>, are_bare: bool) -> Option<Speakers> {
        // Without questions, `A.` begins a list or a section.
        let has_q = found.turns.iter().any(|turn| turn.opening.name == "Q");
        let has_form = |opening: &Opening<'_>| match opening.form {
            Form::Bare => are_bare,
            Form::Label | Form::Stamped => !are_bare,
            Form::Letter => !are_bare && has_q,
            Form::Heading | Form::Loose => false,
        };
        let mut counts = found.counts(has_form);
        let times_min = if are_bare && found.time_mark.is_none() { 4 } else { 2 };
        counts.retain(|name, count| *count >= times_min && (is_name(name) || name.split(' ').count() <= 2));
        // A corpus with one token per line has capitals and full stops too.
        if counts.len() < 2 || are_bare && found.bytes < TOKEN_BYTES_MAX * found.lines {
            return None;
        }
        let turns = found.turns_of(|opening| has_form(opening) && counts.contains_key(opening.name));

        let changes = changes_in(&turns);
        let take_turns = changes >= 3 && is_share(changes, if are_bare { 60 } else { 20 }, turns.len());
        let short_turns = turns.iter().filter(|turn| turn.text.bytes <= TURN_BYTES_MAX);
        let fill_the_text = is_share(short_turns.map(Turn::bytes).sum(), 60, found.bytes);

        let first_time = turns.iter().find_map(|turn| turn.opening.time);
        let has_times = found.time_mark.or(first_time).is_some_and(is_early);
        let is_chat = !has_times && turns.iter().all(|turn| turn.opening.form == Form::Stamped);
        let is_talk = has_times && !are_bare || sounds_spoken(&turns, &counts, are_bare);

        let names = counts.keys().map(|name| (*name).to_owned()).collect();
        let is_transcript = take_turns && fill_the_text && is_talk && !is_chat;
        is_transcript.then_some(Speakers { names, form: turns[0].opening.form, has_times })
    }

    /// Whether they are the many speakers of a play.
    pub fn are_cast(&self) -> bool {
        !self.has_times && self.names.len() > FEW
    }

    /// Whether this line begins a turn. An unknown name without a time needs the beginning of a paragraph and of a sentence.
    pub fn has(&self, opening: &Opening<'_>, is_after_sentence: bool) -> bool {
        let is_known = self.is_known(opening.name);
        let begins_sentence =
            opening.said.starts_with(|letter: char| letter.is_alphabetic() && !letter.is_lowercase());
        match opening.form {
            Form::Bare => is_known && self.form == Form::Bare,
            Form::Letter => is_known && self.names.contains("Q"),
            _ if is_known => true,
            Form::Loose => false,
            _ if self.form == Form::Bare || !may_be_name(opening) => false,
            Form::Heading => self.form == Form::Heading,
            _ if opening.time.is_some() => {
                is_name(opening.name) || self.form == opening.form && opening.said.is_empty()
            }
            _ => {
                is_after_sentence
                    && begins_sentence
                    && self.names.iter().take(FEW).any(|known| is_like(opening.name, known))
            }
        }
    }

    pub fn is_known(&self, name: &str) -> bool {
        self.names.contains(name) || self.names.contains(&*spaced(name))
    }
}

fn sounds_spoken(turns: &[Turn<'_>], names: &BTreeMap<&str, usize>, are_bare: bool) -> bool {
    if names.keys().any(|name| is_numbered_speaker(name)) {
        return true;
    }

    let finished = turns.iter().filter(|turn| turn.text.is_finished).count();
    let are_sentences = is_share(finished, 60, turns.len());

    // A dictionary quotes questions too, but nobody answers them.
    let is_answered =
        |pair: &&[Turn<'_>]| pair[0].text.awaits_answer() && pair[0].opening.name != pair[1].opening.name;
    let questions = turns.windows(2).filter(is_answered).count();
    let has_questions = is_share(questions, if are_bare { 10 } else { 5 }, turns.len());
    let are_people =
        turns.len() >= MANY_TURNS && names.len() <= FEW && names.keys().all(|name| name.contains(' '));
    are_sentences && (has_questions || are_people || names.keys().any(|name| is_interviewer(name)))
}
