//! The competing word counters, and how each is installed and started.

use crate::corpora::Corpus;
use anyhow::{Context, ensure};
use others::packages::quietly;
use others::python::{DUCKDB, Python};
use serde::Deserialize;
use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

const POLARS: (&str, &str) = ("polars", "2.1.0");
const UUTILS: &str = "0.12.0";

/// The work to measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// The table of the mode `ascii`.
    Ascii,
    /// The table of the mode `unicode`.
    Unicode,
    /// Words of the mode `ascii`, lines and bytes, without a table.
    Totals,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Who {
    Wordraft,
    WordraftOnTwoThreads,
    /// In the mode `words`, which no other program has. It should be as fast as `unicode`.
    WordraftInWords,
    /// [`crate::peers`].
    HashMap,
    Polars,
    DuckDb,
    Counter,
    WcLines,
    WcWords,
    UutilsWords,
}

/// As much as a contender tells.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default)]
pub struct Answer {
    pub total: Option<u64>,
    pub unique: Option<u64>,
    pub lines: Option<u64>,
}

impl Answer {
    pub fn contradicts(&self, other: &Answer) -> bool {
        let differ = |one: Option<u64>, other: Option<u64>| one.is_some() && other.is_some() && one != other;
        differ(self.total, other.total)
            || differ(self.unique, other.unique)
            || differ(self.lines, other.lines)
    }
}

impl Question {
    pub const ALL: [Question; 3] = [Question::Ascii, Question::Unicode, Question::Totals];

    /// Ours comes first: all others are compared with it.
    pub fn asked(self, corpus: Corpus) -> &'static [Who] {
        use Who::*;
        match self {
            Question::Ascii => &[Wordraft, WordraftOnTwoThreads, HashMap, Polars, DuckDb, Counter],
            Question::Unicode => &[Wordraft, WordraftOnTwoThreads, WordraftInWords, HashMap],
            // Elsewhere it depends on the version and the environment what a word is to `wc`.
            Question::Totals if corpus == Corpus::Kjv => &[Wordraft, WcLines, WcWords, UutilsWords],
            Question::Totals => &[],
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Question::Ascii => "`ascii`",
            Question::Unicode => "`unicode`",
            Question::Totals => "totals",
        }
    }
}

impl Who {
    pub fn name(self, question: Question) -> &'static str {
        match self {
            Who::Wordraft => "wordraft",
            Who::WordraftOnTwoThreads => "wordraft, 2 threads",
            Who::WordraftInWords => "wordraft, `words`",
            Who::HashMap if question == Question::Unicode => "unicode-segmentation",
            Who::HashMap => "Rust, a hash map",
            Who::Polars => "Polars",
            Who::DuckDb => "DuckDB",
            Who::Counter => "Python `Counter`",
            Who::WcLines => "GNU `wc -l`",
            Who::WcWords => "GNU `wc -w`",
            Who::UutilsWords => "uutils `wc -w`",
        }
    }

    /// What it printed about a corpus.
    pub fn answer(self, corpus: Corpus, printed: &str) -> anyhow::Result<Answer> {
        let first = || printed.split_whitespace().next().unwrap_or_default().parse();
        Ok(match self {
            Who::WcLines => Answer { lines: Some(first()?), ..Answer::default() },
            Who::WcWords | Who::UutilsWords => Answer { total: Some(first()?), ..Answer::default() },
            // It finds other words.
            Who::WordraftInWords => Answer::default(),
            // They lower-case letters beyond ASCII, too.
            Who::Polars | Who::DuckDb if !corpus.is_ascii() => {
                Answer { unique: None, ..serde_json::from_str(printed)? }
            }
            _ => serde_json::from_str(printed)?,
        })
    }
}

/// Where the programs are.
pub struct Programs {
    wordraft: PathBuf,
    /// The installation for this benchmark alone.
    peers: PathBuf,
}

impl Programs {
    pub fn new(wordraft: PathBuf, peers: PathBuf) -> Programs {
        Programs { wordraft, peers }
    }

    fn python(&self) -> Python {
        Python::new(&self.peers)
    }

