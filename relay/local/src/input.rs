//! One source of bytes: a file, the standard input, memory, or the caller's own reader.

use crate::{Error, Fields, NamePattern};
use base::ids::Hash;
use base::read_buffer::READ_BYTES;
use bytes::Bytes;
use std::ffi::OsStr;
use std::fmt;
use std::fs::{File, Metadata};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use texts::{Frame, ReadAt, Share};

/// A file to read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    source: Source,
    /// `None` if it has no place among folders.
    path: Option<PathBuf>,
    name: String,
    share: Share,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Source {
    File,
    StandardInput,
    Bytes(Bytes),
    Text(Bytes),
    Frame(Frame),
    Reader(Reader),
}

/// Reads from start to end what can be read at any position.
#[derive(Clone)]
struct Reader {
    file: Arc<dyn ReadAt>,
    position: u64,
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes = (self.file.size() - self.position).min(buffer.len() as u64) as usize;
        self.file.read_at(&mut buffer[..bytes], self.position)?;
        self.position += bytes as u64;
        Ok(bytes)
    }
}

impl fmt::Debug for Reader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.file.size())
    }
}

impl PartialEq for Reader {
    fn eq(&self, other: &Reader) -> bool {
        Arc::ptr_eq(&self.file, &other.file)
    }
}

impl Eq for Reader {}

impl Input {
    fn new(source: Source, path: Option<PathBuf>, name: String) -> Input {
        Input { source, path, name, share: Share::ALL }
    }

    /// A file on disk.
    pub fn file(path: PathBuf) -> Input {
        let name = decoded(&path);
        Input::new(Source::File, Some(path), name)
    }

    /// The standard input of this process, which can be read only once.
    pub fn standard_input() -> Input {
        Input::new(Source::StandardInput, None, "standard input".to_owned())
    }

    /// The content of a file. Its name helps to detect the format.
    pub fn bytes(name: impl Into<String>, content: impl Into<Bytes>) -> Input {
        let name = name.into();
        Input::new(Source::Bytes(content.into()), Some(name.clone().into()), name)
    }

    /// A plain text. Its format is not detected.
    pub fn text(name: impl Into<String>, text: impl Into<String>) -> Input {
        Input::new(Source::Text(text.into().into()), None, name.into())
    }

    /// A table in memory. It is read like an Arrow file.
    pub fn frame(name: impl Into<String>, frame: Frame) -> Input {
        Input::new(Source::Frame(frame), None, name.into())
    }

    /// A file elsewhere, such as in an object store. Its name helps to detect the format.
    pub fn reader(name: impl Into<String>, file: Arc<dyn ReadAt>) -> Input {
        let name = name.into();
        Input::new(Source::Reader(Reader { file, position: 0 }), Some(name.clone().into()), name)
    }

    /// Reads only one share of it, as a part for [`Files::count_parts`](crate::Files::count_parts). See
    /// [`Files::can_divide`](crate::Files::can_divide).
    pub fn with_share(self, share: Share) -> Input {
        Input { share, ..self }
    }

    /// The part of it that is read.
    pub fn share(&self) -> Share {
        self.share
    }

    /// Whether it was made by [`Input::frame`].
    pub fn is_frame(&self) -> bool {
        matches!(self.source, Source::Frame(_))
    }

    /// The name used in messages and reports.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether it is the standard input.
    pub fn is_standard_input(&self) -> bool {
        self.source == Source::StandardInput
    }

    /// Whether it was made by [`Input::text`].
    pub fn is_text(&self) -> bool {
        matches!(self.source, Source::Text(_))
    }

    /// Opens it for reading.
    pub fn open(&self) -> Result<Box<dyn Read + Send>, Error> {
        Ok(match (self.open_file()?, &self.source) {
            (Some(file), _) => Box::new(file),
            (None, Source::Bytes(bytes) | Source::Text(bytes)) => Box::new(io::Cursor::new(bytes.clone())),
            (None, Source::Reader(reader)) => Box::new(reader.clone()),
            (None, Source::Frame(_)) => {
                let message = format!("{} is a table in memory, not a file", self.name);
                return Err(Error::new(
                    crate::ErrorKind::Invalid,
                    message,
                    "save it as Parquet or CSV first",
                ));
            }
            (None, Source::File | Source::StandardInput) => Box::new(io::stdin()),
        })
    }

    /// Opens it for extraction, given its [size](Input::size).
    pub(crate) fn source(&self, size: Option<u64>) -> Result<texts::Source, Error> {
        // Virtual files, as in /proc, report no length or a wrong one.
        if let Some(bytes) = size.filter(|bytes| *bytes > READ_BYTES as u64 || self.share != Share::ALL)
            && let Some(file) = self.open_file()?
        {
            return Ok(texts::Source::File(Arc::new(OnDisk { file, bytes })));
        }
        Ok(match (&self.source, self.in_memory()) {
            (Source::Frame(frame), _) => texts::Source::Frame(frame.clone()),
            (Source::Reader(reader), _) => texts::Source::File(reader.file.clone()),
            (_, Some(bytes)) => texts::Source::File(Arc::new(bytes.clone())),
            (_, None) => texts::Source::Stream(self.open()?),
        })
    }

    pub(crate) fn in_memory(&self) -> Option<&Bytes> {
        if let Source::Bytes(bytes) | Source::Text(bytes) = &self.source { Some(bytes) } else { None }
    }

