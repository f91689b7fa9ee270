//! The page in one module, for development. `app_split.rs` is the released one.

use futures_util::FutureExt as _;
use std::future::ready;
use web_peer::page::{self, Part, Render};

fn main() {
    page::run(|part| {
        let render = match part {
            Part::Texts => Render::TEXTS,
            Part::Cluster => Render::CLUSTER,
            Part::Keys => Render::KEYS,
            Part::Rooms => Render::ROOMS,
            Part::Files => Render::FILES,
            Part::Site => Render::SITE,
        };
        ready(Some(render)).boxed_local()
    });
}
