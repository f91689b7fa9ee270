//! Losing any member, in any way and at any point of a job, delays the job by seconds at most.

use super::stories::{assert_exact, result, submit, text_of_words, upload, with_servers};
use crate::testing::Cluster;
use base::ids::NodeId;
use base::time::Duration;
use words::Mode;

/// The acceptable delay.
const LATE_MAX: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug)]
enum Loss {
    Crashed,
    Frozen,
    /// It stays connected, but all its messages are dropped.
    CutOff,
}

fn lose(cluster: &mut Cluster, node: NodeId, loss: Loss) {
    match loss {
        Loss::Crashed => cluster.crash(node),
        Loss::Frozen => cluster.freeze(node),
        Loss::CutOff => cluster.link = Box::new(move |from, to| from != node && to != node),
    }
}

/// The time from the loss of a member, if any, to the end of the job.
fn count(seed: u64, lost: Option<(usize, Loss, Duration)>) -> Duration {
    let (mut cluster, nodes) = with_servers(seed, 5);
    let text = text_of_words(seed, 60_000);
    let document = upload(&mut cluster, nodes[0], &text);
    let victim = lost.map_or(0, |(victim, ..)| victim);
    let witness = nodes[(victim + 1) % nodes.len()];
    let began = cluster.now;
    let id = submit(&mut cluster, witness, &[document.id], Mode::Unicode);
    if let Some((victim, loss, moment)) = lost {
        cluster.run_for(moment);
        lose(&mut cluster, nodes[victim], loss);
    }
    let result = result(&mut cluster, witness, id);
    let took = cluster.now.since(began);
    assert_exact(&mut cluster, witness, &result, Mode::Unicode, &[&text]);
    took
}

#[test]
fn a_member_that_is_lost_at_any_moment_costs_a_count_seconds_at_most() {
    let calm = count(700, None);
    for loss in [Loss::Crashed, Loss::Frozen, Loss::CutOff] {
        for step in 0..5 {
            for victim in 0..5 {
                let took = count(700, Some((victim, loss, calm * step / 5)));
                assert!(took < calm + LATE_MAX, "{loss:?} {victim} at {step}/5 of {calm:?}: {took:?}");
            }
        }
    }
}
