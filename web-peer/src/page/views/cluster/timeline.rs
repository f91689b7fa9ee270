//! The cluster's event timeline, newest first.

use super::election::Cause;
use crate::page::browser::address::is_for_manager;
use crate::page::browser::format::{self, bytes, count, plural, seconds};
use crate::page::state::model::{Model, ModelProps};
use crate::page::widgets::markup::naming;
use node::api::{Happening, What};
use node::state_machine::MemberPolicy;
use node::wire::session::Kind;
use yew::prelude::*;

/// Lines on show; the rest is behind a button.
const SHOWN: usize = 12;

#[component]
pub fn Timeline(props: &ModelProps) -> Html {
    let all = use_state(|| false);
    let model = &props.model;
    let shows_all = *all;
    let toggle = move |_: MouseEvent| all.set(!*all);
    let shown = if shows_all { usize::MAX } else { SHOWN };
    html! {
        <div class="happened">
            <h3>{ "What happened" }</h3>
            <ol id="timeline">
                { for by_time(model).into_iter().take(shown).map(|line| html! {
                    <li key={line.number} class={line.class}>
                        <time>{ format::clock(line.happening.at) }</time>
                        <span>{ with_names(model, &line) }</span>
                    </li>
                }) }
            </ol>
            if model.happenings.is_empty() {
                <p class="quiet">{ "Nothing yet." }</p>
            }
            if model.happenings.len() > SHOWN {
                <button class="link" onclick={toggle}>{ if shows_all { "Show fewer" } else { "Show all" } }</button>
            }
        </div>
    }
}

fn with_names(model: &Model, line: &Line<'_>) -> Html {
    let text = match &line.happening.what {
        What::DocumentAdded { document, .. } => model.document_name(*document),
        _ => String::new(),
    };
    let members = model.cluster.iter().flat_map(|view| &view.members).chain(model.former_members.iter());
    naming(&line.text, &Vec::from_iter(members.map(|member| &*member.name).chain([&*text])))
}

/// Announces leaders, the quorum and finished counts to screen readers, in every view.
#[component]
pub fn Announcer(ModelProps { model }: &ModelProps) -> Html {
    let mut happenings = model.happenings.iter().enumerate().filter(|_| is_for_manager());
    let latest = happenings
        .find_map(|(index, happening)| Some((model.happened - index, news(model, &happening.what)?)));
    html! {
        <div id="announcer" class="unseen" aria-live="polite">
            { for latest.map(|(number, text)| html! { <p key={number}>{ format::sentence(text) }</p> }) }
        </div>
    }
}

/// The sentence for an event that is announced. Unlike [`describe`], this is part of the first load.
fn news(model: &Model, what: &What) -> Option<String> {
    Some(match what {
        What::LeaderElected { name, term, after_micros: 0, .. } => format!("{name} leads in term {term}"),
        What::LeaderElected { name, term, after_micros, .. } => {
            format!("{name} leads in term {term}, after {}", seconds(*after_micros))
        }
        What::QuorumLost => {
            "The quorum is lost: nothing can be written until more voters are back".to_owned()
        }
        What::QuorumRestored => "The quorum is back".to_owned(),
        What::JobDone { job, total, unique, micros } => {
            let is_of_phrases = model.jobs.get(job).is_some_and(|job| job.kind.sequence().is_some());
            let counted = if is_of_phrases { "phrases" } else { "words" };
            let total = count(*total);
            let unique = count(*unique);
            format!("Counted {total} {counted}, {unique} different, in {}", seconds(*micros))
        }
        _ => return None,
    })
}

struct Line<'a> {
    /// Counts from the page's first event.
    number: usize,
    happening: &'a Happening,
    class: &'static str,
    text: String,
}

/// Events do not arrive in order of time: a new member first reports the present, and then reads the past from the log.
fn by_time(model: &Model) -> Vec<Line<'_>> {
    let mut sorted: Vec<Line<'_>> = Vec::new();
    for line in lines(model) {
        sorted.insert(sorted.partition_point(|newer| newer.happening.at >= line.happening.at), line);
    }
    sorted
}

fn lines(model: &Model) -> impl Iterator<Item = Line<'_>> {
    model.happenings.iter().enumerate().filter_map(|(index, happening)| {
        let mut line = (weight(&happening.what), describe(model, &happening.what));
        if let What::LeaderLost { node, name, .. } = &happening.what {
            match Cause::of(&model.happenings, index, *node) {
                Cause::Disconnected | Cause::Crash => {}
                Cause::Transfer => return None,
                Cause::Other => line = ("plain", format!("{name} no longer leads")),
            }
        }
        Some(Line {
            number: model.happened - index,
            happening,
            class: line.0,
            text: format::sentence(line.1),
        })
    })
}

/// The CSS class for an event's severity.
fn weight(what: &What) -> &'static str {
    match what {
        What::LeaderLost { .. }
        | What::QuorumLost
        | What::JobFailed { .. }
        | What::MemberQuarantined { .. }
        | What::EntriesLost { .. }
        | What::BlocksDamaged { .. } => "bad",
        _ => "plain",
    }
}

