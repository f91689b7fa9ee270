//! Tests of invitations that are revoked or expire.

use super::mesh::running;
use super::*;
use session::lineage::{Lineage, LinkId, Validity};
use session::minute::Minute;

const HOUR: Duration = Duration::from_hours(1);

/// Returns the invitation whose lineage has these ids.
fn link(ids: &[u8]) -> Validity {
    let ids: Vec<LinkId> = ids.iter().map(|id| LinkId([*id; 5])).collect();
    Validity { id: ids[ids.len() - 1], lineage: Lineage::try_from(ids).unwrap(), until: None }
}

fn with_founder() -> Scene {
    let mut scene = Scene::new();
    scene.enter('a', fresh(1)).stores_data('a').skip();
    scene
}

impl Scene {
    fn invite(&mut self, who: char, link: Validity) -> &mut Scene {
        self.invitation = Some(link);
        self.enter(who, member(1))
    }

    fn revoke(&mut self, link: Validity) -> &mut Scene {
        self.brokers[self.at].revoke(&self.room, link).unwrap();
        self.read()
    }

    fn expire(&mut self, now: Time) -> &mut Scene {
        self.brokers[self.at].expire_links(now);
        self.read()
    }

    /// The two relays tell each other that they are new enough.
    fn share_links(&mut self, one: usize, other: usize) -> &mut Scene {
        for (from, to) in [(one, other), (other, one)] {
            let relay = self.brokers[from].config.me;
            self.brokers[to].share_links(relay, self.wires[&(from, to)].1);
        }
        self.read()
    }

    /// Checks the lines about ended and refused connections.
    #[track_caller]
    fn expect_ends(&mut self, lines: &[&str]) -> &mut Scene {
        assert_eq!(self.log.lines().filter(|line| !line.contains('<')).collect::<Vec<_>>(), lines);
        self.skip()
    }
}

#[test]
fn a_revocation_ends_the_link_and_its_descendants_but_no_other() {
    let mut scene = with_founder();
    scene.invite('b', link(&[1])).invite('c', link(&[1, 2])).invite('d', link(&[1, 2, 3]));
    scene.invite('e', link(&[1, 4])).skip();
    let holders: Vec<NodeId> = scene.brokers[0].links(&scene.room).unwrap().holders(link(&[2]).id).collect();
    assert_eq!(holders, [node('c'), node('d')]);

    scene.revoke(link(&[1, 2])).expect_ends(&["c cut: Revoked", "d cut: Revoked"]);
    scene.invite('x', link(&[1, 2])).invite('y', link(&[1, 2, 5])).invite('z', link(&[1]));
    scene.expect_ends(&["x refused: Revoked", "y refused: Revoked"]);
}

#[test]
fn a_restarted_relay_knows_the_revoked_links_and_those_of_absent_members() {
    let mut scene = with_founder();
    scene.invite('b', link(&[1])).leave('b').revoke(link(&[2]));

    let mut restarted = Scene::with(scene.brokers[0].records().clone());
    let links = restarted.brokers[0].links(&restarted.room).unwrap();
    assert_eq!([links.links_of(node('a')), links.links_of(node('b'))], [vec![], vec![link(&[1])]]);
    restarted.invite('c', link(&[2])).expect(&["c refused: Revoked"]);
}

#[test]
fn a_member_is_disconnected_when_its_link_expires() {
    let until = Minute::from_time(START + HOUR).unwrap();
    let mut scene = with_founder();
    scene.invite('b', Validity { until: Some(until), ..link(&[1]) }).invite('c', link(&[2])).skip();

    scene.expire(Time::from_micros(until.time().as_micros() - 1)).expect(&[]);
    scene.expire(until.time()).expire(until.time() + TICK);
    scene.expect_ends(&[&format!("b cut: {:?}", Refusal::Expired { until })]);

    // The driver has checked this member's link just before its expiry.
    scene.invite('d', Validity { until: Some(until), ..link(&[1]) }).expire(until.time() + TICK * 2);
    scene.expect_ends(&[&format!("d cut: {:?}", Refusal::Expired { until })]);
}

#[test]
fn a_revoked_link_is_forgotten_a_day_after_its_expiry() {
    let until = Minute::from_time(START + HOUR);
    let mut scene = with_founder();
    scene.revoke(Validity { until, ..link(&[1]) }).revoke(link(&[2]));

    assert_eq!(scene.expire(START + HOUR * 24).brokers[0].revoked().len(), 2);
    scene.expire(START + HOUR * 26);
    let saved: Vec<LinkId> = scene.brokers[0].records().links()[&scene.room].revoked().collect();
    assert_eq!(saved, [link(&[2]).id]);
}

#[test]
fn any_relay_revokes_the_link_of_a_member_at_another() {
    let mut scene = running();
    scene.share_links(0, 1).share_links(1, 2).at(2).invite('d', link(&[1])).skip();
    let room = scene.room.clone();
    let known = scene.brokers[0].links(&room).unwrap().links_of(node('d'))[0];

    scene.brokers[0].revoke(&room, known).unwrap();
    assert!(!scene.brokers[0].is_revoked_everywhere(&room, known));
    scene.read().expect_ends(&["d cut: Revoked"]);
    assert!(scene.brokers[0].is_revoked_everywhere(&room, known));
}

#[test]
fn a_relay_gets_the_revocations_that_it_has_missed_once_it_can_decode_them() {
    let mut scene = running();
    scene.at(2).invite('d', link(&[1])).skip();
    scene.at(0).revoke(link(&[1])).expect(&[]);
    scene.share_links(0, 2).expect_ends(&["d cut: Revoked"]);
}

#[test]
fn only_a_current_server_with_its_own_api_is_told_of_revocations() {
    let with_api = |who| Profile {
        http: Some("http://127.0.0.1:9".to_owned()),
        address: Some("127.0.0.1".to_owned()),
        ..profile(who)
    };
    let released = Program { version: "0.5.0".to_owned(), ..Program::up_to(Level::FLOOR) };
    let mut scene = with_founder();
    scene.enter_as('b', member(1), Profile { program: released, ..with_api('b') });
    scene.enter_as('c', member(1), Profile { program: Program::up_to(Level::FLOOR), ..with_api('c') });
    assert!(scene.log.contains("c < Revoked([])"), "{}", scene.log);

    scene.skip().revoke(link(&[1]));
    scene.expect(&[&format!("c < {:?}", RelayFrame::Revoked(vec![link(&[1]).id]))]);
}
