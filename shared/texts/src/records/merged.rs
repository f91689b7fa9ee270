//! Merged cells. A label that is merged over several rows belongs to each of them, while a merged text counts once.

use base::limits;
use std::collections::{BTreeMap, VecDeque};

/// The labels that can reach into one row. Each of them costs time in every row that it spans.
const LABELS_MAX: usize = 256;

/// Cells that are merged into the first of them. Rows and columns count from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Merge {
    pub row: usize,
    pub column: usize,
    /// The number of rows that it spans.
    pub rows: usize,
}

#[derive(Default)]
pub struct Merges {
    /// Those whose rows are still to come, in their order.
    pub pending: VecDeque<Merge>,
    /// The labels that reach down from above, by their columns.
    labels: BTreeMap<usize, Label>,
}

struct Label {
    text: String,
    /// The first row that it does not reach.
    end: usize,
}

impl Merges {
    /// Whether a cell of the row `upper` covers one of the row `lower`, which has these `cells`.
    pub fn join(&self, upper: usize, lower: usize, cells: &[String]) -> bool {
        let covers = |merge: &Merge| {
            // A longer range is a box beside the table. Word does not say where a range ends.
            let may_be_name = merge.rows <= super::header::LEVELS_MAX || merge.rows == usize::MAX;
            may_be_name
                && lower < upper.saturating_add(merge.rows)
                && cells.get(merge.column).is_none_or(String::is_empty)
        };
        self.pending
            .iter()
            .take_while(|merge| merge.row <= upper)
            .any(|merge| merge.row == upper && covers(merge))
    }

    /// The cells of the next row with the labels from above, or `None` if there are none. `has_labels` says which columns have such.
    pub fn fill<'a>(
        &'a mut self,
        row: usize,
        cells: &'a [String],
        has_labels: impl Fn(usize) -> bool,
    ) -> Option<Vec<&'a str>> {
        self.labels.retain(|_, label| row < label.end);
        while let Some(Merge { row: first, column, rows }) =
            self.pending.pop_front_if(|merge| merge.row <= row)
        {
            self.labels.remove(&column);
            let is_label =
                |text: &&String| first == row && rows > 1 && text.len() <= limits::FIELD_VALUE_BYTES_MAX;
            if let Some(text) = cells.get(column).filter(is_label)
                && has_labels(column)
                && self.labels.len() < LABELS_MAX
            {
                self.labels.insert(column, Label { text: text.clone(), end: row.saturating_add(rows) });
            }
        }

        let (last, _) = self.labels.last_key_value()?;
        let mut filled: Vec<&str> = cells.iter().map(String::as_str).collect();
        filled.resize(filled.len().max(last + 1), "");
        for (column, label) in &self.labels {
            if filled[*column].is_empty() {
                filled[*column] = &label.text;
            }
        }
        Some(filled)
    }
}
