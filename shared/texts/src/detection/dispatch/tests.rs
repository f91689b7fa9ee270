//! The text-based formats, from detection to output. `|` stands for a record boundary.

use crate::readers::gutenberg;
use crate::testing::Collected;
use crate::{Options, Remark, TextColumn, is_plain, read};
use base::limits;
use std::io::Read as _;

fn extract(name: &str, file: &[u8], column: Option<&str>, by_row: bool) -> Result<Collected, String> {
    let (mut texts, column) =
        (Collected::default(), column.map(|name| TextColumn { name: name.into(), by_row }));
    read(name, file, Options { encoding: None, column }, &mut texts)
        .map(|()| texts)
        .map_err(|why| why.to_string())
}

fn records(texts: &Collected) -> String {
    let words = |record: &str| record.split_whitespace().collect::<Vec<_>>().join(" ");
    texts.all().split('\x0B').map(words).filter(|record| !record.is_empty()).collect::<Vec<_>>().join("|")
}

/// Also checks the file as Windows saves it. Returns its notes.
fn check(name: &str, file: &str, expected: &str) -> Vec<Remark> {
    assert!(!is_plain(name, file.as_bytes()), "{file}");
    let wide: Vec<u8> =
        format!("\u{FEFF}{file}").replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let [texts, wide] = [file.as_bytes(), &wide].map(|file| extract(name, file, None, false).unwrap());
    assert_eq!([records(&texts), records(&wide)], [expected; 2], "{file}");
    texts.notes
}

fn column(name: &str, file: &str, column: &str) -> String {
    extract(name, file.as_bytes(), Some(column), false).map_or_else(|why| why, |texts| records(&texts))
}

fn tei(body: &str) -> String {
    format!("<TEI><teiHeader>no</teiHeader><standOff>no</standOff><text>{body}</text></TEI>")
}

#[test]
fn tei_gives_one_reading_of_its_text() {
    for (body, expected) in [
        ("<choice><orig>olde</orig> <reg>old</reg></choice>er <choice><sic>one</sic></choice>", "older one"),
        ("<app><lem>sea</lem><rdg>see</rdg></app> <del>no</del><hi>W</hi>all", "sea Wall"),
        (
            "har\n<lb break='no'/>bour<lb/>pi-<lb/>\n<fw>2</fw>lot Anglo-<lb/>Saxon",
            "harbour pilot Anglo- Saxon",
        ),
        ("<w>a</w><w>b</w> <name>Ann</name>'s km<hi rend='sup'>2</hi>", "a b Ann's km²"),
    ] {
        assert_eq!(check("a", &tei(body), expected), []);
    }
}

#[test]
fn a_play_is_a_text_and_a_table() {
    let play =
        tei("<div type='act' n='II'><div type='scene'><sp who='#ann'><speaker>ANN.</speaker><l>Come</l>\
        <stage>waves</stage><l>in</l></sp><sp who='#ben'><p>No</p></sp></div></div>");
    assert_eq!(check("a.xml", &play, "ANN.|Come|waves|in|No"), [Remark::Play]);
    assert_eq!(column("a.xml", &play, "speech"), "Come in|No");
    let rows = extract("a.xml", play.as_bytes(), Some("speech"), true).unwrap();
    let fields: Vec<_> = rows.fields[0].iter().map(|(name, value)| format!("{name}={value}")).collect();
    assert_eq!(fields, ["speaker=ANN", "stage=waves", "who=ann", "act=II", "scene=1"]);
    assert!(column("a.xml", &tei("<p>prose</p>"), "speech") == "prose");
}

#[test]
fn other_xml_is_read_by_its_text() {
    check(
        "a.svg",
        "<svg><text x='0 5.56 8.34 11.12 16.68'>often</text><textArea>seen</textArea></svg>",
        "often seen",
    );
    check(
        "a.xml",
        "<!DOCTYPE a [<!ENTITY c 'caf&eacute;'>]><a><item>&c;s</item><item>R & D</item></a>",
        "cafés|R & D",
    );
    check(
        "a",
        "<FictionBook><description>no</description><p>хлеб</p><binary>AA</binary></FictionBook>",
        "хлеб",
    );
    check(
        "a",
        "<svg><style>no</style><text>o<tspan>ne</tspan><tspan y='2'>two</tspan></text></svg>",
        "one two",
    );
    check("a.rss", "<rss><item><link>no</link><description>&lt;p>yes</description></item></rss>", "yes");
    check("a.xml", "<alto><String CONTENT='one'/><String CONTENT='two'/></alto>", "one two");
}

