//! A command's file arguments: files, directories, glob patterns and standard input.

use super::failure::{Failure, Kind};
use super::reading::{Local, print_notes};
use super::{progress, written};
use api::RefusedFile;
use local::{Files, Input, Refused};
use std::collections::HashSet;
use std::ffi::OsString;
use std::io::IsTerminal as _;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

/// A file, or `-` for the standard input.
pub fn one(path: PathBuf) -> Input {
    if path.as_os_str() == "-" { Input::standard_input() } else { Input::file(path) }
}

/// Reads a list of lemmas or frequencies.
pub fn list(path: &Path) -> Result<String, Failure> {
    written::check_input(path)?;
    Ok(local::read_list(Input::file(path.to_owned()))?)
}

/// Expands arguments into inputs. Fails early if a named file is unreadable, if the command writes to one of the files, or if standard
/// input is given twice.
pub fn all(paths: Vec<PathBuf>) -> Result<Vec<Input>, Failure> {
    let named: HashSet<OsString> = paths.iter().map(|path| path.clone().into()).collect();
    let (paths, notes) = written::expand(paths)?;
    print_notes(notes);
    // Opening each file of a folder twice would take as long as counting it.
    paths
        .iter()
        .filter(|path| named.contains(path.as_os_str()))
        .try_for_each(|path| one(path.clone()).check())?;
    let inputs: Vec<Input> = paths.into_iter().map(one).collect();
    if inputs.iter().filter(|input| input.is_standard_input()).count() > 1 {
        return Err(Failure::usage("standard input (-) can be used only once"));
    }
    Ok(inputs)
}

/// Like [`all`], for a command that takes stored texts with `option`.
pub fn all_or_suggest(paths: Vec<PathBuf>, option: &str) -> Result<Vec<Input>, Failure> {
    all(paths).map_err(|failure| match failure.kind {
        Kind::NotFound => failure.hint(format!("check the path, or use {option} for stored texts")),
        _ => failure,
    })
}

/// Runs `work` in this process with a progress bar, and prints its warnings. Also returns the unreadable files.
pub fn read<T>(
    activity: &'static str,
    inputs: Vec<Input>,
    Local { settings, sheet, genre }: Local,
    work: impl FnOnce(&Files) -> Result<T, local::Error>,
) -> Result<(T, Vec<RefusedFile>), Failure> {
    let total = std::io::stderr().is_terminal().then(|| inputs.iter().map(Input::size).sum());
    let bar = progress::bytes(activity, total.flatten());
    let shown = bar.clone();
    let files =
        Files::new(inputs, settings).with_sheet(sheet).with_genre(genre).with_progress(move |bytes| {
            shown.inc(bytes);
            ControlFlow::Continue(())
        });
    let result = work(&files);
    bar.finish_and_clear();
    print_notes(files.take_notes());
    let refused = |Refused { name, message, hint }| RefusedFile { name, message, hint };
    Ok((result?, files.take_refused().into_iter().map(refused).collect()))
}
