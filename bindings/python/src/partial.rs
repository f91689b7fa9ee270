//! The native half of `wordraft.PartialCount`.

use crate::{PySource, PyTable, exception, inputs, interruptible, to_python};
use bindings::{Call, PartialCount};
use pyo3::prelude::*;

#[pyclass(frozen, eq, module = "wordraft._native")]
#[derive(PartialEq)]
pub struct Partial(PartialCount);

#[pymethods]
impl Partial {
    #[new]
    fn new(py: Python<'_>, length: u8, whole_texts: &[u8], column: &[u8]) -> PyResult<Partial> {
        py.detach(|| PartialCount::decode(length, whole_texts, column))
            .map(Partial)
            .map_err(|error| exception(py, error))
    }

    fn __getnewargs__(&self) -> (u8, &[u8], &[u8]) {
        self.0.encode()
    }

    /// Dask weighs results by this.
    fn __sizeof__(&self) -> usize {
        let (_, whole_texts, column) = self.0.encode();
        whole_texts.len() + column.len()
    }

    /// Also returns the number of texts, and warnings.
    #[staticmethod]
    fn of(py: Python<'_>, sources: Vec<PySource>, options: &str) -> PyResult<(Partial, usize, Vec<String>)> {
        let counted = interruptible(py, |cancelled| {
            let call = Call::new("partial_count", options)?;
            let (inputs, mut warnings) =
                if sources.is_empty() { Default::default() } else { inputs(sources)? };
            let (count, texts, more) = call.partial_count(inputs, cancelled)?;
            warnings.extend(more);
            Ok((Partial(count), texts, warnings))
        })?;
        counted.map_err(|error| exception(py, error))
    }

    fn merge(&self, py: Python<'_>, others: Vec<Py<Partial>>) -> PyResult<Partial> {
        let others: Vec<_> = others.iter().map(|other| &other.get().0).collect();
        py.detach(|| self.0.merge(&others)).map(Partial).map_err(|error| exception(py, error))
    }

    fn completed(&self, py: Python<'_>) -> Partial {
        Partial(py.detach(|| self.0.completed()))
    }

    fn table<'py>(&self, py: Python<'py>, options: &str) -> PyResult<PyTable<'py>> {
        let table = py.detach(|| Call::new("count", options)?.on_partial_count(&self.0));
        to_python(py, table.map_err(|error| exception(py, error))?)
    }
}
