//! Fonts that documents do not bring along.

use hayro_interpret::font::FontData;
use std::sync::Arc;

/// Builds an empty TrueType font to substitute for fonts that are not embedded, such as Helvetica. Characters and
/// widths come from the document or the standard metrics, and extraction needs no outlines.
pub fn without_letters() -> FontData {
    // A width of zero counts as unspecified. Any other would make the interpreter stretch glyphs to their proper width.
    const WIDTHS: [(&[u8; 4], usize); 2] = [(b"hhea", 36), (b"hmtx", 4)];
    let mut font = vec![0, 1, 0, 0, 0, WIDTHS.len() as u8, 0, 0, 0, 0, 0, 0];
    let mut place = font.len() + 16 * WIDTHS.len();
    for (name, length) in WIDTHS {
        font.extend(name);
        font.extend([0; 4]);
        font.extend((place as u32).to_be_bytes());
        font.extend((length as u32).to_be_bytes());
        place += length;
    }
    font.resize(place, 0);
    // Set `numberOfHMetrics` to 1: all glyphs share one width.
    font[12 + 16 * WIDTHS.len() + 35] = 1;
    Arc::new(font)
}
