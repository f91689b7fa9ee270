//! The concordance: each hit of a word or phrase with its left and right context, page by page.
//!
//! A cursor is the sort key of a page's last line, so the server keeps no state. In text order, the scan starts at the cursor
//! and stops when the page is full.

use crate::report::{Block, counted, row, thousands};
use crate::{
    Answer, Corpus, Error, ErrorKind, Options, Paging, Question, Syntax, check_range, invalid_cursor,
    question_mark_hint,
};
use base::ids::{DocumentId, JobId};
use base::limits;
use corpus::tasks::Lines;
use corpus::{Text, Texts};
use data_encoding::HEXLOWER;
use search::{Concordance, ConcordanceLine, ConcordanceRequest, Sort, SortKey};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use tables::{Cell, Sheet};
use words::Mode;

/// Find a word or phrase in context (concordance)
///
/// '*' matches any letters, '?' one letter, and '*' alone any word, as in 'the * sea'. '|' matches either side: 'it (is|was)'. 'ship NEAR/5 storm' and 'pay NOT NEAR/1 attention' look at the words around a hit.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Find {
    /// Word or phrase
    #[cfg_attr(feature = "describe", param(max_length = 512, example = "the * sea"))]
    pub phrase: String,
    /// Number of words to show on each side
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = width()))]
    #[cfg_attr(feature = "describe", param(maximum = 50, default = width))]
    #[serde(default = "width")]
    pub width: usize,
    /// The order of the hits
    #[cfg_attr(
        feature = "describe",
        arg(long, visible_alias = "order", value_enum, default_value_t),
        param(inline)
    )]
    #[serde(default)]
    pub sort: HitOrder,
}

impl Default for Find {
    fn default() -> Find {
        Find { phrase: String::new(), width: width(), sort: HitOrder::default() }
    }
}

fn width() -> usize {
    8
}

/// By position in the text, or by the words on one side, nearest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::ValueEnum, utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum HitOrder {
    /// By position in the text
    #[default]
    Text,
    /// By the words before the hit
    Left,
    /// By the words after the hit
    Right,
}

/// A page of a concordance.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct LineList {
    /// The word or phrase that was searched for.
    pub phrase: String,
    /// The word rules.
    pub mode: Mode,
    /// The number of all hits. `null` if only a part of the texts was searched.
    pub hits: Option<u64>,
    /// The hits of this page.
    pub lines: Vec<LineView>,
    /// Leads to the next page, if there is one.
    pub cursor: Option<String>,
}

/// A hit in its context, as written in the text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct LineView {
    /// The id of a stored text, or the path of a file.
    pub document: String,
    /// The name of the text.
    pub name: String,
    /// The byte offset of the hit.
    pub at: u64,
    /// The left context.
    pub left: String,
    /// The hit.
    #[serde(rename = "match")]
    pub hit: String,
    /// The right context.
    pub right: String,
    /// The fields of the text.
    #[serde(default)]
    pub fields: BTreeMap<String, String>,
}

impl Question for Find {
    type Answer = LineList;
    const NAME: &str = "find";
    const OPERATION: &str = "find_phrase";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "any"];
    const SAMPLES: bool = true;
    const QUOTES_TEXTS: bool = true;
    const PAGING: Option<Paging> = Some(Paging {
        rows: "hits",
        shown: 50,
        max: tables::ROWS_MAX as u64,
        page: limits::LINES_PAGE_DEFAULT,
        page_max: limits::LINES_PAGE_MAX,
        cursor: Some("^[a-z2-7]+-[0-9]+-[lr]?[0-9a-f]*$"),
    });

    fn patterns(&self, syntax: &Syntax) -> Vec<&str> {
        syntax.patterns_of(&self.phrase)
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        let patterns = self.patterns(syntax);
        check_range("the number of searches", patterns.len(), 1..=limits::FREQUENCY_PATTERNS_MAX)?;
        patterns.iter().try_for_each(|pattern| syntax.query(pattern).map(drop))?;
        check_range("width", self.width, 0..=limits::WINDOW_WORDS_MAX)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<LineList, Error> {
        let mode = corpus.mode();
        let (sort, tag) = match self.sort {
            HitOrder::Text => (Sort::Text, ""),
            HitOrder::Left => (Sort::Left, "l"),
            HitOrder::Right => (Sort::Right, "r"),
        };
        let mut after = None;
        if let Some(cursor) = &options.cursor {
            after = Some(parse_cursor(cursor, corpus.texts()?, tag)?);
            if key_in(cursor).is_some_and(|key| Some(key) != corpus.key()) {
                corpus.warn(TEXTS_CHANGED.to_owned());
            }
        }

        // One line more than the page holds shows whether another page follows.
        let request =
            ConcordanceRequest { sort, width: self.width, limit: options.limit.saturating_add(1), after };
        let (all, hits) = self.search(corpus, &options.syntax(corpus), request)?;

        let texts = corpus.texts()?;
        let has_more = all.len() > options.limit;
        let lines: Vec<_> = all.into_lines().take(options.limit).collect();
        let cursor = lines.last().filter(|_| has_more).and_then(|(last, _)| {
            let SortKey { words, text, at } = last;
            Some(format!("{}{}-{at}-{tag}{}", texts.id(*text), corpus.key()?, HEXLOWER.encode(words)))
        });
        let lines = lines.into_iter().map(|(key, ConcordanceLine { left, hit, right })| {
            let Text { id, name, fields, .. } = texts.text(key.text);
            LineView { document: id, name, at: key.at, left, hit, right, fields: (*fields).clone() }
        });
        Ok(LineList { phrase: self.phrase.clone(), mode, hits, lines: lines.collect(), cursor })
    }

    fn warning(&self, list: &LineList) -> Option<&'static str> {
        question_mark_hint(&self.phrase).filter(|_| list.lines.is_empty())
    }

    fn report<'a>(&self, list: &'a LineList) -> Result<Vec<Block<'a>>, Error> {
        let shown = list.lines.len() as u64;
        let (first, noun) = match shown {
            0 => return Ok(vec![Block::no_hits(&list.phrase)]),
            1 => ("the first".to_owned(), "hit"),
            _ => (format!("the first {}", thousands(shown)), "hits"),
        };
        let summary = match list.hits {
            Some(hits) if hits > shown => {
                format!("{first} of {} hits; --limit N shows more", thousands(hits))
            }
            None if list.cursor.is_some() => format!("{first} {noun}; --limit N shows more"),
            _ => counted(shown, "hit"),
        };
        Ok(vec![Block::Concordance(&list.lines), Block::Note(summary)])
    }
}

