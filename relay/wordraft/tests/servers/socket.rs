//! The peers' socket, spoken by hand: who gets in, what is carried, and how it ends for those who misbehave.

use crate::kit::{self, TestRelay};
use crate::peer::{self, Peer, Read, cluster, profile};
use base::limits;
use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use node::program::{Level, Program};
use node::wire::SESSION_VERSION;
use node::wire::identity::RoomToken;
use node::wire::invitation::{Credential, Invitation, Permission};
use node::wire::minute::Minute;
use node::wire::pieces::{Cut, Lane, SIGN_OF_LIFE};
use node::wire::session::{Claim, Class, ClientFrame, Frame, Hello, Presence, Profile, Refusal, RelayFrame};
use server::socket::CLOSE_REFUSED;
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::{Error as SocketError, Message};

/// A refusal is a frame for this version of the protocol, and a text for every other.
#[track_caller]
fn assert_refused(frame: Read, close: Read, expected: &Refusal) {
    assert_eq!(frame, Read::Frame(RelayFrame::Refused(expected.clone())));
    let Read::Closed { code, reason } = close else { panic!("not closed: {close:?}") };
    assert_eq!(code, CLOSE_REFUSED);
    assert!(!reason.is_empty() && expected.to_string().starts_with(&reason), "{reason}");
}

#[tokio::test]
async fn peers_meet_and_their_frames_arrive() {
    let relay = TestRelay::start(0).await;
    let (mut ada, _) = Peer::enter(&relay, 1).await;
    let (mut ben, welcome) = Peer::enter(&relay, 2).await;
    assert_eq!(welcome.present.iter().map(|peer| peer.node).collect::<Vec<_>>(), [ada.identity.id()]);
    let Read::Frame(RelayFrame::Presence(Presence::Joined(joined))) = ada.read().await else { panic!() };
    assert_eq!(joined.node, ben.identity.id());

    let frame =
        Frame { head: Bytes::from_static(b"head"), bulk: vec![7; limits::FRAME_BULK_BYTES_MAX].into() };
    let to = ben.identity.id();
    ada.send(&ClientFrame::Send { to, class: Class::Bulk, frame: frame.clone() }).await;
    assert_eq!(ben.read().await, Read::Frame(RelayFrame::Deliver { from: ada.identity.id(), frame }));

    drop(ben);
    assert_eq!(ada.read().await, Read::Frame(RelayFrame::Presence(Presence::Left(to))));
}

#[tokio::test]
async fn a_founder_hears_when_its_room_is_recorded_and_others_wait_for_that() {
    let relay = TestRelay::start(0).await;
    let mut ada = Peer::dial(&relay, 1).await;
    let hello = Hello { claim: Claim::Fresh { proposed: cluster(7) }, ..ada.hello_frame(None).await };
    ada.send(&ClientFrame::Hello(hello)).await;
    let Read::Frame(RelayFrame::Welcome(welcome)) = ada.read().await else { panic!() };
    assert!(welcome.founder && welcome.cluster == cluster(7));

    let mut early = Peer::dial(&relay, 2).await;
    assert_refused(early.hello(None).await, early.read().await, &Refusal::Founding);

    ada.send(&ClientFrame::Founded).await;
    assert_eq!(ada.read().await, Read::Frame(RelayFrame::Founded));
    let mut other = Peer::dial(&relay, 3).await;
    let Read::Frame(RelayFrame::Refused(refusal)) = other.hello(None).await else { panic!() };
    assert_eq!(refusal, Refusal::OtherCluster { node: cluster(1), room: cluster(7) });
}

