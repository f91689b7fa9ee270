#![doc = include_str!("../README.md")]
#![warn(missing_docs)]

pub mod backoff;
pub mod codec;
pub mod histogram;
pub mod ids;
pub mod limits;
pub mod relay_list;
pub mod rng;
pub mod time;
