//! A semaphore at which rooms take turns, however many requests each of them makes.

use base::ids::RoomName;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use tokio::sync::oneshot;

/// A free permit goes to the waiting room that holds the fewest, and among those to the one that was served longest ago.
#[derive(Clone, Debug)]
pub struct FairSemaphore(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    permits: usize,
    room_max: usize,
    /// The rooms that hold or await a permit. The one that was served last is at the end.
    queues: Vec<Queue>,
}

#[derive(Debug)]
struct Queue {
    room: RoomName,
    held: usize,
    waiting: VecDeque<oneshot::Sender<Permit>>,
}

/// Dropping a permit releases it.
#[derive(Debug)]
pub struct Permit {
    semaphore: FairSemaphore,
    room: RoomName,
}

impl FairSemaphore {
    /// No room holds more than `room_max` of the permits.
    pub fn new(permits: usize, room_max: usize) -> FairSemaphore {
        FairSemaphore(Arc::new(Mutex::new(State { permits, room_max, queues: Vec::new() })))
    }

    /// Joins the room's queue at once. Dropping the future leaves it.
    pub fn acquire(&self, room: &RoomName) -> impl Future<Output = Permit> + use<> {
        let (sender, granted) = oneshot::channel();
        self.change(room, |queue| {
            queue.waiting.retain(|waiter| !waiter.is_closed());
            queue.waiting.push_back(sender);
        });
        async { granted.await.expect("the permits keep the semaphore alive") }
    }

    /// Each change frees a permit or adds a waiter, so at most one can be served after it.
    fn change(&self, room: &RoomName, change: impl FnOnce(&mut Queue)) {
        let mut state = self.0.lock();
        change(state.queue_of(room));
        let next = state.serve_next();
        drop(state);

        // If the waiter has just left, its permit is dropped, which needs the lock.
        if let Some((room, waiter)) = next {
            let _unwanted = waiter.send(Permit { semaphore: self.clone(), room });
        }
    }
}

impl State {
    fn queue_of(&mut self, room: &RoomName) -> &mut Queue {
        let position = self.queues.iter().position(|queue| queue.room == *room).unwrap_or(self.queues.len());
        if position == self.queues.len() {
            self.queues.push(Queue { room: room.clone(), held: 0, waiting: VecDeque::new() });
        }
        &mut self.queues[position]
    }

    fn serve_next(&mut self) -> Option<(RoomName, oneshot::Sender<Permit>)> {
        for queue in &mut self.queues {
            while queue.waiting.front().is_some_and(oneshot::Sender::is_closed) {
                queue.waiting.pop_front();
            }
        }
        self.queues.retain(|queue| queue.held > 0 || !queue.waiting.is_empty());
        if self.queues.iter().map(|queue| queue.held).sum::<usize>() == self.permits {
            return None;
        }

        let is_due = |queue: &Queue| !queue.waiting.is_empty() && queue.held < self.room_max;
        let due = self.queues.iter().enumerate().filter(|(_, queue)| is_due(queue));
        let (position, _) = due.min_by_key(|(_, queue)| queue.held)?;

        self.queues[position..].rotate_left(1);
        let queue = self.queues.last_mut()?;
        queue.held += 1;
        Some((queue.room.clone(), queue.waiting.pop_front()?))
    }
}

impl Permit {
    /// Lets other rooms have their turn, but stays ahead of the own room's waiters. Blocks the thread.
    pub fn yield_to_other_rooms(self) -> Permit {
        let (sender, granted) = oneshot::channel();
        self.semaphore.0.lock().queue_of(&self.room).waiting.push_front(sender);
        drop(self);
        granted.blocking_recv().expect("the permits keep the semaphore alive")
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.semaphore.change(&self.room, |queue| queue.held -= 1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;
    use futures_util::future::BoxFuture;

    /// One waiter for each letter, which names its room.
    fn queue(semaphore: &FairSemaphore, rooms: &str) -> Vec<BoxFuture<'static, Permit>> {
        rooms.chars().map(|room| semaphore.acquire(&room.to_string().parse().unwrap()).boxed()).collect()
    }

    fn take_granted(waiters: &mut Vec<BoxFuture<'static, Permit>>) -> Vec<Permit> {
        let mut granted = Vec::new();
        waiters.retain_mut(|waiter| {
            let Some(permit) = waiter.now_or_never() else { return true };
            granted.push(permit);
            false
        });
        granted
    }

    fn rooms_of(permits: &[Permit]) -> String {
        permits.iter().map(|permit| permit.room.as_str()).collect()
    }

    #[test]
    fn rooms_take_turns_however_many_requests_they_have() {
        let semaphore = FairSemaphore::new(1, 1);
        let mut waiters = queue(&semaphore, "aaaaabbc");
        let order: String = (0..8).map(|_| rooms_of(&take_granted(&mut waiters))).collect();
        assert_eq!(order, "aabcabaa");
        assert!(semaphore.0.lock().queues.is_empty());
    }

    #[test]
    fn one_room_cannot_take_all_permits_and_the_room_with_fewest_is_next() {
        let mut waiters = queue(&FairSemaphore::new(4, 3), "aaaaabc");
        let mut permits = take_granted(&mut waiters);
        assert_eq!(rooms_of(&permits), "aaab");

        permits.remove(0);
        assert_eq!(rooms_of(&take_granted(&mut waiters)), "c");
    }

    #[test]
    fn a_waiter_that_leaves_loses_no_permit() {
        let mut waiters = queue(&FairSemaphore::new(1, 1), "abc");
        drop(waiters.remove(1));
        drop(waiters.remove(0));
        assert_eq!(rooms_of(&take_granted(&mut waiters)), "c");
    }

    #[test]
    fn yielding_lets_only_other_rooms_go_first() {
        let mut waiters = queue(&FairSemaphore::new(1, 1), "aab");
        let permit = take_granted(&mut waiters).remove(0);
        let yielding = std::thread::spawn(|| permit.yield_to_other_rooms().yield_to_other_rooms());

        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let (next, ..) = runtime.block_on(futures_util::future::select_all(&mut waiters));
        assert_eq!(rooms_of(&[next]), "b");
        assert_eq!(rooms_of(&[yielding.join().unwrap()]), "a");
    }
}