#[expect(clippy::too_many_lines, reason = "one arm per kind of event")]
fn describe(model: &Model, what: &What) -> String {
    match what {
        What::MemberJoined { name, kind, .. } => {
            format!("{name} joined ({})", if *kind == Kind::Tab { "browser" } else { "server" })
        }
        What::MemberLeft { name, .. } => format!("{name} disconnected"),
        What::MemberPromoted { name, .. } => format!("{name} now votes"),
        What::MemberDemoted { name, .. } => format!("{name} no longer votes"),
        What::MemberRemoved { name, .. } => format!("{name} was removed"),
        What::MemberQuarantined { name, .. } => format!("{name} counted wrong, and gets no more tasks"),
        What::EntriesLost { name, entries, .. } => {
            format!("{name} lost {} and gets them again", plural(*entries, "log entry", "log entries"))
        }
        What::MemberPardoned { name, .. } => format!("{name} is trusted with tasks again"),
        What::PolicyChanged { name, policy, by, .. } => {
            let by = by.as_deref().unwrap_or("A manager");
            match policy {
                Some(MemberPolicy::Blocked) => format!("{by} removed {name}"),
                Some(MemberPolicy::Voter) => format!("{by} chose {name} as a voter"),
                Some(MemberPolicy::NonVoter) => format!("{by} decided that {name} does not vote"),
                None => format!("{by} reset the policy of {name}"),
            }
        }
        What::LeadershipTransferred { name, by, .. } => match by {
            Some(by) if by == name => format!("{by} asked to lead"),
            by => format!("{} handed leadership to {name}", by.as_deref().unwrap_or("A manager")),
        },
        What::FaultsSet { faults, by } => {
            let by = by.as_deref().unwrap_or("A manager");
            match faults {
                0 => format!("{by} healed all links between members"),
                faults => {
                    format!("{by} set {} between members", plural(u64::from(*faults), "fault", "faults"))
                }
            }
        }
        What::KeysChanged { put, deleted, by } => {
            let by = by.as_deref().unwrap_or("Others");
            let keys = |number: &u64| plural(*number, "key", "keys");
            match (put, deleted) {
                (put, 0) => format!("{by} set {}", keys(put)),
                (0, deleted) => format!("{by} deleted {}", keys(deleted)),
                (put, deleted) => format!("{by} set {} and deleted {deleted}", keys(put)),
            }
        }
        What::FoundedAnew { name, .. } => {
            format!("Most voters were lost, so {name} rebuilt the cluster from the remaining data")
        }
        What::LevelRaised { level } => format!("The cluster upgraded to protocol level {level}"),
        What::LeaderHandsOver { name, .. } => format!("{name} hands over"),
        What::LeaderLost { name, .. } => format!("Leader {name} was lost"),
        What::LeaderElected { .. } | What::QuorumLost | What::QuorumRestored | What::JobDone { .. } => {
            news(model, what).unwrap_or_default()
        }
        What::DocumentAdded { document, bytes: size, by, .. } => {
            // A newcomer does not learn the names of deleted texts.
            let name = model.document_name(*document);
            match by {
                Some(by) => format!("{by} added {name}, {}", bytes(*size)),
                None => format!("Stored {name}, {}", bytes(*size)),
            }
        }
        What::DocumentRemoved { document, by } => {
            let text = model.deleted.get(document);
            match by {
                Some(by) => format!("{by} deleted {}", text.map_or("a text", String::as_str)),
                None => format!("{} was deleted", text.map_or("A text", String::as_str)),
            }
        }
        What::JobSubmitted { by: Some(by), .. } => format!("{by} started a count"),
        What::JobSubmitted { .. } => "Counting started".to_owned(),
        What::JobFailed { reason, .. } => format!("A count failed: {reason}"),
        What::JobCancelled { by: Some(by), .. } => format!("{by} cancelled a count"),
        What::JobCancelled { .. } => "A count was cancelled".to_owned(),
        What::BlocksDamaged { name, blocks, .. } => {
            format!("{name} found {} damaged and discarded the data", plural(*blocks, "block", "blocks"))
        }
        What::BlocksRepaired { name, blocks, .. } => {
            format!("{name} restored {} from other members", plural(*blocks, "block", "blocks"))
        }
        What::TasksReassigned { node, tasks, .. } => {
            format!(
                "{} of {} given to others",
                plural(u64::from(*tasks), "task", "tasks"),
                model.name_of(*node)
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::Notice;
    use crate::page::state::model::Action;
    use base::time::Time;
    use node::api::Event;
    use node::program::Level;
    use std::rc::Rc;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn events_are_in_order_of_time_and_only_a_used_cluster_upgrades() {
        let events = [
            (9, What::QuorumLost),
            (9, What::QuorumRestored),
            (1, What::LevelRaised { level: Level::FLOOR }),
            (2, What::KeysChanged { put: 1, deleted: 0, by: None }),
            (3, What::LevelRaised { level: Level::FLOOR.next() }),
        ];
        let actions = events.clone().map(|(at, what)| {
            Notice::Event(Event::Happened(Happening { at: Time::from_millis(at), what })).into()
        });
        let model = Rc::new(Model::default()).reduce(Action::Batch(actions.into()));
        let shown: Vec<&What> = by_time(&model).iter().map(|line| &line.happening.what).collect();
        assert_eq!(shown, [1, 0, 4, 3].map(|at| &events[at].1));
    }

    #[wasm_bindgen_test]
    fn a_leader_that_is_heard_again_in_its_term_has_won_no_election() {
        let node = base::ids::NodeId::from_bytes([1; 10]);
        let elected = |term| What::LeaderElected { node, name: "Ash".to_owned(), term, after_micros: 0 };
        let lost = |term| What::LeaderLost { node, name: "Ash".to_owned(), term };
        let events = [elected(6), lost(6), elected(6), lost(6), elected(6), lost(6), elected(7)];
        let actions =
            events.map(|what| Notice::Event(Event::Happened(Happening { at: Time::ZERO, what })).into());

        let model = Rc::new(Model::default()).reduce(Action::Batch(actions.into()));
        let shown: Vec<What> = lines(&model).map(|line| line.happening.what.clone()).collect();
        assert_eq!(shown, [elected(7), lost(6), elected(6)]);
    }
}
