//! A run with a pinned output digest. It checks that the core is deterministic across platforms, especially in Wasm.

use crate::{Options, Recording, run};
use base::ids::Hash;
use node::recording::{Fingerprint, Reader, Record, Replay};

const SEED: u64 = 5;

pub use simulation::CORE_DIGEST as DIGEST;

/// Computes the digest, and checks that each node's recording replays identically.
pub fn digest() -> String {
    let verdict = run(Options { seed: SEED, record: true, ..Options::default() });
    assert_eq!(verdict.violation, None, "a run without a fault of ours");
    assert!(
        verdict.faults > 0 && verdict.committed > 20 && verdict.jobs_done > 0 && verdict.key_answers > 50,
        "too little happened: {verdict}"
    );
    let fingerprints: String =
        verdict.recordings.iter().map(|recording| replay(recording).to_string()).collect();
    Hash::of(fingerprints.as_bytes()).to_string()
}

fn replay(recording: &Recording) -> Fingerprint {
    let mut reader = Reader::default();
    reader.push(&recording.bytes);
    let start = reader.start().expect("our own recording").expect("all of it is there");
    let mut replay = Replay::new(start).expect("a node that started before");
    while let Some(record) = reader.record().expect("our own recording") {
        if let Record::Input { before, at, input } = record {
            assert_eq!(replay.compare(before), Ok(()), "{}", recording.name);
            let _carried_out_before = replay.step(at, input);
        }
    }
    assert!(replay.inputs() > 0, "{}", recording.name);
    replay.fingerprint()
}
