//! Tests of records in JSON and other nested formats.

use super::*;

#[test]
fn json_has_the_same_column_in_every_layout() {
    for table in [
        "{\"id\":1,\"text\":\"a b\",\"x\":NaN}\n{\"id\":2,\"text\":\"c\\ud83d\"}\n",
        r#"{"data": {"items": [{"id": 1, "text": "a b"}, {"id": 2, "text": "c"}]}}"#,
        r#"{"id": {"0": 1, "1": 2}, "text": {"0": "a b", "1": "c"}}"#,
        r#"{"0": {"id": 1, "text": "a b"}, "1": {"id": 2, "text": "c"}}"#,
        r#"{"columns": ["id", "text"], "index": [0, 1], "data": [[1, "a b"], [2, "c"]]}"#,
        r#"{"id": [1, 2], "text": ["a b", "c"]}"#,
        r#"[["id", "text"], [1, "a b"], [2, "c"]]"#,
        r#"[{"id": 1, "text": [{"type": "text", "text": "a b"}, {"type": "image", "url": "no"}]}, {"id": 2, "text": "c"}]"#,
        "window.YTD.tweets.part0 = [{\"tweet\": {\"id\": 1, \"text\": \"a b\"}}, {\"tweet\": {\"id\": 2, \"text\": \"c\"}}]",
    ] {
        let name = if table.starts_with("window") { "tweets.js" } else { "a.json" };
        assert_eq!(check(name, table, "text", "a b|c"), [], "{table}");
        assert_eq!(fields(name, table, "text"), ["id=1", "id=2"], "{table}");
    }
}

