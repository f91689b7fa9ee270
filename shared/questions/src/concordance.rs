//! The concordance: each hit of a word or phrase with its left and right context, page by page.
//!
//! A cursor is the sort key of a page's last line, so the server keeps no state. In text order, the scan starts at the cursor
//! and stops when the page is full.

use crate::corpus::{ROW_BYTES, fits_memory};
use crate::report::{Block, counted, row, thousands};
use crate::row_groups::{self, Item, Items, Rows, Task, read_each};
use crate::survey::{Aim, Search};
use crate::{
    Answer, Corpus, Error, ErrorKind, Options, Paging, Question, Scan, Syntax, Text, check_range,
    invalid_cursor, question_mark_hint,
};
use base::ids::{DocumentId, Hash};
use base::limits;
use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use search::{
    Candidates, Concordance, ConcordanceLine, ConcordanceRequest, Sampling, Segment, Sort, SortKey,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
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
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex"];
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

    fn patterns(&self, _: &Syntax) -> Vec<&str> {
        vec![&self.phrase]
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        syntax.query(&self.phrase)?;
        check_range("width", self.width, 0..=limits::WINDOW_WORDS_MAX)
    }

    fn takes_rows(&self) -> bool {
        true
    }

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<LineList, C::Error> {
        let mode = corpus.mode();
        let listed = corpus.texts();
        let width = self.width;
        let (sort, tag) = match self.sort {
            HitOrder::Text => (Sort::Text, ""),
            HitOrder::Left => (Sort::Left, "l"),
            HitOrder::Right => (Sort::Right, "r"),
        };
        let mut items = Items { texts: listed.unwrap_or_default().to_vec(), rows: corpus.rows() };
        let after = options.cursor.as_ref().map(|cursor| parse_cursor(cursor, &items, tag));
        // One line more than the page holds shows whether another page follows.
        let request = ConcordanceRequest {
            sort,
            width,
            limit: options.limit.saturating_add(1),
            after: after.transpose()?,
        };
        let sampling = corpus.syntax().sampling;
        let (all, scanned) = match sampling {
            Some(sampling) => sample_lines(corpus, &self.phrase, &request, sampling)?,
            None => find_lines(corpus, &self.phrase, &request)?,
        };
        if listed.is_none() {
            items.texts = scanned;
        }

        let may_stop = listed.is_some() && sort == Sort::Text && sampling.is_none();
        let starts_late = request.after.as_ref().is_some_and(|after| (after.text, after.at) != (0, 0));
        let is_partial = may_stop && (starts_late || all.len() >= request.limit);
        let hits = (!is_partial).then_some(all.hits);
        let has_more = listed.is_some() && all.len() > options.limit;
        let lines: Vec<_> = all.into_lines().take(options.limit).collect();
        let cursor = lines.last().filter(|_| has_more).map(|(key, _)| {
            let digest = digest_of(&items.texts, items.rows);
            format!("{}{digest}-{}-{tag}{}", items.id(key.text), key.at, HEXLOWER.encode(&key.words))
        });
        let lines = lines.into_iter().map(|(key, ConcordanceLine { left, hit, right })| {
            let Text { id, name, fields, .. } = items.text(key.text);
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

/// Returns a page of lines, and the texts if they were scanned.
fn find_lines<C: Corpus>(
    corpus: &C,
    phrase: &str,
    request: &ConcordanceRequest,
) -> Result<(Concordance, Vec<Text>), C::Error> {
    let search = |request: &ConcordanceRequest| {
        Ok::<_, Error>(Search {
            queries: vec![corpus.syntax().portable(phrase)?],
            aim: Aim::Lines(request.clone()),
        })
    };

    let mut own = request.clone();
    if let (Some(rows), Some(after)) = (corpus.rows(), &request.after) {
        own.after = among_other_texts(after, rows);
    }
    let mut scan = Scan::new(corpus.syntax().query(phrase)?, request.width, request.width);
    if let Some(after) = own.after.as_ref().filter(|_| request.sort == Sort::Text) {
        scan.start = (after.text, after.at);
    }
    let (lines, texts) = match search(&own)?.run(corpus, scan.start)? {
        Some(found) => (found.lines, Vec::new()),
        None => scan_lines(corpus, &scan, &own)?,
    };

    let Some(rows) = corpus.rows() else { return Ok((lines, texts)) };
    let mut lines = lines.renumbered(&|text| rows.index_of_text(text), request);
    lines.join(search(request)?.in_rows(corpus)?.lines, request);
    Ok((lines, texts))
}

/// The key after which the same lines follow, if the texts that are not rows are numbered by themselves.
fn among_other_texts(after: &SortKey, rows: &Rows) -> Option<SortKey> {
    if let Item::Text(text) = rows.item(after.text) {
        return Some(SortKey { text, ..after.clone() });
    }
    if let Some(text) = (0..rows.other_texts()).rfind(|text| rows.index_of_text(*text) < after.text) {
        return Some(SortKey { words: after.words.clone(), text, at: u64::MAX });
    }

    // All lines with the same context follow, so this is the last key of an earlier context.
    let mut words = after.words.clone();
    if let Some(lower) = words.pop()?.checked_sub(1) {
        words.push(lower);
        words.extend([u8::MAX; SORT_KEY_BYTES_MAX]);
    }
    Some(SortKey { words, text: usize::MAX, at: u64::MAX })
}

/// Returns a page of lines, and the texts that were read.
fn scan_lines<C: Corpus>(
    corpus: &C,
    scan: &Scan,
    request: &ConcordanceRequest,
) -> Result<(Concordance, Vec<Text>), C::Error> {
    // Lines sort by the index of their text. If that is not known yet, the text keeps its lines until the scan ends.
    let all = Mutex::new(Concordance::default());
    let scanned = corpus.scan(
        scan,
        |index| (index, Mutex::new(Concordance::default())),
        |(index, own), segment| {
            let found = Concordance::of(&scan.query, index.unwrap_or(0), segment, request);
            let mut lines = if index.is_some() { all.lock() } else { own.lock() };
            lines.join(found, request);
            scan.stop.fetch_or(
                index.is_some() && request.sort == Sort::Text && lines.len() >= request.limit,
                Relaxed,
            );
            Ok(())
        },
        |(_, own)| Ok(own.into_inner()),
    )?;
    let mut all = all.into_inner();
    let mut texts = Vec::new();
    for (text, own) in scanned {
        all.join(own.of_text(texts.len()), request);
        texts.push(text);
    }
    Ok((all, texts))
}

/// Like [`scan_lines`], for a page of a random sample.
fn sample_lines<C: Corpus>(
    corpus: &C,
    phrase: &str,
    request: &ConcordanceRequest,
    sampling: Sampling,
) -> Result<(Concordance, Vec<Text>), C::Error> {
    let scan = &Scan::new(corpus.syntax().query(phrase)?, request.width, request.width);
    let held = AtomicUsize::new(0);
    let add = |text: &Mutex<Candidates>, segment: &Segment| {
        let more = sampling.search(&scan.query, segment, request, &mut text.lock()) * ROW_BYTES;
        let bytes = held.fetch_add(more, Relaxed) + more;
        if !fits_memory::<C>(bytes) {
            return Err(ErrorKind::TooLarge
                .error("this sample needs too much memory", "draw fewer hits, or select fewer texts"));
        }
        corpus.budget().reserve(bytes)
    };
    let scanned = corpus.scan(scan, |_| Mutex::default(), add, |text| Ok(text.into_inner()))?;
    let (texts, candidates): (Vec<Text>, Vec<Candidates>) = scanned.into_iter().unzip();

    let items = Items { texts, rows: corpus.rows() };
    let mut candidates: BTreeMap<usize, Mutex<Candidates>> = candidates
        .into_iter()
        .enumerate()
        .map(|(text, it)| (items.index_of_text(text), Mutex::new(it)))
        .collect();

    // Only the rows that are drawn need lines, and their numbers of hits tell which those are.
    let tally = Task::Tally {
        patterns: vec![(corpus.syntax().portable(phrase)?, 0)],
        words: Vec::new(),
        needs_sizes: false,
    };
    for (index, hits) in row_groups::run(corpus, &tally, None)?.hits.into_values().flatten() {
        candidates.entry(index as usize).or_default().get_mut().hits = hits.into();
    }
    let hits = candidates.values_mut().map(|text| text.get_mut().hits).sum();
    let classes = drawn_rows(&items, &mut candidates, &sampling.drawn(hits));
    read_each(corpus, Some(&classes), &|index, text| {
        add(&candidates[&index], &Segment::whole(text.to_vec()))
    })?;

    let indexes: Vec<usize> = candidates.keys().copied().collect();
    let whole_sample = ConcordanceRequest { limit: usize::MAX, after: None, ..request.clone() };
    let sample = sampling.draw(candidates.into_values().map(Mutex::into_inner).collect(), &whole_sample);
    let sample = sample.renumbered(&|text| indexes[text], request);
    if sample.hits < hits {
        corpus.warn(format!(
            "this is a random sample of {} of {}, with the seed {}",
            thousands(sample.hits),
            counted(hits, "hit"),
            sampling.seed
        ));
    }
    Ok((sample, items.texts))
}

/// Puts the rows with `drawn` hits into a class, and resets their candidates for a search.
fn drawn_rows(
    items: &Items<'_>,
    candidates: &mut BTreeMap<usize, Mutex<Candidates>>,
    drawn: &BTreeSet<u64>,
) -> Vec<u32> {
    let mut classes = vec![row_groups::NONE; items.len()];
    let mut first = 0;
    for (index, text) in candidates {
        let own = first..first + text.get_mut().hits;
        first = own.end;
        if matches!(items.item(*index), Item::Row(_)) && drawn.range(own).next().is_some() {
            classes[*index] = 0;
            text.get_mut().hits = 0;
        }
    }
    classes
}

/// Longer than the context in any sort key.
const SORT_KEY_BYTES_MAX: usize = 256;

/// The letters of a text's id.
const ID_LETTERS: usize = 16;

pub(crate) const TEXTS_CHANGED: &str = "the texts have changed since the previous page, so hits may be missing or repeated. Ask again from the start";

/// As long as an id, and in the same alphabet.
fn digest_of(texts: &[Text], rows: Option<&Rows>) -> DocumentId {
    let mut ids: String = texts.iter().map(|text| text.id.as_str()).collect();
    ids.extend(rows.map(|rows| rows.digest().to_string()));
    let hash = Hash::of(ids.as_bytes());
    DocumentId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

/// Whether a cursor was made for other texts. Those of word lists have no digest.
pub(crate) fn is_of_other_texts(cursor: &str, texts: &[Text], rows: Option<&Rows>) -> bool {
    let digest = cursor.split('-').next().and_then(|first| first.get(ID_LETTERS..));
    digest.is_some_and(|digest| !digest.is_empty() && digest != digest_of(texts, rows).to_string())
}

/// Reads `TEXT-BYTE-KEY`. The text's id is followed by a digest of all texts, and the key starts with the `tag` of the order.
fn parse_cursor(cursor: &str, items: &Items<'_>, tag: &str) -> Result<SortKey, Error> {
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
    match items.find(&id) {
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
