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
/// An abstract may speak of these, so they count only at the start of a sentence, and with a year or the sign.
const OF_PUBLISHERS: [&str; 6] = ["©", "(c) ", "(C) ", "Copyright ", "COPYRIGHT ", "Crown Copyright "];
/// A licence with its conditions. What is longer is more of the abstract.
const NOTICE_BYTES_MAX: usize = 700;
/// Scopus puts a notice before some abstracts, at times without a space. It ends with the first of these.
const ENDS: [&str; 8] = ["Ltd.", "Ltd", "B.V.", "Inc.", "GmbH.", "Author(s).", "IEEE.", ". "];
const LEADING_BYTES_MAX: usize = 120;
/// What may stand before a notice. A further `AB` follows a semicolon.
const SEPARATORS: [char; 3] = [' ', '\u{a0}', ';'];
/// An item of a list may begin with another number.
const YEARS: std::ops::Range<u16> = 1950..2100;

/// Returns the abstract and its notices, either of which may be empty.
pub fn split(text: &str) -> (&str, String) {
    let (leading, text) = text.split_at(leading_bytes(text));
    let of_databases = OF_DATABASES.iter().filter_map(|start| text.find(start));
    let of_ebsco =
        text.find("and its content may not be copied").and_then(|end| text[..end].rfind("Copyright of "));

    let tail = text.floor_char_boundary(text.len().saturating_sub(NOTICE_BYTES_MAX));
    let signs =
        OF_PUBLISHERS.iter().flat_map(|sign| text[tail..].match_indices(sign)).map(|(at, _)| tail + at);
    let of_publishers = signs.filter(|at| ends_sentence(&text[..*at]) && begins_notice(&text[*at..]));

    let (text, trailing) =
        text.split_at(of_databases.chain(of_ebsco).chain(of_publishers).min().unwrap_or(text.len()));
    let text = if trailing.is_empty() { text } else { text.trim_end_matches(SEPARATORS) };
    (text.trim_start(), [leading, trailing].join(" ").trim().to_owned())
}

fn leading_bytes(text: &str) -> usize {
    if !OF_PUBLISHERS.iter().any(|sign| text.starts_with(sign)) || !begins_notice(text) {
        return 0;
    }
    let head = &text[..text.floor_char_boundary(LEADING_BYTES_MAX)];
    let ends = ENDS.iter().filter_map(|end| Some((head.find(end)?, end.trim_end().len())));
    let Some((at, length)) = ends.min_by_key(|(at, _)| *at) else { return 0 };

    let rest = &text[at + length..];
    text.len() - rest.trim_start().strip_prefix("All rights reserved.").unwrap_or(rest).len()
}

/// The sign after `Tides (TM)` belongs to the name.
fn ends_sentence(text: &str) -> bool {
    text.trim_end_matches(SEPARATORS).ends_with(['.', '?', '!', ']', '"', '”']) || text.ends_with(") ")
}

/// `© Harbour Press` or `(C) 2019 Harbour Press`, but not `(c) a third point` or `Copyright law changed in 1998`.
fn begins_notice(text: &str) -> bool {
    let second = text.trim_start_matches("Crown ").split_whitespace().nth(1).unwrap_or_default();
    let year = second.trim_matches(|sign: char| !sign.is_alphanumeric()).parse();
    text.starts_with('©')
        || second.starts_with('©')
        || second.eq_ignore_ascii_case("(c)")
        || year.is_ok_and(|year| YEARS.contains(&year))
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
            for space in [' ', '\u{a0}'] {
                let text = format!("Ferries run.{space}{notice}");
                assert_eq!(split(&text), ("Ferries run.", notice.to_owned()));
            }
        }
        for text in [
            "Ferries run. Copyright law changed in 1998.",
            "(a) Fog; (b) tides; (c) ferries.",
            "We used Tides (TM)© for it.",
            "(a) Fog; (b) tides; (c) 1200 pupils.",
            "Who? Crown Copyright is old.",
        ] {
            assert_eq!(split(text), (text, String::new()));
        }
    }

    #[test]
    fn a_notice_before_the_abstract_takes_none_of_it() {
        for notice in ["© 2019 Holt Ltd", "© 2019 Holt B.V. All rights reserved. ", "© 2019, Harbour Press. "]
        {
            assert_eq!(
                split(&format!("{notice}Ferries run. They are late.")),
                ("Ferries run. They are late.", notice.trim().to_owned())
            );
        }
    }
}
