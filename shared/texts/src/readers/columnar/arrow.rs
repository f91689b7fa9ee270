//! Reads Arrow's file format (Feather), and its stream format, in which Hugging Face saves data sets.
//!
//! The library allocates the sizes that a message states, and a failed allocation ends the process, so they are checked here.

use super::projection::children;
use super::{Table, Take};
use crate::input::Refusal;
use crate::input::source::Seekable;
use crate::input::unpack::{Budget, check_size};
use arrow_ipc::convert::try_fb_to_schema;
use arrow_ipc::reader::{FileDecoder, read_footer_length};
use arrow_ipc::{Block, MessageHeader, MetadataVersion};
use arrow_schema::{DataType, SchemaRef};
use base::limits;
use std::io::{self, ErrorKind};
use std::ops::Range;

const MAGIC: &[u8] = b"ARROW1\0\0";
/// The footer's length, and the magic number.
const TRAILER_BYTES: usize = 10;
/// A marker and the length of the header.
const PREFIX_BYTES: usize = 8;

fn damaged(error: impl ToString) -> Refusal {
    Refusal::damaged("Arrow file", error)
}

fn malformed() -> Refusal {
    damaged("a header is malformed")
}

fn failed(error: io::Error) -> Refusal {
    if error.kind() == ErrorKind::InvalidData { damaged(error) } else { error.into() }
}

/// Only one batch is in memory at a time.
pub struct File {
    file: Seekable,
    schema: SchemaRef,
    /// All dictionaries, and the batches of this share.
    messages: Vec<Message>,
    memory_max: u64,
}

struct Message {
    start: u64,
    /// With the prefix.
    header_bytes: usize,
    body_bytes: usize,
    kind: MessageHeader,
}

impl Message {
    /// `None` at the end of a stream.
    fn at(file: &Seekable, start: u64) -> Result<Option<Message>, Refusal> {
        let [0xFF, 0xFF, 0xFF, 0xFF, a, b, c, d] = range(file, start, PREFIX_BYTES)?[..] else {
            return Err(malformed());
        };
        let header = range(file, start + PREFIX_BYTES as u64, u32::from_le_bytes([a, b, c, d]) as usize)?;
        if header.is_empty() {
            return Ok(None);
        }

        let parsed = arrow_ipc::root_as_message(&header).map_err(|_| malformed())?;
        let body_bytes = usize::try_from(parsed.bodyLength()).map_err(|_| malformed())?;
        let message = Message {
            start,
            header_bytes: PREFIX_BYTES + header.len(),
            body_bytes,
            kind: parsed.header_type(),
        };
        if message.end() > file.size() {
            return Err(damaged("it is truncated"));
        }
        Ok(Some(message))
    }

    fn end(&self) -> u64 {
        (self.start + self.header_bytes as u64).saturating_add(self.body_bytes as u64)
    }

    fn header(&self, file: &Seekable) -> Result<Vec<u8>, Refusal> {
        range(file, self.start, self.header_bytes)
    }
}

fn range(file: &Seekable, start: u64, bytes: usize) -> Result<Vec<u8>, Refusal> {
    if bytes as u64 > limits::FILE_BYTES_MAX {
        return Err(malformed());
    }
    file.range(start, bytes).map_err(failed)
}

/// The footer has the schema, and the position of each message.
fn index_of_file(file: &Seekable) -> Result<(SchemaRef, Vec<Message>), Refusal> {
    let end = file.size().saturating_sub(TRAILER_BYTES as u64);
    let trailer = range(file, end, TRAILER_BYTES)?.try_into().map_err(|_| malformed())?;
    let bytes = read_footer_length(trailer).map_err(damaged)?;
    let footer = range(file, end.checked_sub(bytes as u64).ok_or_else(malformed)?, bytes)?;
    let footer = arrow_ipc::root_as_footer(&footer).map_err(|_| malformed())?;
    let schema = try_fb_to_schema(footer.schema().ok_or_else(malformed)?).map_err(damaged)?;

    let mut messages = Vec::new();
    let mut total_bytes = 0;
    for block in footer.dictionaries().iter().chain(&footer.recordBatches()).flatten() {
        let message = Message::at(file, block.offset() as u64)?.ok_or_else(malformed)?;
        total_bytes += message.end() - message.start;
        if total_bytes > file.size() {
            return Err(damaged("its batches overlap"));
        }
        messages.push(message);
    }
    Ok((schema.into(), messages))
}

/// A stream begins with its schema.
fn index_of_stream(file: &Seekable) -> Result<(SchemaRef, Vec<Message>), Refusal> {
    let first = Message::at(file, 0)?.ok_or_else(malformed)?;
    let header = first.header(file)?;
    let parsed = arrow_ipc::root_as_message(&header[PREFIX_BYTES..]).map_err(|_| malformed())?;
    let schema = try_fb_to_schema(parsed.header_as_schema().ok_or_else(malformed)?).map_err(damaged)?;

    let mut messages = Vec::new();
    let mut position = first.end();
    while position < file.size()
        && let Some(message) = Message::at(file, position)?
    {
        position = message.end();
        messages.push(message);
    }
    Ok((schema.into(), messages))
}

