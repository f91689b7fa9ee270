//! What can be [asked](crate::Ask): each [`Question`], a comparison, a count, and the words of a finished count.

use crate::Question;
use crate::keywords::Compare;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The parameters that only one kind of request has.
pub trait Subject: Serialize + DeserializeOwned {
    /// The shared options that go with them.
    const SIGNATURE: Signature;
}

/// Says which shared options a [`Subject`] [takes](Signature::takes).
#[derive(Clone, Copy, Debug)]
pub struct Signature {
    pub(crate) input: Input,
    pub(crate) hides_words: bool,
    pub(crate) samples: bool,
    /// Whether it takes [`Ask::limit`](crate::Ask::limit).
    pub has_limit: bool,
    /// Its options of [`Analysis`](crate::Analysis).
    pub analysis: &'static [&'static str],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Input {
    /// The texts that `documents` selects.
    Selection,
    /// Texts that are named in another way, such as the sides of a comparison.
    GivenTexts,
    FinishedCount,
}

impl Signature {
    /// Of a function that only reads texts.
    pub const READING: Signature = Signature {
        input: Input::GivenTexts,
        hides_words: false,
        samples: false,
        has_limit: false,
        analysis: &[],
    };

    const fn word_list(input: Input) -> Signature {
        Signature { input, hides_words: true, samples: false, has_limit: true, analysis: Compare::ANALYSIS }
    }
}

impl<Q: Question> Subject for Q {
    const SIGNATURE: Signature = Signature {
        input: Input::Selection,
        hides_words: Q::HIDES_WORDS,
        samples: Q::SAMPLES,
        has_limit: Q::PAGING.is_some(),
        analysis: Q::ANALYSIS,
    };
}

impl Subject for Compare {
    const SIGNATURE: Signature = Signature::word_list(Input::GivenTexts);
}

/// Counts words or phrases. A cluster does that in a job, and then [lists](Listing) its words.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Counting {
    /// The number of words in a phrase, or 1.
    pub length: u8,
    /// The minimum frequency of a row.
    pub min: u64,
}

impl Counting {
    /// Takes its two fields.
    pub fn new(length: u8, min: u64) -> Counting {
        Counting { length, min }
    }
}

impl Subject for Counting {
    const SIGNATURE: Signature = Signature::word_list(Input::Selection);
}

/// Lists the words of a finished count, which has its own texts and word rules.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Listing {}

impl Subject for Listing {
    const SIGNATURE: Signature = Signature::word_list(Input::FinishedCount);
}
