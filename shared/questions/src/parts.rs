//! The parts of a text: chapters, articles, or equal parts.
//!
//! Whether a line is a heading depends on the whole text, so a text is divided in memory. Nothing is stored, and the next
//! question can divide it differently.

mod headings;
mod marked;
mod series;
#[cfg(test)]
mod tests;

use crate::budget::Pace;
use crate::corpus::fits_memory;
use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Error, ErrorKind, Options, Question, Scan, Text, check_range, syntax};
use base::limits;
use parking_lot::Mutex;
use regex::bytes::Regex;
use search::{Segment, Segmenter, Sizes};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use tables::Sheet;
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

/// List the chapters or other parts of texts
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Outline {
    /// 'chapters', which is the default, or a number of equal parts
    #[cfg_attr(feature = "describe", arg(long, value_name = "PARTS"), param(example = "chapters"))]
    pub parts: Option<String>,
    /// Begin a part at each line that matches this regular expression
    #[cfg_attr(feature = "describe", arg(long, value_name = "REGEX"))]
    pub headings: Option<String>,
}

/// The parts of texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct PartList {
    /// In the order of the texts' names, then by position.
    pub parts: Vec<TextPart>,
}

/// One part of a text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TextPart {
    /// The id of a stored text, or the path of a file.
    pub document: String,
    /// The name of the text.
    pub name: String,
    /// The heading, or a name such as `Part 3`.
    pub title: String,
    /// The byte offset of its start.
    pub at: u64,
    /// The number of words.
    pub total: u64,
}

impl Question for Outline {
    type Answer = PartList;
    const NAME: &str = "parts";
    const OPERATION: &str = "list_parts";
    const QUOTES_TEXTS: bool = true;

    fn check(&self, _: Mode) -> Result<(), Error> {
        Division::new(self.parts.as_deref(), self.headings.as_deref()).map(drop)
    }

    fn ask<C: Corpus>(&self, corpus: &C, _: &Options) -> Result<PartList, C::Error> {
        let division =
            Division::new(self.parts.as_deref(), self.headings.as_deref())?.unwrap_or(Division::Chapters);
        let sizes = Sizes::new(corpus.mode());
        let texts = division.scan(
            corpus,
            &Scan::all_words(corpus.mode()),
            &|warning| corpus.warn(warning),
            &|segments| segments.map(|segment| Ok(sizes.words(&segment?)?)).sum(),
        )?;
        let parts = texts.into_iter().flat_map(|(text, parts)| {
            parts.into_iter().map(move |(Part { title, bytes }, total)| TextPart {
                document: text.id.clone(),
                name: text.name.clone(),
                title,
                at: bytes.start as u64,
                total,
            })
        });
        Ok(PartList { parts: parts.collect() })
    }

    fn report<'a>(&self, list: &'a PartList) -> Result<Vec<Block<'a>>, Error> {
        Ok(vec![Block::table(list.sheet(), &[0; 4], "there are no texts")])
    }
}

impl Answer for PartList {
    fn sheet(&self) -> Sheet<'_> {
        let rows = self.parts.iter().map(|part| row![&*part.name, &*part.title, part.at, part.total]);
        Sheet { name: "parts", head: vec!["text", "part", "at", "words"], rows: rows.collect() }
    }
}

/// Splits the id of a part, `TEXT#START-END`, into that of its text and its bytes.
pub fn locate(id: &str) -> Option<(&str, Range<u64>)> {
    let (text, bytes) = id.rsplit_once('#')?;
    let (start, end) = bytes.split_once('-')?;
    Some((text, start.parse().ok()?..end.parse().ok()?))
}

pub(crate) struct Part {
    title: String,
    bytes: Range<usize>,
}

impl Part {
    /// The part as a text of its own.
    pub fn of(&self, text: &Text, is_alone: bool) -> Text {
        let name = if is_alone { self.title.clone() } else { format!("{}: {}", text.name, self.title) };
        Text {
            id: format!("{}#{}-{}", text.id, self.bytes.start, self.bytes.end),
            name,
            fields: text.fields.clone(),
            content: None,
        }
    }
}

pub(crate) enum Division {
    Chapters,
    Headings(Regex),
    Equal(usize),
}

