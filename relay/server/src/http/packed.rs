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
use std::sync::{Arc, LazyLock};
use tokio::sync::OnceCell;

/// From this level on, zlib-rs searches for longer matches, which saves 1%. Level 9 takes twice as long for little more.
const LEVEL: Compression = Compression::new(7);

/// Only an unoptimised module is larger. It rarely leaves this machine, so it is compressed as quickly as possible.
const THOROUGH_BYTES_MAX: usize = 8 << 20;

const BROTLI_BUFFER_BYTES: usize = 64 << 10;

/// By the hash of the original. A class opens the page at once, so requests wait for a conversion that is under way.
static CONVERTED: LazyLock<Mutex<HashMap<Hash, Arc<OnceCell<Bytes>>>>> = LazyLock::new(Mutex::default);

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
    convert(Hash::of(&content), move || GzEncoder::new(std::io::Cursor::new(content), level)).await
}

pub async fn from_gzip(packed: &'static [u8]) -> Option<Bytes> {
    convert(Hash::of(packed), move || GzDecoder::new(packed)).await
}

pub async fn from_brotli(packed: &'static [u8]) -> Option<Bytes> {
    convert(Hash::of(packed), move || brotli::Decompressor::new(packed, BROTLI_BUFFER_BYTES)).await
}

async fn convert<R: Read>(original: Hash, converter: impl FnOnce() -> R + Send + 'static) -> Option<Bytes> {
    let cell = CONVERTED.lock().entry(original).or_default().clone();
    if let Some(converted) = cell.get() {
        return Some(converted.clone());
    }

    let read = move || {
        let mut converted = Vec::new();
        converter().read_to_end(&mut converted).map(|_| Bytes::from(converted))
    };
    // In a separate task, the conversion is not started again if the first client hangs up.
    let conversion = tokio::spawn(async move {
        cell.get_or_try_init(async || tokio::task::spawn_blocking(read).await?).await.cloned()
    });
    conversion.await.ok()?.ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::HeaderValue;
    use futures_util::future::join_all;
    use std::sync::atomic::{AtomicUsize, Ordering};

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

    #[tokio::test]
    async fn simultaneous_requests_share_one_conversion() {
        static CONVERSIONS: AtomicUsize = AtomicUsize::new(0);
        let converter = || {
            CONVERSIONS.fetch_add(1, Ordering::Relaxed);
            &b"converted"[..]
        };
        let answers = join_all((0..30).map(|_| convert(Hash::of(b"the page of a class"), converter))).await;
        assert_eq!(answers, vec![Some(Bytes::from("converted")); 30]);
        assert_eq!(CONVERSIONS.load(Ordering::Relaxed), 1);
    }
}
