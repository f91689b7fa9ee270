//! File format detection.
//!
//! Extensions are often wrong or missing, so magic numbers decide first. The name only distinguishes text-based
//! formats.

mod textual;

pub use textual::{Layout, is_json, layout, other_markup};

use crate::input::bytes::{count, count_if, has};
use crate::input::refusal::{BINARY, SAVE_AS_DOCX};
use crate::input::unpack::Compression;
use crate::input::{Fraction, Kind, has_extension};
use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};

/// Of the bytes. Old programs leave a few control characters in a text, but random data has six times as many.
const CONTROLS_MAX: Fraction = Fraction(1, 50);

/// A file's outermost format, which selects its reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Text(Kind),
    Compressed(Compression),
    Tar,
    /// An archive, an office document or an EPUB, depending on its entries.
    Zip,
    /// Compound File Binary (OLE2), the container of Microsoft Office before 2007.
    Compound,
    /// A format without text, and its description.
    Other(&'static str),
    /// An unsupported format: its description, and a hint on how to convert it.
    Unread(&'static str, &'static str),
}

const UNPACK: &str = "unpack it, and add the extracted files";
const SAVE_AS_CSV: &str = "export the table with the texts as CSV";
const KINDLE: Format = Format::Unread("a Kindle book", "convert it to EPUB, for example with Calibre");
const OLD_EXCEL: Format = Format::Unread("a workbook of Excel 4 or earlier", "save it as .xlsx");

