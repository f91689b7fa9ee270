//! Reads frequency lists as wordraft, AntConc, Sketch Engine, R and `uniq -c` write them.

use crate::list_table::{self, ListTable, Row, column, column_label, column_named};
use crate::{Error, ErrorKind};
use corpus::{Budget, Pace, Unlimited, build_once, cache_key};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use words::{Mode, Table, for_each_token};

/// In order of preference: WordSmith calls its ranks `N`.
const COUNT_HEADERS: &str =
    "count counts freq frequency freqcount occurrences times anzahl häufigkeit fréquence frecuencia n";
const WORD_HEADERS: &str = "word words token feature term item wort mot palabra";

/// A list that knows less of a text is short, or in another language.
const KNOWN_PERCENT_MIN: u64 = 70;
/// A word is missed if a list with the text's rates would have it this many times as often as its rarest word.
const MISSED_FACTOR: f64 = 10.0;
/// Keeps all sums far from overflowing.
const TOTAL_MAX: u64 = 1 << 53;

/// Reads a table with a column of words and a column of whole numbers. Other columns, such as ranks, are ignored.
///
/// Entries follow the word rules: `The` adds to `the`, and `well-known` to both of its words.
pub fn read_frequency_list(mode: Mode, list: &str) -> Result<Table, Error> {
    Ok(parse(mode, list, &Pace::new(&Unlimited))?.table)
}

#[derive(Clone)]
pub(crate) struct List {
    pub table: Table,
    /// How it was read, where there was a choice.
    pub notes: Vec<String>,
}

pub(crate) fn read_within(budget: &dyn Budget, mode: Mode, list: &str) -> Result<List, Error> {
    let key = cache_key(&[format!("{mode:?}").as_bytes(), list.as_bytes()]);
    let table = build_once(budget, key, list.len(), || parse(mode, list, &Pace::new(budget)))?;
    Ok(Arc::unwrap_or_clone(table))
}

/// Says why a list would make keywords of ordinary words of a text.
pub(crate) fn misfit(text: &Table, list: &Table) -> Option<String> {
    let mut known = 0;
    let mut rarest = u64::MAX;
    let mut has_apostrophes = false;
    let mut contraction = (0, Vec::new());
    text.for_each_with(list, |word, [in_text, in_list]| {
        if in_list > 0 {
            known += in_text;
            rarest = rarest.min(in_list);
            has_apostrophes |= word.contains(&b'\'') && in_text > 0 && word != b"o'clock";
        } else if word.contains(&b'\'') && in_text > contraction.0 {
            contraction = (in_text, word.to_vec());
        }
    });

    let words = text.totals().total.max(1);
    let expected = contraction.0 as f64 / words as f64 * list.totals().total as f64;
    if contraction.0 > 1
        && (!has_apostrophes || expected > MISSED_FACTOR * rarest as f64 && !contraction.1.ends_with(b"'s"))
    {
        let word = String::from_utf8_lossy(&contraction.1);
        return Some(format!(
            "the list seems to split words at apostrophes, so words such as “{word}” are false keywords. Hide *'* with the option without"
        ));
    }
    let percent = 100 * known / words;
    (percent < KNOWN_PERCENT_MIN)
        .then(|| format!("the list covers only {percent} % of the text, and counts all other words as 0"))
}

fn invalid(message: String) -> Error {
    ErrorKind::Invalid
        .error(message, "use a table with a word and its frequency, as a whole number, in each row")
}

/// AntConc begins with lines such as `#Word Types: 12`. Other rows with a `#` have a hashtag.
fn is_comment(line: &str) -> bool {
    line.starts_with('#')
        && (line.starts_with("# ") || line.contains(':') || !line.contains(char::is_numeric))
}

fn parse(mode: Mode, list: &str, pace: &Pace<'_>) -> Result<List, Error> {
    let table = ListTable::new(list_table::lines(list).filter(|line| !is_comment(line)), char::is_whitespace);
    let (above, sample) = table.sample.split_at(rows_above(&table));
    let width = sample.iter().map(Vec::len).max().unwrap_or(0);

    // R writes no header above the names of its rows.
    let mut header = above.last().cloned().unwrap_or_default();
    if sample.iter().all(|row| row.len() == header.len() + 1) {
        header.insert(0, String::new());
    }
    let (words, numbers) = columns(&header, sample)
        .ok_or_else(|| invalid("the list has no columns of words and frequencies".into()))?;

    let mut notes = Vec::new();
    let is_own_export = header.starts_with(&["word".to_owned(), "count".to_owned()]);
    if width > 2 && !is_own_export {
        notes.push(format!(
            "the list's words are read from {}, and their frequencies from {}",
            column_label(&header, words),
            column_label(&header, numbers)
        ));
    }

    let mut entries = Vec::new();
    for mut row in table.rows().skip(above.len()).filter(|row| *row != header) {
        pace.step()?;
        match row.get(numbers).and_then(|cell| number(cell)) {
            Some(count) if words < row.len() => entries.push((row.swap_remove(words), count)),
            _ if !row.iter().any(|cell| cell.contains(char::is_alphabetic)) => {}
            _ => {
                return Err(invalid(format!(
                    "a row of the list has no whole number in {}: {:.40}",
                    column_label(&header, numbers),
                    row.join(" ")
                )));
            }
        }
    }
    if let Some(at) = row_of_totals(&entries) {
        notes.push(format!(
            "the row “{:.40}” of the list is taken for its total, and left out",
            entries.remove(at).0
        ));
    }

    let mut counts = Vec::new();
    let mut total = 0u64;
    for (entry, count) in entries {
        pace.step()?;
        for_each_token(mode, entry.as_bytes(), |word, _| {
            total = total.saturating_add(count);
            counts.push((word.to_vec(), count));
        });
    }
    if total > TOTAL_MAX {
        return Err(invalid("the list's frequencies are too large".into()));
    }
    Ok(List { table: Table::of_counts(mode, counts), notes })
}

