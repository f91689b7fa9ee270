//! Erases deleted rows from the blocks of their tables, in a room that has no server to do it.

use super::link::{NodeLink, unexpected};
use gloo_timers::future::TimeoutFuture;
use node::api::{Reply, Request, RoleView};
use node::wire::session::Kind;
use std::rc::Rc;
use stored::ServiceResult;
use stored::tables::{ColumnCache, Listing, needs_tidying, tidy};

const LOOK_INTERVAL_MS: u32 = 3000;

/// The other tabs leave the work to the leader for this many looks. A failed attempt is repeated after as many.
const LOOKS_OF_WAITING: u32 = 4;

/// A row's time in the trash can end without any change, so an unchanged list is read again after this many looks.
const LOOKS_OF_TRUST: u32 = 200;

struct Tidying {
    node: NodeLink,
    cache: Rc<ColumnCache>,
    /// The version of the texts that needed nothing.
    tidy_version: Option<u64>,
    untidy_looks: u32,
}

/// Runs as long as the worker.
pub async fn run(node: NodeLink, cache: Rc<ColumnCache>) {
    let mut tidying = Tidying { node, cache, tidy_version: None, untidy_looks: 0 };
    loop {
        for _ in 0..LOOKS_OF_TRUST {
            TimeoutFuture::new(LOOK_INTERVAL_MS).await;
            let _repeated_later = tidying.look().await;
        }
        tidying.tidy_version = None;
    }
}

impl Tidying {
    async fn look(&mut self) -> ServiceResult<()> {
        let replies = self.node.ask_all(vec![Request::Cluster, Request::GetTextsVersion]).await;
        let [Ok(Reply::Cluster(view)), Ok(Reply::TextsVersion(version))] = &replies[..] else {
            return Err(unexpected());
        };
        let has_server = view
            .members
            .iter()
            .any(|it| it.online && it.kind == Kind::Server && it.role != RoleView::Learner);
        if has_server || view.leader.is_none() || self.tidy_version == Some(*version) {
            return Ok(());
        }

        let listing = Listing::read(&self.node).await?;
        if !needs_tidying(&listing.tables) {
            self.tidy_version = Some(listing.version);
            self.untidy_looks = 0;
            return Ok(());
        }

        let is_turn = self.untidy_looks.is_multiple_of(LOOKS_OF_WAITING)
            && (self.untidy_looks > 0 || view.leader == Some(view.node));
        self.untidy_looks += 1;
        if is_turn { tidy(&self.node, &self.cache).await } else { Ok(()) }
    }
}