#[tokio::test]
async fn garbage_is_refused_before_and_after_the_handshake() {
    let relay = TestRelay::start(0).await;
    let mut stranger = Peer::dial(&relay, 1).await;
    assert!(matches!(stranger.read().await, Read::Frame(RelayFrame::Challenge { .. })));
    stranger.send_bytes([&[SESSION_VERSION], b"GET / HTTP/1.1".as_slice()].concat()).await;
    let refusal = Refusal::Protocol { reason: "the frame is malformed".to_owned() };
    assert_refused(stranger.read().await, stranger.read().await, &refusal);

    let (mut member, _) = Peer::enter(&relay, 1).await;
    member.send_bytes(vec![SESSION_VERSION, 255, 255]).await;
    assert_refused(member.read().await, member.read().await, &refusal);

    let (mut other, _) = Peer::enter(&relay, 1).await;
    other.socket.send(Message::text("hello")).await.unwrap();
    let Read::Frame(RelayFrame::Refused(Refusal::Protocol { .. })) = other.read().await else { panic!() };
}

#[tokio::test]
async fn pieces_are_reassembled_and_one_out_of_order_ends_the_connection() {
    let relay = TestRelay::start(0).await;
    let (mut ada, _) = Peer::enter(&relay, 1).await;
    let (mut ben, _) = Peer::enter(&relay, 2).await;
    let Read::Frame(RelayFrame::Presence(Presence::Joined(_))) = ada.read().await else { panic!() };
    let (to, class) = (ben.identity.id(), Class::Bulk);
    let frame = Frame { head: Bytes::from_static(b"head"), bulk: vec![7; 100_000].into() };
    let pieces = || {
        let envelope = ClientFrame::Send { to, class, frame: Frame::default() }.encode();
        let mut cut = Cut::new(Lane::Bulk, &envelope, frame.clone());
        [(); 3].map(|()| cut.next(40_000))
    };
    for piece in pieces() {
        ada.send_bytes(piece).await;
    }
    let from = ada.identity.id();
    assert_eq!(ben.read().await, Read::Frame(RelayFrame::Deliver { from, frame: frame.clone() }));

    let [first, _, last] = pieces();
    ada.send_bytes(first).await;
    ada.send_bytes(last).await;
    let refusal = Refusal::Protocol { reason: "a piece is not the next of its frame".to_owned() };
    assert_refused(ada.read().await, ada.read().await, &refusal);
}

/// Pages see no pings.
#[tokio::test]
async fn a_relay_sends_keep_alive_messages() {
    let relay = TestRelay::start(0).await;
    let (mut page, _) = Peer::enter(&relay, 1).await;
    let mut signs = 0;
    while signs < 2 {
        let message = page.socket.next().await;
        signs += u32::from(matches!(message, Some(Ok(Message::Binary(bytes))) if *bytes == SIGN_OF_LIFE));
    }
}

#[tokio::test]
async fn a_message_over_the_limit_ends_the_connection_only() {
    let relay = TestRelay::start(0).await;
    let (mut big, _) = Peer::enter(&relay, 1).await;
    let (mut watcher, _) = Peer::enter(&relay, 2).await;
    // It may be cut before it has said everything.
    let _ = big.socket.send(Message::Binary(vec![1; limits::SOCKET_MESSAGE_BYTES_MAX + 1].into())).await;
    let left = watcher.read().await;
    assert_eq!(left, Read::Frame(RelayFrame::Presence(Presence::Left(big.identity.id()))));
}

#[tokio::test]
async fn a_version_mismatch_names_both_versions() {
    let relay = TestRelay::start(0).await;
    let mut peer = Peer::dial(&relay, 1).await;
    let mut hello = ClientFrame::Hello(peer.hello_frame(None).await).encode();
    hello[0] = 9;
    peer.send_bytes(hello).await;
    assert_refused(
        peer.read().await,
        peer.read().await,
        &Refusal::Version { relay: SESSION_VERSION, node: 9 },
    );
}

/// An older node takes this byte for a refusal: a server stops and names both versions, and a tab reloads.
#[tokio::test]
async fn the_challenge_has_the_relays_version_whichever_a_node_names() {
    let relay = TestRelay::start(0).await;
    for place in ["lobby", "lobby?session=3", "lobby?session=200"] {
        let mut peer = Peer::dial_at(&relay, 1, place).await;
        let Some(Ok(Message::Binary(challenge))) = peer.socket.next().await else { panic!() };
        assert_eq!(challenge[0], SESSION_VERSION, "{place}");
    }
}

