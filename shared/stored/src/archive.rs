//! A room's texts and fields as a [zip archive](texts::room_archive).

use crate::chosen::AllFields;
use crate::cluster::joined;
use crate::tables::Tables;
use crate::{Catalogue, ServiceResult, request_error};
use api::DocumentView;
use base::limits;
use bytes::Bytes;
use catalogue::reserved::is_derived;
use node::api::ErrorCode;
use node::sources::{TABLE, is_own_field};
use node::state_machine::{BlockRef, Document, FIELDS_MAX};
use questions::row_groups::{Slot, Standing};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::sync::Arc;
use tables::{Cell, Sheet};
use texts::room_archive::{self, Entry};

/// The index and the table are entries, too. The list of missing texts takes the place of one.
const TEXTS_MAX: usize = limits::ARCHIVE_ENTRIES_MAX - 2;

pub struct Archive {
    texts: Vec<Document>,
    fields: AllFields,
    tables: Arc<Tables>,
}

impl Archive {
    pub fn new(catalogue: &Catalogue) -> ServiceResult<Archive> {
        let mut texts = catalogue.texts.clone();
        let mut fields = AllFields::clone(&catalogue.fields);
        fields.values_mut().for_each(|fields| fields.retain(|name, _| !is_derived(name)));

        // Restored texts get new ids, so earlier versions would count again.
        let replaced = catalogue.sources().replaced();
        texts.retain(|text| text.expires_at.is_none() && !replaced.contains_key(&text.id));
        let tables = catalogue.tables.clone();
        let kept = (0..tables.stored.len()).filter(|table| tables.stored[*table].text.expires_at.is_none());
        let slots = kept.flat_map(|table| tables.rows.slots_of_table(table));
        let slots: Vec<usize> =
            slots.filter(|slot| tables.rows.standings()[*slot] == Standing::Current).collect();
        if texts.len() + slots.len() > TEXTS_MAX {
            let message = format!("an archive has at most {TEXTS_MAX} texts");
            return Err(request_error(ErrorCode::TooLarge, message, "use `wordraft backup`"));
        }

        for slot in slots {
            let DocumentView { id, fields: mut own, table, .. } = catalogue.row_view(slot as Slot);
            own.extend(table.filter(|_| own.len() < FIELDS_MAX).map(|label| (TABLE.to_owned(), label)));
            fields.insert(id, own);
            texts.push(tables.document(slot as Slot));
        }
        texts.sort_by_key(|text| text.added_at);
        Ok(Archive { texts, fields, tables })
    }

    /// All that [`Archive::write`] reads.
    pub fn blocks(&self) -> Vec<BlockRef> {
        let mut blocks: Vec<BlockRef> = Vec::new();
        for text in &self.texts {
            let own = blocks_of(&self.tables, text);
            if !blocks.ends_with(own) {
                blocks.extend(own);
            }
        }
        blocks
    }

    /// Fails if a read does. With `skips_lost`, texts with lost parts are left out instead.
    pub fn write(
        self,
        read_block: impl Fn(BlockRef) -> ServiceResult<Bytes>,
        skips_lost: bool,
        out: impl Write,
    ) -> io::Result<()> {
        let Archive { texts, mut fields, tables } = self;
        let described =
            texts.iter().map(|text| (text.name.clone(), fields.remove(&text.id).unwrap_or_default()));
        let index = room_archive::index(described);

        // The rows of a group follow each other, so it is read once.
        let last_group = RefCell::new(None);
        let read_row = |slot: Slot| {
            let group = tables.rows.group_of(slot);
            let mut last = last_group.borrow_mut();
            let encoded = match &*last {
                Some((known, encoded)) if *known == group => encoded,
                _ => {
                    let pieces = tables.text_blocks(group).iter().map(|block| read_block(*block));
                    &last.insert((group, joined(pieces.collect::<ServiceResult<_>>()?))).1
                }
            };
            tables.row_in(slot, encoded)
        };

        let write_text = |at: usize, out: &mut dyn Write| {
            if let Some(slot) = tables.rows.find(texts[at].id) {
                return out.write_all(&read_row(slot).map_err(io::Error::other)?);
            }
            let mut blocks = texts[at].blocks.iter().map(|block| read_block(*block));
            blocks.try_for_each(|block| out.write_all(&block.map_err(io::Error::other)?))
        };
        // An entry cannot be taken back once it has begun.
        let is_missing =
            |read: ServiceResult<Bytes>| read.is_err_and(|error| error.code == ErrorCode::NotFound);
        let is_lost = |text: &Document| match tables.rows.find(text.id) {
            Some(slot) => is_missing(read_row(slot)),
            None => text.blocks.iter().any(|block| is_missing(read_block(*block))),
        };
        let is_intact = |at: usize| !skips_lost || !is_lost(&texts[at]);

        let sizes = texts.iter().map(|text| text.bytes);
        room_archive::write_intact(&index, &table(&index)?, sizes, is_intact, write_text, out)
    }
}

fn blocks_of<'a>(tables: &'a Tables, text: &'a Document) -> &'a [BlockRef] {
    tables.rows.find(text.id).map_or(&text.blocks, |slot| tables.text_blocks(tables.rows.group_of(slot)))
}

fn table(index: &[Entry]) -> io::Result<Vec<u8>> {
    let names: BTreeSet<&str> = index
        .iter()
        .flat_map(|entry| entry.fields.keys())
        .map(String::as_str)
        .filter(|name| is_own_field(name))
        .collect();
    let row = |entry: &Entry| {
        let values = [Some(&entry.file)].into_iter().chain(names.iter().map(|name| entry.fields.get(*name)));
        values.map(|value| value.cloned().map_or(Cell::Empty, Cell::Text)).collect()
    };
    let (head, mut table) = (["file"].into_iter().chain(names.iter().copied()).collect(), Vec::new());
    Sheet { name: "fields", head, rows: index.iter().map(row).collect() }.write_csv(&mut table)?;
    Ok(table)
}
