//! Raises the [doubts of a project](crate::doubts), and plans what their answers do.

use super::{Candidate, Planner};
use crate::commit::Lookup;
use crate::doubts::{Decision, Unsettled, WaitingTable};
use crate::fields::Inheritance;
use crate::identity::{self, Doubt, Evidence};
use crate::records::{Place, Reading};
use crate::withdrawal::{digest_of_place, digest_of_table};
use crate::{Refusal, Resemblance, Step, Text};
use base::ids::DocumentId;

impl<'a> Planner<'a> {
    /// Holds the missing texts of which an unknown one may be the next version. The `displaced` ones have had its place.
    ///
    /// `tables` is set if the unknown one is a table.
    pub(super) fn doubt_missing(&mut self, displaced: &[Text<'a>], tables: Option<&Resemblance>) {
        let mut suspects = Vec::new();
        for text in displaced {
            self.steps.push(Step::Place { text: text.id, place: Place::Loose });
            suspects.push(text.id);
        }
        let missing = self.catalogue.unsettled.iter().filter(|(_, record)| **record == Unsettled::Missing);
        suspects.extend(missing.map(|(id, _)| *id));

        suspects.retain(|id| {
            let is_of_same_kind = self.catalogue.table(*id).is_some() == tables.is_some();
            let has_fields = self.texts.text(*id).is_some_and(|text| self.catalogue.has_own_fields(&text))
                || tables.is_some_and(|tables| tables.with_typed_rows.contains(id));
            is_of_same_kind && has_fields
        });
        if !suspects.is_empty() {
            self.steps.push(Step::Hold(suspects));
        }
    }

    /// The record of the table that waits at this place.
    pub(super) fn waiting_at(
        &mut self,
        reading: &Reading,
        part: &str,
    ) -> Option<(DocumentId, &'a WaitingTable)> {
        let (id, table) = self.catalogue.waiting_in(&reading.path).find(|(_, table)| table.part == part)?;
        self.expect(Lookup::Unsettled(id));
        Some((id, table))
    }

    /// Whether a table that has no place in the project yet is to be stored. Otherwise the report says why not.
    pub(super) fn admit_table(
        &mut self,
        new: &Candidate<'a>,
        table: DocumentId,
        (reading, part): (&Reading, &str),
        resemblance: &Resemblance,
    ) -> Result<bool, Refusal> {
        let waiting = self.waiting_at(reading, part);
        let was_deleted = digest_of_place(&reading.path, part);
        if !waiting.is_some_and(|(_, table)| table.is_admitted) {
            if self.stays_out(digest_of_table(reading.content, part)) {
                return Ok(false);
            }

            self.check_no_table_has_appeared(&resemblance.compared)?;
            let rival = resemblance.table.map(|id| self.text(id).ok_or(Refusal::TableChanged)).transpose()?;
            if rival.is_some() || self.is_withdrawn(was_deleted) {
                let id = waiting.map_or(table, |(id, _)| id);
                self.make_wait(id, new, (reading, part), rival);
                return Ok(false);
            }
        }

        if self.is_withdrawn(was_deleted) {
            self.steps.push(Step::Withdraw { digest: was_deleted, stays_out: false });
        }
        let mut displaced = self.at_place(reading.place_of(part), new);
        displaced.retain(|old| self.catalogue.table(old.id).is_some());
        self.doubt_missing(&displaced, Some(resemblance));
        Ok(true)
    }

    fn make_wait(
        &mut self,
        id: DocumentId,
        new: &Candidate<'a>,
        (reading, part): (&Reading, &str),
        rival: Option<Text<'a>>,
    ) {
        let mut table = WaitingTable {
            reading: reading.clone(),
            part: part.to_owned(),
            name: new.text.name.to_owned(),
            rival: rival.map(|rival| rival.id),
            is_admitted: false,
        };

        // A table of the trash competes with nothing, so it simply continues. Its rows are paired when the file is read again.
        if let Some(missing) = table.rival.filter(|rival| self.catalogue.why_trashed(*rival).is_some()) {
            self.recover_with_versions(missing);
            self.continue_in_file(missing, &mut table);
        }

        let candidate = |rival: Text<'_>| identity::Candidate {
            id: rival.id,
            name: rival.name.to_owned(),
            evidence: Evidence::SharedRows,
            may_replace: true,
        };
        let candidates = Vec::from_iter(rival.map(candidate));
        self.report.doubt = Some(Doubt { name: table.name.clone(), candidates });
        self.steps.push(Step::Unsettle { id, record: Some(Unsettled::Waiting(Box::new(table))) });
    }

