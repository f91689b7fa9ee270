//! A room's texts and fields as a [zip archive](texts::room_archive).

use crate::chosen::AllFields;
use crate::{Catalogue, ServiceResult, request_error};
use base::limits;
use bytes::Bytes;
use node::api::ErrorCode;
use node::internal::catalogue::released::is_derived;
use node::sources::is_own_field;
use node::state_machine::{BlockRef, Document};
use std::collections::BTreeSet;
use std::io::{self, Write};
use tables::{Cell, Sheet};
use texts::room_archive::{self, Entry};

/// The index and the table are entries, too. The list of missing texts takes the place of one.
const TEXTS_MAX: usize = limits::ARCHIVE_ENTRIES_MAX - 2;

pub struct Archive {
    pub texts: Vec<Document>,
    fields: AllFields,
}

impl Archive {
    pub fn new(catalogue: &Catalogue) -> ServiceResult<Archive> {
        let mut texts = catalogue.texts.clone();
        let mut fields = AllFields::clone(&catalogue.fields);
        fields.values_mut().for_each(|fields| fields.retain(|name, _| !is_derived(name)));

        // Restored texts get new ids, so earlier versions would count again.
        let replaced = catalogue.sources().replaced();
        texts.retain(|text| text.expires_at.is_none() && !replaced.contains_key(&text.id));
        if texts.len() > TEXTS_MAX {
            let message = format!("an archive has at most {TEXTS_MAX} texts");
            return Err(request_error(ErrorCode::TooLarge, message, "use `wordraft backup`"));
        }

        texts.sort_by_key(|text| text.added_at);
        Ok(Archive { texts, fields })
    }

    /// Fails if a read does. With `skips_lost`, texts with lost parts are left out instead.
    pub fn write(
        self,
        read_block: impl Fn(BlockRef) -> ServiceResult<Bytes>,
        skips_lost: bool,
        out: impl Write,
    ) -> io::Result<()> {
        let Archive { texts, mut fields } = self;
        let described =
            texts.iter().map(|text| (text.name.clone(), fields.remove(&text.id).unwrap_or_default()));
        let index = room_archive::index(described);

        let write_text = |at: usize, out: &mut dyn Write| {
            let mut blocks = texts[at].blocks.iter().map(|block| read_block(*block));
            blocks.try_for_each(|block| out.write_all(&block.map_err(io::Error::other)?))
        };
        // An entry cannot be taken back once it has begun.
        let is_lost =
            |block: &BlockRef| read_block(*block).is_err_and(|error| error.code == ErrorCode::NotFound);
        let is_intact = |at: usize| !skips_lost || !texts[at].blocks.iter().any(is_lost);

        let sizes = texts.iter().map(|text| text.bytes);
        room_archive::write_intact(&index, &table(&index)?, sizes, is_intact, write_text, out)
    }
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
