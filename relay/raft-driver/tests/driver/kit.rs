//! A state machine, and a cluster whose members can be stopped and restarted.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::TcpListener;
use wordraft_raft_driver::{
    AddressBook, Bytes, Error, FileDisk, Member, MembershipChange, NodeId, Settings, StateMachine,
    TcpTransport,
};

pub fn id(number: u8) -> NodeId {
    NodeId::from_bytes([number; 10])
}

pub fn membership(voters: &[u8], learners: &[u8]) -> MembershipChange {
    let ids = |numbers: &[u8]| numbers.iter().copied().map(id).collect();
    MembershipChange { voters: ids(voters), learners: ids(learners) }
}

/// Turns a hang into a failure. The limit is far above what any test needs.
pub async fn finishes<T>(test: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(120), test).await.expect("the test hangs")
}

pub async fn pause() {
    tokio::time::sleep(Duration::from_millis(10)).await;
}

/// Listens on a free port and records its address.
pub async fn transport(number: u8, addresses: &AddressBook) -> TcpTransport {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    addresses.insert(id(number), listener.local_addr().unwrap());
    TcpTransport::new(id(number), listener, addresses.clone())
}

/// The concatenation of all commands.
#[derive(Default)]
pub struct Journal {
    pub bytes: Vec<u8>,
    pub restored: bool,
}

impl StateMachine for Journal {
    type Response = usize;

    fn apply(&mut self, command: Bytes) -> usize {
        self.bytes.extend(command);
        self.bytes.len()
    }

    fn snapshot(&self) -> Bytes {
        self.bytes.clone().into()
    }

    fn restore(&mut self, snapshot: Bytes) -> io::Result<()> {
        *self = Journal { bytes: snapshot.into(), restored: true };
        Ok(())
    }
}

pub struct Cluster {
    pub members: BTreeMap<u8, Member<Journal>>,
    pub addresses: AddressBook,
    pub directory: TempDir,
}

impl Cluster {
    pub async fn of_three() -> Cluster {
        let directory = TempDir::new().unwrap();
        let mut cluster = Cluster { members: BTreeMap::new(), addresses: AddressBook::default(), directory };
        for number in 1..=3 {
            cluster.start(number).await;
        }
        cluster
    }

    /// Starts or restarts a member, on a new port. Members 1 to 3 are the initial voters.
    pub async fn start(&mut self, number: u8) {
        let mut settings = match number {
            1..=3 => Settings::bootstrap(id(number), [1, 2, 3].map(id)),
            _ => Settings::join(id(number)),
        };
        settings.config.compact_after_entries = 10;
        settings.config.kept_tail_entries = 2;
        settings.config.snapshot_chunk_bytes = 8;
        let disk = FileDisk::open(self.directory.path().join(number.to_string())).unwrap();
        let transport = transport(number, &self.addresses).await;
        let member = Member::start(settings, Journal::default(), disk, transport).await.unwrap();
        self.members.insert(number, member);
    }

    pub async fn stop(&mut self, number: u8) {
        // Another test may get the port.
        self.addresses.remove(id(number));
        self.members.remove(&number).unwrap().shutdown().await.unwrap();
    }

    /// Tries each member until one succeeds, and returns its number too.
    pub async fn retry<R>(&self, request: impl AsyncFn(&Member<Journal>) -> Result<R, Error>) -> (u8, R) {
        loop {
            for (number, member) in &self.members {
                match request(member).await {
                    Ok(response) => return (*number, response),
                    Err(Error::NotLeader { .. } | Error::Busy | Error::OutcomeUnknown) => pause().await,
                    Err(error) => panic!("{error}"),
                }
            }
        }
    }

    /// Returns the leader and the result of a linearizable read.
    pub async fn read(&self) -> (u8, Vec<u8>) {
        self.retry(async |member| member.read(|journal| journal.bytes.clone()).await).await
    }

    /// Appends each byte exactly once, even if the leader changes.
    pub async fn append(&self, bytes: std::ops::Range<u8>) {
        for byte in bytes {
            let append = async |member: &Member<Journal>| {
                if !member.read(move |journal| journal.bytes.contains(&byte)).await? {
                    assert_eq!(member.propose(vec![byte]).await?, usize::from(byte) + 1);
                }
                Ok(())
            };
            self.retry(append).await;
        }
    }

    /// Waits until a member has applied `count` bytes, and checks that they are `0..count`.
    pub async fn expect(&self, number: u8, count: u8) {
        loop {
            let bytes = self.members[&number].read_stale(|journal| journal.bytes.clone()).await.unwrap();
            if bytes.len() >= count.into() {
                return assert_eq!(bytes, Vec::from_iter(0..count));
            }
            pause().await;
        }
    }
}
