//! Chats in plain text, as tables of `date`, `sender` and `message`. For those in JSON, see [`messages`](crate::records::messages).

pub mod discord;
pub mod whatsapp;

/// Whether a plain text is a chat.
pub fn is_log(head: &str) -> bool {
    whatsapp::is_chat(head) || discord::is_log(head)
}
