//! The ids of new texts and jobs are derived from a request's `Idempotency-Key`, so that a retry finds them on any node.

use base::ids::{DocumentId, Hash, JobId};

pub const HEADER: &str = "idempotency-key";

/// The id of the request's document with this number. Each route has its own namespace.
pub fn document(key: &str, route: &str, number: usize) -> DocumentId {
    let kind = if number == 0 { "document".to_owned() } else { format!("document{number}") };
    DocumentId::from_bytes(derived(key, route, &kind))
}

pub fn job(key: &str, route: &str) -> JobId {
    JobId::from_bytes(derived(key, route, "job"))
}

fn derived(key: &str, route: &str, kind: &str) -> [u8; 10] {
    // Unambiguous, because no part contains a space.
    let hash = Hash::of(format!("{HEADER} {route} {kind} {key}").as_bytes());
    std::array::from_fn(|at| hash.as_bytes()[at])
}