#[tokio::test]
async fn a_program_below_the_floor_is_asked_to_update() {
    let relay = TestRelay::start(0).await;
    let mut old = Peer::dial(&relay, 1).await;
    let mut hello = old.hello_frame(None).await;
    hello.profile.program = Program { version: "0.1.0".to_owned(), from: Level::FIRST, to: Level::FIRST };
    let refusal = Refusal::Level { room: Level::FLOOR, program: hello.profile.program.clone() };

    old.send(&ClientFrame::Hello(hello)).await;
    assert_refused(old.read().await, old.read().await, &refusal);
}

#[tokio::test]
async fn a_member_is_asked_to_update_once_its_cluster_passes_its_level() {
    let relay = TestRelay::start(0).await;
    let (mut first, _) = Peer::enter(&relay, 1).await;
    let (mut newer, _) = Peer::enter(&relay, 2).await;

    let level = Level::NEWEST.next();
    let program = Program { to: level, ..Program::this() };
    newer.send(&ClientFrame::Profile(Profile { program, level, ..profile("peer") })).await;

    let mut said = first.read().await;
    while matches!(said, Read::Frame(RelayFrame::Presence(_))) {
        said = first.read().await;
    }
    assert_refused(said, first.read().await, &Refusal::Level { room: level, program: Program::this() });
    let left = newer.read().await;
    assert_eq!(left, Read::Frame(RelayFrame::Presence(Presence::Left(first.identity.id()))));
}

async fn relay_with_secret() -> TestRelay {
    TestRelay::start_with(0, |options, directory| {
        let file = directory.join("mine");
        std::fs::write(&file, "open sesame").unwrap();
        options.secret_file = Some(file);
    })
    .await
}

/// The same credentials as for the HTTP API. Memcached's protocol has none; its port gives access to its own keys only.
#[tokio::test]
async fn the_socket_opens_to_links_that_contribute_or_manage() {
    let relay = relay_with_secret().await;
    assert!(relay.relay.link.ends_with("#open%20sesame"));
    let come = async |token: Option<Credential>| {
        let mut peer = Peer::dial(&relay, 1).await;
        let hello = Hello { token, ..peer.hello_frame(None).await };
        peer.send(&ClientFrame::Hello(hello)).await;
        let answer = peer.read().await;
        (peer, answer)
    };
    let member = |secret| Some(Credential::Member(RoomToken::member(secret)));
    let link = |room: &str, permission, until| {
        let invitation =
            Invitation::new(&RoomToken::member("open sesame"), &room.parse().unwrap(), permission, until);
        Some(Credential::Invitation(invitation))
    };
    let over = Minute::from_text("20200101T0000Z").unwrap();
    let refused = [
        (None, Refusal::SecretNeeded),
        (member("open barley"), Refusal::WrongSecret),
        (link("attic", Permission::Manage, None), Refusal::WrongSecret),
        (link("lobby", Permission::Manage, Some(over)), Refusal::Expired { until: over }),
        (link("lobby", Permission::View, None), Refusal::OnlyWatches),
    ];
    for (token, refusal) in refused {
        let (mut peer, answer) = come(token).await;
        assert_refused(answer, peer.read().await, &refusal);
    }
    for token in [
        link("lobby", Permission::Contribute, Some(Minute::LAST)),
        link("lobby", Permission::Manage, None),
        member("open sesame"),
    ] {
        let (_peer, answer) = come(token).await;
        assert!(matches!(answer, Read::Frame(RelayFrame::Welcome(_))), "{answer:?}");
    }
}