impl Find {
    /// Returns a page of lines, and the number of all hits if they were counted.
    fn search(
        &self,
        corpus: &Corpus<'_>,
        syntax: &Syntax,
        request: ConcordanceRequest,
    ) -> Result<(Concordance, Option<u64>), Error> {
        let patterns =
            self.patterns(syntax).into_iter().map(|it| syntax.pattern(it)).collect::<Result<_, _>>()?;
        let Some(sampling) = syntax.sampling else {
            // An answer that cannot be continued says how many hits it leaves out.
            let lines = Lines::new(patterns, request, corpus.key().is_none());
            let found = corpus.run(&lines)?;
            let hits = lines.has_counted_all(&found).then_some(found.hits);
            return Ok((found, hits));
        };

        let (sample, hits) = corpus.sample(patterns, &request, sampling)?;
        if sample.hits < hits {
            corpus.warn(format!(
                "this is a random sample of {} of {}, with the seed {}",
                thousands(sample.hits),
                counted(hits, "hit"),
                sampling.seed
            ));
        }
        let drawn = sample.hits;
        Ok((sample, Some(drawn)))
    }
}

/// The letters of a text's id.
const ID_LETTERS: usize = 16;

pub(crate) const TEXTS_CHANGED: &str = "the texts have changed since the previous page, so hits may be missing or repeated. Ask again from the start";

/// A line's position holds among other texts too, so a page with another key is answered, with a warning.
fn key_in(cursor: &str) -> Option<JobId> {
    cursor.split('-').next()?.get(ID_LETTERS..)?.parse().ok()
}

/// Reads `TEXT-BYTE-KEY`. The text's id is followed by the key of all texts, and the sort key starts with the `tag` of the order.
fn parse_cursor(cursor: &str, texts: &Texts, tag: &str) -> Result<SortKey, Error> {
    let mut parts = cursor.splitn(3, '-');
    let mut next = || parts.next().unwrap_or_default();
    let id = next().get(..ID_LETTERS).unwrap_or_default().parse::<DocumentId>();
    let at = next().parse();
    let key = next();
    let (order, words) = key.split_at(key.len() - key.trim_start_matches(['l', 'r']).len());
    let (Ok(id), Ok(at), Ok(words)) = (id, at, HEXLOWER.decode(words.as_bytes())) else {
        return Err(invalid_cursor());
    };
    let id = id.to_string();
    let hint = "start over without the cursor";
    match texts.find(&id) {
        _ if order != tag => Err(ErrorKind::Invalid.error("the cursor belongs to another sort order", hint)),
        None => Err(ErrorKind::NotFound.error("the cursor's text is no longer among these texts", hint)),
        Some(text) => Ok(SortKey { words, text, at }),
    }
}

impl Answer for LineList {
    fn sheet(&self) -> Sheet<'_> {
        let fields: BTreeSet<&str> =
            self.lines.iter().flat_map(|line| line.fields.keys()).map(String::as_str).collect();
        let rows = self.lines.iter().map(|line| {
            let [left, hit, right] = line.on_one_line();
            let mut row =
                row![&*line.name, line.at, Cell::Before(left.trim().into()), hit.trim(), right.trim()];
            row.extend(fields.iter().map(|name| Cell::from(line.fields.get(*name).map(String::as_str))));
            row
        });
        let head = ["text", "place", "left", "hit", "right"].into_iter().chain(fields.iter().copied());
        Sheet { name: "hits", head: head.collect(), rows: rows.collect() }
    }

    fn next_page(&self) -> Option<(usize, &str)> {
        Some((self.lines.len(), self.cursor.as_ref()?))
    }

    fn append(&mut self, page: LineList) {
        self.lines.extend(page.lines);
        self.hits = page.hits.or(page.cursor.is_none().then_some(self.lines.len() as u64));
        self.cursor = page.cursor;
    }
}

impl LineView {
    /// The left context, the hit and the right context, with each run of white space as one space.
    pub fn on_one_line(&self) -> [String; 3] {
        [&self.left, &self.hit, &self.right].map(|text| {
            let mut line = String::with_capacity(text.len());
            for letter in text.chars() {
                match letter.is_whitespace() {
                    true if line.ends_with(' ') => {}
                    true => line.push(' '),
                    false => line.push(letter),
                }
            }
            line
        })
    }
}
