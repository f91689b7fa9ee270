//! The messages of Facebook and Instagram. The JSON parser has repaired their encoding.

use super::{Message, day, text_of};
use crate::records::Value;

/// What the program writes in the place of a message.
const NOTICES: [&str; 2] = [" sent an attachment.", "Liked a message"];

pub fn message(object: &Value) -> Option<Message> {
    // End-to-end encrypted chats are exported with other keys.
    let (key, sender, time) = match text_of(object, "sender_name") {
        Some(sender) => ("content", sender, text_of(object, "timestamp_ms")?),
        None => ("text", text_of(object, "senderName")?, text_of(object, "timestamp")?),
    };
    let text = text_of(object, key).unwrap_or_default();
    let is_notice = NOTICES.iter().any(|notice| text.trim_end().ends_with(notice))
        || text
            .trim_end()
            .strip_suffix(" to your message")
            .is_some_and(|start| start.contains("eacted ") && !start.ends_with(char::is_alphanumeric))
        || object.member("call_duration").is_some()
        || matches!(text_of(object, "type"), Some("Subscribe" | "Unsubscribe" | "Call"));
    let (text, seconds) =
        (if is_notice { "" } else { text }, &time[..time.floor_char_boundary(time.len().saturating_sub(3))]);
    Some(Message { key, text: text.to_owned(), sender: sender.to_owned(), date: day(seconds) })
}
