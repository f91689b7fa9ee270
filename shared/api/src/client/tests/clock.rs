//! Virtual time, which jumps to the next timer whenever a test waits.

use base::time::Duration;
use futures_util::task::{ArcWake, waker};
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Waker};

thread_local! {
    static NOW: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static TIMERS: RefCell<Vec<(Duration, Waker)>> = const { RefCell::new(Vec::new()) };
}

pub fn now() -> Duration {
    NOW.get()
}

pub async fn sleep(time: Duration) {
    let end = now().saturating_add(time);
    std::future::poll_fn(|context| {
        if now() >= end {
            return Poll::Ready(());
        }
        TIMERS.with_borrow_mut(|timers| timers.push((end, context.waker().clone())));
        Poll::Pending
    })
    .await;
}

#[derive(Default)]
struct IsWoken(AtomicBool);

impl ArcWake for IsWoken {
    fn wake_by_ref(is_woken: &Arc<IsWoken>) {
        is_woken.0.store(true, Ordering::Relaxed);
    }
}

pub fn run(test: impl Future<Output = ()>) {
    NOW.set(Duration::ZERO);
    let (mut test, is_woken) = (std::pin::pin!(test), Arc::<IsWoken>::default());
    while test.as_mut().poll(&mut Context::from_waker(&waker(is_woken.clone()))).is_pending() {
        if !is_woken.0.swap(false, Ordering::Relaxed) {
            let timers = TIMERS.take();
            NOW.set(timers.iter().map(|(end, _)| *end).min().expect("the test waits for something"));
            // Those that are not due yet register again.
            timers.into_iter().for_each(|(_, waker)| waker.wake());
            is_woken.0.store(false, Ordering::Relaxed);
        }
    }
}
