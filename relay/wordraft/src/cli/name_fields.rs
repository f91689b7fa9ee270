//! `--fields 'author year'`: takes the fields of a text from the names of its file and folders.

use super::reading::print_notes;
use local::{NamePattern, Note};
use node::state_machine::{TextFields, check_fields};

pub const HELP: &str = "Take fields from file names: 'author year' for Birch 1901.txt, or 'genre/author *' to use the folder and skip a part";

/// Parses a pattern, and checks that a cluster can store its fields.
pub fn parse(text: &str) -> Result<NamePattern, String> {
    let pattern: NamePattern =
        text.parse().map_err(|error| format!("{error}. To set one value, use --field NAME=VALUE"))?;
    check_fields(&pattern.names().map(|name| (name.clone(), String::new())).collect())?;
    Ok(pattern)
}

/// Returns the fields of a path. If it does not match, it gets a warning and no fields.
pub fn fields(pattern: &NamePattern, path: &str) -> TextFields {
    pattern.fields(path).unwrap_or_else(|| {
        print_notes(vec![Note::NoFields(path.to_owned())]);
        TextFields::new()
    })
}
