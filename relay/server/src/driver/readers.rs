//! Runs a node's block reads on a few blocking threads. A thread continues with the next queued read, because waking
//! another one takes longer than reading a small block.

use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

/// Concurrent block reads for one node, limited to bound memory.
const THREADS_MAX: usize = 4;

#[derive(Default)]
pub struct Readers(Arc<Mutex<Queue>>);

#[derive(Default)]
struct Queue {
    waiting: VecDeque<Box<dyn FnOnce() + Send>>,
    threads: usize,
}

impl Readers {
    /// `read` must not panic.
    pub fn run(&self, read: impl FnOnce() + Send + 'static) {
        let mut queue = self.0.lock();
        queue.waiting.push_back(Box::new(read));
        if queue.threads < THREADS_MAX {
            queue.threads += 1;
            drop(queue);
            let queue = self.0.clone();
            tokio::task::spawn_blocking(move || {
                std::iter::from_fn(|| queue.lock().next_or_retire()).for_each(|read| read());
            });
        }
    }
}

impl Queue {
    fn next_or_retire(&mut self) -> Option<Box<dyn FnOnce() + Send>> {
        let next = self.waiting.pop_front();
        self.threads -= usize::from(next.is_none());
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::mpsc::unbounded_channel;

    #[tokio::test]
    async fn reads_beyond_the_limit_wait_for_a_thread_and_all_of_them_run() {
        let (readers, gate) = (Readers::default(), Arc::new(tokio::sync::RwLock::new(())));
        for _ in 0..3 {
            let (closed, (started, mut starts)) = (gate.write().await, unbounded_channel());
            for _ in 0..10 * THREADS_MAX {
                let (started, gate) = (started.clone(), gate.clone());
                readers.run(move || {
                    started.send(()).unwrap();
                    drop(gate.blocking_read());
                });
            }
            for _ in 0..THREADS_MAX {
                starts.recv().await;
            }
            assert_eq!(readers.0.lock().waiting.len(), 9 * THREADS_MAX);
            drop((closed, started));
            while starts.recv().await.is_some() {}
            assert!(readers.0.lock().waiting.is_empty());
        }
    }
}
