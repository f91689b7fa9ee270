//! Dictionary segmentation for scripts written without spaces: Chinese, Japanese, Thai, Lao, Khmer and Burmese.
//!
//! The dictionaries take megabytes, so they are linked into a Wasm module only if it calls [`load_dictionaries`].
//! Like the Unicode version, their version is part of the definition of the mode `words`.

use super::engine::may_be_unspaced;
use super::ideographs::{Bigrams, Ideographs};
use super::mode::Mode;
use super::segment::segments;
use super::unicode::is_alphanumeric;
use icu_provider::prelude::*;
use icu_segmenter::options::WordBreakInvariantOptions;
use icu_segmenter::provider::{Baked, SegmenterDictionaryAutoV1, UCharDictionaryBreakData};
use icu_segmenter::{WordSegmenter, WordSegmenterBorrowed};
use std::sync::OnceLock;
use unicode_normalization::char::is_combining_mark;
use zerovec::ZeroVec;

/// ICU's name for the dictionary of Chinese and Japanese.
pub(super) const IDEOGRAPHS: &str = "cjdict";

pub(super) static DICTIONARIES: OnceLock<Dictionaries> = OnceLock::new();

pub(super) struct Dictionaries {
    /// Chinese and Japanese.
    ideographs: Ideographs,
    /// Thai, Lao, Khmer and Burmese.
    others: WordSegmenterBorrowed<'static>,
}

impl Dictionaries {
    pub(super) fn new(ideographs: &ZeroVec<'_, u16>, others: WordSegmenterBorrowed<'static>) -> Dictionaries {
        Dictionaries { ideographs: Ideographs::new(&ideographs.to_vec()), others }
    }

    pub(super) fn split<'a>(&self, mode: Mode, run: &'a str, mut word: impl FnMut(&'a str)) {
        let Dictionaries { ideographs, others } = self;
        if !run.contains(is_south_eastern) {
            return ideographs.split(run, &mut word);
        }
        let mut from = 0;
        for to in others.segment_str(run) {
            // The dictionary cuts a word that it does not know anywhere.
            if mode.keeps_characters_whole() && is_within_character(run, to) {
                continue;
            }
            if run[from..to].contains(is_alphanumeric) {
                word(&run[from..to]);
            }
            from = to;
        }
    }
}

/// The trie of one of ICU's dictionaries.
pub(super) fn built_in<M>(name: &str) -> &'static ZeroVec<'static, u16>
where
    M: DataMarker<DataStruct = UCharDictionaryBreakData<'static>>,
    Baked: DataProvider<M>,
{
    let id = DataIdentifierBorrowed::for_marker_attributes(DataMarkerAttributes::from_str_or_panic(name));
    let loaded: Result<DataResponse<M>, DataError> = Baked.load(DataRequest { id, ..Default::default() });
    &loaded.ok().and_then(|response| response.payload.get_static()).expect("it is compiled in").trie_data
}

/// Loads the segmentation dictionaries. Native builds do this on demand; in Wasm, call it before counting a text that
/// [needs them](lacks_dictionaries).
pub fn load_dictionaries() {
    DICTIONARIES.get_or_init(|| {
        let others = WordSegmenter::new_dictionary(WordBreakInvariantOptions::default());
        Dictionaries::new(built_in::<SegmenterDictionaryAutoV1>(IDEOGRAPHS), others)
    });
}

/// Whether the text may need dictionaries that are not loaded, so that counting it could panic. Always false outside Wasm.
pub fn lacks_dictionaries(text: &[u8]) -> bool {
    cfg!(target_family = "wasm") && DICTIONARIES.get().is_none() && may_be_unspaced(text)
}

pub(super) fn dictionaries() -> &'static Dictionaries {
    #[cfg(not(target_family = "wasm"))]
    load_dictionaries();
    DICTIONARIES.get().expect("whoever counts has asked whether they are there")
}

/// Returns the bigrams of the Chinese and Japanese dictionary, if it is available.
pub(super) fn bigrams() -> Option<&'static Bigrams> {
    #[cfg(not(target_family = "wasm"))]
    load_dictionaries();
    DICTIONARIES.get().map(|dictionaries| &dictionaries.ideographs.bigrams)
}

/// Matches Chinese and Japanese characters that need segmentation but no normalisation.
pub(super) const fn is_plain_ideograph(letter: char) -> bool {
    matches!(letter, '\u{4e00}'..='\u{9fff}' | '\u{3041}'..='\u{3096}' | '\u{30a1}'..='\u{30fa}' | '\u{30fc}')
}

/// Calls `word` with every word of one of the [`runs`].
pub(super) fn split_run<'a>(mode: Mode, run: &'a str, mut word: impl FnMut(&'a str)) {
    if !is_unspaced(run) || run.chars().nth(1).is_none() {
        return word(run);
    }
    dictionaries().split(mode, run, word);
}

