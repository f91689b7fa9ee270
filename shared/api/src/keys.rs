//! JSON types and URL encoding for the key-value store.

use base::key::{Key, Version};
use base::time::Duration;
use data_encoding::BASE64;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Deserializer, Serialize};
use std::str::FromStr;

/// The response to setting a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyChanged {
    /// The key that was set.
    pub key: Key,
    /// The key's new version.
    pub version: Version,
}

/// A page of keys. Watch from `version` to get every later change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyList {
    /// The keys of this page, sorted by their bytes.
    pub keys: Vec<KeyRow>,
    /// Pass it as `cursor` to get the next page; `null` on the last page.
    pub cursor: Option<Key>,
    /// The version of the store when this page was read.
    pub version: Version,
}

/// A key in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyRow {
    /// The key's name.
    pub key: Key,
    /// The version of the key's last change.
    pub version: Version,
    /// The size of the value.
    pub bytes: u64,
    /// Seconds until the key expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u64>,
    /// Who set the value. Missing if that was before the cluster reached level 4
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_by: Option<String>,
    #[cfg_attr(feature = "schema", schema(value_type = ValueFields))]
    #[serde(flatten)]
    pub value: Option<ValueView>,
}

/// The value as text if it is valid UTF-8, otherwise in Base64.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum ValueView {
    Value(String),
    Base64(String),
}

/// The value, if requested. At most one of these fields is present.
#[cfg(feature = "schema")]
#[derive(utoipa::ToSchema)]
#[expect(dead_code, reason = "only used for the OpenAPI schema")]
struct ValueFields {
    /// The value, if it is valid UTF-8.
    #[schema(nullable = false)]
    value: Option<String>,
    /// The value in Base64, if it is not valid UTF-8.
    #[schema(nullable = false)]
    base64: Option<String>,
}

/// The data of an event; its name says what happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyEventView {
    /// The key that changed.
    pub key: Key,
    /// The version of this change.
    pub version: Version,
    /// Who changed it. Missing if the key expired
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    #[cfg_attr(feature = "schema", schema(value_type = ValueFields))]
    #[serde(flatten)]
    pub value: Option<ValueView>,
}

/// The response to `GET keys/changes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyChangeList {
    /// The changes, oldest first. Empty if there were none in time.
    pub changes: Vec<KeyChange>,
    /// Pass it as `after` to get the next changes.
    pub version: Version,
    /// Whether the history no longer reaches back to `after`, so that changes may be missing.
    /// If so, list the keys again.
    pub missed: bool,
}

/// A change of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyChange {
    /// What happened to the key: `put`, `delete` or `expire`.
    pub event: &'static str,
    #[serde(flatten)]
    pub data: KeyEventView,
}

impl ValueView {
    pub fn of(bytes: &[u8]) -> ValueView {
        match std::str::from_utf8(bytes) {
            Ok(text) => ValueView::Value(text.to_owned()),
            Err(_) => ValueView::Base64(BASE64.encode(bytes)),
        }
    }
}

/// A key's time to live: seconds, or a number with `ms`, `s`, `m`, `h` or `d`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ttl(pub Duration);

impl Ttl {
    /// Rounded up, so that a live key never shows 0.
    pub fn seconds(self) -> u64 {
        self.0.as_millis().div_ceil(1000).try_into().unwrap_or(u64::MAX)
    }
}

impl FromStr for Ttl {
    type Err = String;

    fn from_str(text: &str) -> Result<Ttl, String> {
        let wrong = || format!("\"{text}\" is not a duration. Examples: 30, 30s, 5m, 2h, 7d");
        let digits = text.bytes().take_while(u8::is_ascii_digit).count();
        let (number, unit) = text.split_at(digits);
        let millis = match unit {
            "ms" => 1,
            "" | "s" => 1_000,
            "m" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            _ => return Err(wrong()),
        };
        let millis = number.parse::<u64>().ok().and_then(|number| number.checked_mul(millis));
        millis.filter(|millis| *millis > 0).map(|millis| Ttl(Duration::from_millis(millis))).ok_or_else(wrong)
    }
}

impl<'de> Deserialize<'de> for Ttl {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Ttl, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// Everything except the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The key's URL path, relative to the room.
pub fn key_path(key: &Key) -> String {
    format!("kv/{}", url_part(key.as_str()))
}

/// Percent-encodes a path segment or query value.
pub fn url_part(text: &str) -> String {
    utf8_percent_encode(text, ESCAPED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_to_live_are_read_in_their_units() {
        for (text, millis) in [
            ("30", 30_000),
            ("30s", 30_000),
            ("5m", 300_000),
            ("2h", 7_200_000),
            ("7d", 604_800_000),
            ("1ms", 1),
        ] {
            assert_eq!(text.parse(), Ok(Ttl(Duration::from_millis(millis))), "{text}");
        }
        for wrong in ["", "0", "s", "-1", "1.5s", "5 m", "5y", "99999999999999999999", "99999999999999999d"] {
            assert!(wrong.parse::<Ttl>().is_err(), "{wrong}");
        }
        assert_eq!((Ttl(Duration::from_millis(1)).seconds(), Ttl(Duration::from_secs(2)).seconds()), (1, 2));
    }

    #[test]
    fn keys_are_encoded_in_paths_and_values_in_json() {
        assert_eq!(key_path(&"a/ü b".parse().unwrap()), "kv/a%2F%C3%BC%20b");
        let row = KeyRow {
            key: "k".parse().unwrap(),
            version: Version::new(7),
            bytes: 1,
            ttl: None,
            changed_by: None,
            value: Some(ValueView::of(&[0xff])),
        };
        let json = serde_json::to_string(&row).unwrap();
        assert_eq!(json, r#"{"key":"k","version":7,"bytes":1,"base64":"/w=="}"#);
        assert_eq!(serde_json::from_str::<KeyRow>(&json).unwrap(), row);
        let bare = KeyRow { value: None, ..row };
        let json = serde_json::to_string(&bare).unwrap();
        assert_eq!(serde_json::from_str::<KeyRow>(&json).unwrap(), bare, "{json}");
    }
}
