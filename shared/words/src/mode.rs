//! Tokenization modes and the Unicode version. Together they define what counts as a word.

use super::options::WordOptions;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::str::FromStr;
use std::sync::LazyLock;

/// The rule that splits a text into words. Its string form is its name; `words` may be followed by options, as in
/// `words,no-numbers`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Mode {
    /// UAX #29 word segments, lower-cased.
    Unicode,
    /// Split at Unicode whitespace, and lower-cased.
    Whitespace,
    /// Split at ASCII whitespace, with only ASCII letters lower-cased.
    Ascii,
    /// Like `Unicode`, with normalisation, dehyphenation and dictionary segmentation.
    #[default]
    Words,
    /// Like `Words`, with further options.
    WordsWith(WordOptions),
}

/// Marks the byte of the mode `words`, whose low bits are options.
const WORDS_BYTE: u8 = 0xC0;
/// The same with `social`. There is one bit less, so that of `turkish` is left out.
const SOCIAL_BYTE: u8 = 0x20;
/// The same two for the former rules.
const FORMER_BYTE: u8 = 0x40;
const FORMER_SOCIAL_BYTE: u8 = 0x80;
/// The same for the legacy rules with options.
const LEGACY_BYTE: u8 = 0x10;

const LEGACY_RECIPE: &str = "words by UAX #29 of Unicode 17, lower-cased and composed (NFC); apostrophes and ligatures alike, nothing \
    invisible, cut words joined if they stand elsewhere; where no spaces part words, by the dictionaries of ICU4X 2.3";
/// What the former rules add to the legacy ones.
pub(super) const ADDED_RULES: &str =
    "; formulas such as H₂O are one word; note marks and outer underscores are ignored";
/// What the current rules add to those.
pub(super) const WHOLE_CHARACTERS: &str = "; no character is divided";

/// The name and recipe of `words` with each set of options, indexed by the option bits.
static WITH: LazyLock<Vec<[String; 2]>> = LazyLock::new(|| {
    let texts = |mode: Mode| {
        let options = || mode.options().into_iter();
        let name =
            options().flat_map(WordOptions::names).fold("words".to_owned(), |text, it| text + "," + it);
        [name, mode.extend(LEGACY_RECIPE, options().flat_map(WordOptions::recipes))]
    };
    (0..=WordOptions::BITS_MAX).map(Mode::words_with).map(texts).collect()
});

impl Mode {
    /// All modes without options.
    pub const ALL: [Mode; 4] = [Mode::Unicode, Mode::Whitespace, Mode::Ascii, Mode::Words];

