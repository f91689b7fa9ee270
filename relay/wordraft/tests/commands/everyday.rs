//! Files as people have them: a web page, an old encoding, an archive, a picture.

use std::path::Path;
use testkit::archive::{tar, xz};

pub const PAGE: &str =
    "<!doctype html><title>Bread</title><script>let hidden = 1;</script><p>The bakery&rsquo;s bread</p>";
/// In windows-1251: twenty foreign letters and more, so that the guess is sure.
pub const RUSSIAN: &str = "В нашей деревне пекарня открывается в шесть утра, и хлеб ещё тёплый.";
pub const PICTURE: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR and no more";

pub fn in_windows_1251(text: &str) -> Vec<u8> {
    let byte = |letter: char| match letter {
        'а'..='я' | 'А'..='Я' => (u32::from(letter) - 0x410 + 0xc0) as u8,
        'ё' => 0xb8,
        ascii => ascii as u8,
    };
    text.chars().map(byte).collect()
}

/// Puts one of each into a folder.
pub fn write(folder: &Path) {
    let archive = xz(&tar(&[("one.txt", b"one in an archive"), ("two.htm", PAGE.as_bytes())]));
    std::fs::write(folder.join("texts.tar.xz"), archive).unwrap();
    std::fs::write(folder.join("page.html"), PAGE).unwrap();
    std::fs::write(folder.join("russian.txt"), in_windows_1251(RUSSIAN)).unwrap();
    std::fs::write(folder.join("picture.png"), PICTURE).unwrap();
}
