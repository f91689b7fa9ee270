//! In a room where it has no nodes, a relay answers through those that are connected.

use serde_json::Value;
use testkit::wait::PATIENCE;
use testkit::{Answer, Cluster, Http, TestNode, TestRelay, until};

#[tokio::test]
async fn a_relay_without_nodes_answers_for_its_members() {
    let relay = TestRelay::start_with(0, &[]).await;
    let room = relay.room();
    let nobody = room.get("cluster").await.unwrap();
    assert_eq!((nobody.status, &nobody.json()["error"]["code"]), (503, &"no_node".into()));

    let mut member = TestNode::start(&relay.link(), "Ada");
    let first = until("an answer", PATIENCE, async || match room.get("cluster").await {
        Ok(answer) if answer.status < 300 => Ok(answer),
        other => Err(format!("{other:?}")),
    });
    let first = first.await.json();
    assert_eq!((&first["trouble"], &first["quorum"]["voters"]), (&Value::Null, &1.into()), "{first}");
    room.put("kv/greeting", "hello").await.unwrap().ok();
    assert_eq!(room.get("kv/greeting").await.unwrap().ok().text(), "hello");
    let counted = room.post("count", "a rose is a rose").await.unwrap().ok().json();
    assert_eq!(counted["total"], 5, "{counted}");

    let view: Value = room.get("cluster").await.map(Answer::ok).unwrap().json();
    assert_eq!(view["quorum"]["voters"], 1, "{view}");
    let members: Vec<&Value> =
        view["members"].as_array().unwrap().iter().map(|member| &member["name"]).collect();
    assert_eq!(members, ["Ada"]);
    member.stop().await;
}

#[tokio::test]
async fn another_room_is_served_while_it_has_members() {
    let mut relay = TestRelay::start(1).await;
    let (lobby, attic) = (relay.room(), Http::new(&relay.room().url("").replace("lobby/", "attic")));
    assert_eq!(attic.get("cluster").await.unwrap().status, 404, "asking opens no room");

    let mut member = TestNode::start(&relay.link().replace("lobby", "attic"), "Ada");
    Cluster::new(attic.clone()).see_voters(1).await;
    attic.put("kv/greeting", "hello").await.unwrap().ok();
    attic.post("documents?name=rose", "a rose is a rose").await.unwrap().ok();
    assert_eq!(attic.post("count", "to be or not").await.unwrap().ok().json()["total"], 4);
    assert_eq!(attic.get("kv/greeting").await.unwrap().ok().text(), "hello");
    assert_eq!(lobby.get("kv/greeting").await.unwrap().status, 404);
    assert!(attic.get("documents").await.unwrap().ok().text().contains("rose"));
    assert!(!lobby.get("documents").await.unwrap().ok().text().contains("rose"));
    assert!(attic.get("links").await.unwrap().ok().text().contains("/r/attic"));

    let folder = relay.data().join("relay/observers/attic");
    assert!(folder.exists());
    member.stop().await;
    relay.stop().await;
    assert!(!folder.exists());
    relay.restart().await;
    let nobody = attic.get("cluster").await.unwrap();
    assert_eq!((nobody.status, &nobody.json()["error"]["code"]), (503, &"no_node".into()));
    assert!(!folder.exists(), "an empty room gets no observer");
}
