//! The lowest layer: the bytes of a file, their encoding and their limits, and what can be reported about them.

pub mod bytes;
pub mod characters;
pub mod decode;
pub mod encoding;
mod fraction;
mod gzip;
mod kind;
mod labels;
pub mod lines;
pub mod refusal;
mod remark;
mod share;
mod sink;
pub mod source;
pub mod unpack;
pub mod workers;
#[cfg(feature = "compression")]
#[cfg_attr(feature = "libzstd", path = "input/libzstd.rs")]
mod zstd;

pub use characters::{normalised, normalised_value};
pub use fraction::Fraction;
pub use kind::{HEAD_BYTES, Kind, has_extension};
pub use labels::Labels;
pub use refusal::Refusal;
pub use remark::{Leftover, Leftovers, Remark, Speech};
pub use share::Share;
pub use sink::{Container, DownloadedText, HandIn, Metadata, RowGroup, TextSink};
