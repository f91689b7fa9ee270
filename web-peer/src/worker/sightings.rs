//! What the page shows of the traffic that passes the node, and the node does not report.

use super::tell_page;
use base::ids::NodeId;
use bridge::{Heartbeat, ToPage};
use node::wire::peer::PeerMessage;
use node::wire::session::{Frame, Kind, Peer, Presence, RelayFrame};

/// Longer frames are no heartbeats, and are not decoded a second time.
const HEARTBEAT_BYTES_MAX: usize = 48;

#[derive(Default)]
pub struct Sightings {
    pub wants_heartbeats: bool,
    latest: Option<Heartbeat>,
}

impl Sightings {
    pub fn received(&mut self, frame: &RelayFrame) {
        match frame {
            RelayFrame::Deliver { from, frame } => self.sent(*from, frame),
            RelayFrame::Welcome(welcome) => welcome.present.iter().for_each(note_name),
            RelayFrame::Presence(Presence::Joined(peer)) => note_name(peer),
            _ => {}
        }
    }

    pub fn sent(&mut self, sender: NodeId, frame: &Frame) {
        if self.wants_heartbeats
            && frame.bytes() <= HEARTBEAT_BYTES_MAX
            && let Ok(PeerMessage::Raft(raft::Message::Heartbeat { round, .. })) = PeerMessage::from_frame(frame)
            // Without a round, it only announces a commit.
            && round.0 > 0
        {
            let heartbeat = Heartbeat { leader: sender, round: round.0 };
            if self.latest.replace(heartbeat) != Some(heartbeat) {
                tell_page(&ToPage::Heartbeat(heartbeat));
            }
        }
    }
}

fn note_name(Peer { node, profile }: &Peer) {
    if profile.kind == Kind::Server && profile.name == profile.host {
        tell_page(&ToPage::Unnamed(*node));
    }
}
