//! Encodes snapshots as the earlier releases did. The product only decodes them.

use base::codec::encode;
use base::time::Time;
use node::state_machine::{Document, Entry, Job, State};
use serde::Serialize;

/// Encodes a state below the floor, in the version of its level.
pub fn snapshot_of(state: &State) -> Vec<u8> {
    let State {
        documents,
        removed,
        jobs,
        members,
        quarantined,
        keys,
        sessions,
        now,
        programs,
        fields,
        policies,
        ..
    } = state;
    let version = programs.level().get() + 4;
    match version {
        5 => encode(version, &early(state, |_| (), |_| (), |_| ())),
        6 => encode(version, &(early(state, |text| &text.origin, |_| (), |entry| entry.flags), programs)),
        7 => encode(
            version,
            &(early(state, |text| &text.origin, |job| job.kind, |entry| entry.flags), programs, fields),
        ),
        _ => encode(
            version,
            &(
                documents,
                removed,
                jobs,
                members,
                quarantined,
                keys,
                sessions,
                now,
                programs,
                fields,
                policies,
            ),
        ),
    }
}

/// The fields that versions 5 to 7 have in common. The functions give what a version has added to a text, a job and a key.
fn early<'a, T: Serialize, J: Serialize, K: Serialize>(
    state: &'a State,
    added_to_text: fn(&'a Document) -> T,
    added_to_job: fn(&'a Job) -> J,
    added_to_key: fn(&'a Entry) -> K,
) -> impl Serialize {
    let text = |text: &'a Document| {
        let Document { id, name, bytes, blocks, added_at, expires_at, .. } = text;
        (id, id, name, bytes, blocks, added_at, expires_at, added_to_text(text))
    };
    let job = |job: &'a Job| {
        let Job { id, documents, options, submitted_at, state, .. } = job;
        (id, id, documents, options, submitted_at, state, added_to_job(job))
    };
    let key = |(key, entry): (_, &'a Entry)| {
        (key, &entry.value, entry.version, entry.expires_at, added_to_key(entry))
    };

    let documents: Vec<_> = state.documents.values().map(text).collect();
    let jobs: Vec<_> = state.jobs.values().map(job).collect();
    let entries: Vec<_> = state.keys.with_prefix("", None, Time::ZERO).map(key).collect();
    let State { removed, members, quarantined, keys, sessions, now, .. } = state;
    (documents, removed, jobs, members, quarantined, (entries, keys.version()), sessions, now)
}
