//! Plans rounds and their hand-ins.

use super::{Candidate, Planner};
use crate::fields::is_same_name;
use crate::records::{Place, Pupil, Round, RoundKey, RoundState};
use crate::reserved::{AUTHOR, ROUND};
use crate::{Field, Origin, ROUNDS_MAX, Refusal, Step};
use base::ids::DocumentId;

impl<'a> Planner<'a> {
    pub(super) fn open_round(&mut self, name: &str, key: RoundKey) -> Result<(), Refusal> {
        if self.catalogue.rounds.values().any(|round| is_same_name(&round.name, name)) {
            return Err(Refusal::RoundExists(name.to_owned()));
        }

        let number = self.catalogue.rounds.keys().next_back().map_or(1, |latest| latest.saturating_add(1));
        if number > ROUNDS_MAX {
            return Err(Refusal::TooManyRounds);
        }

        // Rounds are never removed, so any that is opened meanwhile has this number.
        self.round(number);
        self.save_round(Round { number, key: Some(key), name: name.to_owned(), state: RoundState::Open });
        Ok(())
    }

    pub(super) fn set_round(&mut self, number: u32, state: RoundState) -> Result<(), Refusal> {
        let round = self.round(number).ok_or(Refusal::NoRound)?;
        self.save_round(Round { state, ..round.clone() });
        Ok(())
    }

    fn save_round(&mut self, round: Round) {
        self.report.round = Some(round.clone());
        self.steps.push(Step::Round(round));
    }

    /// Drafts stay as earlier versions.
    pub(super) fn hand_in(
        &mut self,
        new: &Candidate<'a>,
        number: u32,
        pupil: &Pupil,
    ) -> Result<DocumentId, Refusal> {
        self.check_manages()?;
        let round = self.round(number).ok_or(Refusal::NoRound)?;
        if round.state != RoundState::Open && !new.is_stored {
            return Err(Refusal::RoundClosed);
        }

        // These are only labels, by which questions select and group the texts.
        let mut fields = new.fields.clone();
        for (name, value) in [(ROUND, round.name.as_str()), (AUTHOR, new.text.by.map_or("", |by| by.name))] {
            fields.insert(name.to_owned(), Field { value: value.to_owned(), origin: Origin::Read });
        }
        let new = Candidate { fields: self.spelt(&fields), ..*new };

        let place = Place::HandIn { round: number, pupil: pupil.clone() };
        let drafts = self.at_place(place.clone(), &new);
        let stands = self.replace(&new, drafts.clone());
        if drafts.iter().any(|draft| draft.id == stands && draft.name != new.text.name) {
            self.steps.push(Step::Rename { text: stands, name: new.text.name.to_owned() });
        }
        self.steps.push(Step::Place { text: stands, place });
        Ok(stands)
    }
}
