//! `wordraft replay`: feeds recorded inputs to a node, prints a transcript, and checks that the outputs match.

use super::failure::Failure;
use super::output::{Output, printable};
use super::size::thousands;
use base::time::Time;
use node::recording::{ReadError, Reader, Record, Replay, Rest, Start, Topic, Transcriber, TranscriptLine};
use serde_json::json;
use std::fs::File;
use std::io::{self, Read as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

const PIECE_BYTES: usize = 256 << 10;

/// Replay a recording of `wordraft node --record`, and check that the node behaves in the same way
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// A file written by `wordraft node --record`
    file: PathBuf,
    /// Start with this input
    #[arg(long, value_name = "N", default_value_t = 1)]
    from: u64,
    /// Stop after this input
    #[arg(long, value_name = "N")]
    to: Option<u64>,
    /// Only these topics
    #[arg(long, value_name = "TOPIC", value_delimiter = ',', value_parser = topics())]
    only: Vec<Topic>,
    /// Also show heartbeats, timers and gossip
    #[arg(long)]
    all: bool,
    /// Wait for Enter after each input
    #[arg(long)]
    step: bool,
}

fn topics() -> impl clap::builder::TypedValueParser<Value = Topic> {
    use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser as _};
    let described = |topic: Topic| {
        PossibleValue::new(topic.as_str()).help(match topic {
            Topic::Raft => "Elections, replication and writes to the log",
            Topic::Members => "Connections, and members that join or leave",
            Topic::Requests => "Requests, proposals and their answers",
            Topic::Blocks => "Storage and transfer of texts and results",
            Topic::Tasks => "The tasks of counts",
            Topic::Gossip => "Status reports between members",
            Topic::Time => "Timers and pauses",
        })
    };
    PossibleValuesParser::new(Topic::ALL.map(described)).try_map(|name| {
        Topic::ALL.into_iter().find(|topic| topic.as_str() == name).ok_or("there is no such topic")
    })
}

pub fn run(arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let mut recording = RecordingFile::open(&arguments)?;
    let start = recording.read(Reader::start)?.ok_or_else(|| recording.unreadable(ReadError::NoStart))?;
    let mut transcript = Transcript::new(&arguments, &start, output)?;
    let mut replay = Replay::new(start).map_err(|error| recording.unreadable(error))?;
    let same = |replay: &Replay, before| {
        replay.compare(before).map_err(|divergence| {
            Failure::failed(divergence.to_string()).hint(format!(
                "this program is not the one that made the recording. To see the input: --all --from {0} --to {0}",
                divergence.inputs
            ))
        })
    };
    let ending = loop {
        match recording.read(Reader::record)? {
            Some(Record::Input { before, at, input }) => {
                same(&replay, before)?;
                if arguments.to == Some(replay.inputs()) {
                    break "the recording continues".to_owned();
                }
                let mut told = vec![transcript.teller.input(&input)];
                // The recording may contain the input that made the node panic.
                let handled = catch_unwind(AssertUnwindSafe(|| {
                    let told = transcript.teller.output(replay.step(at, input));
                    (told, replay.inspect())
                }));
                let number = replay.inputs();
                let Ok((output, seen)) = handled else {
                    transcript.show(number, at, told)?;
                    return Err(Failure::failed(format!("the node panicked at input {number}")));
                };
                told.extend(output);
                told.extend(transcript.teller.standing(&seen));
                transcript.show(number, at, told)?;
            }
            Some(Record::End { before, why }) => {
                before.map_or(Ok(()), |before| same(&replay, before))?;
                break format!("the recording ends here: {why}");
            }
            // It has no end marker.
            None => {
                let rest = match recording.reader.rest() {
                    Rest::Nothing => String::new(),
                    Rest::Cut(bytes) => format!(", with {bytes} bytes of an incomplete input"),
                };
                break format!("the recording ends here{rest}: the node was killed, or still runs");
            }
        }
    };
    transcript.finish(&replay, &ending)
}

/// Reads a recording incrementally.
struct RecordingFile {
    name: String,
    file: File,
    reader: Reader,
    piece: Vec<u8>,
    has_ended: bool,
}

impl RecordingFile {
    fn open(arguments: &Arguments) -> Result<RecordingFile, Failure> {
        super::written::check_input(&arguments.file)?;
        let name = arguments.file.display().to_string();
        let file = File::open(&arguments.file).map_err(|error| Failure::input(&name, &error))?;
        let piece = vec![0; PIECE_BYTES];
        Ok(RecordingFile { name, file, reader: Reader::default(), piece, has_ended: false })
    }

