//! Chooses the Arrow types in which the columns of a Parquet file are read.

use arrow_schema::{DataType, FieldRef, Schema, SchemaRef, TimeUnit};
use parquet::arrow::parquet_to_arrow_schema;
use parquet::basic::{ConvertedType, Type as PhysicalType};
use parquet::errors::Result;
use parquet::file::metadata::FileMetaData;
use parquet::schema::types::{SchemaDescriptor, Type, TypePtr};
use std::sync::Arc;

/// Returns the schema that the library should assume for the file, and the schema of its batches.
pub fn of(file: &FileMetaData) -> Result<(SchemaDescriptor, SchemaRef)> {
    let stored = SchemaDescriptor::new(without_annotations(&file.schema_descr().root_schema_ptr())?);
    // Only the schema that Arrow embeds has the time zones. The file is complete without it.
    let embedded = parquet_to_arrow_schema(&stored, file.key_value_metadata());
    let schema = embedded.or_else(|_| parquet_to_arrow_schema(&stored, None))?;

    let mut leaves = stored.columns().iter().map(|column| column.physical_type());
    let fields: Vec<FieldRef> = schema.fields().iter().map(|field| as_read(field, &mut leaves)).collect();
    drop(leaves);
    Ok((stored, Schema::new(fields).into()))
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

/// `leaves` yields the stored type of each column that is not nested.
fn as_read(field: &FieldRef, leaves: &mut dyn Iterator<Item = PhysicalType>) -> FieldRef {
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

fn leaf_as_read(data_type: &DataType, stored: Option<PhysicalType>) -> DataType {
    match (stored, data_type) {
        // Spark's timestamps. In nanoseconds, they would overflow before 1677.
        (Some(PhysicalType::INT96), DataType::Timestamp(_, zone)) => {
            DataType::Timestamp(TimeUnit::Microsecond, zone.clone())
        }
        // Views refer to the pages, so nothing is copied, and a dictionary is not expanded.
        (Some(PhysicalType::BYTE_ARRAY), _) if !data_type.is_numeric() => DataType::BinaryView,
        _ => data_type.clone(),
    }
}
