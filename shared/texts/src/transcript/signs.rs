//! Rules out most texts without parsing their lines. It runs on every plain file, and folders have thousands.

use crate::turns::LABEL_BYTES_MAX;

/// The labels among the first lines are enough.
const LABELS_SEEN: usize = 64;

/// Whether a text has a time, or labels that recur. Of a text that goes on, any two labels are enough.
pub fn has_signs(text: &str, is_whole: bool) -> bool {
    let mut labels: Vec<&[u8]> = Vec::new();
    let mut with_colon = 0;
    let mut repeats = 0;
    for line in crate::filled_lines(text) {
        let line = line.as_bytes().trim_ascii();
        let head = &line[..line.len().min(LABEL_BYTES_MAX + "：".len())];
        // 0x9A ends the wide colon.
        let end = memchr::memchr3(b':', b'\t', 0x9A, head);
        if end.is_some() && memchr::memchr_iter(b':', head).any(|at| is_in_time(line, at)) {
            return true;
        }

        let label = match (line, end) {
            ([b'Q' | b'A', b'.' | b' ', b' ' | b'\t', ..], _) => &line[..1],
            // A paragraph's number may come first.
            ([b'0'..=b'9', ..], Some(end)) if line[end] == b'\t' => &line[end + 1..line.len().min(end + 2)],
            ([b'0'..=b'9', ..], _) => continue,
            ([b'a'..=b'z', ..], Some(end)) if line[..end].contains(&b' ') => continue,
            (_, Some(end)) => &line[..end],
            ([b'A'..=b'Z' | 0x80.., .., b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | 0x80..], None)
                if line.len() == head.len() =>
            {
                line
            }
            _ => continue,
        };
        with_colon += usize::from(label.len() < line.len());
        if labels.contains(&label) {
            repeats += 1;
        } else if labels.len() < LABELS_SEEN {
            labels.push(label);
        }
    }
    repeats >= 2 || !is_whole && (repeats > 0 || with_colon >= 2)
}

/// Whether the colon at `at` is that of `0:03`. In `Gen1:10`, it is not.
fn is_in_time(line: &[u8], at: usize) -> bool {
    let digits = line[..at].iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
    let follows_letter = line[..at - digits].last().is_some_and(u8::is_ascii_alphabetic);
    digits > 0 && !follows_letter && matches!(line[at + 1..], [b'0'..=b'9', b'0'..=b'9', ..])
}
