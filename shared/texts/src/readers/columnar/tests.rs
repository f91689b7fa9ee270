//! Parquet, Arrow and data frames, as their own libraries write them. `|` stands for a record boundary.

use crate::detection::share::tests::shares;
use crate::records::tests::{check, extract, fields, refusal};
use crate::{Extraction, Frame, Options, ReadAt, ReadEvent, Refusal, Remark, Source, TextColumn, Workers};
use arrow_array::builder::{ListViewBuilder, MapBuilder, StringBuilder};
use arrow_array::types::Int32Type as Int32;
use arrow_array::{
    Array, ArrayRef, BinaryArray, Date32Array, Decimal128Array, DictionaryArray, Int32Array, ListArray,
    RecordBatch, RunArray, StringArray, StructArray, TimestampNanosecondArray,
};
use arrow_buffer::OffsetBuffer;
use arrow_ipc::CompressionType;
use arrow_ipc::writer::{FileWriter, IpcWriteOptions, StreamWriter};
use arrow_schema::Field;
use parquet::arrow::ArrowWriter;
use parquet::basic::{Compression, ZstdLevel};
use parquet::data_type::{ByteArrayType, Int32Type};
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

fn parquet(texts: &[&str], compression: Compression) -> Vec<u8> {
    let schema = parquet::schema::parser::parse_message_type(
        "message m { required int32 id; required binary text (UTF8); }",
    );
    let properties = WriterProperties::builder().set_compression(compression).build();
    let mut file =
        SerializedFileWriter::new(Vec::new(), Arc::new(schema.unwrap()), Arc::new(properties)).unwrap();
    let mut group = file.next_row_group().unwrap();
    let mut column = group.next_column().unwrap().unwrap();
    column.typed::<Int32Type>().write_batch(&vec![7; texts.len()], None, None).unwrap();
    column.close().unwrap();
    let mut column = group.next_column().unwrap().unwrap();
    column
        .typed::<ByteArrayType>()
        .write_batch(&texts.iter().map(|text| (*text).into()).collect::<Vec<_>>(), None, None)
        .unwrap();
    column.close().unwrap();
    group.close().unwrap();
    file.into_inner().unwrap()
}

/// As a file and as a stream.
fn arrow(texts: &[&str]) -> [Vec<u8>; 2] {
    let columns: [(_, ArrayRef); 2] = [
        ("id", Arc::new(Int32Array::from(vec![7; texts.len()]))),
        ("text", Arc::new(StringArray::from(texts.to_vec()))),
    ];
    let batch = RecordBatch::try_from_iter(columns).unwrap();
    let options = IpcWriteOptions::default().try_with_compression(Some(CompressionType::ZSTD)).unwrap();
    let mut file = FileWriter::try_new_with_options(Vec::new(), &batch.schema(), options).unwrap();
    let mut stream = StreamWriter::try_new(Vec::new(), &batch.schema()).unwrap();
    file.write(&batch).and_then(|()| stream.write(&batch)).unwrap();
    [file.into_inner().unwrap(), stream.into_inner().unwrap()]
}

#[test]
fn parquet_and_arrow_are_tables() {
    let texts = ["a b", "c"];
    let compressions = [
        Compression::SNAPPY,
        Compression::ZSTD(ZstdLevel::default()),
        Compression::GZIP(Default::default()),
        Compression::BROTLI(Default::default()),
        Compression::LZ4_RAW,
    ];
    for file in compressions.map(|it| parquet(&texts, it)).into_iter().chain(arrow(&texts)) {
        assert_eq!([check("a", &file, "text", "a b|c"), check("a", &file, "2", "a b|c")], [[], []]);
        assert_eq!(
            check("a", &file, "", "7|a b|7|c"),
            [Remark::Table, Remark::Columns { names: "id, text".to_owned() }]
        );
        assert_eq!(fields("a", &file, "text"), ["id=7"; 2]);
        assert!(refusal("a", &file, "x").ends_with("id, text"));
        assert!(refusal("a", &file[..file.len() / 2], "text").contains("not a valid"));
    }
}

