//! Reads the files in which Nexis and Factiva export many news articles, as a table with a row for each.

mod factiva;
mod lines;
mod nexis;
#[cfg(test)]
mod tests;

pub use lines::Vendor;

use crate::input::lines::Lines;
use crate::input::unpack::check_size;
use crate::input::{Refusal, Remark};
use crate::records::writer::TextWriter;
use crate::records::{self, Entry, Records};
use base::limits;

const TEXT: &str = "text";
/// Every article has these, even if they are empty.
const COLUMNS: [&str; 6] = ["title", "source", "date", "byline", "section", TEXT];
/// Factiva's summary of the search.
const COVER_BYTES_MAX: usize = 4000;
/// What a line takes in memory besides its text.
const LINE_BYTES: usize = 32;

/// Lines with their columns.
#[derive(Default)]
struct Article<'a>(Vec<(&'static str, &'a str)>);

impl<'a> Article<'a> {
    /// Lines that follow no known pattern are all text, unless they are few, and may be the vendor's own pages.
    fn without_header(lines: &[&'a str], may_be_cover: bool) -> Option<Self> {
        let mut article = Article::default();
        article.add_all(TEXT, lines);
        let is_cover = may_be_cover && lines.iter().map(|line| line.len()).sum::<usize>() <= COVER_BYTES_MAX;
        (!lines.is_empty() && !is_cover).then_some(article)
    }

    fn add(&mut self, column: &'static str, line: &'a str) {
        self.0.push((column, line));
    }

    fn add_all(&mut self, column: &'static str, lines: &[&'a str]) {
        self.0.extend(lines.iter().map(|line| (column, *line)));
    }

    fn into_entry(self) -> Result<Entry, Refusal> {
        let mut entry = Entry::default();
        for column in COLUMNS {
            entry.add(column, "");
        }
        for (column, line) in
            self.0.into_iter().filter(|(column, _)| !matches!(*column, "other" | "copyright"))
        {
            entry.append(column, if column == TEXT { "\n" } else { " " }, line)?;
        }
        Ok(entry)
    }
}

pub fn records(vendor: Vendor, lines: Lines<'_>, records: &mut Records<'_>) -> Result<(), Refusal> {
    let mut number = 0;
    for_each_article(vendor, lines, |entry| {
        number += 1;
        records.entry(number, &entry, |name| if name == TEXT { "body" } else { "" })
    })
}

/// Writes the text of each article, and returns the warnings about the other columns and the articles without one.
pub fn bodies(vendor: Vendor, lines: Lines<'_>, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
    let mut others: Vec<String> = Vec::new();
    let mut empty = 0;
    for_each_article(vendor, lines, |entry| {
        for name in entry.names() {
            if name != TEXT && !others.contains(name) {
                others.push(name.clone());
            }
        }
        empty += usize::from(entry.get(TEXT).is_none());
        out.push(entry.get(TEXT).unwrap_or_default())?;
        out.end_record();
        Ok(out.end_line()?)
    })?;

    let mut notes = vec![Remark::OneColumn { name: TEXT.to_owned(), others: records::list(&others) }];
    notes.extend((empty > 0).then_some(Remark::RowsWithoutText { empty }));
    Ok(notes)
}

fn for_each_article(
    vendor: Vendor,
    lines: Lines<'_>,
    mut visit: impl FnMut(Entry) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let mut parse = |text: &str, is_first: bool| {
        let lines: Vec<&str> = text.lines().collect();
        let article = match vendor {
            // The text before the first mark is the request.
            Vendor::Nexis if is_first => None,
            Vendor::Nexis | Vendor::NexisUni => nexis::article(vendor, &lines, is_first),
            Vendor::Factiva => factiva::article(&lines, is_first),
        };
        article.map_or(Ok(()), |article| visit(article.into_entry()?))
    };

    let mut text = String::new();
    let mut bytes = 0;
    let mut is_first = true;
    lines.for_each(|line| {
        let line = line.trim();
        let is_mark = match vendor {
            Vendor::NexisUni => lines::is_end(line),
            Vendor::Nexis => lines::is_start(line),
            Vendor::Factiva => lines::id_in(line).is_some(),
        };
        if !line.is_empty() && (!is_mark || vendor == Vendor::Factiva) {
            text.extend([line, "\n"]);
            bytes += line.len() + LINE_BYTES;
            check_size("article", bytes, limits::TEXT_RECORD_BYTES_MAX as u64)?;
        }
        if is_mark {
            parse(&text, std::mem::take(&mut is_first))?;
            text.clear();
            bytes = 0;
        }
        Ok(())
    })?;
    parse(&text, is_first)
}
