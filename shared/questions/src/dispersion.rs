//! Dispersion: where a word or phrase occurs in each text, and how evenly it is distributed over the texts.

use crate::corpus::{Searched, check_field, search};
use crate::fields::Field;
use crate::report::{Block, counted, row};
use crate::row_groups::{self, Item, Items, Task};
use crate::survey::{Aim, Lookup, Search};
use crate::{Answer, Corpus, Error, Options, Question, Scan, Syntax, Text, is_phrase, question_mark_hint};
use measures::Dispersion::{Dp, DpNorm, JuillandD};
use measures::{Distribution, Part, per_million};
use search::HitPositions;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tables::{Cell, Sheet};
use words::Mode;

/// The width of a plot in a terminal.
const PLOT_COLUMNS: usize = 50;

/// Show where a word occurs in each text, and how evenly
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Dispersion {
    /// Word or phrase, with wildcards as for `find`
    #[cfg_attr(feature = "describe", arg(value_name = "WORD"), param(max_length = 512, example = "sea"))]
    pub phrase: String,
    /// Show the frequency by year, author, or another field of the texts
    #[cfg_attr(feature = "describe", arg(long, value_name = "FIELD"), param(example = "year"))]
    pub by: Option<String>,
}

/// The dispersion of a word or phrase. The measures are `null` for a single text, and if there are no hits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct SpreadList {
    /// The word or phrase that was searched for.
    pub phrase: String,
    /// The word rules.
    pub mode: Mode,
    /// The number of hits in all texts.
    pub hits: u64,
    /// In the order of their names.
    pub texts: Vec<SpreadView>,
    /// The number of texts with hits, and of texts with words.
    pub range: [u64; 2],
    /// Gries' deviation of proportions: 0 is even.
    pub dp: Option<f64>,
    /// The same, scaled to a maximum of 1.
    pub dp_norm: Option<f64>,
    /// Juilland's D: 1 is even.
    pub juilland_d: Option<f64>,
    /// How the figures were computed.
    pub formulas: Vec<String>,
    /// The field that the texts are grouped by.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// One group for each of its values.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<GroupView>>,
}

/// The hits in one text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct SpreadView {
    /// The id of a stored text, or the path of a file.
    pub document: String,
    /// The name of the text.
    pub name: String,
    /// The size of the text.
    pub bytes: u64,
    /// The number of words.
    pub total: u64,
    /// The number of hits.
    pub hits: u64,
    /// Hits per million words.
    pub per_million: f64,
    /// Up to 1,000 positions of hits, from 0 (the start) to 1. Empty for view-only links.
    pub places: Vec<f64>,
}

/// The hits in all texts with the same value of a field.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct GroupView {
    /// `null` for the texts without the field.
    pub value: Option<String>,
    /// The number of texts.
    pub texts: u64,
    /// The number of words.
    pub total: u64,
    /// The number of hits.
    pub hits: u64,
    /// Hits per million words.
    pub per_million: f64,
}

type TextHits = (Text, Searched<HitPositions>);

/// Returns `None` if the corpus has to be scanned instead.
fn survey<C: Corpus>(corpus: &C, phrase: &str) -> Result<Option<Vec<TextHits>>, C::Error> {
    let sizes = Lookup::searched(Vec::new(), Vec::new());
    let Some(mut texts) = sizes.searched_texts(corpus, |_| Ok(HitPositions::default()))? else {
        return Ok(None);
    };
    let search = Search { queries: vec![corpus.syntax().portable(phrase)?], aim: Aim::Positions };
    let Some(found) = search.run(corpus, (0, 0))? else { return Ok(None) };
    for (text, positions) in found.positions {
        texts[text].1.hits = positions;
    }
    Ok(Some(texts))
}

