//! Runs a task over the groups: at their holders if that helps, and otherwise on the threads of this machine.

use super::counting::{ClassTable, merge};
use super::task::{Findings, Task, Worker, decode};
use super::{Pick, Rows};
use crate::budget::cache_key;
use crate::corpus::check_memory;
use crate::survey::{self, Aim, Holder, Probe, Run, Search};
use crate::{Corpus, Error};
use bytes::Bytes;
use parking_lot::Mutex;
use search::{ConcordanceRequest, Sort};
use serde::{Deserialize, Serialize};
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use words::{Mode, Table};

/// A probe lists the selected rows of its groups, and each holder gets all of it. So a survey takes only this many groups at a time.
const SURVEYED_GROUPS: usize = 24;
const PROBE_BYTES_MAX: usize = 768 << 10;

/// Estimates of the findings for one group.
const FINDINGS_BYTES: u64 = 64 << 10;
const TABLES_BYTES: u64 = 512 << 10;

/// Runs on each thread, and takes the groups that it gets: their numbers, and their encoded texts.
pub type GroupReader<'a> = &'a (dyn Fn(&mut dyn Iterator<Item = (usize, Bytes)>) -> Result<(), Error> + Sync);

/// Takes the index and the text of a row, on any thread.
type RowReader<'a> = &'a (dyn Fn(usize, &[u8]) -> Result<(), Error> + Sync);

#[derive(Serialize, Deserialize)]
pub struct RowProbe {
    task: Task,
    /// By group.
    picks: Vec<(usize, Vec<Pick>)>,
}

impl RowProbe {
    /// Each run is a whole group.
    pub fn answer<H: Holder>(&self, mode: Mode, runs: &[Run], holder: &mut H) -> Result<Findings, H::Error> {
        let mut worker = Worker::new(&self.task, mode)?;
        for (index, run) in runs.iter().enumerate() {
            let picks = self.picks.iter().find(|(group, _)| *group == run.text);
            let (_, picks) = picks.ok_or_else(survey::invalid)?;
            let texts = holder.chunk(index, 0)?.ok_or_else(survey::invalid)?;
            worker.add(texts.as_ref(), picks, holder.budget())?;
        }
        Ok(worker.finish()?)
    }
}

/// Does a task for the selected rows. `classes` has an entry for each index, unless all rows are in the class 0.
pub fn run<C: Corpus>(corpus: &C, task: &Task, classes: Option<&[u32]>) -> Result<Findings, C::Error> {
    let mut all = Findings::of(task);
    let Some(rows) = corpus.rows() else { return Ok(all) };
    let mut groups = groups_of(rows, classes);

    // In text order, a concordance is complete when its page is full. An answer about files has the number of all hits.
    let page = match task {
        Task::Search(Search { aim: Aim::Lines(request), .. }) => Some(request),
        _ => None,
    };
    let page = page.filter(|request| request.sort == Sort::Text && corpus.texts().is_some());
    if let Some(request) = page {
        start_at_cursor(rows, request, &mut groups);
    } else {
        let surveyed = survey(corpus, task, classes, &groups, &mut all)?;
        groups.drain(..surveyed);
    }

    let all = Mutex::new(all);
    let held = AtomicUsize::new(0);
    let last_needed = AtomicUsize::new(usize::MAX);
    corpus.read_groups(&groups, &|groups| {
        let mut worker = Worker::new(task, corpus.mode())?;
        let mut own_bytes = 0;
        for (group, texts) in groups {
            let picks: Vec<Pick> = rows.picks(group, classes).collect();
            if picks.iter().all(|pick| pick.index as usize > last_needed.load(Relaxed)) {
                break;
            }
            worker.add(&texts, &picks, corpus.budget())?;

            if let Some(last) = page.and_then(|request| worker.findings.found.lines.last_key(request)) {
                last_needed.fetch_min(last.text, Relaxed);
            }
            let more = worker.bytes().saturating_sub(own_bytes);
            own_bytes += more;
            check_memory(corpus, held.fetch_add(more, Relaxed) + more)?;
        }
        let findings = worker.finish()?;
        all.lock().join(task, findings);
        Ok(())
    })?;
    Ok(all.into_inner())
}

fn groups_of(rows: &Rows, classes: Option<&[u32]>) -> Vec<usize> {
    (0..rows.list.groups()).filter(|group| rows.picks(*group, classes).next().is_some()).collect()
}

