//! Tests of compression methods, entry names and unsupported formats.

use crate::testing::{Collected, collect, compound_of, zip_of};
use crate::{Container, Options};
use std::io::Write as _;

const TEXT: &str = "warm bread";

/// Reads a zip file whose entry is `packed`, which claims to be [`TEXT`] with the given method and size.
fn unzip(method: u8, size: u32, packed: &[u8]) -> Collected {
    let (mut file, mut checksum) = (zip_of(&[("a.txt", packed)]), flate2::Crc::new());
    checksum.update(TEXT.as_bytes());
    let directory = file.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
    for at in [8, directory + 10] {
        file[at] = method;
        file[at + 6..][..4].copy_from_slice(&checksum.sum().to_le_bytes());
        file[at + 14..][..4].copy_from_slice(&size.to_le_bytes());
    }
    collect("a.zip", &file, Options::default()).unwrap()
}

#[test]
fn deflate64_bzip2_and_lzma_are_unpacked_and_damage_affects_one_entry() {
    let mut bzip2 = Vec::new();
    std::io::copy(&mut bzip2::read::BzEncoder::new(TEXT.as_bytes(), bzip2::Compression::fast()), &mut bzip2)
        .unwrap();
    let lzma = b"\x09\x04\x05\0\x5D\0\0\x80\0\x00\x3B\x98\x4A\xAB\x8C\x4F\x8B\xC9\xE0\xCB\x9B\x1C\xB1\xB7\xFF\xFF\x7C\x28\x00\x00";
    for (method, packed) in [(9, &b"\x01\x0A\0\xF5\xFFwarm bread"[..]), (12, &bzip2), (14, lzma)] {
        assert_eq!(unzip(method, 10, packed).all(), TEXT);
        assert!(unzip(method, 10, &[0xFF; 20]).refused[0].1.contains("not a valid"));
    }
    assert!(unzip(98, 10, b"?").refused[0].1.contains("uncommon method"));
    assert!(unzip(14, 1 << 30, b"\x09\x04\x05\0\x5D\x01\0\0\x08").refused[0].1.contains("128 MB"));
}

#[test]
fn tar_names_may_be_in_a_legacy_encoding() {
    let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_ustar());
    header.as_old_mut().name[..8].copy_from_slice(b"caf\xE9.txt");
    header.set_size(10);
    header.set_cksum();
    archive.append(&header, TEXT.as_bytes()).unwrap();
    let texts = collect("a.tar", &archive.into_inner().unwrap(), Options::default()).unwrap();
    assert_eq!(texts.texts[0].0, "a.tar/café.txt");
}

#[test]
fn a_text_says_whether_it_is_inside_its_file() {
    let gzip = |content: &[u8]| {
        let mut file = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        file.write_all(content).unwrap();
        file.finish().unwrap()
    };
    let zip = zip_of(&[("a.txt", "words")]);

    for (name, file, expected) in [
        ("a.txt", b"words".to_vec(), ("a.txt", Container::None)),
        ("a.txt.gz", gzip(b"words"), ("a.txt", Container::Archive)),
        ("all.zip.gz", gzip(&zip), ("all.zip/a.txt", Container::Archive)),
        ("all.zip", zip, ("all.zip/a.txt", Container::Archive)),
    ] {
        let read = collect(name, &file, Options::default()).unwrap();
        assert_eq!((read.texts[0].0.as_str(), read.containers[0]), expected, "{name}");
    }
}

#[test]
fn unsupported_formats_are_named() {
    for (name, file, expected) in [
        ("a.Pages", zip_of(&[("index.xml", "")]), "a Pages document"),
        ("a.zip", zip_of(&[("Index/Document.iwa", "")]), "Pages, Numbers or Keynote"),
        ("a", compound_of("__properties_version1.0", b""), "Outlook"),
        ("a.wps", compound_of("CONTENTS", b""), "Works"),
        ("a.docx", compound_of("EncryptedPackage", b""), "password"),
    ] {
        let error = collect(name, &file, Options::default()).err().unwrap().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
