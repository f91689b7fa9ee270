use super::*;
use crate::detection::extraction::extract;
use crate::testing::{Collected, collect};
use crate::{Extraction, Options};

/// Has the texts `a` and `c`, and lacks `b`.
struct ThreeTexts<'a>(&'a [u8]);

impl Contents for ThreeTexts<'_> {
    fn bytes(&self, at: usize) -> u64 {
        // The last size makes a ZIP64 entry.
        [self.0.len() as u64, 0, 1 << 31][at]
    }

    fn lost(&mut self, at: usize) -> Vec<String> {
        if at == 1 { vec!["b".to_owned()] } else { Vec::new() }
    }

    fn write(&mut self, _: usize, out: &mut dyn io::Write) -> io::Result<()> {
        out.write_all(self.0)
    }
}

fn index(names: &[&str]) -> Vec<Entry> {
    let fields = BTreeMap::from([("year".to_owned(), "2026".to_owned())]);
    let entry = |name: &&str| Entry { name: name.to_string(), fields: fields.clone(), ..Entry::default() };
    let mut index: Vec<Entry> = names.iter().map(entry).collect();
    name_files(&mut index);
    index
}

fn archive(text: &[u8]) -> Vec<u8> {
    let mut file = Vec::new();
    write(&index(&["a", "b", "c"]), b"", &mut ThreeTexts(text), &mut file).unwrap();
    file
}

/// An archive whose only table has this file, and should have two rows with a field `town`.
fn with_table(csv: &str) -> Vec<u8> {
    let table = TableEntry {
        id: base::ids::DocumentId::from_bytes([1; 10]),
        label: Label::new("a", None, "text"),
        text_columns: vec!["text".to_owned()],
        columns: vec!["town".to_owned()],
        rows: 2,
    };
    let mut index = index(&["a"]);
    index[0].table = Some(table);
    let mut file = Vec::new();
    write(&index, b"", &mut ThreeTexts(csv.as_bytes()), &mut file).unwrap();
    file
}

fn streamed(mut file: &[u8]) -> Result<Collected, Refusal> {
    let mut texts = Collected::default();

    extract(&Extraction::new(Options::default(), None).request(), &mut texts, |reader| {
        reader.large_room(&mut file)
    })?;
    Ok(texts)
}

#[test]
fn both_readers_restore_the_intact_texts_and_name_the_other() {
    let file = archive(b"<p>words ");
    assert!(is_beginning(&file));
    assert_eq!(missing_from(io::Cursor::new(&file)).unwrap(), ["b"]);
    for read in [collect("room.zip", &file, Options::default()).unwrap(), streamed(&file).unwrap()] {
        assert_eq!(read.all(), "<p>words <p>words ");
        assert_eq!([&read.texts[0].0, &read.texts[1].0, &read.refused[0].0], ["a", "c", "b"]);
        assert_eq!(read.fields[1], [("year".to_owned(), "2026".to_owned())]);
    }
}

#[test]
fn a_text_is_known_to_come_from_a_download_whatever_that_is_called() {
    let file = archive(b"words");
    let name = collect("room.zip", &file, Options::default()).unwrap().texts.remove(0).0;
    assert_eq!(collect(&name, &file, Options::default()).unwrap().containers[0], Container::Download);
}

#[test]
fn both_readers_give_the_rows_of_a_table_their_names_and_fields() {
    let file =
        with_table("\u{FEFF}row,name,town,text,typed fields\r\n2,,Oslo,'=1,\r\n5,P5,,\"a\nb\",town\r\n");
    for read in [collect("room.zip", &file, Options::default()).unwrap(), streamed(&file).unwrap()] {
        assert_eq!(read.all(), "=1a\nb");
        assert_eq!([&read.texts[0].0, &read.texts[1].0], ["a, row 2", "P5"]);
        let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        assert_eq!(
            read.fields,
            [vec![field("town", "Oslo"), field("year", "2026")], vec![field("year", "2026")]]
        );
    }
}

#[test]
fn a_table_that_lacks_rows_says_so_and_one_with_other_columns_is_refused() {
    let read = |csv: &str| collect("room.zip", &with_table(csv), Options::default());
    let short = read("row,name,town,text,typed fields\n2,,Oslo,ferry,\n").unwrap();
    assert_eq!((short.all().as_str(), short.refused.len()), ("ferry", 1));

    for csv in [
        "row,name,text,town,typed fields\n2,,ferry,Oslo,\n",
        "row,name,town,text,typed fields\nx,,Oslo,ferry,\n",
    ] {
        assert!(read(csv).is_err_and(|why| why.to_string().contains("its index allows")), "{csv}");
    }
}

#[test]
fn a_stream_that_is_cut_or_corrupt_never_gives_other_texts() {
    let file = archive(b"some words ");
    for at in 0..file.len() {
        let mut corrupt = file.clone();
        corrupt[at] ^= 4;
        for read in [streamed(&file[..at]), streamed(&corrupt)].into_iter().flatten() {
            assert_eq!(read.all(), "some words some words ", "at {at}");
        }
    }
}

#[test]
fn a_large_archive_of_repetitive_texts_is_not_taken_for_a_bomb() {
    let text = vec![b'a'; 4 << 20];
    assert!(((2 * text.len() / archive(&text).len()) as u64) < limits::UNPACKED_RATIO_MAX);
}

#[test]
fn files_stay_in_their_folder_and_differ_on_every_system() {
    let names = ["../../a", "Essay.txt", "essay", "CON", "...", "C:\\b?"];
    let index = index(&names);
    let files: Vec<&str> = index.iter().map(|entry| &entry.file["texts/".len()..]).collect();
    assert_eq!(files, ["_.._a.txt", "Essay.txt", "essay (3).txt", "_CON.txt", "_.txt", "C__b_.txt"]);
}
