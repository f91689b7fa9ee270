//! Saved answers, as links show them.

use serde::{Deserialize, Serialize};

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
