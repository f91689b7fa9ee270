//! Verified counting: faulty members are outvoted and quarantined, and none of their work reaches a result.

use super::stories::{assert_exact, job, result, submit, text_of_words, upload, with_servers};
use crate::api::{ErrorCode, Reply, Request, What};
use crate::compute::faulty::FaultyCounter;
use crate::state_machine::{JobKind, JobOptions, JobState};
use crate::testing::Cluster;
use base::ids::{DocumentId, JobId, Kind, NodeId};
use base::time::Duration;
use std::collections::BTreeSet;
use words::Mode;

const TEXT_BYTES: usize = 40_000;

fn request(documents: &[DocumentId], verify: u8) -> Request {
    let options = JobOptions { mode: Mode::Unicode, top: 20, verify };
    Request::SubmitJob {
        job: None,
        documents: documents.to_vec(),
        options,
        kind: JobKind::Words,
        left_out: Vec::new(),
    }
}

fn verify(cluster: &mut Cluster, at: NodeId, document: DocumentId, verify: u8) -> JobId {
    match cluster.ask(at, request(&[document], verify)) {
        Ok(Reply::Job(job)) => job.id,
        other => panic!("{other:?}"),
    }
}

fn quarantined(cluster: &Cluster, at: NodeId) -> BTreeSet<NodeId> {
    cluster.node(at).env.machine.state().quarantined.iter().map(|(node, _)| node).collect()
}

fn wait_until_named(cluster: &mut Cluster, at: NodeId, liars: &[NodeId]) {
    cluster.wait("the liars to be named", |cluster| {
        liars.iter().all(|liar| quarantined(cluster, at).contains(liar))
    });
}

#[test]
fn verified_counts_match_unverified_ones_and_blame_no_member() {
    let (mut cluster, nodes) = with_servers(401, 5);
    let text = text_of_words(1, TEXT_BYTES);
    let document = upload(&mut cluster, nodes[0], &text);
    for k in [2, 3, 5] {
        let id = verify(&mut cluster, nodes[1], document.id, k);
        let result = result(&mut cluster, nodes[2], id);
        assert_exact(&mut cluster, nodes[3], &result, Mode::Unicode, &[&text]);
    }
    assert_eq!(quarantined(&cluster, nodes[0]), [].into());
}

#[test]
fn every_task_is_done_by_as_many_members_as_were_asked_for() {
    let (mut cluster, nodes) = with_servers(402, 5);
    let text = text_of_words(2, TEXT_BYTES);
    let document = upload(&mut cluster, nodes[0], &text);
    let receipts = |cluster: &Cluster| -> usize {
        let is_receipt = |name: &&crate::BlockName| matches!(name, crate::BlockName::Receipt(_));
        nodes.iter().map(|node| cluster.blocks_of(*node).keys().filter(is_receipt).count()).sum()
    };
    let id = verify(&mut cluster, nodes[0], document.id, 3);
    let once: usize =
        result(&mut cluster, nodes[0], id).workers.iter().map(|share| share.tasks as usize).sum();
    assert!(once > 10, "{once}");
    assert!(receipts(&cluster) >= 3 * once, "{} of {once} tasks", receipts(&cluster));
}

/// Runs jobs with faulty members, possibly including the leader, whose wrong results either agree or differ.
fn many_lies(seed: u64, members: usize, liars: usize, jobs: u64) {
    let k = members as u8;
    for round in 0..jobs / 5 {
        let (mut cluster, nodes) = with_servers(seed + round, members);
        let first = round as usize % members;
        let named: Vec<NodeId> = (0..liars).map(|n| nodes[(first + n) % members]).collect();
        let honest = *nodes.iter().find(|node| !named.contains(node)).unwrap();
        for (n, liar) in named.iter().enumerate() {
            cluster.liars.insert(*liar, FaultyCounter(if round % 2 == 0 { 0 } else { n as u8 }));
        }
        let mut ids = Vec::new();
        for n in 0..5 {
            let text = text_of_words(seed + round * 5 + n, 4_000);
            let document = upload(&mut cluster, honest, &text);
            ids.push((verify(&mut cluster, nodes[n as usize % members], document.id, k), text));
        }
        for (id, text) in &ids {
            let result = result(&mut cluster, honest, *id);
            assert_exact(&mut cluster, honest, &result, Mode::Unicode, &[text]);
        }
        assert_eq!(quarantined(&cluster, honest), named.into_iter().collect(), "round {round}");
    }
}

#[test]
fn one_liar_of_three_never_gets_a_word_into_a_result_and_is_named() {
    many_lies(410_000, 3, 1, 100);
}

