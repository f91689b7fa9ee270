//! One link can be revoked without the others, and a removed member's link with it.

use super::*;
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use reqwest::Method;
use testkit::TestNode;

async fn make_link(from: &str, options: &[&str]) -> String {
    run(from, &[&["link"], options].concat()).await["link"].as_str().unwrap().to_owned()
}

fn pass(link: &str) -> &str {
    link.split_once('#').unwrap().1
}

/// Returns the error's code, if the link is refused.
async fn denial(relay: &Machine, room: &str, pass: &str) -> Option<String> {
    let answer = api(relay, pass).get(&format!("rooms/{room}")).await.unwrap();
    (answer.status != 200).then(|| answer.json()["error"]["code"].as_str().unwrap().to_owned())
}

async fn see_revoked(relay: &Machine, room: &str, pass: &str) {
    let is_revoked = |status, text: &str| status == 403 && text.contains(r#""revoked""#);
    see(&api(relay, pass), &format!("rooms/{room}"), is_revoked).await;
}

async fn see_member(relay: &Machine, room: &str, name: &str) {
    see(&operator(relay), &format!("rooms/{room}/cluster"), |_, text| text.contains(name)).await;
}

async fn use_code(relay: &Machine, code: &Value) -> Option<String> {
    let answer = operator(relay).post_json("join", &json!({"code": code})).await.unwrap();
    answer.json()["invitation"].as_str().map(str::to_owned)
}

#[tokio::test]
async fn a_revoked_link_takes_its_descendants_and_its_code_but_no_other_link() {
    let [relay] = start().await;
    let [room, owner] = create(&relay, "class").await;
    let colleague = make_link(&owner, &[]).await;
    let derived = make_link(&colleague, &["--read"]).await;
    let sibling = make_link(&owner, &["--read"]).await;
    let code = run(&colleague, &["rooms", "code", "class"]).await["code"].take();
    let by_code = use_code(&relay, &code).await.unwrap();

    run(&relay.link(), &["link", "--revoke", &colleague]).await;
    for ended in [pass(&colleague), pass(&derived), &by_code] {
        assert_eq!(denial(&relay, &room, ended).await.as_deref(), Some("revoked"), "{ended}");
    }
    assert_eq!(use_code(&relay, &code).await, None);
    for valid in [&owner, &sibling] {
        assert_eq!(denial(&relay, &room, pass(valid)).await, None, "{valid}");
    }
}

#[tokio::test]
async fn a_link_of_an_earlier_release_can_be_revoked_but_not_from_another_room() {
    let [relay] = start().await;
    let [room, owner] = create(&relay, "class").await;
    let [_, other_owner] = create(&relay, "other").await;
    let released =
        Invitation::new(&RoomToken::member(SECRET), &room.parse().unwrap(), Permission::Read, None);
    let released = released.to_string();

    assert!(
        refusal(&other_owner, &["link", "--revoke", &released]).await.contains("no invitation to this room")
    );
    assert!(refusal(&owner, &["link", "--revoke", &relay.link()]).await.contains("--new-secret"));
    assert_eq!(denial(&relay, &room, &released).await, None);

    run(&owner, &["link", "--revoke", &released]).await;
    assert_eq!(denial(&relay, &room, &released).await.as_deref(), Some("revoked"));
}

#[tokio::test]
async fn a_link_for_a_kept_room_never_has_the_secret() {
    let [relay] = start().await;
    let [room, _] = create(&relay, "class").await;

    let printed = make_link(&relay.link(), &["--room", "class"]).await;
    assert!(printed.contains(&format!("/r/{room}#join.")), "{printed}");
    assert_eq!(denial(&relay, "lobby", pass(&printed)).await.as_deref(), Some("wrong_secret"));
    assert_eq!(pass(&make_link(&relay.link(), &[]).await), pass(&relay.link()), "servers need it");
}

#[tokio::test]
async fn removing_a_member_revokes_its_link_after_naming_those_who_share_it() {
    let [relay] = start().await;
    let [room, owner] = create(&relay, "class").await;
    let code = run(&owner, &["rooms", "code", "class"]).await["code"].take();
    let shared = use_code(&relay, &code).await.unwrap();
    let separate = use_code(&relay, &code).await.unwrap();
    let guest =
        |pass: &str, name| TestNode::start(&format!("http://{}/r/{room}#{pass}", relay.address), name);
    let mut stranger = guest(&shared, "Stranger");
    let mut friend = guest(&shared, "Friend");
    let _pupil = guest(&separate, "Pupil");
    for name in ["Stranger", "Friend", "Pupil"] {
        see_member(&relay, &room, name).await;
    }

    // Going offline does not save a member's link.
    let view = run(&owner, &["members", "ls"]).await;
    let member = view["members"].as_array().unwrap().iter().find(|member| member["name"] == "Stranger");
    let node = member.unwrap()["node"].as_str().unwrap();
    stranger.kill();
    let removed = wordraft(&["members", "set", node, "blocked", "--relay", &owner], b"").await;
    removed.output();
    assert!(removed.stderr.contains("locks out Friend."), "{}", removed.stderr);

    assert_eq!(denial(&relay, &room, &shared).await.as_deref(), Some("revoked"));
    assert_eq!(denial(&relay, &room, &separate).await, None);
    friend.process().logged("the reason", |line| line.contains("revoked this link").then_some(())).await;
    assert_eq!(friend.process().end().await.code(), Some(4));
}

#[tokio::test]
async fn a_revocation_ends_streams_and_polls_at_the_relay_and_at_a_server() {
    let [relay] = start().await;
    let mut server = TestNode::start_with(&relay.link(), "Server", &["--http", "127.0.0.1:0"]);
    let address = server.process().logged("its address", testkit::node::http_in).await;
    let link = make_link(&relay.link(), &["--contribute"]).await;
    let clients =
        [api(&relay, pass(&link)), Http::with_token(&format!("http://{address}/api/v1"), pass(&link))];

    let mut streams = Vec::new();
    for client in &clients {
        see(client, "rooms/lobby/kv", |status, _| status == 200).await;
        for path in ["rooms/lobby/keys/events", "rooms/lobby/cluster/events"] {
            streams.push(client.request(Method::GET, path).send().await.unwrap().error_for_status().unwrap());
        }
    }
    let polls = join_all(clients.iter().map(|client| client.get("rooms/lobby/keys/changes?wait=30")));
    let revocation = ["link", "--revoke", &link];
    let own = relay.link();
    let (polls, _) = tokio::join!(polls, run(&own, &revocation));

    for poll in polls {
        assert_eq!(poll.unwrap().json()["error"]["code"], "revoked");
    }
    for stream in streams {
        let is_watch = stream.url().path().contains("keys");
        let events = tokio::time::timeout(TIMEOUT, stream.text()).await.expect("the stream ends").unwrap();
        assert_eq!(events.contains("link_revoked"), is_watch, "{events}");
    }
}

#[tokio::test]
async fn a_link_stays_revoked_at_every_relay_and_after_their_restart() {
    let mut relays = start::<3>().await;
    let link = make_link(&relays[0].link(), &["--read"]).await;
    relays[2].process().kill();
    run(&relays[0].link(), &["link", "--revoke", &link]).await;
    see_revoked(&relays[1], "lobby", pass(&link)).await;

    relays[2].restart();
    see_revoked(&relays[2], "lobby", pass(&link)).await;

    relays.iter_mut().for_each(|relay| relay.process().kill());
    relays[0].restart();
    see_revoked(&relays[0], "lobby", pass(&link)).await;
}

#[tokio::test]
async fn a_link_stays_revoked_after_a_restore() {
    let [mut relay] = start().await;
    let link = make_link(&relay.link(), &["--read"]).await;
    run(&relay.link(), &["link", "--revoke", &link]).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("backup").display().to_string();
    run(&relay.link(), &["backup", &file]).await;

    relay.lose_disk();
    wordraft(&["restore", &file, "--data", relay.data().to_str().unwrap()], b"").await.output();
    relay.start_alone();
    see_revoked(&relay, "lobby", pass(&link)).await;
}

#[tokio::test]
async fn a_guest_who_has_left_is_removed_by_name_with_every_link_that_it_used() {
    let [relay] = start().await;
    let [room, owner] = create(&relay, "class").await;
    let code = run(&owner, &["rooms", "code", "class"]).await["code"].take();
    let by_code = use_code(&relay, &code).await.unwrap();
    let passed_on = api(&relay, &by_code).get(&format!("rooms/{room}/invitations")).await.unwrap().json();
    let passed_on = passed_on["invitations"][2].as_str().unwrap();

    let mut stranger = TestNode::start(&format!("http://{}/r/{room}#{passed_on}", relay.address), "Stranger");
    see_member(&relay, &room, "Stranger").await;
    stranger.kill();
    until("its departure", TIMEOUT, async || {
        wordraft(&["members", "remove", "Stranger", "--relay", &owner], b"").await;
        let listed = run(&owner, &["members", "ls"]).await;
        if listed["absent_guests"][0]["name"] == "Stranger" { Ok(()) } else { Err(listed) }
    })
    .await;

    run(&owner, &["members", "set", "Stranger", "blocked"]).await;
    assert_eq!(denial(&relay, &room, &by_code).await.as_deref(), Some("revoked"));
}

#[tokio::test]
async fn a_revoked_manager_loses_the_rounds_that_it_has_listed() {
    let [relay] = start().await;
    let [room, owner] = create(&relay, "class").await;
    let colleague = make_link(&owner, &[]).await;
    let rounds = format!("rooms/{room}/rounds");
    let opened =
        api(&relay, pass(&owner)).post_json(&rounds, &json!({"name": "Monday"})).await.unwrap().json();
    let listed = api(&relay, pass(&colleague)).get(&rounds).await.unwrap().json();
    let status_with = async |token: &Value| {
        api(&relay, token.as_str().unwrap()).get(&format!("{rounds}/1/texts")).await.unwrap().status
    };
    assert_eq!(status_with(&listed["rounds"][0]["token"]).await, 200);

    run(&owner, &["link", "--revoke", &colleague]).await;
    assert_eq!(status_with(&listed["rounds"][0]["token"]).await, 403);
    assert_eq!(status_with(&opened["token"]).await, 200);
}
