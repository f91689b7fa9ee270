//! Tells whether the texts behind a saved answer have changed.

use crate::state_machine::{Document, TextFields};
use base::ids::{DocumentId, Hash};
use std::collections::BTreeMap;

const FINGERPRINT_DIGITS: usize = 12;

/// Changes with the content, the name or a field of any of these texts, but not with their ids. Equal texts in another room have the
/// same. Saved answers store it, so it must stay as it is.
pub fn fingerprint(
    texts: &mut dyn Iterator<Item = &Document>,
    fields: &BTreeMap<DocumentId, TextFields>,
) -> String {
    let mut hashes = Vec::new();
    for text in texts {
        let mut bytes: Vec<u8> = text.blocks.iter().flat_map(|block| *block.hash.as_bytes()).collect();
        let own = fields.get(&text.id).into_iter().flatten();
        for part in own.flat_map(|(name, value)| [name, value]).chain([&text.name]) {
            bytes.push(0);
            bytes.extend_from_slice(part.as_bytes());
        }
        hashes.push(*Hash::of(&bytes).as_bytes());
    }

    hashes.sort_unstable();
    Hash::of(hashes.as_flattened()).to_string()[..FINGERPRINT_DIGITS].to_owned()
}