/// Reads the segments of one part. It is not generic, so that the division is compiled once for all questions.
type ReadPart<'a> =
    dyn Fn(&mut dyn Iterator<Item = Result<Segment, Error>>) -> Result<u64, Error> + Sync + 'a;
type Divided = (Text, Vec<(Part, u64)>);

impl Division {
    pub fn new(parts: Option<&str>, headings: Option<&str>) -> Result<Option<Division>, Error> {
        Ok(Some(match (parts.map(str::trim), headings) {
            (None, None) => return Ok(None),
            (Some(CHAPTERS), None) => Division::Chapters,
            (None | Some(CHAPTERS), Some(pattern)) => Division::Headings(syntax::compile(pattern, true)?),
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

    /// Returns the parts of each text, with the results of `read`.
    pub fn scan<C: Corpus>(
        &self,
        corpus: &C,
        scan: &Scan,
        warn: &dyn Fn(String),
        read: &ReadPart<'_>,
    ) -> Result<Vec<Divided>, C::Error> {
        let budget = corpus.budget();
        let held = AtomicUsize::new(0);
        let hold = |more: usize| {
            let bytes = held.fetch_add(more, Relaxed) + more;
            if !fits_memory::<C>(bytes) {
                let message = "these texts are too large to be divided into parts";
                return Err(ErrorKind::TooLarge
                    .error(message, "select fewer texts, or ask about the files on your own computer"));
            }
            budget.reserve(bytes)
        };

        let add = |text: &Mutex<Vec<u8>>, segment: &Segment| {
            let start = segment.start() as usize;
            let own = segment.own();
            hold(own.len())?;
            let mut text = text.lock();
            let length = text.len().max(start + own.len());
            text.resize(length, 0);
            text[start..][..own.len()].copy_from_slice(own);
            Ok(())
        };

        let found = AtomicUsize::new(0);
        let end = |text: Mutex<Vec<u8>>| {
            let text = text.into_inner();
            let pace = Pace::new(budget);
            let mut starts = self.starts(corpus.mode(), &text, &pace)?;
            let lacks_chapters = starts.is_empty() && matches!(self, Division::Chapters);
            if lacks_chapters {
                starts = Division::Equal(EQUAL_PARTS).starts(corpus.mode(), &text, &pace)?;
            }
            found.fetch_add(starts.len(), Relaxed);
            hold(starts.len() * PART_BYTES)?;
            let read = |part: Part| {
                let mut segments = segments(scan, &text[part.bytes.clone()]).map(|segment| {
                    budget.checkpoint()?;
                    Ok(segment?)
                });
                let result = read(&mut segments)?;
                Ok((part, result))
            };
            let parts = parts(&text, starts).into_iter().map(read).collect::<Result<Vec<_>, Error>>()?;
            held.fetch_sub(text.len(), Relaxed);
            Ok((parts, lacks_chapters))
        };

        let texts = corpus.scan(&Scan::all_words(corpus.mode()), |_| Mutex::default(), add, end)?;
        if !texts.is_empty() && found.into_inner() == 0 {
            let hint = r"the pattern is case-sensitive. ^Chapter \d+ matches Chapter 12";
            return Err(ErrorKind::NotFound.error("no line matches the pattern for headings", hint).into());
        }

        let undivided: Vec<&Text> =
            texts.iter().filter(|(_, (_, lacks_chapters))| *lacks_chapters).map(|(text, _)| text).collect();
        if let [first, others @ ..] = &undivided[..] {
            let others = if others.is_empty() {
                String::new()
            } else {
                format!(" and {}", counted(others.len() as u64, "other text"))
            };
            warn(format!(
                "no chapters were found in {}{others}, so {EQUAL_PARTS} equal parts are used. The option headings takes a pattern for them",
                first.name
            ));
        }
        for (text, (parts, _)) in &texts {
            if let Some([before, after]) = series::gap(parts.iter().map(|(part, _)| &*part.title)) {
                warn(format!("a heading may be missing in {}: “{after}” follows “{before}”", text.name));
            }
        }
        Ok(texts.into_iter().map(|(text, (parts, _))| (text, parts)).collect())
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

/// The values of the field `part`. Chapter 16 is part 16, also after front matter.
pub(crate) fn numbers(parts: &[(Part, u64)]) -> Range<usize> {
    let first = usize::from(parts.first().is_none_or(|(part, _)| part.title != FRONT_MATTER));
    first..first + parts.len()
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
