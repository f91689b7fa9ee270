//! The tasks for the tables of a job, and for its single rows.

use super::{Cut, Slice, TASKS_OF_A_DOCUMENT, bytes_of};
use crate::compute::CountedRows;
use crate::state_machine::{Document, Job, StateMachine};
use base::ids::DocumentId;
use base::limits;
use rows::{RowSet, TableRecord, serial_of};

/// Lists, since maps of further types would add to the page's download. A job has few tables.
#[derive(Debug, Default)]
pub(super) struct Wanted(Vec<WantedTable>);

#[derive(Debug)]
struct WantedTable {
    id: DocumentId,
    /// Where the job names the whole table.
    positions: Vec<u32>,
    /// For each group: the offsets of the rows that the job names, and their positions in it.
    rows: Vec<(Vec<u32>, Vec<u32>)>,
}

/// Cuts one table.
struct Cutting<'a> {
    job: &'a Job,
    record: &'a TableRecord,
    manifest: &'a Document,
    task_bytes: u64,
}

impl Wanted {
    /// `id` is that of the table, or of one of its rows.
    pub fn add(&mut self, machine: &StateMachine, table: DocumentId, id: DocumentId, position: u32) {
        let Some((stored, _)) = machine.table(table) else { return };
        let at = self.0.iter().rposition(|wanted| wanted.id == table).unwrap_or_else(|| {
            let rows = vec![Default::default(); stored.record.groups.len()];
            self.0.push(WantedTable { id: table, positions: Vec::new(), rows });
            self.0.len() - 1
        });

        let serial = serial_of(table, id);
        let Some(group) = stored.record.group_of(serial) else { return self.0[at].positions.push(position) };
        let (offsets, positions) = &mut self.0[at].rows[group];
        offsets.push(serial - stored.record.groups[group].first);
        positions.push(position);
    }

    pub fn cut(&self, machine: &StateMachine, job: &Job, task_bytes_max: u64, cut: &mut Cut) {
        for wanted in &self.0 {
            let Some((stored, manifest)) = machine.table(wanted.id) else { continue };
            let task_bytes =
                (manifest.bytes / TASKS_OF_A_DOCUMENT).max(limits::CHUNK_BYTES as u64).min(task_bytes_max);
            let cutting = Cutting { job, record: &stored.record, manifest, task_bytes };

            for position in &wanted.positions {
                let slices =
                    cutting.slices(false, &left_out_offsets(machine, job, wanted.id, &stored.record));
                cut.groups.push(slices.len() as u32);
                cut.positions.push(*position);
                cut.slices.extend(slices);
            }

            let offsets: Vec<Vec<u32>> = wanted.rows.iter().map(|(offsets, _)| offsets.clone()).collect();
            for pack in cutting.slices(true, &offsets) {
                cut.groups.push(1);
                cut.slices.push(pack);
            }
            cut.positions.extend(wanted.rows.iter().flat_map(|(_, positions)| positions));
        }
    }
}

/// For each group, the rising offsets of the rows that the job leaves out, or that were deleted since the group was written.
fn left_out_offsets(
    machine: &StateMachine,
    job: &Job,
    table: DocumentId,
    record: &TableRecord,
) -> Vec<Vec<u32>> {
    let mut offsets = vec![Vec::new(); record.groups.len()];
    let sets = job.left_out.sets().iter().filter(|set| set.table == table);
    for row in sets.flat_map(RowSet::rows).chain(machine.catalogue().deleted_rows(table)) {
        let serial = serial_of(table, row);
        let Some(group) = record.group_of(serial) else { continue };

        // The rows of a set come in order, so they are appended.
        let offset = serial - record.groups[group].first;
        if let Err(at) = offsets[group].binary_search(&offset) {
            offsets[group].insert(at, offset);
        }
    }
    offsets
}

impl Cutting<'_> {
    /// `offsets` has a list for each group: the rows of a pack, or else those to leave out.
    fn slices(&self, is_pack: bool, offsets: &[Vec<u32>]) -> Vec<Slice> {
        let mut slices: Vec<Slice> = Vec::new();
        for ((group, start), offsets) in
            self.record.groups.iter().zip(self.record.block_starts()).zip(offsets)
        {
            if is_pack && offsets.is_empty() {
                continue;
            }
            if slices.last().is_none_or(|slice| slice.bytes >= self.task_bytes) {
                slices.push(Slice { is_pack, ..Slice::empty() });
            }

            let Some(slice) = slices.last_mut() else { continue };
            let column_blocks = if is_pack { 0 } else { group.column_blocks };
            for index in start..start + group.text_blocks + column_blocks {
                slice.blocks.push(self.manifest.blocks[index as usize]);
                slice.places.push((self.manifest.id, index));
            }
            slice.rows.push(CountedRows {
                text_blocks: group.text_blocks,
                column_blocks,
                offsets: offsets.clone(),
            });
            slice.bytes = bytes_of(&slice.blocks);
        }

        slices.iter_mut().for_each(|slice| slice.set_key(self.job));
        slices
    }
}
