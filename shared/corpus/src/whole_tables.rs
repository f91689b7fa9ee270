//! Shows the selected rows of each table as one long text.
//!
//! A view-only link must not learn where a row ends, which even the dispersion of a rare word would give away. Vocabulary richness needs
//! this too, since it has one figure for a table.

use crate::corpus::Origin;
use crate::executor::decode_group;
use crate::storage::{Chunk, Item, Machine, Reads, RecentLists, Source, Store};
use crate::tasks::Pick;
use crate::{Corpus, Count, Error, Text, Texts};
use base::ids::JobId;
use bytes::Bytes;
use std::sync::Arc;

struct WholeTables<'a> {
    store: &'a dyn Store,
    texts: &'a Texts,
    wholes: Vec<Whole>,
}

#[derive(Clone, Copy)]
enum Whole {
    /// The position of a single text in the store.
    Single(usize),
    /// The number of a table.
    Table(usize),
}

impl Corpus<'_> {
    /// Lends `ask` the same texts, with each table as one.
    pub fn with_whole_tables<T>(&self, ask: impl FnOnce(&Corpus<'_>) -> T) -> T {
        let Some((store, texts)) = self.store().zip(self.known_texts().filter(|texts| texts.has_rows()))
        else {
            return ask(self);
        };

        let (wholes, shown) = wholes_of(texts);
        let store = WholeTables { store, texts, wholes };
        ask(&self.derived(Origin::Store(&store), Texts::of_singles(shown).into()))
    }
}

fn wholes_of(texts: &Texts) -> (Vec<Whole>, Vec<Text>) {
    let whole = |(_, indexes): crate::Group| match texts.numbering.item(indexes[0]) {
        Item::Text(text) => (Whole::Single(text), texts.singles[text].clone()),
        Item::Row(slot) => {
            let table = texts.list().table_of(slot);
            let bytes = indexes.iter().map(|index| texts.bytes_of(*index) + rows::ROW_END.len() as u64).sum();
            (Whole::Table(table), Text { bytes, ..texts.list().table_text(table) })
        }
    };
    texts.wholes().into_iter().map(whole).unzip()
}

impl WholeTables<'_> {
    /// A chunk for each group of a table.
    fn chunks_of_table(&self, text: usize, table: usize) -> Reads<'_, Chunk> {
        let mut groups = self.texts.groups_with(None);
        groups.retain(|group| self.texts.list().place_of(*group).0 == table);
        let last = groups.last().copied();

        let mut end = 0;
        Box::new(self.store.groups(&groups).zip(groups).map(move |(encoded, group)| {
            let encoded = encoded?;
            let picks: Vec<Pick> = self.texts.picks_of_group(group, None).collect();
            let rows = decode_group(&encoded, &picks)?;

            let mut bytes = Vec::new();
            for position in picks.iter().map(|pick| pick.position as usize) {
                bytes.extend_from_slice(rows.rows(position..position + 1));
            }
            let offset = end;
            end += bytes.len() as u64;
            Ok(Chunk { text, offset, bytes: bytes.into(), is_last: Some(group) == last })
        }))
    }

    /// The chunks of texts that are all single.
    fn chunks_of_singles(&self, texts: Vec<usize>, start: u64) -> Reads<'_, Chunk> {
        let own: Vec<usize> = texts.iter().filter_map(|text| self.single(*text)).collect();
        Box::new(self.store.chunks(&own, start).map(move |chunk| {
            let chunk = chunk?;
            Ok(Chunk { text: texts[own.partition_point(|text| *text < chunk.text)], ..chunk })
        }))
    }

    fn single(&self, text: usize) -> Option<usize> {
        match self.wholes[text] {
            Whole::Single(own) => Some(own),
            Whole::Table(_) => None,
        }
    }
}

impl Source for WholeTables<'_> {
    fn machine(&self) -> &dyn Machine {
        self.store.machine()
    }

    fn values_everywhere(&self, field: &str) -> Vec<String> {
        self.store.values_everywhere(field)
    }

    fn no_field(&self, message: String) -> Error {
        self.store.no_field(message)
    }
}

impl Store for WholeTables<'_> {
    fn chunks(&self, texts: &[usize], mut start: u64) -> Reads<'_, Chunk> {
        // Neighbouring single texts are read together, so that the store can read ahead.
        let are_single = |one: &usize, next: &usize| self.single(*one).and(self.single(*next)).is_some();
        let runs: Vec<Vec<usize>> = texts.chunk_by(are_single).map(<[_]>::to_vec).collect();
        Box::new(runs.into_iter().flat_map(move |run| {
            let start = std::mem::take(&mut start);
            match self.wholes[run[0]] {
                Whole::Table(table) => self.chunks_of_table(run[0], table),
                Whole::Single(_) => self.chunks_of_singles(run, start),
            }
        }))
    }

    fn groups(&self, groups: &[usize]) -> Reads<'_, Bytes> {
        self.store.groups(groups)
    }

    fn finished_count(&self, length: u8) -> Result<Option<Arc<dyn Count + Send>>, Error> {
        self.store.finished_count(length)
    }

    fn key(&self) -> Option<JobId> {
        self.store.key()
    }

    fn recent_lists(&self) -> Option<&RecentLists> {
        self.store.recent_lists()
    }
}
