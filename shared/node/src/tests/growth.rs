//! No input takes more [steps](crate::steps) because more is stored.

use super::stories::{result, submit, upload};
use crate::BlockName;
use crate::api::{Consistency, KeyQuery, Reply, Request};
use crate::program::Level;
use crate::state_machine::*;
use crate::testing::Cluster;
use base::ids::{DocumentId, Hash, JobId, NodeId};
use base::limits;
use base::time::Duration;
use bytes::Bytes;
use raft::{Snapshot, SnapshotMeta};
use words::Mode;

/// A slice of a snapshot, a few pages of each scan, and the jobs, of which there are at most [`limits::JOBS_MAX`].
const STEPS_MAX: usize = 30_000;

fn text(number: u32) -> Bytes {
    format!("text {number}").into()
}

fn block(number: u32) -> BlockRef {
    BlockRef { hash: Hash::of(&text(number)), bytes: text(number).len() as u32 }
}

fn id(number: u32) -> DocumentId {
    DocumentId::from_bytes(std::array::from_fn(|at| block(number).hash.as_bytes()[at]))
}

fn put(number: u32) -> KeyChange {
    KeyChange::put(number.to_string().parse().unwrap(), text(number))
}

fn year(number: u32, year: &str) -> (DocumentId, TextFields) {
    (id(number), [("year".to_owned(), year.to_owned())].into())
}

/// Adds this many texts with fields, keys and jobs, as far as the limits allow. There is room for a few more of each.
fn fill(machine: &mut StateMachine, by: NodeId, size: u32) {
    let at = machine.state().now;
    let mut apply = |command| match machine.apply(Stamped { at, by, command }, &mut Vec::new()) {
        Outcome::Rejected(rejection) => panic!("{rejection:?}"),
        outcome => outcome,
    };
    let Outcome::Opened(session) = apply(Command::OpenSession) else { unreachable!("it always opens") };
    let mut sequence = Sequence::default();
    let mut call = || {
        sequence = sequence.next();
        Call { session, sequence, lowest_open: sequence }
    };
    for number in 10..size {
        let (name, blocks) = (number.to_string(), vec![block(number)]);
        apply(Command::AddDocument { id: id(number), name, blocks, retention: Retention::Keep });
        apply(Command::SetFields { call: call(), texts: [year(number, "1815")].into() });
        apply(Command::ChangeKey { call: call(), change: put(number) });
        if number < limits::JOBS_MAX as u32 {
            let job = JobId::from_bytes(*id(number).as_bytes());
            apply(JobKind::Words.submit(
                job,
                vec![id(number)],
                JobOptions { mode: Mode::Words, top: 1, verify: 1 },
            ));
            apply(Command::FinishJob { id: job, result: Box::default() });
        }
    }
}

/// Three servers that have restarted with such a state, and with the blocks of all texts but `missing`.
fn stored(size: u32, missing: Option<u32>) -> Cluster {
    let (mut cluster, nodes) = Cluster::of_servers(35, 3);
    cluster.wait("the level", |cluster| cluster.node(nodes[0]).state().programs.level() == Level::NEWEST);
    cluster.run_for(Duration::from_secs(1));
    let (status, mut machine) =
        (cluster.status(nodes[0]).clone(), cluster.node(nodes[0]).env.machine.clone());
    fill(&mut machine, nodes[0], size);
    // One index further, since each index has one state.
    let last = raft::Position { index: status.last.index.next(), ..status.last };
    let snapshot = Snapshot {
        meta: SnapshotMeta { last, membership: (*status.membership).clone() },
        data: machine.snapshot().into(),
    };
    nodes.iter().for_each(|node| cluster.crash(*node));
    cluster.config.raft.compact_after_entries = 10;
    for node in &nodes {
        cluster.edit_disk(*node, |disk| disk.apply(raft::StorageOp::Snapshot(snapshot.clone())));
        cluster.add_blocks(*node, (10..size).filter(|number| Some(*number) != missing).map(text));
        cluster.restart(*node);
    }
    // Loading a snapshot does go over all of it.
    cluster.steps_max = 0;
    cluster.wait("a leader", |cluster| cluster.is_settled(3, 3));
    cluster
}

/// Returns the reply to `request`, while texts and jobs change between its pages.
fn ask_during_changes(cluster: &mut Cluster, at: NodeId, request: Request, first: u32) -> Reply {
    let (asked, mut next) = (cluster.request(at, request), first);
    let until = cluster.now + Duration::from_secs(10);
    while !cluster.is_answered(asked) {
        assert!(cluster.now < until, "no reply");
        if next < first + 20 {
            cluster.request(at, Request::DeleteDocument { document: id(next) });
            cluster.request(at, Request::SetFields { texts: [year(next + 1, "1914")].into() });
            next += 2;
        }
        let pause = cluster.now + Duration::from_millis(3);
        cluster.wait("a moment", |cluster| cluster.is_answered(asked) || cluster.now >= pause);
    }
    cluster.reply(asked).unwrap().unwrap()
}

