//! Optional rules of the mode `words`. Most run last, once per distinct word. Turkish casing runs on the text first, and `hyphens`,
//! `case` and `social` change the tokenizer.

use super::letters::first_base;
use super::offsets::PLACEHOLDERS;
use super::unicode::{is_alphabetic, lowercase_of};
use std::borrow::Cow;
use unicode_normalization::UnicodeNormalization;

/// A non-empty set of options for the mode `words`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WordOptions(u16);

/// An option with its name and description.
struct Choice {
    option: WordOptions,
    name: &'static str,
    recipe: &'static str,
}

const CHOICES: [Choice; 7] = [
    Choice {
        option: WordOptions::ELISION,
        name: "elision",
        recipe: "what French, Italian and Catalan elide is left out (l'école is école)",
    },
    Choice {
        option: WordOptions::TURKISH,
        name: "turkish",
        recipe: "Turkish: I is ı, İ is i, and names have no endings (İstanbul'da is istanbul)",
    },
    Choice { option: WordOptions::NO_ACCENTS, name: "no-accents", recipe: "without accents and vowel marks" },
    Choice { option: WordOptions::NO_NUMBERS, name: "no-numbers", recipe: "without numbers" },
    Choice {
        option: WordOptions::HYPHENS,
        name: "hyphens",
        recipe: "hyphenated compounds are one word (mother-in-law)",
    },
    Choice { option: WordOptions::CASE, name: "case", recipe: "capitals are kept (Bill is not bill)" },
    Choice {
        option: WordOptions::SOCIAL,
        name: "social",
        recipe: "emoji, #hashtags, @mentions and links are words",
    },
];

/// Elided forms that are dropped before an apostrophe: French, then Italian and Catalan.
const ELIDED: &[&str] = &[
    "c", "d", "j", "l", "m", "n", "s", "t", "qu", "jusqu", "lorsqu", "puisqu", "quoiqu", "agl", "all",
    "anch", "bell", "ch", "coll", "com", "cos", "dagl", "dall", "degl", "dell", "dov", "gl", "mezz", "negl",
    "nell", "quand", "quant", "quell", "quest", "sant", "senz", "sugl", "sull", "tant", "tutt", "un", "v",
];

impl WordOptions {
    /// Drops French, Italian and Catalan elisions: `l'école` counts as `école`.
    pub const ELISION: WordOptions = WordOptions(1);
    /// Uses Turkish casing, and drops suffixes after an apostrophe: `İstanbul'da` counts as `istanbul`.
    pub const TURKISH: WordOptions = WordOptions(2);
    /// Removes accents, and Hebrew and Arabic vowel marks.
    pub const NO_ACCENTS: WordOptions = WordOptions(4);
    /// Ignores words that contain no letter.
    pub const NO_NUMBERS: WordOptions = WordOptions(8);
    /// Counts `mother-in-law` as one word.
    pub const HYPHENS: WordOptions = WordOptions(16);
    /// Keeps capitals: `Bill` and `bill` are different words.
    pub const CASE: WordOptions = WordOptions(32);
    /// Counts each emoji, hashtag, mention and link as one word.
    pub const SOCIAL: WordOptions = WordOptions(128);
    /// The options that simplify or drop words: all but [`Self::HYPHENS`], [`Self::CASE`] and [`Self::SOCIAL`].
    pub const ALL: WordOptions = WordOptions(15);
    /// Marks the [legacy rules](super::Mode::legacy). It has no name, and combines only with [`Self::ALL`].
    pub(super) const LEGACY: WordOptions = WordOptions(64);
    /// Marks the [former rules](super::Mode::former). It has no name either.
    pub(super) const FORMER: WordOptions = WordOptions(256);
    /// The bits of these two marks.
    pub(super) const REVISIONS: u16 = WordOptions::LEGACY.0 | WordOptions::FORMER.0;
    /// The named options of the low bits.
    pub(super) const LOW: u16 = WordOptions::LEGACY.0 - 1;
    pub(super) const BITS_MAX: u16 = WordOptions::FORMER.0 | WordOptions::SOCIAL.0 | WordOptions::LOW;

    pub(super) fn from_bits(bits: u16) -> Option<WordOptions> {
        let options = WordOptions(bits);
        let is_valid = if options.has(WordOptions::LEGACY) {
            bits <= WordOptions::LEGACY.0 | WordOptions::ALL.0
        } else {
            bits > 0 && !(options.has(WordOptions::FORMER) && options.has_only_former_rules())
        };
        is_valid.then_some(options)
    }

    /// No mode bytes are left for a revision of `social` with `turkish`.
    pub(super) const fn has_only_former_rules(self) -> bool {
        self.has(WordOptions::SOCIAL) && self.has(WordOptions::TURKISH)
    }

    pub(super) const fn bits(self) -> u16 {
        self.0
    }

    /// Parses a comma-separated list of names.
    pub(super) fn named(names: &str) -> Option<WordOptions> {
        let bit = |name| CHOICES.iter().find(|choice| choice.name == name).map(|choice| choice.option.0);
        names.split(',').try_fold(0, |bits, name| Some(bits | bit(name)?)).and_then(WordOptions::from_bits)
    }

