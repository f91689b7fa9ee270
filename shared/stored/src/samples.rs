//! Texts for the tests of this crate and of the server.

use crate::Catalogue;
use crate::chosen::AllFields;
use base::ids::{DocumentId, Hash};
use base::time::Time;
use catalogue::{CopySet, Identity};
use node::identities::Identities;
use node::state_machine::{BlockRef, Body, Document};
use std::sync::Arc;

pub fn document(id: u8, name: &str, text: &str) -> Document {
    let block = BlockRef { hash: Hash::of(text.as_bytes()), bytes: text.len() as u32 };
    Document {
        id: DocumentId::from_bytes([id; 10]),
        name: name.to_owned(),
        bytes: text.len() as u64,
        blocks: vec![block],
        added_at: Time::from_millis(u64::from(id)),
        // Those with even numbers were only counted.
        expires_at: id.is_multiple_of(2).then_some(Time::from_millis(1000)),
        origin: None,
        by: None,
        body: Body::Text,
    }
}

/// A room without tables, in which all equal texts are copies.
pub fn room_of(texts: &[Document], fields: &AllFields) -> Catalogue {
    let identity = |text: &Document| {
        let first = texts.iter().position(|other| other.blocks == text.blocks);
        (text.id, Identity { copies: first.map(|first| CopySet(first as u64)), ..Identity::default() })
    };
    let identities = Arc::new(Identities(texts.iter().map(identity).collect()));
    Catalogue { texts: texts.to_vec(), fields: Arc::new(fields.clone()), identities, ..Catalogue::default() }
}

/// Texts whose names are paths.
pub fn files() -> [Document; 5] {
    [
        document(1, "novels/emma.txt", "a"),
        document(3, "licences/GPL-2.txt", "b"),
        document(5, "GPL-2.txt", "b"),
        document(7, "a/notes.txt", "c"),
        document(9, "b/notes.txt", "d"),
    ]
}
