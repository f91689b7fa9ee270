//! `wordraft words`: the word list of texts.

use super::super::Global;
use super::super::client::Client;
use super::super::failure::Failure;
use super::super::hiding::Hiding;
use super::super::output::Output;
use super::super::reading::check_refused;
use super::super::size::{counted, thousands};
use super::super::table_file::TableFile;
use super::super::text_table::{Align, TextTable};
use super::{NO_WORDS, Texts, answer, local};
use ::search::{Counter, Query, Span};
use base::limits;
use reqwest::Method;
use server::api::{FrequencyList, RefusedFile};
use server::service::Frequencies;
use std::path::PathBuf;
use tables::Sheet;
use words::{ByCount, Table, prefix_as_counted};

/// List words with their frequency, range and dispersion
#[derive(Debug, clap::Args)]
pub struct Words {
    /// Only words with this prefix
    #[arg(long, default_value = "")]
    prefix: String,
    /// Minimum frequency
    #[arg(long, value_name = "N", default_value_t = 1)]
    min: u64,
    #[command(flatten)]
    hiding: Hiding,
    /// Number of words to show [default: 50; in a file all]
    #[arg(long, visible_alias = "top", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
    /// Write the list to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Texts")]
    pub texts: Texts,
}

const LIMIT_DEFAULT: u64 = 50;

pub async fn words(global: &Global, arguments: Words, output: &mut Output) -> Result<(), Failure> {
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let limit = arguments.limit.unwrap_or(if file.is_some() { u64::MAX } else { LIMIT_DEFAULT });
    let (list, refused) = match arguments.texts.local {
        true => words_here(&arguments, limit)?,
        false => words_there(&Client::new(global.relay.clone())?, &arguments, limit).await?,
    };
    answer(&list, file, sheet, write, output)?;
    check_refused(&refused)
}

/// From page to page.
async fn words_there(
    client: &Client,
    arguments: &Words,
    limit: u64,
) -> Result<(FrequencyList, Vec<RefusedFile>), Failure> {
    let Words { texts, prefix, min, hiding, .. } = arguments;
    let hiding = hiding.parameters()?;
    let (parameters, refused) = texts.on_cluster(client).await?;
    let mut all: Option<FrequencyList> = None;
    loop {
        let known = all.as_ref().map_or(0, |all| all.words.len() as u64);
        let page = (limit - known).min(limits::REPORT_TOP_MAX.into());
        let cursor = all.as_mut().and_then(|all| all.cursor.take()).map(|cursor| ("cursor", cursor));
        let request = client.request(Method::GET, "words").query(&parameters).query(&hiding);
        let request = request.query(&[("min", *min), ("limit", page)]).query(&[("prefix", prefix)]);
        let next: FrequencyList = client.fetch(request.query(cursor.as_slice())).await?;
        let list = match all.take() {
            None => next,
            Some(mut all) => {
                all.words.extend(next.words);
                FrequencyList { cursor: next.cursor, ..all }
            }
        };
        if list.cursor.is_none() || list.words.len() as u64 >= limit {
            return Ok((list, refused));
        }
        all = Some(list);
    }
}

fn words_here(arguments: &Words, limit: u64) -> Result<(FrequencyList, Vec<RefusedFile>), Failure> {
    let Words { texts, prefix, min, hiding, .. } = arguments;
    let (mode, hidden) = (texts.mode, hiding.read(texts.mode)?);
    let (found, refused) = local::search(
        texts,
        (&Query::any_word(mode), Span { left: 0, right: 0 }),
        || Counter::new(mode),
        |counter, stretch| counter.add(stretch).map(drop),
        Counter::into_table,
    )?;
    let tables: Vec<Table> = found.into_iter().map(|(_, text)| text.made).collect();
    let whole = Table::merge(mode, &tables);
    let prefix = prefix_as_counted(mode, prefix);
    let words = ByCount::of(&mut whole.entries());
    let words = words.iter().take_while(|(_, count)| count >= min);
    let words = words.filter(|(word, _)| word.starts_with(&prefix) && !hidden.hides(word));
    let shown = words.take(usize::try_from(limit).unwrap_or(usize::MAX));
    let shown = shown.map(|(word, count)| (word.to_vec(), count)).collect();
    let mut frequencies = Frequencies::new(mode, whole.totals().total, shown);
    tables.iter().for_each(|table| frequencies.add(table));
    Ok((FrequencyList::new(frequencies, None), refused))
}

fn sheet(list: &FrequencyList) -> Sheet<'_> {
    let head = vec!["word", "count", "per million", "texts", "DP"];
    let row = |word: &server::api::FrequencyView| {
        vec![
            word.word.as_str().into(),
            word.count.into(),
            word.per_million.into(),
            word.texts.into(),
            word.dp.into(),
        ]
    };
    Sheet { name: "words", head, rows: list.words.iter().map(row).collect() }
}

fn write(list: &FrequencyList, output: &mut Output) -> Result<(), Failure> {
    let FrequencyList { total, texts, words, .. } = list;
    if *total == 0 {
        return output.line(NO_WORDS);
    }
    let mut table = TextTable::new([
        ("word", Align::Word),
        ("count", Align::Right),
        ("per million", Align::Right),
        ("texts", Align::Right),
        ("DP", Align::Right),
    ]);
    for word in words {
        let [count, texts] = [word.count, word.texts].map(thousands);
        let dp = word.dp.map_or_else(|| "-".to_owned(), |dp| format!("{dp:.3}"));
        table.row([word.word.clone(), count, format!("{:.1}", word.per_million), texts, dp]);
    }
    table.write("no word matches --prefix, --min and the stop words", output)?;
    output.line("")?;
    output.line(output.dim(format!(
        "of {} in {}   texts: number of texts with the word   DP: dispersion, from 0 (even) to 1 (all in one short text)",
        counted(*total, "word"),
        counted(*texts, "text")
    )))
}
