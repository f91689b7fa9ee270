//! Reads a file at an offset, so that threads can share it. Windows also moves the file's cursor.

use std::fs::File;
use std::io;

/// Fills `buffer`, unless the file ends first. Returns the number of bytes read.
fn up_to(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match once(file, &mut buffer[filled..], offset + filled as u64) {
            Ok(0) => break,
            Ok(bytes) => filled += bytes,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}

/// Fills `buffer` with a range that the file had when it was opened.
pub fn exact(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<()> {
    let is_whole = up_to(file, buffer, offset)? == buffer.len();
    if is_whole { Ok(()) } else { Err(io::Error::other("it was shortened while it was read")) }
}

#[cfg(unix)]
fn once(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, buffer, offset)
}

#[cfg(windows)]
fn once(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::windows::fs::FileExt::seek_read(file, buffer, offset)
}

#[cfg(not(any(unix, windows)))]
fn once(mut file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    static CURSOR: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
    let _cursor = CURSOR.lock();
    io::Seek::seek(&mut file, io::SeekFrom::Start(offset))?;
    io::Read::read(&mut file, buffer)
}
