//! Writes `NAME.br` next to the page's files. Brotli saves a quarter compared with gzip, but is too slow for a server to do on request.

use brotli::enc::BrotliEncoderParams;
use brotli::enc::backward_references::BrotliEncoderMode;
use std::io;
use std::path::Path;

/// Larger modules would take a minute, and are only loaded on demand.
const FILE_BYTES_MAX: u64 = 4_000_000;

pub fn add_copies(folder: &Path) -> io::Result<()> {
    let files = std::fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    let files = files
        .iter()
        .filter(|file| file.metadata().is_ok_and(|about| about.is_file() && about.len() <= FILE_BYTES_MAX));
    std::thread::scope(|scope| {
        let copies: Vec<_> = files.map(|file| scope.spawn(|| add_copy(&file.path()))).collect();
        copies.into_iter().try_for_each(|copy| copy.join().expect("it does not panic"))
    })
}

fn add_copy(path: &Path) -> io::Result<()> {
    let (data, mut compressed) = (std::fs::read(path)?, Vec::new());
    let mut best = BrotliEncoderParams { quality: 11, lgwin: 22, ..BrotliEncoderParams::default() };
    // An opcode predicts the next byte better than the default model of text does.
    if path.extension().is_some_and(|ending| ending == "wasm") {
        best.mode = BrotliEncoderMode::BROTLI_FORCE_LSB_PRIOR;
    }

    brotli::BrotliCompress(&mut &data[..], &mut compressed, &best)?;
    std::fs::write(path.with_added_extension("br"), compressed)
}
