//! The checkers' findings, in plain words.

use crate::words::Parsed;
use base::ids::NodeId;
use linearizability::{Answer, Operation, Request};
use simulation::checker::Violation;
use trace::{MemberId, Micros, Tracer};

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
    meaning: "A server's votes, and all that it has acknowledged, must survive its crash.",
};
const LINEARIZABILITY: Property = Property {
    name: "linearizability",
    meaning: "Clients must get the answers that a single server could have given, one request at a time.",
};
const OPERATION: Property =
    Property { name: "normal operation", meaning: "A server must start from its disk, and keep running." };

// Only the simulator's runs can violate these.
const CORRECTNESS: Property =
    Property { name: "correctness", meaning: "Texts must come back unchanged, and counts must be exact." };
const LIVENESS: Property = Property {
    name: "liveness",
    meaning: "Once the faults end, the cluster must elect a leader, finish its jobs, and be ready for the next failure.",
};
const VOTERS: Property = Property {
    name: "voter eligibility",
    meaning: "A member without a disk can vanish with its votes, so it must not vote while another has a disk.",
};
const ROOM: Property =
    Property { name: "room ownership", meaning: "Only one cluster may ever acknowledge writes in a room." };
const KEPT_ROOMS: Property = Property {
    name: "kept rooms",
    meaning: "A room that sleeps must be as safe as the main room, and no relay may decide about it alone.",
};
const REDUNDANCY: Property = Property {
    name: "redundancy",
    meaning: "A cluster on three machines must survive the loss of any one, with all of its texts.",
};
const CONNECTIONS: Property = Property {
    name: "connection order",
    meaning: "A member's latest connection must replace its earlier ones, or messages would go nowhere.",
};
const SENDERS: Property =
    Property { name: "authenticity", meaning: "A message must come from the member that it names." };

impl Property {
    fn of(violation: &Violation) -> Property {
        use Violation::*;
        match violation {
            TwoLeaders { .. } | TwoVotes { .. } => ELECTION,
            IncompleteLeader { .. } => LEADER,
            OtherEntry { .. } | OtherState { .. } | CommitWentBack { .. } => STATE,
            ForgottenVote { .. } | ForgottenEntries { .. } | Lost { .. } => DURABILITY,
            NotLinearizable(_) | Keys(_) => LINEARIZABILITY,
            Fatal { .. } | NoStart { .. } => OPERATION,
            Workload(_) => CORRECTNESS,
            NoRecovery(_) | TooSlow(_) | Livelock { .. } => LIVENESS,
            MemoryVotes { .. } => VOTERS,
            Unreserved { .. } | Unrecorded { .. } | TwoClusters { .. } | RoomLost { .. } => ROOM,
            Room(..) => KEPT_ROOMS,
            TextLost { .. } | MachineMajority { .. } => REDUNDANCY,
            TwoSeats { .. } => CONNECTIONS,
            Forged { .. } => SENDERS,
        }
    }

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
}

impl Verdict {
    /// Describes a violation, and makes it the last step of the trace. `server_of` finds the member that a client uses.
    pub(crate) fn announce(
        violation: &Violation,
        tracer: &mut Tracer,
        at: Micros,
        server_of: fn(u32) -> Option<MemberId>,
    ) -> Verdict {
        let text = explain(violation, tracer, server_of);
        let members: Vec<MemberId> = tracer
            .nodes()
            .filter(|(node, _)| text.contains(&format!("{node:?}")))
            .map(|(_, member)| member)
            .collect();
        let text = tracer.nodes().fold(text, |text, (node, member)| {
            let name = &tracer.trace().members[member].name;
            text.replace(&node.to_string(), name).replace(&format!("{node:?}"), name)
        });
        tracer.note(at, &members, "violation", format!("The checker stops the run. {text}"));
        Verdict { property: Property::of(violation), text }
    }
}

