//! Lists and hashes the files of a project's folder. Polling works on every system, and on network drives too.

use super::stamp::Stamp;
use crate::cli::failure::{Failure, Kind};
use crate::cli::output::printable;
use crate::cli::reading::print_notes;
use base::ids::Hash;
use catalogue::project::{Listing, Seen};
use local::{Disk, FileSystem, FolderEntry, Input};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

pub const TEXTS_STAY: &str = "its texts stay in the room, which follows the folder again once it has files";

const PIECE_BYTES: u64 = 1 << 20;

/// What is known of the files that were read, by the digests of their names.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Stamps(BTreeMap<Hash, Hashed>);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Hashed {
    /// `None` if the file could still change without getting a new one.
    stamp: Option<Stamp>,
    content: Hash,
    /// The digest of the options with which the relay could not read it. Such a file is tried and reported once.
    refused_with: Option<Hash>,
}

impl Stamps {
    pub fn refuse(&mut self, name: &str, options: Hash) {
        if let Some(file) = self.0.get_mut(&key_of(name)) {
            file.refused_with = Some(options);
        }
    }

    pub fn is_refused(&self, name: &str, options: Hash) -> bool {
        self.0.get(&key_of(name)).is_some_and(|file| file.refused_with == Some(options))
    }
}

fn key_of(name: &str) -> Hash {
    Hash::of(name.as_bytes())
}

/// One look at the folder.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Scan {
    pub listing: Listing,
    /// Whether a file differs from the previous look.
    pub is_changing: bool,
}

#[derive(Clone, PartialEq)]
struct Found {
    path: PathBuf,
    /// `None` if it cannot be read, or only its placeholder is here.
    stamp: Option<Stamp>,
}

pub struct Scanner {
    folder: PathBuf,
    /// The files of the previous look, by the names of their texts.
    found: Option<BTreeMap<String, Found>>,
    /// The warnings that were printed.
    reported: BTreeSet<String>,
}

impl Scanner {
    pub fn new(folder: &Path) -> Scanner {
        Scanner { folder: folder.to_owned(), found: None, reported: BTreeSet::new() }
    }

    /// A file of the latest scan.
    pub fn input(&self, name: &str) -> Option<Input> {
        Some(Input::file(self.found.as_ref()?.get(name)?.path.clone()))
    }

    pub fn has_changed(&self, name: &str) -> bool {
        self.found
            .as_ref()
            .and_then(|found| found.get(name))
            .is_none_or(|file| !Stamp::agree(Stamp::of(&file.path), file.stamp))
    }

    /// Finds the same files as `--local` does. Programs save a file in several steps, so each counts once two looks agree on it.
    pub fn scan(&mut self, stamps: &mut Stamps) -> Result<Scan, Failure> {
        let (found, closed_folders) = self.look()?;
        let previous = self.found.replace(found.clone());
        let mut scan =
            Scan { listing: Listing { files: BTreeMap::new(), closed_folders }, is_changing: false };

        for (name, file) in &found {
            let has_settled = previous.as_ref().is_none_or(|previous| previous.get(name) == Some(file));
            let content = file
                .stamp
                .filter(|_| has_settled)
                .and_then(|stamp| self.content(name, &file.path, stamp, stamps));
            scan.listing.files.insert(name.clone(), content.map_or(Seen::Unavailable, Seen::Content));
            scan.is_changing |= !has_settled;
        }
        for name in previous.iter().flat_map(BTreeMap::keys).filter(|name| !found.contains_key(*name)) {
            scan.listing.files.insert(name.clone(), Seen::Unavailable);
            scan.is_changing = true;
        }

        // An empty folder may be a drive that is not mounted.
        if !found.is_empty() && scan.listing.closed_folders.is_empty() {
            let keys: BTreeSet<Hash> = scan.listing.files.keys().map(|name| key_of(name)).collect();
            stamps.0.retain(|key, _| keys.contains(key));
        }
        Ok(scan)
    }

