//! A room's texts and tables as a [zip archive](texts::room_archive), which restores the same room.

use crate::cluster::{joined, unexpected_reply};
use crate::tables::Tables;
use crate::{Catalogue, Cluster, ServiceResult, request_error};
use base::ids::DocumentId;
use base::limits;
use bytes::Bytes;
use catalogue::{Answer, Query};
use corpus::storage::{Slot, Standing};
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::{BlockRef, Document};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::sync::Arc;
use tables::{Cell, Sheet};
use texts::room_archive::{self, Contents, Entry, TableEntry, TableWriter};
use texts::{HandIn, Labels};
use words::Mode;

/// The index, the fields and the list of missing texts are files, too.
const FILES_MAX: usize = limits::ARCHIVE_ENTRIES_MAX - 3;

/// What a row takes in its table's file at most, besides its text: its number, its name, and each field with its name.
const ROW_BYTES_MAX: u64 = 32 << 10;

pub struct Archive {
    index: Vec<Entry>,
    /// In the order of the index.
    items: Vec<Item>,
    tables: Arc<Tables>,
    /// See [`counted_rows`].
    counted: Vec<bool>,
}

enum Item {
    Text(Vec<BlockRef>),
    /// The position of a table in [`Tables::stored`].
    Table(usize),
    /// A table whose columns cannot be read.
    Unreadable(DocumentId),
}

async fn ask<C: Cluster>(cluster: &C, query: Query) -> ServiceResult<Answer> {
    let Reply::Catalogue(answer) = cluster.send(Request::ReadCatalogue { query }).await? else {
        return Err(unexpected_reply());
    };
    Ok(answer)
}

/// The round and the pupil of each current hand-in.
async fn hand_ins<C: Cluster>(cluster: &C) -> ServiceResult<BTreeMap<DocumentId, HandIn>> {
    let Answer::Rounds(rounds) = ask(cluster, Query::Rounds).await? else { return Err(unexpected_reply()) };
    let mut all = BTreeMap::new();
    for round in rounds {
        let Answer::HandIns(texts) = ask(cluster, Query::HandIns { round: round.number }).await? else {
            return Err(unexpected_reply());
        };
        for text in texts {
            let hand_in = HandIn {
                round: round.name.clone(),
                round_key: round.key.map(|key| key.0),
                browser: text.pupil.browser,
                pupil: text.pupil.name,
            };
            all.insert(text.id, hand_in);
        }
    }
    Ok(all)
}

async fn labels<C: Cluster>(cluster: &C, text: DocumentId) -> ServiceResult<Option<Vec<(usize, String)>>> {
    let Answer::Labels(encoded) = ask(cluster, Query::Labels(text)).await? else {
        return Err(unexpected_reply());
    };
    Ok(encoded.and_then(|encoded| Labels::decode(&encoded)).map(|labels| labels.lines()))
}

/// `None` stands for the standard rules.
async fn own_word_rules<C: Cluster>(cluster: &C) -> ServiceResult<Option<Mode>> {
    let Answer::WordRules(rules) = ask(cluster, Query::WordRules).await? else {
        return Err(unexpected_reply());
    };
    Ok((rules != Mode::default()).then_some(rules))
}

/// For each slot, whether that row of a permanent table counts. An archive cannot say which rows are copies, so it has one of each.
fn counted_rows(tables: &Tables) -> Vec<bool> {
    let mut counted: Vec<bool> = tables.rows.standings().iter().map(|it| *it == Standing::Current).collect();
    for (number, _) in tables.stored.iter().enumerate().filter(|(_, table)| table.text.expires_at.is_some()) {
        counted[tables.rows.slots_of_table(number)].fill(false);
    }
    tables.rows.drop_copies(&mut counted, &|_| false);
    counted
}

/// The `counted` rows of a table, in the order of their groups.
fn rows_of(tables: &Tables, counted: &[bool], table: usize) -> Vec<Slot> {
    tables.rows.slots_of_table(table).filter(|slot| counted[*slot]).map(|slot| slot as Slot).collect()
}