/// Magic numbers, as (offset, bytes, format). The first match wins.
const SIGNATURES: &[(usize, &[u8], Format)] = &[
    (0, b"PK\x03\x04", Format::Zip),
    (0, b"PK\x05\x06", Format::Zip),
    // Split archives that fit in one segment.
    (0, b"PK\x07\x08", Format::Zip),
    (0, b"PK00PK\x03\x04", Format::Zip),
    (0, b"\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1", Format::Compound),
    (0, b"{\\rtf", Format::Text(Kind::RichText)),
    (0, b"\x1F\x8B", Format::Compressed(Compression::Gzip)),
    (0, b"BZh", Format::Compressed(Compression::Bzip2)),
    (0, b"\xFD7zXZ\0", Format::Compressed(Compression::Xz)),
    (0, b"\x28\xB5\x2F\xFD", Format::Compressed(Compression::Zstd)),
    (0, b"\x50\x2A\x4D\x18", Format::Compressed(Compression::Zstd)),
    (0, b"PAR1\x15", Format::Text(Kind::Parquet)),
    (0, b"ARROW1\0\0", Format::Text(Kind::Arrow)),
    (0, b"PARE", Format::Unread("an encrypted Parquet file", "save it without encryption")),
    (0, b"FEA1", Format::Unread("a Feather file of version 1", "save it as Parquet or CSV")),
    (0, b"Obj\x01", Format::Unread("an Avro file", SAVE_AS_CSV)),
    (0, b"$FL2@", Format::Unread("an SPSS data set", SAVE_AS_CSV)),
    (0, b"$FL3@", Format::Unread("an SPSS data set", SAVE_AS_CSV)),
    (0, b"<stata_dta>", Format::Unread("a Stata data set", SAVE_AS_CSV)),
    (0, b"X\n\0\0\0", Format::Unread("an R data file", SAVE_AS_CSV)),
    (0, b"RDX", Format::Unread("an R data file", SAVE_AS_CSV)),
    (0, b"\x80\x04\x95", Format::Unread("a Python pickle", SAVE_AS_CSV)),
    (0, b"\x80\x05\x95", Format::Unread("a Python pickle", SAVE_AS_CSV)),
    (0, b"\x89HDF\r\n", Format::Unread("an HDF5 file", SAVE_AS_CSV)),
    (257, b"ustar", Format::Tar),
    (0, b"\x89PNG\r\n\x1A\n", Format::Other("a picture (PNG)")),
    (0, b"\xFF\xD8\xFF", Format::Other("a picture (JPEG)")),
    (0, b"GIF8", Format::Other("a picture (GIF)")),
    (0, b"II*\0", Format::Other("a picture (TIFF)")),
    (0, b"MM\0*", Format::Other("a picture (TIFF)")),
    (8, b"WEBP", Format::Other("a picture (WebP)")),
    (4, b"ftypheic", Format::Other("a picture (HEIC)")),
    (4, b"ftypavif", Format::Other("a picture (AVIF)")),
    (0, b"AT&TFORM", Format::Other("a scan (DjVu)")),
    (4, b"ftyp", Format::Other("a film or a sound recording (MP4)")),
    (0, b"\x1A\x45\xDF\xA3", Format::Other("a film (Matroska)")),
    (8, b"AVI ", Format::Other("a film (AVI)")),
    (8, b"WAVE", Format::Other("a sound recording (WAV)")),
    (0, b"ID3", Format::Other("a sound recording (MP3)")),
    (0, b"OggS", Format::Other("a sound recording (Ogg)")),
    (0, b"fLaC", Format::Other("a sound recording (FLAC)")),
    (0, b"\x7FELF", Format::Other("a program")),
    (0, b"MZ", Format::Other("a program (Windows)")),
    (0, b"\xCF\xFA\xED\xFE", Format::Other("a program (macOS)")),
    (0, b"\xCA\xFE\xBA\xBE", Format::Other("a program")),
    (0, b"\0asm", Format::Other("a program (WebAssembly)")),
    (0, b"SQLite format 3\0", Format::Unread("a database (SQLite)", SAVE_AS_CSV)),
    (0, b"7z\xBC\xAF\x27\x1C", Format::Unread("an archive (7z)", UNPACK)),
    (0, b"Rar!\x1A\x07", Format::Unread("an archive (RAR)", UNPACK)),
    (0, b"\x04\x22\x4D\x18", Format::Unread("a compressed file (LZ4)", UNPACK)),
    (0, b"\x1F\x9D", Format::Unread("a compressed file (.Z)", UNPACK)),
    (0, b"LZIP\x01", Format::Unread("a compressed file (lzip)", UNPACK)),
    (0, b"\xDB\xA5\x2D\0", Format::Unread("a Word 2 document", SAVE_AS_DOCX)),
    (0, b"\x09\x02\x06\0", OLD_EXCEL),
    (0, b"\x09\x04\x06\0", OLD_EXCEL),
    (0, b"\x1B$)C", Format::Unread("a text in ISO-2022-KR", "save it in UTF-8")),
    (60, b"BOOKMOBI", KINDLE),
    (60, b"TEXtREAd", KINDLE),
    (0, b"TPZ0", KINDLE),
    (0, b"CONT\x02\0", KINDLE),
    (0, b"\xEADRMION\xEE", KINDLE),
    (0, b"\xFFWPC", Format::Unread("a WordPerfect document", SAVE_AS_DOCX)),
    (0, b"\0\x01\0\0\0", Format::Other("a font")),
    (0, b"OTTO", Format::Other("a font")),
    (0, b"wOF", Format::Other("a font")),
];

