//! Stores the blocks that a version of a table lacks, and commits it.

use super::{StoredTable, Tables, malformed};
use crate::cluster::{read_joined, unexpected_reply};
use crate::{Catalogue, Cluster, ServiceResult, request_error};
use base::ids::DocumentId;
use base::limits;
use bytes::Bytes;
use catalogue::{Fields, Home, Placement, Report, Rights, TableVersion, Upload};
use node::api::{ErrorCode, Reply, Request, RequestError};
use node::state_machine::{JobState, Origin, Retention};
use rows::{
    Columns, GROUP_BYTES, Group, GroupRecord, Retired, Table, TableRecord, Texts, TextsWriter, rows_of,
};
use std::ops::Range;
use std::sync::Arc;
use uploads::Session;

/// A version that loses this often to others is refused.
pub(super) const ATTEMPTS_MAX: usize = 20;

/// Neighbouring groups of less than a quarter of the usual size are merged, once a table has this many of them.
const SMALL_GROUPS_MAX: usize = 8;

/// An upload of blocks. If it is dropped before its commit, they are erased.
pub(super) struct Writer<C: Cluster> {
    cluster: C,
    session: Session<C>,
    /// The id that the version's list of blocks gets.
    pub manifest: DocumentId,
    rights: Rights,
    is_erasure: bool,
}

/// The next version of a table.
pub(super) struct Draft<'a> {
    /// The table that it builds on. Its first groups are those of that.
    pub earlier: Option<&'a StoredTable>,
    pub table: Table,
    /// The positions in the upload of the texts of each further group.
    pub appended: &'a [Range<u32>],
    /// Its label, its text columns and its number of imports.
    pub record: TableRecord,
    pub home: Option<Home>,
    /// Those of all rows. Only a version with a home changes them.
    pub fields: Fields,
    pub origin: Option<Origin>,
    /// See [`Upload::former_rows`].
    pub former_rows: Vec<DocumentId>,
    pub has_other_rows: bool,
    pub has_lost_rows: bool,
    /// See [`Upload::word_rules`].
    pub word_rules: Option<words::Mode>,
    /// It has only some of the edits, so the state keeps them all.
    pub is_batch: bool,
}

impl<'a> Draft<'a> {
    /// A version that needs no file.
    pub fn changed(earlier: &'a StoredTable, table: Table) -> Draft<'a> {
        Draft {
            earlier: Some(earlier),
            table,
            appended: &[],
            record: earlier.listed.stored.record.clone(),
            home: None,
            fields: Fields::new(),
            origin: None,
            former_rows: Vec::new(),
            has_other_rows: false,
            has_lost_rows: false,
            word_rules: None,
            is_batch: false,
        }
    }
}

/// A group with its blocks, as indexes into those of the earlier version and the upload.
struct Placed {
    group: Group,
    texts: Range<u32>,
    columns: Range<u32>,
}

impl<C: Cluster> Drop for Writer<C> {
    fn drop(&mut self) {
        self.session.discard();
    }
}

pub(super) fn too_large() -> RequestError {
    request_error(
        ErrorCode::TooLarge,
        "this table is too large for one room",
        "split the file, or leave out some columns",
    )
}

impl<C: Cluster> Writer<C> {
    /// `bytes` is the size of the file, if it is known.
    pub async fn open(
        cluster: &C,
        name: &str,
        retention: Retention,
        rights: Rights,
        bytes: Option<u64>,
    ) -> ServiceResult<Self> {
        let manifest = cluster.new_id();
        let session = Session::open(cluster.clone(), name.to_owned(), retention, Some(manifest)).await?;
        let writer = Writer { cluster: cluster.clone(), session, manifest, rights, is_erasure: false };

        // If the voters run out of space, it matters whose upload this is.
        if retention == Retention::Keep {
            let mut details = Upload::new(Placement::Nowhere, Fields::new());
            details.bytes = bytes;
            writer.session.describe(details, rights).await?;
        }
        Ok(writer)
    }

    /// Opens a writer for versions that only take out what was deleted. It finds space in a full store.
    pub async fn open_erasure(cluster: &C, name: &str) -> ServiceResult<Self> {
        let mut writer = Writer::open(cluster, name, Retention::Keep, Rights::All, None).await?;
        writer.is_erasure = true;
        let details = Upload { is_erasure: true, ..Upload::new(Placement::Nowhere, Fields::new()) };
        writer.session.describe(details, Rights::All).await?;
        Ok(writer)
    }

    pub fn keep_alive(&self) -> impl Future<Output = ServiceResult<()>> + use<C> {
        self.session.keep_alive()
    }

    /// Returns the positions of its blocks.
    pub async fn put(&mut self, content: Vec<u8>) -> ServiceResult<Range<u32>> {
        let first = self.session.chunks();
        let mut rest = Bytes::from(content);
        while !rest.is_empty() {
            if self.session.chunks() as usize == limits::DOCUMENT_CHUNKS_MAX {
                return Err(too_large());
            }
            self.session.put(rest.split_to(rest.len().min(limits::CHUNK_BYTES))).await?;
        }
        Ok(first..self.session.chunks())
    }

