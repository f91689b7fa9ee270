//! A relay without nodes answers through those that are connected.

use serde_json::Value;
use testkit::wait::PATIENCE;
use testkit::{Answer, TestNode, TestRelay, until};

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
