//! Texts and rows as the API lists them.

use crate::chosen::{AllFields, Chosen, Stored};
use crate::{Catalogue, ServiceResult, request_error};
use api::{DocumentList, DocumentView};
use base::ids::DocumentId;
use base::limits;
use corpus::storage::{Item, Slot, Standing};
use node::api::ErrorCode;
use node::identities::Identities;
use node::state_machine::Document;
use questions::report::thousands;

/// Which part of a list is wanted.
#[derive(Clone, Copy, Debug, Default)]
pub struct Extent {
    /// Whether a table stands for its rows on a page too, if all of them are selected. In a list without pages, it always does.
    pub tables: bool,
    pub offset: Option<usize>,
    pub limit: Option<usize>,
}

/// Without its fields.
pub fn document(document: &Document) -> DocumentView {
    let origin = document.origin.as_ref();
    DocumentView {
        id: document.id,
        name: document.name.clone(),
        bytes: document.bytes,
        chunks: document.blocks.len() as u64,
        added_at: document.added_at,
        added_by: document.by.as_ref().map(|by| by.name.clone()),
        expires_at: document.expires_at,
        kind: origin.map(|origin| origin.kind.clone()),
        encoding: origin.and_then(|origin| origin.encoding.clone()),
        encoding_guessed: origin.is_some_and(|origin| origin.is_guess),
        fields: Default::default(),
        incomplete: None,
        word_list: document.word_list().map(str::to_owned),
        table: None,
        replaced_by: None,
        rows: None,
    }
}

pub fn described(text: &Document, fields: &AllFields, identities: &Identities) -> DocumentView {
    DocumentView {
        fields: fields.get(&text.id).cloned().unwrap_or_default(),
        table: identities.table(text.id).map(|origin| origin.label.to_string()),
        replaced_by: identities.replaced_by(text.id),
        ..document(text)
    }
}

impl Catalogue {
    pub fn row_view(&self, slot: Slot) -> DocumentView {
        let tables = &self.tables;
        let (table, row) = tables.rows.row(slot);
        DocumentView {
            fields: table.fields_of(row),
            table: Some(tables.stored[tables.rows.table_of(slot)].label().to_string()),
            replaced_by: tables.successor(slot),
            ..document(&tables.document(slot))
        }
    }

    pub fn table_view(&self, table: usize) -> DocumentView {
        let rows = &self.tables.rows;
        let stored = &self.tables.stored[table];
        let standings = &rows.standings()[rows.slots_of_table(table)];
        DocumentView {
            bytes: stored.listed.stored.record.bytes,
            chunks: stored.listed.blocks.len() as u64,
            fields: rows.tables()[table].table.fields.clone(),
            table: Some(stored.label().to_string()),
            rows: Some(standings.iter().filter(|standing| **standing == Standing::Current).count() as u64),
            ..document(&stored.text)
        }
    }

    /// The row or the table with this id.
    pub fn view_in_tables(&self, id: DocumentId) -> Option<DocumentView> {
        let row = self.row(id).map(|slot| self.row_view(slot));
        row.or_else(|| Some(self.table_view(self.tables.position(id)?)))
    }

    pub fn list(&self, which: &str, stored: Stored, extent: Extent) -> ServiceResult<DocumentList> {
        self.list_chosen(self.choose(which, stored)?, stored, extent)
    }

    /// Tables that stand for their rows come first.
    pub fn list_chosen(
        &self,
        mut chosen: Chosen,
        stored: Stored,
        extent: Extent,
    ) -> ServiceResult<DocumentList> {
        let is_paged = extent.offset.is_some() || extent.limit.is_some();

        let mut tables: Vec<DocumentView> =
            chosen.unreadable.iter().map(|text| DocumentView { rows: Some(0), ..document(text) }).collect();
        if self.hides_rows() {
            tables.extend(chosen.take_tables(&self.tables).into_iter().map(|table| self.table_view(table)));
        } else if extent.tables || !is_paged {
            tables.extend(
                chosen
                    .take_whole_tables(&self.tables, stored)
                    .into_iter()
                    .map(|table| self.table_view(table)),
            );
        }

        let total = tables.len() + chosen.len();
        let first = extent.offset.unwrap_or(0).min(total);
        let length = extent.limit.unwrap_or(usize::MAX).min(total - first);
        if length > limits::DOCUMENTS_MAX + tables.len() {
            let message = format!(
                "these are {} texts, and a list has at most {}",
                thousands(total as u64),
                thousands(limits::DOCUMENTS_MAX as u64)
            );
            return Err(request_error(
                ErrorCode::TooLarge,
                message,
                "select fewer or whole tables, or list them with offset and limit",
            ));
        }

        let view = |item: Item| match item {
            Item::Row(slot) => self.row_view(slot),
            Item::Text(text) => described(&chosen.texts[text], &self.fields, &self.identities),
        };
        let skipped = first.saturating_sub(tables.len());
        let mut documents: Vec<DocumentView> = tables.into_iter().skip(first).take(length).collect();
        let rest = length - documents.len();
        documents.extend(
            self.tables.in_order(&chosen.rows, &chosen.texts).items().skip(skipped).take(rest).map(view),
        );
        Ok(DocumentList { documents, total: is_paged.then_some(total as u64), warnings: chosen.warnings })
    }
}
