//! Texts in memory, for tests of questions.

mod memory;

pub use memory::{Holding, Memory, Row};

use crate::{Analysed, Analysis, Answered, Ask, Common, Corpus, Error, Options, Question};
use corpus::storage::{Machine, Source, Stream, Visit};
use corpus::{Fields, Open, Scan, Text};
use proptest::test_runner::{Config, RngSeed};
use search::Segmenter;
use std::sync::Arc;
use words::Mode;

/// Texts called `0`, `1` and so on. What precedes a tab in each is its field `key`.
pub struct Strings<'a>(pub Mode, pub &'a [&'a str]);

impl Strings<'_> {
    pub fn streamed(&self) -> Streamed {
        let text = |(index, text): (usize, &&str)| {
            let fields =
                Fields::from_iter(text.split_once('\t').map(|(key, _)| ("key".to_owned(), key.to_owned())));
            (Text { name: index.to_string(), fields: Arc::new(fields), ..Text::default() }, text.to_string())
        };
        Streamed(self.1.iter().enumerate().map(text).collect())
    }
}

impl Open for Strings<'_> {
    type Error = Error;

    fn open<T>(&self, ask: impl FnOnce(&Corpus<'_>) -> Result<T, Error>) -> Result<T, Error> {
        ask(&Corpus::of_stream(&self.streamed(), self.0))
    }
}

/// Texts that are read as files are, but in tiny pieces, so that hits cross segments.
pub struct Streamed(pub Vec<(Text, String)>);

impl Machine for Streamed {}

impl Source for Streamed {
    fn machine(&self) -> &dyn Machine {
        self
    }
}

impl Stream for Streamed {
    fn bytes(&self) -> Option<u64> {
        Some(self.0.iter().map(|(_, text)| text.len() as u64).sum())
    }

    fn read<'v>(
        &self,
        scan: &Scan,
        begin: &(dyn Fn() -> Box<dyn Visit + 'v> + Sync),
    ) -> Result<Vec<(Text, usize)>, Error> {
        let read = |(text, content): &(Text, String)| {
            let visit = begin();
            let mut segmenter = Segmenter::new(&scan.query, scan.span);
            for piece in content.as_bytes().chunks(7) {
                segmenter.push(piece)?.iter().try_for_each(|segment| visit.add(segment))?;
            }
            visit.add(&segmenter.finish())?;
            Ok((text.clone(), visit.end()?))
        };
        self.0.iter().map(read).collect()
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
    Strings(ask.common.word_rules(), texts).open(|corpus| ask.answer(corpus))
}

/// The same cases in every run.
pub fn seeded(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}
