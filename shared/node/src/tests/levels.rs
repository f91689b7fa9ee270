//! Mixed-version clusters and protocol upgrades.

use super::requests::add_document;
use super::stories::{job, result, submit, upload};
use crate::api::{ErrorCode, Event, Reply, Request, What};
use crate::program::{Level, Program};
use crate::state_machine::{JobKind, JobOptions, JobState};
use crate::testing::Cluster;
use base::ids::{Kind, NodeId};
use base::time::Duration;
use words::{Mode, WordOptions};

/// Longer than the cluster waits once all speak the next level.
const LONG: Duration = Duration::from_secs(15);

/// Three servers that run the first release.
fn old_cluster(seed: u64) -> (Cluster, Vec<NodeId>) {
    cluster_up_to(Level::FIRST, seed)
}

pub(super) fn cluster_up_to(level: Level, seed: u64) -> (Cluster, Vec<NodeId>) {
    let mut cluster = Cluster::new(seed);
    cluster.program = Program::up_to(level);
    let nodes: Vec<NodeId> = (0..3).map(|_| cluster.start(Kind::Server)).collect();
    cluster.wait("three voters", |cluster| cluster.is_settled(3, 3));
    cluster.program = Program::this();
    (cluster, nodes)
}

fn level_of(cluster: &Cluster, node: NodeId) -> Level {
    cluster.node(node).state().programs.level()
}

#[track_caller]
fn check_all_at(cluster: &mut Cluster, level: Level) {
    cluster.run_for(LONG);
    for node in cluster.running().collect::<Vec<_>>() {
        assert_eq!(level_of(cluster, node), level, "{node:?}");
    }
}

#[test]
fn the_level_rises_when_the_last_member_supports_it() {
    let (mut cluster, nodes) = old_cluster(400);
    for node in nodes.iter().copied() {
        check_all_at(&mut cluster, Level::FIRST);
        cluster.install(node, Program::this());
    }
    check_all_at(&mut cluster, Level::NEWEST);
    for node in &nodes {
        assert_eq!(cluster.node(nodes[0]).state().programs.get(*node), Some(&Program::this()));
    }
    let told = cluster.told_by(nodes[0]);
    assert!(told.contains(&&What::LevelRaised { level: Level::NEWEST }), "{told:?}");
    assert!(!told.contains(&&What::LevelRaised { level: Level::PROGRAMS }), "it has stored nothing yet");
}

#[test]
fn a_member_that_is_away_is_waited_for() {
    let (mut cluster, nodes) = old_cluster(401);
    cluster.crash(nodes[2]);
    cluster.install(nodes[0], Program::this());
    cluster.install(nodes[1], Program::this());
    check_all_at(&mut cluster, Level::FIRST);
    cluster.restart(nodes[2]);
    check_all_at(&mut cluster, Level::FIRST);
    cluster.install(nodes[2], Program::this());
    check_all_at(&mut cluster, Level::NEWEST);
}

#[test]
fn a_node_with_an_outdated_program_is_not_added() {
    let (mut cluster, nodes) = Cluster::of_servers(402, 3);
    check_all_at(&mut cluster, Level::NEWEST);
    cluster.program = Program::up_to(Level::FIRST);
    let old = cluster.start(Kind::Server);
    cluster.run_for(LONG);
    assert!(!cluster.status(nodes[0]).membership.contains(old));
    cluster.install(old, Program::this());
    cluster.wait("a member", |cluster| cluster.status(nodes[0]).membership.contains(old));
}

#[test]
fn a_node_that_cannot_read_an_entry_stops_and_the_others_continue() {
    let (mut cluster, nodes) = Cluster::of_servers(403, 3);
    check_all_at(&mut cluster, Level::NEWEST);
    cluster.install_unnoticed(nodes[0], Program::up_to(Level::FIRST));
    cluster.run_for(LONG);
    let fatal = cluster.events.iter().find_map(|(node, event)| match event {
        Event::Fatal(reason) if *node == nodes[0] => Some(reason.as_str()),
        _ => None,
    });
    assert!(fatal.is_some_and(|reason| reason.ends_with("update the program of this node")), "{fatal:?}");
    let write = add_document(&mut cluster, nodes[1], "after");
    cluster.wait("an answer", |cluster| cluster.is_answered(write));
    cluster.reply(write).expect("answered").expect("stored");
}

