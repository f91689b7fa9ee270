//! The count of one piece of a document, which need not begin or end between words.

use super::codec::{self, DecodeError};
use super::edges::{CountError, Edges};
use super::engine::{InstructionSet, Tally, count_closed, count_lines};
use super::hyphens::settle;
use super::mode::Mode;
use super::table::Table;

/// The count of a contiguous piece of a document: a table of its closed text, and its open edges.
///
/// Joining is associative, down to the encoding: `of(a).join(of(b))` is `of(ab)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partial {
    edges: Edges,
    table: Table,
}

impl Partial {
    /// Counts a piece.
    pub fn of(mode: Mode, piece: &[u8]) -> Result<Partial, CountError> {
        Partial::by(InstructionSet::best(), mode, piece)
    }

    /// Like [`Self::of`], with a specific instruction set. The result is the same for all of them.
    pub fn by(instructions: InstructionSet, mode: Mode, piece: &[u8]) -> Result<Partial, CountError> {
        let (edges, closed) = Edges::of(mode, piece)?;
        Ok(Partial { edges, table: count_closed(instructions, mode, closed) })
    }

    /// Returns the partial of an empty piece, which is the identity for joins.
    pub fn empty(mode: Mode) -> Partial {
        Partial { edges: Edges::Open(Vec::new()), table: Table::empty(mode) }
    }

    pub(super) fn from_parts(edges: Edges, table: Table) -> Partial {
        Partial { edges, table }
    }

    /// Returns the mode in which the piece was counted.
    pub fn mode(&self) -> Mode {
        self.table.mode()
    }

    /// Bytes of the piece.
    pub fn bytes(&self) -> u64 {
        self.table.totals().bytes.saturating_add(self.edges.bytes() as u64)
    }

    /// Line feeds in the piece.
    pub fn lines(&self) -> u64 {
        let mut lines = self.table.totals().lines;
        self.edges.close(|edge| lines = lines.saturating_add(count_lines(edge)));
        lines
    }

    /// Appends the piece that follows this one in the document.
    pub fn join(self, next: Partial) -> Result<Partial, CountError> {
        let mode = self.mode();
        Partial::join_all(mode, [self, next])
    }

    /// Joins consecutive pieces in one merge, so each word is written once rather than once per join.
    pub fn join_all(mode: Mode, pieces: impl IntoIterator<Item = Partial>) -> Result<Partial, CountError> {
        let mut joints = Tally::new(mode);
        let mut edges = Edges::Open(Vec::new());
        let mut tables = Vec::new();
        for piece in pieces {
            if piece.mode().former() != mode.former() {
                return Err(CountError::Modes(mode, piece.mode()));
            }
            edges = edges.join(mode, piece.edges, |closed| joints.count(closed))?;
            tables.push(piece.table);
        }
        tables.push(joints.into_table());
        Ok(Partial { edges, table: Table::merge(mode, &tables) })
    }

    /// Treats the piece as a complete document, and returns its table.
    pub fn close(self) -> Table {
        let mode = self.mode();
        let mut ends = Tally::new(mode);
        self.edges.close(|edge| ends.count(edge));
        settle(Table::merge(mode, &[self.table, ends.into_table()]))
    }

    /// Returns the table of the closed text, without the edges.
    pub fn table(&self) -> &Table {
        &self.table
    }

    /// Discards the edges, and returns the table of the closed text.
    pub fn into_table(self) -> Table {
        self.table
    }

    /// Encodes the edges, followed by the table.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = self.encode_edges();
        out.extend_from_slice(self.table.as_bytes());
        out
    }

    /// Encodes only the header and edges, which precede the table.
    pub fn encode_edges(&self) -> Vec<u8> {
        self.edges.encode(self.mode())
    }

    /// Decodes and validates a partial. It must have this build's [Unicode version](super::UNICODE_VERSION), because
    /// its edges are still to be counted.
    pub fn decode(bytes: &[u8]) -> Result<Partial, DecodeError> {
        let (mode, edges, rest) = Partial::decode_edges(bytes)?;
        let table = Table::decode(rest)?;
        codec::check_unicode(table.unicode())?;
        if table.mode() != mode {
            return Err(DecodeError::Mode { theirs: table.mode(), ours: mode });
        }
        if matches!(edges, Edges::Open(_)) && table != Table::empty(mode) {
            return Err(DecodeError::NotCanonical);
        }
        Ok(Partial { edges, table })
    }

    /// Decodes and validates the header and edges. Also returns the remaining bytes.
    pub fn decode_edges(bytes: &[u8]) -> Result<(Mode, Edges, &[u8]), DecodeError> {
        Edges::decode(bytes)
    }
}
