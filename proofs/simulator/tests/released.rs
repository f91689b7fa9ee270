//! Wire compatibility: frames and commands of earlier releases, sampled in `released/`, must round-trip unchanged.

use data_encoding::HEXLOWER;
use node::Input;
use node::program::Level;
use node::recording::{Reader, Record};
use node::state_machine::Stamped;
use node::wire::peer::PeerMessage;
use node::wire::session::Frame;
use raft::{Message, Payload};
use simulator::{Options, run};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Many seeds have all kinds; shorter samples of them come with more.
const SEEDS: u64 = 60;

/// Longer ones have nothing new in them, only more of it.
const SAMPLE_BYTES_MAX: usize = 1500;

/// The protocol level of new samples. Set `LEVEL` for that of an earlier release.
fn newest() -> Level {
    let level = std::env::var("LEVEL").ok().map(|level| level.parse().expect("LEVEL is a number"));
    level.map_or(Level::NEWEST, |level| Level::spoken(level).expect("a level that this program speaks"))
}

/// Decodes and re-encodes a sample.
fn again(kind: &str, bytes: &[u8]) -> Vec<u8> {
    match kind {
        "frame" => {
            let frame = Frame { head: bytes.to_vec().into(), ..Frame::default() };
            let message = PeerMessage::from_frame(&frame).expect("a frame that was sent");
            message.to_frame(frame.bulk).head.to_vec()
        }
        "command" => Stamped::decode(bytes).expect("a command that was in a log").encode(),
        other => panic!("there is no kind {other:?}"),
    }
}

#[test]
fn samples_of_earlier_releases_round_trip() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("released");
    let mut lines = 0;
    for release in folder.read_dir().expect("samples of releases") {
        let samples = std::fs::read_to_string(release.expect("a file").path()).expect("a text");
        for line in samples.lines() {
            let (kind, hex) = line.split_once(' ').expect("a kind and bytes");
            let bytes = HEXLOWER.decode(hex.as_bytes()).expect("bytes in hexadecimal");
            assert_eq!(again(kind, &bytes), bytes, "{line}");
            lines += 1;
        }
    }
    assert!(lines > 50, "{lines} samples");
}

#[test]
#[ignore = "it writes the samples of a new release"]
fn samples_are_kept() {
    let mut samples = Samples::default();
    for seed in 1..=SEEDS {
        for recording in run(Options { seed, record: true, ..Options::default() }).recordings {
            let mut reader = Reader::default();
            reader.push(&recording.bytes);
            let _start = reader.start().expect("our own recording");
            while let Some(record) = reader.record().expect("our own recording") {
                if let Record::Input { input: Input::Frames(frames), .. } = record {
                    frames.iter().for_each(|(_, frame)| samples.take(frame));
                }
            }
        }
    }
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("released");
    let file = folder.join(std::env::var("RELEASE").expect("RELEASE is the name of the file"));
    std::fs::write(file, samples.text()).expect("the samples can be written");
}

/// The shortest sample that has each name in it.
#[derive(Default)]
struct Samples(BTreeMap<(&'static str, String), Vec<u8>>);

impl Samples {
    fn take(&mut self, frame: &Frame) {
        let Ok(message) = PeerMessage::from_frame(frame) else { return };
        if let PeerMessage::Raft(Message::Append { entries, .. }) = &message {
            for entry in entries.iter() {
                let Payload::Command(bytes) = &entry.payload else { continue };
                let stamped = Stamped::decode(bytes).expect("a command of this run");
                if stamped.command.level() > newest() {
                    return;
                }
                self.note("command", &stamped, bytes);
            }
        }
        self.note("frame", &message, &frame.head);
    }

    fn note(&mut self, kind: &'static str, value: &impl std::fmt::Debug, bytes: &[u8]) {
        if bytes.len() > SAMPLE_BYTES_MAX {
            return;
        }
        for name in names(&format!("{value:?}")) {
            let shortest = self.0.entry((kind, name)).or_insert_with(|| bytes.to_vec());
            if bytes.len() < shortest.len() {
                *shortest = bytes.to_vec();
            }
        }
    }

    fn text(self) -> String {
        let lines =
            self.0.into_iter().map(|((kind, _), bytes)| format!("{kind} {}\n", HEXLOWER.encode(&bytes)));
        lines.collect::<BTreeSet<_>>().into_iter().collect()
    }
}

/// The type and variant names in `Debug` output, outside string literals.
fn names(shown: &str) -> BTreeSet<String> {
    let unquoted = shown.split('"').step_by(2).collect::<Vec<_>>().join(" ");
    let words = unquoted.split(|character: char| !character.is_ascii_alphanumeric() && character != '_');
    words
        .filter(|word| word.starts_with(|first: char| first.is_ascii_uppercase()))
        .map(str::to_owned)
        .collect()
}
