//! A survey gives the answer of a scan, wherever the texts are divided.

use super::{Holder, Order, Run, Take, answer};
use crate::collocates::{CollocateSort, Collocates};
use crate::concordance::{Find, HitOrder};
use crate::dispersion::Dispersion;
use crate::distinctive::Distinctive;
use crate::frequencies::Frequencies;
use crate::testing::{Strings, seeded};
use crate::word_list::{self, WordList};
use crate::{Analysed, Analysis, Corpus, Error, Options, Question, Scan, Text};
use proptest::prelude::*;
use search::Segment;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use words::{Extract, Mode, Partial, Table, WordOptions, hyphenated_words, is_pair};

/// Texts in runs of a fixed size.
struct Divided<'a> {
    strings: Strings<'a>,
    texts: Vec<Text>,
    run_bytes: usize,
    is_counted: bool,
    /// The holders fail after this many findings.
    findings_max: usize,
    findings: AtomicUsize,
    scans: AtomicUsize,
    chunks_read: AtomicUsize,
}

impl<'a> Divided<'a> {
    fn new(mode: Mode, texts: &'a [&'a str], run_bytes: usize) -> Divided<'a> {
        Divided {
            strings: Strings(mode, texts),
            texts: (0..texts.len())
                .map(|index| Text { name: index.to_string(), ..Text::default() })
                .collect(),
            run_bytes,
            is_counted: true,
            findings_max: usize::MAX,
            findings: AtomicUsize::new(0),
            scans: AtomicUsize::new(0),
            chunks_read: AtomicUsize::new(0),
        }
    }
}

impl Corpus for Divided<'_> {
    type Error = Error;
    type Count = Table;

    fn mode(&self) -> Mode {
        self.strings.0
    }

    fn texts(&self) -> Option<&[Text]> {
        Some(&self.texts)
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), Error> + Sync,
        end: impl Fn(S) -> Result<T, Error> + Sync,
    ) -> Result<Vec<(Text, T)>, Error> {
        self.scans.fetch_add(1, Relaxed);
        self.strings.scan(scan, begin, add, end)
    }

    fn finished_count(&self) -> Result<Option<Table>, Error> {
        let tables: Vec<_> =
            self.strings.1.iter().map(|text| words::count_all(self.mode(), [text]).unwrap()).collect();
        Ok(self.is_counted.then(|| Table::merge(self.mode(), &tables)))
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, Error> {
        let mut all = Vec::new();
        for &index in &order.texts {
            let text = self.strings.1[index].as_bytes();
            for start in (0..text.len()).step_by(self.run_bytes) {
                let end = text.len().min(start + self.run_bytes);
                let run = Run::new(index, start as u64..end as u64, end == text.len());
                all.push(answer(order.mode, &order.probe, &[run], &mut Piece(self, &text[start..end]))?);
            }
        }

        for some in all.chunks(3) {
            if self.findings.fetch_add(1, Relaxed) >= self.findings_max {
                return Ok(false);
            }
            if take(&some.iter().rev().map(Vec::as_slice).collect::<Vec<_>>()).is_break() {
                break;
            }
        }
        Ok(true)
    }
}

struct Piece<'a>(&'a Divided<'a>, &'a [u8]);

impl<'a> Holder for Piece<'a> {
    type Error = Error;
    type Chunk = &'a [u8];

    fn chunk(&mut self, _: usize, number: usize) -> Result<Option<&'a [u8]>, Error> {
        self.0.chunks_read.fetch_add(1, Relaxed);
        Ok(self.1.chunks(50).nth(number))
    }

    fn extracts(
        &mut self,
        _: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Error> {
        let partial = Partial::of(self.0.mode(), self.1)?;
        let cut = hyphenated_words(partial.table());
        let is_wanted = |word: &Vec<u8>| {
            words.is_none_or(|words| words.contains(word))
                || with_pairs && (is_pair(word) || cut.wholes().any(|whole| whole == word))
        };
        let total = partial.table().iter().filter(|(word, _)| !is_pair(word)).map(|(_, count)| count).sum();
        let table = Table::of_counts(
            self.0.mode(),
            partial.table().iter().filter(|(word, _)| is_wanted(word)).collect(),
        );
        Ok(Some(vec![Extract::new(partial.encode_edges().into(), total, table.encode().into())]))
    }
}

fn answer_of<Q: Question<Answer: std::fmt::Debug>>(
    question: Q,
    analysis: &Analysis,
    corpus: &Divided<'_>,
) -> String {
    let question = Analysed { question, analysis: analysis.clone() };
    format!("{:?}", question.ask(corpus, &Options { limit: 7, ..Options::default() }))
}

