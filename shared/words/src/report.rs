//! The output formats of a count: a JSON report, and CSV.

use super::engine::CharacterCounts;
use super::letters::Letters;
use super::mode::{ADDED_RULES, Mode, WHOLE_CHARACTERS};
use super::overview::Overview;
use super::summary::{Summary, SummaryWord};
use super::table::Totals;
use super::top::CountedWord;
use base::ids::{JobId, NodeId};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

/// The result of a count, as printed by `wordraft count --json` and returned by the HTTP API.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct CountReport {
    /// The job's id, or `null` for a count that ran without a cluster.
    pub job: Option<JobId>,
    /// The rule that split the text into words.
    pub mode: Mode,
    /// The n-gram length, if more than 1. All word counts then refer to n-grams.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<u8>,
    /// What the mode does, in one line.
    #[serde(default)]
    pub recipe: String,
    /// How many members had to count each part and agree, if more than 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verify: Option<u8>,
    /// The document ids, or the file names for a count that ran without a cluster.
    pub documents: Vec<String>,
    /// The size of the texts in bytes.
    pub bytes: u64,
    /// The number of line feeds.
    pub lines: u64,
    /// The number of words (tokens).
    pub total: u64,
    /// The number of whitespace-separated words, as word processors count them. Only in the mode `words`, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total_by_space: Option<u64>,
    /// The number of characters, with and without spaces. Only in the mode `words`, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub characters: Option<CharacterCounts>,
    /// The number of distinct words (types).
    pub unique: u64,
    /// The most frequent word, or `null` if there are no words.
    pub max: Option<ReportWord>,
    /// The least frequent word, or `null` if there are no words.
    pub min: Option<ReportWord>,
    /// The most frequent words, by descending count.
    pub top: Vec<ReportWord>,
    /// The counts by initial letter.
    pub letters: Letters,
    /// How long the count took.
    pub seconds: f64,
    /// The members that did the counting.
    pub workers: Vec<ReportWorker>,
    /// The totals of each document, if there are several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub per_document: Vec<ReportDocument>,
}

impl CountReport {
    /// Builds a report from a summary. `top`, if given, replaces the summary's most frequent words.
    pub fn new(
        mode: Mode,
        documents: Vec<String>,
        summary: &Summary,
        top: Option<&[CountedWord]>,
    ) -> CountReport {
        let word = |word: &Option<SummaryWord>| word.as_ref().map(ReportWord::from);
        CountReport {
            job: None,
            mode,
            sequence: None,
            recipe: mode.recipe().to_owned(),
            verify: None,
            documents,
            bytes: summary.totals.bytes,
            lines: summary.totals.lines,
            total: summary.totals.total,
            total_by_space: None,
            characters: None,
            unique: summary.totals.unique,
            max: word(&summary.max),
            min: word(&summary.min),
            top: match top {
                Some(words) => words.iter().map(ReportWord::from).collect(),
                None => summary.top.iter().map(ReportWord::from).collect(),
            },
            letters: summary.letters.clone(),
            seconds: 0.0,
            workers: Vec::new(),
            per_document: Vec::new(),
        }
    }

    /// Marks the report as a count of n-grams of this length. `None` means single words.
    pub fn of_ngrams(self, words: Option<u8>) -> CountReport {
        let recipe = match words {
            None => self.recipe,
            Some(words) => format!("{words} words in a row; {}", self.mode.ngram_recipe()),
        };
        CountReport { sequence: words, recipe, ..self }
    }

    /// Returns the exact mode. In JSON, only the recipe shows the [legacy](Mode::legacy) or [former](Mode::former) rules.
    pub fn rules(&self) -> Mode {
        if self.recipe.contains(WHOLE_CHARACTERS) {
            return self.mode;
        }
        self.mode.legacy().filter(|_| !self.recipe.contains(ADDED_RULES)).unwrap_or(self.mode.former())
    }

    /// Describes the rules for people.
    pub fn description(&self) -> String {
        let rules = self.rules().description();
        let of_ngrams =
            |n| format!("{n}-grams; {}", rules.replace("rejoined if they also occur whole", "not rejoined"));
        self.sequence.map_or(rules.clone(), of_ngrams)
    }

