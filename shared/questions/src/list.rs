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

/// Splits at commas and their like, and drops repeated entries.
pub fn entries<'a>(lists: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut seen = BTreeSet::new();
    let words = lists.flat_map(|list| list.split([',', ';', '\t', '\n', '\r', '\x0B', '，', '、', '،']));
    let words = words.map(|word| word.trim_matches(|it: char| it.is_whitespace() || it == '"'));
    words.filter(|word| !word.is_empty() && seen.insert(*word)).collect()
}
