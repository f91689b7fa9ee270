//! Uploads. Each chunk is replicated to its holders before the manifest is committed, so a committed text is durable.

mod chunk;
mod eviction;
mod finishing;
mod refusals;
mod renewal;
#[cfg(test)]
mod tests;

use super::blocks::{Blocks, placement};
use super::results;
use crate::api::{Reply, RequestError};
use crate::context::{Arrival, Context, Details};
use crate::contract::{Allowance, RequestId, Ticket};
use crate::errors;
use crate::state_machine::{BlockRef, NewText, Origin, Rejection, Retention};
use crate::wire::peer::{BlockMessage, BlockRefusal, Manifest, PeerMessage};
use crate::wire::proof::{Proof, Proofs};
use crate::wire::session::Class;
use base::ids::{DocumentId, Hash, NodeId, UploadId};
use base::time::Time;
use base::{codec, limits};
use catalogue::Placement;
use chunk::{Chunk, LATE_HOLDER_TIME, Next, PUT_TIMEOUT};
use finishing::{Finishing, Held};
use renewal::Renewal;
use std::collections::{BTreeMap, VecDeque};

/// An upload's proofs share a frame with its command. Only thousands of chunks of under a kilobyte exceed this.
const PROOFS_BYTES_MAX: usize = limits::FRAME_HEAD_BYTES_MAX / 2;

#[derive(Debug, Default)]
pub(crate) struct Uploads {
    uploads: BTreeMap<UploadId, Upload>,
    /// Unacknowledged puts.
    asked: BTreeMap<Ticket, Asked>,
    waiting_bytes: usize,
    /// Holders that timed out, and until when they are avoided. More data would congest their slow connections.
    late: BTreeMap<NodeId, Time>,
    /// Holders that have answered late, and until when they get more time.
    slow: BTreeMap<NodeId, Time>,
    /// The documents of finished uploads, for clients that retry.
    finished: VecDeque<(UploadId, DocumentId)>,
    held: Vec<Held>,
    /// Until when the members may be freeing the space of the texts that were evicted last.
    evicting_until: Time,
    abandoned: eviction::Abandoned,
    wake: Option<Time>,
}

/// An upload, and a chunk's position in it.
pub(crate) type ChunkId = (UploadId, u32);

/// A copy of a chunk that a holder has not confirmed yet.
#[derive(Clone, Copy, Debug)]
struct Asked {
    chunk: ChunkId,
    at: Time,
}

/// The steps of an upload, as [`Request`](crate::api::Request) describes them.
pub(crate) enum UploadRequest {
    Open { name: String, retention: Retention, document: Option<DocumentId> },
    Chunk { upload: UploadId, position: u32, hash: Hash, bytes: bytes::Bytes },
    Describe { upload: UploadId, details: Details },
    Keep(UploadId),
    Finish { upload: UploadId, origin: Option<Origin> },
    Abort(UploadId),
}

type Answer = Result<Option<Reply>, RequestError>;

impl Uploads {
    pub fn request(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        id: RequestId,
        request: UploadRequest,
    ) {
        let answer = match request {
            UploadRequest::Open { name, retention, document } => {
                self.open(context, name, retention, document)
            }
            UploadRequest::Chunk { upload, position, hash, bytes } => {
                let block = BlockRef { hash, bytes: u32::try_from(bytes.len()).unwrap_or(u32::MAX) };
                let chunk = Chunk::new(block, bytes, id, context.now);
                self.take(context, blocks, (upload, position), chunk)
            }
            UploadRequest::Describe { upload, details } => self.describe(upload, details),
            UploadRequest::Keep(upload) => self.keep(context, upload),
            UploadRequest::Finish { upload, origin } => self.finish(context, id, upload, origin),
            UploadRequest::Abort(upload) => self.abort(context, upload),
        };
        match answer {
            Ok(Some(reply)) => context.reply(id, Ok(reply)),
            Ok(None) => {}
            Err(error) => context.reply(id, Err(error)),
        }
    }

