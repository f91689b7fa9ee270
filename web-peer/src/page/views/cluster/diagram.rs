//! Draws an election as a space-time diagram: a line for each voter, and an arrow for each message.
//!
//! It shows the order of events, not their times. Coordinates are percentages, so that the lines meet the rows of voters at any size.

use super::election::{Cause, Election};
use base::ids::NodeId;
use node::api::MemberView;
use yew::prelude::*;

/// Where the former leader stops, the winner asks, it has won, and it sends heartbeats.
const STOPS: f32 = 13.0;
const ASKS: f32 = 24.0;
const WINS: f32 = 62.0;
const BEATS: f32 = 80.0;

/// How far a message travels.
const FLIGHT: f32 = 13.0;

type Point = (f32, f32);

/// Draws the steps up to `step`, or all. The steps below it and the rows tell the same story in words.
pub fn draw(election: &Election, voters: &[&MemberView], step: Option<usize>) -> Html {
    let y_of = |row: usize| (row as f32 + 0.5) * 100.0 / voters.len() as f32;
    let y = |node: &NodeId| voters.iter().position(|voter| voter.node == *node).map(y_of);
    let Some(winner) = y(&election.winner.0) else { return Html::default() };
    let is_lost = |node: &NodeId| {
        *node == election.former.0 && matches!(election.cause, Cause::Disconnected | Cause::Crash)
    };
    let votes = election.votes.as_ref().map(|(votes, _)| votes.clone()).unwrap_or_default();

    // Later arrivals lie further right, so that arrows do not cover each other.
    let answers = || votes.granted.iter().chain(&votes.late);
    let arrival = |node: &NodeId| {
        let rank = answers().position(|other| other == node).unwrap_or(votes.asked.len());
        ASKS + FLIGHT + 8.0 * rank as f32 / votes.asked.len().max(1) as f32
    };

    // 1. The former leader stops, unless it is elected again.
    let stop = y(&election.former.0).filter(|y| *y != winner).map(|y| {
        let says = match election.cause {
            Cause::Disconnected => "disconnects",
            Cause::Crash => "crashes",
            Cause::Transfer | Cause::Other => "stops leading",
        };
        html! { <>{ line("reign", (0.0, y), (STOPS, y)) }{ number(1, (4.0, y)) }{ label(says, (1.0, y)) }</> }
    });

    // 2. The winner asks for votes.
    let requests = votes.asked.iter().filter_map(|node| {
        Some(line(if is_lost(node) { "lost" } else { "arrow" }, (ASKS, winner), (arrival(node), y(node)?)))
    });

    // 3. The votes that it needed arrive before it wins, and the others after that.
    let yeses = answers().enumerate().filter_map(|(rank, node)| {
        let from = (arrival(node) + 1.0, y(node)?);
        let is_late = rank >= votes.granted.len();
        let place = if is_late { rank + 1 } else { rank };
        let to = WINS + 3.0 * (place as f32 - votes.granted.len() as f32);
        let (class, says) = if is_late { ("arrow late", "late yes") } else { ("arrow yes", "yes") };
        Some(html! { <>{ line(class, from, (to, winner)) }{ label(says, from) }</> })
    });

    // 4. It sends heartbeats.
    let followers = voters
        .iter()
        .enumerate()
        .filter(|(row, voter)| y_of(*row) != winner && voter.online && !is_lost(&voter.node));
    let beats = followers.map(|(row, _)| line("arrow late", (BEATS, winner), (BEATS + FLIGHT, y_of(row))));

    let steps = [
        stop.unwrap_or_default(),
        html! { <>{ for requests }{ number(2, (ASKS, winner)) }</> },
        html! { <>{ for yeses }{ line("reign", (WINS, winner), (BEATS, winner)) }{ number(3, (WINS, winner)) }</> },
        html! { <>{ for beats }{ line("reign", (BEATS, winner), (100.0, winner)) }{ number(4, (BEATS, winner)) }</> },
    ];
    let shown = steps.into_iter().enumerate().take(step.map_or(usize::MAX, |step| step + 1));
    html! {
        <svg id="diagram" aria-hidden="true">
            <marker id="head" viewBox="0 0 8 8" refX="9" refY="4" markerWidth="10" markerHeight="10" markerUnits="userSpaceOnUse" orient="auto">
                <path d="M0 0L8 4L0 8z" />
            </marker>
            { for (0..voters.len()).map(|row| line("life", (0.0, y_of(row)), (100.0, y_of(row)))) }
            { for shown.map(|(at, parts)| html! { <g key={at} class={(step == Some(at)).then_some("now")}>{ parts }</g> }) }
        </svg>
    }
}

fn percent(value: f32) -> String {
    format!("{value:.2}%")
}

fn line(class: &'static str, from: Point, to: Point) -> Html {
    html! { <line {class} x1={percent(from.0)} y1={percent(from.1)} x2={percent(to.0)} y2={percent(to.1)} /> }
}

fn number(step: u8, (x, y): Point) -> Html {
    html! { <><circle cx={percent(x)} cy={percent(y)} r="13" /><text class="step" x={percent(x)} y={percent(y)}>{ step }</text></> }
}

fn label(text: &'static str, (x, y): Point) -> Html {
    html! { <text x={percent(x)} y={percent(y)} dx="4" dy="1.9em">{ text }</text> }
}
