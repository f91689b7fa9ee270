//! Expands folders and glob patterns into files. The file system is a trait, so that Wasm can use its host's.

use crate::input::decoded;
use crate::{Error, ErrorKind, Note};
use glob::{MatchOptions, Pattern};
use search::collation::name_key;
use std::ffi::OsString;
use std::io::{self, Read as _};
use std::path::{Component, Path, PathBuf};
use texts::{DELTA_HINT, delta_table, is_system_file, remove_clutter};

/// The pattern for a whole folder.
const ALL: &str = "**/*";
/// Enough for 100,000 shards.
const INDEX_BYTES_MAX: u64 = 8 << 20;

/// What [`expand`] needs of a file system.
pub trait FileSystem {
    /// Whether the path leads to a folder. `None` if it leads nowhere.
    fn is_folder(&self, path: &Path) -> Option<bool>;
    /// The folders and regular files in a folder, in any order. Links to files count as files; links to folders are left out.
    fn list(&self, folder: &Path) -> io::Result<Vec<FolderEntry>>;
    /// The content of a data set's index, or of a receipt. Without it, only the names of the files are judged.
    fn read(&self, _file: &Path) -> Option<Vec<u8>> {
        None
    }
}

/// A file or folder in a folder.
#[derive(Debug)]
pub struct FolderEntry {
    /// Its name, without a path.
    pub name: OsString,
    /// Whether it is a folder.
    pub is_folder: bool,
}

/// The file system of this process.
pub struct Disk;

impl FileSystem for Disk {
    fn is_folder(&self, path: &Path) -> Option<bool> {
        path.metadata().ok().map(|found| found.is_dir())
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<FolderEntry>> {
        let mut entries = Vec::new();
        for entry in folder.read_dir()? {
            let entry = entry?;
            let kind = entry.file_type()?;
            if kind.is_dir() || kind.is_file() || entry.path().is_file() {
                entries.push(FolderEntry { name: entry.file_name(), is_folder: kind.is_dir() });
            }
        }
        Ok(entries)
    }

    fn read(&self, file: &Path) -> Option<Vec<u8>> {
        let mut content = Vec::new();
        std::fs::File::open(file).ok()?.take(INDEX_BYTES_MAX).read_to_end(&mut content).ok()?;
        Some(content)
    }
}

/// Replaces each folder or pattern with its files, sorted by name. Other paths stay as they are, even if they do not exist.
///
/// Wildcards and folders skip hidden files, and those that systems, open programs and saved web pages leave behind. A folder also skips
/// [what is no text](remove_clutter).
pub fn expand(paths: Vec<PathBuf>, system: &impl FileSystem) -> Result<(Vec<PathBuf>, Vec<Note>), Error> {
    let (mut files, mut notes) = (Vec::new(), Vec::new());
    // A shell expands `*.docx` to the lock files of open documents, too.
    let is_lock =
        |path: &PathBuf| path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"~$"));
    let has_others = !paths.iter().all(is_lock);
    for path in paths.into_iter().filter(|path| !(has_others && is_lock(path))) {
        let mut found = match (system.is_folder(&path), split_pattern(&path)) {
            (Some(true), _) => {
                let all = matching(system, &path, ALL)?;
                let mut named: Vec<_> = all.into_iter().map(|file| (decoded(&file), file)).collect();
                if let Some(table) = named.iter().find_map(|(name, _)| delta_table(name)) {
                    let table = if table.is_empty() { "." } else { table };
                    let message = format!("{table} is a Delta Lake table, which is not supported");
                    return Err(Error::new(ErrorKind::Invalid, message, DELTA_HINT));
                }
                let skipped =
                    remove_clutter(&mut named, |(name, _)| name, &mut |name| system.read(Path::new(name)));
                notes.extend(skipped.into_iter().map(Note::Other));
                named.into_iter().map(|(_, file)| file).collect()
            }
            (None, _) if is_url(&path) => {
                let message = format!("{} is a URL, not a file", path.display());
                return Err(Error::new(ErrorKind::NotFound, message, URL_HINT));
            }
            (None, Some((folder, pattern))) => matching(system, &folder, &pattern)?,
            _ => vec![path.clone()],
        };
        if found.is_empty() {
            let message = format!("{} matches no files", path.display());
            let hint = "check the path. Patterns do not match hidden files";
            return Err(Error::new(ErrorKind::NotFound, message, hint));
        }
        files.append(&mut found);
    }
    Ok((files, notes))
}

