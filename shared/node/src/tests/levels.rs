//! The conversion of a cluster that an earlier release has stored.

use super::requests::add_document;
use super::stories::{job, result, submit};
use crate::api::{Consistency, ErrorCode, Event, Request, Trouble, What};
use crate::compute::{self, Function};
use crate::founding::{RecoveredState, founder};
use crate::program::{Level, Program};
use crate::state_machine::migrate::EMPTY_SNAPSHOT;
use crate::state_machine::migrate::levels::{LOCALITY, SEQUENCES};
use crate::state_machine::{BlockRef, Command, JobOptions, JobState, Retention, Stamped, StateMachine};
use crate::testing::Cluster;
use crate::{ComputeError, ComputeTask, PersistOp, Ticket};
use base::ids::{ClusterId, DocumentId, Hash, JobId, Kind, NodeId};
use base::time::{Duration, Time};
use bytes::Bytes;
use raft::{Entry, Payload, Position, Snapshot, SnapshotMeta, StorageOp};
use words::Mode;

const TEXT: &str = "_Salt_ H₂O\n";
const TEXT_ID: DocumentId = DocumentId::from_bytes([1; 10]);

pub(super) fn old_text(id: DocumentId, name: &str) -> Command {
    let blocks = vec![BlockRef { hash: Hash::of(TEXT.as_bytes()), bytes: TEXT.len() as u32 }];
    Command::AddDocument { id, name: name.to_owned(), blocks, retention: Retention::Keep }
}

/// Three stopped voters, whose logs begin at the first level and have these commands.
pub(super) fn old_cluster(seed: u64, commands: Vec<Command>) -> (Cluster, Vec<NodeId>) {
    let (mut cluster, nodes) = Cluster::of_servers(seed, 3);
    cluster.run_for(Duration::from_secs(1));
    let status = cluster.status(nodes[0]).clone();

    // The old log follows the present one, since each index has one state.
    let last = Position { index: status.last.index.next(), ..status.last };
    let meta = SnapshotMeta { last, membership: (*status.membership).clone() };
    let snapshot = Snapshot { meta, data: EMPTY_SNAPSHOT.into() };
    let mut index = last.index;
    let mut entries = Vec::new();
    for command in commands {
        index = index.next();
        let bytes = Stamped { at: cluster.now, by: nodes[0], command }.encode();
        entries.push(Entry { index, term: last.term, payload: Payload::Command(bytes.into()) });
    }

    for node in &nodes {
        cluster.crash(*node);
        cluster.add_blocks(*node, [Bytes::from(TEXT)].into_iter());
        cluster.edit_disk(*node, |disk| {
            disk.snapshot = Some(snapshot.clone());
            disk.entries = entries.clone();
        });
    }
    cluster.events.clear();
    (cluster, nodes)
}

fn one_text_at(level: Level) -> Vec<Command> {
    vec![Command::RaiseLevel { level }, old_text(TEXT_ID, "salt")]
}

/// Starts three voters, of which the last supports only this level.
fn start_with_outdated_server(cluster: &mut Cluster, nodes: &[NodeId], level: Level) {
    nodes.iter().for_each(|node| cluster.restart(*node));
    // Only a relay of an earlier release admits such a server, so the test announces it to its peers directly.
    nodes.iter().for_each(|node| cluster.hang_disk(*node));
    cluster
        .wait("the peers", |cluster| [0, 1].iter().all(|at| cluster.node(nodes[*at]).env.peers.len() == 2));
    cluster.freeze(nodes[2]);
    for node in &nodes[..2] {
        cluster
            .poke(*node, |node| node.env.peers.get_mut(&nodes[2]).unwrap().program = Program::up_to(level));
        cluster.heal_disk(*node);
    }
}

fn is_converted(cluster: &Cluster, node: NodeId) -> bool {
    cluster.node(node).machine().is_converted()
}

