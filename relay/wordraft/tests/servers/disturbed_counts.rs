//! Servers that are lost in the middle of a count: it comes out exact, and not much later.

use crate::disturbance::{World, rounds};

#[tokio::test]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn a_server_is_lost_in_the_middle_of_each_count() {
    World::start(&["Ash", "Birch", "Cedar", "Dogwood", "Elm"], 0).await.disturb(rounds()).await;
}
