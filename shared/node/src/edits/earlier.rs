//! Below the catalogue's level, the same planner works on what the released fields and keys say, and its steps become released
//! commands. They are not atomic together, and there are no projects and no trash.

use super::{Progress, Stage, Wish, Work};
use crate::api::{Reply, RequestError};
use crate::context::Env;
use crate::program::Level;
use crate::proposals::Change;
use crate::state_machine::{
    Command, Condition, KeyChange, KeyOperation, Lent, NewText, StateMachine, TextFields, Uploaded,
    content_of,
};
use crate::{errors, requests};
use base::ids::DocumentId;
use catalogue::reserved::{REPLACED_BY, ROUND_KEY_PREFIX, is_own_field};
use catalogue::{
    Catalogue, Edit, IndexKey, Placement, Plan, Query, Refusal, Report, Round, Step, Texts as _, Upload,
};
use std::collections::{BTreeMap, VecDeque};

#[derive(Debug)]
pub(super) enum Released {
    Add(Command),
    Change(Change),
}

impl Work<'_, '_> {
    /// Whether no released command or key can serve the request.
    pub(super) fn needs_catalogue(&self) -> bool {
        match &self.pending.wish {
            Wish::Upload(_, upload) => matches!(
                upload.placement,
                Placement::Project { .. } | Placement::Table(_) | Placement::Nowhere
            ),
            Wish::Edit(edit) => !matches!(
                edit,
                Edit::MakeCurrent(_) | Edit::Separate(_) | Edit::OpenRound { .. } | Edit::SetRound { .. }
            ),
            Wish::Query(query) => matches!(query, Query::Files { .. } | Query::TextsOfFile(_)),
        }
    }

    fn is_about_round(&self) -> bool {
        matches!(
            self.pending.wish,
            Wish::Upload(_, Upload { placement: Placement::HandIn { .. }, .. })
                | Wish::Edit(Edit::OpenRound { .. } | Edit::SetRound { .. })
        )
    }

    pub(super) fn plan_released(&mut self) -> Progress {
        if self.needs_catalogue() {
            return Err(errors::unsupported_level(self.env, Level::CATALOGUE));
        }
        // Below that level, a text does not record who has added it.
        if self.is_about_round() && self.env.machine.state().programs.level() < Level::RETENTION {
            return Err(errors::unsupported_level(self.env, Level::RETENTION));
        }

        let machine = &self.env.machine;
        let catalogue = converted(machine, &self.pending.wish);
        if let Wish::Query(query) = &self.pending.wish {
            return Ok(Some(Reply::Catalogue(catalogue.answer(query, &Lent(machine)))));
        }

        let Plan { commit, mut report } = self.plan_with(&catalogue).map_err(errors::refused)?;
        let mut commands = changes(self.env, &catalogue, commit.steps, &mut report)?;
        // The state machine compares a repeated upload with the first.
        match (self.uploaded(&report), &self.pending.wish) {
            (Some(Uploaded::Repeated { .. }), _) | (_, Wish::Edit(_) | Wish::Query(_)) => {}
            (_, Wish::Upload(text, _)) => commands.push_front(Released::Add(text.clone().released_command())),
        }
        self.send(report, commands)
    }

    pub(super) fn send(&mut self, report: Report, mut commands: VecDeque<Released>) -> Progress {
        match commands.pop_front() {
            Some(Released::Add(command)) => {
                requests::submit(self.env, self.proposals, self.request, command)?
            }
            Some(Released::Change(change)) => {
                requests::change_texts(self.env, self.proposals, self.request, change)?
            }
            None => return self.read(Stage::Confirming(report)),
        }
        self.pending.stage = Stage::Sending(report, commands);
        Ok(None)
    }

    /// A round or a hand-in that has missed the conversion would be lost to the catalogue, so it is planned once more.
    pub(super) fn confirm(&mut self, report: Report) -> Progress {
        let machine = &self.env.machine;
        if !machine.has_catalogue() || !self.is_about_round() {
            return self.reply(report);
        }
        if machine.pending_conversion().is_some() {
            return self.read_later(Stage::Confirming(report));
        }

        match self.plan_with(machine.catalogue()) {
            Ok(plan) => self.commit(plan),
            Err(Refusal::RoundExists(_)) => self.reply(report),
            Err(refusal) => Err(errors::refused(refusal)),
        }
    }
}

