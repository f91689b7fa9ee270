//! Reads Parquet page by page, so a file can have any size.

mod schema;

use super::pages::{CheckedFile, CheckedGroup};
use super::{Table, Take, values};
use crate::input::Refusal;
use crate::input::source::Seekable;
use crate::input::unpack::{Budget, check_size};
use crate::input::workers::Pending;
use crate::records::Records;
use arrow_schema::SchemaRef;
use base::limits;
use parquet::arrow::arrow_reader::ParquetRecordBatchReader;
use parquet::arrow::{FieldLevels, ProjectionMask, parquet_to_arrow_field_levels};
use parquet::basic::Compression;
use parquet::file::metadata::{
    ColumnChunkMetaData, ParquetMetaData, ParquetMetaDataOptions, ParquetMetaDataReader,
    ParquetStatisticsPolicy,
};
use parquet::schema::types::SchemaDescriptor;
use std::ops::Range;
use std::sync::Arc;

/// The text of a row group that another thread reads waits in memory. Larger groups are read as a stream.
const PART_BYTES_MAX: usize = 16 << 20;
/// The rows of a batch keep their pages in memory.
const BATCH_BYTES: u64 = 1 << 20;
const BATCH_ROWS_MAX: u64 = 256;
/// What a value takes in a batch besides its page: a view and its levels.
const VALUE_BYTES: u64 = 24;
/// pyarrow ends a page only after this many rows, however long they are.
const PAGE_ROWS: u64 = 1024;

pub struct File {
    contents: Arc<Contents>,
    /// The row groups of this share that have rows.
    groups: Vec<usize>,
}

/// What all threads share.
struct Contents {
    file: CheckedFile,
    metadata: ParquetMetaData,
    /// The file's schema, as [`schema`] has changed it.
    stored: SchemaDescriptor,
    schema: SchemaRef,
}

/// Some columns of a row group.
struct Size {
    rows: u64,
    bytes: u64,
    values: u64,
}

impl Size {
    fn row_bytes(&self) -> u64 {
        self.values.saturating_mul(VALUE_BYTES).saturating_add(self.bytes).div_ceil(self.rows.max(1))
    }
}

impl File {
    /// Takes the row groups that begin within `share`.
    pub fn open(file: Seekable, share: Range<u64>, memory_max: u64) -> Result<File, Refusal> {
        let last = file.size().saturating_sub(1);
        let file = CheckedFile::new(file, memory_max);

        // Statistics would only take memory.
        let options = ParquetMetaDataOptions::new()
            .with_column_stats_policy(ParquetStatisticsPolicy::SkipAll)
            .with_encoding_stats_policy(ParquetStatisticsPolicy::SkipAll)
            .with_size_stats_policy(ParquetStatisticsPolicy::SkipAll);
        let metadata = ParquetMetaDataReader::new()
            .with_metadata_options(Some(options))
            .parse_and_finish(&file)
            .map_err(|why| file.refusal(why))?;
        let (stored, schema) = schema::of(metadata.file_metadata()).map_err(|why| file.refusal(why))?;

        let mut groups = Vec::new();
        for (at, group) in metadata.row_groups().iter().enumerate() {
            let start = group.columns().first().map_or(0, |chunk| chunk.data_page_offset().unsigned_abs());
            if group.num_rows() > 0 && share.contains(&start.min(last)) {
                groups.push(at);
            }
        }
        Ok(File { contents: Arc::new(Contents { file, metadata, stored, schema }), groups })
    }

    /// Checks that these columns can be read, and tells the library how.
    fn prepare(&self, columns: &[usize]) -> Result<FieldLevels, Refusal> {
        let Contents { file, stored, schema, .. } = &*self.contents;
        let mut unpacked: u64 = 0;
        for group in &self.groups {
            if self.contents.chunks(*group, columns).any(|chunk| chunk.compression() == Compression::LZO) {
                return Err(Refusal::Unread {
                    what: "compressed with LZO",
                    hint: "save it with another codec",
                });
            }
            let size = self.contents.size(*group, columns);
            unpacked = unpacked.saturating_add(size.bytes.max(size.values));
            check_size(
                "row",
                usize::try_from(size.row_bytes()).unwrap_or(usize::MAX),
                limits::FILE_BYTES_MAX,
            )?;
        }

        // The library unpacks a page, and assembles a row's lists, before we see them.
        if unpacked > file.size().saturating_mul(limits::UNPACKED_RATIO_MAX).max(limits::UNPACKED_BYTES_MIN) {
            let max = format!("{} times its size when unpacked", limits::UNPACKED_RATIO_MAX);
            return Err(Refusal::TooLarge { what: "Parquet file", max });
        }

        let mask = ProjectionMask::roots(stored, columns.iter().copied());
        parquet_to_arrow_field_levels(stored, mask, Some(schema.fields())).map_err(|why| file.refusal(why))
    }
}

