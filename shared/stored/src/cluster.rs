//! Reads blocks through a [`Cluster`].

use crate::{Cluster, ServiceResult};
use bytes::Bytes;
use node::api::{Reply, Request};
use node::state_machine::BlockRef;
use std::collections::VecDeque;
pub(crate) use uploads::unexpected_reply;

/// Reads that run at once.
const READS_AHEAD: usize = 8;

/// Reads some blocks, and passes each to `take` in order.
pub(crate) async fn read_each<C: Cluster>(
    cluster: &C,
    blocks: &[BlockRef],
    mut take: impl FnMut(Bytes) -> ServiceResult<()>,
) -> ServiceResult<()> {
    let mut reads = VecDeque::new();
    let mut next = 0;
    loop {
        while reads.len() < READS_AHEAD && next < blocks.len() {
            reads.push_back(cluster.send(Request::ReadBlock { block: blocks[next] }));
            next += 1;
        }
        let Some(read) = reads.pop_front() else { return Ok(()) };
        let Reply::Block(bytes) = read.await? else { return Err(unexpected_reply()) };
        take(bytes)?;
    }
}

/// The content of some blocks.
pub(crate) async fn read_joined<C: Cluster>(cluster: &C, blocks: &[BlockRef]) -> ServiceResult<Bytes> {
    let mut pieces = Vec::new();
    let keep = |piece| {
        pieces.push(piece);
        Ok(())
    };
    read_each(cluster, blocks, keep).await?;
    Ok(joined(pieces))
}

pub fn joined(mut pieces: Vec<Bytes>) -> Bytes {
    if pieces.len() == 1 { pieces.remove(0) } else { pieces.concat().into() }
}