    fn read<T>(
        &mut self,
        next: impl Fn(&mut Reader) -> Result<Option<T>, ReadError>,
    ) -> Result<Option<T>, Failure> {
        loop {
            let found = next(&mut self.reader).map_err(|error| self.unreadable(error))?;
            if found.is_some() || self.has_ended {
                return Ok(found);
            }
            let bytes =
                self.file.read(&mut self.piece).map_err(|error| Failure::input(&self.name, &error))?;
            self.has_ended = bytes == 0;
            self.reader.push(&self.piece[..bytes]);
        }
    }

    fn unreadable(&self, error: impl std::fmt::Display) -> Failure {
        Failure::failed(format!("{}: {error}", self.name))
    }
}

struct Transcript<'a> {
    arguments: &'a Arguments,
    output: &'a mut Output,
    teller: Transcriber,
    began_at: Time,
    /// The number of inputs skipped since the last one shown.
    routine: u64,
    steps: bool,
}

impl<'a> Transcript<'a> {
    fn new(
        arguments: &'a Arguments,
        start: &Start,
        output: &'a mut Output,
    ) -> Result<Transcript<'a>, Failure> {
        let mut teller = Transcriber::default();
        teller.meet(start.me, &start.profile);
        if !output.is_json() {
            let stored = &start.stored;
            let belongs =
                stored.cluster.map_or("no cluster yet".to_owned(), |cluster| format!("cluster {cluster}"));
            output.line(printable(&format!(
                "{} ({}), of {belongs}, with {} entries in its log and {} blocks",
                teller.name(start.me),
                start.me,
                stored.raft.entries.len(),
                stored.blocks.len()
            )))?;
        }
        let steps = arguments.step;
        Ok(Transcript { arguments, output, teller, began_at: start.at, routine: 0, steps })
    }

    fn show(&mut self, number: u64, at: Time, told: Vec<TranscriptLine>) -> Result<(), Failure> {
        let Arguments { only, all, from, .. } = self.arguments;
        if number < *from {
            return Ok(());
        }
        let is_wanted = |told: &TranscriptLine| {
            (*all || !told.is_routine) && (only.is_empty() || only.contains(&told.topic))
        };
        if !told.iter().any(is_wanted) {
            self.routine += 1;
            return Ok(());
        }
        // Always show the input above its effects, even if it is routine.
        let lines = told.iter().enumerate().filter(|(line, told)| *line == 0 || is_wanted(told));
        let lines: Vec<&str> = lines.map(|(_, told)| told.text.as_str()).collect();
        let micros = at.since(self.began_at).as_micros() as u64;
        if self.output.is_json() {
            self.output.json(&json!({"input": number, "micros": micros, "told": lines}))?;
        } else {
            self.mention_routine()?;
            let time = format!("{}.{:06}", micros / 1_000_000, micros % 1_000_000);
            for (line, text) in lines.into_iter().enumerate() {
                let text = printable(text);
                match line {
                    0 => self.output.line(format!("{number:>8} {time:>12}  {text}"))?,
                    _ => self.output.line(format!("{:21}    {text}", ""))?,
                }
            }
        }
        self.wait()
    }

    fn mention_routine(&mut self) -> Result<(), Failure> {
        match std::mem::take(&mut self.routine) {
            0 => Ok(()),
            inputs => self.output.line(self.output.dim(format!("{:21}  … {} more", "", thousands(inputs)))),
        }
    }

    /// With `--step`, waits for Enter. End of input turns stepping off.
    fn wait(&mut self) -> Result<(), Failure> {
        if self.steps {
            self.output.flush()?;
            let pressed = io::stdin().read_line(&mut String::new());
            self.steps = pressed.map_err(|error| Failure::input("standard input", &error))? > 0;
        }
        Ok(())
    }

    fn finish(mut self, replay: &Replay, ending: &str) -> Result<(), Failure> {
        let inputs = replay.inputs();
        let fingerprint = replay.fingerprint().to_string();
        if self.output.is_json() {
            let verdict = json!({"inputs": inputs, "same": true, "fingerprint": fingerprint, "end": ending});
            return self.output.json(&verdict);
        }
        self.mention_routine()?;
        self.output.line(ending)?;
        self.output.line(format!("{} inputs, the same bytes out ({fingerprint})", thousands(inputs)))
    }
}