#[test]
fn a_majority_converts_in_one_step_and_an_absent_voter_follows() {
    let (mut cluster, nodes) = old_cluster(400, one_text_at(SEQUENCES));
    cluster.restart(nodes[0]);
    cluster.restart(nodes[1]);
    cluster.ask(nodes[1], Request::GetDocument { document: TEXT_ID }).expect("it waits for the conversion");
    let raised = cluster.told_by(nodes[1]).into_iter().filter_map(|what| match what {
        What::LevelRaised { level } => Some(*level),
        _ => None,
    });
    assert_eq!(raised.filter(|level| *level > SEQUENCES).collect::<Vec<_>>(), [Level::TEXTS]);

    cluster.restart(nodes[2]);
    cluster.wait("the absent voter", |cluster| is_converted(cluster, nodes[2]));
    assert!(cluster.node(nodes[2]).state().documents.contains_key(&TEXT_ID));
}

#[test]
fn nobody_is_served_while_a_connected_server_is_too_old_and_the_status_names_it() {
    let (mut cluster, nodes) = old_cluster(401, one_text_at(LOCALITY));
    cluster.config.raft.compact_after_entries = 1;
    start_with_outdated_server(&mut cluster, &nodes, LOCALITY);
    let snapshots = [0, 1].map(|at| cluster.status(nodes[at]).snapshot);

    cluster.run_for(Duration::from_secs(2));
    let key = || "key".parse().unwrap();
    for node in &nodes[..2] {
        for request in [
            Request::ListDocuments,
            Request::TakeState,
            Request::DeleteDocument { document: TEXT_ID },
            Request::GetKey { key: key(), consistency: Consistency::Stale },
        ] {
            assert_eq!(cluster.ask(*node, request).unwrap_err().code, ErrorCode::NotReady);
        }
        let trouble = cluster.node(*node).diagnosis();
        assert!(
            matches!(&trouble, Some(Trouble::Converting { outdated }) if outdated.len() == 1),
            "{trouble:?}"
        );
    }
    assert_eq!([0, 1].map(|at| cluster.status(nodes[at]).snapshot), snapshots);

    cluster.crash(nodes[2]);
    cluster.ask(nodes[0], Request::GetDocument { document: TEXT_ID }).expect("nothing was deleted");
    cluster.wait("a snapshot", |cluster| cluster.status(nodes[0]).snapshot > snapshots[0]);
}

#[test]
fn keys_are_served_and_texts_are_refused_while_a_server_of_the_last_release_is_connected() {
    let (mut cluster, nodes) = old_cluster(409, one_text_at(Level::FLOOR));
    start_with_outdated_server(&mut cluster, &nodes, Level::FLOOR);
    cluster.run_for(Duration::from_secs(2));

    for node in &nodes[..2] {
        cluster.ask(*node, super::keys::put("key", "value", crate::state_machine::Condition::Any)).unwrap();
        for request in [Request::ListTexts, Request::DeleteDocument { document: TEXT_ID }] {
            assert_eq!(cluster.ask(*node, request).unwrap_err().code, ErrorCode::NotReady);
        }
        assert!(matches!(cluster.node(*node).diagnosis(), Some(Trouble::TextsNeedUpgrade { .. })));
    }

    cluster.crash(nodes[2]);
    cluster.wait("the level", |cluster| cluster.node(nodes[0]).machine().serves_texts());
    cluster.ask(nodes[0], Request::GetDocument { document: TEXT_ID }).expect("nothing was deleted");
}

#[test]
fn an_unfinished_count_with_the_legacy_rules_fails_and_frees_its_text() {
    let options = JobOptions { mode: Mode::Words.legacy().unwrap(), top: 9, verify: 1 };
    let id = JobId::from_bytes([1; 10]);
    let mut commands = one_text_at(SEQUENCES);
    commands.push(Command::SubmitJob { id, documents: vec![TEXT_ID], options });
    let (mut cluster, nodes) = old_cluster(402, commands);
    start_with_outdated_server(&mut cluster, &nodes, LOCALITY);
    cluster.run_for(cluster.config.request_timeout * 2);
    cluster.crash(nodes[2]);

    cluster.ask(nodes[0], Request::AwaitJob { job: id }).unwrap();
    let state = job(&cluster, nodes[0], id).unwrap().state;
    assert!(
        matches!(&state, JobState::Failed { reason, .. } if reason.ends_with("count again")),
        "{state:?}"
    );
    let again = submit(&mut cluster, nodes[0], &[TEXT_ID], Mode::Words);
    let top = result(&mut cluster, nodes[0], again).summary.top;
    assert_eq!(top.iter().map(|word| &word.prefix[..]).collect::<Vec<_>>(), ["h₂o".as_bytes(), b"salt"]);
    cluster.ask(nodes[0], Request::DeleteDocument { document: TEXT_ID }).unwrap();
}