impl NewText {
    pub(crate) fn released_command(self) -> Command {
        let NewText { id, name, blocks, retention, origin } = self;
        match origin {
            Some(origin) => Command::AddText { id, name, blocks, retention, origin },
            None => Command::AddDocument { id, name, blocks, retention },
        }
    }
}

/// The part of the catalogue that a request depends on, as the conversion would make it.
fn converted(machine: &StateMachine, wish: &Wish) -> Catalogue {
    let texts = Lent(machine);
    let mut catalogue = Catalogue::default();
    for value in machine.round_keys() {
        catalogue.convert_round(&value);
    }

    let like =
        |name: &str, content| IndexKey::all(name, content).into_iter().flat_map(|key| texts.indexed(key));
    let relevant: Vec<DocumentId> = match wish {
        Wish::Upload(_, Upload { placement: Placement::HandIn { .. }, .. })
        | Wish::Query(Query::HandIns { .. }) => machine.state().fields.all().keys().copied().collect(),
        Wish::Upload(_, Upload { placement: Placement::New { .. }, .. }) => Vec::new(),
        Wish::Upload(text, _) => like(&text.name, content_of(&text.blocks)).collect(),
        Wish::Edit(Edit::MakeCurrent(ids) | Edit::Separate(ids)) => ids
            .iter()
            .filter_map(|id| texts.text(*id))
            .flat_map(|text| like(text.name, text.content))
            .collect(),
        Wish::Edit(_) | Wish::Query(_) => Vec::new(),
    };
    for id in relevant {
        catalogue.convert_text(id, &texts);
    }
    catalogue
}

/// The released commands that have the effect of these steps. The report says what the level leaves undone.
fn changes(
    env: &Env,
    catalogue: &Catalogue,
    steps: Vec<Step>,
    report: &mut Report,
) -> Result<VecDeque<Released>, RequestError> {
    let state = env.machine.state();
    let mut commands = VecDeque::new();
    let mut fields = BTreeMap::<DocumentId, TextFields>::new();
    let mut set = |text: DocumentId, name: &str, value: String| {
        fields.entry(text).or_default().insert(name.to_owned(), value);
    };

    for step in steps {
        match step {
            Step::Describe { text, fields: wanted } => {
                for name in state.fields.of(text).keys().filter(|name| is_own_field(name)) {
                    set(text, name, String::new());
                }
                for (name, field) in wanted {
                    set(text, &name, field.value);
                }
            }
            Step::Supersede { old, new } => {
                set(old, REPLACED_BY, new.to_string());
                set(new, REPLACED_BY, String::new());
            }
            Step::Separate(text) => set(text, REPLACED_BY, String::new()),
            Step::Rename { text, name } => commands.push_back(Released::Change(Change::Name(text, name))),
            Step::Round(round) => {
                commands.push_back(Released::Change(Change::Key(key_change(catalogue, &round))))
            }
            Step::Place { .. } | Step::Label { .. } => {}
            _ => return Err(errors::unsupported_level(env, Level::CATALOGUE)),
        }
    }

    // Such a round has no random key.
    if let Some(round) = &mut report.round {
        round.key = None;
    }
    if state.programs.level() < Level::SEQUENCES {
        report.kept.append(&mut report.replaced);
        report
            .fields_left_behind
            .extend(fields.into_values().flat_map(TextFields::into_keys).filter(|name| is_own_field(name)));
    } else if !fields.is_empty() {
        commands.push_front(Released::Change(Change::Fields(fields)));
    }
    Ok(commands)
}

fn key_change(catalogue: &Catalogue, round: &Round) -> KeyChange {
    KeyChange {
        key: format!("{ROUND_KEY_PREFIX}{}", round.number).parse().expect("it is short and not empty"),
        condition: if catalogue.rounds.contains_key(&round.number) {
            Condition::Any
        } else {
            Condition::Absent
        },
        operation: KeyOperation::Put { value: round.to_key().into(), ttl: None },
    }
}
