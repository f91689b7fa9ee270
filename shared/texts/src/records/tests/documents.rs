//! Tests of records in documents.

use super::*;

fn word(body: &str) -> Vec<u8> {
    zip_of(&[("word/document.xml", body.replace('[', "<p><r><t>").replace(']', "</t></r></p>"))])
}

#[test]
fn a_table_in_a_document_has_columns() {
    let rows = "<tr><tc>[id]</tc><tc>[x]</tc><tc>[text]</tc></tr><tr><tc><tcPr><gridSpan val='2'/></tcPr>[1]</tc><tc>[a][b]</tc></tr>";
    let cells = |cells: [&str; 2]| {
        format!(
            "<table-row>{}</table-row>",
            cells.map(|it| format!("<table-cell><p>{it}</p></table-cell>")).concat()
        )
    };
    for (name, file) in [
        ("a.docx", word(&format!("<body>[no]<tbl>{rows}</tbl>[no]</body>"))),
        ("a.html", b"<p>no<table><tr><th>id<th>text<tr><td>1<td>a<br>b</table>no".to_vec()),
        ("a.md", b"no\n\n| id | text |\n|--|--|\n| 1 | a b |\n".to_vec()),
        ("a.rtf", br"{\rtf1 no\par\trowd id\cell text\cell\row\trowd 1\cell a b\cell\row no}".to_vec()),
        (
            "a.fodt",
            format!(
                "<office:document><p>no</p><table>{}{}</table></office:document>",
                cells(["id", "text"]),
                cells(["1", "a b"])
            )
            .into(),
        ),
    ] {
        assert_eq!(check(name, &file, "text", "a b"), []);
        assert_eq!(fields(name, &file, "text"), ["id=1"]);
        let whole = extract(name, &file, "answer", false, None).unwrap();
        assert!(
            matches!(&whole.notes[..], [Remark::ColumnNotUsed { others, .. }] if others.ends_with("text")),
            "{name}"
        );
        assert!(whole.all().starts_with("no"), "{name}");
    }
}

#[test]
fn a_cell_that_spans_rows_labels_them_and_shifts_no_column() {
    let page = "<table><tr><th>team<th>text<th>day<tr><td rowspan=2>red<td>a<td rowspan=2>Monday<tr><td>b\
            <tr><td colspan=2>blue<td>Friday<tr><td><td>c</table>";
    assert_eq!(fields("a.html", page, "text"), ["team=red day=Monday", "team=red day=Monday", ""]);

    let rows = "<tr><tc>[team]</tc><tc>[text]</tc></tr><tr><tc><vMerge val='restart'/>[red]</tc><tc>[a]</tc></tr>\
            <tr><tc><vMerge/></tc><tc>[b]</tc></tr><tr><tc></tc><tc>[c]</tc></tr>";
    assert_eq!(fields("a.docx", word(&format!("<tbl>{rows}</tbl>")), "text"), ["team=red", "team=red", ""]);
}

