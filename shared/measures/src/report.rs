//! The JSON report of a keyness comparison.

use crate::keyness::{Comparison, Keyness, Keyword};
use base::ids::JobId;
use serde::{Deserialize, Serialize};
use words::{Mode, ReportWord};

/// The measures whose formulas are reported.
const EXPLAINED: [Keyness; 6] = [
    Keyness::G2,
    Keyness::G2TwoTerms,
    Keyness::LogRatio,
    Keyness::PercentDifference,
    Keyness::SimpleMaths(100.0),
    Keyness::Bic,
];

/// The keywords of two corpora, as printed by `wordraft compare --json` and returned by the HTTP API.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ComparisonReport {
    /// The rule that split the texts into words.
    pub mode: Mode,
    /// The target corpus (A) and the reference corpus (B).
    pub texts: [ComparedTexts; 2],
    /// The keywords of each corpus.
    pub typical: TypicalWords,
}

/// One side of a comparison.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ComparedTexts {
    /// The name of the text or group of texts.
    pub name: String,
    /// The number of words (tokens).
    pub total: u64,
    /// The number of distinct words (types).
    pub unique: u64,
    /// The job that counted the texts. Absent if they were counted without a cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<JobId>,
}

/// The keywords of each corpus, strongest evidence first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct TypicalWords {
    /// Words that are relatively more frequent in A.
    pub a: Vec<ComparedWord>,
    /// Words that are relatively more frequent in B.
    pub b: Vec<ComparedWord>,
}

/// A word's keyness. Measures are positive if the word is relatively more frequent in A.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ComparedWord {
    /// The word, with U+FFFD in place of invalid UTF-8.
    pub word: String,
    /// The word's bytes in hexadecimal, if they are not valid UTF-8.
    pub hex: Option<String>,
    /// The frequencies in A and B.
    pub count: [u64; 2],
    /// The frequencies per million words in A and B.
    pub per_million: [f64; 2],
    /// The log-likelihood over all four cells of the contingency table.
    pub g2: Option<f64>,
    /// The log-likelihood over the word's own two cells.
    pub g2_two_terms: Option<f64>,
    /// The binary logarithm of the ratio of relative frequencies.
    pub log_ratio: Option<f64>,
    /// The percentage difference in relative frequency, or `null` if the word is not in B.
    pub percent_difference: Option<f64>,
    /// The formula of each measure, with the values filled in.
    pub formulas: Vec<String>,
}

/// The keyness formulas for a requested word.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ExplainedWord {
    /// The requested word.
    pub word: String,
    /// The frequencies in A and B.
    pub count: [u64; 2],
    /// The formula of each measure, with the values filled in.
    pub formulas: Vec<String>,
}

impl ComparisonReport {
    /// Builds a report from the keywords of A and B.
    pub fn new(mode: Mode, texts: [ComparedTexts; 2], typical: [Vec<Keyword<Vec<u8>>>; 2]) -> Self {
        let [a, b] = typical.map(|words| words.iter().map(ComparedWord::from).collect());
        ComparisonReport { mode, texts, typical: TypicalWords { a, b } }
    }
}

impl ExplainedWord {
    /// Fills in the formulas for a word.
    pub fn new(word: &str, comparison: &Comparison) -> ExplainedWord {
        let count = [comparison.here, comparison.there];
        ExplainedWord { word: word.to_owned(), count, formulas: formulas(comparison) }
    }
}

impl From<&Keyword<Vec<u8>>> for ComparedWord {
    fn from(Keyword { word, comparison }: &Keyword<Vec<u8>>) -> ComparedWord {
        let ReportWord { word, hex, .. } = ReportWord::new(word, 0);
        ComparedWord {
            word,
            hex,
            count: [comparison.here, comparison.there],
            per_million: comparison.per_million(),
            g2: comparison.measure(Keyness::G2),
            g2_two_terms: comparison.measure(Keyness::G2TwoTerms),
            log_ratio: comparison.measure(Keyness::LogRatio),
            percent_difference: comparison.measure(Keyness::PercentDifference),
            formulas: formulas(comparison),
        }
    }
}

fn formulas(comparison: &Comparison) -> Vec<String> {
    EXPLAINED.iter().filter_map(|keyness| comparison.explain(*keyness)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Keywords;

    fn report() -> ComparisonReport {
        let mut typical = Keywords::new([1000, 1000], 1, 9);
        for (word, counts) in [("a", [9, 1]), ("b", [8, 1]), ("c", [7, 1]), ("d", [1, 5])] {
            typical.offer(counts, || word.into());
        }
        let text = |name: &str| ComparedTexts { name: name.to_owned(), total: 1000, unique: 4, job: None };
        ComparisonReport::new(Mode::Words, [text("one"), text("other")], typical.finish())
    }

    #[test]
    fn a_report_reads_back_from_json() {
        let report = report();
        let json = serde_json::to_value(&report).unwrap();
        assert_eq!(
            (&json["typical"]["a"][0]["count"], &json["texts"][0]["job"]),
            (&[9, 1].into(), &().into())
        );
        assert_eq!(serde_json::from_value::<ComparisonReport>(json).unwrap(), report);
    }
}
