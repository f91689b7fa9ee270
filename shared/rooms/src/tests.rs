//! Cases that the simulator meets rarely or never, such as observers and lost or restored indexes.

use super::*;
use base::ids::{ClusterId, NodeId};
use base::limits;
use broker::{Admitted, ConnectionId, Link, Offered, Owner, Records, Stage};
use node::wire::session::{Claim, Class, Kind, Profile, Refusal};
use serde_json::json;

const ME: RelayId = RelayId::from_bytes([1; 10]);
const CLUSTER: ClusterId = ClusterId::from_bytes([2; 10]);
const START: Time = Time::from_millis(1 << 40);

#[derive(Debug)]
struct Unread;

impl<F> Link<F> for Unread {
    fn offer(&self, _: Class, _: F) -> Offered {
        Offered::Queued
    }

    fn cut(&self, _: Refusal) {}
}

struct Relay {
    rooms: Rooms,
    broker: Broker,
    now: Time,
}

fn room(number: usize) -> RoomName {
    format!("room-{number}").parse().unwrap()
}

impl Relay {
    /// The rooms of `owned` have a cluster on disk, and those of `stored` have a folder here.
    fn start(index: Index, owned: impl IntoIterator<Item = RoomName>, stored: &[RoomName]) -> Relay {
        let config = Config {
            me: ME,
            has_nodes: true,
            rooms_max: 10,
            working_max: 2,
            idle_time: Duration::from_secs(1),
            chore_period: Duration::from_hours(24),
            timeout_scale: TimeoutScale::default(),
            mutation: None,
        };
        let folders = stored.iter().map(|room| (room.clone(), Folder { has_log: true, is_modified: false }));
        let owners = owned.into_iter().map(|room| (room, Owner::new(CLUSTER, Stage::Kept)));
        let broker = Broker::new(broker::Config::new(ME), Records::lone(owners, Vec::new()), START);
        Relay { rooms: Rooms::new(config, index, &folders.collect(), START), broker, now: START }
    }

    fn handle(&mut self, input: Input) -> Vec<Action> {
        while let Some(records) = self.broker.unsaved() {
            self.broker.saved(records);
        }
        self.rooms.handle(self.now, input, &mut self.broker)
    }

    fn wait(&mut self, seconds: u64) -> Vec<Action> {
        self.now = self.now + Duration::from_secs(seconds);
        self.handle(Input::Tick)
    }

    fn enter(&mut self, room: &RoomName) -> ConnectionId {
        let member = Admitted {
            node: NodeId::from_bytes([3; 10]),
            claim: Claim::Member(CLUSTER),
            profile: Profile::new("Ada", Kind::Tab),
            attempt: Default::default(),
            evidence: None,
            invitation: None,
        };
        self.broker.admit(room, member, Unread).unwrap()
    }
}

#[test]
fn observers_are_limited_and_end_after_the_last_member() {
    let last = limits::OBSERVED_ROOMS_MAX;
    let mut relay = Relay::start(Index::default(), (0..=last).map(room), &[]);
    let check = |relay: &Relay| relay.rooms.check_served(&room(last), &relay.broker);
    assert_eq!(check(&relay), Err(Unserved::Empty));

    let members: Vec<_> = (0..=last).map(|number| relay.enter(&room(number))).collect();
    for room in (0..last).map(room) {
        assert_eq!(
            relay.handle(Input::Hold(room.clone(), Purpose::Use)),
            [Action::Start(room.clone(), Role::Observer)]
        );
        relay.handle(Input::Release(room, Purpose::Use));
    }
    assert_eq!(relay.wait(600), []);
    assert_eq!(check(&relay), Err(Unserved::TooMany));

    relay.broker.leave(members[0]);
    assert_eq!(relay.wait(59), []);
    assert_eq!(relay.wait(1), [Action::Stop(room(0))]);
    relay.handle(Input::Stopped { room: room(0), failure: None });
    assert_eq!(check(&relay), Ok(()));
}

#[test]
fn rooms_without_an_index_are_checked_in_turn_and_a_failed_one_makes_way() {
    let stored = [0, 1, 2].map(room);
    let mut relay = Relay::start(Index::default(), stored.clone(), &stored);
    let start = |number| Action::Start(room(number), Role::Keeper);
    assert_eq!(relay.wait(0), [start(0), start(1)]);

    let why = "its log is damaged".to_owned();
    assert_eq!(relay.handle(Input::Stopped { room: room(0), failure: Some(why.clone()) }), [start(2)]);
    assert_eq!(relay.rooms.judge().troubles, [(Trouble::Failed { relay: ME, why }, room(0))]);
    assert_eq!(relay.rooms.unready(), None, "the only relay still serves the others");
}

#[test]
fn restored_rooms_take_effect_once_the_main_room_has_its_cluster() {
    let other = ClusterId::from_bytes([9; 10]);
    for (restored_as, has_main_room, expected) in [
        (CLUSTER, false, [Status::Undecided; 2]),
        (CLUSTER, true, [Status::Kept, Status::Deleted]),
        (other, true, [Status::Kept, Status::Deleted]),
    ] {
        let index = Index::restored(restored_as, [(room(0), Label::default())].into(), [room(1)].into());
        let mut relay = Relay::start(index, has_main_room.then(RoomName::default), &[room(0)]);
        relay.wait(0);
        assert_eq!([0, 1].map(|number| relay.rooms.status(&room(number))), expected);
    }
}

#[test]
fn a_restored_relay_counts_towards_the_majority_once_its_backup_is_the_cluster() {
    let index = Index::restored(CLUSTER, [(room(0), Label::default())].into(), [].into());
    let report = Relay::start(index, [], &[room(0)]).rooms.report();
    assert!(report.keeps_rooms(Some(CLUSTER)));
    assert!(!report.keeps_rooms(Some(ClusterId::from_bytes([9; 10]))));
    assert!(!report.keeps_rooms(None));
}

#[test]
fn a_room_stays_awake_while_a_removed_relay_has_a_vote() {
    let node = |number: u8| NodeId::from_bytes([number; 10]);
    let with_voters = |voters: [u8; 3]| {
        let online = [1, 2, 3].map(|number| (node(number), json!({"OfServers": number})));
        let safety = json!({
            "has_leader": true, "is_current": true, "online": BTreeMap::from(online), "voters": [voters.map(node)],
            "behind": [], "copies": "NoBlocks", "awaits_recount": false, "has_unavailable_texts": false,
        });
        index::Check {
            nodes: [1, 2, 3].map(|number| (RelayId::from_bytes([number; 10]), node(number))).into(),
            safety: serde_json::from_str(&safety.to_string()).unwrap(),
            texts_lost: 0,
            texts_unavailable: 0,
        }
    };
    assert!(with_voters([1, 2, 4]).is_settled(4), "the fourth relay is only away");
    assert!(!with_voters([1, 2, 4]).is_settled(3));
    assert!(with_voters([1, 2, 3]).is_settled(3));
}

#[test]
fn a_door_opens_after_the_clock_was_set_back_by_days() {
    let mut relay = Relay::start(Index::default(), [RoomName::default()], &[]);
    let lead = Duration::from_hours(72);
    relay.wait(lead.as_secs());
    relay.rooms.set_clock_lead(lead);
    relay.handle(Input::SetDoor(RoomName::default(), Door::opened(None, None, START)));
    assert_eq!(relay.rooms.index().doors().len(), 1);

    relay.wait(lead.as_secs());
    assert_eq!(relay.rooms.index().doors().len(), 0);
}
