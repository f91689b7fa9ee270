//! Plans rounds and their hand-ins.

use super::{Candidate, Planner};
use crate::fields::{is_same_name, named};
use crate::records::{Place, Pupil, Round, RoundKey, RoundState};
use crate::texts::digest;
use crate::{AUTHOR, DownloadedHandIn, Field, Origin, ROUND, ROUND_NAME_MAX, ROUNDS_MAX, Refusal, Step};
use base::ids::DocumentId;

/// The key of a round that a download has restored. It differs from the original's, so no old link opens that round.
fn key_of_copy(original: Option<RoundKey>, name: &str) -> RoundKey {
    RoundKey(digest(&(original, name)))
}

impl DownloadedHandIn {
    /// Whether it was handed in to this round. The download may also be that of a copy.
    fn is_of(&self, round: &Round) -> bool {
        round.key == self.key && round.name == self.round
            || self.key == Some(key_of_copy(round.key, &round.name))
    }
}

impl<'a> Planner<'a> {
    pub(super) fn open_round(&mut self, name: &str, key: RoundKey) -> Result<(), Refusal> {
        if self.has_round_called(name) {
            return Err(Refusal::RoundExists(name.to_owned()));
        }

        self.add_round(name.to_owned(), key, RoundState::Open).map(drop)
    }

    fn add_round(&mut self, name: String, key: RoundKey, state: RoundState) -> Result<Round, Refusal> {
        let number = self.catalogue.rounds.keys().next_back().map_or(1, |latest| latest.saturating_add(1));
        if number > ROUNDS_MAX {
            return Err(Refusal::TooManyRounds);
        }

        // Rounds are never removed, so any that is opened meanwhile has this number.
        self.round(number);
        let round = Round { number, key: Some(key), name, state };
        self.save_round(round.clone());
        Ok(round)
    }

    fn has_round_called(&self, name: &str) -> bool {
        self.catalogue.rounds.values().any(|round| is_same_name(&round.name, name))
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

        let place = self.place_of_pupil(number, pupil);
        let drafts = self.at_place(place.clone(), &new);
        let stands = self.replace(&new, drafts.clone());
        if drafts.iter().any(|draft| draft.id == stands && draft.name != new.text.name) {
            self.steps.push(Step::Rename { text: stands, name: new.text.name.to_owned() });
        }
        self.steps.push(Step::Place { text: stands, place });
        Ok(stands)
    }

    /// A pupil who types her name as the teacher has corrected it is still the same pupil.
    fn place_of_pupil(&mut self, round: u32, pupil: &Pupil) -> Place {
        let own = Place::HandIn { round, pupil: pupil.clone() };
        if !self.catalogue.sources_at(&own).is_empty() {
            return own;
        }

        for source in self.catalogue.sources_of_browser(round, pupil.browser) {
            let source = &self.catalogue.sources[&source];
            let current = self.catalogue.live_versions(source).pop().and_then(|id| self.text(id));
            let author = current.and_then(|text| named(text.values, AUTHOR));
            if author.is_some_and(|author| Pupil::new(pupil.browser, author) == *pupil) {
                return source.place.clone();
            }
        }
        own
    }

    /// Puts a text of a room's download into its own round, or else into a closed copy of that. It undoes no later correction.
    pub(super) fn restore_hand_in(
        &mut self,
        new: &Candidate<'a>,
        origin: &DownloadedHandIn,
    ) -> Result<DocumentId, Refusal> {
        self.check_manages()?;
        let rounds = &self.catalogue.rounds;
        let original = rounds.values().find(|round| origin.is_of(round));
        let copy = rounds.values().find(|round| round.key == Some(key_of_copy(origin.key, &origin.round)));
        let place_in = |round: &Round| Place::HandIn { round: round.number, pupil: origin.pupil.clone() };

        // The room that was downloaded has nothing to learn from its download. A copy may, from a later one.
        if let Some(current) = original.and_then(|round| self.at_place(place_in(round), new).pop()) {
            return Ok(current.id);
        }
        let drafts = copy.map(|round| self.at_place(place_in(round), new)).unwrap_or_default();
        let has_content =
            |id: &DocumentId| self.texts.text(*id).is_some_and(|old| old.content == new.text.content);
        if let Some(current) =
            drafts.iter().find(|current| self.catalogue.versions_of(current.id).iter().any(has_content))
        {
            return Ok(current.id);
        }

        // A text may have been deleted so that the class does not see it.
        let original = original.filter(|round| round.state != RoundState::Revealed && drafts.is_empty());
        let round = match original.or(copy) {
            Some(round) => self.round(round.number).ok_or(Refusal::NoRound)?.clone(),
            None => self.add_copy_of_round(origin)?,
        };

        let mut fields = new.fields.clone();
        for (_, label) in
            fields.iter_mut().filter(|(name, label)| is_same_name(name, ROUND) && label.value == origin.round)
        {
            label.value.clone_from(&round.name);
        }
        let text = self.replace(&Candidate { fields, ..*new }, drafts);
        if let Some(title) = new.text.name.strip_prefix(&format!("{}/", origin.round))
            && round.name != origin.round
        {
            self.steps.push(Step::Rename { text, name: format!("{}/{title}", round.name) });
        }
        self.steps.push(Step::Place { text, place: place_in(&round) });
        Ok(text)
    }

    fn add_copy_of_round(&mut self, origin: &DownloadedHandIn) -> Result<Round, Refusal> {
        let wanted: String =
            origin.round.chars().filter(|letter| !letter.is_control()).take(ROUND_NAME_MAX).collect();
        let mut name = wanted.clone();
        let mut number = 1;
        while self.has_round_called(&name) {
            number += 1;
            name = format!("{wanted} ({number})");
        }
        self.add_round(name, key_of_copy(origin.key, &origin.round), RoundState::Closed)
    }
}
