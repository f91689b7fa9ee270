//! The allocator counts for the whole process, so this test has its own.

use benches::allocations::{Counting, counted};
use benches::raft::cluster::Cluster;
use benches::raft::ours::Ours;
use bytes::Bytes;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

#[test]
fn a_commit_allocates_about_once() {
    let mut cluster = Cluster::<Ours>::new(false);
    let ((), allocations) = counted(|| cluster.commit(1000, 1, &Bytes::new(), |_, _| {}));
    assert!(allocations.count < 1500, "{} allocations", allocations.count);
}
