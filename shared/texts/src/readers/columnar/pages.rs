//! Checks the sizes that Parquet's pages state. The library allocates them unseen, and a failed allocation ends the process.

use crate::input::Refusal;
use crate::input::source::Seekable;
use crate::input::unpack::check_size;
use base::limits;
use bytes::Bytes;
use parquet::arrow::arrow_reader::RowGroups;
use parquet::basic::Encoding;
use parquet::column::page::{Page, PageIterator, PageMetadata, PageReader};
use parquet::errors::{ParquetError, Result};
use parquet::file::metadata::{ParquetMetaData, RowGroupMetaData};
use parquet::file::reader::{ChunkReader, Length, SerializedPageReader};
use std::io::{self, ErrorKind, Read as _};
use std::sync::{Arc, Mutex, PoisonError};

const PAGE: &str = "Parquet page";
/// What the library allocates for each value of a dictionary or a list of lengths.
const VALUE_BYTES: usize = 32;
/// The most values in a block of the encoding `DELTA_BINARY_PACKED`. Writers use 128 to 2,048.
const BLOCK_VALUES_MAX: u64 = 8 << 20;

fn malformed() -> ParquetError {
    ParquetError::General("a page is malformed".to_owned())
}

#[derive(Clone)]
pub struct CheckedFile {
    file: Seekable,
    memory_max: u64,
    /// The unpacked size of the column chunk that is read.
    chunk_bytes: u64,
    /// The library turns every error into a message, and a limit or a failing disk is no damage.
    cause: Arc<Mutex<Option<Refusal>>>,
}

impl CheckedFile {
    pub fn new(file: Seekable, memory_max: u64) -> CheckedFile {
        CheckedFile { file, memory_max, chunk_bytes: u64::MAX, cause: Arc::default() }
    }

    pub fn size(&self) -> u64 {
        self.file.size()
    }

    /// Explains an error of the library.
    pub fn refusal(&self, error: impl ToString) -> Refusal {
        let cause = self.cause.lock().unwrap_or_else(PoisonError::into_inner).take();
        cause.unwrap_or_else(|| {
            let message = error.to_string();
            Refusal::damaged("Parquet file", message.rsplit("Parquet error: ").next().unwrap_or_default())
        })
    }

    fn fail(&self, cause: Refusal) -> ParquetError {
        let error = ParquetError::General(cause.to_string());
        *self.cause.lock().unwrap_or_else(PoisonError::into_inner) = Some(cause);
        error
    }

    fn fail_to_read(&self, error: io::Error) -> ParquetError {
        if error.kind() == ErrorKind::InvalidData {
            return ParquetError::General(error.to_string());
        }
        self.fail(error.into())
    }

    fn check_page(&self, bytes: usize) -> Result<()> {
        check_size(PAGE, bytes, self.memory_max).map_err(|limit| self.fail(limit))
    }
}

impl Length for CheckedFile {
    fn len(&self) -> u64 {
        self.size()
    }
}

impl ChunkReader for CheckedFile {
    type T = Seekable;

    /// The library reads each page's header from here. That begins with the page's type and its unpacked size, in Thrift.
    fn get_read(&self, start: u64) -> Result<Seekable> {
        let mut head = Vec::new();
        self.file.at(start).take(8).read_to_end(&mut head).map_err(|error| self.fail_to_read(error))?;
        if let [0x15, 0 | 4 | 6, 0x15, size @ ..] = &head[..]
            && let Some(bytes) = varint(&mut { size }).map(|zigzag| zigzag / 2)
        {
            // Early writers state the size of a chunk without its dictionary.
            if bytes > self.chunk_bytes.saturating_add(limits::SMALL_FILE_BYTES) {
                return Err(malformed());
            }
            self.check_page(usize::try_from(bytes).unwrap_or(usize::MAX))?;
        }
        Ok(self.file.at(start))
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes> {
        if length as u64 <= self.size() {
            self.check_page(length)?;
        }
        Ok(self.file.range(start, length).map_err(|error| self.fail_to_read(error))?.into())
    }
}

/// One row group.
pub struct CheckedGroup<'a> {
    pub file: &'a CheckedFile,
    pub metadata: &'a ParquetMetaData,
    pub at: usize,
}

impl RowGroups for CheckedGroup<'_> {
    fn num_rows(&self) -> usize {
        self.metadata.row_group(self.at).num_rows() as usize
    }

    fn column_chunks(&self, leaf: usize) -> Result<Box<dyn PageIterator>> {
        let mut chunk = self.metadata.row_group(self.at).column(leaf).clone();
        // Some writers mean by this that there is no dictionary.
        if chunk.dictionary_page_offset() == Some(0) {
            chunk = chunk.into_builder().set_dictionary_page_offset(None).build()?;
        }

        let column = chunk.column_descr();
        let levels = [column.max_rep_level(), column.max_def_level()].iter().filter(|max| **max > 0).count();
        let file = CheckedFile { chunk_bytes: chunk.uncompressed_size().unsigned_abs(), ..self.file.clone() };
        let pages = SerializedPageReader::new(Arc::new(file.clone()), &chunk, self.num_rows(), None)?;
        Ok(Box::new(OneChunk(Some(CheckedPages { file, pages, levels }))))
    }

    fn row_groups(&self) -> Box<dyn Iterator<Item = &RowGroupMetaData> + '_> {
        Box::new(std::iter::once(self.metadata.row_group(self.at)))
    }

    fn metadata(&self) -> &ParquetMetaData {
        self.metadata
    }
}