    /// Returns `None` if the version has to be planned again.
    pub async fn commit(&mut self, tables: &Tables, mut draft: Draft<'_>) -> ServiceResult<Option<Report>> {
        let id = draft.table.id;
        let groups = match self.place_groups(&mut draft).await {
            Err(error) if error.code == ErrorCode::NotFound && draft.earlier.is_some() => return Ok(None),
            groups => groups?,
        };

        let fields = std::mem::take(&mut draft.fields);
        let origin = draft.origin.take();
        let copied_rows = std::mem::take(&mut draft.table.copies);
        let former_rows = std::mem::take(&mut draft.former_rows);
        let word_rules = draft.word_rules;
        let placement = Placement::Table(Box::new(version_of(tables, draft, &groups)?));
        let details = Upload {
            copied_rows,
            former_rows,
            word_rules,
            is_erasure: self.is_erasure,
            ..Upload::new(placement, fields)
        };
        self.session.drain().await?;
        self.session.describe(details.clone(), self.rights).await?;

        match self.session.finish(origin).await {
            Ok(Reply::Placed { report, .. } | Reply::Edited(report)) => Ok(Some(*report)),
            Ok(_) => Err(unexpected_reply()),
            Err(error) if error.code == ErrorCode::Conflict => {
                // A finished upload takes no further blocks until it is described again.
                self.session.describe(details, self.rights).await?;
                self.wait_for_others(tables, id, error).await.map(|()| None)
            }
            Err(error) => Err(error),
        }
    }

    /// Whether its commit was applied although the reply said otherwise, as after a change of leader.
    pub fn has_won(&mut self, catalogue: &Catalogue) -> bool {
        if catalogue.tables.stored.iter().any(|table| table.listed.stored.manifest == self.manifest) {
            self.session.set_committed();
        }
        self.session.has_ended()
    }

    /// Waits for the jobs that count the table. Fails if neither they, another version nor a new table explain the conflict.
    async fn wait_for_others(
        &mut self,
        tables: &Tables,
        table: DocumentId,
        conflict: RequestError,
    ) -> ServiceResult<()> {
        let Reply::Jobs(mut jobs) = self.cluster.send(Request::ListJobs).await? else {
            return Err(unexpected_reply());
        };
        let was_counted =
            |job: &node::state_machine::Job| job.documents.iter().any(|id| rows_of(table).contains(id));
        jobs.retain(was_counted);
        for job in jobs.iter().filter(|job| job.state == JobState::Running) {
            // If the upload expires meanwhile, the next attempt says so.
            self.keep_alive().await?;
            self.cluster.send(Request::AwaitJob { job: job.id }).await?;
        }

        let listed = super::Listing::read(&self.cluster).await?.tables.tables;
        let now = listed.iter().find(|listed| listed.id == table).map(|listed| listed.stored.manifest);
        let before = tables.position(table).map(|at| tables.stored[at].listed.stored.manifest);
        let known = tables.ids();
        let has_new_table = listed.iter().any(|listed| !known.contains(&listed.id));
        if jobs.is_empty() && now == before && !has_new_table { Err(conflict) } else { Ok(()) }
    }