/// The text names members by their ids.
fn explain(violation: &Violation, tracer: &Tracer, server_of: fn(u32) -> Option<MemberId>) -> String {
    use Violation::*;
    match violation {
        TwoLeaders { term, first, second } => format!("{first} and {second} have both won term {term}."),
        TwoVotes { node, term, first, second } => {
            format!("{node} has voted for both {first} and {second} in term {term}.")
        }
        ForgottenVote { node, term, candidate } => {
            format!("{node} has forgotten its vote for {candidate}, and could vote again in term {term}.")
        }
        IncompleteLeader { node, term, index } => format!(
            "{node} leads term {term} without {}, which was committed.",
            committed(tracer, *index, *node)
        ),
        OtherEntry { node, index } => {
            format!("{node} has committed something else in place of {}.", committed(tracer, *index, *node))
        }
        OtherState { index } => format!("The servers have different data after entry {index}."),
        CommitWentBack { node, before, after } => {
            format!("{node} has lowered its commit index from {before} to {after}.")
        }
        ForgottenEntries { node, index, .. } => {
            format!("{node} had acknowledged entry {index}, but its disk does not have it.")
        }
        Lost { node, what } => format!("After a crash, {node} has lost {what}."),
        NotLinearizable(violation) => {
            let server =
                tracer.nodes().find(|(_, member)| Some(*member) == server_of(violation.contradiction.client));
            let told =
                server.map_or("a client was told".to_owned(), |(node, _)| format!("{node} told its client"));
            format!("No order of the requests explains why {told} that {}.", answer(&violation.contradiction))
        }
        Keys(why) => format!("The clients' answers contradict each other: {why}."),
        Workload(why) => format!("The reason is that {why}."),
        NoRecovery(missing) => {
            format!("The cluster has not recovered in time. The checker was waiting for {missing}.")
        }
        TooSlow(what) => format!("The cluster works, but too slowly: {what}."),
        Livelock { steps } => format!("The cluster is still busy after {steps} events."),
        MemoryVotes { memory, disk } => {
            format!("The voters include both {memory}, which has no disk, and {disk}, which has one.")
        }
        Unreserved { node } => {
            format!("{node} has stored data, although its room may still be given to another cluster.")
        }
        Unrecorded { .. } => {
            "A relay has reserved the room before a majority of the relays had recorded that.".to_owned()
        }
        TwoClusters { .. } => "A second cluster in the same room has acknowledged a request.".to_owned(),
        RoomLost { node } => {
            format!(
                "{node} is refused for good, because another cluster has taken the room from the one with the data."
            )
        }
        Room(room, violation) => format!("The kept room {room} {violation}."),
        TextLost { .. } => "The last copy of a part of a stored text has been deleted.".to_owned(),
        MachineMajority { votes, voters } => {
            format!("One machine now has {votes} of the {voters} votes, which were spread over three.")
        }
        Forged { from, to } => {
            format!("{to} has received a message in the name of {from}, which never sent it.")
        }
        TwoSeats { node } => {
            format!("A relay keeps an old connection of {node}, although it knows of a newer one.")
        }
        Fatal { node, message } => format!("{node} has stopped: {message}."),
        NoStart { node, message } => format!("{node} cannot start from its disk: {message}."),
    }
}

/// Names an entry with the label that it has where it is committed, apart from on the accused member.
fn committed(tracer: &Tracer, index: raft::Index, accused: NodeId) -> String {
    let others = tracer
        .nodes()
        .filter(|(node, _)| *node != accused)
        .map(|(_, member)| tracer.trace().members[member].state());
    let entry = others.filter(|state| state.commit >= index.get()).find_map(|state| state.entry(index.get()));
    format!("entry {index}{}", entry.map(|entry| format!(" ({})", entry.label)).unwrap_or_default())
}

fn answer(Operation { key, request, answered, .. }: &Operation) -> String {
    match (request, answered.map(|(_, answer)| answer)) {
        (_, Some(Answer::Found(Some((value, _))))) => format!("{key} is {value}"),
        (_, Some(Answer::Found(None))) => format!("{key} does not exist"),
        (Request::Increase(by), Some(Answer::Counted(value))) => format!("{key}+{by} gives {value}"),
        _ => format!("its write of {key} succeeded"),
    }
}