/// Whether a cut would part a sign from the consonant that it belongs to.
fn is_within_character(run: &str, at: usize) -> bool {
    // The vowels of Thai and Lao that are letters to Unicode, and the signs that stack consonants in Burmese and Khmer.
    let needs_next =
        |sign| matches!(sign, '\u{e40}'..='\u{e44}' | '\u{ec0}'..='\u{ec4}' | '\u{1039}' | '\u{17d2}');
    let needs_previous = |sign| {
        is_combining_mark(sign) || matches!(sign, '\u{e30}'..='\u{e33}' | '\u{e45}' | '\u{eb0}'..='\u{eb3}')
    };
    at < run.len() && (run[..at].ends_with(needs_next) || run[at..].starts_with(needs_previous))
}

/// Like [`split_run`], for a text of plain ideographs only.
pub(super) fn split_ideographs<'a>(text: &'a str, mut word: impl FnMut(&'a str)) {
    debug_assert!(!text.is_empty(), "a tab loads the dictionaries only for texts that need them");
    dictionaries().ideographs.split(text, &mut word);
}

/// Calls `run` with every UAX #29 word, but keeps adjacent words of unspaced scripts together for the dictionary.
pub(super) fn runs<'a>(text: &'a str, mut run: impl FnMut(&'a str)) {
    let (mut start, mut end) = (0, 0);
    segments(text, |segment, is_word| {
        let at = end;
        end += segment.len();
        if is_word && is_unspaced(segment) {
            return;
        }
        if start < at {
            run(&text[start..at]);
        }
        if is_word {
            run(segment);
        }
        start = end;
    });
    if start < end {
        run(&text[start..end]);
    }
}

/// Whether a segment has letters of these scripts and no others.
pub(super) fn is_unspaced(segment: &str) -> bool {
    let has_other = |letter: char| !is_letter(letter) && (letter == '_' || is_alphanumeric(letter));
    segment.starts_with(is_letter) && !segment.contains(has_other)
}

/// Matches Thai, Lao, Khmer and Burmese among the unspaced scripts.
const fn is_south_eastern(letter: char) -> bool {
    matches!(letter, '\u{e01}'..='\u{17dd}')
}

const fn is_letter(letter: char) -> bool {
    matches!(
        letter,
        // Thai and Lao, without signs and digits
        '\u{e01}'..='\u{e3a}' | '\u{e40}'..='\u{e4e}' | '\u{e81}'..='\u{ece}' | '\u{edc}'..='\u{edf}'
        // Burmese
        | '\u{1000}'..='\u{103f}' | '\u{1050}'..='\u{108f}' | '\u{109a}'..='\u{109d}'
        // Khmer
        | '\u{1780}'..='\u{17d3}' | '\u{17d7}' | '\u{17dc}'..='\u{17dd}'
        // Kana
        | '\u{3041}'..='\u{309f}' | '\u{30a1}'..='\u{30fa}' | '\u{30fc}'..='\u{30ff}' | '\u{31f0}'..='\u{31ff}'
        | '\u{ff66}'..='\u{ff9f}'
        // Ideographs
        | '\u{3005}'..='\u{3007}' | '\u{3400}'..='\u{4dbf}' | '\u{4e00}'..='\u{9fff}' | '\u{f900}'..='\u{faff}'
        | '\u{20000}'..='\u{3ffff}'
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<&str> {
        let mut words = Vec::new();
        runs(text, |run| split_run(Mode::Words, run, |word| words.push(word)));
        words
    }

    #[test]
    fn dictionaries_tell_words_apart() {
        for (text, expected) in [
            ("老师喜欢咖啡，学生喜欢牛奶。", &["老师", "喜欢", "咖啡", "学生", "喜欢", "牛奶"][..]),
            ("友達とパンを食べる", &["友達", "と", "パン", "を", "食べる"]),
            ("โรงเรียนของเรา", &["โรงเรียน", "ของ", "เรา"]),
            ("iPhone手机 2台", &["iPhone", "手机", "2", "台"]),
            ("カ_a 字", &["カ_a", "字"]),
            ("don't 3,4", &["don't", "3,4"]),
        ] {
            assert_eq!(words(text), expected, "{text}");
        }
    }

    #[test]
    fn letters_are_known_by_their_first_bytes() {
        for letter in (char::MIN..=char::MAX).filter(|letter| is_letter(*letter)) {
            assert!(may_be_unspaced(letter.encode_utf8(&mut [0; 4]).as_bytes()), "{letter:?}");
        }
        assert!(!may_be_unspaced(
            "Plain text, naïve; Ελλάδα, привет, שלום, हिन्दी, 한국어 – “no”…".as_bytes()
        ));
    }
}