    /// Adds the character counts of all documents, in order. The total is known only if each of them is.
    pub fn with_characters(
        mut self,
        counts: impl Iterator<Item = Option<CharacterCounts>> + Clone,
    ) -> CountReport {
        self.characters = counts.clone().sum();
        self.per_document.iter_mut().zip(counts).for_each(|(document, counts)| document.characters = counts);
        self
    }

    /// Builds the report of a local count.
    pub fn of(mode: Mode, documents: Vec<String>, overview: &Overview) -> CountReport {
        let Overview { totals, top, max, min, letters } = overview;
        let summary = Summary { totals: *totals, letters: letters.clone(), ..Summary::default() };
        CountReport {
            max: max.as_ref().map(ReportWord::from),
            min: min.as_ref().map(ReportWord::from),
            ..CountReport::new(mode, documents, &summary, Some(top))
        }
    }
}

/// A word and its count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ReportWord {
    /// The word, with U+FFFD in place of invalid UTF-8.
    pub word: String,
    /// The word's bytes in hexadecimal, if they are not valid UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hex: Option<String>,
    /// The full length in bytes, if `word` is truncated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub length: Option<u64>,
    /// How often the word occurs.
    pub count: u64,
}

impl ReportWord {
    /// Converts a word, and fills in `hex` if needed.
    pub fn new(word: &[u8], count: u64) -> ReportWord {
        let hex = std::str::from_utf8(word).is_err().then(|| HEXLOWER.encode(word));
        ReportWord { word: String::from_utf8_lossy(word).into_owned(), hex, length: None, count }
    }

    /// The word as it was counted.
    pub fn bytes(&self) -> Vec<u8> {
        let exact = self.hex.as_ref().and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok());
        exact.unwrap_or_else(|| self.word.clone().into_bytes())
    }
}

impl From<&CountedWord> for ReportWord {
    fn from(counted: &CountedWord) -> ReportWord {
        ReportWord::new(&counted.word, counted.count)
    }
}

impl From<&SummaryWord> for ReportWord {
    fn from(summary: &SummaryWord) -> ReportWord {
        let length = (!summary.is_whole()).then_some(summary.length);
        ReportWord { length, ..ReportWord::new(&summary.prefix, summary.count) }
    }
}

/// One member's share of the work.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ReportWorker {
    /// The member's id.
    pub node: NodeId,
    /// The member's name.
    pub name: String,
    /// `tab` or `server`.
    pub kind: String,
    /// The number of bytes it counted.
    pub bytes: u64,
    /// The number of tasks it completed.
    pub tasks: u64,
}

/// The totals of one document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ReportDocument {
    /// The document's id.
    pub id: String,
    /// The document's name, or `null` if it has since been deleted.
    pub name: Option<String>,
    /// The size in bytes.
    pub bytes: u64,
    /// The number of line feeds.
    pub lines: u64,
    /// The number of words (tokens).
    pub total: u64,
    /// The number of distinct words (types).
    pub unique: u64,
    /// The number of characters, with and without spaces. Only in the mode `words`, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub characters: Option<CharacterCounts>,
}

impl ReportDocument {
    /// Builds the entry from a document's totals.
    pub fn new(id: String, name: Option<String>, totals: Totals) -> ReportDocument {
        let Totals { total, unique, bytes, lines } = totals;
        ReportDocument { id, name, bytes, lines, total, unique, characters: None }
    }
}

/// The first line of a table in CSV.
pub const CSV_HEADER: &[u8] = b"word,count\n";

/// Appends a CSV line (RFC 4180, but ending in `\n`). The word's bytes are preserved, even if they are not UTF-8.
pub fn put_csv_line(out: &mut Vec<u8>, word: &[u8], count: u64) {
    if word.iter().any(|byte| matches!(byte, b'"' | b',' | b'\n' | b'\r')) {
        out.push(b'"');
        for &byte in word {
            if byte == b'"' {
                out.push(b'"');
            }
            out.push(byte);
        }
        out.push(b'"');
    } else {
        out.extend_from_slice(word);
    }
    out.extend_from_slice(format!(",{count}\n").as_bytes());
}
