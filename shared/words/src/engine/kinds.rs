//! The UAX #29 classes of characters, cached in lazily built pages because a text uses few Unicode blocks.

use crate::segment::{self, PICTOGRAPHS};
use crate::unicode;
use icu_properties::props::WordBreak;

/// A simplified Word_Break class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// Never part of a word.
    Other,
    /// ALetter.
    Letter,
    /// Hebrew_Letter, which has extra rules for quotes.
    Hebrew,
    /// Numeric.
    Digit,
    Katakana,
    /// ExtendNumLet.
    Connector,
    /// A word by itself: ideographs, and other letters or numbers without a class.
    Single,
    /// Extend, Format, ZWJ: attaches to the previous character.
    Mark,
    /// MidLetter.
    BetweenLetters,
    /// MidNum.
    BetweenDigits,
    /// MidNumLet, and the quotes.
    BetweenEither,
}

/// The number of classes.
pub const CLASSES: usize = Class::BetweenEither as usize + 1;

#[derive(Clone, Copy, Debug)]
pub struct Kind {
    pub class: Class,
    /// A letter or a number.
    pub is_alphanumeric: bool,
    /// Extended_Pictographic.
    pub is_pictograph: bool,
    /// Whether its role is independent of the context.
    pub is_certain: bool,
}

impl Kind {
    pub fn of(character: char) -> Kind {
        let is_alphanumeric = unicode::is_alphanumeric(character);
        let class = match segment::CLASSES.get(character) {
            WordBreak::ALetter => Class::Letter,
            WordBreak::HebrewLetter => Class::Hebrew,
            WordBreak::Numeric => Class::Digit,
            WordBreak::Katakana => Class::Katakana,
            WordBreak::ExtendNumLet => Class::Connector,
            WordBreak::Extend | WordBreak::Format | WordBreak::ZWJ => Class::Mark,
            WordBreak::MidLetter => Class::BetweenLetters,
            WordBreak::MidNum => Class::BetweenDigits,
            WordBreak::MidNumLet | WordBreak::SingleQuote | WordBreak::DoubleQuote => Class::BetweenEither,
            _ if is_alphanumeric => Class::Single,
            _ => Class::Other,
        };
        let is_pictograph = PICTOGRAPHS.contains(character);
        let depends = matches!(
            class,
            Class::Hebrew | Class::Mark | Class::BetweenLetters | Class::BetweenDigits | Class::BetweenEither
        );
        Kind { class, is_alphanumeric, is_pictograph, is_certain: !depends && !is_pictograph }
    }
}

/// Code points per page.
const PAGE: usize = 256;
const PAGES: usize = (char::MAX as usize + 1) / PAGE;

/// The kinds of all characters, a page at a time as they are needed.
#[derive(Debug)]
pub struct Kinds {
    /// If set, `Single` and `Katakana` count as letters, so they form runs for the dictionary.
    pub in_runs: bool,
    pages: Vec<Option<Box<[Kind; PAGE]>>>,
}

impl Kinds {
    pub fn new(in_runs: bool) -> Kinds {
        Kinds { in_runs, pages: Vec::new() }
    }

    #[inline(always)]
    pub fn of(&mut self, character: char) -> Kind {
        let (page, place) = (character as usize / PAGE, character as usize % PAGE);
        match self.pages.get(page) {
            Some(Some(kinds)) => kinds[place],
            _ => self.open(page)[place],
        }
    }

    #[cold]
    fn open(&mut self, page: usize) -> &[Kind; PAGE] {
        let in_runs = self.in_runs;
        self.pages.resize_with(PAGES, || None);
        self.pages[page].insert(Box::new(std::array::from_fn(|place| {
            let character = char::from_u32((page * PAGE + place) as u32);
            let kind = Kind::of(character.unwrap_or(char::REPLACEMENT_CHARACTER));
            let is_joined = in_runs && matches!(kind.class, Class::Single | Class::Katakana);
            if is_joined { Kind { class: Class::Letter, ..kind } } else { kind }
        })))
    }
}
