//! Tests of the whole reader, on small documents that they build.

use super::*;
use crate::testing::text_of;

const HELVETICA: &str = "/Subtype/Type1/BaseFont/Helvetica";

fn stream(entries: &str, content: &str) -> String {
    format!("<<{entries}/Length {}>>\nstream\n{content}\nendstream", content.len())
}

/// Reads a document with one font, `/F`. Each page has these annotations, and `extra` is object 4, which may be the outline.
fn extract(
    font: &str,
    annotations: &str,
    extra: &str,
    pages: &[String],
) -> Result<(String, Vec<Remark>), Refusal> {
    let text = read(document(font, annotations, extra, pages), &Budget::default())?;
    Ok((text_of(|out| text.write(out).map(drop))?, text.notes))
}

/// The text and the remarks of pages in Helvetica.
fn with_remarks(pages: &[String]) -> (String, Vec<Remark>) {
    let text = read(document(HELVETICA, "", "null", pages), &Budget::default()).unwrap();
    (text_of(|out| text.write(out).map(drop)).unwrap(), text.remarks)
}

fn document(font: &str, annotations: &str, extra: &str, pages: &[String]) -> Vec<u8> {
    let kids: Vec<String> = (0..pages.len()).map(|page| format!("{} 0 R", 5 + 2 * page)).collect();
    let mut objects = vec![
        "<</Type/Catalog/Pages 2 0 R/AcroForm<</NeedAppearances true>>/Outlines 4 0 R>>".to_owned(),
        format!("<</Type/Pages/Kids[{}]/Count {}>>", kids.join(" "), pages.len()),
        format!("<</Type/Font{font}>>"),
        extra.to_owned(),
    ];
    for content in pages {
        objects.push(format!(
            "<</Type/Page/Parent 2 0 R/MediaBox[0 0 600 800]/Resources<</Font<</F 3 0 R>>>>\
            /Annots[{annotations}]/Contents {} 0 R>>",
            objects.len() + 2
        ));
        objects.push(stream("", content));
    }
    let objects: Vec<String> =
        objects.iter().zip(1..).map(|(object, id)| format!("{id} 0 obj\n{object}\nendobj\n")).collect();
    format!("%PDF-1.4\n{}trailer\n<</Root 1 0 R>>\n", objects.concat()).into_bytes()
}

fn text_of_pages(pages: &[String]) -> String {
    extract(HELVETICA, "", "null", pages).unwrap().0
}

fn text(drawn: &str) -> String {
    text_of_pages(&[drawn.to_owned()])
}

/// Reads one line in a font. `shown` is the operand of `TJ`.
fn in_font(font: &str, extra: &str, shown: &str) -> (String, Vec<Remark>) {
    extract(font, "", extra, &[format!("BT /F 12 Tf 50 400 Td [{shown}] TJ ET")]).unwrap()
}

/// Draws lines downward from `height`.
fn block(size: u32, height: u32, lines: &str) -> String {
    format!("BT /F {size} Tf 14 TL 50 {height} Td ({}) Tj ET ", lines.replace('\n', ") Tj T* ("))
}

#[test]
fn a_document_that_cannot_be_read_for_its_password_says_so() {
    let file = b"%PDF-1.4\ntrailer\n<</Encrypt 9 0 R>>\n".to_vec();
    let refused = text_of(|out| read(file, &Budget::default())?.write(out).map(drop));
    assert!(matches!(refused, Err(Refusal::Locked)), "{refused:?}");
}

#[test]
fn the_lines_that_an_outline_points_to_are_headings() {
    let section = "<</Title(Rain)/A<</S/GoTo/D[7 0 R/Fit]>>>>";
    let outline = format!("<</First<</Title(1 The Fog)/Dest[5 0 R/Fit]/First{section}>>>>");
    let pages = [block(12, 400, "The Fog\nIt came."), block(12, 400, "It left.\nRain\nIt fell.")];
    let (text, _) = extract(HELVETICA, "", &outline, &pages).unwrap();

    let level = |line: &str| base::headings::Heading::read(line.as_bytes()).map(|heading| heading.level);
    let headings: Vec<_> = text.lines().filter_map(|line| Some((level(line)?, line.trim()))).collect();
    assert_eq!(headings, [(1, "The Fog"), (2, "Rain")]);
}