    fn open(
        &mut self,
        context: &mut Context<'_>,
        name: String,
        retention: Retention,
        document: Option<DocumentId>,
    ) -> Answer {
        if name.len() > limits::DOCUMENT_NAME_BYTES_MAX {
            return Err(refusals::name_too_long());
        }
        if self.uploads.len() >= limits::UPLOADS_MAX {
            return Err(refusals::too_many_uploads());
        }
        if !context.membership.contains(context.me) {
            return Err(refusals::no_member());
        }
        let upload = UploadId::random(context.rng);
        let is_named = document.is_some();
        let document = document.unwrap_or_else(|| DocumentId::random(context.rng));
        let opened = Upload {
            name,
            retention,
            opened_at: context.now,
            fed_at: context.now,
            stored: BTreeMap::new(),
            under_way: BTreeMap::new(),
            document,
            is_named,
            is_finished: false,
            was_deleted: context.state.removed.contains_key(&document),
            details: None,
            finishing: None,
            renewal: Renewal::default(),
            proofs: Proofs::default(),
        };
        self.uploads.insert(upload, opened);
        self.wake = None;
        Ok(Some(Reply::UploadOpened { upload }))
    }

    fn take(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        (upload_id, position): ChunkId,
        mut chunk: Chunk,
    ) -> Answer {
        let upload = self.uploads.get_mut(&upload_id).ok_or_else(|| refusals::no_upload(upload_id))?;
        let bytes = chunk.bytes.len();
        if bytes == 0 || bytes > limits::CHUNK_BYTES_MAX {
            return Err(refusals::chunk_size(bytes));
        }
        if position as usize >= limits::DOCUMENT_CHUNKS_MAX {
            return Err(refusals::too_many_chunks());
        }
        upload.fed_at = context.now;
        if let Some(known) = upload.at(position) {
            return match known == chunk.block {
                false => Err(refusals::other_chunk(position)),
                true => Ok(upload.join(position, chunk.waiting)),
            };
        }
        if !upload.takes(position) {
            return Err(refusals::out_of_window(position));
        }
        if let Some(twin) = upload.stored.values().find(|stored| stored.block == chunk.block).cloned() {
            upload.stored.insert(position, twin);
            return Ok(Some(Reply::Done));
        }
        if self.waiting_bytes + bytes > limits::UPLOADS_BYTES_MAX {
            return Err(refusals::busy());
        }
        self.waiting_bytes += bytes;
        self.late.retain(|_, until| *until > context.now);
        self.slow.retain(|_, until| *until > context.now);
        chunk.pass_over(self.late.keys().copied());
        chunk.key = upload.at(placement::first_of_run(position)).unwrap_or(chunk.block).hash;
        if !context.profile.observer
            && placement::keepers(context).0.iter().all(|place| place.node != context.me)
        {
            blocks.keep_working_copy(
                context,
                chunk.block,
                chunk.bytes.clone(),
                Manifest::Document(upload.document),
            );
        }
        if !context.manages(context.me) {
            upload.proofs.add(Proof::of(&chunk.bytes));
        }
        upload.under_way.insert(position, chunk);
        self.advance(context, blocks, (upload_id, position));
        Ok(None)
    }

    fn describe(&mut self, upload_id: UploadId, details: Details) -> Answer {
        let upload = self.uploads.get_mut(&upload_id).ok_or_else(|| refusals::no_upload(upload_id))?;
        // A table's version that was refused is made again, which can take further blocks.
        upload.is_finished &=
            upload.finishing.is_some() || !matches!(details.upload.placement, Placement::Table(_));
        upload.details = Some(details);
        Ok(Some(Reply::Done))
    }

    fn keep(&mut self, context: &Context<'_>, upload_id: UploadId) -> Answer {
        let upload = self.uploads.get_mut(&upload_id).ok_or_else(|| refusals::no_upload(upload_id))?;
        upload.fed_at = context.now;
        Ok(Some(Reply::Done))
    }

