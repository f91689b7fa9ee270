//! `wordraft sample`: generates reproducible text for trials and benchmarks.

use super::failure::Failure;
use super::output::Output;
use super::size;
use base::limits;
use words::sample::{Sample, SampleOptions};

/// Generate a sample text in many scripts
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
}

const PIECE_BYTES: usize = 256 << 10;

pub fn run(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { bytes, seed, words } = arguments;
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
