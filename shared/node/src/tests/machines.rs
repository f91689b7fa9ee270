//! Member names, clock skew, and each member's view of the cluster.

use crate::api::{ClusterView, MemberAnswer, MemberView, ProblemCode, Reply, Request, RoleView};
use crate::testing::Cluster;
use base::ids::{Kind, NodeId};
use base::time::Duration;

fn view(cluster: &Cluster, node: NodeId) -> ClusterView {
    cluster.node(node).cluster_view()
}

fn member(cluster: &Cluster, seen_by: NodeId, node: NodeId) -> MemberView {
    let view = view(cluster, seen_by);
    view.members.into_iter().find(|member| member.node == node).expect("a member")
}

fn called(cluster: &mut Cluster, names: [&str; 3], nodes: &[NodeId]) {
    for (node, name) in nodes.iter().zip(names) {
        cluster.show(*node, |profile| name.clone_into(&mut profile.name));
    }
    cluster.run_for(Duration::from_secs(2));
}

#[test]
fn a_member_knows_the_others_from_its_disk_before_there_is_a_leader() {
    let (mut cluster, nodes) = Cluster::of_servers(901, 3);
    called(&mut cluster, ["cellar", "attic", "barn"], &nodes);
    nodes.iter().for_each(|node| cluster.crash(*node));
    cluster.restart(nodes[0]);
    cluster.run_for(Duration::from_secs(5));
    for (node, name) in nodes.iter().zip(["cellar", "attic", "barn"]) {
        let MemberView { name: seen, kind, .. } = member(&cluster, nodes[0], *node);
        assert_eq!((seen.as_str(), kind), (name, Kind::Server));
    }
    let [problem] = view(&cluster, nodes[0]).problems.try_into().expect("one problem");
    assert_eq!(problem.code, ProblemCode::NoMajority);
    let remedy = problem.remedy.expect("what to do");
    assert!(["attic", "barn", "wordraft recover"].iter().all(|word| remedy.contains(word)), "{remedy}");
}

#[test]
fn members_of_the_same_name_are_told_apart() {
    let (mut cluster, nodes) = Cluster::of_servers(902, 3);
    called(&mut cluster, ["cellar", "cellar", "attic"], &nodes);
    let names: Vec<String> = nodes.iter().map(|node| member(&cluster, nodes[2], *node).name).collect();
    let id = |node: NodeId| format!("cellar-{}", &node.to_string()[..4]);
    assert_eq!(names, [id(nodes[0]), id(nodes[1]), "attic".to_owned()]);
}

#[test]
fn every_member_names_the_one_whose_clock_is_wrong() {
    for leads in [false, true] {
        let (mut cluster, nodes) = Cluster::of_servers(903, 3);
        let leader = cluster.leader().expect("a leader");
        let wrong = if leads { leader } else { cluster.follower() };
        cluster.ahead.insert(wrong, Duration::from_secs(25 * 60 * 60));
        cluster.wait("everybody to notice", |cluster| {
            nodes.iter().all(|node| member(cluster, *node, wrong).clock_ahead_seconds.abs_diff(90_000) <= 1)
        });
        for node in &nodes {
            let problems = view(&cluster, *node).problems;
            let clock = problems.iter().find(|problem| problem.code == ProblemCode::ClockDiffers);
            let clock = clock.unwrap_or_else(|| panic!("{problems:?}"));
            assert_eq!(clock.member, Some(wrong));
            assert!(clock.message.contains("25 h ahead of"), "{clock:?}");
            assert_eq!(cluster.node(*node).measures().clock_difference.abs_diff(90_000) / 2, 0);
        }
    }
}

#[test]
fn a_corrected_clock_is_no_longer_named_after_a_quick_restart() {
    let (mut cluster, nodes) = Cluster::of_servers(905, 3);
    let wrong = cluster.follower();
    let is_named =
        |cluster: &Cluster| nodes.iter().any(|node| cluster.node(*node).measures().clock_difference > 0);
    cluster.ahead.insert(wrong, Duration::from_secs(2 * 60 * 60));
    cluster.wait("the wrong clock to be noticed", is_named);
    cluster.run_for(Duration::from_millis(20));
    cluster.crash(wrong);
    cluster.ahead.remove(&wrong);
    cluster.restart(wrong);
    for _ in 0..100 {
        cluster.run_for(Duration::from_millis(20));
        assert!(!is_named(&cluster));
    }
}

#[test]
fn each_member_says_how_it_sees_the_cluster() {
    let (mut cluster, nodes) = Cluster::of_servers(904, 3);
    let leader = cluster.leader().expect("a leader");
    let ask = |cluster: &mut Cluster| -> Vec<MemberAnswer> {
        match cluster.ask(nodes[0], Request::AskMembers) {
            Ok(Reply::Answers(answers)) => answers,
            other => panic!("{other:?}"),
        }
    };
    let answers = ask(&mut cluster);
    assert_eq!(answers.len(), 3);
    assert!(
        answers.iter().all(|answer| answer.view.leader == Some(leader) && answer.view.trouble.is_empty())
    );

    let silent = nodes[1];
    cluster.freeze(silent);
    let answers = ask(&mut cluster);
    assert!(answers.len() == 2 && answers.iter().all(|answer| answer.node != silent), "{answers:?}");
    cluster.thaw(silent);
}

#[test]
fn a_voter_that_is_offline_is_a_problem_that_leaves_the_cluster_working() {
    let (mut cluster, nodes) = Cluster::of_servers(905, 3);
    let lost = cluster.follower();
    cluster.crash(lost);
    cluster.run_for(Duration::from_secs(5));
    let seen = nodes.iter().find(|node| **node != lost).expect("a survivor");
    assert_eq!(member(&cluster, *seen, lost).role, RoleView::Follower, "two of three would be too few");
    let [problem] = view(&cluster, *seen).problems.try_into().expect("one problem");
    assert_eq!((problem.code, problem.member), (ProblemCode::VoterOffline, Some(lost)));
}
