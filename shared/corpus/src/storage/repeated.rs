//! Finds the rows that have the same text as another row.

use super::RowList;

/// With this many bits for each row, few different texts share one.
const BITS_PER_ROW: usize = 16;

/// By slot. Only the rows whose digests share a bit are sorted, since sorting all would take longer than searching them.
pub fn find(list: &RowList) -> Vec<bool> {
    let digests = || (0..list.groups()).flat_map(|group| &list.columns(group).digests).map(|it| it.text);
    let words = (list.len() * BITS_PER_ROW / 64).next_power_of_two();
    let bit_of = |digest: u64| ((digest >> 6) as usize & (words - 1), 1 << (digest & 63));

    let mut taken = vec![0_u64; words];
    let mut shared = vec![0_u64; words];
    digests().map(bit_of).for_each(|(word, bit)| {
        shared[word] |= taken[word] & bit;
        taken[word] |= bit;
    });

    let is_suspect = |(digest, _): &(u64, u32)| {
        let (word, bit) = bit_of(*digest);
        shared[word] & bit != 0
    };
    let mut suspects: Vec<_> = digests().zip(0..).filter(is_suspect).collect();
    suspects.sort_unstable();

    let mut repeated = vec![false; list.len()];
    for equal in suspects.chunk_by(|one, next| one.0 == next.0).filter(|equal| equal.len() > 1) {
        equal.iter().for_each(|(_, slot)| repeated[*slot as usize] = true);
    }
    repeated
}