#[test]
fn letters_are_read_without_their_font() {
    assert_eq!(text("BT /F 12 Tf 50 400 Td (minimal words) Tj ET"), "minimal words\n");
}

#[test]
fn gaps_are_spaces_unless_all_letters_have_them() {
    assert_eq!(text("BT /F 12 Tf 50 400 Td [(two)-160(words)] TJ ET"), "two words\n");
    assert_eq!(text("BT /F 12 Tf 3 Tc 50 400 Td (set apart) Tj ET"), "set apart\n");
}

#[test]
fn text_outside_the_page_is_skipped() {
    assert_eq!(text("BT /F 12 Tf 50 400 Td (seen) Tj 700 0 Td (cut off) Tj ET"), "seen\n");
}

#[test]
fn outlines_are_letters_too_and_are_read_once() {
    for mode in [0, 1, 2, 3] {
        assert_eq!(text(&format!("BT /F 12 Tf {mode} Tr 50 400 Td (once) Tj (more) Tj ET")), "oncemore\n");
    }
}

#[test]
fn spaces_without_width_are_kerning() {
    assert_eq!(text("BT /F 10 Tf 50 400 Td (we h) Tj -2.7 Tw (av e) Tj ET"), "we have\n");
}

#[test]
fn overprinted_lines_are_read_once() {
    assert_eq!(text(&block(12, 400, "again\nagain").repeat(2)), "again\nagain\n");
}

#[test]
fn small_capitals_and_old_style_digits_are_ordinary_characters() {
    let font = format!("{HELVETICA}/Encoding<</Differences[1/Asmall/Eacutesmall/oneoldstyle]>>");
    assert_eq!(in_font(&font, "null", "<010203>").0, "aé1\n");
}

#[test]
fn tight_lines_keep_their_spaces() {
    let shown = "(seventeen)-100(crowded)-100(sentences)";
    assert_eq!(in_font(HELVETICA, "null", shown).0, "seventeen crowded sentences\n");
}

#[test]
fn marked_content_is_replaced_or_skipped() {
    let drawn = "BT /F 12 Tf 50 400 Td /Artifact <</Type/Pagination>> BDC /Span BMC (a) Tj EMC (b) Tj EMC \
        /Span <</ActualText(o)>> BDC (xy) Tj EMC /Artifact BMC (ne) Tj EMC ET";
    assert_eq!(text(drawn), "one\n");
}

#[test]
fn accents_belong_to_the_letter_that_they_overlap() {
    for (shown, read) in [
        (r"(caf)-111(\302)444(e)", "café\n"),
        (r"(va)-400(\301)444(a)", "va à\n"),
        (r"(garc)416(\313)-83(on)", "garçon\n"),
        (r"(na)27(\310)305(\365ve)", "naïve\n"),
        (r"(it\302s)", "it´s\n"),
    ] {
        assert_eq!(in_font(HELVETICA, "null", shown).0, read);
    }
}

#[test]
fn small_digits_off_the_baseline_are_subscripts_and_superscripts() {
    for (before, rise, digits, after, read) in [
        ("H", -2, "2", "O", "H₂O\n"),
        ("km", 4, "2", " wide", "km² wide\n"),
        ("claim", 4, "12", ".", "claim¹².\n"),
        ("", 4, "3", "See", "³ See\n"),
        ("A", 0, "4", "", "A4\n"),
    ] {
        let small = format!("/F 8 Tf {rise} Ts ({digits}) Tj /F 12 Tf 0 Ts");
        assert_eq!(text(&format!("BT /F 12 Tf 50 400 Td ({before}) Tj {small} ({after}) Tj ET")), read);
    }
}

