//! A corpus in memory, for tests of questions.

use crate::{Analysed, Analysis, Answered, Ask, Common, Corpus, Error, Options, Question, Scan, Text};
use proptest::test_runner::{Config, RngSeed};
use search::{Segment, Segmenter};
use words::{Mode, Table};

/// Texts called `0`, `1` and so on. They are read in tiny pieces, so that hits cross segments.
pub struct Strings<'a>(pub Mode, pub &'a [&'a str]);

impl Corpus for Strings<'_> {
    type Error = Error;
    type Count = Table;

    fn mode(&self) -> Mode {
        self.0
    }

    /// What precedes a tab in each text is its field `key`.
    fn field(&self, name: &str) -> Result<Vec<Option<String>>, Error> {
        if name != "key" {
            return Err(crate::ErrorKind::NotFound.error("no such field", ""));
        }
        Ok(self.1.iter().map(|text| Some(text.split_once('\t')?.0.to_owned())).collect())
    }

    fn scan<S, T>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S,
        add: impl Fn(&S, &Segment) -> Result<(), Error>,
        end: impl Fn(S) -> Result<T, Error>,
    ) -> Result<Vec<(Text, T)>, Error> {
        let read = |(index, text): (usize, &&str)| {
            let state = begin(None);
            let mut segmenter = Segmenter::new(&scan.query, scan.span);
            for piece in text.as_bytes().chunks(7) {
                segmenter.push(piece)?.iter().try_for_each(|segment| add(&state, segment))?;
            }
            add(&state, &segmenter.finish())?;
            Ok((Text { name: index.to_string(), ..Text::default() }, end(state)?))
        };
        self.1.iter().enumerate().map(read).collect()
    }
}

/// Checks and answers a question, without a limit.
pub fn ask<Q: Question>(
    question: Q,
    analysis: Analysis,
    texts: &[&str],
) -> Result<Answered<Q::Answer>, Error> {
    let question = Analysed { question, analysis };
    question.check(Mode::Words)?;
    question.ask(&Strings(Mode::Words, texts), &Options { limit: 10_000, ..Options::default() })
}

/// The same for a whole request. A name such as `the` stands for a stop list with that word.
pub fn answer<Q: Question>(
    question: Q,
    analysis: Analysis,
    common: Common,
    texts: &[&str],
) -> Result<Answered<Q::Answer>, Error> {
    let mut ask = Ask::new(question, common, analysis, |word| Ok(word.to_owned().leak()))?;
    ask.limit = Some(10_000);
    ask.check()?;
    ask.answer(&Strings(ask.common.word_rules(), texts))
}

/// The same cases in every run.
pub fn seeded(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}
