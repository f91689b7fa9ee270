//! Searches stored texts: this node reads them block by block, and looks through each part on a thread that may take its time.

mod beside;
mod each;
mod frequencies;
mod questions;
mod sizes;
mod variety;

pub use beside::Beside;
pub use questions::FoundLines;
pub use variety::Varieties;

use super::ServiceResult;
use crate::driver::NodeHandle;
use base::limits;
use futures_util::{StreamExt as _, stream};
use node::api::{ErrorCode, RequestError};
use node::state_machine::{BlockRef, Document};
use search::{Query, Segment, Segmenter, Span};
use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::task::{JoinHandle, spawn_blocking};
use words::CountError;

/// Blocks that are read before it is their turn.
const BLOCKS_AHEAD: usize = 4;

/// Whoever comes first is served first.
static TURNS: Semaphore = Semaphore::const_new(limits::SEARCHES_MAX);

/// Where to begin: the number of a text, and a byte in it.
type Start = (usize, u64);

/// The number of a text, and the answer of one of its stretches.
type Asked<A> = (usize, JoinHandle<ServiceResult<A>>);

impl NodeHandle {
    /// Calls `ask` with every stretch of the texts from a place on, and the number of its text, on several threads. `take` gets the
    /// answers in the order of the texts, until it has enough; the result is whether it had not.
    async fn search<A: Send + 'static>(
        &self,
        texts: &[Document],
        start: Start,
        (query, reach): (&Query, Span),
        ask: impl Fn(usize, &Segment) -> ServiceResult<A> + Send + Sync + 'static,
        mut take: impl FnMut(usize, A) -> ControlFlow<()>,
    ) -> ServiceResult<bool> {
        let _turn = TURNS.acquire().await;
        let (ask, threads) = (Arc::new(ask), std::thread::available_parallelism().map_or(1, usize::from));
        let mut asked: VecDeque<Asked<A>> = VecDeque::new();
        let parts = parts(texts, start);
        let node = self.clone();
        let mut blocks = stream::iter(parts)
            .map(move |part| {
                let node = node.clone();
                async move {
                    Ok::<_, RequestError>(match part {
                        Part::Begin { text, offset } => Read::Begin { text, offset },
                        Part::Block(block) => Read::Block(node.read_block(block).await?),
                        Part::End => Read::End,
                    })
                }
            })
            .buffered(BLOCKS_AHEAD);
        let (mut text, mut stretches) = (0, Segmenter::new(query, reach));
        while let Some(read) = blocks.next().await {
            let stretch = match read? {
                Read::Begin { text: next, offset } => {
                    (text, stretches) = (next, Segmenter::from_position(query, reach, offset));
                    None
                }
                Read::Block(bytes) => stretches.push(&bytes).map_err(uncut)?,
                Read::End => Some(std::mem::replace(&mut stretches, Segmenter::new(query, reach)).finish()),
            };
            if let Some(stretch) = stretch {
                let ask = ask.clone();
                asked.push_back((text, spawn_blocking(move || ask(text, &stretch))));
            }
            while asked.len() > threads || asked.front().is_some_and(|(_, answer)| answer.is_finished()) {
                if next(&mut asked, &mut take).await?.is_break() {
                    return Ok(false);
                }
            }
        }
        while !asked.is_empty() {
            if next(&mut asked, &mut take).await?.is_break() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

async fn next<A>(
    asked: &mut VecDeque<Asked<A>>,
    take: &mut impl FnMut(usize, A) -> ControlFlow<()>,
) -> ServiceResult<ControlFlow<()>> {
    let Some((text, answer)) = asked.pop_front() else { return Ok(ControlFlow::Continue(())) };
    let answer = answer.await.map_err(ended_early)?;
    Ok(take(text, answer?))
}

/// What there is to read, in order.
enum Part {
    Begin { text: usize, offset: u64 },
    Block(BlockRef),
    End,
}

enum Read {
    Begin { text: usize, offset: u64 },
    Block(bytes::Bytes),
    End,
}

/// The texts from a place on. A hit there may need what stands before it: that is in the block before.
fn parts(texts: &[Document], (first, at): Start) -> Vec<Part> {
    let of_text = |(text, Document { blocks, .. }): (usize, &Document)| {
        let (at, mut end) = (if text == first { at } else { 0 }, 0);
        let is_before = |block: &&BlockRef| {
            end += u64::from(block.bytes);
            end <= at
        };
        let passed = blocks.iter().take_while(is_before).count().saturating_sub(1);
        let offset = blocks[..passed].iter().map(|block| u64::from(block.bytes)).sum();
        let mut parts = vec![Part::Begin { text, offset }];
        parts.extend(blocks[passed..].iter().copied().map(Part::Block));
        parts.push(Part::End);
        parts
    };
    texts.iter().enumerate().skip(first).flat_map(of_text).collect()
}

fn ended_early(why: impl std::fmt::Display) -> RequestError {
    RequestError {
        code: ErrorCode::Internal,
        message: format!("the search ended early: {why}"),
        hint: "this is a defect of wordraft: please report it".to_owned(),
    }
}

fn uncut(error: CountError) -> RequestError {
    RequestError {
        code: ErrorCode::BadRequest,
        message: error.to_string(),
        hint: "search other texts, or in the mode whitespace".to_owned(),
    }
}
