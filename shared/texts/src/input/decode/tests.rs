use super::*;
use crate::testing::{Collected, collect, zip_of};
use crate::{Evidence, Options, Refusal, Remark, TextColumn};
use encoding_rs::{GBK, ISO_2022_JP, ISO_8859_2, SHIFT_JIS, UTF_16BE, UTF_16LE, WINDOWS_1251, WINDOWS_1252};

const RUSSIAN: &str = "В нашей деревне пекарня открывается в шесть утра, и хлеб ещё тёплый.\n";
const GERMAN: &str = "Die Bäckerei öffnet um sechs. Samstags gehen wir früh dorthin.\n";
const CHINESE: &str = "村里的面包店早上六点开门，面包还是热的。我们星期六去那里。\n";
const JAPANESE: &str = "村のパン屋は朝六時に開きます。\n";

fn encoded(text: &str, encoding: &'static Encoding) -> Vec<u8> {
    if encoding == UTF_16LE {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    } else if encoding == UTF_16BE {
        text.encode_utf16().flat_map(u16::to_be_bytes).collect()
    } else {
        encoding.encode(text).0.into_owned()
    }
}

fn read(name: &str, file: &[u8], encoding: Option<&'static Encoding>) -> Collected {
    collect(name, file, Options { encoding, column: None }).unwrap_or_else(|why| panic!("{name}: {why}"))
}

fn evidence(texts: &Collected) -> (&'static Encoding, Evidence) {
    let found = texts.metadata.encoding.expect("a text file has an encoding");
    (found.encoding, found.by)
}

/// Yields one byte at a time, as a slow pipe might.
struct Trickle<'a>(&'a [u8]);

impl Read for Trickle<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        (&mut self.0).take(1).read(buffer)
    }
}

#[test]
fn the_guess_waits_for_the_first_byte_that_is_not_ascii() {
    for (words, encoding) in [
        (RUSSIAN, WINDOWS_1251),
        (GERMAN, WINDOWS_1252),
        (CHINESE, GBK),
        (JAPANESE, SHIFT_JIS),
        (JAPANESE, ISO_2022_JP),
        (RUSSIAN, UTF_8),
    ] {
        for ascii_bytes in [0, HEAD_BYTES - 1, HEAD_BYTES, 20 * WINDOW_BYTES] {
            let text = format!("{}{words}", " ".repeat(ascii_bytes));
            let file = encoded(&text, encoding);

            let texts = read("a.txt", &file, None);
            let by = if encoding == UTF_8 { Evidence::Form } else { Evidence::Guess };
            assert_eq!((evidence(&texts), &texts.notes[..]), ((encoding, by), &[][..]), "{ascii_bytes}");
            assert!(texts.all() == text);
        }
    }
}

#[test]
fn the_text_does_not_depend_on_the_sizes_of_reads() {
    let text = "plain\n".repeat(HEAD_BYTES) + &JAPANESE.repeat(WINDOW_BYTES / 16);
    for encoding in [SHIFT_JIS, ISO_2022_JP, UTF_8] {
        let file = encoded(&text, encoding);
        let sources: [Box<dyn Read>; 2] = [Box::new(&file[..]), Box::new(Trickle(&file))];
        for source in sources {
            let mut decoded = Decoded::new(source, None, None).keeping_utf_8();
            let mut all = Vec::new();
            io::copy(&mut io::BufReader::with_capacity(READ_BYTES, &mut decoded), &mut all).unwrap();

            assert!(all == text.as_bytes());
            assert_eq!(
                decoded.found().map(|found| (found.encoding, found.has_errors)),
                Some((encoding, false))
            );
        }
    }
}

#[test]
fn an_escape_may_begin_iso_2022_jp_but_colours_decide_nothing() {
    assert_eq!(read("a.txt", &encoded(JAPANESE, ISO_2022_JP), None).all(), JAPANESE);

    let log = format!("\x1B[31mred\x1B[0m\n{}{GERMAN}", "plain\n".repeat(WINDOW_BYTES));
    assert!(read("a.log", &encoded(&log, WINDOWS_1252), None).all() == log);
}

