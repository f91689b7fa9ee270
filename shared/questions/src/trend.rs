//! Trends: the frequencies of words along one field, with a series for each value of another, and what they show.

mod deck;
mod evidence;
mod headline;
mod permutation;
#[cfg(test)]
mod tests;

pub(crate) use headline::needs_field;

use crate::fields::{Field, FieldName};
use crate::frequencies::{check_cells, join, single, split, tally_of};
use crate::report::{Block, row};
use crate::{Answer, Corpus, Error, Options, Question, Syntax, is_phrase, list};
use corpus::tasks::{Measure, Tallied};
use corpus::{Classes, Texts};
use evidence::Evidence;
use headline::{Axis, Sample};
use measures::{Part, per_million};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use tables::Sheet;
use words::Mode;

/// Follow words through years or chapters, compare groups, and say what stands out
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Trend {
    /// Words or phrases as for `find`, separated by commas. Each can have a name: 'war = battle|army|fight*'
    #[cfg_attr(feature = "describe", arg(value_name = "WORD", required = true))]
    #[cfg_attr(feature = "describe", param(value_type = String, example = "sea,ship*"))]
    #[serde(serialize_with = "join", deserialize_with = "single")]
    pub words: Vec<String>,
    /// Show one point for each value of this field, instead of each text. Dates take a period, as in date:month
    #[cfg_attr(feature = "describe", arg(long, value_name = "FIELD"), param(example = "year"))]
    pub by: Option<String>,
    /// Show one series for each value of this field
    #[cfg_attr(feature = "describe", arg(long, value_name = "FIELD"), param(example = "party"))]
    pub group: Option<String>,
}

/// The frequencies of words at each point. Texts without words or without one of the fields are left out.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TrendTable {
    /// The word rules.
    pub mode: Mode,
    /// The field along the axis.
    pub by: Option<String>,
    /// The field of the series.
    pub group: Option<String>,
    /// Whether the steps follow each other, as years and chapters do.
    pub ordered: bool,
    /// The names of the texts or parts, or the values of `by`.
    pub steps: Vec<String>,
    /// The values of `group`.
    pub groups: Vec<String>,
    /// The number of texts or parts that were left out.
    pub left_out: u64,
    /// By step, then by group.
    pub points: Vec<TrendPoint>,
    /// In the order in which the words were given.
    pub rows: Vec<TrendRow>,
    /// What the rows show, in one sentence.
    pub headline: String,
}

/// The texts of one group at one step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TrendPoint {
    /// An index into `steps`.
    pub step: usize,
    /// An index into `groups`, or 0 if there are none.
    pub group: usize,
    /// The ids of its texts. A table stands for its rows, and the id of a part is `TEXT#START-END`, in bytes.
    pub documents: Vec<String>,
    /// The number of its texts, with each row as one.
    #[serde(default)]
    pub texts: u64,
    /// The number of words. It is 0 for a period without texts.
    pub total: u64,
}

/// One word or phrase.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TrendRow {
    /// Its name, or else the pattern.
    pub word: String,
    /// What was searched for.
    pub pattern: String,
    /// The number of hits at each point.
    pub hits: Vec<u64>,
    /// What the exact figures show beyond chance. With groups, it compares those.
    pub headline: String,
}

impl Question for Trend {
    type Answer = TrendTable;
    const NAME: &str = "trend";
    const OPERATION: &str = "show_trend";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "parts", "headings", "by_text"];
    const QUOTES_TEXTS: bool = false;

    fn patterns(&self, syntax: &Syntax) -> Vec<&str> {
        split(&self.words, syntax.is_regex())
            .into_iter()
            .map(|row| list::named(row).map_or(row, |it| it.1))
            .collect()
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        tally_of(
            &Syntax { names: true, ..syntax.clone() },
            &split(&self.words, syntax.is_regex()),
            Measure::Always,
        )
        .map(drop)
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        split(&self.words, false)
            .into_iter()
            .any(|row| is_phrase(mode, list::named(row).map_or(row, |it| it.1)))
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<TrendTable, Error> {
        self.tabulate(corpus, options, Unit::Words)
    }

    fn report<'a>(&self, table: &'a TrendTable) -> Result<Vec<Block<'a>>, Error> {
        let mut report = table.report(table.long_form(false));
        let texts = table.points.iter().map(|point| point.texts as usize).sum();
        if table.by.is_some() && are_short(texts, table.points.iter().map(|point| point.total).sum()) {
            report.push(Block::Note(
                "these texts are short; `mentions` shows the share of them that have a word".to_owned(),
            ));
        }
        Ok(report)
    }
}

/// Whether these are many texts such as reviews or posts, of which the share that [mention](mod@crate::mentions) a word says most.
pub fn are_short(texts: usize, words: u64) -> bool {
    texts >= 100 && words < 300 * texts as u64
}

/// What the figures of a table count.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Unit {
    Words,
    /// Each text counts once, however long it is and however often it has a word.
    Texts,
}

