//! Lists of words as people type them and spreadsheets save them, whether the words are to be counted or hidden.

use std::collections::BTreeSet;

/// The lines of a file, without comments and without Excel's declaration of the separator. `#ferry` alone is a hashtag.
pub fn lines(list: &str) -> impl Iterator<Item = &str> {
    let is_comment = |line: &str| {
        line.starts_with('#') && line.trim_end().contains(' ') && !line.contains(" #")
            || line.starts_with("# ")
    };
    let lines = list.split(['\r', '\n']).map(|line| line.trim_start_matches(['\u{FEFF}', ' ', '\t']));
    lines
        .filter(move |line| !is_comment(line) && !line.starts_with("sep="))
        .filter_map(|line| line.split(" # ").next()?.split("\t# ").next())
}

/// Whether `|` begins a comment, as in the stop lists of the Snowball project. They have lines with nothing else.
pub fn is_snowball_list(list: &str) -> bool {
    list.contains(['\n', '\r'])
        && lines(list).any(|line| line.starts_with("| ") && line.contains(char::is_alphabetic))
}

/// Splits at commas and their like, and drops repeated entries.
pub fn entries<'a>(lists: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    patterns(lists, false)
}

/// The same for searches. In a regular expression, the comma of `{2,3}` does not separate.
pub fn patterns<'a>(lists: impl Iterator<Item = &'a str>, is_regex: bool) -> Vec<&'a str> {
    let mut seen = BTreeSet::new();
    let words = lists.flat_map(|list| split(list, is_regex));
    let words = words.map(|word| word.trim_matches(|it: char| it.is_whitespace() || it == '"'));
    words.filter(|word| !word.is_empty() && seen.insert(*word)).collect()
}

fn split(list: &str, is_regex: bool) -> impl Iterator<Item = &str> {
    let mut end = 0;
    list.split(move |letter: char| {
        end += letter.len_utf8();
        let is_digit = |letter: char| letter.is_ascii_digit();
        match letter {
            ',' if is_regex => {
                !(list[..end - 1].trim_end_matches(is_digit).ends_with('{')
                    && list[end..].trim_start_matches(is_digit).starts_with('}'))
            }
            _ => [',', ';', '\t', '\n', '\r', '\x0B', '，', '、', '،'].contains(&letter),
        }
    })
}

/// The name and the pattern of a row such as `war = battle|army`.
pub fn named(row: &str) -> Option<(&str, &str)> {
    let (name, pattern) = row.split_once('=')?;
    let is_name = !name.trim().is_empty() && !name.contains(['\\', '[', '?']);
    (is_name && !pattern.trim().is_empty()).then(|| (name.trim(), pattern.trim()))
}

/// The sheet to read if a list is a workbook. Further sheets say how it was made.
pub fn sheet_of_list(file: &str) -> Option<&'static str> {
    let extension = file.rsplit_once('.')?.1;
    ["xlsx", "xls", "ods"].iter().any(|known| known.eq_ignore_ascii_case(extension)).then_some("1")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_comma_in_braces_separates_unless_it_is_in_a_regular_expression() {
        assert_eq!(super::patterns(["o{2,3},b"].into_iter(), false), ["o{2", "3}", "b"]);
        assert_eq!(super::patterns(["o{2,3},b"].into_iter(), true), ["o{2,3}", "b"]);
    }
}
