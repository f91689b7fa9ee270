//! Questions pass checkpoints, and share what takes long to build.

use crate::distinctive::Distinctive;
use crate::frequencies::Frequencies;
use crate::testing::Strings;
use crate::word_list::WordList;
use crate::{Analysed, Analysis, Corpus, Error, ErrorKind, Options, Question};
use base::ids::Hash;
use corpus::storage::{Machine, Source, Stream, Visit};
use corpus::{Budget, Cached, Open, Scan, Text};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use words::Mode;

/// Two texts on a server whose client leaves after some checkpoints.
struct Server {
    texts: [String; 2],
    patience: usize,
    checkpoints: AtomicUsize,
    cache: Mutex<BTreeMap<Hash, Cached>>,
}

impl Server {
    fn new(patience: usize) -> Server {
        let texts = ["ship", "sail"].map(|stem| (0..300).map(|number| format!("{stem}{number} ")).collect());
        Server { texts, patience, checkpoints: AtomicUsize::new(0), cache: Mutex::default() }
    }
}

impl Budget for Server {
    fn checkpoint(&self) -> Result<(), Error> {
        if self.checkpoints.fetch_add(1, Relaxed) >= self.patience {
            return Err(ErrorKind::Invalid.error("left", ""));
        }
        Ok(())
    }

    fn cached(&self, key: Hash, build: &dyn Fn() -> Result<Cached, Error>) -> Result<Cached, Error> {
        let mut cache = self.cache.lock();
        let value = cache.get(&key).cloned().map_or_else(build, Ok)?;
        cache.insert(key, value.clone());
        Ok(value)
    }
}

impl Machine for Server {
    fn budget(&self) -> &dyn Budget {
        self
    }
}

impl Source for Server {
    fn machine(&self) -> &dyn Machine {
        self
    }
}

impl Stream for Server {
    fn read<'v>(
        &self,
        scan: &Scan,
        begin: &(dyn Fn() -> Box<dyn Visit + 'v> + Sync),
    ) -> Result<Vec<(Text, usize)>, Error> {
        Strings(Mode::Words, &[&self.texts[0], &self.texts[1]]).streamed().read(scan, begin)
    }
}

impl Open for Server {
    type Error = Error;

    fn open<T>(&self, ask: impl FnOnce(&Corpus<'_>) -> Result<T, Error>) -> Result<T, Error> {
        ask(&Corpus::of_stream(self, Mode::Words))
    }
}

fn frequencies(words: &str) -> Frequencies {
    Frequencies { words: vec![words.into()], list: None, by: None, counts: true }
}

fn check_ends_at_each_checkpoint(question: impl Question, analysis: Analysis) {
    let question = Analysed { question, analysis };
    let options = Options { limit: 10, ..Options::default() };
    let patient = Server::new(usize::MAX);
    question.ask(&patient, &options).unwrap();
    let checkpoints = patient.checkpoints.into_inner();
    assert!(checkpoints > 3, "{checkpoints}");

    for patience in 0..checkpoints {
        let answer = question.ask(&Server::new(patience), &options);
        assert_eq!(answer.map(drop).unwrap_err().message, "left", "after {patience}");
    }
}

#[test]
fn a_question_that_is_abandoned_at_any_checkpoint_has_no_answer() {
    let words = WordList::default();
    let forms = Analysis { forms: Some("english".into()), ..Analysis::default() };
    let chapters = Analysis { parts: Some("chapters".into()), ..Analysis::default() };

    check_ends_at_each_checkpoint(words.clone(), Analysis::default());
    check_ends_at_each_checkpoint(words, forms);
    check_ends_at_each_checkpoint(
        Distinctive { by: None, top: 5, min: 1, exclusive: false },
        Analysis::default(),
    );
    check_ends_at_each_checkpoint(frequencies("sh*"), chapters);
}

#[test]
fn questions_share_lists_and_groups_but_not_their_searches() {
    let ask = |server: &Server, word: &str, list: &str| {
        let analysis = Analysis { lemma_list: Some(list.into()), ..Analysis::default() };
        let found =
            Analysed { question: frequencies(word), analysis }.ask(server, &Options::default()).unwrap();
        assert!(found.forms.unwrap().keys().eq([word]));
        (found.answer.rows[0].hits.clone(), server.cache.lock().len())
    };
    let mut server = Server::new(usize::MAX);

    assert_eq!(ask(&server, "ship1", "ship1 -> ship2, keel"), (vec![2, 0], 2));
    assert_eq!(ask(&server, "ship2", "ship1 -> ship2, keel"), (vec![2, 0], 2));
    server.texts[1].push_str("keel");
    assert_eq!(ask(&server, "ship1", "ship1 -> ship2, keel"), (vec![2, 1], 3), "other texts, the same list");
    assert_eq!(ask(&server, "ship1", "ship1 -> sail1"), (vec![1, 1], 5));
}
