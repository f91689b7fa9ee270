//! Finds the notices that publishers and databases add to the end of an abstract.

/// EBSCO and PsycInfo. No abstract has these words otherwise.
const OF_DATABASES: [&str; 6] = [
    "[ABSTRACT FROM ",
    "[Copyright &y& Elsevier]",
    "[PUBLICATION ABSTRACT]",
    "(PsycInfo Database Record",
    "(PsycINFO Database Record",
    "(PsycNET Database Record",
];
/// An abstract may speak of these, so they count only at the start of a last sentence, and before a year.
const OF_PUBLISHERS: [&str; 6] = ["©", "(c) ", "(C) ", "Copyright ", "COPYRIGHT ", "Crown Copyright "];
/// A licence with its conditions. What is longer is more of the abstract.
const NOTICE_BYTES_MAX: usize = 700;

/// Returns the abstract and its notice, either of which may be empty.
pub fn split(text: &str) -> (&str, &str) {
    let of_databases = OF_DATABASES.iter().filter_map(|start| text.find(start));
    let of_ebsco = text.match_indices("Copyright of ").map(|(at, _)| at).find(|at| {
        text[*at..].split(". (").next().is_some_and(|notice| {
            notice.contains(" is the property of ") && notice.contains("may not be copied")
        })
    });

    let tail = text.floor_char_boundary(text.len().saturating_sub(NOTICE_BYTES_MAX));
    let signs =
        OF_PUBLISHERS.iter().flat_map(|sign| text[tail..].match_indices(sign)).map(|(at, _)| tail + at);
    let of_publishers = signs.filter(|at| begins_notice(&text[..*at], &text[*at..]));

    match of_databases.chain(of_ebsco).chain(of_publishers).min() {
        Some(start) => (text[..start].trim_end_matches([' ', ';']), &text[start..]),
        None => (text, ""),
    }
}

/// `© 2019 Harbour Press` or `© Harbour Press 2019`, but not `(c) a third point` or `Copyright law changed in 1998`.
fn begins_notice(before: &str, rest: &str) -> bool {
    let begins_sentence =
        before.is_empty() || before.trim_end().ends_with(['.', ';', '?', '!', ')', ']', '"', '”']);
    let is_year = |word: &str| {
        let word = word.trim_matches(|sign: char| !sign.is_alphanumeric());
        word.len() == 4 && word.parse::<u16>().is_ok()
    };
    let second = rest.split_whitespace().nth(1).unwrap_or_default();
    let has_sign = rest.starts_with('©') || second.starts_with('©') || second.eq_ignore_ascii_case("(c)");
    begins_sentence && (has_sign || is_year(second) || rest.starts_with("Crown"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notice_is_split_off_but_a_sentence_about_copyright_stays() {
        for notice in [
            "[ABSTRACT FROM AUTHOR]; Copyright of Tides is the property of Holt and its content may not be copied.",
            "Copyright of Tides is the property of Holt and its content may not be copied. (Copyright applies to all Abstracts.)",
            "(PsycInfo Database Record (c) 2020 APA, all rights reserved)",
            "© 2019 Holt Ltd. All rights reserved.",
            "Copyright © Holt Ltd.",
            "(C) 2019 Holt.",
        ] {
            assert_eq!(split(&format!("Ferries run. {notice}")), ("Ferries run.", notice));
        }
        for text in [
            "Ferries run. Copyright law changed in 1998.",
            "(a) Fog; (b) tides; (c) ferries.",
            "We used Tides© for it.",
        ] {
            assert_eq!(split(text), (text, ""));
        }
    }
}
