//! A counting worker of the page by itself, and the same function natively: the same partials, each so and so fast.
//!
//! `cargo xtask bench browser` runs this with real texts, in rounds, and it prints what came out. Nothing is judged by time.

use base::codec;
use base::ids::Hash;
use base::time::Time;
use bytes::Bytes;
use node::compute::{self, Blocks, task_key};
use node::state_machine::JobKind;
use node::wire::peer::Ticket;
use node::{BlockName, ComputeError, Function, TaskOutput};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Instant;
use testkit::{Browser, Tab, TestRelay};
use words::sample::{Sample, SampleOptions};
use words::{Chunker, Mode};

/// As `web-peer/bridge` has it. The page is no dependency of these tests.
const BRIDGE_VERSION: u8 = 3;

/// As `web-peer/bridge/src/counter.rs` has it.
#[derive(Serialize)]
enum ToCounter {
    Input { name: BlockName },
    Run { ticket: Ticket, function: Function, inputs: Vec<BlockName> },
}

#[derive(Debug, Deserialize)]
enum FromCounter {
    Output { _ticket: Ticket, _name: BlockName },
    Done { _ticket: Ticket, result: Result<TaskOutput, ComputeError> },
    Crashed { message: String },
}

/// Gives a worker the parts of the file that are its inputs, and then the task. Returns its answer; outputs before that come
/// as pairs.
const COUNT: &str = "
    const [inputs, task] = arguments;
    const file = document.querySelector('input').files[0];
    window.counter ??= await new Promise((ready) => {
        const counter = new Worker('/counter_loader.js');
        counter.onmessage = () => ready(counter);
    });
    for (const [message, from, to] of inputs) {
        const bytes = new Uint8Array(await file.slice(from, to).arrayBuffer());
        counter.postMessage([Uint8Array.from(message), bytes]);
    }
    return new Promise((done) => {
        counter.onmessage = ({ data }) => data instanceof Uint8Array && done(Array.from(data));
        counter.postMessage(Uint8Array.from(task));
    });";

/// A text in chunks, as a node stores it.
struct Chunks(BTreeMap<BlockName, Bytes>, Vec<BlockName>);

impl Chunks {
    fn of(text: &[u8]) -> Chunks {
        let mut chunker = Chunker::new();
        chunker.push(text);
        let chunks = std::iter::from_fn(|| chunker.next_chunk()).collect::<Vec<_>>();
        let named = chunks.into_iter().chain(chunker.finish());
        let named: Vec<(BlockName, Bytes)> =
            named.map(|chunk| (BlockName::Content(Hash::of(&chunk)), chunk)).collect();
        let names = named.iter().map(|(name, _)| *name).collect();
        Chunks(named.into_iter().collect(), names)
    }

    fn function(&self, mode: Mode) -> Function {
        let hashes = self.1.iter().map(|name| match name {
            BlockName::Content(hash) => hash,
            other => panic!("{other:?} is no part of a text"),
        });
        Function::Count { mode, key: task_key(JobKind::Words, mode, hashes) }
    }

    fn count_here(&mut self, mode: Mode) -> Counted {
        let begun = Instant::now();
        let clock = || Time::from_micros(begun.elapsed().as_micros() as u64);
        let (function, names) = (self.function(mode), self.1.clone());
        Counted::of(compute::run(&function, &names, self, &clock))
    }

    async fn count_in(&self, tab: &Tab, mode: Mode) -> Counted {
        let mut at = 0;
        let inputs = self.1.iter().map(|name| {
            let from = at;
            at += self.0[name].len();
            json!([codec::encode(BRIDGE_VERSION, &ToCounter::Input { name: *name }), from, at])
        });
        let inputs: Vec<Value> = inputs.collect();
        let task =
            ToCounter::Run { ticket: Ticket(1), function: self.function(mode), inputs: self.1.clone() };
        let task = codec::encode(BRIDGE_VERSION, &task);
        let answer = tab.run_with(COUNT, vec![inputs.into(), task.into()]).await;
        let answer: Vec<u8> = serde_json::from_value(answer).expect("bytes");
        match codec::decode(BRIDGE_VERSION, &answer, 1 << 20) {
            Ok(FromCounter::Done { result, .. }) => Counted::of(result),
            Ok(FromCounter::Crashed { message }) => panic!("the worker crashed: {message}"),
            other => panic!("the worker answers {other:?}"),
        }
    }
}

impl Blocks for Chunks {
    fn read(&mut self, name: BlockName) -> Result<Bytes, ComputeError> {
        self.0.get(&name).cloned().ok_or(ComputeError::InputMissing(name))
    }

    fn read_part(&mut self, name: BlockName, _: u64, _: usize) -> Result<Bytes, ComputeError> {
        panic!("to count, nobody reads a part of {name:?}")
    }

    /// Not kept: else the answer would be there the next time.
    fn write(&mut self, _: BlockName, _: Bytes) -> Result<(), ComputeError> {
        Ok(())
    }
}

struct Counted {
    partial: Hash,
    /// In a microsecond, which is megabytes in a second.
    bytes: f64,
}

impl Counted {
    fn of(result: Result<TaskOutput, ComputeError>) -> Counted {
        match result {
            Ok(TaskOutput::Counted { digest, input_bytes, micros, .. }) => {
                Counted { partial: digest, bytes: input_bytes as f64 / micros as f64 }
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Real ones for the benchmark; else one is made up.
fn texts(directory: &Path) -> Vec<PathBuf> {
    if let Some(texts) = std::env::var_os("TEXTS") {
        return std::env::split_paths(&texts).collect();
    }
    let (path, mut text) = (directory.join("sample.txt"), Vec::new());
    Sample::new(SampleOptions { bytes: 3 << 20, ..SampleOptions::default() }).fill(&mut text, usize::MAX);
    std::fs::write(&path, text).unwrap();
    vec![path]
}

fn median(mut figures: Vec<f64>) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures[figures.len() / 2]
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_counting_worker_produces_the_same_partials_as_native_code() {
    let rounds = std::env::var("ROUNDS").map_or(1, |rounds| rounds.parse().expect("a number"));
    let directory = tempfile::tempdir().unwrap();
    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    // From the page's origin, but not the page, whose node would count as well.
    let tab = browser.open(&format!("http://127.0.0.1:{}/livez", relay.port())).await;
    tab.run("document.body.append(Object.assign(document.createElement('input'), { type: 'file' }))").await;
    println!("| text | mode | native MB/s | tab MB/s | ratio |\n|---|---|--:|--:|--:|");
    for path in texts(directory.path()) {
        tab.choose_files("input", &[&path]).await;
        let mut chunks = Chunks::of(&std::fs::read(&path).unwrap());
        for mode in Mode::ALL {
            let (mut native, mut in_tab) = (Vec::new(), Vec::new());
            for _ in 0..rounds {
                let (here, there) = (chunks.count_here(mode), chunks.count_in(&tab, mode).await);
                assert_eq!(there.partial, here.partial, "{} in {mode}", path.display());
                native.push(here.bytes);
                in_tab.push(there.bytes);
            }
            let (native, in_tab) = (median(native), median(in_tab));
            let name = path.file_stem().unwrap_or_default().display();
            println!("| {name} | `{mode}` | {native:.0} | {in_tab:.0} | {:.2} |", in_tab / native);
        }
    }
}
