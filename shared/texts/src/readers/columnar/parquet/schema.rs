//! Chooses the Arrow types in which the columns of a Parquet file are read.

use crate::readers::columnar::projection::children;
use arrow_ipc::convert::try_schema_from_ipc_buffer;
use arrow_schema::{DataType, FieldRef, Schema, SchemaRef, TimeUnit};
use parquet::arrow::{ARROW_SCHEMA_META_KEY, parquet_to_arrow_schema};
use parquet::basic::{ConvertedType, Type as PhysicalType};
use parquet::errors::Result;
use parquet::file::metadata::FileMetaData;
use parquet::schema::types::{SchemaDescriptor, Type, TypePtr};
use std::sync::Arc;

/// Returns the schema that the library should assume for the file, and the schema of its batches.
pub fn of(file: &FileMetaData) -> Result<(SchemaDescriptor, SchemaRef)> {
    let stored = SchemaDescriptor::new(without_annotations(&file.schema_descr().root_schema_ptr())?);
    // The file is complete without the schema that Arrow embeds.
    let embedded = parquet_to_arrow_schema(&stored, file.key_value_metadata());
    let schema = embedded.or_else(|_| parquet_to_arrow_schema(&stored, None))?;

    let mut zones =
        time_zones(file).filter(|zones| zones.len() == stored.num_columns()).into_iter().flatten();
    let leaves = stored
        .columns()
        .iter()
        .map(|column| Leaf { stored: column.physical_type(), zone: zones.next().flatten() });
    let mut leaves = leaves.collect::<Vec<_>>().into_iter();
    let fields: Vec<FieldRef> = schema.fields().iter().map(|field| as_read(field, &mut leaves)).collect();
    Ok((stored, Schema::new(fields).into()))
}

/// A column that is not nested.
struct Leaf {
    stored: PhysicalType,
    zone: Option<Arc<str>>,
}

/// The time zone of each leaf. Only the embedded schema has them, and the library ignores those whose unit was changed in writing.
fn time_zones(file: &FileMetaData) -> Option<Vec<Option<Arc<str>>>> {
    fn add(data_type: &DataType, zones: &mut Vec<Option<Arc<str>>>) {
        match (data_type, &children(data_type)[..]) {
            (DataType::Dictionary(_, values), _) => add(values, zones),
            (DataType::Timestamp(_, zone), _) => zones.push(zone.clone()),
            (_, []) => zones.push(None),
            (_, children) => children.iter().for_each(|child| add(child.data_type(), zones)),
        }
    }

    let encoded =
        file.key_value_metadata()?.iter().find(|pair| pair.key == ARROW_SCHEMA_META_KEY)?.value.as_ref()?;
    let schema = try_schema_from_ipc_buffer(&data_encoding::BASE64.decode(encoded.as_bytes()).ok()?).ok()?;
    let mut zones = Vec::new();
    add(&DataType::Struct(schema.fields), &mut zones);
    Some(zones)
}

/// Makes strings and intervals plain bytes. The library would refuse a file for one invalid byte in a string, and drop the months of an
/// interval.
fn without_annotations(node: &TypePtr) -> Result<TypePtr> {
    let about = node.get_basic_info();
    match &**node {
        Type::GroupType { fields, .. } => {
            let fields = fields.iter().map(without_annotations).collect::<Result<_>>()?;
            Ok(Arc::new(Type::GroupType { basic_info: about.clone(), fields }))
        }
        Type::PrimitiveType { physical_type, type_length, .. } => {
            use ConvertedType::{ENUM, INTERVAL, JSON, UTF8};
            if !matches!(about.converted_type(), UTF8 | JSON | ENUM | INTERVAL) {
                return Ok(node.clone());
            }
            let bytes = Type::primitive_type_builder(about.name(), *physical_type);
            bytes.with_repetition(about.repetition()).with_length(*type_length).build().map(Arc::new)
        }
    }
}

fn as_read(field: &FieldRef, leaves: &mut dyn Iterator<Item = Leaf>) -> FieldRef {
    let data_type = match field.data_type() {
        DataType::List(item)
        | DataType::LargeList(item)
        | DataType::FixedSizeList(item, _)
        | DataType::ListView(item)
        | DataType::LargeListView(item) => DataType::List(as_read(item, leaves)),
        DataType::Map(entries, is_sorted) => DataType::Map(as_read(entries, leaves), *is_sorted),
        DataType::Struct(fields) => {
            DataType::Struct(fields.iter().map(|field| as_read(field, leaves)).collect())
        }
        DataType::Dictionary(_, values) => leaf_as_read(values, leaves.next()),
        other => leaf_as_read(other, leaves.next()),
    };
    Arc::new(field.as_ref().clone().with_data_type(data_type))
}

fn leaf_as_read(data_type: &DataType, leaf: Option<Leaf>) -> DataType {
    let Some(Leaf { stored, zone }) = leaf else { return data_type.clone() };
    match (stored, data_type) {
        // Spark's timestamps. In nanoseconds, they would overflow before 1677.
        (PhysicalType::INT96, DataType::Timestamp(..)) => DataType::Timestamp(TimeUnit::Microsecond, zone),
        (_, DataType::Timestamp(unit, own)) => DataType::Timestamp(*unit, zone.or(own.clone())),
        // Views refer to the pages, so nothing is copied, and a dictionary is not expanded.
        (PhysicalType::BYTE_ARRAY, _) if !data_type.is_numeric() => DataType::BinaryView,
        _ => data_type.clone(),
    }
}
