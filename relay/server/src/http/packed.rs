//! Compresses the page's files with gzip, to a third of their size. Each is compressed on first use, and cached.
//!
//! The released page also has smaller Brotli copies, which browsers accept only over HTTPS and from localhost.

use super::files::File;
use axum::body::Bytes;
use axum::http::{HeaderMap, header};
use flate2::Compression;
use flate2::write::GzEncoder;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io::Write as _;
use std::sync::LazyLock;

type Hash = [u8; 32];

/// From this level on, zlib-rs searches for longer matches, which saves 1%. Level 9 takes twice as long for little more.
const LEVEL: Compression = Compression::new(7);

static PACKED: LazyLock<Mutex<HashMap<Hash, Bytes>>> = LazyLock::new(Mutex::default);

/// Whether the client accepts a content coding (RFC 9110, 12.5.3).
pub fn is_taken(request: &HeaderMap, wanted: &str) -> bool {
    let accepted = request.get_all(header::ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    accepted.flat_map(|value| value.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
        let is_refused = weight.trim().strip_prefix("q=").is_some_and(|q| q.parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case(wanted) && !is_refused
    })
}

/// `None` if compression fails.
pub async fn gzip(file: File) -> Option<Bytes> {
    if let Some(packed) = PACKED.lock().get(&file.hash) {
        return Some(packed.clone());
    }
    let data = file.data;
    let pack = move || {
        let mut packed = GzEncoder::new(Vec::new(), LEVEL);
        packed.write_all(&data)?;
        packed.finish()
    };
    let packed = Bytes::from(tokio::task::spawn_blocking(pack).await.ok()?.ok()?);
    PACKED.lock().insert(file.hash, packed.clone());
    Some(packed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::HeaderValue;

    #[test]
    fn gzip_is_sent_only_if_accepted() {
        for (accepted, expected) in [
            ("gzip, deflate, br", true),
            ("br;q=1.0, GZIP;q=0.8", true),
            ("gzip;q=0, br", false),
            ("identity", false),
            ("", false),
        ] {
            let headers =
                HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(accepted))]);
            assert_eq!(is_taken(&headers, "gzip"), expected, "{accepted}");
        }
        assert!(!is_taken(&HeaderMap::new(), "gzip"));
    }
}
