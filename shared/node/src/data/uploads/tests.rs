use super::*;
use crate::api::ErrorCode;
use crate::testing::desk::{Desk, node};
use crate::wire::peer::PeerMessage;
use bytes::Bytes;

struct Story {
    desk: Desk,
    uploads: Uploads,
    blocks: Blocks,
    upload: UploadId,
}

const CHUNK: Bytes = Bytes::from_static(b"some words");

impl Story {
    /// A client has opened an upload and sent a chunk.
    fn new() -> Story {
        Story::of(None)
    }

    fn of(document: Option<DocumentId>) -> Story {
        let desk = Desk::leader_of(2);
        let blocks = Blocks::new(BTreeMap::new(), limits::UNBOUNDED, desk.env.now);
        let upload = UploadId::from_bytes([0; 10]);
        let mut story = Story { desk, uploads: Uploads::default(), blocks, upload };
        story.upload = story.open(document);
        story
    }

    fn open(&mut self, document: Option<DocumentId>) -> UploadId {
        let (name, retention) = ("a text".into(), Retention::Keep);
        self.ask(1, UploadRequest::Open { name, retention, document });
        let upload = match self.replies().as_slice() {
            [(RequestId(1), Ok(Reply::UploadOpened { upload }))] => *upload,
            other => panic!("{other:?}"),
        };
        self.ask(2, UploadRequest::Chunk { upload, position: 0, hash: Hash::of(&CHUNK), bytes: CHUNK });
        upload
    }

    /// All holders have the chunk.
    fn store(&mut self, upload: UploadId) -> DocumentId {
        let (puts, document) = self.puts();
        let context = &mut self.desk.context();
        self.uploads.holder_answered(context, &mut self.blocks, (upload, 0), context.me, None, Ok(()));
        for (holder, ticket) in puts {
            assert_ne!(holder, node(0));
            self.uploads.answered(&mut self.desk.context(), &mut self.blocks, holder, ticket, Ok(()));
        }
        assert_eq!(self.replies(), [(RequestId(2), Ok(Reply::Done))]);
        document
    }

    fn ask(&mut self, id: u64, request: UploadRequest) {
        self.uploads.request(&mut self.desk.context(), &mut self.blocks, RequestId(id), request);
    }

    fn replies(&mut self) -> Vec<(RequestId, Result<Reply, RequestError>)> {
        std::mem::take(&mut self.desk.ready.replies)
    }

    /// What the holders hear: the tickets to answer with, and the document to be.
    fn puts(&mut self) -> (Vec<(NodeId, Ticket)>, DocumentId) {
        let mut documents = Vec::new();
        let mut tickets = Vec::new();
        for (to, message, _) in self.desk.sent() {
            match message {
                PeerMessage::Block(BlockMessage::Put {
                    ticket,
                    manifest: Manifest::Document(document),
                    ..
                }) => {
                    tickets.push((to, ticket));
                    documents.push(document);
                }
                other => panic!("{other:?}"),
            }
        }
        (tickets, documents[0])
    }
}

#[test]
fn a_committed_upload_is_closed() {
    let mut story = Story::new();
    let upload = story.upload;
    let document = story.store(upload);
    story.ask(3, UploadRequest::Finish { upload, origin: None });
    let [submission] = std::mem::take(&mut story.desk.env.submissions).try_into().unwrap();
    story.desk.apply(submission.command);
    story.uploads.document_added(&mut story.desk.context(), document);
    assert_eq!(story.replies(), [], "the log answers");
    story.ask(4, UploadRequest::Finish { upload, origin: None });
    assert!(matches!(&story.replies()[..], [(_, Ok(Reply::Document(found)))] if found.id == document));
}

#[test]
fn chunks_may_overtake_a_slow_one_but_not_leave_the_window() {
    let mut story = Story::new();
    let (upload, window) = (story.upload, 2 * limits::UPLOAD_WINDOW_CHUNKS as u32);
    story.store(upload);
    let mut send = |position: u32, bytes: Bytes| {
        story.ask(3, UploadRequest::Chunk { upload, position, hash: Hash::of(&bytes), bytes });
        story.replies().pop().map(|(_, reply)| reply.map_err(|error| error.code))
    };
    assert_eq!(send(1, Bytes::from_static(b"its holders are slow")), None);
    for position in 2..3 * window {
        assert_eq!(send(position, CHUNK), Some(Ok(Reply::Done)), "{position}");
    }
    // With the slow one, these fill the window.
    for position in 3 * window..4 * window - 1 {
        assert_eq!(send(position, position.to_string().into()), None, "{position}");
    }
    assert_eq!(send(4 * window - 1, CHUNK), Some(Err(ErrorCode::Conflict)));
}

#[test]
fn another_members_document_does_not_finish_an_upload() {
    let mut story = Story::new();
    let (puts, document) = story.puts();
    assert!(!puts.is_empty() && story.uploads.waiting_bytes == CHUNK.len());
    story.uploads.document_added(&mut story.desk.context(), document);
    let replies = story.replies();
    assert!(
        matches!(&replies[..], [(RequestId(2), Err(error))] if error.code == ErrorCode::Conflict),
        "its client waits no longer: {replies:?}"
    );
    assert_eq!((story.uploads.waiting_bytes, story.uploads.asked.len()), (0, 0));
    let upload = story.upload;
    story.ask(3, UploadRequest::Finish { upload, origin: None });
    assert!(matches!(&story.replies()[..], [(_, Err(error))] if error.code == ErrorCode::NotFound));
}

#[test]
fn a_concurrent_retry_of_an_upload_gives_the_same_document() {
    let document = DocumentId::from_bytes([9; 10]);
    let mut story = Story::of(Some(document));
    let first = story.upload;
    assert_eq!(story.store(first), document);
    let again = story.open(Some(document));
    story.ask(3, UploadRequest::Finish { upload: first, origin: None });
    let [submission] = std::mem::take(&mut story.desk.env.submissions).try_into().unwrap();
    let command = submission.command.clone();
    story.desk.apply(submission.command);
    story.uploads.document_added(&mut story.desk.context(), document);
    assert_eq!(story.replies(), [], "the second goes on");
    assert_eq!(story.store(again), document);
    story.ask(4, UploadRequest::Finish { upload: again, origin: None });
    assert_eq!(story.replies(), [], "the log answers");
    let [submission] = std::mem::take(&mut story.desk.env.submissions).try_into().unwrap();
    assert_eq!((submission.command, submission.request), (command, Some(RequestId(4))));
    assert!(story.uploads.uploads.is_empty());
}

#[test]
fn all_uploads_that_became_one_document_are_over() {
    let document = DocumentId::from_bytes([9; 10]);
    let mut story = Story::of(Some(document));
    let uploads = [story.upload, {
        story.store(story.upload);
        story.open(Some(document))
    }];
    story.store(uploads[1]);
    for upload in uploads {
        story.ask(3, UploadRequest::Finish { upload, origin: None });
    }
    story.uploads.document_added(&mut story.desk.context(), document);
    assert!(story.uploads.uploads.is_empty() && story.uploads.finished.len() == 2);
}