/// What to do about a URL that was given as a path.
pub const URL_HINT: &str = "download it first, or count it where it lies with wordraft.dask in Python";

/// Whether a path begins like `s3://`.
pub fn is_url(path: &Path) -> bool {
    let is_scheme =
        |scheme: &str| scheme.len() > 1 && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric());
    path.to_string_lossy().split_once("://").is_some_and(|(scheme, _)| is_scheme(scheme))
}

/// Splits a path with wildcards into a folder and a relative pattern.
fn split_pattern(path: &Path) -> Option<(PathBuf, String)> {
    let is_pattern = |component: Component| component.as_os_str().to_string_lossy().contains(['*', '?', '[']);
    let plain = path.components().position(is_pattern)?;
    let pattern: PathBuf = path.components().skip(plain).collect();
    Some((path.components().take(plain).collect(), pattern.to_string_lossy().into_owned()))
}

fn matching(system: &impl FileSystem, folder: &Path, pattern: &str) -> Result<Vec<PathBuf>, Error> {
    let options = MatchOptions {
        case_sensitive: !cfg!(windows),
        require_literal_separator: true,
        require_literal_leading_dot: true,
    };
    let matcher = Pattern::new(pattern).map_err(|error| {
        let message = format!("{} is not a valid file pattern: {error}", folder.join(pattern).display());
        Error::new(ErrorKind::Invalid, message, "")
    })?;
    let depth = if pattern.contains("**") { usize::MAX } else { Path::new(pattern).components().count() };
    let wants_hidden = Path::new(pattern).iter().any(|part| part.as_encoded_bytes().starts_with(b"."));
    let is_wanted = |entry: &FolderEntry| {
        let name = entry.name.to_string_lossy();
        (wants_hidden || !name.starts_with('.')) && (!is_system_file(&name) || is_system_file(pattern))
    };
    // Relative paths, with the next one last.
    let (mut pending, mut files) = (vec![(PathBuf::new(), true)], Vec::new());
    while let Some((path, is_folder)) = pending.pop() {
        if is_folder && path.components().count() < depth {
            let entries = sorted(system, folder.iter().chain(&path).collect())?.into_iter().filter(is_wanted);
            pending.extend(entries.rev().map(|entry| (path.join(entry.name), entry.is_folder)));
        } else if !is_folder && (pattern == ALL || matcher.matches_with(&decoded(&path), options)) {
            files.push(folder.join(path));
        }
    }
    Ok(files)
}

/// Lists a folder in the order that a cluster uses for texts.
fn sorted(system: &impl FileSystem, folder: PathBuf) -> Result<Vec<FolderEntry>, Error> {
    let folder = if folder.as_os_str().is_empty() { ".".into() } else { folder };
    let mut entries = system.list(&folder).map_err(|error| Error::input(&decoded(&folder), &error))?;
    entries.sort_by_cached_key(|entry| {
        let name = entry.name.to_string_lossy().into_owned();
        (name_key(&name), name)
    });
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Input, document_names};

    #[test]
    fn directories_and_patterns_expand_to_files() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        for path in ["b.txt", "a.md", "[odd]/c.txt", "[odd]/deep/d.txt", ".hidden/e.txt", "[odd]/.f.txt"] {
            std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            std::fs::write(root.join(path), path).unwrap();
        }
        #[cfg(unix)]
        std::os::unix::fs::symlink(root, root.join("loop")).unwrap();
        let found = |path: PathBuf| {
            let (files, _) = expand(vec![path], &Disk).unwrap();
            document_names(&files.into_iter().map(Input::file).collect::<Vec<_>>())
        };
        assert_eq!(found(root.into()), ["[odd]/c.txt", "[odd]/deep/d.txt", "a.md", "b.txt"]);
        assert_eq!(found(root.join("[odd]")), ["c.txt", "deep/d.txt"]);
        assert_eq!(found(root.join("**/*.txt")), ["[odd]/c.txt", "[odd]/deep/d.txt", "b.txt"]);
        assert_eq!(found(root.join("?.md")), ["a.md"]);
        assert_eq!(expand(vec![root.join("*.pdf")], &Disk).unwrap_err().kind, ErrorKind::NotFound);
    }
}
