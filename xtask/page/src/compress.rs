//! Writes `NAME.br` next to the page's files. Brotli saves a quarter compared with gzip, but is too slow for a server to do on request.

use brotli::enc::BrotliEncoderParams;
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
    let best = BrotliEncoderParams { quality: 11, lgwin: 22, ..BrotliEncoderParams::default() };
    brotli::BrotliCompress(&mut &data[..], &mut compressed, &best)?;
    std::fs::write(path.with_added_extension("br"), compressed)
}
