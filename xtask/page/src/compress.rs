//! Writes `NAME.br` next to the page's files. Brotli saves a quarter compared with gzip, but is too slow for a server to do on request.

use brotli::enc::BrotliEncoderParams;
use brotli::enc::backward_references::BrotliEncoderMode;
use std::io;
use std::path::Path;

/// Larger modules would slow every build, and are only loaded on demand.
const FILE_BYTES_MAX: u64 = 4_000_000;

pub fn add_copies(folder: &Path) -> io::Result<()> {
    let files = std::fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    let files = files.iter().filter(|file| needs_copy(&file.path()));
    std::thread::scope(|scope| {
        let copies: Vec<_> = files.map(|file| scope.spawn(|| add_copy(&file.path()))).collect();
        copies.into_iter().try_for_each(|copy| copy.join().expect("it does not panic"))
    })
}

/// The folder may have the files of another part, with their copies.
fn needs_copy(path: &Path) -> bool {
    let is_done =
        path.extension().is_some_and(|ending| ending == "br") || path.with_added_extension("br").exists();
    !is_done && path.metadata().is_ok_and(|about| about.is_file() && about.len() <= FILE_BYTES_MAX)
}

fn add_copy(path: &Path) -> io::Result<()> {
    let data = std::fs::read(path)?;
    let mut smallest = compressed(&data, BrotliEncoderMode::BROTLI_MODE_GENERIC)?;

    // An opcode predicts the next byte better than the default model does, unless the module is largely tables.
    if path.extension().is_some_and(|ending| ending == "wasm") {
        let by_opcode = compressed(&data, BrotliEncoderMode::BROTLI_FORCE_LSB_PRIOR)?;
        smallest = std::cmp::min_by_key(smallest, by_opcode, Vec::len);
    }
    std::fs::write(path.with_added_extension("br"), smallest)
}

fn compressed(mut data: &[u8], mode: BrotliEncoderMode) -> io::Result<Vec<u8>> {
    let best = BrotliEncoderParams { quality: 11, lgwin: 22, mode, ..BrotliEncoderParams::default() };
    let mut output = Vec::new();
    brotli::BrotliCompress(&mut data, &mut output, &best)?;
    Ok(output)
}
