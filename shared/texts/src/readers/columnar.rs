//! Reads Parquet, Arrow and data frames. All three arrive as Arrow's record batches, which [`values`] converts.
//!
//! Each row becomes a nested value, so its columns are named like those of JSON.

mod arrow;
mod pages;
mod parquet;
mod projection;
#[cfg(test)]
mod tests;
mod values;

use crate::input::source::{Frame, Seekable};
use crate::input::unpack::Budget;
use crate::input::{Kind, Refusal};
use crate::records::writer::TextWriter;
use crate::records::{self, FileTexts, Name, Reader, Records, Tree, Value};
use arrow_array::RecordBatch;
use arrow_schema::{Fields, Schema, SchemaRef};
use std::cell::Cell;
use std::io;
use values::{Converter, Meter, Times};

/// Only a few threads at a time may read tables whose pages or batches are larger than this.
const SMALL_BATCH_BYTES: u64 = 32 << 20;

type Take<'a> = &'a mut dyn FnMut(&RecordBatch) -> Result<(), Refusal>;

/// A table in any of the formats.
trait Table {
    fn schema(&self) -> SchemaRef;

    fn is_empty(&self) -> bool;

    /// About how much of these columns is in memory at a time.
    fn held_bytes(&self, columns: &[usize]) -> u64;

    /// Passes on batches that have only these columns. The others are not read.
    fn batches(&self, columns: &[usize], budget: &Budget, take: Take<'_>) -> Result<(), Refusal>;

    /// Passes on the cells of a column that is not nested, without building rows.
    fn cells(&self, column: usize, budget: &Budget, records: &mut Records<'_>) -> Result<(), Refusal> {
        self.batches(&[column], budget, &mut |batch| {
            values::for_each_cell(batch.column(0), |cell| {
                budget.charge(values::cost_of(cell))?;
                records.text(cell)
            })
        })
    }
}

impl Frame {
    /// Takes batches that have the same schema.
    pub fn new(batches: Vec<RecordBatch>) -> Frame {
        let columns = batches.iter().flat_map(RecordBatch::columns);
        let bytes = columns.map(|column| column.get_buffer_memory_size() as u64).sum();
        Frame { batches, bytes, column: None }
    }
}

impl Table for Frame {
    fn schema(&self) -> SchemaRef {
        self.batches.first().map_or_else(|| Schema::empty().into(), RecordBatch::schema)
    }

    fn is_empty(&self) -> bool {
        self.batches.iter().all(|batch| batch.num_rows() == 0)
    }

    fn held_bytes(&self, _: &[usize]) -> u64 {
        0
    }

    fn batches(&self, columns: &[usize], _: &Budget, take: Take<'_>) -> Result<(), Refusal> {
        for batch in &self.batches {
            take(&batch.project(columns).map_err(|error| Refusal::damaged("table", error))?)?;
        }
        Ok(())
    }
}

pub fn read_file(output: FileTexts<'_, '_>, file: Seekable) -> Result<(), Refusal> {
    let share = output.share().range(file.size());
    let memory_max = output.budget().memory_max();
    if output.kind == Kind::Parquet {
        read(output, &parquet::File::open(file, share, memory_max)?)
    } else {
        read(output, &arrow::File::open(file, share, memory_max)?)
    }
}

pub fn read_frame(reader: &mut Reader<'_>, name: &str, frame: &Frame) -> Result<(), Refusal> {
    // It is no file from a stranger.
    reader.budget.credit(u64::MAX);
    read(FileTexts::new(reader, name, Kind::Arrow, &Cell::new(None)), frame)
}

fn read(mut output: FileTexts<'_, '_>, table: &dyn Table) -> Result<(), Refusal> {
    let schema = table.schema();
    let fields = schema.fields();
    let budget = &output.budget();

    let with_text = output.column().map(|name| projection::columns_with(name, fields));
    if let Some(name) = output.column().filter(|_| with_text.as_ref().is_some_and(Vec::is_empty)) {
        return Err(no_column(name, fields));
    }
    // Spark and Dask write a file for each partition, even if it is empty.
    if table.is_empty() && with_text.is_some() {
        output.use_column();
        return output.whole(|_| Ok(Vec::new()));
    }

    let needs_fields = output.needs_fields();
    let columns = with_text.filter(|_| !needs_fields).unwrap_or_else(|| (0..fields.len()).collect());
    if table.held_bytes(&columns) > SMALL_BATCH_BYTES {
        output.wait_for_permit();
    }

    if !output.wants_records() {
        return output.whole(|out| {
            for_each_row(table, &columns, Times::Omit, budget, |row| Ok(write(&row, out)?))?;
            let names: Vec<String> = fields.iter().map(|field| field.name().clone()).collect();
            Ok(records::table_notes(&names))
        });
    }

    let name = output.column().filter(|_| !needs_fields);
    if let ([column], Some(name)) = (&columns[..], name)
        && projection::is_plain(name, fields, *column)
    {
        return output.records(|records| {
            records.only_column(fields[*column].name());
            table.cells(*column, budget, records)
        });
    }

    let times = if needs_fields { Times::Add } else { Times::Omit };
    output.records(|records| {
        let mut tree = Tree::new(records);
        for_each_row(table, &columns, times, budget, |row| tree.take("", row))
    })
}

fn no_column(name: &Name, fields: &Fields) -> Refusal {
    Refusal::NoColumn { name: name.to_string(), others: records::list(&projection::paths(fields)) }
}

/// The columns that are not read are empty in each row, so that the others keep their numbers.
fn for_each_row(
    table: &dyn Table,
    columns: &[usize],
    times: Times,
    budget: &Budget,
    mut visit: impl FnMut(Value) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    let schema = table.schema();
    table.batches(columns, budget, &mut |batch| {
        let converter = Converter::of_batch(schema.fields(), columns, batch)?;
        for row in 0..batch.num_rows() {
            budget.charge(1)?;
            visit(converter.value(row, &mut Meter::new(budget, times))?)?;
        }
        Ok(())
    })
}

fn write(value: &Value, out: &mut TextWriter<'_>) -> io::Result<()> {
    match value {
        Value::Text(text) => {
            out.push(text)?;
            out.end_record();
            out.end_line()
        }
        Value::List(values) => values.iter().try_for_each(|value| write(value, out)),
        Value::Object(members) => members.iter().try_for_each(|(_, value)| write(value, out)),
    }
}
