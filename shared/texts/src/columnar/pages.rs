//! Checks the sizes that Parquet's pages state. The library allocates them unseen, and a failed allocation ends the process.

use crate::source::Seekable;
use base::limits;
use bytes::Bytes;
use parquet::basic::Encoding;
use parquet::bloom_filter::Sbbf;
use parquet::column::page::{Page, PageMetadata, PageReader};
use parquet::errors::{ParquetError, Result};
use parquet::file::metadata::RowGroupMetaData;
use parquet::file::reader::{ChunkReader, Length, RowGroupReader};
use parquet::record::reader::RowIter;
use parquet::schema::types::Type;
use std::io::Read as _;

/// A dictionary takes 32 bytes for each value. Writers end a page at about a megabyte.
const VALUES_MAX: u32 = 8 << 20;

fn too_large() -> ParquetError {
    ParquetError::General("a page is damaged or too large".to_owned())
}

impl Length for Seekable {
    fn len(&self) -> u64 {
        self.size()
    }
}

impl ChunkReader for Seekable {
    type T = Seekable;

    /// The library reads each page's header from here. That begins with the page's type and its unpacked size, in Thrift.
    fn get_read(&self, start: u64) -> Result<Seekable> {
        let mut head = Vec::new();
        self.at(start).take(8).read_to_end(&mut head)?;
        if let [0x15, 0 | 4 | 6, 0x15, size @ ..] = &head[..]
            && varint(&mut { size }).is_some_and(|zigzag| zigzag / 2 > limits::FILE_BYTES_MAX)
        {
            return Err(too_large());
        }
        Ok(self.at(start))
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes> {
        Ok(self.range(start, length)?.into())
    }
}

pub struct CheckedGroup<'a>(pub Box<dyn RowGroupReader + 'a>);

impl RowGroupReader for CheckedGroup<'_> {
    fn metadata(&self) -> &RowGroupMetaData {
        self.0.metadata()
    }

    fn num_columns(&self) -> usize {
        self.0.num_columns()
    }

    fn get_column_page_reader(&self, at: usize) -> Result<Box<dyn PageReader>> {
        let column = self.metadata().column(at).column_descr();
        let levels = [column.max_rep_level(), column.max_def_level()].iter().filter(|max| **max > 0).count();
        Ok(Box::new(CheckedPages { pages: self.0.get_column_page_reader(at)?, levels }))
    }

    fn get_column_bloom_filter(&self, _: usize) -> Option<&Sbbf> {
        None
    }

    fn get_row_iter(&self, projection: Option<Type>) -> Result<RowIter<'_>> {
        RowIter::from_row_group(projection, self)
    }
}

struct CheckedPages {
    pages: Box<dyn PageReader>,
    /// The number of lists of levels before a page's values.
    levels: usize,
}

impl CheckedPages {
    fn check(&self, page: &Page) -> Option<()> {
        let streams = match page.encoding() {
            _ if page.is_dictionary_page() => return (page.num_values() <= VALUES_MAX).then_some(()),
            Encoding::DELTA_LENGTH_BYTE_ARRAY => 1,
            Encoding::DELTA_BYTE_ARRAY => 2,
            // No other encoding allocates for the whole page.
            _ => return Some(()),
        };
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
        (0..streams).try_for_each(|_| if values.is_empty() { Some(()) } else { skip_deltas(&mut values) })
    }
}

/// Moves past a list of lengths in the encoding `DELTA_BINARY_PACKED`, unless it is too long.
fn skip_deltas(rest: &mut &[u8]) -> Option<()> {
    let [block, parts, count, _first] = [varint(rest)?, varint(rest)?, varint(rest)?, varint(rest)?];
    let (mut left, part) = (count.saturating_sub(1), block.checked_div(parts)?);
    (count <= VALUES_MAX.into() && block <= VALUES_MAX.into()).then_some(())?;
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
        self.pages
            .get_next_page()?
            .map(|page| self.check(&page).map(|()| page).ok_or_else(too_large))
            .transpose()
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
        assert_eq!((skip_deltas(&mut rest), rest), (Some(()), &b"rest"[..]));
        assert_eq!(skip_deltas(&mut &[0x80, 1, 4, 0xFF, 0xFF, 0xFF, 0x7F, 2][..]), None);
    }

    #[test]
    fn a_page_may_not_claim_gigabytes() {
        let file = |size: &[u8]| Seekable::from([&[0x15, 0, 0x15], size].concat());
        assert!(file(&[0xFE, 0xFF, 0x7F]).get_read(0).is_ok());
        assert!(file(&[0xFE, 0xFF, 0xFF, 0xFF, 0x0F]).get_read(0).is_err());
    }
}