/// Titles have fewer or more cells than the table, and headers have no numbers.
fn rows_above(table: &ListTable) -> usize {
    let is_header =
        |row: &Row| row.len() > 1 && !has_number(row) && column_named(row, COUNT_HEADERS).is_some();
    let usual = table.sample.get(table.sample.len() / 2).map_or(0, Vec::len);
    let first = table.find_row(is_header).or(table.find_row(|row| row.len() == usual)).unwrap_or(0);
    let is_named = table.sample.get(first).is_some_and(|row| is_header(row) && row.len() == usual);
    first + if is_named { 1 } else { table.sample[first..].iter().take_while(|row| !has_number(row)).count() }
}

/// A spreadsheet ends with its total. Kilgarriff's lists begin with that of the corpus, which has rarer words too.
fn row_of_totals(entries: &[(String, u64)]) -> Option<usize> {
    let [(label, first), _, .., (_, last)] = entries else { return None };
    let sum = entries.iter().fold(0u64, |sum, (_, count)| sum.saturating_add(*count));
    let is_label = label.starts_with("!!") || label.to_lowercase().contains("total");
    if is_label && *first >= sum - first {
        return Some(0);
    }
    (entries.len() > 3 && *last == sum - last).then_some(entries.len() - 1)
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

fn has_number(row: &[String]) -> bool {
    row.iter().any(|cell| {
        number(cell).is_some() || cell.starts_with(char::is_numeric) && !cell.contains(char::is_alphabetic)
    })
}

/// The columns of the words and of their frequencies.
fn columns(header: &[String], rows: &[Row]) -> Option<(usize, usize)> {
    let all = 0..rows.get(rows.len() / 2)?.len();
    let different_words = |at: usize| {
        column(rows, at).filter(|cell| cell.contains(char::is_alphabetic)).collect::<BTreeSet<_>>().len()
    };
    let guessed =
        all.clone().max_by_key(|at| (different_words(*at).min(rows.len().div_ceil(2)), Reverse(*at)));
    let words =
        column_named(header, WORD_HEADERS).into_iter().chain(guessed).find(|at| different_words(*at) > 0)?;

    let numbers = |at: usize| column(rows, at).filter_map(number).collect::<Vec<u64>>();
    let is_rank = |at: usize| rows.len() > 2 && numbers(at).into_iter().eq(1..=rows.len() as u64);
    let named = column_named(header, COUNT_HEADERS)
        .filter(|at| header.len() >= all.end && *at != words && !is_rank(*at));

    // Ranks ascend, the index of pandas has no header, and a word is in fewer texts than it has uses.
    let has_choice = all.end > 2;
    let candidates =
        all.filter(|at| *at != words && 2 * numbers(*at).len() > rows.len() && !(has_choice && is_rank(*at)));
    let likeliest = candidates.max_by_key(|at| {
        let own = numbers(*at);
        (header.get(*at).is_none_or(|name| !name.is_empty()), !own.is_sorted(), own.into_iter().max())
    });
    Some((words, named.or(likeliest)?))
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
            "N\tWord\tFreq.\t%\n1\tTHE\t1,200\t99.4\n2\tSEA\t7\t0.6",
            ",word,uses\n5000,the,1200\n1,sea,7",
            "1300 !!WHOLE_CORPUS !!ANY 9\n1200 the at0 9\n7 sea nn1 2",
            "Wort;Anzahl\nsea;7\nthe;1200.0\n;\n",
        ] {
            assert_eq!(read_frequency_list(Mode::Words, list).as_ref(), Ok(&expected), "{list}");
        }
    }

    #[test]
    fn a_list_is_checked_against_the_text() {
        let text = Table::of_counts(Mode::Words, vec![("the", 20), ("it's", 3)]);
        let misfit =
            |list| misfit(&text, &read_frequency_list(Mode::Words, list).unwrap()).unwrap_or_default();
        assert!(misfit("the 20\nit 3\ns 3").contains("apostrophes"));
        assert!(misfit("der 20\nit's 3").contains("only 13 %"));
        assert_eq!(misfit("the 20\nit's 3"), "");
    }

    #[test]
    fn other_files_are_refused() {
        for list in [
            "1 36358.94 the\n2 27792.36 of\n3 20689.51 and",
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
