//! The controls with which a visitor causes an election in the middle of a count.
//!
//! Browsers open one tab per click, which is enough with a relay's three servers: two tabs make five voters. The new tab asks to lead
//! by itself, because it is the visible one, and a hidden leader would hand over.

use super::{crash, slow_count};
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::link::anchor;
use crate::page::state::controller::use_controller;
use crate::page::state::crash::can_lose_leader;
use crate::page::state::model::{Model, votes};
use crate::page::state::sentences;
use crate::page::state::slow_count::newest;
use crate::page::widgets::delay::use_lasting;
use base::ids::NodeId;
use gloo_timers::callback::Timeout;
use node::api::{MemberView, Request, RoleView};
use node::state_machine::{JobState, MemberPolicy};
use node::wire::session::{Eligibility, Kind};
use node::{NoVote, VotingStatus};
use yew::prelude::*;

/// Between two requests for a vote or for the lead.
const ASKING_INTERVAL_MS: u32 = 1500;

/// A tab that has led for this long has reached its goal.
const LEADING_MS: u32 = 5000;

/// It gives up after this many requests, or two such tabs would take the lead from each other for ever.
const ATTEMPTS_MAX: u32 = 40;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    /// Whether this tab is crashing a leader.
    pub is_crashing: bool,
    pub on_crash: Callback<MouseEvent>,
}

/// Whether this tab still wants to lead. It asks until it does, because a reopened tab finds an outdated vote in its log, the leader
/// refuses while the voters change, and a busy tab can lose the lead again.
#[hook]
fn use_striving_to_lead(model: &Model, may_vote: bool, gives_up: bool) -> bool {
    let controller = use_controller();
    let wants_to_lead = use_state_eq(address::take_request_to_lead);
    let me = model.own_member().filter(|_| *wants_to_lead && may_vote && model.is_loaded);
    let leader = model.leader().map(|leader| leader.node);

    let has_led = use_lasting(leader.is_some_and(|leader| model.is_me(leader)), LEADING_MS);
    let attempts = use_state(|| 0);

    // A tab that was opened later has the better claim.
    let has_won = use_mut_ref(|| false);
    *has_won.borrow_mut() |= leader.is_some_and(|leader| model.is_me(leader));
    let is_succeeded =
        *has_won.borrow() && model.leader().is_some_and(|it| it.kind == Kind::Tab && !model.is_me(it.node));
    let is_left = *has_won.borrow() && me.is_some_and(|me| me.hidden);
    use_effect_with(has_led || gives_up || is_succeeded || is_left || *attempts > ATTEMPTS_MAX, {
        let wants_to_lead = wants_to_lead.setter();
        move |is_over| {
            if *is_over {
                wants_to_lead.set(false);
            }
        }
    });

    let request = match me.zip(leader) {
        Some((me, leader)) if me.node == leader || me.hidden => None,
        Some((me, _)) if votes(me) => Some(Request::Transfer { to: Some(me.node) }),
        Some((me, _)) if me.role == RoleView::Learner && me.policy.is_none() => {
            Some(choose_as_voter(me.node))
        }
        _ => None,
    };
    use_effect_with((request, *attempts), move |(request, attempt)| {
        let next = attempt + 1;
        let timer = request.clone().map(|request| {
            // A refusal only means that it is too early.
            controller.spawn(async move |controller| _ = controller.ask(request).await);
            Timeout::new(ASKING_INTERVAL_MS, move || attempts.set(next))
        });
        move || drop(timer)
    });
    *wants_to_lead
}

