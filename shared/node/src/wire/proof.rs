//! Proofs that a member has the bytes of a block.
//!
//! Every member finds the hashes of private blocks in its log. A contributor that could name one in its own text or result would
//! be allowed to read it. So it has to show a preimage of each hash that it names. A BLAKE3 hash is the root of a tree, and the two
//! children of the root are such a preimage. Anyone can check them without having the block, so a new leader needs no state for it.
//!
//! Proofs never enter the log, where other contributors could copy them.

use base::collections::map_of;
use base::ids::Hash;
use blake3::hazmat::{self, ChainingValue, HasherExt as _, Mode};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// A block that is too short to have a tree.
    Leaf(Bytes),
    Children(ChainingValue, ChainingValue),
}

impl Proof {
    pub fn of(block: &[u8]) -> Proof {
        if block.len() <= blake3::CHUNK_LEN {
            return Proof::Leaf(Bytes::copy_from_slice(block));
        }

        let middle = hazmat::left_subtree_len(block.len() as u64);
        let (left, right) = block.split_at(middle as usize);
        Proof::Children(
            blake3::Hasher::new().update(left).finalize_non_root(),
            blake3::Hasher::new().set_input_offset(middle).update(right).finalize_non_root(),
        )
    }

    /// The hash of the block whose possession it proves.
    pub fn hash(&self) -> Hash {
        match self {
            Proof::Leaf(block) => Hash::of(block),
            Proof::Children(left, right) => {
                Hash::from_bytes(*hazmat::merge_subtrees_root(left, right, Mode::Hash).as_bytes())
            }
        }
    }
}

/// Proofs by the hashes of their blocks. The hashes are not sent: the receiver computes them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<Proof>", into = "Vec<Proof>")]
pub struct Proofs(BTreeMap<Hash, Proof>);

impl Proofs {
    pub fn add(&mut self, proof: Proof) {
        self.0.insert(proof.hash(), proof);
    }

    pub fn get(&self, block: Hash) -> Option<&Proof> {
        self.0.get(&block)
    }

    pub fn has(&self, block: Hash) -> bool {
        self.0.contains_key(&block)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl From<Vec<Proof>> for Proofs {
    fn from(proofs: Vec<Proof>) -> Proofs {
        Proofs(map_of(proofs.into_iter().map(|proof| (proof.hash(), proof))))
    }
}

impl From<Proofs> for Vec<Proof> {
    fn from(proofs: Proofs) -> Vec<Proof> {
        proofs.0.into_values().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proof_gives_the_hash_of_its_block() {
        let bytes: Vec<u8> = (0..=250).cycle().take(1 << 20).collect();
        for length in [1, 64, 1023, 1024, 1025, 2048, 2049, 3072, 4097, 300_000, 1 << 20] {
            let block = &bytes[..length];
            assert_eq!(Proof::of(block).hash(), Hash::of(block), "{length} bytes");
        }
    }

    #[test]
    fn a_hash_does_not_prove_itself() {
        let hash = Hash::of(&[7; 5000]);
        let forged = vec![Proof::of(hash.as_bytes()), Proof::Children(*hash.as_bytes(), *hash.as_bytes())];
        assert!(!Proofs::from(forged).has(hash));
    }
}
