//! Few bytes as a number, read at once: one after the other, they would first have to be put together in memory.

/// Loads up to 16 bytes as a zero-padded little-endian integer. Overlapping loads avoid assembling it in memory.
#[inline(always)]
pub fn number(bytes: &[u8]) -> u128 {
    let length = bytes.len();
    // Overlapping bytes are equal in both loads, so OR is harmless.
    if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        let (first, last) = (u64::from_le_bytes(*first), u64::from_le_bytes(*last));
        u128::from(first) | u128::from(last) << (8 * (length - 8))
    } else if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        let (first, last) = (u32::from_le_bytes(*first), u32::from_le_bytes(*last));
        (u64::from(first) | u64::from(last) << (8 * (length - 4))).into()
    } else if let ([first, ..], [.., last]) = (bytes, bytes) {
        let middle = length / 2;
        (u32::from(*first)
            | u32::from(bytes[middle]) << (8 * middle)
            | u32::from(*last) << (8 * (length - 1)))
            .into()
    } else {
        0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_all_bytes() {
        let bytes: [u8; 16] = std::array::from_fn(|at| 0xf0 | at as u8);
        for length in 0..=bytes.len() {
            let mut filled = [0; 16];
            filled[..length].copy_from_slice(&bytes[..length]);
            assert_eq!(number(&bytes[..length]), u128::from_le_bytes(filled), "{length}");
        }
    }
}
