//! Tables, chats and transcripts as people export them, from the file to its texts. `|` stands for a record boundary.

use crate::testing::{Collected, zip_of};
use crate::{Extraction, Options, PreviewedText, Refusal, Remark, TextColumn};
use base::limits;
use proptest::prelude::*;

pub fn extract(
    name: &str,
    file: impl AsRef<[u8]>,
    column: &str,
    by_row: bool,
    sheet: Option<&str>,
) -> Result<Collected, Refusal> {
    let column = (!column.is_empty()).then_some(TextColumn { name: column.into(), by_row });
    let mut texts = Collected::default();
    let extraction = Extraction::new(Options { encoding: None, column }, sheet.map(str::to_owned));
    extraction.read(name, file.as_ref(), &mut texts).map(|()| texts)
}

pub fn records(texts: &Collected) -> String {
    let words = |record: &str| record.split_whitespace().collect::<Vec<_>>().join(" ");
    texts.all().split('\x0B').map(words).filter(|record| !record.is_empty()).collect::<Vec<_>>().join("|")
}

/// An empty `column` reads the whole file. Returns the notes.
#[track_caller]
pub fn check(name: &str, file: impl AsRef<[u8]>, column: &str, expected: &str) -> Vec<Remark> {
    let texts = extract(name, &file, column, false, None).unwrap();
    assert_eq!(records(&texts), expected, "{}", String::from_utf8_lossy(file.as_ref()));
    texts.notes
}

/// The fields of each row.
pub fn fields(name: &str, file: impl AsRef<[u8]>, column: &str) -> Vec<String> {
    let row = |fields: &Vec<(String, String)>| {
        fields.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
    };
    extract(name, file, column, true, None).unwrap().fields.iter().map(row).collect()
}

pub fn refusal(name: &str, file: impl AsRef<[u8]>, column: &str) -> String {
    extract(name, file, column, false, None).err().expect("a refusal").to_string()
}

pub fn preview(name: &str, file: impl AsRef<[u8]>) -> PreviewedText {
    Extraction::default().preview(name, file.as_ref(), 2).unwrap().texts.remove(0)
}

mod delimited {
    use super::*;

    #[test]
    fn the_dialect_is_the_one_that_fits_all_rows() {
        for table in [
            "id,Answer\n1,\"yes, please\"\n2,no\n",
            "id;answer\r\n1;yes, please\r\n2;no\r\n",
            "id|answer\r1|yes, please\r2|no",
            "A survey\n\nid\tanswer\n1\tyes, please\n2\tno",
            "id, answer\n1, \"yes, please\"\n2, no\n",
            "'id','answer'\n1,'yes, please'\n2,'no'\n",
            "\"id\" \"answer\"\n1 \"yes, please\"\n2 \"no\"\n",
            "id,answer\n1,yes\\, please\n2,no\n",
            "[id],answer,\n1,\"yes, please\",\n[id],answer,\n2,no,\n",
            "why, and how, and when?;answer\nso;yes, please\nthus, then;no\n",
        ] {
            assert_eq!(check("a.csv", table, " answer", "yes, please|no"), [], "{table}");
            check("a.csv", table, "2", "yes, please|no");
        }
    }

    #[test]
    fn one_column_keeps_its_commas() {
        check(
            "a.csv",
            "Die Fähre kam spät, leider\nGut, aber teuer\nNa ja, geht\n",
            "1",
            "Gut, aber teuer|Na ja, geht",
        );
        for column in ["Antwort", "1"] {
            check("a.csv", "Antwort\nSpät, und kalt\nGut\n", column, "Spät, und kalt|Gut");
            check("a.csv", "Antwort\nSpät, und kalt\n", column, "Spät, und kalt");
        }
        check("a.csv", "Why, and how?\nLate\n\"So, so\"\nA, b, c\n", "why, and how?", "Late|So, so|A, b, c");
    }

    #[test]
    fn r_writes_no_header_above_its_row_names() {
        for table in [
            "\"g\"\t\"text\"\n\"1\"\t\"a\"\t\"one\"\n\"2\"\t\"b\"\t\"\\\"two\\\"\"\n",
            "\"text\"\n\"1\" \"one\"\n\"2\" \"\\\"two\\\"\"\n",
        ] {
            assert_eq!(check("a.txt", table, "text", "one|\"two\""), [Remark::RowNames]);
        }
    }

