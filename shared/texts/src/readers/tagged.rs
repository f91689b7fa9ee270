//! Reads the exports of bibliographic databases as a table whose columns are their tags.
//!
//! The databases disagree about tags, so each record also gets the columns `title`, `year`, `author` and `journal`.

mod bibtex;
pub mod dialect;
mod notices;
#[cfg(test)]
mod tests;

use crate::input::decode::Decoded;
use crate::input::lines::Lines;
use crate::input::unpack::Budget;
use crate::input::{Refusal, Remark};
use crate::readers::delimited;
use crate::records::{Entry, FileTexts, Records};
use dialect::Dialect;
use std::io::Read;

const TITLE: &str = "title";
const YEAR: &str = "year";
const ABSTRACT: &str = "abstract";

/// In Web of Science, each further line of these tags is another item.
const LISTS: [&str; 9] = ["AU", "AF", "BA", "BE", "BF", "CA", "GP", "C1", "CR"];

type Visit<'a> = &'a mut dyn FnMut(Entry) -> Result<(), Refusal>;

/// The tags that have each common column, in order of preference.
struct Tags {
    title: &'static str,
    year: &'static str,
    author: &'static str,
    journal: &'static str,
    summary: &'static str,
    keywords: &'static str,
}

impl Tags {
    fn of(dialect: Dialect) -> Tags {
        match dialect {
            Dialect::Ris | Dialect::NarrowRis => Tags {
                title: "TI T1",
                year: "PY Y1 DA",
                author: "AU A1",
                journal: "JF T2 JO JA",
                summary: "AB N2",
                keywords: "KW",
            },
            Dialect::Medline => Tags {
                title: "TI BTI",
                year: "DP",
                author: "FAU AU",
                journal: "JT TA",
                summary: "AB OAB",
                keywords: "OT",
            },
            Dialect::WebOfScience | Dialect::TabSeparated => Tags {
                title: "TI",
                year: "PY EA",
                author: "AF AU",
                journal: "SO",
                summary: "AB",
                keywords: "DE",
            },
            Dialect::EndNote => Tags {
                title: "%T",
                year: "%D",
                author: "%A",
                journal: "%J %B",
                summary: "%X",
                keywords: "%K",
            },
            Dialect::BibTex => Tags {
                title: TITLE,
                year: "year date",
                author: "author",
                journal: "journal journaltitle booktitle",
                summary: ABSTRACT,
                keywords: "keywords",
            },
        }
    }

    fn summary_tag(&self) -> &'static str {
        self.summary.split(' ').next().unwrap_or_default()
    }

    /// Puts the common columns first, since a stored text keeps only its first fields. Also returns whether the abstract had a notice.
    fn complete(&self, entry: Entry) -> Result<(Entry, bool), Refusal> {
        let first = |tags: &str| tags.split(' ').find_map(|tag| entry.get(tag)).unwrap_or_default();
        let mut complete = Entry::default();
        complete.add(TITLE, first(self.title));
        complete.add(YEAR, year_in(first(self.year)));
        complete.add("author", first(self.author));
        complete.add("journal", first(self.journal));

        let (summary, notice) = notices::split(first(self.summary));
        complete.add(self.summary_tag(), summary);
        complete.fill_from(entry);
        if !notice.is_empty() {
            complete.append("copyright", " ", &notice)?;
        }
        Ok((complete, !notice.is_empty()))
    }

    fn label(&self, tag: &str) -> &'static str {
        if tag == self.summary_tag() {
            ABSTRACT
        } else if tag == self.keywords {
            "keywords"
        } else {
            ""
        }
    }
}

/// The year of `2019 Mar` or `2019//`. A value without one stays as it is, such as `in press`.
fn year_in(date: &str) -> &str {
    date.split(|letter: char| !letter.is_ascii_digit()).find(|number| number.len() == 4).unwrap_or(date)
}

/// Without a column, it reads the abstracts, or the titles of an export that has none.
pub fn read(
    output: FileTexts<'_, '_>,
    dialect: Dialect,
    mut text: Decoded<'_, impl Read>,
) -> Result<(), Refusal> {
    let tags = Tags::of(dialect);
    if dialect == Dialect::TabSeparated {
        return output.one_column(tags.summary_tag(), |records| delimited::read(text, records));
    }

    let budget = output.budget();
    let sample = text.peek(delimited::SAMPLE_BYTES)?;
    let mut has_abstracts = false;
    for_each_entry(dialect, &mut &sample.text[..], &budget, &mut |entry| {
        has_abstracts |= tags.summary.split(' ').any(|tag| entry.get(tag).is_some());
        Ok(())
    })?;

    let default = if has_abstracts { tags.summary_tag() } else { TITLE };
    output.one_column(default, |records: &mut Records<'_>| {
        let mut number = 0;
        let mut with_notices = 0;
        for_each_entry(dialect, &mut text, &budget, &mut |entry| {
            number += 1;
            let (entry, has_notice) = tags.complete(entry)?;
            with_notices += usize::from(has_notice);
            records.entry(number, &entry, |tag| tags.label(tag))
        })?;

        if with_notices > 0 && records.reads(tags.summary_tag()) {
            records.remark(Remark::Notices { count: with_notices });
        }
        Ok(())
    })
}

fn for_each_entry(
    dialect: Dialect,
    text: &mut dyn Read,
    budget: &Budget,
    visit: Visit<'_>,
) -> Result<(), Refusal> {
    if dialect == Dialect::BibTex {
        return bibtex::for_each_entry(Lines::Stream(text), budget, visit);
    }

    // `None` between records, where databases put links and numbers.
    let mut entry: Option<Entry> = None;
    let mut last_tag = String::new();
    let mut is_after_blank = false;
    Lines::Stream(text).for_each(|line| {
        let begins_paragraph = std::mem::replace(&mut is_after_blank, line.trim().is_empty());
        let Some((tag, value)) = dialect.split(line) else {
            let is_item = dialect == Dialect::WebOfScience && LISTS.contains(&last_tag.as_str());
            return entry.as_mut().map_or(Ok(()), |entry| {
                entry.append(&last_tag, if is_item { "; " } else { " " }, line.trim())
            });
        };

        let is_end = tag == "ER" && dialect != Dialect::Medline;
        if is_end || entry.as_ref().is_some_and(|entry| begins_next(dialect, entry, tag, begins_paragraph)) {
            entry.take().map_or(Ok(()), &mut *visit)?;
        }
        let is_about_file = dialect == Dialect::WebOfScience && matches!(tag, "FN" | "VR" | "EF");
        if is_end || is_about_file {
            return Ok(());
        }
        tag.clone_into(&mut last_tag);
        entry.get_or_insert_default().append(tag, "; ", value)
    })?;
    entry.map_or(Ok(()), visit)
}

/// Whether a tag begins the record after `entry`, which has had no end mark.
fn begins_next(dialect: Dialect, entry: &Entry, tag: &str, begins_paragraph: bool) -> bool {
    let is_repeated = || entry.names().iter().any(|own| own == tag);
    let has_end_marks = !matches!(dialect, Dialect::Medline | Dialect::EndNote);
    let may_begin = tag == "%T" || entry.names().first().is_some_and(|first| first == tag);
    (tag == dialect.single_tag() || begins_paragraph && may_begin && !has_end_marks) && is_repeated()
}
