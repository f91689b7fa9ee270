//! Release 0.5.0 marked the values that it set aside only by their field's name, and a room's download has no other mark either.

use crate::Original;

/// Completes what a row says about one of its typed fields.
pub(super) fn original(stored: Original, field: &str) -> Original {
    if stored == Original::Unknown && field.ends_with(" (uncertain)") { Original::SetAside } else { stored }
}
