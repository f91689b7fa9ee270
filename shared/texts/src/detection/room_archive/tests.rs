use super::*;
use crate::detection::extraction::extract;
use crate::testing::{Collected, collect};
use crate::{Extraction, Options};

/// Has the texts `a` and `c`, and lacks `b`.
fn archive(text: &[u8]) -> Vec<u8> {
    let entry = |name: &str| (name.to_owned(), [("year".to_owned(), "2026".to_owned())].into());
    let index = index(["a", "b", "c"].into_iter().map(entry));
    let mut file = Vec::new();
    // The last size makes a ZIP64 entry.
    let sizes = [text.len() as u64, 0, 1 << 31].into_iter();
    write_intact(&index, b"", sizes, |at| at != 1, |_, out| out.write_all(text), &mut file).unwrap();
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
    let index = super::index(names.into_iter().map(|name| (name.to_owned(), Default::default())));
    let files: Vec<&str> = index.iter().map(|entry| &entry.file["texts/".len()..]).collect();
    assert_eq!(files, ["_.._a.txt", "Essay.txt", "essay (3).txt", "_CON.txt", "_.txt", "C__b_.txt"]);
}
