//! The parts of a text: chapters, articles, or equal parts.
//!
//! Whether a line is a heading depends on the whole text, so a text is divided in memory. Nothing is stored, and the next
//! question can divide it differently.

mod headings;
mod marked;
mod series;

use crate::corpus::Origin;
use crate::storage::{Machine, Source, Stream, Visit};
use crate::wording::counted;
use crate::{Corpus, Error, ErrorKind, Pace, Scan, Text, check_range, patterns};
use base::limits;
use regex::bytes::Regex;
use search::{Segment, Segmenter};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use words::{CountError, Mode, is_cut};

/// The value of `parts` that looks for headings.
pub const CHAPTERS: &str = "chapters";
/// The field with a part's number in its text, from 1. The front matter is 0.
pub const PART_FIELD: &str = "part";
/// The title of what comes before the first heading.
pub const FRONT_MATTER: &str = "Front matter";

/// The number of parts of a text without headings.
const EQUAL_PARTS: usize = 10;
const PIECE_BYTES: usize = 1 << 20;
/// What a part costs in an answer, for the memory limit.
const PART_BYTES: usize = 1 << 10;

/// A part of a text.
#[derive(Clone, Debug)]
pub struct Part {
    /// The index of that text in the corpus that was divided.
    pub whole: usize,
    /// The heading, or a name such as `Part 3`.
    pub title: String,
    /// Where it is in its text.
    pub bytes: Range<usize>,
}

/// How texts are divided.
pub enum Division {
    /// At their headings, or else into equal parts.
    Chapters,
    /// At the lines that match.
    Headings(Regex),
    /// Into this many equal parts.
    Equal(usize),
}

/// The parts of one text, each with what its visit has ended with.
struct Divided {
    parts: Vec<(Part, usize)>,
    lacks_chapters: bool,
}

/// The parts of a corpus's texts. Their number is not known until the texts have been read.
struct Parts<'a> {
    corpus: &'a Corpus<'a>,
    division: &'a Division,
}

impl Corpus<'_> {
    /// Lends `ask` a corpus whose texts are the parts of these.
    pub fn with_parts<T>(&self, division: &Division, ask: impl FnOnce(&Corpus<'_>) -> T) -> T {
        let parts = Parts { corpus: self, division };
        ask(&self.derived(Origin::Stream(&parts), OnceLock::new()))
    }
}

impl Source for Parts<'_> {
    fn machine(&self) -> &dyn Machine {
        self.corpus.machine()
    }

    fn values_everywhere(&self, field: &str) -> Vec<String> {
        self.corpus.source().values_everywhere(field)
    }

    fn no_field(&self, message: String) -> Error {
        self.corpus.source().no_field(message)
    }
}

impl Stream for Parts<'_> {
    fn read<'v>(
        &self,
        scan: &Scan,
        begin: &(dyn Fn() -> Box<dyn Visit + 'v> + Sync),
    ) -> Result<Vec<(Text, usize)>, Error> {
        let divided = self.divide(&|text| {
            let visit = begin();
            for segment in segments(scan, text) {
                self.corpus.budget().checkpoint()?;
                visit.add(&segment?)?;
            }
            visit.end()
        })?;
        self.warn_of(&divided)?;

        let wholes = self.corpus.texts()?;
        let mut texts = Vec::new();
        for (index, Divided { parts, .. }) in divided.into_iter().enumerate() {
            let whole = wholes.text(index);
            // Chapter 16 is part 16, also after front matter.
            let first = usize::from(parts.first().is_none_or(|(part, _)| part.title != FRONT_MATTER));
            for ((part, result), number) in parts.into_iter().zip(first..) {
                let part = Part { whole: index, ..part };
                texts.push((part.into_text(&whole, number, wholes.len() == 1), result));
            }
        }
        Ok(texts)
    }

    fn check_rereadable(&self) -> Result<(), Error> {
        self.corpus.check_rereadable()
    }
}

