//! Explains to users why a member does not vote, by evaluating the autopilot's rules on the cluster view.

use crate::api::{ClusterView, MemberView, RoleView};
use crate::membership::autopilot::{AutopilotConfig, SERVERS_WITHOUT_TRIAL, seats, trial};
use crate::membership::machines::{self, Machine};
use crate::state_machine::MemberPolicy;
use crate::wire::session::Eligibility;
use base::ids::Kind;
use base::time::Duration;

/// A member's part in consensus. All members replicate the log and run tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VotingStatus {
    Leads,
    Votes,
    Helps(NoVote),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoVote {
    /// It has just joined, or is still catching up.
    New,
    /// It has no disk, but other members do.
    NoDisk,
    /// It joined by invitation.
    Invited,
    /// No operator has named it, so it must first stay connected for this long.
    OnTrial(Duration),
    /// Fewer than three members could vote, and two votes are worse than one.
    TooFew,
    /// The tab is hidden or low on battery, so other members are preferred.
    Hidden,
    /// Others on its machine vote, and no machine should have a majority.
    Machine,
    /// There are enough voters: one more would not improve fault tolerance.
    Enough { servers: usize, tabs: usize },
}

impl VotingStatus {
    pub fn of(member: &MemberView, view: &ClusterView) -> VotingStatus {
        match member.role {
            RoleView::Leader => VotingStatus::Leads,
            RoleView::Follower | RoleView::Candidate => VotingStatus::Votes,
            RoleView::Joining => VotingStatus::Helps(NoVote::New),
            RoleView::Learner => VotingStatus::Helps(no_vote(member, &view.members)),
        }
    }
}

fn no_vote(member: &MemberView, members: &[MemberView]) -> NoVote {
    // Unknown for offline members, but a voting server always has a disk.
    let has_disk =
        |member: &MemberView| member.durable.unwrap_or(member.kind == Kind::Server && votes(member));
    if member.eligibility == Some(Eligibility::Never) {
        return NoVote::Invited;
    }
    let members: Vec<&MemberView> =
        members.iter().filter(|member| member.eligibility != Some(Eligibility::Never)).collect();
    let disks_vote = members.iter().copied().any(has_disk);
    if disks_vote && !has_disk(member) {
        return NoVote::NoDisk;
    }
    let is_server = |member: &&MemberView| member.kind == Kind::Server;
    let (servers, tabs): (Vec<&MemberView>, Vec<&MemberView>) =
        members.iter().copied().filter(|member| votes(member)).partition(is_server);
    let is_on_trial = |member: &MemberView| {
        member.eligibility == Some(Eligibility::AfterTrial)
            && member.policy != Some(MemberPolicy::Voter)
            && !votes(member)
            && (member.kind != Kind::Server || servers.len() >= SERVERS_WITHOUT_TRIAL)
    };
    let mut able = members.clone();
    // A member that needs no trial gets its vote only if the number of voters is odd without those that do.
    able.retain(|other| {
        other.online && (has_disk(other) || !disks_vote) && (is_on_trial(member) || !is_on_trial(other))
    });
    let on_machines =
        |members: &[&MemberView]| machines::count(members.iter().map(|member| machine_of(member)));
    let able_servers: Vec<&MemberView> = able.iter().copied().filter(is_server).collect();
    let counts = on_machines(&able_servers);
    let voters: Vec<&MemberView> = servers.iter().chain(&tabs).copied().collect();
    let all_servers: Vec<&MemberView> = members.iter().copied().filter(is_server).collect();
    let is_spread = machines::is_spread(&on_machines(&voters), &on_machines(&all_servers));
    let share = machines::votes_max(&counts, is_spread);
    if is_server(&member)
        && on_machines(&servers).get(&machine_of(member)).is_some_and(|votes| *votes >= share)
    {
        return NoVote::Machine;
    }
    let may_vote: usize = counts.values().map(|count| count.min(&share)).sum();
    let able_count = able.len() - able_servers.len() + may_vote;
    if servers.len() + tabs.len() < seats(may_vote, able_count) {
        if !is_on_trial(member) {
            return NoVote::New;
        }
        let equals = if is_server(&member) { servers.len() } else { servers.len() + tabs.len() };
        NoVote::OnTrial(trial(equals, &AutopilotConfig::default()))
    } else if able.len() < 3 {
        NoVote::TooFew
    } else if member.hidden && tabs.iter().any(|tab| !tab.hidden) {
        NoVote::Hidden
    } else {
        NoVote::Enough { servers: servers.len(), tabs: tabs.len() }
    }
}

fn machine_of(member: &MemberView) -> Machine {
    let domain = member.machine.as_deref().and_then(|domain| u64::from_str_radix(domain, 16).ok());
    Machine::of(member.node, member.kind, domain.unwrap_or_default())
}

fn votes(member: &MemberView) -> bool {
    matches!(member.role, RoleView::Leader | RoleView::Follower | RoleView::Candidate)
}
