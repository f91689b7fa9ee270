//! Fuzzes the decoders of frames and recordings.

use bytes::Bytes;
use node::recording::Reader;
use node::wire::peer::PeerMessage;
use node::wire::pieces::{Arrived, Joiner};
use node::wire::session::{ClientFrame, Frame, RelayFrame};

pub fn run(bytes: &[u8]) {
    if let Ok(frame) = ClientFrame::decode(bytes) {
        assert_eq!(ClientFrame::decode(&frame.encode()), Ok(frame));
    }
    if let Ok(frame) = RelayFrame::decode(bytes) {
        assert_eq!(RelayFrame::decode(&frame.encode()), Ok(frame));
    }
    let mut joiner = Joiner::default();
    let (first, second) = bytes.split_at(bytes.len() / 2);
    for piece in [first, second] {
        if let Ok(Arrived::Joined(joined)) = joiner.take(Bytes::copy_from_slice(piece)) {
            let _refused = (ClientFrame::join(joined.clone()), RelayFrame::join(joined));
        }
    }
    let frame = Frame { head: Bytes::copy_from_slice(bytes), bulk: Bytes::new() };
    if let Ok(message) = PeerMessage::from_frame(&frame) {
        assert_eq!(PeerMessage::from_frame(&message.to_frame(Bytes::new())), Ok(message));
    }
    let mut reader = Reader::default();
    reader.push(bytes);
    if let Ok(Some(start)) = reader.start() {
        let _refused = start.node();
        while let Ok(Some(_)) = reader.record() {}
    }
}

pub fn seeds() -> Vec<Vec<u8>> {
    crate::seeds::frames()
}