impl Part {
    /// The part as a text of its own.
    fn into_text(self, whole: &Text, number: usize, is_alone: bool) -> Text {
        let mut fields = (*whole.fields).clone();
        fields.retain(|name, _| !crate::fields::is_same_field(name, PART_FIELD));
        fields.insert(PART_FIELD.to_owned(), number.to_string());
        Text {
            id: format!("{}#{}-{}", whole.id, self.bytes.start, self.bytes.end),
            name: if is_alone { self.title.clone() } else { format!("{}: {}", whole.name, self.title) },
            fields: Arc::new(fields),
            part: Some(self),
            ..Text::default()
        }
    }
}

impl Parts<'_> {
    /// Returns the parts of each text, with the results of `read`.
    fn divide(&self, read: &(dyn Fn(&[u8]) -> Result<usize, Error> + Sync)) -> Result<Vec<Divided>, Error> {
        let Parts { corpus, division } = self;
        let held = AtomicUsize::new(0);
        let hold = |more: usize| {
            let bytes = held.fetch_add(more, Relaxed) + more;
            if !corpus.fits_memory(bytes) {
                let message = "these texts are too large to be divided into parts";
                return Err(ErrorKind::TooLarge
                    .error(message, "select fewer texts, or ask about the files on your own computer"));
            }
            corpus.budget().reserve(bytes)
        };

        let found = AtomicUsize::new(0);
        let divided = corpus.read_whole(None, &hold, &|text| {
            let pace = Pace::new(corpus.budget());
            let mut starts = division.starts(corpus.mode(), &text, &pace)?;
            let lacks_chapters = starts.is_empty() && matches!(division, Division::Chapters);
            if lacks_chapters {
                starts = Division::Equal(EQUAL_PARTS).starts(corpus.mode(), &text, &pace)?;
            }
            found.fetch_add(starts.len(), Relaxed);
            hold(starts.len() * PART_BYTES)?;

            let with_result = |part: Part| read(&text[part.bytes.clone()]).map(|result| (part, result));
            let parts = parts(&text, starts).into_iter().map(with_result).collect::<Result<_, _>>()?;
            held.fetch_sub(text.len(), Relaxed);
            Ok(Divided { parts, lacks_chapters })
        })?;

        if !divided.is_empty() && found.into_inner() == 0 {
            let hint = r"the pattern is case-sensitive. ^Chapter \d+ matches Chapter 12";
            return Err(ErrorKind::NotFound.error("no line matches the pattern for headings", hint));
        }
        Ok(divided.into_iter().map(|(_, parts)| parts).collect())
    }

    fn warn_of(&self, divided: &[Divided]) -> Result<(), Error> {
        let texts = self.corpus.texts()?;
        let undivided: Vec<usize> =
            (0..divided.len()).filter(|index| divided[*index].lacks_chapters).collect();
        if let [first, others @ ..] = &undivided[..] {
            let others = if others.is_empty() {
                String::new()
            } else {
                format!(" and {}", counted(others.len() as u64, "other text"))
            };
            self.corpus.warn(format!(
                "no chapters were found in {}{others}, so {EQUAL_PARTS} equal parts are used. The option headings takes a pattern for them",
                texts.name(*first)
            ));
        }

        for (index, Divided { parts, .. }) in divided.iter().enumerate() {
            if let Some([before, after]) = series::gap(parts.iter().map(|(part, _)| &*part.title)) {
                let name = texts.name(index);
                self.corpus.warn(format!("a heading may be missing in {name}: “{after}” follows “{before}”"));
            }
        }
        Ok(())
    }
}