#[test]
fn bitmap_fonts_are_read_in_the_encodings_of_tex() {
    let font = format!(
        "/Subtype/Type3/FontMatrix[.001 0 0 .001 0 0]/FontBBox[0 0 500 700]/CharProcs<</x0 4 0 R>>\
        /Encoding<</Differences[0{}]>>/FirstChar 0/LastChar 255/Widths[{}]",
        "/x0".repeat(256),
        "500 ".repeat(256)
    );
    for (shown, read) in [
        (r"(gro\377e)-400(B\344ren)-400(\034nden)", "große Bären ﬁnden\n"),
        (r"(c\367ur)-400(\260eka)-400(ma\252y)", "cœur řeka mały\n"),
        (r"(\014nal)-400(caf\023)500(e)", "ﬁnal café\n"),
        (r"(peace)-400(\354\350\360)", "peace ���\n"),
        (r"(q\377ra)", "q�ra\n"),
        (r"(\001\002!)", "���\n"),
    ] {
        assert_eq!(in_font(&font, &stream("", "500 0 d0"), shown).0, read);
    }
}

/// A TrueType program whose only character map gives glyph 1 to `code`.
fn font_program(platform: u16, encoding: u16, code: u16) -> String {
    let header = [0, 1, platform, encoding, 0, 12, 4, 32, 0, 4, 4, 1, 0];
    let segments = [code, 0xFFFF, 0, code, 0xFFFF, 1_u16.wrapping_sub(code), 1, 0, 0];
    let tables = [(*b"cmap", [&header[..], &segments].concat()), (*b"maxp", vec![0, 0x5000, 2])];
    let (mut directory, mut data) = (vec!["000100000002000000000000".to_owned()], Vec::new());
    for (tag, words) in tables {
        let (tag, offset) = (u32::from_be_bytes(tag), 44 + 2 * data.len());
        directory.push(format!("{tag:08X}00000000{offset:08X}{:08X}", 2 * words.len()));
        data.extend(words.iter().map(|word| format!("{word:04X}")));
    }
    stream("/Filter/ASCIIHexDecode", &format!("{}{}>", directory.concat(), data.concat()))
}

#[test]
fn truetype_fonts_without_an_encoding_use_a_code_page() {
    let font = "/Subtype/TrueType/BaseFont/ABCDEF+Plain/FontDescriptor<</Flags 4/FontFile2 4 0 R>>";
    assert_eq!(in_font(font, &font_program(3, 0, 0xF0E9), "<E9>").0, "é\n");
    assert_eq!(in_font(font, &font_program(1, 0, 0x8A), "<8A>").0, "ä\n");
}

#[test]
fn composite_fonts_are_read_without_a_map_of_their_own() {
    for (map, collection, shown, read) in [
        ("/ToUnicode/Identity-H", "Identity", "<006E011B>", "ně\n"),
        ("", "Japan1", "<034B>", "あ\n"),
        ("", "Identity", "<00010002>", "ж�\n"),
    ] {
        let font = format!(
            "/Subtype/Type0/BaseFont/Plain/Encoding/Identity-H{map}/DescendantFonts[<</Subtype/CIDFontType2\
            /CIDSystemInfo<</Registry(Adobe)/Ordering({collection})/Supplement 0>>\
            /FontDescriptor<</FontFile2 4 0 R>>>>]"
        );
        assert_eq!(in_font(&font, &font_program(3, 1, 0x436), shown).0, read);
    }
}

#[test]
fn text_in_the_wrong_encoding_gets_a_note() {
    let font = format!("{HELVETICA}/Encoding/WinAnsiEncoding");
    assert_eq!(in_font(&font, "null", "<EFF0E8E2E5F2>").1, [Remark::UnknownLetters { percent: 100 }]);
    assert_eq!(in_font(&font, "null", r"(cr\351\351 \340 \253\311vry\273)").1, []);
}