impl Question for Dispersion {
    type Answer = SpreadList;
    const NAME: &str = "dispersion";
    const OPERATION: &str = "show_dispersion";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "parts", "headings"];
    const QUOTES_TEXTS: bool = false;

    fn patterns(&self, _: &Syntax) -> Vec<&str> {
        vec![&self.phrase]
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        syntax.query(&self.phrase).map(drop)
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        is_phrase(mode, &self.phrase)
    }

    fn takes_rows(&self) -> bool {
        true
    }

    fn ask<C: Corpus>(&self, corpus: &C, options: &Options) -> Result<SpreadList, C::Error> {
        let Dispersion { phrase, by } = self.clone();
        let mode = corpus.mode();
        check_field(corpus, by.as_deref())?;
        let scan = Scan::new(corpus.syntax().query(&phrase)?, 0, 0);
        let texts = match survey(corpus, &phrase)? {
            Some(texts) => texts,
            None => search(
                corpus,
                &scan,
                |segment| Ok(HitPositions::of(&scan.query, segment)),
                HitPositions::join,
            )?,
        };
        let figures = Figures::of(corpus, &phrase, texts)?;
        let field = by.as_deref().map(|field| Field::read(corpus, field)).transpose()?;
        let groups =
            field.map(|field| field.indexes().into_iter().map(|group| figures.group(group)).collect());
        let all = Distribution::over(figures.parts.iter().copied());
        let texts = figures.views(options.view_only, &|warning| corpus.warn(warning));
        let measures = [Dp, DpNorm, JuillandD];
        let [dp, dp_norm, juilland_d] = measures.map(|measure| all.measure(measure));
        let formulas = measures.iter().filter_map(|measure| all.explain(*measure)).collect();
        let (range, parts) = all.range();
        let hits = texts.iter().map(|text| text.hits).sum();
        let range = [range as u64, parts as u64];
        Ok(SpreadList { phrase, mode, hits, texts, range, dp, dp_norm, juilland_d, formulas, by, groups })
    }

    fn warning(&self, list: &SpreadList) -> Option<&'static str> {
        question_mark_hint(&self.phrase).filter(|_| list.hits == 0)
    }

    fn report<'a>(&self, list: &'a SpreadList) -> Result<Vec<Block<'a>>, Error> {
        if list.hits == 0 && !list.texts.is_empty() {
            return Ok(vec![Block::no_hits(&list.phrase)]);
        }
        let (title, plots) = match &list.groups {
            Some(groups) => ("", bars(groups)),
            None => ("from beginning to end", list.texts.iter().map(plot).collect()),
        };
        let mut sheet = list.sheet();
        sheet.head.push(title);
        for (row, plot) in sheet.rows.iter_mut().zip(plots) {
            if row[0] == Cell::Empty {
                row[0] = "(without)".into();
            }
            row.push(Cell::Text(plot));
        }
        let [range, parts] = list.range;
        let sum = format!("{}, in {range} of {}", counted(list.hits, "hit"), counted(parts, "text"));
        let mut report =
            vec![Block::table(sheet, &[0; 6], "there are no texts"), Block::Gap, Block::Line(sum)];
        if !list.formulas.is_empty() {
            report.extend(list.formulas.iter().cloned().map(Block::Note));
            report.push(Block::Note("DP and DPnorm: 0 is even, 1 uneven. Juilland's D: 1 is even".into()));
        }
        Ok(report)
    }
}

/// Of all texts, by their indexes.
struct Figures<'a> {
    items: Items<'a>,
    parts: Vec<Part>,
    positions: BTreeMap<usize, HitPositions>,
    /// Of the texts that are not rows.
    bytes: Vec<u64>,
}

