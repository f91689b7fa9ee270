//! `wordraft sample`: generates reproducible text for trials and benchmarks, or writes the page's example as files.

#[path = "../../../../web-peer/src/example.rs"]
mod example;

use super::failure::Failure;
use super::output::Output;
use super::size;
use base::limits;
use example::ExampleText;
use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use words::sample::{Sample, SampleOptions};

const EXAMPLE: &str = include_str!("../../../../web-peer/example.txt");

/// Generate a sample text in many scripts, or write the example's thirty texts
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Exact length of the text, in bytes, kB, MB, GB, KiB, MiB or GiB
    #[arg(long, value_name = "SIZE", default_value = "50MB", value_parser = size::parse)]
    bytes: u64,
    /// The same seed generates the same text
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Size of the vocabulary
    #[arg(long, value_name = "N", default_value_t = SampleOptions::default().words,
          value_parser = clap::value_parser!(u32).range(1..=i64::from(limits::SAMPLE_WORDS_MAX)))]
    words: u32,
    /// Write the page's example into this folder instead: thirty invented texts, with year and author in their names
    #[arg(long, value_name = "DIR", conflicts_with_all = ["bytes", "seed", "words"])]
    example: Option<PathBuf>,
}

const PIECE_BYTES: usize = 256 << 10;

pub fn run(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { bytes, seed, words, example } = arguments;
    if let Some(folder) = example {
        return write_example(&folder, output);
    }

    let mut sample = Sample::new(SampleOptions { bytes, seed, words });
    let mut piece = Vec::with_capacity(PIECE_BYTES + 4096);
    loop {
        piece.clear();
        let more = sample.fill(&mut piece, PIECE_BYTES);
        output.bytes(&piece)?;
        if !more {
            return Ok(());
        }
    }
}

/// Writes the files that are missing, or none if one of the names is taken by other content.
fn write_example(folder: &Path, output: &mut Output) -> Result<(), Failure> {
    std::fs::create_dir_all(folder).map_err(|error| Failure::unwritable(folder, &error))?;

    let mut files = Vec::new();
    let mut missing = Vec::new();
    for ExampleText { title, author, year, text } in example::parse(EXAMPLE) {
        let path = folder.join(format!("{year} {author} - {title}.txt"));
        files.push(path.display().to_string());
        match std::fs::read(&path) {
            Ok(known) if known == text.as_bytes() => {}
            Ok(_) => {
                return Err(Failure::conflict(format!("{} exists, with other content", path.display()))
                    .hint("move that file, or choose another folder"));
            }
            Err(error) if error.kind() == ErrorKind::NotFound => missing.push((path, text)),
            Err(error) => return Err(Failure::unwritable(&path, &error)),
        }
    }

    for (path, text) in missing {
        let written = File::create_new(&path).and_then(|mut file| file.write_all(text.as_bytes()));
        written.map_err(|error| Failure::unwritable(&path, &error))?;
    }
    if output.is_json() {
        return output.json(&serde_json::json!({ "files": files }));
    }

    // The Windows command prompt knows only double quotes.
    let quoted = |text: &str| match cfg!(windows) {
        true => format!("\"{text}\""),
        false => format!("'{}'", text.replace('\'', r"'\''")),
    };
    output.line(format_args!(
        "{} texts are in {}. To explore them in a browser:",
        files.len(),
        folder.display()
    ))?;
    let folder = quoted(&folder.to_string_lossy());
    let fields = quoted("year author *");
    output.line(format_args!("  wordraft open --project {folder} --fields {fields}"))
}