#[tokio::test]
async fn a_duplicate_identity_is_refused_while_the_first_is_connected() {
    let relay = TestRelay::start(0).await;
    let (mut first, _) = Peer::enter(&relay, 1).await;
    let mut second = Peer::dial(&relay, 1).await;
    let hello = second.hello_frame(None).await;
    second.send(&ClientFrame::Hello(hello)).await;

    // Reading answers the relay's pings.
    let answer = tokio::select! {
        answer = second.read() => answer,
        said = first.read() => panic!("{said:?}"),
    };
    assert_eq!(answer, Read::Frame(RelayFrame::Refused(Refusal::InUse { name: "peer".to_owned() })));

    drop(first);
    Peer::enter(&relay, 1).await;
}

/// The first connection hangs: no word, no pong, and its end is never told.
#[tokio::test]
async fn a_connection_that_hangs_makes_way_within_seconds() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(0).await;
    let (mut watcher, _) = Peer::enter(&relay, 9).await;
    let (hung, _) = Peer::enter(&relay, 1).await;
    assert!(matches!(watcher.read().await, Read::Frame(RelayFrame::Presence(Presence::Joined(_)))));
    let before = std::time::Instant::now();
    // The member reconnects before the relay has noticed, and has to wait.
    let mut back = Peer::dial(&relay, 1).await;
    let hello = back.hello_frame(None).await;
    back.send(&ClientFrame::Hello(hello)).await;
    // First shown as frozen, then as gone.
    assert!(matches!(watcher.read().await, Read::Frame(RelayFrame::Presence(Presence::Changed(_)))));
    let left = watcher.read().await;
    assert_eq!(left, Read::Frame(RelayFrame::Presence(Presence::Left(hung.identity.id()))));
    assert!(before.elapsed() >= limits::FROZEN_AFTER);
    assert!(matches!(back.read().await, Read::Frame(RelayFrame::Welcome(_))));
}

#[tokio::test]
async fn a_node_that_answers_pings_and_says_nothing_is_shown_hidden_until_it_speaks() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(0).await;
    let (mut watcher, _) = Peer::enter(&relay, 9).await;
    let (mut quiet, _) = Peer::enter(&relay, 1).await;
    let id = quiet.identity.id();
    assert!(matches!(watcher.read().await, Read::Frame(RelayFrame::Presence(Presence::Joined(_)))));
    let (speak, spoken) = tokio::sync::oneshot::channel();
    let task = tokio::spawn(async move {
        // Reading answers pings.
        let mut spoken = spoken;
        loop {
            tokio::select! {
                // The watcher says nothing either.
                read = quiet.read() => assert!(matches!(read, Read::Frame(RelayFrame::Presence(_)))),
                _ = &mut spoken => break,
            }
        }
        quiet.send(&ClientFrame::Profile(peer::profile("peer"))).await;
        quiet
    });
    let hidden = async |watcher: &mut Peer| match watcher.read().await {
        Read::Frame(RelayFrame::Presence(Presence::Changed(peer))) if peer.node == id => peer.profile.hidden,
        other => panic!("{other:?}"),
    };
    assert!(hidden(&mut watcher).await);
    speak.send(()).unwrap();
    assert!(!hidden(&mut watcher).await);
    task.await.unwrap();
}

#[tokio::test]
async fn a_slow_reader_is_disconnected_without_affecting_others() {
    let relay = TestRelay::start(0).await;
    let (slow, _) = Peer::enter(&relay, 1).await;
    let (mut writer, _) = Peer::enter(&relay, 2).await;
    let to = slow.identity.id();
    let frame = Frame { head: vec![0; 1 << 20].into(), bulk: Bytes::new() };
    // More than the queue and whatever the operating system holds back.
    let mut sent = 0;
    let left = loop {
        tokio::select! {
            biased;
            read = writer.read(), if sent > 64 => break read,
            () = async {}, if sent <= 64 => {
                writer.send(&ClientFrame::Send { to, class: Class::Control, frame: frame.clone() }).await;
                sent += 1;
            }
        }
    };
    let left = match left {
        // It was silent for long before it was cut.
        Read::Frame(RelayFrame::Presence(Presence::Changed(_))) => writer.read().await,
        left => left,
    };
    assert_eq!(left, Read::Frame(RelayFrame::Presence(Presence::Left(to))));
    let (_again, _) = Peer::enter(&relay, 1).await;
}

