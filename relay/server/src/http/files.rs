//! The page's files: embedded in release builds (see `relay/wordraft/build.rs`), and otherwise read from `dist/`.

use super::packed;
use axum::body::Bytes;
use base::ids::Hash;
use std::path::{Component, Path};
use std::sync::OnceLock;

/// The path of each file, with its compressed content.
pub type Embedded = &'static [(&'static str, Packed)];

static EMBEDDED: OnceLock<Embedded> = OnceLock::new();

/// From now on, this process serves these files instead of `dist/`, if there are any.
pub fn embed(page: Embedded) {
    if !page.is_empty() {
        EMBEDDED.get_or_init(|| page);
    }
}

/// The program has each file only once, in its smallest form.
#[derive(Clone, Copy)]
pub enum Packed {
    Gzip(&'static [u8]),
    Brotli(&'static [u8]),
}

pub(super) enum File {
    Plain { content: Bytes, brotli: Option<Bytes> },
    Embedded(Packed),
}

impl File {
    pub fn hash(&self) -> Hash {
        match self {
            File::Plain { content, .. } => Hash::of(content),
            File::Embedded(Packed::Gzip(packed) | Packed::Brotli(packed)) => Hash::of(packed),
        }
    }

    /// `None` if the program is shutting down.
    pub async fn plain(&self) -> Option<Bytes> {
        match self {
            File::Plain { content, .. } => Some(content.clone()),
            File::Embedded(Packed::Gzip(packed)) => packed::from_gzip(packed).await,
            File::Embedded(Packed::Brotli(packed)) => packed::from_brotli(packed).await,
        }
    }

    /// `None` if the program is shutting down.
    pub async fn gzip(&self) -> Option<Bytes> {
        match self {
            File::Embedded(Packed::Gzip(packed)) => Some(Bytes::from_static(packed)),
            _ => packed::to_gzip(self.plain().await?).await,
        }
    }

    /// `None` if the build made no such copy. Brotli is too slow to compress on request.
    pub fn brotli(&self) -> Option<Bytes> {
        match self {
            File::Plain { brotli, .. } => brotli.clone(),
            File::Embedded(Packed::Brotli(packed)) => Some(Bytes::from_static(packed)),
            File::Embedded(Packed::Gzip(_)) => None,
        }
    }
}

pub(super) fn file(name: &str) -> Option<File> {
    match EMBEDDED.get() {
        Some(page) => embedded(page, name),
        None => Some(File::Plain { content: read(name)?, brotli: read(&format!("{name}.br")) }),
    }
}

fn embedded(page: Embedded, name: &str) -> Option<File> {
    let find = |name: &str| page.iter().find(|(path, _)| *path == name).map(|(_, it)| File::Embedded(*it));
    match name.strip_suffix(".br") {
        // As in `dist/`, a Brotli copy also has an address of its own.
        Some(original) => Some(File::Plain { content: find(original)?.brotli()?, brotli: None }),
        None => find(name),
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
    use super::*;
    use std::io::Read as _;

    #[tokio::test]
    async fn an_embedded_file_is_available_plain_and_in_gzip_however_it_is_stored() {
        let content = Bytes::from("sail and steam ".repeat(1000));
        let gzip = packed::to_gzip(content.clone()).await.unwrap().to_vec().leak();
        let mut brotli = Vec::new();
        brotli::CompressorReader::new(&content[..], 4096, 5, 22).read_to_end(&mut brotli).unwrap();
        let brotli = brotli.leak();

        for stored in [Packed::Gzip(gzip), Packed::Brotli(brotli)] {
            let file = File::Embedded(stored);
            assert_eq!(file.plain().await.unwrap(), content);
            assert_eq!(file.gzip().await.unwrap(), gzip[..]);
        }
        assert_eq!(File::Embedded(Packed::Brotli(brotli)).brotli().unwrap(), brotli[..]);
        assert_eq!(File::Embedded(Packed::Gzip(gzip)).brotli(), None);
    }

    #[test]
    fn an_embedded_brotli_copy_has_its_own_address() {
        let page: Embedded = &[("a.js", Packed::Brotli(b"small")), ("b.js", Packed::Gzip(b"large"))];
        let copy = embedded(page, "a.js.br");
        assert!(matches!(copy, Some(File::Plain { content, brotli: None }) if content[..] == b"small"[..]));
        assert!(embedded(page, "b.js.br").is_none());
    }

    #[test]
    fn nothing_but_the_page_is_read() {
        for name in ["../Cargo.toml", "/etc/hostname", "a/../../Cargo.toml"] {
            assert!(file(name).is_none(), "{name}");
        }
    }
}
