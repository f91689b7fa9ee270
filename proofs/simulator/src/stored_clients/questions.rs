//! Clients that ask the production questions, while an author adds and deletes the texts.
//!
//! Every answer must equal the one that a scan of the author's own copies gives.

use super::Task;
use super::replay::{Replay, replayed};
use super::room::{Link, Room};
use super::tables::{pick, tolerate};
use crate::workload;
use base::ids::{DocumentId, Hash};
use base::rng::Rng;
use base::time::Duration;
use bytes::Bytes;
use node::api::{Reply, Request};
use node::state_machine::{BlockRef, Job, JobKind, JobOptions, Retention};
use questions::collocates::{CollocateSort, Collocates};
use questions::concordance::{Find, HitOrder};
use questions::dispersion::Dispersion;
use questions::distinctive::Distinctive;
use questions::frequencies::Frequencies;
use questions::word_list::{self, WordList};
use questions::{Budget, Options, Question};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;
use std::sync::Arc;
use stored::{Catalogue, Cluster as _, CorpusError, Selected, ServiceResult, Source, StoredCorpus};
use uploads::Session;
use words::{Mode, Table};

const PAUSE: Duration = Duration::from_millis(600);
const MODE: Mode = Mode::Words;
const NAME: &str = "chapter";

/// The author deletes a text only if there are more than this many. Keywords need two.
const TEXTS_MIN: usize = 3;

/// Those of the other clients are lower, so no text is a copy of theirs.
const FIRST_TEXT: u64 = 1 << 20;

/// What the clients share.
#[derive(Default)]
pub struct Notes {
    /// Every chunk that the author has tried to store.
    chunks: BTreeMap<Hash, Bytes>,
    texts: Vec<DocumentId>,
    written: u64,
    /// The answers that were right.
    pub checked: u64,
}

#[derive(Clone)]
pub struct Client {
    pub room: Room,
    pub notes: Rc<RefCell<Notes>>,
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    WordList,
    Frequencies,
    Find(HitOrder),
    Collocates,
    Dispersion,
    Keywords,
}

const KINDS: [Kind; 7] = [
    Kind::WordList,
    Kind::Frequencies,
    Kind::Find(HitOrder::Text),
    Kind::Find(HitOrder::Left),
    Kind::Collocates,
    Kind::Dispersion,
    Kind::Keywords,
];

impl Client {
    pub fn tasks(self) -> Vec<Task> {
        vec![Box::pin(self.clone().ask_at_random()), Box::pin(self.write())]
    }

    async fn write(self) -> Result<(), String> {
        while self.room.continues(PAUSE).await {
            let link = self.room.connect().await;
            let is_enough = self.notes.borrow().texts.len() > TEXTS_MIN;
            if is_enough {
                let document = self.notes.borrow_mut().texts.remove(0);
                tolerate(link.send(Request::DeleteDocument { document }).await)?;
            } else {
                tolerate(self.add_text(&link).await)?;
            }
        }
        Ok(())
    }

    async fn add_text(&self, link: &Link) -> ServiceResult<()> {
        self.notes.borrow_mut().written += 1;
        let number = FIRST_TEXT + self.notes.borrow().written;
        let chunks = workload::text(number, true, &mut self.room.rng());

        let name = format!("{NAME} {number}");
        let mut session = Session::open(link.clone(), name, Retention::Keep, None).await?;
        for chunk in chunks {
            self.notes.borrow_mut().chunks.insert(Hash::of(&chunk), chunk.clone());
            session.put(chunk).await?;
        }

        let Reply::Document(text) = session.finish(None).await? else { unreachable!("another reply") };
        self.notes.borrow_mut().texts.push(text.id);
        Ok(())
    }

    async fn ask_at_random(self) -> Result<(), String> {
        while self.room.continues(PAUSE).await {
            if let Some(kind) = pick(&mut self.room.rng(), KINDS.into_iter()) {
                self.ask(kind).await?;
            }
        }
        Ok(())
    }

    /// Once the faults have ended, every kind of question must get its answer.
    pub async fn ask_last(self) -> Result<(), String> {
        while self.notes.borrow().texts.len() < TEXTS_MIN {
            self.room.pause(PAUSE).await;
            tolerate(self.add_text(&self.room.connect().await).await)?;
        }
        for kind in KINDS {
            while !self.ask(kind).await? {
                self.room.pause(PAUSE).await;
            }
        }
        Ok(())
    }

