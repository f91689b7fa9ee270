//! Small files that are damaged, or made to exhaust a reader.

use crate::tests::{read_all, zipped};
use flate2::Compression;
use flate2::read::{GzEncoder, ZlibEncoder};
use std::io::Read;

fn all_of(mut source: impl Read) -> Vec<u8> {
    let mut bytes = Vec::new();
    source.read_to_end(&mut bytes).unwrap();
    bytes
}

fn gzip(content: &[u8]) -> Vec<u8> {
    all_of(GzEncoder::new(content, Compression::default()))
}

fn tar(text: &[u8], hard_link: bool) -> Vec<u8> {
    let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_gnu());
    header.set_size(text.len() as u64);
    archive.append_data(&mut header, "a.txt", text).unwrap();
    if hard_link {
        header.set_size(0);
        header.set_entry_type(tar::EntryType::Link);
        archive.append_link(&mut header, "b.txt", "a.txt").unwrap();
    }
    archive.into_inner().unwrap()
}

/// One frame with one raw block, as `zstd` writes it for "two words": the checksum is the low half of their XXH64.
#[cfg(feature = "compression")]
const ZSTD: &[u8] = b"\x28\xB5\x2F\xFD\x04\x58\x49\x00\x00two words\x43\xD6\xC5\x10";

#[test]
fn no_flipped_bit_changes_a_packed_text_unnoticed() {
    let text: String = (0..3000).map(|number| format!("w{} ", number * number % 97)).collect();
    let word = format!("<w:document><w:t>{text}</w:t></w:document>");
    let files = [
        ("a.txt.gz", gzip(text.as_bytes())),
        ("a.tar.gz", gzip(&tar(text.as_bytes(), false))),
        ("a.zip", zipped(&[("a.txt", text.as_bytes())])),
        ("a.tar.zip", zipped(&[("a.tar", &tar(text.as_bytes(), false))])),
        ("a.docx", zipped(&[("word/document.xml", word.as_bytes())])),
        #[cfg(feature = "compression")]
        ("a.txt.zst", ZSTD.to_vec()),
        #[cfg(feature = "compression")]
        (
            "a.tar.bz2",
            all_of(bzip2::read::BzEncoder::new(&tar(text.as_bytes(), false)[..], bzip2::Compression::fast())),
        ),
    ];
    for (name, file) in files {
        let whole = read_all(name, &file).unwrap();
        // The first bytes are the signature, without which it is another kind of file.
        for bit in (12 * 8..file.len() * 8).step_by(7) {
            let mut damaged = file.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            if let Ok(read) = read_all(name, &damaged)
                && read.refused.is_empty()
            {
                // No checksum covers the names in an archive, and they decide how an entry is read.
                let is_same_kind = read.texts.first().is_some_and(|text| text.1 == whole.texts[0].1);
                assert!(read.all() == whole.all() || !is_same_kind, "{name}, bit {bit}");
            }
        }
    }
}

#[test]
fn zeros_after_gzip_members_are_padding() {
    let padded = [gzip(b"two "), vec![0; 100], gzip(b"words"), vec![0; 100_000]].concat();
    assert_eq!(read_all("a.gz", &padded).unwrap().all(), "two words");
    assert!(read_all("a.gz", &[gzip(b"words"), b"\0\0something else".to_vec()].concat()).is_err());
}

#[test]
fn a_hard_link_in_a_tar_archive_gets_a_note() {
    let read = read_all("a.tar", &tar(b"words", true)).unwrap();
    assert_eq!((read.all().as_str(), read.refused.len()), ("words", 0));
    assert_eq!(read.notes, [crate::Remark::HardLinks { count: 1 }]);
}

#[cfg(feature = "pdf")]
mod pdf {
    use super::*;

    const TEXT: &str = "BT /F 12 Tf 72 700 Td (open sea) Tj ET\n";

    fn deflate(content: impl Read) -> Vec<u8> {
        all_of(ZlibEncoder::new(content, Compression::fast()))
    }

