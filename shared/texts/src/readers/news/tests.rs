//! The same two articles as each vendor exports them. `|` stands for a record boundary.

use crate::Remark;
use crate::records::tests::{check, fields};

const EXPORTS: [&str; 4] = [
    "Date and Time: 5 July 2019\n1. Ferries\nFerries\nThe Post\nJuly 2, 2019\nCopyright 2019 Post\nLength:\u{A0}3 words\nByline: Mira Holt\n\
    Body\nThey run.\nAt 9.\nGraphic\nA boat\nClassification\nLanguage: ENGLISH\nLoad-Date: July 3, 2019\nEnd of Document\n\
    Piers\nThe Post\nMay 1, 2020\nLength: 2 words\nBody\nThey rot.\nEnd of Document\n",
    "Download Request: 1-2\n  1 of 2 DOCUMENTS\nThe Post\nJuly 2, 2019\nFerries\nBYLINE: Mira Holt\nLENGTH: 3 words\nThey run.\nAt 9.\n\
    LOAD-DATE: July 3, 2019\nLANGUAGE: ENGLISH\nCopyright 2019 Post\nAll Rights Reserved\n\
    2 of 2 DOCUMENTS\nThe Post\nMay 1, 2020\nPiers\nLENGTH: 2 words\nThey rot.\n",
    "Ferries\nBy Mira Holt\n3 words\nJuly 2, 2019\n09:15\nThe Post\nPOST\n4\nEnglish\n(c) 2019 Post\nThey run.\nAt 9.\n\
    Document POST000020190702ef7200001\nNews\nPiers\n2 words\nMay 1, 2020\nThe Post\nPOST\nEnglish\nThey rot.\n\
    Document POST000020200501ef5100002\nSearch Summary\nText\nferries\n",
    "HD\nFerries\nBY\nMira Holt\nWC\n3 words\nPD\nJuly 2, 2019\nSN\nThe Post\nLP\nThey run.\nTD\nAt 9.\nNS\ngcat : News\nAN\n\
    Document POST000020190702ef7200001\nHD\nPiers\nWC\n2 words\nPD\nMay 1, 2020\nSN\nThe Post\nLP\nThey rot.\nAN\n\
    Document POST000020200501ef5100002\n",
];
const BODIES: &str = "They run. At 9.|They rot.";

#[test]
fn each_export_is_a_table_of_articles_as_plain_text_and_as_a_document() {
    for export in EXPORTS {
        let page = export.lines().map(|line| format!("<p>{line}</p>")).collect::<String>();
        for (name, file) in [("a.txt", export), ("a.html", &page)] {
            assert!(matches!(check(name, file, "", BODIES)[..], [Remark::OneColumn { .. }]));
            check(name, file, "text", BODIES);
            check(name, file, "title", "Ferries|Piers");

            let rows = fields(name, file, "text");
            assert!(
                rows[0].starts_with("title=Ferries source=The Post date=July 2, 2019 byline="),
                "{rows:?}"
            );
            assert!(rows[1].starts_with("title=Piers source=The Post date=May 1, 2020"), "{rows:?}");
        }
    }
}

#[test]
fn a_letter_in_an_article_keeps_its_subject_line() {
    let letter = format!("Subject: Ferries\n{}", "Update: They run.\n".repeat(3));
    let export = format!(
        "Letter\nThe Post\nMay 1, 2020\nLength: 20 words\nBody\n{letter}Load-Date: May 2, 2020\nEnd of Document\n"
    );
    check("a.txt", export, "text", letter.replace('\n', " ").trim());
}

#[test]
fn an_essay_that_states_its_length_is_no_export() {
    let portfolio =
        "Document 1 of 2\n2 July 2019\nThey run.\nWord count: 500 words\nDocument 2 of 2\nThey rot.\n";
    assert_eq!(check("a.txt", portfolio, "", portfolio.replace('\n', " ").trim()), []);
    assert_eq!(
        check(
            "a.txt",
            "Ferries\n500 words\n2 July 2019\nThey run.\n",
            "",
            "Ferries 500 words 2 July 2019 They run."
        ),
        []
    );
}

#[test]
fn the_edition_is_no_part_of_the_date() {
    let export = "Ferries\nThe Post\nJuly 9, 2004 Friday, Final Edition\nLength: 2 words\nBody\nThey run.\nEnd of Document\n";
    let row = &fields("a.txt", export, "text")[0];
    assert!(row.contains("date=July 9, 2004 Friday ") && row.contains("edition=Final Edition"), "{row}");
}

#[test]
fn a_body_is_found_before_the_fields_after_a_mark_and_without_a_length() {
    let export = "1 of 4 DOCUMENTS\nThe Post\nMay 1, 2020\nFerries\nThey run.\nAt 9.\nSECTION: News\nLENGTH: 4 words\nLANGUAGE: ENGLISH\n\
        2 of 4 DOCUMENTS\nDe Post\n2 mei 2020\nLENGTE: 2 words\nKOP: Piers\nTEKST:\nThey rot.\nTAAL: Dutch\n\
        3 of 4 DOCUMENTS\nThe Post\nMay 3, 2020\nFog\nSECTION: News\nIt stays.\nLANGUAGE: ENGLISH\n\
        4 of 4 DOCUMENTS\nThe Post\nMay 4, 2020\nA picture\nSECTION: News\nLANGUAGE: ENGLISH\n";
    let notes = check("a.txt", export, "", "They run. At 9.|They rot.|It stays.");
    assert!(notes.contains(&Remark::RowsWithoutText { empty: 1 }), "{notes:?}");
    check("a.txt", export, "title", "Ferries|Piers|Fog|A picture");
}