#[test]
fn two_liars_of_five_never_get_a_word_into_a_result_and_are_named() {
    many_lies(420_000, 5, 2, 100);
}

#[test]
fn two_liars_of_five_lose_though_only_three_members_do_each_task() {
    for seed in 0..4 {
        let (mut cluster, nodes) = with_servers(430 + seed, 5);
        let text = text_of_words(30, TEXT_BYTES);
        let document = upload(&mut cluster, nodes[0], &text);
        let liars = [nodes[seed as usize], nodes[seed as usize + 1]];
        cluster.liars.extend(liars.map(|liar| (liar, FaultyCounter(0))));
        let id = verify(&mut cluster, nodes[0], document.id, 3);
        let result = result(&mut cluster, nodes[0], id);
        assert_exact(&mut cluster, nodes[0], &result, Mode::Unicode, &[&text]);
        assert!(quarantined(&cluster, nodes[0]).iter().all(|named| liars.contains(named)));
    }
}

#[test]
fn a_liar_is_quarantined_until_it_is_pardoned() {
    let (mut cluster, nodes) = with_servers(440, 4);
    let text = text_of_words(40, TEXT_BYTES);
    let document = upload(&mut cluster, nodes[0], &text);
    let liar = cluster.follower();
    let honest = *nodes.iter().find(|node| **node != liar).unwrap();
    cluster.liars.insert(liar, FaultyCounter(0));
    let id = verify(&mut cluster, honest, document.id, 4);
    result(&mut cluster, honest, id);
    wait_until_named(&mut cluster, honest, &[liar]);
    let Ok(Reply::Cluster(view)) = cluster.ask(honest, Request::Cluster) else { panic!() };
    let shown = view.members.iter().find(|member| member.node == liar).unwrap();
    assert_eq!(shown.quarantine.map(|quarantine| quarantine.job), Some(id));
    let is_told = |what: &&What| matches!(what, What::MemberQuarantined { node, .. } if *node == liar);
    assert!(cluster.told_by(honest).iter().any(is_told));

    // An unverified count is correct too, since the faulty member gets no tasks.
    let other = text_of_words(41, TEXT_BYTES);
    let document = upload(&mut cluster, honest, &other);
    let id = submit(&mut cluster, honest, &[document.id], Mode::Unicode);
    let counted = result(&mut cluster, honest, id);
    assert_exact(&mut cluster, honest, &counted, Mode::Unicode, &[&other]);
    assert!(counted.workers.iter().all(|share| share.node != liar));

    let pardon = || Request::Pardon { node: liar };
    let refused = cluster.ask(liar, pardon()).unwrap_err();
    assert_eq!(refused.code, ErrorCode::Conflict, "not by itself");
    assert_eq!(cluster.ask(honest, pardon()), Ok(Reply::Done));
    assert_eq!(quarantined(&cluster, honest), [].into());
    assert_eq!(cluster.ask(honest, pardon()).unwrap_err().code, ErrorCode::NotFound);
    let is_told = |what: &&What| matches!(what, What::MemberPardoned { node, .. } if *node == liar);
    assert!(cluster.told_by(honest).iter().any(is_told));
    cluster.liars.clear();
    let id = verify(&mut cluster, honest, document.id, 4);
    let counted = result(&mut cluster, honest, id);
    assert_exact(&mut cluster, honest, &counted, Mode::Unicode, &[&other]);
    assert_eq!(quarantined(&cluster, honest), [].into(), "what it counted then is forgotten");
}

#[test]
fn a_liars_earlier_partials_are_not_credited_to_an_honest_member() {
    let (mut cluster, nodes) = with_servers(450, 3);
    let text = text_of_words(50, TEXT_BYTES);
    let document = upload(&mut cluster, nodes[0], &text);
    let liar = cluster.follower();
    let honest = *nodes.iter().find(|node| **node != liar).unwrap();
    cluster.liars.insert(liar, FaultyCounter(0));
    let id = submit(&mut cluster, honest, &[document.id], Mode::Unicode);
    let wrong = result(&mut cluster, honest, id);
    let had_a_part = wrong.workers.iter().any(|share| share.node == liar);
    assert!(had_a_part, "the liar had none in the count that nobody verified");
    let id = verify(&mut cluster, honest, document.id, 3);
    let right = result(&mut cluster, honest, id);
    assert_exact(&mut cluster, honest, &right, Mode::Unicode, &[&text]);
    assert_eq!(quarantined(&cluster, honest), [liar].into());
}