    fn stream(entries: &str, data: impl AsRef<[u8]>) -> Vec<u8> {
        let head = format!("<<{entries}/Length {}>>\nstream\n", data.as_ref().len());
        [head.as_bytes(), data.as_ref(), b"\nendstream"].concat()
    }

    /// Reads a document of one page. Its content is object 4, and the others follow.
    fn read(
        page: &str,
        resources: &str,
        objects: impl IntoIterator<Item = Vec<u8>>,
    ) -> Result<String, String> {
        let first = [
            "<</Type/Catalog/Pages 2 0 R>>".to_owned(),
            "<</Type/Pages/Kids[3 0 R]/Count 1>>".to_owned(),
            format!(
                "<</Type/Page/Parent 2 0 R/MediaBox[0 0 612 792]/Contents 4 0 R{page}\
                /Resources<</Font<</F<</Subtype/Type1/BaseFont/Helvetica>>>>{resources}>>>>"
            ),
        ];
        let mut file = b"%PDF-1.4\n".to_vec();
        for (object, id) in first.map(String::into_bytes).into_iter().chain(objects).zip(1..) {
            file.extend([format!("{id} 0 obj\n").as_bytes(), &object, b"\nendobj\n"].concat());
        }
        file.extend(b"trailer\n<</Root 1 0 R>>\n");
        read_all("a.pdf", &file).map(|read| read.all()).map_err(|refusal| refusal.to_string())
    }

    #[test]
    fn deeply_nested_colours_do_not_overflow_the_stack() {
        let (content, colour) =
            (stream("", format!("{TEXT}/C cs 0 sc 0 0 1 1 re f")), "/ColorSpace<</C 5 0 R>>");
        let function =
            stream("/FunctionType 4/Domain[0 1]/Range[0 1]", "{".repeat(200_000) + &"}".repeat(200_000));
        let separation = [content.clone(), b"[/Separation/A/DeviceGray 6 0 R]".to_vec(), function];
        assert_eq!(read("", colour, separation).unwrap(), "open sea\n");
        let chain = (6..20_000).map(|next| format!("[/Indexed {next} 0 R 1 <0000>]").into_bytes());
        assert_eq!(read("", colour, [content].into_iter().chain(chain)).unwrap(), "open sea\n");
    }

    #[test]
    fn streams_that_unpack_too_far_are_refused_unless_they_are_pictures() {
        let bomb = deflate(&deflate(std::io::repeat(b' ').take(70 << 20))[..]);
        let twice = |entries: &str| stream(&format!("{entries}/Filter[/FlateDecode/FlateDecode]"), &bomb);
        let text = stream("", TEXT);
        for objects in [vec![twice("")], vec![text.clone(), twice("/Type/ObjStm/N 1/First 4")]] {
            assert!(read("", "", objects).unwrap_err().contains("200 times its size"));
        }
        assert_eq!(read("", "", [text, twice("/Subtype/Image")]).unwrap(), "open sea\n");
    }

    #[test]
    fn forms_that_draw_exponentially_often_are_refused() {
        let form = |resources: String, content: &str| {
            stream(&format!("/Subtype/Form/BBox[0 0 612 792]{resources}"), content)
        };
        let doubling = |count: usize| {
            (6..)
                .take(count)
                .map(|next| form(format!("/Resources<</XObject<</X {next} 0 R>>>>"), "/X Do /X Do"))
        };
        let (drawing, first) = (stream("", format!("{TEXT}/X Do")), "/XObject<</X 5 0 R>>");
        let annotation = "/Annots[<</Rect[0 0 9 9]/AP<</N 5 0 R>>>>]";
        assert_eq!(read("", first, [drawing.clone()].into_iter().chain(doubling(8))).unwrap(), "open sea\n");
        for refusal in [
            read("", first, [drawing.clone()].into_iter().chain(doubling(40))),
            read(annotation, "", [stream("", TEXT)].into_iter().chain(doubling(40))),
            // It draws itself, by the page's resources.
            read("", first, [drawing, form(String::new(), "/X Do /X Do")]),
        ] {
            assert!(refusal.unwrap_err().contains("2 GB of drawing instructions"));
        }
    }
}
