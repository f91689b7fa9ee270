//! A label, a figure and a bar or strip in each row: what a table is saved as.

use super::svg::{Canvas, length, moved, path, text};
use super::{Chart, Content};
use crate::page::browser::format::{count, shorten};
use crate::page::state::top_words::WordCount;
use std::rc::Rc;
use yew::prelude::*;

/// More rows are not legible on a slide.
const ROWS_MAX: usize = 60;
const LABEL_CHARS_MAX: usize = 36;

const CHAR_WIDTH: f64 = 8.5;
const ROW_HEIGHT: f64 = 24.0;
/// Of a full bar or strip.
const BAR_WIDTH: f64 = 800.0;

#[derive(Clone, PartialEq)]
pub enum Shape {
    /// The longest bar is for the largest value.
    Bar(f64),
    /// Marks at positions from 0 to 1.
    Strip(Vec<f64>),
}

#[derive(Clone, PartialEq)]
pub struct Row {
    pub label: String,
    pub figure: String,
    pub shape: Shape,
}

impl From<&WordCount> for Row {
    fn from(bar: &WordCount) -> Row {
        Row { label: bar.label.clone(), figure: count(bar.value), shape: Shape::Bar(bar.value as f64) }
    }
}

impl Chart {
    /// A chart of the first rows. Its caption says if there are more.
    pub fn of_rows(title: &str, caption: &str, mut rows: Vec<Row>) -> Rc<Chart> {
        let mut caption = caption.to_owned();
        if rows.len() > ROWS_MAX {
            caption += &format!(" The first {ROWS_MAX} of {} rows.", count(rows.len() as u64));
            rows.truncate(ROWS_MAX);
        }
        Chart::new(title, &caption, Content::Rows(rows))
    }
}

pub(super) fn draw(rows: &[Row]) -> Canvas {
    let longest =
        |text: fn(&Row) -> &str| rows.iter().map(|row| text(row).chars().count()).max().unwrap_or_default();
    let chars = longest(|row| &row.label).min(LABEL_CHARS_MAX) + longest(|row| &row.figure);
    let left = CHAR_WIDTH * chars as f64 + 32.0;
    let largest = rows.iter().fold(f64::MIN_POSITIVE, |largest, row| match row.shape {
        Shape::Bar(value) => largest.max(value),
        Shape::Strip(_) => largest,
    });

    let mut elements = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        let mut cells = vec![
            text("", [0.0, 18.0], &shorten(&row.label, LABEL_CHARS_MAX)),
            text("figure", [left - 10.0, 18.0], &row.figure),
        ];
        match &row.shape {
            Shape::Bar(value) => {
                let width = length(value / largest * BAR_WIDTH);
                cells.push(html! { <rect class="bar" x={length(left)} y="6" {width} height="14" /> });
            }
            Shape::Strip(places) => {
                let marks = places.iter().map(|place| format!("M{:.1} 4V22", left + place * BAR_WIDTH));
                cells.push(path("", format!("M{left} 13h{BAR_WIDTH}")));
                cells.push(path("marks", marks.collect()));
            }
        }
        elements.push(moved([0.0, at as f64 * ROW_HEIGHT], cells));
    }
    Canvas { class: "rows", width: left + BAR_WIDTH, height: rows.len() as f64 * ROW_HEIGHT, elements }
}
