//! Chats in JSON as tables of `date`, `sender` and `message`. Each program's export has an adapter.

mod discord;
mod facebook;
pub mod markup;
pub mod slack;
mod telegram;

use crate::records::{Members, Value};

/// These lists repeat a message's text, or hold reactions and previews of links.
const EXTRAS: [&str; 7] =
    ["text_entities", "blocks", "reactions", "embeds", "attachments", "files", "mentions"];

/// Each adapter needs one of these keys, in the message or in its author.
pub const MARKS: [&str; 8] =
    ["from", "actor", "ts", "discriminator", "isBot", "Timestamp", "sender_name", "senderName"];

/// The keys that the adapters read.
#[cfg(feature = "columnar")]
pub const KEYS: [&str; 20] = [
    "Contents",
    "Timestamp",
    "actor",
    "author",
    "call_duration",
    "content",
    "date",
    "date_unixtime",
    "from",
    "senderName",
    "sender_name",
    "subtype",
    "text",
    "timestamp",
    "timestamp_ms",
    "ts",
    "type",
    "user",
    "user_profile",
    "username",
];

/// A message in JSON, as an adapter has understood it.
pub struct Message {
    /// The member with the text.
    key: &'static str,
    /// What the sender wrote. Empty for notices of the program.
    text: String,
    sender: String,
    date: String,
}

/// Rewrites an object if it is a message. Its text keeps its own key if that `is_wanted`, and is otherwise named `message`.
pub fn adapt(members: &mut Members, is_wanted: impl Fn(&str) -> bool) {
    let object = Value::Object(std::mem::take(members));
    let message = [telegram::message, slack::message, discord::message, facebook::message]
        .iter()
        .find_map(|adapter| adapter(&object));
    if let Value::Object(own) = object {
        *members = own;
    }
    let Some(Message { key, text, sender, date }) = message else { return };
    members.retain(|(own, _)| own != key && (!EXTRAS.contains(&own.as_str()) || is_wanted(own)));
    let added = [("date", date), ("sender", sender), (if is_wanted(key) { key } else { "message" }, text)];
    let is_new = |(name, _): &(&str, String)| !members.iter().any(|(own, _)| own == name);
    let added: Members =
        added.into_iter().filter(is_new).map(|(name, text)| (name.to_owned(), Value::Text(text))).collect();
    members.splice(..0, added);
}

fn text_of<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    object.member(key)?.as_str()
}

/// The day in UTC, from seconds since 1970.
fn day(seconds: &str) -> String {
    let seconds = seconds.parse::<f64>().ok().filter(|seconds| (0.0..1e11).contains(seconds));
    let time = seconds.and_then(|seconds| time::UtcDateTime::from_unix_timestamp(seconds as i64).ok());
    time.map_or(String::new(), |time| time.date().to_string())
}

/// What the readers of a message in Slack or Discord see.
pub fn written(message: &str) -> String {
    crate::records::markup::without_codes(message, true).unwrap_or_else(|| message.to_owned())
}