    #[test]
    fn a_stray_quote_swallows_no_row() {
        check(
            "a.csv",
            "id,text\n1,'Tis fine\n2,late\n3,the others'\n4,so\n",
            "text",
            "'Tis fine|late|the others'|so",
        );
        let table = "id,text,label\n1,\"one,a\n2,he said \"two\",b\n3,\"a \"b, c\" d\",c\n";
        let notes = check("a.csv", table, "text", "\"one|he said \"two\"|a \"b, c\" d");
        assert_eq!(notes, [Remark::StrayQuotes { count: 2, first: 2 }]);
        assert_eq!(check("a.tsv", "id\ttext\tlabel\n1\t\"one\ta\n2\ttwo\"\tb\n", "label", "a|b"), []);
        check("a.tsv", "id\ttext\n1\t\"one\ntwo\"\n", "text", "one two");
    }

    #[test]
    fn rows_after_the_sample_are_checked_too() {
        let table = format!("id,text\n{}7,late, and cold\n8\n", "1,sea\n".repeat(100_000));
        let texts = extract("a.csv", table, "text", false, None).unwrap();
        assert!(records(&texts).ends_with("sea|late, and cold"));
        assert_eq!(texts.notes, [Remark::RaggedRows { count: 2, first: 100_002, columns: 2 }]);
    }

    #[test]
    fn a_header_is_named_without_its_line_breaks_and_may_repeat() {
        check("a.csv", "warm,bread\n".repeat(3), "warm", "warm|warm");
        check("a.csv", "id,\"Was  war\nscho\u{308}n?\"\n1,a\n", "was war schön?", "a");
        let notes = check("a.csv", "why,id,why\na,1,b\n", "why", "a|b");
        assert!(matches!(&notes[..], [Remark::SeveralColumns { names }] if names.contains("number 3")));
        check("a.tsv", "1\tone\n2\ttwo\n", "1", "1|2");
    }

    #[test]
    fn the_further_header_rows_of_surveys_are_no_answers() {
        let ids = "\"{\"\"ImportId\"\":\"\"a\"\"}\"";
        let qualtrics = format!("StartDate,EndDate,Q1\nStart,End,Why?\n{ids},{ids},{ids}\n2026,2026,late\n");
        let workbook = "StartDate,EndDate,Q1\nStartdatum,Enddatum,Why?\n2026,2026,late\n";
        for (table, column) in
            [(&*qualtrics, "Q1"), (&qualtrics, "why?"), (&qualtrics, "3"), (workbook, "Q1")]
        {
            check("a.csv", table, column, "late");
        }
        let monkey = "Respondent ID,Which?,,Why?\n,Ferry,Other,Open-Ended Response\n1,Ferry,bus,late\n";
        check("a.csv", monkey, "Why?", "late");
        check("a.csv", monkey, "Which? - Other", "bus");
    }

    #[test]
    fn rows_of_types_are_no_answers() {
        check("a.tab", "kind\ttext\nd\tstring\nclass\tmeta\na\tlate\n", "text", "late");
        check("a.tsv", "id\ttext\nUInt32\tNullable(String)\n1\tlate\n", "text", "late");
        check("a.csv", "kind,text\nfibre,string\ntime,late\n", "text", "string|late");
    }

    #[test]
    fn the_levels_of_a_header_name_its_columns_together() {
        let table = "Day,Food,,Crew,,Why\n,stars,note,stars,by,\n3,1,cold,5,Ann,late\n";
        assert_eq!(fields("a.csv", table, "Why"), ["Day=3 Food - stars=1 note=cold Crew - stars=5 by=Ann"]);
        assert_eq!(fields("a.csv", table, "note"), ["Day=3 Food - stars=1 Crew - stars=5 by=Ann Why=late"]);
        check("a.csv", "name,,age,text\nAnn,x,n/a,a\nBob,y,30,b\n", "text", "a|b");
    }

    #[test]
    fn neither_a_record_nor_a_remark_is_a_level_of_the_header() {
        let unsure = "name,text,Rating,Rating\nAnn,a,Don't know,Don't know\nBob,b,4,5\nCy,c,2,3\n";
        check("a.csv", unsure, "text", "a|b|c");
        let exported = "Exported,2024-05-01\nid,day,Rating,Rating,text\n1,3,4,5,a\n";
        assert_eq!(fields("a.csv", exported, "text"), ["id=1 day=3 Rating=4 Rating (2)=5"]);
    }

