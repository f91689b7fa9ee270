//! Dispersion: where a word or phrase occurs in each text, and how evenly it is distributed over the texts.

use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Error, Options, Question, Syntax, is_phrase, question_mark_hint};
use corpus::tasks::{Measure, Places, Tallied, Tally};
use corpus::{Group, Texts};
use measures::Dispersion::{Dp, DpNorm, JuillandD};
use measures::{Distribution, Part, per_million};
use search::HitPositions;
use serde::{Deserialize, Serialize};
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
    /// In the order of their names. A table stands for its rows, but the measures below are of single rows.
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

impl Question for Dispersion {
    type Answer = SpreadList;
    const NAME: &str = "dispersion";
    const OPERATION: &str = "show_dispersion";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "parts", "headings", "by_text"];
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

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<SpreadList, Error> {
        let Dispersion { phrase, by } = self.clone();
        let mode = corpus.mode();
        corpus.check_field(by.as_deref())?;
        let places = match (options.view_only, options.by_text) {
            (true, _) => Places::Nowhere,
            (false, true) => Places::Everywhere,
            (false, false) => Places::OutsideTables,
        };
        let mut tally = Tally::new(Measure::Always).with_places(places);
        tally.add_search(vec![options.syntax(corpus).pattern(&phrase)?]);
        let figures = Figures::of(corpus, corpus.run(&tally)?)?;

        let mut groups = None;
        if by.is_some() {
            groups = Some(
                options
                    .groups(corpus, by.as_deref())?
                    .into_iter()
                    .map(|group| figures.group(group))
                    .collect(),
            );
        }
        let texts: Vec<SpreadView> =
            options.groups(corpus, None)?.into_iter().map(|text| figures.view(text, options)).collect();

        let all = Distribution::over(figures.parts.iter().copied());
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

struct Figures<'a> {
    texts: &'a Texts,
    /// The figures of each text, by its index.
    parts: Vec<Part>,
    tallied: Tallied,
}

impl<'a> Figures<'a> {
    fn of(corpus: &'a Corpus<'_>, tallied: Tallied) -> Result<Figures<'a>, Error> {
        let mut parts: Vec<Part> =
            tallied.sizes(corpus)?.iter().map(|words| Part { words: *words, hits: 0 }).collect();
        for (text, hits) in &tallied.hits[0] {
            parts[*text].hits = *hits;
        }
        Ok(Figures { texts: corpus.texts()?, parts, tallied })
    }

    fn group(&self, (value, indexes): Group) -> GroupView {
        let Part { words: total, hits } = self.sum(&indexes);
        GroupView { value, texts: indexes.len() as u64, total, hits, per_million: per_million(hits, total) }
    }

    fn sum(&self, indexes: &[usize]) -> Part {
        let parts = || indexes.iter().map(|index| self.parts[*index]);
        Part { words: parts().map(|part| part.words).sum(), hits: parts().map(|part| part.hits).sum() }
    }

    /// The view of a text, or of a table. The places in a table are those of its rows that have hits.
    fn view(&self, (name, indexes): Group, options: &Options) -> SpreadView {
        let Part { words: total, hits } = self.sum(&indexes);
        let mut of_rows = HitPositions::default();
        let mut bytes = 0;
        for index in &indexes {
            if self.parts[*index].hits > 0 && !options.view_only {
                of_rows.add_hit(bytes);
            }
            bytes += self.texts.bytes_of(*index);
        }

        let places = self.tallied.places.get(&(indexes[0] as u32)).unwrap_or(&of_rows);
        SpreadView {
            document: options.ids(self.texts, &indexes[..1]).remove(0),
            name: name.unwrap_or_default(),
            bytes,
            total,
            hits,
            per_million: per_million(hits, total),
            places: places.positions(bytes),
        }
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
