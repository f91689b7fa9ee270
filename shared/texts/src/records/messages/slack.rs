//! The export of a Slack workspace, with one file for each channel and day.

use super::{Message, day, text_of, written};
use crate::records::Value;

/// Other subtypes are notices, such as `channel_join`.
const WRITTEN: [&str; 5] = ["thread_broadcast", "reply_broadcast", "me_message", "file_share", "bot_message"];

pub fn message(object: &Value) -> Option<Message> {
    let (time, text) = (text_of(object, "ts")?, text_of(object, "text")?);
    text_of(object, "type").filter(|kind| *kind == "message")?;
    let name = object.member("user_profile").and_then(|profile| text_of(profile, "real_name"));
    let sender = name.or(text_of(object, "username")).or(text_of(object, "user")).unwrap_or_default();
    let is_written = text_of(object, "subtype").is_none_or(|subtype| WRITTEN.contains(&subtype));
    let text = written(if is_written { text } else { "" });
    Some(Message { key: "text", text, sender: sender.to_owned(), date: day(time) })
}

/// Whether an entry of the archive is about the workspace, and has no messages.
pub fn is_index(entry: &str) -> bool {
    !entry.contains('/') && entry.ends_with(".json")
}
