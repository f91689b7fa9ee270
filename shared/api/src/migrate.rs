//! Releases up to 0.5.0 kept each saved answer in two keys. Only managers read these, until a manager's page has moved them into blocks.

/// The prefix of the keys that have the title and the question of a saved answer.
pub const SAVED_SUMMARIES: &str = "wordraft/answers/";

/// The prefix of the keys that have its figures.
pub const SAVED_FIGURES: &str = "wordraft/figures/";

/// Whether a key has a part of a saved answer.
pub fn is_saved_answer(key: &str) -> bool {
    key.starts_with(SAVED_SUMMARIES) || key.starts_with(SAVED_FIGURES)
}
