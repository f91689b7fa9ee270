//! Evens out a plan that was made task by task. The last tasks often find all their holders busy, although those could have left
//! earlier tasks to others. As in bipartite matching, tasks then move along a path from the busiest member to one with time to spare.

/// A plan with more tasks is nearly even already, so only this many of them may move.
pub(super) const MOVABLE_TASKS_MAX: usize = 256;

/// A smaller gain is within the error of the estimates.
const GAIN_PERCENT_MIN: u64 = 5;

/// What a member has to count, and how fast it is.
#[derive(Clone, Copy, Debug)]
pub(super) struct Share {
    pub bytes: u64,
    pub threads: u64,
    /// How many times as long as most it takes to count.
    pub slowness: u64,
}

impl Share {
    /// The time that it would need with `more` bytes, as the bytes that a usual thread counts meanwhile.
    pub fn load_with(&self, more: u64) -> u64 {
        (self.bytes + more) * self.slowness / self.threads
    }
}

/// Members are named by the index of their share.
#[derive(Debug)]
pub(super) struct PlannedTask {
    pub bytes: u64,
    pub worker: usize,
    /// The members that it may move to.
    pub holders: Vec<usize>,
}

pub(super) fn balance(shares: &mut [Share], tasks: &mut [PlannedTask]) {
    for _ in 0..tasks.len() {
        let Some(busiest) = (0..shares.len()).max_by_key(|at| shares[*at].load_with(0)) else { return };
        let load_max = shares[busiest].load_with(0) * (100 - GAIN_PERCENT_MIN) / 100;
        let mut search = Search { visited: vec![false; shares.len()], load_max, shares, tasks };
        if !search.make_room(busiest, 0) {
            return;
        }
    }
}

struct Search<'a> {
    shares: &'a mut [Share],
    tasks: &'a mut [PlannedTask],
    load_max: u64,
    visited: Vec<bool>,
}

impl Search<'_> {
    /// Returns whether a member can take `more` bytes, if necessary after passing on one of its tasks.
    fn make_room(&mut self, member: usize, more: u64) -> bool {
        self.visited[member] = true;
        let share = self.shares[member];
        if share.load_with(more) <= self.load_max {
            return true;
        }

        for task in 0..self.tasks.len() {
            let PlannedTask { bytes, worker, .. } = self.tasks[task];
            if worker != member {
                continue;
            }
            let rest = Share { bytes: share.bytes - bytes, ..share };
            if rest.load_with(more) <= self.load_max && self.pass_on(task) {
                self.shares[member] = rest;
                return true;
            }
        }
        false
    }

    fn pass_on(&mut self, task: usize) -> bool {
        let bytes = self.tasks[task].bytes;
        for holder in self.tasks[task].holders.clone() {
            if !self.visited[holder] && self.make_room(holder, bytes) {
                self.shares[holder].bytes += bytes;
                self.tasks[task].worker = holder;
                return true;
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each task begins with the first of its holders.
    fn workers(slowness: &[u64], holders: &[&[usize]]) -> Vec<usize> {
        let mut shares: Vec<Share> =
            slowness.iter().map(|&slowness| Share { bytes: 0, threads: 1, slowness }).collect();
        let mut tasks = Vec::new();
        for holders in holders {
            shares[holders[0]].bytes += 100;
            tasks.push(PlannedTask { bytes: 100, worker: holders[0], holders: holders.to_vec() });
        }

        balance(&mut shares, &mut tasks);
        tasks.iter().map(|task| task.worker).collect()
    }

    #[test]
    fn tasks_move_along_a_path_to_an_idle_member() {
        assert_eq!(workers(&[1, 1, 1, 1], &[&[0], &[0, 1], &[1, 0, 2], &[2, 3]]), [0, 1, 2, 3]);
    }

    #[test]
    fn no_task_moves_unless_the_job_ends_sooner() {
        assert_eq!(workers(&[1, 1], &[&[0, 1], &[0, 1], &[1, 0]]), [0, 0, 1]);
        assert_eq!(workers(&[1, 3], &[&[0, 1], &[0, 1]]), [0, 0]);
    }
}
