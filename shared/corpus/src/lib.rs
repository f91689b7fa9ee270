//! The texts that a question is about, and the one way to work on them.
//!
//! A question is a selection, a unit and a grouping, and then arithmetic. Take `keywords --by author --length 2`:
//!
//! 1. [`selection::select`] has chosen some texts and rows. A [`Corpus`] numbers them as [`Texts`], in the order of their names.
//! 2. Its unit is a phrase of two words ([`Corpus::with_length`]).
//! 3. A [`Field`](fields::Field) divides the texts by their authors, and each group becomes one of the [`Classes`].
//! 4. The task [`Lists`](tasks::Lists) returns a word list for each class, from which the question computes its keywords.
//!
//! A [task](tasks) visits pieces of text and joins its findings. It does not know where it runs: the executor decides for each piece
//! whether to use a word table, to ask the machine that holds it, or to read it. Only the module [`storage`] names those things, and
//! no question imports it.
//!
//! The calls block, and the storage supplies the threads. Questions can therefore borrow freely, and need no async runtime.
#![warn(missing_docs)]

mod budget;
mod corpus;
mod count;
mod error;
mod executor;
pub mod fields;
pub mod parts;
pub mod patterns;
pub mod selection;
pub mod storage;
pub mod tasks;
mod texts;
mod whole_tables;
pub mod wording;

pub use self::texts::{Classes, Content, Group, NONE, Text, Texts};
pub use budget::{Budget, Cached, Pace, Unlimited, build_once, cache_key};
pub use corpus::{Corpus, Open, Scan};
pub use count::{Count, Join, MergedCounts, Paced, ROW_BYTES, WORD_BYTES, in_memory};
pub use error::{Error, ErrorKind, check_range};

/// A text's metadata, such as author and year.
pub type Fields = std::collections::BTreeMap<String, String>;
