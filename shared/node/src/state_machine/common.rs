//! Counts that questions need, and nobody has ordered.

use super::{Job, JobKind};
use base::ids::{DocumentId, Hash, JobId};
use std::collections::BTreeSet;
use words::Mode;

impl Job {
    /// Derives the id of a count that a question needs, so that identical requests share one job.
    pub fn common_id(documents: &BTreeSet<DocumentId>, mode: Mode, kind: JobKind) -> JobId {
        let ids: Vec<String> = documents.iter().map(ToString::to_string).collect();
        let hash = Hash::of(format!("compared {mode} {kind:?} {}", ids.join(" ")).as_bytes());
        JobId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    /// Whether the job was started implicitly, by a question.
    pub fn is_common(&self) -> bool {
        let documents = self.documents.iter().copied().collect();
        self.id == Job::common_id(&documents, self.options.mode, self.kind)
    }
}
