//! Black-box tests of the crate on a small in-memory cluster: scripted scenarios and randomized faults (`storms`).

mod bugs;
mod changes;
mod elections;
mod graphs;
mod hostile;
mod kit;
mod leases;
mod lost_entries;
#[cfg(feature = "mutations")]
mod mutations;
mod reads;
mod replication;
mod serialized;
mod slow_links;
mod snapshots;
mod storms;
mod transcripts;
mod transfers;
