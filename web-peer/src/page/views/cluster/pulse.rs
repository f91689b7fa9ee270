//! The leader's heartbeats and new entries, as they happen. They drift from right to left, so a silent leader leaves a gap.

use crate::page::browser::format::count;
use crate::page::browser::navigation::View;
use crate::page::state::controller::use_controller;
use base::ids::NodeId;
use bridge::Heartbeat;
use std::collections::VecDeque;
use std::rc::Rc;
use yew::prelude::*;

/// A leader beats faster than the eye can follow, so rounds in between are left out.
const BEAT_INTERVAL_MS: f64 = 450.0;

/// As many as are in sight for the length of their animation.
const BEATS_MAX: usize = 20;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// The members that have a row, and whether heartbeats reach them.
    pub rows: Vec<(NodeId, bool)>,
    /// If it is this tab, its node still sends heartbeats, which the relay drops.
    pub silenced: Option<NodeId>,
    /// The index of the leader's last entry.
    pub last: u64,
    pub is_hidden: bool,
}

#[derive(Clone)]
struct Beat {
    heartbeat: Heartbeat,
    at: f64,
    last: u64,
    has_entries: bool,
}

#[derive(Default)]
struct Beats(VecDeque<Beat>);

impl Reducible for Beats {
    /// With the last entry at that time.
    type Action = (Heartbeat, u64);

    fn reduce(self: Rc<Self>, (heartbeat, last): Self::Action) -> Rc<Self> {
        let at = js_sys::Date::now();
        if self.0.front().is_some_and(|latest| at - latest.at < BEAT_INTERVAL_MS) {
            return self;
        }

        let has_entries = self.0.front().is_some_and(|latest| latest.last < last);
        let mut beats = self.0.clone();
        beats.push_front(Beat { heartbeat, at, last, has_entries });
        beats.truncate(BEATS_MAX);
        Rc::new(Beats(beats))
    }
}

#[component]
pub fn Pulse(Props { rows, silenced, last, is_hidden }: &Props) -> Html {
    let controller = use_controller();
    let beats = use_reducer(Beats::default);
    let latest = use_mut_ref(|| (0, None));
    latest.replace((*last, *silenced));

    let is_on_show = use_context::<UseStateHandle<View>>().is_some_and(|view| *view == View::Cluster);
    let dispatch = beats.dispatcher();
    use_effect_with(is_on_show, move |is_on_show| {
        let client = controller.client().filter(|_| *is_on_show);
        if let Some(client) = &client {
            client.follow_heartbeats(Some(Rc::new(move |heartbeat: Heartbeat| {
                let (last, silenced) = *latest.borrow();
                if silenced != Some(heartbeat.leader) {
                    dispatch.dispatch((heartbeat, last));
                }
            })));
        }
        move || _ = client.map(|client| client.follow_heartbeats(None))
    });

    let y = |row: usize| format!("{:.1}%", (row as f32 + 0.5) * 100.0 / rows.len() as f32);
    let beat = |beat: &Beat| {
        let from = y(rows.iter().position(|(node, _)| *node == beat.heartbeat.leader)?);
        let mut arrows = Vec::new();
        for (row, (node, is_reached)) in rows.iter().enumerate() {
            if *is_reached && *node != beat.heartbeat.leader {
                arrows.push(html! { <><line y1={from.clone()} x2="14" y2={y(row)} /><circle cx="14" cy={y(row)} r="2.5" /></> });
            }
        }
        Some(html! {
            <g key={beat.at as u64} class={beat.has_entries.then_some("entries")}>
                { for arrows }
                <circle cy={from.clone()} r="4" />
                if beat.has_entries {
                    <text y={from} dy="-9">{ count(beat.last) }</text>
                }
            </g>
        })
    };
    html! {
        <div id="pulse" aria-hidden="true" class={is_hidden.then_some("covered")} data-round={beats.0.front().map(|beat| beat.heartbeat.round.to_string())}>
            <svg>{ for beats.0.iter().rev().filter_map(beat) }</svg>
        </div>
    }
}