struct OneChunk(Option<CheckedPages>);

impl Iterator for OneChunk {
    type Item = Result<Box<dyn PageReader>>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(Ok(Box::new(self.0.take()?)))
    }
}

impl PageIterator for OneChunk {}

struct CheckedPages {
    file: CheckedFile,
    pages: SerializedPageReader<CheckedFile>,
    /// The number of lists of levels before a page's values.
    levels: usize,
}

impl CheckedPages {
    fn check(&self, page: &Page) -> Result<()> {
        let streams = match page.encoding() {
            // Each value takes a bit at least.
            _ if page.is_dictionary_page() && page.num_values() as usize / 8 > page.buffer().len() => {
                return Err(malformed());
            }
            _ if page.is_dictionary_page() => 0,
            Encoding::DELTA_LENGTH_BYTE_ARRAY => 1,
            Encoding::DELTA_BYTE_ARRAY => 2,
            // No other encoding allocates for the whole page.
            _ => return Ok(()),
        };
        self.file.check_page((page.num_values() as usize).saturating_mul(VALUE_BYTES))?;
        if streams > 0 { self.check_lengths(page, streams).ok_or_else(malformed) } else { Ok(()) }
    }

    /// `None` if a list of lengths claims more values than its page has.
    fn check_lengths(&self, page: &Page, streams: usize) -> Option<()> {
        let mut values = &page.buffer()[..];
        if let Page::DataPageV2 { def_levels_byte_len, rep_levels_byte_len, .. } = page {
            values = values.get(def_levels_byte_len.checked_add(*rep_levels_byte_len)? as usize..)?;
        } else {
            for _ in 0..self.levels {
                let (bytes, rest) = values.split_first_chunk()?;
                values = rest.get(u32::from_le_bytes(*bytes) as usize..)?;
            }
        }
        // A page of missing values may be empty.
        let count_max = page.num_values().into();
        (0..streams)
            .try_for_each(|_| if values.is_empty() { Some(()) } else { skip_deltas(&mut values, count_max) })
    }
}

/// Moves past a list of lengths in the encoding `DELTA_BINARY_PACKED`, unless it is too long.
fn skip_deltas(rest: &mut &[u8], count_max: u64) -> Option<()> {
    let [block, parts, count, _first] = [varint(rest)?, varint(rest)?, varint(rest)?, varint(rest)?];
    let (mut left, part) = (count.saturating_sub(1), block.checked_div(parts)?);
    (count <= count_max && block <= BLOCK_VALUES_MAX).then_some(())?;
    while left > 0 {
        let _least = varint(rest)?;
        for bits in rest.split_off(..usize::try_from(parts).ok()?)? {
            // Some writers do not pad the last part.
            rest.split_off(
                ..((u64::from(*bits) * part / 8) as usize).min(rest.len()) * usize::from(left > 0),
            )?;
            left = left.saturating_sub(part);
        }
    }
    Some(())
}

fn varint(rest: &mut &[u8]) -> Option<u64> {
    let bytes = rest.split_off(..=rest.iter().take(10).position(|byte| *byte < 0x80)?)?;
    Some(bytes.iter().rfold(0, |number, byte| number << 7 | u64::from(byte & 0x7F)))
}

impl Iterator for CheckedPages {
    type Item = Result<Page>;

    fn next(&mut self) -> Option<Result<Page>> {
        self.get_next_page().transpose()
    }
}

impl PageReader for CheckedPages {
    fn get_next_page(&mut self) -> Result<Option<Page>> {
        let page = self.pages.get_next_page()?;
        page.iter().try_for_each(|page| self.check(page))?;
        Ok(page)
    }

    fn peek_next_page(&mut self) -> Result<Option<PageMetadata>> {
        self.pages.peek_next_page()
    }

    fn skip_next_page(&mut self) -> Result<()> {
        self.pages.skip_next_page()
    }

    fn at_record_boundary(&mut self) -> Result<bool> {
        self.pages.at_record_boundary()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_lengths_is_skipped_unless_it_claims_too_many() {
        // Blocks of 128 values in 4 parts; 3 values from 1, whose differences take 2 bits.
        let list = [&[0x80, 1, 4, 3, 2, 0, 2, 9, 9, 9][..], &[0; 8], b"rest"].concat();
        let mut rest = &list[..];
        assert_eq!((skip_deltas(&mut rest, 3), rest), (Some(()), &b"rest"[..]));
        assert_eq!(skip_deltas(&mut &[0x80, 1, 4, 0xFF, 0xFF, 0xFF, 0x7F, 2][..], 3), None);
    }

    #[test]
    fn a_page_is_too_large_if_its_chunk_agrees_and_otherwise_damaged() {
        let read = |size: &[u8], chunk_bytes| {
            let file = CheckedFile::new([&[0x15, 0, 0x15], size].concat().into(), limits::FILE_BYTES_MAX);
            let file = CheckedFile { chunk_bytes, ..file };
            file.get_read(0).map(drop).map_err(|error| file.refusal(error))
        };
        let gigabytes = [0xFE, 0xFF, 0xFF, 0xFF, 0x0F];
        assert!(read(&[0xFE, 0xFF, 0x7F], 1 << 20).is_ok());
        assert!(matches!(read(&gigabytes, 1 << 31), Err(Refusal::TooLarge { .. })));
        assert!(matches!(read(&gigabytes, 1 << 20), Err(Refusal::Damaged { .. })));
    }
}
