//! Plans what people do with the trash.

use super::Planner;
use crate::records::{Place, Why};
use crate::{Refusal, Step, TRASH_DAYS_MAX};
use base::ids::DocumentId;

impl Planner<'_> {
    fn check_trashed(&mut self, id: DocumentId) -> Result<Why, Refusal> {
        self.text(id);
        self.catalogue.why_trashed(id).ok_or(Refusal::NotInTrash(id))
    }

    pub(super) fn recover(&mut self, ids: &[DocumentId]) -> Result<(), Refusal> {
        for id in ids {
            // The next reading of its file would remove it again.
            if self.check_trashed(*id)? == Why::LeftFile {
                self.steps.push(Step::Place { text: *id, place: Place::Loose });
            }
            self.recover_with_versions(*id);
        }
        Ok(())
    }

    pub(super) fn recover_with_versions(&mut self, id: DocumentId) {
        let why = self.catalogue.why_trashed(id);
        let versions = self.catalogue.source_of(id).map_or(&[][..], |source| &source.versions);
        for &version in versions {
            let went_with_it = why != Some(Why::OldVersion) && self.catalogue.why_trashed(version) == why;
            if (version == id || went_with_it) && !self.report.recovered.contains(&version) {
                self.steps.push(Step::Recover(version));
                self.report.recovered.push(version);
            }
        }
    }

    pub(super) fn erase(&mut self, ids: &[DocumentId]) -> Result<(), Refusal> {
        for id in ids {
            self.check_trashed(*id)?;
            self.steps.push(Step::Erase(*id));
            self.report.erased.push(*id);
        }
        Ok(())
    }

    pub(super) fn keep_trash_for(&mut self, days: u16) -> Result<(), Refusal> {
        if days > TRASH_DAYS_MAX {
            return Err(Refusal::PeriodTooLong);
        }
        self.steps.push(Step::KeepTrashFor { days });
        Ok(())
    }
}