#[test]
fn a_chat_in_arrow_is_still_a_chat() {
    let columns = [("type", "message"), ("ts", "1"), ("text", "hi <http://x|there>")];
    let batch = RecordBatch::try_from_iter(
        columns.map(|(name, cell)| (name, Arc::new(StringArray::from(vec![cell])) as ArrayRef)),
    )
    .unwrap();
    let mut stream = StreamWriter::try_new(Vec::new(), &batch.schema()).unwrap();
    stream.write(&batch).unwrap();
    check("a", stream.into_inner().unwrap(), "text", "hi there");
}

#[test]
fn repeated_values_count_as_unpacked_data() {
    let long = "a".repeat(1 << 20);
    let [file, _] = arrow(&[long.as_str(); 130]);
    for file in [parquet(&[&long[..100_000]; 1000], Compression::SNAPPY), file] {
        assert!(refusal("a", file, "text").contains("times its size"));
    }
}

fn batch<const N: usize>(columns: [(&str, ArrayRef); N]) -> RecordBatch {
    RecordBatch::try_from_iter(columns).unwrap()
}

fn strings(cells: &[&str]) -> ArrayRef {
    Arc::new(StringArray::from(cells.to_vec()))
}

/// Each batch is a row group.
fn as_parquet(batches: &[RecordBatch]) -> Vec<u8> {
    let mut file = ArrowWriter::try_new(Vec::new(), batches[0].schema(), None).unwrap();
    for batch in batches {
        file.write(batch).and_then(|()| file.flush()).unwrap();
    }
    file.into_inner().unwrap()
}

fn as_arrow(batches: &[RecordBatch]) -> Vec<u8> {
    let mut file = FileWriter::try_new(Vec::new(), &batches[0].schema()).unwrap();
    for batch in batches {
        file.write(batch).unwrap();
    }
    file.into_inner().unwrap()
}

fn both(batches: &[RecordBatch]) -> [Vec<u8>; 2] {
    [as_parquet(batches), as_arrow(batches)]
}

fn text_of(extraction: &Extraction, source: Source) -> Result<String, Refusal> {
    let mut result = Ok(String::new());
    extraction.read_source("a", source, Workers::NONE, &mut |event| {
        match (event, &mut result) {
            (ReadEvent::Text(piece), Ok(text)) => text.push_str(str::from_utf8(&piece).unwrap()),
            (ReadEvent::Failed(why), _) => result = Err(why),
            _ => {}
        }
        true
    });
    result
}

fn of_text_column() -> Extraction {
    let column = Some(TextColumn { name: "text".to_owned(), by_row: false });
    Extraction::new(Options { encoding: None, column }, None)
}

#[test]
fn dates_times_and_decimals_keep_their_values() {
    // 23:30 on 31 December 2020 in UTC.
    let late = || TimestampNanosecondArray::from(vec![1_609_457_400_000_000_000]);
    let row = batch([
        ("text", strings(&["a"])),
        ("early", Arc::new(Date32Array::from(vec![-43_174]))),
        ("naive", Arc::new(late())),
        ("berlin", Arc::new(late().with_timezone("Europe/Berlin"))),
        ("day", Arc::new(TimestampNanosecondArray::from(vec![0]))),
        ("price", Arc::new(Decimal128Array::from(vec![45]).with_precision_and_scale(4, 1).unwrap())),
    ]);
    for file in both(&[row]) {
        let expected = "early=1851-10-18 naive=2020-12-31 berlin=2021-01-01 day=1970-01-01 price=4.5 \
            naive.time=23:30:00 berlin.time=00:30:00+01:00";
        assert_eq!(fields("a", file, "text"), [expected]);
    }
}

#[test]
fn text_in_replies_and_maps_is_counted_as_in_json() {
    let replies = StructArray::try_from(vec![("text", strings(&["b", "c"]))]).unwrap();
    let item = Arc::new(Field::new("item", replies.data_type().clone(), true));
    let replies = ListArray::new(item, OffsetBuffer::from_lengths([2]), Arc::new(replies), None);
    let mut map = MapBuilder::new(None, StringBuilder::new(), StringBuilder::new());
    map.keys().append_value("text");
    map.values().append_value("d");
    map.append(true).unwrap();

    for file in both(&[batch([("text", strings(&["a"])), ("replies", Arc::new(replies))])]) {
        check("a", &file, "text", "a|b|c");
        assert!(refusal("a", file, "x").ends_with("text, replies.text"));
    }
    for file in both(&[batch([("post", Arc::new(map.finish()))])]) {
        check("a", file, "text", "d");
    }
}

