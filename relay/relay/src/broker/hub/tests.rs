//! Tests of what the hub persists, and when.

use super::*;
use crate::broker::{Evidence, Message, Seat, Stage};
use session::frames::{Attempt, Claim, Kind, Profile};
use session::identity::Identity;

fn admitted(number: u8, claim: Claim) -> Admitted {
    let profile = Profile::new("Ash", Kind::Server);
    Admitted {
        node: NodeId::from_bytes([number; 10]),
        claim,
        profile,
        attempt: Attempt::default(),
        evidence: None,
        invitation: None,
    }
}

fn hub_in(directory: &std::path::Path, is_known: bool) -> Arc<Hub> {
    Hub::new(
        RoomRecords::open(directory).unwrap(),
        Gate::default(),
        None,
        is_known,
        Vec::new(),
        RoomName::default(),
        Default::default(),
    )
}

/// The number of in-memory clusters on record.
fn in_memory(directory: &std::path::Path) -> usize {
    let records = RoomRecords::open(directory).unwrap().records();
    records.owners().filter(|(_, owner)| owner.stage == Stage::Reserved).count()
}

/// Collects the logged numbers of dropped frames.
#[derive(Clone, Default)]
struct Lost(Arc<Mutex<Vec<u64>>>);

impl<S: tracing::Subscriber> tracing_subscriber::Layer<S> for Lost {
    fn on_event(&self, event: &tracing::Event<'_>, _: tracing_subscriber::layer::Context<'_, S>) {
        event.record(&mut self.clone());
    }
}

impl tracing::field::Visit for Lost {
    fn record_u64(&mut self, field: &tracing::field::Field, value: u64) {
        if field.name() == "frames" {
            self.0.lock().push(value);
        }
    }

    fn record_debug(&mut self, _: &tracing::field::Field, _: &dyn std::fmt::Debug) {}
}

#[tokio::test]
async fn operators_read_how_much_a_slow_reader_has_lost() {
    use tracing_subscriber::layer::SubscriberExt as _;
    let lost = Lost::default();
    let _told = tracing::subscriber::set_default(tracing_subscriber::registry().with(lost.clone()));
    let directory = tempfile::tempdir().unwrap();
    let hub = hub_in(directory.path(), false);
    let claim = Claim::Member(ClusterId::from_bytes([7; 10]));
    let [slow, other] =
        [1, 2].map(|number| hub.attach(&RoomName::default(), admitted(number, claim.clone())).unwrap());
    let bulk = bytes::Bytes::from(vec![0; limits::FRAME_BULK_BYTES_MAX]);
    let room_for = limits::BULK_QUEUE_BYTES_MAX / limits::FRAME_BULK_BYTES_MAX;
    for _ in 0..room_for + 10 {
        let frame = Frame { head: bytes::Bytes::new(), bulk: bulk.clone() };
        other.handle(ClientFrame::Send { to: slow.node, class: Class::Bulk, frame }).unwrap();
    }
    for _ in 0..3 {
        slow.next().await.unwrap();
    }
    let lost = lost.0.lock().clone();
    assert!(matches!(lost.as_slice(), [10 | 11]), "{lost:?}");
}

fn tab(number: u8, claim: Claim) -> Admitted {
    let server = admitted(number, claim);
    Admitted { profile: Profile { durable: false, ..server.profile }, ..server }
}

#[tokio::test]
async fn a_room_that_no_disk_has_is_remembered_until_its_last_member_leaves() {
    let directory = tempfile::tempdir().unwrap();
    let hub = || hub_in(directory.path(), false);
    let remembered = || in_memory(directory.path());
    let (room, cluster) = (RoomName::default(), ClusterId::from_bytes([7; 10]));
    let relay = hub();
    let founder = relay.attach(&room, tab(1, Claim::Fresh { proposed: cluster })).unwrap();
    founder.handle(ClientFrame::Founded).unwrap();
    founder.handle(ClientFrame::Reserve).unwrap();
    relay.shut_down();
    drop(founder);
    assert_eq!(remembered(), 1);

    let relay = hub();
    let newcomer = Claim::Fresh { proposed: ClusterId::from_bytes([8; 10]) };
    assert_eq!(relay.attach(&room, admitted(2, newcomer)).err(), Some(Refusal::Deserted));
    drop(relay.attach(&room, tab(1, Claim::Member(cluster))).unwrap());
    assert_eq!(remembered(), 1, "others may be on their way back");
    relay.broker().tick(os::now() + Duration::from_secs(61));
    relay.save();
    assert_eq!(remembered(), 0);
}

