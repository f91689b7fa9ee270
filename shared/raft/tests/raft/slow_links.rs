//! A follower whose link is slow, and lets short messages overtake long ones.

use crate::kit::*;
use base::ids::NodeId;
use raft::*;

struct Story {
    cluster: Cluster,
    leader: NodeId,
    slow: NodeId,
    proposed_bytes: u64,
}

impl Story {
    /// The slow member is down.
    fn new(config: Config) -> Story {
        let mut cluster = Cluster::with_config(3, config);
        let leader = cluster.elect();
        cluster.settle();
        let slow = cluster.followers()[0];
        cluster.crash(slow);
        cluster.with(leader, |raft, now| raft.peer_lost(now, slow));
        Story { cluster, leader, slow, proposed_bytes: 0 }
    }

    fn write(&mut self, bytes: usize) {
        self.cluster.propose(self.leader, &"x".repeat(bytes)).unwrap();
        self.proposed_bytes += bytes as u64;
        self.cluster.run_for(ms(10));
    }

    fn erase(&mut self) {
        self.cluster.with(self.leader, |raft, _| raft.erase_log());
        self.cluster.compact(self.leader);
    }

    fn connect(&mut self, bytes_per_second: u64) {
        let slow = self.slow;
        self.cluster.network.slow_links.insert(slow, SlowLink::new(bytes_per_second));
        self.cluster.restart(slow);
        self.cluster.with(self.leader, |raft, now| raft.peer_back(now, slow));
    }

    /// Writes a little every second, and does `meanwhile`. Returns the seconds until the member is up to date, if it gets there.
    fn catch_up(&mut self, seconds_max: u64, mut meanwhile: impl FnMut(&mut Story, u64)) -> Option<u64> {
        (0..seconds_max).find(|second| {
            meanwhile(self, *second);
            self.write(10);
            self.cluster.run_for(ms(1_000));
            self.cluster.status(self.slow).commit == self.cluster.status(self.leader).commit
        })
    }

    /// What the member was sent, in hundredths of what it lacked.
    fn percent_sent(&self) -> u64 {
        self.cluster.network.slow_links[&self.slow].replicated_bytes * 100 / self.proposed_bytes
    }
}

/// The percentage of a log of 1 MB that is sent.
fn from_the_log(config: Config, bytes_per_second: u64) -> Option<u64> {
    let mut story = Story::new(config);
    for bytes in [200_000, 100, 30_000, 270_000].repeat(2) {
        story.write(bytes);
    }
    story.connect(bytes_per_second);
    story.catch_up(1_300_000 / bytes_per_second + 5, |_, _| {})?;
    Some(story.percent_sent())
}

/// The same for a snapshot, while the log is erased every five seconds.
fn from_a_snapshot(config: Config, bytes_per_second: u64) -> Option<u64> {
    let mut story = Story::new(config);
    // Four chunks, and a short one.
    (0..10).for_each(|_| story.write(105_000));
    story.erase();
    story.connect(bytes_per_second);
    story.catch_up(1_300_000 / bytes_per_second + 5, |story, second| {
        if second % 5 == 4 {
            story.erase();
        }
    })?;
    assert_eq!(story.cluster.nodes[&story.slow].installs, 1);
    Some(story.percent_sent())
}

#[test]
fn a_slow_member_is_sent_what_it_lacks_only_once() {
    for bytes_per_second in [10_000, 50_000, 125_000, 1_000_000] {
        for catch_up in [from_the_log, from_a_snapshot] {
            let percent = catch_up(Config::default(), bytes_per_second);
            assert!(percent.is_some_and(|percent| percent <= 105), "{bytes_per_second} B/s: {percent:?} %");
        }
    }
}

#[test]
#[cfg(feature = "mutations")]
fn without_pacing_it_does_not_catch_up_in_time() {
    let broken = |mutation| Config { mutation: Some(mutation), ..Config::default() };
    assert_eq!(from_the_log(broken(Mutation::SendsAgainAtOnce), 50_000), None);
    assert_eq!(from_a_snapshot(broken(Mutation::CompactionIgnoresFollowers), 50_000), None);
}

#[test]
fn long_entries_among_short_ones_are_rarely_sent_twice() {
    let mut story = Story::new(Config::default());
    story.connect(50_000);
    for round in 0..60 {
        story.write([60_000, 9_000, 20_000][round % 3]);
        for _ in 0..10 {
            story.write(50);
            story.cluster.run_for(ms(70));
        }
    }
    assert!(story.catch_up(10, |_, _| {}).is_some());
    assert!(story.percent_sent() <= 120, "{} %", story.percent_sent());
}

#[test]
fn erased_entries_leave_the_disk_at_once_and_the_memory_when_their_follower_is_gone() {
    let mut story = Story::new(Config::default());
    (0..10).for_each(|_| story.write(100_000));
    story.erase();
    story.connect(50_000);
    story.cluster.run_for(ms(1_000));
    story.write(10);
    story.erase();
    let leader = &story.cluster.nodes[&story.leader];
    assert_eq!(leader.disk.entries, []);
    assert_eq!(leader.raft.as_ref().unwrap().entries_after(Index::ZERO), []);

    // It completes the first snapshot after its return, and then needs the second.
    story.cluster.nodes.get_mut(&story.slow).unwrap().is_frozen = true;
    story.cluster.run_for(ms(31_000));
    story.cluster.nodes.get_mut(&story.slow).unwrap().is_frozen = false;
    assert!(story.catch_up(120, |_, _| {}).is_some());
    assert_eq!(story.cluster.nodes[&story.slow].installs, 2);
}

#[test]
fn long_messages_are_soon_sent_again_if_heartbeats_are_lost_too() {
    for is_compacted in [false, true] {
        let mut story = Story::new(Config::default());
        (0..20).for_each(|_| story.write(200_000));
        if is_compacted {
            story.erase();
        }
        story.cluster.network.lost_percent = 15;
        story.connect(100_000_000);
        assert!(story.catch_up(15, |_, _| {}).is_some(), "compacted: {is_compacted}");
    }
}

#[test]
fn a_long_append_that_is_the_only_loss_is_sent_again_in_the_end() {
    let mut story = Story::new(Config::default());
    story.connect(100_000_000);
    story.cluster.run_for(ms(500));
    story.cluster.settle();
    story.cluster.propose(story.leader, &"x".repeat(50_000)).unwrap();
    story.cluster.network.intercept();
    assert!(story.catch_up(10, |_, _| {}).is_some());
}
