//! `wordraft ngrams`.

use super::cluster_job;
use super::count::{self, CountOptions};
use super::failure::Failure;
use super::local_phrases;
use super::output::Output;
use super::table_file::TableFile;
use super::{Global, input, progress, reading};
use std::time::Instant;
use words::{CountReport, NgramLength};

/// Count the phrases (n-grams) of files
///
/// Phrases cross commas and full stops, but not text boundaries. A word hyphenated at the end of a line counts as two.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Number of words in a phrase, 2 to 5
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u8).range(2..=i64::from(NgramLength::MAX)))]
    length: u8,
    #[command(flatten)]
    counting: CountOptions,
}

impl Arguments {
    pub fn is_local(&self) -> bool {
        self.counting.local
    }
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    cluster_job::run(global, arguments.counting, arguments.length, output).await
}

pub fn run_local(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { length, counting } = arguments;
    counting.check_local()?;
    let file = counting.output.as_deref().map(TableFile::create).transpose()?;
    let inputs = input::all(counting.files.clone())?;
    let length = NgramLength::new(length).ok_or_else(|| Failure::usage("a phrase has 2 to 5 words"))?;
    let bar = progress::bytes("counting", inputs.iter().map(|input| input.bytes()).sum());
    let (start, hidden) = (Instant::now(), counting.hiding.read(counting.mode)?);
    let found =
        local_phrases::find(counting.mode, length, &inputs, &counting.reading, counting.threads(), &bar);
    bar.finish_and_clear();
    let (phrases, per_input) = found?;
    let (texts, refused) = count::all_texts(&inputs, per_input);
    if !texts.is_empty() {
        if counting.csv {
            count::write_rows(phrases.by_count(counting.min)?, &counting, &hidden, output)?;
            return reading::check_refused(&refused);
        }
        let (overview, per_document) = phrases.overview(counting.top(), &hidden)?;
        let names = texts.iter().map(|(_, text)| text.name.clone()).collect();
        let mut report = CountReport {
            seconds: start.elapsed().as_secs_f64(),
            per_document: count::per_document(&texts, per_document.into_iter()),
            ..CountReport::of(counting.mode, names, &overview)
        }
        .of_ngrams(Some(length.get()));
        report.top.retain(|phrase| phrase.count >= counting.min);
        if let Some(file) = file {
            let phrases = phrases.by_count(counting.min)?.filter(|(phrase, _)| !hidden.hides(phrase));
            file.write(&report, phrases.map(|(phrase, count)| Ok((phrase.into(), count))))?;
        }
        count::write_report(&report, &hidden, output)?;
    }
    reading::check_refused(&refused)
}
