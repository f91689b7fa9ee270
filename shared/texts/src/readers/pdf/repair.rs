//! Recovery from syntax errors in a page's content stream.
//!
//! hayro stops at the first error without reporting it, which would lose the rest of the page. Viewers skip the error.

use hayro_interpret::hayro_syntax::content::UntypedIter;
use std::borrow::Cow;

/// How many errors are skipped on one page. Finding each can take a pass over the rest of the stream.
pub const ERRORS_MAX: usize = 8;

/// Blanks each invalid instruction, up to the end of its line or the next text operator.
pub fn without_errors(content: &[u8]) -> Cow<'_, [u8]> {
    let mut content = Cow::Borrowed(content);
    let mut at = 0;
    for _ in 0..ERRORS_MAX {
        let rest = unparsed(&content[at..]).trim_ascii_start();
        let Some(text) = rest.windows(2).position(|pair| matches!(pair, b"Tj" | b"TJ")) else { break };
        let length = rest[..text].iter().position(|byte| b"\r\n".contains(byte)).unwrap_or(text + 2);
        at = content.len() - rest.len();
        content.to_mut()[at..at + length].fill(b' ');
    }
    content
}

/// Returns what follows the last operator that hayro reads.
fn unparsed(content: &[u8]) -> &[u8] {
    let (mut instructions, mut rest) = (UntypedIter::new(content), content);
    while let Some(instruction) = instructions.next() {
        // The parser does not expose its position, but operators borrow from its input.
        let end = instruction.operator.as_ptr_range().end.addr().wrapping_sub(content.as_ptr().addr());
        // An inline image has its data after the operator.
        rest = content.get(end..).filter(|_| **instruction.operator != *b"BI").unwrap_or_default();
    }
    rest
}
