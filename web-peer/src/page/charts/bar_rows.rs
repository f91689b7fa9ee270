//! Tables with a bar or strip in each row, and the pictures that they are saved as.

use crate::page::browser::format::{count, shorten};
use crate::page::state::top_words::WordCount;
use crate::page::widgets::export;
use yew::prelude::*;

/// More rows are not legible on a slide.
const PICTURE_ROWS_MAX: usize = 60;
const LABEL_CHARS_MAX: usize = 36;

/// In a picture: the height of a row, and the width of a full bar or strip.
const ROW_HEIGHT: usize = 24;
const BAR_WIDTH: f64 = 800.0;

/// A cell with a bar.
pub fn share(value: u64, highest: u64) -> Html {
    html! {
        <td class="share" aria-hidden="true">
            <svg viewBox="0 0 100 10" preserveAspectRatio="none">
                <rect class="bar" width={format!("{:.1}", value as f64 / highest as f64 * 100.0)} height="10" />
            </svg>
        </td>
    }
}

/// A table whose last column is a bar. `title` is for screen readers, and `on_word` makes each label a link.
pub fn bar_table(title: &'static str, bars: &[WordCount], on_word: Option<&Callback<String>>) -> Html {
    let highest = bars.iter().map(|bar| bar.value).max().unwrap_or(0).max(1);
    let row = |bar: &WordCount| {
        let word = bar.label.clone();
        html! {
            <tr>
                <th scope="row" class="word">
                    if let Some(on_word) = on_word {
                        <button class="link" onclick={on_word.reform(move |_| word.clone())}>{ bar.label.clone() }</button>
                    } else {
                        { word }
                    }
                </th>
                <td class="number">{ count(bar.value) }</td>
                { share(bar.value, highest) }
            </tr>
        }
    };
    html! {
        <table class="bars">
            <caption class="unseen">{ title }</caption>
            <thead class="unseen">
                <tr><th scope="col">{ "Word" }</th><th scope="col">{ "Count" }</th><td /></tr>
            </thead>
            <tbody>{ for bars.iter().map(row) }</tbody>
        </table>
    }
}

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

#[derive(PartialEq, Properties)]
pub struct PictureProps {
    #[prop_or("bar chart")]
    pub name: &'static str,
    pub title: String,
    pub caption: AttrValue,
    pub rows: Vec<Row>,
}

/// Offers the first rows of a table as a picture.
#[component]
pub fn RowsPicture(PictureProps { name, title, caption, rows }: &PictureProps) -> Html {
    let shown = &rows[..rows.len().min(PICTURE_ROWS_MAX)];
    let caption = match shown.len() < rows.len() {
        true => format!("{caption} The first {PICTURE_ROWS_MAX} of {} rows.", count(rows.len() as u64)),
        false => caption.to_string(),
    };
    let longest =
        |text: fn(&Row) -> &str| shown.iter().map(|row| text(row).chars().count()).max().unwrap_or_default();
    let left =
        8.5 * (longest(|row| &row.label).min(LABEL_CHARS_MAX) + longest(|row| &row.figure)) as f64 + 32.0;
    let largest = shown.iter().fold(f64::MIN_POSITIVE, |largest, row| match row.shape {
        Shape::Bar(value) => largest.max(value),
        Shape::Strip(_) => largest,
    });
    let row = |(at, row): (usize, &Row)| {
        let shape = match &row.shape {
            Shape::Bar(value) => {
                html! { <rect class="bar" x={left.to_string()} y="6" width={format!("{:.1}", value / largest * BAR_WIDTH)} height="14" /> }
            }
            Shape::Strip(places) => {
                let marks: Vec<String> =
                    places.iter().map(|place| format!("M{:.1} 4V22", left + place * BAR_WIDTH)).collect();
                html! { <><path d={format!("M{left} 13h{BAR_WIDTH}")} /><path class="marks" d={marks.concat()} /></> }
            }
        };
        html! {
            <g transform={format!("translate(0 {})", at * ROW_HEIGHT)}>
                <text y="18">{ shorten(&row.label, LABEL_CHARS_MAX) }</text>
                <text class="figure" x={(left - 10.0).to_string()} y="18">{ row.figure.clone() }</text>
                { shape }
            </g>
        }
    };
    let chart = html! {
        <svg class="rows" viewBox={format!("0 0 {} {}", left + BAR_WIDTH, shown.len() * ROW_HEIGHT)}>{ for shown.iter().enumerate().map(row) }</svg>
    };
    export::picture(name, title, &caption, chart)
}