#[test]
fn strings_are_read_in_every_layout() {
    let mut list = ListViewBuilder::new(StringBuilder::new());
    for cell in ["a", "a", "b"] {
        list.append_value([Some(cell)]);
    }
    let columns: [ArrayRef; 4] = [
        Arc::new(RunArray::<Int32>::from_iter(["a", "a", "b"])),
        Arc::new(DictionaryArray::<Int32>::from_iter(["a", "a", "b"])),
        Arc::new(BinaryArray::from_iter_values(["a", "a", "b"])),
        Arc::new(list.finish()),
    ];
    for column in columns {
        let table = batch([("before", column.clone()), ("text", column)]);
        let frame = Source::Frame(Frame::new(vec![table.clone()]));
        assert_eq!(text_of(&of_text_column(), frame).unwrap(), "a\x0B\na\x0B\nb\x0B\n");
        check("a", as_arrow(&[table]), "text", "a|a|b");
    }
}

#[test]
fn an_invalid_byte_costs_one_letter() {
    let mut file = parquet(&["caf# au lait"], Compression::UNCOMPRESSED);
    let at = memchr::memmem::find(&file, b"caf# au").unwrap();
    file[at + 3] = 0xE9;
    check("a", file, "text", "caf\u{FFFD} au lait");
}

/// Counts the bytes that are read, and fails in the middle if asked to.
struct Watched {
    file: bytes::Bytes,
    bytes_read: AtomicU64,
    bad_position: Option<u64>,
}

impl ReadAt for Watched {
    fn size(&self) -> u64 {
        self.file.size()
    }

    fn read_at(&self, buffer: &mut [u8], position: u64) -> std::io::Result<()> {
        if self.bad_position.is_some_and(|bad| (position..position + buffer.len() as u64).contains(&bad)) {
            return Err(std::io::Error::other("the disk has failed"));
        }
        self.bytes_read.fetch_add(buffer.len() as u64, Ordering::Relaxed);
        self.file.read_at(buffer, position)
    }
}

#[test]
fn a_column_that_nobody_asked_for_is_not_read() {
    let picture = BinaryArray::from_iter_values([vec![0; 1 << 20]]);
    for file in both(&[batch([("picture", Arc::new(picture)), ("text", strings(&["a"]))])]) {
        let file = Arc::new(Watched { file: file.into(), bytes_read: 0.into(), bad_position: None });
        assert_eq!(text_of(&of_text_column(), Source::File(file.clone())).unwrap(), "a\x0B\n");
        assert!(file.bytes_read.load(Ordering::Relaxed) < 100_000);
    }
}

#[test]
fn neither_a_limit_nor_a_failing_disk_is_reported_as_damage() {
    for file in both(&[batch([("text", strings(&[&"sea ".repeat(100_000)]))])]) {
        let source = |bad_position| {
            Source::File(Arc::new(Watched { file: file.clone().into(), bytes_read: 0.into(), bad_position }))
        };
        let limited = text_of(&of_text_column().with_memory_max(100_000), source(None));
        assert!(matches!(limited, Err(Refusal::TooLarge { .. })), "{limited:?}");
        let failed = text_of(&of_text_column(), source(Some(200_000)));
        assert!(matches!(failed, Err(Refusal::Io(_))), "{failed:?}");
    }
}

#[test]
fn each_row_group_belongs_to_one_share() {
    let cells: Vec<String> = (0..6).map(|number| format!("{number} ").repeat(2000)).collect();
    let batches: Vec<_> = cells.iter().map(|cell| batch([("text", strings(&[cell]))])).collect();
    for file in both(&batches) {
        for count in [2, 20] {
            let shares = shares("a", &file, Some("text"), count);
            assert!(shares.concat() == cells.join("\x0B\n") + "\x0B\n");
            assert!(shares.iter().all(|share| share.matches('\x0B').count() <= 4));
        }
    }
}

#[test]
fn an_empty_partition_is_no_failure() {
    let file = as_parquet(&[batch([("text", strings(&[]))])]);
    assert_eq!(extract("a", &file, "text", true, None).unwrap().all(), "");
    assert!(refusal("a", &file, "x").contains("no column"));
}
