//! Makes and unpacks tar archives.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::process::Command;

/// An uncompressed archive of these names and contents.
pub fn tar<Name: AsRef<Path>>(files: &[(Name, &[u8])]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, content) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, name, *content).expect("a relative name");
    }
    archive.into_inner().expect("writing to memory does not fail")
}

/// Wraps up to 64 KiB in the xz format, as one stored chunk. Enabling lzma-rust2's encoder for tests would rebuild every
/// crate that reads files.
pub fn xz(content: &[u8]) -> Vec<u8> {
    const NO_CHECK: [u8; 2] = [0, 0];
    const LZMA2_BLOCK: [u8; 8] = [2, 0, 0x21, 1, 8, 0, 0, 0];
    let crc = |bytes: &[u8]| {
        let mut crc = flate2::Crc::new();
        crc.update(bytes);
        crc.sum().to_le_bytes()
    };
    let pad = |bytes: &mut Vec<u8>| bytes.resize(bytes.len().next_multiple_of(4), 0);
    let last = u16::try_from(content.len() - 1).expect("it fits in one chunk").to_be_bytes();
    let mut block = [&LZMA2_BLOCK[..], &crc(&LZMA2_BLOCK), &[1], &last, content, &[0]].concat();
    let mut index = vec![0, 1];
    for mut size in [block.len(), content.len()] {
        while size >= 0x80 {
            index.push(size as u8 | 0x80);
            size >>= 7;
        }
        index.push(size as u8);
    }
    pad(&mut block);
    pad(&mut index);
    let footer = [&(index.len() as u32 / 4).to_le_bytes()[..], &NO_CHECK].concat();
    let header = [&b"\xFD7zXZ\0"[..], &NO_CHECK, &crc(&NO_CHECK)].concat();
    [&header[..], &block, &index, &crc(&index), &crc(&footer), &footer, b"YZ"].concat()
}

/// Unpacks a `.tar.xz` file.
pub fn unpack(archive: &Path, to: &Path) {
    let file = File::open(archive).unwrap_or_else(|error| panic!("{}: {error}", archive.display()));
    let unpacked = tar::Archive::new(lzma_rust2::XzReader::new(BufReader::new(file), true)).unpack(to);
    unpacked.unwrap_or_else(|error| panic!("{}: {error}", archive.display()));
}

/// Packs a folder as a reproducible `.tar.xz` file, in which holes take no space. Needs GNU tar and xz.
pub fn pack(folder: &Path, archive: &Path) {
    std::fs::create_dir_all(archive.parent().expect("a file is in a folder")).expect("our own folder");
    let options = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--sparse", "-cJf"];
    let packed = Command::new("tar").args(options).arg(archive).arg("-C").arg(folder).arg(".").status();
    assert!(packed.expect("tar is installed").success());
}

/// Under `cargo xtask store`: the program of the release.
pub fn released_program() -> PathBuf {
    std::env::var_os("RELEASED").expect("RELEASED names a program").into()
}

/// Under `cargo xtask store`: the archive for the release's store of this kind.
pub fn new_store(kind: &str) -> PathBuf {
    let commit = std::env::var("RELEASE").expect("RELEASE is a commit");
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../wordraft/tests/stores/{kind}/{commit}.tar.xz"))
}