#[test]
fn split_words_are_joined_unless_both_parts_are_words() {
    for (lines, read) in [
        ("an em-\nbankment, too", "an embankment,\ntoo\n"),
        ("in-\ncompre-\nhensible", "incomprehensible\n"),
        ("in-\nto in to into", "into\nin to into\n"),
        ("CON-\nTENTS", "CONTENTS\n"),
    ] {
        assert_eq!(text(&block(12, 400, lines)), read);
    }
    for lines in
        ["well-\nknown is known well", "Anglo-\nSaxon", "DNA-\nbased", "pre-\nand postwar", "3-\nfold"]
    {
        assert_eq!(text(&block(12, 400, lines)), format!("{lines}\n"));
    }
}

#[test]
fn words_continue_past_footnotes_and_page_numbers() {
    let first = [block(12, 300, "the em-"), block(9, 250, "a note"), block(12, 140, "1")].concat();
    assert_eq!(text_of_pages(&[first, block(12, 700, "bankment fell")]), "the embankment\na note\nfell\n");
}

#[test]
fn running_heads_are_skipped_and_headings_are_kept() {
    let read = |head: &dyn Fn(usize) -> String| {
        let pages: Vec<String> = (8..12).map(|page| head(page) + &block(12, 500, "a\nb")).collect();
        text_of_pages(&pages).replace("a\nb\n", "")
    };
    assert_eq!(read(&|page| block(12, 760, &format!("Report{page:9}"))), "");
    assert_eq!(read(&|page| block(12, 680, &format!("{}{page:9}", "z".repeat(page)))), "");
    assert_eq!(read(&|page| block(12, 140, &format!("- {page} -"))), "");
    assert_eq!(read(&|page| block(20, 680, &format!("Day {page}"))), "Day 8\nDay 9\nDay 10\nDay 11\n");
    assert_eq!(text(&block(12, 60, "7")), "7\n");
}

#[test]
fn table_rows_in_the_margin_are_kept() {
    let page = block(12, 400, "1 kg\n2 kg\n3 kg") + &block(12, 60, "4 kg");
    assert_eq!(text_of_pages(&vec![page; 3]).matches("kg").count(), 12);
}

#[test]
fn visible_form_fields_are_read_once() {
    let fields = r"<</Subtype/Widget/FT/Tx/V(c\234ur)>> <</Subtype/Widget/Parent<</FT/Ch/V<FEFF0436>>>>>
        <</Subtype/Widget/FT/Tx/F 2/V(hidden)>> <</Subtype/Widget/FT/Tx/Ff 8192/V(secret)>>
        <</Subtype/Widget/FT/Tx/V(drawn)/Rect[0 0 600 800]/AP<</N 4 0 R>>>>";
    let appearance = stream("/Subtype/Form/BBox[0 0 600 800]", &block(12, 400, "drawn"));
    let (text, _) = extract(HELVETICA, fields, &appearance, &[String::new()]).unwrap();
    assert_eq!(text, "drawn\n\x0Bcœur\x0B\nж\x0B\n");
}

#[test]
fn form_values_are_limited() {
    let fields =
        "<</Subtype/Widget/FT/Tx/V(a)>>".to_owned() + &"<</Subtype/Widget/FT/Tx/V 4 0 R>>".repeat(16);
    let value = format!("({})", "a".repeat(forms::VALUE_BYTES_MAX / 16));
    let refused = extract(HELVETICA, &fields, &value, &[String::new()]);
    assert!(matches!(refused, Err(Refusal::TooLarge { .. })));
}

#[test]
fn a_stored_value_replaces_a_stale_appearance() {
    let field = "<</Subtype/Widget/FT/Tx/V(new)/Rect[0 0 600 800]/AP<</N 4 0 R>>>>";
    let marked = |text| format!("/Tx BMC {} EMC", block(12, 400, text));
    let appearance = stream("/Subtype/Form/BBox[0 0 600 800]", &marked("old"));
    let (text, _) = extract(HELVETICA, field, &appearance, &[marked("flattened")]).unwrap();
    assert_eq!(text, "flattened\n\x0Bnew\x0B\n");
}

