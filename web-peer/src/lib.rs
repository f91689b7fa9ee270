//! A browser tab as a member of the cluster: the page on the main thread, and the node in a worker. The workers that count, read
//! files and answer questions are the crates next to `src`.

mod channel;
mod client;
mod example;
mod locks;
pub mod page;
mod site;
pub mod tab_relay;
pub mod worker;
