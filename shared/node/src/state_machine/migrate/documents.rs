//! Encodes a [`Document`] so that a text or a table has the bytes that level 7 gave it, although that level had no [`Body`].
//!
//! The last field of level 7 is an `Option<Author>`. Postcard writes an option like an enum of two variants, so a third can add the body.

use crate::block::BlockRef;
use crate::state_machine::{Author, Body, Document, Origin};
use base::ids::DocumentId;
use base::time::Time;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

type Stored = (DocumentId, String, u64, Vec<BlockRef>, Time, Option<Time>, Option<Origin>, End<Author, Body>);

/// The author and the body of a document. The parameters let the encoder borrow them.
#[derive(Serialize, Deserialize)]
enum End<A, B> {
    NoAuthor,
    Author(A),
    WithBody(Option<A>, B),
}

/// The body of a document whose encoding states none. Level 7 gave a table the size of its blocks, but only the catalogue has those.
fn implied_body(bytes: u64, blocks: &[BlockRef]) -> Body {
    if blocks.is_empty() && bytes > 0 { Body::Table } else { Body::Text }
}

impl Document {
    /// Whether its encoding is one that level 7 lacks.
    pub(super) fn states_body(&self) -> bool {
        self.body != implied_body(self.bytes, &self.blocks)
    }
}

impl Serialize for Document {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Document { id, name, bytes, blocks, added_at, expires_at, origin, by, body } = self;
        let end = match by.as_ref() {
            by if self.states_body() => End::WithBody(by, body),
            Some(by) => End::Author(by),
            None => End::NoAuthor,
        };
        (id, name, bytes, blocks, added_at, expires_at, origin, end).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Document {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Document, D::Error> {
        let (id, name, bytes, blocks, added_at, expires_at, origin, end) = Stored::deserialize(deserializer)?;
        let (by, body) = match end {
            End::NoAuthor => (None, implied_body(bytes, &blocks)),
            End::Author(by) => (Some(by), implied_body(bytes, &blocks)),
            End::WithBody(by, body) => (by, body),
        };
        Ok(Document { id, name, bytes, blocks, added_at, expires_at, origin, by, body })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state_machine::Retention;
    use base::codec;
    use base::ids::{Hash, NodeId};

    #[test]
    fn texts_and_tables_have_the_bytes_of_level_7_and_every_body_is_read_back() {
        let id = DocumentId::from_bytes([1; 10]);
        let blocks = vec![BlockRef { hash: Hash::of(b"words"), bytes: 5 }];
        for by in [None, Some(Author { id: NodeId::from_bytes([2; 10]), name: "Ana".to_owned() })] {
            let text =
                Document::new(Time::ZERO, id, "a".to_owned(), blocks.clone(), Retention::Keep, None, by);
            let table = Document { blocks: Vec::new(), body: Body::Table, ..text.clone() };
            let list = text.clone().into_word_list("verbs".to_owned());

            for document in [&text, &table] {
                let Document { id, name, bytes, blocks, added_at, expires_at, origin, by, .. } = document;
                let level_7 = (id, name, bytes, blocks, added_at, expires_at, origin, by);
                assert_eq!(codec::encode(0, document), codec::encode(0, &level_7));
            }
            for document in [text, table, list] {
                let bytes = codec::encode(0, &document);
                assert_eq!(codec::decode(0, &bytes, bytes.len()), Ok(document));
            }
        }
    }
}
