//! Converts the page's files for clients that do not accept the stored form. Each is converted on first use, and cached.
//!
//! Gzip has a third of their size. Brotli is smaller still, but browsers accept it only over HTTPS and from localhost.

use axum::body::Bytes;
use axum::http::{HeaderMap, header};
use base::ids::Hash;
use flate2::Compression;
use flate2::read::{GzDecoder, GzEncoder};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::io::Read;
use std::sync::LazyLock;

/// From this level on, zlib-rs searches for longer matches, which saves 1%. Level 9 takes twice as long for little more.
const LEVEL: Compression = Compression::new(7);

/// Only an unoptimised module is larger. It rarely leaves this machine, so it is compressed as quickly as possible.
const THOROUGH_BYTES_MAX: usize = 8 << 20;

const BROTLI_BUFFER_BYTES: usize = 64 << 10;

/// By the hash of the original.
static CONVERTED: LazyLock<Mutex<HashMap<Hash, Bytes>>> = LazyLock::new(Mutex::default);

/// Whether the client accepts a content coding (RFC 9110, 12.5.3).
pub fn is_taken(request: &HeaderMap, wanted: &str) -> bool {
    let accepted = request.get_all(header::ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    accepted.flat_map(|value| value.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
        let is_refused = weight.trim().strip_prefix("q=").is_some_and(|q| q.parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case(wanted) && !is_refused
    })
}

pub async fn to_gzip(content: Bytes) -> Option<Bytes> {
    let level = if content.len() <= THOROUGH_BYTES_MAX { LEVEL } else { Compression::fast() };
    convert(Hash::of(&content), GzEncoder::new(std::io::Cursor::new(content), level)).await
}

pub async fn from_gzip(packed: &'static [u8]) -> Option<Bytes> {
    convert(Hash::of(packed), GzDecoder::new(packed)).await
}

pub async fn from_brotli(packed: &'static [u8]) -> Option<Bytes> {
    convert(Hash::of(packed), brotli::Decompressor::new(packed, BROTLI_BUFFER_BYTES)).await
}

async fn convert(original: Hash, mut converter: impl Read + Send + 'static) -> Option<Bytes> {
    if let Some(converted) = CONVERTED.lock().get(&original) {
        return Some(converted.clone());
    }

    let read = move || {
        let mut converted = Vec::new();
        converter.read_to_end(&mut converted).map(|_| Bytes::from(converted))
    };
    let converted = tokio::task::spawn_blocking(read).await.ok()?.ok()?;
    CONVERTED.lock().insert(original, converted.clone());
    Some(converted)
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