    /// Leaves out the deleted rows, merges small groups, and stores what has changed.
    async fn place_groups(&mut self, draft: &mut Draft<'_>) -> ServiceResult<Vec<Placed>> {
        let known = draft.earlier.map_or(0, |earlier| earlier.listed.blocks.len() as u32);
        let old_groups = draft.table.groups.len() - draft.appended.len();
        let shifted = |range: &Range<u32>| range.start + known..range.end + known;
        let narrowed = |range: Range<usize>| range.start as u32..range.end as u32;

        let mut old = std::mem::take(&mut draft.table.groups);
        let new = old.split_off(old_groups);
        let mut placed = Vec::new();
        if let Some(earlier) = draft.earlier {
            for run in runs_to_merge(&old) {
                let first = run.start;
                if run.len() == 1 && !has_deleted_rows(&old[first]) {
                    let [texts, columns] =
                        [earlier.text_chunks(first), earlier.column_chunks(first)].map(narrowed);
                    placed.push(Placed { group: old[first].clone(), texts, columns });
                } else if let Some((group, texts)) = rewrite(self.cluster.clone(), earlier, &old, run).await?
                {
                    placed.push(Placed { group, texts: shifted(&self.put(texts).await?), columns: 0..0 });
                }
            }
        }
        placed.extend(new.into_iter().zip(draft.appended).map(|(group, texts)| Placed {
            group,
            texts: shifted(texts),
            columns: 0..0,
        }));

        for (number, Placed { group, .. }) in placed.iter_mut().enumerate() {
            let withdrawn = if number == 0 { &draft.table.withdrawn[..] } else { &[] };
            if group.columns.withdrawn != withdrawn {
                group.columns_mut().withdrawn = withdrawn.to_vec();
            }
        }

        for Placed { group, columns, .. } in placed.iter_mut().filter(|placed| placed.group.is_changed) {
            // A value that was overwritten stays in its dictionary until the rows are selected.
            let encoded = if group.columns.typed.is_empty() && columns.start == columns.end {
                group.columns.encode()
            } else {
                group.columns.select(&Vec::from_iter(0..group.columns.len() as u32)).encode()
            };
            *columns = shifted(&self.put(encoded).await?);
        }
        Ok(placed)
    }
}

fn has_deleted_rows(group: &Group) -> bool {
    group.columns.retired.values().any(|how| *how == Retired::Deleted)
}

/// Divides the groups into runs, each of which becomes one group.
fn runs_to_merge(groups: &[Group]) -> Vec<Range<usize>> {
    let size = |group: &Group| {
        group.columns.lengths.iter().map(|length| *length as usize).sum::<usize>() + group.columns.bytes()
    };
    let sizes: Vec<usize> = groups.iter().map(size).collect();
    let is_small = |group: usize| sizes[group] < GROUP_BYTES / 4;
    let merges = (0..groups.len()).filter(|group| is_small(*group)).count() >= SMALL_GROUPS_MAX;

    let mut runs: Vec<Range<usize>> = Vec::new();
    for group in 0..groups.len() {
        match runs.last_mut() {
            Some(run)
                if merges
                    && is_small(group)
                    && sizes[run.start..=group].iter().sum::<usize>() < GROUP_BYTES / 2 =>
            {
                run.end += 1
            }
            _ => runs.push(group..group + 1),
        }
    }
    runs
}

/// Joins the rows of some groups that are not deleted, if there are any. Returns the new group and its encoded texts.
async fn rewrite<C: Cluster>(
    cluster: C,
    earlier: &StoredTable,
    groups: &[Group],
    run: Range<usize>,
) -> ServiceResult<Option<(Group, Vec<u8>)>> {
    let record = GroupRecord { shift: 0, ..groups[run.start].record };
    let mut columns = Columns::default();
    let mut writer = TextsWriter::default();
    for number in run {
        let group = &groups[number];
        let kept: Vec<u32> = (0..group.columns.len() as u32)
            .filter(|row| group.columns.retirement(*row as usize) != Some(Retired::Deleted))
            .collect();
        if kept.is_empty() {
            continue;
        }

        let encoded = read_joined(&cluster, &earlier.listed.blocks[earlier.text_chunks(number)]).await?;
        let texts = Texts::decode(&encoded).map_err(malformed)?;
        if texts.offsets != group.columns.offsets {
            return Err(malformed(rows::Malformed));
        }
        let distance = group.record.first - record.first;
        for row in kept.iter().map(|row| *row as usize) {
            writer.push(texts.offsets[row] + distance, texts.row(row));
        }

        let numbers = kept.iter().map(|row| group.number(*row as usize)).collect();
        columns.append(&Columns { numbers, ..group.columns.select(&kept) }, distance);
    }
    Ok((!columns.is_empty())
        .then(|| (Group { record, columns: Arc::new(columns), is_changed: true }, writer.take())))
}

fn version_of(tables: &Tables, draft: Draft<'_>, groups: &[Placed]) -> ServiceResult<TableVersion> {
    let mut record = TableRecord {
        groups: Vec::new(),
        last_serial: draft.table.last_serial,
        rows: 0,
        bytes: 0,
        trashed_since: None,
        ..draft.record.clone()
    };
    let mut blocks = Vec::new();
    let mut all_rows = 0;
    for Placed { group, texts, columns } in groups {
        record.groups.push(GroupRecord {
            text_blocks: texts.len() as u32,
            column_blocks: columns.len() as u32,
            ..group.record
        });
        blocks.extend(texts.clone().chain(columns.clone()));

        let Columns { lengths, retired, .. } = &*group.columns;
        all_rows += lengths.len();
        record.rows += (lengths.len() - retired.len()) as u32;
        record.bytes += lengths.iter().map(|length| u64::from(*length)).sum::<u64>();
        for (row, how) in retired {
            record.bytes -= u64::from(lengths[*row as usize]);
            if let Retired::Trashed { since, .. } = how {
                record.trashed_since = Some(record.trashed_since.map_or(*since, |oldest| oldest.min(*since)));
            }
        }
    }
    if blocks.len() > limits::DOCUMENT_CHUNKS_MAX || all_rows > 2 * limits::TABLE_ROWS_MAX {
        return Err(too_large());
    }
    // Readers subtract the deleted rows that the state lists, and those include a batch's.
    if draft.is_batch {
        record.rows = draft.record.rows;
    }

    Ok(TableVersion {
        table: draft.table.id,
        earlier: draft.earlier.map(|earlier| earlier.listed.stored.manifest),
        record,
        blocks,
        folded: if draft.is_batch { 0 } else { tables.last_edit },
        home: draft.home,
        has_other_rows: draft.has_other_rows || draft.earlier.is_some_and(|earlier| earlier.has_revived_rows),
        has_lost_rows: draft.has_lost_rows,
    })
}
