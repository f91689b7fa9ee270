//! The last change of leader, told in steps from the timeline, with a slow replay.
//!
//! Members do not report how each of them voted, so the story names only what this node has seen or what Raft guarantees.

use super::super::format::{self, seconds};
use base::ids::NodeId;
use base::time::Time;
use gloo_timers::callback::Timeout;
use node::api::{Happening, MemberView, What};
use std::collections::VecDeque;
use yew::prelude::*;

const STEPS: usize = 4;

/// Enough to read one step aloud.
const STEP_MS: u32 = 3000;

/// Why a leader stopped leading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    Disconnected,
    /// A manager asked for another leader.
    Transfer,
    /// It stepped down, or its heartbeats stopped.
    Other,
}

impl Cause {
    /// The cause of the [`What::LeaderLost`] at `index`. The newest event comes first.
    pub fn of(happenings: &VecDeque<Happening>, index: usize, leader: NodeId) -> Cause {
        let newer = happenings.range(..index).rev().map(|happening| &happening.what);
        let mut newer = newer.take_while(|what| !matches!(what, What::LeaderLost { .. }));
        let has_left = happenings.range(index..).find_map(|happening| match happening.what {
            What::MemberLeft { node, .. } if node == leader => Some(true),
            What::MemberJoined { node, .. } | What::LeaderElected { node, .. } if node == leader => {
                Some(false)
            }
            _ => None,
        });
        match has_left {
            Some(true) => Cause::Disconnected,
            // A transfer is logged once it has succeeded.
            _ if newer.any(|what| matches!(what, What::LeadershipTransferred { .. })) => Cause::Transfer,
            _ => Cause::Other,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Election {
    at: Time,
    former: (NodeId, String),
    cause: Cause,
    winner: (NodeId, String),
    term: u64,
    micros: u64,
}

impl Election {
    /// `None` if this page has not seen a leader change.
    pub fn last(happenings: &VecDeque<Happening>) -> Option<Election> {
        let mut events = happenings.iter().enumerate();
        let (winner, term, micros) = events.find_map(|(_, happening)| match &happening.what {
            What::LeaderElected { node, name, term, after_micros } => {
                Some(((*node, name.clone()), *term, *after_micros))
            }
            _ => None,
        })?;
        events.find_map(|(index, Happening { at, what })| {
            let What::LeaderLost { node, name, .. } = what else { return None };
            let (former, cause) = ((*node, name.clone()), Cause::of(happenings, index, *node));
            Some(Election { at: *at, former, cause, winner: winner.clone(), term, micros })
        })
    }

    fn steps(&self) -> [String; STEPS] {
        let Election { former: (_, former), winner: (_, winner), term, .. } = self;
        [
            match self.cause {
                Cause::Disconnected => format!("{former}, the leader, disconnects."),
                Cause::Transfer => format!("{former} hands over to {winner}."),
                Cause::Other => format!("{former} stops leading."),
            },
            format!("{winner} votes for itself, and asks the others for their votes."),
            "A majority says yes. Each voter has one vote per term, and refuses a candidate with an older log.".to_owned(),
            // A member may learn of both leaders at once, and then cannot time the election.
            match self.micros {
                ..1000 => format!("{winner} leads. Term {term} has begun."),
                micros => format!("{winner} leads in term {term}, after {}.", seconds(micros)),
            },
        ]
    }

    /// What a voter did in a step, or nothing.
    pub fn part_of(&self, member: &MemberView, step: usize) -> String {
        let part = match (step, member.node == self.former.0, member.node == self.winner.0) {
            (0, true, _) if self.cause == Cause::Disconnected => "Disconnects.",
            (0, true, _) => "Stops leading.",
            (1, _, true) => "Asks: “Vote for me!”",
            (2, _, true) => "Counts a majority of votes.",
            (3, _, true) => "Leads, and sends heartbeats.",
            _ => "",
        };
        part.to_owned()
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub election: Option<Election>,
    /// The step on show, or `None` for the present.
    pub step: UseStateHandle<Option<usize>>,
}

#[component]
pub fn Replay(props: &Props) -> Html {
    let (step, is_playing) = (props.step.clone(), use_state_eq(|| false));
    let next = |step: Option<usize>| Some(step.map_or(0, |step| step + 1)).filter(|next| *next < STEPS);
    use_effect_with((*step, *is_playing), {
        let setter = step.setter();
        move |&(now, is_playing)| {
            let timer =
                (is_playing && now.is_some()).then(|| Timeout::new(STEP_MS, move || setter.set(next(now))));
            move || drop(timer)
        }
    });
    let Some(election) = &props.election else {
        let hint = "To see an election, make another voter the leader, or close the leader’s tab.";
        return html! { <div id="election"><p class="quiet">{ hint }</p></div> };
    };
    let go = |to: Option<usize>, plays: bool| {
        let (step, is_playing) = (step.clone(), is_playing.clone());
        move |_: MouseEvent| {
            step.set(to);
            is_playing.set(plays);
        }
    };
    let item = |(at, text): (usize, String)| {
        html! { <li aria-current={(*step == Some(at)).then_some("step")}><b>{ at + 1 }</b>{ format::sentence(text) }</li> }
    };
    let is_replaying = *is_playing && step.is_some();
    html! {
        <div id="election">
            <div>
                <h3>{ format!("Last election, at {}", format::clock(election.at)) }</h3>
                <p class="choices">
                    <button aria-label="Previous step" onclick={go(step.and_then(|step| step.checked_sub(1)), false)}>{ "‹" }</button>
                    <button id="replay" onclick={go((!is_replaying).then_some(0), !is_replaying)}>
                        { if is_replaying { "Stop" } else { "Replay slowly" } }
                    </button>
                    <button aria-label="Next step" onclick={go(next(*step), false)}>{ "›" }</button>
                </p>
            </div>
            <ol>{ for election.steps().into_iter().enumerate().map(item) }</ol>
        </div>
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn a_handover_is_not_a_loss() {
        let [ash, birch] = [1, 2].map(|id| NodeId::from_bytes([id; 10]));
        let elected = |node| What::LeaderElected { node, name: String::new(), term: 2, after_micros: 5 };
        let lost = What::LeaderLost { node: ash, name: String::new(), term: 1 };
        let left = What::MemberLeft { node: ash, name: String::new() };
        let transferred = What::LeadershipTransferred { node: birch, name: String::new(), by: None };
        let cause = |oldest_first: &[&What]| {
            let events =
                oldest_first.iter().rev().map(|what| Happening { at: Time::ZERO, what: (*what).clone() });
            Election::last(&events.collect()).map(|election| election.cause)
        };
        assert_eq!(cause(&[&elected(ash)]), None);
        assert_eq!(cause(&[&elected(ash), &left, &lost, &elected(birch)]), Some(Cause::Disconnected));
        assert_eq!(cause(&[&elected(ash), &lost, &elected(birch), &transferred]), Some(Cause::Transfer));
        assert_eq!(cause(&[&left, &elected(ash), &transferred, &lost, &elected(birch)]), Some(Cause::Other));
    }
}
