//! Blocks named by their hash, which is checked when they come and when they are read.

use crate::{Sample, disk_bytes, median};
use anyhow::ensure;
use base::ids::Hash;
use node::BlockName;
use redb::backends::FileBackend;
use redb::{Database, ReadableDatabase as _, ReadableTable as _, StorageBackend, TableDefinition};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::Instant;
use store::{BlockStore, IndexFile, StorageError};

/// Length of the blocks, and how many share a sync: chunks of an upload, and a partial with its receipt.
const SHAPES: [(usize, usize); 2] = [(1 << 20, 8), (128 << 10, 1)];
const TEXT_BYTES: usize = 128 << 20;

type Block = (Hash, Vec<u8>);

trait Store {
    /// All of them durable.
    fn put(&mut self, blocks: &[Block]) -> anyhow::Result<()>;
    fn get(&self, name: Hash) -> anyhow::Result<Vec<u8>>;
}

type Open = fn(&Path) -> anyhow::Result<Box<dyn Store>>;

const CONTENDERS: [(&str, Open); 4] = [
    ("our store", |directory| {
        let data = File::options().create_new(true).read(true).write(true).open(directory.join("data"))?;
        Ok(Box::new(Ours(BlockStore::open(Index(directory.join("index")), FileBackend::new(data))?.0)))
    }),
    ("redb", |directory| Ok(Box::new(Redb(Database::create(directory.join("redb"))?)))),
    ("a hand-made log", |directory| {
        let file = File::options().create_new(true).read(true).write(true).open(directory.join("log"))?;
        Ok(Box::new(Log { file, end: 0, places: BTreeMap::new() }))
    }),
    ("a file for each", |directory| Ok(Box::new(Files { directory: directory.to_owned() }))),
];

struct Ours(BlockStore);

/// The path of the index, as servers have it.
#[derive(Debug)]
struct Index(PathBuf);

impl IndexFile for Index {
    fn open(&self) -> Result<Box<dyn StorageBackend>, StorageError> {
        let file = File::options().create(true).truncate(false).read(true).write(true).open(&self.0)?;
        Ok(Box::new(FileBackend::new(file)))
    }

    fn replace(&self, content: &[u8]) -> Result<(), StorageError> {
        let unfinished = self.0.with_extension("new");
        fs::write(&unfinished, content)?;
        File::open(&unfinished)?.sync_all()?;
        Ok(fs::rename(unfinished, &self.0)?)
    }
}

impl Store for Ours {
    fn put(&mut self, blocks: &[Block]) -> anyhow::Result<()> {
        Ok(self.0.put_all(blocks.iter().map(|(name, bytes)| (BlockName::Content(*name), &bytes[..])))?)
    }

    fn get(&self, name: Hash) -> anyhow::Result<Vec<u8>> {
        Ok(self.0.get(BlockName::Content(name), 0, u32::MAX)?.0.into())
    }
}

/// Bytes as rows: pieces, because a long value takes the next power of two.
struct Redb(Database);

const PIECE_BYTES: usize = (64 << 10) - 256;
const PIECES: TableDefinition<(&[u8; 32], u32), &[u8]> = TableDefinition::new("pieces");

impl Store for Redb {
    fn put(&mut self, blocks: &[Block]) -> anyhow::Result<()> {
        let transaction = self.0.begin_write()?;
        for (name, bytes) in blocks {
            ensure!(Hash::of(bytes) == *name, "other bytes than the name says");
            let mut pieces = transaction.open_table(PIECES)?;
            for (number, piece) in (0..).zip(bytes.chunks(PIECE_BYTES)) {
                pieces.insert((name.as_bytes(), number), piece)?;
            }
        }
        Ok(transaction.commit()?)
    }

    fn get(&self, name: Hash) -> anyhow::Result<Vec<u8>> {
        let pieces = self.0.begin_read()?.open_table(PIECES)?;
        let mut bytes = Vec::new();
        for row in pieces.range((name.as_bytes(), 0)..=(name.as_bytes(), u32::MAX))? {
            bytes.extend_from_slice(row?.1.value());
        }
        ensure!(Hash::of(&bytes) == name, "damaged");
        Ok(bytes)
    }
}

