//! Headers of several rows: groups of columns above their members, and rows that give the types of the columns.

use super::{Header, is_number, trimmed};

/// How many rows can name the columns.
pub const LEVELS_MAX: usize = 3;

/// Says for the position of a row whether one of its cells is merged with the one below.
pub type IsMergedDown<'a> = &'a dyn Fn(usize) -> bool;

/// The types of Orange and ClickHouse, without their sizes and arguments.
const TYPES: &str = "continuous discrete string text time basket fixedstring int uint float decimal date datetime bool \
    uuid enum nullable lowcardinality array";
/// The roles of Orange's columns.
const ROLES: &str = "class meta ignore weight c m i w";
/// What a record may have in place of a number.
const UNKNOWNS: [&str; 9] = ["", "-", "?", "na", "n/a", "nan", "none", "null", "unknown"];

fn cell(row: &[String], column: usize) -> &str {
    row.get(column).map_or("", String::as_str)
}

/// Adds the other levels to a header that consists of the row at `header.at`.
pub fn join<Cell: AsRef<str>>(header: &mut Header, rows: &[Vec<Cell>], is_merged_down: IsMergedDown<'_>) {
    let row = |at: usize| rows.get(at).map(|row| trimmed(row));
    let mut top = header.at;

    while header.body - top < LEVELS_MAX
        && let Some(lower) = row(header.body)
        && (is_merged_down(header.body - 1) || has_members(&header.names, &lower, &rows[header.body + 1..]))
    {
        (header.names, header.labels) = names_of(&header.names, &lower);
        header.body += 1;
    }

    while header.body - top < LEVELS_MAX
        && let Some(upper) = top.checked_sub(1).and_then(row)
        && (is_merged_down(top - 1) && filled(&upper) > 1 || has_groups(&upper, &header.names))
    {
        (header.names, header.labels) = names_of(&upper, &header.names);
        top -= 1;
    }
    header.lines = (top..header.at).filter_map(row).collect();
}

fn filled(row: &[String]) -> usize {
    row.iter().filter(|cell| !cell.is_empty()).count()
}

/// Whether the name of a group stands above several named columns. It is in the first of them, or in each as pandas writes it.
fn spans_members(upper: &[String], lower: &[String]) -> bool {
    let Some(first) = upper.iter().position(|cell| !cell.is_empty()) else { return false };
    let continues_group = |at: usize| cell(upper, at).is_empty() || upper[at] == upper[at - 1];
    (first + 1..lower.len())
        .any(|at| continues_group(at) && !lower[at].is_empty() && !lower[at - 1].is_empty())
}

/// Whether the row below a header is its next level. A record would not have a word above a column of numbers, and no number itself.
fn has_members<Cell: AsRef<str>>(upper: &[String], lower: &[String], records: &[Vec<Cell>]) -> bool {
    let heads_numbers = |column: usize| {
        let cells = records.iter().filter_map(|row| row.get(column));
        let mut cells = cells.filter(|cell| !cell.as_ref().trim().is_empty()).peekable();
        let is_word = !UNKNOWNS.iter().any(|unknown| lower[column].eq_ignore_ascii_case(unknown));
        is_word && cells.peek().is_some() && cells.all(is_number)
    };
    spans_members(upper, lower)
        && !lower.iter().any(is_number)
        && !fills_single_column(upper, lower)
        && (0..lower.len()).any(heads_numbers)
}

/// Whether a row has something in a column that belongs to no group. A second level has nothing to say there, but a record has.
fn fills_single_column(upper: &[String], lower: &[String]) -> bool {
    let continues =
        |at: usize| at < lower.len() && (cell(upper, at).is_empty() || upper[at] == upper[at - 1]);
    let is_single = |at: usize| !upper[at].is_empty() && (at == 0 || !continues(at)) && !continues(at + 1);
    (0..upper.len()).any(|at| is_single(at) && !cell(lower, at).is_empty())
}

/// Whether the row above a header is its upper level, and not a title or a remark such as `Exported: today`.
fn has_groups(upper: &[String], lower: &[String]) -> bool {
    let is_key_and_value = filled(upper) == 2 && filled(&upper[..2]) == 2;
    let is_remark = filled(upper) < 2
        || is_key_and_value
        || upper.iter().any(|cell| cell.ends_with(':') || cell.starts_with('#'));
    !is_remark && spans_members(upper, lower)
}

/// The names and the labels of the columns. A member is named after its group too only if another group has such a member.
fn names_of(upper: &[String], lower: &[String]) -> (Vec<String>, Vec<String>) {
    let mut sorted: Vec<&str> = lower.iter().map(String::as_str).collect();
    sorted.sort_unstable();
    let is_repeated =
        |name: &str| sorted.get(sorted.partition_point(|other| *other < name) + 1) == Some(&name);

    let mut group = String::new();
    let mut columns = Vec::new();
    for at in 0..upper.len().max(lower.len()) {
        let (above, member) = (cell(upper, at), cell(lower, at));
        if !above.is_empty() {
            group = crate::records::preview::excerpt(above, 200);
        }
        columns.push(if member.is_empty() {
            (above.to_owned(), String::new())
        } else if is_repeated(member) && !group.is_empty() {
            (format!("{group} - {member}"), member.to_owned())
        } else {
            (member.to_owned(), above.to_owned())
        });
    }
    columns.into_iter().unzip()
}

/// How many of the two rows below a header only describe its columns.
pub fn rows_of_types(below: &[Vec<String>]) -> usize {
    let is_type = |cell: &String| {
        let name =
            cell.split('(').next().unwrap_or_default().trim_end_matches(|it: char| it.is_ascii_digit());
        TYPES.split_whitespace().any(|known| known.eq_ignore_ascii_case(name))
    };
    let are_types = |row: &Vec<String>| row.len() > 1 && row.iter().all(is_type);

    // Orange also abbreviates its types, and lists the values of a category.
    let is_short_type = |cell: &String| matches!(cell.as_str(), "d" | "c" | "s" | "t");
    let are_orange_types = |row: &Vec<String>| {
        let is_named = |cell: &String| is_type(cell) || is_short_type(cell);
        row.len() > 1
            && row.iter().any(is_named)
            && row.iter().all(|cell| is_named(cell) || cell.contains(' '))
    };
    let are_roles = |row: &Vec<String>| {
        let is_role = |word: &str| word.contains('=') || ROLES.split(' ').any(|role| role == word);
        row.iter().flat_map(|cell| cell.split_whitespace()).all(is_role)
    };

    match below {
        [types, roles] if are_orange_types(types) && are_roles(roles) && !are_orange_types(roles) => 2,
        [types, record] if are_types(types) && !are_types(record) => 1,
        _ => 0,
    }
}
