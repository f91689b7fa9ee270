//! Tests of CSV and other delimited files.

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
    for (table, column) in [(&*qualtrics, "Q1"), (&qualtrics, "why?"), (&qualtrics, "3"), (workbook, "Q1")] {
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
    let [note] = &check("a.csv", table, "text", r"green thé|we’ll|naïve|one\ntwo")[..] else { panic!() };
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