    /// Gives a stored table the place of a waiting one, so that the next reading of that file is its next version.
    fn continue_in_file(&mut self, text: DocumentId, waiting: &mut WaitingTable) {
        self.steps.push(Step::PartRead {
            text,
            part: waiting.part.clone(),
            reading: waiting.reading.clone(),
        });
        waiting.is_admitted = true;
    }

    pub(super) fn answer(&mut self, id: DocumentId, decision: Decision) -> Result<(), Refusal> {
        self.expect(Lookup::Unsettled(id));
        let record = match self.catalogue.unsettled.get(&id) {
            Some(Unsettled::MaybeRenamed) => {
                if let Decision::Yes(successor) = decision {
                    self.continue_missing(id, successor.ok_or(Refusal::NoSuccessor)?)?;
                }
                None
            }
            Some(Unsettled::Waiting(table)) if !table.is_admitted => {
                let table = self.settle_table(WaitingTable::clone(table), decision != Decision::No);
                table.map(|table| Unsettled::Waiting(Box::new(table)))
            }
            Some(Unsettled::Waiting(_) | Unsettled::Missing) | None => return Err(Refusal::NoDoubt(id)),
        };
        self.steps.push(Step::Unsettle { id, record });
        Ok(())
    }

    /// Returns the table if it is to count.
    fn settle_table(&mut self, mut table: WaitingTable, is_yes: bool) -> Option<WaitingTable> {
        match (table.rival, is_yes) {
            (Some(rival), true) => {
                // The folder still has the first export, which must not come back as a new table.
                self.text(rival);
                if let Place::Project { path, part } = self.catalogue.place_of(rival)
                    && let Some(content) = self.file(path).and_then(|file| file.content)
                {
                    self.steps
                        .push(Step::Withdraw { digest: digest_of_table(content, part), stays_out: true });
                }
                self.continue_in_file(rival, &mut table);
            }
            (Some(_), false) | (None, true) => table.is_admitted = true,
            (None, false) => {
                let digest = digest_of_table(table.reading.content, &table.part);
                self.steps.push(Step::Withdraw { digest, stays_out: true });
                return None;
            }
        }
        Some(table)
    }

    /// The `successor` gets the fields of a missing text, unless it has typed ones of its own, and also its versions.
    fn continue_missing(&mut self, missing: DocumentId, successor: DocumentId) -> Result<(), Refusal> {
        let old = self.text(missing).ok_or(Refusal::NoDoubt(missing))?;
        self.text(successor).ok_or(Refusal::NoText(successor))?;
        let current = self.catalogue.current_version(successor).and_then(|id| self.text(id));
        let new = current.ok_or(Refusal::NoText(successor))?;
        let is_table = self.catalogue.table(missing).is_some();
        if self.catalogue.table(new.id).is_some() != is_table
            || self.catalogue.place_of(new.id).path().is_none()
        {
            return Err(Refusal::NoSuccessor);
        }

        let [own, earlier] = [new, old].map(|text| self.catalogue.fields_to_inherit(&text));
        let heir = Inheritance { keeps_read: false, unknown_is_correction: false }.apply(&own, &earlier);
        self.steps.push(Step::Describe { text: new.id, fields: heir.fields });
        self.report.fields_left_behind = heir.left_behind;

        // The versions of a table's rows are in its own blocks, so the missing table stays in the trash.
        if !is_table {
            self.recover_with_versions(missing);
            self.steps.push(Step::Supersede { old: missing, new: new.id });
            let mut earlier = [self.report.recovered.clone(), self.catalogue.versions_of(new.id)].concat();
            earlier.pop();
            self.trim(&earlier);
        }
        Ok(())
    }
}
