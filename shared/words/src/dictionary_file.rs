//! All segmentation dictionaries as one file, which the page's workers share instead of each containing them.
//!
//! For each of [`DICTIONARIES`], the file has a length in bytes (`u32`, little-endian) and ICU's trie.

use crate::unspaced::{self, Dictionaries, IDEOGRAPHS, built_in};
use base::ids::Hash;
use icu_provider::prelude::*;
use icu_segmenter::WordSegmenter;
use icu_segmenter::provider::{
    SegmenterDictionaryAutoV1, SegmenterDictionaryExtendedV1, UCharDictionaryBreakData,
};
use zerovec::ZeroVec;

/// It contains the file's hash, since a member with other dictionaries would count other words.
pub const NAME: &str = "dictionaries-fbcb650f0a2b6a72.bin";

const DICTIONARIES: [&str; 5] = [IDEOGRAPHS, "burmesedict", "khmerdict", "laodict", "thaidict"];

/// The bytes are not those of [`content`].
#[derive(Debug, thiserror::Error)]
#[error("the file is damaged")]
pub struct Damaged;

/// Makes the file from the built-in dictionaries.
pub fn content() -> Vec<u8> {
    let mut file = Vec::new();
    for name in DICTIONARIES {
        let trie = match name {
            IDEOGRAPHS => built_in::<SegmenterDictionaryAutoV1>(name),
            _ => built_in::<SegmenterDictionaryExtendedV1>(name),
        };
        file.extend((trie.as_bytes().len() as u32).to_le_bytes());
        file.extend(trie.as_bytes());
    }
    file
}

/// Whether any text can be counted.
pub fn is_loaded() -> bool {
    unspaced::DICTIONARIES.get().is_some()
}

/// Like [`load_dictionaries`](crate::load_dictionaries), without linking them into the program.
pub fn load(file: Vec<u8>) -> Result<(), Damaged> {
    let _were_loaded = unspaced::DICTIONARIES.set(parse(file)?);
    Ok(())
}

fn name_of(file: &[u8]) -> String {
    format!("dictionaries-{:.16}.bin", Hash::of(file).to_string())
}

fn parse(file: Vec<u8>) -> Result<Dictionaries, Damaged> {
    if name_of(&file) != NAME {
        return Err(Damaged);
    }

    // Dictionaries are never unloaded.
    let mut rest: &'static [u8] = file.leak();
    let mut tries = Tries(Vec::new());
    for _ in DICTIONARIES {
        let (length, content) = rest.split_first_chunk().ok_or(Damaged)?;
        let (trie, others) = content.split_at(u32::from_le_bytes(*length) as usize);
        tries.0.push(ZeroVec::parse_bytes(trie).map_err(|_| Damaged)?);
        rest = others;
    }

    let mut segmenter = WordSegmenter::new_for_non_complex_scripts(Default::default()).static_to_owned();
    segmenter.load_dictionary_unstable(&tries).map_err(|_| Damaged)?;
    Ok(Dictionaries::new(
        tries.named(IDEOGRAPHS).ok_or(Damaged)?,
        Box::leak(Box::new(segmenter)).as_borrowed(),
    ))
}

/// In the order of [`DICTIONARIES`].
struct Tries(Vec<ZeroVec<'static, u16>>);

impl Tries {
    fn named(&self, name: &str) -> Option<&ZeroVec<'static, u16>> {
        self.0.get(DICTIONARIES.iter().position(|known| *known == name)?)
    }
}

impl<M: DataMarker<DataStruct = UCharDictionaryBreakData<'static>>> DataProvider<M> for Tries {
    fn load(&self, request: DataRequest<'_>) -> Result<DataResponse<M>, DataError> {
        // ICU would silently do without a dictionary that is reported as not found.
        let trie = self
            .named(request.id.marker_attributes.as_str())
            .ok_or(DataError::custom("unknown dictionary"))?;
        let payload = DataPayload::from_owned(UCharDictionaryBreakData { trie_data: trie.clone() });
        Ok(DataResponse { metadata: Default::default(), payload })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_splits_every_script_as_the_built_in_dictionaries_do() {
        assert_eq!(name_of(&content()), NAME);
        let fetched = parse(content()).unwrap();

        for run in [
            "老师喜欢咖啡",
            "パンを食べる",
            "โรงเรียนของเรา",
            "ໂຮງຮຽນຂອງພວກເຮົາ",
            "សាលារៀនរបស់យើង",
            "ကျောင်းကိုသွားသည်",
            "ของเรา老师喜欢",
        ] {
            let [found, expected] = [&fetched, unspaced::dictionaries()].map(|dictionaries| {
                let mut words = Vec::new();
                dictionaries.split(crate::Mode::Words, run, |word| words.push(word));
                words
            });
            assert!(expected.len() > 1, "{run}");
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn a_damaged_file_is_refused() {
        let mut changed = content();
        changed[1000] ^= 1;
        for file in [changed, content()[..1000].to_vec(), b"<html>Sign in".to_vec()] {
            assert!(parse(file).is_err());
        }
    }
}
