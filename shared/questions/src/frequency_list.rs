//! Reads frequency lists as wordraft, AntConc, Sketch Engine, R and `uniq -c` write them.

use crate::budget::{Budget, Pace, Unlimited, build_once, cache_key};
use crate::{Error, ErrorKind};
use std::sync::Arc;
use words::{Mode, Table, for_each_token};

const COUNT_HEADERS: [&str; 7] = ["count", "freq", "frequency", "freqcount", "n", "times", "occurrences"];
/// The rows that decide what the columns are.
const SAMPLED_ROWS: usize = 200;
/// Titles and headers above the first word.
const HEADER_ROWS_MAX: usize = 5;
/// Keeps all sums far from overflowing.
const TOTAL_MAX: u64 = 1 << 53;

/// Reads a table with a column of words and a column of whole numbers. Other columns, such as ranks, are ignored.
///
/// Entries follow the word rules: `The` adds to `the`, and `well-known` to both of its words.
pub fn read_frequency_list(mode: Mode, list: &str) -> Result<Table, Error> {
    parse(mode, list, &Pace::new(&Unlimited))
}

pub(crate) fn read_within(budget: &dyn Budget, mode: Mode, list: &str) -> Result<Table, Error> {
    let key = cache_key(&[format!("{mode:?}").as_bytes(), list.as_bytes()]);
    let table = build_once(budget, key, list.len(), || parse(mode, list, &Pace::new(budget)))?;
    Ok(Arc::unwrap_or_clone(table))
}

fn parse(mode: Mode, list: &str, pace: &Pace<'_>) -> Result<Table, Error> {
    let invalid = |message: String| {
        ErrorKind::Invalid
            .error(message, "use a table with a word and its frequency, as a whole number, in each row")
    };
    let lines = list.split(['\n', '\r']).map(|line| line.trim_start_matches('\u{FEFF}'));
    // AntConc begins with lines such as `#Word Types: 12`. Other rows with a `#` have a hashtag.
    let is_comment = |line: &str| {
        line.starts_with('#')
            && (line.starts_with("# ") || line.contains(':') || !line.contains(char::is_numeric))
    };
    let lines = lines.filter(|line| line.contains(char::is_alphanumeric) && !is_comment(line));
    let sample: Vec<&str> = lines.clone().take(SAMPLED_ROWS).collect();
    let is_usual = |separator: &char| {
        2 * sample.iter().filter(|line| line.trim().contains(*separator)).count() > sample.len()
    };
    let separator = ['\x0B', '\t', ';', ','].into_iter().find(is_usual);
    let sample: Vec<Vec<&str>> = sample.iter().map(|line| cells(line, separator)).collect();

    // Titles have fewer or more cells than the table, and headers have no numbers.
    let usual = sample.get(sample.len() / 2).map_or(0, Vec::len);
    let titles = sample.iter().take(HEADER_ROWS_MAX).take_while(|row| row.len() != usual).count();
    let named = sample
        .iter()
        .take(HEADER_ROWS_MAX)
        .position(|row| !has_number(row) && row.iter().any(|cell| is_count_header(cell)));
    let headers = named.map_or_else(
        || titles + sample[titles..].iter().take_while(|row| !has_number(row)).count(),
        |at| at + 1,
    );
    let (header, rows) = sample.split_at(headers);
    let (words, numbers) = columns(header.last(), rows)
        .ok_or_else(|| invalid("the list has no columns of words and frequencies".into()))?;

    let mut counts = Vec::new();
    let mut total = 0u64;
    let mut sum = 0u64;
    let mut lines = lines.skip(headers).peekable();
    while let Some(line) = lines.next() {
        pace.step()?;
        let row = cells(line, separator);
        match row.get(words).zip(row.get(numbers).and_then(|cell| number(cell))) {
            // A spreadsheet's row of totals.
            Some((_, count)) if count == sum && counts.len() > 2 && lines.peek().is_none() => {}
            Some((entry, count)) => {
                sum = sum.saturating_add(count);
                for_each_token(mode, entry.as_bytes(), |word, _| {
                    total = total.saturating_add(count);
                    counts.push((word.to_vec(), count));
                });
            }
            None if !line.contains(char::is_alphabetic) => {}
            None => {
                return Err(invalid(format!(
                    "a row of the list has no whole number as its frequency: {:.40}",
                    row.join(" ")
                )));
            }
        }
    }
    if total > TOTAL_MAX {
        Err(invalid("the list's frequencies are too large".into()))
    } else {
        Ok(Table::of_counts(mode, counts))
    }
}

