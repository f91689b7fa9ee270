//! Only for wordraft's own crates. Any release may change or remove these items.

pub mod dictionary_file;

pub use crate::engine::Collection;