#[test]
fn a_page_continues_after_syntax_errors() {
    let read = |errors: &str| text(&format!("BT /F 12 Tf 50 400 Td (one) Tj {errors} ( two) Tj ET"));
    assert_eq!(read("]\n"), "one two\n");
    assert_eq!(read(&"x) Tj ".repeat(100)), "one two\n", "hayro skips these itself");
    assert_eq!(read(&"x>> Tj ".repeat(repair::ERRORS_MAX)), "one two\n");
    assert_eq!(read(&"x>> Tj ".repeat(repair::ERRORS_MAX + 1)), "one\n");
}

#[test]
fn a_space_inside_a_ligature_is_padding() {
    assert_eq!(in_font(HELVETICA, "null", r"(\256)278( nal wi\256 test)").0, "ﬁnal wiﬁ test\n");
}

#[test]
fn shadows_are_not_read() {
    assert_eq!(text(&(block(30, 400, "Title") + &block(30, 402, "Title"))), "Title\n");
}

#[test]
fn raised_letters_are_separate_unless_they_end_an_abbreviation() {
    for (base, raised, read) in [("Birch", "a", "Birch a\n"), ("M", "me", "Mme\n"), ("xix", "e", "xixe\n")] {
        assert_eq!(text(&format!("BT /F 12 Tf 50 400 Td ({base}) Tj /F 8 Tf 4 Ts ({raised}) Tj ET")), read);
    }
}

#[test]
fn a_few_unknown_letters_get_a_note_if_they_break_words() {
    let note = |word| unknown::note(["bread"; 99].into_iter().chain([word]));
    assert_eq!(note("de�ned"), Some(Remark::UnknownLetters { percent: 1 }));
    assert_eq!([note("�item"), note("x�y")], [None, None]);
}

#[test]
fn symbols_with_the_codes_of_letters_are_not_words() {
    let font =
        "/Subtype/TrueType/BaseFont/Wingdings3/Encoding/WinAnsiEncoding/FontDescriptor<</FontFile2 4 0 R>>";
    assert_eq!(in_font(font, &font_program(3, 1, 0x68), "(h)").0, "•\n");
    let square = format!("{HELVETICA}/FirstChar 108/LastChar 110/Widths[1000 1000 1000]");
    assert_eq!(in_font(&square, "null", "(n)1000(m)1000(l)").0, "□\n");
}

#[test]
fn condensed_or_shifted_words_stay_apart() {
    assert_eq!(
        in_font(HELVETICA, "null", &("(very)-150".repeat(5) + "(tight)-100(words)")).0,
        "very ".repeat(5) + "tight words\n"
    );
    assert_eq!(text("BT /F 10 Tf 50 400 Td (two) Tj 5 Ts (words) Tj ET"), "two\nwords\n");
}

#[test]
fn a_cell_that_recurs_in_the_body_is_not_a_footer() {
    let page = block(12, 400, "closed") + &block(12, 60, "closed");
    assert_eq!(text_of_pages(&vec![page; 3]).matches("closed").count(), 6);
}

/// A page of 24 lines. `line` gets the number of each, and returns its parts with their distances from the left edge.
fn rows(line: impl Fn(u32) -> Vec<(u32, String)>) -> String {
    let draw = |number| {
        let part = move |(left, text)| format!("BT /F 12 Tf {left} {} Td ({text}) Tj ET ", 690 - 23 * number);
        line(number).into_iter().map(part)
    };
    (1..=24).flat_map(draw).collect()
}

fn prose(number: u32) -> (u32, String) {
    (100, format!("ry {} crossed with a ferry and the fer-", "o".repeat(number as usize)))
}