impl Division {
    /// Reads the options of the same names. Without either, texts are not divided.
    pub fn new(parts: Option<&str>, headings: Option<&str>) -> Result<Option<Division>, Error> {
        Ok(Some(match (parts.map(str::trim), headings) {
            (None, None) => return Ok(None),
            (Some(CHAPTERS), None) => Division::Chapters,
            (None | Some(CHAPTERS), Some(pattern)) => Division::Headings(patterns::compile(pattern, true)?),
            (Some(_), Some(_)) => {
                return Err(ErrorKind::Invalid
                    .error("equal parts have no headings", "leave out one of the two options"));
            }
            (Some(parts), None) => {
                let message = format!("parts must be \"{CHAPTERS}\" or a number, not \"{parts:.40}\"");
                let parts = parts.parse().map_err(|_| {
                    ErrorKind::Invalid.error(message, "for a pattern, use the option headings")
                })?;
                check_range("parts", parts, 1..=limits::TEXT_PARTS_MAX)?;
                Division::Equal(parts)
            }
        }))
    }

    /// The offset and title of each part.
    fn starts(&self, mode: Mode, text: &[u8], pace: &Pace<'_>) -> Result<Vec<(usize, String)>, Error> {
        let max = limits::TEXT_PARTS_MAX;
        match self {
            Division::Chapters => {
                let marks = marked::all(text, pace)?;
                let found = marked::chapters(text, &marks).or_else(|| headings::find(text, pace));
                Ok(found.or_else(|| marked::last_resort(text, &marks)).unwrap_or_default())
            }
            Division::Headings(pattern) => {
                let mut starts = Vec::new();
                for (at, line) in headings::lines(text) {
                    pace.step()?;
                    if !line.is_empty() && pattern.is_match(line) {
                        starts.push((at, headings::title(line)));
                    }
                    if starts.len() > max {
                        let message =
                            format!("more than {max} lines of a text match the pattern for headings");
                        return Err(ErrorKind::Invalid.error(message, "use a narrower pattern"));
                    }
                }
                Ok(starts)
            }
            Division::Equal(parts) => {
                let border = |part: usize| (text.len() as u64 * part as u64 / *parts as u64) as usize;
                let cuts = (1..*parts)
                    .filter_map(|part| (border(part)..border(part + 1)).find(|at| is_cut(mode, text, *at)));
                Ok([0]
                    .into_iter()
                    .chain(cuts)
                    .zip(1..)
                    .map(|(at, number)| (at, format!("Part {number}")))
                    .collect())
            }
        }
    }
}

/// Covers the whole text, and numbers titles that repeat, as in a novel of several volumes.
fn parts(text: &[u8], mut starts: Vec<(usize, String)>) -> Vec<Part> {
    match starts.first_mut() {
        None => starts.push((0, "Whole text".into())),
        Some((at, _)) if text[..*at].trim_ascii().is_empty() => *at = 0,
        Some(_) => starts.insert(0, (0, FRONT_MATTER.into())),
    }
    let ends = starts.iter().skip(1).map(|(at, _)| *at).chain([text.len()]);
    let mut seen = BTreeMap::new();
    let mut volume = 1;
    let parts = starts.iter().zip(ends).map(|((start, title), end)| {
        let times = seen.entry(title).or_insert(0);
        *times += 1;
        // A chapter that only the second volume has still belongs to that.
        match series::number_in(title) {
            Some(1) => volume = *times,
            Some(_) => *times = volume.max(*times),
            None => {}
        }
        let times = *times;
        Part {
            whole: 0,
            title: if times > 1 { format!("{title} ({times})") } else { title.clone() },
            bytes: *start..end,
        }
    });
    parts.collect()
}

fn segments(scan: &Scan, mut text: &[u8]) -> impl Iterator<Item = Result<Segment, CountError>> {
    let mut segmenter = Some(Segmenter::new(&scan.query, scan.span));
    std::iter::from_fn(move || {
        while let Some(piece) = text.split_off(..PIECE_BYTES) {
            if let Some(segment) = segmenter.as_mut()?.push(piece).transpose() {
                return Some(segment);
            }
        }
        Some(segmenter.take()?.finish_with(text))
    })
}
