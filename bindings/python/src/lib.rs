//! The module `wordraft._native`. It converts between Python's values and those of the crate `bindings`.

// A test program has no interpreter to link to. The tests are in Python.
#![cfg(not(test))]

mod cluster;
mod frame;
mod partial;
mod remote;
mod task;
mod transport;

use bindings::{Address, Call, Error, Rows, Source, Table};
use local::{Disk, Input};
use pyo3::IntoPyObjectExt as _;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use pyo3::types::{PyDict, PyList, PyString};
use serde_json::Value;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// How often a long call looks for Ctrl-C.
const SIGNAL_INTERVAL: Duration = Duration::from_millis(50);

#[pymodule]
mod _native {
    #[pymodule_export]
    use super::{
        Frame, address, cluster::Client, expand, frame_of, on_files, partial::Partial, remote::File,
        remote::expand_in,
    };

    #[pymodule_export]
    const VERSION: &str = env!("CARGO_PKG_VERSION");
}

#[derive(FromPyObject)]
enum PySource {
    Text(String, String),
    Bytes(String, PyBackedBytes),
    Frame(String, Frame),
    /// It has its own name.
    File(#[expect(dead_code)] String, remote::File),
    Path(PathBuf),
}

#[pyclass(frozen, from_py_object)]
#[derive(Clone)]
struct Frame(texts::Frame);

#[pyfunction]
fn frame_of(table: &Bound<'_, PyAny>, column: Option<String>) -> PyResult<Frame> {
    Ok(Frame(frame::frame(table)?.with_column(column)))
}

/// The files in folders and patterns, and warnings.
#[pyfunction]
fn expand(py: Python<'_>, paths: Vec<PathBuf>) -> PyResult<(Vec<std::ffi::OsString>, Vec<String>)> {
    let (files, notes) = py
        .detach(|| local::expand(paths, &Disk))
        .map_err(|error| exception(py, bindings::file_error(error)))?;
    Ok((files.into_iter().map(Into::into).collect(), notes.iter().map(ToString::to_string).collect()))
}

/// A `wordraft.Table`, and warnings.
type PyTable<'py> = (Bound<'py, PyList>, Vec<String>);

#[pyfunction]
fn on_files<'py>(
    py: Python<'py>,
    function: &str,
    sides: Vec<Vec<PySource>>,
    options: &str,
) -> PyResult<PyTable<'py>> {
    let table = interruptible(py, |cancelled| {
        let call = Call::new(function, options)?;
        let (sides, warnings): (_, Vec<_>) = sides.into_iter().map(inputs).collect::<Result<_, _>>()?;
        Ok(call.on_files(sides, cancelled)?.after(warnings.concat()))
    })?;
    to_python(py, table.map_err(|error| exception(py, error))?)
}

#[pyfunction]
fn address<'py>(py: Python<'py>, link: &str) -> PyResult<Bound<'py, PyAny>> {
    value(py, &serde_json::json!(Address::parse(link).map_err(|error| exception(py, error))?))
}

fn inputs(sources: Vec<PySource>) -> Result<(Vec<Input>, Vec<String>), Error> {
    let sources = sources.into_iter().map(|source| match source {
        PySource::Text(name, text) => Source::Memory(Input::text(name, text)),
        PySource::Bytes(name, bytes) => Source::Memory(Input::bytes(name, bytes.to_vec())),
        PySource::Frame(name, Frame(frame)) => Source::Memory(Input::frame(name, frame)),
        PySource::File(_, remote::File(input)) => Source::Memory(input),
        PySource::Path(path) => Source::Path(path),
    });
    let open = |path| {
        let input = Input::file(path);
        input.check().map(|()| input)
    };
    bindings::inputs(
        sources.collect(),
        &Disk,
        open,
        "wordraft.Text(\"...\"), or wordraft.Text(column) for a column of texts",
    )
}

/// Runs `work` on another thread without the interpreter lock. Python handles signals only on the main thread.
fn interruptible<T: Send>(py: Python<'_>, work: impl FnOnce(&Arc<AtomicBool>) -> T + Send) -> PyResult<T> {
    let cancelled = &Arc::new(AtomicBool::new(false));
    py.detach(|| {
        std::thread::scope(|scope| {
            let (running, ended) = mpsc::channel::<()>();
            let worker = scope.spawn(move || {
                let _running = running;
                work(cancelled)
            });
            while ended.recv_timeout(SIGNAL_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                Python::attach(|py| py.check_signals())
                    .inspect_err(|_| cancelled.store(true, Ordering::Relaxed))?;
            }
            Ok(worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        })
    })
}

fn exception(py: Python<'_>, Error { code, message, hint, .. }: Error) -> PyErr {
    let made =
        py.import("wordraft._results").and_then(|module| module.call_method1("Error", (code, message, hint)));
    made.map_or_else(|error| error, PyErr::from_value)
}

fn to_python(py: Python<'_>, Table { columns, rows, summary, warnings }: Table) -> PyResult<PyTable<'_>> {
    let keys: Vec<_> = columns.iter().map(|name| PyString::intern(py, name)).collect();
    let (results, summary) = (py.import("wordraft._results")?, value(py, &Value::Object(summary))?);
    let list = results.call_method1("Table", ((), columns, summary))?.cast_into::<PyList>()?;
    match rows {
        Rows::Cells(rows) => {
            for row in rows {
                let dict = PyDict::new(py);
                keys.iter().zip(&row).try_for_each(|(key, cell)| dict.set_item(key, value(py, cell)?))?;
                list.append(dict)?;
            }
        }
        Rows::Counts(counts) => {
            let template = results.call_method0("count_template")?.cast_into::<PyDict>()?;
            let mut previous = None;
            for (word, count) in counts.iter() {
                if previous.replace(count) != Some(count) {
                    template.set_item(&keys[1], count)?;
                }
                let dict = template.copy()?;
                dict.set_item(&keys[0], word)?;
                list.append(dict)?;
            }
        }
    }
    Ok((list, warnings))
}

fn value<'py>(py: Python<'py>, json: &Value) -> PyResult<Bound<'py, PyAny>> {
    match json {
        Value::Null => Ok(py.None().into_bound(py)),
        Value::Bool(flag) => flag.into_bound_py_any(py),
        Value::Number(number) if number.is_u64() => number.as_u64().into_bound_py_any(py),
        Value::Number(number) => number.as_f64().into_bound_py_any(py),
        Value::String(text) => text.into_bound_py_any(py),
        Value::Array(items) => {
            items.iter().map(|item| value(py, item)).collect::<PyResult<Vec<_>>>()?.into_bound_py_any(py)
        }
        Value::Object(object) => {
            let dict = PyDict::new(py);
            object.iter().try_for_each(|(name, item)| dict.set_item(name, value(py, item)?))?;
            Ok(dict.into_any())
        }
    }
}
