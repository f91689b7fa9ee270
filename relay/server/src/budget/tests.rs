use super::*;
use futures_util::FutureExt as _;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;

const LARGE: usize = limits::SMALL_QUESTION_BYTES_MAX + 1;

fn room(name: &str) -> RoomName {
    name.parse().unwrap()
}

/// Runs a question to its end.
async fn ask<T: Send + 'static>(
    resources: &Arc<Resources>,
    name: &str,
    work: impl FnOnce(&QuestionBudget) -> T + Send + 'static,
) -> T {
    let (budget, _interest) = resources.admit(&room(name), Queue::Questions).await;
    let answer = spawn_blocking(move || work(&budget));
    tokio::time::timeout(Duration::from_secs(60), answer).await.expect("it gets its turn").unwrap()
}

/// Starts a question that holds `bytes`, and computes until its client leaves.
async fn ask_endlessly(resources: &Arc<Resources>, name: &str, bytes: usize) -> Interest {
    let (budget, interest) = resources.admit(&room(name), Queue::Questions).await;
    let (started, has_started) = oneshot::channel();
    spawn_blocking(move || {
        budget.reserve(bytes).unwrap();
        budget.checkpoint().unwrap();
        started.send(()).unwrap();
        while budget.checkpoint().is_ok() {
            std::thread::yield_now();
        }
    });
    has_started.await.unwrap();
    interest
}

#[tokio::test]
async fn endless_questions_fill_only_their_own_room_and_end_with_their_clients() {
    let resources = Resources::new();
    let mut clients = Vec::new();
    for _ in 0..limits::ROOM_QUESTIONS_MAX {
        clients.push(ask_endlessly(&resources, "busy", 0).await);
    }
    assert!(resources.admit(&room("busy"), Queue::Questions).now_or_never().is_none());
    assert!(resources.admit(&room("busy"), Queue::Listings).now_or_never().is_some());
    assert_eq!(ask(&resources, "other", |budget| budget.checkpoint()).await, Ok(()));

    clients.pop();
    assert_eq!(ask(&resources, "busy", |budget| budget.checkpoint()).await, Ok(()));
}

#[tokio::test]
async fn a_room_with_large_questions_leaves_memory_for_small_ones_and_for_other_rooms() {
    let resources = Resources::new();
    let mut clients = Vec::new();
    for _ in 1..limits::LARGE_QUESTIONS_MAX {
        clients.push(ask_endlessly(&resources, "busy", LARGE).await);
    }
    assert!(resources.memory.acquire(&room("busy")).now_or_never().is_none());
    assert_eq!(ask(&resources, "busy", |budget| budget.reserve(LARGE - 1)).await, Ok(()));
    assert_eq!(ask(&resources, "other", |budget| budget.reserve(LARGE)).await, Ok(()));

    clients.pop();
    assert_eq!(ask(&resources, "busy", |budget| budget.reserve(LARGE)).await, Ok(()));
}

#[tokio::test]
async fn questions_that_wait_for_each_other_give_up_their_turns() {
    let resources = Resources::new();
    let barrier = Arc::new(tokio::sync::Barrier::new(limits::SEARCHES_MAX + 1));
    let questions = (0..=limits::SEARCHES_MAX).map(|_| {
        let barrier = barrier.clone();
        ask(&resources, "one", move |budget| {
            budget.checkpoint()?;
            budget.wait(barrier.wait())
        })
    });
    assert!(futures_util::future::try_join_all(questions).await.is_ok());
}

#[tokio::test]
async fn a_value_is_built_once_until_newer_ones_need_its_space() {
    static BUILDS: AtomicUsize = AtomicUsize::new(0);
    let resources = Resources::new();
    let get = |key: &'static [u8]| {
        ask(&resources, "one", |budget| {
            let build =
                || Ok(Cached::new(BUILDS.fetch_add(1, Relaxed), limits::QUESTION_CACHE_BYTES_MAX / 2));
            budget.cached(Hash::of(key), &build).unwrap();
            BUILDS.load(Relaxed)
        })
    };

    assert!(
        ask(&resources, "one", |budget| budget.cached(Hash::of(b"a"), &|| Err(abandoned()))).await.is_err()
    );
    assert_eq!(futures_util::future::join_all((0..30).map(|_| get(b"a"))).await, [1; 30]);
    for (key, builds) in [(b"b", 2), (b"a", 2), (b"c", 3), (b"a", 3), (b"b", 4)] {
        assert_eq!(get(key).await, builds);
    }
}
