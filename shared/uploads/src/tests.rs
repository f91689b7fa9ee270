use super::*;
use base::ids::{DocumentId, UploadId};
use base::limits;
use bytes::Bytes;
use catalogue::identity::{InDoubt, Intent};
use catalogue::{Container, Origin, Placement, Rights, Upload};
use node::api::{Reply, Request, RequestError};
use node::state_machine::{Retention, TextFields};
use std::cell::RefCell;
use std::future::{pending, ready};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use texts::{DownloadedText, Extraction, Kind, Metadata, ReadEvent};

const MAIL: &str = "From: ann@example.org\nTo: bob@example.org\nSubject: Ferry\nDate: Mon, 3 May 2021 10:00:00 +0000\n\nIt was late.\n";

/// The descriptions of a file's texts.
fn uploads_of(name: &str, file: &str, placing: &Placing) -> Vec<Upload> {
    let extraction = Extraction::default();
    let mut parts = Parts::of(name, &extraction);
    let mut begun = None;
    let mut uploads = Vec::new();
    extraction.read_events(name, file.as_bytes(), &mut |event| {
        match event {
            ReadEvent::Begin { name, kind, container } => begun = Some((parts.begin(name, container), kind)),
            ReadEvent::End(about) => {
                let (part, kind) = begun.take().unwrap();
                uploads.push(placing.upload(&part, Some(&Extracted::new(kind, about, &[]))));
            }
            _ => {}
        }
        true
    });
    uploads
}

fn with_intent(intent: Intent) -> Placing {
    Placing { target: Target::File { file: None, intent }, ..Placing::new(Rights::All) }
}

#[test]
fn the_fields_of_an_e_mail_are_read_and_given_ones_are_typed() {
    let fields = TextFields::from([("Subject".to_owned(), "Boats".to_owned())]);
    let uploads = uploads_of("ferry.eml", MAIL, &Placing { fields, ..Placing::new(Rights::All) });

    let origins: Vec<_> =
        uploads[0].fields.iter().map(|(name, field)| (name.as_str(), field.origin)).collect();
    assert_eq!(origins, [("Subject", Origin::Typed), ("date", Origin::Read), ("sender", Origin::Read)]);
    assert_eq!(uploads[0].container, Container::None);
}

#[test]
fn the_messages_of_a_mailbox_are_inside_it() {
    let mailbox = format!("From ann Mon May  3 10:00:00 2021\n{MAIL}\n").repeat(2);
    let uploads = uploads_of("inbox.mbox", &mailbox, &Placing::new(Rights::All));
    assert_eq!(Vec::from_iter(uploads.iter().map(|upload| upload.container)), [Container::Archive; 2]);
}

#[test]
fn the_fields_of_a_download_are_of_unknown_origin_whatever_the_names() {
    let part = Parts::of("essay.zip", &Extraction::default())
        .begin("essay.zip".to_owned(), texts::Container::Download);
    let about = Metadata {
        fields: vec![("grade".to_owned(), "B".to_owned())],
        downloaded: Some(Box::new(DownloadedText::default())),
        ..Metadata::default()
    };

    let upload = Placing::new(Rights::All).upload(&part, Some(&Extracted::new(Kind::Plain, about, &[])));
    assert_eq!((upload.container, upload.fields["grade"].origin), (Container::Download, Origin::Unknown));
}

#[test]
fn a_second_text_of_one_name_replaces_only_a_text_that_the_client_names() {
    let mut parts = Parts::of("a.tar", &Extraction::default());
    let [_, second] = [(); 2].map(|()| parts.begin("a.tar/notes.txt".to_owned(), texts::Container::Archive));
    let named = Intent::ReplaceThis(DocumentId::from_bytes([1; _]));

    for (given, expected) in [
        (Intent::Add(InDoubt::Ask), Intent::Add(InDoubt::KeepBoth)),
        (Intent::Replace, Intent::Follow(InDoubt::KeepBoth)),
        (named, named),
    ] {
        let placement = with_intent(given).placement(&second);
        assert!(matches!(placement, Placement::File { intent, .. } if intent == expected), "{placement:?}");
    }
}

/// A node that never confirms the chunks before a position.
#[derive(Clone, Default)]
struct SlowNode {
    confirms_from: u32,
    heard: Rc<RefCell<Vec<Request>>>,
}

impl Cluster for SlowNode {
    type Sent = Pin<Box<dyn Future<Output = Result<Reply, RequestError>>>>;

    fn send(&self, request: Request) -> Self::Sent {
        self.heard.borrow_mut().push(request.clone());
        match request {
            Request::OpenUpload { .. } => {
                Box::pin(ready(Ok(Reply::UploadOpened { upload: UploadId::from_bytes([1; _]) })))
            }
            Request::UploadChunk { position, .. } if position < self.confirms_from => Box::pin(pending()),
            _ => Box::pin(ready(Ok(Reply::Done))),
        }
    }

    fn new_id(&self) -> DocumentId {
        unreachable!("the node chooses the id of a text")
    }

    fn abandon(&self, _: UploadId) {
        unreachable!("no test discards an upload")
    }
}

/// Uploads 20 chunks as far as the node lets it, and drops the upload. Returns whether it has finished, and the node's requests.
fn upload_to(node: &SlowNode) -> (bool, Vec<Request>) {
    let upload = async {
        let mut session = Session::open(node.clone(), "text".to_owned(), Retention::Keep, None).await?;
        for _ in 0..20 {
            session.put(Bytes::from_static(b"word ")).await?;
        }
        session.finish(None).await
    };
    let outcome = { pin!(upload).poll(&mut Context::from_waker(Waker::noop())) };
    (matches!(outcome, Poll::Ready(Ok(_))), node.heard.take())
}

fn chunks_in(requests: &[Request]) -> usize {
    requests.iter().filter(|request| matches!(request, Request::UploadChunk { .. })).count()
}

#[test]
fn a_full_window_stops_an_upload_and_dropping_that_aborts_it() {
    let (has_finished, heard) = upload_to(&SlowNode { confirms_from: u32::MAX, ..SlowNode::default() });
    assert_eq!((has_finished, chunks_in(&heard)), (false, limits::UPLOAD_WINDOW_CHUNKS));
    assert!(matches!(heard.last(), Some(Request::AbortUpload { .. })));
}

#[test]
fn one_slow_chunk_holds_up_only_the_commit() {
    let (has_finished, heard) = upload_to(&SlowNode { confirms_from: 1, ..SlowNode::default() });
    assert_eq!((has_finished, chunks_in(&heard)), (false, 20));
}

#[test]
fn a_finished_upload_is_not_aborted() {
    let (has_finished, heard) = upload_to(&SlowNode::default());
    assert!(has_finished && matches!(heard.last(), Some(Request::FinishUpload { .. })));
}
