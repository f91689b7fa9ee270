//! The lines that show a mailbox and its headers.

/// Whether a line starts with the name of a mail header and a colon.
pub fn is_header_line(line: &[u8]) -> bool {
    let name = line.iter().take_while(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(byte)).count();
    name > 0 && line.get(name) == Some(&b':')
}

/// The byte that ends the lines of a file: LF, or CR as in classic Mac OS.
pub fn line_end(head: &[u8]) -> u8 {
    let first = &head[..memchr::memchr(b'\n', head).unwrap_or(head.len())];
    if memchr::memchr_iter(b'\r', first.trim_ascii()).count() > 1 { b'\r' } else { b'\n' }
}

/// The rest of a line that starts like an mbox separator. Editors may turn its space into a no-break space.
pub fn after_from(line: &[u8]) -> Option<&[u8]> {
    match line.strip_prefix(b"From")? {
        [b' ' | 0xA0, rest @ ..] | [0xC2, 0xA0, rest @ ..] => Some(rest),
        _ => None,
    }
}