/// Starts a count of all texts, and cancels it once the leader has split it into tasks.
fn start_and_cancel_count(cluster: &mut Cluster, at: NodeId, size: u32) {
    let job = submit(cluster, at, &(10..size).map(id).collect::<Vec<_>>(), Mode::Words);
    let leader = cluster.leader().unwrap();
    cluster.wait("its tasks", |cluster| {
        let leader = cluster.node(leader);
        !leader.data.progress().is_empty() || leader.state().jobs[&job].state != JobState::Running
    });
    let _may_be_done = cluster.ask(at, Request::CancelJob { job });
}

#[test]
fn no_input_takes_more_steps_because_more_is_stored() {
    for size in [100, 100_000] {
        let mut cluster = stored(size, None);
        let at = cluster.follower();
        let mut check = |what: &str, act: &dyn Fn(&mut Cluster)| {
            act(&mut cluster);
            let steps = std::mem::take(&mut cluster.steps_max);
            assert!(steps <= STEPS_MAX, "{what}: {steps} steps with {size} of each");
        };
        check("an election and its scans", &|cluster| cluster.run_for(Duration::from_secs(20)));
        check("status and keys", &|cluster| {
            let (query, consistency) =
                (KeyQuery { limit: 100, ..KeyQuery::default() }, Consistency::Linearizable);
            let get = Request::GetKey { key: put(1).key, consistency };
            for request in [
                Request::Cluster,
                Request::ChangeKey { change: put(1) },
                get,
                Request::ListKeys { query, consistency },
            ] {
                cluster.ask(at, request).unwrap();
            }
        });
        check("an upload and a count", &|cluster| {
            let documents = [upload(cluster, at, b"one more").id, id(10)];
            let job = submit(cluster, at, &documents, Mode::Words);
            assert_eq!(result(cluster, at, job).summary.totals.total, 4);
        });
        check("the start of a count of all texts", &|cluster| start_and_cancel_count(cluster, at, size));
        check("lists", &|cluster| {
            let documents = ask_during_changes(cluster, at, Request::ListDocuments, 20);
            assert!(
                documents == Reply::Documents(cluster.node(at).state().documents.values().cloned().collect())
            );
            let fields = ask_during_changes(cluster, at, Request::ListFields { document: None }, 40);
            let machine = cluster.node(at).machine();
            let identities = crate::identities::Identities((**machine.identities()).clone());
            assert!(fields == Reply::Fields((**machine.state().fields.all()).clone(), identities));
            let jobs = ask_during_changes(cluster, at, Request::ListJobs, 60);
            assert!(jobs == Reply::Jobs(cluster.node(at).state().jobs.values().cloned().collect()));
        });
        check("a backup", &|cluster| {
            let Reply::State { snapshot, .. } = ask_during_changes(cluster, at, Request::TakeState, 80)
            else {
                panic!("no state")
            };
            assert_eq!(StateMachine::restore(&snapshot).unwrap().state().keys.len(), size as usize - 9);
        });
        check("a snapshot", &|cluster| {
            let before = cluster.status(at).snapshot;
            while cluster.status(at).snapshot == before {
                // Each byte of log also encodes two bytes of the snapshot.
                let change = KeyChange::put(put(1).key, vec![0; 100_000].into());
                cluster.ask(at, Request::ChangeKey { change }).unwrap();
            }
        });
        check("a damaged block", &|cluster| {
            let name = BlockName::of_ref(&block(11));
            cluster.rot(at, name);
            cluster.ask(at, Request::ReadBlock { block: block(11) }).unwrap();
            cluster.wait("its repair", |cluster| cluster.blocks_of(at).contains_key(&name));
        });
        check("a lost leader", &|cluster| {
            cluster.crash(cluster.leader().unwrap());
            cluster.run_for(Duration::from_secs(20));
        });
    }
}

#[test]
fn a_lost_text_among_many_is_reported_within_seconds() {
    const TEXTS: u32 = 20_000;
    // The periodic announcements reach this one last.
    let last = (10..TEXTS).max_by_key(|number| id(*number));
    let mut cluster = stored(TEXTS, last);
    cluster.run_for(Duration::from_secs(15));
    let reported = cluster.node(cluster.follower()).data.incomplete();
    assert_eq!(
        reported.iter().map(|text| (text.document, text.lost)).collect::<Vec<_>>(),
        [(id(last.unwrap()), 1)]
    );
}
