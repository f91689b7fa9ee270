//! Copies the lists of all texts, fields or jobs for a reply, one page per input.
//!
//! Records that change after they were copied are copied again, so a list shows the state at the time of the reply.

use crate::api::{Reply, TableListing};
use crate::context::Context;
use crate::contract::RequestId;
use crate::identities::Identities;
use crate::state_machine::{Change, Document, Job, State, StateMachine, TextFields};
use crate::steps::Map;
use base::codec;
use base::ids::{DocumentId, JobId};
use base::time::{Duration, Time};
use serde::Serialize;
use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

/// Copying this much takes about a millisecond.
const PAGE_BYTES: usize = 512 << 10;

/// The cost of a record's allocations, in bytes.
const RECORD_COST: usize = 128;

const PAGE_INTERVAL: Duration = Duration::from_millis(1);

#[derive(Debug, Default)]
pub(super) struct Listings {
    waiting: VecDeque<(RequestId, Listing)>,
    due: Time,
    /// See [`Reply::TextsVersion`].
    pub texts_version: u64,
}

#[derive(Debug)]
pub(super) enum Listing {
    Documents(BTreeMap<DocumentId, Document>),
    Fields(Descriptions),
    Texts(BTreeMap<DocumentId, Document>, Descriptions),
    Jobs(BTreeMap<JobId, Job>),
}

#[derive(Debug, Default)]
pub(super) struct Descriptions {
    fields: BTreeMap<DocumentId, TextFields>,
    identities: Identities,
}

impl Listings {
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Takes an empty listing. A short list is answered at once.
    pub fn begin(&mut self, context: &mut Context<'_>, request: RequestId, listing: Listing) {
        if let Some(listing) = listing.copy_page(context, request, self.texts_version) {
            if self.waiting.is_empty() {
                self.due = context.now + PAGE_INTERVAL;
            }
            self.waiting.push_back((request, listing));
        }
    }

    pub fn advance(&mut self, context: &mut Context<'_>) {
        if self.due <= context.now
            && let Some((request, listing)) = self.waiting.pop_front()
        {
            self.due = context.now + PAGE_INTERVAL;
            listing
                .copy_page(context, request, self.texts_version)
                .into_iter()
                .for_each(|rest| self.waiting.push_front((request, rest)));
        }
    }

    pub fn deadline(&self) -> Option<Time> {
        self.waiting.front().map(|_| self.due)
    }

    pub fn applied(&mut self, machine: &StateMachine, changes: &[Change]) {
        if changes.iter().any(is_about_texts) {
            self.texts_version += 1;
        }
        for (_, listing) in &mut self.waiting {
            changes.iter().for_each(|change| listing.update(machine, change));
        }
    }

    /// Starts over, because the state was replaced.
    pub fn restart(&mut self) {
        self.texts_version += 1;
        for (_, listing) in &mut self.waiting {
            match listing {
                Listing::Documents(copy) => copy.clear(),
                Listing::Fields(copy) => *copy = Descriptions::default(),
                Listing::Texts(..) => *listing = Listing::Texts([].into(), Descriptions::default()),
                Listing::Jobs(copy) => copy.clear(),
            }
        }
    }

    pub fn abandon(&mut self, id: RequestId) {
        self.waiting.retain(|(request, _)| *request != id);
    }
}

impl Listing {
    /// Replies if the list is complete, and otherwise returns it.
    fn copy_page(mut self, context: &mut Context<'_>, request: RequestId, version: u64) -> Option<Listing> {
        let is_complete = match &mut self {
            Listing::Documents(copy) => copy_page(&context.state.documents, copy),
            Listing::Fields(copy) => copy.copy_page(context.machine),
            Listing::Texts(documents, fields) => {
                copy_page(&context.state.documents, documents) && fields.copy_page(context.machine)
            }
            Listing::Jobs(copy) => copy_page(&context.state.jobs, copy),
        };
        let reply = match self {
            _ if !is_complete => return Some(self),
            Listing::Documents(copy) => Reply::Documents(copy.into_values().collect()),
            Listing::Fields(Descriptions { fields, identities }) => Reply::Fields(fields, identities),
            Listing::Texts(documents, Descriptions { fields, identities }) => {
                let tables = TableListing::of(context.machine, context.cluster_time()).encode();
                Reply::Texts {
                    version,
                    documents: documents.into_values().collect(),
                    fields,
                    identities,
                    tables,
                }
            }
            Listing::Jobs(copy) => {
                Reply::Jobs(copy.into_values().map(|job| job.shown(context.state)).collect())
            }
        };
        context.reply(request, Ok(reply));
        None
    }

    fn update(&mut self, machine: &StateMachine, change: &Change) {
        let state = machine.state();
        match self {
            Listing::Documents(copy) => update_documents(state, copy, change),
            Listing::Fields(copy) => copy.update(machine, change),
            Listing::Texts(documents, fields) => {
                update_documents(state, documents, change);
                fields.update(machine, change);
            }
            Listing::Jobs(copy) => {
                if let Change::JobSubmitted(id)
                | Change::JobEnded(id)
                | Change::JobForgotten(id)
                | Change::ResultDeleted(id) = change
                {
                    update(&state.jobs, copy, id);
                }
            }
        }
    }
}

fn update_documents(state: &State, copy: &mut BTreeMap<DocumentId, Document>, change: &Change) {
    if let Change::DocumentAdded(id) | Change::DocumentRenamed(id) | Change::DocumentRemoved(id) = change {
        update(&state.documents, copy, id);
    }
}

impl Descriptions {
    fn copy_page(&mut self, machine: &StateMachine) -> bool {
        copy_page(machine.state().fields.all(), &mut self.fields)
            && copy_page(machine.identities(), &mut self.identities.0)
    }

    fn update(&mut self, machine: &StateMachine, change: &Change) {
        let ids = match change {
            Change::DocumentRemoved(id) => std::slice::from_ref(id),
            Change::DocumentsDescribed(ids) => ids,
            _ => return,
        };
        for id in ids {
            update(machine.state().fields.all(), &mut self.fields, id);
            update(machine.identities(), &mut self.identities.0, id);
        }
    }
}

fn is_about_texts(change: &Change) -> bool {
    matches!(
        change,
        Change::DocumentAdded(_)
            | Change::DocumentRenamed(_)
            | Change::DocumentRemoved(_)
            | Change::DocumentsDescribed(_)
    )
}

/// Continues after the last key of the copy. Returns whether it is complete.
fn copy_page<K: Copy + Ord, V: Clone + Serialize>(map: &Map<K, V>, copy: &mut BTreeMap<K, V>) -> bool {
    let from = copy.last_key_value().map_or(Bound::Unbounded, |(last, _)| Bound::Excluded(*last));
    let mut bytes = 0;
    map.range((from, Bound::Unbounded)).all(|(key, value)| {
        copy.insert(*key, value.clone());
        bytes += RECORD_COST + codec::encoded_bytes(value);
        bytes < PAGE_BYTES
    })
}

/// Copies a record again, unless a later page will.
fn update<K: Copy + Ord, V: Clone>(map: &Map<K, V>, copy: &mut BTreeMap<K, V>, key: &K) {
    if copy.last_key_value().is_some_and(|(last, _)| key <= last) {
        match map.get(key) {
            Some(value) => copy.insert(*key, value.clone()),
            None => copy.remove(key),
        };
    }
}