impl<'a> Figures<'a> {
    /// Adds the rows to the other texts.
    fn of<C: Corpus>(corpus: &'a C, phrase: &str, texts: Vec<TextHits>) -> Result<Figures<'a>, C::Error> {
        let (texts, searched): (Vec<Text>, Vec<_>) = texts.into_iter().unzip();
        let items = Items { texts, rows: corpus.rows() };
        let query = corpus.syntax().portable(phrase)?;

        let mut parts = vec![Part { words: 0, hits: 0 }; items.len()];
        let tally = Task::Tally { patterns: vec![(query.clone(), 0)], words: Vec::new(), needs_sizes: true };
        let of_rows = row_groups::run(corpus, &tally, None)?;
        for (index, words) in of_rows.sizes {
            parts[index as usize].words = words.into();
        }
        for (index, hits) in of_rows.hits.into_values().flatten() {
            parts[index as usize].hits = hits.into();
        }

        let mut positions = BTreeMap::new();
        if items.are_listed() {
            positions = Search { queries: vec![query], aim: Aim::Positions }.in_rows(corpus)?.positions;
        }
        let bytes = searched.iter().map(|text| text.bytes).collect();
        for (text, Searched { hits, words, .. }) in searched.into_iter().enumerate() {
            let index = items.index_of_text(text);
            parts[index] = Part { words, hits: hits.hits };
            positions.insert(index, hits);
        }
        Ok(Figures { items, parts, positions, bytes })
    }

    fn group(&self, (value, indexes): (Option<String>, Vec<usize>)) -> GroupView {
        let total = indexes.iter().map(|index| self.parts[*index].words).sum();
        let hits = indexes.iter().map(|index| self.parts[*index].hits).sum();
        GroupView { value, texts: indexes.len() as u64, total, hits, per_million: per_million(hits, total) }
    }

    /// One for each text. If there are too many rows, those of a table share one.
    fn views(&self, view_only: bool, warn: &dyn Fn(String)) -> Vec<SpreadView> {
        let empty = |Text { id, name, .. }| SpreadView {
            document: id,
            name,
            bytes: 0,
            total: 0,
            hits: 0,
            per_million: 0.0,
            places: Vec::new(),
        };

        let mut views = Vec::new();
        let mut of_tables = BTreeMap::new();
        for (index, part) in self.parts.iter().enumerate() {
            let (bytes, table) = match (self.items.item(index), self.items.rows) {
                (Item::Text(text), _) => (self.bytes[text], None),
                (Item::Row(slot), rows) => {
                    let list = &rows.expect("only a list of rows has slots").list;
                    (
                        list.length(slot).into(),
                        (!self.items.are_listed()).then_some((list, list.table_of(slot))),
                    )
                }
            };
            let mut at = views.len();
            match table {
                Some((_, table)) if of_tables.contains_key(&table) => at = of_tables[&table],
                Some((list, table)) => {
                    of_tables.insert(table, at);
                    views.push(empty(list.table_text(table)));
                }
                None => views.push(empty(Text {
                    id: self.items.id(index),
                    name: self.items.name(index),
                    ..Text::default()
                })),
            }

            let view = &mut views[at];
            view.bytes += bytes;
            view.total += part.words;
            view.hits += part.hits;
            view.per_million = per_million(view.hits, view.total);
            if let Some(positions) = self.positions.get(&index).filter(|_| !view_only) {
                view.places = positions.positions(bytes);
            }
        }

        if !of_tables.is_empty() {
            warn("the rows of each table are listed together, because there are so many. The measures are of single rows".to_owned());
        }
        views
    }
}

impl Answer for SpreadList {
    fn sheet(&self) -> Sheet<'_> {
        let Some(groups) = &self.groups else {
            let rows =
                self.texts.iter().map(|text| row![&*text.name, text.total, text.hits, text.per_million]);
            let head = vec!["text", "words", "hits", "per million"];
            return Sheet { name: "texts", head, rows: rows.collect() };
        };
        let rows =
            groups.iter().map(|it| row![it.value.as_deref(), it.texts, it.total, it.hits, it.per_million]);
        let head = vec!["group", "texts", "words", "hits", "per million"];
        Sheet { name: "groups", head, rows: rows.collect() }
    }
}

fn bars(groups: &[GroupView]) -> Vec<String> {
    let max = groups.iter().map(|group| group.per_million).fold(f64::MIN_POSITIVE, f64::max);
    groups.iter().map(|it| "█".repeat((it.per_million / max * PLOT_COLUMNS as f64).ceil() as usize)).collect()
}

fn plot(text: &SpreadView) -> String {
    if text.places.is_empty() && text.hits > 0 {
        return "hidden from view-only links".into();
    }
    let mut plot = ['·'; PLOT_COLUMNS];
    for position in &text.places {
        plot[((position * PLOT_COLUMNS as f64) as usize).min(PLOT_COLUMNS - 1)] = '│';
    }
    plot.iter().collect()
}
