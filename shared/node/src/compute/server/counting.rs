//! Counts words by way of [word tables](super::word_tables). The partials are the same as without them.

use super::word_tables::{Subject, TableUse, WordTables};
use crate::block::BlockName;
use crate::compute::{
    Blocks, ComputeError, Function, TaskOutput, check_key, check_rules, counted_before, pack_key, partials,
    run, task_key, with_receipt,
};
use crate::contract::ComputeTask;
use crate::state_machine::JobKind;
use base::ids::Hash;
use base::time::Time;
use bytes::Bytes;
use partials::{PartialReader, Source as _};
use words::{Collection, Mode, Partial, Table, Totals};

struct Counted {
    partial: Bytes,
    input_bytes: u64,
    documents: Vec<Totals>,
    /// If so, the task's time says nothing about this member's speed.
    had_tables: bool,
}

pub(crate) fn count(
    task: &ComputeTask,
    blocks: &mut dyn Blocks,
    clock: &dyn Fn() -> Time,
    uses: &mut Vec<(BlockName, TableUse)>,
) -> Result<TaskOutput, ComputeError> {
    check_rules(&task.function)?;
    let kind = JobKind::Words;
    let (mode, key, is_pack) = match task.function {
        Function::Count { mode, key } => (mode, key, false),
        Function::CountPack { kind: JobKind::Words, mode, key } => (mode, key, true),
        _ => return run(&task.function, &task.inputs, blocks, clock),
    };
    let key_of =
        |chunks: &[Hash]| if is_pack { pack_key(kind, mode, chunks) } else { task_key(kind, mode, chunks) };
    let chunks = check_key(key, &task.inputs, key_of)?;
    if let Some(output) = counted_before(key, blocks) {
        return Ok(output);
    }

    let started = clock();
    let mut tables = WordTables::new(mode, blocks, uses);
    let counted =
        if is_pack { count_pack(mode, &chunks, &mut tables)? } else { count_run(&chunks, &mut tables)? };
    let micros = if counted.had_tables { 0 } else { (clock().since(started).as_micros() as u64).max(1) };

    let landmarks = partials::landmarks(&counted.partial).unwrap_or_default();
    let (receipt, own) = with_receipt(key, counted.partial, counted.input_bytes, counted.documents)?;
    tables.write(own)?;
    Ok(receipt.output(micros, landmarks))
}

/// A run's table is its partial.
fn count_run(chunks: &[Hash], tables: &mut WordTables<'_>) -> Result<Counted, ComputeError> {
    let read = |table: &PartialReader, blocks: &mut dyn Blocks| {
        let (name, totals, edges) = table.header();
        let (_, edges, _) = Partial::decode_edges(edges).map_err(|_| ComputeError::InputMissing(name))?;
        let input_bytes = totals.bytes + edges.bytes() as u64;
        Ok(Counted { partial: table.partial(blocks)?, input_bytes, documents: Vec::new(), had_tables: true })
    };
    if let Some(counted) = tables.read(Subject::Run(chunks), &read) {
        return Ok(counted);
    }
    Ok(Counted { had_tables: false, ..tables.count_and_read(Subject::Run(chunks), &read)? })
}

fn count_pack(mode: Mode, texts: &[Hash], tables: &mut WordTables<'_>) -> Result<Counted, ComputeError> {
    let mut collection = Collection::new(mode);
    let mut documents = Vec::with_capacity(texts.len());
    let mut without_table = Vec::new();
    for &text in texts {
        let stored = tables.read(Subject::Text(text), &PartialReader::table);
        match stored.and_then(|bytes| Table::decode(&bytes).ok()) {
            Some(table) => documents.push(collection.add_table(table)),
            None => {
                documents.push(collection.add_text(&tables.blocks.read(BlockName::Content(text))?));
                without_table.push(text);
            }
        }
    }

    let had_tables = without_table.len() < texts.len();
    let mut counted = without_table.into_iter();
    let sum = collection.finish(|table| {
        if let Some(text) = counted.next() {
            tables.add(Subject::Text(text), &table, Vec::new());
        }
    });
    let (partial, _) = partials::store(&sum, Partial::empty(mode).encode_edges());
    Ok(Counted { partial, input_bytes: sum.totals().bytes, documents, had_tables })
}
