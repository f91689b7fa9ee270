//! The permissions of invited members.

use super::stories::upload;
use crate::api::{ErrorCode, Reply, Request};
use crate::program::Level;
use crate::state_machine::KeyChange;
use crate::testing::Cluster;
use crate::wire::invitation::Permission;

#[test]
fn contributors_change_only_their_own_texts_and_jobs() {
    let (mut cluster, nodes) = Cluster::of_servers(330, 3);
    let pupil = cluster.follower();
    cluster.relink(pupil, |profile| profile.permission = Permission::Contribute);
    let level = |cluster: &Cluster| cluster.node(pupil).env.machine.state().programs.level();
    cluster.wait("authors", |cluster| level(cluster) == Level::NEWEST);
    let teacher = nodes.into_iter().find(|node| *node != pupil).expect("another member");
    let [own, other] = [(pupil, "own"), (teacher, "other")]
        .map(|(node, text)| upload(&mut cluster, node, text.as_bytes()).id);
    let change = KeyChange::put("colour".parse().expect("a key"), "red".into());
    let rename = |document| Request::RenameDocument { document, name: "mine".to_owned() };
    for refused in [
        Request::DeleteDocument { document: other },
        Request::DeleteTexts { ids: vec![other], rows: Vec::new(), keeps_results: true },
        rename(other),
        Request::ChangeKey { change },
    ] {
        let error = cluster.ask(pupil, refused).expect_err("it is somebody else's");
        assert_eq!(error.code, ErrorCode::NotPermitted, "{error:?}");
    }
    assert_eq!(cluster.ask(pupil, rename(own)), Ok(Reply::Done));
    assert_eq!(cluster.ask(pupil, Request::DeleteDocument { document: own }), Ok(Reply::Done));
    let unknown = cluster.ask(pupil, Request::DeleteDocument { document: own }).expect_err("it is deleted");
    assert_eq!(unknown.code, ErrorCode::NotFound);
    assert_eq!(cluster.ask(teacher, Request::DeleteDocument { document: other }), Ok(Reply::Done));
}
