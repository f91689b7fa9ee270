//! Stores the tables of an uploaded file in row groups.

use super::files::{End, withdrawn};
use super::{NewFile, ServiceResult, defect, unexpected_reply};
use crate::driver::NodeHandle;
use crate::intake::{Event, Extraction, Rows};
use base::ids::DocumentId;
use base::limits;
use catalogue::{Origin, Placement};
use local::NamePattern;
use node::state_machine::TextFields;
use questions::fields::is_same_field;
use rows::labels::Label;
use rows::{Column, Columns, NewGroup};
use stored::tables::{FromDownload, Import, Imported, NewTable};
use tokio::sync::mpsc;
use tokio::time::timeout;
use uploads::Part;

/// Describes the tables of a file.
pub(super) struct Groups {
    /// The label of the file's first table. It is set if a column is read by rows.
    label: Option<Label>,
    /// How many tables have been labelled so far.
    labelled: usize,
    /// The tables that stand for those of the file so far.
    pub arrived: Vec<DocumentId>,
}

impl Groups {
    pub fn of(file: &str, extraction: &Extraction) -> Groups {
        let column = extraction.options.column.as_ref().filter(|column| column.by_row);
        let label = column.map(|column| Label::new(file, extraction.sheet.as_deref(), &column.name));
        Groups { label, labelled: 0, arrived: Vec::new() }
    }

    pub fn table(
        &mut self,
        file: &NewFile,
        part: &Part,
        id: Option<DocumentId>,
        first: &Rows,
    ) -> ServiceResult<NewTable> {
        let (label, own) = match (&first.downloaded, &self.label) {
            (Some(table), _) => (table.label.clone(), table.fields.clone()),
            (None, Some(label)) => {
                let label = label.after(self.labelled);
                self.labelled += 1;
                (label, TextFields::new())
            }
            (None, None) => return Err(unexpected_reply()),
        };
        let placing = &file.placing;
        let mut placement = placing.placement(part);
        let mut fields = placing.fields(part, own);

        // The first table of this name must not be replaced by the second.
        if let Placement::Project { part: name, .. } = &mut placement {
            name.push_str(&"\n".repeat(part.namesakes));
        }
        if let Some(pattern) = &file.name_fields {
            fields.retain(|name, field| {
                field.origin == Origin::Typed || pattern.names().all(|other| other != name)
            });
        }
        let arrived = self.arrived.clone();
        Ok(NewTable {
            name: part.name.clone(),
            label,
            text_columns: first.text_columns.clone(),
            retention: file.retention,
            rights: placing.rights,
            placement,
            fields,
            id,
            bytes: part.bytes,
            download: first.downloaded.as_ref().map(|table| FromDownload::new(table, arrived)),
        })
    }
}

impl NodeHandle {
    /// Stores the table that begins with the `first` rows. The `pattern` reads fields from their names.
    ///
    /// Also returns its [members](uploads::Extracted::members).
    pub(super) async fn import(
        &self,
        table: NewTable,
        pattern: Option<&NamePattern>,
        first: Rows,
        events: &mut mpsc::Receiver<Event>,
    ) -> Result<(Imported, Vec<String>), End> {
        let name = table.name.clone();
        let mut import = Import::begin(self.clone(), self.columns(), table).await?;
        let mut next = Some(Event::Rows(first));
        loop {
            match next {
                Some(Event::Rows(Rows { texts, columns, text_columns, .. })) => {
                    let mut group = NewGroup::decode(texts.into(), &columns)
                        .map_err(|error| defect(error.to_string()))?;
                    if let Some(pattern) = pattern {
                        add_name_fields(&mut group.columns, &name, pattern);
                    }
                    import.take(group, text_columns).await?;
                }
                Some(Event::Text(_)) => {}
                Some(Event::End(read)) => {
                    let mut imported = import.finish(read.origin).await?.map_err(End::InDoubt)?;
                    if imported.is_withdrawn {
                        return Err(End::Refused(name, withdrawn()));
                    }
                    imported.notes.splice(..0, read.notes);
                    return Ok((imported, read.members));
                }
                Some(Event::Refused { name, why }) => return Err(End::Refused(name, why)),
                Some(Event::Failed(why)) => return Err(End::Failed(why)),
                Some(Event::Begin { .. } | Event::Preview(_)) | None => return Err(unexpected_reply().into()),
            }

            next = loop {
                match timeout(limits::UPLOAD_KEEP_INTERVAL, events.recv()).await {
                    Ok(event) => break event,
                    Err(_) => import.keep_alive().await?,
                }
            };
        }
    }
}

/// They take the place of the cells with the same headers.
fn add_name_fields(columns: &mut Columns, table: &str, pattern: &NamePattern) {
    let fields_of = |row: usize| match columns.names.get(row) {
        Some(name) => pattern.fields(name),
        None => pattern.fields(&rows::numbered_name(table, columns.numbers[row])),
    };
    let rows: Vec<TextFields> = (0..columns.len()).map(|row| fields_of(row).unwrap_or_default()).collect();

    for name in pattern.names() {
        let column = Column::of(rows.iter().map(|fields| fields.get(name).map(String::as_str)));
        if column.has_values() {
            columns.rename_cells(|header| (!is_same_field(header, name)).then_some(header.to_owned()));
            columns.add_cells(name, column);
        }
    }
}