    #[test]
    fn a_cell_spans_rows_without_cells_but_no_sections() {
        let covered =
            "<table><tr><th>id<th>text<tr><td rowspan=2>1<td rowspan=2>a</tr><tr></tr><tr><td>2<td>b</table>";
        check("a.html", covered, "text", "a|b");
        let head =
            "<table><thead><tr><th rowspan=2>id<th>text</thead><tbody><tr><td>1<td>a<tr><td>2<td>b</table>";
        check("a.html", head, "text", "a|b");
    }

    #[test]
    fn comparisons_in_a_cell_are_no_html() {
        let cell = "we used x<a with n=30 and y>b";
        check("a.csv", format!("id,text\n1,{cell}\n"), "text", cell);
    }

    #[test]
    fn joined_files_keep_their_columns() {
        let joined = "id,text\n1,a\n\u{FEFF}\"id\",\"text\"\n2,b\ntext,id\nc,3\nid,new,text\n4,x,d\n";
        assert_eq!(check("a.csv", joined, "text", "a|b|c|d"), []);
        assert_eq!(fields("a.csv", joined, "text"), ["id=1", "id=2", "id=3", "id=4 new=x"]);
        check("a.csv", "Ferry,Bus,text\nFerry,Bus,a\nFerry,,b\n", "text", "a|b");
    }

    #[test]
    fn columns_with_one_header_stay_apart() {
        let table = "Rate,text,rate,Rate (2),\"Tea,\n & cake\"\n1,a,2,3,4\n";
        assert_eq!(fields("a.csv", table, "text"), ["Rate=1 rate (3)=2 Rate (2)=3 Tea, & cake=4"]);
        let notes = extract("a.csv", table, "text", true, None).unwrap().notes;
        assert_eq!(notes, [Remark::SameHeaders { names: "rate (3)".to_owned() }]);
        assert_eq!(preview("a.csv", "a,a\nb,c d\n").tables[0].columns[1].field_name(), "a (2)");

        let question = "é".repeat(limits::FIELD_NAME_BYTES_MAX / 2);
        let grid = format!("text,{question} tea,{question} cake\na,1,2\n");
        let grid = extract("a.csv", grid, "text", true, None).unwrap().fields.remove(0);
        assert!(grid.iter().all(|(name, _)| name.len() <= limits::FIELD_NAME_BYTES_MAX));
        assert!(grid[0].0.ends_with(" tea") && grid[1].0.ends_with(" cake"));
    }

    #[test]
    fn a_missing_value_is_no_word() {
        let from_r = "\"land\",\"text\"\n\"NA\",\"a\"\nNA,\"NA\"\n\"UK\",NA\n";
        assert_eq!(fields("a.csv", from_r, "text"), ["land=NA", ""]);
        assert_eq!(fields("a.csv", "land,text\nNA,a\n\\N,None\nUK,\\N\nUK,#N/A\n", "text"), ["land=NA", ""]);
    }

    #[test]
    fn one_note_names_all_leftovers_with_a_count_and_an_example() {
        let table = "by,text\nZoÃ«,green thÃ©\nAnn,we<U+2019>ll\nAnn,naÃ¯ve\nAnn,one\\ntwo\n";
        let [note] = &check("a.csv", table, "text", r"green thé|we’ll|naïve|one\ntwo")[..] else {
            panic!()
        };
        let note = note.to_string();
        for part in ["letters in 2 cells, such as \"thÃ©\"", "\"we<U+2019>ll\"", r"one\ntwo"] {
            assert!(note.contains(part), "{note}");
        }
        assert_eq!(fields("a.csv", table, "text")[0], "by=Zoë");
    }

    #[test]
    fn quotes_that_swallow_rows_are_named() {
        let notes = check("a.csv", "id,text,n\n1,\"a,x\n2,b,y\n3,5\",z\n", "text", "a,x 2,b,y 3,5");
        assert_eq!(notes, [Remark::SwallowedRows { count: 1, first: 2 }]);
        assert_eq!(check("a.csv", "id,text\n1,\"a\nwell, b\nso, c\"\n", "text", "a well, b so, c"), []);
        assert!(refusal("a.csv", "\"id,\"\"text\"\"\"\n\"1,\"\"a\"\"\"\n", "text").contains("one cell"));
    }

