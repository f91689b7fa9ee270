//! The page's files: embedded in release builds (see `relay/wordraft/build.rs`), and otherwise read from `dist/`.

use super::packed;
use axum::body::Bytes;
use base::ids::Hash;
use std::path::{Component, Path};
use std::sync::OnceLock;

/// The path of each file, with its content in gzip. Nearly all clients take it as it is.
pub type Embedded = &'static [(&'static str, &'static [u8])];

static EMBEDDED: OnceLock<Embedded> = OnceLock::new();

/// From now on, this process serves these files instead of `dist/`, if there are any.
pub fn embed(page: Embedded) {
    if !page.is_empty() {
        EMBEDDED.get_or_init(|| page);
    }
}

pub(super) enum File {
    Plain(Bytes),
    Gzip(&'static [u8]),
}

impl File {
    pub fn hash(&self) -> Hash {
        match self {
            File::Plain(content) => Hash::of(content),
            File::Gzip(packed) => Hash::of(packed),
        }
    }

    /// `None` if the program is shutting down.
    pub async fn plain(&self) -> Option<Bytes> {
        match self {
            File::Plain(content) => Some(content.clone()),
            File::Gzip(packed) => packed::gunzip(packed).await,
        }
    }

    /// `None` if the program is shutting down.
    pub async fn gzip(&self) -> Option<Bytes> {
        match self {
            File::Plain(content) => packed::gzip(content.clone()).await,
            File::Gzip(packed) => Some(Bytes::from_static(packed)),
        }
    }
}

pub(super) fn file(name: &str) -> Option<File> {
    match EMBEDDED.get() {
        Some(page) => page.iter().find(|(path, _)| *path == name).map(|(_, packed)| File::Gzip(packed)),
        None => read(name).map(File::Plain),
    }
}

/// Reads the file on every call, because the page may be rebuilt while the program runs.
fn read(name: &str) -> Option<Bytes> {
    const DIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist");
    if !Path::new(name).components().all(|part| matches!(part, Component::Normal(_))) {
        return None;
    }
    std::fs::read(Path::new(DIST).join(name)).ok().map(Bytes::from)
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
