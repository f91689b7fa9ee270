//! Decides whether a text is a transcript, and who speaks in it.
//!
//! The shares below are loose on purpose. Each condition rules out one kind of text, and a transcript has to meet all.

use super::candidates::{Candidates, Turn};
use super::labels::is_name_of_role;
use super::names::{is_interviewer, is_numbered_speaker, leads_in, may_be_name, spaced, without_manner};
use super::opening::{Form, Opening, is_early, seconds};
use super::signs::has_signs;
use super::stage::{self, is_in_capitals};
use crate::input::{Fraction, HEAD_BYTES};
use crate::readers::gutenberg::{self, mentions_gutenberg};
use crate::readers::turns::is_name;
use std::collections::{BTreeMap, BTreeSet};

/// A longer turn is more likely the prose after a quoted dialogue.
const TURN_BYTES_MAX: usize = 6000;
/// A text with shorter lines has one token in each.
const TOKEN_BYTES_MAX: usize = 8;
/// An interview or a focus group has no more speakers. A play has.
const FEW: usize = 12;
/// With this many turns between people with full names, no question is needed. Speech recognition may write no question marks.
const MANY_TURNS: usize = 20;
/// Two turns each make a conversation. With fewer, it is a quotation.
const CHANGES_MIN: usize = 3;
/// How often a name must occur. One without a colon could be any heading, and those recur two or three times.
const TIMES_MIN: usize = 2;
const BARE_TIMES_MIN: usize = 4;
/// Without a name that recurs, only this many timed turns are a recording. More are an agenda or a list of songs.
const SINGLE_TURNS_MAX: usize = 3;

/// Of the lines. With more cells, a document is a table.
const CELLS_MAX: Fraction = Fraction::percent(33);
/// Of the turns, after which the speaker changes. Some programs label every sentence, so labels with a colon need few.
const CHANGES: Fraction = Fraction::percent(20);
const BARE_CHANGES: Fraction = Fraction::percent(60);
/// Of the text, in turns. The rest may be an introduction. Times are evidence enough to allow a long one.
const FILLED: Fraction = Fraction::percent(60);
const TIMED_FILLED: Fraction = Fraction::percent(25);
/// Of timed turns, with speech. A timetable has none.
const SPOKEN: Fraction = Fraction::percent(90);
/// Of timed turns, earlier than the one before. Recordings that were joined start over.
const BACKWARDS_MAX: Fraction = Fraction::percent(10);
/// Of the turns, ending like a sentence. The values of a form do not.
const FINISHED: Fraction = Fraction::percent(60);
/// Of the turns, with a question that another speaker follows. Even a monologue with a host has these.
const QUESTIONS: Fraction = Fraction::percent(5);
const BARE_QUESTIONS: Fraction = Fraction::percent(10);

/// What the reader needs to know of a transcript.
#[derive(Debug)]
pub struct Speakers {
    /// Those that recur.
    names: BTreeSet<String>,
    /// That of the first turn.
    pub form: Form,
    pub has_times: bool,
    /// Whether it has scenes or stage directions.
    pub is_play: bool,
    /// Whether only a title stands before its first act or scene.
    pub has_title: bool,
    /// Whether it is counted whole unless its speech is asked for, as a play with a large cast is.
    pub is_cast: bool,
    /// Whether Project Gutenberg's header comes first.
    pub has_licence: bool,
}

