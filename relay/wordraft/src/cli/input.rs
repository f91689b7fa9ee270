//! Expands a command's file arguments: files, directories, glob patterns and standard input.

use super::failure::{Failure, Kind};
use super::output::printable;
use glob::{MatchOptions, Pattern};
use server::service::by_name;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use texts::{decode_path, is_system_file, remove_page_parts};
use walkdir::{DirEntry, WalkDir};

/// A file, or `-` for the standard input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// None for the standard input.
    path: Option<PathBuf>,
    name: String,
}

impl Input {
    pub fn new(path: PathBuf) -> Input {
        if path.as_os_str() == "-" {
            return Input { path: None, name: "standard input".to_owned() };
        }
        let name = decoded(&path);
        Input { path: Some(path), name }
    }

    /// The name used in messages and reports.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn is_standard_input(&self) -> bool {
        self.path.is_none()
    }

    pub fn open(&self) -> Result<Box<dyn Read + Send>, Failure> {
        Ok(match self.open_file()? {
            None => Box::new(io::stdin()),
            Some(file) => Box::new(file),
        })
    }

    /// None for the standard input.
    pub fn open_file(&self) -> Result<Option<File>, Failure> {
        let file = self.path.as_ref().map(File::open).transpose();
        file.map_err(|error| Failure::input(&self.name, &error))
    }

    /// The size, if the input is a regular file.
    pub fn bytes(&self) -> Option<u64> {
        let metadata = self.path.as_ref()?.metadata().ok()?;
        metadata.is_file().then_some(metadata.len())
    }
}

fn decoded(path: impl AsRef<OsStr>) -> String {
    decode_path(path.as_ref().as_encoded_bytes())
}

/// Expands arguments into inputs. Fails early on unreadable files, or if standard input is given twice.
pub fn all(paths: Vec<PathBuf>) -> Result<Vec<Input>, Failure> {
    let mut inputs = Vec::with_capacity(paths.len());
    // A shell expands `*.docx` to the lock files of open documents, too.
    let is_lock =
        |path: &PathBuf| path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"~$"));
    let has_others = !paths.iter().all(is_lock);
    for path in paths.into_iter().filter(|path| !(has_others && is_lock(path))) {
        match pattern_of(&path) {
            Some((directory, pattern)) => inputs.extend(matching(&path, &directory, &pattern)?),
            None => inputs.push(Input::new(path)),
        }
    }
    if inputs.iter().filter(|input| input.is_standard_input()).count() > 1 {
        return Err(Failure::usage("standard input (-) can be used only once"));
    }
    for input in inputs.iter().filter(|input| input.bytes().is_some() || input.is_missing()) {
        input.open()?;
    }
    Ok(inputs)
}

/// Splits a directory, or a glob that the shell did not expand, into a base directory and a relative pattern.
fn pattern_of(path: &Path) -> Option<(PathBuf, String)> {
    if path.is_dir() {
        return Some((path.to_owned(), "**/*".to_owned()));
    }
    let is_pattern =
        |component: &&Component| component.as_os_str().to_string_lossy().contains(['*', '?', '[']);
    let plain = path.components().take_while(|component| !is_pattern(&component)).count();
    let (directory, pattern): (PathBuf, PathBuf) =
        (path.components().take(plain).collect(), path.components().skip(plain).collect());
    let pattern = pattern.to_string_lossy();
    (!pattern.is_empty() && !path.exists()).then(|| (directory, pattern.into_owned()))
}

