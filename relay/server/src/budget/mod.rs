//! Divides the process's threads, processors and memory among the questions of all rooms.
//!
//! A question is first *admitted*, which gives it a thread. It computes only while it has a *turn*. If it
//! grows large, it also waits for a share of the memory. No question waits for long while holding a turn, and none needs a second share,
//! so questions cannot deadlock.

mod cache;
#[cfg(test)]
mod tests;

use crate::fair_semaphore::{FairSemaphore, Permit};
use base::ids::{Hash, RoomName};
use base::limits;
use cache::Cache;
use corpus::{Budget, Cached, Error, ErrorKind};
use parking_lot::Mutex;
use std::pin::pin;
use std::sync::{Arc, LazyLock};
use std::time::Instant;
use tokio::runtime::Handle;
use tokio::sync::{OnceCell, watch};

pub static PROCESS: LazyLock<Arc<Resources>> = LazyLock::new(Resources::new);

/// What the questions of a process share.
pub struct Resources {
    questions: FairSemaphore,
    listings: FairSemaphore,
    validations: FairSemaphore,
    downloads: FairSemaphore,
    turns: FairSemaphore,
    memory: FairSemaphore,
    cache: Cache,
}

/// Where work waits to be admitted.
#[derive(Clone, Copy)]
pub enum Queue {
    Questions,
    /// The words of a finished count must not wait for the room's long searches.
    Listings,
    /// Nor must the refusal of an invalid question.
    Validations,
}

/// Dropping this ends the question at its next checkpoint.
pub type Interest = watch::Sender<()>;

impl Resources {
    fn new() -> Arc<Resources> {
        Arc::new(Resources {
            questions: FairSemaphore::new(limits::QUESTIONS_MAX, limits::ROOM_QUESTIONS_MAX),
            listings: FairSemaphore::new(limits::QUESTIONS_MAX, limits::ROOM_QUESTIONS_MAX),
            validations: FairSemaphore::new(limits::QUESTIONS_MAX, limits::ROOM_QUESTIONS_MAX),
            downloads: FairSemaphore::new(limits::LARGE_DOWNLOADS_MAX, limits::ROOM_LARGE_DOWNLOADS_MAX),
            turns: FairSemaphore::new(limits::SEARCHES_MAX, limits::SEARCHES_MAX - 1),
            memory: FairSemaphore::new(limits::LARGE_QUESTIONS_MAX, limits::LARGE_QUESTIONS_MAX - 1),
            cache: Cache::new(limits::QUESTION_CACHE_BYTES_MAX),
        })
    }

    /// Waits until the room may begin another question.
    pub async fn admit(self: &Arc<Self>, room: &RoomName, queue: Queue) -> (QuestionBudget, Interest) {
        let threads = match queue {
            Queue::Questions => &self.questions,
            Queue::Listings => &self.listings,
            Queue::Validations => &self.validations,
        };
        let thread = threads.acquire(room).await;

        let (interest, client) = watch::channel(());
        let budget = QuestionBudget {
            resources: self.clone(),
            room: room.clone(),
            runtime: Handle::current(),
            client,
            turn: Mutex::new(None),
            memory: OnceCell::new(),
            _thread: thread,
        };
        (budget, interest)
    }

    /// Waits until the room may begin another large download. Its reader sets the pace, so it takes no memory from questions.
    pub async fn admit_download(&self, room: &RoomName) -> Permit {
        self.downloads.acquire(room).await
    }
}

/// What one question holds. Its methods block, so they must not be called from a future.
pub struct QuestionBudget {
    resources: Arc<Resources>,
    room: RoomName,
    runtime: Handle,
    /// Closes when the client leaves.
    client: watch::Receiver<()>,
    /// Stays locked while one thread waits for the next turn, which stops the question's other threads too.
    turn: Mutex<Option<Turn>>,
    memory: OnceCell<Permit>,
    _thread: Permit,
}

/// The right to compute for a short time.
pub struct Turn {
    since: Instant,
    pub permit: Permit,
}

impl Turn {
    pub fn new(permit: Permit) -> Turn {
        Turn { since: Instant::now(), permit }
    }

    pub fn is_over(&self) -> bool {
        self.since.elapsed() >= limits::QUESTION_TURN
    }
}

impl QuestionBudget {
    /// Waits for a future, and then passes a checkpoint. If it takes long, others get the turn meanwhile.
    pub fn wait<T>(&self, future: impl Future<Output = T>) -> Result<T, Error> {
        let output = self.unless_abandoned(async {
            let mut future = pin!(future);
            loop {
                if let Ok(output) = tokio::time::timeout(limits::QUESTION_TURN, &mut future).await {
                    return output;
                }
                // Another thread may take a turn and then block on this one, so once is not enough.
                if let Some(mut turn) = self.turn.try_lock() {
                    *turn = None;
                }
            }
        })?;

        self.checkpoint()?;
        Ok(output)
    }

    fn unless_abandoned<T>(&self, future: impl Future<Output = T>) -> Result<T, Error> {
        let mut client = self.client.clone();
        self.runtime.block_on(async {
            tokio::select! {
                biased;
                _ = client.changed() => Err(abandoned()),
                output = future => Ok(output),
            }
        })
    }
}

impl Budget for QuestionBudget {
    fn checkpoint(&self) -> Result<(), Error> {
        if self.client.has_changed().is_err() {
            return Err(abandoned());
        }

        let mut turn = self.turn.lock();
        if turn.as_ref().is_some_and(|turn| !turn.is_over()) {
            return Ok(());
        }

        *turn = None;
        let permit = self.unless_abandoned(self.resources.turns.acquire(&self.room))?;
        *turn = Some(Turn::new(permit));
        Ok(())
    }

    fn reserve(&self, bytes: usize) -> Result<(), Error> {
        if bytes > limits::SMALL_QUESTION_BYTES_MAX && !self.memory.initialized() {
            self.wait(self.memory.get_or_init(|| self.resources.memory.acquire(&self.room)))?;
        }
        Ok(())
    }

    fn cached(&self, key: Hash, build: &dyn Fn() -> Result<Cached, Error>) -> Result<Cached, Error> {
        // The question that holds the slot builds the value. If it is abandoned, the next one takes over.
        let mut slot = self.wait(self.resources.cache.slot(key).lock_owned())?;
        if let Some(value) = &*slot {
            return Ok(value.clone());
        }

        let value = slot.insert(build()?);
        self.resources.cache.filled(key, value.bytes());
        Ok(value.clone())
    }
}

/// The client has left, so this error is never shown.
pub fn abandoned() -> Error {
    ErrorKind::Invalid.error("the question was abandoned", "ask again")
}