    fn finish(
        &mut self,
        context: &mut Context<'_>,
        id: RequestId,
        upload_id: UploadId,
        origin: Option<Origin>,
    ) -> Answer {
        let finished = self.finished.iter().find(|(upload, _)| *upload == upload_id);
        if let Some(document) = finished.and_then(|(_, document)| context.state.documents.get(document)) {
            return Ok(Some(Reply::Document(Box::new(document.clone()))));
        }
        let upload = self.uploads.get_mut(&upload_id).ok_or_else(|| refusals::no_upload(upload_id))?;
        upload.fed_at = context.now;
        let position = upload.next_position();
        if !upload.under_way.is_empty() || position as usize != upload.stored.len() {
            return Err(refusals::chunk_missing(position));
        }
        if codec::encoded_bytes(&upload.proofs) > PROOFS_BYTES_MAX {
            return Err(refusals::too_many_short_chunks());
        }
        if upload.was_deleted {
            return Err(errors::rejected(Rejection::NoDocument(upload.document)));
        }
        if context.holds_writes || !context.machine.serves_texts() {
            let until = context.now + context.config.request_timeout;
            self.held.push(Held { request: id, upload: upload_id, origin, until });
            return Ok(None);
        }
        if !upload.renewal.is_done() {
            upload.renewal.waiting.push(id);
            upload.renewal.origin = origin;
            return Ok(None);
        }
        let lost = |stored: &&Stored| !stored.holders.iter().any(|holder| context.is_online(*holder));
        if let Some(position) = upload.stored.values().position(|stored| lost(&stored)) {
            return Err(refusals::chunk_lost(position));
        }
        upload.is_finished = true;
        if upload.waits_for_copies(context, id, &origin) {
            self.wake = None;
            return Ok(None);
        }
        self.commit(context, upload_id, origin, id);
        self.forget_if_committed(context, upload_id);
        Ok(None)
    }

    /// A retry uses the same document id, so the state machine adds the text only once.
    fn commit(
        &self,
        context: &mut Context<'_>,
        upload_id: UploadId,
        origin: Option<Origin>,
        request: RequestId,
    ) {
        let Some(upload) = self.uploads.get(&upload_id) else { return };
        let text = NewText {
            id: upload.document,
            name: upload.name.clone(),
            blocks: upload.stored.values().map(|stored| stored.block).collect(),
            retention: upload.retention,
            origin,
        };
        if !upload.proofs.is_empty() {
            context.proofs.insert(request, upload.proofs.clone());
        }
        match upload.details.clone() {
            Some(details) => context.arrivals.push(Arrival { request, text, details }),
            None => context.submit(text.into_command(), Some(request)),
        }
    }

    /// If the document exists already, no `DocumentAdded` will arrive to end this upload.
    fn forget_if_committed(&mut self, context: &Context<'_>, upload_id: UploadId) {
        let exists = |upload: &Upload| context.state.documents.contains_key(&upload.document);
        if self.uploads.get(&upload_id).is_some_and(exists) {
            self.uploads.remove(&upload_id);
        }
    }

    fn abort(&mut self, context: &mut Context<'_>, upload_id: UploadId) -> Answer {
        if !self.uploads.contains_key(&upload_id) {
            return Err(refusals::no_upload(upload_id));
        }
        self.drop_upload(context, upload_id, &refusals::aborted());
        Ok(Some(Reply::Done))
    }

    pub fn drop_all(&mut self, context: &mut Context<'_>) {
        for id in self.uploads.keys().copied().collect::<Vec<UploadId>>() {
            self.drop_upload(context, id, &refusals::no_upload(id));
        }
    }

    fn drop_upload(&mut self, context: &mut Context<'_>, upload_id: UploadId, error: &RequestError) {
        let Some(upload) = self.uploads.remove(&upload_id) else { return };
        if !upload.is_finished {
            self.abandoned.add(context, bytes_of(&upload.stored));
        }

        for request in
            upload.finishing.into_iter().flat_map(|finishing| finishing.waiting).chain(upload.renewal.waiting)
        {
            context.reply(request, Err(error.clone()));
        }
        for chunk in upload.under_way.into_values() {
            self.waiting_bytes -= chunk.bytes.len();
            for request in chunk.waiting {
                context.reply(request, Err(error.clone()));
            }
        }
        self.asked.retain(|_, asked| asked.chunk.0 != upload_id);
    }