impl Unit {
    /// What each text adds to a total. A review of nothing but emoji is still a review.
    fn sizes<'a>(self, corpus: &Corpus<'_>, tallied: &'a Tallied) -> Result<Cow<'a, [u64]>, Error> {
        Ok(match self {
            Unit::Words => tallied.sizes(corpus)?.into(),
            Unit::Texts => vec![1; corpus.texts()?.len()].into(),
        })
    }
}

/// What the search has found.
pub(crate) struct Searched<'a> {
    corpus: &'a Corpus<'a>,
    texts: &'a Texts,
    tallied: &'a Tallied,
    unit: Unit,
    /// What each text adds to a total.
    sizes: Cow<'a, [u64]>,
}

impl Searched<'_> {
    /// The hits of a term in each class.
    fn hits(&self, term: usize, classes: &Classes) -> Vec<u64> {
        let counted = |(text, hits): &(usize, u64)| (*text, if self.unit == Unit::Texts { 1 } else { *hits });
        classes.sums(self.tallied.hits[term].iter().map(counted))
    }

    fn totals(&self, classes: &Classes) -> Vec<u64> {
        classes.sums(self.sizes.iter().copied().enumerate())
    }
}

/// A step or a group, with the indexes of its texts.
type Named = (String, Vec<usize>);

/// Where the texts are in a table.
struct Layout {
    steps: Vec<Named>,
    groups: Vec<Named>,
    /// The texts of each step and group.
    cells: BTreeMap<(usize, usize), Vec<usize>>,
}

impl Layout {
    fn new(all: &Searched<'_>, options: &Options, fields: &[Option<Field>; 2]) -> Result<Layout, Error> {
        let is_placed = |at: usize| fields.iter().flatten().all(|field| field.places(at));
        let kept: Vec<bool> =
            all.sizes.iter().enumerate().map(|(at, size)| *size > 0 && is_placed(at)).collect();
        let keeps_all = !kept.contains(&false);
        let named = |groups: Vec<corpus::Group>, keeps_empty: bool| -> Vec<Named> {
            let groups = groups.into_iter().filter_map(|(name, mut texts)| {
                if !keeps_all {
                    texts.retain(|at| kept[*at]);
                }
                Some((name?, texts))
            });
            groups.filter(|(_, texts): &Named| keeps_empty || !texts.is_empty()).collect()
        };
        let steps = match &fields[0] {
            Some(field) => named(field.groups(), field.has_periods()),
            None => named(options.groups(all.corpus, None)?, false),
        };
        let groups = fields[1].as_ref().map(|field| named(field.groups(), false)).unwrap_or_default();

        let group_of =
            (!groups.is_empty()).then(|| all.texts.classes(groups.iter().map(|(_, texts)| texts)).of_texts);
        let mut cells = BTreeMap::<_, Vec<usize>>::new();
        for (step, (_, texts)) in steps.iter().enumerate() {
            let Some(group_of) = group_of.as_ref().filter(|_| !texts.is_empty()) else {
                cells.insert((step, 0), texts.clone());
                continue;
            };
            for at in texts {
                cells.entry((step, group_of[*at] as usize)).or_default().push(*at);
            }
        }
        Ok(Layout { steps, groups, cells })
    }
}

/// What each term shows in these steps or groups.
fn findings(
    all: &Searched<'_>,
    axis: &Axis<'_>,
    compared: &[Named],
) -> Result<Vec<headline::Finding>, Error> {
    let compared: Vec<&Named> = compared.iter().filter(|(_, texts)| !texts.is_empty()).collect();
    let classes = all.texts.classes(compared.iter().map(|(_, texts)| texts));
    let totals = all.totals(&classes);

    let tested = compared.iter().filter(|(name, _)| !axis.is_front_matter(name));
    let tested: Vec<&[usize]> = tested.map(|(_, texts)| texts.as_slice()).collect();
    let mut evidence = Evidence::new(all, &tested, axis.is_ordered);

    let mut findings = Vec::new();
    for term in 0..all.tallied.hits.len() {
        let figures = totals.iter().zip(all.hits(term, &classes));
        let sums = figures.map(|(words, hits)| Part { words: *words, hits });
        let samples = compared.iter().zip(sums).map(|((name, _), sum)| Sample { name, sum }).collect();
        findings.push(axis.find(samples, |shown| evidence.test(term, shown))?);
    }
    Ok(findings)
}

impl Trend {
    fn fields(&self) -> [Option<&str>; 2] {
        [self.by.as_deref(), self.group.as_deref()]
    }

    pub(crate) fn tabulate(
        &self,
        corpus: &Corpus<'_>,
        options: &Options,
        unit: Unit,
    ) -> Result<TrendTable, Error> {
        for field in self.fields() {
            corpus.check_field(field)?;
        }
        let syntax = Syntax { names: true, ..options.syntax(corpus) };
        let measure = if unit == Unit::Words { Measure::Always } else { Measure::OnRequest };
        let tallied = &corpus.run(&tally_of(&syntax, &split(&self.words, syntax.is_regex()), measure)?)?;
        let all =
            Searched { corpus, texts: corpus.texts()?, tallied, unit, sizes: unit.sizes(corpus, tallied)? };

        let [by, group] = self.fields().map(|name| name.map(|name| Field::read(corpus, name)).transpose());
        self.table(&all, options, &[by?, group?])
    }