    /// Returns the mode's name, including its options.
    pub fn as_str(self) -> &'static str {
        match self {
            Mode::Unicode => "unicode",
            Mode::Whitespace => "whitespace",
            Mode::Ascii => "ascii",
            Mode::Words => "words",
            Mode::WordsWith(options) => &WITH[usize::from(options.bits())][0],
        }
    }

    /// Whether the mode splits only at spaces. In a language written without them, a whole sentence then counts as
    /// one word.
    pub fn needs_spaces(self) -> bool {
        matches!(self, Mode::Whitespace | Mode::Ascii)
    }

    /// Describes the rules for people, to help them compare results with those of other tools.
    pub fn description(self) -> String {
        let rules = match self {
            Mode::Unicode => "Unicode 17 word boundaries (UAX #29), lower-cased",
            Mode::Whitespace => "split at whitespace, lower-cased",
            Mode::Ascii => "split at ASCII whitespace, ASCII letters lower-cased",
            Mode::Words | Mode::WordsWith(_) => {
                "Unicode 17 word boundaries (UAX #29), lower-cased, NFC; apostrophes and ligatures normalised, invisible characters \
                 removed, words broken at line ends rejoined if they also occur whole; ICU4X 2.3 dictionaries for scripts without spaces"
            }
        };
        self.extend(rules, self.options().into_iter().flat_map(WordOptions::descriptions))
    }

    /// Completes a description of the basic rules.
    fn extend(self, rules: &str, options: impl Iterator<Item = &'static str>) -> String {
        let rules = match self.has(WordOptions::CASE) {
            true => rules.replace("lower-cased", "case-sensitive"),
            false => rules.to_owned(),
        };
        let added = if self.has_added_rules() { ADDED_RULES } else { "" };
        let latest = if self.keeps_characters_whole() { WHOLE_CHARACTERS } else { "" };
        options.fold(rules + added + latest, |text, option| text + "; " + option)
    }

    /// Identifies the rules in one line. Programs read it, and it is hashed into the keys of tasks: do not reword it.
    pub fn recipe(self) -> &'static str {
        match self {
            Mode::Unicode => "words by UAX #29 of Unicode 17, lower-cased",
            Mode::Whitespace => "what stands between white space, lower-cased",
            Mode::Ascii => "what stands between ASCII white space, ASCII letters lower-cased",
            Mode::Words | Mode::WordsWith(_) => &WITH[usize::from(self.bits())][1],
        }
    }

    /// Like [`Self::recipe`], for [n-grams](super::NgramCounter).
    pub fn ngram_recipe(self) -> String {
        self.recipe().replace("cut words joined if they stand elsewhere", "cut words in two parts")
    }

    /// Whether it is `words`, with options or without.
    pub const fn is_words(self) -> bool {
        matches!(self, Mode::Words | Mode::WordsWith(_))
    }

    /// Whether it has this option.
    pub fn has(self, option: WordOptions) -> bool {
        self.options().is_some_and(|own| own.has(option))
    }

    /// Returns the mode `words` with the current options and this one toggled.
    pub fn toggled(self, option: WordOptions) -> Mode {
        Mode::words_with(self.current().bits() ^ option.bits())
    }

    /// Whether its words may differ from the lower-cased text: by Turkish casing, removed accents, or capitals that are kept, as in links.
    pub fn changes_letters(self) -> bool {
        self.has(WordOptions::TURKISH)
            || self.has(WordOptions::NO_ACCENTS)
            || self.has(WordOptions::CASE)
            || self.has(WordOptions::SOCIAL)
    }

    /// Returns this mode as wordraft 0.2.0 (603609b) defines it, or `None` if that release lacks one of its options.
    ///
    /// The legacy rules of `words` keep outer underscores, take each superscript and subscript digit for a word, and ignore record
    /// boundaries. They have the same name, and remain only as the label of stored counts.
    pub fn legacy(self) -> Option<Mode> {
        match self.is_words() {
            true => WordOptions::from_bits(self.current().bits() | WordOptions::LEGACY.bits())
                .map(Mode::WordsWith),
            false => Some(self),
        }
    }

    /// Returns this mode as wordraft 0.3.0 defines it. A legacy mode stays as it is.
    ///
    /// The former rules of `words` can divide a character of Thai, Lao, Khmer or Burmese. They are otherwise the current ones, so their
    /// tables can be merged and compared with current tables.
    pub fn former(self) -> Mode {
        if self.keeps_characters_whole() {
            Mode::words_with(self.bits() | WordOptions::FORMER.bits())
        } else {
            self
        }
    }

    pub(super) const fn keeps_characters_whole(self) -> bool {
        match self {
            Mode::WordsWith(options) => {
                options.bits() & WordOptions::REVISIONS == 0 && !options.has_only_former_rules()
            }
            _ => self.is_words(),
        }
    }

    /// The inverse of [`Self::legacy`] and [`Self::former`].
    pub fn current(self) -> Mode {
        if self.is_words() { Mode::words_with(self.bits() & !WordOptions::REVISIONS) } else { self }
    }

    /// Whether phrases end at a [record boundary](base::RECORD_BOUNDARY). The other modes are fixed, and take it for a space.
    pub const fn has_records(self) -> bool {
        self.is_words()
    }

    /// Whether it has the [legacy rules](Self::legacy). Stored counts may have them, but nothing can be counted by them.
    pub const fn has_legacy_rules(self) -> bool {
        self.bits() & WordOptions::LEGACY.bits() != 0
    }

    const fn has_added_rules(self) -> bool {
        self.is_words() && !self.has_legacy_rules()
    }

    /// Whether only the scalar tokenizer can find its words. The SIMD engine lower-cases, and splits at hyphens.
    pub(super) fn is_scalar(self) -> bool {
        self.has(WordOptions::HYPHENS) || self.has(WordOptions::CASE) || self.has(WordOptions::SOCIAL)
    }

    pub(super) fn without_options(self) -> Mode {
        match self {
            Mode::WordsWith(options) if options.has_only_former_rules() => Mode::Words.former(),
            Mode::WordsWith(options) => Mode::words_with(options.bits() & WordOptions::REVISIONS),
            _ => self,
        }
    }

    pub(super) fn options(self) -> Option<WordOptions> {
        WordOptions::from_bits(self.bits() & !WordOptions::REVISIONS)
    }

    const fn bits(self) -> u16 {
        match self {
            Mode::WordsWith(options) => options.bits(),
            _ => 0,
        }
    }

    fn words_with(bits: u16) -> Mode {
        WordOptions::from_bits(bits).map_or(Mode::Words, Mode::WordsWith)
    }

    /// The binary encoding, as used in table headers. `words` also depends on its dictionaries: changing them
    /// requires a new byte and a new [recipe](Mode::recipe), so that members never merge incompatible counts.
    pub(super) const fn to_byte(self) -> u8 {
        let low = (self.bits() & WordOptions::LOW) as u8;
        let is_social = self.bits() & WordOptions::SOCIAL.bits() != 0;
        match self {
            Mode::Unicode => 0,
            Mode::Whitespace => 1,
            Mode::Ascii => 2,
            _ if self.keeps_characters_whole() && is_social => SOCIAL_BYTE | (low >> 1) | (low & 1),
            _ if self.keeps_characters_whole() => WORDS_BYTE | low,
            _ if is_social => FORMER_SOCIAL_BYTE | low,
            _ if self.has_added_rules() => FORMER_BYTE | low,
            Mode::WordsWith(WordOptions::LEGACY) => 3,
            _ => LEGACY_BYTE | low,
        }
    }

    pub(super) fn from_byte(byte: u8) -> Option<Mode> {
        let with_options = (1..=WordOptions::BITS_MAX).map(Mode::words_with);
        Mode::ALL.into_iter().chain(with_options).find(|mode| mode.to_byte() == byte)
    }
}

impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// The string is not the name of a mode.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "\"{text}\" is not a mode: expected words, unicode, whitespace or ascii. Options follow words, as in \"words,no-numbers\": \
     elision, turkish, no-accents, no-numbers, hyphens, case, social"
)]
pub struct ParseModeError {
    /// The first 40 characters of the input.
    pub text: String,
}

impl FromStr for Mode {
    type Err = ParseModeError;

    fn from_str(text: &str) -> Result<Mode, ParseModeError> {
        let with_options = || {
            let names = text.strip_prefix(Mode::Words.as_str())?.strip_prefix(',')?;
            WordOptions::named(names).map(Mode::WordsWith)
        };
        let mode = Mode::ALL.into_iter().find(|mode| mode.as_str() == text).or_else(with_options);
        mode.ok_or_else(|| ParseModeError { text: text.chars().take(40).collect() })
    }
}

impl Serialize for Mode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match serializer.is_human_readable() {
            true => serializer.serialize_str(self.as_str()),
            false => serializer.serialize_u8(self.to_byte()),
        }
    }
}

impl<'de> Deserialize<'de> for Mode {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Mode, D::Error> {
        if deserializer.is_human_readable() {
            return String::deserialize(deserializer)?.parse().map_err(D::Error::custom);
        }
        let byte = u8::deserialize(deserializer)?;
        Mode::from_byte(byte).ok_or_else(|| D::Error::custom(format_args!("byte {byte} names no mode")))
    }
}

#[cfg(feature = "schema")]
impl utoipa::PartialSchema for Mode {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        use utoipa::openapi::schema::{ObjectBuilder, Type};
        const PATTERN: &str = "^(unicode|whitespace|ascii|words(,(elision|turkish|no-accents|no-numbers|hyphens|case|social)){0,7})$";
        ObjectBuilder::new()
            .schema_type(Type::String)
            .description(Some("The rules for splitting a text into words. `words` may have options."))
            .pattern(Some(PATTERN))
            .examples(["words", "unicode", "words,no-accents,no-numbers"])
            .into()
    }
}

#[cfg(feature = "schema")]
impl utoipa::ToSchema for Mode {}

/// The Unicode versions used for a count. Different versions may give different results, so this is part of every
/// table header, and must be part of every cache key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct UnicodeVersion {
    /// Where words begin and end: Word_Break and Extended_Pictographic.
    pub segments: (u8, u8, u8),
    /// Which characters are letters, and how they are lower-cased.
    pub letters: (u8, u8, u8),
}

/// The version that this release uses, whichever compiler built it. A test checks it against the dependencies' tables.
pub const UNICODE_VERSION: UnicodeVersion = UnicodeVersion { segments: (17, 0, 0), letters: (17, 0, 0) };

/// The rules used to count a table or partial. Only counts with equal rules can be merged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rules {
    pub mode: Mode,
    pub unicode: UnicodeVersion,
}

impl Rules {
    pub const fn of_this_build(mode: Mode) -> Rules {
        Rules { mode, unicode: UNICODE_VERSION }
    }
}

impl UnicodeVersion {
    pub(super) const ENCODED_BYTES: usize = 6;

    /// Encodes the versions as in a table header.
    pub const fn to_bytes(self) -> [u8; Self::ENCODED_BYTES] {
        let UnicodeVersion { segments: s, letters: l } = self;
        [s.0, s.1, s.2, l.0, l.1, l.2]
    }

    pub(super) const fn from_bytes([a, b, c, d, e, f]: [u8; Self::ENCODED_BYTES]) -> UnicodeVersion {
        UnicodeVersion { segments: (a, b, c), letters: (d, e, f) }
    }
}

impl fmt::Display for UnicodeVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (a, b, c) = self.segments;
        write!(f, "{a}.{b}.{c}")?;
        if self.letters != self.segments {
            let (a, b, c) = self.letters;
            write!(f, " with letters of {a}.{b}.{c}")?;
        }
        Ok(())
    }
}
