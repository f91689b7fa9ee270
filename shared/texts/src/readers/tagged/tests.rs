//! The same two articles as each database exports them. `|` stands for a record boundary.

use crate::records::tests::{check, extract, fields, preview, refusal};
use crate::{Options, Refusal, Remark, is_plain};
use std::io::Read as _;

const EXPORTS: [(&str, &str); 6] = [
    (
        "AB",
        "1.\nTY  - JOUR\nT1  - Ferries\nA1  - Holt, M.\nA1  - Ng, A.\nY1  - 2019//\nN2  - Café at 5%\nand $3\nER  - \n\nLink: no\n\
        TY  -  JOUR\nTI  -  Piers\nPY  -  2020\nAB  -  Rot\nER  -\n",
    ),
    (
        "AB",
        "\nPMID- 1\nDP  - 2019 Mar\nTI  - Ferries\nAB  - Café at 5%\n      and $3\nFAU - Holt, M.\nFAU - Ng, A.\n\nPMID- 2\nDP  - 2020\nTI  - Piers\nAB  - Rot\n",
    ),
    (
        "AB",
        "FN Web of Science\nVR 1.0\nPT J\nAU Holt, M.\n   Ng, A.\nTI Ferries\nAB Café at 5%\n   and $3\nPY 2019\nER\n\nPT J\nTI Piers\nAB Rot\nPY 2020\nER\n\nEF",
    ),
    (
        "%X",
        "%0 Journal Article\n%T Ferries\n%A Holt, M.\n%A Ng, A.\n%D 2019\n%X Café at 5%\nand $3\n\n%0 Book\n%T Piers\n%D 2020\n%X Rot\n",
    ),
    (
        "abstract",
        "% no\n@String(s = {rries})\n@ARTICLE{a b,\n Title = \"{F}e\" # s,\n author={Holt, M.; Ng, A.}, year = 2019,\n\
        abstract = {{Caf\\'{e}} at 5%\n and $3},\n}\n@comment{no = {no}}\n@book{b, title={Piers}, date={2020-01}, abstract={R{ot},\n}\n",
    ),
    (
        "abstract",
        "@misc{a, title={Ferries}, author={Holt, M.; Ng, A.}, year={2019}, abstract={Café at 5\\% and \\$3}} @misc{b, title={Piers}, year=2020, abstract=\"Rot\"}",
    ),
];
const ABSTRACTS: &str = "Café at 5% and $3|Rot";

#[test]
fn each_export_is_a_table_under_any_name() {
    for (tag, export) in EXPORTS {
        let wide: Vec<u8> = format!("\u{FEFF}{export}")
            .replace('\n', "\r\n")
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        for file in [export.as_bytes(), &wide] {
            assert!(!is_plain("a.txt", file));
            assert!(
                matches!(&check("a.txt", file, "", ABSTRACTS)[..], [Remark::OneColumn { name, .. }] if name == tag)
            );
            check("a.txt", file, tag, ABSTRACTS);
            check("a.txt", file, "abstract", ABSTRACTS);
            check("a.txt", file, "title", "Ferries|Piers");

            let rows = fields("a.txt", file, tag);
            assert!(rows[0].starts_with("title=Ferries year=2019 author=Holt, M.; Ng, A."), "{rows:?}");
            assert!(rows[1].starts_with("title=Piers year=2020"), "{rows:?}");
            assert!(refusal("a.txt", file, "XY").contains("title, year, author"));
            assert_eq!(preview("a.txt", file).tables[0].records, 2);
        }
    }
}

#[test]
fn records_without_an_abstract_are_reported_and_without_any_the_titles_count() {
    let export = "TY  - JOUR\nTI  - Ferries\nER  - \n";
    check("a.ris", export, "", "Ferries");
    let mixed = format!("{export}TY  - JOUR\nAB  - Rot\nER  - \n");
    for by_row in [false, true] {
        assert_eq!(
            extract("a.ris", &mixed, "AB", by_row, None).unwrap().notes,
            [Remark::RowsWithoutText { empty: 1 }]
        );
    }
}

#[test]
fn a_text_that_mentions_tags_is_no_export() {
    let manual = format!("{}\nTY  - JOUR\nTI  - Ferries\n", "This is how a record looks. ".repeat(20));
    for text in [
        "PT Barnum\nran a circus.\n",
        "@mira (thanks) x = 1\n",
        "PT session notes\nAM walked ten metres.\n",
        &format!("Cite us:\n@book{{a,\n title = {{b}}}}\n{}", "The corpus has letters.\n".repeat(20)),
        "@route(\"/\")\nx = 1\n",
        &manual,
    ] {
        assert!(extract("a.txt", text, "", false, None).unwrap().all() == text, "{text}");
    }
}

#[test]
fn a_line_or_a_brace_in_an_abstract_does_not_end_it() {
    check(
        "a.ris",
        "TY  - JOUR\nAB  - We studied\nIL - 6 in mice.\nER  - \n",
        "",
        "We studied IL - 6 in mice.",
    );
    check(
        "a.bib",
        "@book{a,\nabstract={It was {high}}, we think,\n and {so} on}\nyear=2019}\n",
        "",
        "It was high, we think, and so on",
    );
}

#[test]
fn an_endless_record_is_refused() {
    for (start, byte) in [("TY  - JOUR\nAB  - ", b'a'), ("@book{a,\ntitle = {", b'{')] {
        let file = start.as_bytes().chain(std::io::repeat(byte));
        let read = crate::read("a.txt", file, Options::default(), &mut crate::testing::Collected::default());
        assert!(matches!(read, Err(Refusal::TooLarge { .. })), "{read:?}");
    }
}

#[test]
fn jats_is_xml_under_any_name() {
    let article =
        "<article><front><title>Ferries</title></front><body><p>H<sub>2</sub>O</p></body></article>";
    for name in ["a.nxml", "a.txt", "a"] {
        for file in
            [article.to_owned(), format!("<!DOCTYPE article PUBLIC \"-//NLM//DTD\" \"a.dtd\">\n{article}")]
        {
            assert!(!extract(name, file, "", false, None).unwrap().all().contains("front"), "{name}");
        }
    }
}

#[test]
fn records_are_found_whichever_tag_comes_first() {
    for export in [
        "DB  - Local\nAB  - Fog\nTY  - JOUR\nPY  - 2021\nER  - \n\nDB  - Local\nAB  - Tides\nTY  - JOUR\nPY  - 2022\nER  - \n",
        "TY  - JOUR\nDESCRIPTORS  - *Sea\nY1  - 2021\nN2  - Fog\nER  - \nTY  - JOUR\nPMID  - 1\nY1  - 2022\nN2  - Tides\nER  - \n",
        "OWN - ERIC\nDP  - 2021\nAB  - Fog\nISSN - 1\n\nOWN - ERIC\nDP  - 2022\nAB  - Tides\n",
        "%T One\n%0 Book\n%D 2021\n%X Fog\n\n%T Two\n%D 2022\n%X Tides\n",
    ] {
        check("a.txt", export, "", "Fog|Tides");
        check("a.txt", export, "year", "2021|2022");
    }
}

#[test]
fn a_publishers_notice_has_its_own_column() {
    let export = "TY  - JOUR\nAB  - Fog. © 2021 Holt\nER  - \n";
    check("a.ris", export, "", "Fog.");
    let texts = crate::records::tests::extract("a.ris", export, "", false, None).unwrap();
    assert_eq!(texts.remarks, [crate::Remark::Notices { count: 1 }]);
    check("a.ris", export, "copyright", "© 2021 Holt");
}
