//! Fuzz harnesses for the counter and all decoders. Each trial takes arbitrary bytes and panics on a bug. They need no
//! fuzzer, so they also run in unit tests and in Wasm; `proofs/fuzz` connects them to libFuzzer.

pub mod commands;
pub mod equality;
pub mod files;
pub mod frames;
pub mod partials;
mod seeds;
pub mod selections;
pub mod tables;
#[cfg(test)]
mod tests;
mod texts;

use words::{Mode, WordOptions};

pub struct Trial {
    pub name: &'static str,
    pub run: fn(&[u8]),
    /// The seed corpus.
    pub seeds: fn() -> Vec<Vec<u8>>,
}

pub const TRIALS: [Trial; 22] = [
    Trial { name: "frames", run: frames::run, seeds: frames::seeds },
    Trial { name: "commands", run: commands::run, seeds: commands::seeds },
    Trial { name: "partials", run: partials::run, seeds: partials::seeds },
    Trial { name: "tables", run: tables::run, seeds: tables::seeds },
    Trial { name: "words", run: equality::run, seeds: equality::seeds },
    Trial { name: "plain", run: files::plain, seeds: files::plain_seeds },
    Trial { name: "marked", run: files::marked, seeds: files::marked_seeds },
    Trial { name: "rich_text", run: files::rich_text, seeds: files::rich_text_seeds },
    Trial { name: "pdf", run: files::pdf, seeds: files::pdf_seeds },
    Trial { name: "packed", run: files::packed, seeds: files::packed_seeds },
    Trial { name: "documents", run: files::documents, seeds: files::document_seeds },
    Trial { name: "compound", run: files::compound, seeds: files::compound_seeds },
    Trial { name: "mail", run: files::mail, seeds: files::mail_seeds },
    Trial { name: "xml", run: files::xml, seeds: files::xml_seeds },
    Trial { name: "latex", run: files::latex, seeds: files::latex_seeds },
    Trial { name: "records", run: files::records, seeds: files::record_seeds },
    Trial { name: "delimited", run: files::delimited, seeds: files::delimited_seeds },
    Trial { name: "json", run: files::json, seeds: files::json_seeds },
    Trial { name: "spoken", run: files::spoken, seeds: files::spoken_seeds },
    Trial { name: "tagged", run: files::tagged, seeds: files::tagged_seeds },
    Trial { name: "structured", run: files::structured, seeds: files::structured_seeds },
    Trial { name: "selections", run: selections::selections, seeds: selections::seeds },
];

fn mode_of(byte: u8) -> Mode {
    let with_options =
        Mode::WordsWith([WordOptions::ALL, WordOptions::HYPHENS, WordOptions::CASE][usize::from(byte) % 3]);
    *Mode::ALL.get(usize::from(byte) % (Mode::ALL.len() + 1)).unwrap_or(&with_options)
}