    fn uutils(&self) -> PathBuf {
        self.peers.join("bin/wc")
    }

    /// Installs a contender if it is missing.
    pub fn ensure(&self, who: Who, question: Question) -> anyhow::Result<()> {
        match who {
            Who::Polars => self.python().ensure_package(POLARS),
            Who::DuckDb => self.python().ensure_package(DUCKDB),
            Who::Counter => self.python().ensure(),
            Who::UutilsWords => self.ensure_uutils(),
            Who::Wordraft if question == Question::Totals => {
                let help = quietly(Command::new(&self.wordraft).args(["count", "--help"]))?;
                let is_built = String::from_utf8_lossy(&help).contains("--totals");
                ensure!(is_built, "not built yet: `count --local` has no `--totals`");
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn ensure_uutils(&self) -> anyhow::Result<()> {
        if !self.uutils().is_file() {
            let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
            let mut install = Command::new(cargo);
            install.args(["install", "--quiet", "--locked", "uu_wc", "--version", UUTILS, "--root"]);
            quietly(install.arg(&self.peers).arg("--target-dir").arg(self.peers.join("build")))?;
        }
        Ok(())
    }

    pub fn command(&self, who: Who, question: Question, text: &Path) -> anyhow::Result<Command> {
        let mut command = match who {
            Who::Wordraft | Who::WordraftOnTwoThreads | Who::WordraftInWords => {
                let threads = if who == Who::WordraftOnTwoThreads { "2" } else { "1" };
                let mut command = Command::new(&self.wordraft);
                command.args(["count", "--local", "--json", "--threads", threads]);
                command.args(match question {
                    _ if who == Who::WordraftInWords => ["--mode", "words"].as_slice(),
                    Question::Ascii => &["--mode", "ascii"],
                    Question::Unicode => &["--mode", "unicode"],
                    Question::Totals => &["--mode", "ascii", "--totals"],
                });
                command
            }
            Who::HashMap => {
                let mut command = Command::new(env::current_exe().context("where is this program?")?);
                command.args(["peer", if question == Question::Ascii { "ascii" } else { "unicode" }]);
                command
            }
            Who::Polars => self.python().script(include_str!("../peers/polars_words.py")),
            Who::DuckDb => self.python().script(include_str!("../peers/duckdb_words.py")),
            Who::Counter => self.python().script(include_str!("../peers/counter_words.py")),
            Who::WcLines => wc("wc".as_ref(), "-l"),
            Who::WcWords => wc("wc".as_ref(), "-w"),
            Who::UutilsWords => wc(&self.uutils(), "-w"),
        };
        command.arg(text).env("LC_ALL", "C.UTF-8").env("POLARS_MAX_THREADS", "1");
        Ok(command)
    }
}

fn wc(program: &Path, option: &str) -> Command {
    let mut command = Command::new(program);
    command.arg(option);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_that_both_contenders_report_must_match() {
        let ours = Answer { total: Some(7), unique: Some(5), lines: Some(1) };
        let check = |who: Who, corpus, printed, contradicts| {
            let answer = who.answer(corpus, printed).unwrap();
            assert_eq!(answer.contradicts(&ours), contradicts, "{who:?}: {printed}");
        };
        check(Who::Counter, Corpus::English, r#"{"total": 7, "unique": 5}"#, false);
        check(Who::Counter, Corpus::English, r#"{"total": 7, "unique": 4}"#, true);
        check(Who::Polars, Corpus::Kjv, r#"{"total": 7, "unique": 4}"#, true);
        check(Who::Polars, Corpus::English, r#"{"total": 7, "unique": 4}"#, false);
        check(Who::DuckDb, Corpus::English, r#"{"total": 8, "unique": 5}"#, true);
        check(Who::WcWords, Corpus::Kjv, "7 kjv.txt", false);
        check(Who::WcLines, Corpus::Kjv, "7 kjv.txt", true);
    }

    #[test]
    fn an_answer_without_numbers_is_rejected() {
        assert!(Who::Counter.answer(Corpus::Kjv, "").is_err());
        assert!(Who::WcLines.answer(Corpus::Kjv, "wc: no such file").is_err());
    }
}
