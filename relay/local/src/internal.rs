//! Only for wordraft's own crates. Any release may change or remove these items.

use crate::{Fields, Files, Input, NamePattern};
use base::ids::Hash;
use questions::Readings;

/// Removes and returns the warnings that belong to a count, which would otherwise be among the notes.
pub fn take_warnings(files: &Files) -> Vec<String> {
    files.take_warnings()
}

/// The same for how the texts were read, so that one warning can cover both sides of a comparison.
pub fn take_readings(files: &Files) -> Readings {
    std::mem::take(&mut files.readings.lock())
}

/// Identifies a file on disk without telling its path.
pub fn source_of(input: &Input) -> Option<String> {
    // Some network drives have no canonical paths.
    let path = input.on_disk().filter(|path| path.is_file())?;
    let path = path.canonicalize().or_else(|_| std::path::absolute(path)).ok()?;
    Some(Hash::of(path.as_os_str().as_encoded_bytes()).to_string())
}

/// The fields in the path of an input's text with this name.
pub fn fields_of(input: &Input, text: &str, pattern: Option<&NamePattern>) -> Fields {
    let mut fields = input.partition_fields(text);
    fields.extend(pattern.and_then(|pattern| pattern.fields(input.path_of(text))).unwrap_or_default());
    fields
}

/// A pattern in a form that can be parsed again.
pub fn written(pattern: &NamePattern) -> String {
    pattern.0.iter().map(|names| names.join(" ")).collect::<Vec<_>>().join("/")
}