/// Detects a file's format. `head` is its first [`HEAD_BYTES`](crate::HEAD_BYTES), or all of a shorter file.
pub fn detect(name: &str, head: &[u8]) -> Format {
    let has_signature = |(at, signature, _): &&(usize, &[u8], Format)| {
        head.get(*at..).is_some_and(|rest| rest.starts_with(signature))
    };
    if is_rtf_with_bom(head) {
        return Format::Text(Kind::RichText);
    }
    if let Some((_, signature, format)) = SIGNATURES.iter().find(has_signature) {
        // A printable signature such as "MZ" could also be the start of a text.
        let is_text = matches!(format, Format::Other(_) | Format::Unread(..))
            && signature.iter().all(|byte| matches!(byte, b' '..=b'~'))
            && !head.iter().any(|byte| *byte < b'\t');
        return if is_text { Format::Text(textual::detect(name, head)) } else { *format };
    }
    // A stream begins with a marker, the length of its schema, and the offset of that schema's root.
    if matches!(head, [0xFF, 0xFF, 0xFF, 0xFF, _, _, _, 0, 4..=32, 0, 0, 0, ..]) {
        return Format::Text(Kind::Arrow);
    }
    if head.starts_with(b"bplist") && (has(head, b"WebMainResource") || has_extension(name, "webarchive")) {
        return Format::Unread("a Safari web archive", "open it in Safari, and save it as Page Source");
    }
    // Some programs write extra bytes before the PDF header.
    if has(&head[..head.len().min(1024)], b"%PDF-") {
        return Format::Text(Kind::Pdf);
    }
    if is_old_tar(head) {
        return Format::Tar;
    }
    if is_utf_32(head) {
        return Format::Unread("a text in UTF-32", "save it in UTF-8");
    }
    if let Some(format) =
        UNSUPPORTED_MARKUP.iter().find(|(signature, _)| has(head, signature)).map(|(_, format)| *format)
    {
        return format;
    }
    if is_binary(head) { Format::Other(BINARY) } else { Format::Text(textual::detect(name, head)) }
}

/// Like [`detect`], for a file whose encoding the user may have specified. Without a byte order mark, UTF-16 can look binary.
pub fn detect_in(name: &str, head: &[u8], specified: Option<&'static Encoding>) -> Format {
    let is_utf_16 = specified.is_some_and(|encoding| encoding == UTF_16LE || encoding == UTF_16BE);
    match detect(name, head) {
        Format::Other(BINARY) if is_utf_16 => Format::Text(textual::detect(name, head)),
        format => format,
    }
}

/// Unsupported text-based formats, whose markup would be counted as words if they were read as plain text.
const UNSUPPORTED_MARKUP: [(&[u8], Format); 2] = [
    (b"progid=\"Word.Document\"", Format::Unread("a Word document in XML", SAVE_AS_DOCX)),
    (b"<pkg:package", Format::Unread("an Office document in XML", "save it as .docx, .xlsx or .pptx")),
];

/// Detects pre-POSIX tar, which has no magic number, by the octal checksum in its first header.
fn is_old_tar(head: &[u8]) -> bool {
    let Some(block) = head.first_chunk::<512>() else { return false };
    let digits =
        block[148..156].iter().skip_while(|byte| **byte == b' ').take_while(|byte| byte.is_ascii_digit());
    let checksum = digits.fold(0, |sum: u32, digit| sum * 8 + u32::from(digit - b'0'));
    let rest = block[..148].iter().chain(&block[156..]).map(|byte| u32::from(*byte));
    block[0] != 0 && checksum == rest.sum::<u32>() + 8 * u32::from(b' ')
}

/// Whether every four bytes form a plausible code point, in one of the two byte orders.
fn is_utf_32(head: &[u8]) -> bool {
    let is = |read: fn([u8; 4]) -> u32| {
        head.len() >= 8
            && head
                .as_chunks::<4>()
                .0
                .iter()
                .all(|unit| matches!(read([unit[0], unit[1], unit[2], unit[3]]), 9..=0x10_FFFF))
    };
    is(u32::from_le_bytes) || is(u32::from_be_bytes)
}

/// Detects RTF behind a byte order mark, which some text editors add.
fn is_rtf_with_bom(head: &[u8]) -> bool {
    let plain = head.strip_prefix(b"\xEF\xBB\xBF").or_else(|| head.strip_prefix(b"\xFF\xFE"));
    let plain = plain.or_else(|| head.strip_prefix(b"\xFE\xFF"));
    plain.is_some_and(|plain| plain.iter().copied().filter(|byte| *byte != 0).take(5).eq(*b"{\\rtf"))
}

