//! Members with real files and sockets.

use crate::kit::{Cluster, Journal, finishes, id, membership, transport};
use std::collections::VecDeque;
use std::io::{self, ErrorKind, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Wake, Waker};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use wordraft_raft_driver::raft::{
    Entry, Index, MembershipError, Message, Payload, Position, Round, StorageOp, Stored, Term,
};
use wordraft_raft_driver::{
    AddressBook, Bytes, Disk, Error, Member, NodeId, Settings, StateMachine, Status, Transport,
};

#[tokio::test]
async fn the_cluster_survives_its_leader_and_a_full_restart() {
    finishes(async {
        let mut cluster = Cluster::of_three().await;
        cluster.append(0..15).await;
        let (leader, _) = cluster.read().await;
        cluster.stop(leader).await;
        cluster.append(15..25).await;
        cluster.start(leader).await;
        cluster.expect(leader, 25).await;

        for number in 1..=3 {
            cluster.stop(number).await;
            let path = cluster.directory.path().join(format!("{number}/raft.log"));
            std::fs::File::options().append(true).open(path).unwrap().write_all(b"a torn write").unwrap();
        }
        for number in 1..=3 {
            cluster.start(number).await;
        }
        assert_eq!(cluster.read().await.1, Vec::from_iter(0..25));
        cluster.append(25..26).await;
        for number in 1..=3 {
            cluster.expect(number, 26).await;
        }
    })
    .await;
}

#[tokio::test]
async fn a_fourth_member_catches_up_from_a_snapshot_and_takes_over() {
    finishes(async {
        let mut cluster = Cluster::of_three().await;
        cluster.append(0..30).await;
        cluster.start(4).await;
        cluster.retry(async |member| member.change_membership(membership(&[1, 2, 3], &[4])).await).await;
        cluster.expect(4, 30).await;
        assert_eq!(cluster.members[&4].read_stale(|journal| journal.restored).await, Ok(true));
        let rejected = cluster.members[&4].propose("x").await;
        assert!(matches!(rejected, Err(Error::NotLeader { .. })), "{rejected:?}");

        // A joint change that removes the leader, then the same change again.
        for _ in 0..2 {
            cluster.retry(async |member| member.change_membership(membership(&[4], &[])).await).await;
        }
        for number in 1..=4 {
            cluster.stop(number).await;
        }
        cluster.start(4).await;
        cluster.append(30..31).await;
        cluster.expect(4, 31).await;
    })
    .await;
}

#[tokio::test]
async fn a_leader_without_a_quorum_reports_an_unknown_outcome_and_serves_no_reads() {
    finishes(async {
        let cluster = Cluster::of_three().await;
        // Repeats if the leader happens to step down before it receives the proposal.
        let (leader, proposed, read) = loop {
            let (number, _) = cluster.read().await;
            let leader = &cluster.members[&number];
            let address = cluster.addresses.get(id(number)).unwrap();
            cluster.addresses.remove(id(number));
            match tokio::join!(leader.propose("x"), leader.read(|_| ())) {
                (Err(Error::NotLeader { .. }), _) => cluster.addresses.insert(id(number), address),
                (proposed, read) => break (leader, proposed, read),
            }
        };
        assert_eq!(proposed, Err(Error::OutcomeUnknown));
        assert!(matches!(read, Err(Error::NotLeader { .. })), "{read:?}");
        assert!(!leader.propose("y").await.unwrap_err().may_be_applied());
    })
    .await;
}

/// Discards writes, or fails them once the flag is set.
#[derive(Clone, Default)]
struct FailingDisk(Arc<AtomicBool>);

impl Disk for FailingDisk {
    fn load(&mut self, _: NodeId) -> io::Result<Stored> {
        Ok(Stored::default())
    }

    fn write(&mut self, _: Vec<StorageOp>) -> io::Result<()> {
        if self.0.load(Ordering::SeqCst) { Err(ErrorKind::StorageFull.into()) } else { Ok(()) }
    }
}

