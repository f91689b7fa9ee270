//! Opens the recordings of a simulator run, whose members have skewed clocks and crash.

use node::recording::{ReadError, Reader};
use simulator::{Options, run};
use std::collections::BTreeMap;
use std::sync::OnceLock;
use trace::Process;
use trace::recordings::{Error, Loader, Recording, merge};

fn load(bytes: &[u8]) -> Result<Recording, Error> {
    let mut loader = Loader::default();
    bytes.chunks(10_000).try_for_each(|part| loader.push(part))?;
    loader.finish()
}

fn count_records(bytes: &[u8]) -> usize {
    let mut reader = Reader::default();
    reader.push(bytes);
    reader.start().unwrap();
    std::iter::from_fn(|| reader.record().unwrap()).count()
}

const SEEDS: usize = 8;

/// The tests share these runs.
fn files(seed: usize) -> &'static [Vec<u8>] {
    static FILES: [OnceLock<Vec<Vec<u8>>>; SEEDS] = [const { OnceLock::new() }; SEEDS];
    FILES[seed - 1].get_or_init(|| {
        let verdict = run(Options { seed: seed as u64, record: true, ..Options::default() });
        verdict.recordings.into_iter().map(|recording| recording.bytes).collect()
    })
}

#[test]
fn recordings_with_different_clocks_share_a_timeline() {
    let has_inputs = |loaded: &Result<_, _>| !matches!(loaded, Err(Error::Read(ReadError::NoStart)));
    for seed in 1..=SEEDS {
        let recordings: Vec<Recording> =
            files(seed).iter().map(|bytes| load(bytes)).filter(has_inputs).map(Result::unwrap).collect();
        let trace = merge(&recordings);
        assert!(trace.steps.is_sorted_by_key(|step| step.at));
        // Cause comes before effect: no member follows a leader before it has won.
        let (mut leads, mut followed) = (BTreeMap::new(), BTreeMap::new());
        for step in 0..trace.steps.len() {
            for state in trace.members.iter().map(|member| member.state_after(step)) {
                let first = if state.leads() { &mut leads } else { &mut followed };
                state
                    .leader
                    .into_iter()
                    .for_each(|leader| _ = first.entry((leader, state.term)).or_insert(step));
            }
        }
        let pairs: Vec<_> = leads.iter().filter_map(|(term, won)| Some((won, followed.get(term)?))).collect();
        assert!(
            !pairs.is_empty() && pairs.iter().all(|(won, followed)| won < followed),
            "seed {seed}: {pairs:?}"
        );
    }
}

#[test]
fn clocks_that_are_minutes_apart_are_aligned() {
    let transcript = run(Options { seed: 5, transcript: true, ..Options::default() }).transcript;
    let time_of = |line: &str| line.trim_start().split_once('.')?.0.parse::<u64>().ok();
    let length = transcript.lines().rev().find_map(time_of).unwrap();

    // In this run they differ by up to 40 minutes. A process that exchanged no message could not be placed.
    let talkative = files(5).iter().filter(|bytes| count_records(bytes) > 100);
    let recordings: Vec<Recording> = talkative.map(|bytes| load(bytes).unwrap()).collect();
    let seconds = merge(&recordings).steps.last().unwrap().at / 1_000_000;
    assert!(recordings.len() > 2 && (length - 3..length + 9).contains(&seconds), "{seconds} of {length} s");
}

#[test]
fn a_recording_that_breaks_off_opens_and_a_damaged_one_does_not() {
    let longest = files(5).iter().max_by_key(|bytes| bytes.len()).unwrap();
    let trace = merge(&[load(&longest[..longest.len() / 2]).unwrap()]);
    let last = trace.steps.last().unwrap();
    assert!(last.text.ends_with("it breaks off, as after a crash."), "{}", last.text);
    let processes: Vec<Process> = trace.members.iter().map(|member| member.state().process).collect();
    assert_eq!(processes[last.members[0]], Process::Crashed);
    assert!(processes.contains(&Process::Unknown), "the others have no recording");

    let mut damaged = longest.clone();
    damaged[longest.len() / 2] ^= 1;
    assert!(matches!(load(&damaged), Err(Error::Read(ReadError::Damaged { .. }))));
    assert!(matches!(load(b"x=1"), Err(Error::Read(ReadError::NoRecording))));
    assert!(matches!(load(b""), Err(Error::Read(ReadError::NoStart))));
}