/// Detects binary data by its share of control bytes. NULs alone prove nothing: UTF-16 and some legacy text files have
/// them.
fn is_binary(head: &[u8]) -> bool {
    let has_controls = count_if(head, |byte| (byte < b'\t') | (0x0E..b' ').contains(&byte)) > 0;
    if !has_controls || head.starts_with(b"\xFF\xFE") || head.starts_with(b"\xFE\xFF") {
        return false;
    }
    // UTF-16 has its NULs at either even or odd offsets, and UTF-8 with stray NULs is still valid.
    let is_full_of_zeros = (0..2)
        .all(|parity| CONTROLS_MAX.is_exceeded(count(head.iter().skip(parity).step_by(2), 0), head.len()));
    if is_full_of_zeros && std::str::from_utf8(head).is_err_and(|error| error.error_len().is_some()) {
        return true;
    }
    let control = head.iter().filter(|byte| matches!(byte, 1..9 | 0x0E..0x1A | 0x1C..0x20)).count();
    // Discount the most frequent control byte: in UTF-16, all Cyrillic or Greek letters share one as their high byte.
    let most = (1..0x20).filter(|byte| !matches!(byte, 9..=13)).map(|byte| count(head.iter(), byte)).max();
    CONTROLS_MAX.is_exceeded(control - most.unwrap_or(0).min(control), head.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_are_detected_by_signature_extension_and_content() {
        for (name, head, expected) in [
            ("letter.txt", &b"Dear aunt"[..], Format::Text(Kind::Plain)),
            ("letter", b"", Format::Text(Kind::Plain)),
            ("Page.HTM", b"anything", Format::Text(Kind::WebPage)),
            ("page", b"\xEF\xBB\xBF\r\n<!DOCTYPE html>", Format::Text(Kind::WebPage)),
            ("notes.md", b"# Notes", Format::Text(Kind::Markdown)),
            (
                "letter.fodt",
                b"<?xml version='1.0'?>\n<office:document xmlns",
                Format::Text(Kind::OpenDocument),
            ),
            ("film", b"WEBVTT\n\n", Format::Text(Kind::Subtitles)),
            ("letter.txt", b"{\\rtf1 really", Format::Text(Kind::RichText)),
            ("letter.rtf", b"\xFF\xFE{\0\\\0r\0t\0f\0", Format::Text(Kind::RichText)),
            ("paper", b"\n%PDF-1.4", Format::Text(Kind::Pdf)),
            ("texts.txt", b"PK\x03\x04\x14\0", Format::Zip),
            ("accounts.xls", b"\x09\x04\x06\0\0\0\x10\0", OLD_EXCEL),
            ("name.txt", b"MZ is a country code", Format::Text(Kind::Plain)),
            ("setup.exe", b"MZ\x90\0\x03\0\0\0", Format::Other("a program (Windows)")),
        ] {
            assert_eq!(detect(name, head), expected, "{name}");
        }
        let saved = b"From: <Saved by a browser>\nMIME-Version: 1.0\nContent-Type: multipart/related;\n";
        assert_eq!(detect("page.mhtml", saved), Format::Text(Kind::WebArchive));
        let mut tar = [0; 1024];
        tar[..8].copy_from_slice(b"note.txt");
        tar[148..156].copy_from_slice(b"  2104\0 ");
        assert_eq!(detect("old.tar", &tar), Format::Tar);
        let wide: Vec<u8> = "wide".chars().flat_map(|letter| u32::from(letter).to_le_bytes()).collect();
        assert!(matches!(detect("wide.txt", &wide), Format::Unread(what, _) if what.contains("UTF-32")));
        let numbers: Vec<u8> = (0..512u32).flat_map(|n| ((n * 37 % 251) << 8).to_be_bytes()).collect();
        assert!(matches!(detect("numbers", &numbers), Format::Other(_)));
        let noise: Vec<u8> = (0..4096u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
        assert!(matches!(detect("noise", &noise), Format::Other(_)));
        let greek: Vec<u8> =
            "Ο φούρνος του χωριού ανοίγει στις έξι".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(detect("greek.txt", &greek), Format::Text(Kind::Plain));
    }
}