    /// Returns false if there was no answer, for a reason that faults or a deletion can explain.
    async fn ask(&self, kind: Kind) -> Result<bool, String> {
        let link = self.room.connect().await;
        let Some(mut texts) = tolerate(select(&link).await)?.filter(|texts| texts.documents.len() > 1) else {
            return Ok(false);
        };
        if matches!(kind, Kind::WordList) {
            let Some(job) = tolerate(count(&link, &texts).await)? else { return Ok(false) };
            texts.job = Some(job);
        }

        let phrase = self.phrase_of(&texts, &mut self.room.rng());
        let on_cluster = replayed(&link, |source: Replay<'_>| answer(kind, &phrase, source, &texts)).await;
        let Some(found) = tolerate(on_cluster)? else { return Ok(false) };

        let expected = answer(kind, &phrase, Copies(&self.notes.borrow().chunks), &texts);
        if expected.as_ref() != Ok(&found) {
            return Err(format!(
                "the question {kind:?} about \"{phrase}\" got {found}, and not {expected:?}"
            ));
        }
        self.notes.borrow_mut().checked += 1;
        Ok(true)
    }

    /// A word of the texts, which may be followed by any other.
    fn phrase_of(&self, texts: &Selected, rng: &mut Rng) -> String {
        let notes = self.notes.borrow();
        let chunks =
            texts.documents.iter().flat_map(|text| &text.blocks).map(|block| &notes.chunks[&block.hash]);
        let words = chunks.flat_map(|chunk| chunk.split(u8::is_ascii_whitespace));
        let plain = words.filter(|word| !word.is_empty() && word.iter().all(u8::is_ascii_lowercase));
        let word = String::from_utf8_lossy(pick(rng, plain).unwrap_or(b"absent"));
        if rng.below(3) == 0 { format!("{word} *") } else { word.into_owned() }
    }
}

async fn select(link: &Link) -> ServiceResult<Selected> {
    let catalogue = Catalogue::read(link, &Arc::default()).await?;
    let own = catalogue.texts.iter().filter(|text| text.name.starts_with(NAME));
    Ok(Selected::of(own.cloned().collect(), MODE))
}

async fn count(link: &Link, texts: &Selected) -> ServiceResult<Arc<Job>> {
    let documents = texts.documents.iter().map(|text| text.id).collect();
    let options = JobOptions { mode: MODE, top: 1, verify: 1 };
    let submit = Request::SubmitJob { job: None, documents, options, kind: JobKind::Words };
    let Reply::Job(job) = link.send(submit).await? else { unreachable!("another reply") };
    let Reply::Job(job) = link.send(Request::AwaitJob { job: job.id }).await? else {
        unreachable!("another reply")
    };
    Ok(Arc::new(Job::clone(&job)))
}

/// The answer, written out so that answers of all kinds can be compared.
fn answer<S: Source<Count = Table>>(
    kind: Kind,
    phrase: &str,
    source: S,
    texts: &Selected,
) -> ServiceResult<String> {
    let corpus = &StoredCorpus::new(source, texts.clone());
    let phrase = phrase.to_owned();
    match kind {
        Kind::WordList => {
            written_out(WordList { prefix: String::new(), min: 1, order: word_list::Order::Count }, corpus)
        }
        Kind::Frequencies => {
            written_out(Frequencies { words: vec![phrase], list: None, by: None, counts: true }, corpus)
        }
        Kind::Find(sort) => written_out(Find { phrase, width: 3, sort }, corpus),
        Kind::Collocates => written_out(
            Collocates { word: phrase, left: 3, right: 3, min: 1, sort: CollocateSort::Mi, explain: None },
            corpus,
        ),
        Kind::Dispersion => written_out(Dispersion { phrase, by: None }, corpus),
        Kind::Keywords => written_out(Distinctive { by: None, top: 5, min: 1, exclusive: false }, corpus),
    }
}

fn written_out<Q: Question<Answer: Debug>, S: Source<Count = Table>>(
    question: Q,
    corpus: &StoredCorpus<S>,
) -> ServiceResult<String> {
    let answer = question.ask(corpus, &Options { limit: 20, ..Options::default() });
    answer.map(|answer| format!("{answer:?}")).map_err(|CorpusError(error)| error)
}

/// The author's copies, without a cluster.
struct Copies<'a>(&'a BTreeMap<Hash, Bytes>);

impl Budget for Copies<'_> {}

impl Source for Copies<'_> {
    type Count = Table;
    const CACHES_SIZES: bool = false;

    fn budget(&self) -> &dyn Budget {
        self
    }

    fn read(&self, blocks: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send {
        blocks.into_iter().map(|block| Ok(self.0[&block.hash].clone()))
    }

    fn finished_count(&self, _: &Selected) -> Result<Option<Table>, CorpusError> {
        Ok(None)
    }
}