    /// Iterates over the individual options.
    pub fn each() -> impl Iterator<Item = WordOptions> {
        CHOICES.iter().map(|choice| choice.option)
    }

    /// Whether it has one of these.
    pub(super) const fn has(self, options: WordOptions) -> bool {
        self.0 & options.0 != 0
    }

    pub(super) fn names(self) -> impl Iterator<Item = &'static str> {
        CHOICES.iter().filter(move |choice| self.has(choice.option)).map(|choice| choice.name)
    }

    /// Describes each option in this set.
    pub fn recipes(self) -> impl Iterator<Item = &'static str> {
        CHOICES.iter().filter(move |choice| self.has(choice.option)).map(|choice| choice.recipe)
    }

    /// Describes each option for people.
    pub fn descriptions(self) -> impl Iterator<Item = &'static str> {
        CHOICES.iter().filter(move |choice| self.has(choice.option)).map(|choice| match choice.option {
            WordOptions::ELISION => "French, Italian and Catalan elisions removed (l'école counts as école)",
            WordOptions::TURKISH => {
                "Turkish casing, suffixes of names removed (İstanbul'da counts as istanbul)"
            }
            _ => choice.recipe,
        })
    }

    /// Applies Turkish casing. This must precede ordinary lower-casing, which would conflate dotted and dotless I.
    pub(super) fn text(self, text: &[u8]) -> Cow<'_, [u8]> {
        const DOTTED: &[u8] = "İ".as_bytes();
        const DOT: &[u8] = "\u{307}".as_bytes();
        if !self.has(WordOptions::TURKISH)
            || self.has(WordOptions::CASE)
            || !text.contains(&b'I') && !text.windows(2).any(|pair| pair == DOTTED)
        {
            return Cow::Borrowed(text);
        }
        let (mut spelled, mut rest) = (Vec::with_capacity(text.len() + text.len() / 16), text);
        while let Some((&first, behind)) = rest.split_first() {
            let dotted = rest.strip_prefix(DOTTED);
            match dotted.or_else(|| behind.strip_prefix(DOT).filter(|_| first == b'I')) {
                Some(behind) => {
                    spelled.push(b'i');
                    rest = behind;
                    continue;
                }
                // An I with any other combining mark keeps its ordinary casing.
                None if first == b'I' && !matches!(behind, [0xcc, ..] | [0xcd, ..0xb0, ..]) => {
                    spelled.extend_from_slice("ı".as_bytes());
                }
                None => spelled.push(first),
            }
            rest = behind;
        }
        Cow::Owned(spelled)
    }

    /// Applies the options to a normalised word. Returns `None` if the word is dropped.
    pub(super) fn word(self, word: &[u8]) -> Option<Cow<'_, [u8]>> {
        // A word read from a table may not be valid UTF-8.
        let Ok(mut text) = std::str::from_utf8(word) else { return Some(Cow::Borrowed(word)) };
        if self.has(WordOptions::NO_NUMBERS) && !text.contains(is_alphabetic) {
            return None;
        }
        if self.has(WordOptions::ELISION) {
            text = without_elided(text);
        }
        if self.has(WordOptions::TURKISH) {
            // An apostrophe separates a proper name from its suffix.
            text = text.split_once('\'').map_or(text, |(name, _)| name);
            if text.is_empty() {
                return None;
            }
        }
        match self.has(WordOptions::NO_ACCENTS) && !text.is_ascii() {
            true => Some(without_accents(text).into_bytes()).filter(|word| !word.is_empty()).map(Cow::Owned),
            false => Some(Cow::Borrowed(text.as_bytes())),
        }
    }
}

fn without_elided(mut word: &str) -> &str {
    while let Some((elided, rest)) = word.split_once('\'')
        && ELIDED.iter().any(|known| known.eq_ignore_ascii_case(elided))
        && begins_with_vowel(rest)
    {
        word = rest;
    }
    word
}

fn begins_with_vowel(word: &str) -> bool {
    // The base of a caseless letter such as ℍ may be a capital, so the word is lower-cased first.
    let word: String = word.chars().map(lowercase_of).collect();
    match first_base(word.as_bytes()) {
        Some('a' | 'e' | 'h' | 'i' | 'o' | 'u' | 'y' | 'æ' | 'œ') => true,
        first => first.is_some_and(|first| PLACEHOLDERS.contains(&first)),
    }
}

fn without_accents(word: &str) -> String {
    let mut before = ' ';
    let letters = word.nfd().filter(|&letter| {
        // Cyrillic й, ў, ї, ѓ and ќ are letters of their own.
        let belongs =
            matches!((before, letter), ('и' | 'у', '\u{306}') | ('і', '\u{308}') | ('г' | 'к', '\u{301}'));
        before = lowercase_of(letter);
        belongs || !is_accent(letter)
    });
    letters.nfc().collect()
}

