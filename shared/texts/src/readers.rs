//! A reader for each format. It writes text or records, and may say whether a sample has its format. It opens no other file.

pub mod chats;
#[cfg(feature = "columnar")]
pub mod columnar;
mod css;
pub mod delimited;
pub mod doc;
pub mod epub;
pub mod gutenberg;
pub mod html;
pub mod json;
pub mod latex;
pub mod mail;
pub mod manuscript;
pub mod markdown;
pub mod markup;
pub mod news;
pub mod notebook;
pub mod office;
pub mod package;
#[cfg(feature = "pdf")]
pub mod pdf;
pub mod receipt;
pub mod rtf;
mod script;
pub mod sheets;
pub mod structure;
pub mod subtitles;
pub mod tagged;
pub mod tokens;
pub mod transcript;
pub mod translations;
pub mod turns;
pub mod unread;
mod xml;