#[test]
fn every_table_has_columns_by_name_and_number() {
    let workbook = "<Workbook><Row><Cell><Data>id</Data></Cell><Cell><Data>text</Data></Cell></Row>\
        <Row><Cell ss:Index='2'><Data>a b</Data><Comment>no</Comment></Cell></Row></Workbook>";
    for (name, file, whole) in [
        ("a.csv", "sep=;\nid;text\n1;a b\n", "id|text|1|a b"),
        ("a.tsv", "id\ttext\n1\ta b\n", "id|text|1|a b"),
        ("a.xls", "<table><tr><th>id<th>text<tr><td><td>a<br>b</table>", "id|text|a b"),
        ("a.xls", workbook, "id|text|a b"),
        ("a.json", r#"[{"year": 1, "text": "a\nb"}]"#, "1|a b"),
    ] {
        assert!(
            matches!(&check(name, file, whole)[..], [Remark::Table, Remark::Columns { names }] if names.ends_with(", text"))
        );
        assert_eq!([column(name, file, "text"), column(name, file, "2")], ["a b"; 2], "{file}");
        assert!(column(name, file, "3").contains("no column"), "{file}");
    }
    assert_eq!(column("a.txt", "1\tone\n2\ttwo\n", "2"), "one|two");
    assert_eq!(column("a.json", r#"{"messages": [{"text": "a"}, {"text": ["b", "c"]}]}"#, "text"), "a|b c");
}

#[test]
fn json_and_notebooks_are_decoded() {
    check("a", r#"{"a": ["fr\u00fch \ud83d\ude00\ud83d", null, {"b": NaN}], "c": "true"}"#, "früh 😀|true");
    let notebook =
        r#"{"cells": [{"cell_type": "markdown", "source": ["*a* $x$\n", "b"]}, {"cell_type": "code"}]}"#;
    assert_eq!(check("a.ipynb", notebook, "a b"), [Remark::NotebookCode]);
}

#[test]
fn annotated_corpora_give_their_words() {
    let conllu = "#\n1-2 zum _ _ _ _ _ _ _ _\n1 zu zu\n2 dem der\n2.1 no no\n3 Tor Tor _ _ _ _ _ _ SpaceAfter=No\n4 . .\n".replace(' ', "\t");
    assert_eq!(check("a", &conllu, "zum Tor."), [Remark::Annotations]);
    assert_eq!(column("a", &conllu, "lemma"), "zu der Tor .");
    let vertical = "<doc>\n<s>\nis\tbe\n<g/>\nn't\tnot\n</s>\n</doc>\n<doc>\nR&amp;D\tx\n";
    check("a.txt", vertical, "isn't|R&D");
    assert_eq!(column("a.vert", vertical, "2"), "be not|x");
}

#[test]
fn subtitles_are_split_where_the_speaker_changes() {
    for (name, file) in [
        ("a.srt", "1\n00: 01,0 -> 00: 02,0\nwe\n\nsell\n2\n0:03 --> 0:04\nit\n- no\n"),
        ("a.srt", "{1}{1}25\n{25}{75}{y:i}we|sell\n{80}{90}it|- no"),
        ("a.ass", "Dialogue: 0,0,0,,,0,0,0,,{\\p1}m 0{\\p0}we\\Nsell\\hit\\N- no"),
        ("a.ttml", "<tt><head>no</head><p>we<br/>s<span>ell</span></p><p>it</p><p>- no</p></tt>"),
    ] {
        check(name, file, "we sell it|- no");
    }
    check("a", "WEBVTT\n\n0:1 --> 0:2\n<v A>Yes.\n\nid\n0:2 --> 0:3\n<v A>so\n<v B>no", "Yes. so|no");
    assert_eq!(check("a.srt", "just words", "just words"), [Remark::NoTimings]);
}

#[test]
fn an_object_shows_its_content_only_if_it_cannot_be_played() {
    check(
        "a.html",
        "<p><object type='image/png'>no</object><object type='application/x-a'>yes</object>",
        "yes",
    );
}

#[test]
fn a_book_is_read_without_its_container_file() {
    let list = "<package><item id='a' href='a.html' media-type='html'/><itemref idref='a'/></package>";
    let book = crate::testing::zip_of(&[
        ("mimetype", "application/epub+zip"),
        ("a.opf", list),
        ("a.html", "<p>one"),
    ]);
    assert_eq!(records(&extract("a.epub", &book, None, false).unwrap()), "one");
}

#[test]
fn latex_gives_its_prose() {
    check(
        "a.tex",
        r#"caf\'e na\"{\i}ve a{\c c}{\~a}o Stra\ss e \v Skoda CO$_2$"#,
        "café naïve ação Straße Škoda CO₂",
    );
    check(
        "a.tex",
        "un\\emph{tie}\\footnote{b}~\\citep[2]{no} $no$ % no\n\\begin{align}no\\end{align}",
        "untie b",
    );
    check("a.tex", r"\fancyhead[L]{no}\section{\texorpdfstring{Tea}{Tea}}", "Tea");
    let paper = r#"\documentclass[ngerman]{no}\def\x{Ann}\title{T}\foo{no}\begin{document}\x{} fr"uh\end{document}no"#;
    assert_eq!(check("a", paper, "T Ann früh"), [Remark::Latex]);
}

#[test]
fn pages_and_notes_yield_their_displayed_text() {
    check("a", "<!-- x --><html><x:y>Ann</x:y>'s claim<sup>12</sup> CO<sub>2</sub>", "Ann's claim¹² CO₂");
    let style = "<style>.a,#b{display:none}.a.on,.x .c{display:block}@media print{p{display:none}}</style>";
    check(
        "a.html",
        &format!("{style}<p class=a>no<p class='a on'>1<i id=b>no</p><p class='a c'>no<p>2"),
        "1 2",
    );
    check("a.md", "> [!note] [[no|a]] ![[no.png]] %%no\n\nno%% `%%` m<sup>2</sup> ^a1b2c3\n", "a %% m²");
}

#[test]
fn gutenbergs_licence_is_left_out_wherever_a_read_ends() {
    let book = "no\n*** START OF THE PROJECT GUTENBERG EBOOK A\nB ***\nyes\n***END OF THIS PROJECT GUTENBERG EBOOK***";
    let licence = "n".repeat(gutenberg::LICENCE_BYTES_MAX);
    assert_eq!(check("a.txt", &format!("{book}{licence}"), "yes"), [Remark::GutenbergLicence]);
    check("a.txt", &format!("{book}{licence}n"), &format!("yes {licence}n"));
    check("a.html", &format!("<pre>{book} no"), "yes");
    assert_eq!(check("a.txt", "On Project Gutenberg", "On Project Gutenberg"), []);
    let books = book.repeat(50).into_bytes();
    for cut in 4096..4400 {
        let mut texts = Collected::default();
        read("a", books[..cut].chain(&books[cut..]), Options::default(), &mut texts).unwrap();
        assert_eq!(texts.all(), "\nyes\n".repeat(50));
    }
}

#[test]
fn only_files_without_markup_are_plain() {
    assert_eq!(check("a.rst", "text", "text"), [Remark::Markup { name: "reStructuredText" }]);
    assert_eq!(check("a.1", ".TH A", ".TH A"), [Remark::Markup { name: "troff" }]);
    assert_eq!(check("a.html", "<p>…", "…"), [Remark::NoWords]);
    assert!(!is_plain("a.txt", b"\x1B$B$O\x1B(B"));
    for text in ["From: Ann\nSubject: tea\n\nHi", "From here on", "[1] A note", "<Ann> hi", "the\t5\nof\t3\n"]
    {
        let texts = extract("a.txt", text.as_bytes(), None, false).unwrap();
        assert!(
            is_plain("a.txt", text.as_bytes()) && texts.all() == text && texts.notes.is_empty(),
            "{text}"
        );
    }
}

#[test]
fn refusals_name_their_cause() {
    let record = format!("{{\"a\":[{}1]}}", "{},".repeat(4_200_000));
    assert!(column("a.json", &record, "a").contains("256 MB of memory"));
    let over = |limit: usize| "x".repeat(limit + 1);
    for (name, file, cause) in [
        ("a.xml", "<a>".repeat(limits::XML_DEPTH_MAX + 1), "nested"),
        ("a.xml", format!("<{}/>", over(limits::XML_NAME_BYTES_MAX)), "too long"),
        ("a.xml", "<a>text".to_owned(), "truncated"),
        ("a.xml", format!("<a>{}</a>", over(limits::TEXT_RECORD_BYTES_MAX)), "32 MB"),
        ("a.xml", format!("<!DOCTYPE a [<!ENTITY a '{}'><!ENTITY b '&a;&a;'>]><a/>", over(512)), "entities"),
        ("a.json", "[".repeat(limits::XML_DEPTH_MAX + 1), "nested"),
        ("a.json", "[\"a".to_owned(), "never closed"),
        ("a.vert", over(limits::CORPUS_LINE_BYTES_MAX), "1 MB"),
        (
            "a.ipynb",
            format!(
                r#"{{"cells":[{{"cell_type":"markdown","source":"{}"}}]}}"#,
                over(limits::NOTEBOOK_CELL_BYTES_MAX)
            ),
            "2 MB",
        ),
        ("a", "\0".repeat(60) + "BOOKMOBI", "Kindle"),
        ("a", "bplist00\x01WebMainResource".to_owned(), "Safari"),
    ] {
        let refusal = extract(name, file.as_bytes(), None, false).err().expect(cause);
        assert!(refusal.contains(cause), "{refusal}");
    }
}

#[test]
fn texts_that_only_resemble_a_format_are_unchanged() {
    for text in [
        "From: ann@b.example\nSubject: tea\nAnn: hello\nBen: hi\n",
        "From: Ann\nTo: Ben\n\nSent: three boxes",
        "<Teiko> hi\n<Ben> hello",
        "<bodyguard> hi",
        "<?xml version='1.0'?> starts a file",
        "Ann\twe met\n.\tlong pause\nBen\twe did\n.\tpause\n",
        "<Table of contents>\nOne",
        "<svg> is an element",
        "WebVTT has times:\n00:01 --> 00:02\n",
        "{\"a\": 1} is true of a 5\" disk",
        "Books follow *** START OF THE PROJECT GUTENBERG EBOOK ***, and\n\"*** END OF THE PROJECT GUTENBERG EBOOK ***\" ends them.",
    ] {
        let texts = extract("-", text.as_bytes(), None, false).unwrap();
        assert_eq!((texts.all().as_str(), texts.notes), (text, vec![]));
    }
}

#[test]
fn concatenated_files_keep_their_text() {
    let book = "The Project Gutenberg eBook\n*** START OF THE PROJECT GUTENBERG EBOOK ***\nbook\n\
        *** END OF THE PROJECT GUTENBERG EBOOK ***\nProject Gutenberg tells about new eBooks.\n";
    check("-", &format!("one\n{book}{book}two\n{book}three"), "one book book two book three");
    let long = "x".repeat(gutenberg::LICENCE_BYTES_MAX);
    check("-", &format!("{book}{long}"), &format!("book {long}"));
    check("-", &"\\documentclass{no}\\begin{document}yes\\end{document}\n".repeat(2), "yes yes");
    let mail = "To: a\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\nyes\n--b--\n".repeat(2);
    assert_eq!(records(&extract("-", mail.as_bytes(), None, false).unwrap()), "yes|yes");
}

#[test]
fn irregular_markup_loses_no_text() {
    let log = "{\"a\": null}\n".repeat(400) + "null\n{\"a\": \"cut\n{\"a\": \"whole\"}\n{\"a\": \"end";
    assert_eq!(records(&extract("a.log", log.as_bytes(), None, false).unwrap()), "cut|whole|end");
    check("a.conll", "1\tThe\tDT\n2\tcat\tN\n", "The cat");
    check("a.xml", "<r><a>yes</a><a>no</a></r>", "yes no");
    check("a.tex", r"\let\ifdraft\iffalse a \iffalse \fill no \else b \fi c", "a b c");
    check("a.jsonl", "{\"a\": 1}\nerror: 5\" is null\n{\"a\": 2}", "1|error: 5\" is null|2");
    check("a.tex", "a \\begin{equation}x\\ee\n\nb \\[x\n\nc", "a b c");
    check("a.md", "5%% or 6%%\n\n    a %% b %% c", "5%% or 6%% a %% b %% c");
    check("a.md", "m<sup>2\n\n3 [[4]](no)", "m² 3 [4]");
    check("a.xml", "<feed><title>a</title><post>b</post></feed>", "a|b");
    let mail = extract("a.eml", b"To: a\nDear Ben\nPS: call", None, false).unwrap();
    assert_eq!(records(&mail), "Dear Ben PS: call");
}

#[test]
fn text_without_paragraphs_is_split_into_lines() {
    for (name, word) in [("a.xml", "<w>word</w>"), ("a.html", "word\n"), ("a.vert", "word\tN\n")] {
        let file = format!("<pre>\n{}</pre>", word.repeat(10_000));
        let text = extract(name, file.as_bytes(), None, false).unwrap().all();
        assert_eq!(text.split_whitespace().count(), 10_000);
        assert!(text.lines().all(|line| line.len() < 25_000), "{name}");
    }
}

#[test]
fn a_long_message_is_decoded_across_reads() {
    let mail = format!("Content-Type: text/plain; delsp=yes\r\n\r\n{}", "wo \r\nrd\r\n".repeat(30_000));
    assert!(extract("a.eml", mail.as_bytes(), None, false).unwrap().all() == "word\n".repeat(30_000));
}

#[test]
fn drawings_give_the_text_that_is_drawn() {
    for (drawing, expected) in [
        (
            "<style>#r .a{display:none}</style><text class='a'>no</text><g display='none'><text>no</text></g>no<text>yes</text>",
            "yes",
        ),
        ("<switch><foreignObject><p>one<br/>two</p></foreignObject><text>on...</text></switch>", "one two"),
        ("<switch><text systemLanguage='de'>ja</text><text>yes</text></switch>", "yes"),
        ("<text x='0 3.4 7.8 16.3 19.4 24.4'>redfox</text>", "red fox"),
        ("<text x='0 6 12 18 24 30 36'>minimum</text>", "minimum"),
    ] {
        check("a.svg", &format!("<svg id='r'>{drawing}</svg>"), expected);
    }
}
