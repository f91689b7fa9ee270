//! `wordraft collocates`: what stands beside a word.

use super::super::Global;
use super::super::client::Client;
use super::super::failure::{Failure, Kind};
use super::super::hiding::Hiding;
use super::super::local::lock;
use super::super::output::{Output, printable};
use super::super::reading::check_refused;
use super::super::size::{counted, thousands};
use super::super::table_file::TableFile;
use super::super::text_table::{Align, TextTable};
use super::find::window;
use super::{Texts, answer, local, nowhere};
use ::search::{Counter, Span};
use base::limits;
use reqwest::Method;
use server::api::{CollocateList, CollocateSort, CollocateView, RefusedFile};
use server::service::{Beside, Whole};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use tables::{Cell, Sheet};
use words::as_counted;

/// Find words that occur near another more often than by chance (collocates)
#[derive(Debug, clap::Args)]
pub struct Collocates {
    /// Word or phrase, with wildcards as for `wordraft find`
    word: String,
    /// Number of words to the left
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = window())]
    left: u64,
    /// Number of words to the right
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = window())]
    right: u64,
    /// Minimum number of times that a word occurs there
    #[arg(long, value_name = "N", default_value_t = 3)]
    min: u64,
    #[command(flatten)]
    hiding: Hiding,
    /// Sort by exclusivity (log_dice), surprise (mi), evidence (g2) or frequency (together)
    #[arg(long, default_value = "log_dice", value_parser = ["log_dice", "mi", "g2", "together"])]
    sort: String,
    /// Number of words to show [default: 20; in a file up to 10,000]
    #[arg(long, visible_alias = "top", value_name = "N", value_parser = clap::value_parser!(u64).range(1..=limits::WORDS_PAGE_MAX))]
    limit: Option<u64>,
    /// Show the formulas for this word, with its numbers
    #[arg(long, value_name = "WORD", conflicts_with_all = ["stop_words", "without"])]
    explain: Option<String>,
    /// Write the words to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE", conflicts_with = "explain")]
    output: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Texts")]
    pub texts: Texts,
}

const LIMIT_DEFAULT: u64 = 20;

pub async fn collocates(global: &Global, arguments: Collocates, output: &mut Output) -> Result<(), Failure> {
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let all = if file.is_some() { limits::WORDS_PAGE_MAX } else { LIMIT_DEFAULT };
    let limit = arguments.limit.unwrap_or(all);
    let (list, refused) = match arguments.texts.local {
        true => collocates_here(&arguments, limit)?,
        false => collocates_there(&Client::new(global.relay.clone())?, &arguments, limit).await?,
    };
    match &arguments.explain {
        Some(word) => explain(word, &list, output)?,
        None => answer(&list, file, sheet, |list, output| write(list, arguments.min, output), output)?,
    }
    check_refused(&refused)
}

async fn collocates_there(
    client: &Client,
    arguments: &Collocates,
    limit: u64,
) -> Result<(CollocateList, Vec<RefusedFile>), Failure> {
    let Collocates { word, texts, left, right, min, hiding, sort, explain, .. } = arguments;
    texts.query(word)?;
    let hiding = hiding.parameters()?;
    let (parameters, refused) = texts.on_cluster(client).await?;
    let explain = explain.as_ref().map(|word| ("explain", word));
    let request = client.request(Method::GET, "collocates").query(&parameters).query(explain.as_slice());
    let request = request.query(&[("word", word), ("sort", sort)]).query(&hiding);
    let request = request.query(&[("left", left), ("right", right), ("min", min), ("limit", &limit)]);
    Ok((client.fetch(request).await?, refused))
}

