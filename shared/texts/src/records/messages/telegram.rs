//! Telegram's `result.json`. A formatted message is a list of strings, and of objects with a `type` and a `text`.

use super::{Message, day, text_of};
use crate::records::Value;

pub fn message(object: &Value) -> Option<Message> {
    let sender = match text_of(object, "type")? {
        "message" => text_of(object, "from")?,
        "service" => text_of(object, "actor")?,
        _ => return None,
    };
    let text = match object.member("text")? {
        Value::List(parts) => {
            parts.iter().filter_map(|part| part.as_str().or(text_of(part, "text"))).collect()
        }
        text => text.as_str()?.to_owned(),
    };
    let date =
        text_of(object, "date").map(str::to_owned).or_else(|| text_of(object, "date_unixtime").map(day))?;
    Some(Message { key: "text", text, sender: sender.to_owned(), date })
}