    #[test]
    fn each_row_may_be_a_text_with_the_other_columns_as_its_fields() {
        let numbers = "n,text\n1.0,a\n1.5E+01,b\n１２,c\n1.50,d\n007,e\n";
        assert_eq!(fields("a.csv", numbers, "text"), ["n=1", "n=15", "n=12", "n=1.50", "n=007"]);
        let table = "Year,Answer,name\n1990.0,yes<br>please,Ann\n 1991 ,no,\"Ann\n\"\n1992,,Bob\n,maybe,\n";
        let texts = extract("t.csv", table, "answer", true, None).unwrap();
        let names: Vec<&str> = texts.texts.iter().map(|(name, ..)| name.as_str()).collect();
        assert_eq!(
            (names, texts.all()),
            (vec!["Ann", "Ann (2)", "t.csv, row 5"], "yes\npleasenomaybe".to_owned())
        );
        assert_eq!(texts.notes, [Remark::HtmlInCells { count: 1 }, Remark::RowsWithoutText { empty: 1 }]);
        assert_eq!(fields("t.csv", table, "answer"), ["Year=1990 name=Ann", "Year=1991 name=Ann", ""]);
        let read = |table: &str| extract("t.csv", table, "text", true, None);
        assert!(matches!(read("text,year\n,1990\n"), Err(Refusal::EmptyColumn)));
        let long = "text\n".to_owned() + &"x\n".repeat(limits::TABLE_TEXTS_MAX);
        assert!(read(&long).is_ok());
        assert!(matches!(read(&(long + "x")), Err(Refusal::TooManyRows { .. })));
    }

    proptest! {
        #[test]
        fn what_a_csv_writer_quotes_is_read_back(
            rows in prop::collection::vec(["[a-cé,;\" \t\n]{0,8}", "[a-c]{1,2}[a-cé,;\" \t\n]{0,8}"], 2..8),
            delimiter in prop::sample::select(&[",", ";", "|"][..]),
            end in prop::sample::select(&["\n", "\r\n"][..]),
        ) {
            let quoted = |cell: &String| match cell.contains([',', ';', '"', '\n']) {
                true => format!("\"{}\"", cell.replace('"', "\"\"")),
                false => cell.clone(),
            };
            let lines: String = rows.iter().map(|[other, text]| ["7", &quoted(text), &quoted(other)].join(delimiter) + end).collect();
            let texts = extract("a.csv", ["id", "text", "other"].join(delimiter) + end + &lines, "text", false, None).unwrap();
            prop_assert_eq!(texts.all(), rows.iter().map(|[_, text]| format!("{text}\x0B\n")).collect::<String>());
            prop_assert_eq!(texts.notes, []);
        }
    }
}

mod nested {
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
        let whisper = r#"{"text": " We go. Now.", "segments": [{"id": 0, "text": " We go."}, {"id": 1, "text": " Now."}]}"#;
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
                let options = Options {
                    encoding: None,
                    column: Some(TextColumn { name: "text".into(), by_row: true }),
                };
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
            (
                "a.po",
                "msgid \"\"\nmsgstr \"no\"\n\n# no\nmsgctxt \"no\"\nmsgid \"a\"\nmsgstr \"\"\n\"b\\n\"\n",
            ),
        ] {
            assert!(matches!(check(name, file, "", "a")[..], [Remark::OneColumn { .. }]));
            check(name, file, "target", "b");
        }
        let tier = |about: &str, text: &str| {
            format!("<TIER {about}><ANNOTATION_VALUE>{text}</ANNOTATION_VALUE></TIER>")
        };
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
}

