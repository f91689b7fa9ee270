use super::*;
use crate::frequencies::Frequencies;
use crate::testing::{answer, ask, seeded};
use crate::{Analysis, ErrorKind};
use base::limits;
use proptest::prelude::*;

/// `@` stands for a chapter's text.
fn titles(text: &str, headings: Option<&str>) -> Result<String, Error> {
    let text = text
        .replace('@', &format!("\n\n{}\n", "The ship left the harbour, and the sea was calm.\n".repeat(25)));
    let list =
        ask(Outline { parts: None, headings: headings.map(Into::into) }, Analysis::default(), &[&text])?;
    Ok(list.answer.parts.into_iter().map(|part| part.title).collect::<Vec<_>>().join("|"))
}

#[test]
fn headings_are_found_in_the_styles_that_books_have() {
    for (text, expected) in [
        (
            "Letter 1\nChapter 1\nChapter 2\nChapter 3@Letter 1@Chapter 1@Chapter 2@Chapter 3@",
            "Front matter|Letter 1|Chapter 1|Chapter 2|Chapter 3",
        ),
        (
            "CHAPTER I. Fog.@Chapter 3 shows that it lifts.@CHAPTER II. Sun.@Epilogue@",
            "CHAPTER I. Fog|CHAPTER II. Sun|Epilogue",
        ),
        ("Erstes Kapitel@Zweites Kapitel@3. Kapitel@", "Erstes Kapitel|Zweites Kapitel|3. Kapitel"),
        ("I.@II.@M. Homais@I.@", "I|II|I (2)"),
        ("I@II@I@II@III@I@II@III@", "I|II|I (2)|II (2)|III (2)|I (3)|II (3)|III (3)"),
        ("第一章 雾@第二章 海@", "第一章 雾|第二章 海"),
        (
            "CHAP. I.\nCHAP. II.\nCHAP. III.@CHAP. I.@CHAP. II.@CHAP. III.@",
            "Front matter|CHAP. I|CHAP. II|CHAP. III",
        ),
        ("- I -@- II -@I went home.@- III -@", "- I -|- II -|- III -"),
        ("1. Fog.@2. Who goes there?@3. Home, at last.@", "1. Fog|2. Who goes there?|3. Home, at last"),
        ("Chapitre premier@II\n\nL'ATTENTE@III\n\nL'ADIEU@IV@", "Chapitre premier|II|III|IV"),
        ("I@II@III@II@V@VI@VII@VIII@", "I|II|III|II (2)|V|VI|VII|VIII"),
        ("Tale I@Tale II@Tale III@IV. A@V. B@VI. C@", "Tale I|Tale II|Tale III|IV. A|V. B|VI. C"),
        ("The fog@A calm day@Home again@", "The fog|A calm day|Home again"),
    ] {
        assert_eq!(titles(text, None).unwrap(), expected);
        assert_eq!(titles(&text.replace('\n', "\r\n").replace('@', "\r@"), None).unwrap(), expected);
    }
    assert!(titles("A title@@", None).unwrap().ends_with("Part 9|Part 10"));
}

#[test]
fn marked_headings_are_taken_at_the_level_of_chapters() {
    for (page, expected) in [
        ("<h1>Tales</h1><h2>Fog</h2>@<h3>1</h3>@<h2>Sun</h2>@", "Fog|Sun"),
        ("<h2>I</h2><h2>Fog</h2>@<h2>II</h2><h2>Sun</h2>@", "I. Fog|II. Sun"),
        (
            "<h1>Part 1</h1><h2>I</h2>@<h2>II</h2>@<h1>Part 2</h1><h2>I</h2>@<h2>II</h2>@",
            "Part 1, I|Part 1, II|Part 2, I|Part 2, II",
        ),
        (
            "<h2>Imprint</h2>@<div role=doc-chapter><h2>A</h2>@<h3>a</h3>@</div><div role=doc-chapter><h2>B</h2>@</div>",
            "Front matter|A|B",
        ),
    ] {
        let mut text = Vec::new();
        texts::read_events("book.html", page.as_bytes(), texts::Options::default(), &mut |event| {
            if let texts::ReadEvent::Text(piece) = event {
                text.extend_from_slice(&piece);
            }
            true
        });
        assert_eq!(titles(str::from_utf8(&text).unwrap(), None).unwrap(), expected);
    }
}

#[test]
fn equal_parts_and_missing_numbers_are_reported() {
    let body = "The sea was calm.\n".repeat(80);
    let book = format!("Chapter 1\n\n{body}\nChapter 3\n\n{body}");
    let warnings = answer(Outline::default(), Analysis::default(), Default::default(), &[&body, &book])
        .unwrap()
        .warnings;
    assert!(warnings[0].starts_with("no chapters were found in 0, so 10 equal parts"), "{warnings:?}");
    assert!(warnings[1].ends_with("in 1: “Chapter 3” follows “Chapter 1”"), "{warnings:?}");
}

#[test]
fn a_pattern_must_match_some_lines_but_not_too_many() {
    assert_eq!(titles("No. 1\nFog.\nNo. 2\nSun.", Some(r"^No\. \d")).unwrap(), "No. 1|No. 2");
    assert_eq!(titles("@", Some("^No")).unwrap_err().kind, ErrorKind::NotFound);
    assert!(
        titles(&"a\n".repeat(limits::TEXT_PARTS_MAX + 1), Some("a"))
            .unwrap_err()
            .message
            .contains("more than")
    );
}

proptest! {
    #![proptest_config(seeded(128))]

    #[test]
    fn parts_add_up_to_their_text(
        text in "(sea|Sea|é|中国|3.14|-\n|’| | |\r\n|\x0B|\n\nChapter [1-9]\n\n(the sea ){30}){0,60}",
        parts in prop::option::of("chapters|[1-9][0-9]?"),
    ) {
        let text = format!("{text}\nsea");
        let sums = |analysis| {
            let question = Frequencies { words: vec!["sea,*".into()], list: None, by: None, counts: true };
            let table = ask(question, analysis, &[&text]).unwrap().answer;
            let hits: Vec<u64> = table.rows.iter().map(|row| row.hits.iter().sum()).collect();
            let bytes = |id: &str| locate(id).map_or(text.len() as u64, |(_, bytes)| bytes.end - bytes.start);
            (hits, table.columns.iter().fold((0, 0), |sum, it| (sum.0 + it.total, sum.1 + bytes(&it.documents[0]))))
        };
        let headings = parts.is_none().then(|| "^sea".into());
        prop_assert_eq!(sums(Analysis { parts, headings, ..Analysis::default() }), sums(Analysis::default()));
    }
}