#[test]
fn a_liars_work_on_running_unverified_jobs_is_redone() {
    let (mut cluster, nodes) = with_servers(460, 4);
    let texts = [text_of_words(60, 10 * TEXT_BYTES), text_of_words(61, 3_000)];
    let documents = [upload(&mut cluster, nodes[0], &texts[0]), upload(&mut cluster, nodes[0], &texts[1])];
    let liar = cluster.follower();
    let honest = *nodes.iter().find(|node| **node != liar).unwrap();
    cluster.liars.insert(liar, FaultyCounter(0));
    let long = submit(&mut cluster, honest, &[documents[0].id], Mode::Unicode);
    let short = verify(&mut cluster, honest, documents[1].id, 3);
    wait_until_named(&mut cluster, honest, &[liar]);
    assert_eq!(job(&cluster, honest, long).unwrap().state, JobState::Running, "or this shows nothing");
    let counted = result(&mut cluster, honest, long);
    assert_exact(&mut cluster, honest, &counted, Mode::Unicode, &[&texts[0]]);
    let counted = result(&mut cluster, honest, short);
    assert_exact(&mut cluster, honest, &counted, Mode::Unicode, &[&texts[1]]);
}

#[test]
fn a_verified_count_survives_its_leader() {
    for seed in 0..3 {
        let (mut cluster, nodes) = with_servers(470 + seed, 5);
        let text = text_of_words(70 + seed, TEXT_BYTES);
        let document = upload(&mut cluster, nodes[0], &text);
        let leader = cluster.leader().unwrap();
        let liar = cluster.follower();
        cluster.liars.insert(liar, FaultyCounter(0));
        let at = *nodes.iter().find(|node| **node != liar && **node != leader).unwrap();
        let id = verify(&mut cluster, at, document.id, 3);
        super::stories::wait_for_the_middle(&mut cluster, id);
        cluster.crash(leader);
        let result = result(&mut cluster, at, id);
        assert_exact(&mut cluster, at, &result, Mode::Unicode, &[&text]);
        assert!(quarantined(&cluster, at).iter().all(|named| *named == liar));
    }
}

#[test]
fn a_count_that_too_few_are_there_to_verify_is_refused_and_says_so() {
    let (mut cluster, nodes) = with_servers(480, 3);
    let document = upload(&mut cluster, nodes[0], b"a few words");
    let error = cluster.ask(nodes[1], request(&[document.id], 4)).unwrap_err();
    assert_eq!(error.code, ErrorCode::Conflict);
    assert!(error.message.contains('4') && error.message.contains('3'), "{error}");
    assert!(cluster.ask(nodes[1], request(&[document.id], 3)).is_ok());
}

#[test]
fn two_that_disagree_wait_for_a_third_and_give_up_without_one() {
    let (mut cluster, nodes) = with_servers(490, 2);
    let text = text_of_words(90, 3_000);
    let document = upload(&mut cluster, nodes[0], &text);
    cluster.liars.insert(nodes[1], FaultyCounter(0));
    let id = verify(&mut cluster, nodes[0], document.id, 2);
    cluster.run_for(Duration::from_secs(10));
    assert_eq!(job(&cluster, nodes[0], id).unwrap().state, JobState::Running);
    cluster.start(Kind::Tab);
    let counted = result(&mut cluster, nodes[0], id);
    assert_exact(&mut cluster, nodes[0], &counted, Mode::Unicode, &[&text]);
    assert_eq!(quarantined(&cluster, nodes[0]), [nodes[1]].into());

    let (mut cluster, nodes) = with_servers(491, 2);
    let document = upload(&mut cluster, nodes[0], &text);
    cluster.liars.insert(nodes[1], FaultyCounter(0));
    let id = verify(&mut cluster, nodes[0], document.id, 2);
    cluster.run_for(Duration::from_secs(45));
    match job(&cluster, nodes[0], id).unwrap().state {
        JobState::Failed { reason, .. } => assert!(reason.contains("disagree"), "{reason}"),
        other => panic!("{other:?}"),
    }
    assert_eq!(quarantined(&cluster, nodes[0]), [].into(), "nobody knows who lies");
}

#[test]
fn a_frozen_member_does_not_delay_an_agreeing_majority() {
    let (mut cluster, nodes) = with_servers(495, 3);
    let tab = cluster.start(Kind::Tab);
    cluster.wait("the tab to be a member", |cluster| cluster.is_settled(3, 4));
    let text = text_of_words(95, TEXT_BYTES);
    let document = upload(&mut cluster, nodes[0], &text);
    let began = cluster.now;
    let id = verify(&mut cluster, nodes[0], document.id, 4);
    cluster.freeze(tab);
    let result = result(&mut cluster, nodes[0], id);
    assert_exact(&mut cluster, nodes[0], &result, Mode::Unicode, &[&text]);
    let took = cluster.now.since(began);
    assert!(took < Duration::from_secs(10), "{took:?}");
}
