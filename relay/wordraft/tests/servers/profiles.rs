//! What members see of each other through the relay.

use crate::kit::TestRelay;
use crate::peer::{Peer, Read};
use node::wire::session::{ClientFrame, Kind, Presence, Profile, RelayFrame};

#[tokio::test]
async fn others_see_where_a_server_connects_from_and_never_where_a_tab_does() {
    let relay = TestRelay::start(0).await;
    let (mut watcher, _) = Peer::enter(&relay, 1).await;
    // If one disconnected, the watcher would be notified of that first.
    let mut connected = Vec::new();
    for (seed, kind, address) in [(2, Kind::Server, Some("127.0.0.1")), (3, Kind::Tab, None)] {
        let mut peer = Peer::dial(&relay, seed).await;
        let mut hello = peer.hello_frame(None).await;
        hello.profile = Profile {
            host: "cellar".to_owned(),
            address: Some("10.0.0.1".to_owned()),
            ..Profile::new("peer", kind)
        };
        let renamed = Profile { name: "renamed".to_owned(), ..hello.profile.clone() };
        peer.send(&ClientFrame::Hello(hello)).await;
        peer.send(&ClientFrame::Profile(renamed)).await;
        for name in ["peer", "renamed"] {
            let Read::Frame(RelayFrame::Presence(Presence::Joined(seen) | Presence::Changed(seen))) =
                watcher.read().await
            else {
                panic!("{name} is not shown")
            };
            let Profile { name: shown, host, address: from, .. } = seen.profile;
            assert_eq!((shown.as_str(), host.as_str(), from.as_deref()), (name, "cellar", address));
        }
        connected.push(peer);
    }
}
