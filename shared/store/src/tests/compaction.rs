//! Compaction to a large snapshot, which is written while appends continue.

use super::log::{append, entry, open_log, snapshot, vote};
use crate::MemoryDisk;
use crate::PersistOp;
use base::rng::Rng;
use raft::{Index, StorageOp, Stored};

const MEGABYTE: usize = 1 << 20;

fn compact(last: u64, bytes: usize) -> PersistOp {
    let snapshot = snapshot(last, vec![last as u8 | 1; bytes]);
    PersistOp::Raft(StorageOp::CompactTo { snapshot, first_kept: Index::new(last) })
}

#[test]
fn an_append_does_not_wait_for_the_whole_snapshot() {
    let disk = MemoryDisk::new();
    let (mut log, _, _) = open_log(&disk);
    log.apply(&[append(&[entry(1, 2, "covered")]), compact(1, 8 * MEGABYTE)]).unwrap();
    let mut last = 1;
    while log.is_compacting() {
        last += 1;
        log.apply(&[append(&[entry(last, 2, "meanwhile")])]).unwrap();
    }
    assert!((7..12).contains(&last), "{last}");
    let stored = open_log(&disk).2;
    assert_eq!((stored.snapshot.unwrap().data.len(), stored.entries.len() as u64), (8 * MEGABYTE, last));
}

#[test]
fn the_previous_generation_is_cut_off_in_steps() {
    let disk = MemoryDisk::new();
    let (mut log, _, _) = open_log(&disk);
    // The third generation fits before the second.
    for (last, megabytes) in [(1, 8), (2, 20), (3, 2)] {
        log.apply(&[append(&[entry(last, 2, "covered")]), compact(last, megabytes * MEGABYTE)]).unwrap();
        let mut sizes = vec![disk.bytes()];
        while log.is_compacting() {
            log.compact().unwrap();
            sizes.push(disk.bytes());
        }
        assert!(sizes.windows(2).all(|two| two[0] < two[1] + 6 * MEGABYTE), "{sizes:?}");
    }
    assert!(disk.bytes() < 3 * MEGABYTE, "{}", disk.bytes());
}

#[test]
fn an_abandoned_draft_is_not_taken_for_a_part_of_the_log() {
    for restarts in [false, true] {
        let disk = MemoryDisk::new();
        let (mut log, _, _) = open_log(&disk);
        for (last, megabytes, slices) in [(1, 8, 99), (2, 20, 99), (3, 7, 4), (4, 2, 1)] {
            if restarts && last == 4 {
                log = open_log(&disk).0;
            }
            log.apply(&[append(&[entry(last, 2, "covered")]), compact(last, megabytes * MEGABYTE)]).unwrap();
            (0..slices).for_each(|_| log.compact().unwrap());
        }
        // A small append publishes the last draft, and the process ends before anything is cut off.
        log.apply(&[vote(2, 1)]).unwrap();
        assert_eq!(open_log(&disk).2.snapshot.unwrap().meta.last.index.get(), 4);
    }
}

#[test]
fn an_append_may_end_anywhere_before_the_draft() {
    // The draft begins about half its size after the log.
    let mut deferred = Vec::new();
    for bytes in (3 * MEGABYTE / 2 - 120..3 * MEGABYTE / 2 + 40).step_by(8) {
        let disk = MemoryDisk::new();
        let (mut log, _, _) = open_log(&disk);
        log.apply(&[append(&[entry(1, 2, "covered")]), compact(1, 3 * MEGABYTE)]).unwrap();
        disk.fail_syncs_after(1);
        let _failed = log.apply(&[append(&[entry(2, 2, &"x".repeat(bytes))])]);
        disk.crash(&mut Rng::from_u64(bytes as u64));
        let stored = open_log(&disk).2;
        deferred.push(stored.entries.len() == 2);
    }
    assert!(deferred.contains(&true) && deferred.contains(&false), "{deferred:?}");
}

#[test]
fn a_snapshot_of_entries_that_were_never_written_is_stored_at_once() {
    let disk = MemoryDisk::new();
    let (mut log, _, _) = open_log(&disk);
    log.apply(&[append(&[entry(1, 2, "written")]), compact(5, 3 * MEGABYTE)]).unwrap();
    assert!(!log.is_compacting());
    assert_eq!(open_log(&disk).2.snapshot.unwrap().meta.last.index.get(), 5);
}