impl File {
    /// Takes the batches that begin within `share`.
    pub fn open(file: Seekable, share: Range<u64>, memory_max: u64) -> Result<File, Refusal> {
        let has_footer = file.range(0, MAGIC.len()).is_ok_and(|head| head == MAGIC);
        let (schema, mut messages) = if has_footer { index_of_file(&file)? } else { index_of_stream(&file)? };
        messages
            .retain(|message| message.kind != MessageHeader::RecordBatch || share.contains(&message.start));
        Ok(File { file, schema, messages, memory_max })
    }

    /// Reads a message, but of a batch only the buffers of these columns. The system gives no memory to the rest, which stays zero.
    fn load(&self, message: &Message, columns: &[usize], budget: &Budget) -> Result<Vec<u8>, Refusal> {
        let header = message.header(&self.file)?;
        let parsed = arrow_ipc::root_as_message(&header[PREFIX_BYTES..]).map_err(|_| malformed())?;
        let batch = parsed.header_as_record_batch().or_else(|| parsed.header_as_dictionary_batch()?.data());
        let batch = batch.ok_or_else(malformed)?;
        let buffers = self.buffers(message, &batch, columns)?;

        let packed_bytes = buffers.iter().map(Range::len).fold(0, usize::saturating_add);
        check_size("batch of rows", packed_bytes, self.memory_max)?;
        let mut whole = vec![0; message.header_bytes + message.body_bytes];
        whole[..header.len()].copy_from_slice(&header);
        let mut unpacked_bytes: usize = 0;
        for buffer in buffers {
            let position = message.start + buffer.start as u64;
            let buffer = &mut whole[buffer];
            self.file.fill(buffer, position).map_err(failed)?;
            // A compressed buffer begins with its unpacked size, or with -1.
            let stated = buffer.first_chunk().filter(|_| batch.compression().is_some());
            let stated = stated.and_then(|size| usize::try_from(i64::from_le_bytes(*size)).ok());
            unpacked_bytes = unpacked_bytes.saturating_add(stated.unwrap_or(buffer.len()));
        }

        budget.charge(unpacked_bytes / 2)?;
        check_size("batch of rows", unpacked_bytes, self.memory_max)?;
        Ok(whole)
    }

    /// Where the buffers of these columns are in a message.
    fn buffers(
        &self,
        message: &Message,
        batch: &arrow_ipc::RecordBatch<'_>,
        columns: &[usize],
    ) -> Result<Vec<Range<usize>>, Refusal> {
        let mut variadic = batch.variadicBufferCounts().into_iter().flatten().map(|count| count as usize);
        let mut owners = Vec::new();
        let all = batch.buffers().ok_or_else(malformed)?;
        for (at, field) in self.schema.fields().iter().enumerate() {
            let count = buffer_count(field.data_type(), &mut variadic);
            owners.extend(std::iter::repeat_n(at, count.min(all.len() + 1 - owners.len())));
        }
        // A dictionary has other buffers, and so had unions before version 5.
        let is_divided = message.kind == MessageHeader::RecordBatch && owners.len() == all.len();

        let mut ranges = Vec::new();
        for (at, buffer) in all.iter().enumerate() {
            let start = usize::try_from(buffer.offset()).map_err(|_| malformed())?;
            let end = usize::try_from(buffer.length()).ok().and_then(|length| start.checked_add(length));
            let end = end.filter(|end| *end <= message.body_bytes).ok_or_else(malformed)?;
            if !is_divided || columns.binary_search(&owners[at]).is_ok() {
                ranges.push(message.header_bytes + start..message.header_bytes + end);
            }
        }
        Ok(ranges)
    }
}

/// The number of buffers that a column has in a batch. `variadic` yields the further ones of each column of views.
fn buffer_count(data_type: &DataType, variadic: &mut dyn Iterator<Item = usize>) -> usize {
    let layout = arrow_data::layout(data_type);
    let further = if layout.variadic { variadic.next().unwrap_or_default() } else { 0 };
    let own = further.saturating_add(layout.buffers.len() + usize::from(layout.can_contain_null_mask));

    children(data_type)
        .iter()
        .map(|child| buffer_count(child.data_type(), variadic))
        .fold(own, usize::saturating_add)
}

impl Table for File {
    fn schema(&self) -> SchemaRef {
        self.schema.clone()
    }

    fn is_empty(&self) -> bool {
        self.messages.iter().all(|message| message.kind != MessageHeader::RecordBatch)
    }

    fn held_bytes(&self, _: &[usize]) -> u64 {
        self.messages.iter().map(|message| message.body_bytes as u64).max().unwrap_or_default()
    }

    fn batches(&self, columns: &[usize], budget: &Budget, take: Take<'_>) -> Result<(), Refusal> {
        // With this version, the decoder goes by that of each message.
        let mut decoder =
            FileDecoder::new(self.schema(), MetadataVersion::V1).with_projection(columns.to_vec());
        for message in &self.messages {
            let block = Block::new(0, message.header_bytes as i32, message.body_bytes as i64);
            let whole = self.load(message, columns, budget)?.into();
            if message.kind == MessageHeader::DictionaryBatch {
                decoder.read_dictionary(&block, &whole).map_err(damaged)?;
            } else if let Some(batch) = decoder.read_record_batch(&block, &whole).map_err(damaged)? {
                drop(whole);
                take(&batch)?;
            }
        }
        Ok(())
    }
}