    fn table(
        &self,
        all: &Searched<'_>,
        options: &Options,
        fields: &[Option<Field>; 2],
    ) -> Result<TrendTable, Error> {
        let Searched { corpus, texts, .. } = all;
        let Layout { steps, groups, cells } = Layout::new(all, options, fields)?;
        check_cells(corpus, cells.len() * all.tallied.hits.len())?;

        let kept: usize = cells.values().map(Vec::len).sum();
        let whole_of = |index: usize| texts.part(index).map(|part| part.whole);
        let ordered = match &fields[0] {
            Some(field) => steps.iter().all(|(name, _)| field.is_ordered(name)),
            None => texts.are_parts() && whole_of(0) == whole_of(texts.len() - 1),
        };

        // With groups, the headline compares those.
        let compared = usize::from(groups.len() > 1);
        let axis = Axis {
            field: self.fields()[compared].map(|name| FieldName::parse(name, &|_| false).name),
            has_dates: fields[compared].as_ref().is_some_and(Field::has_dates),
            is_partial: all.sizes.iter().filter(|size| **size > 0).count() > kept,
            has_parts: texts.are_parts(),
            is_ordered: ordered && groups.len() < 2,
        };
        let found = findings(all, &axis, [&steps, &groups][compared])?;

        let cell_of = texts.classes(cells.values());
        let mut rows = Vec::new();
        let mut findings = Vec::new();
        for (term, (given, finding)) in
            split(&self.words, options.syntax(corpus).is_regex()).into_iter().zip(found).enumerate()
        {
            let (word, pattern) = list::named(given).unwrap_or((given, given));
            findings.push((word, finding));
            rows.push(TrendRow {
                word: word.into(),
                pattern: pattern.into(),
                hits: all.hits(term, &cell_of),
                headline: headline::sentence(&findings[term..]),
            });
        }

        let totals = all.totals(&cell_of);
        let points = cells.into_iter().zip(totals).map(|(((step, group), indexes), total)| TrendPoint {
            step,
            group,
            documents: options.ids(texts, &indexes),
            texts: indexes.len() as u64,
            total,
        });
        let [steps, groups] = [steps, groups].map(|named| named.into_iter().map(|(name, _)| name).collect());
        Ok(TrendTable {
            mode: corpus.mode(),
            by: self.by.clone(),
            group: self.group.clone(),
            ordered,
            steps,
            groups,
            left_out: (texts.len() - kept) as u64,
            points: points.collect(),
            rows,
            headline: headline::sentence(&findings),
        })
    }
}

impl Answer for TrendTable {
    fn sheet(&self) -> Sheet<'_> {
        self.long_form(true)
    }
}

impl TrendTable {
    pub(crate) fn report<'a>(&self, sheet: Sheet<'a>) -> Vec<Block<'a>> {
        let decimals: Vec<usize> =
            (1..=sheet.head.len()).map(|at| usize::from(at == sheet.head.len())).collect();
        let mut report: Vec<_> = self.rows.iter().map(|row| Block::Heading(row.headline.clone())).collect();
        report.extend([Block::Gap, Block::table(sheet, &decimals, "these texts have no words")]);
        if self.left_out > 0 {
            report
                .push(Block::Note(format!("left out: {} without words or without the field", self.left_out)));
        }
        report
    }

    /// One row for each word and point, as plotting libraries and pivot tables expect. Spreadsheets need years as numbers, but
    /// on a screen those would get commas.
    pub fn long_form(&self, has_numbers: bool) -> Sheet<'_> {
        self.long_form_in(["words", "hits", "per million"], per_million, has_numbers)
    }

    pub(crate) fn long_form_in(
        &self,
        columns: [&'static str; 3],
        rate: fn(u64, u64) -> f64,
        has_numbers: bool,
    ) -> Sheet<'_> {
        let rows = self.rows.iter().flat_map(|word| {
            self.points.iter().zip(&word.hits).map(|(point, &hits)| {
                let step = &*self.steps[point.step];
                let year = step.parse::<u32>().ok().filter(|year| year.to_string() == step);
                let mut row = vec![
                    word.word.as_str().into(),
                    year.filter(|_| has_numbers).map_or(step.into(), |year| u64::from(year).into()),
                ];
                row.extend(self.groups.get(point.group).map(|group| group.as_str().into()));
                row.extend(row![point.total, hits, (point.total > 0).then(|| rate(hits, point.total))]);
                row
            })
        });
        let head = ["search", self.by.as_deref().unwrap_or("text")].into_iter().chain(self.group.as_deref());
        Sheet { name: "trend", head: head.chain(columns).collect(), rows: rows.collect() }
    }
}
