//! Raises the [doubts of a project](crate::doubts), and plans what their answers do.

use super::{Candidate, Planner};
use crate::commit::Lookup;
use crate::doubts::{Decision, Stage, Unsettled, WaitingTable};
use crate::fields::Inheritance;
use crate::identity::{self, Doubt, Evidence};
use crate::records::{Place, Reading};
use crate::withdrawal::{digest_of_place, digest_of_table};
use crate::{BATCH_MAX, Refusal, Resemblance, Step, Text};
use base::ids::DocumentId;

impl<'a> Planner<'a> {
    /// Holds the missing texts with typed fields, because an unknown text may continue one of them. The `displaced` texts are in the trash,
    /// and had the place of the unknown one.
    pub(super) fn doubt_missing_texts(&mut self, displaced: &[Text<'a>]) {
        self.displace(displaced);
        self.hold(
            displaced.iter().filter(|text| self.catalogue.has_own_fields(text)).map(|text| text.id).collect(),
        );
        if self.catalogue.missing_texts().next().is_some() {
            self.steps.push(Step::HoldMissingTexts);
        }
    }

    /// Like [`Planner::doubt_missing_texts`], for an unknown table.
    fn doubt_missing_tables(&mut self, displaced: &[Text<'a>], resemblance: &Resemblance) {
        self.displace(displaced);
        let is_suspect = |table: &DocumentId| {
            self.catalogue.doubt_index.missing.contains(table) || displaced.iter().any(|old| old.id == *table)
        };
        let has_typed_fields = |table: &DocumentId| {
            resemblance.with_typed_rows.contains(table)
                || self.texts.text(*table).is_some_and(|table| self.catalogue.has_own_fields(&table))
        };
        self.hold(self.catalogue.tables().filter(is_suspect).filter(has_typed_fields).collect());
    }

    fn displace(&mut self, texts: &[Text<'_>]) {
        self.steps.extend(texts.iter().map(|text| Step::Place { text: text.id, place: Place::Loose }));
    }

    fn hold(&mut self, texts: Vec<DocumentId>) {
        if !texts.is_empty() {
            self.steps.push(Step::Hold(texts));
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
        let id = waiting.map_or(table, |(id, _)| id);
        let place = digest_of_place(&reading.path, part);

        // The file of a deleted table may have been renamed, and may change later.
        if self.stays_out(digest_of_table(reading.content, part)) {
            self.steps.push(Step::Withdraw { digest: place, stays_out: true });
            self.steps.push(Step::Unsettle { id, record: None });
            return Ok(false);
        }
        if self.is_withdrawn(place) {
            self.make_wait(id, new, (reading, part), None);
            return Ok(false);
        }

        if waiting.is_none_or(|(_, table)| table.stage != Stage::KeepBoth) {
            self.check_no_table_has_appeared(&resemblance.compared)?;
            if let Some(rival) = resemblance.table {
                let rival = self.text(rival).ok_or(Refusal::TableChanged)?;
                self.make_wait(id, new, (reading, part), Some(rival));
                return Ok(false);
            }
        }

        let mut displaced = self.at_place(reading.place_of(part), new);
        displaced.retain(|old| self.catalogue.table(old.id).is_some());
        self.doubt_missing_tables(&displaced, resemblance);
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
            stage: Stage::Open,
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
        waiting.stage = Stage::ReadAgain;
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
            Some(Unsettled::Waiting(table)) if table.stage == Stage::Open => {
                let table = self.settle_table(WaitingTable::clone(table), decision != Decision::No);
                table.map(|table| Unsettled::Waiting(Box::new(table)))
            }
            Some(Unsettled::Waiting(_) | Unsettled::Missing) | None => return Err(Refusal::NoDoubt(id)),
        };
        self.steps.push(Step::Unsettle { id, record });
        Ok(())
    }

    /// Answers no to the next doubts about missing files. The report has their number.
    pub(super) fn dismiss_missing(&mut self) {
        let held = self.catalogue.unsettled.iter().filter(|(_, record)| **record == Unsettled::MaybeRenamed);
        self.steps.extend(held.take(BATCH_MAX).map(|(&id, _)| Step::Unsettle { id, record: None }));
        self.report.dismissed = self.steps.len();
    }

    /// Returns the new record of a waiting table, or `None` if the table stays out.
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
            (Some(_), false) => table.stage = Stage::KeepBoth,
            (None, true) => {
                let digest = digest_of_place(&table.reading.path, &table.part);
                self.steps.push(Step::Withdraw { digest, stays_out: false });
                table.stage = Stage::ReadAgain;
            }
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
