//! What can be [asked](crate::Ask): each [`Question`], a comparison, a count, and the words of a finished count.

use crate::keywords::Compare;
use crate::{Counting, Question};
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
    /// Texts that are only read.
    Files,
    FinishedCount,
}

impl Signature {
    /// Of a function that only reads texts.
    pub const READING: Signature = Signature {
        input: Input::Files,
        hides_words: false,
        samples: false,
        has_limit: false,
        analysis: &[],
    };

    const fn word_list(input: Input) -> Signature {
        Signature {
            input,
            hides_words: true,
            samples: false,
            has_limit: true,
            analysis: &["forms", "lemmas"],
        }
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
    const SIGNATURE: Signature =
        Signature { analysis: Compare::ANALYSIS, ..Signature::word_list(Input::GivenTexts) };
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
