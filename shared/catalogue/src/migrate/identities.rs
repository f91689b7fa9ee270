//! The conversion to level 8. It records what the readers of level 7 have worked out for each question, so that no figure changes.

use super::Conversion;
use crate::commit::Lookup;
use crate::records::Entry;
use crate::{Catalogue, Commit, Step, TableOrigin, Text, TextsMut};
use base::ids::DocumentId;
use rows::CopiedRows;
use serde::{Deserialize, Serialize};

/// What the readers of level 7 make of a room's texts.
#[derive(Debug, Default)]
pub struct Findings {
    /// Each text that has earlier versions, with those. The oldest is first.
    pub versions: Vec<(DocumentId, Vec<DocumentId>)>,
    pub sets_of_copies: Vec<Vec<DocumentId>>,
    pub tables: Vec<(DocumentId, TableOrigin)>,
}

/// Which stored rows a table or a text repeats. That takes the tables' blocks, so a member works it out after the conversion.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Comparison {
    Table(Vec<CopiedRows>),
    Text(Option<DocumentId>),
}

impl Commit {
    /// Whether a program of level 7 could not decode it.
    pub fn needs_identities(&self) -> bool {
        let is_new = |step: &Step| {
            matches!(
                step,
                Step::FromTable { .. }
                    | Step::CopiedRows { .. }
                    | Step::TrashRows(_)
                    | Step::Compared(_)
                    | Step::Hold(_)
                    | Step::HoldMissingTexts
                    | Step::Unsettle { .. }
                    | Step::Withdraw { .. }
                    | Step::WordRules(_)
            )
        };
        self.steps.iter().any(is_new)
            || self.expected.iter().any(|(lookup, _)| {
                matches!(lookup, Lookup::Withdrawn(_) | Lookup::Unsettled(_) | Lookup::Tables)
            })
    }
}

impl Catalogue {
    pub fn has_identities(&self) -> bool {
        self.settings.conversion == Conversion::Identified
    }

    /// Below level 8, a project stored again what a person had deleted.
    pub(crate) fn brings_back_deletions(&self) -> bool {
        !self.has_identities()
    }

    /// The caller removes the reserved fields afterwards.
    pub fn convert_to_identities(&mut self, findings: Findings, texts: &mut dyn TextsMut) {
        self.settings.conversion = Conversion::Identified;
        for (current, earlier) in findings.versions {
            self.convert_versions(current, earlier);
        }
        for copies in findings.sets_of_copies {
            let set = self.new_copy_set();
            for text in copies {
                self.relate(text, texts, &|relations| relations.copies = Some(set));
            }
        }

        let tables = self.shown_tables();
        for (text, origin) in findings.tables {
            self.relate(text, texts, &|relations| {
                relations.table = Some(origin.clone());
                relations.is_uncompared = !tables.is_empty();
            });
        }
        for table in tables.iter().filter(|_| tables.len() > 1) {
            self.relate(*table, texts, &|relations| relations.is_uncompared = true);
        }

        for text in self.entries.keys() {
            texts.touch(*text);
        }
    }

    /// Only single rows have versions that the catalogue lacks.
    fn convert_versions(&mut self, current: DocumentId, earlier: Vec<DocumentId>) {
        let source = self.enter(current);
        let (entered, new): (Vec<_>, Vec<_>) =
            earlier.into_iter().partition(|text| self.entries.contains_key(text));
        for text in entered {
            if self.entries[&text].source != source {
                self.supersede(text, current);
            }
        }

        // All rows that have left a table name the same successor, so they are added at once.
        for text in &new {
            let entry =
                Entry { source, origins: Default::default(), trashed: None, table: None, labels: None };
            self.entries.insert(*text, entry);
        }
        if !new.is_empty() {
            self.source_mut(source).versions.splice(..0, new);
        }
    }

    /// Whether a single row is an earlier version only because its table no longer has it. It then names some other row as its successor.
    pub(crate) fn has_left_table(&self, row: &Text<'_>, current: &Text<'_>) -> bool {
        self.label_of(row.id).is_some() && row.name != current.name && row.content != current.content
    }

    /// The texts and tables outside the trash that lack their [`Comparison`].
    pub fn uncompared(&self) -> impl Iterator<Item = DocumentId> {
        let flagged = self.relations.iter().filter(|(_, relations)| relations.is_uncompared);
        flagged.map(|(id, _)| *id).filter(|id| self.why_trashed(*id).is_none())
    }

    /// Several members may have compared the same texts. The first result holds.
    pub(crate) fn record_comparisons(
        &mut self,
        found: &[(DocumentId, Comparison)],
        texts: &mut dyn TextsMut,
    ) {
        for (id, comparison) in found {
            self.relate(*id, texts, &|relations| {
                if !std::mem::take(&mut relations.is_uncompared) {
                    return;
                }
                match (comparison, &mut relations.table) {
                    (Comparison::Table(rows), _) => relations.copied_rows.clone_from(rows),
                    (Comparison::Text(row), Some(origin)) => origin.row = *row,
                    (Comparison::Text(_), None) => {}
                }
            });
        }
    }
}
