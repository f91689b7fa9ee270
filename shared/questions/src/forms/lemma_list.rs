//! Reads lists of lemmas: AntConc's `lemma -> form, form`, or a table with the lemmas in any column.

use crate::list_table::{self, ListTable, Row, column, column_label, column_named};
use crate::{Error, ErrorKind};
use std::collections::BTreeSet;

const LEMMA_HEADERS: &str = "lemma lemmas lemme lema headword baseform grundform";
const FORM_HEADERS: &str = "token tokens form forms wordform word words forme forma wortform wort ortho term";

const CELL_ENDS: [char; 4] = ['\t', '\x0B', ',', ';'];
const ARROWS: [&str; 2] = ["->", "→"];

/// These decide how a list is read.
const FIRST_LINES: usize = 1000;

type Visit<'a> = &'a mut dyn FnMut(&str, &mut dyn Iterator<Item = &str>) -> Result<(), Error>;

/// Visits each lemma with its forms.
pub fn for_each(list: &str, visit: Visit<'_>) -> Result<(), Error> {
    let Some(columns) = Columns::of(list) else { return for_each_arrow(list, visit) };
    for row in ListTable::new(lines(list), is_cell_end).rows().skip(columns.skipped) {
        if let [line] = &row[..]
            && line.contains(' ')
        {
            return Err(invalid_line(line));
        }
        let cells =
            row.iter().enumerate().filter(|(at, _)| *at != columns.lemma && !columns.ignored.contains(at));
        visit(
            row.get(columns.lemma).map_or("", String::as_str),
            &mut cells.flat_map(|(_, cell)| forms_in(cell)),
        )?;
    }
    Ok(())
}

/// Says which columns are used, unless the lemma is followed by nothing but its forms.
pub fn note(list: &str) -> Option<String> {
    let Columns { header, lemma, ignored, .. } =
        Columns::of(list).filter(|it| it.lemma > 0 || !it.ignored.is_empty())?;
    let forms = (0..).find(|at| *at != lemma && !ignored.contains(at))?;
    Some(format!(
        "the lemmas are read from {}, and their forms from {}",
        column_label(&header, lemma),
        column_label(&header, forms)
    ))
}

fn lines(list: &str) -> impl Iterator<Item = &str> {
    // A header such as `;token;lemma` is no comment.
    let is_comment = |line: &str| {
        line.starts_with(['#', '['])
            || line.starts_with(';') && (line.contains(' ') || line.matches(';').count() == 1)
    };
    list_table::lines(list).filter(move |line| !is_comment(line.trim_start()))
}

fn is_cell_end(sign: char) -> bool {
    CELL_ENDS.contains(&sign)
}

fn forms_in(cell: &str) -> impl Iterator<Item = &str> {
    cell.split(CELL_ENDS).flat_map(str::split_whitespace)
}

fn split_at_arrow(line: &str) -> Option<(&str, &str)> {
    ARROWS.iter().find_map(|arrow| line.split_once(arrow))
}

fn for_each_arrow(list: &str, visit: Visit<'_>) -> Result<(), Error> {
    for line in lines(list).skip_while(|title| split_at_arrow(title).is_none()).map(str::trim) {
        match split_at_arrow(line) {
            // `go/227247` has the lemma's frequency.
            Some((lemma, forms)) => {
                let lemma = lemma.trim().trim_matches(CELL_ENDS);
                let bare = lemma.trim_end_matches(|digit: char| digit.is_ascii_digit()).strip_suffix('/');
                visit(bare.unwrap_or(lemma), &mut forms_in(forms))?;
            }
            None if line.contains([' ', ',']) => return Err(invalid_line(line)),
            // A lemma without forms.
            None => {}
        }
    }
    Ok(())
}

struct Columns {
    /// Empty if there is none.
    header: Row,
    /// The rows of the title and the header.
    skipped: usize,
    lemma: usize,
    /// Those with numbers or tags.
    ignored: Vec<usize>,
}

impl Columns {
    /// `None` for a list with arrows.
    fn of(list: &str) -> Option<Columns> {
        let first_lines = || lines(list).take(FIRST_LINES);
        if first_lines().any(|line| split_at_arrow(line).is_some()) {
            return None;
        }

        let table = ListTable::new(first_lines(), is_cell_end);
        let Some(at) = table.find_row(|row| row.len() > 1 && column_named(row, LEMMA_HEADERS).is_some())
        else {
            let titles = table.find_row(|row| row.len() > 1).unwrap_or(0);
            return Some(Columns::guess(&table.sample[titles..], titles));
        };

        let header = table.sample[at].clone();
        let lemma = column_named(&header, LEMMA_HEADERS)?;
        let has_forms = |at: usize| column_named(&header[at..=at], FORM_HEADERS).is_some();
        let ignored = if (0..header.len()).any(has_forms) {
            (0..header.len()).filter(|at| *at != lemma && !has_forms(*at)).collect()
        } else {
            Columns::guess(&table.sample[at + 1..], 0).ignored
        };
        Some(Columns { header, skipped: at + 1, lemma, ignored })
    }

    /// Of two columns of words, the lemmas are those that recur, or else the first.
    fn guess(rows: &[Row], skipped: usize) -> Columns {
        let width = rows.iter().map(Vec::len).max().unwrap_or(0).min(FIRST_LINES);
        let has_words = |at: &usize| {
            let is_word = |cell: &&str| {
                cell.contains(|letter: char| letter.is_alphabetic() && !letter.is_ascii_uppercase())
            };
            2 * column(rows, *at).filter(is_word).count() > column(rows, *at).count()
        };
        let different = |at: usize| column(rows, at).collect::<BTreeSet<_>>().len();

        let (words, others): (Vec<usize>, Vec<usize>) = (0..width).partition(has_words);
        // Some lists have their lemmas in capitals.
        let has_capital_lemmas =
            others.first() == Some(&0) && column(rows, 0).all(|cell| cell.contains(char::is_alphabetic));
        let (lemma, ignored) = match words[..] {
            _ if has_capital_lemmas => (0, Vec::new()),
            [first, second]
                if column(rows, second).count() == rows.len() && different(second) < different(first) =>
            {
                (second, others)
            }
            [first, _, ..] => (first, others),
            _ => (0, Vec::new()),
        };
        Columns { header: Row::new(), skipped, lemma, ignored }
    }
}

fn invalid_line(line: &str) -> Error {
    invalid_list(format!("a line in the list of lemmas has no \"->\": {line:.40}"))
}

pub fn invalid_list(message: String) -> Error {
    ErrorKind::Invalid.error(message, "write one lemma per line, as in: go -> goes, went, gone")
}
