//! The page's files: carried inside, or read where the project was built.

use axum::body::Bytes;

#[derive(Clone)]
pub struct File {
    pub data: Bytes,
    /// SHA-256
    pub hash: [u8; 32],
}

#[cfg(all(feature = "page", not(debug_assertions)))]
mod carried {
    use super::File;
    use axum::body::Bytes;
    use rust_embed::RustEmbed;
    use std::borrow::Cow;

    #[derive(RustEmbed)]
    #[folder = "../../dist"]
    struct Dist;

    pub fn file(name: &str) -> Option<File> {
        let file = Dist::get(name)?;
        let data = match file.data {
            Cow::Borrowed(data) => Bytes::from_static(data),
            Cow::Owned(data) => data.into(),
        };
        Some(File { data, hash: file.metadata.sha256_hash() })
    }
}

#[cfg(not(all(feature = "page", not(debug_assertions))))]
mod carried {
    use super::File;
    use sha2::{Digest as _, Sha256};
    use std::path::{Component, Path};

    const DIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist");

    /// The page may be built after the program, and again while it runs.
    pub fn file(name: &str) -> Option<File> {
        let is_below = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
        let data = is_below.then(|| std::fs::read(Path::new(DIST).join(name)).ok()).flatten()?;
        Some(File { hash: Sha256::digest(&data).into(), data: data.into() })
    }
}

pub use carried::file;

#[cfg(test)]
mod tests {
    #[test]
    fn nothing_but_the_page_is_read() {
        for name in ["../Cargo.toml", "/etc/hostname", "a/../../Cargo.toml"] {
            assert!(super::file(name).is_none(), "{name}");
        }
    }
}