#[test]
fn line_numbers_in_either_margin_are_left_out() {
    let (expected, remarks) = with_remarks(&[rows(|number| vec![prose(number)])]);
    assert!(expected.contains("the ferry") && remarks.is_empty());

    let left = rows(|number| vec![(60, (number + 90).to_string()), prose(number)]);
    let right = rows(|number| vec![prose(number), (540, number.to_string())]);
    let apart = rows(|number| vec![prose(number)]) + &rows(|number| vec![(60, format!("{number:03}"))]);
    let fifth = rows(|number| {
        [(60, number.to_string())].into_iter().filter(|_| number % 5 == 0).chain([prose(number)]).collect()
    });
    for (page, count) in [(left, 24), (right, 24), (apart, 24), (fifth, 4)] {
        assert_eq!(with_remarks(&[page]), (expected.clone(), vec![Remark::LineNumbers { count }]));
    }
}

#[test]
fn the_numbers_of_a_table_or_a_list_stay() {
    let table = rows(|number| {
        vec![
            (60, (number + 1850).to_string()),
            (100, "herring and cod were sold".into()),
            (400, "at sea".into()),
        ]
    });
    let list = rows(|number| {
        vec![(60, (number + 10).to_string()), (100, "The ferry crossed the sound on time.".into())]
    });
    for page in [table, list] {
        let (text, remarks) = with_remarks(&[page]);
        assert!(text.lines().all(|line| line.starts_with(char::is_numeric)) && remarks.is_empty(), "{text}");
    }
}

#[test]
fn stamps_and_watermarks_are_left_out_but_not_the_label_of_an_axis() {
    let pages = |more: &str| {
        ["one", "two", "three"]
            .map(|word| block(12, 400, &format!("page {word}\nof {word}\nin {word}")) + more)
    };
    let (expected, _) = with_remarks(&pages(""));
    for (drawn, example) in [
        ("BT /F 8 Tf 0 1 -1 0 20 200 Tm (Lent by Hull Library) Tj ET", "Lent by Hull Library"),
        ("BT /F 50 Tf .7 .7 -.7 .7 100 200 Tm (DRAFT) Tj ET", "DRAFT"),
        ("BT /F 50 Tf 40 380 Td (DRAFT) Tj ET", "DRAFT"),
    ] {
        assert_eq!(
            with_remarks(&pages(drawn)),
            (expected.clone(), vec![Remark::Stamp { example: example.to_owned() }])
        );
    }
    let (text, remarks) = with_remarks(&pages("BT /F 8 Tf 0 1 -1 0 150 200 Tm (Tons) Tj ET"));
    assert_eq!((text.matches("Tons").count(), remarks), (3, Vec::new()));
}

#[test]
fn a_stamp_is_left_out_below_a_turned_table() {
    let stamp = "BT /F 8 Tf 50 10 Td (Downloaded from Hull) Tj ET";
    let table = "BT /F 8 Tf 0 1 -1 0 150 200 Tm (Tons of herring landed in each year) Tj ET";
    let (text, _) = with_remarks(&[block(12, 400, "One page") + stamp, format!("{table} {stamp}")]);
    assert!(text.contains("herring") && !text.contains("Hull"), "{text}");
}

#[test]
fn a_wrong_ligature_is_reported_with_three_words() {
    let remarks = |text| with_remarks(&[block(12, 400, text)]).1;
    let examples = "\"staOon\", \"meeOng\", \"naOve\"".to_owned();
    assert_eq!(remarks("The staOon had a meeOng of naOve parOes."), [Remark::Garbled { examples }]);
    assert_eq!(remarks("Call getPoint, fillPattern, newPolygon or setPrinter, said McPhee."), []);
}

#[test]
fn a_syllable_that_ends_with_a_mark_below_it_has_no_space_after_it() {
    let syllable = "/Span<</ActualText<FEFF09150947>>>BDC [(m) 700 (.)] TJ EMC";
    assert_eq!(text(&format!("BT /F 12 Tf 50 400 Td {syllable} 10 0 Td (n) Tj ET")), "केn\n");
}
