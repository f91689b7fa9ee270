//! The way of a text from its file into a cluster. Servers, tabs and the simulator all take it.
//!
//! 1. A reader begins a text, and [`Parts`] makes a [`Part`] of that: its name, and its place in the file.
//! 2. At the text's end, the reader's findings become an [`Extracted`].
//! 3. A [`Placing`] has what the client wants for the whole file. It turns both into the [`catalogue::Upload`], from which the catalogue
//!    decides what the text replaces.
//! 4. A [`TextUpload`] cuts the text into chunks, and a [`Session`] sends them through a [`Cluster`] and commits them. A table uses a
//!    `Session` directly, since it has its own blocks.
//!
//! The caller has the clock, so it times the keep-alives and the retries.
//!
//! This crate is separate from `stored`, because a tab's node needs it in the page's first download.

mod cluster;
mod extracted;
mod part;
mod placing;
mod session;
#[cfg(test)]
mod tests;
mod text;

pub use cluster::{Cluster, may_repeat, unexpected_reply};
pub use extracted::{Downloaded, Extracted, origin_of, tidy};
pub use part::{Part, Parts};
pub use placing::{Placing, Target};
pub use session::{Session, discard};
pub use text::{Placed, TextUpload, Unplaced, Uploaded};