fn word_list() -> WordList {
    WordList { prefix: String::new(), min: 1, order: word_list::Order::Count }
}

fn frequencies(words: &str) -> Frequencies {
    Frequencies { words: vec![words.to_owned()], list: None, by: None, counts: true }
}

fn keywords() -> Distinctive {
    Distinctive { by: None, top: 5, min: 1, exclusive: true }
}

fn answers(corpus: &Divided<'_>, phrase: &str, width: usize, analysis: &Analysis) -> Vec<String> {
    let find = |sort| Find { phrase: phrase.into(), width, sort };
    let collocates = Collocates {
        word: phrase.into(),
        left: width,
        right: 2,
        min: 1,
        sort: CollocateSort::Mi,
        explain: None,
    };
    let mut answers = vec![
        answer_of(find(HitOrder::Text), analysis, corpus),
        answer_of(find(HitOrder::Left), analysis, corpus),
        answer_of(collocates, analysis, corpus),
        answer_of(Dispersion { phrase: phrase.into(), by: None }, analysis, corpus),
        answer_of(frequencies(phrase), analysis, corpus),
        answer_of(frequencies(&format!("{phrase},a,b,sea,dis,tant,ship,12,naïve,distant")), analysis, corpus),
        answer_of(keywords(), analysis, corpus),
    ];
    if corpus.is_counted {
        answers.push(answer_of(word_list(), analysis, corpus));
    }
    answers
}

fn text() -> impl Strategy<Value = String> {
    let common = "(the|The|sea|ships?|dis-\ntant|half-\nway|naïve|l'école|_sea_|12|東京|s\u{ad}ea)( | | |\n|, |\u{1e}\n)";
    let word = prop_oneof![40 => common, 1 => "(distant|halfway|half-way) "];
    prop::collection::vec(word, 0..120).prop_map(|words| words.concat())
}

proptest! {
    #![proptest_config(seeded(24))]

    #[test]
    fn a_survey_answers_like_a_scan_even_if_it_breaks_off(
        texts in prop::collection::vec(text(), 2..4),
        mode in prop::sample::select(vec![
            Mode::Words, Mode::Words, Mode::Words.toggled(WordOptions::HYPHENS), Mode::Words.toggled(WordOptions::ELISION), Mode::Unicode, Mode::Ascii,
        ]),
        phrase in prop::sample::select(vec!["sea", "ship", "distant", "the sea", "s*", "*", "the * sea", "sea|sea|tant", "the|the sea", "s.a"]),
        run_bytes in prop_oneof![5..40usize, 100..400usize, Just(10_000)],
        width in 0..6usize,
        (is_counted, has_forms) in any::<(bool, bool)>(),
        findings_max in 0..30usize,
    ) {
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        let analysis = Analysis { forms: has_forms.then(|| "english".into()), regex: phrase == "s.a", ..Analysis::default() };
        let corpus = |findings_max| Divided { is_counted, findings_max, ..Divided::new(mode, &texts, run_bytes) };
        let scanned = answers(&corpus(0), phrase, width, &analysis);

        let surveyed = corpus(usize::MAX);
        for (answer, expected) in answers(&surveyed, phrase, width, &analysis).iter().zip(&scanned) {
            prop_assert_eq!(answer, expected);
        }
        prop_assert_eq!(surveyed.scans.into_inner(), 0);
        prop_assert_eq!(answers(&corpus(findings_max), phrase, width, &analysis), scanned);
    }
}

#[test]
fn questions_about_single_words_and_searches_for_absent_ones_read_no_text() {
    let corpus = Divided::new(Mode::Words, &["the sea and the ships", "a zebra"], 100);
    let find = |phrase: &str| Find { phrase: phrase.into(), width: 2, sort: HitOrder::Right };
    let plain = Analysis::default();
    answer_of(word_list(), &plain, &corpus);
    answer_of(frequencies("sea,ship*"), &plain, &corpus);
    answer_of(keywords(), &plain, &corpus);
    answer_of(find("the zebra|whale"), &plain, &corpus);
    assert_eq!([&corpus.chunks_read, &corpus.scans].map(|count| count.load(Relaxed)), [0, 0]);

    assert!(answer_of(find("zebra"), &plain, &corpus).contains("hits: Some(1)"));
    assert!(corpus.chunks_read.into_inner() > 0);
}
