//! Access to zip files: ordinary archives, and the packages of Office, OpenDocument and EPUB.
//!
//! Every entry is read through the decompression budget, so format readers need no zip bomb checks of their own.

pub mod names;

use crate::input::Refusal;
use crate::input::source::Seekable;
use crate::input::unpack::{Bomb, Budget, Counted, check_size};
use crate::readers::xml::{self, Element, XmlEvent};
use base::limits;
use percent_encoding::percent_decode_str;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read};
use std::rc::Rc;
use zip::result::ZipError;
use zip::{CompressionMethod, ZipArchive};

/// Clones share the file, and each can have a part open.
#[derive(Clone)]
pub struct Package {
    archive: ZipArchive<Counted<Seekable>>,
    names: Rc<[String]>,
    /// The position of each entry, by its name and by its name in lower case.
    positions: Rc<BTreeMap<String, usize>>,
    budget: Budget,
    /// Limits output relative to the bytes actually read from this archive, rather than to the size of the whole input.
    own_budget: Budget,
}

impl Package {
    pub fn open_all(file: impl Into<Seekable>, budget: Budget) -> Result<Package, Refusal> {
        let own_budget = Budget::default();
        let archive = ZipArchive::new(own_budget.count_input(file.into())).map_err(refused)?;
        if archive.len() > limits::ARCHIVE_ENTRIES_MAX {
            return Err(Refusal::TooLarge {
                what: "zip archive",
                max: format!("{} files", limits::ARCHIVE_ENTRIES_MAX),
            });
        }
        let names = (0..archive.len()).map(|at| Ok(archive.by_index_data(at)?.name_raw().to_vec()));
        let mut names = names::decode_zip(&names.collect::<Result<Vec<_>, _>>().map_err(refused)?);
        if names.iter().any(|name| name == "[Content_Types].xml") {
            names.iter_mut().for_each(use_common_name);
        }
        let exact = names.iter().cloned().zip(0..names.len()).rev();
        let lower_case = exact.clone().map(|(name, at)| (name.to_ascii_lowercase(), at));
        let positions = Rc::new(lower_case.chain(exact).collect());
        Ok(Package { archive, names: names.into(), positions, budget, own_budget })
    }

    /// The budget of the whole input.
    pub fn budget(&self) -> Budget {
        self.budget.clone()
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(String::as_str)
    }

    pub fn has(&self, name: &str) -> bool {
        self.position(name).is_some()
    }

    /// Falls back to ignoring case, since Windows programs may store a part and refer to it with different
    /// capitalisation.
    fn position(&self, name: &str) -> Option<usize> {
        self.positions.get(name).or_else(|| self.positions.get(&name.to_ascii_lowercase())).copied()
    }

    /// Opens a part by name, if it exists.
    pub fn open(&mut self, name: &str) -> Result<Option<impl Read + use<'_>>, Refusal> {
        let Some(at) = self.position(name) else { return Ok(None) };
        self.open_at(at).map(Some)
    }

    pub fn open_at(&mut self, at: usize) -> Result<impl Read + use<'_>, Refusal> {
        self.check_compression(at)?;
        let entry = Entry(self.archive.by_index(at).map_err(refused)?);
        Ok(self.budget.count_output(self.own_budget.count_output(entry)))
    }

    /// The zip crate reports an unsupported method only as a failed read, and does not limit the memory for LZMA.
    fn check_compression(&mut self, at: usize) -> Result<(), Refusal> {
        let entry = self.archive.by_index_data(at).map_err(refused)?;
        match entry.compression() {
            _ if entry.encrypted() => return Err(Refusal::Locked),
            CompressionMethod::Stored | CompressionMethod::Deflated | CompressionMethod::Deflate64 => {
                return Ok(());
            }
            CompressionMethod::BZIP2 if cfg!(feature = "compression") => return Ok(()),
            CompressionMethod::LZMA if cfg!(feature = "compression") => {}
            _ => {
                return Err(Refusal::Unread {
                    what: "compressed with an uncommon method",
                    hint: "unpack it, and add the extracted files",
                });
            }
        }
        let (size, mut header) = (entry.size(), [0; 9]);
        let mut raw = self.archive.by_index_raw(at).map_err(refused)?;
        raw.read_exact(&mut header).map_err(|error| refused(error.into()))?;
        let [_, _, _, _, _, dictionary @ ..] = header;
        let bytes = size.min(u32::from_le_bytes(dictionary).into());
        check_size(crate::input::unpack::WINDOW, bytes as usize, self.budget.window_max())
    }

    /// Loads a part of up to [`limits::XML_BYTES_MAX`], if it exists.
    pub fn read(&mut self, name: &str) -> Result<Option<Vec<u8>>, Refusal> {
        let Some(part) = self.open(name)? else { return Ok(None) };
        let mut bytes = Vec::new();
        part.take(limits::XML_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        check_size("style sheet, index or imported part", bytes.len(), limits::XML_BYTES_MAX)?;
        Ok(Some(bytes))
    }

    /// Visits the start tags of a part, if it exists, and skips an element's content if `visit` returns `false`. The
    /// part's size is limited, so `visit` may keep what it finds.
    pub fn for_each_element(
        &mut self,
        what: &'static str,
        name: &str,
        mut visit: impl FnMut(&Element<'_>) -> bool,
    ) -> Result<(), Refusal> {
        let Some(part) = self.read(name)? else { return Ok(()) };
        xml::for_each(what, part.as_slice(), |event| {
            Ok(matches!(event, XmlEvent::Begin(element) if visit(element)))
        })
    }
}

/// Reports a decompressor's errors as corrupt data. Only those of the system mean that a disk failed.
struct Entry<R>(R);

impl<R: Read> Read for Entry<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| {
            if is_bomb(&error) || error.raw_os_error().is_some() {
                error
            } else {
                io::Error::new(ErrorKind::InvalidData, error)
            }
        })
    }
}

fn is_bomb(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|inner| inner.is::<Bomb>())
}

/// Resolves a URL, which may contain percent escapes and `..`, to the name of a zip entry.
pub fn path(folder: &str, name: &str) -> String {
    let name = percent_decode_str(name.split('#').next().unwrap_or_default()).decode_utf8_lossy();
    let folder = if name.starts_with('/') { "" } else { folder };
    let mut path: Vec<&str> = folder.split('/').filter(|part| !part.is_empty()).collect();
    for part in name.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(path.pop()),
            part => path.push(part),
        }
    }
    path.join("/")
}

/// Removes the number that Word for the web adds to part names, as in `word/document2.xml`.
fn use_common_name(name: &mut String) {
    for (folder, extension) in [("word/", ".xml"), ("word/_rels/", ".xml.rels")] {
        let stem = name.strip_prefix(folder).and_then(|rest| rest.strip_suffix(extension));
        let part = stem.map(|stem| stem.trim_end_matches(|letter: char| letter.is_ascii_digit()));
        if let Some(part @ ("document" | "footnotes" | "endnotes")) = part {
            *name = format!("{folder}{part}{extension}");
        }
    }
}

fn refused(error: ZipError) -> Refusal {
    match error {
        ZipError::Io(error) if is_bomb(&error) => error.into(),
        error => Refusal::damaged("zip archive", error),
    }
}
