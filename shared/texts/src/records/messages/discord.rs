//! The JSON of DiscordChatExporter, the JSON of Discord's API, and the `messages.json` of Discord's own data package.

use super::{Message, text_of, written};
use crate::records::Value;

/// Other types are notices, such as `ChannelPinnedMessage`.
const WRITTEN: [&str; 4] = ["Default", "Reply", "0", "19"];

pub fn message(object: &Value) -> Option<Message> {
    let (key, time, sender) = match object.member("author") {
        Some(author) => {
            text_of(author, "discriminator").or(text_of(author, "isBot"))?;
            let name =
                ["nickname", "global_name", "name", "username"].iter().filter_map(|key| text_of(author, key));
            (
                "content",
                text_of(object, "timestamp")?,
                name.into_iter().find(|name| !name.is_empty()).unwrap_or_default(),
            )
        }
        None => ("Contents", text_of(object, "Timestamp")?, ""),
    };
    let is_written = key == "Contents" || text_of(object, "type").is_none_or(|kind| WRITTEN.contains(&kind));
    let text = written(text_of(object, key).map(|text| if is_written { text } else { "" })?);
    Some(Message {
        key,
        text,
        sender: sender.to_owned(),
        date: time.chars().take("2026-04-03".len()).collect(),
    })
}
