//! Plans the place and the fields of a table. Its rows have been paired already, since their cells are not in the state.

use super::{Candidate, Plan, Planner};
use crate::commit::Lookup;
use crate::fields::Inheritance;
use crate::{Fate, Home, Refusal, Step, TableVersion, Upload};
use base::ids::{DocumentId, Hash};

impl<'a> Planner<'a> {
    pub(super) fn table(
        mut self,
        new: Candidate<'a>,
        version: &TableVersion,
        upload: &Upload,
    ) -> Result<Plan, Refusal> {
        let text = version.table;
        let known = self.text(text);
        let manifest = self.catalogue.table(text).map(|table| table.manifest);
        if manifest != version.earlier
            || known.is_some() != manifest.is_some()
            || self.catalogue.why_trashed(text).is_some()
        {
            return Err(Refusal::TableChanged);
        }
        if known.is_some_and(|known| !self.rights.cover(&known)) {
            return Err(Refusal::NotPermitted);
        }
        if self.texts.is_in_use(text) {
            return Err(Refusal::InUse(text));
        }

        if version.record.groups.is_empty() {
            return Ok(self.finish());
        }

        if let Some(Home::Project { reading, part, resemblance }) = &version.home {
            self.check_manages()?;
            if known.is_none() && !self.admit_table(&new, text, (reading, part), resemblance)? {
                return Ok(self.finish());
            }
        }

        self.report.upload = Some((text, Fate::Added));
        if upload.copied_rows != self.catalogue.copied_rows(text) {
            self.steps.push(Step::CopiedRows { table: text, rows: upload.copied_rows.clone() });
        }
        if !upload.former_rows.is_empty() {
            self.check_manages()?;
            self.push_removal(Step::TrashRows(upload.former_rows.clone()))?;
        }

        let Some(home) = &version.home else { return Ok(self.finish()) };
        match home {
            Home::File { file, compared, asks_about_rows } => {
                if *asks_about_rows && known.is_none() {
                    self.check_no_table_has_appeared(compared)?;
                }
                self.check_no_rival_has_appeared(&new, *file, compared)?;
                self.record_file(text, *file);
            }
            Home::Project { reading, part, .. } => {
                self.steps.push(Step::PartRead { text, part: part.clone(), reading: reading.clone() });
                if let Some((id, _)) = self.waiting_at(reading, part) {
                    self.steps.push(Step::Unsettle { id, record: None });
                }
            }
        }
        if known.is_some_and(|known| known.name != new.text.name) {
            self.steps.push(Step::Rename { text, name: new.text.name.to_owned() });
        }

        let earlier = known.map(|known| self.catalogue.fields_to_inherit(&known)).unwrap_or_default();
        let heir =
            Inheritance { keeps_read: false, unknown_is_correction: false }.apply(&new.fields, &earlier);
        if heir.fields != earlier {
            self.steps.push(Step::Describe { text, fields: heir.fields });
        }
        self.report.fields_left_behind = heir.left_behind;
        Ok(self.finish())
    }

    /// Two exports of the same data can have any names, so a new table must have been compared with every other.
    pub(super) fn check_no_table_has_appeared(&mut self, compared: &[DocumentId]) -> Result<(), Refusal> {
        self.expect(Lookup::Tables);
        let has_appeared = self.catalogue.shown_tables().iter().any(|table| !compared.contains(table));
        if has_appeared { Err(Refusal::TableChanged) } else { Ok(()) }
    }

    /// Two imports that each found no table to replace would otherwise both count.
    fn check_no_rival_has_appeared(
        &mut self,
        new: &Candidate<'a>,
        file: Option<Hash>,
        compared: &[DocumentId],
    ) -> Result<(), Refusal> {
        let related = self.with_name_or_file(new, file);
        let is_rival = |id: DocumentId| self.catalogue.table(id).is_some() && self.catalogue.is_current(id);
        if related.iter().any(|text| is_rival(text.id) && !compared.contains(&text.id)) {
            return Err(Refusal::TableChanged);
        }
        Ok(())
    }
}