#[test]
fn a_worker_refuses_a_task_with_the_legacy_rules() {
    struct NoBlocks;
    impl compute::Blocks for NoBlocks {
        fn read(&mut self, name: crate::BlockName) -> Result<Bytes, ComputeError> {
            Err(ComputeError::InputMissing(name))
        }
        fn read_part(&mut self, name: crate::BlockName, _: u64, _: usize) -> Result<Bytes, ComputeError> {
            self.read(name)
        }
        fn write(&mut self, _: crate::BlockName, _: Bytes) -> Result<(), ComputeError> {
            panic!("nothing may be stored under the old recipe")
        }
    }

    let mode = Mode::Words.legacy().unwrap();
    let function = Function::Count { mode, key: compute::task_key(Default::default(), mode, []) };
    let in_a_tab = compute::run(&function, &[], &mut NoBlocks, &|| Time::ZERO);
    let task = ComputeTask { ticket: Ticket(1), function, inputs: Vec::new() };
    let on_a_server = compute::server::counting::count(&task, &mut NoBlocks, &|| Time::ZERO, &mut Vec::new());
    for output in [in_a_tab, on_a_server] {
        assert!(matches!(output, Err(ComputeError::Impossible(reason)) if reason.ends_with("count again")));
    }
}

#[test]
fn a_founder_converts_an_old_state_by_itself() {
    let (mut cluster, nodes) = old_cluster(403, one_text_at(SEQUENCES));
    let mut recovered = RecoveredState::default();
    cluster.edit_disk(nodes[0], |disk| recovered = RecoveredState::read(disk).unwrap());

    let writes = founder(nodes[0], ClusterId::from_bytes([1; 10]), recovered.machine, recovered.last);
    let [.., PersistOp::Raft(StorageOp::Snapshot(snapshot))] = writes else { panic!("{writes:?}") };
    let machine = StateMachine::restore(&snapshot.data).unwrap();
    assert!(machine.is_converted() && machine.state().documents.contains_key(&TEXT_ID));
}

#[test]
fn a_node_with_an_outdated_program_is_not_added() {
    let (mut cluster, nodes) = Cluster::of_servers(404, 3);
    cluster.program = Program::up_to(LOCALITY);
    let old = cluster.start(Kind::Server);
    cluster.run_for(Duration::from_secs(15));
    assert!(!cluster.status(nodes[0]).membership.contains(old));
    cluster.install(old, Program::this());
    cluster.wait("a member", |cluster| cluster.status(nodes[0]).membership.contains(old));
}

#[test]
fn a_node_that_cannot_read_an_entry_stops_and_the_others_continue() {
    let (mut cluster, nodes) = Cluster::of_servers(405, 3);
    cluster.install_unnoticed(nodes[0], Program::up_to(LOCALITY));
    cluster.run_for(Duration::from_secs(15));
    let fatal = cluster.events.iter().find_map(|(node, event)| match event {
        Event::Fatal(reason) if *node == nodes[0] => Some(reason.as_str()),
        _ => None,
    });
    assert!(fatal.is_some_and(|reason| reason.ends_with("update the program of this node")), "{fatal:?}");
    let write = add_document(&mut cluster, nodes[1], "after");
    cluster.wait("an answer", |cluster| cluster.is_answered(write));
    cluster.reply(write).expect("answered").expect("stored");
}