#[tokio::test]
async fn a_failed_save_is_retried_at_the_next_admission() {
    let directory = tempfile::tempdir().unwrap();
    let obstacle = directory.path().join("rooms-in-memory.json");
    let relay = hub_in(directory.path(), false);
    std::fs::create_dir(&obstacle).unwrap();
    let (room, cluster) = (RoomName::default(), ClusterId::from_bytes([7; 10]));
    assert_eq!(relay.attach(&room, tab(1, Claim::Member(cluster))).err(), Some(Refusal::NotRecorded));
    std::fs::remove_dir(&obstacle).unwrap();
    let _second = relay.attach(&room, tab(2, Claim::Member(cluster))).unwrap();
    assert_eq!(in_memory(directory.path()), 1);
}

#[tokio::test]
async fn no_reservation_is_confirmed_before_it_is_saved() {
    let directory = tempfile::tempdir().unwrap();
    let hub = hub_in(directory.path(), false);
    let room = RoomName::default();
    let cluster = ClusterId::from_bytes([7; 10]);
    let fresh = Claim::Fresh { proposed: cluster };
    let founder = hub.attach(&room, admitted(1, fresh)).unwrap();
    let Ok(RelayFrame::Welcome(_)) = founder.next().await else { panic!("a founder is welcome") };
    founder.handle(ClientFrame::Founded).unwrap();
    assert_eq!(founder.next().await, Ok(RelayFrame::Founded));

    directory.close().unwrap();
    assert_eq!(founder.handle(ClientFrame::Reserve), Err(Refusal::NotRecorded));
    assert!(founder.is_silent());
}

#[tokio::test]
async fn no_member_is_welcomed_before_the_owner_is_saved() {
    let directory = tempfile::tempdir().unwrap();
    let hub = hub_in(directory.path(), false);
    let room = RoomName::default();
    let cluster = ClusterId::from_bytes([7; 10]);

    let path = directory.path().to_owned();
    directory.close().unwrap();
    let member = Claim::Member(cluster);
    assert_eq!(hub.attach(&room, admitted(1, member.clone())).err(), Some(Refusal::NotRecorded));

    std::fs::create_dir(&path).unwrap();
    let member = hub.attach(&room, admitted(1, member)).unwrap();
    let Ok(RelayFrame::Welcome(welcome)) = member.next().await else { panic!("a member is welcome") };
    assert!(!welcome.founder);
    assert_eq!(RoomRecords::open(&path).unwrap().all(), [(room, cluster)]);
    std::fs::remove_dir_all(path).unwrap();
}

#[tokio::test]
async fn the_room_is_recorded_before_anything_is_stored_there() {
    let directory = tempfile::tempdir().unwrap();
    let records = || RoomRecords::open(directory.path()).unwrap();
    let (room, cluster) = (RoomName::default(), ClusterId::from_bytes([7; 10]));
    let unused = || records().records().unused().collect::<Vec<_>>();
    let today = |is_known| {
        let hub = hub_in(directory.path(), is_known);
        let founder = admitted(1, Claim::Fresh { proposed: cluster });
        let profile = founder.profile.clone();
        let founder = hub.attach(&room, founder).unwrap();
        founder.handle(ClientFrame::Founded).unwrap();
        founder.handle(ClientFrame::Profile(Profile { votes: true, ..profile })).unwrap();
        founder
    };
    let founder = today(true);
    founder.handle(ClientFrame::Reserve).unwrap();
    assert_eq!(records().all(), [], "members that the relay has forgotten may be on their way");
    assert_eq!(unused(), [cluster]);
    drop(founder);

    let founder = today(false);
    founder.handle(ClientFrame::Reserve).unwrap();
    assert_eq!((records().all(), unused()), (vec![(room.clone(), cluster)], vec![]));
    let mut said = Vec::new();
    while !founder.is_silent() {
        said.push(founder.next().await.unwrap());
    }
    assert!(
        matches!(said[..], [RelayFrame::Welcome(_), RelayFrame::Founded, RelayFrame::Reserved]),
        "{said:?}"
    );
}

#[tokio::test]
async fn a_relay_cannot_claim_a_member_that_has_connected_to_another() {
    let directory = tempfile::tempdir().unwrap();
    let hub = hub_in(directory.path(), false);
    let [honest, rogue] = [1, 2].map(|number| RelayId::from_bytes([number; 10]));
    let (member, room, salt) = (Identity::from_seed([3; 32]), RoomName::default(), [4; 32]);
    let proof = member.prove(&room, &Evidence::challenge(honest, &salt));
    let here = |evidence| {
        let (cluster, profile) = (ClusterId::from_bytes([5; 10]), Profile::new("Ash", Kind::Server));
        let seat =
            Seat { cluster, attempt: Attempt::default(), profile, frozen: false, follows: false, evidence };
        Message::Here { room: room.clone(), node: member.id(), seat: seat.into() }
    };
    let evidence = Some(Evidence { public_key: member.public_key(), salt, proof });
    assert_eq!(hub.link(honest, true).unwrap().handle(here(evidence.clone())), Ok(()));
    for evidence in [evidence, None] {
        assert!(hub.link(rogue, true).unwrap().handle(here(evidence)).is_err());
    }
}
