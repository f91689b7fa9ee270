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
use corpus::{Budget, Unlimited};
use node::api::{Reply, Request};
use node::state_machine::{BlockRef, Document, Job, Retention};
use questions::collocates::{CollocateSort, Collocates};
use questions::concordance::{Find, HitOrder};
use questions::dispersion::Dispersion;
use questions::distinctive::Distinctive;
use questions::frequencies::Frequencies;
use questions::matches::Listed;
use questions::word_list::WordList;
use questions::{Analysis, Answer as _, Ask, Common, Question};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::rc::Rc;
use std::sync::Arc;
use stored::counts::{self, Progress};
use stored::{Catalogue, Cluster as _, Selected, ServiceResult, Source, Wanted, refused};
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
        let Some(catalogue) = tolerate(Catalogue::read(&link, &Arc::default()).await)? else {
            return Ok(false);
        };
        let own: Vec<&Document> = catalogue.texts.iter().filter(|text| text.name.starts_with(NAME)).collect();
        if own.len() < 2 {
            return Ok(false);
        }

        let phrase = self.phrase_of(&own, &mut self.room.rng());
        let which = own.iter().map(|text| text.id.to_string()).collect::<Vec<_>>().join(",");
        let wanted = Wanted { which, mentioning: None, mode: MODE, length: 1, labels: false };
        let texts =
            catalogue.select(&wanted, None, &|_| Ok(None), &Unlimited).map_err(|error| error.message)?;
        let on_cluster = answer_on_cluster(&link, &catalogue, texts.clone(), (kind, &phrase)).await;
        let Some(found) = tolerate(on_cluster)? else { return Ok(false) };

        let mut alone = Selected::of(texts.documents, MODE);
        alone.count = Progress::Here;
        let expected = answer(kind, &phrase, &Copies(&self.notes.borrow().chunks), &mut alone);
        let expected = expected.map(Option::unwrap_or_default);
        if expected.as_ref() != Ok(&found) {
            return Err(format!(
                "the question {kind:?} about \"{phrase}\" got {found}, and not {expected:?}"
            ));
        }
        self.notes.borrow_mut().checked += 1;
        Ok(true)
    }

    /// A word of the texts, which may be followed by any other.
    fn phrase_of(&self, texts: &[&Document], rng: &mut Rng) -> String {
        let notes = self.notes.borrow();
        let chunks = texts.iter().flat_map(|text| &text.blocks).map(|block| &notes.chunks[&block.hash]);
        let words = chunks.flat_map(|chunk| chunk.split(u8::is_ascii_whitespace));
        let plain = words.filter(|word| !word.is_empty() && word.iter().all(u8::is_ascii_lowercase));
        let word = String::from_utf8_lossy(pick(rng, plain).unwrap_or(b"absent"));
        if rng.below(3) == 0 { format!("{word} *") } else { word.into_owned() }
    }
}

/// Does what a server does: it answers, and has the texts counted first if that is wanted.
async fn answer_on_cluster(
    link: &Link,
    catalogue: &Catalogue,
    mut texts: Selected,
    (kind, phrase): (Kind, &str),
) -> ServiceResult<String> {
    loop {
        let step = |source: Replay<'_>| {
            let mut texts = texts.clone();
            answer(kind, phrase, &source, &mut texts).map(|answer| (answer, texts))
        };
        let found;
        (found, texts) = replayed(link, step).await?;
        let Progress::Wanted(purpose) = texts.count else { return Ok(found.unwrap_or_default()) };

        let Reply::Jobs(jobs) = link.send(Request::ListJobs).await? else { unreachable!("another reply") };
        let mut ended = None;
        if let Some(job) = counts::start(link, catalogue, jobs, &texts, purpose).await? {
            let Reply::Job(job) = link.send(Request::AwaitJob { job }).await? else {
                unreachable!("another reply")
            };
            ended = Some(*job);
        }
        counts::settle(link, &mut texts, ended).await?;
    }
}

/// The answer, written out so that answers of all kinds can be compared.
fn answer(
    kind: Kind,
    phrase: &str,
    source: &impl Source,
    texts: &mut Selected,
) -> ServiceResult<Option<String>> {
    let phrase = phrase.to_owned();
    match kind {
        Kind::WordList => written_out(WordList::default(), source, texts),
        Kind::Frequencies => written_out(
            Frequencies { words: vec![phrase], list: None, by: None, counts: true },
            source,
            texts,
        ),
        Kind::Find(sort) => written_out(Find { phrase, width: 3, sort }, source, texts),
        Kind::Collocates => written_out(
            Collocates { word: phrase, left: 3, right: 3, min: 1, sort: CollocateSort::Mi, explain: None },
            source,
            texts,
        ),
        Kind::Dispersion => written_out(Dispersion { phrase, by: None }, source, texts),
        Kind::Keywords => {
            written_out(Distinctive { by: None, top: 5, min: 1, exclusive: false }, source, texts)
        }
    }
}

/// A cursor names the job that has counted the texts, if there was one, so it is left out.
fn written_out<Q: Question<Answer: Debug>>(
    question: Q,
    source: &impl Source,
    texts: &mut Selected,
) -> ServiceResult<Option<String>> {
    let common = Common { mode: Some(MODE), matches: Listed::Never, ..Common::default() };
    let mut ask = Ask::new(question, common, Analysis::default(), |_| Ok("")).map_err(refused)?;
    ask.limit = Some(20);

    let Some(answered) = stored::answer(source, texts, &ask)? else { return Ok(None) };
    let cursor = answered.next_page().map_or("", |(_, cursor)| cursor);
    Ok(Some(format!("{:?}", answered.answer).replace(cursor, "")))
}

/// The author's copies, without a cluster.
struct Copies<'a>(&'a BTreeMap<Hash, Bytes>);

impl Source for Copies<'_> {
    type Result = Table;
    const CACHES_SIZES: bool = false;

    fn budget(&self) -> &dyn Budget {
        &Unlimited
    }

    fn read(&self, blocks: Vec<BlockRef>) -> impl Iterator<Item = ServiceResult<Bytes>> + Send {
        blocks.into_iter().map(|block| Ok(self.0[&block.hash].clone()))
    }

    fn jobs(&self) -> ServiceResult<Vec<Job>> {
        Ok(Vec::new())
    }

    fn result(&self, _: &Arc<Job>) -> ServiceResult<Table> {
        unreachable!("there are no jobs")
    }
}