/// How often the speaker changes.
fn changes_in(turns: &[Turn<'_>]) -> usize {
    turns.windows(2).filter(|pair| pair[0].opening.name != pair[1].opening.name).count()
}

fn recurring(counts: &BTreeMap<&str, usize>) -> usize {
    counts.values().filter(|count| **count > 1).sum()
}

impl Speakers {
    fn new<'a>(names: impl Iterator<Item = &'a str>, form: Form, has_times: bool) -> Speakers {
        let names: BTreeSet<String> = names.map(str::to_owned).collect();
        let is_cast = !has_times && names.len() > FEW;
        Speakers { names, form, has_times, is_play: false, has_title: false, is_cast, has_licence: false }
    }

    /// `None` unless the text is a transcript. `sample` is its beginning, or all of it.
    pub fn of(sample: &str) -> Option<Speakers> {
        Speakers::judge(sample, false)
    }

    /// For a text that a user calls a transcript. `None` if it has no labels at all.
    pub fn assumed(sample: &str) -> Option<Speakers> {
        Speakers::judge(sample, true).map(|speakers| Speakers { is_cast: false, ..speakers })
    }

    fn judge(sample: &str, is_assumed: bool) -> Option<Speakers> {
        let found = Candidates::of(sample);
        if CELLS_MAX.is_exceeded(found.cells, found.lines) {
            return None;
        }

        // A book's dialogues are no transcript, and nor is its licence.
        let is_book = mentions_gutenberg(&sample.as_bytes()[..sample.len().min(HEAD_BYTES)]);
        let detected = || {
            Speakers::with_times(&found)
                .or_else(|| Speakers::in_conversation(&found, false))
                .or_else(|| Speakers::in_conversation(&found, true))
        };
        let mut speakers = Speakers::in_play(sample, &found);
        if speakers.is_none() && found.turns.len() >= 2 && !is_book {
            speakers = detected();
        }
        if speakers.is_none() && is_assumed {
            speakers = Speakers::likeliest(sample).map(|(speakers, _)| speakers);
        }

        let speakers = speakers?;
        let has_licence = is_book
            && crate::input::bytes::filled_lines(sample).any(|line| gutenberg::marker_in(line) == Some(true));
        Some(Speakers { is_cast: speakers.is_cast || is_book, has_licence, ..speakers })
    }

    /// Scenes and stage directions leave no doubt, so even one speaker is enough.
    fn in_play(sample: &str, found: &Candidates<'_>) -> Option<Speakers> {
        let is_staged =
            found.scenes > 0 && found.movements > 0 || found.movements > 1 && sample.contains("Exeunt");
        if !is_staged && found.scenes == 0 {
            return None;
        }

        let start = stage::after_title(sample);
        let (speakers, turns) = Speakers::likeliest(&sample[start.unwrap_or(0)..])?;
        let short_turns = turns.iter().filter(|turn| turn.text.bytes <= TURN_BYTES_MAX);
        let fill_the_text = FILLED
            .is_reached(short_turns.map(Turn::bytes).sum(), found.bytes.saturating_sub(start.unwrap_or(0)));
        let is_dialogue = speakers.have_capitals()
            && speakers.names.len() > 1
            && turns.len() > CHANGES_MIN
            && BARE_CHANGES.is_reached(changes_in(&turns), turns.len())
            && turns.iter().any(|turn| turn.text.awaits_answer());

        // A drill has scenes too, but only labels such as `Warning:`.
        let has_people = speakers.form != Form::Label || turns.iter().any(|turn| may_be_name(&turn.opening));
        let is_play = fill_the_text && has_people && (is_staged || is_dialogue) && !speakers.has_times;
        is_play.then_some(Speakers { is_play, has_title: start.is_some(), ..speakers })
    }

    /// The form of label in which most names recur, with its turns.
    fn likeliest(sample: &str) -> Option<(Speakers, Vec<Turn<'_>>)> {
        let may_be_label = |it: &Opening<'_>| {
            let is_short = it.form == Form::Label && it.name.split(' ').count() <= 2;
            is_short || is_name_of_role(it.name) && !leads_in(it.name) && !stage::is_direction(it.name, false)
        };

        let mut best = None;
        let mut best_score = (0, 0, 0);
        let forms = [
            Form::Label,
            Form::Stamped,
            Form::Heading,
            Form::Letter,
            Form::Loose,
            Form::Bracketed,
            Form::Dashed,
            Form::Bare,
            Form::Dotted,
        ];
        for form in forms {
            let found = Candidates::with(sample, |line| {
                form.opening(line)
                    .map(|it| Opening { name: without_manner(it.name), ..it })
                    .filter(|it| it.form == form && may_be_label(it))
            });
            let mut counts = found.counts(|_| true);

            // A sentence of one word looks like `Ada.` or `Ada`, so these need capitals or must recur.
            let needs_evidence = matches!(form, Form::Bare | Form::Dotted | Form::Dashed);
            let has_capitals = |name: &str| is_in_capitals(name) && name.chars().nth(1).is_some();
            let in_capitals: usize =
                counts.iter().filter(|(name, _)| has_capitals(name)).map(|(_, times)| times).sum();
            let are_in_capitals = form == Form::Dotted && 2 * in_capitals > found.turns.len();
            counts.retain(|name, times| {
                !needs_evidence || has_capitals(name) || *times > 1 && !are_in_capitals
            });

            // In a soliloquy no name recurs, and its few colons must not outweigh one in capitals.
            let score = (recurring(&counts), in_capitals, counts.len());
            if score > best_score {
                best_score = score;
                best = Some((form, found.turns_of(|it| counts.contains_key(it.name)), counts));
            }
        }

        let (form, turns, mut counts) = best?;
        let times_min = if form == Form::Bare { BARE_TIMES_MIN } else { TIMES_MIN };
        let is_cast = counts.values().filter(|times| **times >= times_min).count() > FEW;
        // The labels of a title page occur once.
        if best_score.0 > 0 {
            counts.retain(|_, times| *times > 1);
        }
        let has_times = turns.first()?.opening.time.is_some();
        Some((Speakers { is_cast, ..Speakers::new(counts.into_keys(), form, has_times) }, turns))
    }

    /// Whether the `head` of a file is a transcript, or if it is not whole, may begin one. Its first turns may be long.
    pub fn may_follow(head: &str, is_whole: bool) -> bool {
        let may_be_play = stage::has_signs(head.as_bytes());
        if !may_be_play && !has_signs(head, is_whole) {
            return false;
        }
        if is_whole {
            return Speakers::of(head).is_some();
        }

        let found = Candidates::of(head);
        let is_spoken = |turn: &&Turn<'_>| {
            turn.opening.form != Form::Bare && is_name(turn.opening.name) && turn.text.is_finished
        };
        found.scenes + found.movements > 0
            || found.turns.iter().any(|turn| turn.opening.time.is_some() && turn.opening.form != Form::Loose)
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
                begins_early
                    && turns.len() <= SINGLE_TURNS_MAX
                    && first.said.is_empty()
                    && first.form != Form::Loose
            }
            // Verses begin with chapter 1.
            Form::Heading => {
                counts.len() > 1
                    || first.time.is_some_and(|time| time.starts_with('0') || time.len() > "10:30".len())
            }
            // A chat or a programme begins each line with the time of day.
            Form::Stamped => begins_early,
            // In `Genesis 1:10: And so`, the name rarely changes.
            _ => CHANGES.is_reached(changes_in(&turns), turns.len()),
        };

        let spoken = turns.iter().filter(|turn| turn.text.bytes > 0).count();
        let have_speech = spoken > 1 && SPOKEN.is_reached(spoken + 1, turns.len());
        let times: Vec<u32> = turns.iter().filter_map(|turn| seconds(turn.opening.time?)).collect();
        let are_in_order = !BACKWARDS_MAX
            .is_exceeded(times.windows(2).filter(|pair| pair[1] < pair[0]).count(), turns.len());
        let fill_the_text = TIMED_FILLED.is_reached(turns.iter().map(Turn::bytes).sum(), found.bytes);
        let are_occasional = turns.len() * 2 <= recurring(&found.counts(|it| it.form != Form::Bare));

        let is_transcript = has_speakers && have_speech && are_in_order && fill_the_text && !are_occasional;
        is_transcript.then(|| Speakers::new(turns.iter().map(|turn| turn.opening.name), first.form, true))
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
            Form::Heading | Form::Loose | Form::Dotted | Form::Bracketed | Form::Dashed => false,
        };
        let mut counts = found.counts(has_form);
        let times_min = if are_bare && found.time_mark.is_none() { BARE_TIMES_MIN } else { TIMES_MIN };
        counts.retain(|name, count| *count >= times_min && (is_name(name) || name.split(' ').count() <= 2));
        // A corpus with one token per line has capitals and full stops too.
        if counts.len() < 2 || are_bare && found.bytes < TOKEN_BYTES_MAX * found.lines {
            return None;
        }
        let turns = found.turns_of(|opening| has_form(opening) && counts.contains_key(opening.name));

        let changes = changes_in(&turns);
        let take_turns = changes >= CHANGES_MIN
            && (if are_bare { BARE_CHANGES } else { CHANGES }).is_reached(changes, turns.len());
        let short_turns = turns.iter().filter(|turn| turn.text.bytes <= TURN_BYTES_MAX);
        let fill_the_text = FILLED.is_reached(short_turns.map(Turn::bytes).sum(), found.bytes);

        let first_time = turns.iter().find_map(|turn| turn.opening.time);
        let has_times = found.time_mark.or(first_time).is_some_and(is_early);
        let is_chat = !has_times && turns.iter().all(|turn| turn.opening.form == Form::Stamped);
        let is_talk = has_times && !are_bare || sounds_spoken(&turns, &counts, are_bare);

        let is_transcript = take_turns && fill_the_text && is_talk && !is_chat;
        is_transcript.then(|| Speakers::new(counts.into_keys(), turns[0].opening.form, has_times))
    }

    /// Whether most names are in capitals.
    pub fn have_capitals(&self) -> bool {
        2 * self.names.iter().filter(|name| is_in_capitals(name)).count() > self.names.len()
    }

    /// Whether a name is in a script without capitals.
    pub fn have_no_case(&self) -> bool {
        self.names.iter().any(|name| name.to_uppercase() == name.to_lowercase())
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
    let are_sentences = FINISHED.is_reached(finished, turns.len());

    // A dictionary quotes questions too, but nobody answers them.
    let is_answered =
        |pair: &&[Turn<'_>]| pair[0].text.awaits_answer() && pair[0].opening.name != pair[1].opening.name;
    let questions = turns.windows(2).filter(is_answered).count();
    let has_questions =
        (if are_bare { BARE_QUESTIONS } else { QUESTIONS }).is_reached(questions, turns.len());
    let are_people =
        turns.len() >= MANY_TURNS && names.len() <= FEW && names.keys().all(|name| name.contains(' '));
    are_sentences && (has_questions || are_people || names.keys().any(|name| is_interviewer(name)))
}
