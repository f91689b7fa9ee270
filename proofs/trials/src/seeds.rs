//! Collects valid frames and commands from a simulation run, as a seed corpus.

use node::Input;
use node::recording::{Reader, Record};
use raft::Payload;
use simulator::{Options, Recording, run};
use std::collections::BTreeMap;

/// One run may restart too few members.
const SEEDS: [u64; 3] = [4, 5, 6];

/// The maximum number of samples of one kind.
const ALIKE_MAX: usize = 12;
const BYTES_MAX: usize = 1500;

pub fn frames() -> Vec<Vec<u8>> {
    let mut frames = Vec::new();
    for Recording { bytes, .. } in lives() {
        frames.push(bytes[..bytes.len().min(BYTES_MAX)].to_vec());
        let mut reader = Reader::default();
        reader.push(&bytes);
        let _start = reader.start();
        while let Ok(Some(record)) = reader.record() {
            if let Record::Input { input: Input::Frames(received), .. } = record {
                frames.extend(received.into_iter().map(|(_, frame)| frame.head.to_vec()));
            }
        }
    }
    some_of_each(frames)
}

/// Commands from the logs of restarted members.
pub fn commands() -> Vec<Vec<u8>> {
    let mut commands = Vec::new();
    for Recording { bytes, .. } in lives() {
        let mut reader = Reader::default();
        reader.push(&bytes);
        if let Ok(Some(start)) = reader.start() {
            commands.extend(start.stored.raft.entries.into_iter().filter_map(|entry| match entry.payload {
                Payload::Command(command) => Some(command.to_vec()),
                _ => None,
            }));
        }
    }
    some_of_each(commands)
}

/// Limits the samples per kind, which the first three bytes identify.
fn some_of_each(mut all: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
    let mut alike: BTreeMap<Vec<u8>, usize> = BTreeMap::new();
    all.retain(|bytes| {
        let kind = alike.entry(bytes.iter().take(3).copied().collect()).or_default();
        *kind += usize::from(bytes.len() <= BYTES_MAX);
        *kind <= ALIKE_MAX && bytes.len() <= BYTES_MAX
    });
    all
}

fn lives() -> Vec<Recording> {
    let lives = |seed| run(Options { seed, record: true, ..Options::default() }).recordings;
    SEEDS.into_iter().flat_map(lives).collect()
}
