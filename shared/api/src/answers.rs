//! Saved answers. The page keeps each in two keys, which only managers can read over HTTP.

use serde::{Deserialize, Serialize};

/// The prefix of the keys that have the title and the question of a saved answer.
pub const SAVED_SUMMARIES: &str = "wordraft/answers/";

/// The prefix of the keys that have its figures.
pub const SAVED_FIGURES: &str = "wordraft/figures/";

/// Whether a key has a part of a saved answer.
pub fn is_saved_answer(key: &str) -> bool {
    key.starts_with(SAVED_SUMMARIES) || key.starts_with(SAVED_FIGURES)
}

/// A saved answer, as its link shows it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct SharedAnswer {
    /// What it was saved as.
    pub title: String,
    /// The title and the SVG of each chart.
    pub pictures: Vec<[String; 2]>,
    /// The name and the cells of each table. The format is internal to the page, and may change.
    pub tables: Vec<serde_json::Value>,
}