mod documents {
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
        assert_eq!(
            fields("a.docx", word(&format!("<tbl>{rows}</tbl>")), "text"),
            ["team=red", "team=red", ""]
        );
    }

    #[test]
    fn an_option_that_does_not_apply_is_reported() {
        let unused = Remark::ColumnNotUsed { name: "x".to_owned(), others: String::new() };
        for (name, file) in [("a.txt", "a"), ("a.eml", "To: b\n\na"), ("a.xml", "<TEI><text>a</text></TEI>")]
        {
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
        check(
            "a.qmd",
            "[as the long study of @no shows] {x = 1}",
            "",
            "[as the long study of shows] {x = 1}",
        );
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
        check(
            "a.srt",
            cues(&["a b", "a b\n ", "a b\nc d", "c d", "c d\nc d", "c d\ne"]),
            "",
            "a b c d c d e",
        );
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
}

mod chats {
    use super::*;

    #[test]
    fn whatsapp_is_a_table_in_every_language() {
        for (stamp, date) in [
            ("13/04/2026, 09:12 - ", "2026-04-13"),
            ("4/13/26, 9:12\u{202F}PM - ", "2026-04-13"),
            ("[13.04.26, 09:12:00] ", "2026-04-13"),
            ("2026-04-03 09.12 - ", "2026-04-03"),
            ("2026. 4. 13. 오후 9:12 - ", "2026-04-13"),
            ("١٣/٤/٢٠٢٦، ٩:١٢ م - ", "2026-04-13"),
            ("03/04/26 9:12 p. m. - ", "03/04/26"),
            ("13.04.26, 3:13 nachmittags - ", "2026-04-13"),
        ] {
            let chat = [
                "Mira named the group \"a: b\"",
                "Mira: a: b\nc",
                "Owen: <Medien ausgeschlossen>",
                "Owen: IMG-1.jpg (file attached)\nd <This message was edited>",
            ];
            let chat = chat.map(|line| format!("{stamp}{line}\r\n")).concat();
            assert_eq!(check("a.txt", &chat, "message", "a: b c|d"), [Remark::ChatNotices { count: 2 }]);
            let first = &fields("a.txt", &chat, "message")[0];
            assert!(
                first.starts_with(&format!("date={date} time=")) && first.ends_with("sender=Mira"),
                "{first}"
            );
            assert_eq!(extract("a.txt", &chat, "", false, None).unwrap().notes, [Remark::Chat]);
        }
    }

    #[test]
    fn what_only_resembles_a_notice_is_a_message() {
        let chat = "13/04/2026, 09:12 - Mira: call\n06 12 34 56 78 - mine\nthanks\n";
        check("a.txt", chat, "message", "call 06 12 34 56 78 - mine thanks");
        check("a.txt", "[13.04.26, 09:12:00] Mira: \u{200F}שלום\n", "message", "שלום");
        let message =
            |text: &str| format!(r#"{{"sender_name":"Mira","timestamp_ms":1000,"content":"{text}"}}"#);
        let chat = format!(
            "[{},{}]",
            message("I never reacted to your message"),
            message("Reacted 👍 to your message")
        );
        check("a.json", chat, "message", "I never reacted to your message");
        check(
            "a.json",
            r#"[{"type":"message","from":"a","date":"2026","text":"a","replies":[{"text":"b"}]}]"#,
            "text",
            "a|b",
        );
    }

    #[test]
    fn mentions_and_emoji_have_no_words_in_any_form_of_an_export() {
        let said = "<@123456789012345678> tea :wave: at 10:30:00 <:cup:123456789012345678>";
        let rule = "=".repeat(62);
        for (name, file) in [
            ("messages.csv", format!("ID,Timestamp,Contents,Attachments\n1,2026-04-03,{said},\n")),
            (
                "a.csv",
                format!("AuthorID,Author,Date,Content,Attachments,Reactions\n1,Mira,2026-04-03,{said},,\n"),
            ),
            (
                "a.csv",
                "ts,user,text\n1,U1,<@U024BE7LH> <https://no|tea> :+1::skin-tone-2: at 10:30:00\n".to_owned(),
            ),
            ("a.json", format!(r#"[{{"Timestamp": "2026-04-03", "Contents": "{said}"}}]"#)),
            (
                "a.txt",
                format!(
                    "{rule}\nGuild: Pier\n{rule}\n\n[4/3/2026 9:12 AM] Mira\n{said}\n\n{{Reactions}}\nno\n\n{rule}\nExported 1\n"
                ),
            ),
        ] {
            check(name, file, "message", "tea at 10:30:00");
        }
        // In any other table, only the codes are certain.
        check("a.csv", format!("id,text\n1,{said} <#1>\n"), "text", "tea :wave: at 10:30:00 <#1>");
    }

    #[test]
    fn the_photos_of_a_chat_are_no_failure() {
        let chat = "[13.04.26, 09:12:00] Mira: a\n\u{200E}[13.04.26, 09:13:00] Mira: \u{200E}image omitted\n";
        let zip = zip_of(&[("_chat.txt", chat.as_bytes()), ("1.jpg", b"\xFF\xD8\xFF\0")]);
        assert_eq!(
            check("a.zip", &zip, "message", "a"),
            [Remark::ChatNotices { count: 1 }, Remark::Media { count: 1 }]
        );
        assert!(extract("a.zip", &zip, "", false, None).unwrap().refused.is_empty());
    }

    #[test]
    fn json_exports_have_a_date_a_sender_and_a_message() {
        for (key, message) in [
            (
                "text",
                r#"{"type": "message", "date": "2026-04-03", "from": "Zoë", "text": ["ca", {"type": "bold", "text": "fé & tea"}], "text_entities": [{"text": "no"}]}"#,
            ),
            (
                "text",
                r#"{"type": "message", "ts": "1775207520.0001", "user_profile": {"real_name": "Zoë"}, "text": "<@U1> café &amp; <https://no|tea>"}"#,
            ),
            (
                "content",
                r#"{"type": "Default", "timestamp": "2026-04-03T09:12", "author": {"name": "Zoë", "isBot": false}, "content": "<@1> café & tea <:no:2>"}"#,
            ),
            (
                "content",
                r#"{"sender_name": "Zo\u00c3\u00ab", "timestamp_ms": 1775207520000, "content": "caf\u00c3\u00a9 & tea"}"#,
            ),
        ] {
            let chat = format!(r#"{{"name": "no", "messages": [{message}]}}"#);
            for column in [key, "message"] {
                check("a.json", &chat, column, "café & tea");
                let fields = &fields("a.json", &chat, column)[0];
                assert!(fields.contains("date=2026-04-03") && fields.contains("sender=Zoë"), "{fields}");
            }
        }
        assert_eq!(
            check("a.json", r#"["caf\u00c3\u00a9", "NESCAF\u00c9\u00ae"]"#, "", "café|NESCAFÉ®")[0],
            Remark::Repaired
        );
    }
}

#[test]
fn a_preview_lists_the_annotations_of_a_corpus() {
    let conllu = "1\tFerries\tferry\tNOUN\t_\t_\t2\t_\t_\t_\n2\tleft\tleave\tVERB\t_\t_\t0\t_\t_\t_\n";
    let tei = "<TEI><text><w xml:id='a' lemma='ferry' pos='NOUN'>Ferries</w> <w n='2' lemma='leave' pos='VERB'>left</w></text></TEI>";
    for (name, file, columns) in [
        ("a.conllu", conllu, ["lemma", "upos"]),
        ("a.vert", "<s>\nFerries\tferry\tNOUN\nleft\tleave\tVERB\n</s>\n", ["2", "3"]),
        ("a.xml", tei, ["lemma", "pos"]),
    ] {
        let text = preview(name, file);
        let found: Vec<_> = text.annotations.iter().map(|it| (&*it.name, &*it.start)).collect();
        assert_eq!(found, [(columns[0], "ferry leave"), (columns[1], "NOUN VERB")], "{name}");
        assert_eq!((&*text.start, text.notes), ("Ferries left", vec![Remark::Annotations.to_string()]));
    }
}

#[test]
fn a_preview_finds_the_column_with_the_answers() {
    let likeliest = |name: &str, file: &str| {
        let table = preview(name, file).tables.remove(0);
        table.columns[table.text_column.unwrap()].name.clone()
    };
    let rows: String = (0..500).map(|at| format!("guest{at}@example.org,Too late\n")).collect();
    assert_eq!(likeliest("a.csv", &format!("mail,answer\n{rows}")), "answer");
    assert_eq!(
        likeliest("a.json", r#"[{"role": "a", "content": [{"type": "text", "text": "b c"}]}]"#),
        "content"
    );
    let survey = "Results\nwhen,model,url,why\n2026-04-03,Echo Dot (2nd generation),https://a.org/one/two/three,Too quiet for me\n\
        2026-04-04,Echo Dot (2nd generation),https://a.org/four/five/six,\n2026-04-05,Echo Dot (2nd generation),,Works as it should\n";
    let text = preview("a.csv", survey);
    let [table] = &text.tables[..] else { panic!("{text:?}") };
    assert_eq!((text.is_table, table.records, table.rows.len(), table.text_column), (true, 3, 2, Some(3)));
    assert_eq!((table.columns[3].filled, table.columns[1].examples.len()), (2, 1));
    assert_eq!(text.notes, [Remark::HeaderRows { count: 1 }.to_string()]);

    let page = preview("a.html", "<p>Before<table><tr><td>a<td>a<tr><td>b<td>c d</table>");
    let names: Vec<&str> = page.tables[0].columns.iter().map(|column| column.name.as_str()).collect();
    assert_eq!((page.is_table, &*page.start, names), (false, "Before a a b c d", vec!["1", "2"]));
}
