//! A text that a person has deleted stays out of its project, although the folder still has it. Only a digest is kept.

use crate::identity::DISTINCTIVE_WORDS_MIN;
use crate::records::Place;
use crate::{Catalogue, Text};
use base::codec;
use base::ids::Hash;

/// A long text is recognised under any name. Another file can have a short one by chance.
pub(crate) fn digest_of_text(text: &Text<'_>, place: &Place) -> Hash {
    let is_short = text.words.is_none_or(|words| words < DISTINCTIVE_WORDS_MIN);
    Hash::of(&codec::encode(0, &(text.content, is_short.then_some(place))))
}

/// A table is recognised by the bytes of its file, and by its part of that.
pub(crate) fn digest_of_table(file: Hash, part: &str) -> Hash {
    Hash::of(&codec::encode(1, &(file, part)))
}

/// A deleted table takes the digests of its rows with it. The digest of its place lets the project ask before those rows come back.
pub(crate) fn digest_of_place(path: &str, part: &str) -> Hash {
    Hash::of(&codec::encode(2, &(path, part)))
}

impl Catalogue {
    /// Must be called before a text or a table is deleted.
    pub fn withdraw(&mut self, text: &Text<'_>) {
        let place = self.place_of(text.id);
        let Place::Project { path, part } = place else { return };
        if self.brings_back_deletions() || !self.is_current(text.id) {
            return;
        }

        let mut digests = Vec::new();
        if let Some(table) = self.table(text.id) {
            digests.extend(self.files.get(path).and_then(|file| Some(digest_of_table(file.content?, part))));
            if table.record.rows > 0 {
                digests.push(digest_of_place(path, part));
            }
        } else {
            digests.push(digest_of_text(text, place));
        }
        for digest in digests {
            self.withdrawn.insert(digest, ());
        }
    }
}