    /// Returns the files, and the folders that could not be listed.
    fn look(&mut self) -> Result<(BTreeMap<String, Found>, Vec<String>), Failure> {
        let disk = ForgivingDisk::default();
        let paths = match fs::read_dir(&self.folder).map(|_| local::expand(vec![self.folder.clone()], &disk))
        {
            Ok(Ok((paths, mut notes))) => {
                notes.retain(|note| self.reported.insert(format!("{note:?}")));
                print_notes(notes);
                paths
            }
            Ok(Err(error)) if error.kind == local::ErrorKind::NotFound => Vec::new(),
            Ok(Err(error)) => return Err(error.into()),
            Err(_) => {
                let message =
                    format!("{} is missing or cannot be read", printable(&self.folder.to_string_lossy()));
                return Err(Failure::new(Kind::NotFound, message).hint(TEXTS_STAY));
            }
        };

        let mut closed_folders = Vec::new();
        for (folder, error) in disk.closed.take() {
            let name = self.names_of(&[folder]).remove(0);
            self.warn(&name, &error);
            closed_folders.push(format!("{name}/"));
        }
        let files = self.names_of(&paths).into_iter().zip(paths);
        Ok((
            files.map(|(name, path)| (name, Found { stamp: Stamp::of(&path), path })).collect(),
            closed_folders,
        ))
    }

    /// With the folder's name in front, equal files in it and in a subfolder do not pass for copies.
    fn names_of(&self, paths: &[PathBuf]) -> Vec<String> {
        let inputs: Vec<Input> = paths.iter().chain([&self.folder]).cloned().map(Input::file).collect();
        local::document_names(&inputs)
    }

    /// Reads the file only if its stamp has changed. On a cloud drive, that downloads it.
    fn content(&mut self, name: &str, path: &Path, stamp: Stamp, stamps: &mut Stamps) -> Option<Hash> {
        let known = stamps.0.get(&key_of(name)).copied();
        if let Some(known) = known.filter(|known| Stamp::agree(known.stamp, Some(stamp))) {
            return Some(known.content);
        }

        let is_final = stamp.is_final();
        let content = hash_of(path).inspect_err(|error| self.warn(name, error)).ok()?;
        let refused_with =
            known.filter(|known| known.content == content).and_then(|known| known.refused_with);
        stamps.0.insert(key_of(name), Hashed { stamp: is_final.then_some(stamp), content, refused_with });
        Some(content)
    }

    fn warn(&mut self, name: &str, error: &io::Error) {
        let message =
            format!("wordraft: {} is not followed while it cannot be read: {error}", printable(name));
        if error.kind() != io::ErrorKind::NotFound && self.reported.insert(message.clone()) {
            print_message!("{message}");
        }
    }
}

/// A folder that cannot be listed stops nothing else, and a cloud drive's placeholder stands for its file.
#[derive(Default)]
struct ForgivingDisk {
    closed: RefCell<Vec<(PathBuf, io::Error)>>,
}

impl FileSystem for ForgivingDisk {
    fn is_folder(&self, path: &Path) -> Option<bool> {
        Disk.is_folder(path)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<FolderEntry>> {
        let mut entries = Disk.list(folder).unwrap_or_else(|error| {
            self.closed.borrow_mut().push((folder.to_owned(), error));
            Vec::new()
        });

        // Up to macOS 13, iCloud frees space by turning `diary.txt` into `.diary.txt.icloud`.
        for entry in &mut entries {
            if let Some(name) =
                entry.name.to_str().and_then(|name| name.strip_prefix('.')?.strip_suffix(".icloud"))
            {
                entry.name = name.into();
            }
        }
        Ok(entries)
    }

    fn read(&self, file: &Path) -> Option<Vec<u8>> {
        Disk.read(file)
    }
}

/// The rooms of release 0.4.0 know their files by the same digest.
fn hash_of(path: &Path) -> io::Result<Hash> {
    let mut file = File::open(path)?;
    let mut hash = Hash::of(&[]);
    let mut piece = Vec::new();
    while (&mut file).take(PIECE_BYTES).read_to_end(&mut piece)? > 0 {
        hash = Hash::of(&[*hash.as_bytes(), *Hash::of(&piece).as_bytes()].concat());
        piece.clear();
    }
    Ok(hash)
}