async fn start(settings: Settings, disk: FailingDisk) -> io::Result<Member<Journal>> {
    Member::start(settings, Journal::default(), disk, transport(1, &AddressBook::default()).await).await
}

async fn sole_leader(disk: FailingDisk) -> Member<Journal> {
    let member = start(Settings::bootstrap(id(1), [id(1)]), disk).await.unwrap();
    member.wait_for(|status| status.ready).await.unwrap();
    member
}

#[tokio::test]
async fn concurrent_proposals_get_their_own_responses() {
    finishes(async {
        let member = sole_leader(FailingDisk::default()).await;
        let mut proposals = JoinSet::new();
        for number in 0..1_000u16 {
            let (member, command) = (member.clone(), number.to_le_bytes());
            proposals.spawn(async move { (command, member.propose(command.to_vec()).await.unwrap()) });
        }
        let responses = proposals.join_all().await;
        let bytes = member.read(|journal| journal.bytes.clone()).await.unwrap();
        assert_eq!(bytes.len(), 2_000);
        for (command, end) in responses {
            assert_eq!(bytes[end - 2..end], command);
        }
    })
    .await;
}

#[tokio::test]
async fn a_failed_write_stops_the_member_without_acknowledging_the_command() {
    finishes(async {
        let disk = FailingDisk::default();
        let member = sole_leader(disk.clone()).await;
        disk.0.store(true, Ordering::SeqCst);
        assert!(member.propose("x").await.unwrap_err().may_be_applied());
        assert_eq!(member.stopped().await.unwrap_err().kind(), ErrorKind::StorageFull);
        assert_eq!(member.propose("y").await, Err(Error::Stopped));
        assert_eq!(member.wait_for(|_| true).await, Err(Error::Stopped));
    })
    .await;
}

/// Delivers messages from member 2, and records what is sent.
struct Scripted(VecDeque<Message>, mpsc::UnboundedSender<Message>);

impl Transport for Scripted {
    fn send(&mut self, _: NodeId, message: Message) {
        _ = self.1.send(message);
    }

    async fn receive(&mut self) -> io::Result<(NodeId, Message)> {
        match self.0.pop_front() {
            Some(message) => Ok((id(2), message)),
            None => std::future::pending().await,
        }
    }
}

#[tokio::test]
async fn a_vote_is_sent_only_once_it_is_durable() {
    finishes(async {
        for fails in [false, true] {
            let request = Message::Vote { term: Term::new(2), last: Position::new(1, 1), transfer: true };
            let (sender, mut sent) = mpsc::unbounded_channel();
            let (disk, transport) = (FailingDisk(Arc::new(fails.into())), Scripted([request].into(), sender));
            let _member =
                Member::start(Settings::join(id(1)), Journal::default(), disk, transport).await.unwrap();
            let vote = Message::VoteResponse { term: Term::new(2), granted: true };
            assert_eq!(sent.recv().await, (!fails).then_some(vote));
        }
    })
    .await;
}

#[tokio::test]
async fn invalid_settings_and_requests_are_rejected() {
    finishes(async {
        let mut oversized = Settings::join(id(1));
        oversized.config.max_command_bytes = 8 << 20;
        for settings in [oversized, Settings::bootstrap(id(1), [id(2)])] {
            let error = start(settings, FailingDisk::default()).await.err().unwrap();
            assert_eq!(error.kind(), ErrorKind::InvalidInput);
        }
        let member = sole_leader(FailingDisk::default()).await;
        assert_eq!(
            member.propose(vec![0; 2 << 20]).await,
            Err(Error::TooLarge { size: 2 << 20, max: 1 << 20 })
        );
        let changed = member.change_membership(membership(&[], &[1])).await;
        assert_eq!(changed, Err(Error::InvalidChange(MembershipError::NoVoters)));
    })
    .await;
}

/// Records the member's status at the moment when a request is answered.
struct StatusAtWake(Member<Journal>, watch::Sender<Option<Status>>);

