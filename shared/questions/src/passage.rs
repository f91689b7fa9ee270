//! One page of a text, in paragraphs, with the hits of a search marked.
//!
//! Without a search, only the blocks of that page are read. Both ends move back to the start of a paragraph by the same
//! rule, so successive pages neither overlap nor leave a gap.

mod paragraphs;

use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Error, ErrorKind, Options, Question, Syntax, check_range};
use base::limits;
use corpus::Scan;
use parking_lot::Mutex;
use search::{Segment, Span, for_each_hit};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use tables::Sheet;

/// The default length of a page.
pub const PAGE_BYTES: u64 = 8000;

/// Read a text from any position, with the hits of a search marked
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Passage {
    /// Begin with the paragraph that has this byte offset, such as one from `find` or `parts`
    #[cfg_attr(feature = "describe", arg(long, value_name = "BYTE", default_value_t))]
    #[serde(default)]
    pub at: u64,
    /// Approximate length
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = bytes()))]
    #[cfg_attr(feature = "describe", param(minimum = 2000, maximum = 1_048_576, default = bytes))]
    #[serde(default = "bytes")]
    pub bytes: u64,
    /// Mark this word or phrase, with wildcards as for `find`
    #[cfg_attr(
        feature = "describe",
        arg(long, value_name = "PHRASE"),
        param(max_length = 512, example = "sea")
    )]
    pub mark: Option<String>,
}

fn bytes() -> u64 {
    PAGE_BYTES
}

/// A page of a text.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TextPage {
    /// The name of the text.
    pub name: String,
    /// In order.
    pub paragraphs: Vec<Paragraph>,
    /// The `at` of the next page, if there is one.
    pub next: Option<u64>,
    /// The number of hits in the whole text.
    pub hits: u64,
    /// The number of hits before `at`.
    pub hits_before: u64,
    /// The offset of the last of those.
    pub previous_hit: Option<u64>,
    /// The offset of the first hit after `at`.
    pub next_hit: Option<u64>,
}

/// A paragraph. Lines that were wrapped are joined, and others, such as verses, keep their line ends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct Paragraph {
    /// Its byte offset.
    pub at: u64,
    /// Its text, in pieces.
    pub runs: Vec<TextRun>,
}

/// A hit, or the text between hits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TextRun {
    /// As written in the text.
    pub text: String,
    /// The byte offset of the hit, if it is one.
    pub hit: Option<u64>,
}

/// What a scan keeps.
#[derive(Default)]
struct Excerpt {
    page: TextPage,
    pieces: BTreeMap<u64, Vec<u8>>,
    /// The start and end of each hit.
    marks: BTreeMap<u64, u64>,
}

impl Question for Passage {
    type Answer = TextPage;
    const NAME: &str = "passage";
    const OPERATION: &str = "show_passage";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex"];
    const QUOTES_TEXTS: bool = true;

    fn patterns(&self, _: &Syntax) -> Vec<&str> {
        self.mark.as_deref().into_iter().collect()
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        self.mark.iter().try_for_each(|mark| syntax.query(mark).map(drop))?;
        check_range("bytes", self.bytes, paragraphs::LOOK_BACK as u64..=limits::PASSAGE_BYTES_MAX)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<TextPage, Error> {
        let not_one = |texts: usize| {
            let message =
                format!("a passage is from one text, but these are {}", counted(texts as u64, "text"));
            ErrorKind::Invalid
                .error(message, "name one file, or select one stored text with the option documents")
        };
        if let Some(texts) = corpus.known_texts().filter(|texts| texts.len() != 1) {
            return Err(not_one(texts.len()));
        }
        let end = self.at.saturating_add(self.bytes);
        let window = self.at.saturating_sub(paragraphs::LOOK_BACK as u64)..end.saturating_add(1);
        let scan = match &self.mark {
            Some(mark) => Scan::new(options.syntax(corpus).query(mark)?, Span { left: 0, right: 0 }),
            None => Scan { bytes: window.clone(), ..Scan::all_words(corpus.mode()) },
        };
        let add = |excerpt: &Mutex<Excerpt>, segment: &Segment| {
            self.add(excerpt, &scan, &window, segment);
            Ok(())
        };
        let excerpts = corpus.read(&scan, None, &Mutex::default, &add, &Ok)?;
        let [(_, excerpt)] = <[_; 1]>::try_from(excerpts).map_err(|all| not_one(all.len()))?;

        let name = corpus.texts()?.name(0);
        let Excerpt { page, pieces, marks } = excerpt.into_inner();
        let text = pieces.into_values().collect::<Vec<_>>().concat();
        let at = (self.at - window.start) as usize;
        if at > 0 && at >= text.len() {
            return Err(ErrorKind::Invalid
                .error(format!("the text ends before byte {}", self.at), "choose an earlier position"));
        }
        let next = (text.len() > at + self.bytes as usize).then_some(end);
        let shown = paragraphs::start(&text, at)
            ..next.map_or(text.len(), |_| paragraphs::start(&text, text.len() - 1));
        let paragraphs = paragraphs::of(&text[shown.clone()], window.start + shown.start as u64, &marks);
        Ok(TextPage { name, paragraphs, next, ..page })
    }

    fn report<'a>(&self, page: &'a TextPage) -> Result<Vec<Block<'a>>, Error> {
        let mut report = Vec::new();
        for paragraph in &page.paragraphs {
            let marked = |run: &TextRun| {
                if run.hit.is_some() { format!("[[{}]]", run.text) } else { run.text.clone() }
            };
            let text: String = paragraph.runs.iter().map(marked).collect();
            report.extend(text.lines().map(|line| Block::Line(line.into())).chain([Block::Gap]));
        }
        report.extend(page.next.map(|at| Block::Note(format!("--at {at} continues"))));
        report.extend(self.mark.as_ref().map(|_| {
            let next = page.next_hit.map(|at| format!("; --at {at} shows the next")).unwrap_or_default();
            Block::Note(format!("{} in this text{next}", counted(page.hits, "hit")))
        }));
        Ok(report)
    }
}

