//! The conditions of `when` and `expect`.

use crate::clients::Outcome;
use crate::verdict::Property;
use crate::words::{Parsed, key, member, members, number, value};
use crate::world::World;
use trace::{Entry, MemberId, Process, State};

/// Entries are named by their labels, such as `x=7`, `n+1` or `term 3`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Condition {
    Not(Box<Condition>),
    /// At least one of them does.
    Leads(Vec<MemberId>),
    Follows(MemberId, Vec<MemberId>),
    InTerm(MemberId, u64),
    /// Some log has the entry at least so many times.
    Holds(Vec<MemberId>, String, usize),
    KnowsThatHas(MemberId, MemberId, String),
    Committed(Vec<MemberId>, String),
    /// In the most advanced state.
    Value(String, u64),
    /// The outcome of the latest write or read.
    Write(Outcome),
    Read(Outcome),
    Violated(Property),
}

impl Condition {
    pub fn parse(text: &str, servers: usize) -> Parsed<Condition> {
        let words: Vec<&str> = text.split(' ').collect();
        let (one, all) = (|word| member(word, servers), || (0..servers).collect());
        let not = |condition| Condition::Not(Box::new(condition));
        Ok(match words[..] {
            ["not", ref rest @ ..] => not(Condition::parse(&rest.join(" "), servers)?),
            ["nobody", "leads"] => not(Condition::Leads(all())),
            ["one", "of", ref who @ .., "leads"] => Condition::Leads(members(who, servers)?),
            [who, "leads"] => Condition::Leads(vec![one(who)?]),
            [who, "follows", "nobody"] => not(Condition::Follows(one(who)?, all())),
            [who, "follows", "a", "leader"] => Condition::Follows(one(who)?, all()),
            [who, "follows", leader] => Condition::Follows(one(who)?, vec![one(leader)?]),
            [who, "is", "in", "term", term] => Condition::InTerm(one(who)?, number(term, 0, 9_999)?),
            ["no", "log", "holds", ref label @ ..] => not(Condition::Holds(all(), entry(label)?, 1)),
            [who, "holds", ref label @ .., "twice"] => Condition::Holds(vec![one(who)?], entry(label)?, 2),
            [who, "holds", ref label @ ..] => Condition::Holds(vec![one(who)?], entry(label)?, 1),
            [who, "knows", "that", other, "has", ref label @ ..] => {
                Condition::KnowsThatHas(one(who)?, one(other)?, entry(label)?)
            }
            [who, "has", "committed", ref label @ ..] => Condition::Committed(vec![one(who)?], entry(label)?),
            [ref label @ .., "is", "committed"] => Condition::Committed(all(), entry(label)?),
            ["the", "write", ref rest @ ..] => Condition::Write(outcome(rest)?),
            ["the", "read", ref rest @ ..] => Condition::Read(outcome(rest)?),
            [ref name @ .., "is", "violated"] => Condition::Violated(Property::named(&name.join(" "))?),
            [name, "is", number] => Condition::Value(key(name)?, value(number)?),
            _ => {
                return Err(format!(
                    "“{text}” is not a condition like “A leads”, “C holds x=7” or “x=7 is committed”"
                ));
            }
        })
    }

    pub fn holds(&self, world: &World, violated: Option<Property>) -> bool {
        let any = |members: &[MemberId], test: &dyn Fn(&State) -> bool| {
            members.iter().any(|it| test(world.state(*it)))
        };
        let has = |state: &State, label: &str, last: u64| {
            state.log.iter().filter(|entry: &&Entry| entry.label == label && entry.index <= last).count()
        };
        match self {
            Condition::Not(condition) => !condition.holds(world, violated),
            Condition::Leads(members) => any(members, &State::leads),
            Condition::Follows(member, leaders) => {
                let state = world.state(*member);
                state.process != Process::Crashed
                    && !state.leads()
                    && state.leader.is_some_and(|it| leaders.contains(&it))
            }
            Condition::InTerm(member, term) => world.state(*member).term == *term,
            Condition::Holds(members, label, times) => {
                any(members, &|state| has(state, label, u64::MAX) >= *times)
            }
            Condition::KnowsThatHas(leader, follower, label) => {
                let state = world.state(*leader);
                state
                    .matched
                    .iter()
                    .any(|(member, index)| member == follower && has(state, label, *index) > 0)
            }
            Condition::Committed(members, label) => {
                any(members, &|state| has(state, label, state.commit) > 0)
            }
            Condition::Value(key, value) => world.value_of(key) == Some(*value),
            Condition::Write(outcome) => world.clients.latest(false) == Some(*outcome),
            Condition::Read(outcome) => world.clients.latest(true) == Some(*outcome),
            Condition::Violated(property) => violated == Some(*property),
        }
    }
}

fn entry(words: &[&str]) -> Parsed<String> {
    match (words, words.first().and_then(|word| word.find(['=', '+']))) {
        (["term", term], _) => Ok(format!("term {}", number(term, 0, 9_999)?)),
        ([write], Some(at)) => {
            Ok(format!("{}{}{}", key(&write[..at])?, &write[at..=at], value(&write[at + 1..])?))
        }
        _ => Err("name an entry like “x=7”, “n+1” or “term 3”".to_owned()),
    }
}

fn outcome(words: &[&str]) -> Parsed<Outcome> {
    Ok(match *words {
        ["is", "waiting"] => Outcome::Waiting,
        ["has", "succeeded"] => Outcome::Succeeded,
        ["has", "failed"] => Outcome::Failed,
        ["is", "unknown"] => Outcome::Unknown,
        ["returns", "nothing"] => Outcome::Found(None),
        ["returns", number] => Outcome::Found(Some(value(number)?)),
        _ => {
            return Err("a request “is waiting”, “has succeeded”, “has failed”, “is unknown” or “returns 1”"
                .to_owned());
        }
    })
}
