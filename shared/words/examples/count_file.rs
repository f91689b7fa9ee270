//! Counts the words of a file or of standard input: `cargo run -p wordraft-words --example count_file -- FILE`
//!
//! Each chunk is counted independently, as it would be in a cluster, and the partials are joined at the end.

#![expect(clippy::disallowed_types, reason = "the example is the caller, which does the IO")]

use base::ids::Hash;
use std::error::Error;
use std::fs::File;
use std::io::{self, Read};
use std::process::ExitCode;
use words::{Chunker, Mode, Partial, Table, Top, UNICODE_VERSION};

fn main() -> ExitCode {
    let path = std::env::args_os().nth(1);
    let table = match &path {
        Some(path) => File::open(path).map_err(Into::into).and_then(count),
        None => count(io::stdin()),
    };
    match table {
        Ok(table) => {
            print!("{}", described(&table));
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("cannot count {}: {error}", path.unwrap_or("the input".into()).display());
            ExitCode::FAILURE
        }
    }
}

fn count(mut text: impl Read) -> Result<Table, Box<dyn Error>> {
    let (mut chunker, mut partials, mut piece) = (Chunker::new(), Vec::new(), Vec::new());
    while text.by_ref().take(1 << 20).read_to_end(&mut piece)? > 0 {
        chunker.push(&piece);
        piece.clear();
        while let Some(chunk) = chunker.next_chunk() {
            partials.push(Partial::of(Mode::Unicode, &chunk)?);
        }
    }
    if let Some(rest) = chunker.finish() {
        partials.push(Partial::of(Mode::Unicode, &rest)?);
    }
    Ok(Partial::join_all(Mode::Unicode, partials)?.close())
}

fn described(table: &Table) -> String {
    let totals = table.totals();
    let mut text =
        format!("{} words, {} different, by Unicode {UNICODE_VERSION}\n", totals.total, totals.unique);
    for word in Top::of(table, 10) {
        text += &format!("{:>10}  {}\n", word.count, String::from_utf8_lossy(&word.word));
    }
    text + &format!("table {}\n", Hash::of(table.as_bytes()))
}