fn cells(line: &str, separator: Option<char>) -> Vec<&str> {
    let Some(separator) = separator else { return line.split_whitespace().collect() };
    let mut is_quoted = false;
    let is_end = |letter| {
        is_quoted ^= letter == '"' && !separator.is_whitespace();
        letter == separator && !is_quoted
    };
    line.split(is_end).map(|cell| cell.trim().trim_matches('"')).collect()
}

/// Also reads `1,234`, `1 234`, `12.0` and R's `1e+05`.
fn number(cell: &str) -> Option<u64> {
    if cell.contains('+') {
        return cell.parse::<f64>().ok().filter(|it| *it >= 0.0 && it.fract() == 0.0).map(|it| it as u64);
    }
    let groups: Vec<&str> =
        cell.strip_suffix(".0").unwrap_or(cell).split([',', ' ', '\u{a0}', '\u{202f}']).collect();
    groups[1..].iter().all(|group| group.len() == 3).then(|| groups.concat().parse().ok())?
}

fn has_number(row: &[&str]) -> bool {
    row.iter().any(|cell| {
        number(cell).is_some() || cell.starts_with(char::is_numeric) && !cell.contains(char::is_alphabetic)
    })
}

fn is_count_header(name: &str) -> bool {
    COUNT_HEADERS.contains(&&*name.to_lowercase())
}

/// The columns of the words and of their frequencies.
fn columns(header: Option<&Vec<&str>>, rows: &[Vec<&str>]) -> Option<(usize, usize)> {
    let all = 0..rows.last()?.len();
    let column = |at: usize| rows.iter().filter_map(move |row| row.get(at).copied());
    let numbers = |at: usize| column(at).filter_map(number).collect::<Vec<u64>>();
    let words = all.clone().max_by_key(|at| {
        let different: std::collections::BTreeSet<_> =
            column(*at).filter(|cell| cell.contains(char::is_alphabetic)).collect();
        (different.len().min(rows.len().div_ceil(2)), std::cmp::Reverse(*at))
    })?;
    column(words).find(|cell| cell.contains(char::is_alphabetic))?;
    let named = header
        .filter(|names| names.len() == all.end)
        .and_then(|names| names.iter().position(|name| is_count_header(name)));
    // Ranks ascend, and frequencies rarely do.
    let candidates = all.filter(|at| *at != words && 2 * numbers(*at).len() > rows.len());
    Some((words, named.or(candidates.min_by_key(|at| numbers(*at).is_sorted()))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lists_of_other_tools_give_the_same_table() {
        let expected = Table::of_counts(Mode::Words, vec![("the", 1200), ("sea", 7)]);
        for list in [
            "\u{FEFF}word,count,per million\r\nthe,1200,994200.5\r\nsea,7,5799.5\r\n",
            "#Word Types: 2\n#Word Tokens: 1207\n1\t1200\tthe\t\n2\t7\tsea\t\n",
            "Type\tRank\tRange\tFreq\nthe\t1\t9\t1,200\nsea\t2\t2\t7",
            "\"\",\"feature\",\"x\"\n\"1\",\"the\",\"1,200\"\n\"2\",\"sea\",7",
            "   1e+03 the\n    200 The\n      7 sea\n",
            "Top 5000 words\nthe 1000\nThe 200\nsea 7\nTotal 1207",
            "Wort;Anzahl\nsea;7\nthe;1200.0\n;\n",
        ] {
            assert_eq!(read_frequency_list(Mode::Words, list).as_ref(), Ok(&expected), "{list}");
        }
    }

    #[test]
    fn other_files_are_refused() {
        for list in [
            "",
            "count\n9\n8",
            "word;count;range\nthe;120.000;5\nof;9.000;4",
            "word,count\nthe,n/a\nof,2\nsea,1",
            "the\nsea",
            "the,0.5\nsea,0.25",
            "the 9\nof 8\nsea many",
            "the 18446744073709551615",
        ] {
            assert!(read_frequency_list(Mode::Words, list).is_err(), "{list}");
        }
    }
}
