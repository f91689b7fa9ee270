//! Keeps the files that a command writes apart from those that it reads.
//!
//! A command writes to the file of `--output`, and to the one to which a shell has redirected its standard output. Neither may be an
//! input, nor lie where the same command would find it next time.

use super::failure::Failure;
use local::{Disk, FileSystem, FolderEntry, Note};
use same_file::Handle;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{fs, io};
use wordraft_relay::os::folder_of;

/// The file of `--output`.
static EXPORT: OnceLock<PathBuf> = OnceLock::new();

/// Notes the file of `--output`. Call it before the command reads any input.
pub fn note_export(path: &Path) {
    EXPORT.get_or_init(|| path.to_owned());
}

/// Fails if the command writes to this file, under any of its names. `-` is the standard input.
pub fn check_input(path: &Path) -> Result<(), Failure> {
    Written::now().check(path)
}

/// The file to which the standard output is redirected, where the system names it.
pub fn redirection() -> Option<PathBuf> {
    RegularFile::of(Handle::stdout())?;
    fs::canonicalize("/dev/stdout").ok()
}

/// Like [`local::expand`], but fails if the command writes to one of the files, or is about to add one to them.
pub fn expand(paths: Vec<PathBuf>) -> Result<(Vec<PathBuf>, Vec<Note>), Failure> {
    let disk = DiskWithExport { new_export: EXPORT.get().and_then(|path| NewFile::at(path)) };
    let (files, notes) = local::expand(paths, &disk)?;

    if let Some(export) = &disk.new_export
        && let Some(file) = files.iter().find(|file| export.is_at(file))
    {
        let message = format!("{} would be among the texts that this command reads", file.display());
        return Err(Failure::usage(message).hint("give --output a file outside their folder"));
    }

    let written = Written::now();
    for file in &files {
        written.check(file)?;
    }
    Ok((files, notes))
}

/// The existing files that the command writes to.
struct Written {
    export: Option<RegularFile>,
    standard_output: Option<RegularFile>,
}

impl Written {
    fn now() -> Written {
        // Opening a named pipe would block.
        let export = EXPORT.get().filter(|path| path.is_file());
        Written {
            export: export.and_then(|path| RegularFile::of(Handle::from_path(path))),
            standard_output: RegularFile::of(Handle::stdout()),
        }
    }

    fn check(&self, input: &Path) -> Result<(), Failure> {
        let is_input = |file: &Option<RegularFile>| file.as_ref().is_some_and(|file| file.is_at(input));
        let name = || super::input::one(input.to_owned()).name().to_owned();

        if is_input(&self.export) {
            return Err(Failure::usage(format!(
                "--output would replace {}, which this command reads",
                name()
            ))
            .hint("choose another file, outside the folders that it reads"));
        }
        if is_input(&self.standard_output) {
            return Err(Failure::usage(format!(
                "the output is redirected to {}, which this command reads",
                name()
            ))
            .hint("redirect it elsewhere. With >, the shell has already emptied that file"));
        }
        Ok(())
    }
}

/// An open file that is no terminal, pipe or device. Those may be read and written at once.
struct RegularFile {
    handle: Handle,
    bytes: u64,
}

impl RegularFile {
    fn of(handle: io::Result<Handle>) -> Option<RegularFile> {
        let handle = handle.ok()?;
        let metadata = handle.as_file().metadata().ok()?;
        metadata.is_file().then(|| RegularFile { handle, bytes: metadata.len() })
    }

    fn is_at(&self, input: &Path) -> bool {
        if input == Path::new("-") {
            // Windows takes a pipe for an empty file, and cannot always tell two pipes apart.
            let may_be_pipe = cfg!(windows) && self.bytes == 0;
            return !may_be_pipe && Handle::stdin().is_ok_and(|other| other == self.handle);
        }

        // Opening each file of a folder would take as long as counting it.
        let may_be_same = fs::metadata(input).is_ok_and(|other| other.is_file() && other.len() == self.bytes);
        may_be_same && Handle::from_path(input).is_ok_and(|other| other == self.handle)
    }
}

/// A file that does not exist yet.
struct NewFile<'a>(&'a Path);

impl NewFile<'_> {
    fn at(path: &Path) -> Option<NewFile<'_>> {
        (!path.exists()).then_some(NewFile(path))
    }

    fn is_in(&self, folder: &Path) -> bool {
        same_file::is_same_file(folder_of(self.0), folder).unwrap_or(false)
    }

    fn is_at(&self, path: &Path) -> bool {
        path.file_name() == self.0.file_name() && self.is_in(folder_of(path))
    }
}

/// The disk as it will be after the export, so that the usual rules for folders and patterns decide whether that would be read.
struct DiskWithExport<'a> {
    new_export: Option<NewFile<'a>>,
}

impl FileSystem for DiskWithExport<'_> {
    fn is_folder(&self, path: &Path) -> Option<bool> {
        Disk.is_folder(path)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<FolderEntry>> {
        let mut entries = Disk.list(folder)?;
        if let Some(export) = &self.new_export
            && let Some(name) = export.0.file_name()
            && export.is_in(folder)
        {
            entries.push(FolderEntry { name: name.to_owned(), is_folder: false });
        }
        Ok(entries)
    }

    fn read(&self, file: &Path) -> Option<Vec<u8>> {
        Disk.read(file)
    }
}