#[test]
fn a_job_of_a_later_level_waits_until_all_can_do_it_and_says_for_whom() {
    let (mut cluster, nodes) = cluster_up_to(Level::PROGRAMS, 404);
    check_all_at(&mut cluster, Level::PROGRAMS);
    let document = upload(&mut cluster, nodes[0], b"the sea, the sea, the d\xc3\xa9ep sea 1815\n").id;
    let pairs = JobKind::of_sequence(2).expect("a pair");
    let request = |mode, kind| {
        let options = JobOptions { mode, top: 3, verify: 1 };
        Request::SubmitJob { job: None, documents: vec![document], options, kind }
    };
    let requests = || [(Mode::Words, pairs), (Mode::WordsWith(WordOptions::ALL), JobKind::Words)];
    cluster.install(nodes[0], Program::this());
    cluster.install(nodes[1], Program::this());
    cluster.run_for(LONG);
    let name = cluster.node(nodes[0]).state().members[&nodes[2]].name.clone();
    for (mode, kind) in requests() {
        let error = cluster.ask(nodes[0], request(mode, kind)).expect_err("one member cannot do it");
        assert_eq!(error.code, ErrorCode::Conflict);
        assert!(error.message.ends_with(&format!("support this: {name}")), "{error:?}");
    }

    cluster.install(nodes[2], Program::this());
    check_all_at(&mut cluster, Level::NEWEST);
    let tops = requests().map(|(mode, kind)| {
        let Ok(Reply::Job(job)) = cluster.ask(nodes[0], request(mode, kind)) else { panic!("all can do it") };
        let top = result(&mut cluster, nodes[1], job.id).summary.top;
        top.into_iter().map(|word| (String::from_utf8(word.prefix).unwrap(), word.count)).collect::<Vec<_>>()
    });
    let expected = [[("sea the", 2), ("the sea", 2), ("déep sea", 1)], [("sea", 3), ("the", 3), ("deep", 1)]];
    assert_eq!(tops, expected.map(|top| top.map(|(word, count)| (word.to_owned(), count)).to_vec()));
}

#[test]
fn a_deletion_that_is_to_keep_results_keeps_them_or_is_refused() {
    for level in [Level::SEQUENCES, Level::RETENTION, Level::KEPT_RESULTS] {
        let (mut cluster, nodes) = cluster_up_to(level, 406);
        cluster.install(nodes[0], Program::this());
        cluster.run_for(LONG);
        check_all_at(&mut cluster, level);
        let document = upload(&mut cluster, nodes[0], b"the sea, the sea\n").id;
        let counted = submit(&mut cluster, nodes[0], &[document], Mode::Unicode);
        result(&mut cluster, nodes[0], counted);

        let answer = cluster.ask(nodes[0], Request::DeleteDocumentOnly { document });
        let is_refused = level == Level::RETENTION;
        assert_eq!(
            answer.err().map(|error| error.code),
            is_refused.then_some(ErrorCode::Conflict),
            "{level}"
        );
        assert_eq!(cluster.node(nodes[0]).state().documents.contains_key(&document), is_refused, "{level}");
        let state = job(&cluster, nodes[0], counted).expect("a job").state;
        assert!(matches!(state, JobState::Done(_)), "level {level}: {state:?}");
    }
}

#[test]
fn emoji_are_counted_only_if_all_members_can() {
    for level in [Level::SEQUENCES, Level::RETENTION, Level::KEPT_RESULTS] {
        let (mut cluster, nodes) = cluster_up_to(level, 407);
        check_all_at(&mut cluster, level);
        let documents = vec![upload(&mut cluster, nodes[0], "🙂\n".as_bytes()).id];
        let options = JobOptions { mode: Mode::WordsWith(WordOptions::SOCIAL), top: 9, verify: 1 };
        let answer =
            cluster.ask(nodes[0], Request::SubmitJob { job: None, documents, options, kind: JobKind::Words });
        assert_eq!(answer.is_ok(), level == Level::KEPT_RESULTS, "level {level}: {answer:?}");
    }
}

#[test]
fn the_legacy_word_rules_apply_until_all_members_have_the_current_ones() {
    let (mut cluster, nodes) = cluster_up_to(Level::SEQUENCES, 405);
    cluster.install(nodes[0], Program::this());
    cluster.run_for(LONG);
    check_all_at(&mut cluster, Level::SEQUENCES);
    let document = upload(&mut cluster, nodes[0], "_Salt_ H₂O\n".as_bytes()).id;
    let count = |cluster: &mut Cluster, mode| {
        let (options, kind) = (JobOptions { mode, top: 9, verify: 1 }, JobKind::Words);
        let request = Request::SubmitJob { job: None, documents: vec![document], options, kind };
        let Reply::Job(job) = cluster.ask(nodes[0], request).ok()? else { panic!("it is a job") };
        let top = result(cluster, nodes[0], job.id).summary.top;
        String::from_utf8(top.into_iter().map(|word| word.prefix).collect::<Vec<_>>().join(&b' ')).ok()
    };
    let with_case = Mode::WordsWith(WordOptions::CASE);
    assert_eq!(count(&mut cluster, Mode::Words).unwrap(), "_salt_ h o ₂");
    assert_eq!(count(&mut cluster, with_case), None);

    nodes[1..].iter().for_each(|node| cluster.install(*node, Program::this()));
    check_all_at(&mut cluster, Level::NEWEST);
    assert_eq!(count(&mut cluster, Mode::Words).unwrap(), "h₂o salt", "cached partials must not be reused");
    assert_eq!(count(&mut cluster, with_case).unwrap(), "H₂O Salt");
}
