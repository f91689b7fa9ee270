//! The questions, and the programs that answer them.

use anyhow::Context;
use others::python::{DUCKDB, Python};
use serde_json::Value;
use std::path::Path;
use std::process::Command;

/// The programs that wordraft is compared with. The second is slow, and runs on small corpora only.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Peer {
    DuckDb,
    /// With SciPy.
    Nltk,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    Words,
    Phrases,
    Hits,
    Collocates,
    Keyness,
}

/// The word of which hits and collocates are wanted.
pub const WORD: &str = "theory";

impl Peer {
    pub const ALL: [Peer; 2] = [Peer::DuckDb, Peer::Nltk];

    pub fn packages(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Peer::DuckDb => &[DUCKDB],
            Peer::Nltk => &[("nltk", "3.10.4"), ("scipy", "1.17.1")],
        }
    }

    /// Prints the answer, and its wall-clock and CPU seconds, excluding Python's startup.
    pub fn command(self, python: &Python, question: Question, corpus: &Path, spill: &Path) -> Command {
        let mut command = python.script(match self {
            Peer::DuckDb => include_str!("../peers/duckdb_corpus.py"),
            Peer::Nltk => include_str!("../peers/nltk_corpus.py"),
        });
        command.arg(question.name()).arg(corpus).arg(WORD).arg(spill);
        command
    }
}

impl Question {
    pub const ALL: [Question; 5] =
        [Question::Words, Question::Phrases, Question::Hits, Question::Collocates, Question::Keyness];

    pub fn name(self) -> &'static str {
        match self {
            Question::Words => "words",
            Question::Phrases => "phrases",
            Question::Hits => "hits",
            Question::Collocates => "collocates",
            Question::Keyness => "keyness",
        }
    }

    pub fn title(self) -> &'static str {
        match self {
            Question::Words => "word list",
            Question::Phrases => "3-grams",
            Question::Hits => "concordance",
            Question::Collocates => "collocates",
            Question::Keyness => "keyness",
        }
    }

    pub fn command(self, wordraft: &Path, corpus: &Path) -> Command {
        let mut command = Command::new(wordraft);
        match self {
            Question::Words => command.args(["count", "--local", "--top", "20"]).arg(corpus),
            Question::Phrases => command.args(["ngrams", "--local", "--top", "20"]).arg(corpus),
            Question::Hits => command.args(["find", WORD, "--local", "--width", "5"]).arg(corpus),
            Question::Collocates => command.args(["collocates", WORD, "--local"]).arg(corpus),
            Question::Keyness => {
                command.args(["compare", "--top", "20"]).args(["a", "b"].map(|side| corpus.join(side)))
            }
        };
        command.args(["--json", "--threads", "2", "--mode", "ascii"]);
        command
    }

    /// What wordraft printed, in the form in which others answer.
    pub fn answer(self, printed: &str) -> anyhow::Result<Value> {
        let printed: Value = serde_json::from_str(printed)?;
        let each = |list: &Value, of: &dyn Fn(&Value) -> Value| -> anyhow::Result<Value> {
            Ok(list.as_array().context("this is no list")?.iter().map(of).collect())
        };
        Ok(match self {
            Question::Words | Question::Phrases => serde_json::json!({
                "total": printed["total"],
                "unique": printed["unique"],
                "top": each(&printed["top"], &|entry| [&entry["word"], &entry["count"]].into_iter().cloned().collect())?,
            }),
            Question::Hits => {
                let line = |line: &Value| {
                    let parts =
                        ["left", "match", "right"].map(|part| line[part].as_str().unwrap_or_default());
                    parts.concat().to_lowercase().into()
                };
                serde_json::json!({ "hits": printed["hits"], "lines": each(&printed["lines"], &line)? })
            }
            Question::Collocates => each(&printed["collocates"], &|found| {
                let parts = ["word", "together", "count", "log_dice", "mi", "g2"];
                parts.into_iter().map(|part| found[part].clone()).collect()
            })?,
            Question::Keyness => {
                let word = |found: &Value| {
                    let [here, there] = [0, 1].map(|side| found["count"][side].clone());
                    [found["word"].clone(), here, there, found["g2"].clone(), found["log_ratio"].clone()]
                        .into_iter()
                        .collect()
                };
                Value::Array(vec![
                    each(&printed["typical"]["a"], &word)?,
                    each(&printed["typical"]["b"], &word)?,
                ])
            }
        })
    }
}
