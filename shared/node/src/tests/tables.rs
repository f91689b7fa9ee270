//! Commits of tables. The node does not look into their blocks, so any bytes will do.

use super::catalogue::{MINUTE, is_on_disk};
use super::stories::with_servers;
use crate::api::{ErrorCode, Reply, Request, RequestError, TableListing};
use crate::state_machine::Retention;
use crate::testing::Cluster;
use base::ids::{DocumentId, Hash, NodeId, UploadId};
use base::time::Duration;
use bytes::Bytes;
use catalogue::{Placement, Rights, TableVersion, Upload};
use rows::{GroupRecord, RowSet, TableRecord, row_id};

const TABLE: DocumentId = id(1);

const fn id(number: u8) -> DocumentId {
    DocumentId::from_bytes([number; 10])
}

fn begin(cluster: &mut Cluster, at: NodeId, manifest: DocumentId, blocks: &[&'static str]) -> UploadId {
    begin_with(cluster, at, Retention::Keep, manifest, blocks)
}

fn begin_with(
    cluster: &mut Cluster,
    at: NodeId,
    retention: Retention,
    manifest: DocumentId,
    blocks: &[&'static str],
) -> UploadId {
    let open = Request::OpenUpload { name: "table".into(), retention, document: Some(manifest) };
    let Ok(Reply::UploadOpened { upload }) = cluster.ask(at, open) else { panic!("no upload") };
    for (position, block) in (0..).zip(blocks) {
        let bytes = Bytes::from(*block);
        cluster.ask(at, Request::UploadChunk { upload, position, hash: Hash::of(&bytes), bytes }).unwrap();
    }
    upload
}

fn finish(
    cluster: &mut Cluster,
    at: NodeId,
    upload: UploadId,
    placement: Placement,
) -> Result<Reply, RequestError> {
    let details = Box::new(Upload::new(placement, Default::default()));
    cluster.ask(at, Request::DescribeUpload { upload, details, rights: Rights::All })?;
    cluster.ask(at, Request::FinishUpload { upload, origin: None })
}

/// It has one group of three rows, in the first two blocks of its upload.
fn new_table(table: DocumentId) -> Placement {
    let group = GroupRecord { first: 1, text_blocks: 1, column_blocks: 1, ..GroupRecord::default() };
    Placement::Table(Box::new(TableVersion {
        table,
        earlier: None,
        record: TableRecord { groups: vec![group], last_serial: 3, rows: 3, ..TableRecord::default() },
        blocks: vec![0, 1],
        folded: 0,
        home: None,
        has_other_rows: true,
        has_lost_rows: false,
    }))
}

fn add(
    cluster: &mut Cluster,
    at: NodeId,
    table: DocumentId,
    manifest: DocumentId,
) -> Result<Reply, RequestError> {
    let upload = begin(cluster, at, manifest, &["its texts", "its columns"]);
    finish(cluster, at, upload, new_table(table))
}

fn tables(cluster: &mut Cluster, at: NodeId) -> Vec<DocumentId> {
    let Ok(Reply::Texts { tables, .. }) = cluster.ask(at, Request::ListTexts) else { panic!("no list") };
    TableListing::decode(&tables).unwrap().tables.iter().map(|table| table.id).collect()
}

#[test]
fn a_commit_that_comes_after_its_upload_was_given_up_is_refused() {
    let (mut cluster, nodes) = with_servers(950, 3);
    let [late, given_up] =
        [0, 1].map(|at| begin(&mut cluster, nodes[at], id(2), &["its texts", "its columns"]));
    finish(&mut cluster, nodes[1], given_up, Placement::Nowhere).unwrap();
    cluster.run_for(Duration::from_secs(5));
    assert!(nodes.iter().all(|node| !is_on_disk(&mut cluster, *node, "its texts")));

    assert_eq!(finish(&mut cluster, nodes[0], late, new_table(TABLE)).unwrap_err().code, ErrorCode::NotFound);
    assert_eq!(tables(&mut cluster, nodes[0]), []);
}

#[test]
fn a_table_takes_neither_the_row_ids_of_another_nor_the_id_of_its_manifest() {
    let (mut cluster, nodes) = with_servers(951, 1);
    add(&mut cluster, nodes[0], TABLE, id(2)).unwrap();

    assert!(add(&mut cluster, nodes[0], row_id(TABLE, 1), id(3)).is_err());
    assert!(add(&mut cluster, nodes[0], id(4), id(4)).is_err());
    assert_eq!(tables(&mut cluster, nodes[0]), [TABLE]);
}

#[test]
fn a_member_that_learns_of_a_table_from_a_snapshot_erases_the_blocks_that_it_does_not_use() {
    let (mut cluster, nodes) = with_servers(952, 3);
    let leader = cluster.leader().unwrap();
    let absent = cluster.follower();
    let upload = begin(&mut cluster, leader, id(2), &["its texts", "its columns", "an earlier attempt"]);
    cluster.run_for(Duration::from_secs(1));
    assert!(is_on_disk(&mut cluster, absent, "an earlier attempt"));

    // The former name is erased by a compaction of the log.
    cluster.disconnect(absent);
    finish(&mut cluster, leader, upload, new_table(TABLE)).unwrap();
    cluster.ask(leader, Request::RenameDocument { document: TABLE, name: "renamed".into() }).unwrap();
    cluster.run_for(MINUTE);
    cluster.connect(absent);
    cluster.run_for(MINUTE);

    for node in nodes {
        assert!(is_on_disk(&mut cluster, node, "its texts"));
        assert!(!is_on_disk(&mut cluster, node, "an earlier attempt"));
    }
}

#[test]
fn a_temporary_table_expires_with_its_blocks_and_the_edits_of_its_rows() {
    let (mut cluster, nodes) = with_servers(953, 1);
    let node = nodes[0];
    let upload = begin_with(&mut cluster, node, Retention::Transient, id(2), &["its texts", "its columns"]);
    finish(&mut cluster, node, upload, new_table(TABLE)).unwrap();
    cluster
        .ask(node, Request::RenameDocument { document: row_id(TABLE, 1), name: "its name".into() })
        .unwrap();

    cluster.skip(base::limits::TRANSIENT_DOCUMENT_AGE_MAX + base::time::Duration::from_secs(10 * 60));
    cluster.run_for(10 * MINUTE);
    assert_eq!(tables(&mut cluster, node), []);
    for marker in ["its texts", "its columns", "its name"] {
        assert!(!is_on_disk(&mut cluster, node, marker), "{marker}");
    }
}

#[test]
fn one_commit_deletes_sets_of_rows_in_several_tables() {
    let (mut cluster, nodes) = with_servers(954, 3);
    let node = nodes[0];
    add(&mut cluster, node, TABLE, id(2)).unwrap();
    add(&mut cluster, node, id(3), id(4)).unwrap();

    let rows = [TABLE, id(3)].map(|table| RowSet::new(table, &[row_id(table, 1), row_id(table, 3)]));
    cluster
        .ask(node, Request::DeleteTexts { ids: Vec::new(), rows: rows.into(), keeps_results: false })
        .unwrap();
    cluster.run_for(Duration::from_secs(1));
    for node in nodes {
        let catalogue = cluster.node(node).machine().catalogue();
        for table in [TABLE, id(3)] {
            let owners = [1, 2, 3].map(|serial| catalogue.table_of_row(row_id(table, serial)));
            assert_eq!(owners, [None, Some(table), None]);
        }
    }
}
