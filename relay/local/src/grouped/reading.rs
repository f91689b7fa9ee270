//! Reads files into memory, with their tables in groups.

use crate::events::About;
use crate::extract::{for_each_input, without_shared_folders};
use crate::{Error, Files, Input, Refused, Text, document_names};
use base::ids::DocumentId;
use base::time::Time;
use bytes::Bytes;
use corpus::storage::SourceTable;
use rows::{GroupRecord, Table};
use texts::{Extraction, ReadEvent, Refusal, RowGroup, Share, Workers};

#[derive(Default)]
pub struct Read {
    /// Those that are not tables.
    pub texts: Vec<Text<Bytes>>,
    pub tables: Vec<SourceTable>,
    /// The encoded texts of the groups of all tables.
    pub groups: Vec<Bytes>,
}

/// A text or a table of an input.
#[derive(Default)]
struct Entry {
    path: String,
    text: Vec<u8>,
    groups: Vec<RowGroup>,
    about: About,
}

impl Files {
    /// A pattern for names applies to the name of each row, so it needs them one by one.
    pub(crate) fn has_row_groups(&self) -> bool {
        self.reads_rows()
            && self.settings.fields.is_none()
            && self.inputs.iter().all(|input| !input.is_text() && input.share() == Share::ALL)
    }
}

pub fn read(files: &Files) -> Result<Read, Error> {
    let extraction = files.extraction().unwrap_or_default().with_groups(true);
    let inputs = &files.inputs;
    let per_input = for_each_input(inputs, files.threads, |number, size, _| {
        entries(files, &extraction, &inputs[number], size)
    })?;

    let mut read = Read::default();
    let mut all_refused = Vec::new();
    for ((input, short), (entries, refused)) in inputs.iter().zip(document_names(inputs)).zip(per_input) {
        for Entry { path, text, groups, about } in entries {
            let name = without_shared_folders(&path, input, &short).to_owned();
            let fields = files.note_and_describe(input, &path, about);
            if groups.is_empty() {
                read.texts.push(Text { path, name, fields, value: text.into() });
                continue;
            }

            // Rows of the same name stay in the order of their files.
            let id = DocumentId::from_bytes(std::array::from_fn(|at| {
                *(read.tables.len() as u32).to_be_bytes().get(at).unwrap_or(&0)
            }));
            let mut table = Table { fields, ..Table::new(id, name) };
            for RowGroup { rows, .. } in groups {
                // A cell says more about its row than the name of a folder does.
                table.fields.retain(|name, _| !rows.columns.has_cells(name));
                table.push(GroupRecord::default(), rows.columns.into());
                read.groups.push(rows.texts.into());
            }
            read.tables.push(SourceTable {
                table,
                text_columns: Vec::new(),
                added_at: Time::ZERO,
                path: Some(path),
            });
        }
        all_refused.extend(refused);
    }
    *files.refused.lock() = all_refused;
    Ok(read)
}

fn entries(
    files: &Files,
    extraction: &Extraction,
    input: &Input,
    size: Option<u64>,
) -> Result<(Vec<Entry>, Vec<Refused>), Error> {
    let mut entries = Vec::new();
    let mut refused = Vec::new();
    let mut open = Entry::default();
    let mut outcome = Ok(());

    extraction.read_source(input.name(), input.source(size)?, Workers::NONE, &mut |event| {
        if outcome.is_err() {
            return false;
        }
        match event {
            ReadEvent::Begin { name, .. } => open = Entry { path: name, ..Entry::default() },
            ReadEvent::Text(piece) => {
                outcome = files.advance(&piece);
                open.text.extend_from_slice(&piece);
            }
            ReadEvent::Rows(group) => {
                outcome = files.advance(&group.rows.texts);
                open.groups.push(*group);
            }
            ReadEvent::Remark(remark) => open.about.metadata.notes.push(remark),
            ReadEvent::End(mut metadata) => {
                metadata.notes.append(&mut open.about.metadata.notes);
                open.about.metadata = metadata;
                entries.push(std::mem::take(&mut open));
            }
            ReadEvent::Refused { name, why } => refused.push(Refused::new(&name, &why)),
            ReadEvent::Failed(Refusal::Io(error)) => outcome = Err(Error::input(input.name(), &error)),
            ReadEvent::Failed(why) => refused.push(Refused::new(input.name(), &why)),
        }
        outcome.is_ok()
    });

    if entries.is_empty() && refused.is_empty() {
        refused.push(Refused::new(input.name(), &Refusal::damaged("archive", "there is no file in it")));
    }
    outcome.map(|()| (entries, refused))
}
