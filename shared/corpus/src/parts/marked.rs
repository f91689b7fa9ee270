//! Chooses the chapters among the headings that a reader has [marked](base::headings).

use super::headings::{BODY_BYTES_MIN, is_volume, lines, names_a_chapter, title};
use crate::Error;
use crate::budget::Pace;
use base::headings::Heading;
use base::limits;
use std::collections::BTreeSet;

/// Divisions that are longer on average are books or volumes, if they have others in them.
const CHAPTER_BYTES_MAX: usize = 100_000;
/// A shorter division before the first chapter is a title page or a dedication.
const PREFACE_BYTES_MIN: usize = 3000;

type Starts = Vec<(usize, String)>;

#[derive(Clone)]
pub struct Mark {
    at: usize,
    /// Where the text after its line begins.
    end: usize,
    heading: Heading,
    title: String,
}

/// Returns none if there are far too many.
pub fn all(text: &[u8], pace: &Pace<'_>) -> Result<Vec<Mark>, Error> {
    let mut marks = Vec::new();
    for (at, line) in lines(text) {
        pace.step()?;
        if let Some(heading) = Heading::read(&text[at..]) {
            // A division without a heading has its mark on a paragraph.
            let line = &line[..line.len().min(BODY_BYTES_MIN)];
            marks.push(Mark { at, end: at + line.len(), heading, title: title(line) });
        }
        if marks.len() > 10 * limits::TEXT_PARTS_MAX {
            return Ok(Vec::new());
        }
    }
    Ok(marks)
}

/// `None` unless the headings divide the whole text.
pub fn chapters(text: &[u8], marks: &[Mark]) -> Option<Starts> {
    if marks.iter().filter(|mark| mark.heading.is_chapter).count() >= 2 {
        return starts(text, &declared(marks));
    }

    let mut marks: Vec<Mark> = marks.iter().filter(|mark| mark.heading != Heading::FILE).cloned().collect();
    let level = named_level(&marks)
        .or_else(|| (1..=Heading::LEVEL_MAX).find(|level| is_fine_enough(text, &marks, *level)))?;
    marks.retain(|mark| mark.heading.level <= level);
    starts(text, &marks).filter(|starts| is_divided(text, starts))
}

/// All headings and the files of an e-book, however uneven they are.
pub fn last_resort(text: &[u8], marks: &[Mark]) -> Option<Starts> {
    starts(text, marks).filter(|starts| longest(text, starts) < text.len() / 10 * 9)
}

/// What the document calls chapters, and the headings outside of them.
fn declared(marks: &[Mark]) -> Vec<Mark> {
    let mut kept = Vec::new();
    let mut chapter_level = None;
    for (mark, next) in marks.iter().zip(marks.iter().skip(1).map(Some).chain([None])) {
        let Heading { level, is_chapter, .. } = mark.heading;
        let is_inside = chapter_level.is_some_and(|outer| level > outer) && mark.heading != Heading::FILE;
        let is_front = kept.is_empty()
            && !is_volume(&mark.title)
            && next.is_some_and(|next| next.at - mark.at < PREFACE_BYTES_MIN);
        if is_chapter || !is_inside && !is_front {
            chapter_level = is_chapter.then_some(level);
            kept.push(mark.clone());
        }
    }
    kept
}

/// The level with the most headings such as `Chapter 3`.
fn named_level(marks: &[Mark]) -> Option<usize> {
    let named = |level: &usize| {
        marks.iter().filter(|mark| mark.heading.level == *level && names_a_chapter(&mark.title)).count()
    };
    (1..=Heading::LEVEL_MAX).max_by_key(named).filter(|level| named(level) >= 2)
}

/// Whether the headings down to this level are chapters, and not the title or the volumes.
fn is_fine_enough(text: &[u8], marks: &[Mark], level: usize) -> bool {
    let outer: Vec<Mark> = marks.iter().filter(|mark| mark.heading.level <= level).cloned().collect();
    if outer.len() == marks.len() {
        return true;
    }
    let Some(starts) = starts(text, &outer).filter(|starts| is_divided(text, starts)) else { return false };

    let in_long_parts: usize = lengths(text, &starts).filter(|bytes| *bytes > CHAPTER_BYTES_MAX).sum();
    let deepest = outer.iter().map(|mark| mark.heading.level).max();
    let volumes =
        outer.iter().filter(|mark| Some(mark.heading.level) == deepest && is_volume(&mark.title)).count();
    2 * in_long_parts < text.len() && volumes < 2
}

fn lengths(text: &[u8], starts: &Starts) -> impl Iterator<Item = usize> {
    let ends = starts.iter().map(|(at, _)| *at).chain([text.len()]);
    ends.scan(0, |start, end| Some(end - std::mem::replace(start, end)))
}

fn longest(text: &[u8], starts: &Starts) -> usize {
    lengths(text, starts).max().unwrap_or(0)
}

fn is_divided(text: &[u8], starts: &Starts) -> bool {
    longest(text, starts) < text.len() / 5 * 4
}

/// Joins a number with the title below it, and a volume's heading with its first chapter.
fn starts(text: &[u8], marks: &[Mark]) -> Option<Starts> {
    let is_joined = |one: &Mark, next: &Mark| {
        let body = text[one.at..next.at].trim_ascii().len().saturating_sub(one.end - one.at);
        let is_outer = one.heading.level < next.heading.level && next.heading != Heading::FILE;
        !one.heading.is_chapter && (body == 0 || is_outer && body < BODY_BYTES_MIN)
    };

    let mut found = Vec::new();
    let mut outer: Vec<&Mark> = Vec::new();
    let mut names = BTreeSet::new();
    for joined in marks.chunk_by(is_joined) {
        for mark in joined {
            outer.retain(|other| other.heading.level < mark.heading.level);
            outer.push(mark);
        }
        let own = joined.iter().filter(|mark| mark.heading == joined[joined.len() - 1].heading);
        let name = title(own.take(2).map(|mark| &*mark.title).collect::<Vec<_>>().join(". ").as_bytes());
        names.insert(name.clone());
        found.push((joined[0].at, name, outer.iter().rev().nth(1).copied()));
    }

    // If each volume restarts its chapter numbers, they need its name.
    let have_namesakes = names.len() + 1 < found.len();
    let named = found.into_iter().map(|(at, name, volume)| match volume {
        Some(volume) if have_namesakes => (at, format!("{}, {name}", volume.title)),
        _ => (at, name),
    });
    Some(named.collect::<Starts>()).filter(|starts| (2..limits::TEXT_PARTS_MAX).contains(&starts.len()))
}
