//! The same with tabs among the members: each may be closed, crash, freeze or lose its network in the middle of a count.

use crate::disturbance::{Fault, World, rounds};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_server_or_a_tab_is_lost_in_the_middle_of_each_count() {
    World::start(&["Ash", "Birch", "Cedar"], 2).await.disturb(rounds()).await;
}

/// It stays frozen until the count has ended.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_that_freezes_in_the_middle_of_a_task_costs_a_count_seconds() {
    let mut world = World::start(&["Ash", "Birch", "Cedar"], 2).await;
    world.disturb_by(rounds(), |random| (3 + random.below(2) as usize, Fault::Paused)).await;
}
