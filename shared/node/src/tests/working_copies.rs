//! Members that do not vote get texts to count, and no job waits for them.

use super::idle::class_of;
use super::stories::{assert_exact, result, submit, text_of_words, upload, with_servers};
use crate::BlockName;
use crate::api::Request;
use crate::program::Level;
use crate::state_machine::{Document, MemberPolicy};
use crate::testing::Cluster;
use base::ids::{Kind, NodeId};
use base::time::Duration;
use words::Mode;

fn chunks_at(cluster: &Cluster, node: NodeId, text: &Document) -> usize {
    text.blocks.iter().filter(|block| cluster.blocks_of(node).contains_key(&BlockName::of_ref(block))).count()
}

#[test]
fn a_server_that_joins_late_gets_working_copies_and_evicts_them_before_any_result() {
    let (mut cluster, nodes) = with_servers(1401, 5);
    cluster.wait("the level", |cluster| cluster.node(nodes[0]).state().programs.level() == Level::NEWEST);
    let text = upload(&mut cluster, nodes[0], &text_of_words(1, 200_000));
    let late = cluster.start(Kind::Server);
    cluster.wait("its admission", |cluster| cluster.is_settled(5, 6));
    cluster.ask(nodes[0], Request::SetPolicy { node: late, policy: Some(MemberPolicy::NonVoter) }).unwrap();
    cluster.run_for(Duration::from_secs(5));
    let copies = chunks_at(&cluster, late, &text);
    assert!((1..text.blocks.len() * 2 / 3).contains(&copies), "{copies} of {}", text.blocks.len());

    let id = submit(&mut cluster, nodes[0], &[text.id], Mode::Unicode);
    assert!(result(&mut cluster, nodes[0], id).workers.iter().any(|share| share.node == late));

    cluster.fill(late, true);
    for seed in 2..5 {
        let other = upload(&mut cluster, nodes[0], &text_of_words(seed, 100_000));
        submit(&mut cluster, nodes[0], &[other.id], Mode::Unicode);
    }
    cluster.wait("the eviction", |cluster| chunks_at(cluster, late, &text) == 0);
    assert!(
        nodes.iter().map(|node| chunks_at(&cluster, *node, &text)).sum::<usize>() >= 3 * text.blocks.len()
    );
    result(&mut cluster, nodes[0], id);
}

#[test]
fn pupils_get_one_copy_after_a_while_unless_their_link_is_metered() {
    let (mut cluster, teacher, pupils) = class_of(3);
    cluster.ask(pupils[0], Request::SetMetered { metered: true }).unwrap();
    let text = upload(&mut cluster, teacher, &text_of_words(1, 100_000));
    let copies =
        |cluster: &Cluster| pupils.iter().map(|pupil| chunks_at(cluster, *pupil, &text)).sum::<usize>();
    cluster.run_for(Duration::from_secs(100));
    assert_eq!(copies(&cluster), 0);

    cluster.run_for(Duration::from_secs(60));
    assert_eq!(copies(&cluster), text.blocks.len());
    assert_eq!(chunks_at(&cluster, pupils[0], &text), 0);
}

#[test]
fn a_short_essay_is_counted_by_the_server_although_its_pupil_has_it_too() {
    let (mut cluster, teacher, pupils) = class_of(2);
    let essay = text_of_words(1, 600);
    let document = upload(&mut cluster, pupils[1], &essay);
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(chunks_at(&cluster, pupils[1], &document), 1);

    let id = submit(&mut cluster, teacher, &[document.id], Mode::Unicode);
    let result = result(&mut cluster, teacher, id);
    assert_exact(&mut cluster, teacher, &result, Mode::Unicode, &[&essay]);
    assert_eq!(Vec::from_iter(result.workers.iter().map(|share| share.node)), [teacher]);
}
