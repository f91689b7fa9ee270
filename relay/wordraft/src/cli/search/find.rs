//! `wordraft find`: where a word or phrase stands.

use super::super::Global;
use super::super::client::Client;
use super::super::failure::Failure;
use super::super::local::lock;
use super::super::output::Output;
use super::super::progress;
use super::super::reading::check_refused;
use super::super::size::thousands;
use super::super::table_file::TableFile;
use super::concordance::{self, on_one_line};
use super::{Texts, answer, local};
use ::search::{Concordance, ConcordanceRequest, Sort, Span};
use base::limits;
use reqwest::Method;
use server::api::{LineList, LineView, RefusedFile};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Mutex;
use tables::{Cell, Sheet};

/// Find a word or phrase in context (concordance)
///
/// '*' matches any letters, '?' one letter, and '*' alone any word, as in 'the * sea'. '|' matches either side: 'colour|color'.
#[derive(Debug, clap::Args)]
pub struct Find {
    /// Word or phrase
    phrase: String,
    /// Number of words to show on each side
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = window())]
    width: u64,
    /// Sort by position in the text, or by the words on one side
    #[arg(long, default_value = "text", value_parser = ["text", "left", "right"])]
    sort: String,
    /// Number of hits to show [default: 50; in a file all]
    #[arg(long, alias = "top", value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    limit: Option<u64>,
    /// Write the hits to a file: .xlsx, .csv or .json
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Texts")]
    pub texts: Texts,
}

const LIMIT_DEFAULT: u64 = 50;

pub fn window() -> clap::builder::RangedU64ValueParser {
    clap::value_parser!(u64).range(0..=limits::WINDOW_WORDS_MAX as u64)
}

pub async fn find(global: &Global, arguments: Find, output: &mut Output) -> Result<(), Failure> {
    let file = arguments.output.as_deref().map(TableFile::create).transpose()?;
    let room = tables::ROWS_MAX as u64;
    let limit = arguments.limit.unwrap_or(if file.is_some() { room } else { LIMIT_DEFAULT });
    let (list, refused) = match arguments.texts.local {
        true => find_here(&arguments, limit)?,
        false => find_there(&Client::new(global.relay.clone())?, &arguments, limit).await?,
    };
    if list.lines.len() as u64 == room {
        print_message!(
            "wordraft: only the first {} hits are in the file, as many as fit on a sheet",
            thousands(room)
        );
    }
    answer(&list, file, sheet, concordance::write, output)?;
    check_refused(&refused)
}

async fn find_there(
    client: &Client,
    arguments: &Find,
    limit: u64,
) -> Result<(LineList, Vec<RefusedFile>), Failure> {
    let Find { phrase, texts, width, sort, .. } = arguments;
    texts.query(phrase)?;
    let (parameters, refused) = texts.on_cluster(client).await?;
    let (mut lines, mut cursor) = (Vec::new(), None);
    let bar = progress::hits();
    loop {
        let page = (limit - lines.len() as u64).min(limits::LINES_PAGE_MAX);
        let request = client.request(Method::GET, "find").query(&parameters).query(&[
            ("phrase", phrase.clone()),
            ("width", width.to_string()),
            ("sort", sort.clone()),
            ("limit", page.to_string()),
        ]);
        let after: Option<(&str, String)> = cursor.map(|cursor| ("cursor", cursor));
        let found: LineList = client.fetch(request.query(after.as_slice())).await?;
        lines.extend(found.lines);
        bar.set_position(lines.len() as u64);
        cursor = found.cursor;
        if cursor.is_none() || lines.len() as u64 >= limit {
            // Where nothing comes any more, all has been looked at.
            let all = cursor.is_none().then_some(lines.len() as u64);
            return Ok((LineList { hits: found.hits.or(all), lines, cursor, ..found }, refused));
        }
    }
}

fn find_here(arguments: &Find, limit: u64) -> Result<(LineList, Vec<RefusedFile>), Failure> {
    let Find { phrase, texts, width, sort, .. } = arguments;
    let query = texts.query(phrase)?;
    let sort: Sort = sort.parse().map_err(|error| Failure::usage(format!("{error}")))?;
    let width = *width as usize;
    let wanted = ConcordanceRequest { sort, width, limit: limit as usize, after: None };
    let (found, refused) = local::search(
        texts,
        (&query, Span { left: width, right: width }),
        || Mutex::new(Concordance::default()),
        |lines, stretch| {
            let found = Concordance::of(&query, 0, stretch, &wanted);
            lock(lines).join(found, &wanted);
            Ok(())
        },
        |lines| lines.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner),
    )?;
    let (mut names, mut all) = (Vec::new(), Concordance::default());
    for (number, (name, text)) in found.into_iter().enumerate() {
        names.push((text.name, name));
        all.join(text.made.of_text(number), &wanted);
    }
    let hits = Some(all.hits);
    let lines = all.into_lines().map(|(place, line)| {
        let (document, name) = names[place.text].clone();
        LineView::new(document, name, place.at, line)
    });
    let list =
        LineList { phrase: phrase.clone(), mode: texts.mode, hits, lines: lines.collect(), cursor: None };
    Ok((list, refused))
}

/// The place is the byte in the text. What is said about texts comes last, such as their authors.
fn sheet(list: &LineList) -> Sheet<'_> {
    let fields: BTreeSet<&String> = list.lines.iter().flat_map(|line| line.fields.keys()).collect();
    let row = |line: &LineView| {
        let [left, hit, right] =
            [&line.left, &line.hit, &line.right].map(|text| on_one_line(text).trim().to_owned());
        let of_hit = [
            Cell::Text(line.name.clone()),
            line.at.into(),
            Cell::Before(left),
            Cell::Text(hit),
            Cell::Text(right),
        ];
        let said = fields.iter().map(|name| Cell::from(line.fields.get(*name).map(String::as_str)));
        of_hit.into_iter().chain(said).collect()
    };
    let head =
        ["text", "place", "left", "hit", "right"].into_iter().chain(fields.iter().map(|name| name.as_str()));
    Sheet { name: "hits", head: head.collect(), rows: list.lines.iter().map(row).collect() }
}
