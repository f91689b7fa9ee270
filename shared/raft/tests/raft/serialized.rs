//! Users keep journals of `StorageOp`, so its serialized form must stay readable.

use raft::{Bytes, Entry, HardState, Index, NodeId, Payload, Snapshot, StorageOp, Term};

#[test]
fn storage_ops_keep_their_serialized_form() {
    let term = Term::new(2);
    let entry = Entry { term, index: Index::new(3), payload: Payload::Command(Bytes::from("a")) };
    let snapshot = Snapshot { data: Bytes::from("b"), ..Snapshot::default() };
    let vote = Some(NodeId::from_bytes([7; 10]));
    let cases: [(StorageOp, &[u8]); 4] = [
        (StorageOp::HardState(HardState { term, vote }), &[0, 2, 1, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7]),
        (StorageOp::Append(vec![entry].into()), &[1, 1, 2, 3, 1, 1, b'a']),
        (StorageOp::Snapshot(snapshot.clone()), &[2, 0, 0, 0, 0, 0, 0, 1, b'b']),
        (StorageOp::CompactTo { snapshot, first_kept: Index::new(4) }, &[3, 0, 0, 0, 0, 0, 0, 1, b'b', 4]),
    ];
    for (op, bytes) in cases {
        assert_eq!(postcard::to_vec(&op).unwrap(), bytes);
        assert_eq!(postcard::from_bytes::<StorageOp>(bytes).unwrap(), op);
    }
}
