//! A browser tab as a member of the cluster: the page on the main thread, the node in a worker, and counting in
//! further workers.

pub mod answers;
pub mod bridge;
mod channel;
pub mod counter;
mod example;
mod failure;
pub mod files;
mod locks;
pub mod page;
mod site;
pub mod tab_relay;
pub mod worker;
