//! Code that was written against a release still compiles, and means the same.

#![expect(unused_imports, reason = "the test is that these paths exist")]

use wordraft_shared::in_place::deserialize;
use wordraft_shared::limits::{DAMAGED_BLOCKS_KNOWN_MAX, FAREWELL_TIME_MAX, MUTE_AFTER};
use wordraft_shared::node::Standing;
use wordraft_shared::node::api::node_name::friendly_name;
use wordraft_shared::node::founding::Knowledge;
use wordraft_shared::recording::{Teller, Told};
use wordraft_shared::storage::{BlockStore, CopiedFile, CopyOnWrite, IndexFile, MemoryDisk};
use wordraft_shared::time::Time;
use wordraft_shared::wire::identity::RoomToken;
use wordraft_shared::wire::invitation::{Credential, Invitation, Right};
use wordraft_shared::wire::{DecodeError, decode, decode_in_place, encode, encoded_bytes};
use wordraft_shared::words::{Ability, Found, Lane, Seam, SequenceLength, Sequences};

#[test]
fn a_block_store_opens_with_the_arguments_of_every_release() {
    fn with_file(index: impl IndexFile + 'static) -> bool {
        BlockStore::open(index, MemoryDisk::new().backend()).is_ok()
    }
    let backend = || MemoryDisk::new().backend();
    assert!(BlockStore::open(backend(), backend()).is_ok());
    assert!(BlockStore::open(CopyOnWrite::default(), backend()).is_ok());
    assert!(with_file(CopiedFile::new(backend(), backend())) && with_file(CopyOnWrite::default()));
}

#[test]
fn invitations_keep_their_rights() {
    let (token, room) = (RoomToken::member("correct-horse"), "lobby".parse().unwrap());
    for (right, prefix) in [(Right::Watch, "watch."), (Right::TakePart, "join.")] {
        let invitation = Invitation::new(&token, &room, right, None);
        assert!(invitation.to_string().starts_with(prefix));
        assert_eq!(invitation.right(), right);
        assert_eq!(token.right_of(&Credential::Invitation(invitation), &room, Time::ZERO), Ok(right));
    }
    assert_eq!(MemoryDisk::new().syncs(), 0);
}
