//! The timeline names the author of each action.

use super::policies::at_newest_level;
use crate::api::{Reply, Request, What};
use crate::state_machine::{Action, Author, Condition, Key, KeyChange, KeyOperation};
use crate::testing::Cluster;
use base::time::Duration;

#[test]
fn handovers_faults_and_key_changes_name_their_author() {
    let mut cluster = at_newest_level(350, 3);
    let (leader, asked) = (cluster.leader().expect("a leader"), cluster.follower());
    let witness = cluster.running().find(|node| ![leader, asked].contains(node)).expect("a third server");
    let zoe = Author { id: witness, name: "Zoë".to_owned() };
    let ask = |cluster: &mut Cluster, request| {
        let request = Request::For { client: zoe.clone(), request: Box::new(request) };
        cluster.ask(asked, request).expect("done")
    };
    let key: Key = "colour".parse().expect("a key");
    for value in ["red", "green", "blue"] {
        ask(&mut cluster, Request::ChangeKey { change: KeyChange::put(key.clone(), value.into()) });
    }
    let Reply::Key(view) =
        ask(&mut cluster, Request::GetKey { key: key.clone(), consistency: Default::default() })
    else {
        panic!("no key")
    };
    assert_eq!(view.by.as_deref(), Some("Zoë"));
    let delete = KeyChange { key, condition: Condition::Any, operation: KeyOperation::Delete };
    ask(&mut cluster, Request::ChangeKey { change: delete });
    ask(&mut cluster, Request::Report { action: Action::SetFaults { faults: 2 } });
    ask(&mut cluster, Request::Transfer { to: Some(witness) });
    cluster.run_for(Duration::from_secs(11));
    let by = Some("Zoë".to_owned());
    let name = cluster.node(witness).env.profile.name.clone();
    let told = cluster.told_by(witness);
    let by_zoe: Vec<&What> = told.into_iter().filter(|what| format!("{what:?}").contains("Zoë")).collect();
    assert_eq!(
        by_zoe,
        [
            &What::KeysChanged { put: 1, deleted: 0, by: by.clone() },
            &What::FaultsSet { faults: 2, by: by.clone() },
            &What::LeadershipTransferred { node: witness, name, by: by.clone() },
            &What::KeysChanged { put: 2, deleted: 1, by },
        ]
    );
}
