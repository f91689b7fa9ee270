//! Puts the judgement of the kept rooms into words, for the status, the page and the probes.

use super::AppState;
use crate::mesh::problem;
use base::ids::RoomName;
use node::api::{Problem, ProblemCode, QuorumView};
use rooms::Trouble;
use std::mem::discriminant;

/// Whom the words are for. Only the holder of the relay's secret learns the ids of rooms, and the paths of files.
#[derive(Clone, Copy, PartialEq)]
pub enum Audience {
    Operator,
    Others,
    /// Those who have a link to the room in question.
    Room,
}

impl Audience {
    pub fn of(is_operator: bool) -> Audience {
        if is_operator { Audience::Operator } else { Audience::Others }
    }

    /// `the room class-7b-x and 3 others`
    pub fn name(self, room: &RoomName, count: usize) -> String {
        match (self, count) {
            (Audience::Room, _) => "this room".to_owned(),
            (Audience::Others, 1) => "a kept room".to_owned(),
            (Audience::Others, _) => format!("{count} kept rooms"),
            (Audience::Operator, 1) => format!("the room {room}"),
            (Audience::Operator, 2) => format!("the room {room} and one other"),
            (Audience::Operator, _) => format!("the room {room} and {} others", count - 1),
        }
    }
}

/// Lowers the main room's tolerance to that of the weakest kept room, and returns one problem for each kind of trouble.
pub fn of_all(state: &AppState, quorum: &mut QuorumView, audience: Audience) -> Vec<Problem> {
    let Some(judgement) = state.rooms.as_ref().map(|rooms| rooms.judgement()) else { return Vec::new() };
    let kinds = judgement.troubles.chunk_by(|one, other| discriminant(&one.0) == discriminant(&other.0));
    let mut problems: Vec<Problem> = kinds.map(|all| describe(state, &all[0], all.len(), audience)).collect();

    // One machine tolerates no failure in any case. Its three nodes are there to show elections.
    let relays = state.mesh.as_ref().map_or(1, |mesh| mesh.names().len());
    let Some((least, room)) = judgement.weakest.as_ref().filter(|_| relays > 1 || quorum.machines > 1) else {
        return problems;
    };
    let is_only_weakness = least.machines == 0 && quorum.machines_can_lose > 0;
    quorum.can_lose = quorum.can_lose.min(least.voters as u32);
    quorum.machines_can_lose = quorum.machines_can_lose.min(least.machines as u32);
    if is_only_weakness && problems.is_empty() {
        let message = format!(
            "Kept rooms are stored only on relays, so {} survives fewer failures than the main room.",
            audience.name(room, 1)
        );
        problems.push(problem(
            ProblemCode::OneServerVotes,
            message,
            "Run a relay on each machine, and on three at least.",
        ));
    }
    problems
}

/// The trouble of one kept room.
pub fn of_room(state: &AppState, room: &RoomName) -> Option<Problem> {
    let judgement = state.rooms.as_ref()?.judgement();
    judgement
        .troubles
        .iter()
        .find(|(_, troubled)| troubled == room)
        .map(|found| describe(state, found, 1, Audience::Room))
}

/// `count` rooms have this kind of trouble.
pub fn describe(
    state: &AppState,
    (trouble, room): &(Trouble, RoomName),
    count: usize,
    audience: Audience,
) -> Problem {
    let rooms = audience.name(room, count);
    match trouble {
        Trouble::TextsLost => problem(
            ProblemCode::TextsLost,
            format!("Parts of texts are lost in {rooms}."),
            "With the room's link, `wordraft status` names them. Add them again from their files or a backup, or delete them.",
        ),
        Trouble::TextsUnavailable => problem(
            ProblemCode::TextsUnavailable,
            format!("Parts of texts in {rooms} are on no relay that is online."),
            "Start the other relays. With the room's link, `wordraft status` names the texts.",
        ),
        Trouble::Failed { relay, why } if audience == Audience::Operator => {
            let name = state
                .mesh
                .as_ref()
                .and_then(|mesh| mesh.names().remove(relay))
                .unwrap_or_else(|| relay.to_string());
            let remedy = "Replace no other machine until this is fixed. The relay tries again by itself.";
            problem(ProblemCode::NodeStopped, format!("The relay {name} cannot run {rooms}: {why}."), remedy)
        }
        Trouble::Failed { .. } => problem(
            ProblemCode::NodeStopped,
            format!("A relay cannot use its copy of {rooms}."),
            "With the link that a relay prints, `wordraft status` says why.",
        ),
        Trouble::Stalled => problem(
            ProblemCode::CopiesMissing,
            format!("The relays make no progress in copying {rooms}."),
            "Start all relays. With the room's link, `wordraft status` says what it lacks. If its voters are lost, recover or delete it: see Rooms in the manual.",
        ),
        Trouble::OneVoter => problem(
            ProblemCode::OneServerVotes,
            format!("Only one relay votes in {rooms}, so nothing can be written there."),
            "Start the relay that is away. If it is lost, run `wordraft relays remove`.",
        ),
        Trouble::Copying => problem(
            ProblemCode::CopiesMissing,
            format!("The relays are still copying or checking {rooms}."),
            "Wait for that before you stop a machine: `wordraft safe-to stop --wait`.",
        ),
    }
}
