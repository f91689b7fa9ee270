//! Tests on .doc files built in memory.

use super::*;
use crate::testing::text_of;
use std::io::Write as _;

fn text(streams: &[(&str, Vec<u8>)]) -> Result<String, Refusal> {
    let mut file = CompoundFile::create(Cursor::new(Vec::new())).unwrap();
    for (name, bytes) in streams {
        file.create_stream(name).unwrap().write_all(bytes).unwrap();
    }
    text_of(|out| read(file, &Budget::default(), out))
}

/// Builds a main stream: a header with the given (offset, value) pairs, followed by `text`.
fn document(numbers: &[(usize, u32)], text: &[u8]) -> Vec<u8> {
    let mut bytes = vec![0; 0x400];
    for (at, number) in numbers {
        bytes[*at..at + 4].copy_from_slice(&number.to_le_bytes());
    }
    [&bytes, text].concat()
}

#[test]
fn footnotes_and_text_boxes_are_read_but_headers_are_not() {
    let main = document(
        &[(0, 0x00C1_A5EC), (0x4C, 5), (0x50, 5), (0x54, 5), (0x64, 4), (0x01A6, 21)],
        b"text\rnote\rhead\rbox\r",
    );
    let offset = 0x4000_0000u32 | 0x800;
    let pieces =
        [&[2, 16, 0, 0, 0][..], &[0; 4], &19u32.to_le_bytes(), &[0; 2], &offset.to_le_bytes(), &[0; 2]];
    let streams = [("WordDocument", main), ("0Table", pieces.concat())];
    assert_eq!(text(&streams).unwrap(), "text\nnote\nbox\n");
}

#[test]
fn the_code_page_of_word_95_is_detected() {
    let russian = "В нашей деревне пекарня открывается в шесть утра, и хлеб ещё тёплый.\r";
    let bytes = encoding_rs::WINDOWS_1251.encode(russian).0.into_owned();
    let numbers = |magic| [(0, magic), (0x18, 0x400), (0x34, bytes.len() as u32)];
    let read = text(&[("WordDocument", document(&numbers(0x0068_A5DC), &bytes))]);
    assert_eq!(read.unwrap(), russian.replace('\r', "\n"));
    let older = text(&[("WordDocument", document(&numbers(0x002D_A5DB), &bytes))]);
    assert!(matches!(older, Err(Refusal::Unread { .. })));
}

/// Reads a Word 97 file of (text, modifiers) runs. Character style 0 is hidden, and style 1 is based on it.
fn formatted(runs: &[(&str, &[u8])], piece_changes: u16) -> String {
    let (mut letters, mut page) = (Vec::new(), [0; 512]);
    (page[1], page[511]) = (6, runs.len() as u8);
    for (at, (run, list)) in runs.iter().enumerate() {
        letters.extend(run.encode_utf16().flat_map(u16::to_le_bytes));
        page[4 * at + 4..][..4].copy_from_slice(&(0x600 + letters.len() as u32).to_le_bytes());
        let entry = 128 + 16 * at;
        (page[4 * runs.len() + 4 + at], page[entry]) = ((entry / 2) as u8, list.len() as u8);
        page[entry + 1..][..list.len()].copy_from_slice(list);
    }
    let length = letters.len() as u32 / 2;
    let pieces = [
        &[2, 16, 0, 0, 0, 0, 0, 0, 0][..],
        &length.to_le_bytes(),
        &[0, 0, 0, 6, 0, 0],
        &piece_changes.to_le_bytes(),
    ];
    let index = [0x600, 0x600 + 2 * length, 2].map(u32::to_le_bytes);
    let styles = [4, 2, 4, 14, 0, 0xFFF2, 0, 0, 3, 0x083C, 0x81, 10, 0, 2, 0, 0, 0].map(u16::to_le_bytes);
    let header =
        [(0, 0x00C1_A5EC), (0x4C, length), (0x01A6, 21), (0xFA, 21), (0xFE, 12), (0xA2, 33), (0xA6, 34)];
    let main = document(&header, &[&page[..], &letters].concat());
    text(&[("WordDocument", main), ("0Table", [pieces.concat(), index.concat(), styles.concat()].concat())])
        .unwrap()
}

#[test]
fn deleted_and_hidden_text_is_skipped() {
    let (deleted, toggled, styled) = (&[0, 8, 1][..], &[0x3C, 8, 0x81][..], &[0x30, 0x4A, 1, 0][..]);
    let both = [styled, toggled].concat();
    let runs = [("sun", &[][..]), ("no\r", deleted), ("no", toggled), ("no", styled), ("set", &both)];
    assert_eq!(formatted(&runs, 0), "sunset\n");
    assert_eq!(formatted(&runs, 0x0100 | 65 << 1), "");
}

#[test]
fn cells_end_records_and_raised_digits_stay_raised() {
    assert_eq!(
        formatted(&[("a\x0Bkm", &[]), ("2", &[0x48, 0x2A, 1]), ("\x072\x07\x07", &[])], 0),
        "a\nkm²\x0B\n2\x0B\n"
    );
}

#[test]
fn fields_show_their_result_or_the_word_under_furigana() {
    let fields = "\x13IF \x13PAGE\x14no\x15\x14yes\x15 \x13EQ \\* jc2 \\o\\ad(\\s\\up 9(むら),村)\x15";
    assert_eq!(formatted(&[(fields, &[])], 0), "yes 村\n");
}

#[test]
fn word_95_may_have_two_bytes_per_character() {
    let japanese = "村のパン屋は朝の六時に開きます。";
    let mut bytes = encoding_rs::SHIFT_JIS.encode(japanese).0.into_owned();
    bytes.chunks_mut(2).for_each(<[u8]>::reverse);
    bytes.extend(b"I\0\x92\x10m\0");
    let header = [(0, 0x0068_A699), (8, 0x1000 << 16), (0x18, 0x400), (0x34, bytes.len() as u32 / 2)];
    assert_eq!(text(&[("WordDocument", document(&header, &bytes))]).unwrap(), format!("{japanese}I’m\n"));
}
