//! Files that Python reads for us, such as those in an object store, and shares of files.

use crate::exception;
use bindings::{Call, file_error};
use local::{FileSystem, FolderEntry, Input};
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use texts::{ReadAt, Share};

#[pyclass(frozen, from_py_object)]
#[derive(Clone)]
pub struct File(pub Input);

#[pymethods]
impl File {
    /// Without `read`, the name is a path on this machine.
    #[new]
    fn new(name: PathBuf, size: u64, read: Option<Py<PyAny>>, share: u32, shares: u32) -> PyResult<File> {
        let input = match read {
            Some(read) => Input::reader(name.to_string_lossy(), Arc::new(Remote { size, read })),
            None => Input::file(name),
        };
        let share =
            Share::new(share, shares).ok_or_else(|| PyValueError::new_err("there is no such share"))?;
        Ok(File(input.with_share(share)))
    }

    fn can_divide(&self, py: Python<'_>, options: &str) -> PyResult<bool> {
        py.detach(|| Call::new("partial_count", options)?.can_divide(&self.0))
            .map_err(|error| exception(py, error))
    }
}

struct Remote {
    size: u64,
    /// Takes a start and an end.
    read: Py<PyAny>,
}

impl ReadAt for Remote {
    fn size(&self) -> u64 {
        self.size
    }

    fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<()> {
        let range = (position, position + buffer.len() as u64);
        let bytes = Python::attach(|py| Ok::<PyBackedBytes, PyErr>(self.read.call1(py, range)?.extract(py)?));
        let bytes = bytes.map_err(io::Error::other)?;
        if bytes.len() != buffer.len() {
            return Err(io::Error::other("it was shortened while it was read"));
        }
        buffer.copy_from_slice(&bytes);
        Ok(())
    }
}

/// An object with the methods of [`FileSystem`].
struct Store<'py>(Bound<'py, PyAny>);

impl Store<'_> {
    fn call<T: for<'a, 'py> FromPyObject<'a, 'py>>(&self, method: &str, path: &Path) -> PyResult<T> {
        let path = path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/");
        self.0.call_method1(method, (path,))?.extract().map_err(Into::into)
    }
}

impl FileSystem for Store<'_> {
    fn is_folder(&self, path: &Path) -> Option<bool> {
        self.call("is_folder", path).ok()?
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<FolderEntry>> {
        let entries: Vec<(String, bool)> = self.call("list", folder).map_err(io::Error::other)?;
        Ok(entries
            .into_iter()
            .map(|(name, is_folder)| FolderEntry { name: name.into(), is_folder })
            .collect())
    }

    fn read(&self, file: &Path) -> Option<Vec<u8>> {
        self.call("read", file).ok()
    }
}

/// The files in a folder or pattern of a store, by the rules for those on disk, and warnings.
#[pyfunction]
pub fn expand_in(store: Bound<'_, PyAny>, path: PathBuf) -> PyResult<(Vec<String>, Vec<String>)> {
    let py = store.py();
    let (files, notes) =
        local::expand(vec![path], &Store(store)).map_err(|error| exception(py, file_error(error)))?;
    let files = files.iter().map(|file| file.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/"));
    Ok((files.collect(), notes.iter().map(ToString::to_string).collect()))
}