#[test]
fn a_byte_order_mark_overrides_the_user_who_overrides_a_declaration() {
    for encoding in [UTF_8, UTF_16LE, UTF_16BE] {
        let texts = read("a.txt", &encoded("\u{FEFF}früh", encoding), Some(WINDOWS_1251));
        assert_eq!((texts.all().as_str(), evidence(&texts)), ("früh", (encoding, Evidence::Told)));
    }

    let page = "<meta charset=latin2><p>żółć";
    let declared = read("a.html", &encoded(page, ISO_8859_2), None);
    assert_eq!((declared.all().trim(), evidence(&declared)), ("żółć", (ISO_8859_2, Evidence::Declared)));
    assert_eq!(read("a.html", page.as_bytes(), Some(UTF_8)).all().trim(), "żółć");
}

#[test]
fn a_declaration_that_cannot_describe_the_bytes_does_not_garble_them() {
    let xml = "<?xml version='1.0' encoding='utf-16'?><p>früh</p>";
    let mail = "From: a@example.org\nSubject: Times\nContent-Type: text/plain; charset=US-ASCII\n\nfrüh";
    for (name, file) in [("a.xml", xml), ("a.eml", mail)] {
        assert_eq!(read(name, file.as_bytes(), None).all().trim(), "früh", "{name}");
    }
}

#[test]
fn undecodable_bytes_are_reported_once_wherever_they_are() {
    let undecodable = Remark::Undecodable { encoding: "UTF-8" };
    let check = |name: &str, file: &[u8], column: Option<TextColumn>| {
        let texts = collect(name, file, Options { encoding: None, column }).unwrap();
        let times = texts.notes.iter().filter(|note| **note == undecodable).count();
        assert_eq!(times, 1, "{name}");
    };

    let valid = GERMAN.repeat(WINDOW_BYTES / 16);
    for end in [&b"caf\xE9 noir"[..], b"caf\xC3"] {
        check("a.txt", &[valid.as_bytes(), end].concat(), None);
        check("a.md", &[valid.as_bytes(), end].concat(), None);
    }
    check("a.html", b"<meta charset=utf-8><p>caf\xE9 noir", None);

    let parts = b"From: a@example.org\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\nfine\n\
        --b\nContent-Type: text/plain; charset=utf-8\n\ncaf\xE9 noir\n--b--\n";
    check("a.eml", parts, None);

    let lines = "{\"text\": \"früh\"}\n".repeat(WINDOW_BYTES / 8);
    let lines = [lines.as_bytes(), b"{\"text\": \"caf\xE9\"}\n"].concat();
    for by_row in [false, true] {
        check("a.jsonl", &lines, Some(TextColumn { name: "text".to_owned(), by_row }));
    }
    assert!(undecodable.to_string().contains("--encoding"));
}

#[test]
fn utf_16_without_a_byte_order_mark_is_refused_until_it_is_specified() {
    for text in [GERMAN, RUSSIAN, CHINESE, "1000,2000\n"] {
        for encoding in [UTF_16LE, UTF_16BE] {
            let file = encoded(text, encoding);
            assert_eq!(read("a.txt", &file, Some(encoding)).all(), text);

            let why = collect("a.txt", &file, Options::default()).err().expect("a refusal");
            assert!(why.hint().contains("--encoding"), "{text}: {why}");
        }
    }
}

#[test]
fn a_text_full_of_nuls_does_not_affect_the_others_in_its_archive() {
    let wide = encoded(GERMAN, UTF_16LE);
    let archive = zip_of(&[("a.md", &wide[..]), ("b.txt", b"one\0two three\0\0four\n")]);

    let texts = read("a.zip", &archive, None);
    assert_eq!(texts.refused, [("a.zip/a.md".to_owned(), Refusal::FullOfNuls.to_string())]);
    assert_eq!(texts.all(), "one\0two three\0\0four\n");
}
