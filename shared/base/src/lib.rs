#![doc = include_str!("../README.md")]
#![warn(missing_docs)]

pub mod backoff;
pub mod codec;
pub mod collections;
pub mod digits;
pub mod formulas;
pub mod headings;
pub mod histogram;
pub mod ids;
pub mod key;
pub mod limits;
pub mod paths;
pub mod read_buffer;
pub mod relay_list;
pub mod rng;
pub mod time;

/// Separates the records of an extracted text, such as cells, messages and speakers' turns. No phrase, window or hit crosses it.
///
/// It is the vertical tab, which is whitespace in every mode, so it never changes a word count.
pub const RECORD_BOUNDARY: u8 = 0x0B;

/// What a relay tells the members of a deleted room.
pub const ROOM_DELETED: &str = "this room was deleted";

/// The HTTP API names a list of lemmas or frequencies by this prefix and its title, in requests and in answers.
pub const WORD_LIST_PREFIX: &str = "[wordraft word list] ";

/// The worksheet that says how an exported table was made. It is not part of the workbook's text.
pub const ABOUT_SHEET: &str = "about (wordraft)";
