//! How often words come, in how many texts, and how evenly.

use crate::service::Frequencies;
use measures::{DispersionAccumulator, per_million};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use words::{Mode, ReportWord};

/// A page of a word list. `cursor` leads to the next one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FrequencyList {
    pub mode: Mode,
    /// All words of the texts.
    pub total: u64,
    /// Texts that have words.
    pub texts: u64,
    pub words: Vec<FrequencyView>,
    pub cursor: Option<String>,
    /// How the figures are computed.
    pub formulas: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FrequencyView {
    pub word: String,
    /// The bytes, where they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hex: Option<String>,
    pub count: u64,
    pub per_million: f64,
    /// In how many texts it is.
    pub texts: u64,
    /// How evenly it is spread over them (Gries' DP): 0 is even, near 1 is all in one short text. `null` where there is one text.
    pub dp: Option<f64>,
}

impl FrequencyList {
    /// When every text has been looked at.
    pub fn new(words: Frequencies, cursor: Option<String>) -> FrequencyList {
        let Frequencies { mode, total, texts, shown, .. } = words;
        let view = |(word, found): (Vec<u8>, DispersionAccumulator)| {
            let ReportWord { word, hex, count, .. } = ReportWord::new(&word, found.all().hits);
            let dp = Some(found.dp()).filter(|_| texts > 1);
            FrequencyView {
                word,
                hex,
                count,
                per_million: per_million(count, total),
                texts: found.parts(),
                dp,
            }
        };
        let formulas = vec![
            format!("per million = count / {total} · 1,000,000"),
            format!(
                "DP = half the sum, over {texts} texts, of |the text's share of the word − its share of all words|"
            ),
        ];
        FrequencyList { mode, total, texts, words: shown.into_iter().map(view).collect(), cursor, formulas }
    }
}
