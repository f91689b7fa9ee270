//! The Raft log: entries are synced before they are acknowledged, and read once, at the start.

use crate::{Sample, disk_bytes, median};
use anyhow::ensure;
use bytes::Bytes;
use node::PersistOp;
use redb::backends::FileBackend;
use redb::{Database, TableDefinition};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::time::Instant;
use store::LogStore;
use wordraft_raft::{Entry, Index, Payload, StorageOp, Term};

const COMMAND_BYTES: usize = 64;
/// Entries that share a sync: a single client's, and those of many.
const TOGETHER: [usize; 2] = [1, 64];
const SYNCS: usize = 500;

trait Log {
    /// Durable.
    fn append(&mut self, entries: Vec<Entry>) -> anyhow::Result<()>;
}

/// Opened again by the same path, it has everything; how many entries there are.
type Open = fn(&Path) -> anyhow::Result<(Box<dyn Log>, usize)>;

const TABLE: TableDefinition<u64, &[u8]> = TableDefinition::new("entries");

const CONTENDERS: [(&str, Open); 3] = [
    ("our journal", |directory| {
        let (log, _, stored) = LogStore::open(FileBackend::new(file(&directory.join("journal"))?))?;
        Ok((Box::new(log), stored.entries.len()))
    }),
    ("redb", |directory| {
        let database = Database::create(directory.join("redb"))?;
        let transaction = database.begin_write()?;
        let mut entries = 0;
        for row in redb::ReadableTable::iter(&transaction.open_table(TABLE)?)? {
            ensure!(row?.1.value().len() == COMMAND_BYTES, "an entry is cut off");
            entries += 1;
        }
        transaction.commit()?;
        Ok((Box::new(database), entries))
    }),
    ("a plain file", |directory| {
        let path = directory.join("plain");
        let entries = std::fs::read(&path).map_or(0, |bytes| bytes.len() / COMMAND_BYTES);
        Ok((Box::new(file(&path)?), entries))
    }),
];

fn file(path: &Path) -> anyhow::Result<File> {
    Ok(File::options().create(true).truncate(false).read(true).write(true).open(path)?)
}

impl Log for LogStore {
    fn append(&mut self, entries: Vec<Entry>) -> anyhow::Result<()> {
        Ok(self.apply(&[PersistOp::Raft(StorageOp::Append(entries.into()))])?)
    }
}

impl Log for Database {
    fn append(&mut self, entries: Vec<Entry>) -> anyhow::Result<()> {
        let transaction = self.begin_write()?;
        let mut table = transaction.open_table(TABLE)?;
        for entry in &entries {
            table.insert(entry.index.get(), command(entry))?;
        }
        drop(table);
        Ok(transaction.commit()?)
    }
}

/// Commands one behind the other, without anything by which damage would be seen: nothing can be faster.
impl Log for File {
    fn append(&mut self, entries: Vec<Entry>) -> anyhow::Result<()> {
        self.write_all(&entries.iter().flat_map(command).copied().collect::<Vec<u8>>())?;
        Ok(self.sync_data()?)
    }
}

fn command(entry: &Entry) -> &[u8] {
    match &entry.payload {
        Payload::Command(command) => command,
        Payload::Noop | Payload::Membership(_) => &[],
    }
}

pub fn report(rounds: usize) -> anyhow::Result<()> {
    println!(
        "\n| entries per sync | in | µs per sync | KiB on disk | opened again, ms |\n|--:|---|--:|--:|--:|"
    );
    for together in TOGETHER {
        let mut samples = CONTENDERS.map(|_| Vec::new());
        for _ in 0..rounds {
            for ((_, open), samples) in CONTENDERS.iter().zip(&mut samples) {
                samples.push(sample(*open, together)?);
            }
        }
        for ((name, _), samples) in CONTENDERS.iter().zip(&samples) {
            println!(
                "| {together} | {name} | {:.0} | {:.0} | {:.1} |",
                median(samples.iter().map(|sample| sample.writing.as_secs_f64())) * 1e6 / SYNCS as f64,
                median(samples.iter().map(|sample| sample.disk_bytes as f64)) / 1024.0,
                median(samples.iter().map(|sample| sample.reading.as_secs_f64())) * 1e3,
            );
        }
    }
    Ok(())
}

fn sample(open: Open, together: usize) -> anyhow::Result<Sample> {
    let directory = tempfile::tempdir()?;
    let (mut log, _) = open(directory.path())?;
    let entry = |index: usize| Entry {
        term: Term::new(1),
        index: Index::new(index as u64),
        payload: Payload::Command(Bytes::from(vec![b'c'; COMMAND_BYTES])),
    };
    let begun = Instant::now();
    for sync in 0..SYNCS {
        log.append((1..=together).map(|number| entry(sync * together + number)).collect())?;
    }
    let (writing, disk_bytes) = (begun.elapsed(), disk_bytes(directory.path())?);
    drop(log);
    let begun = Instant::now();
    let (_, entries) = open(directory.path())?;
    ensure!(entries == SYNCS * together, "{entries} entries of {} were found", SYNCS * together);
    Ok(Sample { writing, disk_bytes, reading: begun.elapsed() })
}