/// Matches the accents of cased scripts, and Hebrew and Arabic vowel marks, but not Indic vowel signs.
const fn is_accent(letter: char) -> bool {
    matches!(
        letter,
        '\u{300}'..='\u{36f}'
            | '\u{591}'..='\u{5bd}'
            | '\u{5bf}'
            | '\u{5c1}'..='\u{5c2}'
            | '\u{5c4}'..='\u{5c5}'
            | '\u{5c7}'
            | '\u{610}'..='\u{61a}'
            | '\u{64b}'..='\u{652}'
            | '\u{656}'..='\u{65f}'
            | '\u{670}'
            | '\u{6d6}'..='\u{6dc}'
            | '\u{6df}'..='\u{6e8}'
            | '\u{6ea}'..='\u{6ed}'
            | '\u{1ab0}'..='\u{1aff}'
            | '\u{1dc0}'..='\u{1dff}'
            | '\u{20d0}'..='\u{20ff}'
            | '\u{fe20}'..='\u{fe2f}'
    )
}

#[cfg(test)]
mod tests {
    use crate::{Mode, count_all};

    #[track_caller]
    fn check(mode: &str, text: &str, expected: &[(&str, u64)]) {
        let table = count_all(mode.parse().unwrap(), [text]).unwrap();
        let (mut entries, mut words) = (table.entries(), Vec::new());
        while let Some(entry) = entries.next_entry() {
            words.push((String::from_utf8(entry.word.to_vec()).unwrap(), entry.count));
        }
        let expected: Vec<_> = expected.iter().map(|(word, count)| ((*word).to_owned(), *count)).collect();
        assert_eq!(words, expected, "{text:?}");
        assert_eq!(table.totals().bytes, text.len() as u64);
    }

    #[test]
    fn an_elided_prefix_is_not_part_of_a_word() {
        let french = "L'école, l’École; aujourd'hui quelqu’un s'il qu'à Lorsqu'on m'sieur l'1";
        let words = [("aujourd'hui", 1), ("il", 1), ("l", 1), ("m'sieur", 1), ("on", 1), ("quelqu'un", 1)];
        check("words,elision", french, &[&[("1", 1)], &words[..], &[("à", 1), ("école", 2)]].concat());
        check(
            "words,elision",
            "dell'arte d'un'altra rock'n'roll o'clock don't",
            &[("altra", 1), ("arte", 1), ("don't", 1), ("o'clock", 1), ("rock'n'roll", 1)],
        );
        // Elision is applied before the joined word is looked up.
        check("words,elision", "l'his-\ntoire, l'histoire", &[("histoire", 2)]);
    }

    #[test]
    fn turkish_has_two_letters_i() {
        check("words,turkish", "ISI ısı İZ iz I\u{307}z Iğdır", &[("iz", 3), ("ısı", 2), ("ığdır", 1)]);
        check("words,turkish", "Îman I\u{302}man", &[("îman", 2)]);
        check("words,turkish", "İstanbul'da İSTANBUL’un istanbul", &[("istanbul", 3)]);
        check("words", "ISI İZ", &[("isi", 1), ("i\u{307}z", 1)]);
    }

    #[test]
    fn accents_go_and_letters_stay() {
        check("words,no-accents", "café CAFE cafe\u{301} ñu", &[("cafe", 3), ("nu", 1)]);
        check(
            "words,no-accents",
            "Ёлка елка мой мои її куќа",
            &[("елка", 2), ("куќа", 1), ("мои", 1), ("мой", 1), ("її", 1)],
        );
        check("words,no-accents", "שָׁלוֹם שלום كَتَبَ كتب أب", &[("שלום", 2), ("أب", 1), ("كتب", 2)]);
        check("words,no-accents", "हिन्दी が", &[("हिन्दी", 1), ("が", 1)]);
    }

    #[test]
    fn numbers_are_words_without_letters() {
        check(
            "words,no-numbers",
            "In 1815, 3,4 ½ km² 19th b2b Ⅷ ٣",
            &[("19th", 1), ("b2b", 1), ("in", 1), ("km²", 1), ("ⅷ", 1)],
        );
    }

    #[test]
    fn the_recipe_is_as_released() {
        let recipe = Mode::WordsWith(crate::WordOptions::ALL).legacy().unwrap().recipe();
        let released = "34d35e72d09c858018d7e3c160b33b9804aa4a37ccf73e9f217eefc9094ef70d";
        assert_eq!(base::ids::Hash::of(recipe.as_bytes()).to_string(), released);
    }

    #[test]
    fn options_have_one_order() {
        let mode: Mode = "words,no-numbers,elision,no-numbers".parse().unwrap();
        assert_eq!(mode.to_string(), "words,elision,no-numbers");
        assert!(
            mode.recipe().starts_with(Mode::Words.recipe()) && mode.recipe().ends_with("; without numbers")
        );
        for wrong in ["words,", "words,elision,", "words,x", "wordselision", "unicode,elision"] {
            assert!(wrong.parse::<Mode>().is_err(), "{wrong}");
        }
    }
}