/// `None` if none of its rows counts.
fn table_entry(tables: &Tables, counted: &[bool], number: usize) -> Option<Entry> {
    let stored = &tables.stored[number];
    let table = &tables.rows.tables()[number].table;
    let rows = rows_of(tables, counted, number);

    let mut columns = table.names_in_use(|group| &group.cells);
    let mut typed = table.names_in_use(|group| &group.typed);
    typed.retain(|name| !columns.contains(name));
    columns.append(&mut typed);

    let text_columns = stored.listed.stored.record.text_columns.clone();
    let entry =
        TableEntry { id: table.id, label: stored.label().clone(), text_columns, columns, rows: rows.len() };
    let entry = Entry {
        name: table.name.clone(),
        fields: table.fields.clone(),
        table: Some(entry),
        ..Entry::default()
    };
    (!rows.is_empty()).then_some(entry)
}

impl Archive {
    /// Leaves out temporary texts, earlier versions and the copies of rows.
    pub async fn read<C: Cluster>(cluster: &C, catalogue: &Catalogue) -> ServiceResult<Archive> {
        let is_kept = |text: &Document| text.expires_at.is_none();
        let identities = &catalogue.identities;
        let is_stored_row = |text: &Document| {
            identities.table(text.id).and_then(|origin| catalogue.tables.rows.find(origin.row?)).is_some()
        };
        let is_wanted =
            |text: &&Document| is_kept(text) && !identities.is_earlier(text.id) && !is_stored_row(text);

        let mut hand_ins = hand_ins(cluster).await?;
        let mut all = Vec::new();
        let mut texts: Vec<&Document> = catalogue.texts.iter().filter(is_wanted).collect();
        texts.sort_by_key(|text| text.added_at);
        let mut sets = BTreeSet::new();
        for text in texts {
            let fields = catalogue.fields.get(&text.id).cloned().unwrap_or_default();
            let read_from = identities.table(text.id).map(|origin| origin.label.clone());
            let hand_in = hand_ins.remove(&text.id);
            let mut entry = Entry { name: text.name.clone(), fields, hand_in, read_from, ..Entry::default() };
            entry.word_list = text.word_list().map(str::to_owned);
            entry.may_be_copy = identities.copy_set(text.id).is_some_and(|set| !sets.insert(set));
            if catalogue.transcripts.contains(&text.id) {
                entry.labels = labels(cluster, text.id).await?;
            }
            all.push((text.added_at, entry, Item::Text(text.blocks.clone())));
        }

        let tables = catalogue.tables.clone();
        let counted = counted_rows(&tables);
        for (number, stored) in tables.stored.iter().enumerate() {
            all.extend(
                table_entry(&tables, &counted, number)
                    .map(|entry| (stored.text.added_at, entry, Item::Table(number))),
            );
        }
        for table in tables.unreadable.iter().filter(|table| is_kept(table)) {
            let entry = Entry { name: table.name.clone(), ..Entry::default() };
            all.push((table.added_at, entry, Item::Unreadable(table.id)));
        }

        if all.len() + all.iter().filter(|(_, entry, _)| entry.labels.is_some()).count() > FILES_MAX {
            let message = format!("an archive has at most {FILES_MAX} files");
            return Err(request_error(ErrorCode::TooLarge, message, "use `wordraft backup`"));
        }

        all.sort_by_key(|(added_at, ..)| *added_at);
        let (mut index, items): (Vec<_>, Vec<_>) =
            all.into_iter().map(|(_, entry, item)| (entry, item)).unzip();
        room_archive::name_files(&mut index);
        if let Some(rules) = own_word_rules(cluster).await? {
            index.iter_mut().for_each(|entry| entry.word_rules = Some(rules.to_string()));
        }
        Ok(Archive { index, items, tables, counted })
    }

    /// All that [`Archive::write`] reads.
    pub fn blocks(&self) -> Vec<BlockRef> {
        let mut blocks: Vec<BlockRef> = Vec::new();
        for item in &self.items {
            match item {
                Item::Text(own) => blocks.extend(own),
                Item::Table(table) => {
                    for (group, _) in self.groups_of(*table) {
                        blocks.extend(self.tables.text_blocks(group));
                    }
                }
                Item::Unreadable(_) => {}
            }
        }
        blocks
    }

    /// The groups of a table that have rows which count, each with those.
    fn groups_of(&self, table: usize) -> BTreeMap<usize, Vec<Slot>> {
        let mut groups = BTreeMap::<usize, Vec<Slot>>::new();
        for slot in rows_of(&self.tables, &self.counted, table) {
            groups.entry(self.tables.rows.group_of(slot)).or_default().push(slot);
        }
        groups
    }

