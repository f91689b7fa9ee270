//! The released page. It runs only after `xtask/page` has split it at the functions below.

use futures_util::FutureExt as _;
use wasm_split_helpers::{SplitLoaderError, wasm_split};
use web_peer::page::{self, Part, Render};

fn main() {
    page::run(|part| load(part).map(Result::ok).boxed_local());
}

async fn load(part: Part) -> Result<Render, SplitLoaderError> {
    match part {
        Part::Texts => texts().await,
        Part::Cluster => cluster().await,
        Part::Keys => keys().await,
        Part::Rooms => rooms().await,
        Part::Files => files().await,
        Part::Site => site().await,
    }
}

#[wasm_split(texts, fallible)]
fn texts() -> Result<Render, SplitLoaderError> {
    Ok(Render::TEXTS)
}

#[wasm_split(cluster, fallible)]
fn cluster() -> Result<Render, SplitLoaderError> {
    Ok(Render::CLUSTER)
}

#[wasm_split(keys, fallible)]
fn keys() -> Result<Render, SplitLoaderError> {
    Ok(Render::KEYS)
}

#[wasm_split(rooms, fallible)]
fn rooms() -> Result<Render, SplitLoaderError> {
    Ok(Render::ROOMS)
}

#[wasm_split(files, fallible)]
fn files() -> Result<Render, SplitLoaderError> {
    Ok(Render::FILES)
}

#[wasm_split(site, fallible)]
fn site() -> Result<Render, SplitLoaderError> {
    Ok(Render::SITE)
}
