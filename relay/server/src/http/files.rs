//! The page's files: embedded in release builds (see `build/main.rs`), and otherwise read from `dist/`.

use axum::body::Bytes;

#[derive(Clone)]
pub struct File {
    pub data: Bytes,
    /// SHA-256
    pub hash: [u8; 32],
}

#[cfg(embedded_page)]
pub fn file(name: &str) -> Option<File> {
    let file = Page::get(name)?;
    Some(File { hash: file.metadata.sha256_hash(), data: Bytes::from_owner(file.data) })
}

#[cfg(embedded_page)]
include!(concat!(env!("OUT_DIR"), "/page.rs"));

/// Reads the file on every call, because the page may be rebuilt while the program runs.
#[cfg(not(embedded_page))]
pub fn file(name: &str) -> Option<File> {
    use sha2::{Digest as _, Sha256};
    use std::path::{Component, Path};

    const DIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist");
    let is_below = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
    let data = is_below.then(|| std::fs::read(Path::new(DIST).join(name)).ok()).flatten()?;
    Some(File { hash: Sha256::digest(&data).into(), data: data.into() })
}

#[cfg(test)]
mod tests {
    #[test]
    fn nothing_but_the_page_is_read() {
        for name in ["../Cargo.toml", "/etc/hostname", "a/../../Cargo.toml"] {
            assert!(super::file(name).is_none(), "{name}");
        }
    }
}
