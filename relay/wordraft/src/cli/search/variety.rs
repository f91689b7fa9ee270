//! `wordraft variety`: how rich the words of texts are.

use super::super::Global;
use super::super::client::Client;
use super::super::failure::Failure;
use super::super::output::Output;
use super::super::reading::check_refused;
use super::super::size::{counted, thousands};
use super::super::table_file::TableFile;
use super::super::text_table::{Align, TextTable};
use super::{NO_WORDS, Texts, answer, local};
use ::search::{Query, Reader, Span};
use base::limits;
use measures::{Spectrum, Window};
use reqwest::Method;
use server::api::{RefusedFile, VarietyList, VarietyView};
use server::service::Whole;
use std::path::PathBuf;
use tables::{Cell, Sheet};

/// Measure vocabulary richness: type-token ratio, hapaxes and Zipf slope
#[derive(Debug, clap::Args)]
pub struct Variety {
    /// Number of words in the windows that make texts of different lengths comparable
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u64).range(1..=limits::VARIETY_WINDOW_MAX))]
    window: u64,
    /// Write one row per text to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Texts")]
    pub texts: Texts,
}

pub async fn variety(global: &Global, arguments: Variety, output: &mut Output) -> Result<(), Failure> {
    let Variety { texts, window, output: file } = &arguments;
    let file = file.as_deref().map(TableFile::create).transpose()?;
    let (list, refused) = match texts.local {
        true => variety_here(texts, *window)?,
        false => {
            let client = Client::new(global.relay.clone())?;
            let (parameters, refused) = texts.on_cluster(&client).await?;
            let request = client.request(Method::GET, "variety").query(&parameters);
            (client.fetch(request.query(&[("window", window)])).await?, refused)
        }
    };
    answer(&list, file, sheet, write, output)?;
    check_refused(&refused)
}

fn variety_here(texts: &Texts, window: u64) -> Result<(VarietyList, Vec<RefusedFile>), Failure> {
    let window = Window::new(window).ok_or_else(|| Failure::usage("a window must have at least one word"))?;
    let whole = Whole::new(texts.mode);
    let (found, refused) = local::search(
        texts,
        (&Query::any_word(texts.mode), Span { left: 0, right: 0 }),
        || Reader::new(texts.mode, measures::Variety::new(window)).counting(),
        |reader, stretch| reader.add(stretch).map(drop),
        |reader| {
            let (variety, words) = reader.finish();
            let spectrum = words.as_ref().map(Spectrum::of).unwrap_or_default();
            words.into_iter().for_each(|words| _ = whole.add(words));
            (spectrum, variety)
        },
    )?;
    let views = found.into_iter().map(|(name, text)| {
        let (spectrum, variety) = text.made;
        VarietyView::new(text.name, name, &spectrum, &variety)
    });
    let together = Spectrum::of(&whole.take());
    Ok((VarietyList::new(texts.mode, window, views.collect(), &together), refused))
}

/// As far as the text is long enough.
fn ratios(text: &VarietyView) -> [Option<f64>; 3] {
    [Some(text.ttr).filter(|_| text.total > 0), text.standardised_ttr, text.moving_ttr]
}

fn sheet(list: &VarietyList) -> Sheet<'_> {
    let row = |text: &VarietyView| {
        let counts = [text.total, text.different, text.once].map(Cell::from);
        [text.name.as_str().into()].into_iter().chain(counts).chain(ratios(text).map(Cell::from)).collect()
    };
    let head = vec!["text", "words", "different", "once", "TTR", "standardised TTR", "moving TTR"];
    Sheet { name: "variety", head, rows: list.texts.iter().map(row).collect() }
}

fn write(list: &VarietyList, output: &mut Output) -> Result<(), Failure> {
    let VarietyList { window, texts, together, zipf, .. } = list;
    if together.total == 0 {
        return output.line(NO_WORDS);
    }
    let mut table = TextTable::new([
        ("text", Align::Word),
        ("words", Align::Right),
        ("different", Align::Right),
        ("once", Align::Right),
        ("TTR", Align::Right),
        ("standardised", Align::Right),
        ("moving", Align::Right),
    ]);
    let mut row = |name: &str, counts: [u64; 3], ttr: [Option<f64>; 3]| {
        let [total, different, once] = counts.map(thousands);
        let [ttr, blocks, moving] =
            ttr.map(|ttr| ttr.map_or_else(|| "-".to_owned(), |ttr| format!("{ttr:.4}")));
        table.row([name.to_owned(), total, different, once, ttr, blocks, moving]);
    };
    for text in texts {
        row(&text.name, [text.total, text.different, text.once], ratios(text));
    }
    if texts.len() > 1 {
        let counts = [together.total, together.different, together.once];
        row("all together", counts, [Some(together.ttr), None, None]);
    }
    table.write(NO_WORDS, output)?;
    output.line("")?;
    if let Some(slope) = zipf.slope {
        output.line(format!(
            "Zipf: frequencies fall with a slope of {slope:.3}; in long texts it is near -1"
        ))?;
    }
    output.line(output.dim(format!(
        "TTR: the share of different words. It falls as a text grows: between texts of different lengths compare the\n\
         standardised or the moving one, over {} at a time; - is a text that has less",
        counted(*window, "word")
    )))
}