impl Passage {
    fn add(&self, excerpt: &Mutex<Excerpt>, scan: &Scan, window: &Range<u64>, segment: &Segment) {
        let start = segment.start();
        let own = segment.own();
        let mut hits = Vec::new();
        if self.mark.is_some() {
            for_each_hit(&scan.query, segment, scan.span, |hit| {
                hits.push((hit.position(), hit.position() + hit.texts()[1].len() as u64));
                ControlFlow::Continue(())
            });
        }
        let Excerpt { page, pieces, marks } = &mut *excerpt.lock();
        let [from, to] =
            [window.start, window.end].map(|at| at.saturating_sub(start).min(own.len() as u64) as usize);
        pieces.extend((from < to).then(|| (start, own[from..to].to_vec())));
        let before = &hits[..hits.partition_point(|(at, _)| *at < self.at)];
        page.hits += hits.len() as u64;
        page.hits_before += before.len() as u64;
        page.previous_hit = page.previous_hit.max(before.last().map(|(at, _)| *at));
        page.next_hit = hits.iter().map(|(at, _)| *at).filter(|at| *at > self.at).chain(page.next_hit).min();
        marks.extend(hits.into_iter().filter(|(at, _)| window.contains(at)));
    }
}

impl Answer for TextPage {
    fn sheet(&self) -> Sheet<'_> {
        let rows = self
            .paragraphs
            .iter()
            .map(|it| row![it.at, &*it.runs.iter().map(|run| &*run.text).collect::<String>()]);
        Sheet { name: "passage", head: vec!["at", "text"], rows: rows.collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Analysis;
    use crate::testing::{ask, seeded};
    use proptest::prelude::*;

    fn page(text: &str, at: u64) -> Result<TextPage, Error> {
        Ok(ask(Passage { at, bytes: 2000, mark: Some("old sea".into()) }, Analysis::default(), &[text])?
            .answer)
    }

    #[test]
    fn wrapped_lines_are_joined_and_verses_are_not() {
        let text = "Old sea.\r\n\r\nThe ship left the harbour early in the morning, and the old\r\nsea was calm.\r\n\r\n  Blow, wind,\r\n  on the old sea!";
        let at = text.find("old\r").unwrap() as u64;
        let shown = page(text, at).unwrap();
        let prose = "The ship left the harbour early in the morning, and the old sea was calm.";
        assert_eq!(shown.sheet().rows, [row![12, prose], row![92, "Blow, wind,\non the old sea!"]]);
        assert_eq!(shown.paragraphs[0].runs[1], TextRun { text: "old sea".into(), hit: Some(at) });
        assert_eq!((shown.hits, shown.hits_before, shown.previous_hit), (3, 1, Some(0)));
        assert_eq!(shown.next_hit, text.rfind("old").map(|at| at as u64));
        assert!(page(text, u64::MAX).unwrap_err().message.contains("ends before"));
    }

    proptest! {
        #![proptest_config(seeded(24))]

        #[test]
        fn the_pages_of_a_text_have_each_letter_once(text in "((old sea ){1,20}|é{1,1200}|\n|\r\n\r\n|\x0B){0,24}") {
            let mut at = Some(0);
            let mut read = String::new();
            while let Some(shown) = at.map(|at| page(&text, at).unwrap()) {
                read.extend(shown.paragraphs.iter().flat_map(|it| &it.runs).map(|run| &*run.text));
                at = shown.next;
            }
            prop_assert_eq!(read.replace(char::is_whitespace, ""), text.replace(char::is_whitespace, ""));
        }
    }
}
