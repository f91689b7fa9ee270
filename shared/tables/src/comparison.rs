//! A comparison as a sheet.

use super::{Cell, Sheet};
use measures::{ComparedTexts, ComparedWord, ComparisonReport};

const HEAD: [&str; 10] = [
    "word",
    "typical of",
    "A",
    "B",
    "A per million",
    "B per million",
    "G2",
    "G2, two terms",
    "log ratio",
    "%DIFF",
];

/// Lists the keywords of corpus A, then those of corpus B.
impl From<&ComparisonReport> for Sheet<'_> {
    fn from(report: &ComparisonReport) -> Self {
        let words = [&report.typical.a, &report.typical.b];
        let rows =
            report.texts.iter().zip(words).flat_map(|(text, words)| words.iter().map(|word| row(text, word)));
        Sheet { name: "typical words", head: HEAD.to_vec(), rows: rows.collect() }
    }
}

fn row(text: &ComparedTexts, word: &ComparedWord) -> Vec<Cell> {
    let texts = [&word.word, &text.name].map(|text| Cell::from(text.as_str()));
    let measures = [word.g2, word.g2_two_terms, word.log_ratio, word.percent_difference];
    let figures = word.count.map(Cell::from).into_iter().chain(word.per_million.map(Cell::from));
    texts.into_iter().chain(figures).chain(measures.map(Cell::from)).collect()
}
