//! The controls with which a visitor causes an election in the middle of a count.
//!
//! Browsers open one tab per click, which is enough with a relay's three servers: two tabs make five voters. The new tab asks to lead
//! by itself, because it is the visible one, and a hidden leader would hand over.

use super::slow_count;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::link::anchor;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{ModelProps, votes};
use crate::page::state::sentences;
use base::ids::NodeId;
use node::api::{MemberView, Request, RoleView};
use node::state_machine::MemberPolicy;
use node::wire::session::{Eligibility, Kind};
use node::{NoVote, VotingStatus};
use yew::prelude::*;

#[component]
pub fn Experiment(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let view = model.cluster.as_deref();
    let me = model.own_member();
    // No tab votes by invitation, in a kept room, or without a disk next to members that have one.
    let may_vote = address::is_operator()
        && model.kept_as.is_none()
        && view
            .zip(me)
            .is_some_and(|(view, me)| VotingStatus::of(me, view) != VotingStatus::Helps(NoVote::NoDisk));
    let on_trial = me.filter(|me| may_vote && is_on_trial(me)).map(|me| me.node);
    let wants_to_lead = use_state_eq(address::take_request_to_lead);
    let voter = me.filter(|me| votes(me) && model.leader().is_some()).map(|me| me.node);
    use_effect_with((on_trial, voter), {
        let controller = controller.clone();
        let wants_to_lead = wants_to_lead.clone();
        move |&states| match states {
            _ if !*wants_to_lead => {}
            (Some(me), _) => controller.send(skip_trial(me)),
            (_, Some(me)) => {
                wants_to_lead.set(false);
                controller.send(Request::Transfer { to: Some(me) });
            }
            _ => {}
        }
    });
    let (Some(view), Some(me), Ok(place)) = (view, me, RoomAddress::here()) else { return Html::default() };
    let hint = match VotingStatus::of(me, view) {
        VotingStatus::Leads if view.quorum.can_lose > 0 => {
            "This tab leads. Start the count, then close this tab: the others elect a leader and finish it."
                .to_owned()
        }
        _ if model.leader().is_some_and(|leader| leader.kind == Kind::Tab) && view.quorum.can_lose > 0 => {
            "To see an election, close the leader’s tab, which has ★ in its title.".to_owned()
        }
        VotingStatus::Helps(NoVote::New) if *wants_to_lead => {
            "This tab is catching up. Then it votes, and leads.".to_owned()
        }
        VotingStatus::Helps(NoVote::TooFew) if *wants_to_lead => {
            "Voting needs three members. Open one more tab.".to_owned()
        }
        VotingStatus::Helps(_) if *wants_to_lead => sentences::standing(model, &place),
        _ if may_vote => "The new tab takes the lead. Close it during a count to see an election.".to_owned(),
        _ => "An election appears here when the leader stops or hands over.".to_owned(),
    };
    let (href, open) = anchor(place.link_to_leading_tab(), "_blank");
    let onclick = open.reform(move |event| {
        on_trial.into_iter().for_each(|me| controller.send(skip_trial(me)));
        event
    });
    html! {
        <div id="experiment" class="choices">
            if may_vote {
                <a id="open-voter" class="button" {href} {onclick}>{ "Open a voting tab" }</a>
            }
            <slow_count::Start model={model.clone()} />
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

fn skip_trial(node: NodeId) -> Request {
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
