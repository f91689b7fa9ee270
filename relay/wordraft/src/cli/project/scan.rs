//! Lists and hashes the files of a project's folder. Polling works on every system, and on network drives too.

use crate::cli::failure::{Failure, Kind};
use crate::cli::output::printable;
use crate::cli::reading::print_notes;
use base::ids::Hash;
use local::{Disk, Input};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

pub const TEXTS_STAY: &str = "its texts stay in the room, which follows the folder again once it has files";

/// FAT rounds times to this. A file that is younger may change again without getting a new time.
const TIME_RESOLUTION: Duration = Duration::from_secs(2);

const PIECE_BYTES: u64 = 1 << 20;

/// The files by the names of their texts.
pub type Scan = BTreeMap<String, ScannedFile>;

#[derive(Clone, Debug, PartialEq)]
pub struct ScannedFile {
    pub path: PathBuf,
    /// `None` while it cannot be opened, as when another program has locked it.
    pub content: Option<Hash>,
    /// Of the content, and of the options with which it is read.
    pub digest: Option<Hash>,
    pub options: Hash,
    stamp: Option<Stamp>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Stamp {
    bytes: u64,
    modified: SystemTime,
}

impl Stamp {
    fn of(path: &Path) -> Option<Stamp> {
        let metadata = fs::metadata(path).ok()?;
        Some(Stamp { bytes: metadata.len(), modified: metadata.modified().ok()? })
    }
}

impl ScannedFile {
    pub fn is_unchanged(&self) -> bool {
        Stamp::of(&self.path) == self.stamp
    }

    #[cfg(test)]
    pub fn with(content: &str) -> ScannedFile {
        let hash = Some(Hash::of(content.as_bytes()));
        ScannedFile { path: PathBuf::new(), content: hash, digest: hash, options: Hash::of(&[]), stamp: None }
    }
}

pub struct Scanner {
    folder: PathBuf,
    options: Hash,
    hashes: BTreeMap<PathBuf, (Stamp, Hash)>,
    /// The warnings that were printed.
    reported: BTreeSet<String>,
}

impl Scanner {
    pub fn new(folder: &Path, options: &[String]) -> Scanner {
        let options = Hash::of(options.join("\n").as_bytes());
        Scanner { folder: folder.to_owned(), options, hashes: BTreeMap::new(), reported: BTreeSet::new() }
    }

    /// Finds the same files as `--local` does.
    pub fn scan(&mut self) -> Result<Scan, Failure> {
        let paths = self.paths()?;
        // With the folder's name in front, equal files in it and in a subfolder do not pass for copies.
        let inputs: Vec<Input> = paths.iter().chain([&self.folder]).cloned().map(Input::file).collect();
        let names = local::document_names(&inputs);

        let mut known = std::mem::take(&mut self.hashes);
        let mut scan = Scan::new();
        for (name, path) in names.into_iter().zip(paths) {
            let stamp = Stamp::of(&path);
            let content = match known.remove(&path).filter(|(before, _)| Some(*before) == stamp) {
                Some((_, hash)) => Some(hash),
                None => self.hash(&name, &path),
            };
            let is_old = |stamp: &Stamp| !stamp.modified.elapsed().is_ok_and(|age| age < TIME_RESOLUTION);
            if let Some(settled) = stamp.filter(is_old).zip(content) {
                self.hashes.insert(path.clone(), settled);
            }
            let digest = content.map(|content| chained(self.options, content.as_bytes()));
            scan.insert(name, ScannedFile { path, content, digest, options: self.options, stamp });
        }
        Ok(scan)
    }

    fn paths(&mut self) -> Result<Vec<PathBuf>, Failure> {
        if fs::read_dir(&self.folder).is_err() {
            let message =
                format!("{} is missing or cannot be read", printable(&self.folder.to_string_lossy()));
            return Err(Failure::new(Kind::NotFound, message).hint(TEXTS_STAY));
        }
        match local::expand(vec![self.folder.clone()], &Disk) {
            Ok((paths, mut notes)) => {
                notes.retain(|note| self.reported.insert(format!("{note:?}")));
                print_notes(notes);
                Ok(paths)
            }
            Err(error) if error.kind == local::ErrorKind::NotFound => Ok(Vec::new()),
            Err(error) => Err(error.into()),
        }
    }

    fn hash(&mut self, name: &str, path: &Path) -> Option<Hash> {
        let error = match hash_of(path) {
            Ok(hash) => return Some(hash),
            Err(error) => error,
        };
        let message =
            format!("wordraft: {} is not followed while it cannot be read: {error}", printable(name));
        if error.kind() != io::ErrorKind::NotFound && self.reported.insert(message.clone()) {
            print_message!("{message}");
        }
        None
    }
}

fn chained(before: Hash, bytes: &[u8]) -> Hash {
    Hash::of(&[*before.as_bytes(), *Hash::of(bytes).as_bytes()].concat())
}

fn hash_of(path: &Path) -> io::Result<Hash> {
    let mut file = File::open(path)?;
    let mut hash = Hash::of(&[]);
    let mut piece = Vec::new();
    while (&mut file).take(PIECE_BYTES).read_to_end(&mut piece)? > 0 {
        hash = chained(hash, &piece);
        piece.clear();
    }
    Ok(hash)
}