impl Wake for StatusAtWake {
    fn wake(self: Arc<Self>) {
        self.1.send_replace(Some(self.0.status()));
    }
}

/// Returns the earliest status that the caller of `request` could see on another thread.
async fn status_after(member: &Member<Journal>, request: impl Future) -> Status {
    let (sender, mut seen) = watch::channel(None);
    let waker = Waker::from(Arc::new(StatusAtWake(member.clone(), sender)));
    let mut request = std::pin::pin!(request);
    assert!(request.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
    seen.wait_for(Option::is_some).await.unwrap().clone().unwrap()
}

#[tokio::test]
async fn the_status_includes_a_request_as_soon_as_it_succeeds() {
    finishes(async {
        let member = sole_leader(FailingDisk::default()).await;
        let before = member.status().commit;
        assert_eq!(status_after(&member, member.propose("x")).await.commit, before.next());
        assert!(status_after(&member, member.change_membership(membership(&[1], &[2]))).await.is_settled());
    })
    .await;
}

#[tokio::test]
async fn a_panic_in_a_query_reaches_only_its_caller() {
    finishes(async {
        let member = sole_leader(FailingDisk::default()).await;
        let (first, second) = (member.clone(), member.clone());
        let read = tokio::spawn(async move { first.read(|journal| journal.bytes[0]).await });
        assert!(read.await.unwrap_err().is_panic());
        let read = tokio::spawn(async move { second.read_stale(|journal| journal.bytes[0]).await });
        assert!(read.await.unwrap_err().is_panic());
        assert_eq!(member.propose("x").await, Ok(1));
    })
    .await;
}

/// Each write takes a while. The disk holds the `Arc` until it is closed.
struct SlowDisk {
    _open: Arc<()>,
}

impl Disk for SlowDisk {
    fn load(&mut self, _: NodeId) -> io::Result<Stored> {
        Ok(Stored::default())
    }

    fn write(&mut self, _: Vec<StorageOp>) -> io::Result<()> {
        std::thread::sleep(std::time::Duration::from_millis(200));
        Ok(())
    }
}

struct Panicking;

impl StateMachine for Panicking {
    type Response = ();

    fn apply(&mut self, _: Bytes) {
        panic!("a bug in the state machine");
    }

    fn snapshot(&self) -> Bytes {
        Bytes::new()
    }

    fn restore(&mut self, _: Bytes) -> io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn a_panic_in_the_state_machine_is_reported_once_the_disk_is_closed() {
    finishes(async {
        // A follower applies a committed command while it is still writing the previous batch.
        let term = Term::new(1);
        let mut entries = Stored::bootstrap([id(1), id(2), id(3)]).entries;
        entries.push(Entry { term, index: Index::new(2), payload: Payload::Command("x".into()) });
        let (previous, entries) = (Position::ZERO, entries.into());
        let append = Message::Append { term, previous, entries, commit: Index::ZERO };
        let commit = Message::Heartbeat { term, commit: Index::new(2), round: Round::default() };
        let transport = Scripted(vec![append, commit].into(), mpsc::unbounded_channel().0);
        let open = Arc::new(());
        let disk = SlowDisk { _open: open.clone() };
        let member = Member::start(Settings::join(id(1)), Panicking, disk, transport).await.unwrap();
        assert!(member.stopped().await.unwrap_err().to_string().contains("a bug in the state machine"));
        assert_eq!(Arc::strong_count(&open), 1, "the disk is still open");
    })
    .await;
}

#[tokio::test]
async fn a_snapshot_interval_of_zero_entries_is_rejected() {
    // After an oversized snapshot, the core would request the next one immediately, in an endless loop.
    let mut settings = Settings::join(id(1));
    settings.config.compact_after_entries = 0;
    let error = start(settings, FailingDisk::default()).await.err().unwrap();
    assert_eq!(error.kind(), ErrorKind::InvalidInput);
}
