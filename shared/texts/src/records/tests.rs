//! Tables, chats and transcripts as people export them, from the file to its texts. `|` stands for a record boundary.

mod chats;
mod delimited;
mod documents;
mod nested;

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