/// Whether `found` has all that `model` has, perhaps as an earlier snapshot and the entries since.
fn is_equivalent(found: &Stored, model: &Stored) -> bool {
    let covered = found.snapshot.as_ref().map_or(0, |snapshot| snapshot.meta.last.index.get());
    let has_no_gap = found.entries.first().is_none_or(|first| first.index.get() <= covered + 1);
    let is_whole = found.snapshot.iter().all(|it| it.data.iter().all(|byte| *byte == covered as u8 | 1));
    found.hard_state == model.hard_state && found.entries.ends_with(&model.entries) && has_no_gap && is_whole
}

#[test]
fn a_crash_at_any_step_loses_no_acknowledged_write() {
    let (mut interrupted, mut finished) = (0, 0);
    for seed in 0..40 {
        let (mut rng, disk, mut model) = (Rng::from_u64(seed), MemoryDisk::new(), Stored::default());
        let (mut log, _, _) = open_log(&disk);
        let (mut last, mut committed) = (0, 0);
        for step in 1..40 {
            let write = match rng.below(8) {
                0 => vote(step, 1),
                1 | 2 if last > committed => {
                    committed += 1 + rng.below(last - committed);
                    compact(committed, MEGABYTE + 1 + rng.below(3 * MEGABYTE as u64) as usize)
                }
                _ => {
                    // Some appends replace entries, and some are too large for the space that the draft leaves.
                    last = (last + 1).saturating_sub(rng.below(3)).max(committed + 1) + 1;
                    let bytes = [10, 10, 50_000, 900_000][rng.below(4) as usize];
                    append(&[entry(last - 1, 2, &step.to_string()), entry(last, 2, &"x".repeat(bytes))])
                }
            };
            let (mut later, crashes) = (model.clone(), rng.below(6) == 0);
            let PersistOp::Raft(operation) = write.clone() else { unreachable!("made above") };
            later.apply(operation);
            if crashes {
                interrupted += usize::from(log.is_compacting());
                disk.fail_syncs_after(rng.below(5));
            }
            let was_compacting = log.is_compacting();
            let is_acknowledged = log.apply(&[write]).is_ok();
            let is_running = is_acknowledged && (rng.below(2) == 0 || log.compact().is_ok());
            finished += usize::from(is_running && was_compacting && !log.is_compacting());
            if !crashes {
                assert!(is_running, "seed {seed}, step {step}");
                model = later;
                continue;
            }
            disk.crash(&mut rng);
            let found;
            (log, _, found) = open_log(&disk);
            let is_right = is_equivalent(&found, &later) || !is_acknowledged && is_equivalent(&found, &model);
            assert!(is_right, "seed {seed}, step {step}");
            last = found.entries.last().map_or(0, |entry| entry.index.get());
            model = found;
        }
    }
    assert!(interrupted > 30 && finished > 30, "{interrupted} interrupted, {finished} finished");
}

#[test]
fn a_compaction_without_a_tail_erases_the_former_log_despite_a_crash_at_any_sync() {
    for (bytes, syncs) in
        [100, 2 * MEGABYTE].into_iter().flat_map(|bytes| (0..12).map(move |syncs| (bytes, syncs)))
    {
        let disk = MemoryDisk::new();
        let (mut log, _, _) = open_log(&disk);
        log.apply(&[append(&[entry(1, 2, "a secret name"), entry(2, 2, "kept")])]).unwrap();
        assert!(disk.find(b"a secret name").is_some());

        disk.fail_syncs_after(syncs);
        let erasure =
            StorageOp::CompactTo { snapshot: snapshot(1, vec![1; bytes]), first_kept: Index::new(2) };
        let mut is_running = log.apply(&[PersistOp::Raft(erasure)]).is_ok();
        while is_running && log.is_compacting() {
            is_running = log.compact().is_ok();
        }
        assert!(is_running || syncs < 11, "the last round has no fault");
        assert!(!is_running || disk.find(b"a secret name").is_none());
        disk.crash(&mut Rng::from_u64(syncs));

        let stored = open_log(&disk).2;
        assert_eq!(stored.entries.last(), Some(&entry(2, 2, "kept")));
        assert_eq!(
            disk.find(b"a secret name").is_none(),
            stored.snapshot.is_some(),
            "{bytes} bytes, {syncs} syncs"
        );
    }
}