    /// Takes the next step in replicating a chunk.
    fn advance(&mut self, context: &mut Context<'_>, blocks: &mut Blocks, (upload_id, position): ChunkId) {
        self.wake = None;
        let Some(upload) = self.uploads.get_mut(&upload_id) else { return };
        let erases = upload.details.as_ref().is_some_and(|details| details.upload.is_erasure);
        let Some(chunk) = upload.under_way.get_mut(&position) else { return };
        let (keepers, copies) = placement::keepers(context);
        let mut next = chunk.next(&keepers, copies, context.now);

        // A report of a full store can be older than a deletion. Only a member's refusal is certain, and tells a full store from a failing one.
        if next == Next::Full {
            let unasked = chunk.unasked_without_space(&keepers);
            if !unasked.is_empty() {
                next = Next::Put(unasked);
            }
        }
        let may_wait = next == Next::Full && chunk.may_wait_for_space(context.now);

        // Results can be counted again, so they go first.
        if may_wait
            && !erases
            && let Some(details) =
                upload.details.as_ref().filter(|details| eviction::is_allowed(context, details))
            && !results::can_make_way(context)
            && self.evicting_until <= context.now
        {
            let stored = bytes_of(&upload.stored);
            if eviction::is_worthwhile(context, details, self.abandoned, stored, chunk.bytes.len())
                && chunk.lacks_only_space(&keepers, copies)
            {
                self.evicting_until = eviction::make_way(context, stored + self.waiting_bytes as u64);
            }
        }

        match next {
            Next::Wait => {}
            Next::Stored(holders) => {
                let block = chunk.block;
                upload.stored.insert(position, Stored { block, holders });
                if chunk.needs_renewal {
                    upload.renew(position, None);
                }
                self.settle(context, (upload_id, position), Ok(Reply::Done));
            }
            // An erasure waits for the members to delete the blocks that its last batch has replaced.
            Next::Full
                if may_wait
                    && (erases || results::can_make_way(context) || context.now < self.evicting_until) =>
            {
                chunk.wait_for_space(context.now);
            }
            Next::Full => self.settle(context, (upload_id, position), Err(refusals::full())),
            Next::Put(nodes) => {
                let may_overdraw = erases && context.manages(context.me);
                let allowance = if may_overdraw { Allowance::Overdraft } else { Allowance::Normal };
                self.put(context, blocks, (upload_id, position), &nodes, allowance);
            }
        }
    }

    /// Asks these members to store a chunk.
    fn put(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        id: ChunkId,
        nodes: &[NodeId],
        allowance: Allowance,
    ) {
        let (upload_id, position) = id;
        let Some(upload) = self.uploads.get_mut(&upload_id) else { return };
        let Some(chunk) = upload.under_way.get_mut(&position) else { return };
        let manifest = Manifest::Document(upload.document);
        let hash = chunk.block.hash;

        for &node in nodes {
            if node == context.me {
                chunk.asked(node, None, false, context.now);
                blocks.keep_chunk(context, chunk.block, chunk.bytes.clone(), manifest, id, allowance);
                continue;
            }

            let ticket = context.tickets.next();
            chunk.asked(node, Some(ticket), self.slow.contains_key(&node), context.now);
            self.asked.insert(ticket, Asked { chunk: id, at: context.now });
            let put = match allowance {
                Allowance::Normal => BlockMessage::Put { ticket, hash, manifest },
                Allowance::Overdraft => BlockMessage::Replace { ticket, hash, manifest },
            };
            context.send(node, &PeerMessage::Block(put), Class::Bulk, chunk.bytes.clone());
        }
    }

    fn settle(&mut self, context: &mut Context<'_>, id: ChunkId, result: Result<Reply, RequestError>) {
        let (upload_id, position) = id;
        let upload = self.uploads.get_mut(&upload_id);
        let Some(chunk) = upload.and_then(|upload| upload.under_way.remove(&position)) else { return };
        self.waiting_bytes -= chunk.bytes.len();
        self.asked.retain(|_, asked| asked.chunk != id);
        for request in chunk.waiting {
            context.reply(request, result.clone());
        }
    }