    /// Fails if a read does. With `skips_lost`, texts and rows with lost parts are left out instead.
    pub fn write(
        self,
        read_block: impl Fn(BlockRef) -> ServiceResult<Bytes>,
        skips_lost: bool,
        out: impl Write,
    ) -> io::Result<()> {
        let mut blocks =
            Blocks { archive: &self, read: &read_block, skips_lost, lost_groups: BTreeSet::new() };
        room_archive::write(&self.index, &fields_as_csv(&self.index)?, &mut blocks, out)
    }
}

/// Reads an archive's contents from the room's blocks.
struct Blocks<'a> {
    archive: &'a Archive,
    read: &'a dyn Fn(BlockRef) -> ServiceResult<Bytes>,
    skips_lost: bool,
    lost_groups: BTreeSet<usize>,
}

impl Blocks<'_> {
    fn is_any_lost(&self, blocks: &[BlockRef]) -> bool {
        let is_lost =
            |block: &BlockRef| (self.read)(*block).is_err_and(|error| error.code == ErrorCode::NotFound);
        self.skips_lost && blocks.iter().any(is_lost)
    }

    fn write_table(&self, table: usize, entry: &TableEntry, out: &mut dyn Write) -> io::Result<()> {
        let tables = &self.archive.tables;
        let mut writer = TableWriter::new(entry, out)?;
        for (group, slots) in self.archive.groups_of(table) {
            if self.lost_groups.contains(&group) {
                continue;
            }

            let pieces = tables.text_blocks(group).iter().map(|block| (self.read)(*block));
            let encoded = joined(pieces.collect::<ServiceResult<_>>().map_err(io::Error::other)?);
            let texts = rows::Texts::decode(&encoded).map_err(io::Error::other)?;
            for (table, row) in slots.into_iter().map(|slot| tables.rows.row(slot)) {
                if texts.offsets.len() != table.columns(row).len() {
                    return Err(io::Error::other(rows::Malformed));
                }
                writer.write(table, row, texts.row(row.position as usize))?;
            }
        }
        writer.finish()
    }
}

impl Contents for Blocks<'_> {
    fn bytes(&self, at: usize) -> u64 {
        match &self.archive.items[at] {
            Item::Text(blocks) => blocks.iter().map(|block| u64::from(block.bytes)).sum(),
            Item::Table(table) => {
                // Quotes and marks can double a text.
                let record = &self.archive.tables.stored[*table].listed.stored.record;
                2 * record.bytes + ROW_BYTES_MAX * u64::from(record.rows)
            }
            Item::Unreadable(_) => 0,
        }
    }

    fn lost(&mut self, at: usize) -> Vec<String> {
        let Archive { index, items, tables, .. } = self.archive;
        let is_lost = match &items[at] {
            Item::Text(blocks) => self.is_any_lost(blocks),
            Item::Unreadable(_) => self.skips_lost,
            Item::Table(table) => {
                let mut groups = self.archive.groups_of(*table);
                groups.retain(|group, _| self.is_any_lost(tables.text_blocks(*group)));
                self.lost_groups.extend(groups.keys());
                return groups.into_values().flatten().map(|slot| tables.rows.name(slot)).collect();
            }
        };
        if is_lost { vec![index[at].name.clone()] } else { Vec::new() }
    }

    fn write(&mut self, at: usize, out: &mut dyn Write) -> io::Result<()> {
        match &self.archive.items[at] {
            Item::Text(blocks) => {
                let mut blocks = blocks.iter().map(|block| (self.read)(*block));
                blocks.try_for_each(|block| out.write_all(&block.map_err(io::Error::other)?))
            }
            Item::Table(table) => {
                let entry = self.archive.index[at].table.as_ref().expect("a table has such an entry");
                self.write_table(*table, entry, out)
            }
            Item::Unreadable(table) => self.archive.tables.check_readable(*table).map_err(io::Error::other),
        }
    }
}

fn fields_as_csv(index: &[Entry]) -> io::Result<Vec<u8>> {
    let names: BTreeSet<&str> =
        index.iter().flat_map(|entry| entry.fields.keys()).map(String::as_str).collect();
    let row = |entry: &Entry| {
        let values = [Some(&entry.file)].into_iter().chain(names.iter().map(|name| entry.fields.get(*name)));
        values.map(|value| value.cloned().map_or(Cell::Empty, Cell::Text)).collect()
    };

    let head = ["file"].into_iter().chain(names.iter().copied()).collect();
    let mut csv = Vec::new();
    Sheet { name: "fields", head, rows: index.iter().map(row).collect() }.write_csv(&mut csv)?;
    Ok(csv)
}