impl Contents {
    /// A nested column has a chunk for each of its leaves.
    fn chunks(&self, group: usize, columns: &[usize]) -> impl Iterator<Item = &ColumnChunkMetaData> {
        let chunks = self.metadata.row_group(group).columns().iter().enumerate();
        chunks
            .filter(|(leaf, _)| columns.binary_search(&self.stored.get_column_root_idx(*leaf)).is_ok())
            .map(|(_, chunk)| chunk)
    }

    fn size(&self, group: usize, columns: &[usize]) -> Size {
        let mut size =
            Size { rows: self.metadata.row_group(group).num_rows().unsigned_abs(), bytes: 0, values: 0 };
        for chunk in self.chunks(group, columns) {
            size.bytes = size.bytes.saturating_add(chunk.uncompressed_size().unsigned_abs());
            size.values = size.values.saturating_add(chunk.num_values().unsigned_abs());
        }
        size
    }

    fn batches(
        &self,
        group: usize,
        columns: &[usize],
        levels: &FieldLevels,
        take: Take<'_>,
    ) -> Result<(), Refusal> {
        let rows = (BATCH_BYTES / self.size(group, columns).row_bytes().max(1)).clamp(1, BATCH_ROWS_MAX);
        let group = CheckedGroup { file: &self.file, metadata: &self.metadata, at: group };
        let reader = ParquetRecordBatchReader::try_new_with_row_groups(levels, &group, rows as usize, None);
        for batch in reader.map_err(|why| self.file.refusal(why))? {
            take(&batch.map_err(|why| self.file.refusal(why))?)?;
        }
        Ok(())
    }

    fn for_each_cell(
        &self,
        group: usize,
        column: usize,
        levels: &FieldLevels,
        mut take: impl FnMut(&str) -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        self.batches(group, &[column], levels, &mut |batch| values::for_each_cell(batch.column(0), &mut take))
    }

    /// Reads a row group on another thread. Returns its cost, or `None` if the reading thread has to take over.
    fn read_part(
        &self,
        group: usize,
        column: usize,
        levels: &FieldLevels,
        records: &mut Records<'_>,
    ) -> Option<usize> {
        let mut cost = 0;
        let read = self.for_each_cell(group, column, levels, |cell| {
            cost += values::cost_of(cell);
            check_size("part", cost, PART_BYTES_MAX as u64)?;
            records.text(cell)
        });
        read.ok().map(|()| cost)
    }
}

impl Table for File {
    fn schema(&self) -> SchemaRef {
        self.contents.schema.clone()
    }

    fn is_empty(&self) -> bool {
        self.groups.is_empty()
    }

    fn held_bytes(&self, columns: &[usize]) -> u64 {
        let sizes = self.groups.iter().map(|group| self.contents.size(*group, columns));
        sizes.map(|size| size.row_bytes().saturating_mul(size.rows.min(PAGE_ROWS))).max().unwrap_or_default()
    }

    fn batches(&self, columns: &[usize], _: &Budget, take: Take<'_>) -> Result<(), Refusal> {
        let levels = self.prepare(columns)?;
        self.groups.iter().try_for_each(|group| self.contents.batches(*group, columns, &levels, take))
    }

    fn cells(&self, column: usize, budget: &Budget, records: &mut Records<'_>) -> Result<(), Refusal> {
        let levels = Arc::new(self.prepare(&[column])?);
        let state = records.for_parts().map(Arc::new);
        let mut pending = Pending::new(records.workers);
        let mut waiting = self.groups.iter().copied();

        for group in &self.groups {
            while let Some(state) = state.clone().filter(|_| pending.has_room())
                && let Some(group) = waiting.next()
            {
                let bytes = usize::try_from(self.contents.size(group, &[column]).bytes).unwrap_or(usize::MAX);
                if bytes > PART_BYTES_MAX {
                    pending.start(0, || None);
                    continue;
                }
                let contents = self.contents.clone();
                let levels = levels.clone();
                // A dictionary can expand to more than the size that is stated.
                let is_dictionary =
                    contents.chunks(group, &[column]).any(|it| it.dictionary_page_offset().is_some());
                pending.start(if is_dictionary { PART_BYTES_MAX } else { bytes }, move || {
                    state.read(bytes, |records| contents.read_part(group, column, &levels, records))
                });
            }

            if let Some((cost, part)) = pending.next() {
                budget.charge(cost)?;
                records.append(part)?;
                continue;
            }
            self.contents.for_each_cell(*group, column, &levels, |cell| {
                budget.charge(values::cost_of(cell))?;
                records.text(cell)
            })?;
        }
        Ok(())
    }
}