    /// Handles `Stored` or `Refused`, if it answers an upload's put.
    pub fn answered(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        from: NodeId,
        ticket: Ticket,
        result: Result<(), BlockRefusal>,
    ) {
        let Some(Asked { chunk, at }) = self.asked.remove(&ticket) else {
            self.renewal_answered(ticket, result.is_ok());
            return self.copy_answered(context, from, ticket, &result);
        };
        if result.is_ok() && context.now.since(at) > PUT_TIMEOUT {
            self.slow.insert(from, context.now + LATE_HOLDER_TIME);
        }
        self.holder_answered(context, blocks, chunk, from, Some(ticket), result);
    }

    /// Handles a holder's response to a put. That of the local store has no ticket.
    pub fn holder_answered(
        &mut self,
        context: &mut Context<'_>,
        blocks: &mut Blocks,
        (upload_id, position): ChunkId,
        node: NodeId,
        ticket: Option<Ticket>,
        result: Result<(), BlockRefusal>,
    ) {
        let upload = self.uploads.get_mut(&upload_id);
        let Some(chunk) = upload.and_then(|upload| upload.under_way.get_mut(&position)) else { return };
        if !chunk.answered(node, ticket, &result, context.now) {
            return;
        }
        // Only the hash shows whether client or holder is at fault. It is checked only after a holder's complaint.
        if chunk.is_doubted() && Hash::of(&chunk.bytes) != chunk.block.hash {
            self.settle(context, (upload_id, position), Err(refusals::wrong_hash(position)));
            return;
        }
        self.advance(context, blocks, (upload_id, position));
    }

    /// Ends the finished uploads of a committed document. An unfinished upload with the same id continues if its client chose
    /// the id, and the state machine later compares the texts. Otherwise its id is taken, and it cannot succeed.
    pub fn document_added(&mut self, context: &mut Context<'_>, document: DocumentId) {
        let is_over =
            |upload: &Upload| upload.document == document && (upload.is_finished || !upload.is_named);
        let over = self.uploads.iter().filter(|(_, upload)| is_over(upload));
        let over: Vec<(UploadId, bool)> = over.map(|(id, upload)| (*id, upload.is_finished)).collect();
        for (id, is_finished) in over {
            // Another upload of this text was faster. The state machine compares the two.
            self.end_finishing(context, id);
            // A request that was repeated during a renewal is answered in the same way.
            while is_finished
                && let Some(request) =
                    self.uploads.get_mut(&id).and_then(|upload| upload.renewal.waiting.pop())
            {
                self.commit(context, id, None, request);
            }
            self.drop_upload(context, id, &refusals::name_taken());
            if is_finished {
                self.finished.push_back((id, document));
            }
        }
        while self.finished.len() > limits::UPLOADS_MAX {
            self.finished.pop_front();
        }
    }

    /// The state forgets a deletion after some minutes, and an upload may take longer.
    pub fn note_deletions(&mut self, context: &Context<'_>) {
        for upload in self.uploads.values_mut() {
            upload.was_deleted |= context.state.removed.contains_key(&upload.document);
        }
    }

    /// Extends the timeouts after this node was suspended.
    pub fn woke(&mut self, now: Time) {
        self.wake = Some(Time::ZERO);
        self.renew_claims(None);
        for upload in self.uploads.values_mut() {
            upload.fed_at = now;
            upload.under_way.values_mut().for_each(|chunk| chunk.woke(now));
        }
    }

    /// Called when a member connects or disconnects.
    pub fn peers_changed(&mut self) {
        self.wake = Some(Time::ZERO);
    }