    /// Opens it, if it is a file on disk.
    pub fn open_file(&self) -> Result<Option<File>, Error> {
        self.on_disk().map(File::open).transpose().map_err(|error| Error::input(&self.name, &error))
    }

    /// Its size in bytes, unless it is a stream.
    pub fn size(&self) -> Option<u64> {
        match &self.source {
            Source::Bytes(bytes) | Source::Text(bytes) => Some(bytes.len() as u64),
            Source::Frame(frame) => Some(frame.bytes()),
            Source::Reader(reader) => Some(reader.file.size()),
            Source::File | Source::StandardInput => {
                self.on_disk()?.metadata().ok().filter(Metadata::is_file).map(|file| file.len())
            }
        }
    }

    /// Fails if it is missing or may not be read. A named pipe is not tried, since it can be opened only once.
    pub fn check(&self) -> Result<(), Error> {
        let is_pipe = self.on_disk().is_some_and(|path| path.metadata().is_ok_and(|found| !found.is_file()));
        if is_pipe { Ok(()) } else { self.open_file().map(drop) }
    }

    /// The fullest name of one of its documents: the input's path, unless the document is inside it.
    pub fn path_of<'a>(&'a self, document: &'a str) -> &'a str {
        if self.name.ends_with(document) { &self.name } else { document }
    }

    /// The fields in the names of its `key=value` folders, and of those of a `document` inside it.
    pub fn partition_fields(&self, document: &str) -> Fields {
        let own = self.path.iter().flat_map(|_| texts::partition_fields(&self.name));
        own.chain(texts::partition_fields(document)).collect()
    }

    /// The fields in the path of one of its documents: those of `key=value` folders, and those that `pattern` finds.
    pub fn path_fields(&self, document: &str, pattern: Option<&NamePattern>) -> Fields {
        let mut fields = self.partition_fields(document);
        fields.extend(pattern.and_then(|pattern| pattern.fields(self.path_of(document))).unwrap_or_default());
        fields
    }

    /// Identifies a file on disk without revealing its path.
    pub fn source_id(&self) -> Option<String> {
        let path = self.on_disk().filter(|path| path.is_file())?;
        // Some network drives have no canonical paths.
        let path = path.canonicalize().or_else(|_| std::path::absolute(path)).ok()?;
        Some(Hash::of(path.as_os_str().as_encoded_bytes()).to_string())
    }

    /// The name of the folder that it is in.
    pub fn folder(&self) -> Option<String> {
        self.path.as_deref()?.parent()?.file_name().map(decoded)
    }

    pub(crate) fn on_disk(&self) -> Option<&Path> {
        self.path.as_deref().filter(|_| self.source == Source::File)
    }
}

/// A regular file, up to its length when opened.
pub(crate) struct OnDisk {
    pub file: File,
    pub bytes: u64,
}

impl OnDisk {
    /// Reads the piece with this index into `buffer`. It is empty after the end of the file.
    pub fn read_piece<'a>(&self, index: u64, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
        let start = index.saturating_mul(READ_BYTES as u64);
        let piece = &mut buffer[..self.bytes.saturating_sub(start).min(READ_BYTES as u64) as usize];
        self.read_at(piece, start)?;
        Ok(piece)
    }
}

impl ReadAt for OnDisk {
    fn size(&self) -> u64 {
        self.bytes
    }

    fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<()> {
        crate::read_at::exact(&self.file, buffer, position)
    }
}

/// A path as the name of a text, with `/` between folders on every system.
pub(crate) fn decoded(path: impl AsRef<OsStr>) -> String {
    let name = texts::decode_path(path.as_ref().as_encoded_bytes());
    if cfg!(windows) { name.replace('\\', "/") } else { name }
}

/// The names to show for the inputs: their paths without the common parent directory.
pub fn document_names(inputs: &[Input]) -> Vec<String> {
    let directories = inputs.iter().filter_map(|input| input.path.as_deref()?.parent());
    let shared = directories.reduce(|shared, directory| {
        let is_in = |ancestor: &&Path| directory.starts_with(ancestor);
        shared.ancestors().find(is_in).unwrap_or(Path::new(""))
    });
    let name = |input: &Input| {
        let path = input.path.as_deref()?.strip_prefix(shared?).ok()?;
        Some(decoded(path))
    };
    inputs.iter().map(|input| name(input).unwrap_or_else(|| input.name.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_names(paths: &[&str], expected: &[&str]) {
        let inputs: Vec<Input> = paths.iter().map(|path| Input::file(path.into())).collect();
        assert_eq!(document_names(&inputs), expected, "{paths:?}");
    }

    #[test]
    fn document_names_omit_the_common_path() {
        check_names(&["/a/b/one.txt"], &["one.txt"]);
        check_names(&["/a/b/one.txt", "/a/b/two.txt"], &["one.txt", "two.txt"]);
        check_names(
            &["/a/b/c/one.txt", "/a/b/d/one.txt", "/a/b/two.txt"],
            &["c/one.txt", "d/one.txt", "two.txt"],
        );
        check_names(&["a/one.txt", "/b/one.txt"], &["a/one.txt", "/b/one.txt"]);
        let mixed = [Input::file("a/one.txt".into()), Input::standard_input()];
        assert_eq!(document_names(&mixed), ["one.txt", "standard input"]);
    }
}
