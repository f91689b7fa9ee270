//! The last change of leader, told in steps from the timeline, with a slow replay.
//!
//! The winner reports who voted for it. Without that report, the story names only what Raft guarantees.

use crate::page::browser::format::{self, seconds};
use crate::page::state::crash::Member;
use crate::page::state::model::Model;
use base::ids::{JobId, NodeId};
use base::time::{Duration, Time};
use gloo_timers::callback::Timeout;
use node::api::{Happening, MemberView, What};
use node::wire::peer::Votes;
use std::collections::VecDeque;
use yew::prelude::*;

const STEPS: usize = 4;

/// Enough to read one step aloud.
const STEP_MS: u32 = 3000;

/// A leader that is closed or stopped disconnects within this time of its handover.
const LEAVING_TIME_MAX: Duration = Duration::from_secs(2);

/// Why a leader stopped leading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    Disconnected,
    /// It handed over, by itself or on request.
    Transfer,
    /// This tab had the relay drop its messages.
    Crash,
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
        let before = happenings.get(index + 1).map(|happening| &happening.what);
        match has_left {
            _ if matches!(before, Some(What::LeaderHandsOver { .. })) => Cause::Transfer,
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
    pub former: (NodeId, String),
    former_term: u64,
    pub cause: Cause,
    pub winner: (NodeId, String),
    pub term: u64,
    micros: u64,
    /// The former leader disconnected at about the time of the election.
    was_leaving: bool,
    /// A slow count has been started since, or another election has begun.
    pub is_earlier: bool,
    /// With the names of those whose votes made the majority.
    pub votes: Option<(Votes, Vec<String>)>,
}

impl Election {
    /// `None` if this page has not seen a leader change.
    pub fn last(model: &Model, crashed: Option<&Member>) -> Option<Election> {
        let mut election = Election::of_events(&model.happenings)?;
        let view = model.cluster.as_ref()?;
        if crashed.is_some_and(|it| (it.node, it.term) == (election.former.0, election.former_term)) {
            election.cause = Cause::Crash;
        }

        let is_slow = |job: &JobId| model.jobs.get(job).is_some_and(|job| job.is_slow());
        let mut since =
            model.happenings.iter().take_while(|it| !matches!(it.what, What::LeaderElected { .. }));
        let has_new_count =
            since.any(|it| matches!(&it.what, What::JobSubmitted { job, .. } if is_slow(job)));
        election.is_earlier = has_new_count || view.term != election.term || !view.quorum.healthy;

        let votes = view.votes.clone().filter(|votes| votes.term == election.term);
        let named = |votes: Votes| {
            let names = votes.granted.iter().map(|node| model.name_of(*node)).collect();
            (votes, names)
        };
        Some(Election { votes: votes.map(named), ..election })
    }

    fn of_events(happenings: &VecDeque<Happening>) -> Option<Election> {
        let mut events = happenings.iter().enumerate();
        let (winner, term, micros) = events.find_map(|(_, happening)| match &happening.what {
            What::LeaderElected { node, name, term, after_micros } => {
                Some(((*node, name.clone()), *term, *after_micros))
            }
            _ => None,
        })?;
        events.find_map(|(index, Happening { at, what })| {
            let What::LeaderLost { node, name, term: former_term } = what else { return None };
            let former = (*node, name.clone());
            let cause = Cause::of(happenings, index, *node);
            let was_leaving = happenings.iter().any(|other| {
                matches!(other.what, What::MemberLeft { node, .. } if node == former.0)
                    && other.at.since(*at).max(at.since(other.at)) < LEAVING_TIME_MAX
            });
            Some(Election {
                at: *at,
                former,
                former_term: *former_term,
                cause,
                winner: winner.clone(),
                term,
                micros,
                was_leaving,
                is_earlier: false,
                votes: None,
            })
        })
    }