#[test]
fn an_option_that_does_not_apply_is_reported() {
    let unused = Remark::ColumnNotUsed { name: "x".to_owned(), others: String::new() };
    for (name, file) in [("a.txt", "a"), ("a.eml", "To: b\n\na"), ("a.xml", "<TEI><text>a</text></TEI>")] {
        assert_eq!(
            extract(name, file, "x", true, Some("1")).unwrap().notes,
            [unused.clone(), Remark::SheetNotUsed]
        );
    }
    assert_eq!(extract("a.csv", "x\na", "x", false, Some("1")).unwrap().notes, [Remark::SheetNotUsed]);
    let options = Options { encoding: Some(encoding_rs::KOI8_R), column: None };
    assert_eq!(
        crate::testing::collect("a.docx", &word("[a]"), options).unwrap().notes,
        [Remark::EncodingNotUsed]
    );
    assert!(refusal("a.csv", "id,answer\n1,yes\n", "x").ends_with("id, answer"));
    assert!(refusal("a.json", r#"{"id": 1, "by": {"name": 2}}"#, "x").ends_with("id, by.name"));
}

#[test]
fn a_sheet_can_be_chosen_and_hidden_ones_are_left_out() {
    let sheet = |text: &str| {
        format!(
            "<a><row><c t='str'><v>text</v></c></row><row hidden='{}'><c t='str'><v>{text}</v></c></row></a>",
            text == "b"
        )
    };
    let book = zip_of(&[
            ("xl/workbook.xml", "<a><sheet name='raw' id='x'/><sheet name='clean' id='y'/><sheet name='old' state='hidden' id='z'/></a>".to_owned()),
            ("xl/_rels/workbook.xml.rels", "<a><r Id='x' Target='worksheets/2.xml'/><r Id='y' Target='worksheets/1.xml'/><r Id='z' Target='/xl/worksheets/3.xml'/></a>".to_owned()),
            ("xl/worksheets/1.xml", sheet("b")),
            ("xl/worksheets/2.xml", sheet("a")),
            ("xl/worksheets/3.xml", sheet("c")),
        ]);
    let notes = check("a.xlsx", &book, "text", "a|b");
    let several = Remark::SeveralSheets { names: "raw, clean".to_owned() };
    assert_eq!(
        notes,
        [several, Remark::HiddenSheets { names: "old".to_owned() }, Remark::HiddenRows { count: 1 }]
    );
    let on = |column, sheet| {
        extract("a.xlsx", &book, column, false, Some(sheet))
            .map_or_else(|why| why.to_string(), |it| records(&it))
    };
    assert_eq!([on("text", "Clean"), on("text", "3"), on("", "raw")], ["b", "c", "text|a"]);
    assert!(on("text", "new").ends_with("raw, clean, old"));
    assert_eq!(
        preview("a.xlsx", &book).sheets.iter().map(|it| it.is_hidden).collect::<Vec<_>>(),
        [false, false, true]
    );
}

#[test]
fn a_manuscript_is_its_prose() {
    check("a.qmd", "[as the long study of @no shows] {x = 1}", "", "[as the long study of shows] {x = 1}");
    let paper = "---\ntitle: no\n---\n# One {#sec-a}\n\na [see @no, p. 3; @no] `r no` b@c.org @fig-no.\n\n```{r}\nno\n```\n\n::: {.no}\n$no$ [d](no){.no}\n:::\n{{< no >}}";
    assert_eq!(check("a.qmd", paper, "", "One a b@c.org . d"), [Remark::Manuscript]);
    assert!(matches!(
        check(
            "a.txt",
            "The_DT sea_NN was_VBD calm_JJ again_RB ._.",
            "",
            "The_DT sea_NN was_VBD calm_JJ again_RB ._."
        )[..],
        [Remark::Markup { .. }]
    ));
}

#[test]
fn speaker_notes_are_a_column() {
    let talk = zip_of(&[
        ("ppt/presentation.xml", "<a/>"),
        ("ppt/slides/slide1.xml", "<sld show='0'><p><t>shown</t></p></sld>"),
        ("ppt/slides/_rels/slide1.xml.rels", "<a><r Type='x/notesSlide' Target='../notes/1.xml'/></a>"),
        ("ppt/notes/1.xml", "<notes><p><t>said</t></p></notes>"),
    ]);
    assert_eq!(
        check("a.pptx", &talk, "", "shown"),
        [Remark::SpeakerNotes { count: 1 }, Remark::HiddenSlides { count: 1 }]
    );
    check("a.pptx", &talk, "notes", "said");
}

#[test]
fn a_transcript_has_each_spoken_word_once_and_its_speakers_as_a_field() {
    let cues = |cues: &[&str]| {
        cues.iter().map(|cue| format!("1\n00:00:01,000 --> 00:00:02,000\n{cue}\n\n")).collect::<String>()
    };
    check("a.srt", cues(&["a b", "a b\n ", "a b\nc d", "c d", "c d\nc d", "c d\ne"]), "", "a b c d c d e");
    check("a.srt", cues(&["a", "a b", "a b c", "d", "d e"]), "", "a b c d e");
    check("a.srt", cues(&["<u>a</u> b", "a b", "a <u>b</u>", "<u>a</u> b", "a <u>b</u>"]), "", "a b a b");
    check(
        "a.srt",
        cues(&["no", "no", "Look: a boat", "so", "it", "is", "MAN: yes"]),
        "",
        "no no|Look: a boat so it is|yes",
    );
    for (name, file) in [
            ("a.vtt", cues(&["mira: a", "mira: b", "Owen Pike: c"]).into_bytes()),
            ("a.srt", cues(&["[SPEAKER_00]: a", "[SPEAKER_00]: b", "[SPEAKER_01]: c"]).into()),
            ("a.txt", b"[00:00.000 --> 00:02.300] A: a\n[00:02.300 --> 00:04.000] A: b\n[00:04.000 --> 00:05.000] B: c\n".into()),
            ("a.txt", b"[Mira] 09:12:00\na\n\n[Mira] 09:12:05\nb\n\n[Owen] 09:12:09\nc\n".into()),
            ("a.docx", word("<body>[Meeting][Mira Holt   0:03][a][b][Owen Pike   0:09][c][Mira Holt stopped transcription]</body>")),
            ("a.docx", word("<body>[0:0:0.0 --&gt; 0:0:2.0][Mira][a b][0:0:2.0 --&gt; 0:0:3.0][Owen][c]</body>")),
        ] {
            check(name, &file, "", "a b|c");
            check(name, &file, "text", "a b|c");
            let turns = fields(name, &file, "text");
            assert!(turns.len() == 2 && turns.iter().all(|turn| turn.starts_with("start=0") && turn.contains(" speaker=")), "{turns:?}");
        }
    check("a.srt", cues(&["Mira: a", "Tom: b", "The point is this: c"]), "", "a|b The point is this: c");
    check(
        "a.srt",
        cues(&["我在BBC看到一句话：你好", "HE SAID THIS TODAY: WE WIN"]),
        "",
        "我在BBC看到一句话：你好|HE SAID THIS TODAY: WE WIN",
    );
    check("a.txt", "Ann  0:03\na\nBob  0:09\n[12:30] b\nAnn  0:19\nc\n", "", "a|[12:30] b|c");
    check("a.lrc", "[ar:no]\n[00:01.00]a\n[00:02.00][00:09.00]<00:02.00>b\n", "", "a b b");
}

#[test]
fn texts_with_times_that_are_no_transcripts_are_unchanged() {
    for text in [
        "Genesis 1:10\nAnd so\nGenesis 1:11\nAnd then\n",
        "Song  0:45\nTune  1:10\nAir  2:00\n",
        "[09:12] a\n[09:13] b\n[09:14] c\n",
        "1:10\nAnd God called\n1:11\nAnd God said\n",
        "Budget for next year   1:30\nagreed\nAny other business   0:10\nnone\n",
        "Genesis 1:10: And so.\nGenesis 1:11: And then.\nGenesis 1:12: And more.\n",
        &("A long essay. ".repeat(50) + "\n0:00\nopening\n0:30\nclosing\n"),
    ] {
        assert!(crate::is_plain("a.txt", text.as_bytes()), "{text}");
    }
}