#[tokio::test]
async fn pages_of_other_sites_and_rooms_that_cannot_be_are_turned_away() {
    let relay = TestRelay::start(0).await;
    let status = async |path: &str, origin: &str| {
        let mut request = format!("ws://{}/ws/{path}", relay.relay.addr).into_client_request().unwrap();
        request.headers_mut().insert("origin", origin.parse().unwrap());
        match connect_async(request).await {
            Ok(_) => 101,
            Err(SocketError::Http(response)) => response.status().as_u16(),
            Err(error) => panic!("{error}"),
        }
    };
    assert_eq!(status("lobby", "https://evil.example").await, 403);
    assert_eq!(status("lobby", "http://localhost:8080").await, 403, "another server on this machine");
    let own = format!("http://{}", relay.relay.addr);
    assert_eq!(status("lobby", &own).await, 101);
    assert_eq!(status("Not_A_Room", &own).await, 404);
}

#[tokio::test]
async fn a_request_that_opens_no_socket_gets_an_error_like_all_others() {
    let relay = TestRelay::start(0).await;
    // A relay on this machine only speaks without encryption; the library asks for a provider all the same.
    testkit::http::install_crypto_provider();
    for (path, status) in [("lobby", 400), ("Not_A_Room", 404), ("%ff", 400)] {
        let answer = reqwest::get(format!("http://{}/ws/{path}", relay.relay.addr)).await.unwrap();
        assert_eq!(answer.status(), status, "{path}");
        let body: serde_json::Value = answer.json().await.unwrap();
        assert!(body["error"]["code"].is_string() && body["error"]["hint"].is_string(), "{body}");
    }
}

#[tokio::test]
async fn strangers_have_few_places_and_members_do_not_mind() {
    let relay = TestRelay::start(0).await;
    let addr = relay.relay.addr;
    let (mut member, _) = Peer::enter(&relay, 1).await;
    let dial = async || connect_async(format!("ws://{addr}/ws/lobby").into_client_request().unwrap()).await;
    let mut strangers = Vec::new();
    let refused = loop {
        assert!(strangers.len() < 10 * limits::HANDSHAKES_MAX, "nobody is refused");
        match dial().await {
            Ok((stranger, _)) => strangers.push(stranger),
            Err(SocketError::Http(response)) => break response,
            Err(error) => panic!("{error}"),
        }
    };
    assert_eq!(refused.status(), 503);
    assert!(strangers.len() >= limits::HANDSHAKES_MAX);
    member.send(&ClientFrame::Profile(peer::profile("still here"))).await;
    drop(strangers);
    let freed = async {
        while let Err(error) = dial().await {
            assert!(matches!(error, SocketError::Http(_)), "{error}");
        }
    };
    tokio::time::timeout(kit::TIMEOUT, freed).await.expect("places become free");
}

#[tokio::test]
async fn a_stopping_relay_says_so() {
    let relay = TestRelay::start(0).await;
    let (mut peer, _) = Peer::enter(&relay, 1).await;
    let TestRelay { relay, directory: _directory } = relay;
    relay.shutdown().await;
    let frame = peer.read().await;
    assert_refused(frame, peer.read().await, &Refusal::ShuttingDown);
}

#[tokio::test]
async fn a_late_hello_ends_the_connection_without_a_refusal() {
    testkit::use_default_timeouts();
    let relay = TestRelay::start(0).await;
    let mut peer = Peer::dial(&relay, 1).await;
    let _never_sent = peer.hello_frame(None).await;

    let end = peer.read().await;
    assert!(matches!(end, Read::Gone), "{end:?}");
}
