//! A count that is cancelled occupies nobody any more, however long its tasks are.

use crate::kit;
use base::ids::{DocumentId, Hash, JobId};
use base::time::Time;
use bytes::Bytes;
use node::api::{Reply, Request};
use node::compute::{self, Blocks, Function, TaskOutput};
use node::state_machine::{Job, JobKind, JobOptions, JobState, Retention};
use node::{BlockName, ComputeError};
use server::driver::{NodeHandle, RunTask};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::{Gate, Hold, Process, TestRelay, Text, until, wordraft_binary};
use words::Mode;

/// `ROUNDS=100 cargo test -p wordraft --test servers cancel:: -- --nocapture` prints how long it takes until all members are free.
fn rounds() -> usize {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(3)
}

/// Tasks that run in this process and would never end.
static ENDLESS: AtomicUsize = AtomicUsize::new(0);

fn count_for_ever(
    _function: &Function,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    _clock: &dyn Fn() -> Time,
) -> Result<TaskOutput, ComputeError> {
    ENDLESS.fetch_add(1, Ordering::SeqCst);
    let end = loop {
        if let Some(error) = inputs.iter().find_map(|name| blocks.read(*name).err()) {
            break error;
        }
        std::thread::sleep(Duration::from_millis(1));
    };
    ENDLESS.fetch_sub(1, Ordering::SeqCst);
    Err(end)
}

fn reduce_for_ever(
    function: &Function,
    inputs: &[BlockName],
    blocks: &mut dyn Blocks,
    clock: &dyn Fn() -> Time,
) -> Result<TaskOutput, ComputeError> {
    match function.key() {
        Some(_) => compute::run(function, inputs, blocks, clock),
        None => count_for_ever(function, inputs, blocks, clock),
    }
}

async fn start(relay: &TestRelay, run_task: RunTask) -> (NodeHandle, TempDir) {
    let address = kit::address(&format!("http://127.0.0.1:{}", relay.port()));
    kit::member(address, kit::config(), run_task).await
}

async fn add(node: &NodeHandle, text: String) -> DocumentId {
    let open = Request::OpenUpload { name: String::new(), retention: Retention::Keep, document: None };
    let upload = until("an upload", TIMEOUT, async || match node.request(open.clone()).await {
        Ok(Reply::UploadOpened { upload }) => Ok(upload),
        other => Err(format!("{other:?}")),
    });
    let (upload, bytes) = (upload.await, Bytes::from(text));
    let chunk = Request::UploadChunk { upload, position: 0, hash: Hash::of(&bytes), bytes };
    node.request(chunk).await.expect("a chunk is stored");
    match node.request(Request::FinishUpload { upload, origin: None }).await {
        Ok(Reply::Document(document)) => document.id,
        other => panic!("{other:?}"),
    }
}

async fn submit(node: &NodeHandle, documents: &[DocumentId]) -> JobId {
    let options = JobOptions { mode: Mode::Unicode, top: 1, verify: 1 };
    match node
        .request(Request::SubmitJob {
            job: None,
            documents: documents.to_vec(),
            options,
            kind: JobKind::Words,
            left_out: Vec::new(),
        })
        .await
    {
        Ok(Reply::Job(job)) => job.id,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_cancelled_count_frees_all_members_in_the_middle_of_their_tasks() {
    for (what, run_task) in [("counting", count_for_ever as RunTask), ("reducing", reduce_for_ever)] {
        let relay = TestRelay::start(0).await;
        let nodes =
            [start(&relay, run_task).await, start(&relay, run_task).await, start(&relay, run_task).await];
        let mut documents = Vec::new();
        for number in 0..6 {
            documents.push(add(&nodes[0].0, format!("text number {number}")).await);
        }
        for round in 0..rounds() {
            let job = submit(&nodes[round % 3].0, &documents).await;
            until("a task without an end", TIMEOUT, async || match ENDLESS.load(Ordering::SeqCst) {
                0 => Err("none yet"),
                _ => Ok(()),
            })
            .await;
            let cancelled = Instant::now();
            nodes[(round + 1) % 3].0.request(Request::CancelJob { job }).await.expect("it is cancelled");
            until("everybody to be free", TIMEOUT, async || match ENDLESS.load(Ordering::SeqCst) {
                0 => Ok(()),
                tasks => Err(tasks),
            })
            .await;
            println!("{what}: all are free after {:?}", cancelled.elapsed());
            for (node, _) in &nodes {
                let Ok(Reply::Job(job)) = node.request(Request::GetJob { job }).await else {
                    panic!("no job")
                };
                assert!(matches!(job.state, JobState::Cancelled { .. }), "{job:?}");
            }
        }
        for (node, _) in &nodes {
            node.shutdown().await;
        }
    }
}

const UNTIL_CANCELLED: RunTask = |_, inputs, blocks, _| loop {
    blocks.read(inputs[0])?;
    std::thread::sleep(Duration::from_millis(1));
};

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix signals")]
async fn an_interrupted_command_leaves_no_job_running() {
    let relay = TestRelay::start(0).await;
    let _node = start(&relay, UNTIL_CANCELLED).await;
    relay.cluster().see_voters(1).await;
    let (gate, text) = (Gate::start(relay.port()).await, Text::generate(1000, 1));
    // The command knows its job once it asks for the job's events.
    gate.hold(Hold::Requests("GET /api/v1/rooms/lobby/jobs/"));
    let mut command = Command::new(wordraft_binary());
    command.args(["count", "--forget", "--relay", &gate.link()]).arg(text.path());
    let mut count = Process::start("count", command);
    gate.reached().await;
    assert_eq!(count.stop().await.code(), Some(130));
    let list = async |name: &str| relay.room().get(name).await.unwrap().ok().json()[name].clone();
    assert_eq!(list("jobs").await[0]["state"], "cancelled");
    assert_eq!(list("documents").await, serde_json::json!([]), "as --forget asked");
}

#[tokio::test]
async fn deleting_a_text_cancels_its_counts_but_no_other() {
    let relay = TestRelay::start(0).await;
    let (node, _data) = start(&relay, UNTIL_CANCELLED).await;
    let text = add(&node, "a text".to_owned()).await;
    let options = JobOptions { mode: Mode::Unicode, top: 1, verify: 1 };
    let implicit = Job::common_id(&[text].into(), options.mode, JobKind::Words);
    node.submit_job(Some(implicit), vec![text], options, JobKind::Words).await.unwrap();
    let explicit = submit(&node, &[text]).await;
    let other = submit(&node, &[add(&node, "another text".to_owned()).await]).await;

    node.delete_texts(vec![text], false).await.unwrap();
    for job in [implicit, explicit] {
        assert!(matches!(node.job(job).await.unwrap().state, JobState::Cancelled { .. }));
    }
    assert_eq!(node.job(other).await.unwrap().state, JobState::Running);
    node.shutdown().await;
}