    fn steps(&self) -> [String; STEPS] {
        let Election { former: (_, former), winner: (_, winner), term, .. } = self;
        [
            match self.cause {
                Cause::Disconnected => format!("{former}, the leader, disconnects."),
                Cause::Crash => format!("{former}, the leader, crashes. Its heartbeats stop."),
                Cause::Transfer | Cause::Other if self.was_leaving => {
                    format!("{former} is closing, and first hands over to {winner}.")
                }
                Cause::Transfer => format!("{former} hands over to {winner}."),
                Cause::Other => format!("{former} stops leading."),
            },
            match self.cause {
                Cause::Transfer => format!("{winner} votes for itself, and asks the others for their votes."),
                Cause::Crash => {
                    format!("{winner} times out, votes for itself, and asks the others for their votes.")
                }
                _ => format!("{winner} notices, votes for itself, and asks the others for their votes."),
            },
            match &self.votes {
                Some((votes, names)) => format!(
                    "{} {} yes. With its own vote, {winner} has {} of {}.",
                    format::list(names),
                    if names.len() == 1 { "says" } else { "say" },
                    names.len() + 1,
                    votes.asked.len() + 1
                ),
                None => "A majority says yes. Each voter has one vote per term.".to_owned(),
            },
            // A member may learn of both leaders at once, and then cannot time the election.
            match self.micros {
                ..1000 => format!("{winner} leads. Term {term} has begun."),
                // The account of the crash has the time, which includes the timeout.
                _ if self.cause == Cause::Crash => format!("{winner} leads. Term {term} has begun."),
                micros => format!("{winner} leads in term {term}, after {}.", seconds(micros)),
            },
        ]
    }

    pub fn had_voter(&self, node: NodeId) -> bool {
        node == self.former.0 || self.votes.as_ref().is_some_and(|(votes, _)| votes.asked.contains(&node))
    }

    /// What a voter did in a step, or nothing.
    pub fn part_of(&self, member: &MemberView, step: usize) -> String {
        let votes = self.votes.as_ref().map(|(votes, _)| votes);
        let part = match (step, member.node == self.former.0, member.node == self.winner.0) {
            (0, true, _) if self.cause == Cause::Disconnected => "Disconnects.",
            (0, true, _) if self.cause == Cause::Crash => "Crashes.",
            (0, true, _) => "Stops leading.",
            (1, _, true) => "Asks: “Vote for me!”",
            (2, _, true) => "Counts a majority of votes.",
            (2, ..) if votes.is_some_and(|votes| votes.granted.contains(&member.node)) => "Says yes.",
            (2, ..) if votes.is_some_and(|votes| votes.late.contains(&member.node)) => {
                "Says yes, too late to matter."
            }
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
    let step = props.step.clone();
    let is_playing = use_state_eq(|| false);
    let next = |step: Option<usize>| Some(step.map_or(0, |step| step + 1)).filter(|next| *next < STEPS);
    use_effect_with((*step, *is_playing), {
        let setter = step.setter();
        move |&(now, is_playing)| {
            let timer =
                (is_playing && now.is_some()).then(|| Timeout::new(STEP_MS, move || setter.set(next(now))));
            move || drop(timer)
        }
    });
    use_effect_with(props.election.as_ref().map(|election| election.term), {
        let step = step.setter();
        move |_| step.set(None)
    });
    let Some(election) = &props.election else { return Html::default() };
    let go = |to: Option<usize>, plays: bool| {
        let step = step.clone();
        let is_playing = is_playing.clone();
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
        <div id="election" class={election.is_earlier.then_some("earlier")}>
            <div>
                <h3>{ format!("{} election, at {}", if election.is_earlier { "An earlier" } else { "Last" }, format::clock(election.at)) }</h3>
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
            Election::of_events(&events.collect()).map(|election| election.cause)
        };
        assert_eq!(cause(&[&elected(ash)]), None);
        assert_eq!(cause(&[&elected(ash), &left, &lost, &elected(birch)]), Some(Cause::Disconnected));
        assert_eq!(cause(&[&elected(ash), &lost, &elected(birch), &transferred]), Some(Cause::Transfer));
        let hands_over = What::LeaderHandsOver { node: ash, name: String::new() };
        assert_eq!(
            cause(&[&elected(ash), &hands_over, &lost, &left, &elected(birch)]),
            Some(Cause::Transfer)
        );
        assert_eq!(cause(&[&left, &elected(ash), &transferred, &lost, &elected(birch)]), Some(Cause::Other));
    }
}
