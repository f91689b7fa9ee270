//! The checkers' findings, in plain words.

use crate::words::{Parsed, name};
use crate::world::World;
use linearizability::{Answer, Operation, Request};
use simulation::checker::Violation;
use trace::MemberId;

/// A guarantee that the checkers watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Property {
    pub name: &'static str,
    pub meaning: &'static str,
}

const ELECTION: Property =
    Property { name: "election safety", meaning: "A term must have at most one leader." };
const LEADER: Property =
    Property { name: "leader completeness", meaning: "Every later leader must have all committed entries." };
const STATE: Property = Property {
    name: "state machine safety",
    meaning: "All servers must apply the same entries in the same order.",
};
const DURABILITY: Property = Property {
    name: "durability",
    meaning: "A server's votes and acknowledged entries must survive its crash.",
};
const LINEARIZABILITY: Property = Property {
    name: "linearizability",
    meaning: "Clients must get the answers that a single server could have given, one request at a time.",
};
const OPERATION: Property =
    Property { name: "normal operation", meaning: "A server must start from its disk, and keep running." };

impl Property {
    pub(crate) fn named(name: &str) -> Parsed<Property> {
        let all = [ELECTION, LEADER, STATE, DURABILITY, LINEARIZABILITY, OPERATION];
        let unknown = || format!("the properties are {}", trace::list(all.map(|property| property.name)));
        all.into_iter().find(|property| property.name == name).ok_or_else(unknown)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Verdict {
    pub property: Property,
    pub text: String,
    pub(crate) members: Vec<MemberId>,
}

impl Verdict {
    pub(crate) fn of(violation: &Violation, world: &World) -> Verdict {
        let who = |node: &_| name(world.member(*node));
        // The label that an entry has where it is committed, apart from on the accused member.
        let committed = |index: &raft::Index, accused: &_| {
            let others = (0..world.nodes.len()).filter(|member| *member != world.member(*accused));
            let mut states =
                others.map(|member| world.state(member)).filter(|state| state.commit >= index.get());
            let label =
                states.find_map(|state| state.entry(index.get())).map(|entry| format!(" ({})", entry.label));
            format!("entry {index}{}", label.unwrap_or_default())
        };
        let (property, nodes, text) = match violation {
            Violation::TwoLeaders { term, first, second } => (
                ELECTION,
                vec![*first, *second],
                format!("{} and {} have both won term {term}.", who(first), who(second)),
            ),
            Violation::TwoVotes { node, term, first, second } => (
                ELECTION,
                vec![*node],
                format!(
                    "{} has voted for both {} and {} in term {term}.",
                    who(node),
                    who(first),
                    who(second)
                ),
            ),
            Violation::ForgottenVote { node, term, candidate } => {
                let text = format!(
                    "{} has forgotten its vote for {}, and could vote again in term {term}.",
                    who(node),
                    who(candidate)
                );
                (DURABILITY, vec![*node], text)
            }
            Violation::IncompleteLeader { node, term, index } => {
                let text = format!(
                    "{} leads term {term} without {}, which was committed.",
                    who(node),
                    committed(index, node)
                );
                (LEADER, vec![*node], text)
            }
            Violation::OtherEntry { node, index } => (
                STATE,
                vec![*node],
                format!("{} has committed something else in place of {}.", who(node), committed(index, node)),
            ),
            Violation::OtherState { index } => {
                (STATE, vec![], format!("The servers have different data after entry {index}."))
            }
            Violation::ForgottenEntries { node, index, .. } => (
                DURABILITY,
                vec![*node],
                format!("{} had acknowledged entry {index}, but its disk does not have it.", who(node)),
            ),
            Violation::NotLinearizable(violation) => {
                let text =
                    format!("No order of the requests explains why {}.", told(&violation.contradiction));
                (LINEARIZABILITY, vec![world.nodes[violation.contradiction.client as usize]], text)
            }
            other => {
                let named = |text: String, node: &_| text.replace(&format!("{node:?}"), &who(node));
                (OPERATION, vec![], world.nodes.iter().fold(format!("{other}."), named))
            }
        };
        Verdict { property, text, members: nodes.into_iter().map(|node| world.member(node)).collect() }
    }
}

fn told(Operation { client, key, request, answered, .. }: &Operation) -> String {
    let what = match (request, answered.map(|(_, answer)| answer)) {
        (_, Some(Answer::Found(Some((value, _))))) => format!("{key} is {value}"),
        (_, Some(Answer::Found(None))) => format!("{key} does not exist"),
        (Request::Increase(by), Some(Answer::Counted(value))) => format!("{key}+{by} gives {value}"),
        _ => format!("its write of {key} succeeded"),
    };
    format!("{} told its client that {what}", name(*client as usize))
}
