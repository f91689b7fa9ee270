//! Rounds of hand-ins. A round is a key, and its texts are ordinary ones with the field `round`. See `docs/decisions/0018-hand-ins.md`.

use super::{ServiceResult, if_found, request_error};
use crate::driver::NodeHandle;
use api::{HandInView, HandedIn, ROUND_FIELD, ROUNDS_MAX, RoundState};
use base::ids::{DocumentId, NodeId};
use node::api::{Consistency, ErrorCode, KeyQuery, RequestError};
use node::authorship::{AUTHOR, author_in};
use node::program::Level;
use node::sources::{REPLACED_BY, own_fields};
use node::state_machine::{Author, Condition, Document, FIELDS_MAX, Key, TextFields};
use questions::fields::{ValueKey, normalised, value_of};
use serde::{Deserialize, Serialize};
use stored::chosen::AllFields;

const KEY_PREFIX: &str = "wordraft/rounds/";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Round {
    pub number: u32,
    pub name: String,
    pub state: RoundState,
}

impl Round {
    /// The name of a text with this title. Equal texts of different rounds must not pass for copies.
    pub fn text_name(&self, title: &str) -> String {
        format!("{}/{title}", self.name)
    }

    /// Names are equal if a selection could not tell them apart.
    fn is_called(&self, name: &str) -> bool {
        ValueKey::of(&normalised(name)) == ValueKey::of(&self.name)
    }

    fn view(&self, text: &Document, fields: Option<&TextFields>) -> HandedIn {
        let title = text.name.strip_prefix(&self.text_name("")).unwrap_or(&text.name);
        let author = fields.and_then(author_in).unwrap_or_default();
        HandedIn { id: text.id, title: title.to_owned(), author: author.to_owned(), added_at: text.added_at }
    }
}

fn key_of(number: u32) -> Key {
    format!("{KEY_PREFIX}{number}").parse().expect("it is short and not empty")
}

fn is_by(text: &Document, pupil: NodeId) -> bool {
    text.by.as_ref().is_some_and(|by| by.id == pupil)
}

impl NodeHandle {
    /// The latest comes first.
    pub(crate) async fn rounds(&self) -> ServiceResult<Vec<Round>> {
        let query = KeyQuery { prefix: KEY_PREFIX.to_owned(), after: None, limit: ROUNDS_MAX, values: true };
        let keys = self.keys(query, Consistency::Linearizable).await?.keys;
        let mut rounds: Vec<Round> =
            keys.iter().filter_map(|key| serde_json::from_slice(key.value.as_ref()?).ok()).collect();
        rounds.sort_by_key(|round| std::cmp::Reverse(round.number));
        Ok(rounds)
    }

    pub(crate) async fn round(&self, number: u32) -> ServiceResult<Round> {
        let key = if_found(self.key(key_of(number), Consistency::Linearizable).await)?;
        let round = key.and_then(|key| serde_json::from_slice(&key.value?).ok());
        round.ok_or_else(|| request_error(ErrorCode::NotFound, "there is no such round", "check the link"))
    }

    pub(crate) async fn open_round(&self, name: &str) -> ServiceResult<Round> {
        // Below that level, a text does not record who has added it.
        if self.cluster().await?.level < Level::RETENTION {
            let message =
                format!("hand-ins need protocol level {}, which this room has not reached", Level::RETENTION);
            return Err(conflict(message, "try again in a moment, or update the room's members"));
        }

        let rounds = self.rounds().await?;
        let number = rounds.first().map_or(1, |latest| latest.number.saturating_add(1));
        if number > ROUNDS_MAX {
            return Err(conflict(format!("a room has at most {ROUNDS_MAX} rounds"), "create another room"));
        }

        // Texts that have this value already would be revealed with the round.
        let round = Round { number, name: normalised(name), state: RoundState::Open };
        let catalogue = self.catalogue().await?;
        let values = catalogue.fields.values().filter_map(|fields| value_of(fields, ROUND_FIELD));
        if rounds.iter().map(|other| &other.name).chain(values).any(|taken| round.is_called(taken)) {
            return Err(conflict(format!("there is a round called \"{name}\""), "choose another name"));
        }
        self.save_round(&round, Condition::Absent).await?;
        Ok(round)
    }

    pub(crate) async fn save_round(&self, round: &Round, condition: Condition) -> ServiceResult<()> {
        let value = serde_json::to_vec(round).expect("it has only strings and numbers");
        let put = self.put_key(key_of(round.number), condition, value.into(), None).await?;
        put.map(drop).map_err(|_| conflict("the rounds were changed meanwhile".to_owned(), "try again"))
    }

    /// All that a pupil may learn of a round.
    pub(crate) async fn hand_ins(&self, round: &Round, pupil: Option<NodeId>) -> ServiceResult<HandInView> {
        let catalogue = self.catalogue().await?;
        let view = |text: &Document| round.view(text, catalogue.fields.get(&text.id));
        let is_own = |text: &&Document| pupil.is_some_and(|pupil| is_by(text, pupil));
        // A text without the field was interrupted, and has to be handed in again.
        let is_in_round = |text: &&Document| {
            let name = catalogue.fields.get(&text.id).and_then(|fields| value_of(fields, ROUND_FIELD));
            name.is_some_and(|name| round.is_called(name))
        };
        let replaced = catalogue.sources().replaced();
        let texts =
            catalogue.texts.iter().filter(is_in_round).filter(|text| !replaced.contains_key(&text.id));
        let own = texts.clone().filter(is_own).max_by_key(|text| (text.added_at, text.id)).map(view);

        let mut others = Vec::new();
        if round.state == RoundState::Revealed {
            others.extend(texts.filter(|text| !is_own(text)).map(view));
            others.sort_by_cached_key(|text| super::sort_key(&text.author));
        }
        Ok(HandInView { name: round.name.clone(), state: round.state, own, others })
    }

    /// Lets a pupil's `new` text take the place and the fields of the earlier ones, in one command.
    pub(crate) async fn accept_hand_in(
        &self,
        round: &Round,
        pupil: &Author,
        new: &Document,
    ) -> ServiceResult<()> {
        let catalogue = self.catalogue().await?;
        let order = |text: &Document| (text.added_at, text.id);
        let mut own: Vec<&Document> = catalogue.texts.iter().filter(|text| is_by(text, pupil.id)).collect();
        own.sort_by_key(|text| order(text));

        // Of two that are sent at once, the later one removes the other.
        own.retain(|text| order(text) < order(new));
        let earlier = own.iter().rev().find_map(|text| catalogue.fields.get(&text.id));
        let mut fields = own_fields(earlier);
        fields.retain(|name, _| ![AUTHOR, ROUND_FIELD].iter().any(|set| name.eq_ignore_ascii_case(set)));
        fields.insert(AUTHOR.to_owned(), pupil.name.clone());
        fields.insert(ROUND_FIELD.to_owned(), round.name.clone());

        let mut changes = AllFields::from([(new.id, fields)]);
        let has_space =
            |id: &DocumentId| catalogue.fields.get(id).is_none_or(|fields| fields.len() < FIELDS_MAX);
        for old in own.iter().filter(|old| has_space(&old.id)) {
            changes.insert(old.id, [(REPLACED_BY.to_owned(), new.id.to_string())].into());
        }
        self.set_fields(changes).await?;

        for old in own {
            // A running count can prevent this. The text no longer counts, and goes with the next correction.
            let _stays_as_a_version = self.delete_document(old.id).await;
        }
        Ok(())
    }
}

fn conflict(message: String, hint: &str) -> RequestError {
    request_error(ErrorCode::Conflict, message, hint)
}