#[test]
fn a_path_tells_columns_with_the_same_key_apart() {
    let posts = r#"[{"user": {"text": "cook"}, "post": {"text": "late"}}]"#;
    assert_eq!(check("a.json", posts, "post.text", "late"), []);
    assert!(matches!(check("a.json", posts, "text", "cook|late")[..], [Remark::SeveralColumns { .. }]));
    check("a.json", r#"[{"text": "mine", "quoted": {"text": "theirs"}}]"#, "text", "mine");
}

#[test]
fn a_nested_value_is_a_field_by_its_path_and_by_its_parent() {
    let record = r#"{"text": "a", "by": {"name": "Ann", "id": 7}, "tags": [{"tag": "x"}, {"tag": "y"}]}"#;
    for file in [format!("[{record}]"), format!(r#"[{{"post": {record}}}]"#)] {
        assert_eq!(fields("a.json", file, "text"), ["by.name=Ann by.id=7 by=7 Ann tags=x y"]);
    }

    let long = "x".repeat(limits::FIELD_VALUE_BYTES_MAX + 1);
    let file = format!(r#"[{{"text": "a", "id": 1, "tags": [{{"tag": "{long}"}}]}}]"#);
    assert_eq!(fields("a.json", file, "text"), ["id=1"]);
}

#[test]
fn a_selected_object_keeps_its_prose_but_not_its_labels() {
    for (object, expected) in [
        (r#"{"title": "Storm warning", "text": "stay home"}"#, "Storm warning stay home"),
        (r#"{"lead": "A storm is near", "text": "stay home"}"#, "A storm is near stay home"),
        (r#"{"text": "stay home", "languageCode": "en", "start": 515}"#, "stay home"),
        (r#"{"role": "user", "content": "stay home"}"#, "stay home"),
        (r#"{"content_type": "text", "parts": ["stay home"]}"#, "stay home"),
        (r#"{"rendered": "stay home", "protected": false}"#, "stay home"),
    ] {
        check("a.json", format!(r#"[{{"article": {object}}}]"#), "article", expected);
    }
}

#[test]
fn the_exact_spelling_decides_between_columns_that_differ_in_case() {
    for (name, table) in
        [("a.csv", "Text,text\nupper,lower\n"), ("a.jsonl", r#"{"Text": "upper", "text": "lower"}"#)]
    {
        assert_eq!(check(name, table, "Text", "upper"), []);
        assert_eq!(check(name, table, "text", "lower"), []);
        check(name, table, "2", "lower");
        assert!(matches!(check(name, table, "TEXT", "upper|lower")[..], [Remark::SeveralColumns { .. }]));
    }
}

#[test]
fn replies_count_but_segments_of_the_same_text_do_not() {
    check(
        "a.json",
        r#"[{"text":"I love tea","replies":[{"text":"love tea"}],"id":1}]"#,
        "text",
        "I love tea|love tea",
    );
    check("a.json", r#"[{"answer":{"type":"free","body":"late"}}]"#, "answer", "late");
    let thread =
        r#"[{"body": "yes", "replies": [{"body": "yes", "replies": [{"body": "no", "replies": []}]}]}]"#;
    check("a.json", thread, "body", "yes|yes|no");
    check("a.json", thread, ".body", "yes");
    let whisper =
        r#"{"text": " We go. Now.", "segments": [{"id": 0, "text": " We go."}, {"id": 1, "text": " Now."}]}"#;
    check("a.json", whisper, "text", "We go. Now.");
    check("a.json", whisper, "segments.text", "We go.|Now.");
}

#[test]
fn a_small_table_fails_as_a_whole_and_a_large_one_is_passed_on_while_it_is_read() {
    let record = format!("{{\"text\":\"{}\"}}", "sea ".repeat(25_000));
    for (head, end, many) in [("", "\r\n", 300), ("[", ",", 300), ("{\"all\": [", ",", 500)] {
        for (rows, passed) in [(20, 0..1), (many, many - 100..many)] {
            let (table, mut texts) =
                (format!("{head}{}{{", format!("{record}{end}").repeat(rows)), Collected::default());
            let options =
                Options { encoding: None, column: Some(TextColumn { name: "text".into(), by_row: true }) };
            let message =
                crate::read("a.json", table.as_bytes(), options, &mut texts).unwrap_err().to_string();
            assert!(message.contains("malformed"), "{message}");
            assert_eq!(
                message.contains(&format!("first {} rows", texts.texts.len())),
                rows == many,
                "{message}"
            );
            assert!(passed.contains(&texts.texts.len()), "{} of {rows}", texts.texts.len());
        }
    }
}

#[test]
fn elements_and_attributes_are_columns() {
    let reviews = "<all><review id='1'><by>Ann</by><body>a <b>b</b>c<p>d</p></body></review><review id='2'><body lang='x'>e</body></review></all>";
    check("a.xml", reviews, "body", "a bc d|e");
    assert_eq!(fields("a.xml", reviews, "body"), ["id=1 by=Ann", "id=2 body.lang=x"]);
    check("a.xml", "<posts><row Body='&lt;p&gt;a&lt;/p&gt;'/><row Body='b'/></posts>", "body", "a|b");
    assert_eq!(fields("a.xml", "<all><a n='1'>x</a><a n='2'>y</a></all>", "a"), ["n=1", "n=2"]);
    assert!(matches!(
        check("a.xml", reviews, "", "Ann a bc d|e")[..],
        [Remark::Table, Remark::Columns { .. }]
    ));
    check(
        "a.xml",
        "<TEI><text><s><w lemma='be'>were</w><w lemma='late'>late</w><pc>.</pc></s></text></TEI>",
        "lemma",
        "be late.",
    );
}

#[test]
fn xml_that_holds_its_text_several_times_gives_it_once() {
    let equivalent = |text: &str| format!("<TextEquiv><Unicode>{text}</Unicode></TextEquiv>");
    let [word, first, second, all] = ["har¬", "the har¬", "bour", "the har¬\nbour"].map(equivalent);
    let page = format!(
        "<PcGts><TextRegion><TextLine><Word>{word}</Word>{first}</TextLine><TextLine><Word>{second}</Word></TextLine>{all}</TextRegion>\
             <TextRegion>{second}</TextRegion></PcGts>"
    );
    check("a.xml", page, "", "the harbour bour");
    for (name, file) in [
        (
            "a.xlf",
            "<xliff><trans-unit><source>a<ph>no</ph></source><target>b</target><note>no</note></trans-unit></xliff>",
        ),
        (
            "a.tmx",
            "<tmx><header srclang='en'/><tu><tuv xml:lang='de'><seg>b</seg></tuv><tuv xml:lang='en-US'><seg>a</seg></tuv></tu></tmx>",
        ),
        ("a.po", "msgid \"\"\nmsgstr \"no\"\n\n# no\nmsgctxt \"no\"\nmsgid \"a\"\nmsgstr \"\"\n\"b\\n\"\n"),
    ] {
        assert!(matches!(check(name, file, "", "a")[..], [Remark::OneColumn { .. }]));
        check(name, file, "target", "b");
    }
    let tier =
        |about: &str, text: &str| format!("<TIER {about}><ANNOTATION_VALUE>{text}</ANNOTATION_VALUE></TIER>");
    let elan = format!(
        "<ANNOTATION_DOCUMENT><HEADER>no</HEADER>{}{}</ANNOTATION_DOCUMENT>",
        tier("TIER_ID='A'", "a"),
        tier("TIER_ID='gloss' PARENT_REF='A'", "b")
    );
    check("a.eaf", &elan, "", "a");
    check("a.eaf", &elan, "gloss", "b");
    check(
        "a.enex",
        "<en-export><note><title>a</title><content><![CDATA[<en-note>b</en-note>]]></content><resource>no</resource></note></en-export>",
        "",
        "a|b",
    );
}

#[test]
fn a_compound_keeps_its_hyphen_at_a_page_break() {
    check(
        "a.xml",
        "<TEI><text>old-<pb/>fashioned har-<lb/>bour Old-fashioned</text></TEI>",
        "",
        "old-fashioned harbour Old-fashioned",
    );
}