#[component]
pub fn Controls(Props { model, is_crashing, on_crash }: &Props) -> Html {
    let controller = use_controller();
    let view = model.cluster.as_deref();
    let me = model.own_member();
    // No tab votes by invitation, in a kept room, or without a disk next to members that have one.
    let may_vote = address::is_operator()
        && model.kept_as.is_none()
        && view
            .zip(me)
            .is_some_and(|(view, me)| VotingStatus::of(me, view) != VotingStatus::Helps(NoVote::NoDisk));
    let wants_to_lead = use_striving_to_lead(model, may_vote, *is_crashing);
    let may_crash = crash::use_may_crash();
    let stored = use_state_eq(|| None);
    let (Some(view), Some(me), Ok(place)) = (view, me, RoomAddress::here()) else { return Html::default() };

    let is_busy = *is_crashing
        || stored.is_some()
        || !model.is_loaded
        || newest(model).is_some_and(|job| job.state == JobState::Running);
    let lacks_voters = view.quorum.healthy && view.quorum.voters < 3;
    let hint = match VotingStatus::of(me, view) {
        _ if *is_crashing => String::new(),
        VotingStatus::Leads if view.quorum.can_lose > 0 => {
            "This tab leads. If you close it during a count, it hands over, and the others finish.".to_owned()
        }
        _ if model.leader().is_some_and(|leader| leader.kind == Kind::Tab) && view.quorum.can_lose > 0 => {
            "To see a handover, close the leader’s tab, which has ★ in its title.".to_owned()
        }
        _ if lacks_voters && may_vote => match view.members.iter().filter(|member| member.online).count() {
            1 => "A cluster needs three voters to lose one. Open two more tabs.".to_owned(),
            2 => "A cluster needs three voters to lose one. Open one more tab.".to_owned(),
            _ => "The members are catching up. Then they vote.".to_owned(),
        },
        VotingStatus::Helps(NoVote::New) if wants_to_lead => {
            "This tab is catching up. Then it votes, and leads.".to_owned()
        }
        VotingStatus::Helps(_) if wants_to_lead => sentences::standing(model, &place),
        _ if may_crash == Some(false) && may_vote => {
            "The new tab takes the lead: close it during a count. To crash a leader, start the relay with --chaos.".to_owned()
        }
        _ if may_crash == Some(false) => "An election appears here when the leader stops or hands over.".to_owned(),
        _ if !can_lose_leader(model) && !is_busy => {
            "The cluster cannot lose its leader now. Wait for the other voters, or bring in more.".to_owned()
        }
        _ => String::new(),
    };

    let on_trial = is_on_trial(me).then_some(me.node);
    let (href, open) = anchor(place.link_to_leading_tab(), "_blank");
    let onclick = open.reform(move |event| {
        on_trial.into_iter().for_each(|me| controller.send(choose_as_voter(me)));
        event
    });
    html! {
        <div id="experiment" class="choices">
            if may_crash == Some(true) {
                <button id="crash" class={(!lacks_voters).then_some("primary")} disabled={is_busy || !can_lose_leader(model)} onclick={on_crash}>{ "Crash the leader during a count" }</button>
            }
            if may_vote {
                <a id="open-voter" class={classes!("button", lacks_voters.then_some("primary"))} {href} {onclick}>{ "Open a voting tab" }</a>
            }
            <slow_count::Start model={model.clone()} {stored} is_disabled={is_busy} />
            <p class="quiet">{ hint }</p>
        </div>
    }
}

/// In a room with a secret, a tab votes only after minutes or hours, unless a manager chooses it.
fn is_on_trial(member: &MemberView) -> bool {
    member.role == RoleView::Learner
        && member.eligibility == Some(Eligibility::AfterTrial)
        && member.policy.is_none()
}

fn choose_as_voter(node: NodeId) -> Request {
    Request::SetPolicy { node, policy: Some(MemberPolicy::Voter) }
}

/// Says how to cause the loss of the majority.
pub fn majority(has_servers: bool, new_room: Option<String>) -> Html {
    html! {
        <p id="majority" class="quiet">
            if !has_servers {
                { "A closing tab hands over first, and the cluster soon stops counting on its vote. To lose the majority, close all \
                    tabs but one." }
            } else if let Some((href, onclick)) = new_room.map(|link| anchor(link, "_blank")) {
                { "Servers vote in this room. To lose the majority by closing tabs, open " }
                <a {href} {onclick}>{ "a new room in which only browsers vote" }</a>{ "." }
            }
        </p>
    }
}
