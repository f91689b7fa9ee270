//! Takes a table from pyarrow, pandas, Polars or DuckDB without copying it, through Arrow's C stream interface.

use pyo3::prelude::*;

/// `table` has the method `__arrow_c_stream__`.
#[cfg(feature = "columnar")]
#[expect(unsafe_code, reason = "the interface passes a pointer")]
pub fn frame(table: &Bound<'_, PyAny>) -> PyResult<texts::Frame> {
    use arrow_array::ffi_stream::{FFI_ArrowArrayStream, RecordBatchStreamReader};
    use arrow_array::{RecordBatch, RecordBatchReader as _};

    let capsule = table.call_method0("__arrow_c_stream__")?.cast_into::<pyo3::types::PyCapsule>()?;
    let pointer = capsule.pointer_checked(Some(c"arrow_array_stream"))?;
    // SAFETY: a capsule of this name holds such a stream, and it is alive. Moving the stream out marks it as released there.
    let stream = unsafe { FFI_ArrowArrayStream::from_raw(pointer.cast().as_ptr()) };
    let collect = || {
        let stream = RecordBatchStreamReader::try_new(stream)?;
        // Without rows, this alone has the names of the columns.
        let batches = [Ok(RecordBatch::new_empty(stream.schema()))]
            .into_iter()
            .chain(stream)
            .collect::<Result<Vec<_>, _>>()?;
        // pyarrow passes on strings that are not UTF-8.
        let columns = batches.iter().flat_map(RecordBatch::columns);
        let checked = columns.map(|column| column.to_data()).try_for_each(|column| column.validate_full());
        checked.map(|()| batches)
    };
    // The producer may run Python code on other threads.
    let batches = table.py().detach(collect);
    let error = |error| pyo3::exceptions::PyValueError::new_err(format!("the table cannot be read: {error}"));
    batches.map(texts::Frame::new).map_err(error)
}

#[cfg(not(feature = "columnar"))]
pub fn frame(_: &Bound<'_, PyAny>) -> PyResult<texts::Frame> {
    Err(pyo3::exceptions::PyTypeError::new_err("this build lacks the feature columnar"))
}
