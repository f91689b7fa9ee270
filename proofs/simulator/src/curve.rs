//! How long a count takes on more machines than there are.
//!
//! The members are real nodes with one counting thread each. Every task really runs, and takes as much simulated time as it took
//! here. All frames share the relay's link. The nodes' own threads, and the relay's processor, take no time.

mod cluster;

use base::ids::{DocumentId, Hash};
use base::time::Duration;
use cluster::Cluster;
use node::api::{Reply, Request};
use node::state_machine::{JobKind, JobOptions, JobState, Retention};
use std::error::Error;
use std::path::Path;
use words::{Chunker, Mode};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Counts the files once they are stored and spread, and returns the figures as JSON.
pub fn point(folder: &Path, members: usize, link_megabytes: u64) -> Result<String> {
    let mut cluster = Cluster::start(members)?;
    cluster.run_until(|cluster| {
        let state = cluster.first().state();
        state.members.len() == members
            && cluster.first().machine().is_converted()
            && cluster.first().inspect().raft.membership.members().len() == members
    })?;
    cluster.run_for(Duration::from_secs(5))?;

    let mut files: Vec<_> =
        std::fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<Result<_>>()?;
    files.sort();
    let documents =
        files.iter().map(|file| upload(&mut cluster, &std::fs::read(file)?)).collect::<Result<_>>()?;
    loop {
        let before = cluster.block_bytes;
        cluster.run_for(Duration::from_secs(3))?;
        if cluster.block_bytes == before {
            break;
        }
    }

    cluster.link_megabytes = Some(link_megabytes);
    let options = JobOptions { mode: Mode::Words, top: 10, verify: 1 };
    let Reply::Job(job) = cluster.ask(Request::SubmitJob {
        job: None,
        documents,
        options,
        kind: JobKind::Words,
        left_out: Vec::new(),
    })?
    else {
        return Err("no job".into());
    };
    cluster.run_until(|cluster| cluster.first().state().jobs[&job.id].state != JobState::Running)?;
    let JobState::Done(result) = &cluster.first().state().jobs[&job.id].state else {
        return Err("the count has failed".into());
    };

    let totals = result.summary.totals;
    Ok(format!(
        r#"{{"seconds": {}, "bytes": {}, "workers": {}, "total": {}, "unique": {}}}"#,
        Duration::from_micros(result.micros).as_secs_f64(),
        cluster.timed_bytes,
        result.workers.len(),
        totals.total,
        totals.unique
    ))
}

fn upload(cluster: &mut Cluster, text: &[u8]) -> Result<DocumentId> {
    let open = Request::OpenUpload { name: "text".to_owned(), retention: Retention::Keep, document: None };
    let Reply::UploadOpened { upload } = cluster.ask(open)? else { return Err("no upload".into()) };

    let mut chunker = Chunker::new();
    chunker.push(text);
    for (position, bytes) in
        (0..).zip(std::iter::from_fn(|| chunker.next_chunk().or_else(|| chunker.finish())))
    {
        cluster.ask(Request::UploadChunk { upload, position, hash: Hash::of(&bytes), bytes })?;
    }
    match cluster.ask(Request::FinishUpload { upload, origin: None })? {
        Reply::Document(document) => Ok(document.id),
        other => Err(format!("the upload ended with {other:?}").into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_of_seven_counts_a_folder() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/curve");
        let text = std::fs::read(folder.join("cluster.rs")).unwrap();
        let total = words::count_all(Mode::Words, [text]).unwrap().totals().total;
        let point = point(&folder, 7, 125).unwrap();
        assert!(point.contains(&format!(r#""total": {total},"#)), "{point}");
    }
}
