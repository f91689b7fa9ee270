//! The word list of a short text gives much of it away, so a view-only link sees such texts only together, in pools.

use base::ids::{DocumentId, Hash};
use catalogue::Identity;
use node::identities::Identities;
use node::sight::stands_alone;
use node::state_machine::{BlockRef, Body, Document};
use rows::ROW_END;
use std::collections::BTreeMap;

/// What the texts of a pool have in common.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Bond {
    Round(u32),
    /// They were read from the table with this label, as whole columns or by a release that stored each row on its own.
    Table(String),
    Short,
}

impl Bond {
    fn of(identity: Option<&Identity>) -> Bond {
        let round = identity.and_then(|identity| identity.hand_in).map(|hand_in| Bond::Round(hand_in.round));
        let table = || Some(Bond::Table(identity?.table.as_ref()?.label.to_string()));
        round.or_else(table).unwrap_or(Bond::Short)
    }

    /// A pool keeps its id when its texts change, so that links to it last.
    fn id(&self) -> DocumentId {
        let key = match self {
            Bond::Round(number) => format!("pool of round {number}"),
            Bond::Table(label) => format!("pool of table {label}"),
            Bond::Short => "pool of short texts".to_owned(),
        };
        let hash = Hash::of(key.as_bytes());
        DocumentId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    fn name(&self) -> String {
        match self {
            Bond::Round(number) => format!("Round {number}"),
            Bond::Table(label) => label.clone(),
            Bond::Short => "Short texts".to_owned(),
        }
    }
}

#[derive(Debug)]
struct Pool {
    /// It has the blocks of all members, each followed by the [`separator`].
    text: Document,
    members: Vec<DocumentId>,
}

/// The pools of a room, by their ids.
#[derive(Debug, Default)]
pub(super) struct Pools {
    pools: BTreeMap<DocumentId, Pool>,
    pool_of_text: BTreeMap<DocumentId, DocumentId>,
}

impl Pools {
    /// Returns the texts that stand alone, and the pools of the others.
    pub fn of(mut texts: Vec<Document>, identities: &Identities) -> (Vec<Document>, Pools) {
        // Ids are random, so the order within a pool says nothing about the names.
        texts.sort_unstable_by_key(|text| text.id);

        let mut alone = Vec::new();
        let mut pools = Pools::default();
        for text in texts {
            let identity = identities.0.get(&text.id);
            if stands_alone(&text, identity) {
                alone.push(text);
            } else {
                pools.add(&Bond::of(identity), text);
            }
        }
        (alone, pools)
    }

    fn add(&mut self, bond: &Bond, member: Document) {
        let id = bond.id();
        let pool = self.pools.entry(id).or_insert_with(|| Pool {
            text: Document {
                id,
                name: bond.name(),
                bytes: 0,
                blocks: Vec::new(),
                added_at: member.added_at,
                expires_at: None,
                origin: None,
                by: None,
                body: Body::Text,
            },
            members: Vec::new(),
        });

        pool.text.bytes += member.bytes;
        pool.text.added_at = pool.text.added_at.max(member.added_at);
        pool.text.blocks.extend(member.blocks);
        pool.text.blocks.push(separator());
        pool.members.push(member.id);
        self.pool_of_text.insert(member.id, id);
    }

    pub fn texts(&self) -> impl Iterator<Item = &Document> {
        self.pools.values().map(|pool| &pool.text)
    }

    pub fn members(&self, pool: DocumentId) -> Option<&[DocumentId]> {
        Some(&self.pools.get(&pool)?.members)
    }

    pub fn pool_of(&self, text: DocumentId) -> Option<DocumentId> {
        self.pool_of_text.get(&text).copied()
    }
}

/// Stands for [`ROW_END`], which keeps the last word of a text from joining the first of the next. No member stores it.
pub(crate) fn separator() -> BlockRef {
    BlockRef { hash: Hash::from_bytes([0; 32]), bytes: ROW_END.len() as u32 }
}

/// Whether only this reader knows the text, so that no holder can be asked about it.
pub(crate) fn is_pool(text: &Document) -> bool {
    text.blocks.last() == Some(&separator())
}