/// The least that a log can do: each block behind its name and length. It takes nothing back and finds nothing again after a
/// restart, which would cost it more.
struct Log {
    file: File,
    end: u64,
    places: BTreeMap<Hash, (u64, usize)>,
}

impl Store for Log {
    fn put(&mut self, blocks: &[Block]) -> anyhow::Result<()> {
        for (name, bytes) in blocks {
            ensure!(Hash::of(bytes) == *name, "other bytes than the name says");
            let header = [&name.as_bytes()[..], &(bytes.len() as u64).to_le_bytes()].concat();
            self.file.write_all_at(&header, self.end)?;
            self.end += header.len() as u64;
            self.file.write_all_at(bytes, self.end)?;
            self.places.insert(*name, (self.end, bytes.len()));
            self.end += bytes.len() as u64;
        }
        Ok(self.file.sync_data()?)
    }

    fn get(&self, name: Hash) -> anyhow::Result<Vec<u8>> {
        let (at, length) = self.places[&name];
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, at)?;
        ensure!(Hash::of(&bytes) == name, "damaged");
        Ok(bytes)
    }
}

struct Files {
    directory: PathBuf,
}

impl Files {
    fn path(&self, name: Hash) -> PathBuf {
        self.directory.join(name.to_string())
    }
}

impl Store for Files {
    fn put(&mut self, blocks: &[Block]) -> anyhow::Result<()> {
        let mut written = Vec::new();
        for (name, bytes) in blocks {
            ensure!(Hash::of(bytes) == *name, "other bytes than the name says");
            let (path, unfinished) = (self.path(*name), self.path(*name).with_extension("part"));
            let mut file = File::create(&unfinished)?;
            file.write_all(bytes)?;
            written.push((file, unfinished, path));
        }
        for (file, unfinished, path) in written {
            file.sync_data()?;
            fs::rename(unfinished, path)?;
        }
        Ok(File::open(&self.directory)?.sync_all()?)
    }

    fn get(&self, name: Hash) -> anyhow::Result<Vec<u8>> {
        let bytes = fs::read(self.path(name))?;
        ensure!(Hash::of(&bytes) == name, "damaged");
        Ok(bytes)
    }
}

pub fn report(rounds: usize) -> anyhow::Result<()> {
    println!("\n| blocks | in | written MB/s | on disk / given | read MB/s |\n|---|---|--:|--:|--:|");
    for (length, together) in SHAPES {
        let mut samples = CONTENDERS.map(|_| Vec::new());
        for round in 0..rounds {
            let blocks: Vec<Block> =
                (0..TEXT_BYTES / length).map(|number| block(round, number, length)).collect();
            for ((_, open), samples) in CONTENDERS.iter().zip(&mut samples) {
                samples.push(sample(*open, &blocks, together)?);
            }
        }
        for ((name, _), samples) in CONTENDERS.iter().zip(&samples) {
            let rate = |seconds: f64| TEXT_BYTES as f64 / 1e6 / seconds;
            println!(
                "| {} KiB, {together} at a time | {name} | {:.0} | {:.2} | {:.0} |",
                length >> 10,
                rate(median(samples.iter().map(|sample| sample.writing.as_secs_f64()))),
                median(samples.iter().map(|sample| sample.disk_bytes as f64)) / TEXT_BYTES as f64,
                rate(median(samples.iter().map(|sample| sample.reading.as_secs_f64()))),
            );
        }
    }
    Ok(())
}

/// Bytes that are nowhere twice.
fn block(round: usize, number: usize, length: usize) -> Block {
    let seed = Hash::of(format!("{round} {number} {length}").as_bytes());
    let bytes: Vec<u8> = seed.as_bytes().iter().copied().cycle().take(length).collect();
    (Hash::of(&bytes), bytes)
}

fn sample(open: Open, blocks: &[Block], together: usize) -> anyhow::Result<Sample> {
    let directory = tempfile::tempdir()?;
    let mut store = open(directory.path())?;
    let begun = Instant::now();
    blocks.chunks(together).try_for_each(|some| store.put(some))?;
    let (writing, disk_bytes) = (begun.elapsed(), disk_bytes(directory.path())?);
    let begun = Instant::now();
    for (name, bytes) in blocks {
        ensure!(store.get(*name)?.len() == bytes.len(), "a block is cut off");
    }
    Ok(Sample { writing, disk_bytes, reading: begun.elapsed() })
}
