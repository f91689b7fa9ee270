//! Trends: the frequencies of words along one field, with a series for each value of another, and what they show.

mod headline;
#[cfg(test)]
mod tests;

use crate::corpus::check_field;
use crate::fields::{group, number_of};
use crate::frequencies::{Matcher, RowHits, join, single, split};
use crate::report::{Block, row};
use crate::{Answer, Corpus, Error, Options, Question, Syntax, is_phrase, is_revealing, list, parts};
use headline::Sample;
use measures::{Part, per_million};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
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
    /// Show one point for each value of this field, instead of each text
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
    /// The ids of its texts. That of a part is `TEXT#START-END`, in bytes.
    pub documents: Vec<String>,
    /// The number of words.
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
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "parts", "headings"];
    const QUOTES_TEXTS: bool = false;

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        Matcher::new(&Syntax { names: true, ..syntax.clone() }, &split(&self.words, syntax.regex)).map(drop)
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        is_revealing(mode)
            || split(&self.words, false)
                .into_iter()
                .any(|row| is_phrase(mode, list::named(row).map_or(row, |it| it.1)))
    }

    fn ask<C: Corpus>(&self, corpus: &C, _: &Options) -> Result<TrendTable, C::Error> {
        let fields = [self.by.as_deref(), self.group.as_deref()];
        fields.iter().try_for_each(|field| check_field(corpus, *field))?;
        let words = split(&self.words, corpus.syntax().regex);
        let texts = Matcher::new(&Syntax { names: true, ..corpus.syntax() }, &words)?.search(corpus)?;
        let [by, group] = fields.map(|field| field.map(|field| corpus.field(field)).transpose());
        Ok(self.table(corpus.mode(), &words, &texts, [by?, group?]))
    }

    fn report<'a>(&self, table: &'a TrendTable) -> Result<Vec<Block<'a>>, Error> {
        let sheet = table.long_form(false);
        let decimals: Vec<usize> =
            (1..=sheet.head.len()).map(|at| usize::from(at == sheet.head.len())).collect();
        let mut report: Vec<_> = table.rows.iter().map(|row| Block::Heading(row.headline.clone())).collect();
        report.extend([Block::Gap, Block::table(sheet, &decimals, "these texts have no words")]);
        report.extend((table.left_out > 0).then(|| {
            Block::Note(format!("left out: {} without words or without the field", table.left_out))
        }));
        Ok(report)
    }
}

/// The value of a field for each text, if the question has that field.
type Values = Option<Vec<Option<String>>>;

impl Trend {
    fn table(&self, mode: Mode, words: &[&str], all: &[RowHits], fields: [Values; 2]) -> TrendTable {
        let is_kept =
            |at: &usize| all[*at].1.words > 0 && fields.iter().flatten().all(|values| values[*at].is_some());
        let kept: Vec<usize> = (0..all.len()).filter(is_kept).collect();
        let [steps, groups] = fields.each_ref().map(|values| {
            let values = values.as_ref()?;
            let groups = group(&kept, kept.iter().map(|at| values[*at].clone()).collect());
            Some(
                groups.into_iter().map(|(name, texts)| (name.unwrap_or_default(), texts)).collect::<Vec<_>>(),
            )
        });
        let steps =
            steps.unwrap_or_else(|| kept.iter().map(|at| (all[*at].0.name.clone(), vec![at])).collect());
        let groups = groups.unwrap_or_default();
        let mut cells = BTreeMap::<_, Vec<&RowHits>>::new();
        let mut group_of = vec![0; all.len()];
        for (index, (_, texts)) in groups.iter().enumerate() {
            texts.iter().for_each(|at| group_of[**at] = index);
        }
        for (step, (_, texts)) in steps.iter().enumerate() {
            texts.iter().for_each(|at| cells.entry((step, group_of[**at])).or_default().push(&all[**at]));
        }
        let wholes: Option<BTreeSet<_>> =
            all.iter().map(|(text, _)| Some(parts::locate(&text.id)?.0)).collect();
        let ordered = match self.by {
            Some(_) => steps.iter().all(|(name, _)| number_of(name).is_some()),
            None => wholes.as_ref().is_some_and(|texts| texts.len() == 1),
        };
        let (compared, field) = if groups.len() > 1 { (&groups, &self.group) } else { (&steps, &self.by) };
        let axis = headline::Axis {
            field: field.as_deref(),
            is_partial: all.iter().filter(|(_, text)| text.words > 0).count() > kept.len(),
            has_parts: wholes.is_some(),
            is_ordered: ordered && groups.len() < 2,
        };
        let mut rows = Vec::new();
        let mut findings = Vec::new();
        for (index, &given) in words.iter().enumerate() {
            let (word, pattern) = list::named(given).unwrap_or((given, given));
            let part = |(_, text): &RowHits| Part { words: text.words, hits: text.hits[index] };
            let samples = compared.iter().map(|(name, texts)| Sample {
                name,
                texts: texts.iter().map(|at| part(&all[**at])).collect(),
            });
            findings.push((word, axis.find(&samples.collect::<Vec<_>>())));
            let hits = cells.values().map(|texts| texts.iter().map(|text| part(text).hits).sum()).collect();
            rows.push(TrendRow {
                word: word.into(),
                pattern: pattern.into(),
                hits,
                headline: headline::sentence(&findings[index..]),
            });
        }
        let points = cells.into_iter().map(|((step, group), texts)| TrendPoint {
            step,
            group,
            documents: texts.iter().map(|(text, _)| text.id.clone()).collect(),
            total: texts.iter().map(|(_, text)| text.words).sum(),
        });
        let [steps, groups] = [steps, groups].map(|named| named.into_iter().map(|(name, _)| name).collect());
        let Trend { by, group, .. } = self.clone();
        let left_out = (all.len() - kept.len()) as u64;
        let points = points.collect();
        let headline = headline::sentence(&findings);
        TrendTable { mode, by, group, ordered, steps, groups, left_out, points, rows, headline }
    }
}

impl Answer for TrendTable {
    fn sheet(&self) -> Sheet<'_> {
        self.long_form(true)
    }
}

impl TrendTable {
    /// One row for each word and point, as plotting libraries and pivot tables expect. Spreadsheets need years as numbers, but
    /// on a screen those would get commas.
    pub fn long_form(&self, has_numbers: bool) -> Sheet<'_> {
        let rows = self.rows.iter().flat_map(|word| {
            self.points.iter().zip(&word.hits).map(|(point, &hits)| {
                let step = &*self.steps[point.step];
                let year = step.parse::<u32>().ok().filter(|year| year.to_string() == step);
                let mut row = vec![
                    word.word.as_str().into(),
                    year.filter(|_| has_numbers).map_or(step.into(), |year| u64::from(year).into()),
                ];
                row.extend(self.groups.get(point.group).map(|group| group.as_str().into()));
                row.extend(row![point.total, hits, per_million(hits, point.total)]);
                row
            })
        });
        let head = ["search", self.by.as_deref().unwrap_or("text")].into_iter().chain(self.group.as_deref());
        Sheet {
            name: "trend",
            head: head.chain(["words", "hits", "per million"]).collect(),
            rows: rows.collect(),
        }
    }
}