/// The matching files, sorted by name. Wildcards skip hidden and system files, and symlinks to directories are not followed.
fn matching(path: &Path, directory: &Path, pattern: &str) -> Result<Vec<Input>, Failure> {
    let name = path.display();
    let options = MatchOptions {
        case_sensitive: true,
        require_literal_separator: true,
        require_literal_leading_dot: true,
    };
    let matches = Pattern::new(pattern)
        .map_err(|error| Failure::usage(format!("{name} is not a valid file pattern: {error}")))?;
    let depth = if pattern.contains("**") { usize::MAX } else { Path::new(pattern).components().count() };
    let names_hidden = Path::new(pattern).iter().any(|part| part.as_encoded_bytes().starts_with(b"."));
    let is_hidden = |entry: &DirEntry| entry.file_name().as_encoded_bytes().starts_with(b".");
    let root = if directory.as_os_str().is_empty() { Path::new(".") } else { directory };
    let mut inputs = Vec::new();
    // The same order as in the cluster.
    let by_name = |one: &DirEntry, other: &DirEntry| {
        let [one, other] = [one, other].map(|entry| entry.file_name().to_string_lossy());
        by_name(&one, &other).then_with(|| one.cmp(&other))
    };
    let entries = WalkDir::new(root).min_depth(1).max_depth(depth).sort_by(by_name).into_iter();
    let is_system =
        |entry: &DirEntry| is_system_file(&entry.file_name().to_string_lossy()) && !is_system_file(pattern);
    for entry in entries.filter_entry(|entry| (names_hidden || !is_hidden(entry)) && !is_system(entry)) {
        let entry = entry.map_err(|error| {
            let place = error.path().unwrap_or(root).to_string_lossy().into_owned();
            Failure::input(&place, &error.into())
        })?;
        let found = entry.path().strip_prefix(root).unwrap_or(entry.path());
        if matches.matches_with(&decoded(found), options) && entry.path().is_file() {
            inputs.push(Input::new(directory.join(found)));
        }
    }
    if path.is_dir() {
        skip_page_parts(&mut inputs);
    }
    if inputs.is_empty() {
        return Err(Failure::new(Kind::NotFound, format!("{name} matches no files"))
            .hint("check the path. Patterns do not match hidden files"));
    }
    Ok(inputs)
}

fn skip_page_parts(inputs: &mut Vec<Input>) {
    if let Some(note) = remove_page_parts(inputs, |input| &input.name) {
        print_message!("wordraft: {}", printable(&note));
    }
}

/// Names for the stored documents: their paths without the common parent directory.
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

impl Input {
    /// The fullest name of one of its documents: the input's path, unless the document is inside it.
    pub fn path_of<'a>(&'a self, document: &'a str) -> &'a str {
        if self.name.ends_with(document) { &self.name } else { document }
    }

    pub fn folder(&self) -> Option<String> {
        self.path.as_deref()?.parent()?.file_name().map(decoded)
    }

    /// Does not open the input: a named pipe can be opened only once.
    fn is_missing(&self) -> bool {
        self.path.as_ref().is_some_and(|path| path.metadata().is_err())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_names(paths: &[&str], expected: &[&str]) {
        let inputs: Vec<Input> = paths.iter().map(|path| Input::new(path.into())).collect();
        assert_eq!(document_names(&inputs), expected, "{paths:?}");
    }

    #[test]
    fn documents_are_named_without_what_their_paths_share() {
        check_names(&["/a/b/one.txt"], &["one.txt"]);
        check_names(&["one.txt", "-"], &["one.txt", "standard input"]);
        check_names(&["/a/b/one.txt", "/a/b/two.txt"], &["one.txt", "two.txt"]);
        check_names(
            &["/a/b/c/one.txt", "/a/b/d/one.txt", "/a/b/two.txt"],
            &["c/one.txt", "d/one.txt", "two.txt"],
        );
        check_names(&["a/one.txt", "/b/one.txt"], &["a/one.txt", "/b/one.txt"]);
    }

    #[test]
    fn a_directory_and_a_pattern_stand_for_the_files_in_them() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        for path in ["b.txt", "a.md", "[odd]/c.txt", "[odd]/deep/d.txt", ".hidden/e.txt", "[odd]/.f.txt"] {
            std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            std::fs::write(root.join(path), path).unwrap();
        }
        #[cfg(unix)]
        std::os::unix::fs::symlink(root, root.join("loop")).unwrap();
        let found = |path: PathBuf| document_names(&all(vec![path]).unwrap());
        assert_eq!(found(root.into()), ["[odd]/c.txt", "[odd]/deep/d.txt", "a.md", "b.txt"]);
        assert_eq!(found(root.join("[odd]")), ["c.txt", "deep/d.txt"]);
        assert_eq!(found(root.join("**/*.txt")), ["[odd]/c.txt", "[odd]/deep/d.txt", "b.txt"]);
        assert_eq!(found(root.join("?.md")), ["a.md"]);
        let nothing = all(vec![root.join("*.pdf")]).unwrap_err();
        assert_eq!(nothing.kind(), Kind::NotFound);
    }
}
