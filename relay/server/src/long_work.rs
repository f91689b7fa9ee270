//! Keeps work on long lists from stalling the nodes of this process.
//!
//! Nodes and requests share the runtime's threads. Sorting or encoding 100,000 texts takes longer than an election timeout, and one
//! busy thread can hold up the runtime's timers and sockets. Such work therefore hands its thread's other tasks over first.

use std::pin::pin;
use tokio::runtime::{Handle, RuntimeFlavor};

/// Costs some microseconds, for waking another thread.
pub fn run<T>(work: impl FnOnce() -> T) -> T {
    match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(work),
        _ => work(),
    }
}

/// Like [`run`], for each poll of the future.
pub async fn run_async<T>(work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    std::future::poll_fn(|context| run(|| work.as_mut().poll(context))).await
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_tasks_run_meanwhile() {
        let work = super::run_async(async {
            let (done, is_done) = std::sync::mpsc::channel();
            tokio::spawn(async move { done.send(()) });
            is_done.recv_timeout(Duration::from_secs(60))
        });
        tokio::spawn(work).await.unwrap().unwrap();
    }
}
