//! What is found in texts, and what stands beside it.

use super::trends::{GroupView, groups};
use measures::{Association, Collocation, Dispersion, Distribution, Part, per_million};
use node::state_machine::TextFields;
use search::{ConcordanceLine, Span};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use words::{Mode, ReportWord};

/// A page of a concordance. `cursor` leads to the next one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct LineList {
    pub phrase: String,
    pub mode: Mode,
    /// `null`: not all of the texts was looked at yet.
    pub hits: Option<u64>,
    pub lines: Vec<LineView>,
    pub cursor: Option<String>,
}

/// A hit with the text around it, as it stands there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LineView {
    /// The id of a document; the name of a file that is in none.
    pub document: String,
    pub name: String,
    /// The byte in the text.
    pub at: u64,
    pub left: String,
    #[serde(rename = "match")]
    pub hit: String,
    pub right: String,
    /// What people have said about the text.
    #[serde(default)]
    pub fields: TextFields,
}

impl LineView {
    pub fn new(document: String, name: String, at: u64, line: ConcordanceLine) -> LineView {
        let ConcordanceLine { left, hit, right } = line;
        LineView { document, name, at, left, hit, right, fields: TextFields::new() }
    }
}

/// How a word or phrase is spread over texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SpreadList {
    pub phrase: String,
    pub mode: Mode,
    pub hits: u64,
    pub texts: Vec<SpreadView>,
    /// In how many texts it is, and how many have words.
    pub range: [u64; 2],
    /// Deviation of proportions: 0 is even. `null` for one text, and for what is nowhere, as the next ones.
    pub dp: Option<f64>,
    pub dp_norm: Option<f64>,
    pub juilland_d: Option<f64>,
    /// How these were computed.
    pub formulas: Vec<String>,
    /// The field by which the texts are grouped, if somebody asked for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<GroupView>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SpreadView {
    pub document: String,
    pub name: String,
    pub bytes: u64,
    /// All words.
    pub total: u64,
    pub hits: u64,
    pub per_million: f64,
    /// Where in the text the hits are, from 0 to 1: up to 1,000 places.
    pub places: Vec<f64>,
}

impl SpreadView {
    pub fn new(
        document: String,
        name: String,
        bytes: u64,
        total: u64,
        marks: &search::HitPositions,
    ) -> SpreadView {
        let per_million = per_million(marks.hits, total);
        SpreadView {
            document,
            name,
            bytes,
            total,
            hits: marks.hits,
            per_million,
            places: marks.positions(bytes),
        }
    }
}

impl SpreadList {
    pub fn new(phrase: String, mode: Mode, texts: Vec<SpreadView>) -> SpreadList {
        let spread = Distribution::over(texts.iter().map(|text| Part { words: text.total, hits: text.hits }));
        let measures = [Dispersion::Dp, Dispersion::DpNorm, Dispersion::JuillandD];
        let [dp, dp_norm, juilland_d] = measures.map(|measure| spread.measure(measure));
        let formulas = measures.iter().filter_map(|measure| spread.explain(*measure)).collect();
        let (range, parts) = spread.range();
        let (hits, range) = (texts.iter().map(|text| text.hits).sum(), [range as u64, parts as u64]);
        let (by, groups) = (None, None);
        SpreadList { phrase, mode, hits, texts, range, dp, dp_norm, juilland_d, formulas, by, groups }
    }

    /// With how often it comes where this field of the texts says the same. `values`: what it says of each.
    pub fn by(self, field: String, values: Vec<Option<String>>) -> SpreadList {
        let groups = Some(groups(&self.texts, values));
        SpreadList { by: Some(field), groups, ..self }
    }
}

/// Words that stand beside another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CollocateList {
    pub word: String,
    pub mode: Mode,
    /// Words to the left and to the right that are looked at.
    pub window: [usize; 2],
    pub hits: u64,
    /// All words of the texts.
    pub total: u64,
    pub collocates: Vec<CollocateView>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CollocateView {
    pub word: String,
    /// The bytes, where they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hex: Option<String>,
    /// How often it stands in the window.
    pub together: u64,
    pub left: u64,
    pub right: u64,
    /// How often it comes at all.
    pub count: u64,
    pub log_dice: f64,
    pub mi: f64,
    pub g2: f64,
    pub t: f64,
    /// How these were computed.
    pub formulas: Vec<String>,
}

/// By how exclusively, how surprisingly, how surely or how often words stand together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CollocateSort {
    #[default]
    LogDice,
    Mi,
    G2,
    Together,
}

impl CollocateList {
    /// `found`: what stands beside the hits, each word with how often it stands to the left and right, and how often it comes at all.
    pub fn new(
        (word, mode, window): (String, Mode, Span),
        beside: &crate::service::Beside,
        sort: CollocateSort,
        limit: usize,
    ) -> CollocateList {
        let &crate::service::Beside { hits, in_windows, total, ref words, .. } = beside;
        let collocation = |[left, right]: [u64; 2], count| Collocation {
            together: left + right,
            word: hits,
            other: count,
            words: total,
            in_windows: Some(in_windows),
        };
        let by = |words: &Collocation| match sort {
            CollocateSort::LogDice => words.measure(Association::LogDice),
            CollocateSort::Mi => words.measure(Association::Mi),
            CollocateSort::G2 => words.measure(Association::G2),
            CollocateSort::Together => Some(words.together as f64),
        };
        let mut sorted: Vec<_> = words
            .iter()
            .map(|(word, sides, count)| {
                let collocation = collocation(*sides, *count);
                (by(&collocation).unwrap_or_default(), word, sides, collocation)
            })
            .collect();
        // They come in the order of words, which stays among equals.
        sorted.sort_by(|(one, ..), (other, ..)| other.total_cmp(one));
        let collocates = sorted.into_iter().take(limit);
        let collocates = collocates.map(|(_, word, sides, words)| CollocateView::new(word, *sides, &words));
        let window = [window.left, window.right];
        CollocateList { word, mode, window, hits, total, collocates: collocates.collect() }
    }
}

impl CollocateView {
    fn new(word: &[u8], [left, right]: [u64; 2], words: &Collocation) -> CollocateView {
        let ReportWord { word, hex, .. } = ReportWord::new(word, 0);
        let measures = [Association::LogDice, Association::Mi, Association::G2, Association::TScore];
        let [log_dice, mi, g2, t] = measures.map(|measure| words.measure(measure).unwrap_or_default());
        let formulas = measures.iter().filter_map(|measure| words.explain(*measure)).collect();
        let (together, count) = (words.together, words.other);
        CollocateView { word, hex, together, left, right, count, log_dice, mi, g2, t, formulas }
    }
}
