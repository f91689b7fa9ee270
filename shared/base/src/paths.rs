//! The names of texts are paths, whose leading folders are optional.

/// Whether `end` is a suffix of `path` in whole components.
pub fn is_end(end: &str, path: &str) -> bool {
    path.strip_suffix(end).is_some_and(|before| before.is_empty() || before.ends_with('/'))
}

/// A name without its folders.
pub fn last_part(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

/// Whether two names differ only in leading folders.
pub fn are_alike(one: &str, other: &str) -> bool {
    is_end(one, other) || is_end(other, one)
}
