//! The texts that are counted, generated for each run from packages that are fetched once.
//!
//! Polars and DuckDB take nothing but UTF-8, and split fastest at single spaces and lines. So that they find the
//! same words, invalid bytes become U+FFFD, and control characters, one of which ends columns for DuckDB, spaces.

use anyhow::{Context, ensure};
use others::packages::{LANGUAGES, Packages};
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use wordraft_words::sample::{Sample, SampleOptions};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Corpus {
    Kjv,
    English,
    Zipf,
    Languages,
}

const BIBLES: usize = 96;
const DICTIONARIES: usize = 5;
const ZIPF_BYTES: u64 = 354_000_000;
/// Makes 2.8 million words that differ in the mode `ascii`.
const ZIPF_VOCABULARY: u32 = 750_000;

impl Corpus {
    pub const ALL: [Corpus; 4] = [Corpus::Kjv, Corpus::English, Corpus::Zipf, Corpus::Languages];

    pub fn name(self) -> &'static str {
        match self {
            Corpus::Kjv => "kjv",
            Corpus::English => "english",
            Corpus::Zipf => "zipf",
            Corpus::Languages => "languages",
        }
    }

    pub fn title(self) -> &'static str {
        match self {
            Corpus::Kjv => "King James Bible, 96 times",
            Corpus::English => "English dictionaries, 5 times",
            Corpus::Zipf => "Zipf, many scripts",
            Corpus::Languages => "Many languages",
        }
    }

    /// Then lower-casing is the same for every program.
    pub fn is_ascii(self) -> bool {
        self == Corpus::Kjv
    }

    pub fn path(self, directory: &Path) -> PathBuf {
        directory.join(self.name()).with_extension("txt")
    }

    /// Writes the text, or what there is room for within `limit_bytes`, and says what is missing.
    pub fn make(self, directory: &Path, limit_bytes: u64) -> anyhow::Result<()> {
        let path = self.path(directory);
        let mut file = BufWriter::new(File::create(&path).with_context(|| format!("{}", path.display()))?);
        let packages = Packages::new(directory.join("packages"))?;
        match self {
            Corpus::Kjv => {
                let text = plain(&packages.bible()?);
                ensure!(text.is_ascii(), "the bible is not ASCII");
                write_copies(&mut file, &text, BIBLES, limit_bytes)?;
            }
            Corpus::English => {
                let text = plain(&packages.english()?);
                write_copies(&mut file, &text, DICTIONARIES, limit_bytes)?;
            }
            Corpus::Zipf => {
                let bytes = ZIPF_BYTES.min(limit_bytes);
                let mut sample = Sample::new(SampleOptions { bytes, seed: 1, words: ZIPF_VOCABULARY });
                while let Some(line) = sample.next_line() {
                    file.write_all(line.as_bytes())?;
                }
            }
            Corpus::Languages => {
                let (text, languages) = packages.read_all(LANGUAGES)?;
                println!("{} languages", languages.len());
                write_copies(&mut file, &plain(&text), 1, limit_bytes)?;
            }
        }
        // The disk shall be idle when the measuring begins.
        Ok(file.into_inner()?.sync_all()?)
    }
}

fn plain(text: &[u8]) -> Vec<u8> {
    let mut text = String::from_utf8_lossy(text).into_owned().into_bytes();
    for byte in &mut text {
        if byte.is_ascii_control() && *byte != b'\n' {
            *byte = b' ';
        }
    }
    text
}

fn write_copies(file: &mut impl Write, text: &[u8], copies: usize, limit_bytes: u64) -> anyhow::Result<()> {
    ensure!(!text.is_empty(), "there is no text");
    let bytes = (text.len() * copies).min(limit_bytes as usize);
    for _ in 0..bytes / text.len() {
        file.write_all(text)?;
    }
    let rest = &text[..bytes % text.len()];
    let end = rest.iter().rposition(|byte| *byte == b'\n').map_or(0, |line_feed| line_feed + 1);
    Ok(file.write_all(&rest[..end])?)
}
