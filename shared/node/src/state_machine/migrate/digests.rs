//! The fingerprints of records that earlier levels have stored. They omit the fields that those levels lacked.
//!
//! Members compare their digests, and the fingerprints' sizes decide when the state is full, so neither may change.

use crate::state_machine::sums::Fingerprint;
use crate::state_machine::{Document, Entry, Job, JobKind, Key};

impl Document {
    pub(in crate::state_machine) fn fingerprint(&self) -> Fingerprint {
        let Document { id, name, bytes, blocks, added_at, expires_at, origin, by, body: _ } = self;
        let first_fields = (id, name, bytes, blocks, added_at, expires_at);
        match (origin, by) {
            _ if self.states_body() => Fingerprint::of("document", id, self),
            (None, None) => Fingerprint::of("document", id, &first_fields),
            (Some(_), None) => Fingerprint::of("document", id, &(first_fields, origin)),
            (_, Some(_)) => Fingerprint::of("document", id, self),
        }
    }
}

impl Job {
    pub(in crate::state_machine) fn fingerprint(&self) -> Fingerprint {
        let Job { id, documents, options, submitted_at, state, kind, by, .. } = self;
        let first_fields = (id, documents, options, submitted_at, state);
        match (kind, by) {
            _ if !self.is_whole() => Fingerprint::of("job", id, self),
            (JobKind::Words, None) => Fingerprint::of("job", id, &first_fields),
            (_, None) => Fingerprint::of("job", id, &(first_fields, kind)),
            (_, Some(_)) => Fingerprint::of("job", id, self),
        }
    }
}

impl Entry {
    pub(in crate::state_machine) fn fingerprint(&self, key: &Key) -> Fingerprint {
        let Entry { value, version, expires_at, flags, by } = self;
        let first_fields = (value, version, expires_at);
        match (flags, by) {
            (0, None) => Fingerprint::of("key", key, &first_fields),
            (_, None) => Fingerprint::of("key", key, &(first_fields, flags)),
            (_, Some(_)) => Fingerprint::of("key", key, self),
        }
    }
}