fn collocates_here(arguments: &Collocates, limit: u64) -> Result<(CollocateList, Vec<RefusedFile>), Failure> {
    let Collocates { word, texts, left, right, min, hiding, sort, explain, .. } = arguments;
    let (query, hidden) = (texts.query(word)?, hiding.read(texts.mode)?);
    let window = Span { left: *left as usize, right: *right as usize };
    let (all, whole) = (Mutex::new(::search::Collocates::default()), Whole::new(texts.mode));
    let (_, refused) = local::search(
        texts,
        (&query, window),
        || (Mutex::new(Vec::<::search::Collocates>::new()), Counter::new(texts.mode)),
        |(found, counter), stretch| {
            let mut mine = lock(found).pop().unwrap_or_default();
            mine.search(&query, stretch, window);
            lock(found).push(mine);
            counter.add(stretch)?;
            Ok(())
        },
        |(found, counter)| {
            whole.add(counter.into_words());
            let mut all = lock(&all);
            found
                .into_inner()
                .unwrap_or_else(PoisonError::into_inner)
                .into_iter()
                .for_each(|one| all.join(one));
        },
    )?;
    let mut beside = Beside::new(all.into_inner().unwrap_or_else(PoisonError::into_inner), *min);
    beside.count_all(&whole.take());
    let explained = explain.as_ref().map(|word| as_counted(texts.mode, word));
    beside.words.retain(|(word, ..)| match &explained {
        Some(explained) => word == explained,
        None => !hidden.hides(word),
    });
    let sort = match &**sort {
        "mi" => CollocateSort::Mi,
        "g2" => CollocateSort::G2,
        "together" => CollocateSort::Together,
        _ => CollocateSort::LogDice,
    };
    let asked = (word.clone(), texts.mode, window);
    Ok((CollocateList::new(asked, &beside, sort, limit as usize), refused))
}

fn sheet(list: &CollocateList) -> Sheet<'_> {
    let row = |found: &CollocateView| {
        let counts = [found.together, found.left, found.right, found.count].map(Cell::from);
        let measures = [found.log_dice, found.mi, found.g2, found.t].map(Cell::from);
        [Cell::from(found.word.as_str())].into_iter().chain(counts).chain(measures).collect()
    };
    let head = vec!["word", "together", "left", "right", "in all", "logDice", "MI", "G2", "t"];
    Sheet { name: "collocates", head, rows: list.collocates.iter().map(row).collect() }
}

fn write(list: &CollocateList, min: u64, output: &mut Output) -> Result<(), Failure> {
    let CollocateList { word, window: [left, right], hits, total, collocates, .. } = list;
    if *hits == 0 {
        return output.line(nowhere(word));
    }
    output.line(format!(
        "{}: {} in {}; beside it, {} to the left and {right} to the right:",
        output.bold(printable(word)),
        counted(*hits, "hit"),
        counted(*total, "word"),
        counted(*left as u64, "word")
    ))?;
    output.line("")?;
    let mut table = TextTable::new([
        ("word", Align::Word),
        ("together", Align::Right),
        ("left", Align::Right),
        ("right", Align::Right),
        ("in all", Align::Right),
        ("logDice", Align::Right),
        ("MI", Align::Right),
        ("G2", Align::Right),
    ]);
    for found in collocates {
        let [together, left, right, count] =
            [found.together, found.left, found.right, found.count].map(thousands);
        let [log_dice, mi, g2] = [found.log_dice, found.mi, found.g2].map(|value| format!("{value:.2}"));
        table.row([found.word.clone(), together, left, right, count, log_dice, mi, g2]);
    }
    let none = match min {
        ..=1 => "no word occurs there".to_owned(),
        _ => format!("no word occurs there {min} times; --min N includes rarer ones"),
    };
    table.write(&none, output)?;
    if collocates.is_empty() {
        return Ok(());
    }
    output.line("")?;
    output.line(output.dim(
        "logDice: how exclusively they stand together; 14 is always   MI: how much more often than by chance, in powers of two\n\
         G2: how sure that is; from 15.13 on p < 0.0001   --explain WORD shows the formulas",
    ))
}

fn explain(word: &str, list: &CollocateList, output: &mut Output) -> Result<(), Failure> {
    let Some(found) = list.collocates.first() else {
        let message = format!("\"{word}\" does not stand beside \"{}\" so often", list.word);
        return Err(Failure::new(Kind::NotFound, message)
            .hint("the table lists the words that do; --min 1 includes rarer ones"));
    };
    match output.is_json() {
        true => output.json(found),
        false => found.formulas.iter().try_for_each(|formula| output.line(formula)),
    }
}
