//! The messages as a space-time diagram: one line per member, and time to the right.
//!
//! Coordinates are percentages, so the diagram fits any box. Its attributes suffice for a saved picture, and the style sheet
//! only replaces the colours.

use crate::Ui;
use crate::player::Player;
use crate::room::View;
use trace::{MemberId, Message, Micros, Process, Trace};
use yew::prelude::*;

/// Where the present is. To its right are the messages that are still on their way.
const NOW: f64 = 80.0;
/// The past that is shown, as a multiple of a message's usual delay.
const DELAYS_SHOWN: Micros = 6;
const MESSAGES_MAX: usize = 300;
/// Labels on one line keep this distance.
const LABEL_GAP: f64 = 14.0;

struct Frame {
    now: Micros,
    span: Micros,
    rows: Vec<MemberId>,
}

impl Frame {
    fn x(&self, at: Micros) -> f64 {
        NOW + (at as f64 - self.now as f64) / self.span as f64 * NOW
    }

    fn y(&self, member: MemberId) -> f64 {
        (self.rows.partition_point(|other| *other < member) as f64 + 0.5) * 100.0 / self.rows.len() as f64
    }

    /// Where a message is at a time.
    fn point(&self, message: &Message, at: Micros) -> (f64, f64) {
        let flight = message.due_at - message.sent_at;
        let share = match flight {
            0 if message.lost_at.is_some() => 0.8,
            0 => 1.0,
            _ => (at - message.sent_at) as f64 / flight as f64,
        };
        (self.x(at), self.y(message.from) + (self.y(message.to) - self.y(message.from)) * share)
    }
}

fn percent(value: f64) -> String {
    format!("{value:.2}%")
}

fn line((x1, y1): (f64, f64), (x2, y2): (f64, f64), marker: Option<&'static str>) -> Html {
    html! { <line x1={percent(x1)} y1={percent(y1)} x2={percent(x2)} y2={percent(y2)} marker-end={marker} /> }
}

/// The median delay of the first messages, which is the same throughout a run.
fn usual_delay(trace: &Trace) -> Micros {
    let delays =
        trace.messages.iter().map(|message| message.due_at - message.sent_at).filter(|delay| *delay > 0);
    let mut delays: Vec<Micros> = delays.take(100).collect();
    delays.sort_unstable();
    delays.get(delays.len() / 2).copied().unwrap_or(10_000).clamp(2_000, 20_000)
}

/// With `ui`, a click on a message that is on its way loses it.
pub fn messages(player: &Player, ui: Option<&Ui>) -> Html {
    let trace = player.trace();
    let frame = Frame { now: player.now, span: usual_delay(trace) * DELAYS_SHOWN, rows: player.rows() };
    let is_visible = |(_, message): &(usize, &Message)| {
        message.lost_at.unwrap_or(message.due_at) + frame.span > frame.now
            && [message.from, message.to].iter().all(|end| frame.rows.contains(end))
    };
    let shown: Vec<(usize, &Message)> =
        player.sent().iter().enumerate().rev().take(MESSAGES_MAX).filter(is_visible).collect();
    // The live view has only the latest messages, and so does not know when a leader was replaced.
    let is_live = ui.is_some_and(|ui| ui.model.room == Some(View::Live));
    let received = &player.sentence().received;
    let mut labels: Vec<(MemberId, f64, &Message)> = Vec::new();
    for (_, message) in
        shown.iter().filter(|(number, message)| !message.is_routine || received.contains(number))
    {
        let x = frame.x(message.sent_at);
        if x > 0.0 && labels.iter().all(|(row, other, _)| *row != message.from || other - x > LABEL_GAP) {
            labels.push((message.from, x, message));
        }
    }
    html! {
        <g font-size="12" fill="none" stroke="currentColor" color="#17202c" class="ink">
            <marker id="arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse" orient="auto">
                <path d="M0 0 8 4 0 8z" fill="currentColor" stroke="none" />
            </marker>
            <g class="present" color="#ffe680" stroke-width="10">{ line((NOW, 0.0), (NOW, 100.0), None) }</g>
            { for frame.rows.iter().map(|member| lifeline(player, &frame, *member, is_live)) }
            { for shown.iter().rev().map(|(number, message)| arrow(player, &frame, message, received.contains(number), ui)) }
            <g fill="currentColor" stroke="#fff" stroke-width="3" paint-order="stroke" class="labels">
                { for labels.into_iter().map(|(row, x, message)| html! {
                    <text x={percent(x)} y={percent(frame.y(row))} dy={if message.to > row { "-7" } else { "16" }} text-anchor="middle">
                        { message.label.clone() }
                    </text>
                }) }
            </g>
        </g>
    }
}

/// Thick while the member leads, and dotted while it does not run.
fn lifeline(player: &Player, frame: &Frame, member: MemberId, is_live: bool) -> Html {
    let (trace, start) = (player.trace(), frame.now.saturating_sub(frame.span));
    let look = |step: usize| {
        let state = trace.members[member].state_after(step);
        (state.leads(), state.process == Process::Running)
    };
    let first = if is_live { player.step } else { trace.step_at(start).min(player.step) };
    let mut changes = vec![(0.0, look(first))];
    for step in (first + 1..=player.step).filter(|step| look(*step) != look(step - 1)) {
        changes.push((frame.x(trace.steps[step].at), look(step)));
    }
    let (y, ends) = (frame.y(member), changes.iter().skip(1).map(|(x, _)| *x).chain([NOW]));
    html! {
        <>
            { for changes.iter().zip(ends).map(|(&(x, (leads, runs)), end)| html! {
                <g stroke-width={if leads { "4" } else { "1" }} stroke-dasharray={(!runs).then_some("2 6")} opacity={(!leads).then_some("0.6")}>
                    { line((x, y), (end, y), None) }
                </g>
            }) }
            <text class="initial" x="100%" y={percent(y)} dy="4" text-anchor="end" fill="currentColor" stroke="none" display="none">
                { trace.names(&[member]) }
            </text>
        </>
    }
}

fn arrow(player: &Player, frame: &Frame, message: &Message, is_current: bool, ui: Option<&Ui>) -> Html {
    let lost_at = message.lost_at.filter(|_| message.is_lost_by(player.now, player.step));
    let is_flying = player.is_in_flight(message);
    let start = (frame.x(message.sent_at), frame.y(message.from));
    let end = frame.point(message, lost_at.unwrap_or(message.due_at));
    let names = [message.from, message.to].map(|member| player.trace().names(&[member]));
    let action = format!("lose {} to {}", names[0], names[1]);
    let onclick =
        ui.filter(|ui| is_flying && ui.model.can_act()).map(|ui| ui.on(move |model, _| model.act(&action)));
    let is_faint = message.is_routine && !is_current;
    html! {
        <g opacity={is_faint.then_some("0.25")} stroke-width={if is_current { "2.5" } else { "1.25" }} stroke-dasharray={is_flying.then_some("4 3")}>
            { line(start, end, lost_at.is_none().then_some("url(#arrow)")) }
            if lost_at.is_some() {
                <text class="lost" x={percent(end.0)} y={percent(end.1)} dy="6" font-size="18" text-anchor="middle" color="#a92c1c"
                    fill="currentColor" stroke="none">{ "×" }</text>
            }
            if onclick.is_some() {
                <g class="target" stroke="transparent" stroke-width="12" stroke-dasharray="none" {onclick}>
                    <title>{ "Lose this message" }</title>
                    { line(start, end, None) }
                </g>
            }
        </g>
    }
}