/// Drops the groups before the cursor, and sorts the others by their first rows.
fn start_at_cursor(rows: &Rows, request: &ConcordanceRequest, groups: &mut Vec<usize>) {
    let first = request.after.as_ref().map_or(0, |after| after.text);
    groups.retain(|group| rows.picks(*group, None).any(|pick| pick.index as usize >= first));
    groups.sort_by_cached_key(|group| rows.picks(*group, None).map(|pick| pick.index).min());
}

/// Has the holders do the first groups, until that fails or does not help. Returns their number.
fn survey<C: Corpus>(
    corpus: &C,
    task: &Task,
    classes: Option<&[u32]>,
    groups: &[usize],
    all: &mut Findings,
) -> Result<usize, C::Error> {
    let Some(rows) = corpus.rows().filter(|_| corpus.surveys_rows()) else { return Ok(0) };
    let findings_bytes = if matches!(task, Task::Count) { TABLES_BYTES } else { FINDINGS_BYTES };

    let mut surveyed = 0;
    for wave in groups.chunks(SURVEYED_GROUPS) {
        let picks = wave.iter().map(|group| (*group, rows.picks(*group, classes).collect())).collect();
        let mut order = Probe::Rows(RowProbe { task: task.clone(), picks }).order(
            corpus.mode(),
            wave.to_vec(),
            findings_bytes,
        );
        order.reads_rows = true;
        if order.probe.len() > PROBE_BYTES_MAX {
            break;
        }

        // A wave counts whole or not at all.
        let mut found = Some(Vec::new());
        let is_complete = corpus.survey(&order, &mut |findings| {
            let decoded: Option<Vec<Findings>> = findings.iter().map(|bytes| survey::decode(bytes)).collect();
            found = found.take().zip(decoded).map(|(mut found, mut more)| {
                found.append(&mut more);
                found
            });
            ControlFlow::Continue(())
        })?;
        let Some(found) = found.filter(|_| is_complete) else { break };

        found.into_iter().for_each(|findings| all.join(task, findings));
        all.tables = by_class(corpus.mode(), std::mem::take(&mut all.tables));
        check_memory(corpus, all.bytes())?;
        surveyed += wave.len();
    }
    Ok(surveyed)
}

/// Merges the tables of each class.
fn by_class(mode: Mode, mut tables: Vec<ClassTable>) -> Vec<ClassTable> {
    tables.sort_by_key(|it| it.class);
    let mut merged = Vec::new();
    let mut rest = tables.into_iter().peekable();
    while let Some(mut first) = rest.next() {
        let mut all = vec![first.table];
        all.extend(
            std::iter::from_fn(|| rest.next_if(|next| next.class == first.class)).map(|next| next.table),
        );
        first.table = merge(mode, all);
        merged.push(first);
    }
    merged
}

/// The word list of the rows in each of this many classes.
pub fn count_by_class<C: Corpus>(
    corpus: &C,
    classes: Option<&[u32]>,
    number: usize,
) -> Result<Vec<Table>, C::Error> {
    let mut tables = vec![Table::empty(corpus.mode()); number];
    for counted in by_class(corpus.mode(), run(corpus, &Task::Count, classes)?.tables) {
        tables[counted.class as usize] = counted.table;
    }
    Ok(tables)
}

/// The word list of all selected rows.
pub fn count<C: Corpus>(corpus: &C) -> Result<Table, C::Error> {
    let Some(rows) = corpus.rows() else { return Ok(Table::empty(corpus.mode())) };
    let key = cache_key(&[rows.digest().as_bytes(), format!("{:?}", corpus.mode()).as_bytes()]);
    rows.list.count_once(key, || Ok(count_by_class(corpus, None, 1)?.remove(0)))
}

/// Reads each row that `classes` does not leave out.
pub fn read_each<C: Corpus>(
    corpus: &C,
    classes: Option<&[u32]>,
    each: RowReader<'_>,
) -> Result<(), C::Error> {
    let Some(rows) = corpus.rows() else { return Ok(()) };
    read_some(corpus, &groups_of(rows, classes), classes, each)
}

/// The same for these groups.
pub fn read_some<C: Corpus>(
    corpus: &C,
    groups: &[usize],
    classes: Option<&[u32]>,
    each: RowReader<'_>,
) -> Result<(), C::Error> {
    let Some(rows) = corpus.rows() else { return Ok(()) };
    corpus.read_groups(groups, &|groups| {
        for (group, encoded) in groups {
            corpus.budget().checkpoint()?;
            let picks: Vec<Pick> = rows.picks(group, classes).collect();
            let texts = decode(&encoded, &picks)?;
            picks.iter().try_for_each(|pick| each(pick.index as usize, texts.row(pick.position as usize)))?;
        }
        Ok(())
    })
}
