//! What the page knows, and what changes it. Nothing here draws.

pub mod analysis;
pub mod controller;
pub mod count_export;
pub mod deletion;
pub mod fields;
pub mod folder;
pub mod hidden_words;
pub mod languages;
pub mod lists;
pub mod loading;
pub mod model;
pub mod question;
pub mod request;
pub mod room;
pub mod script;
pub mod selection;
pub mod sentences;
pub mod sharing;
pub mod table_questions;
pub mod top_words;
pub mod upload;
pub mod warnings;
pub mod watcher;
pub mod word_lists;
pub mod word_rules;
pub mod word_uses;