    pub fn tick(&mut self, context: &mut Context<'_>, blocks: &mut Blocks) {
        self.release_held(context);
        if self.deadline().is_none_or(|wake| context.now < wake) {
            return;
        }
        self.drop_stale(context);
        self.advance_renewals(context);
        self.advance_finishing(context);
        let mut open = Vec::new();
        for (id, upload) in &mut self.uploads {
            for (position, chunk) in &mut upload.under_way {
                for node in chunk.expire(|node| context.is_online(node), context.now) {
                    self.late.insert(node, context.now + LATE_HOLDER_TIME);
                }
                open.push(((*id, *position), context.now.since(chunk.since)));
            }
        }
        for (chunk, age) in open {
            if age >= limits::UPLOAD_CHUNK_WAIT_MAX {
                self.settle(context, chunk, Err(refusals::no_holders(context.leader.is_some())));
            } else {
                self.advance(context, blocks, chunk);
            }
        }
        self.wake = self.next_wake();
    }

    fn drop_stale(&mut self, context: &mut Context<'_>) {
        let stale: Vec<UploadId> = (self.uploads.iter())
            .filter(|(_, upload)| upload.gives_up_at() <= context.now)
            .map(|(id, _)| *id)
            .collect();
        for upload in stale {
            self.drop_upload(context, upload, &refusals::idle());
        }
    }

    fn next_wake(&self) -> Option<Time> {
        let of_upload = |upload: &Upload| {
            let chunks = upload.under_way.values().map(|chunk| {
                let given_up = chunk.since + limits::UPLOAD_CHUNK_WAIT_MAX;
                chunk.deadline().map_or(given_up, |deadline| deadline.min(given_up))
            });
            let copies = upload.finishing.as_ref().and_then(Finishing::deadline);
            chunks
                .chain(copies)
                .chain(upload.renewal.deadline())
                .min()
                .map_or(upload.gives_up_at(), |first| first.min(upload.gives_up_at()))
        };
        self.uploads.values().map(of_upload).min()
    }

    pub fn deadline(&self) -> Option<Time> {
        if self.uploads.is_empty() { None } else { self.wake.or_else(|| self.next_wake()) }
    }
}

/// One upload in progress.
#[derive(Debug)]
struct Upload {
    name: String,
    retention: Retention,
    opened_at: Time,
    fed_at: Time,
    /// By position.
    stored: BTreeMap<u32, Stored>,
    under_way: BTreeMap<u32, Chunk>,
    /// The id that the document will have.
    document: DocumentId,
    /// The client chose the id, and may upload the same text concurrently.
    is_named: bool,
    /// The client has sent all chunks.
    is_finished: bool,
    /// A text with its id has been deleted, so members do not keep its chunks.
    was_deleted: bool,
    details: Option<Details>,
    finishing: Option<Finishing>,
    renewal: Renewal,
    /// Empty if this member manages the room.
    proofs: Proofs,
}

#[derive(Clone, Debug)]
struct Stored {
    block: BlockRef,
    holders: Vec<NodeId>,
}

fn bytes_of(chunks: &BTreeMap<u32, Stored>) -> u64 {
    chunks.values().map(|stored| u64::from(stored.block.bytes)).sum()
}

impl Upload {
    fn at(&self, position: u32) -> Option<BlockRef> {
        let stored = self.stored.get(&position).map(|stored| stored.block);
        stored.or_else(|| self.under_way.get(&position).map(|chunk| chunk.block))
    }

    /// Chunks may arrive out of order, within a window that bounds this node's memory. One slow chunk does not hold up the window.
    fn takes(&self, position: u32) -> bool {
        !self.is_finished && (position as usize) < self.stored.len() + 2 * limits::UPLOAD_WINDOW_CHUNKS
    }

    /// Handles a repeated request for a known chunk.
    fn join(&mut self, position: u32, waiting: Vec<RequestId>) -> Option<Reply> {
        match self.under_way.get_mut(&position) {
            Some(chunk) => {
                chunk.waiting.extend(waiting);
                None
            }
            None => Some(Reply::Done),
        }
    }

    /// The first position that is not stored.
    fn next_position(&self) -> u32 {
        (0..)
            .zip(self.stored.keys())
            .find(|(at, stored)| at != *stored)
            .map_or(self.stored.len() as u32, |(at, _)| at)
    }

    fn gives_up_at(&self) -> Time {
        (self.fed_at + limits::UPLOAD_IDLE_MAX).min(self.opened_at + limits::UPLOAD_AGE_MAX)
    }
}
